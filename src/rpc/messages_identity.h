// SPDX-License-Identifier: Apache-2.0
/* Defines the requests and responses for workload identities. Clients have them signed with
 * Alloc.SignIdentities, third parties find the verification keys through Keyring.GetConfig, and
 * ACL.WhoAmI reports whom a token identifies. */
#pragma once
#include "rpc/messages.h"

enum { WORKLOAD_TASK, WORKLOAD_SERVICE };

/* Selects one identity of a task or service. */
struct identity_handle {
    struct uuid alloc_id;
    const char *identity;     /* The name of the identity. */
    const char *workload;     /* The task or service name, as written in the job. */
    int64_t type;             /* WORKLOAD_TASK or WORKLOAD_SERVICE */
    const char *interpolated; /* The service name after interpolation on the node. */
};
struct signed_identity {
    struct identity_handle of;
    const char *jwt;
    nsec_t expiration; /* 0 if the JWT does not expire. */
};
struct identity_rejection {
    struct identity_handle of;
    const char *reason;
};
/* The request of Alloc.SignIdentities. */
struct sign_identities_args {
    struct rpc_common c;
    struct objs identities; /* identity_handle */
};
/* The response of Alloc.SignIdentities, with lists of signed_identity and identity_rejection. */
struct sign_identities_reply {
    struct rpc_meta m;
    struct objs signed_identities, rejections;
};

/* The content of /.well-known/openid-configuration. */
struct oidc_discovery {
    const char *issuer, *jwks;
    struct strs algorithms, response_types, subjects;
};
/* The response of Keyring.GetConfig. */
struct keyring_config_reply {
    struct rpc_meta m;
    struct oidc_discovery *discovery; /* NULL if discovery is disabled. */
};

/* The claims of a task's workload identity. */
struct caller_claims {
    const char *ns, *job, *task;
    struct uuid alloc_id;
};
/* Identifies a caller by either an ACL token or a workload identity. */
struct caller_identity {
    struct acl_token *token;
    struct caller_claims *claims;
};
/* The response of ACL.WhoAmI. */
struct whoami_reply {
    struct rpc_meta m;
    struct caller_identity *identity;
};

extern const struct schema whoami_reply_schema, identity_handle_schema, signed_identity_schema,
    identity_rejection_schema, sign_identities_args_schema, sign_identities_reply_schema,
    oidc_discovery_schema, keyring_config_reply_schema;
