// SPDX-License-Identifier: Apache-2.0
#include "server/methods/region_check.h"

#include "rpc/messages_object.h"
#include "server/access/access.h"
#include "server/regions/fanout.h"

#define TIMEOUT (10 * NSEC_SEC)

/* Regions that run Nomad or an older release lack the method, so they get list queries instead. */
static const struct list_query {
    enum state_table table;
    const char *method, *filter;
    const char *finding; /* This describes a list that is not empty. */
} list_queries[] = {
    {TABLE_NAMESPACES, "Job.List", "Status != \"dead\"", "non-terminal jobs"},
    {TABLE_NAMESPACES, "Alloc.List",
     "ClientStatus != \"complete\" and ClientStatus != \"failed\" and ClientStatus != \"lost\"",
     "non-terminal allocations"},
    {TABLE_NAMESPACES, "HostVolume.List", NULL, "host volumes"},
    {TABLE_NAMESPACES, "Variables.List", NULL, "variables"},
    {TABLE_NODE_POOLS, "NodePool.ListNodes", NULL, "nodes"},
    {TABLE_NODE_POOLS, "NodePool.ListJobs", "Status != \"dead\"", "non-terminal jobs"},
    /* Lists omit what the token may not see. Only a management token may make this request. */
    {TABLE_NAMESPACES, "ACL.ListTokens"},
    {TABLE_NODE_POOLS, "ACL.ListTokens"},
};

struct progress { /* It lives in the call's arena. */
    struct region_check check;
    const struct strs *names;
    const char *token;
    struct strs older; /* These regions lack the method. */
    size_t step;       /* This counts the pairs of a name and a list query that are done. */
};

/* Other regions do not know a local token, and the call has already been authorized here. */
static const char *token_for_regions(struct server *s, struct rpc_call *call)
{
    cleanup_snap struct snap *snap = state_pin(s->state);
    const struct acl_token *t = server_token_of(s, snap, call);
    return (t && t->global) || isempty(s->o->replication_token) ? rpc_common_of(call)->auth_token
                                                                : s->o->replication_token;
}

static bool is_unknown_method(const struct rpc_call *response)
{
    return rpc_failed_with(response, "rpc: can't find ") ||
           rpc_failed_with(response, "Unknown rpc method");
}

static void fail_unreachable(struct progress *p, struct rpc_call *response)
{
    rpc_fail(p->check.call, 500,
             "nothing was deleted, because region \"%s\" cannot be checked for uses of \"%s\": "
             "%s. %s",
             rpc_common_of(response)->region, nonull(strs_join(p->check.call->arena, p->names)),
             response->err.text,
             response->code == 403 ? "Use a global token that the region knows"
                                   : "If the region is gone permanently, remove its servers with "
                                     "`nomad server force-leave`");
}

/* --- regions without the method --- */

static const struct list_query *current_query(const struct progress *p)
{
    return &list_queries[p->step % ARRAY_LEN(list_queries)];
}

static const char *current_name(const struct progress *p)
{
    return p->names->items[p->step / ARRAY_LEN(list_queries)];
}

static size_t count_rows(const struct rpc_call *response)
{
    const struct field *f = response->method->reply->fields;
    while (f->type != FT_OBJS)
        f++;
    return ((const struct objs *)field_ptr(f, response->reply))->n;
}

/* The region does not have that feature or that node pool. */
static bool has_nothing_to_list(const struct rpc_call *response)
{
    return is_unknown_method(response) || rpc_failed_with(response, "ACL support disabled") ||
           rpc_failed_with(response, "node pool not found");
}

static void query_next_list(struct server *s, struct progress *p);

static void on_lists(void *ctx, struct fanout *round)
{
    struct progress *p = ctx;
    for (size_t i = 0; i < round->n; i++) {
        struct rpc_call *response = round->calls[i];
        if (response->code && !has_nothing_to_list(response)) {
            fail_unreachable(p, response);
            return;
        }
        if (!response->code && current_query(p)->finding && count_rows(response)) {
            rpc_fail(p->check.call, 409, "in region \"%s\", \"%s\" has %s",
                     rpc_common_of(response)->region, current_name(p), current_query(p)->finding);
            return;
        }
    }
    p->step++;
    query_next_list(round->s, p);
}

static void query_next_list(struct server *s, struct progress *p)
{
    const size_t steps = p->older.n ? p->names->n * ARRAY_LEN(list_queries) : 0;
    while (p->step < steps && current_query(p)->table != p->check.table)
        p->step++;
    if (p->step == steps) {
        p->check.unused_cb(s, p->check.call);
        return;
    }
    const struct list_query *q = current_query(p);
    const char *ns = q->table == TABLE_NAMESPACES ? current_name(p) : "*";
    struct fanout *round = fanout_new_in(s, &p->older, q->method, ns, p->token);
    if (!round) {
        rpc_fail(p->check.call, 503, "out of memory");
        return;
    }
    for (size_t i = 0; i < round->n; i++) {
        struct rpc_call *call = round->calls[i];
        const struct field *pool = schema_field(call->method->args, str_of("Name"));
        rpc_common_of(call)->filter = q->filter;
        rpc_common_of(call)->per_page = 1;
        if (q->table == TABLE_NODE_POOLS && pool)
            *(const char **)field_ptr(pool, call->args) = current_name(p);
    }
    fanout_send(round, TIMEOUT, on_lists, p);
}

/* --- all regions --- */

static void on_checks(void *ctx, struct fanout *round)
{
    struct progress *p = ctx;
    struct rpc_call *call = p->check.call;
    for (size_t i = 0; i < round->n; i++) {
        struct rpc_call *response = round->calls[i];
        const char *region = p->check.regions.items[i];
        if (!response->code)
            continue;
        if (response->code == 409)
            rpc_fail(call, 409, "in region \"%s\", %s", region, response->err.text);
        else if (!is_unknown_method(response))
            fail_unreachable(p, response);
        else if (strs_add(call->arena, &p->older, region) < 0)
            rpc_fail(call, 503, "out of memory");
        else
            continue;
        return;
    }
    query_next_list(round->s, p);
}

void region_check_start(struct server *s, const struct region_check *check)
{
    struct rpc_call *call = check->call;
    const struct progress begun = {.check = *check,
                                   .names = &((struct object_keys_args *)call->args)->keys.names,
                                   .token = token_for_regions(s, call)};
    struct progress *p = arena_memdup(call->arena, &begun, sizeof(begun));
    struct fanout *round =
        p ? fanout_new_in(s, &check->regions, check->method, NULL, p->token) : NULL;
    if (!round) {
        rpc_fail(call, 503, "out of memory");
        return;
    }
    for (size_t i = 0; i < round->n; i++)
        ((struct object_keys_args *)round->calls[i]->args)->keys.names = *p->names;
    fanout_send(round, TIMEOUT, on_checks, p);
}
