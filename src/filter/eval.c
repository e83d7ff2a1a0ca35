// SPDX-License-Identifier: Apache-2.0
/* Evaluates a filter on an object. filter_check() uses the same code on an empty object and visits
 * every branch, only to find type errors. */
#include <errno.h>
#include <stdio.h>

#include "filter/parts.h"

/* A variable that `any` or `all` binds. */
struct local {
    const struct local *outer;
    const char *name;
    struct thing thing;
};

struct walk {
    const struct thing *root;
    bool check;
    struct err *err; /* Used only by filter_check(). */
    struct budget *budget;
};

static int eval(const struct walk *w, const struct expr *e, const struct local *locals);

/* ---- selectors ---- */

static int in_selector(const struct walk *w, const struct strs *path, size_t i)
{
    char where[256] = "";
    size_t n = 0;
    for (size_t k = 0; k < path->n && n < sizeof(where); k++)
        n += (size_t)snprintf(where + n, sizeof(where) - n, "/%s", path->items[k]);
    return err_wrap(w->err, -EINVAL, "error finding value in datum: %s at part %zu", where, i);
}

static int find(const struct walk *w, const struct strs *path, const struct local *locals,
                struct thing *ret)
{
    struct thing t = *w->root;
    size_t i = 0;
    for (const struct local *l = locals; l; l = l->outer)
        if (streq(l->name, path->items[0])) {
            t = l->thing;
            i = 1;
            break;
        }
    for (; i < path->n; i++) {
        bool many = t.type == THING_LIST || t.type == THING_MAP;
        struct thing sample = w->check && many ? thing_sample(&t) : (struct thing){0};
        if (thing_part(&t, path->items[i], &t, w->err) < 0) {
            if (w->check)
                return in_selector(w, path, i);
            /* The type is dynamic, so filter_check() could not reject this. */
            t = (struct thing){0};
        }
        if (w->check && many)
            t = sample;
    }
    *ret = t;
    return 0;
}

/* ---- one comparison: 1, 0, or -EINVAL when these two cannot be compared ---- */

/* Charges a pass over the text. eval_match() notices if that exhausts the budget. */
static struct str read_text(const struct walk *w, const struct thing *t, struct uuid_text *scratch)
{
    struct str text = thing_text(t, scratch);
    return budget_scan(w->budget, text.n) ? text : str_of("");
}

static int equals(const struct walk *w, const struct thing *t, struct str z)
{
    struct uuid_text scratch;
    uint64_t u;
    int64_t i;
    double d;
    bool b;
    switch (t->type) {
    case THING_BOOL:
        return parse_bool(z, &b) < 0 ? -EINVAL : b == t->b;
    case THING_INT:
        return parse_i64(z, &i) < 0 ? -EINVAL : i == t->i;
    case THING_UINT:
        return parse_u64(z, &u) < 0 ? -EINVAL : u == t->u;
    case THING_NUM:
        return parse_double(z, &d) < 0 ? -EINVAL : d == t->d;
    case THING_TEXT:
        return str_eq(read_text(w, t, &scratch), z);
    default:
        return -EINVAL;
    }
}

/* memmem() is many times slower on repetitive text than on other text, and cannot be charged for
 * that. This search charges a step for each block that it compares. */
static bool has_part(struct budget *b, struct str s, struct str part)
{
    if (part.n == 0 || part.n > s.n)
        return part.n == 0;
    const char *const end = s.p + (s.n - part.n) + 1;
    for (const char *p = s.p; (p = memchr(p, *part.p, (size_t)(end - p))); p++) {
        for (size_t at = 0;; at += BUDGET_STEP_BYTES) {
            if (at >= part.n)
                return true;
            if (!budget_step(b, 1))
                return false;
            if (memcmp(p + at, part.p + at, MIN(part.n - at, (size_t)BUDGET_STEP_BYTES)) != 0)
                break;
        }
    }
    return false;
}

static int contains(const struct walk *w, const struct thing *t, const char *value)
{
    struct uuid_text scratch;
    struct thing key, item;
    struct str wanted = str_of(value);
    if (t->type == THING_TEXT)
        return has_part(w->budget, read_text(w, t, &scratch), wanted);
    if (t->type != THING_LIST && t->type != THING_MAP)
        return -EINVAL;
    if (w->check && t->type == THING_LIST) {
        item = thing_sample(t);
        return item.type == THING_NONE ? 0 : equals(w, &item, wanted);
    }
    size_t steps_per_item = 1 + wanted.n / BUDGET_STEP_BYTES;
    for (size_t i = 0; i < thing_count(t) && budget_step(w->budget, steps_per_item); i++) {
        item = thing_at(t, i, &key);
        if (equals(w, t->type == THING_MAP ? &key : &item, wanted) > 0)
            return 1;
    }
    return 0;
}

static int is_empty(const struct walk *w, const struct thing *t)
{
    struct uuid_text scratch;
    if (t->type == THING_TEXT)
        return read_text(w, t, &scratch).n == 0;
    return t->type == THING_LIST || t->type == THING_MAP ? thing_count(t) == 0 : -EINVAL;
}

static bool is_nil(const struct thing *t)
{
    if (t->type == THING_LIST || t->type == THING_MAP)
        return thing_count(t) == 0;
    return t->type == THING_OBJECT && !t->p;
}

static int compare(const struct walk *w, const struct expr *e, const struct thing *t)
{
    struct uuid_text scratch;
    if (t->type == THING_NONE)
        return e->op == OP_EMPTY || e->op == OP_NIL;
    switch (e->op) {
    case OP_EQUAL:
        return equals(w, t, str_of(e->value));
    case OP_CONTAINS:
        return contains(w, t, e->value);
    case OP_MATCHES:
        return t->type == THING_TEXT
                   ? regexp_matches(e->re, thing_text(t, &scratch), w->budget, UINT64_MAX)
                   : -EINVAL;
    case OP_EMPTY:
        return is_empty(w, t);
    case OP_NIL:
        return is_nil(t);
    }
    return -EINVAL;
}

static int unfit(const struct walk *w, const struct expr *e, enum thing_type type)
{
    static const char *const types[] = {
        [THING_NONE] = "nothing",   [THING_BOOL] = "true or false", [THING_INT] = "a number",
        [THING_UINT] = "a number",  [THING_NUM] = "a number",       [THING_TEXT] = "a text",
        [THING_LIST] = "a list",    [THING_MAP] = "a map",          [THING_OBJECT] = "an object",
        [THING_OTHER] = "not text",
    };
    static const char *const ops[] = {
        [OP_EQUAL] = "compared with ",
        [OP_CONTAINS] = "asked whether it contains ",
        [OP_MATCHES] = "matched with ",
        [OP_EMPTY] = "empty",
        [OP_NIL] = "nil",
    };
    const char *quote = e->value ? "\"" : "";
    return err_set(w->err, -EINVAL, "%s is %s: it cannot be %s%s%s%s", e->path.items[e->path.n - 1],
                   types[type], ops[e->op], quote, nonull(e->value), quote);
}

static int match(const struct walk *w, const struct expr *e, const struct local *locals)
{
    struct thing t;
    if (find(w, &e->path, locals, &t) < 0)
        return -EINVAL;
    int r = compare(w, e, &t);
    if (w->budget->state != BUDGET_OK)
        return -E2BIG;
    if (r < 0 && w->check)
        return unfit(w, e, t.type);
    return (r > 0) != e->negated;
}

/* ---- any and all ---- */

static int one_item(const struct walk *w, const struct expr *e, const struct local *locals,
                    bool is_map, const struct thing *key, const struct thing *item)
{
    struct local one = {locals, e->one, is_map ? *key : *item};
    struct local k = {&one, e->key, *key}, i = {&k, e->item, *item};
    return eval(w, e->first, &i);
}

static int each(const struct walk *w, const struct expr *e, const struct local *locals)
{
    struct thing t, key, item;
    if (find(w, &e->path, locals, &t) < 0)
        return -EINVAL;
    bool is_map = t.type == THING_MAP, all = e->kind == EXPR_ALL;
    if (w->check && t.type != THING_NONE && t.type != THING_LIST && !is_map)
        return err_set(w->err, -EINVAL, "%s is not a list or a map", e->path.items[e->path.n - 1]);
    if (w->check) {
        item = t.type == THING_NONE ? t : thing_sample(&t);
        key = is_map ? (struct thing){.type = THING_TEXT, .s = str_of("")}
                     : (struct thing){.type = THING_INT};
        return one_item(w, e, locals, is_map, &key, &item);
    }
    size_t n = t.type == THING_LIST || is_map ? thing_count(&t) : 0;
    for (size_t i = 0; i < n; i++) {
        item = thing_at(&t, i, &key);
        int r = one_item(w, e, locals, is_map, &key, &item);
        if (r != all)
            return r;
    }
    return all;
}

static int eval(const struct walk *w, const struct expr *e, const struct local *locals)
{
    int r;
    if (!budget_step(w->budget, 1 + e->steps))
        return -E2BIG;
    switch (e->kind) {
    case EXPR_MATCH:
        return match(w, e, locals);
    case EXPR_ANY:
    case EXPR_ALL:
        return each(w, e, locals);
    case EXPR_NOT:
        r = eval(w, e->first, locals);
        return r < 0 ? r : !r;
    default:
        break;
    }
    for (const struct expr *part = e->first; part; part = part->next) {
        r = eval(w, part, locals);
        if (r < 0 || (!w->check && r == (e->kind == EXPR_OR)))
            return r;
    }
    return e->kind == EXPR_AND;
}

int filter_check(const struct filter *f, const struct schema *s, struct err *err)
{
    struct thing root = thing_object(s, NULL);
    struct err local_err;
    int r = eval(&(struct walk){&root, true, err ? err : &local_err, f->budget}, f->root, NULL);
    return r == -E2BIG ? budget_error(f->budget, err, -EINVAL) : MIN(r, 0);
}

int filter_matches(const struct filter *f, const struct schema *s, const void *obj)
{
    struct thing root = thing_object(s, obj);
    f->budget->max.steps += FILTER_STEPS_PER_OBJECT;
    return eval(&(struct walk){&root, false, NULL, f->budget}, f->root, NULL);
}
