// SPDX-License-Identifier: Apache-2.0
/* Defines the requests and responses of the Setup.* methods, which manage the cluster's CA and
 * enroll machines (model/enrollment.h). Nomad has no such methods. Certificates and certificate
 * signing requests (CSRs) are PEM text. */
#pragma once
#include "model/enrollment.h"
#include "rpc/messages.h"

/* The request of Setup.Info and Setup.Revoke. */
struct setup_id_args {
    struct rpc_common c;
    struct uuid id; /* A client's key, or for Setup.Revoke also a join token. */
};
/* The response of Setup.Info, which describes the cluster and the server that responds. */
struct setup_info_reply {
    struct rpc_meta m;
    const char *ca, *region, *http_addr, *rpc_addr;
    nsec_t certificate_ttl, time;
    struct strs servers;     /* The RPC addresses of all servers. */
    struct uuids server_ids; /* Their Raft IDs, which tell a restored cluster from the original. */
    struct uuid gossip_key_id; /* A digest of the primary gossip key. */
    bool voter;   /* This server is a voter at its current address, and has the key that it needs to
                     sign. */
    bool revoked; /* The key in the request is revoked. */
};
/* The request of Setup.Configure. */
struct setup_configure_args {
    struct rpc_common c;
    bool generate;          /* Generates a new CA instead of changing the existing one. */
    nsec_t certificate_ttl; /* 0 keeps the current value or the default. */
};
/* The request of Setup.CreateToken. Zero values select the defaults. */
struct setup_token_args {
    struct rpc_common c;
    bool server;
    nsec_t ttl;
    int64_t max_uses;
    const char *node_pool;
};
/* The response of Setup.CreateToken. */
struct setup_token_reply {
    struct rpc_meta m;
    struct join_token *token;
    const char *secret;
};
/* The request of Setup.Join. */
struct setup_join_args {
    struct rpc_common c;
    const char *secret, *csr, *name, *address;
    bool server;
    struct strs names; /* The DNS names and IP addresses of a server. */
    bool wants_token;  /* A server requests a management token for its root user. */
};
/* The request of Setup.Renew. */
struct setup_renew_args {
    struct rpc_common c;
    const char *certificate, *csr, *name;
    struct uuid unless_recorded; /* If this key has a record, the response has no certificate. */
};
/* The response of Setup.Join. Setup.Renew sets only the certificate. */
struct setup_join_reply {
    struct rpc_meta m;
    const char *certificate, *node_pool, *intro_token;
    const char *gossip_key, *management_token; /* Only a server receives these. */
    bool omit_critical_services; /* A new server takes this setting from the leader. */
};
/* The response of Setup.List. */
struct setup_list_reply {
    struct rpc_meta m;
    struct objs tokens;  /* join_token */
    struct objs clients; /* client_certificate */
};

extern const struct schema setup_id_args_schema, setup_info_reply_schema,
    setup_configure_args_schema, setup_token_args_schema, setup_token_reply_schema,
    setup_join_args_schema, setup_renew_args_schema, setup_join_reply_schema,
    setup_list_reply_schema;
