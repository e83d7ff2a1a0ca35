// SPDX-License-Identifier: Apache-2.0
#include "model/access.h"

#include "model/table.h"

#define B CHG_NONE
#define INDEXES(N)                                                                                 \
    F(N, create_index, "CreateIndex", NULL, FT_UINT, B, .flags = FF_SERVER),                       \
        F((N) + 1, modify_index, "ModifyIndex", NULL, FT_UINT, B, .flags = FF_SERVER)

#define S struct job_acl
static const struct field job_acl_fields[] = {
    F(1, ns, "Namespace", NULL, FT_STR, B),
    F(2, job_id, "JobID", NULL, FT_STR, B),
    F(3, group, "Group", NULL, FT_STR, B),
    F(4, task, "Task", NULL, FT_STR, B),
};
SCHEMA(job_acl_schema, "JobACL", job_acl_fields);
#undef S

#define S struct acl_policy
static const struct field acl_policy_fields[] = {
    F(1, name, "Name", NULL, FT_STR, B),
    F(2, description, "Description", NULL, FT_STR, B),
    F(3, rules, "Rules", NULL, FT_STR, B),
    F(4, job_acl, "JobACL", NULL, FT_OBJ, B, .sub = &job_acl_schema),
    F(5, hash, "Hash", NULL, FT_BYTES, B, .flags = FF_SERVER),
    INDEXES(6),
};
SCHEMA(acl_policy_schema, "ACLPolicy", acl_policy_fields);
#undef S

#define S struct acl_link
static const struct field role_link_fields[] = {
    F(1, id, "ID", NULL, FT_STR, B),
    F(2, name, "Name", NULL, FT_STR, B),
};
SCHEMA(acl_role_link_schema, "ACLTokenRoleLink", role_link_fields);
static const struct field policy_link_fields[] = {
    F(2, name, "Name", NULL, FT_STR, B),
};
SCHEMA(acl_policy_link_schema, "ACLRolePolicyLink", policy_link_fields);
#undef S

#define S struct acl_token
static const struct field acl_token_fields[] = {
    F(1, accessor_id, "AccessorID", NULL, FT_UUID, B),
    F(2, secret_id, "SecretID", NULL, FT_UUID, B, .flags = FF_SECRET),
    F(3, name, "Name", NULL, FT_STR, B),
    F(4, type, "Type", NULL, FT_STR, B),
    F(5, policies, "Policies", NULL, FT_STRS, B),
    F(6, roles, "Roles", NULL, FT_OBJS, B, .sub = &acl_role_link_schema),
    F(7, global, "Global", NULL, FT_BOOL, B),
    F(8, hash, "Hash", NULL, FT_BYTES, B, .flags = FF_SERVER),
    F(9, create_time, "CreateTime", NULL, FT_TIME, B, .flags = FF_SERVER),
    F(10, expiration_time, "ExpirationTime", NULL, FT_TIME, B, .flags = FF_OMIT | FF_IN_API),
    F(11, expiration_ttl, "ExpirationTTL", NULL, FT_DUR, B,
      .flags = FF_TEXT | FF_BLANK | FF_OMIT | FF_IN_API),
    INDEXES(12),
};
SCHEMA(acl_token_schema, "ACLToken", acl_token_fields);
#undef S

#define S struct one_time_token
static const struct field one_time_token_fields[] = {
    F(1, secret_id, "OneTimeSecretID", NULL, FT_UUID, B, .flags = FF_SECRET),
    F(2, accessor_id, "AccessorID", NULL, FT_UUID, B),
    F(3, expires_at, "ExpiresAt", NULL, FT_TIME, B),
    INDEXES(4),
};
SCHEMA(one_time_token_schema, "OneTimeToken", one_time_token_fields);
#undef S

#define S struct acl_role
static const struct field acl_role_fields[] = {
    F(1, id, "ID", NULL, FT_UUID, B),
    F(2, name, "Name", NULL, FT_STR, B),
    F(3, description, "Description", NULL, FT_STR, B),
    F(4, policies, "Policies", NULL, FT_OBJS, B, .sub = &acl_policy_link_schema),
    F(5, hash, "Hash", NULL, FT_BYTES, B, .flags = FF_SERVER),
    INDEXES(6),
};
SCHEMA(acl_role_schema, "ACLRole", acl_role_fields);
#undef S

#define S struct acl_bootstrap
static const struct field acl_bootstrap_fields[] = {INDEXES(1)};
SCHEMA(acl_bootstrap_schema, "ACLBootstrap", acl_bootstrap_fields);
#undef S

#define S struct acl_token
MESSAGE(acl_token_stub_schema, "ACLTokenListStub",
        F(1, accessor_id, "AccessorID", NULL, FT_UUID, B), F(3, name, "Name", NULL, FT_STR, B),
        F(4, type, "Type", NULL, FT_STR, B), F(5, policies, "Policies", NULL, FT_STRS, B),
        F(6, roles, "Roles", NULL, FT_OBJS, B, .sub = &acl_role_link_schema),
        F(7, global, "Global", NULL, FT_BOOL, B), F(8, hash, "Hash", NULL, FT_BYTES, B),
        F(9, create_time, "CreateTime", NULL, FT_TIME, B),
        F(10, expiration_time, "ExpirationTime", NULL, FT_TIME, B, .flags = FF_OMIT | FF_IN_API),
        F(12, create_index, "CreateIndex", NULL, FT_UINT, B),
        F(13, modify_index, "ModifyIndex", NULL, FT_UINT, B));
#undef S
