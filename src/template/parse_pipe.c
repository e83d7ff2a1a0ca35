// SPDX-License-Identifier: Apache-2.0
/* Parses pipelines, such as `$x := .A.B | printf "%d" (len .C)`. */
#include <errno.h>

#include "base/name.h"
#include "template/literal.h"
#include "template/parser.h"

static bool is_keyword(struct str s)
{
    static const char *const words[] = {"block", "break", "continue", "define",   "else",
                                        "end",   "if",    "range",    "template", "with"};
    for (size_t i = 0; i < ARRAY_LEN(words); i++)
        if (str_eqz(s, words[i]))
            return true;
    return false;
}

static struct token take_token(struct parser *p)
{
    return token_next(&p->l);
}

static struct source_span place_from(const struct parser *p, const char *from)
{
    return (struct source_span){from, (size_t)(p->l.p - from)};
}

/* ---- variables ---- */

static int find_variable(struct parser *p, struct str name, size_t *ret_slot)
{
    size_t end = (size_t)map_get(&p->innermost, name);
    if (end > p->base) {
        *ret_slot = end - 1 - p->base;
        return 0;
    }
    return parse_fail(p, name.p, "undefined variable \"" STR_FMT "\"", STR_ARG(name));
}

struct targets {
    struct str names[2];
    size_t n;
    bool declares;
};

/* Parses "$x :=" or "$i, $x =" at the start of a pipeline, and otherwise consumes nothing. */
static int parse_targets(struct parser *p, const char *context, struct targets *ret)
{
    struct lexer before = p->l;
    *ret = (struct targets){0};
    for (;;) {
        struct token t = take_token(p);
        if (t.kind != TOKEN_VARIABLE)
            break;
        ret->names[ret->n++] = t.s;
        t = take_token(p);
        if (t.kind == TOKEN_DECLARE || t.kind == TOKEN_ASSIGN) {
            ret->declares = t.kind == TOKEN_DECLARE;
            return 0;
        }
        if (t.kind != TOKEN_OTHER || !str_eqz(t.s, ","))
            break;
        if (ret->n == 2 || !streq(context, "range"))
            return parse_fail(p, t.s.p, "too many declarations in %s", context);
    }
    if (ret->n == 2)
        return parse_fail(p, before.p, "range can only initialize variables");
    p->l = before;
    ret->n = 0;
    return 0;
}

/* A variable's scope begins after the pipeline that declares it. */
static int set_targets(struct parser *p, const struct targets *t, struct pipe *pipe)
{
    int r = 0;
    pipe->n_variables = t->n;
    for (size_t i = 0; r == 0 && i < t->n; i++)
        r = t->declares ? parse_push(p, t->names[i], &pipe->variables[i])
                        : find_variable(p, t->names[i], &pipe->variables[i]);
    return r;
}

/* ---- operands ---- */

static int parse_fields(struct parser *p, struct expr *e)
{
    for (struct token t = token_peek(&p->l); t.kind == TOKEN_FIELD && !t.after_space;
         t = token_peek(&p->l)) {
        size_t size = sizeof(*e->path);
        struct any *path =
            arena_extend(p->arena, e->path, e->n_path * size, (e->n_path + 1) * size);
        if (!path)
            return -ENOMEM;
        if (e->kind < EXPR_DOT)
            return parse_fail(p, t.s.p, "unexpected . after term");
        if (parse_check_memory(p) < 0)
            return -EINVAL;
        take_token(p);
        e->path = path;
        e->path[e->n_path++] = any_str(str_n(t.s.p + 1, t.s.n - 1));
    }
    return 0;
}

static bool is_denied(const struct parser *p, struct str name)
{
    const struct strs *denied = p->options->denied;
    char z[100];
    for (size_t i = 0; denied && i < denied->n && name.n < sizeof(z); i++) {
        memcpy(z, name.p, name.n);
        z[name.n] = '\0';
        if (glob_matches(denied->items[i], z))
            return true;
    }
    return false;
}

static int parse_word(struct parser *p, struct token t, struct expr *e)
{
    if (is_keyword(t.s))
        return parse_unexpected(p, t, "command");
    if (str_eqz(t.s, "true") || str_eqz(t.s, "false")) {
        e->kind = EXPR_BOOL;
        e->value = any_bool(*t.s.p == 't');
        return 0;
    }
    e->kind = EXPR_NIL;
    if (str_eqz(t.s, "nil"))
        return 0;
    e->kind = EXPR_FUNCTION;
    e->function = function_named(t.s);
    if (!e->function)
        return parse_fail(p, t.s.p, "function \"" STR_FMT "\" not defined", STR_ARG(t.s));
    if (is_denied(p, t.s))
        return parse_fail(p, t.s.p, "function \"" STR_FMT "\" is disabled", STR_ARG(t.s));
    return 0;
}

static int parse_number(struct parser *p, struct token t, struct expr *e)
{
    struct number *n = arena_new_of(p->arena, struct number);
    e->kind = EXPR_NUMBER;
    e->number = n;
    if (!n)
        return -ENOMEM;
    const char *why;
    if (t.kind == TOKEN_RUNE) {
        why = literal_rune(p->arena, t.s, n);
        e->value = any_int(n->i);
    } else {
        why = literal_number(t.s, n, &e->value);
    }
    return why ? parse_fail(p, t.s.p, "%s: " STR_FMT, why, STR_ARG(t.s)) : 0;
}

static int parse_string(struct parser *p, struct token t, struct expr *e)
{
    struct str s;
    const char *why = literal_text(p->arena, t.s, &s);
    e->kind = EXPR_TEXT;
    e->value = any_str(s);
    return why ? parse_fail(p, t.s.p, "%s", why) : 0;
}

static int parse_group(struct parser *p, struct token t, struct expr *e)
{
    e->kind = EXPR_PIPE;
    int r = parse_enter(p, t.s.p);
    if (r < 0)
        return r;
    r = parse_pipe(p, "parenthesized pipeline", TOKEN_CLOSE, &e->pipe);
    budget_leave(&p->budget);
    return r;
}

static int parse_term(struct parser *p, struct token t, struct expr *e)
{
    switch (t.kind) {
    case TOKEN_WORD:
        return parse_word(p, t, e);
    case TOKEN_DOT:
        e->kind = EXPR_DOT;
        return 0;
    case TOKEN_FIELD:
        e->kind = EXPR_DOT;
        e->path = arena_new_of(p->arena, struct any);
        if (!e->path)
            return -ENOMEM;
        e->path[e->n_path++] = any_str(str_n(t.s.p + 1, t.s.n - 1));
        return 0;
    case TOKEN_VARIABLE:
        e->kind = EXPR_VARIABLE;
        return find_variable(p, t.s, &e->slot);
    case TOKEN_TEXT:
        return parse_string(p, t, e);
    case TOKEN_RUNE:
    case TOKEN_NUMBER:
        return parse_number(p, t, e);
    case TOKEN_OPEN:
        return parse_group(p, t, e);
    default:
        return parse_unexpected(p, t, "operand");
    }
}

static int parse_operand(struct parser *p, struct token t, struct expr **ret)
{
    struct expr *e = *ret = arena_new_of(p->arena, struct expr);
    if (!e)
        return -ENOMEM;
    int r = parse_check_memory(p);
    r = r < 0 ? r : parse_term(p, t, e);
    if (r == 0 && t.kind == TOKEN_DOT && token_peek(&p->l).kind == TOKEN_FIELD &&
        !token_peek(&p->l).after_space)
        return parse_fail(p, t.s.p, "unexpected . after term \".\"");
    r = r < 0 ? r : parse_fields(p, e);
    e->at = place_from(p, t.s.p);
    return r;
}

/* ---- commands ---- */

static bool ends_command(enum token_kind kind)
{
    return kind == TOKEN_END || kind == TOKEN_CLOSE || kind == TOKEN_PIPE;
}

/* Parses a command, without consuming the token that ends it. */
static int parse_command(struct parser *p, struct command **ret)
{
    struct token t = token_peek(&p->l);
    struct command *c = *ret = arena_new_of(p->arena, struct command);
    struct expr **tail = &c->first;
    int r = c ? 0 : -ENOMEM;
    const char *from = t.s.p;
    for (size_t n = 0; r == 0 && !ends_command(t.kind); n++) {
        if (n && !t.after_space)
            return parse_unexpected(p, t, "operand");
        take_token(p);
        r = parse_operand(p, t, tail);
        if (r == 0)
            tail = &(*tail)->next;
        c->n_args = n;
        c->at = place_from(p, from);
        t = token_peek(&p->l);
    }
    return r;
}

/* Returns whether the operand may follow a "|". */
static bool is_executable(const struct expr *e)
{
    return e->kind == EXPR_FUNCTION || e->kind == EXPR_PIPE || e->n_path > 0 ||
           e->kind == EXPR_VARIABLE;
}

static int parse_commands(struct parser *p, const char *context, enum token_kind end,
                          struct pipe *pipe)
{
    struct command **tail = &pipe->first;
    for (int stage = 1;; stage++) {
        int r = parse_command(p, tail);
        if (r < 0)
            return r;
        struct token t = take_token(p);
        const struct expr *first = (*tail)->first;
        if (!first)
            return t.kind == TOKEN_PIPE || stage > 1
                       ? parse_fail(p, t.s.p, "missing value: empty command")
                       : parse_fail(p, t.s.p, "missing value for %s", context);
        if (stage > 1 && !is_executable(first))
            return parse_fail(p, first->at.p, "non executable command in pipeline stage %d", stage);
        if (first->kind == EXPR_NIL)
            return parse_fail(p, first->at.p, "nil is not a command");
        if (t.kind == end)
            return 0;
        if (t.kind == TOKEN_PIPE && token_peek(&p->l).kind == end) {
            token_next(&p->l);
            return 0; /* Go accepts {{print |}}. */
        }
        if (t.kind != TOKEN_PIPE)
            return end == TOKEN_CLOSE ? parse_fail(p, t.s.p, "unclosed left paren")
                                      : parse_fail(p, t.s.p, "unexpected right paren");
        tail = &(*tail)->next;
    }
}

int parse_pipe(struct parser *p, const char *context, enum token_kind end, struct pipe **ret)
{
    struct targets t;
    struct pipe *pipe = *ret = arena_new_of(p->arena, struct pipe);
    const char *from = token_peek(&p->l).s.p;
    int r = pipe ? parse_targets(p, context, &t) : -ENOMEM;
    r = r < 0 ? r : parse_commands(p, context, end, pipe);
    r = r < 0 ? r : set_targets(p, &t, pipe);
    if (r == 0)
        pipe->at = (struct source_span){from, (size_t)(p->l.close - from)};
    return r;
}
