// SPDX-License-Identifier: Apache-2.0
/* The helpers with which template functions return results and errors, and check their limits. */
#include <errno.h>
#include <stdarg.h>
#include <stdio.h>

#include "template/format.h"
#include "template/run.h"

int call_fail(const struct call *c, const char *fmt, ...)
{
    char text[ERR_TEXT_MAX];
    va_list ap;
    va_start(ap, fmt);
    vsnprintf(text, sizeof(text), fmt, ap);
    va_end(ap);
    return err_set(c->run->err, -EINVAL, "%s", text);
}

int call_text(const struct call *c, struct buf *b, struct any *ret)
{
    if (b->n > FORMAT_MAX)
        return call_fail(c, "the result is larger than %d MiB", FORMAT_MAX >> 20);
    return b->failed ? -ENOMEM : call_str(c, buf_str(b), ret);
}

int call_str(const struct call *c, struct str s, struct any *ret)
{
    const char *z = call_strz(c, s);
    *ret = any_str(str_n(z, s.n));
    return z ? 0 : -ENOMEM;
}

const char *call_strz(const struct call *c, struct str s)
{
    return arena_strndup(c->arena, nonull(s.p), s.n);
}

int call_check_size(const struct call *c, size_t size, size_t n)
{
    size_t total;
    if (__builtin_mul_overflow(size, n, &total) || total > FORMAT_MAX)
        return call_fail(c, "the result would be larger than %d MiB", FORMAT_MAX >> 20);
    return 0;
}

int call_steps(const struct call *c, size_t n)
{
    struct run *r = c->run;
    return budget_step(&r->budget, n) ? 0 : budget_error(&r->budget, r->err, -EINVAL);
}
