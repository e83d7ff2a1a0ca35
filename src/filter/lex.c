// SPDX-License-Identifier: Apache-2.0
#include "filter/lex.h"

#include <ctype.h>
#include <errno.h>

#include "base/quoted.h"

int lex_error(struct lexer *l, const char *fmt, ...)
{
    size_t line = 1, column = 1;
    va_list ap;
    for (const char *p = l->begin; p < l->p; p++) {
        column = *p == '\n' ? 1 : column + 1;
        line += *p == '\n';
    }
    va_start(ap, fmt);
    const char *text = arena_vprintf(l->arena, fmt, ap);
    va_end(ap);
    return err_set(l->err, -EINVAL, "%zu:%zu (%zu): %s", line, column, (size_t)(l->p - l->begin),
                   nonull(text));
}

char lex_peek(struct lexer *l)
{
    while (l->p < l->end && (*l->p == ' ' || *l->p == '\t' || *l->p == '\r' || *l->p == '\n'))
        l->p++;
    return l->p < l->end ? *l->p : 0;
}

bool lex_take(struct lexer *l, const char *z)
{
    size_t n = strlen(z);
    lex_peek(l);
    if ((size_t)(l->end - l->p) < n || memcmp(l->p, z, n) != 0)
        return false;
    l->p += n;
    return true;
}

static bool in_name(char c)
{
    return isalnum((unsigned char)c) || c == '_' || c == '/';
}

struct str lex_name(struct lexer *l)
{
    const char *from = l->p;
    if (l->p < l->end && isalpha((unsigned char)*l->p))
        while (l->p < l->end && in_name(*l->p))
            l->p++;
    return str_n(from, (size_t)(l->p - from));
}

bool lex_word(struct lexer *l, const char *word)
{
    lex_peek(l);
    const char *from = l->p;
    if (str_eqz(lex_name(l), word))
        return true;
    l->p = from;
    return false;
}

static void skip_digits(struct lexer *l)
{
    while (l->p < l->end && isdigit((unsigned char)*l->p))
        l->p++;
}

struct str lex_number(struct lexer *l, bool whole)
{
    const char *from = l->p;
    if (!whole && l->p < l->end && *l->p == '-')
        l->p++;
    skip_digits(l);
    if (!whole && l->p + 1 < l->end && *l->p == '.' && isdigit((unsigned char)l->p[1])) {
        l->p++;
        skip_digits(l);
    }
    return str_n(from, (size_t)(l->p - from));
}

int lex_text(struct lexer *l, const char **ret)
{
    const char *why;
    struct str text;
    int r = quoted_parse(l->arena, &l->p, l->end, &text, &why);
    if (r == 0 && memchr(text.p, '\0', text.n))
        return lex_error(l, "the escape is not valid");
    *ret = r < 0 ? NULL : text.p;
    return r == -EINVAL ? lex_error(l, "%s", why) : r;
}
