// SPDX-License-Identifier: Apache-2.0
/* Implements fmt's Sprint() and Sprintf(), including the parsing of format strings. */
#include <inttypes.h>

#include "base/text.h"
#include "template/format_internal.h"

enum { NUMBER_MAX = 1000000 };

/* ---- Sprint ---- */

/* Strings and ints, the most common values, have a fast path. */
void any_print(struct buf *b, struct any v)
{
    if (v.type == &any_type_string) {
        buf_add_str(b, v.s);
        return;
    }
    if (v.type == &any_type_int) {
        buf_printf(b, "%" PRId64, v.i);
        return;
    }
    struct directive d = {.b = b};
    put_argument(&d, v, 'v');
}

void any_show(struct buf *b, struct any v)
{
    if (!v.type) {
        buf_addz(b, "<no value>");
        return;
    }
    bool named = v.type->kind == ANY_STRUCT && v.type->pointer && !v.type->text;
    struct any_type plain = *v.type;
    if (named) {
        plain.pointer = false;
        v.type = &plain;
    }
    any_print(b, v);
}

void any_sprint(struct buf *b, const struct any *args, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        if (i && !any_is_text(args[i]) && !any_is_text(args[i - 1]))
            buf_addc(b, ' ');
        any_print(b, args[i]);
    }
}

void any_sprintln(struct buf *b, const struct any *args, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        if (i)
            buf_addc(b, ' ');
        any_print(b, args[i]);
    }
    buf_addc(b, '\n');
}

/* ---- Sprintf ---- */

struct printer {
    struct directive d;
    const char *p, *end;
    const struct any *args;
    size_t n, at; /* `at` is the index of the next argument. */
    bool reordered, bad_index, after_index;
};

/* Reads a number, or returns -1 if there is none. A number that is too large ends the format. */
static int read_number(struct printer *f)
{
    int n = -1;
    for (; f->p < f->end && *f->p >= '0' && *f->p <= '9'; f->p++) {
        if (n > NUMBER_MAX) {
            f->p = f->end;
            return -1;
        }
        n = MAX(n, 0) * 10 + (*f->p - '0');
    }
    return n;
}

/* Reads an argument index such as "[3]". */
static void read_index(struct printer *f)
{
    f->after_index = false;
    if (f->p == f->end || *f->p != '[')
        return;
    f->reordered = true;
    const char *close = memchr(f->p, ']', (size_t)(f->end - f->p));
    if (!close || close - f->p < 2) {
        f->bad_index = true;
        f->p = close ? close + 1 : f->p + 1;
        return;
    }
    struct printer inner = {.p = f->p + 1, .end = close};
    int n = read_number(&inner);
    bool is_number = n >= 0 && inner.p == close;
    f->p = close + 1;
    f->after_index = is_number;
    if (is_number && n >= 1 && (size_t)n <= f->n)
        f->at = (size_t)n - 1;
    else
        f->bad_index = true;
}

/* The argument of a "*". */
static bool read_star_argument(struct printer *f, int *ret)
{
    *ret = 0;
    if (f->at >= f->n)
        return false;
    struct any v = f->args[f->at++];
    bool whole = any_is_int(v) || (any_is_uint(v) && v.u <= INT64_MAX);
    if (!whole || v.i > NUMBER_MAX || v.i < -NUMBER_MAX)
        return false;
    *ret = (int)v.i;
    return true;
}

static void read_flags(struct printer *f)
{
    for (; f->p < f->end; f->p++) {
        f->d.sharp |= *f->p == '#';
        f->d.zero |= *f->p == '0';
        f->d.plus |= *f->p == '+';
        f->d.minus |= *f->p == '-';
        f->d.space |= *f->p == ' ';
        if (!strchr("#0+- ", *f->p) || !*f->p)
            return;
    }
}

static void read_width(struct printer *f)
{
    struct directive *d = &f->d;
    if (f->p < f->end && *f->p == '*') {
        f->p++;
        d->has_width = read_star_argument(f, &d->width);
        if (!d->has_width)
            buf_addz(d->b, "%!(BADWIDTH)");
        if (d->width < 0) {
            d->width = -d->width;
            d->minus = true;
            d->zero = false;
        }
        f->after_index = false;
        return;
    }
    int n = read_number(f);
    d->has_width = n >= 0;
    d->width = MAX(n, 0);
    f->bad_index |= f->after_index && d->has_width;
}

static void read_precision(struct printer *f)
{
    struct directive *d = &f->d;
    if (f->end - f->p < 2 || *f->p != '.')
        return;
    f->p++;
    f->bad_index |= f->after_index;
    read_index(f);
    if (f->p < f->end && *f->p == '*') {
        f->p++;
        d->has_precision = read_star_argument(f, &d->precision) && d->precision >= 0;
        if (!d->has_precision)
            buf_addz(d->b, "%!(BADPREC)");
        d->precision = MAX(d->precision, 0);
        f->after_index = false;
        return;
    }
    int n = read_number(f);
    d->has_precision = true;
    d->precision = MAX(n, 0);
}

static void put_verb_error(struct printer *f, uint32_t verb, const char *what)
{
    buf_addz(f->d.b, "%!");
    utf8_add(f->d.b, verb);
    buf_addz(f->d.b, what);
}

/* Parses and executes the directive after a "%". */
static void run_directive(struct printer *f)
{
    f->d = (struct directive){.b = f->d.b};
    f->bad_index = false;
    read_flags(f);
    read_index(f);
    read_width(f);
    read_precision(f);
    if (!f->after_index)
        read_index(f);
    if (f->p >= f->end) {
        buf_addz(f->d.b, "%!(NOVERB)");
        return;
    }
    struct str rest = str_n(f->p, (size_t)(f->end - f->p));
    uint32_t verb = utf8_next(&rest);
    f->p = rest.p;
    if (verb == 'v') {
        f->d.sharp_v = f->d.sharp;
        f->d.plus_v = f->d.plus;
        f->d.sharp = f->d.plus = false;
    }
    if (verb == '%')
        buf_addc(f->d.b, '%');
    else if (f->bad_index)
        put_verb_error(f, verb, "(BADINDEX)");
    else if (f->at >= f->n)
        put_verb_error(f, verb, "(MISSING)");
    else
        put_argument(&f->d, f->args[f->at++], verb);
}

static void put_extra(struct printer *f)
{
    struct directive d = {.b = f->d.b};
    buf_addz(d.b, "%!(EXTRA ");
    for (size_t i = f->at; i < f->n; i++) {
        buf_addz(d.b, i > f->at ? ", " : "");
        if (any_kind(f->args[i]) != ANY_NIL)
            buf_printf(d.b, "%s=", any_type_name(f->args[i]));
        put_argument(&d, f->args[i], 'v');
    }
    buf_addc(d.b, ')');
}

void any_printf(struct buf *b, struct str format, const struct any *args, size_t n)
{
    struct printer f = {.d.b = b, .args = args, .n = n};
    f.p = nonull(format.p);
    f.end = f.p + format.n;
    while (f.p < f.end && b->n <= FORMAT_MAX) {
        const char *percent = memchr(f.p, '%', (size_t)(f.end - f.p));
        const char *to = percent ? percent : f.end;
        buf_add(b, f.p, (size_t)(to - f.p));
        f.p = to + (percent != NULL);
        if (percent)
            run_directive(&f);
    }
    if (!f.reordered && f.at < f.n)
        put_extra(&f);
}
