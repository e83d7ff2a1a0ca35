// SPDX-License-Identifier: Apache-2.0
/* The RPC messages of the servers' Alloc.* methods. */
#pragma once
#include "rpc/messages.h"

/* What lists show of their objects beyond the ordinary; NULL in the arguments: nothing. */
struct alloc_stub_fields {
    bool resources, task_states; /* task_states: the one that is shown unless somebody says no */
};
struct allocs_reply { /* Job.Allocations, Eval.Allocations, Alloc.List */
    struct rpc_meta m;
    struct objs allocations; /* alloc_stub */
};
struct alloc_list_args {
    struct rpc_common c;
    struct alloc_stub_fields *fields;
};
struct alloc_args {
    struct rpc_common c;
    struct uuid alloc_id;
    bool own_group_only; /* The allocation's job may come without its other groups. */
};
struct alloc_ids_args {
    struct rpc_common c;
    struct uuids alloc_ids;
    bool own_group_only; /* See struct alloc_args. */
};
struct alloc_stop_args {
    struct rpc_common c;
    struct uuid alloc_id;
    bool no_shutdown_delay, reschedule;
};
struct alloc_reply {
    struct rpc_meta m;
    struct allocation *alloc;
};
struct full_allocs_reply { /* Alloc.GetAllocs, Node.GetAllocs */
    struct rpc_meta m;
    struct objs allocs;
};
struct eval_id_reply {
    struct rpc_meta m;
    struct uuid eval_id;
};

extern const struct schema alloc_list_args_schema, alloc_args_schema, alloc_ids_args_schema,
    alloc_stop_args_schema, alloc_reply_schema, full_allocs_reply_schema, eval_id_reply_schema,
    alloc_checks_args_schema, allocs_reply_schema;
