// SPDX-License-Identifier: Apache-2.0
/* Defines the ACL objects that servers store: policies, tokens and roles. These are plain data with
 * schemas (model/schema.h) that use Nomad's field names. src/acl evaluates the policies. */
#pragma once
#include "model/schema.h"

/* Attaches a policy to the workload identities of a job, a group or a task. */
struct job_acl {
    const char *ns, *job_id, *group, *task;
};
struct acl_policy {
    const char *name, *description;
    const char *rules; /* The policy's source text, which acl/rules.h parses. */
    struct job_acl *job_acl;
    struct str hash;
    uint64_t create_index, modify_index;
};
struct acl_link { /* Refers to a role by its ID, or to a policy by its name. */
    const char *id, *name;
};
struct acl_token {
    struct uuid accessor_id, secret_id;
    const char *name;
    const char *type; /* "client", "management" */
    struct strs policies;
    struct objs roles; /* acl_link */
    bool global;       /* The token is valid in all regions. */
    struct str hash;
    nsec_t create_time, expiration_time; /* An expiration time of 0 means never. */
    nsec_t expiration_ttl;
    uint64_t create_index, modify_index;
};
/* A short-lived secret that can be exchanged once for the ACL token with `accessor_id`, where that
 * token's own secret cannot be passed on. Each ACL token has at most one. */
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
/* Records that the ACL system has been bootstrapped. */
struct acl_bootstrap {
    uint64_t create_index, modify_index;
};

extern const struct schema job_acl_schema, acl_policy_schema, acl_role_link_schema,
    acl_policy_link_schema, acl_token_schema, acl_token_stub_schema, acl_role_schema,
    acl_bootstrap_schema, one_time_token_schema;
