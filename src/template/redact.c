// SPDX-License-Identifier: Apache-2.0
/* Errors without secrets. */
#include <errno.h>

#include "template/run.h"

static void redact(struct err *err, struct str secret)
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
        redact(err, v.s);
    for (size_t i = 0; v.type == VAL_LIST && i < v.list.n; i++)
        redact_value(err, v.list.items[i]);
    for (size_t i = 0; v.type == VAL_MAP && i < v.map.n; i++)
        redact_value(err, v.map.entries[i].value);
}

void redact_answers(const struct template_world *w, struct err *err)
{
    for (size_t i = 0; w->answers.type == VAL_MAP && i < w->answers.map.n; i++) {
        const struct val_entry *e = &w->answers.map.entries[i];
        const struct val *items = val_get(e->value, str_of("Items"));
        const struct val *data = val_get(e->value, str_of("Data"));
        if (str_has_prefix(e->key, "nomadVar "))
            redact_value(err, items ? *items : val_null());
        else if (str_has_prefix(e->key, "secret ") || str_has_prefix(e->key, "pkiCert "))
            redact_value(err, data ? *data : e->value);
    }
}
