// SPDX-License-Identifier: Apache-2.0
/* Access control as servers keep it: policies, tokens, roles. Field names are Nomad's. */
#pragma once
#include "model/schema.h"

/* The task, group or job whose tasks a policy applies to. */
struct job_acl {
    const char *ns, *job_id, *group, *task;
};
struct acl_policy {
    const char *name, *description;
    const char *rules; /* as people write them: acl/rules.h */
    struct job_acl *job_acl;
    struct str hash;
    uint64_t create_index, modify_index;
};
struct acl_link { /* to a role by ID, to a policy by name */
    const char *id, *name;
};
struct acl_token {
    struct uuid accessor_id, secret_id;
    const char *name;
    const char *type; /* "client", "management" */
    struct strs policies;
    struct objs roles; /* acl_link */
    bool global;       /* of all regions */
    struct str hash;
    nsec_t create_time, expiration_time; /* 0: it stays */
    nsec_t expiration_ttl;
    uint64_t create_index, modify_index;
};
/* Becomes the token of that accessor, once, for who cannot be handed its secret. A token has one at
 * most. */
struct one_time_token {
    struct uuid accessor_id, secret_id;
    nsec_t expires_at;
    uint64_t create_index, modify_index;
};
struct acl_role {
    struct uuid id;
    const char *name, *description;
    struct objs policies; /* acl_link */
    struct str hash;
    uint64_t create_index, modify_index;
};
/* That there was a first token. */
struct acl_bootstrap {
    uint64_t create_index, modify_index;
};

extern const struct schema job_acl_schema, acl_policy_schema, acl_role_link_schema,
    acl_policy_link_schema, acl_token_schema, acl_token_stub_schema, acl_role_schema,
    acl_bootstrap_schema, one_time_token_schema;
