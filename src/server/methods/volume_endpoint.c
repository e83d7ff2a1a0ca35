// SPDX-License-Identifier: Apache-2.0
/* Implements the HostVolume.* methods for dynamic host volumes. */
#include <errno.h>

#include "rpc/authorize.h"
#include "sched/place/volumes.h"
#include "server/apply/fsm_volumes.h"
#include "server/apply/references.h"
#include "server/apply/volume_rules.h"
#include "server/await.h"
#include "server/methods/alloc_endpoint.h"
#include "server/methods/job_submitted.h"
#include "server/volumes/volume_move.h"
#include "server/volumes/volume_names.h"
#include "server/volumes/volume_recovery.h"
#include "server/volumes/volume_snapshots.h"
#include "server/volumes/volume_work.h"
#include "server/write.h"

/* --- reads --- */

/* Returns NULL unless the volume exists in the request's namespace. */
static const struct volume *find_volume(const struct rpc_call *call, const struct snap *snap,
                                        const struct uuid *id)
{
    const struct volume *v = state_get_volume(snap, id);
    const char *ns = ((const struct rpc_common *)call->args)->ns;
    return v && streq(v->ns, isempty(ns) ? "default" : ns) ? v : NULL;
}

static int read_volume(struct server *s, struct rpc_call *call, const struct snap *snap,
                       struct state_key *ret_key)
{
    const struct volume_args *args = call->args;
    struct volume_reply *reply = call->reply;
    const struct volume *v = find_volume(call, snap, &args->id);
    struct objs users = {0};
    *ret_key = state_key_uuid(TABLE_VOLUMES, STATE_BY_ID, &args->id);
    if (!v)
        return 0;
    if (!(reply->volume = arena_new_of(call->arena, struct volume_view)) ||
        volume_users(call->arena, snap, v, &users) < 0)
        return read_error(call, 503, "out of memory");
    reply->volume->v = *v;
    OBJS_FOR (const struct allocation, a, users) {
        struct alloc_stub *stub = server_alloc_stub(call->arena, a);
        if (!stub || objs_add(call->arena, &reply->volume->allocations, stub) < 0)
            return read_error(call, 503, "out of memory");
    }
    return 0;
}

static bool matches_request(const struct volume_list_args *args, const struct volume *v)
{
    const char *prefix = nonull(args->c.prefix), *ns = args->c.ns;
    return (streq(ns, "*") || streq(v->ns, isempty(ns) ? "default" : ns)) &&
           (has_prefix(v->name, prefix) || has_prefix(UUID_Z(&v->id), prefix)) &&
           (uuid_is_zero(&args->node_id) || uuid_eq(&v->node_id, &args->node_id)) &&
           (isempty(args->node_pool) || streq(v->node_pool, args->node_pool));
}

static int read_list(struct server *s, struct rpc_call *call, const struct snap *snap,
                     struct state_key *ret_key)
{
    struct objs *l = &((struct volume_list_reply *)call->reply)->volumes;
    struct state_iter it;
    const struct volume *v;
    *ret_key = state_key_table(TABLE_VOLUMES);
    state_iter_all(&it, snap, TABLE_VOLUMES);
    while ((v = state_next(&it)))
        if (matches_request(call->args, v) && objs_add(call->arena, l, (void *)v) < 0)
            return read_error(call, 503, "out of memory");
    return read_page(call, &volume_stub_schema, PAGE_BY_NAMESPACE, l);
}

static void handle_get(void *impl, struct rpc_call *call)
{
    server_read(impl, call, read_volume);
}

static void handle_list(void *impl, struct rpc_call *call)
{
    server_read(impl, call, read_list);
}

/* --- create, register and update --- */

static void fail_call(struct rpc_call *call, int r, const struct err *err)
{
    rpc_fail(call, r == -EINVAL ? 400 : 503, "%s", err->text);
}

static void reply_with_volume(struct rpc_call *call, const struct volume *v)
{
    struct volume_write_reply *reply = call->reply;
    struct server *s = call->impl;
    cleanup_snap struct snap *snap = state_pin(s->state);
    const struct volume *stored = state_get_volume(snap, &v->id);
    reply->volume = model_copy(&volume_schema, call->arena, stored ? stored : v);
}

static void reply_with_new_volume(struct rpc_call *call, const struct volume *v)
{
    cleanup_snap struct snap *snap = state_pin(((struct server *)call->impl)->state);
    reply_with_volume(call, v);
    ((struct volume_write_reply *)call->reply)->warnings =
        volume_warn_of_shared_name(snap, call->arena, v);
}

/* A volume in use may grow, but must not change otherwise. */
static int check_users(struct rpc_call *call, const struct snap *snap, const struct volume *v,
                       const struct volume *old, struct err *err)
{
    struct volume grown = *old;
    struct objs users = {0};
    cleanup_buf struct buf ids = {0};
    grown.capacity_min = v->capacity_min;
    grown.capacity_max = v->capacity_max;
    grown.capacity = v->capacity;
    if (model_equal(&volume_schema, &grown, v, true))
        return 0;
    if (volume_users(call->arena, snap, old, &users) < 0)
        return err_set(err, -ENOMEM, "out of memory");
    OBJS_FOR (const struct allocation, a, users)
        buf_printf(&ids, "%s%s", ids.n ? ", " : "", UUID_Z(&a->id));
    return !ids.n ? 0
                  : err_set(err, -EINVAL,
                            "validating volume \"%s\" update failed: cannot update a volume in "
                            "use: claimed by allocs (%s)",
                            UUID_Z(&old->id), ids.failed ? "" : ids.p);
}

/* A task finds its volume by name when it restarts. Its node compares the namespaces then, but it
 * cannot do so for every registered volume (volume_manager_is_foreign()). */
static int check_foreign_users(const struct snap *snap, const struct volume *v, struct err *err)
{
    struct state_iter it;
    const struct allocation *x;
    state_allocs_by_node(&it, snap, &v->node_id);
    while ((x = state_next(&it)))
        if (volumes_are_used_by(x) && !streq(x->ns, v->ns) && volume_use_of(x, v->name))
            return err_set(
                err, -EINVAL,
                "cannot register volume \"%s\": an allocation of another namespace still "
                "mounts a volume of that name on the node",
                v->name);
    return 0;
}

static void init_new_volume(struct server *s, struct volume *v, bool registers)
{
    env_uuid(s->env, &v->id);
    v->state = VOLUME_PENDING;
    v->unfinished = registers ? VOLUME_REGISTER : VOLUME_CREATE;
    if (registers)
        return;
    v->capacity = 0;
    v->host_path = "";
}

/* Validates the volume, fills in omitted fields and chooses the action. Returns 0, -EINVAL with a
 * message, or -ENOMEM. */
static int prepare_volume(struct server *s, struct rpc_call *call, struct volume *v, bool registers,
                          struct volume_action *o, struct err *err)
{
    cleanup_snap struct snap *snap = state_pin(s->state);
    const struct volume *old = uuid_is_zero(&v->id) ? NULL : state_get_volume(snap, &v->id);
    if (!uuid_is_zero(&v->id) && (!old || !streq(old->ns, v->ns)))
        return err_set(err, -EINVAL, "cannot update volume \"%s\": volume does not exist",
                       UUID_Z(&v->id));
    if (!registers && isempty(v->plugin_id) && !old)
        v->plugin_id = "mkdir";
    const struct volume request = *v;
    int r = volume_check(call->arena, snap, v, old, err);
    if (r == 0 && old && registers) { /* No plugin reports these; the operator does. */
        v->capacity = request.capacity ?: old->capacity;
        v->host_path = request.host_path;
    }
    if (r == 0 && old)
        r = check_users(call, snap, v, old, err);
    if (r == 0 && !old)
        r = registers ? check_foreign_users(snap, v, err) : volume_place(call->arena, snap, v, err);
    if (r < 0)
        return r;
    o->type = old ? VOLUME_CHANGE : VOLUME_ADD;
    if (!old)
        init_new_volume(s, v, registers);
    const struct volume *own = model_copy(&volume_schema, call->arena, v);
    if (!own)
        return err_set(err, -ENOMEM, "out of memory");
    *v = *own; /* Some fields borrowed from the snapshot, which is about to be unpinned. */
    return 0;
}

/* On error, fails the call and returns NULL. */
static struct volume *copy_submitted(struct server *s, struct rpc_call *call)
{
    const struct volume_write_args *args = call->args;
    struct volume *v = args->volume ? model_copy(&volume_schema, call->arena, args->volume) : NULL;
    if (!args->volume)
        rpc_fail(call, 400, "missing volume definition");
    else if (s->env->command_version < command_kind(CMD_VOLUME)->since)
        rpc_fail(call, 400, "volumes can be created once all servers of the region are upgraded");
    else if (!v || !rpc_reply(call))
        rpc_fail(call, 503, "out of memory");
    else
        return v;
    return NULL;
}

/* Returns false if the request is not about a volume that the servers have lost track of. */
static bool register_found(struct server *s, struct rpc_call *call, const struct volume *request)
{
    cleanup_snap struct snap *snap = state_pin(s->state);
    struct volume *v = NULL;
    struct err err;
    int r = s->env->command_version < 6
                ? 0
                : volume_recovery_choose(call->arena, snap, request, server_stamp(s), &v, &err);
    if (r < 0) {
        fail_call(call, r, &err);
    } else if (r > 0) {
        const struct volume_action o = {.type = v->modify_index ? VOLUME_CHOOSE : VOLUME_ADOPT,
                                        .method = "Usage"};
        volume_work_start(s, call, v, &o, reply_with_volume);
    }
    return r != 0;
}

/* Says how to get at a volume that its node holds and the servers do not list. */
static bool refuse_unknown_name(struct server *s, struct rpc_call *call, const struct volume *v)
{
    cleanup_snap struct snap *snap = state_pin(s->state);
    const struct node *n = state_get_node(snap, &v->node_id);
    const struct host_volume *h = n ? omap_get(&n->host_volumes, nonull(v->name)) : NULL;
    if (!h || uuid_is_zero(&h->id) || !uuid_is_zero(&v->id) || state_get_volume(snap, &h->id))
        return false;
    rpc_fail(call, 409,
             "node %s has a volume \"%s\" already, of which the servers have no record: `nomad "
             "volume register` with the path that `nomad node status -verbose` shows adopts it",
             nonull(n->name), v->name);
    return true;
}

static void write_volume(struct server *s, struct rpc_call *call, bool registers)
{
    struct volume_action o = {.method = registers ? "Register" : "Create",
                              .fill = volume_apply_response};
    struct volume *v = copy_submitted(s, call);
    struct err err;
    if (!v)
        return;
    if (registers && uuid_is_zero(&v->node_id)) {
        rpc_fail(call, 400, "cannot register volume: node ID is required");
        return;
    }
    if (registers && (isempty(v->host_path) || v->host_path[0] != '/')) {
        rpc_fail(call, 400, "cannot register volume: host path is required");
        return;
    }
    if ((registers && register_found(s, call, v)) || refuse_unknown_name(s, call, v))
        return;
    int r = prepare_volume(s, call, v, registers, &o, &err);
    if (r < 0)
        fail_call(call, r, &err);
    else
        volume_work_start(s, call, v, &o,
                          o.type == VOLUME_ADD ? reply_with_new_volume : reply_with_volume);
}

static bool allows_override(struct rpc_call *call, const struct allocation *alloc unused_arg)
{
    return allows_policy_override(call,
                                  ((const struct volume_write_args *)call->args)->policy_override);
}

static void handle_create(void *impl, struct rpc_call *call)
{
    write_volume(impl, call, false);
}

static void handle_register(void *impl, struct rpc_call *call)
{
    write_volume(impl, call, true);
}

/* --- delete and usage --- */

/* Returns a copy in the call's arena. On error, fails the call and returns NULL. */
static struct volume *copy_stored(struct server *s, struct rpc_call *call, const struct uuid *id)
{
    cleanup_snap struct snap *snap = state_pin(s->state);
    const struct volume *stored = find_volume(call, snap, id);
    struct volume *v = stored ? model_copy(&volume_schema, call->arena, stored) : NULL;
    if (!stored)
        rpc_fail(call, 404, "no such volume: %s", UUID_Z(id));
    else if (!v || !rpc_reply(call))
        rpc_fail(call, 503, "out of memory");
    else
        return v;
    return NULL;
}

static bool node_is_gone(struct server *s, const struct volume *v)
{
    cleanup_snap struct snap *snap = state_pin(s->state);
    const struct node *n = state_get_node(snap, &v->node_id);
    return !n || node_is_away(n);
}

static void delete_volume(void *impl, struct rpc_call *call)
{
    struct server *s = impl;
    const struct volume_args *args = call->args;
    struct volume *v = copy_stored(s, call, &args->id);
    if (!v)
        return;
    if (!args->force && node_is_gone(s, v))
        rpc_fail(call, 500, "volume cannot be removed from unknown node without force=true");
    else
        volume_work_start(
            s, call, v, &(struct volume_action){.type = VOLUME_REMOVE, .force = args->force}, NULL);
}

static uint64_t has_only_purged_users(const struct rpc_call *call, const struct snap *snap)
{
    const struct volume *v = find_volume(call, snap, &((const struct volume_args *)call->args)->id);
    cleanup_arena struct arena *a = arena_new(0);
    struct objs users = {0};
    if (!v || !a || volume_users(a, snap, v, &users) < 0)
        return 0;
    OBJS_FOR (const struct allocation, x, users)
        if (!alloc_outlives_job(snap, x))
            return 0;
    return users.n > 0;
}

static void handle_delete(void *impl, struct rpc_call *call)
{
    server_await(impl, call, TABLE_ALLOCS, has_only_purged_users, PURGE_WAIT, delete_volume);
}

static void on_usage_response(struct rpc_call *request)
{
    struct rpc_call *call = request->ctx;
    const struct node_volume_reply *r = request->reply;
    struct node_volume_reply *reply = call->reply;
    call->cancel = NULL;
    if (request->code) {
        rpc_fail(call, request->code, "%s", request->err.text);
    } else {
        *reply = (struct node_volume_reply){.id = r->id, .capacity = r->capacity, .used = r->used};
        reply->name = arena_strdup(call->arena, r->name);
        reply->host_path = arena_strdup(call->arena, r->host_path);
        rpc_finish(call);
    }
    rpc_call_free(request);
}

static void cancel_usage(struct rpc_call *call)
{
    rpc_cancel(call->waiter);
}

static void handle_usage(void *impl, struct rpc_call *call)
{
    struct server *s = impl;
    const struct volume *v = copy_stored(s, call, &((const struct volume_args *)call->args)->id);
    struct rpc_call *request = v ? volume_node_call(s, v, "Usage", NULL) : NULL;
    if (v && !request)
        rpc_fail(call, 503, "out of memory");
    if (!request)
        return;
    request->done = on_usage_response;
    request->ctx = call;
    call->cancel = cancel_usage;
    call->waiter = request;
    rpc_invoke(s->rpc, request);
}

/* --- snapshots --- */

static int add_snapshot(struct arena *a, struct volume *v, const struct volume_action *o,
                        const struct node_volume_reply *reply, nsec_t now)
{
    struct volume_snapshot *x = model_new(&volume_snapshot_schema, a);
    if (!x)
        return -ENOMEM;
    *x = (struct volume_snapshot){o->snapshot, now, reply->used};
    return objs_add(a, &v->snapshots, x);
}

static int drop_snapshot(struct arena *a unused_arg, struct volume *v,
                         const struct volume_action *o,
                         const struct node_volume_reply *reply unused_arg, nsec_t now unused_arg)
{
    size_t n = 0;
    for (size_t i = 0; i < v->snapshots.n; i++)
        if (!streq(((struct volume_snapshot *)v->snapshots.items[i])->name, o->snapshot))
            v->snapshots.items[n++] = v->snapshots.items[i];
    v->snapshots.n = n;
    return 0;
}

static void start_snapshot_action(struct server *s, struct rpc_call *call, struct volume_action o)
{
    const struct volume_snapshot_args *args = call->args;
    struct volume *v = copy_stored(s, call, &args->id);
    bool makes = streq(o.method, "Snapshot");
    if (!v)
        return;
    o.snapshot = args->name;
    if (!volume_snapshot_name_is_valid(args->name))
        rpc_fail(call, 400, "a snapshot has a name, without a slash and a dot at its beginning");
    else if (makes && volume_find_snapshot(v, args->name))
        rpc_fail(call, 409, "volume \"%s\" has a snapshot \"%s\" already", v->name, args->name);
    else if (!makes && !volume_find_snapshot(v, args->name))
        rpc_fail(call, 404, "volume \"%s\" has no snapshot \"%s\"", v->name, args->name);
    else if (!isempty(v->unfinished)) /* Storing the result would mark that work as finished. */
        rpc_fail(call, 409, "volume \"%s\" has an unfinished operation (%s): try again later",
                 v->name, v->unfinished);
    else
        volume_work_start(s, call, v, &o, reply_with_volume);
}

static void handle_snapshot(void *impl, struct rpc_call *call)
{
    start_snapshot_action(
        impl, call,
        (struct volume_action){.type = VOLUME_CHANGE, .method = "Snapshot", .fill = add_snapshot});
}

static void handle_snapshot_delete(void *impl, struct rpc_call *call)
{
    start_snapshot_action(impl, call,
                          (struct volume_action){.type = VOLUME_CHANGE,
                                                 .method = "SnapshotDelete",
                                                 .fill = drop_snapshot});
}

static void handle_restore(void *impl, struct rpc_call *call)
{
    start_snapshot_action(impl, call,
                          (struct volume_action){.type = VOLUME_ROLLBACK, .method = "Restore"});
}

static const struct rpc_method methods[] = {
    {"HostVolume.List", &volume_list_args_schema, &volume_list_reply_schema, RPC_READ,
     CAP_HOST_VOLUME_READ, handle_list, ON(NAMESPACE)},
    {"HostVolume.Get", &volume_args_schema, &volume_reply_schema, RPC_READ, CAP_HOST_VOLUME_READ,
     handle_get, ON(NAMESPACE)},
    {"HostVolume.Create", &volume_create_args_schema, &volume_create_reply_schema, RPC_WRITE,
     CAP_HOST_VOLUME_CREATE, handle_create, ON(SUBMITTED, "Volume"), .also = allows_override},
    {"HostVolume.Register", &volume_register_args_schema, &volume_register_reply_schema, RPC_WRITE,
     CAP_HOST_VOLUME_REGISTER, handle_register, ON(SUBMITTED, "Volume"), .also = allows_override},
    {"HostVolume.Delete", &volume_delete_args_schema, &volume_delete_reply_schema, RPC_WRITE,
     CAP_HOST_VOLUME_DELETE, handle_delete, ON(NAMESPACE)},
    {"HostVolume.CheckMove", &volume_data_args_schema, &index_reply_schema, RPC_ANY_THREAD,
     CAP_NONE, volume_move_handle_check, ON(CLUSTER)},
    {"HostVolume.Usage", &volume_args_schema, &node_volume_reply_schema, 0, CAP_HOST_VOLUME_READ,
     handle_usage, ON(NAMESPACE)},
    {"HostVolume.Snapshot", &volume_snapshot_args_schema, &volume_create_reply_schema, RPC_WRITE,
     CAP_HOST_VOLUME_CREATE, handle_snapshot, ON(NAMESPACE)},
    {"HostVolume.SnapshotDelete", &volume_snapshot_args_schema, &volume_create_reply_schema,
     RPC_WRITE, CAP_HOST_VOLUME_DELETE, handle_snapshot_delete, ON(NAMESPACE)},
    {"HostVolume.Restore", &volume_snapshot_args_schema, &volume_create_reply_schema, RPC_WRITE,
     CAP_HOST_VOLUME_CREATE, handle_restore, ON(NAMESPACE)},
};
const struct rpc_endpoint volume_endpoint = {methods, ARRAY_LEN(methods)};
