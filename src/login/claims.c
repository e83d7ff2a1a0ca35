// SPDX-License-Identifier: Apache-2.0
/* Extracts claims according to an auth method's ClaimMappings and ListClaimMappings. */
#include <errno.h>
#include <jansson.h>

#include "login/login.h"
#include "model/table.h"

#define S struct login_claims
static const struct field claims_fields[] = {
    F(1, value, "value", NULL, FT_SMAP, CHG_NONE),
    F(2, list, "list", NULL, FT_VAL, CHG_NONE),
};
SCHEMA(login_claims_schema, "Claims", claims_fields);
#undef S

/* Looks up a claim by name or JSON pointer. Returns NULL if it is missing. */
static const json_t *claim_at(struct arena *a, const json_t *all, const char *name)
{
    const json_t *v = all;
    uint64_t i;
    if (name[0] != '/')
        return json_object_get(all, name);
    while (v && *name) {
        size_t n = strcspn(++name, "/");
        const char *part = json_pointer_unescape(arena_strndup(a, name, n));
        if (json_is_array(v))
            v = part && parse_u64(str_of(part), &i) == 0 ? json_array_get(v, i) : NULL;
        else
            v = part ? json_object_get(v, part) : NULL;
        name += n;
    }
    return v;
}

static int dump_json(struct arena *a, const json_t *v, const char **ret)
{
    char *text = json_dumps(v, JSON_COMPACT | JSON_ENCODE_ANY);
    *ret = arena_strdup(a, text);
    free(text);
    return *ret ? 0 : -ENOMEM;
}

/* Converts a claim to a string, truncating numbers to integers. Returns -EINVAL for an object. */
static int text_of(struct arena *a, const json_t *v, const char **ret)
{
    switch (json_typeof(v)) {
    case JSON_STRING:
        *ret = arena_strdup(a, json_string_value(v));
        break;
    case JSON_TRUE:
    case JSON_FALSE:
        *ret = json_is_true(v) ? "true" : "false";
        break;
    case JSON_INTEGER:
        *ret = arena_printf(a, "%lld", (long long)json_integer_value(v));
        break;
    case JSON_REAL:
        if (!(json_real_value(v) > -9e18 && json_real_value(v) < 9e18))
            return -EINVAL;
        *ret = arena_printf(a, "%lld", (long long)json_real_value(v));
        break;
    case JSON_ARRAY:
        return dump_json(a, v, ret);
    default:
        return -EINVAL;
    }
    return *ret ? 0 : -ENOMEM;
}

static int add_list(struct arena *a, const json_t *v, struct val *ret)
{
    size_t n = json_is_array(v) ? json_array_size(v) : 1;
    struct val *items = arena_array(a, struct val, n + 1);
    size_t used = 0;
    if (!items)
        return -ENOMEM;
    for (size_t i = 0; i < n; i++) {
        const char *text = NULL;
        int r = text_of(a, json_is_array(v) ? json_array_get(v, i) : v, &text);
        if (r < 0)
            return r;
        if (*text)
            items[used++] = val_str(str_of(text));
    }
    *ret = (struct val){.type = VAL_LIST, .list = {items, used}};
    return 0;
}

static int bad_claim(const char *name, int r, struct err *err)
{
    return r == -ENOMEM ? err_set(err, r, "out of memory")
                        : err_set(err, r, "claim \"%s\" is neither text nor number", name);
}

int login_read_claims(struct arena *a, const struct auth_config *c, const json_t *claims,
                      struct login_claims *ret, struct err *err)
{
    struct login_claims out = {{0}};
    struct val_entry *lists = arena_array(a, struct val_entry, c->list_claims.n + 1);
    size_t n = 0;
    int r = lists ? 0 : -ENOMEM;
    for (size_t i = 0; r == 0 && i < c->claims.n; i++) {
        const struct skv *m = &c->claims.items[i];
        const json_t *v = claim_at(a, claims, m->key);
        const char *text;
        if (!v || json_is_null(v))
            continue;
        if ((r = text_of(a, v, &text)) < 0 || (r = smap_set(a, &out.value, m->value, text)) < 0)
            return bad_claim(m->key, r, err);
    }
    for (size_t i = 0; r == 0 && i < c->list_claims.n; i++) {
        const struct skv *m = &c->list_claims.items[i];
        const json_t *v = claim_at(a, claims, m->key);
        if (!v || json_is_null(v))
            continue;
        if ((r = add_list(a, v, &lists[n].value)) < 0)
            return bad_claim(m->key, r, err);
        lists[n++].key = str_of(m->value);
    }
    if (r < 0)
        return err_set(err, r, "out of memory");
    out.list = val_map_of(lists, n);
    *ret = out;
    return 0;
}
