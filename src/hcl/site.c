// SPDX-License-Identifier: Apache-2.0
/* The evaluation's budget, and conversions. */
#include <stdio.h>

#include "hcl/eval.h"

/* The message is written each time: the first one may have been inside of a try(), which keeps
 * none. */
int site_exhausted(const struct site *s)
{
    struct err why;
    if (s->c->exhausted == -ENOMEM)
        return err_set(s->err, -ENOMEM, "out of memory");
    budget_error(&s->c->budget, &why, -EINVAL);
    return s->c->exhausted = site_fail(s, "%s", why.text);
}

int site_work(const struct site *s, size_t n)
{
    return s->c->exhausted || !budget_step(&s->c->budget, n) ? site_exhausted(s) : 0;
}

size_t scalar_steps(struct val v)
{
    enum { FRACTION_STEPS = 32 }; /* The shortest digits are found by trial. */
    return v.type == VAL_STR ? v.s.n / BUDGET_STEP_BYTES : v.type == VAL_NUM ? FRACTION_STEPS : 0;
}

int hcl_charge(struct hcl_ctx *c, struct hcl_range range, size_t steps, struct err *err)
{
    struct site s = {c, range, err};
    return budget_fits(&c->budget, 0) ? site_work(&s, steps) : site_exhausted(&s);
}

void *site_alloc(const struct site *s, size_t n, size_t size)
{
    struct hcl_ctx *c = s->c;
    size_t bytes;
    if (__builtin_mul_overflow(n, size, &bytes))
        bytes = SIZE_MAX;
    if (c->exhausted || !budget_fits(&c->budget, bytes)) {
        site_exhausted(s);
        return NULL;
    }
    void *p = arena_alloc(c->a, bytes);
    if (!p)
        c->exhausted = err_set(s->err, -ENOMEM, "out of memory");
    return p;
}

int site_oom(const struct site *s)
{
    return s->c->exhausted ? s->c->exhausted : err_set(s->err, -ENOMEM, "out of memory");
}

int site_str(const struct site *s, struct str text, struct val *ret)
{
    if (text.n > HCL_STRING_MAX)
        return site_fail(s, "this makes a text of more than %u MiB", HCL_STRING_MAX >> 20);
    int r = site_work(s, 1 + text.n / 64);
    if (r < 0)
        return r;
    char *p = site_alloc(s, text.n + 1, 1);
    if (!p)
        return site_oom(s);
    if (text.n)
        memcpy(p, text.p, text.n);
    *ret = val_str(str_n(p, text.n));
    return 0;
}

int site_buf(const struct site *s, const struct buf *b, struct val *ret)
{
    if (b->failed)
        return err_set(s->err, -ENOMEM, "out of memory");
    return site_str(s, buf_str(b), ret);
}

int site_grown(const struct site *s, const struct buf *b)
{
    if (b->n > HCL_STRING_MAX)
        return site_fail(s, "this makes a text of more than %u MiB", HCL_STRING_MAX >> 20);
    return 0;
}

int site_list(const struct site *s, const struct val *items, size_t n, struct val *ret)
{
    int r = site_work(s, n + 1);
    if (r < 0)
        return r;
    if (n > HCL_VALUE_MAX)
        return site_fail(s, "this makes a list of more than %u elements", HCL_VALUE_MAX);
    struct val v = {.type = VAL_LIST};
    v.list.n = n;
    v.list.items = site_alloc(s, n, sizeof(*items));
    if (!v.list.items)
        return site_oom(s);
    if (n)
        memcpy(v.list.items, items, n * sizeof(*items));
    *ret = v;
    return 0;
}

int site_map(const struct site *s, const struct val_entry *entries, size_t n, struct val *ret)
{
    size_t key_bytes = 0;
    for (size_t i = 0; i < n; i++)
        key_bytes += entries[i].key.n;
    int r = site_work(s, 4 * n + 1 + key_bytes / BUDGET_STEP_BYTES);
    if (r < 0)
        return r;
    if (n > HCL_VALUE_MAX)
        return site_fail(s, "this makes a map of more than %u elements", HCL_VALUE_MAX);
    struct val_entry *e = site_alloc(s, n, sizeof(*e));
    if (!e)
        return site_oom(s);
    if (n)
        memcpy(e, entries, n * sizeof(*e));
    *ret = val_map_of(e, n);
    return 0;
}

struct weight {
    size_t nodes, text_bytes;
};

static int weigh(const struct site *s, struct val v, unsigned depth, struct weight *w)
{
    int r = site_work(s, 1 + (v.type == VAL_NUM ? scalar_steps(v) : 0));
    if (r < 0)
        return r;
    if (depth > HCL_DEPTH_MAX)
        return site_fail(s, "this value is nested more than %u levels deep", HCL_DEPTH_MAX);
    if (++w->nodes > HCL_VALUE_MAX)
        return site_fail(s, "this value has more than %u elements", HCL_VALUE_MAX);
    w->text_bytes += v.type == VAL_STR ? v.s.n : 0;
    for (size_t i = 0; v.type == VAL_LIST && i < v.list.n && r == 0; i++)
        r = weigh(s, v.list.items[i], depth + 1, w);
    for (size_t i = 0; v.type == VAL_MAP && i < v.map.n && r == 0; i++) {
        w->text_bytes += v.map.entries[i].key.n;
        r = weigh(s, v.map.entries[i].value, depth + 1, w);
    }
    return r;
}

int site_weigh(const struct site *s, struct val v)
{
    return weigh(s, v, 1, &(struct weight){0});
}

int site_weigh_result(const struct site *s, struct val v)
{
    struct weight w = {0};
    int r = weigh(s, v, 1, &w);
    return r == 0 && !budget_hold(&s->c->budget, w.text_bytes) ? site_exhausted(s) : r;
}

static int equal(const struct site *s, struct val a, struct val b, unsigned depth, bool *ret)
{
    int r = site_work(s, 1 + (a.type == VAL_STR ? a.s.n / 64 : 0));
    if (r < 0)
        return r;
    if (depth > WALK_DEPTH_MAX)
        return site_fail(s, "this value is nested too deep to be compared");
    *ret = false;
    if (a.type == VAL_LIST && b.type == VAL_LIST) {
        *ret = a.list.n == b.list.n;
        for (size_t i = 0; *ret && i < a.list.n && r == 0; i++)
            r = equal(s, a.list.items[i], b.list.items[i], depth + 1, ret);
    } else if (a.type == VAL_MAP && b.type == VAL_MAP) {
        *ret = a.map.n == b.map.n;
        for (size_t i = 0; *ret && i < a.map.n && r == 0; i++) {
            *ret = str_eq(a.map.entries[i].key, b.map.entries[i].key);
            r = site_work(s, a.map.entries[i].key.n / 64);
            if (r == 0 && *ret)
                r = equal(s, a.map.entries[i].value, b.map.entries[i].value, depth + 1, ret);
        }
    } else {
        *ret = val_eq(a, b);
    }
    return r;
}

int site_equal(const struct site *s, struct val a, struct val b, bool *ret)
{
    return equal(s, a, b, 1, ret);
}

static int type_error(const struct site *s, struct val v, const char *what, const char *wanted)
{
    if (v.type == VAL_NULL)
        return site_fail(s, "%s must be a %s, but it is null", what, wanted);
    if (v.type == VAL_STR)
        return site_fail(s, "%s must be a %s, not the text \"%.*s\"", what, wanted,
                         (int)MIN(v.s.n, 64u), v.s.p);
    return site_fail(s, "%s must be a %s, not a %s", what, wanted, val_type_name(v));
}

int site_text(const struct site *s, struct val v, const char *what, struct str *ret)
{
    int r = site_work(s, scalar_steps(v));
    if (r < 0)
        return r;
    if (v.type == VAL_STR) {
        *ret = v.s;
        return 0;
    }
    if (v.type == VAL_BOOL) {
        *ret = str_of(v.b ? "true" : "false");
        return 0;
    }
    if (!val_is_number(v))
        return type_error(s, v, what, "string");
    cleanup_buf struct buf b = {0};
    struct val text;
    number_add(&b, v);
    r = site_buf(s, &b, &text);
    if (r == 0)
        *ret = text.s;
    return r;
}

int site_number(const struct site *s, struct val v, const char *what, struct val *ret)
{
    if (val_is_number(v)) {
        *ret = v;
        return 0;
    }
    if (v.type == VAL_STR && number_parse(s->c->a, v.s, ret))
        return 0;
    return type_error(s, v, what, "number");
}

bool text_to_bool(struct str s, bool *ret)
{
    bool yes = str_eqz(s, "true") || str_eqz(s, "1"), no = str_eqz(s, "false") || str_eqz(s, "0");
    if (yes || no)
        *ret = yes;
    return yes || no;
}

int site_bool(const struct site *s, struct val v, const char *what, bool *ret)
{
    if (v.type == VAL_BOOL) {
        *ret = v.b;
        return 0;
    }
    if (v.type == VAL_STR && text_to_bool(v.s, ret))
        return 0;
    return type_error(s, v, what, "bool");
}

const char *site_suggest(char *buf, size_t n, struct str word, const char *const *names,
                         size_t n_names)
{
    const char *best = nearest_name(word, names, n_names);
    buf[0] = '\0';
    if (best)
        snprintf(buf, n, "; did you mean \"%.64s\"?", best);
    return buf;
}
