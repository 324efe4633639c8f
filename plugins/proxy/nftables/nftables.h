/* SPDX-License-Identifier: BSD-2-Clause
 *
 * nftables.h -- what the files of this plugin share, also with proxy/ipvs.
 *
 *	packet --guard--> refused? dropped? --services--> way's verdict
 *	    --> chain of its kind and number of endpoints --> map of endpoints
 *
 * Every way in to a Service is an element of a verdict map that leads to a
 * chain for "so many endpoints under this policy"; that one draws a number and
 * finds the endpoint in a map, by address, port and number. So there are as
 * many chains as different numbers of endpoints, and a change is some elements.
 * Only with session affinity a port of a Service has chains of its own.
 * Thread: the proxy loop, but for `now`, which `lock` guards.
 * Contract: pintle/proxy.h. */
#ifndef PIN_NFTABLES_H
#define PIN_NFTABLES_H

#include <pthread.h>

#include <pintle/arena.h>

#include "../common/host.h"

#define NFT_MAGIC		0x6e667470u
#define NFT_SYNC_MS		120000	/* one transaction, then it failed */
#define NFT_TEXT_MAX		((size_t)1 << 30)
#define NFT_RANGES_MAX		64	/* of one option */
#define NFT_NAME_SIZE		64	/* of a chain */
#define NFT_STICKY_CLIENTS	262144	/* remembered at once, of a family */
/* The numbers of endpoints that clients of this node have under Local. */
#define NFT_NEAR_FIRST		65536

/* What there is of each, for IPv4 and IPv6: rules.c. */
enum nft_set {
	SET_SERVICES, SET_NEAR, SET_REFUSED,
	SET_PORTS, SET_NEAR_PORTS, SET_REFUSED_PORTS,
	SET_GUARDED, SET_RANGES, SET_HAIRPIN, SET_CLUSTER,
	/* By number; in the order of NFT_PROTOCOLS. */
	SET_ENDPOINTS, SET_PORT_ENDPOINTS = SET_ENDPOINTS + 3,
	NFT_SETS = SET_PORT_ENDPOINTS + 3
};

#define NFT_PROTOCOLS	{ "tcp", "udp", "sctp" }

static inline enum nft_set
nft_protocol(uint32_t protocol)
{
	return (protocol == PIN_PROTO_TCP ? 0 : protocol == PIN_PROTO_UDP ? 1 :
	    2);
}

/* Whose source address is changed: those from outside the pods, everybody,
 * nobody, those of this node. */
enum nft_kind {
	TO_CLUSTER, TO_EXTERNAL, TO_LOCAL, TO_NEAR,
	TO_EXTERNAL_PORT, TO_LOCAL_PORT, TO_NEAR_PORT,
	NFT_KINDS, NFT_NO_CHAIN = NFT_KINDS
};

/* Chains of one kind, by the number of endpoints they draw from. */
struct nft_chain {
	uint32_t	 uses;
	uint32_t	 is_there;
};

struct nft_chains {
	struct nft_chain *of;
	uint32_t	 cap;
};

/* One element: where, and "KEY : VALUE" at an offset of the list's text. */
struct nft_element {
	uint8_t		 set, is_ip6, kind, pad;
	uint32_t	 count;		/* of the chain it leads to */
	uint32_t	 at, key_len, len;
};

struct nft_elements {
	struct pin_out	 text;
	struct nft_element *of;
	uint32_t	 n, cap;
};

/* A transaction that is being written. */
struct nft_batch {
	struct nftables	*nft;
	struct pin_out	 added[NFT_SETS][2], removed[NFT_SETS][2];
	struct pin_out	 sticky, sticky_gone;	/* chains */
	struct nft_elements was, is;		/* of one Service */
};

struct nftables {
	uint32_t	 magic;
	uint32_t	 is_whole;	/* the kernel has `now` */
	struct pin_env	*env;
	char		*program;	/* nft */
	char		 table[32];
	uint32_t	 mark;
	uint32_t	 loopback_ports;
	struct pin_cidr	 pods[NFT_RANGES_MAX], nodes[NFT_RANGES_MAX];
	uint32_t	 npods, nnodes;
	uint32_t	 ipvs_mark;	/* 0: the table does everything */
	uint32_t	 nipvs_nodes;	/* addresses with node ports in IPVS */
	struct pin_ip	 ipvs_nodes[NFT_RANGES_MAX];
	struct nft_chains chains[NFT_KINDS];
	struct pin_ip	*hairpins;	/* in order */
	uint32_t	 nhairpins;
	uint32_t	 nranges;
	struct pin_cidr	 ranges[NFT_RANGES_MAX];	/* of cluster IPs */
	char		 said[PIN_ERR_TEXT_MAX];	/* conflicts */
	pthread_mutex_t	 lock;
	struct services	*now;
};

/* ---- table.c: what a plugin calls -------------------------------- */

#define NFT_OPTIONS							\
	HOST_OPTIONS,							\
	{ "nft", PIN_OPT_STRING, 0, "nft", "the program", 0, 0 }

int	nft_table_open(struct pin_env *, const struct pin_conf *,
	    PIN_OWN struct nftables **, struct pin_err *);
int	nft_table_apply(struct nftables *, PIN_OWN struct services *,
	    const struct pin_proxy_state *, struct pin_err *);
pin_proxy_serves_fn nft_table_serves;
pin_close_fn nft_table_close;

/* ---- steer.c: connections that are left to IPVS ------------------ */

/* Does IPVS get all connections of this kind? Then the table has no endpoints
 * for it, and one chain, with the number 0. */
int	nft_is_steered(const struct nftables *, enum nft_kind);
/* The rules of a chain that come before those that draw an endpoint. */
void	nft_steer_chain(const struct nftables *, struct pin_out *,
	    const char *chain, enum nft_kind);
void	nft_steer_rules(const struct nftables *, struct pin_out *);

/* ---- rules.c: what does not depend on Services ------------------- */

void	nft_rules(const struct nftables *, struct pin_out *);
const char *nft_set_name(enum nft_set);
/* A chain is called so, `-` and the number of endpoints. */
const char *nft_kind_name(enum nft_kind);
/* Its rules: whose source address is to be changed; and those that draw. */
void	nft_chain_source(const struct nftables *, struct pin_out *,
	    const char *chain, enum nft_kind);
void	nft_chain_draw(const struct nftables *, struct pin_out *,
	    const char *chain, enum nft_kind, uint16_t family,
	    uint32_t count);

/* ---- elements.c: of one Service ---------------------------------- */

void	nft_ip(struct pin_out *, const struct pin_ip *);
void	nft_range(struct pin_out *, const struct pin_cidr *);
void	nft_elements_read(const struct nftables *, struct nft_elements *,
	    const struct service *);

/* ---- sticky.c: chains of Services with session affinity ---------- */

void	nft_sticky_name(const struct service *, enum nft_kind,
	    char name[NFT_NAME_SIZE]);
/* Either may be NULL. */
void	nft_sticky_change(struct nft_batch *, const struct service *was,
	    const struct service *is);

/* ---- batch.c: from two tables to one transaction ----------------- */

/* All of it, when nothing of ours is known to be there. */
int	nft_sync(struct nftables *, const struct services *,
	    const struct pin_proxy_state *, struct pin_err *);

#endif
