// SPDX-License-Identifier: Apache-2.0
/* Defines the requests and responses of the methods about nodes. Clients use them to register, send
 * heartbeats, fetch their allocations and report on them. Operators use them to list and drain
 * nodes and to change their metadata. */
#pragma once
#include "rpc/messages.h"

/* Selects the optional fields of the stubs in a node list. */
struct node_stub_fields {
    bool resources, os;
};
/* The request of Node.Register. */
struct node_register_args {
    struct rpc_common c;
    struct node *node;
    struct uuid certificate_key; /* The first server sets it from the node's TLS connection. */
};
/* The request of Node.UpdateStatus, which is also the heartbeat. */
struct node_status_args {
    struct rpc_common c;
    struct uuid node_id;
    const char *status; /* "ready", "down" */
    int64_t updated_at;
    bool renew_identity; /* Renews the node's identity even if it is not about to expire. */
};
/* The response of NodeIdentity.Get. */
struct node_identity_reply {
    struct rpc_meta m;
    struct val claims;
};
struct server_info {
    const char *rpc_addr, *datacenter;
    int64_t rpc_major, rpc_minor;
};
/* The response of Node.Register, UpdateStatus, Deregister and Evaluate. */
struct node_update_reply {
    struct rpc_meta m;
    nsec_t heartbeat_ttl;
    struct uuids eval_ids;
    uint64_t eval_create_index, node_modify_index, features;
    const char *leader_rpc_addr;
    int64_t num_nodes;
    struct objs servers;     /* server_info */
    const char *eligibility; /* "eligible", "ineligible" */
    /* The client authenticates with this from now on, instead of its secret. */
    const char *signed_identity;
};
/* The request of methods that take one node ID, such as Node.GetNode, GetClientAllocs, GetAllocs,
 * Evaluate and Deregister. */
struct node_args {
    struct rpc_common c;
    struct uuid node_id, secret_id;
};
/* The request of NodeMeta.Apply. */
struct node_meta_args {
    struct rpc_common c;
    struct uuid node_id;
    struct val meta; /* Maps keys to strings; null unsets a key. */
};
/* The response of NodeMeta.Apply and NodeMeta.Read. */
struct node_meta_reply {
    struct rpc_meta m;
    struct smap meta, fixed; /* The effective metadata, and that from the configuration. */
    struct val dynamic;      /* The metadata set with NodeMeta.Apply. */
};
/* The request of Node.UpdateEligibility. */
struct node_eligibility_args {
    struct rpc_common c;
    struct uuid node_id;
    const char *eligibility;
};
/* The request of Node.UpdateDrain and Node.PlanDrain. */
struct node_drain_args {
    struct rpc_common c;
    struct uuid node_id;
    struct drain_strategy *strategy; /* NULL cancels the drain. */
    struct drain_strategy *spec;     /* The strategy under its name in the HTTP API. */
    bool mark_eligible;              /* Makes the node eligible when the drain is ended. */
    struct smap meta;
};
/* The response of Node.UpdateDrain and Node.UpdateEligibility. */
struct node_change_reply {
    struct rpc_meta m;
    struct uuids eval_ids;
    uint64_t eval_create_index, node_modify_index;
    const char *warnings;
};
/* The request of Node.List and NodePool.ListNodes. */
struct node_list_args {
    struct rpc_common c;
    struct node_stub_fields *fields;
    const char *node_pool; /* The pool for NodePool.ListNodes. */
};
/* The response of Node.GetNode. */
struct node_reply {
    struct rpc_meta m;
    struct node *node;
};
/* The response of Node.List and NodePool.ListNodes. */
struct node_list_reply {
    struct rpc_meta m;
    struct objs nodes; /* node_stub */
};
/* The response of Node.GetClientAllocs, with which a client watches its allocations. */
struct client_allocs_reply {
    struct rpc_meta m;
    struct imap allocs; /* Maps allocation IDs to their alloc_modify_index. */
    struct smap migrate_tokens;
    /* The time of the last restore of a snapshot in ms since 1970, or 1 if there was none. It is 0
     * from servers that do not send it. */
    uint64_t epoch;
};
/* The response of ClientAllocations.StopOrphans, which stops allocations that no server knows. */
struct orphans_reply {
    struct rpc_meta m;
    int64_t stopped; /* The number of allocations that had not ended yet. */
};
/* The request of Node.EmitEvents. */
struct node_events_args {
    struct rpc_common c;
    struct omap events; /* Maps node IDs to a struct objs of node_event. */
};
/* The request of Node.UpdateAlloc. */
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
