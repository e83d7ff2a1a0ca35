// SPDX-License-Identifier: Apache-2.0
/* Validates a token's issuer, audience and validity period. */
#include <errno.h>

#include "base/json_lookup.h"
#include "jwt/internal.h"

/* Reads seconds since 1970, perhaps with a fraction. *ret is 0 only if the claim is absent: a time
 * up to 1970 becomes 1 ns. Returns -EACCES if the claim is not a number. */
static int time_of(const json_t *claims, const char *name, nsec_t *ret, struct err *err)
{
    const json_t *v = json_object_get(claims, name);
    double s = json_number_value(v);
    *ret = 0;
    if (!v || json_is_null(v))
        return 0;
    if (!json_is_number(v))
        return err_set(err, -EACCES, "the token's \"%s\" is no time", name);
    *ret = s >= (double)(INT64_MAX / NSEC_SEC / 2) ? INT64_MAX / 2 : (nsec_t)MAX(s * 1e9, 1.0);
    return 0;
}

static int check_times(const json_t *claims, const struct jwt_rules *rules, struct err *err)
{
    nsec_t exp, nbf, iat;
    int r;
    if ((r = time_of(claims, "exp", &exp, err)) < 0 ||
        (r = time_of(claims, "nbf", &nbf, err)) < 0 || (r = time_of(claims, "iat", &iat, err)) < 0)
        return r;
    if (!exp && rules->default_ttl) {
        if (!nbf && !iat)
            return err_set(err, -EACCES, "the token has none of \"exp\", \"nbf\" and \"iat\"");
        exp = MAX(nbf, iat) + rules->default_ttl;
    }
    if (exp && rules->now >= exp + rules->leeway)
        return err_set(err, -EKEYEXPIRED, "the token has expired");
    if (!rules->allow_future && MAX(nbf, iat) > rules->now + rules->leeway)
        return err_set(err, -EACCES, "the token is not valid yet; compare the clocks");
    return 0;
}

static bool is_accepted_audience(const json_t *v, const struct jwt_rules *rules)
{
    return json_is_string(v) &&
           text_in_array(json_string_value(v), rules->audiences, rules->n_audiences);
}

static bool audience_fits(const json_t *aud, const struct jwt_rules *rules)
{
    bool found = !rules->n_audiences || is_accepted_audience(aud, rules);
    for (size_t i = 0; !found && i < json_array_size(aud); i++)
        found = is_accepted_audience(json_array_get(aud, i), rules);
    return found;
}

int jwt_check_claims(const json_t *claims, const struct jwt_rules *rules, struct err *err)
{
    const char *issuer = json_text_at(claims, "iss");
    if (rules->issuer && !streq(issuer, rules->issuer))
        return err_set(err, -EACCES, "the token is of issuer \"%.200s\", not \"%s\"",
                       nonull(issuer), rules->issuer);
    if (!audience_fits(json_object_get(claims, "aud"), rules))
        return err_set(err, -EACCES, "the token is for another audience");
    return check_times(claims, rules, err);
}
