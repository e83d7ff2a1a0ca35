// SPDX-License-Identifier: Apache-2.0
/* The state that network.c, bridge.c and repair.c share. */
#pragma once
#include <limits.h>
#include <netlink/socket.h>

#include "helper/network.h"
#include "helper/nft.h"
#include "helper/rules.h"

struct networks {
    char dir[PATH_MAX]; /* It has the namespaces and the records of desired.h. */
    struct nl_sock *host;
    struct nft *nft;
    uint64_t epoch; /* This is helper_answer.state. */

    /* bridge.c has applied `rules` for the settings in `table_key`, at that nft_state(). */
    char table_key[128];
    struct buf rules;
    uint64_t table_state;
    struct arena *a;
    struct strs obstacles; /* They are in `a`. */
    struct err overlap;    /* The next network gets this warning of routes_check(). */
    bool rules_were_lost;  /* UDP flows may have begun without them. */

    uint64_t repaired_state; /* repair.c has restored everything at this nft_state(). */
};

struct bridge {
    const struct helper_bridge *asked;
    struct subnet subnet;
    struct rules_table table;
    int index;
};

/* ---- bridge.c ---- */

/* Runs the commands, if there are any, as one transaction. */
int networks_run_nft(struct networks *n, const struct buf *commands, struct err *err);
/* Creates the bridge's links if they are missing. */
int bridge_ensure(struct networks *n, const struct helper_bridge *asked, struct bridge *ret,
                  struct err *err);
/* Lets the bridge carry networks: applies its table and turns forwarding on. Unless
 * `check_interfaces` is set, it does nothing while the firewall has not changed. */
int bridge_ensure_table(struct networks *n, const struct bridge *b, bool check_interfaces,
                        struct err *err);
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
/* Removes the bridge and its rules, and turns forwarding off again. */
int bridge_remove(struct networks *n, const struct helper_bridge *asked, struct err *err);

/* ---- network.c ---- */

/* Adds the allocations that have a namespace. */
int networks_list(const struct networks *n, struct arena *a, struct uuids *ret);
int networks_remove_one(struct networks *n, const struct helper_request *q, struct err *err);
