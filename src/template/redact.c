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

static void redact_value(struct err *err, struct val v)
{
    if (v.type == VAL_STR)
        redact_text(err, v.s);
    for (size_t i = 0; v.type == VAL_LIST && i < v.list.n; i++)
        redact_value(err, v.list.items[i]);
    for (size_t i = 0; v.type == VAL_MAP && i < v.map.n; i++)
        redact_value(err, v.map.entries[i].value);
}

static void redact_responses(const struct template_inputs *in, struct err *err)
{
    for (size_t i = 0; in->responses.type == VAL_MAP && i < in->responses.map.n; i++) {
        const struct val_entry *e = &in->responses.map.entries[i];
        if (str_has_prefix(e->key, "nomadVar "))
            redact_value(err, val_at(e->value, "Items"));
        if (str_has_prefix(e->key, "pkiCert "))
            redact_value(err, e->value);
        if (!str_has_prefix(e->key, "secret "))
            continue;
        redact_value(err, val_at(e->value, "Data"));
        redact_value(err, val_at(val_at(e->value, "Auth"), "ClientToken"));
        redact_value(err, val_at(val_at(e->value, "WrapInfo"), "Token"));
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
