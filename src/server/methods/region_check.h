// SPDX-License-Identifier: Apache-2.0
/* Before the authoritative region deletes a namespace, node pool or quota, it asks the regions that
 * copy it whether they still refer to it. A region that cannot be asked prevents the deletion. All
 * of this runs on the event loop. */
#pragma once
#include "server/server_internal.h"

struct region_check {
    struct rpc_call *call; /* This is the deletion, and its arguments are object_keys_args. */
    enum state_table table;
    const char *method;  /* The regions answer this method, which takes the same arguments. */
    struct strs regions; /* The list lives in the call's arena. */
    /* This is called if no region refers to any of the names. Otherwise the call fails. */
    void (*unused_cb)(struct server *s, struct rpc_call *call);
};

void region_check_start(struct server *s, const struct region_check *check);
