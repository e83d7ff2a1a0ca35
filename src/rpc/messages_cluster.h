// SPDX-License-Identifier: Apache-2.0
/* The RPC messages for server membership and gossip. */
#pragma once
#include "rpc/messages.h"

struct member {
    const char *name, *addr, *status;
    int64_t port; /* of gossip; 0: none */
    int64_t protocol_min, protocol_max, protocol_cur, delegate_min, delegate_max, delegate_cur;
    struct smap tags;
};
struct members_reply {
    struct rpc_meta m;
    const char *server_name, *server_region, *server_dc;
    struct objs members;
};
struct node_conn_reply {
    struct rpc_meta m;
    bool connected;
};
/* Between servers. What one says of itself: */
struct server_intro {
    struct uuid id; /* in the log */
    const char *name, *region, *datacenter;
    const char *build, *release;        /* of Nomad, and ours */
    const char *rpc_addr, *gossip_addr; /* gossip_addr NULL: it keeps gossip out */
    int64_t expect;       /* it begins a cluster with so many servers; 0: with nobody */
    struct uuid founder;  /* without a cluster: who should begin one, as it sees it; or zero */
    struct uuids cluster; /* the servers of its log's configuration; none: it is in no cluster */
    bool leaving;
    bool distinct_key_ids;   /* It accepts tokens whose Ed25519 key has an ID of its own. */
    bool full;               /* its disk nearly is: it cannot lead */
    int64_t command_version; /* the newest kind of log entry it reads; 0: the first */
    struct uuid outer_key;   /* which of the region's it has (server/keys/keyring.h); zero: none */
};
struct server_hello_args {
    struct rpc_common c;
    struct server_intro *self;
};
struct server_hello_reply {
    struct rpc_meta m;
    struct server_intro *self;
    struct strs known; /* addresses of others */
};
struct join_args {
    struct rpc_common c;
    struct strs addresses;
};
struct join_reply {
    struct rpc_meta m;
    int64_t num_joined;
    const char *error;
};
struct force_leave_args {
    struct rpc_common c;
    const char *node; /* "server.region" */
    bool prune;
};
struct keyring_args {
    struct rpc_common c;
    const char *operation, *key; /* "list", "install", "use", "remove"; base64 */
};
struct keyring_reply {
    struct rpc_meta m;
    struct smap messages; /* by server */
    struct imap keys;     /* how many servers have it */
    int64_t num_nodes;
};

extern const struct schema member_schema, members_reply_schema, node_conn_reply_schema,
    server_intro_schema, server_hello_args_schema, server_hello_reply_schema, join_args_schema,
    join_reply_schema, force_leave_args_schema, keyring_args_schema, keyring_reply_schema;
