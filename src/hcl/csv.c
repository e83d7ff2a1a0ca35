// SPDX-License-Identifier: Apache-2.0
/* Implements csvdecode() (RFC 4180). Lines may also end with a bare LF, and empty lines are
 * skipped. */
#include "hcl/fn.h"

struct csv {
    const struct call *c;
    const char *p, *end;
    size_t line;
};

typedef VEC(struct val) cells;

static int csv_error(const struct csv *v, const char *why)
{
    return fn_fail(v->c, 0, "line %zu: %s", v->line, why);
}

static bool at_break(const struct csv *v)
{
    return v->p == v->end || *v->p == '\n' ||
           (*v->p == '\r' && (v->p + 1 == v->end || v->p[1] == '\n'));
}

static void skip_break(struct csv *v)
{
    v->p += v->p < v->end && *v->p == '\r';
    v->p += v->p < v->end && *v->p == '\n';
    v->line++;
}

static int read_quoted(struct csv *v, struct buf *b)
{
    size_t breaks = 0;
    for (v->p++; v->p < v->end; v->p++) {
        if (*v->p != '"') {
            breaks += *v->p == '\n';
            if (*v->p != '\r' || v->p + 1 == v->end || v->p[1] != '\n')
                buf_addc(b, *v->p);
        } else if (v->p + 1 < v->end && v->p[1] == '"') {
            buf_addc(b, *v->p++);
        } else {
            v->p++;
            if (!at_break(v) && *v->p != ',')
                return csv_error(v, "a quotation mark inside of a quoted field is written twice");
            v->line += breaks;
            return 0;
        }
    }
    return csv_error(v, "a quoted field is not closed");
}

static int read_cell(struct csv *v, struct val *ret)
{
    cleanup_buf struct buf b = {0};
    int r = 0;
    if (v->p < v->end && *v->p == '"')
        r = read_quoted(v, &b);
    for (; r == 0 && !at_break(v) && *v->p != ','; v->p++) {
        if (*v->p == '"')
            return csv_error(v, "a field with a quotation mark must be quoted");
        buf_addc(&b, *v->p);
    }
    return r < 0 ? r : site_buf(&v->c->s, &b, ret);
}

static int read_row(struct csv *v, cells *ret)
{
    ret->n = 0;
    for (bool more = true; more;) {
        struct val cell;
        int r = fn_work(v->c, 1);
        if (r == 0)
            r = read_cell(v, &cell);
        if (r < 0)
            return r;
        if (vec_push(ret, cell) < 0)
            return site_oom(&v->c->s);
        more = v->p < v->end && *v->p == ',';
        v->p += more;
    }
    return 0;
}

static int check_head(const struct csv *v, const cells *head)
{
    cleanup_map struct map seen = {0};
    for (size_t i = 0; i < head->n; i++) {
        struct str name = head->items[i].s;
        if (map_get(&seen, name))
            return fn_fail(v->c, 0, "two columns are called \"%.*s\"", STR_ARG(name));
        if (map_put(&seen, name, &head->items[i], NULL) < 0)
            return site_oom(&v->c->s);
    }
    return 0;
}

static int row_value(const struct csv *v, const cells *head, const cells *row, struct val *ret)
{
    struct val_entry *e = site_alloc(&v->c->s, head->n, sizeof(*e));
    for (size_t i = 0; e && i < head->n; i++)
        e[i] = (struct val_entry){head->items[i].s, row->items[i]};
    return e ? site_map(&v->c->s, e, head->n, ret) : site_oom(&v->c->s);
}

static int read_rows(struct csv *v, cells *head, cells *row, cells *all)
{
    int r = 0;
    for (bool first = true; r == 0 && v->p < v->end;) {
        struct val one;
        if (at_break(v)) {
            skip_break(v);
            continue;
        }
        size_t line = v->line;
        if ((r = read_row(v, first ? head : row)) < 0)
            break;
        if (first)
            r = check_head(v, head);
        else if (row->n != head->n)
            r = fn_fail(v->c, 0, "line %zu has %zu fields, the first has %zu", line, row->n,
                        head->n);
        else if ((r = row_value(v, head, row, &one)) == 0 && vec_push(all, one) < 0)
            r = site_oom(&v->c->s);
        first = false;
    }
    return r == 0 && head->n == 0 ? fn_fail(v->c, 0, "there is no line with the columns' names")
                                  : r;
}

int fn_csvdecode(const struct call *c, struct val *ret)
{
    struct str s;
    cells head = {0}, row = {0}, all = {0};
    int r = fn_text(c, 0, &s);
    if (r < 0)
        return r;
    struct csv v = {c, s.p, s.p + s.n, 1};
    r = read_rows(&v, &head, &row, &all);
    if (r == 0)
        r = site_list(&c->s, all.items, all.n, ret);
    vec_free(&head);
    vec_free(&row);
    vec_free(&all);
    return r;
}
