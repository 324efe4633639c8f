#!/bin/sh
# SPDX-License-Identifier: BSD-2-Clause
#
# b1440-guestbook -- examples/guestbook with Apache, PHP and Redis: a message is
# written to the leader and read from followers, also from new ones.
. tests/lib/e2e.sh
. tests/lib/apps.sh
need_kubectl
app_node php redis

ok 'the example is applied' k apply -k examples/guestbook
rolled_out redis-leader redis-follower frontend
url=$(node_url frontend)
eventually 'the page is served' page_has '<h1>Guestbook' "$url"
ok 'a guest signs' browse --data-urlencode 'message=Tom & Zoë' "$url"
entry='<li>Tom &amp; Zoë</li>'
eventually 'a follower has the message' page_has "$entry" "$url"
for pod in $(k get pods -l app=frontend -o name); do
	eventually "$pod takes requests" page_has "by ${pod#pod/}" "$url"
done
like 'the leader has two followers' "$(k exec deployment/redis-leader -- \
    redis-cli info replication)" '*connected_slaves:2*'

ok 'the followers are deleted' k delete pod -l app=redis-follower
eventually 'new followers have the message' page_has "$entry" "$url"
like "the pods' logs have Apache's" "$(k logs -l app=frontend --tail=-1)" \
    '*"POST / HTTP/1.1" 303*'
app_done
