// SPDX-License-Identifier: Apache-2.0
/* The relying party's side of the OpenID Connect authorization code flow (OpenID Connect Core 1.0
 * and Discovery 1.0; RFC 6749, 7636, 9207). These functions build requests and parse responses, and
 * the server does the HTTP. A login calls oidc_read_provider(), oidc_auth_url(), oidc_code_form(),
 * oidc_read_tokens() and oidc_verify() in that order.
 *
 * Results are allocated in `a`, and a function that builds a string returns NULL if memory runs
 * out. */
#pragma once
#include "base/buf.h"
#include "jwt/jwt.h"
#include "model/login.h"

/* A provider's discovery document. */
struct oidc_provider {
    const char *issuer, *authorization, *token, *keys, *user_info; /* URLs; user_info may be NULL */
    /* The provider adds "iss" to its redirect (RFC 9207), which must then be checked. */
    bool sends_issuer;
    /* The client secret goes into the form instead of the Authorization header. */
    bool secret_in_body;
};
/* The parameters of one authorization request, kept until the browser returns. */
struct oidc_request {
    const char *nonce, *state, *redirect;
    const char *verifier; /* The PKCE code verifier, or NULL without PKCE. */
};
struct oidc_tokens {
    const char *id, *access; /* access may be NULL */
};

/* Returns the URL of the discovery document for the issuer `url`. */
const char *oidc_discovery_url(struct arena *a, const char *url);
/* Parses a discovery document, whose issuer must equal `url`. Returns 0, -EINVAL or -ENOMEM. */
int oidc_read_provider(struct arena *a, const char *url, struct str json, struct oidc_provider *ret,
                       struct err *err);
/* Returns whether the auth method allows the redirect URI. For a loopback host, any port
 * matches. */
bool oidc_may_redirect(const struct auth_config *c, const char *uri);
/* Returns the URL to which the user's browser is sent. */
const char *oidc_auth_url(struct arena *a, const struct oidc_provider *p,
                          const struct auth_config *c, const struct oidc_request *r);
/* Returns the form that exchanges the authorization code for tokens. It contains `assertion` unless
 * that is NULL, and otherwise the client secret if `p->secret_in_body` is set. */
const char *oidc_code_form(struct arena *a, const struct oidc_provider *p,
                           const struct auth_config *c, const struct oidc_request *r,
                           const char *code, const char *assertion);
/* Signs a client assertion for an auth method that has `c->assertion`, and may read key files for
 * that. `own` is the region's RSA key, for the key source "nomad". `id` must be unique. Returns 0,
 * or a negative errno with a message. */
int oidc_assertion(struct arena *a, const struct auth_config *c, const struct jwt_key *own,
                   const char *id, nsec_t now, const char **ret, struct err *err);
/* Returns why `c->assertion` is invalid, or NULL. */
const char *oidc_assertion_error(const struct auth_config *c);
/* Stores the assertion's defaults in the configuration, because Terraform reads them back. Accepts
 * NULL. */
int oidc_assertion_fill_defaults(struct arena *a, struct auth_config *c);
/* Returns the Authorization header for the token request, or NULL if no client secret is sent that
 * way. */
const char *oidc_basic_auth(struct arena *a, const struct oidc_provider *p,
                            const struct auth_config *c);
/* Parses the token response. Returns -EINVAL with the provider's error, or -EACCES if the provider
 * rejected the client. After -EACCES the caller may retry with the secret in the form, because many
 * providers do not URL-decode the header as RFC 6749 requires. */
int oidc_read_tokens(struct arena *a, struct str json, struct oidc_tokens *ret, struct err *err);
/* Verifies a token like jwt_verify(), by the auth method's settings. `p` and `r` are those of a
 * browser login, and otherwise NULL. */
int oidc_verify(const struct jwt_keys *keys, const char *token, const struct auth_config *c,
                const struct oidc_provider *p, const struct oidc_request *r, nsec_t now,
                struct json_t **ret_claims, struct err *err);
/* Merges a UserInfo response into `claims`, except for "iss" and "sub". Returns -EINVAL if it
 * describes another user. */
int oidc_merge_userinfo(struct json_t *claims, struct str json, struct err *err);
