// SPDX-License-Identifier: Apache-2.0
#include "csi/error_text.h"

#include <errno.h>

#include "base/text.h"

enum { SECRET_MIN = 4 };

static int add_secret(struct arena *a, struct strs *secrets, struct str value)
{
    value = text_trim_right(value); /* A plugin may drop the line feed of a secret from a file. */
    if (value.n < SECRET_MIN)
        return 0;
    const char *copy = arena_str(a, value);
    return copy ? strs_add(a, secrets, copy) : -ENOMEM;
}

/* One flag can hold several options, as in "user=a,password=b". */
static int add_flag_values(struct arena *a, struct strs *secrets, const char *flag)
{
    for (const char *p = strchr(flag, '='); p; p = strchr(p, '=')) {
        const size_t n = strcspn(++p, ",");
        if (add_secret(a, secrets, str_n(p, n)) < 0)
            return -ENOMEM;
        p += n;
    }
    return 0;
}

int csi_collect_secrets(struct arena *a, const struct csi_request *request, struct strs *ret)
{
    const struct mount_options *options = request->mount_options;
    struct strs secrets = {0};
    for (size_t i = 0; i < request->secrets.n; i++)
        if (add_secret(a, &secrets, str_of(nonull(request->secrets.items[i].value))) < 0)
            return -ENOMEM;
    for (size_t i = 0; options && i < options->mount_flags.n; i++)
        if (add_flag_values(a, &secrets, nonull(options->mount_flags.items[i])) < 0)
            return -ENOMEM;
    *ret = secrets;
    return 0;
}

/* Returns the length of the longest secret that `text` begins with, or 0. */
static size_t match_secret(struct str text, const struct strs *secrets)
{
    size_t n = 0;
    for (size_t i = 0; i < secrets->n; i++)
        if (*text.p == *secrets->items[i] && str_has_prefix(text, secrets->items[i]))
            n = MAX(n, strlen(secrets->items[i]));
    return n;
}

void csi_format_error_text(struct buf *out, struct str text, const struct strs *secrets)
{
    const size_t limit = out->n + CSI_ERROR_TEXT_MAX;
    while (text.n && out->n < limit && !out->failed) {
        const size_t n = match_secret(text, secrets);
        if (n) {
            buf_addz(out, "[REDACTED]");
            text = str_n(text.p + n, text.n - n);
        } else {
            utf8_add(out, utf8_next(&text) ?: ' ');
        }
    }
    buf_addz(out, text.n ? "..." : "");
    if (out->n)
        blank_control_characters(out->p);
}
