// SPDX-License-Identifier: Apache-2.0
/* Evaluates pipelines, field accesses and method calls. */
#include <errno.h>

#include "template/run.h"

/* ---- fields ---- */

/* Implements String() for every type that has a `text` function. */
static int fn_string(const struct call *c, struct any *ret)
{
    cleanup_buf struct buf b = {0};
    c->args[0].type->text(&b, c->args[0]);
    return call_text(c, &b, ret);
}

static const struct function string_method = {"String", "", fn_string};

static const struct function *find_method(struct any v, struct str name)
{
    const struct function *f = v.type->methods;
    while (f && f->name && !str_eqz(name, f->name))
        f++;
    if (f && f->name)
        return f;
    return v.type->text && str_eqz(name, "String") ? &string_method : NULL;
}

/* Handles a missing map key according to the missingkey option. */
static int no_entry(struct run *r, struct source_span at, struct any map, struct str name,
                    struct any *ret)
{
    const struct any_type *elem = map.type->elem;
    if (r->missing_key == MISSING_IS_ERROR)
        return run_fail(r, at, "map has no entry for key \"" STR_FMT "\"", STR_ARG(name));
    *ret = any_nil();
    if (r->missing_key == MISSING_IS_ZERO)
        *ret = elem ? any_zero(elem) : (struct any){.type = &any_type_interface};
    return 0;
}

static int field_of_struct(struct run *r, struct source_span at, struct any v, struct str name,
                           struct any *ret)
{
    for (size_t i = 0; v.type->fields && v.type->fields[i]; i++)
        if (str_eqz(name, v.type->fields[i])) {
            *ret = any_wrap_nil(NULL, v.fields[i]);
            return 0;
        }
    return run_fail(r, at, "can't evaluate field " STR_FMT " in type %s", STR_ARG(name),
                    v.type->name);
}

static int plain_field(struct run *r, struct source_span at, struct any v, struct str name,
                       struct any *ret)
{
    if (v.type->kind == ANY_STRUCT)
        return field_of_struct(r, at, v, name, ret);
    if (v.type->kind != ANY_MAP || (v.type->key && v.type->key != &any_type_string))
        return run_fail(r, at, "can't evaluate field " STR_FMT " in type %s", STR_ARG(name),
                        v.type->name);
    const struct any *found = any_get(v, any_str(name));
    if (!found)
        return no_entry(r, at, v, name, ret);
    *ret = any_wrap_nil(v.type->elem, *found);
    return 0;
}

/* Evaluates the field or method `name` of `v`. A method gets the arguments in `i`. */
static int eval_field(struct run *r, struct any dot, struct any v, struct str name,
                      struct invocation *i, struct any *ret)
{
    if (!v.type || v.type == &any_type_pointer) {
        *ret = any_nil();
        if (!v.type && r->missing_key == MISSING_IS_ERROR)
            return run_fail(r, i->at, "nil data; no entry for key \"" STR_FMT "\"", STR_ARG(name));
        return 0;
    }
    if (v.type == &any_type_interface)
        return run_fail(r, i->at, "nil pointer evaluating interface {}." STR_FMT, STR_ARG(name));
    i->function = find_method(v, name);
    i->receiver = &v;
    if (i->function)
        return call_invoke(r, dot, i, ret);
    if ((i->command && i->command->n_args) || i->piped)
        return run_fail(r, i->at, STR_FMT " is not a method but has arguments", STR_ARG(name));
    return plain_field(r, i->at, v, name, ret);
}

/* Evaluates a chain such as .A.B. Only its last element gets the arguments. */
static int eval_chain(struct run *r, struct any dot, const struct expr *e, const struct command *c,
                      const struct any *piped, struct any *v)
{
    int q = 0;
    for (size_t i = 0; q == 0 && i < e->n_path; i++) {
        bool last = i + 1 == e->n_path;
        struct invocation call = {.at = e->at};
        call.command = last ? c : NULL;
        call.piped = last ? piped : NULL;
        struct any from = *v;
        q = eval_field(r, dot, from, e->path[i].s, &call, v);
    }
    return q;
}

/* ---- values ---- */

/* Evaluates an operand without its chain of fields. */
static int eval_term(struct run *r, struct any dot, const struct expr *e, struct any *ret)
{
    switch (e->kind) {
    case EXPR_TEXT:
    case EXPR_BOOL:
    case EXPR_NUMBER:
        *ret = e->value;
        return 0;
    case EXPR_NIL:
        *ret = any_nil();
        return 0;
    case EXPR_DOT:
        *ret = dot;
        return 0;
    case EXPR_VARIABLE:
        *ret = r->frame[e->slot];
        return 0;
    case EXPR_PIPE:
        return eval_pipe(r, dot, e->pipe, ret);
    case EXPR_FUNCTION:
        return call_invoke(r, dot, &(struct invocation){.function = e->function, .at = e->at}, ret);
    }
    return -EINVAL;
}

int eval_operand(struct run *r, struct any dot, const struct expr *e, struct any *ret)
{
    int q = eval_term(r, dot, e, ret);
    return q < 0 || !e->n_path ? q : eval_chain(r, dot, e, NULL, NULL, ret);
}

/* ---- pipelines ---- */

static int eval_command(struct run *r, struct any dot, const struct command *c,
                        const struct any *piped, struct any *ret)
{
    const struct expr *e = c->first;
    if (e->kind == EXPR_FUNCTION && !e->n_path) {
        struct invocation call = {
            .function = e->function, .piped = piped, .command = c, .at = c->at};
        return call_invoke(r, dot, &call, ret);
    }
    if (!e->n_path && (c->n_args || piped))
        return run_fail(r, c->at,
                        "can't give argument to non-function: only functions take arguments");
    int q = eval_term(r, dot, e, ret);
    return q < 0 || !e->n_path ? q : eval_chain(r, dot, e, c, piped, ret);
}

int eval_pipe(struct run *r, struct any dot, const struct pipe *p, struct any *ret)
{
    struct any piped;
    int q = run_enter(r, p->at);
    if (q < 0)
        return q;
    for (const struct command *c = p->first; q == 0 && c; c = c->next) {
        q = eval_command(r, dot, c, c == p->first ? NULL : &piped, ret);
        if (ret->type == &any_type_interface)
            *ret = any_nil();
        piped = *ret;
    }
    for (size_t i = 0; q == 0 && i < p->n_variables; i++)
        r->frame[p->variables[i]] = *ret;
    run_leave(r);
    return q;
}
