// SPDX-License-Identifier: Apache-2.0
/* Filters, sorts and paginates the results of list methods. query.h declares the functions. */
#include <endian.h>
#include <errno.h>
#include <stdlib.h>

#include "base/hex.h"
#include "base/name.h"
#include "filter/filter.h"
#include "server/access/access.h"
#include "server/query.h"
#include "server/server_internal.h"

/* Rows are ordered by index, then namespace, then ID. A token is the position of a row. */
struct position {
    uint64_t index;
    struct str ns;
    const char *id; /* NULL stands for all rows with this index. */
};

struct pages {
    const struct schema *schema;
    const struct field *created, *ns; /* Each is NULL if it is not part of the order. */
    const struct field *id;
    struct buf token;
    struct position from;
    bool has_from, reverse;
    bool prefers_numbers; /* The token is the index alone unless that would repeat rows. */
};

static uint64_t sort_index(const struct pages *p, const void *o)
{
    return p->created ? *(const uint64_t *)field_ptr(p->created, o) : 0;
}

static struct position position_of(const struct pages *p, const void *o, struct uuid_text *scratch)
{
    const void *id = field_ptr(p->id, o);
    if (p->id->type != FT_STR)
        *scratch = uuid_text(id);
    return (struct position){
        .index = sort_index(p, o),
        .ns = str_of(p->ns ? nonull(*(const char *const *)field_ptr(p->ns, o)) : ""),
        .id = p->id->type == FT_STR ? nonull(*(const char *const *)id) : scratch->z};
}

static int compare_positions(struct position a, struct position b)
{
    if (a.index != b.index)
        return a.index < b.index ? -1 : 1;
    if (!a.id || !b.id)
        return 0;
    return str_cmp(a.ns, b.ns) ?: strcmp(a.id, b.id);
}

/* --- tokens ---
 * A token has the parts of the position that the list uses, joined by dots: "17.<id>",
 * "<namespace>.<id>" or "<id>", as in Nomad. A variable's namespace can have any name. If that is
 * not a valid one, the token has a dot and its bytes in hexadecimal instead. */

static void add_namespace(struct buf *token, struct str ns)
{
    if (name_is_valid(ns, "-_")) {
        buf_printf(token, "%.*s.", (int)ns.n, ns.p);
        return;
    }
    buf_addz(token, ".");
    hex_encode(token, ns.p, ns.n);
    buf_addz(token, ".");
}

/* `previous` is the last row of the page before. Returns NULL if memory is short. */
static const char *format_token(struct pages *p, const void *o, const void *previous)
{
    struct uuid_text scratch;
    const struct position at = position_of(p, o, &scratch);
    const bool is_number = p->prefers_numbers && sort_index(p, previous) != at.index;
    if (p->created)
        buf_printf(&p->token, "%llu%s", (unsigned long long)at.index, is_number ? "" : ".");
    if (p->ns && !is_number)
        add_namespace(&p->token, at.ns);
    if (!is_number)
        buf_addz(&p->token, at.id);
    return p->token.failed ? NULL : p->token.p;
}

/* Returns the text up to the next dot, and moves behind that dot. */
static struct str next_token_part(const char **token)
{
    const struct str part = str_n(*token, strcspn(*token, "."));
    *token += part.n + ((*token)[part.n] == '.');
    return part;
}

static int parse_namespace(struct arena *a, const char **token, struct str *ret)
{
    *ret = next_token_part(token);
    if (ret->n)
        return 0;
    const struct str hex = next_token_part(token);
    char *bytes = arena_alloc(a, hex.n / 2 + 1);
    if (!bytes)
        return -ENOMEM;
    uint32_t byte;
    for (size_t i = 0; i < hex.n / 2; i++)
        bytes[i] = (char)(hex_parse(hex, 2 * i, 2, &byte) ? byte : 0);
    *ret = str_n(bytes, hex.n / 2);
    return 0;
}

/* A token that does not begin with the index that the list needs means the first page. */
static int set_start(struct pages *p, struct arena *a, const char *token)
{
    if (isempty(token))
        return 0;
    const bool is_number = p->created && !strchr(token, '.');
    if (p->created && parse_u64(next_token_part(&token), &p->from.index) < 0)
        return 0;
    p->has_from = true;
    p->from.ns = str_of("");
    if (p->ns && !is_number && parse_namespace(a, &token, &p->from.ns) < 0)
        return -ENOMEM;
    p->from.id = is_number ? NULL : token;
    return 0;
}

static bool is_before_start(const struct pages *p, const void *o)
{
    struct uuid_text scratch;
    const int order = compare_positions(position_of(p, o, &scratch), p->from);
    return p->reverse ? order > 0 : order < 0;
}

/* --- sorting --- */

static int by_position(const void *pa, const void *pb, void *ctx)
{
    struct uuid_text ta, tb;
    return compare_positions(position_of(ctx, *(void *const *)pa, &ta),
                             position_of(ctx, *(void *const *)pb, &tb));
}

/* A compact copy of an object's sort key, which avoids cache misses while sorting. */
struct rank {
    uint64_t created, id_head; /* id_head has the first bytes of a UUID, or 0 for a string ID. */
    void *o;
};

static struct rank rank_of(const struct pages *p, void *o)
{
    uint64_t head = 0;
    if (p->id->type != FT_STR)
        memcpy(&head, field_ptr(p->id, o), sizeof(head));
    return (struct rank){sort_index(p, o), be64toh(head), o};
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
    return by_position(&a->o, &b->o, ctx);
}

/* A stable radix sort by `created`. Returns the one of the two arrays that holds the result. */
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

/* Most lists are read in ID order, so a stable sort by index is usually enough. */
static int sort_by_creation(struct pages *p, struct objs *l)
{
    cleanup_free struct rank *buffer = malloc(2 * l->n * sizeof(*buffer));
    if (!buffer)
        return -ENOMEM;
    for (size_t i = 0; i < l->n; i++) {
        objs_fetch_ahead(l, i, p->id->offset, 1);
        objs_fetch_ahead(l, i, p->created->offset, 1);
        buffer[i] = rank_of(p, l->items[i]);
    }
    struct rank *ranks = sort_by_index(buffer, buffer + l->n, l->n);
    size_t sorted = 1;
    while (sorted < l->n && by_creation(&ranks[sorted - 1], &ranks[sorted], p) <= 0)
        sorted++;
    if (sorted < l->n)
        qsort_r(ranks, l->n, sizeof(*ranks), by_creation, p);
    for (size_t i = 0; i < l->n; i++)
        l->items[i] = ranks[i].o;
    return 0;
}

static int sort_rows(struct pages *p, struct objs *l)
{
    if (p->created && l->n > 1 && sort_by_creation(p, l) < 0)
        return -ENOMEM;
    /* Tables with a UUID as their key are not read in the order of their namespaces. */
    if (p->ns && p->id->type != FT_STR && l->n > 1)
        qsort_r(l->items, l->n, sizeof(*l->items), by_position, p);
    for (size_t i = 0; p->reverse && i < l->n / 2; i++) {
        void *o = l->items[i];
        l->items[i] = l->items[l->n - 1 - i];
        l->items[l->n - 1 - i] = o;
    }
    return 0;
}

/* Keeps the rows of the page. Returns the first row of the next page, or NULL. */
static const void *select_page(const struct rpc_call *call, struct pages *p, const struct filter *f,
                               size_t per_page, struct objs *l)
{
    size_t kept = 0, i = 0;
    const void *more = NULL;
    while (p->has_from && i < l->n && is_before_start(p, l->items[i]))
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
    return more;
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
    static const char *const keys[] = {"ID", "AccessorID", "Name", "Path"};
    for (size_t i = 0; !p.id && i < ARRAY_LEN(keys); i++)
        p.id = schema_field(s, str_of(keys[i]));
    if (order == PAGE_BY_CREATION && isempty(c->prefix))
        p.created = schema_field(s, str_of("CreateIndex"));
    if (order == PAGE_BY_CHANGE) {
        p.created = schema_field(s, str_of("ModifyIndex"));
        p.prefers_numbers = true;
        p.reverse = !p.reverse;
    }
    if (order == PAGE_BY_NAMESPACE || order == PAGE_BY_CHANGE)
        p.ns = schema_field(s, str_of("Namespace"));
    if (sort_rows(&p, l) < 0 || set_start(&p, call->arena, c->next_token) < 0)
        return read_error(call, 503, "out of memory");
    struct budget budget = filter_budget();
    budget.cancel = (struct budget_cancel){rpc_is_abandoned, call};
    int code = read_filter(call, s, &budget, &f);
    if (code)
        return code;
    const void *next = select_page(call, &p, f, c->per_page > 0 ? (size_t)c->per_page : 0, l);
    const char *token = next ? format_token(&p, next, l->items[l->n - 1]) : NULL;
    filter_free(f);
    if (budget.state != BUDGET_OK)
        code = refuse_costly_filter(call, &budget);
    else if (next && !(rpc_meta_of(call)->next_token = arena_strdup(call->arena, token)))
        code = read_error(call, 503, "out of memory");
    buf_free(&p.token);
    return code;
}

int read_rows(struct rpc_call *call, const struct schema *s, struct objs *l, struct row_builder m)
{
    for (size_t i = 0; call->has_row && i < l->n; i++) {
        objs_fetch_ahead(l, i, (size_t)-16, 1); /* The serial number is near this offset. */
        const struct row_key key = {state_serial(l->items[i]),
                                    m.with ? state_serial(m.with->items[i]) : 0};
        if (call->has_row(call, key))
            l->items[i] = NULL;
    }
    for (size_t i = 0; m.row && i < l->n; i++) {
        if (!l->items[i])
            continue;
        objs_fetch_ahead(l, i, 0, s->size + 64); /* Include the strings that follow it. */
        if (!(l->items[i] = m.row(call, l->items[i], m.with ? m.with->items[i] : NULL, m.ctx)))
            return read_error(call, 503, "out of memory");
    }
    return 0;
}
