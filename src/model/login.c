// SPDX-License-Identifier: Apache-2.0
#include "model/login.h"

#include "model/table.h"

#define B CHG_NONE

#define S struct client_key
static const struct field client_key_fields[] = {
    F(1, pem, "PemKey", NULL, FT_STR, B, .flags = FF_SECRET),
    F(2, pem_file, "PemKeyFile", NULL, FT_STR, B),
    F(3, id, "KeyID", NULL, FT_STR, B),
    F(4, cert, "PemCert", NULL, FT_STR, B),
    F(5, cert_file, "PemCertFile", NULL, FT_STR, B),
    F(6, cert_header, "KeyIDHeader", NULL, FT_STR, B),
};
SCHEMA(client_key_schema, "OIDCClientAssertionKey", client_key_fields);
#undef S

#define S struct client_assertion
static const struct field client_assertion_fields[] = {
    F(1, source, "KeySource", NULL, FT_STR, B),
    F(2, algorithm, "KeyAlgorithm", NULL, FT_STR, B),
    F(3, audience, "Audience", NULL, FT_STRS, B),
    F(4, headers, "ExtraHeaders", NULL, FT_SMAP, B),
    F(5, key, "PrivateKey", NULL, FT_OBJ, B, .sub = &client_key_schema),
};
SCHEMA(client_assertion_schema, "OIDCClientAssertion", client_assertion_fields);
#undef S

#define S struct auth_config
static const struct field auth_config_fields[] = {
    F(1, public_keys, "JWTValidationPubKeys", NULL, FT_STRS, B),
    F(2, jwks_url, "JWKSURL", NULL, FT_STR, B),
    F(3, discovery_url, "OIDCDiscoveryURL", NULL, FT_STR, B),
    F(4, discovery_cas, "DiscoveryCaPem", NULL, FT_STRS, B),
    F(5, jwks_ca, "JWKSCACert", NULL, FT_STR, B),
    F(6, client_id, "OIDCClientID", NULL, FT_STR, B),
    F(7, client_secret, "OIDCClientSecret", NULL, FT_STR, B, .flags = FF_SECRET),
    F(8, scopes, "OIDCScopes", NULL, FT_STRS, B),
    F(9, redirect_uris, "AllowedRedirectURIs", NULL, FT_STRS, B),
    F(10, audiences, "BoundAudiences", NULL, FT_STRS, B),
    F(11, issuers, "BoundIssuer", NULL, FT_STRS, B),
    F(12, algorithms, "SigningAlgs", NULL, FT_STRS, B),
    F(13, pkce, "OIDCEnablePKCE", NULL, FT_BOOL, B),
    F(14, no_user_info, "OIDCDisableUserInfo", NULL, FT_BOOL, B),
    F(15, verbose, "VerboseLogging", NULL, FT_BOOL, B),
    F(16, expiration_leeway, "ExpirationLeeway", NULL, FT_DUR, B, .flags = FF_TEXT),
    F(17, not_before_leeway, "NotBeforeLeeway", NULL, FT_DUR, B, .flags = FF_TEXT),
    F(18, skew_leeway, "ClockSkewLeeway", NULL, FT_DUR, B, .flags = FF_TEXT),
    F(19, claims, "ClaimMappings", NULL, FT_SMAP, B),
    F(20, list_claims, "ListClaimMappings", NULL, FT_SMAP, B),
    F(21, assertion, "OIDCClientAssertion", NULL, FT_OBJ, B, .sub = &client_assertion_schema),
};
SCHEMA(auth_config_schema, "ACLAuthMethodConfig", auth_config_fields);
#undef S

#define S struct auth_method
static const struct field auth_method_fields[] = {
    F(1, name, "Name", NULL, FT_STR, B),
    F(2, type, "Type", NULL, FT_STR, B),
    F(3, locality, "TokenLocality", NULL, FT_STR, B),
    F(4, token_name, "TokenNameFormat", NULL, FT_STR, B),
    F(5, max_ttl, "MaxTokenTTL", NULL, FT_DUR, B, .flags = FF_TEXT),
    F(6, is_default, "Default", NULL, FT_BOOL, B),
    F(7, config, "Config", NULL, FT_OBJ, B, .sub = &auth_config_schema),
    F(8, hash, "Hash", NULL, FT_BYTES, B, .flags = FF_SERVER),
    F(9, create_time, "CreateTime", NULL, FT_TIME, B, .flags = FF_SERVER),
    F(10, modify_time, "ModifyTime", NULL, FT_TIME, B, .flags = FF_SERVER),
    F(11, create_index, "CreateIndex", NULL, FT_UINT, B, .flags = FF_SERVER),
    F(12, modify_index, "ModifyIndex", NULL, FT_UINT, B, .flags = FF_SERVER),
    F(13, key_id, "KeyID", NULL, FT_UUID, B, .flags = FF_LOCAL),
    F(14, sealed, "Data", NULL, FT_BYTES, B, .flags = FF_LOCAL),
};
SCHEMA(auth_method_schema, "ACLAuthMethod", auth_method_fields);
#undef S

#define S struct binding_rule
static const struct field binding_rule_fields[] = {
    F(1, id, "ID", NULL, FT_UUID, B),
    F(2, description, "Description", NULL, FT_STR, B),
    F(3, method, "AuthMethod", NULL, FT_STR, B),
    F(4, selector, "Selector", NULL, FT_STR, B),
    F(5, bind_type, "BindType", NULL, FT_STR, B),
    F(6, bind_name, "BindName", NULL, FT_STR, B),
    F(7, hash, "Hash", NULL, FT_BYTES, B, .flags = FF_SERVER),
    F(8, create_time, "CreateTime", NULL, FT_TIME, B, .flags = FF_SERVER),
    F(9, modify_time, "ModifyTime", NULL, FT_TIME, B, .flags = FF_SERVER),
    F(10, create_index, "CreateIndex", NULL, FT_UINT, B, .flags = FF_SERVER),
    F(11, modify_index, "ModifyIndex", NULL, FT_UINT, B, .flags = FF_SERVER),
};
SCHEMA(binding_rule_schema, "ACLBindingRule", binding_rule_fields);
#undef S

#define S struct auth_method
MESSAGE(auth_method_stub_schema, "ACLAuthMethodStub", F(1, name, "Name", NULL, FT_STR, B),
        F(2, type, "Type", NULL, FT_STR, B), F(6, is_default, "Default", NULL, FT_BOOL, B),
        F(8, hash, "Hash", NULL, FT_BYTES, B), F(11, create_index, "CreateIndex", NULL, FT_UINT, B),
        F(12, modify_index, "ModifyIndex", NULL, FT_UINT, B));
#undef S

#define S struct binding_rule
MESSAGE(binding_rule_stub_schema, "ACLBindingRuleListStub", F(1, id, "ID", NULL, FT_UUID, B),
        F(2, description, "Description", NULL, FT_STR, B),
        F(3, method, "AuthMethod", NULL, FT_STR, B), F(7, hash, "Hash", NULL, FT_BYTES, B),
        F(10, create_index, "CreateIndex", NULL, FT_UINT, B),
        F(11, modify_index, "ModifyIndex", NULL, FT_UINT, B));
#undef S
