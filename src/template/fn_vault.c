// SPDX-License-Identifier: Apache-2.0
/* secret secrets pkiCert. */
#include <errno.h>

#include "template/answer.h"

enum { WORDS_MAX = 64 };

/* ---- types ---- */

static const char *const auth_fields[] = {"ClientToken",   "Accessor",  "Policies", "Metadata",
                                          "LeaseDuration", "Renewable", NULL};
static const char *const auth_from[] = {"s client_token", "s accessor",       "S policies",
                                        "m metadata",     "i lease_duration", "b renewable"};
static const struct any_type auth_type = {
    .name = "*dependency.SecretAuth", .kind = ANY_STRUCT, .pointer = true, .fields = auth_fields};
static const struct answer_shape auth_shape = {&auth_type, auth_from};

static const char *const wrap_fields[] = {"Token", "TTL", "CreationTime", "WrappedAccessor", NULL};
static const char *const wrap_from[] = {"s token", "i ttl", "s creation_time",
                                        "s wrapped_accessor"};
static const struct any_type wrap_type = {.name = "*dependency.SecretWrapInfo",
                                          .kind = ANY_STRUCT,
                                          .pointer = true,
                                          .fields = wrap_fields};
static const struct answer_shape wrap_shape = {&wrap_type, wrap_from};

enum { SECRET_AUTH = 6, SECRET_WRAP };
static const char *const secret_fields[] = {"RequestID", "LeaseID",  "LeaseDuration",
                                            "Renewable", "Data",     "Warnings",
                                            "Auth",      "WrapInfo", NULL};
static const char *const secret_from[] = {"s request_id|RequestID",
                                          "s lease_id|LeaseID",
                                          "i lease_duration|LeaseDuration",
                                          "b renewable|Renewable",
                                          "n data|Data",
                                          "S warnings|Warnings",
                                          "j auth",
                                          "j wrap_info"};
static const struct any_type secret_type = {
    .name = "*dependency.Secret", .kind = ANY_STRUCT, .pointer = true, .fields = secret_fields};
static const struct answer_shape secret_shape = {&secret_type, secret_from};

static const char *const cert_fields[] = {"Cert", "Key", "CA", "CAChain", NULL};
static const char *const cert_from[] = {
    "s data.certificate|Data.certificate|Cert", "s data.private_key|Data.private_key|Key",
    "s data.issuing_ca|Data.issuing_ca|CA", "S data.ca_chain|Data.ca_chain|CAChain"};

static int fn_self(const struct call *c, struct any *ret)
{
    *ret = c->args[0];
    return 0;
}

static const struct function cert_methods[] = {{"Data", "", fn_self}, {0}};
static const struct any_type cert_type = {.name = "dependency.PemEncoded",
                                          .kind = ANY_STRUCT,
                                          .fields = cert_fields,
                                          .methods = cert_methods};
static const struct answer_shape cert_shape = {&cert_type, cert_from};

/* ---- functions ---- */

/* A path, then k=v to write. 1: *ret is the answer. */
static int ask(const struct call *c, struct val *ret)
{
    struct str words[WORDS_MAX];
    size_t n = 1;
    words[0] = answer_trim(answer_trim(c->args[0].s, ' '), '/');
    if (!words[0].n)
        return call_fail(c, "vault.read: invalid format: \"\"");
    for (size_t i = 1; i < c->n; i++) {
        struct str s = c->args[i].s;
        if (s.n && !memchr(s.p, '=', s.n))
            return call_fail(c, "not k=v pair \"" STR_FMT "\"", STR_ARG(s));
        if (n == WORDS_MAX)
            return call_fail(c, "more than %d values", WORDS_MAX - 1);
        if (s.n)
            words[n++] = s;
    }
    int r = call_answer(c, c->name, words, n, ret);
    return r == 1 && ret->type == VAL_NULL ? call_wait(c, c->name, words, n) : r;
}

static int add_part(struct arena *a, const struct answer_shape *s, struct val v, const char *name,
                    struct any *field)
{
    const struct val *from = val_get(v, str_of(name));
    int r = answer_struct(a, s, from ? *from : val_null(), field);
    if (r == 0 && !field->type)
        field->type = &any_type_pointer;
    return r;
}

static int fn_secret(const struct call *c, struct any *ret)
{
    struct val v;
    int r = c->n ? ask(c, &v) : 0;
    if (r <= 0)
        return r;
    r = answer_struct(c->arena, &secret_shape, v, ret);
    if (r < 0 || !ret->type)
        return r;
    struct any *fields = (struct any *)ret->fields;
    r = add_part(c->arena, &auth_shape, v, "auth", &fields[SECRET_AUTH]);
    return r < 0 ? r : add_part(c->arena, &wrap_shape, v, "wrap_info", &fields[SECRET_WRAP]);
}

/* A list, or Vault's answer with one. */
static int fn_secrets(const struct call *c, struct any *ret)
{
    struct str path = answer_trim(answer_trim(c->args[0].s, ' '), '/');
    struct val v;
    *ret = (struct any){.type = &any_type_strings};
    int r = path.n ? call_answer(c, "secrets", &path, 1, &v) : 0;
    if (r <= 0)
        return r;
    const struct val *data = val_get(v, str_of("data"));
    const struct val *keys = data ? val_get(*data, str_of("keys")) : NULL;
    r = answer_tags(c->arena, keys ? *keys : v, ret);
    ret->type = &any_type_strings;
    return r;
}

/* A PEM block ends with its line. */
static int end_line(const struct call *c, struct any *text)
{
    if (!any_is_text(*text) || !text->s.n || text->s.p[text->s.n - 1] == '\n')
        return 0;
    const char *z = arena_printf(c->arena, STR_FMT "\n", STR_ARG(text->s));
    *text = any_strz(z);
    return z ? 0 : -ENOMEM;
}

static int fn_pki_cert(const struct call *c, struct any *ret)
{
    struct val v;
    int r = c->n ? ask(c, &v) : 0;
    if (r <= 0)
        return r;
    r = answer_struct(c->arena, &cert_shape, v, ret);
    struct any *fields = (struct any *)ret->fields;
    for (size_t i = 0; r == 0 && ret->type && i < 3; i++)
        r = end_line(c, &fields[i]);
    for (size_t i = 0; r == 0 && ret->type && i < fields[3].list.n; i++)
        r = end_line(c, (struct any *)&fields[3].list.items[i]);
    return r;
}

const struct function fn_vault[] = {
    {"pkiCert", "s*", fn_pki_cert}, {"secret", "s*", fn_secret}, {"secrets", "s", fn_secrets}, {0}};
