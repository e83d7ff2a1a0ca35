// SPDX-License-Identifier: Apache-2.0
/* Decides which roles and policies a user gets who logs in with a JWT or OIDC auth method. After
 * verifying the provider's token (oidc.h), the server calls login_read_claims(), login_bind() and
 * login_token_name(). All functions are pure and allocate their results in `a`. */
#pragma once
#include "base/err.h"
#include "model/login.h"

struct json_t; /* jansson's */

/* The claims that the auth method maps to names. Selectors see them as `value.x` and `list.x`. */
struct login_claims {
    struct smap value;
    struct val list; /* A map from names to lists of strings. */
};
extern const struct schema login_claims_schema;

struct login_binding {
    bool management;             /* A management token; the lists are then empty. */
    struct strs roles, policies; /* Unique names, which the caller must still look up. */
};

/* Applies the method's claim mappings. Returns 0, -ENOMEM, or -EINVAL with a message if a claim
 * cannot be converted to a string. */
int login_read_claims(struct arena *a, const struct auth_config *c, const struct json_t *claims,
                      struct login_claims *ret, struct err *err);
/* Evaluates `rules` (binding_rule), skipping those of other auth methods. A rule whose bind name
 * uses a list (${list.x}) binds once for each item. Returns 0, -ENOMEM, or -EINVAL with a message
 * if a bind name is invalid or the selectors together exceed the budget of one filter. */
int login_bind(struct arena *a, const struct objs *rules, const struct auth_method *m,
               const struct login_claims *claims, struct login_binding *ret, struct err *err);
/* Builds the token's name from the method's TokenNameFormat. Returns 0, -ENOMEM, or -EINVAL with a
 * message. */
int login_token_name(struct arena *a, const struct auth_method *m,
                     const struct login_claims *claims, const char **ret, struct err *err);

/* These two functions validate an object before it is stored, and return -EINVAL with a message
 * that lists all problems. `min_ttl` and `max_ttl` are the server's limits for token lifetimes. */
int login_check_method(const struct auth_method *m, nsec_t min_ttl, nsec_t max_ttl,
                       struct err *err);
int login_check_rule(const struct binding_rule *r, struct err *err);
