// SPDX-License-Identifier: Apache-2.0
#include "rpc/messages_identity.h"

#include "rpc/messages_table.h"

#define HANDLE_FIELDS(M)                                                                           \
    F(1, M alloc_id, "AllocID", NULL, FT_UUID, CHG_NONE),                                          \
        F(2, M identity, "IdentityName", NULL, FT_STR, CHG_NONE),                                  \
        F(3, M workload, "WorkloadIdentifier", NULL, FT_STR, CHG_NONE),                            \
        F(4, M type, "WorkloadType", NULL, FT_INT, CHG_NONE),                                      \
        F(5, M interpolated, "InterpolatedWorkloadIdentifier", NULL, FT_STR, CHG_NONE)

#define S struct identity_handle
static const struct field handle_fields[] = {HANDLE_FIELDS()};
SCHEMA(identity_handle_schema, "WorkloadIdentityRequest", handle_fields);
#undef S

#define S struct signed_identity
static const struct field signed_fields[] = {
    HANDLE_FIELDS(of.),
    F(6, jwt, "JWT", NULL, FT_STR, CHG_NONE, .flags = FF_SECRET),
    F(7, expiration, "Expiration", NULL, FT_TIME, CHG_NONE),
};
SCHEMA(signed_identity_schema, "SignedWorkloadIdentity", signed_fields);
#undef S

#define S struct identity_rejection
static const struct field rejection_fields[] = {
    HANDLE_FIELDS(of.),
    F(6, reason, "Reason", NULL, FT_STR, CHG_NONE),
};
SCHEMA(identity_rejection_schema, "WorkloadIdentityRejection", rejection_fields);
#undef S

#define S struct sign_identities_args
static const struct field sign_args_fields[] = {
    RPC_COMMON_FIELDS,
    F(1, identities, "Identities", NULL, FT_OBJS, CHG_NONE, .sub = &identity_handle_schema),
};
SCHEMA(sign_identities_args_schema, "AllocIdentitiesRequest", sign_args_fields);
#undef S

#define S struct sign_identities_reply
static const struct field sign_reply_fields[] = {
    RPC_META_FIELDS,
    F(1, signed_identities, "SignedIdentities", NULL, FT_OBJS, CHG_NONE,
      .sub = &signed_identity_schema),
    F(2, rejections, "Rejections", NULL, FT_OBJS, CHG_NONE, .sub = &identity_rejection_schema),
};
SCHEMA(sign_identities_reply_schema, "AllocIdentitiesResponse", sign_reply_fields);
#undef S

#define S struct oidc_discovery
static const struct field discovery_fields[] = {
    F(1, issuer, "Issuer", NULL, FT_STR, CHG_NONE),
    F(2, jwks, "JWKS", NULL, FT_STR, CHG_NONE),
    F(3, algorithms, "IDTokenAlgs", NULL, FT_STRS, CHG_NONE),
    F(4, response_types, "ResponseTypes", NULL, FT_STRS, CHG_NONE),
    F(5, subjects, "Subjects", NULL, FT_STRS, CHG_NONE),
};
SCHEMA(oidc_discovery_schema, "OIDCDiscoveryConfig", discovery_fields);
#undef S

#define S struct keyring_config_reply
static const struct field config_reply_fields[] = {
    RPC_META_FIELDS,
    F(1, discovery, "OIDCDiscovery", NULL, FT_OBJ, CHG_NONE, .sub = &oidc_discovery_schema),
};
SCHEMA(keyring_config_reply_schema, "KeyringGetConfigResponse", config_reply_fields);
#undef S

#define S struct caller_claims
static const struct field claims_fields[] = {
    F(1, ns, "Namespace", NULL, FT_STR, CHG_NONE),
    F(2, job, "JobID", NULL, FT_STR, CHG_NONE),
    F(3, alloc_id, "AllocationID", NULL, FT_UUID, CHG_NONE),
    F(4, task, "TaskName", NULL, FT_STR, CHG_NONE),
};
SCHEMA(caller_claims_schema, "IdentityClaims", claims_fields);
#undef S

#define S struct caller_identity
static const struct field caller_fields[] = {
    F(1, token, "ACLToken", NULL, FT_OBJ, CHG_NONE, .sub = &acl_token_schema),
    F(2, claims, "Claims", NULL, FT_OBJ, CHG_NONE, .sub = &caller_claims_schema),
};
SCHEMA(caller_identity_schema, "AuthenticatedIdentity", caller_fields);
#undef S

#define S struct whoami_reply
static const struct field whoami_fields[] = {
    RPC_META_FIELDS,
    F(1, identity, "Identity", NULL, FT_OBJ, CHG_NONE, .sub = &caller_identity_schema),
};
SCHEMA(whoami_reply_schema, "ACLWhoAmIResponse", whoami_fields);
#undef S
