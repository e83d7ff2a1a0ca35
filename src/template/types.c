// SPDX-License-Identifier: Apache-2.0
/* Checks arguments against parameter types by Go's rules. A numeric literal is converted to the
 * parameter's type; any other value must already have it. */
#include <errno.h>

#include "template/run.h"

const struct any_type any_type_interface = {.name = "interface {}", .kind = ANY_NIL};

static const struct any_type *type_of(char letter)
{
    static const struct any_type *const types[128] = {
        ['s'] = &any_type_string,  ['b'] = &any_type_bool,     ['i'] = &any_type_int,
        ['l'] = &any_type_int64,   ['u'] = &any_type_uint64,   ['f'] = &any_type_float64,
        ['t'] = &any_type_time,    ['d'] = &any_type_duration, ['L'] = &any_type_list,
        ['S'] = &any_type_strings, ['M'] = &any_type_map,
    };
    return types[letter & 127];
}

static int nil_as(struct run *r, struct source_span at, const struct any_type *type, struct any *v)
{
    bool interface = v->type != NULL;
    if (type->kind == ANY_LIST) {
        *v = any_list_of(type, NULL, 0);
        return 0;
    }
    if (type->kind == ANY_MAP) {
        *v = any_map_new(r->arena, type);
        return v->type ? 0 : -ENOMEM;
    }
    if (interface)
        return run_fail(r, at, "wrong type for value; expected %s; got %s", type->name,
                        v->type->name);
    return run_fail(r, at, "invalid value; expected %s", type->name);
}

/* Converts an int for `-t` templates, because JSON does not preserve a number's type. */
static bool convert_number(const struct any_type *type, struct any *v)
{
    if (v->type != &any_type_int || type->kind < ANY_INT || type->kind > ANY_FLOAT64)
        return false;
    if (type->kind == ANY_FLOAT64)
        v->d = (double)v->i;
    v->type = type;
    return true;
}

/* A named list type is assignable to its underlying type, and all time types are
 * interchangeable. */
static bool convert_underlying(const struct any_type *type, struct any *v)
{
    if (type->kind == ANY_TIME && any_kind(*v) == ANY_TIME)
        return true;
    if (type->kind != ANY_LIST || any_kind(*v) != ANY_LIST || v->type->elem != type->elem)
        return false;
    v->type = type;
    return true;
}

int check_type(struct run *r, struct source_span at, char letter, struct any *v)
{
    const struct any_type *type = type_of(letter);
    if (!type) {
        if (v->type == &any_type_interface)
            *v = any_nil();
        return 0;
    }
    if (v->type == type || convert_underlying(type, v) || (!r->inputs && convert_number(type, v)))
        return 0;
    if (any_kind(*v) == ANY_NIL)
        return nil_as(r, at, type, v);
    return run_fail(r, at, "wrong type for value; expected %s; got %s", type->name, v->type->name);
}

/* ---- literals ---- */

static int literal_type_error(struct run *r, const struct expr *e, const char *what)
{
    return run_fail(r, e->at, "expected %s; found " STR_FMT, what, (int)MIN(e->at.n, (size_t)40),
                    e->at.p);
}

static int number_as(struct run *r, const struct expr *e, const struct any_type *type,
                     struct any *ret)
{
    const struct number *n = e->number;
    *ret = (struct any){.type = type};
    switch (type->kind) {
    case ANY_INT:
    case ANY_INT64:
        ret->i = n->i;
        return n->is_int ? 0 : literal_type_error(r, e, "integer");
    case ANY_UINT64:
        ret->u = n->u;
        return n->is_uint ? 0 : literal_type_error(r, e, "unsigned integer");
    case ANY_FLOAT64:
        ret->d = n->d;
        return n->is_float ? 0 : literal_type_error(r, e, "float");
    default:
        return literal_type_error(r, e, type->name);
    }
}

int eval_argument(struct run *r, struct any dot, const struct expr *e, char letter, struct any *ret)
{
    const struct any_type *type = type_of(letter);
    if (e->kind == EXPR_NUMBER && type)
        return number_as(r, e, type, ret);
    if ((e->kind == EXPR_TEXT || e->kind == EXPR_BOOL) && type) {
        *ret = e->value;
        return e->value.type == type ? 0 : literal_type_error(r, e, type->name);
    }
    int q = eval_operand(r, dot, e, ret);
    return q < 0 ? q : check_type(r, e->at, letter, ret);
}
