// SPDX-License-Identifier: Apache-2.0
/* Evaluates a filter on an object. filter_check() uses the same code on an empty object and visits
 * every branch, only to find type errors. */
#include <errno.h>
#include <stdio.h>

#include "filter/internal.h"

/* A variable that `any` or `all` binds. */
struct local {
    const struct local *outer;
    const char *name;
    struct datum datum;
};

struct walk {
    const struct datum *root;
    bool check;
    struct err *err; /* Used only by filter_check(). */
    struct budget *budget;
};

static int eval(const struct walk *w, const struct expr *e, const struct local *locals);

/* ---- selectors ---- */

static int selector_error(const struct walk *w, const struct strs *path, size_t i)
{
    char where[256] = "";
    size_t n = 0;
    for (size_t k = 0; k < path->n && n < sizeof(where); k++)
        n += (size_t)snprintf(where + n, sizeof(where) - n, "/%s", path->items[k]);
    return err_wrap(w->err, -EINVAL, "error finding value in datum: %s at part %zu", where, i);
}

static int resolve_selector(const struct walk *w, const struct strs *path,
                            const struct local *locals, struct datum *ret)
{
    struct datum t = *w->root;
    size_t i = 0;
    for (const struct local *l = locals; l; l = l->outer)
        if (streq(l->name, path->items[0])) {
            t = l->datum;
            i = 1;
            break;
        }
    for (; i < path->n; i++) {
        bool many = t.type == DATUM_LIST || t.type == DATUM_MAP;
        struct datum sample = w->check && many ? datum_sample(&t) : (struct datum){0};
        if (datum_lookup(&t, path->items[i], &t, w->err) < 0) {
            if (w->check)
                return selector_error(w, path, i);
            /* The type is dynamic, so filter_check() could not reject this. */
            t = (struct datum){0};
        }
        if (w->check && many)
            t = sample;
    }
    *ret = t;
    return 0;
}

/* ---- one comparison: 1, 0, or -EINVAL when these two cannot be compared ---- */

/* Charges a pass over the text. eval_match() notices if that exhausts the budget. */
static struct str read_text(const struct walk *w, const struct datum *t, struct uuid_text *scratch)
{
    struct str text = datum_text(t, scratch);
    return budget_scan(w->budget, text.n) ? text : str_of("");
}

static int equals(const struct walk *w, const struct datum *t, struct str z)
{
    struct uuid_text scratch;
    uint64_t u;
    int64_t i;
    double d;
    bool b;
    switch (t->type) {
    case DATUM_BOOL:
        return parse_bool(z, &b) < 0 ? -EINVAL : b == t->b;
    case DATUM_INT:
        return parse_i64(z, &i) < 0 ? -EINVAL : i == t->i;
    case DATUM_UINT:
        return parse_u64(z, &u) < 0 ? -EINVAL : u == t->u;
    case DATUM_NUM:
        return parse_double(z, &d) < 0 ? -EINVAL : d == t->d;
    case DATUM_TEXT:
        return str_eq(read_text(w, t, &scratch), z);
    default:
        return -EINVAL;
    }
}

/* memmem() is many times slower on repetitive text than on other text, and cannot be charged for
 * that. This search charges a step for each block that it compares. */
static bool has_substring(struct budget *b, struct str s, struct str part)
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

static int contains(const struct walk *w, const struct datum *t, const char *value)
{
    struct uuid_text scratch;
    struct datum key, item;
    struct str wanted = str_of(value);
    if (t->type == DATUM_TEXT)
        return has_substring(w->budget, read_text(w, t, &scratch), wanted);
    if (t->type != DATUM_LIST && t->type != DATUM_MAP)
        return -EINVAL;
    if (w->check && t->type == DATUM_LIST) {
        item = datum_sample(t);
        return item.type == DATUM_NONE ? 0 : equals(w, &item, wanted);
    }
    size_t steps_per_item = 1 + wanted.n / BUDGET_STEP_BYTES;
    for (size_t i = 0; i < datum_count(t) && budget_step(w->budget, steps_per_item); i++) {
        item = datum_at(t, i, &key);
        if (equals(w, t->type == DATUM_MAP ? &key : &item, wanted) > 0)
            return 1;
    }
    return 0;
}

static int is_empty(const struct walk *w, const struct datum *t)
{
    struct uuid_text scratch;
    if (t->type == DATUM_TEXT)
        return read_text(w, t, &scratch).n == 0;
    return t->type == DATUM_LIST || t->type == DATUM_MAP ? datum_count(t) == 0 : -EINVAL;
}

static bool is_nil(const struct datum *t)
{
    if (t->type == DATUM_LIST || t->type == DATUM_MAP)
        return datum_count(t) == 0;
    return t->type == DATUM_OBJECT && !t->p;
}

static int apply_operator(const struct walk *w, const struct expr *e, const struct datum *t)
{
    struct uuid_text scratch;
    if (t->type == DATUM_NONE)
        return e->op == OP_EMPTY || e->op == OP_NIL;
    switch (e->op) {
    case OP_EQUAL:
        return equals(w, t, str_of(e->value));
    case OP_CONTAINS:
        return contains(w, t, e->value);
    case OP_MATCHES:
        return t->type == DATUM_TEXT
                   ? regexp_matches(e->re, datum_text(t, &scratch), w->budget, UINT64_MAX)
                   : -EINVAL;
    case OP_EMPTY:
        return is_empty(w, t);
    case OP_NIL:
        return is_nil(t);
    }
    return -EINVAL;
}

static int type_error(const struct walk *w, const struct expr *e, enum datum_type type)
{
    static const char *const types[] = {
        [DATUM_NONE] = "nothing",   [DATUM_BOOL] = "true or false", [DATUM_INT] = "a number",
        [DATUM_UINT] = "a number",  [DATUM_NUM] = "a number",       [DATUM_TEXT] = "a text",
        [DATUM_LIST] = "a list",    [DATUM_MAP] = "a map",          [DATUM_OBJECT] = "an object",
        [DATUM_OTHER] = "not text",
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

static int eval_match(const struct walk *w, const struct expr *e, const struct local *locals)
{
    struct datum t;
    if (resolve_selector(w, &e->path, locals, &t) < 0)
        return -EINVAL;
    int r = apply_operator(w, e, &t);
    if (w->budget->state != BUDGET_OK)
        return -E2BIG;
    if (r < 0 && w->check)
        return type_error(w, e, t.type);
    return (r > 0) != e->negated;
}

/* ---- any and all ---- */

static int eval_item(const struct walk *w, const struct expr *e, const struct local *locals,
                     bool is_map, const struct datum *key, const struct datum *item)
{
    struct local one = {locals, e->one, is_map ? *key : *item};
    struct local k = {&one, e->key, *key}, i = {&k, e->item, *item};
    return eval(w, e->first, &i);
}

static int eval_collection(const struct walk *w, const struct expr *e, const struct local *locals)
{
    struct datum t, key, item;
    if (resolve_selector(w, &e->path, locals, &t) < 0)
        return -EINVAL;
    bool is_map = t.type == DATUM_MAP, all = e->kind == EXPR_ALL;
    if (w->check && t.type != DATUM_NONE && t.type != DATUM_LIST && !is_map)
        return err_set(w->err, -EINVAL, "%s is not a list or a map", e->path.items[e->path.n - 1]);
    if (w->check) {
        item = t.type == DATUM_NONE ? t : datum_sample(&t);
        key = is_map ? (struct datum){.type = DATUM_TEXT, .s = str_of("")}
                     : (struct datum){.type = DATUM_INT};
        return eval_item(w, e, locals, is_map, &key, &item);
    }
    size_t n = t.type == DATUM_LIST || is_map ? datum_count(&t) : 0;
    for (size_t i = 0; i < n; i++) {
        item = datum_at(&t, i, &key);
        int r = eval_item(w, e, locals, is_map, &key, &item);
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
        return eval_match(w, e, locals);
    case EXPR_ANY:
    case EXPR_ALL:
        return eval_collection(w, e, locals);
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
    struct datum root = datum_object(s, NULL);
    struct err local_err;
    int r = eval(&(struct walk){&root, true, err ? err : &local_err, f->budget}, f->root, NULL);
    return r == -E2BIG ? budget_error(f->budget, err, -EINVAL) : MIN(r, 0);
}

int filter_matches(const struct filter *f, const struct schema *s, const void *obj)
{
    struct datum root = datum_object(s, obj);
    f->budget->max.steps += FILTER_STEPS_PER_OBJECT;
    return eval(&(struct walk){&root, false, NULL, f->budget}, f->root, NULL);
}
