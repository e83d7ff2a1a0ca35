// SPDX-License-Identifier: Apache-2.0
/* Parses the structure of a template: text, actions, control structures and definitions. */
#include <errno.h>
#include <stdarg.h>
#include <stdio.h>

#include "template/literal.h"
#include "template/parser.h"

/* The lexer compares the right delimiter with the text at every token. */
enum { DELIMITER_BYTES_MAX = 256 };

/* The token that ended a list of nodes; ENDING_TEXT is the end of the template. */
enum ending { ENDING_TEXT, ENDING_END, ENDING_ELSE };

struct template_use {
    struct template_use *next;
    struct node *node;
};

static int parse_nodes(struct parser *p, struct node **ret, enum ending *ret_ending,
                       struct source_span *ret_at);

/* ---- helpers ---- */

static int expect_end(struct parser *p, const char *where)
{
    struct token t = token_next(&p->l);
    return t.kind == TOKEN_END ? 0 : parse_unexpected(p, t, where);
}

/* Returns whether the nodes are only white space. */
static bool is_empty(const struct node *n)
{
    for (; n; n = n->next)
        for (size_t i = 0; i < MAX(n->text.n, (size_t)1); i++)
            if (n->kind != NODE_TEXT || !strchr(" \t\r\n\v\f", n->text.p[i]))
                return false;
    return true;
}

/* ---- definitions ---- */

static int add_definition(struct parser *p, struct definition *d, const char *at)
{
    const struct definition *old = map_get(&p->definitions, d->name);
    d->blank = is_empty(d->body);
    if (old && d->blank)
        return 0;
    if (old && !old->blank)
        return parse_fail(p, at, "multiple definition of template \"" STR_FMT "\"",
                          STR_ARG(d->name));
    return map_put(&p->definitions, d->name, d, NULL);
}

static int by_name(const void *a, const void *b)
{
    return str_cmp((*(struct definition *const *)a)->name, (*(struct definition *const *)b)->name);
}

static int sort_definitions(struct parser *p)
{
    struct template *t = p->t;
    const struct map_slot *slot;
    if (!(t->named = arena_array(p->arena, struct definition *, p->definitions.n)))
        return -ENOMEM;
    for (size_t i = 0; (slot = map_next(&p->definitions, &i));)
        t->named[t->n_named++] = slot->value;
    qsort(t->named, t->n_named, sizeof(*t->named), by_name);
    return 0;
}

/* Parses the body of {{define}} or {{block}}, in which the enclosing variables are not visible. */
static int parse_definition(struct parser *p, struct str name, const char *at)
{
    struct parser outer = *p;
    struct definition *d = p->definition = arena_new_of(p->arena, struct definition);
    enum ending ending;
    struct source_span end;
    size_t slot;
    if (!d)
        return -ENOMEM;
    int r = parse_enter(p, at);
    if (r < 0)
        return r;
    d->name = name;
    p->base = p->n_vars;
    p->loops = 0;
    r = parse_push(p, str_of("$"), &slot);
    r = r < 0 ? r : parse_nodes(p, &d->body, &ending, &end);
    if (r == 0 && ending != ENDING_END)
        r = parse_fail(p, end.p,
                       ending == ENDING_ELSE ? "unexpected {{else}} in define clause"
                                             : "{{end}} is missing");
    budget_leave(&p->budget);
    parse_pop(p, outer.n_vars);
    p->base = outer.base;
    p->loops = outer.loops;
    p->definition = outer.definition;
    return r < 0 ? r : add_definition(p, d, at);
}

static int template_name(struct parser *p, const char *where, struct str *ret)
{
    struct token t = token_next(&p->l);
    if (t.kind != TOKEN_TEXT)
        return parse_unexpected(p, t, where);
    const char *why = literal_text(p->arena, t.s, ret);
    return why ? parse_fail(p, t.s.p, "%s", why) : 0;
}

static int parse_define(struct parser *p, const char *at)
{
    struct str name;
    int r = template_name(p, "define clause", &name);
    r = r < 0 ? r : expect_end(p, "define clause");
    return r < 0 ? r : parse_definition(p, name, at);
}

static int parse_invocation(struct parser *p, struct node *n, bool is_block)
{
    const char *where = is_block ? "block clause" : "template clause";
    struct template_use *use = arena_new_of(p->arena, struct template_use);
    int r = use ? template_name(p, where, &n->text) : -ENOMEM;
    if (r < 0)
        return r;
    *use = (struct template_use){p->uses, n};
    p->uses = use;
    n->kind = NODE_TEMPLATE;
    if (!is_block && token_peek(&p->l).kind == TOKEN_END)
        return expect_end(p, where);
    r = parse_pipe(p, where, TOKEN_END, &n->pipe);
    return r < 0 || !is_block ? r : parse_definition(p, n->text, n->at.p);
}

/* ---- actions ---- */

static const struct {
    const char *name;
    enum node_kind kind;
} controls[] = {{"if", NODE_IF}, {"with", NODE_WITH}, {"range", NODE_RANGE}};

static int parse_control(struct parser *p, struct node *n, const char *name);

/* Parses an else branch. {{else if …}} shares the {{end}} of the outer action. */
static int parse_else(struct parser *p, struct node *n, const char *name)
{
    enum ending ending;
    struct source_span at;
    struct token t = token_peek(&p->l);
    if (t.kind == TOKEN_WORD && str_eqz(t.s, name) && n->kind != NODE_RANGE) {
        token_next(&p->l);
        n->otherwise = arena_new_of(p->arena, struct node);
        if (!n->otherwise)
            return -ENOMEM;
        n->otherwise->kind = n->kind;
        n->otherwise->at.p = t.s.p;
        return parse_control(p, n->otherwise, name);
    }
    int r = expect_end(p, "else");
    r = r < 0 ? r : parse_nodes(p, &n->otherwise, &ending, &at);
    if (r == 0 && ending != ENDING_END)
        return parse_fail(p, at.p,
                          ending == ENDING_ELSE ? "expected {{end}}; found {{else}}"
                                                : "{{end}} is missing");
    return r;
}

static int parse_control_body(struct parser *p, struct node *n, const char *name)
{
    enum ending ending;
    struct source_span at;
    int r = parse_pipe(p, name, TOKEN_END, &n->pipe);
    n->at.n = (size_t)(p->l.close - n->at.p);
    size_t inner = p->n_vars;
    p->loops += n->kind == NODE_RANGE;
    r = r < 0 ? r : parse_nodes(p, &n->body, &ending, &at);
    p->loops -= n->kind == NODE_RANGE;
    if (r < 0 || ending == ENDING_END)
        return r;
    parse_pop(p, inner);
    if (ending == ENDING_TEXT)
        return parse_fail(p, at.p, "unexpected end of the text: {{end}} is missing for {{%s}}",
                          name);
    return parse_else(p, n, name);
}

static int parse_control(struct parser *p, struct node *n, const char *name)
{
    size_t outer = p->n_vars;
    int r = parse_enter(p, n->at.p);
    if (r < 0)
        return r;
    r = parse_control_body(p, n, name);
    budget_leave(&p->budget);
    parse_pop(p, outer);
    return r;
}

static int parse_jump(struct parser *p, struct node *n, struct token t)
{
    n->kind = str_eqz(t.s, "break") ? NODE_BREAK : NODE_CONTINUE;
    if (!p->loops)
        return parse_fail(p, t.s.p, "{{" STR_FMT "}} outside {{range}}: there is no range",
                          STR_ARG(t.s));
    return expect_end(p, n->kind == NODE_BREAK ? "{{break}}" : "{{continue}}");
}

/* Parses an action that starts with a keyword. Returns 1 if it does not. */
static int parse_statement(struct parser *p, struct node *n, struct token t)
{
    struct lexer before = p->l;
    token_next(&p->l);
    for (size_t i = 0; i < ARRAY_LEN(controls); i++)
        if (str_eqz(t.s, controls[i].name)) {
            n->kind = controls[i].kind;
            return parse_control(p, n, controls[i].name);
        }
    if (str_eqz(t.s, "template") || str_eqz(t.s, "block"))
        return parse_invocation(p, n, *t.s.p == 'b');
    if (str_eqz(t.s, "break") || str_eqz(t.s, "continue"))
        return parse_jump(p, n, t);
    p->l = before;
    return 1;
}

static int parse_action(struct parser *p, struct node *n)
{
    struct token t = token_peek(&p->l);
    n->at.p = t.s.p;
    int r = t.kind == TOKEN_WORD ? parse_statement(p, n, t) : 1;
    if (r == 1) {
        r = parse_pipe(p, "command", TOKEN_END, &n->pipe);
        if (r == 0)
            n->kind = n->pipe->n_variables ? NODE_SET : NODE_PRINT;
    }
    if (!n->at.n)
        n->at.n = (size_t)(p->l.close - n->at.p);
    return r;
}

/* Parses {{end}}, {{else}} or a top-level {{define}}. Returns 1 for any other action. */
static int parse_structural(struct parser *p, enum ending *ret)
{
    struct token t = token_peek(&p->l);
    *ret = ENDING_TEXT;
    if (t.kind != TOKEN_WORD)
        return 1;
    if (str_eqz(t.s, "end")) {
        token_next(&p->l);
        *ret = ENDING_END;
        return expect_end(p, "end");
    }
    if (str_eqz(t.s, "else")) {
        token_next(&p->l);
        *ret = ENDING_ELSE;
        return 0;
    }
    if (str_eqz(t.s, "define") && !p->budget.depth) {
        token_next(&p->l);
        return parse_define(p, t.s.p);
    }
    return 1;
}

static int add_node(struct parser *p, struct node ***tail, struct node **ret)
{
    struct node *n = *ret = **tail = arena_new_of(p->arena, struct node);
    if (n)
        *tail = &n->next;
    return n ? parse_check_memory(p) : -ENOMEM;
}

static int parse_nodes(struct parser *p, struct node **ret, enum ending *ret_ending,
                       struct source_span *ret_at)
{
    struct node **tail = ret, *n;
    *ret_ending = ENDING_TEXT;
    for (;;) {
        struct str text;
        enum lex_text kind = token_text(&p->l, &text);
        int r = text.n ? add_node(p, &tail, &n) : 0;
        if (r == 0 && text.n)
            n->text = text;
        *ret_at = (struct source_span){p->l.p, 0};
        if (r < 0 || kind == LEX_END)
            return r;
        if (kind == LEX_ERROR)
            return parse_fail(p, p->l.p, "%s", p->l.why);
        if (kind == LEX_COMMENT)
            continue;
        r = parse_structural(p, ret_ending);
        if (r == 1 && (r = add_node(p, &tail, &n)) == 0)
            r = parse_action(p, n);
        if (r < 0 || *ret_ending != ENDING_TEXT)
            return r;
    }
}

/* ---- entry points ---- */

static int parse_top_level(struct parser *p)
{
    enum ending ending;
    struct source_span at;
    size_t slot;
    p->definition = p->t->first = arena_new_of(p->arena, struct definition);
    if (!p->definition)
        return -ENOMEM;
    int r = parse_push(p, str_of("$"), &slot);
    r = r < 0 ? r : parse_nodes(p, &p->definition->body, &ending, &at);
    if (r == 0 && ending != ENDING_TEXT)
        return parse_fail(p, at.p, "unexpected {{%s}}", ending == ENDING_END ? "end" : "else");
    r = r < 0 ? r : sort_definitions(p);
    for (struct template_use *use = p->uses; r == 0 && use; use = use->next)
        use->node->definition = definition_named(p->t, use->node->text);
    return r;
}

static struct str delimiter(const char *z, const char *usual)
{
    return str_of(isempty(z) ? usual : z);
}

int template_parse_as(struct arena *a, struct str text, const struct template_options *o,
                      struct template **ret, struct err *err)
{
    if (strlen(nonull(o->left)) > DELIMITER_BYTES_MAX ||
        strlen(nonull(o->right)) > DELIMITER_BYTES_MAX)
        return err_set(err, -EINVAL, "template: a delimiter is too long (the limit is %d bytes)",
                       DELIMITER_BYTES_MAX);
    struct budget_limits limits = budget_for_decoding("the text", text.n);
    limits.depth = NESTED_MAX;
    struct parser p = {.arena = a, .options = o, .err = err, .budget = budget_make(limits, a)};
    struct template *t = *ret = p.t = arena_new_of(a, struct template);
    const char *copy = arena_strndup(a, nonull(text.p), text.n);
    if (!t || !copy)
        return -ENOMEM;
    *t = (struct template){.text = copy, .function_named = function_named};
    t->line = MAX(o->line, (size_t)1);
    t->column = MAX(o->column, (size_t)1);
    p.l = (struct lexer){.begin = copy, .p = copy, .end = copy + text.n};
    p.l.left = delimiter(o->left, "{{");
    p.l.right = delimiter(o->right, "}}");
    int r = parse_top_level(&p);
    map_free(&p.innermost);
    map_free(&p.definitions);
    return r == -ENOMEM ? err_set(err, r, "template: out of memory") : r;
}

int template_parse(struct arena *a, struct str text, struct template **ret, struct err *err)
{
    return template_parse_as(a, text, &(struct template_options){0}, ret, err);
}
