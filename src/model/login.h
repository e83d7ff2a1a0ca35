// SPDX-License-Identifier: Apache-2.0
/* Defines the stored objects for OIDC and JWT login. An auth method describes a trusted identity
 * provider, and binding rules map its claims to roles and policies. The schemas use Nomad's field
 * names. src/login evaluates these objects. */
#pragma once
#include "model/schema.h"

/* The private key that signs a client assertion. */
struct client_key {
    const char *pem, *pem_file; /* The RSA private key, inline or as a path. */
    const char *id; /* The provider's ID for the key. A certificate can identify it instead. */
    const char *cert, *cert_file, *cert_header; /* The header is "x5t" or "x5t#S256". */
};
/* Configures the signed JWT with which the cluster authenticates to an OIDC provider, instead of
 * sending a client secret. */
struct client_assertion {
    /* The signing key: "private_key", "client_secret", or "nomad" for the region's key. */
    const char *source;
    const char *algorithm;
    struct strs audience; /* Defaults to the provider. */
    struct smap headers;  /* Additional JWT headers. */
    struct client_key *key;
};
struct auth_config {
    /* PEM keys. Alternatively, keys are fetched from one of the next two URLs. */
    struct strs public_keys;
    const char *jwks_url;      /* The URL of a JSON Web Key Set. */
    const char *discovery_url; /* The provider's URL, without the .well-known path. */
    struct strs discovery_cas; /* PEM certificates that replace the system's CAs. */
    const char *jwks_ca;       /* The PEM CA certificate for jwks_url. */
    const char *client_id;     /* The cluster's OIDC client ID. */
    const char *client_secret;
    struct strs scopes, redirect_uris;
    /* A JWT must match one item of each list that is not empty. */
    struct strs audiences, issuers, algorithms;
    bool pkce, no_user_info, verbose;
    /* 0 selects the default, and a negative value allows no leeway. */
    nsec_t expiration_leeway, not_before_leeway, skew_leeway;
    struct client_assertion *assertion;
    /* These map a claim's name or JSON pointer to the name that binding rules use. */
    struct smap claims, list_claims;
};
struct auth_method {
    const char *name;
    const char *type;     /* "OIDC", "JWT" */
    const char *locality; /* Whether issued tokens are "local" or "global". */
    const char *token_name;
    nsec_t max_ttl;
    bool is_default;
    struct auth_config *config;
    struct str hash;
    nsec_t create_time, modify_time;
    uint64_t create_index, modify_index;
    /* The encrypted secrets of `config` and the ID of their root key. These exist only in the state
     * store (server/access/login_secrets.h). */
    struct uuid key_id;
    struct str sealed;
};
struct binding_rule {
    struct uuid id;
    const char *description, *method;
    const char *selector;  /* A filter on the claims (filter/filter.h); "" matches everyone. */
    const char *bind_type; /* "role", "policy", "management" */
    const char *bind_name; /* May refer to claims, as in ${value.x}. */
    struct str hash;
    nsec_t create_time, modify_time;
    uint64_t create_index, modify_index;
};

extern const struct schema client_key_schema, client_assertion_schema, auth_config_schema,
    auth_method_schema, auth_method_stub_schema, binding_rule_schema, binding_rule_stub_schema;
