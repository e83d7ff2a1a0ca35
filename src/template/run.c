// SPDX-License-Identifier: Apache-2.0
/* Executes the nodes of a template: text, actions and control structures. */
#include "template/run.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>

#include "template/format.h"

/* The ways in which a list of nodes can end, besides a negative errno. */
enum { DONE, BROKE, CONTINUED };

static int run_nodes(struct run *r, const struct node *n, struct any dot);

/* ---- blocks ---- */

static int run_item(struct run *r, const struct node *n, struct any key, struct any item)
{
    const struct pipe *p = n->pipe;
    int q = run_step(r, n->at);
    if (q < 0)
        return q;
    if (p->n_variables)
        r->frame[p->variables[p->n_variables - 1]] = item;
    if (p->n_variables == 2)
        r->frame[p->variables[0]] = key;
    q = run_nodes(r, n->body, item);
    return q == CONTINUED ? DONE : q;
}

static int range_list(struct run *r, const struct node *n, struct any v)
{
    int q = DONE;
    for (size_t i = 0; i < v.list.n && q == DONE; i++)
        q = run_item(r, n, any_int((int64_t)i), any_wrap_nil(v.type->elem, v.list.items[i]));
    return q;
}

/* Iterates over a copy, because the body may change the map. */
static int range_map(struct run *r, const struct node *n, struct any v)
{
    size_t count = any_len(v), size = count * sizeof(struct any_entry);
    struct any_entry *entries = count ? arena_memdup(r->arena, v.map->entries, size) : NULL;
    int q = count && !entries ? -ENOMEM : DONE;
    for (size_t i = 0; i < count && q == DONE; i++)
        q = run_item(r, n, any_wrap_nil(v.type->key, entries[i].key),
                     any_wrap_nil(v.type->elem, entries[i].value));
    return q;
}

static int range_number(struct run *r, const struct node *n, struct any v)
{
    int q = DONE;
    for (struct any i = {.type = v.type}; q == DONE && i.u < v.u; i.u++)
        q = run_item(r, n, any_nil(), i);
    return q;
}

static int run_range(struct run *r, const struct node *n, struct any over, struct any dot)
{
    enum any_kind kind = any_kind(over);
    bool number = any_is_int(over) || any_is_uint(over);
    bool none = any_is_int(over) ? over.i <= 0 : !any_is_true(over);
    int q;
    if (!number && kind != ANY_LIST && kind != ANY_MAP && kind != ANY_NIL)
        return run_fail(r, n->at, "range can't iterate over a %s", over.type->name);
    if (number && n->pipe->n_variables > 1)
        return run_fail(r, n->at, "can't use a number to iterate over more than one variable");
    if (none)
        return run_nodes(r, n->otherwise, dot);
    if (number)
        q = range_number(r, n, over);
    else
        q = kind == ANY_LIST ? range_list(r, n, over) : range_map(r, n, over);
    return MIN(q, DONE);
}

static int run_template(struct run *r, const struct node *n, struct any dot)
{
    struct any data = any_nil();
    if (!n->definition)
        return run_fail(r, n->at, "template \"" STR_FMT "\" not defined", STR_ARG(n->text));
    int q = n->pipe ? eval_pipe(r, dot, n->pipe, &data) : 0;
    return q < 0 ? q : run_definition(r, n->definition, data);
}

static int run_conditional(struct run *r, const struct node *n, struct any v, struct any dot)
{
    if (any_is_true(v))
        return run_nodes(r, n->body, n->kind == NODE_WITH ? v : dot);
    return run_nodes(r, n->otherwise, dot);
}

static int run_action(struct run *r, const struct node *n, struct any dot)
{
    struct any v = any_nil();
    int q = eval_pipe(r, dot, n->pipe, &v);
    if (q < 0)
        return q;
    switch (n->kind) {
    case NODE_PRINT:
        any_show(r->out, v);
        return DONE;
    case NODE_IF:
    case NODE_WITH:
        return run_conditional(r, n, v, dot);
    case NODE_RANGE:
        return run_range(r, n, v, dot);
    default:
        return DONE;
    }
}

static int run_node(struct run *r, const struct node *n, struct any dot)
{
    switch (n->kind) {
    case NODE_TEXT:
        buf_add_str(r->out, n->text);
        return DONE;
    case NODE_TEMPLATE:
        return run_template(r, n, dot);
    case NODE_BREAK:
        return BROKE;
    case NODE_CONTINUE:
        return CONTINUED;
    default:
        return run_action(r, n, dot);
    }
}

static int run_nodes(struct run *r, const struct node *n, struct any dot)
{
    int q = n ? run_enter(r, n->at) : DONE;
    if (q < 0 || !n)
        return q;
    for (; n && q == DONE; n = n->next) {
        q = run_step(r, n->at);
        q = q < 0 ? q : run_node(r, n, dot);
    }
    run_leave(r);
    return q;
}

int run_definition(struct run *r, const struct definition *d, struct any data)
{
    struct any *frame = r->frame;
    r->frame = run_push(r, d->n_slots);
    if (!r->frame) {
        r->frame = frame;
        return -ENOMEM;
    }
    r->frame[0] = data;
    int q = run_nodes(r, d->body, data);
    run_pop(r, d->n_slots);
    r->frame = frame;
    return MIN(q, DONE);
}

/* ---- entry points ---- */

static int run_all(struct run *r, struct any data)
{
    struct err own = {{0}};
    r->err = r->err ? r->err : &own;
    size_t steps = r->inputs && r->inputs->steps ? r->inputs->steps : STEPS_MAX;
    r->budget = budget_make(
        (struct budget_limits){"the template", RUN_DEPTH_MAX, steps, MEMORY_MAX}, r->arena);
    *r->err->text = '\0';
    int q = run_definition(r, r->t->first, data);
    if (q == 0 && r->out->failed)
        q = -ENOMEM;
    return q == -ENOMEM ? err_set(r->err, q, "template: out of memory") : q;
}

int template_render(struct arena *a, const struct template *t, struct val data, struct buf *out,
                    struct err *err)
{
    cleanup_arena struct arena *own = arena_new(0);
    struct run r = {.arena = own, .out = out, .err = err, .t = t};
    struct any dot;
    if (!own || any_from_val(own, data, ANY_WHOLE_INTS, &dot) < 0)
        return err_set(err, -ENOMEM, "template: out of memory");
    return run_all(&r, dot);
}

static size_t count_responses(const struct template_inputs *in)
{
    return in->responses.type == VAL_MAP ? in->responses.map.n : 0;
}

static int report_used_keys(const struct run *r)
{
    const struct template_inputs *in = r->inputs;
    for (size_t i = 0; in->report && i < count_responses(in); i++)
        if (r->response_used[i] &&
            strs_add(r->keys, &in->report->used, in->responses.map.entries[i].key.p) < 0)
            return -ENOMEM;
    return 0;
}

int template_fill(struct arena *a, const struct template *t, const struct template_inputs *in,
                  struct buf *out, struct strs *missing, struct err *err)
{
    cleanup_arena struct arena *own = arena_new(0);
    struct run r = {.arena = own, .out = out, .err = err, .t = t, .inputs = in, .keys = a};
    r.missing = missing;
    r.missing_key = in->error_on_missing_key ? MISSING_IS_ERROR : MISSING_IS_ZERO;
    *missing = (struct strs){0};
    if (!own || (in->report && !(r.response_used = arena_array(own, bool, count_responses(in)))))
        return err_set(err, -ENOMEM, "template: out of memory");
    int q = run_all(&r, any_nil());
    map_free(&r.missing_set);
    if (report_used_keys(&r) < 0)
        return err_set(err, -ENOMEM, "template: out of memory");
    if (r.key_refused)
        *missing = (struct strs){0};
    /* An error may be caused by a missing response, so it is not reported yet. */
    return missing->n && q != -ENOMEM ? 1 : q;
}
