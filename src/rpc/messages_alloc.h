// SPDX-License-Identifier: Apache-2.0
/* Defines the requests and responses of the servers' methods that list, read and stop allocations.
 * The methods that clients handle are in rpc/messages_client.h. */
#pragma once
#include "rpc/messages.h"

/* Selects the optional fields of the stubs in a list. A request may leave it NULL for the
 * defaults. */
struct alloc_stub_fields {
    bool resources, task_states; /* Only task_states is included by default. */
};
/* The response of Alloc.List, Job.Allocations, Eval.Allocations and Deployment.Allocations. */
struct allocs_reply {
    struct rpc_meta m;
    struct objs allocations; /* alloc_stub */
};
/* The request of Alloc.List. */
struct alloc_list_args {
    struct rpc_common c;
    struct alloc_stub_fields *fields;
};
/* The request of methods that take one allocation ID, such as Alloc.GetAlloc. */
struct alloc_args {
    struct rpc_common c;
    struct uuid alloc_id;
    bool own_group_only; /* The allocation's job may come without its other groups. */
};
/* The request of Alloc.GetAllocs. */
struct alloc_ids_args {
    struct rpc_common c;
    struct uuids alloc_ids;
    bool own_group_only; /* See struct alloc_args. */
};
/* The request of Alloc.Stop. */
struct alloc_stop_args {
    struct rpc_common c;
    struct uuid alloc_id;
    bool no_shutdown_delay, reschedule;
};
/* The response of Alloc.GetAlloc. */
struct alloc_reply {
    struct rpc_meta m;
    struct allocation *alloc;
};
/* The response of Alloc.GetAllocs and Node.GetAllocs, with whole allocations instead of stubs. */
struct full_allocs_reply {
    struct rpc_meta m;
    struct objs allocs;
    /* Unless these allocations still run on their node, they must be left as they are for now, or
     * must be reported as ended. See state_revival_of(). Not in Nomad. */
    struct uuids deferred, displaced;
};
/* The response of Alloc.Stop. */
struct eval_id_reply {
    struct rpc_meta m;
    struct uuid eval_id;
};

extern const struct schema alloc_list_args_schema, alloc_args_schema, alloc_ids_args_schema,
    alloc_stop_args_schema, alloc_reply_schema, full_allocs_reply_schema, eval_id_reply_schema,
    alloc_checks_args_schema, allocs_reply_schema;
