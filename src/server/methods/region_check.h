// SPDX-License-Identifier: Apache-2.0
/* Before the authoritative region deletes a namespace, node pool or quota, this module checks that
 * no region which replicates the object still refers to it. An unreachable region prevents the
 * deletion. Everything runs on the event loop. */
#pragma once
#include "server/server_internal.h"

struct region_check {
    struct rpc_call *call; /* The delete request, whose arguments are object_keys_args. */
    enum state_table table;
    const char *method;  /* The method to call in each region, with the same arguments. */
    struct strs regions; /* The list lives in the call's arena. */
    /* This is called if no region refers to any of the names. Otherwise the call fails. */
    void (*unused_cb)(struct server *s, struct rpc_call *call);
};

/* Starts the check. `check` is copied. */
void region_check_start(struct server *s, const struct region_check *check);
