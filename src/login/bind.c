// SPDX-License-Identifier: Apache-2.0
/* Evaluates binding rules, which map a user's claims to roles and policies. */
#include <ctype.h>
#include <errno.h>

#include "base/buf.h"
#include "base/name.h"
#include "filter/filter.h"
#include "login/login.h"

enum { NAMES_MAX = 1000 }; /* The most names that one rule may bind. */

struct vars {
    const struct auth_method *method;
    const struct login_claims *claims;
    /* The list that is being iterated, and the current value of ${list.x}. */
    const char *list, *item;
    bool lower; /* Converts values to lower case, as in role and policy names. */
};

/* Returns whether the auth method maps a claim to `name`. Such a variable is "" if the claim is
 * missing. */
static bool is_mapped(const struct smap *mappings, const char *name)
{
    for (size_t i = 0; i < mappings->n; i++)
        if (streq(mappings->items[i].value, name))
            return true;
    return false;
}

/* Returns NULL if there is no such variable. */
static const char *value_of(const struct vars *v, const char *name)
{
    const struct auth_config *c = v->method->config;
    if (streq(name, "auth_method_type") && !v->lower)
        return v->method->type;
    if (streq(name, "auth_method_name") && !v->lower)
        return v->method->name;
    if (has_prefix(name, "list."))
        return v->list && streq(name + 5, v->list) ? v->item : NULL;
    if (!has_prefix(name, "value."))
        return NULL;
    const char *value = smap_get(&v->claims->value, name + 6);
    return value ? value : is_mapped(&c->claims, name + 6) ? "" : NULL;
}

/* Replaces each ${name} with its value, and "$${" with "${". Returns 1 if a value was empty. */
static int expand_variables(struct arena *a, const char *text, const struct vars *v,
                            const char **ret, struct err *err)
{
    cleanup_buf struct buf out = {0};
    bool has_empty = false;
    for (const char *p = text; *p;) {
        if (has_prefix(p, "$${")) {
            buf_addz(&out, "${");
            p += 3;
            continue;
        }
        if (!has_prefix(p, "${")) {
            buf_addc(&out, *p++);
            continue;
        }
        size_t n = strcspn(p + 2, "}");
        if (!p[2 + n])
            return err_set(err, -EINVAL, "\"%s\": \"${\" has no end", text);
        const char *name = arena_strndup(a, p + 2, n);
        if (!name)
            return err_set(err, -ENOMEM, "out of memory");
        const char *value = value_of(v, name);
        if (!value)
            return err_set(err, -EINVAL, "\"%s\": there is no \"%s\"", text, name);
        has_empty |= !*value;
        for (; *value; value++)
            buf_addc(&out, v->lower ? (char)tolower((unsigned char)*value) : *value);
        p += 2 + n + 1;
    }
    *ret = arena_strndup(a, nonull(out.p), out.n);
    return *ret ? has_empty : err_set(err, -ENOMEM, "out of memory");
}

int login_token_name(struct arena *a, const struct auth_method *m,
                     const struct login_claims *claims, const char **ret, struct err *err)
{
    struct vars v = {.method = m, .claims = claims};
    const char *format =
        isempty(m->token_name) ? "${auth_method_type}-${auth_method_name}" : m->token_name;
    const int r = expand_variables(a, format, &v, ret, err);
    return r < 0 ? r : 0;
}

/* Returns the name of the list that a bind name refers to, or NULL. */
static const char *list_in(struct arena *a, const char *text)
{
    const char *p = strstr(text, "${list.");
    return p ? arena_strndup(a, p + 7, strcspn(p + 7, "}")) : NULL;
}

static int add_name(struct arena *a, const struct binding_rule *r, const struct vars *v,
                    struct strs *names, struct err *err)
{
    const char *name;
    int q = expand_variables(a, nonull(r->bind_name), v, &name, err);
    if (q < 0)
        return err_wrap(err, q, "binding rule %s", UUID_Z(&r->id));
    /* A list of groups may have items that are meant for other services. */
    if (v->item && !name_is_valid(str_of(name), "-"))
        return 0;
    if (!name_is_valid(str_of(name), "-"))
        return err_set(err, -EINVAL, "binding rule %s: \"%s\" is no name of a %s (from \"%s\")",
                       UUID_Z(&r->id), name, r->bind_type, nonull(r->bind_name));
    if (q > 0) /* Without the claim, the rest of the name may be that of another role or policy. */
        return 0;
    return strs_has(names, name) || strs_add(a, names, name) == 0
               ? 0
               : err_set(err, -ENOMEM, "out of memory");
}

static int add_names(struct arena *a, const struct binding_rule *r, struct vars v,
                     struct strs *names, struct err *err)
{
    v.list = list_in(a, nonull(r->bind_name));
    if (!v.list)
        return add_name(a, r, &v, names, err);
    const struct val *l = val_get(v.claims->list, str_of(v.list));
    int q = 0;
    if (!l && !is_mapped(&v.method->config->list_claims, v.list))
        return add_name(a, r, &v, names, err); /* This reports the unknown variable. */
    if (l && l->list.n > NAMES_MAX)
        return err_set(err, -EINVAL, "binding rule %s: \"%s\" has more than %d items",
                       UUID_Z(&r->id), v.list, NAMES_MAX);
    for (size_t i = 0; q == 0 && l && i < l->list.n; i++) {
        v.item = arena_str(a, l->list.items[i].s);
        q = v.item ? add_name(a, r, &v, names, err) : err_set(err, -ENOMEM, "out of memory");
    }
    return q;
}

/* A selector that does not parse matches nobody. It was validated when the rule was stored. */
static int selector_matches(struct arena *a, const struct binding_rule *r,
                            const struct login_claims *claims, struct budget *budget)
{
    struct filter *f;
    struct err err;
    if (isempty(r->selector))
        return true;
    int q = filter_parse(a, str_of(r->selector), budget, &f, &err);
    if (q < 0)
        return q == -ENOMEM ? q : false;
    int matches = filter_matches(f, &login_claims_schema, claims);
    filter_free(f);
    return matches;
}

int login_bind(struct arena *a, const struct objs *rules, const struct auth_method *m,
               const struct login_claims *claims, struct login_binding *ret, struct err *err)
{
    struct login_binding out = {0};
    struct budget budget = filter_budget();
    budget.max.subject = "the selector";
    OBJS_FOR (const struct binding_rule, r, *rules) {
        int q = streq(r->method, m->name) ? selector_matches(a, r, claims, &budget) : 0;
        if (budget.state != BUDGET_OK)
            return err_wrap(err, budget_error(&budget, err, -EINVAL), "binding rule %s",
                            UUID_Z(&r->id));
        if (q < 0)
            return err_set(err, q, "out of memory");
        if (q == 0)
            continue;
        if (streq(r->bind_type, "management")) {
            *ret = (struct login_binding){.management = true};
            return 0;
        }
        struct strs *names = streq(r->bind_type, "role") ? &out.roles : &out.policies;
        q = add_names(a, r, (struct vars){m, claims, NULL, NULL, true}, names, err);
        if (q < 0)
            return q;
    }
    *ret = out;
    return 0;
}
