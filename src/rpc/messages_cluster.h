// SPDX-License-Identifier: Apache-2.0
/* Defines the requests and responses with which servers find each other, join and leave a cluster,
 * and manage the gossip encryption keys. */
#pragma once
#include "rpc/messages.h"

/* One server, as `nomad server members` shows it. */
struct member {
    const char *name, *addr, *status;
    int64_t port; /* The gossip port, or 0 if there is none. */
    int64_t protocol_min, protocol_max, protocol_cur, delegate_min, delegate_max, delegate_cur;
    struct smap tags;
};
/* The response of Status.Members. */
struct members_reply {
    struct rpc_meta m;
    const char *server_name, *server_region, *server_dc;
    struct objs members;
};
/* The response of Status.HasNodeConn: whether this server has a connection to the node. */
struct node_conn_reply {
    struct rpc_meta m;
    bool connected;
};
/* A server's description of itself, which servers exchange in Server.Hello. */
struct server_intro {
    struct uuid id; /* The Raft server ID. */
    const char *name, *region, *datacenter;
    const char *build, *release; /* The compatible Nomad version, and this program's version. */
    const char *rpc_addr, *gossip_addr; /* gossip_addr is NULL if the server does not gossip. */
    int64_t expect; /* The bootstrap_expect setting; 0 if it never bootstraps. */
    /* Before a cluster exists, the server that this one thinks should bootstrap it, or zero. */
    struct uuid founder;
    struct uuids cluster; /* The servers in its Raft configuration; empty if it is in no cluster. */
    bool leaving;
    bool distinct_key_ids;   /* The server accepts tokens whose Ed25519 key has its own ID. */
    bool disk_full;          /* The disk is nearly full, so the server cannot lead. */
    int64_t command_version; /* The newest log format that it can read; 0 means the first. */
    struct uuid kek_id; /* The ID of its key-encryption key (server/keys/keyring.h), or zero. */
};
/* The request of Server.Hello and Server.Leave. */
struct server_hello_args {
    struct rpc_common c;
    struct server_intro *self;
};
/* The response of Server.Hello. */
struct server_hello_reply {
    struct rpc_meta m;
    struct server_intro *self;
    struct strs known; /* The addresses of other servers. */
};
/* The request of Server.Join and Agent.SetServers. */
struct join_args {
    struct rpc_common c;
    struct strs addresses;
};
/* The response of Server.Join. */
struct join_reply {
    struct rpc_meta m;
    int64_t num_joined;
    const char *error;
};
/* The request of Server.ForceLeave. */
struct force_leave_args {
    struct rpc_common c;
    const char *node; /* "server.region" */
    bool prune;
};
/* The request of Server.Keyring, which manages the gossip keys. */
struct keyring_args {
    struct rpc_common c;
    const char *operation, *key; /* "list", "install", "use" or "remove", and a key in base64. */
};
/* The response of Server.Keyring. */
struct keyring_reply {
    struct rpc_meta m;
    struct smap messages; /* Messages by server name. */
    struct imap keys;     /* For each key, the number of servers that have it. */
    int64_t num_nodes;
};

extern const struct schema member_schema, members_reply_schema, node_conn_reply_schema,
    server_intro_schema, server_hello_args_schema, server_hello_reply_schema, join_args_schema,
    join_reply_schema, force_leave_args_schema, keyring_args_schema, keyring_reply_schema;
