// SPDX-License-Identifier: Apache-2.0
/* Pads text to the width of a printf directive. */
#include <limits.h>

#include "base/text.h"
#include "template/format_internal.h"

static int count_runes(struct str s)
{
    size_t n = 0;
    for (; s.n; n++)
        utf8_next(&s);
    return (int)MIN(n, (size_t)INT_MAX);
}

void put_padding(struct directive *d, int n)
{
    char c = d->zero && !d->minus ? '0' : ' ';
    char *to = n > 0 ? buf_reserve(d->b, (size_t)n) : NULL;
    if (to) {
        memset(to, c, (size_t)n);
        d->b->n += (size_t)n;
        d->b->p[d->b->n] = '\0';
    }
}

void put_text(struct directive *d, struct str s)
{
    int pad = d->has_width && d->width ? d->width - count_runes(s) : 0;
    if (!d->minus)
        put_padding(d, pad);
    buf_add_str(d->b, s);
    if (d->minus)
        put_padding(d, pad);
}
