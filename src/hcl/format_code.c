// SPDX-License-Identifier: Apache-2.0
#include "hcl/format.h"

/* The token classes that determine whether a space separates two tokens. */
enum kind {
    NOTHING,
    NAME,
    WORD,   /* numbers, strings and comments */
    BINARY, /* binary operators, "=", ":" and "?" */
    UNARY,  /* unary operators */
    GLUE,   /* "." and "~" */
    DOTS,   /* "..." */
    COMMA,
    OPEN, /* "(" and "[" */
    CLOSE,
    OPEN_BRACE,
    CLOSE_BRACE,
};

struct word {
    struct str text;
    enum kind kind;
};

/* "$${" and "%%{" are plain text, so no closing brace has to follow. */
static bool is_escaped_template(const char *p, const char *end)
{
    return end - p > 2 && (*p == '$' || *p == '%') && p[1] == *p && p[2] == '{';
}

const char *format_skip_quoted(const char *p, const char *end)
{
    int depth = 0;
    for (p++; p < end; p++) {
        if (*p == '\\' && !depth)
            p++;
        else if (!depth && is_escaped_template(p, end))
            p += 2;
        else if ((*p == '$' || *p == '%') && p + 1 < end && p[1] == '{')
            depth++, p++;
        else if (*p == '{' && depth)
            depth++;
        else if (*p == '}' && depth)
            depth--;
        else if (*p == '"' && !depth)
            return p + 1;
        else if (*p == '"')
            p = format_skip_quoted(p, end) - 1;
    }
    return end;
}

static bool is_letter(char c)
{
    return ((c | 32) >= 'a' && (c | 32) <= 'z') || c == '_' || (unsigned char)c >= 0x80;
}

bool format_heredoc(const char *p, const char *end, struct str *ret_word)
{
    size_t n = 0;
    if (end - p < 3 || p[0] != '<' || p[1] != '<')
        return false;
    p += p[2] == '-' ? 3 : 2;
    while (p + n < end && (is_letter(p[n]) || ascii_is_digit(p[n]) || p[n] == '-'))
        n++;
    *ret_word = str_n(p, n);
    return n > 0;
}

static size_t name_length(const char *p, const char *end)
{
    const char *q = p;
    while (q < end && (is_letter(*q) || ascii_is_digit(*q) || *q == '-' ||
                       (end - q > 2 && q[0] == ':' && q[1] == ':' && is_letter(q[2]))))
        q += *q == ':' ? 2 : 1;
    return (size_t)(q - p);
}

static size_t number_length(const char *p, const char *end, bool behind_dot)
{
    const char *q = p;
    while (q < end && (ascii_is_digit(*q) || is_letter(*q) ||
                       (!behind_dot && *q == '.' && q + 1 < end && ascii_is_digit(q[1])) ||
                       ((*q == '-' || *q == '+') && (q[-1] | 32) == 'e' && ascii_is_digit(*p))))
        q++;
    return (size_t)(q - p);
}

static struct word scan_punctuation(const char *p, const char *end, enum kind before)
{
    static const char *const longer[] = {"==", "!=", "<=", ">=", "&&", "||", "=>"};
    bool starts = before == NOTHING || before == BINARY || before == UNARY || before == COMMA ||
                  before == OPEN || before == OPEN_BRACE;
    for (size_t i = 0; i < ARRAY_LEN(longer); i++)
        if (end - p > 1 && p[0] == longer[i][0] && p[1] == longer[i][1])
            return (struct word){str_n(p, 2), BINARY};
    if (end - p > 2 && memcmp(p, "...", 3) == 0)
        return (struct word){str_n(p, 3), DOTS};
    struct str one = str_n(p, 1);
    switch (*p) {
    case '(':
    case '[':
        return (struct word){one, OPEN};
    case ')':
    case ']':
        return (struct word){one, CLOSE};
    case '{':
        return (struct word){one, OPEN_BRACE};
    case '}':
        return (struct word){one, CLOSE_BRACE};
    case ',':
        return (struct word){one, COMMA};
    case '.':
    case '~':
        return (struct word){one, GLUE};
    case '!':
        return (struct word){one, UNARY};
    case '-':
        return (struct word){one, starts ? UNARY : BINARY};
    case '*':
        return (struct word){one, before == GLUE || before == OPEN ? WORD : BINARY};
    default:
        return (struct word){one, BINARY};
    }
}

static struct word next_word(const char *p, const char *end, struct word before)
{
    struct str heredoc;
    bool is_comment = end - p > 1 && p[0] == '/' && p[1] == '*';
    if (*p == '#' || (end - p > 1 && p[0] == '/' && p[1] == '/') ||
        format_heredoc(p, end, &heredoc))
        return (struct word){str_n(p, (size_t)(end - p)), WORD};
    if (is_comment) {
        const char *close = memmem(p + 2, (size_t)(end - p - 2), "*/", 2);
        return (struct word){str_n(p, (size_t)((close ? close + 2 : end) - p)), WORD};
    }
    if (*p == '"')
        return (struct word){str_n(p, (size_t)(format_skip_quoted(p, end) - p)), WORD};
    if (is_letter(*p))
        return (struct word){str_n(p, name_length(p, end)), NAME};
    if (ascii_is_digit(*p))
        return (struct word){str_n(p, number_length(p, end, before.kind == GLUE)), WORD};
    return scan_punctuation(p, end, before.kind);
}

static bool needs_space(struct word a, struct word b)
{
    if (a.kind == NOTHING || a.kind == UNARY || a.kind == GLUE || a.kind == OPEN)
        return false;
    if (b.kind == GLUE || b.kind == DOTS || b.kind == COMMA)
        return false;
    if (b.kind == CLOSE)
        return a.kind == COMMA;
    if (a.kind == OPEN_BRACE && b.kind == CLOSE_BRACE)
        return false;
    if (b.kind != OPEN)
        return true;
    if (*b.text.p == '(')
        return a.kind != NAME;
    return !(a.kind == NAME && !str_eqz(a.text, "in")) && a.kind != CLOSE && a.kind != CLOSE_BRACE;
}

void format_code(struct str code, struct buf *out)
{
    struct word before = {{0}};
    for (const char *p = code.p, *end = p + code.n; p < end;) {
        if (strchr(" \t", *p)) {
            p++;
            continue;
        }
        struct word w = next_word(p, end, before);
        if (needs_space(before, w))
            buf_addc(out, ' ');
        if (*p == '"')
            format_template(w.text, out);
        else
            buf_add_str(out, w.text);
        p += w.text.n;
        before = w;
    }
}

/* Returns the closing "}" of the interpolation that starts at `p`, or `end`. */
static const char *template_end(const char *p, const char *end)
{
    int depth = 0;
    for (; p < end; p++) {
        if (*p == '"') {
            p = format_skip_quoted(p, end) - 1;
            continue;
        }
        depth += *p == '{';
        if (*p == '}' && --depth == 0)
            return p;
    }
    return end;
}

void format_template(struct str text, struct buf *out)
{
    for (const char *p = text.p, *end = p + text.n; p < end;) {
        bool opens = end - p > 1 && (*p == '$' || *p == '%') && p[1] == '{';
        const char *close = opens ? template_end(p, end) : end;
        if (is_escaped_template(p, end)) {
            buf_add(out, p, 3);
            p += 3;
        } else if (opens && close < end) {
            buf_add(out, p, 2);
            format_code(str_n(p + 2, (size_t)(close - p - 2)), out);
            p = close;
        } else {
            buf_addc(out, *p++);
        }
    }
}
