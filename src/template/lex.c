// SPDX-License-Identifier: Apache-2.0
#include "template/lex.h"

#include <ctype.h>

static bool is_blank(char c)
{
    return c == ' ' || c == '\t' || c == '\r' || c == '\n';
}

static bool matches_at(const struct lexer *l, const char *p, struct str s)
{
    return (size_t)(l->end - p) >= s.n && memcmp(p, s.p, s.n) == 0;
}

static void skip_blanks(struct lexer *l)
{
    while (l->p < l->end && is_blank(*l->p))
        l->p++;
}

/* Returns whether " -}}" is at `p`. */
static bool trims_here(const struct lexer *l, const char *p)
{
    return l->end - p >= 2 && is_blank(p[0]) && p[1] == '-' && matches_at(l, p + 2, l->right);
}

/* ---- literal text ---- */

/* Skips the comment at the current position, including its closing delimiter. */
static bool skip_comment(struct lexer *l)
{
    const char *close = memmem(l->p + 2, (size_t)(l->end - l->p - 2), "*/", 2);
    if (!close) {
        l->why = "unclosed comment";
        return false;
    }
    l->p = close + 2;
    bool trims = trims_here(l, l->p);
    if (!trims && !matches_at(l, l->p, l->right)) {
        l->why = "comment ends before closing delimiter";
        return false;
    }
    l->p += l->right.n + (trims ? 2 : 0);
    if (trims)
        skip_blanks(l);
    return true;
}

enum lex_text token_text(struct lexer *l, struct str *ret)
{
    const char *from = l->p;
    const char *open = memmem(from, (size_t)(l->end - from), l->left.p, l->left.n);
    *ret = str_n(from, (size_t)((open ? open : l->end) - from));
    if (!open) {
        l->p = l->end;
        return LEX_END;
    }
    l->p = open + l->left.n;
    if (l->end - l->p >= 2 && l->p[0] == '-' && is_blank(l->p[1])) {
        while (ret->n && is_blank(ret->p[ret->n - 1]))
            ret->n--;
        l->p += 2;
    }
    if (!matches_at(l, l->p, str_of("/*")))
        return LEX_ACTION;
    return skip_comment(l) ? LEX_COMMENT : LEX_ERROR;
}

/* ---- tokens ---- */

static bool is_letter(char c)
{
    return isalnum((unsigned char)c) || c == '_' || (unsigned char)c >= 0x80;
}

/* Returns whether the next character may follow a name. */
static bool ends_name(const struct lexer *l)
{
    return l->p == l->end || is_blank(*l->p) || strchr(".,|:)(", *l->p) ||
           matches_at(l, l->p, l->right);
}

static enum token_kind error_token(struct lexer *l, const char *why)
{
    l->why = why;
    return TOKEN_ERROR;
}

static enum token_kind scan_name(struct lexer *l, enum token_kind kind)
{
    while (l->p < l->end && is_letter(*l->p))
        l->p++;
    return ends_name(l) ? kind : error_token(l, "bad character behind a name");
}

static enum token_kind scan_quoted(struct lexer *l, char quote, enum token_kind kind)
{
    for (; l->p < l->end && *l->p != quote; l->p++) {
        if (quote == '`')
            continue;
        if (*l->p == '\\' && l->p + 1 < l->end)
            l->p++;
        if (*l->p == '\n')
            break;
    }
    if (l->p == l->end || *l->p != quote)
        return error_token(l, quote == '\''  ? "unterminated character constant"
                              : quote == '`' ? "unterminated raw quoted string"
                                             : "unterminated quoted string");
    l->p++;
    return kind;
}

/* Only finds the end of the number; literal_number() validates it. */
static enum token_kind scan_number(struct lexer *l)
{
    bool hex = false;
    for (const char *from = l->p - 1; l->p < l->end; l->p++) {
        char before = l->p[-1];
        hex |= (*l->p == 'x' || *l->p == 'X') && l->p - from <= 2;
        bool sign = (*l->p == '+' || *l->p == '-') && strchr(hex ? "pP" : "eEpP", before);
        if (!is_letter(*l->p) && *l->p != '.' && !sign)
            break;
    }
    return TOKEN_NUMBER;
}

static enum token_kind scan_punctuation(struct lexer *l, char c)
{
    switch (c) {
    case '(':
        return TOKEN_OPEN;
    case ')':
        return TOKEN_CLOSE;
    case '|':
        return TOKEN_PIPE;
    case '=':
        return TOKEN_ASSIGN;
    case ':':
        if (l->p == l->end || *l->p != '=')
            return error_token(l, "expected :=");
        l->p++;
        return TOKEN_DECLARE;
    default:
        return isgraph((unsigned char)c) ? TOKEN_OTHER
                                         : error_token(l, "unrecognized character in action");
    }
}

static enum token_kind scan_token(struct lexer *l)
{
    char c = *l->p++;
    char next = l->p < l->end ? *l->p : 0;
    if (c == '"' || c == '`')
        return scan_quoted(l, c, TOKEN_TEXT);
    if (c == '\'')
        return scan_quoted(l, c, TOKEN_RUNE);
    if (c == '$')
        return scan_name(l, TOKEN_VARIABLE);
    if (c == '.' && !isdigit((unsigned char)next))
        return ends_name(l) ? TOKEN_DOT : scan_name(l, TOKEN_FIELD);
    if (isdigit((unsigned char)c) || c == '.' || c == '-' || c == '+')
        return scan_number(l);
    if (is_letter(c))
        return scan_name(l, TOKEN_WORD);
    return scan_punctuation(l, c);
}

struct token token_next(struct lexer *l)
{
    struct token t = {.kind = TOKEN_ERROR};
    for (; l->p < l->end && is_blank(*l->p); l->p++) {
        if (trims_here(l, l->p)) {
            t = (struct token){TOKEN_END, str_n(l->p, l->right.n + 2), true, NULL};
            l->close = l->p;
            l->p += l->right.n + 2;
            skip_blanks(l);
            return t;
        }
        t.after_space = true;
    }
    t.s.p = l->p;
    if (l->p == l->end) {
        t.why = l->why = "unclosed action";
        return t;
    }
    if (matches_at(l, l->p, l->right)) {
        l->p += l->right.n;
        t.kind = TOKEN_END;
    } else {
        t.kind = scan_token(l);
    }
    t.s.n = (size_t)(l->p - t.s.p);
    t.why = l->why;
    if (t.kind == TOKEN_END || t.kind == TOKEN_CLOSE)
        l->close = t.s.p;
    return t;
}

struct token token_peek(const struct lexer *l)
{
    struct lexer ahead = *l;
    return token_next(&ahead);
}
