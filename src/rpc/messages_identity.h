// SPDX-License-Identifier: Apache-2.0
/* Messages about identities: what Nomad's clients ask to have signed, and how others check it. */
#pragma once
#include "rpc/messages.h"

enum { WORKLOAD_TASK, WORKLOAD_SERVICE };

/* Which identity is meant. */
struct identity_handle {
    struct uuid alloc_id;
    const char *identity;     /* its name */
    const char *workload;     /* the task's or the service's name as the job has it */
    int64_t type;             /* WORKLOAD_… */
    const char *interpolated; /* the service's name as its node knows it */
};
struct signed_identity {
    struct identity_handle of;
    const char *jwt;
    nsec_t expiration; /* 0: none */
};
struct identity_rejection {
    struct identity_handle of;
    const char *reason;
};
struct sign_identities_args {
    struct rpc_common c;
    struct objs identities; /* identity_handle */
};
struct sign_identities_reply {
    struct rpc_meta m;
    struct objs signed_identities, rejections;
};

/* OpenID discovery. */
struct oidc_discovery {
    const char *issuer, *jwks;
    struct strs algorithms, response_types, subjects;
};
struct keyring_config_reply {
    struct rpc_meta m;
    struct oidc_discovery *discovery; /* NULL: there is none */
};

/* Whose token a call has: one of the two. */
struct caller_claims { /* of a task */
    const char *ns, *job, *task;
    struct uuid alloc_id;
};
struct caller_identity {
    struct acl_token *token;
    struct caller_claims *claims;
};
struct whoami_reply {
    struct rpc_meta m;
    struct caller_identity *identity;
};

extern const struct schema whoami_reply_schema, identity_handle_schema, signed_identity_schema,
    identity_rejection_schema, sign_identities_args_schema, sign_identities_reply_schema,
    oidc_discovery_schema, keyring_config_reply_schema;
