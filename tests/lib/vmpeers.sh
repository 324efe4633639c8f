#!/bin/sh
# SPDX-License-Identifier: BSD-2-Clause
#
# vmpeers.sh -- inside a test machine: the network of services.sh, with
# clients and servers like those of tests/lib/peer.py, and SCTP.
# usage: vmpeers.sh setup
#	 vmpeers.sh serve NET PROTOCOL	tcp4, udp4, sctp4, tcp6: at port 8080
#	 vmpeers.sh ask NET PROTOCOL ADDRESS PORT [FROM-PORT]
#	 vmpeers.sh hold NET ADDRESS PORT	sends what is added to /lines
IP=/usr/bin/ip			# busybox's knows no namespaces
SILENT_S=10
ANSWER_BYTES=64			# padded, so that a client knows the end

enter() { # NET: the words that run a command there
	[ "$1" = node ] || echo "nsenter -n/run/netns/$1"
}
wire() { # NET NODE'S-IPV4 ITS-IPV4 IPV6-PREFIX
	$IP -batch - <<-END
	netns add $1
	link add $1 type veth peer name eth0 netns $1
	addr add $2/24 dev $1
	addr add $4::1/64 dev $1 nodad
	link set $1 up
	END
	$IP -n "$1" -batch - <<-END
	link set lo up
	link set eth0 up
	addr add $3/24 dev eth0
	addr add $4::2/64 dev eth0 nodad
	route add default via $2
	route add default via $4::1
	END
}
setup() {
	set -e
	mkdir -p /run /sbin /lib/modules
	ln -s /bin/busybox /sbin/modprobe
	mv /lib/modules/0.0.0 "/lib/modules/$(uname -r)"
	sysctl -qw net.ipv4.ip_forward=1 net.ipv6.conf.all.forwarding=1 \
	    net.ipv4.conf.all.rp_filter=1 net.ipv4.icmp_ratelimit=0
	wire client 192.0.2.10 192.0.2.1 fd00:c
	wire one 10.1.1.1 10.1.1.2 fd01:1
	wire two 10.1.2.1 10.1.2.2 fd01:2
	# Nothing leaves the machine.
	$IP route replace default via 192.0.2.1
	$IP route replace default via fd00:c::2
	: > /lines
}
serve() {
	case $2 in
	udp*)	address=$2-recvfrom:8080 ;;
	*6)	address=$2-listen:8080,ipv6only ;;
	*)	address=$2-listen:8080 ;;
	esac
	$(enter "$1") socat -t $SILENT_S "$address,fork" \
	    "exec:$0 answer $1 $2" > /dev/null 2>&1 &
}
answer() {
	printf "%-$((ANSWER_BYTES - 1))s\n" "$1 ${SOCAT_PEERADDR:?}"
	[ "$2" = udp4 ] || exec cat
	read -r _
}
ask() {
	address=$2:$3:$4,readbytes=$ANSWER_BYTES${5:+,reuseaddr,bind=:$5}
	question='?\n'
	[ "$2" = udp ] || question='' address=$address,connect-timeout=$SILENT_S
	said=$(printf %b "$question" |
	    $(enter "$1") socat -t $SILENT_S - "$address,shut-none" 2>&1)
	case $said in
	*refused* | *'Protocol not available'*)	echo refused ;;
	'' | *'timed out'*)			echo silent ;;
	*)					echo "${said%%  *}" ;;
	esac
}
# Prints its pid. It ends with a reset, which IPVS forgets soonest.
hold() {
	$(enter "$1") socat "open:/lines,ignoreeof!!create:/held.$1" \
	    "tcp:$2:$3,linger=0" > /dev/null 2>&1 &
	echo $!
}
"$@"
