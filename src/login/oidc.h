// SPDX-License-Identifier: Apache-2.0
/* OpenID Connect's authorization code flow, seen from who relies on the provider: what is asked,
 * and what the answers say (OpenID Connect Core 1.0 and Discovery 1.0, RFC 6749, 7636, 9207). Pure:
 * texts in, texts out. */
#pragma once
#include "base/buf.h"
#include "jwt/jwt.h"
#include "model/login.h"

struct oidc_provider {
    const char *issuer, *authorization, *token, *keys, *user_info; /* URLs; user_info may be NULL */
    bool names_itself; /* in its answer to the browser, which has to be checked then */
    bool secret_in_body;
};
/* What a browser was sent out with. */
struct oidc_request {
    const char *nonce, *state, *redirect;
    const char *verifier; /* NULL: no PKCE */
};
struct oidc_tokens {
    const char *id, *access; /* access may be NULL */
};

/* Where a provider describes itself. In `a`; NULL: memory. */
const char *oidc_discovery(struct arena *a, const char *url);
/* `url`: what the provider has to call itself. -EINVAL, -ENOMEM. */
int oidc_read_provider(struct arena *a, const char *url, struct str json, struct oidc_provider *ret,
                       struct err *err);
/* On the caller's own machine any port will do. */
bool oidc_may_redirect(const struct auth_config *c, const char *uri);
/* Where the browser goes. In `a`; NULL: memory. */
const char *oidc_auth_url(struct arena *a, const struct oidc_provider *p,
                          const struct auth_config *c, const struct oidc_request *r);
/* The form that turns the browser's code into tokens, with the client's secret only if it belongs
 * there; else oidc_basic() is the Authorization header, NULL without a secret. `assertion`:
 * instead of the secret; or NULL. */
const char *oidc_code_form(struct arena *a, const struct oidc_provider *p,
                           const struct auth_config *c, const struct oidc_request *r,
                           const char *code, const char *assertion);
/* A token of this cluster's for a method with c->assertion. `own`: the region's RSA key, for the
 * source "nomad"; `id`: never used before. -EINVAL and other errors with a text; -ENOMEM. */
int oidc_assertion(struct arena *a, const struct auth_config *c, const struct jwt_key *own,
                   const char *id, nsec_t now, const char **ret, struct err *err);
const char *oidc_assertion_fault(const struct auth_config *c); /* NULL: it can work */
/* Writes the defaults into a configuration, where Terraform reads them. Accepts NULL. */
int oidc_assertion_fill_defaults(struct arena *a, struct auth_config *c);
const char *oidc_basic(struct arena *a, const struct oidc_provider *p, const struct auth_config *c);
/* -EINVAL with what the provider has against it; -EACCES: it does not know the client. Many do not
 * decode what stands in the header, though RFC 6749 wants it: the secret may be in the form then.
 */
int oidc_read_tokens(struct arena *a, struct str json, struct oidc_tokens *ret, struct err *err);
/* As jwt_verify(), by what the method wants of tokens. `r` and `p`: of a browser; else NULL. */
int oidc_verify(const struct jwt_keys *keys, const char *token, const struct auth_config *c,
                const struct oidc_provider *p, const struct oidc_request *r, nsec_t now,
                struct json_t **ret_claims, struct err *err);
/* Adds what the provider says of the user; issuer and subject stay. -EINVAL: of another user. */
int oidc_add_user(struct json_t *claims, struct str json, struct err *err);
