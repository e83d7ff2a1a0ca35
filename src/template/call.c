// SPDX-License-Identifier: Apache-2.0
/* Evaluates and checks the arguments of functions and methods, and calls them. */
#include <errno.h>

#include "template/run.h"

/* "sv*": one fixed parameter, then any number of 'v'. */
struct parameters {
    const char *letters;
    size_t n_fixed;
    bool many;
};

static struct parameters parse_parameters(const struct function *f)
{
    size_t n = strlen(nonull(f->params));
    bool many = n && f->params[n - 1] == '*';
    return (struct parameters){f->params, many ? n - 2 : n, many};
}

static char parameter_type(const struct parameters *p, size_t i)
{
    return p->letters[MIN(i, p->n_fixed)];
}

static int check_count(struct run *r, const struct invocation *i, const struct parameters *p,
                       size_t n)
{
    if (n == p->n_fixed || (p->many && n > p->n_fixed))
        return 0;
    return run_fail(r, i->at, "wrong number of args for %s: want %s%zu got %zu", i->function->name,
                    p->many ? "at least " : "", p->n_fixed, n);
}

/* `and` and `or` short-circuit: they return the first argument that decides the result, or else the
 * last. */
static int invoke_logic(struct run *r, struct any dot, const struct invocation *i, struct any *ret)
{
    bool stops_at = *i->function->name == 'o';
    const struct expr *e = i->command ? i->command->first->next : NULL;
    for (; e; e = e->next) {
        int q = eval_argument(r, dot, e, 'v', ret);
        if (q < 0 || any_is_true(*ret) == stops_at)
            return q;
    }
    if (i->piped)
        *ret = *i->piped;
    return 0;
}

static int wrap_error(struct run *r, const struct invocation *i, const struct call *c, int q)
{
    if (q >= 0)
        return 0;
    if (q == -ENOMEM)
        return err_set(r->err, q, "template: out of memory");
    struct err inner = *r->err;
    redact_error(r, c->args, c->n, &inner);
    return run_fail(r, i->at, "error calling %s: %s", i->function->name, inner.text);
}

static int run_function(struct run *r, const struct invocation *i, const struct any *args, size_t n,
                        struct any *ret)
{
    struct call c = {r->arena, i->function->name, args, n, r};
    *ret = any_nil();
    *r->err->text = '\0';
    return wrap_error(r, i, &c, i->function->run(&c, ret));
}

int call_invoke(struct run *r, struct any dot, const struct invocation *i, struct any *ret)
{
    struct parameters p = parse_parameters(i->function);
    size_t written = i->command ? i->command->n_args : 0, n = 0, own = i->receiver != NULL;
    size_t total = written + (i->piped != NULL);
    int q = check_count(r, i, &p, total);
    q = q < 0 ? q : run_step(r, i->at);
    if (q < 0)
        return q;
    if (!i->function->run)
        return invoke_logic(r, dot, i, ret);
    struct any *args = run_push(r, total + own);
    if (!args)
        return err_set(r->err, -ENOMEM, "template: out of memory");
    if (own)
        args[0] = *i->receiver;
    const struct expr *e = written ? i->command->first->next : NULL;
    for (; q == 0 && e; e = e->next, n++)
        q = eval_argument(r, dot, e, parameter_type(&p, n), &args[own + n]);
    if (q == 0 && i->piped) {
        args[own + n] = *i->piped;
        q = check_type(r, i->at, parameter_type(&p, n), &args[own + n]);
    }
    if (q == 0)
        q = run_function(r, i, args, total + own, ret);
    run_pop(r, total + own);
    return q;
}

int call_function(const struct call *c, const char *name, const struct any *args, size_t n,
                  struct any *ret)
{
    struct invocation i = {.function = c->run->t->function_named(str_of(name))};
    struct run *r = c->run;
    if (!i.function || !i.function->run)
        return call_fail(c, "function \"%s\" not defined", name);
    struct parameters p = parse_parameters(i.function);
    struct any *checked = run_push(r, n);
    int q = checked ? check_count(r, &i, &p, n) : -ENOMEM;
    for (size_t k = 0; q == 0 && k < n; k++) {
        checked[k] = args[k];
        q = check_type(r, i.at, parameter_type(&p, k), &checked[k]);
    }
    if (q == 0)
        q = run_function(r, &i, checked, n, ret);
    if (checked)
        run_pop(r, n);
    return q;
}
