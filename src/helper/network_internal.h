// SPDX-License-Identifier: Apache-2.0
/* The state that network.c, bridge.c and repair.c share. */
#pragma once
#include <limits.h>
#include <netlink/socket.h>

#include "base/hash.h"
#include "helper/network.h"
#include "helper/nft.h"
#include "helper/rules.h"

/* bridge.c has applied `rules` for the settings in `key`, at that nft_state(). */
struct applied_table {
    char key[128];
    struct buf rules;
    uint64_t state;
    uint64_t handles;  /* This is a hash of the table's and some rules' handles afterwards. */
    bool was_replaced; /* It may have lacked its rules for a while, or have outdated mappings. */
    struct arena *a;
    struct strs obstacles;   /* They are in `a`. */
    uint64_t surveyed_state; /* They were found at this state. */
};

struct networks {
    char dir[PATH_MAX]; /* It has the namespaces and the records of desired.h. */
    struct nl_sock *host;
    struct nft *nft;
    uint64_t epoch;          /* This is helper_answer.state. */
    struct map tables;       /* It maps the names of bridges to their applied_table. */
    struct err overlap;      /* The next network gets this warning of routes_check(). */
    uint64_t repaired_state; /* repair.c has restored everything at this nft_state(). */
    nsec_t changed_at;       /* A repair has last seen a change at this monotonic time. */
    uint64_t legacy_state;   /* This was iptables_legacy_state() at the last repair. */
};

struct bridge {
    const struct helper_bridge *asked;
    struct subnet subnet;
    struct rules_table table;
    struct applied_table *applied;
    int index;
};

/* ---- bridge.c ---- */

/* Creates the bridge's links if they are missing. Until it is needed for networks, it serves only
 * systemd-resolved, and has its address without a route to its subnet. */
int bridge_ensure(struct networks *n, const struct helper_bridge *asked, bool for_networks,
                  struct bridge *ret, struct err *err);
/* Lets the bridge carry networks: applies its table and turns forwarding on. Unless
 * `check_interfaces` is set, it does nothing while the firewall has not changed. */
int bridge_ensure_table(struct networks *n, const struct bridge *b, bool check_interfaces,
                        struct err *err);
/* Updates the obstacles if the table has been applied since. It is slow beside large sets. */
void bridge_find_obstacles(struct networks *n, const struct bridge *b);
/* Records a network, with its addresses, and maps its ports. */
int bridge_map_ports(struct networks *n, const struct bridge *b, const struct helper_network *w,
                     const struct address *at, struct err *err);
/* Attaches a network and maps its ports again. A failure is logged. */
void bridge_restore_network(struct networks *n, const struct bridge *b,
                            const struct helper_network *w);
/* These two serve HELPER_KEEP and HELPER_DNS. */
int networks_keep(struct networks *n, const struct helper_request *q, struct arena *a,
                  struct err *err);
int networks_redirect_dns(struct networks *n, const struct helper_request *q, struct err *err);
/* Applies the recorded redirection, or removes the table if there is none. */
int networks_restore_dns(struct networks *n, struct err *err);
int bridge_remove_table(struct networks *n, const char *table, struct err *err);
/* Removes the recorded bridges, and `also` unless it is NULL, and turns forwarding off again. */
int bridges_remove(struct networks *n, const struct helper_bridge *also, struct err *err);
void bridges_forget(struct networks *n);

/* ---- network.c ---- */

/* Adds the allocations that have a namespace. */
int networks_list(const struct networks *n, struct arena *a, struct uuids *ret);
/* Removes the bridge's mappings that lead to no link. Returns 1 if there were any. */
int networks_unmap_lost(struct networks *n, const struct helper_bridge *b, struct arena *a,
                        struct err *err);
int networks_remove_one(struct networks *n, const struct helper_request *q, struct err *err);
