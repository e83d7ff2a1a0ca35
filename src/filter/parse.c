// SPDX-License-Identifier: Apache-2.0
/* A recursive-descent parser for filters. `not` binds tightest, then `and`, then `or`. */
#include <ctype.h>
#include <errno.h>

#include "filter/internal.h"
#include "filter/lex.h"

/* A field is found by comparing its name with those of its type. */
enum { STEPS_PER_PART = 4 };

struct parser {
    struct lexer l;
    struct filter *filter;
};

/* An operand, which may be read as a selector, as a value, or as either. */
struct operand {
    struct strs path; /* Empty if the operand can only be a value. */
    const char *value;
};

static struct expr *new_expr(struct parser *p, enum expr_kind kind)
{
    struct expr *e = arena_new_of(p->l.arena, struct expr);
    if (e)
        e->kind = kind;
    return e;
}

/* ---- selectors and values ---- */

static int add_part(struct parser *p, struct strs *path, struct str part)
{
    const char *z = arena_str(p->l.arena, part);
    return z ? strs_add(p->l.arena, path, z) : -ENOMEM;
}

/* ["os.name"] */
static int parse_bracket(struct parser *p, struct strs *path)
{
    const char *key;
    char c = lex_peek(&p->l);
    if (c != '"' && c != '`')
        return lex_error(&p->l, "a key in quotes is expected in [ ]");
    int r = lex_text(&p->l, &key);
    if (r == 0)
        r = strs_add(p->l.arena, path, key);
    if (r == 0 && !lex_take(&p->l, "]"))
        return lex_error(&p->l, "] is expected");
    return r;
}

/* Parses a selector such as Attributes["os.name"] or TaskGroups.0.Name. No space may precede a dot
 * or a bracket. */
static int parse_selector(struct parser *p, struct strs *path)
{
    struct lexer *l = &p->l;
    int r = add_part(p, path, lex_name(l));
    while (r == 0 && l->p < l->end && (*l->p == '.' || *l->p == '[')) {
        if (*l->p++ == '[') {
            r = parse_bracket(p, path);
            continue;
        }
        struct str part = lex_name(l);
        if (!part.n)
            part = lex_number(l, true);
        r = part.n ? add_part(p, path, part) : lex_error(l, "a field's name is expected");
    }
    return r;
}

/* "/Meta/a~1b": RFC 6901. The text is kept as a value, too. */
static int parse_pointer(struct parser *p, const char *text, struct strs *path)
{
    while (*text == '/') {
        size_t n = strcspn(++text, "/");
        const char *part = json_pointer_unescape(arena_strndup(p->l.arena, text, n));
        if (!part)
            return -ENOMEM;
        if (*part && strs_add(p->l.arena, path, part) < 0)
            return -ENOMEM;
        text += n;
    }
    return 0;
}

static int parse_operand(struct parser *p, struct operand *ret)
{
    struct lexer *l = &p->l;
    char c = lex_peek(l);
    *ret = (struct operand){0};
    if (isalpha((unsigned char)c)) {
        const char *from = l->p;
        int r = parse_selector(p, &ret->path);
        ret->value = arena_strndup(l->arena, from, (size_t)(l->p - from));
        return r == 0 && !ret->value ? -ENOMEM : r;
    }
    if (c == '"' || c == '`') {
        int r = lex_text(l, &ret->value);
        return r < 0 || c == '`' ? r : parse_pointer(p, ret->value, &ret->path);
    }
    struct str number = lex_number(l, false);
    if (!number.n)
        return lex_error(l, c ? "a field or a value is expected" : "the expression has no end");
    if (l->p < l->end && !strchr(" \t\r\n)}", *l->p))
        return lex_error(l, "this is no number; a text is written in quotes");
    return (ret->value = arena_str(l->arena, number)) ? 0 : -ENOMEM;
}

static void set_path(struct parser *p, struct expr *e, struct strs path)
{
    /* Each enclosing `any` or `all` adds names to compare with the first part. */
    size_t comparisons = STEPS_PER_PART + p->filter->budget->depth - 1;
    e->path = path;
    for (size_t i = 0; i < path.n; i++, comparisons = STEPS_PER_PART)
        e->steps += comparisons * (1 + strlen(path.items[i]) / 256);
}

/* ---- one comparison ---- */

static int set_value(struct parser *p, struct expr *e, const char *value)
{
    e->value = value;
    e->steps += strlen(value) / BUDGET_STEP_BYTES;
    if (e->op != OP_MATCHES)
        return 0;
    if (!(e->re = regexp_new(value, p->filter->budget, p->l.err)))
        return -EINVAL;
    e->next_re = p->filter->with_re;
    p->filter->with_re = e;
    return 0;
}

static int parse_is(struct parser *p, struct expr *e)
{
    e->negated = lex_word(&p->l, "not");
    if (lex_word(&p->l, "empty"))
        e->op = OP_EMPTY;
    else if (lex_word(&p->l, "nil"))
        e->op = OP_NIL;
    else
        return lex_error(&p->l, "after \"is\", empty or nil is expected");
    return 0;
}

/* `in` has the selector on its right; `is` has no value. */
static int parse_operator(struct parser *p, struct expr *e, bool *ret_in, bool *ret_is)
{
    struct lexer *l = &p->l;
    if (lex_take(l, "=="))
        return 0;
    e->negated = lex_take(l, "!=");
    if (e->negated)
        return 0;
    if ((*ret_is = lex_word(l, "is")))
        return parse_is(p, e);
    e->negated = lex_word(l, "not");
    *ret_in = lex_word(l, "in");
    if (*ret_in || lex_word(l, "contains"))
        e->op = OP_CONTAINS;
    else if (lex_word(l, "matches"))
        e->op = OP_MATCHES;
    else
        return lex_error(l, "an operator is expected: ==, !=, in, not in, contains, not contains, "
                            "matches, not matches, is empty, is not empty");
    return 0;
}

static int parse_comparison(struct parser *p, struct expr **ret)
{
    struct operand left, right = {0};
    struct expr *e = *ret = new_expr(p, EXPR_MATCH);
    const char *from = p->l.p;
    bool in = false, is = false;
    int r = e ? parse_operand(p, &left) : -ENOMEM;
    if (r == 0)
        r = parse_operator(p, e, &in, &is);
    if (r == 0 && !is) {
        if (in)
            lex_peek(&p->l), from = p->l.p;
        r = parse_operand(p, &right);
    }
    if (r < 0)
        return r;
    set_path(p, e, in ? right.path : left.path);
    if (!e->path.n) {
        p->l.p = from;
        lex_peek(&p->l);
        return lex_error(&p->l, "the name of a field is expected");
    }
    return is ? 0 : set_value(p, e, in ? left.value : right.value);
}

/* ---- expressions ---- */

static int parse_or(struct parser *p, struct expr **ret);
static int parse_nested(struct parser *p, struct expr **ret);

static int parse_binding(struct parser *p, const char **ret)
{
    lex_peek(&p->l);
    struct str name = lex_name(&p->l);
    if (!name.n)
        return lex_take(&p->l, "_") ? 0 : lex_error(&p->l, "a name is expected after \"as\"");
    return (*ret = arena_str(p->l.arena, name)) ? 0 : -ENOMEM;
}

/* Parses the rest of `any TaskGroups as g { … }` after the keyword. */
static int parse_collection(struct parser *p, enum expr_kind kind, struct expr **ret)
{
    struct operand over;
    struct expr *e = *ret = new_expr(p, kind);
    int r = e ? parse_operand(p, &over) : -ENOMEM;
    if (r < 0)
        return r;
    set_path(p, e, over.path);
    if (!e->path.n || !lex_word(&p->l, "as"))
        return lex_error(&p->l, "\"as\" and a name are expected after the list");
    if ((r = parse_binding(p, &e->one)) < 0)
        return r;
    if (lex_take(&p->l, ",")) {
        e->key = e->one;
        e->one = NULL;
        if ((r = parse_binding(p, &e->item)) < 0)
            return r;
    }
    if (!lex_take(&p->l, "{"))
        return lex_error(&p->l, "{ is expected");
    r = parse_or(p, &e->first);
    return r == 0 && !lex_take(&p->l, "}") ? lex_error(&p->l, "} is expected") : r;
}

/* A field may be called "any" or "not", too. */
static bool is_keyword(struct parser *p, const char *word)
{
    const char *from = p->l.p;
    if (!lex_word(&p->l, word))
        return false;
    bool used = p->l.p < p->l.end && strchr(" \t\r\n(", *p->l.p);
    char c = lex_peek(&p->l);
    if (used && c != '=' && c != '!')
        return true;
    p->l.p = from;
    return false;
}

static int parse_primary(struct parser *p, struct expr **ret)
{
    if (is_keyword(p, "not")) {
        *ret = new_expr(p, EXPR_NOT);
        return *ret ? parse_nested(p, &(*ret)->first) : -ENOMEM;
    }
    if (is_keyword(p, "any"))
        return parse_collection(p, EXPR_ANY, ret);
    if (is_keyword(p, "all"))
        return parse_collection(p, EXPR_ALL, ret);
    if (!lex_take(&p->l, "("))
        return parse_comparison(p, ret);
    int r = parse_or(p, ret);
    return r == 0 && !lex_take(&p->l, ")") ? lex_error(&p->l, ") is expected") : r;
}

static int parse_nested(struct parser *p, struct expr **ret)
{
    struct budget *budget = p->filter->budget;
    if (!budget_enter(budget))
        return budget_error(budget, p->l.err, -EINVAL);
    int r = parse_primary(p, ret);
    budget_leave(budget);
    return r;
}

static int parse_chain(struct parser *p, enum expr_kind kind, const char *word,
                       int (*part)(struct parser *, struct expr **), struct expr **ret)
{
    struct expr *first = NULL, **last;
    int r = part(p, &first);
    if (r < 0 || !lex_word(&p->l, word)) {
        *ret = first;
        return r;
    }
    if (!(*ret = new_expr(p, kind)))
        return -ENOMEM;
    (*ret)->first = first;
    last = &first->next;
    do {
        if ((r = part(p, last)) < 0)
            return r;
        last = &(*last)->next;
    } while (lex_word(&p->l, word));
    return 0;
}

static int parse_and(struct parser *p, struct expr **ret)
{
    return parse_chain(p, EXPR_AND, "and", parse_nested, ret);
}

static int parse_or(struct parser *p, struct expr **ret)
{
    return parse_chain(p, EXPR_OR, "or", parse_and, ret);
}

struct budget filter_budget(void)
{
    return budget_make(
        (struct budget_limits){"the filter", .depth = FILTER_DEPTH_MAX, .steps = FILTER_STEPS},
        NULL);
}

int filter_parse(struct arena *a, struct str text, struct budget *budget, struct filter **ret,
                 struct err *err)
{
    if (text.n > FILTER_BYTES_MAX)
        return err_set(err, -EINVAL, "the filter is too long (the limit is %d KiB)",
                       FILTER_BYTES_MAX >> 10);
    struct err own;
    struct filter *f = arena_new_of(a, struct filter);
    struct parser p = {{a, text.p, text.p, text.p + text.n, err ? err : &own}, f};
    if (!f)
        return -ENOMEM;
    f->budget = budget;
    int r = parse_or(&p, &f->root);
    if (r == 0 && lex_peek(&p.l))
        r = lex_error(&p.l, "\"and\", \"or\" or the end is expected");
    if (r == 0)
        *ret = f;
    else
        filter_free(f);
    return r;
}

struct filter *filter_free(struct filter *f)
{
    for (struct expr *e = f ? f->with_re : NULL; e; e = e->next_re)
        e->re = regexp_free(e->re);
    return NULL;
}
