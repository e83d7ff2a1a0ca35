// SPDX-License-Identifier: Apache-2.0
/* The RPC messages of the Node.* methods. */
#pragma once
#include "rpc/messages.h"

struct node_stub_fields {
    bool resources, os;
};
struct node_register_args {
    struct rpc_common c;
    struct node *node;
};
struct node_status_args {
    struct rpc_common c;
    struct uuid node_id;
    const char *status; /* "ready", "down" */
    int64_t updated_at;
    bool renew_identity; /* though it is not about to end */
};
struct node_identity_reply { /* NodeIdentity.Get */
    struct rpc_meta m;
    struct val claims;
};
struct server_info {
    const char *rpc_addr, *datacenter;
    int64_t rpc_major, rpc_minor;
};
struct node_update_reply {
    struct rpc_meta m;
    nsec_t heartbeat_ttl;
    struct uuids eval_ids;
    uint64_t eval_create_index, node_modify_index, features;
    const char *leader_rpc_addr;
    int64_t num_nodes;
    struct objs servers;         /* server_info */
    const char *eligibility;     /* "eligible", "ineligible" */
    const char *signed_identity; /* shown by the client from now on, instead of its secret */
};
struct node_args { /* GetNode, GetClientAllocs, GetAllocs, Evaluate */
    struct rpc_common c;
    struct uuid node_id, secret_id;
};
struct node_meta_args { /* NodeMeta.Apply */
    struct rpc_common c;
    struct uuid node_id;
    struct val meta; /* text by key; null: unset */
};
struct node_meta_reply {
    struct rpc_meta m;
    struct smap meta, fixed; /* all of it; the configuration's */
    struct val dynamic;      /* what was set while an agent ran */
};
struct node_eligibility_args {
    struct rpc_common c;
    struct uuid node_id;
    const char *eligibility;
};
struct node_drain_args {
    struct rpc_common c;
    struct uuid node_id;
    struct drain_strategy *strategy; /* NULL: ends the drain */
    struct drain_strategy *spec;     /* the same in the HTTP API */
    bool mark_eligible;              /* at the end of the drain */
    struct smap meta;
};
struct node_change_reply { /* UpdateDrain, UpdateEligibility */
    struct rpc_meta m;
    struct uuids eval_ids;
    uint64_t eval_create_index, node_modify_index;
};
struct node_list_args { /* Node.List, and NodePool.ListNodes with a pool's name */
    struct rpc_common c;
    struct node_stub_fields *fields;
    const char *node_pool; /* only nodes of this pool */
};
struct node_reply {
    struct rpc_meta m;
    struct node *node;
};
struct node_list_reply {
    struct rpc_meta m;
    struct objs nodes; /* node_stub */
};
struct client_allocs_reply {
    struct rpc_meta m;
    struct imap allocs; /* id text -> alloc_modify_index */
    struct smap migrate_tokens;
    /* The time of the last restore of a snapshot in ms since 1970, or 1 if there was none. It is 0
     * from servers that do not send it. */
    uint64_t epoch;
};
struct orphans_reply {
    struct rpc_meta m;
    int64_t stopped; /* allocations that had not ended */
};
struct node_events_args {
    struct rpc_common c;
    struct omap events; /* node id text -> struct objs * of node_event */
};
struct alloc_update_args {
    struct rpc_common c;
    struct objs allocs; /* allocation with the client's fields only */
};

extern const struct schema alloc_update_args_schema, node_register_args_schema,
    node_status_args_schema, server_info_schema, node_update_reply_schema, node_args_schema,
    node_identity_args_schema, node_identity_renew_args_schema, node_identity_reply_schema,
    node_meta_args_schema, node_meta_reply_schema, node_eligibility_args_schema,
    node_drain_args_schema, node_change_reply_schema, node_list_args_schema, pool_nodes_args_schema,
    node_reply_schema, node_list_reply_schema, client_allocs_reply_schema, orphans_reply_schema,
    node_events_args_schema;
