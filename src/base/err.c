// SPDX-License-Identifier: Apache-2.0
#include "base/err.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

/* Ends a text that fills its buffer with an ellipsis, after the last whole character that fits. */
static void mark_as_cut(char text[ERR_TEXT_MAX])
{
    static const char ellipsis[] = "…";
    size_t n = ERR_TEXT_MAX - sizeof(ellipsis);
    for (int back = 0; back < 3 && ((unsigned char)text[n] & 0xc0) == 0x80; back++)
        n--;
    memcpy(text + n, ellipsis, sizeof(ellipsis));
}

int err_vset(struct err *err, int code, const char *fmt, va_list ap)
{
    if (!err)
        return code;
    char text[ERR_TEXT_MAX];
    if (vsnprintf(text, sizeof(text), fmt, ap) >= ERR_TEXT_MAX)
        mark_as_cut(text);
    memcpy(err->text, text, sizeof(text));
    return code;
}

int err_set(struct err *err, int code, const char *fmt, ...)
{
    va_list ap;
    va_start(ap, fmt);
    err_vset(err, code, fmt, ap);
    va_end(ap);
    return code;
}

static void join(struct err *err, const char *context, const char *text)
{
    err_set(err, 0, "%s: %s", context, text);
}

int err_wrap(struct err *err, int code, const char *fmt, ...)
{
    if (!err)
        return code;
    char context[ERR_TEXT_MAX], old[ERR_TEXT_MAX];
    va_list ap;
    va_start(ap, fmt);
    vsnprintf(context, sizeof(context), fmt, ap);
    va_end(ap);
    memcpy(old, err->text, sizeof(old));
    join(err, context, old[0] ? old : strerror(-code));
    return code;
}

int err_errno(struct err *err, int code, const char *fmt, ...)
{
    if (!err)
        return code;
    char context[ERR_TEXT_MAX];
    va_list ap;
    va_start(ap, fmt);
    vsnprintf(context, sizeof(context), fmt, ap);
    va_end(ap);
    join(err, context, strerror(-code));
    return code;
}
