// SPDX-License-Identifier: Apache-2.0
/* Validates auth methods and binding rules before they are stored. */
#include <errno.h>
#include <stdarg.h>
#include <stdio.h>

#include "base/arena.h"
#include "base/name.h"
#include "filter/filter.h"
#include "jwt/jwt.h"
#include "login/login.h"
#include "login/oidc.h"

enum { DESCRIPTION_LENGTH = 256 };

struct error_list {
    char text[512];
    size_t n;
};

static void add_error(struct error_list *f, const char *fmt, ...) printf_like(2, 3);
static void add_error(struct error_list *f, const char *fmt, ...)
{
    va_list ap;
    if (f->n && f->n < sizeof(f->text))
        f->n += (size_t)snprintf(f->text + f->n, sizeof(f->text) - f->n, "; ");
    if (f->n >= sizeof(f->text))
        return;
    va_start(ap, fmt);
    f->n += (size_t)vsnprintf(f->text + f->n, sizeof(f->text) - f->n, fmt, ap);
    va_end(ap);
}

static int report_errors(const struct error_list *f, struct err *err)
{
    return f->n ? err_set(err, -EINVAL, "%s", f->text) : 0;
}

static bool is_url(const char *z)
{
    return has_prefix(z, "https://") || has_prefix(z, "http://");
}

static void check_url(struct error_list *f, const char *name, const char *url)
{
    if (!isempty(url) && !is_url(url))
        add_error(f, "%s \"%s\" does not begin with https:// or http://", name, url);
}

static void check_keys(struct error_list *f, const struct strs *keys)
{
    for (size_t i = 0; i < keys->n; i++) {
        struct jwt_key *k;
        struct err err;
        if (jwt_key_read(str_of(keys->items[i]), NULL, NULL, &k, &err) < 0)
            add_error(f, "JWTValidationPubKeys %zu: %s", i, err.text);
        else
            jwt_key_unref(k);
    }
}

static void check_config(struct error_list *f, const struct auth_config *c, bool oidc)
{
    check_url(f, "OIDCDiscoveryURL", c->discovery_url);
    check_url(f, "JWKSURL", c->jwks_url);
    check_keys(f, &c->public_keys);
    if (oidc && isempty(c->discovery_url))
        add_error(f, "missing OIDCDiscoveryURL");
    if (oidc && isempty(c->client_id))
        add_error(f, "missing OIDCClientID");
    if (oidc && c->assertion && oidc_assertion_error(c))
        add_error(f, "OIDCClientAssertion: %s", oidc_assertion_error(c));
    if (!oidc && isempty(c->discovery_url) && isempty(c->jwks_url) && !c->public_keys.n)
        add_error(f, "JWT auth method requires either OIDCDiscoveryURL, or JWKS URL, or "
                     "JWTValidationPubKeys set");
}

int login_check_method(const struct auth_method *m, nsec_t min_ttl, nsec_t max_ttl, struct err *err)
{
    struct error_list f = {.n = 0};
    bool oidc = streq(m->type, "OIDC");
    if (!name_is_valid(str_of(m->name), "-"))
        add_error(&f, "invalid name '%s'", nonull(m->name));
    if (!streq(m->locality, "local") && !streq(m->locality, "global"))
        add_error(&f, "invalid token locality '%s'", nonull(m->locality));
    if (!oidc && !streq(m->type, "JWT"))
        add_error(&f, "invalid token type '%s'", nonull(m->type));
    if (!m->config)
        add_error(&f, "invalid config: missing auth method Config");
    else
        check_config(&f, m->config, oidc);
    if (m->max_ttl < min_ttl || m->max_ttl > max_ttl) {
        cleanup_buf struct buf b = {0};
        duration_format(&b, m->max_ttl);
        buf_addz(&b, "' (should be between ");
        duration_format(&b, min_ttl);
        buf_addz(&b, " and ");
        duration_format(&b, max_ttl);
        add_error(&f, "invalid MaxTokenTTL value '%s)", nonull(b.p));
    }
    return report_errors(&f, err);
}

static void check_selector(struct error_list *f, const char *selector)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct budget budget = filter_budget();
    struct filter *filter;
    struct err err = {{0}};
    if (isempty(selector))
        return;
    int r = a ? filter_parse(a, str_of(selector), &budget, &filter, &err) : -ENOMEM;
    if (r == 0) {
        r = filter_check(filter, &login_claims_schema, &err);
        filter_free(filter);
    }
    if (r < 0)
        add_error(f, "selector is invalid: %s", err.text);
}

int login_check_rule(const struct binding_rule *r, struct err *err)
{
    struct error_list f = {.n = 0};
    if (isempty(r->method))
        add_error(&f, "auth method is missing");
    if (strlen(nonull(r->description)) > DESCRIPTION_LENGTH)
        add_error(&f, "description longer than %d", DESCRIPTION_LENGTH);
    if (isempty(r->bind_type))
        add_error(&f, "bind type is missing");
    else if (streq(r->bind_type, "role") || streq(r->bind_type, "policy")) {
        if (isempty(r->bind_name))
            add_error(&f, "bind name is missing");
    } else if (!streq(r->bind_type, "management"))
        add_error(&f, "unsupported bind type: \"%s\"", r->bind_type);
    else if (!isempty(r->bind_name))
        add_error(&f, "bind name should be empty");
    check_selector(&f, r->selector);
    return report_errors(&f, err);
}
