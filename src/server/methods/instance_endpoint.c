// SPDX-License-Identifier: Apache-2.0
/* Implements the method by which nodes report and claim ephemeral disks, and those by which users
 * list instances and decide about their disks. */
#include <errno.h>

#include "rpc/messages_instance.h"
#include "rpc/messages_job.h"
#include "rpc/move_token.h"
#include "server/access/node_auth.h"
#include "server/access/subject.h"
#include "server/apply/disk_rules.h"
#include "server/endpoints.h"
#include "server/methods/job_endpoint.h"
#include "server/query.h"
#include "server/server_internal.h"
#include "server/write.h"
#include "state/instances.h"
#include "model/migration.h"

#define NEEDS_UPGRADE "this needs all servers to be upgraded"

/* --- nodes --- */

/* Returns 0 or an HTTP status. A node without a token is refused, even with legacy_clients. */
static int open_context(struct server *s, struct rpc_call *call, const struct snap *snap,
                        struct disk_context *ret)
{
    const struct instance_sync_args *args = call->args;
    const struct node *n = state_get_node(snap, &args->sync.node_id);
    const struct allocation *x =
        args->sync.claim ? state_get_alloc(snap, &args->sync.claim->alloc_id) : NULL;
    if (!n || isempty(args->c.auth_token) || !server_is_node(s, call, n) ||
        (x && !subject_node_may_read(n, x)))
        return read_error(call, 403, "Permission denied");
    *ret = (struct disk_context){call->arena, snap, n, s->env->now(s->env)};
    return s->env->command_version < INSTANCE_FORMAT ? read_error(call, 501, NEEDS_UPGRADE) : 0;
}

static int add_way_to_source(const struct disk_context *c, struct disk_order *o)
{
    if (o->action != DISK_TAKE || uuid_eq(&o->source->node_id, &c->node->id))
        return 0;
    const struct node *from = state_get_node(c->snap, &o->source->node_id);
    o->address = from->http_addr;
    o->has_tls = from->tls_enabled;
    o->drain_deadline = node_drain_deadline(from);
    o->token = move_token_new(c->arena, &o->source->id, &from->secret_id);
    return o->token ? 0 : -ENOMEM;
}

static int read_sync(struct server *s, struct rpc_call *call, const struct snap *snap,
                     struct state_key *ret_key)
{
    const struct instance_sync *sync = &((const struct instance_sync_args *)call->args)->sync;
    struct instance_sync_reply *reply = call->reply;
    struct disk_context c;
    *ret_key = state_key_table(TABLE_INSTANCES);
    const int code = open_context(s, call, snap, &c);
    if (code)
        return code;
    reply->epoch = disk_epoch(&c);
    reply->statuses = (struct ints){arena_array(call->arena, int64_t, sync->reports.n + 1)};
    reply->order = sync->claim ? arena_new_of(call->arena, struct disk_order) : NULL;
    if (!reply->statuses.items || (sync->claim && !reply->order))
        return read_error(call, 503, "out of memory");
    OBJS_FOR (const struct instance_report, report, sync->reports)
        reply->statuses.items[reply->statuses.n++] = disk_status_of(&c, report);
    if (!sync->claim)
        return 0;
    *reply->order = disk_order_for(&c, &sync->claim->alloc_id);
    return add_way_to_source(&c, reply->order) < 0 ? read_error(call, 503, "out of memory") : 0;
}

/* A deposed leader may not know of a claim, and would release the only copy. */
static void answer_sync(struct server *s, struct rpc_call *call,
                        const struct fsm_result *res unused_arg)
{
    struct rpc_common *common = rpc_common_of(call);
    common->consistent = true;
    common->allow_stale = false;
    common->min_query_index = 0;
    server_read(s, call, read_sync);
}

/* Copies those parts of the request to `to` that would change the state. */
static int select_changes(const struct disk_context *c, const struct instance_sync *all,
                          struct instance_sync *to)
{
    struct instance *changed = NULL;
    *to = (struct instance_sync){all->node_id,
                                 .is_complete = all->is_complete && c->node->owes_instance_reports};
    struct objs unclaimed = c->node->unclaimed_disks;
    OBJS_FOR (struct instance_report, report, all->reports) {
        const int r = disk_note_unclaimed(c, report, &unclaimed);
        if (r < 0 || disk_apply_report(c, report, &changed) < 0 ||
            ((r || changed) && objs_add(c->arena, &to->reports, report) < 0))
            return -ENOMEM;
    }
    if (all->claim && disk_apply_claim(c, all->claim, &changed) < 0)
        return -ENOMEM;
    to->claim = all->claim && changed ? all->claim : NULL;
    return 0;
}

/* The records keep these texts, so their size is limited. */
static bool is_too_large(const struct instance_sync *sync)
{
    enum { BYTES_MAX = 64 << 10 };
    OBJS_FOR (const struct instance_report, report, sync->reports)
        if (model_encoded_size(&instance_report_schema, report) > BYTES_MAX)
            return true;
    return sync->claim && strlen(nonull(sync->claim->loss)) > ERR_TEXT_MAX;
}

static void handle_sync(void *impl, struct rpc_call *call)
{
    struct server *s = impl;
    const struct instance_sync_args *args = call->args;
    cleanup_snap struct snap *snap = state_pin(s->state);
    struct disk_context context;
    if ((call->code = open_context(s, call, snap, &context))) {
        rpc_finish(call);
        return;
    }
    struct command *c = server_command(s, call, CMD_INSTANCE_SYNC);
    if (!c)
        return;
    struct instance_sync *changes = &c->instance_sync;
    if (is_too_large(&args->sync))
        rpc_fail(call, 400, "a report is too large");
    else if (server_has_restore_in_flight(s))
        rpc_fail(call, 503, "a snapshot is being restored");
    else if (select_changes(&context, &args->sync, changes) < 0)
        rpc_fail(call, 503, "out of memory");
    else if (changes->reports.n || changes->is_complete || changes->claim)
        server_write_then(s, call, c, answer_sync);
    else
        answer_sync(s, call, NULL);
}

/* --- users --- */

static int compare_names(const void *left, const void *right)
{
    const struct instance *a = *(struct instance *const *)left,
                          *b = *(struct instance *const *)right;
    const int64_t ia = alloc_name_index(a->name), ib = alloc_name_index(b->name);
    return strcmp(nonull(a->task_group), nonull(b->task_group))
               ?: ((ia > ib) - (ia < ib))
               ?: uuid_cmp(&a->node_id, &b->node_id)
               ?: a->is_canary - b->is_canary;
}

static int read_instances(struct server *s unused_arg, struct rpc_call *call,
                          const struct snap *snap, struct state_key *ret_key)
{
    const struct job_args *args = call->args;
    const struct job *j = state_get_job(snap, args->c.ns, args->job_id);
    struct objs *out = &((struct instances_reply *)call->reply)->instances;
    struct state_iter it;
    *ret_key = state_key_table(TABLE_INSTANCES);
    if (!j)
        return read_error(call, 404, "job not found");
    state_instances_by_job(&it, snap, j);
    for (const struct instance *i; (i = state_next(&it));) {
        struct instance *shown =
            i->kept.n ? model_copy(&instance_schema, call->arena, i) : (struct instance *)i;
        if (!shown || objs_add(call->arena, out, shown) < 0)
            return read_error(call, 503, "out of memory");
        OBJS_FOR (struct disk, d, shown->kept)
            d->expires_at = disk_expiry(d, state_get_node(snap, &d->node_id));
    }
    if (out->n > 1)
        qsort(out->items, out->n, sizeof(*out->items), compare_names);
    return 0;
}

static void handle_instances(void *impl, struct rpc_call *call)
{
    server_read(impl, call, read_instances);
}

static void change_disk(struct server *s, struct rpc_call *call, bool restores)
{
    const struct disk_args *args = call->args;
    struct command *c = server_command(s, call, CMD_DISK);
    if (!c)
        return;
    c->disk.ns = args->c.ns;
    c->disk.job_id = args->job_id;
    c->disk.id = args->disk_id;
    c->disk.restores = restores;
    c->disk.deletes = args->deletes;
    if (s->env->command_version < INSTANCE_FORMAT)
        rpc_fail(call, 501, NEEDS_UPGRADE);
    else
        server_write(s, call, c, NULL);
}

static void handle_release(void *impl, struct rpc_call *call)
{
    change_disk(impl, call, false);
}

static void handle_restore(void *impl, struct rpc_call *call)
{
    change_disk(impl, call, true);
}

/* Other clients would start without the data. */
int server_prepare_disks(struct server *s, struct arena *a, struct job *j, struct strs *errors)
{
    const struct constraint c = {.ltarget = "${attr." DISKS_ATTRIBUTE "}", .operand = "is_set"};
    int r = 0;
    for (size_t i = 0; r == 0 && !errors->n && i < j->task_groups.n; i++) {
        struct task_group *g = j->task_groups.items[i];
        if (!disk_is_required(g->ephemeral_disk))
            continue;
        r = s->env->command_version < INSTANCE_FORMAT
                ? strs_add(a, errors, "ephemeral_disk.required needs all servers to be upgraded")
                : server_set_constraint(a, g, c, true);
    }
    return r;
}

static const struct rpc_method methods[] = {
    {"Node.SyncInstances", &instance_sync_args_schema, &instance_sync_reply_schema,
     RPC_WRITE | RPC_NODE | RPC_SECRETS, CAP_NODE_SELF, handle_sync, ON(NODE_SESSION, "NodeID")},
    {"Job.Instances", &job_args_schema, &instances_reply_schema, RPC_READ, CAP_READ_JOB,
     handle_instances, ON(NAMESPACE)},
    {"Job.ReleaseDisk", &disk_args_schema, &index_reply_schema, RPC_WRITE, CAP_REGISTER_JOB,
     handle_release, ON(NAMESPACE)},
    {"Job.RestoreDisk", &disk_args_schema, &index_reply_schema, RPC_WRITE, CAP_REGISTER_JOB,
     handle_restore, ON(NAMESPACE)},
};
const struct rpc_endpoint instance_endpoint = {methods, ARRAY_LEN(methods)};
