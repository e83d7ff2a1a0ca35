// SPDX-License-Identifier: Apache-2.0
/* The private state and functions behind helper/network.h, shared by network.c (requests), bridge.c
 * (the bridge and its nftables table) and repair.c (restoring what other programs change). */
#pragma once
#include <limits.h>
#include <netlink/socket.h>

#include "base/hash.h"
#include "helper/network.h"
#include "helper/nft.h"
#include "helper/rules.h"

/* The last version of a bridge's nftables table that the helper installed, kept to skip needless
 * updates. `rules` is its text, `key` identifies the settings that it was built from, and `state`
 * is nft_state() at that time. */
struct applied_table {
    char key[128];
    struct buf rules;
    uint64_t state;
    /* A hash of the table's and some rules' handles, to detect their replacement. */
    uint64_t handles;
    /* The table may have lacked its rules for a while, or may have outdated mappings. */
    bool was_replaced;
    struct arena *a;
    struct strs warnings;    /* The warnings from firewall_check(), allocated in `a`. */
    uint64_t surveyed_state; /* The value of `state` for which the warnings were computed. */
};

struct networks {
    char dir[PATH_MAX]; /* The directory with the namespaces and the records of desired.h. */
    struct nl_sock *host;
    struct nft *nft;
    uint64_t epoch;     /* Reported to the agent as helper_response.state. */
    struct map tables;  /* struct applied_table by bridge name */
    struct err overlap; /* A warning from routes_check(), reported with the next added network. */
    uint64_t repaired_state; /* nft_state() at the last complete repair. */
    nsec_t changed_at;       /* The monotonic time at which a repair last saw a change. */
    uint64_t legacy_state;   /* iptables_legacy_state() at the last repair. */
};

/* A bridge during one request or repair. bridge_ensure() fills it in. */
struct bridge {
    const struct helper_bridge *config;
    struct subnet subnet;
    struct rules_table table;
    struct applied_table *applied;
    int index;
};

/* ---- bridge.c ---- */

/* Creates the bridge if it is missing. Until a call sets `for_networks`, the bridge serves only
 * systemd-resolved, and has its address without a route to its subnet. */
int bridge_ensure(struct networks *n, const struct helper_bridge *config, bool for_networks,
                  struct bridge *ret, struct err *err);
/* Lets the bridge carry networks: applies its table and turns forwarding on. Unless
 * `check_interfaces` is set, it does nothing while the firewall has not changed. */
int bridge_ensure_table(struct networks *n, const struct bridge *b, bool check_interfaces,
                        struct err *err);
/* Recomputes the firewall warnings if the table has been applied since the last call. This is slow
 * on hosts with large nftables sets. */
void bridge_update_warnings(struct networks *n, const struct bridge *b);
/* Records a network, with its addresses, and maps its ports. */
int bridge_map_ports(struct networks *n, const struct bridge *b, const struct helper_network *w,
                     const struct address *at, struct err *err);
/* Attaches a network and maps its ports again. A failure is logged. */
void bridge_restore_network(struct networks *n, const struct bridge *b,
                            const struct helper_network *w);
/* Handles HELPER_KEEP. */
int networks_keep(struct networks *n, const struct helper_request *q, struct arena *a,
                  struct err *err);
/* Handles HELPER_DNS. */
int networks_redirect_dns(struct networks *n, const struct helper_request *q, struct err *err);
/* Applies the recorded DNS redirection, or removes its table if there is none. */
int networks_restore_dns(struct networks *n, struct err *err);
int bridge_remove_table(struct networks *n, const char *table, struct err *err);
/* Removes the recorded bridges, and `also` unless it is NULL, and turns forwarding off again. */
int bridges_remove(struct networks *n, const struct helper_bridge *also, struct err *err);
/* Frees all entries of `n->tables`. */
void bridges_free_tables(struct networks *n);

/* ---- network.c ---- */

/* Appends the IDs of the allocations that have a namespace. */
int networks_list(const struct networks *n, struct arena *a, struct uuids *ret);
/* Removes the bridge's port mappings whose target has no veth pair. Returns 1 if there were any. */
int networks_unmap_orphans(struct networks *n, const struct helper_bridge *b, struct arena *a,
                           struct err *err);
/* Handles HELPER_REMOVE. */
int networks_remove_one(struct networks *n, const struct helper_request *q, struct err *err);
