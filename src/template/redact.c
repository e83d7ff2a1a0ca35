// SPDX-License-Identifier: Apache-2.0
/* Removes secrets from the error messages of templates. */
#include <errno.h>

#include "template/format.h"
#include "template/run.h"

static void redact_text(struct err *err, struct str secret)
{
    cleanup_buf struct buf b = {0};
    struct str rest = str_of(err->text);
    const char *at;
    while (secret.n && (at = memmem(rest.p, rest.n, secret.p, secret.n))) {
        buf_add(&b, rest.p, (size_t)(at - rest.p));
        buf_addz(&b, "[redacted]");
        rest.n -= (size_t)(at - rest.p) + secret.n;
        rest.p = at + secret.n;
    }
    if (!b.n)
        return;
    buf_add_str(&b, rest);
    err_set(err, -EINVAL, "%s", b.failed ? "[redacted]" : b.p);
}

static void visit_strings(struct val v, template_secret_cb cb, void *ctx)
{
    if (v.type == VAL_STR)
        cb(ctx, v.s);
    for (size_t i = 0; v.type == VAL_LIST && i < v.list.n; i++)
        visit_strings(v.list.items[i], cb, ctx);
    for (size_t i = 0; v.type == VAL_MAP && i < v.map.n; i++)
        visit_strings(v.map.entries[i].value, cb, ctx);
}

bool template_key_has_secrets(struct str key)
{
    return str_has_prefix(key, "nomadVar ") || str_has_prefix(key, "pkiCert ") ||
           str_has_prefix(key, "secret ");
}

void template_visit_secrets(struct str key, struct val response, template_secret_cb cb, void *ctx)
{
    if (str_has_prefix(key, "nomadVar "))
        visit_strings(val_at(response, "Items"), cb, ctx);
    if (str_has_prefix(key, "pkiCert "))
        visit_strings(response, cb, ctx);
    if (!str_has_prefix(key, "secret "))
        return;
    visit_strings(val_at(response, "Data"), cb, ctx);
    visit_strings(val_at(val_at(response, "Auth"), "ClientToken"), cb, ctx);
    visit_strings(val_at(val_at(response, "WrapInfo"), "Token"), cb, ctx);
}

static void redact_secret_cb(void *err, struct str secret)
{
    redact_text(err, secret);
}

static void redact_responses(const struct template_inputs *in, struct err *err)
{
    for (size_t i = 0; in->responses.type == VAL_MAP && i < in->responses.map.n; i++) {
        const struct val_entry *e = &in->responses.map.entries[i];
        template_visit_secrets(e->key, e->value, redact_secret_cb, err);
    }
}

void record_response_read(struct run *r, const char *function)
{
    r->read_secret |= streq(function, "nomadVar") || streq(function, "secret") ||
                      streq(function, "pkiCert") || streq(function, "file");
}

/* Any variable that a job sets may hold a ${secret.…} or a line of another template. */
void record_variable_read(struct run *r, const char *name)
{
    static const char *const public_prefixes[] = {"NOMAD_", "attr.", "meta.", "node."};
    bool is_public = false;
    for (size_t i = 0; i < ARRAY_LEN(public_prefixes); i++)
        is_public |= has_prefix(name, public_prefixes[i]);
    r->read_secret |= !is_public || has_prefix(name, "NOMAD_TOKEN");
}

bool may_hold_secret(const struct run *r, struct str text)
{
    return r->read_secret && text.n && !memmem(r->t->text, strlen(r->t->text), text.p, text.n);
}

/* Functions show an argument as it is or quoted, and a long one only in part. */
static void redact_argument(const struct run *r, struct any v, struct err *err)
{
    enum { PART_BYTES = 16 };
    cleanup_buf struct buf text = {0}, quoted = {0};
    if (!any_is_text(v) && !(v.type && v.type->text))
        return;
    any_print(&text, v);
    if (!text.failed && !may_hold_secret(r, buf_str(&text)))
        return;
    quote_add(&quoted, buf_str(&text), '"', false);
    redact_text(err, buf_str(&quoted));
    redact_text(err, buf_str(&text));
    char *part = NULL;
    if (text.n > PART_BYTES && !(part = memmem(err->text, strlen(err->text), text.p, PART_BYTES)))
        part = quoted.failed ? NULL : memmem(err->text, strlen(err->text), quoted.p, PART_BYTES);
    if (part || text.failed || quoted.failed)
        err_set(err, -EINVAL, "[redacted]");
}

void redact_error(const struct run *r, const struct any *args, size_t n, struct err *err)
{
    if (!r->inputs || r->key_refused || r->budget.state != BUDGET_OK)
        return;
    redact_responses(r->inputs, err);
    for (size_t i = 0; r->read_secret && i < n; i++)
        redact_argument(r, args[i], err);
}
