// SPDX-License-Identifier: Apache-2.0
/* The template functions for Vault: secret, secrets and pkiCert. */
#include <errno.h>

#include "template/functions/text.h"
#include "template/response.h"

/* ---- types ---- */

static const char *const auth_fields[] = {"ClientToken",   "Accessor",  "Policies", "Metadata",
                                          "LeaseDuration", "Renewable", NULL};
static const char *const auth_from[] = {"s ClientToken", "s Accessor",      "S Policies",
                                        "m Metadata",    "i LeaseDuration", "b Renewable"};
static const struct any_type auth_type = {
    .name = "*dependency.SecretAuth", .kind = ANY_STRUCT, .pointer = true, .fields = auth_fields};
static const struct response_shape auth_shape = {&auth_type, auth_from};

static const char *const wrap_fields[] = {"Token", "TTL", "CreationTime", "WrappedAccessor", NULL};
static const char *const wrap_from[] = {"s Token", "i TTL", "D CreationTime", "s WrappedAccessor"};
static const struct any_type wrap_type = {.name = "*dependency.SecretWrapInfo",
                                          .kind = ANY_STRUCT,
                                          .pointer = true,
                                          .fields = wrap_fields};
static const struct response_shape wrap_shape = {&wrap_type, wrap_from};

enum { SECRET_AUTH = 6, SECRET_WRAP };
static const char *const secret_fields[] = {"RequestID", "LeaseID",  "LeaseDuration",
                                            "Renewable", "Data",     "Warnings",
                                            "Auth",      "WrapInfo", NULL};
static const char *const secret_from[] = {"s RequestID", "s LeaseID", "i LeaseDuration",
                                          "b Renewable", "n Data",    "S Warnings",
                                          "- Auth",      "- WrapInfo"};
static const struct any_type secret_type = {
    .name = "*dependency.Secret", .kind = ANY_STRUCT, .pointer = true, .fields = secret_fields};
static const struct response_shape secret_shape = {&secret_type, secret_from};

static const char *const cert_fields[] = {"Cert", "Key", "CA", "CAChain", NULL};
static const char *const cert_from[] = {"s Cert", "s Key", "s CA", "S CAChain"};

static int fn_self(const struct call *c, struct any *ret)
{
    *ret = c->args[0];
    return 0;
}

static int fn_chain_contains(const struct call *c, struct any *ret)
{
    const struct any args[] = {*any_field(c->args[0], "CAChain"), c->args[1]};
    return call_function(c, "in", args, ARRAY_LEN(args), ret);
}

static const struct function cert_methods[] = {
    {"CaChainContains", "s", fn_chain_contains}, {"Data", "", fn_self}, {0}};
static const struct any_type cert_type = {.name = "dependency.PemEncoded",
                                          .kind = ANY_STRUCT,
                                          .fields = cert_fields,
                                          .methods = cert_methods};
static const struct response_shape cert_shape = {&cert_type, cert_from};

/* ---- arguments ---- */

static struct str secret_path(const struct call *c)
{
    return response_trim(text_trim(c->args[0].s), '/');
}

/* Reads the "key=value" arguments into a map, which sorts them and keeps the last value of a key.
 * Calls that write the same values thus share one request, however they spell them. */
static int read_pairs(const struct call *c, struct any *ret)
{
    *ret = any_map_new(c->arena, &any_type_texts);
    int r = ret->type ? 0 : -ENOMEM;
    for (size_t i = 1; r == 0 && i < c->n; i++) {
        const struct str s = c->args[i].s;
        if (!s.n)
            continue;
        const size_t n = text_find(s, str_of("="), 0);
        if (n == SIZE_MAX)
            return call_fail(c, "not k=v pair \"" STR_FMT "\"", STR_ARG(s));
        r = any_set(c->arena, *ret, any_str(text_trim(str_n(s.p, n))),
                    any_str(text_trim(str_n(s.p + n + 1, s.n - n - 1))));
    }
    return r;
}

/* Returns 1 if `*ret` is the response for the call's path and pairs. */
static int lookup_secret(const struct call *c, struct val *ret)
{
    struct any pairs;
    if (!secret_path(c).n)
        return call_fail(c, "vault.read: invalid format: \"\"");
    int r = read_pairs(c, &pairs);
    if (r < 0)
        return r;
    struct str *words = arena_array(c->arena, struct str, c->n);
    size_t n = 0;
    if (!words)
        return -ENOMEM;
    words[n++] = secret_path(c);
    for (size_t i = 0; i < any_len(pairs); i++) {
        const struct any_entry *e = &pairs.map->entries[i];
        cleanup_buf struct buf b = {0};
        struct any word;
        buf_add_str(&b, e->key.s);
        buf_addc(&b, '=');
        buf_add_str(&b, e->value.s);
        r = call_text(c, &b, &word);
        if (r < 0)
            return r;
        words[n++] = word.s;
    }
    if (n == 1 && c->n > 1 && streq(c->name, "secret")) /* This writes without values. */
        words[n++] = str_of("");
    r = call_lookup(c, c->name, words, n, ret);
    return r == 1 && ret->type == VAL_NULL ? call_wait(c, c->name, words, n) : r;
}

/* ---- functions ---- */

static int fn_secret(const struct call *c, struct any *ret)
{
    struct val v;
    int r = c->n ? lookup_secret(c, &v) : 0;
    if (r <= 0)
        return r;
    *ret = any_zero(&secret_type);
    if (v.type != VAL_MAP || !v.map.n)
        return 0;
    r = response_struct(c->arena, &secret_shape, v, ret);
    struct any *fields = (struct any *)ret->fields;
    if (r == 0)
        r = response_struct(c->arena, &auth_shape, response_at(v, "Auth"), &fields[SECRET_AUTH]);
    if (r == 0)
        r = response_struct(c->arena, &wrap_shape, response_at(v, "WrapInfo"),
                            &fields[SECRET_WRAP]);
    return r;
}

static int fn_secrets(const struct call *c, struct any *ret)
{
    const struct str path = secret_path(c);
    struct val v;
    *ret = any_zero(&any_type_strings);
    if (!c->args[0].s.n)
        return 0;
    if (!path.n)
        return call_fail(c, "vault.list: invalid format: \"\"");
    int r = call_lookup(c, "secrets", &path, 1, &v);
    if (r <= 0 || v.type != VAL_LIST || !v.list.n)
        return MIN(r, 0);
    return response_texts(c->arena, v, &any_type_strings, ret);
}

static int fn_pki_cert(const struct call *c, struct any *ret)
{
    struct val v;
    int r = c->n ? lookup_secret(c, &v) : 0;
    return r <= 0 ? r : response_struct(c->arena, &cert_shape, v, ret);
}

const struct function fn_vault[] = {
    {"pkiCert", "s*", fn_pki_cert}, {"secret", "s*", fn_secret}, {"secrets", "s", fn_secrets}, {0}};
