// SPDX-License-Identifier: Apache-2.0
/* What a call wants of a list: those that its filter means, in order, a page at a time. */
#include <endian.h>
#include <errno.h>
#include <stdlib.h>

#include "filter/filter.h"
#include "server/server_parts.h"

struct pages {
    const struct schema *schema;
    const struct field *id, *ns; /* NULL: not part of the order */
    const struct field *created; /* or changed */
    struct buf token;
    const char *from; /* the token to begin with; NULL: the first one */
    uint64_t from_index;
    const char *from_id;       /* behind the index; NULL: the token as a whole is a text */
    bool reverse, index_alone; /* the index says it all, and is the token */
};

static const char *id_of(const struct pages *p, const void *o, struct uuid_text *scratch)
{
    const void *id = field_ptr(p->id, o);
    if (p->id->type == FT_STR)
        return nonull(*(const char *const *)id);
    *scratch = uuid_text(id);
    return scratch->z;
}

static uint64_t created(const struct pages *p, const void *o)
{
    return *(const uint64_t *)field_ptr(p->created, o);
}

/* "17.<id>", "17", "<namespace>.<id>" or "<id>", as Nomad's tokens are. */
static const char *token_of(struct pages *p, const void *o)
{
    struct uuid_text scratch;
    buf_reset(&p->token);
    if (p->index_alone) {
        buf_printf(&p->token, "%llu", (unsigned long long)created(p, o));
        return p->token.failed ? "" : p->token.p;
    }
    if (p->created)
        buf_printf(&p->token, "%llu.", (unsigned long long)created(p, o));
    else if (p->ns)
        buf_printf(&p->token, "%s.", nonull(*(const char *const *)field_ptr(p->ns, o)));
    buf_addz(&p->token, id_of(p, o, &scratch));
    return p->token.failed ? "" : p->token.p;
}

/* <0: before the token that was asked for. */
static int to_token(struct pages *p, const void *o)
{
    struct uuid_text scratch;
    if (!p->from_id && !p->index_alone)
        return strcmp(token_of(p, o), p->from);
    uint64_t index = created(p, o);
    if (p->index_alone && index == p->from_index)
        return 0;
    return index != p->from_index ? (index < p->from_index ? -1 : 1)
                                  : strcmp(id_of(p, o, &scratch), p->from_id);
}

static void set_start(struct pages *p, const char *token)
{
    const char *dot = strchr(nonull(token), '.');
    p->from = isempty(token) ? NULL : token;
    if (p->index_alone && parse_u64(str_of(nonull(token)), &p->from_index) < 0)
        p->from = NULL;
    if (p->created && dot && parse_u64(str_n(token, (size_t)(dot - token)), &p->from_index) == 0)
        p->from_id = dot + 1;
}

/* What decides about the order, close together: the objects are all over the memory. */
struct rank {
    uint64_t created, id_head; /* id_head: its first bytes; 0 for a text */
    void *o;
};

static struct rank rank_of(const struct pages *p, void *o)
{
    uint64_t head = 0;
    if (p->id->type != FT_STR)
        memcpy(&head, field_ptr(p->id, o), sizeof(head));
    return (struct rank){created(p, o), be64toh(head), o};
}

static int by_creation(const void *pa, const void *pb, void *ctx)
{
    const struct pages *p = ctx;
    const struct rank *a = pa, *b = pb;
    if (a->created != b->created)
        return a->created < b->created ? -1 : 1;
    if (a->id_head != b->id_head)
        return a->id_head < b->id_head ? -1 : 1;
    if (p->id->type != FT_STR)
        return uuid_cmp(field_ptr(p->id, a->o), field_ptr(p->id, b->o));
    struct uuid_text ta, tb;
    return strcmp(id_of(p, a->o, &ta), id_of(p, b->o, &tb));
}

/* By `created` alone, a byte at a time; equal ones keep their order. Returns which of the two
 * arrays has them. */
static struct rank *sort_by_index(struct rank *from, struct rank *to, size_t n)
{
    uint64_t differ = 0;
    for (size_t i = 0; i < n; i++)
        differ |= from[i].created ^ from[0].created;
    for (unsigned shift = 0; shift < 64; shift += 8) {
        size_t next[257] = {0};
        if (!(uint8_t)(differ >> shift))
            continue;
        for (size_t i = 0; i < n; i++)
            next[(uint8_t)(from[i].created >> shift) + 1]++;
        for (size_t k = 1; k < 256; k++)
            next[k] += next[k - 1];
        for (size_t i = 0; i < n; i++)
            to[next[(uint8_t)(from[i].created >> shift)]++] = from[i];
        struct rank *sorted = to;
        to = from;
        from = sorted;
    }
    return from;
}

/* Most lists are read by id, and so are in order once their indexes are. */
static int sort_by_creation(struct pages *p, struct objs *l)
{
    cleanup_free struct rank *room = malloc(2 * l->n * sizeof(*room));
    if (!room)
        return -ENOMEM;
    for (size_t i = 0; i < l->n; i++) {
        objs_fetch_ahead(l, i, p->id->offset, 1);
        objs_fetch_ahead(l, i, p->created->offset, 1);
        room[i] = rank_of(p, l->items[i]);
    }
    struct rank *ranks = sort_by_index(room, room + l->n, l->n);
    size_t sorted = 1;
    while (sorted < l->n && by_creation(&ranks[sorted - 1], &ranks[sorted], p) <= 0)
        sorted++;
    if (sorted < l->n)
        qsort_r(ranks, l->n, sizeof(*ranks), by_creation, p);
    for (size_t i = 0; i < l->n; i++)
        l->items[i] = ranks[i].o;
    return 0;
}

static int put_in_order(struct pages *p, struct objs *l)
{
    if (p->created && l->n > 1 && sort_by_creation(p, l) < 0)
        return -ENOMEM;
    for (size_t i = 0; p->reverse && i < l->n / 2; i++) {
        void *o = l->items[i];
        l->items[i] = l->items[l->n - 1 - i];
        l->items[l->n - 1 - i] = o;
    }
    return 0;
}

/* Keeps the page's; the first one behind it names the next page. */
static const char *cut(const struct rpc_call *call, struct pages *p, const struct filter *f,
                       size_t per_page, struct objs *l)
{
    size_t kept = 0, i = 0;
    const void *more = NULL;
    while (p->from && i < l->n &&
           (p->reverse ? to_token(p, l->items[i]) > 0 : to_token(p, l->items[i]) < 0))
        i++;
    for (; i < l->n && !more; i++) {
        if (!server_may_see(call, p->schema, l->items[i]))
            continue;
        int matches = f ? filter_matches(f, p->schema, l->items[i]) : 1;
        if (matches < 0)
            break;
        if (!matches)
            continue;
        if (per_page && kept == per_page)
            more = l->items[i];
        else
            l->items[kept++] = l->items[i];
    }
    l->n = kept;
    return more ? token_of(p, more) : NULL;
}

static int refuse_costly_filter(struct rpc_call *call, const struct budget *budget)
{
    struct err err;
    budget_error(budget, &err, -E2BIG);
    return read_error(call, 400, "failed to read result page: %s", err.text);
}

static int read_filter(struct rpc_call *call, const struct schema *s, struct budget *budget,
                       struct filter **ret)
{
    const char *text = rpc_common_of(call)->filter;
    struct err err = {{0}};
    struct filter *f = NULL;
    int r = isempty(text) ? 0 : filter_parse(call->arena, str_of(text), budget, &f, &err);
    if (r == -EINVAL)
        return read_error(call, 400,
                          "failed to create result paginator: failed to read filter expression: %s",
                          err.text);
    if (r == 0 && f && filter_check(f, s, &err) < 0) {
        filter_free(f);
        return read_error(call, 400, "failed to read result page: %s", err.text);
    }
    *ret = f;
    return r < 0 ? read_error(call, 503, "out of memory") : 0;
}

int read_page(struct rpc_call *call, const struct schema *s, enum page_order order, struct objs *l)
{
    const struct rpc_common *c = rpc_common_of(call);
    struct filter *f = NULL;
    struct pages p = {.schema = s, .reverse = c->reverse};
    if (!(p.id = schema_field(s, str_of("ID"))))
        p.id = schema_field(s, str_of("Name"));
    if (!p.id)
        p.id = schema_field(s, str_of("Path"));
    if (order == PAGE_BY_CREATION && isempty(c->prefix))
        p.created = schema_field(s, str_of("CreateIndex"));
    if (order == PAGE_BY_CHANGE) {
        p.created = schema_field(s, str_of("ModifyIndex"));
        p.index_alone = true;
        p.reverse = !p.reverse;
    }
    if (order == PAGE_BY_NAMESPACE)
        p.ns = schema_field(s, str_of("Namespace"));
    if (put_in_order(&p, l) < 0)
        return read_error(call, 503, "out of memory");
    struct budget budget = filter_budget();
    budget.cancel = (struct budget_cancel){rpc_is_abandoned, call};
    int code = read_filter(call, s, &budget, &f);
    if (code)
        return code;
    set_start(&p, c->next_token);
    const char *next = cut(call, &p, f, c->per_page > 0 ? (size_t)c->per_page : 0, l);
    filter_free(f);
    if (budget.state != BUDGET_OK)
        code = refuse_costly_filter(call, &budget);
    else if (next && !(rpc_meta_of(call)->next_token = arena_strdup(call->arena, next)))
        code = read_error(call, 503, "out of memory");
    buf_free(&p.token);
    return code;
}

int read_rows(struct rpc_call *call, const struct schema *s, struct objs *l, struct row_maker m)
{
    for (size_t i = 0; call->has_row && i < l->n; i++) {
        objs_fetch_ahead(l, i, (size_t)-16, 1); /* about there is the serial number */
        const struct row_key key = {state_serial(l->items[i]),
                                    m.with ? state_serial(m.with->items[i]) : 0};
        if (call->has_row(call, key))
            l->items[i] = NULL;
    }
    for (size_t i = 0; m.row && i < l->n; i++) {
        if (!l->items[i])
            continue;
        objs_fetch_ahead(l, i, 0, s->size + 64); /* with its names */
        if (!(l->items[i] = m.row(call, l->items[i], m.with ? m.with->items[i] : NULL, m.ctx)))
            return read_error(call, 503, "out of memory");
    }
    return 0;
}
