// SPDX-License-Identifier: Apache-2.0
/* What somebody gets who signs in: from the claims of a provider, by the settings of an auth method
 * and its binding rules. Pure. */
#pragma once
#include "base/err.h"
#include "model/login.h"

struct json_t; /* jansson's */

/* The claims that the method has names for. Selectors see them as `value.x` and `list.x`. */
struct login_claims {
    struct smap value;
    struct val list; /* name -> list of texts */
};
extern const struct schema login_claims_schema;

struct login_binding {
    bool management;             /* everything; then there is nothing else */
    struct strs roles, policies; /* names, each once; whether there are such is open */
};

/* -EINVAL with a text: a claim is of a kind that is no text; -ENOMEM. Texts are in `a`. */
int login_read_claims(struct arena *a, const struct auth_config *c, const struct json_t *claims,
                      struct login_claims *ret, struct err *err);
/* Rules of other methods are passed over. A rule whose name uses a list (${list.x}) binds once for
 * each item. -EINVAL with a text: a name cannot be made, or the selectors together exceed the
 * budget of a filter; -ENOMEM. */
int login_bind(struct arena *a, const struct objs *rules, const struct auth_method *m,
               const struct login_claims *claims, struct login_binding *ret, struct err *err);
/* The name of a token, by the method's format. Same errors. */
int login_token_name(struct arena *a, const struct auth_method *m,
                     const struct login_claims *claims, const char **ret, struct err *err);

/* -EINVAL with all that is wrong. The limits of tokens' lives are the server's. */
int login_check_method(const struct auth_method *m, nsec_t min_ttl, nsec_t max_ttl,
                       struct err *err);
int login_check_rule(const struct binding_rule *r, struct err *err);
