// SPDX-License-Identifier: Apache-2.0
/* Implements the RPC methods with which clients register service instances, and callers list
 * them. */
#include <errno.h>

#include "base/budget.h"
#include "base/hash.h"
#include "rpc/authorize.h"
#include "rpc/messages_alloc.h"
#include "rpc/messages_job.h"
#include "rpc/messages_service.h"
#include "server/query.h"
#include "server/server_internal.h"
#include "server/write.h"

/* --- writes --- */

static bool reject_if_old(const struct server *s, struct rpc_call *call)
{
    if (s->env->command_version >= 4)
        return false;
    rpc_fail(call, 400, "services are registered once all servers of the region are upgraded");
    return true;
}

/* Agents derive an ID from its allocation, so a node could take one while a task restarts. */
static bool names_another_alloc(const struct service_registration *r)
{
    static const char prefix[] = "_nomad-task-";
    struct uuid named;
    const char *rest = has_prefix(nonull(r->id), prefix) ? r->id + strlen(prefix) : "";
    const size_t n = strnlen(rest, UUID_TEXT_LEN);
    return n && uuid_parse(str_n(rest, n), &named) == 0 && !uuid_eq(&named, &r->alloc_id);
}

/* The allocations are already authorized, but an ID must not overwrite another node's
 * registration. */
static bool overwrites_foreign(const struct rpc_call *call, const struct snap *snap)
{
    const struct services_upsert_args *args = call->args;
    OBJS_FOR (const struct service_registration, r, args->services) {
        const struct allocation *a = state_get_alloc(snap, &r->alloc_id);
        const struct service_registration *old =
            a ? state_get_service(snap, a->ns, nonull(r->id)) : NULL;
        if ((old && !uuid_eq(&old->node_id, &a->node_id)) || names_another_alloc(r))
            return true;
    }
    return false;
}

/* Clients resend all registrations when in doubt. Unchanged ones cost no log entry. */
static int collect_changed(struct rpc_call *call, const struct snap *snap, struct objs *ret)
{
    const struct services_upsert_args *args = call->args;
    int r = 0;
    OBJS_FOR (struct service_registration, one, args->services)
        if (r == 0 && fsm_service_changed(snap, one))
            r = objs_add(call->arena, ret, one);
    return r;
}

static void handle_upsert(void *impl, struct rpc_call *call)
{
    struct server *s = impl;
    struct command *c = reject_if_old(s, call) ? NULL : server_command(s, call, CMD_SERVICES);
    if (!c)
        return;
    struct snap *snap = state_pin(s->state);
    bool allowed = !overwrites_foreign(call, snap);
    int r = collect_changed(call, snap, &c->services.stored);
    state_unpin(snap);
    if (!allowed)
        rpc_fail(call, 403, "Permission denied: another node has registered the service");
    else if (r < 0)
        rpc_fail(call, 503, "out of memory");
    else if (c->services.stored.n)
        server_write(s, call, c, NULL);
    else
        rpc_finish(call);
}

static int add_deletion(struct rpc_call *call, struct command *c, const char *ns, const char *id)
{
    struct job_ref *ref = arena_new_of(call->arena, struct job_ref);
    if (!ref)
        return -ENOMEM;
    *ref = (struct job_ref){arena_strdup(call->arena, ns), arena_strdup(call->arena, id)};
    return ref->ns && ref->id ? objs_add(call->arena, &c->services.deleted, ref) : -ENOMEM;
}

static void handle_delete(void *impl, struct rpc_call *call)
{
    struct server *s = impl;
    const struct service_id_args *args = call->args;
    struct command *c = reject_if_old(s, call) ? NULL : server_command(s, call, CMD_SERVICES);
    if (!c)
        return;
    if (add_deletion(call, c, nonull(args->c.ns), nonull(args->id)) < 0)
        rpc_fail(call, 503, "out of memory");
    else
        server_write(s, call, c, NULL);
}

static int delete_of_node(struct server *s, struct rpc_call *call, struct command *c)
{
    const struct services_of_node_args *args = call->args;
    cleanup_snap struct snap *snap = state_pin(s->state);
    struct state_iter allocs, it;
    const struct allocation *a;
    const struct service_registration *r;
    state_allocs_by_node(&allocs, snap, &args->node_id);
    while ((a = state_next(&allocs))) {
        state_services_by_alloc(&it, snap, &a->id);
        while ((r = state_next(&it)))
            if (add_deletion(call, c, r->ns, r->id) < 0)
                return -ENOMEM;
    }
    return 0;
}

static void handle_delete_of_node(void *impl, struct rpc_call *call)
{
    struct server *s = impl;
    struct command *c = reject_if_old(s, call) ? NULL : server_command(s, call, CMD_SERVICES);
    if (!c)
        return;
    if (delete_of_node(s, call, c) < 0)
        rpc_fail(call, 503, "out of memory");
    else if (c->services.deleted.n)
        server_write(s, call, c, NULL);
    else
        rpc_finish(call);
}

/* --- reads --- */

static bool is_wildcard(const char *ns)
{
    return streq(ns, "*");
}

/* The tags of the service that is being listed. */
struct tag_set {
    struct map known;
    struct strs previous; /* The tags of the previous instance, which are usually the same. */
    struct budget budget; /* It covers the whole list. */
};

static int add_tags(struct arena *a, struct strs *to, struct tag_set *set, const struct strs *from)
{
    enum { LOOKUP_STEPS = 30 };
    for (size_t i = 0; i < from->n; i++) {
        const struct str tag = str_of(nonull(from->items[i]));
        const bool repeats = i < set->previous.n && streq(set->previous.items[i], tag.p);
        void *old = NULL;
        if (!budget_scan(&set->budget, tag.n) ||
            !budget_step(&set->budget, repeats ? 1 : LOOKUP_STEPS))
            return -E2BIG;
        if (!repeats && (map_put(&set->known, tag, to, &old) < 0 ||
                         (!old && strs_add(a, to, from->items[i]) < 0)))
            return -ENOMEM;
    }
    set->previous = *from;
    return 0;
}

/* Registrations arrive sorted by namespace and name. */
static int add_to_list(struct arena *a, struct objs *list, struct tag_set *tags,
                       const struct service_registration *r)
{
    struct namespace_services *of = list->n ? list->items[list->n - 1] : NULL;
    if (!of || !streq(of->ns, r->ns)) {
        if (!(of = arena_new_of(a, struct namespace_services)) || objs_add(a, list, of) < 0)
            return -ENOMEM;
        of->ns = r->ns;
    }
    struct service_stub *stub = of->services.n ? of->services.items[of->services.n - 1] : NULL;
    if (!stub || !streq(stub->name, r->name)) {
        if (!(stub = arena_new_of(a, struct service_stub)) || objs_add(a, &of->services, stub) < 0)
            return -ENOMEM;
        stub->name = r->name;
        map_free(&tags->known);
        tags->previous = (struct strs){0};
    }
    return add_tags(a, &stub->tags, tags, &r->tags);
}

static int read_list(struct server *s, struct rpc_call *call, const struct snap *snap,
                     struct state_key *ret_key)
{
    const struct rpc_common *c = call->args;
    struct services_reply *reply = call->reply;
    struct state_iter it;
    const struct service_registration *r;
    const struct budget_limits limits = {"listing the tags of the services", .steps = 10000000};
    struct tag_set tags = {.budget = budget_make(limits, NULL)};
    int error = 0;
    *ret_key = state_key_table(TABLE_SERVICES);
    state_services_by_prefix(&it, snap, is_wildcard(c->ns) ? NULL : c->ns, nonull(c->prefix));
    read_skip_unchanged(call, snap, ret_key, &it);
    while (!error && (r = state_next(&it)))
        if (has_prefix(r->name, nonull(c->prefix)) &&
            caller_may(call, CAP_READ_SERVICES, r->ns, NULL))
            error = add_to_list(call->arena, &reply->services, &tags, r);
    map_free(&tags.known);
    if (error == -E2BIG)
        return err_wrap(&call->err, budget_error(&tags.budget, &call->err, 400),
                        "at job \"%s\" of namespace \"%s\"", nonull(r->job_id), r->ns);
    return error ? read_error(call, 503, "out of memory") : 0;
}

static int add_instances(struct rpc_call *call, struct state_iter *it, const char *name)
{
    struct services_reply *reply = call->reply;
    const struct service_registration *r;
    while ((r = state_next(it)))
        if ((!name || streq(r->name, name)) &&
            objs_add(call->arena, &reply->services, (void *)r) < 0)
            return read_error(call, 503, "out of memory");
    return 0;
}

struct ranked {
    uint64_t hash;
    void *service;
};

static int by_hash(const void *pa, const void *pb)
{
    const struct ranked *a = pa, *b = pb;
    return a->hash != b->hash ? (a->hash < b->hash ? -1 : 1) : 0;
}

/* Selects instances for a parameter such as "2|key" by rendezvous hashing: each key gets its own
 * subset, which is stable as long as those instances exist. */
static int choose_instances(struct rpc_call *call, const char *text, struct objs *list)
{
    const char *bar = strchr(text, '|');
    int64_t n;
    if (!bar || !bar[1] || parse_i64(str_n(text, (size_t)(bar - text)), &n) < 0 || n < 0)
        return read_error(call, 400,
                          "failed to choose services: parameter must be in form "
                          "'<number>|<key>'");
    struct ranked *all = arena_array(call->arena, struct ranked, list->n + 1);
    if (!all)
        return read_error(call, 503, "out of memory");
    const uint64_t h = hash_bytes(bar + 1, strlen(bar + 1), 0);
    for (size_t i = 0; i < list->n; i++) {
        const struct service_registration *r = list->items[i];
        all[i] = (struct ranked){hash_bytes(r->id, strlen(r->id), h), list->items[i]};
    }
    qsort(all, list->n, sizeof(*all), by_hash);
    list->n = MIN(list->n, (size_t)n);
    for (size_t i = 0; i < list->n; i++)
        list->items[i] = all[i].service;
    return 0;
}

static void drop_critical(struct objs *instances)
{
    const struct objs all = *instances;
    instances->n = 0;
    OBJS_FOR (struct service_registration, r, all)
        if (!streq(r->status, REGISTRATION_CRITICAL))
            instances->items[instances->n++] = r;
}

static int read_service(struct server *s, struct rpc_call *call, const struct snap *snap,
                        struct state_key *ret_key)
{
    const struct service_name_args *args = call->args;
    struct services_reply *reply = call->reply;
    struct state_iter it;
    if (is_wildcard(args->c.ns)) {
        *ret_key = state_key_table(TABLE_SERVICES);
        state_iter_all(&it, snap, TABLE_SERVICES);
    } else {
        *ret_key = state_key_text(TABLE_SERVICES, SERVICES_BY_NAME, args->c.ns, args->name);
        state_services_by_name(&it, snap, args->c.ns, args->name);
    }
    read_skip_unchanged(call, snap, ret_key, &it);
    int code = add_instances(call, &it, args->name);
    if (streq(args->critical, CRITICAL_OMIT) ||
        (streq(args->critical, CRITICAL_DEFAULT) && s->settings->omit_critical_services))
        drop_critical(&reply->services);
    if (!code)
        code = read_page(call, &service_registration_schema, PAGE_BY_NAMESPACE, &reply->services);
    return code || isempty(args->choose) ? code
                                         : choose_instances(call, args->choose, &reply->services);
}

static int read_of_alloc(struct server *s, struct rpc_call *call, const struct snap *snap,
                         struct state_key *ret_key)
{
    const struct alloc_args *args = call->args;
    struct state_iter it;
    *ret_key = state_key_uuid(TABLE_SERVICES, SERVICES_BY_ALLOC, &args->alloc_id);
    if (!state_get_alloc(snap, &args->alloc_id))
        return read_error(call, 404, "Alloc not found");
    state_services_by_alloc(&it, snap, &args->alloc_id);
    return add_instances(call, &it, NULL);
}

static int read_of_job(struct server *s, struct rpc_call *call, const struct snap *snap,
                       struct state_key *ret_key)
{
    const struct job_args *args = call->args;
    struct state_iter it;
    *ret_key = state_key_text(TABLE_SERVICES, SERVICES_BY_JOB, args->c.ns, args->job_id);
    if (!state_get_job(snap, args->c.ns, args->job_id))
        return read_error(call, 404, "job not found");
    state_services_by_job(&it, snap, args->c.ns, args->job_id);
    return add_instances(call, &it, NULL);
}

#define READ(FN)                                                                                   \
    static void handle_##FN(void *impl, struct rpc_call *call)                                     \
    {                                                                                              \
        server_read(impl, call, FN);                                                               \
    }
READ(read_list)
READ(read_service)
READ(read_of_alloc)
READ(read_of_job)

static const struct rpc_method methods[] = {
    {"ServiceRegistration.Upsert", &services_upsert_args_schema, &index_reply_schema,
     RPC_WRITE | RPC_NODE, CAP_NODE_SELF, handle_upsert, ON(OWN_ALLOCS, "Services", "AllocID")},
    {"ServiceRegistration.DeleteByID", &service_id_args_schema, &index_reply_schema,
     RPC_WRITE | RPC_NODE_TOO, CAP_DELETE_SERVICE, handle_delete, ON(SERVICE, "ID")},
    {"ServiceRegistration.DeleteByNodeID", &services_of_node_args_schema, &index_reply_schema,
     RPC_WRITE, CAP_NODE_WRITE, handle_delete_of_node, ON(NODE, "NodeID")},
    {"ServiceRegistration.List", &empty_args_schema, &services_list_reply_schema, RPC_READ,
     CAP_READ_SERVICES, handle_read_list, ON(NAMESPACE)},
    {"ServiceRegistration.GetService", &service_name_args_schema, &services_reply_schema, RPC_READ,
     CAP_READ_SERVICES, handle_read_service, ON(NAMESPACE)},
    {"Alloc.GetServiceRegistrations", &alloc_args_schema, &services_reply_schema, RPC_READ,
     CAP_READ_JOB, handle_read_of_alloc, ON(ALLOC, "AllocID")},
    {"Job.GetServiceRegistrations", &job_args_schema, &services_reply_schema, RPC_READ,
     CAP_READ_JOB, handle_read_of_job, ON(NAMESPACE)},
};
const struct rpc_endpoint service_endpoint = {methods, ARRAY_LEN(methods)};
