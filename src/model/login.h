// SPDX-License-Identifier: Apache-2.0
/* How people and programs sign in with what another party says of them: the parties that are
 * trusted, and what each may give. Field names are Nomad's. */
#pragma once
#include "model/schema.h"

/* How this cluster shows a provider who it is, instead of by a secret: a token that it signs. */
struct client_key {
    const char *pem, *pem_file; /* private, RSA */
    const char *id;             /* what the provider calls it; or its certificate: */
    const char *cert, *cert_file, *cert_header; /* "x5t", "x5t#S256" */
};
struct client_assertion {
    const char *source; /* "private_key", "client_secret", "nomad": the region's own key */
    const char *algorithm;
    struct strs audience; /* empty: the provider */
    struct smap headers;  /* more for the token */
    struct client_key *key;
};
struct auth_config {
    struct strs public_keys;   /* PEM; or one of these two, where keys are fetched */
    const char *jwks_url;      /* a key set */
    const char *discovery_url; /* a provider, without its .well-known part */
    struct strs discovery_cas; /* PEM: who vouches for it instead of the system's CAs */
    const char *jwks_ca;       /* the same for jwks_url */
    const char *client_id;     /* what the provider calls this cluster */
    const char *client_secret;
    struct strs scopes, redirect_uris;
    struct strs audiences, issuers, algorithms; /* one of each has to fit; empty: any */
    bool pkce, no_user_info, verbose;
    nsec_t expiration_leeway, not_before_leeway, skew_leeway; /* 0: the default; < 0: none */
    struct client_assertion *assertion;
    struct smap claims, list_claims; /* name or JSON pointer of a claim -> name here */
};
struct auth_method {
    const char *name;
    const char *type;     /* "OIDC", "JWT" */
    const char *locality; /* of the tokens: "local", "global" */
    const char *token_name;
    nsec_t max_ttl;
    bool is_default;
    struct auth_config *config;
    struct str hash;
    nsec_t create_time, modify_time;
    uint64_t create_index, modify_index;
    /* In the state alone: the config's secrets, and the root key that opens them
     * (server/access/login_secrets.h). */
    struct uuid key_id;
    struct str sealed;
};
struct binding_rule {
    struct uuid id;
    const char *description, *method;
    const char *selector;  /* of the claims (filter/filter.h); "": everybody */
    const char *bind_type; /* "role", "policy", "management" */
    const char *bind_name; /* with ${value.x} */
    struct str hash;
    nsec_t create_time, modify_time;
    uint64_t create_index, modify_index;
};

extern const struct schema client_key_schema, client_assertion_schema, auth_config_schema,
    auth_method_schema, auth_method_stub_schema, binding_rule_schema, binding_rule_stub_schema;
