// SPDX-License-Identifier: Apache-2.0
#include "server/volumes/volume_work.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>

#include "model/migration.h"
#include "model/volume_size.h"
#include "server/apply/fsm_volumes.h"
#include "server/apply/volume_rules.h"
#include "server/controllers/controller.h"
#include "server/volumes/volume_move.h"
#include "server/volumes/volume_recovery.h"
#include "server/volumes/volume_snapshots.h"
#include "server/volumes/volume_work_internal.h"
#include "server/write.h"
#include "state/moves.h"

struct volume_works {
    struct list active;
};

struct volume_works *volume_works_new(struct arena *a)
{
    struct volume_works *self = arena_new_of(a, struct volume_works);
    if (self)
        list_init(&self->active);
    return self;
}

enum { VOLUME_KIB = 256 };

static void set_error(struct work *w, int code, const char *text)
{
    if (w->code)
        return;
    w->code = code;
    err_set(&w->err, 0, "%s", text);
}

static bool removes_copy(const struct work *w)
{
    return w->step == STEP_VERIFY || w->step == STEP_MATCH || w->step == STEP_DROP_COPY;
}

static void finish_work(struct work *w)
{
    struct rpc_call *call = w->call;
    list_del(&w->link);
    if (call && w->code) {
        rpc_fail(call, w->code, "%s", w->err.text);
    } else if (call) {
        if (w->done)
            w->done(call, w->v);
        rpc_finish(call);
    } else if (w->code && removes_copy(w)) {
        log_warn("server", "volume %s (%s): its old copy on node %s is not deleted yet: %s",
                 w->v->name, UUID_Z(&w->v->id), UUID_Z(&w->copy_on), w->err.text);
    } else if (w->o.type == VOLUME_ADOPT && w->code) {
        if (w->code != 404) /* The node has deleted it since its report. */
            log_warn("server", "volume %s (%s) of node %s is not adopted yet: %s", w->v->name,
                     UUID_Z(&w->v->id), UUID_Z(&w->v->node_id), w->err.text);
    } else if (w->o.type == VOLUME_ADOPT) {
        log_warn("server", "volume %s (%s) of node %s was not in the snapshot and is adopted",
                 w->v->name, UUID_Z(&w->v->id), UUID_Z(&w->v->node_id));
    } else if (w->error_saved) { /* Each new reason is logged once. */
        log_warn("server", "volume %s (%s) on node %s is not finished yet: %s", w->v->name,
                 UUID_Z(&w->v->id), UUID_Z(&w->v->node_id), w->err.text);
    }
    arena_free(w->arena);
}

/* --- log entries --- */

/* The messages must not make a caller retry a call whose volume is being created. */
static const char *log_error_text(int r)
{
    return r == -ENOTCONN || r == -ECANCELED
               ? "leadership lost while its node was at work: `nomad volume status` shows what "
                 "became of it"
               : "the Raft log rejected the entry";
}

static bool has_healthy_user(const struct snap *snap, const struct volume *v)
{
    struct state_iter it;
    state_allocs_by_node(&it, snap, &v->node_id);
    for (const struct allocation *x; (x = state_next(&it));)
        if (!alloc_terminal(x) && x->job->type == JOB_SERVICE && alloc_was_healthy(x) &&
            alloc_mounts(x, v->ns, v->name))
            return true;
    return false;
}

/* After a failure, the current data are trusted again once a service is healthy on them. */
static bool may_be_only_good_copy(const struct snap *snap, const struct volume *v,
                                  const struct node *n)
{
    return volume_is_kept_on(v, &n->id) && node_has_complete_copy(n, v) &&
           !has_healthy_user(snap, v);
}

bool volume_copy_may_go(const struct snap *snap, const struct volume *v, const struct node *n)
{
    const struct node *own = state_get_node(snap, &v->node_id);
    return own && own != n && !node_is_away(own) && !node_is_away(n) &&
           volume_copy_is_obsolete(snap, v, n) && !state_move_keeps_copy(snap, v, &n->id) &&
           !may_be_only_good_copy(snap, v, n);
}

/* After a restore, the target of a move that is rolled back may have the newest data. A shared
 * directory is given up at once, because only this operation knows for certain that it is one. */
static bool may_drop_copy(const struct work *w)
{
    cleanup_snap struct snap *snap = state_pin(w->s->state);
    const struct volume *v = state_get_volume(snap, &w->v->id);
    const struct node *n = v ? state_get_node(snap, &w->copy_on) : NULL;
    return n &&
           (w->keep_data ? volume_copy_is_obsolete(snap, v, n) : volume_copy_may_go(snap, v, n));
}

static enum step drop_next_copy(struct work *w)
{
    if (!w->copies_to_drop.n)
        return STEP_MARK_DELETED;
    w->copy_on = w->copies_to_drop.items[--w->copies_to_drop.n];
    return STEP_DROP_COPY;
}

static enum step step_after_entry(struct work *w)
{
    switch (w->step) {
    case STEP_STORE:
    case STEP_RESERVE:
        return STEP_EXECUTE;
    case STEP_MARK_DELETED:
        return w->o.type == VOLUME_ROLLBACK ? STEP_EXECUTE : STEP_DELETE;
    case STEP_COPY_GONE:
        return w->o.type == VOLUME_REMOVE ? drop_next_copy(w) : STEP_END;
    case STEP_COMMIT:
    case STEP_ABORT_MOVE:
        return uuid_is_zero(&w->copy_on) ? STEP_END : STEP_VERIFY;
    default:
        return STEP_END;
    }
}

static bool is_first_entry(const struct work *w)
{
    return w->step == STEP_STORE || w->step == STEP_RESERVE;
}

static void on_applied(void *ctx, int r, const struct fsm_result *res)
{
    struct work *w = ctx;
    bool first = is_first_entry(w);
    while (w->companions.n)
        on_applied(w->companions.items[--w->companions.n], r, res);
    if (r == -ENOTCONN && first && w->call) {
        struct rpc_call *call = take_ptr(w->call);
        struct server *s = w->s;
        finish_work(w);
        rpc_invoke(s->rpc, call); /* This forwards it to the new leader. */
        return;
    }
    if (r < 0) {
        set_error(w, 500, log_error_text(r));
        w->step = STEP_END;
    } else if (res->code) {
        set_error(w, res->code, res->err.text);
        w->step = STEP_END;
    } else {
        if (w->call)
            rpc_meta_of(w->call)->index = res->index;
        w->step = step_after_entry(w);
    }
    volume_work_continue(w);
}

static bool has_volumes(const struct job *j)
{
    OBJS_FOR (const struct task_group, g, j->task_groups)
        if (g->volumes.n)
            return true;
    return false;
}

/* A system job leaves no blocked evaluation for a node that it cannot use yet, so the end of a move
 * has to bring one. */
static int add_evals_for_arrival(struct arena *a, const struct snap *snap, uint64_t seed[2],
                                 struct command *c)
{
    const struct volume *v = c->volume.object, *old = state_get_volume(snap, &v->id);
    struct state_iter it;
    if (!old || !streq(old->unfinished, VOLUME_MOVE) || !isempty(v->unfinished))
        return 0;
    state_jobs_everywhere(&it, snap);
    for (const struct job *j; (j = state_next(&it));) {
        if (j->type != JOB_SYSTEM || !streq(j->ns, v->ns) || !has_volumes(j))
            continue;
        struct evaluation *e = controller_new_eval(a, seed, j, TRIGGER_NODE_UPDATE);
        if (!e || objs_add(a, &c->evals, e) < 0)
            return -ENOMEM;
    }
    return 0;
}

static int add_evals(struct work *w, struct command *c)
{
    struct server_env *env = w->s->env;
    uint64_t seed[2] = {env->random(env), env->random(env)};
    cleanup_snap struct snap *snap = state_pin(w->s->state);
    int r = c->volume.op == VOLUME_OP_FOUND ? volume_recovery_add_evals(w->arena, snap, seed, c)
                                            : add_evals_for_arrival(w->arena, snap, seed, c);
    for (size_t i = 0; r == 0 && i < c->evals.n; i++) /* They borrow from the snapshot. */
        if (!(c->evals.items[i] = model_copy(&evaluation_schema, w->arena, c->evals.items[i])))
            r = -ENOMEM;
    return r;
}

static int send_command(struct work *w, enum volume_op op, struct volume *v, env_proposed_cb cb)
{
    struct server *s = w->s;
    struct command *c = command_new(w->arena, CMD_VOLUME);
    if (!c)
        return -ENOMEM;
    c->volume.op = (int32_t)op;
    c->volume.object = v;
    OBJS_FOR (const struct work, other, w->companions)
        if (objs_add(w->arena, &c->volume.companions, other->v) < 0)
            return -ENOMEM;
    c->volume.region = s->o->region;
    c->volume.force = w->o.force || w->code; /* A volume whose creation failed has no users. */
    const bool may_arrive = op == VOLUME_OP_SET && s->env->command_version >= 6;
    if ((op == VOLUME_OP_FOUND || may_arrive) && add_evals(w, c) < 0)
        return -ENOMEM;
    return env_propose_decision(s->env, c, cb, w);
}

static void propose_volume(struct work *w, enum volume_op op, struct volume *v)
{
    const int r = send_command(w, op, v, on_applied);
    if (r == 0)
        return;
    if (is_first_entry(w) && w->call) { /* Nothing has happened yet. */
        struct rpc_call *call = take_ptr(w->call);
        finish_work(w);
        server_refuse(call, r);
        return;
    }
    on_applied(w, r, NULL);
}

static void propose_op(struct work *w, enum volume_op op)
{
    propose_volume(w, op, w->v);
}

/* A volume cannot shrink, so the quota has to count its growth before the node acts. */
static void reserve_quota(struct work *w)
{
    struct volume grown = *w->before;
    *(grown.capacity ? &grown.capacity : &grown.capacity_max) =
        w->v->capacity > grown.capacity ? w->v->capacity
                                        : MAX(w->v->capacity_min, w->v->capacity_max);
    propose_volume(w, VOLUME_OP_SET, &grown);
}

/* --- requests to nodes --- */

static bool needs_copy(const struct work *w)
{
    return w->o.type == VOLUME_TRANSFER && !volume_is_unchanged_on(w->v, &w->v->node_id);
}

static bool replaces_copy(const struct work *w)
{
    cleanup_snap struct snap *snap = state_pin(w->s->state);
    return needs_copy(w) && node_has_complete_copy(state_get_node(snap, &w->v->node_id), w->v);
}

/* The old copy may have an earlier snapshot of the same name. */
static bool is_new_snapshot(const struct work *w, const struct volume_snapshot *s)
{
    cleanup_snap struct snap *snap = state_pin(w->s->state);
    const struct volume_report *source =
        volume_report_of(state_get_node(snap, &w->v->from_node), &w->v->id);
    return volume_is_replacing_copy(w->v) && source &&
           (!s->create_time || s->create_time > source->since);
}

/* Snapshots share unchanged data with their predecessor. So each is copied into the volume and
 * snapshotted there, oldest first, and the volume has no size limit meanwhile. */
static enum step copy_next_snapshot(struct work *w)
{
    if (w->surplus_snapshots.n) {
        w->o.snapshot = w->surplus_snapshots.items[--w->surplus_snapshots.n];
        return STEP_PRUNE;
    }
    const struct objs *all = &w->v->snapshots;
    const struct volume_snapshot *s = w->snapshot < all->n ? all->items[w->snapshot] : NULL;
    w->o.snapshot = s ? s->name : NULL;
    return s && is_new_snapshot(w, s) ? STEP_CLEAR : STEP_FILL;
}

/* An old copy stays intact until the target has all of the current data. */
static enum step begin_copy(struct work *w)
{
    return replaces_copy(w) ? STEP_STAGE : copy_next_snapshot(w);
}

static enum step step_after_data(struct work *w)
{
    if (w->step != STEP_SIZE && w->had_snapshots && needs_copy(w))
        return STEP_SIZE;
    w->copy_on = w->v->from_node;
    return STEP_AWAIT_OTHERS;
}

static enum step step_after_fill(struct work *w)
{
    if (w->step == STEP_STAGE) {
        w->is_staged = w->awaits_replacement = true;
        return STEP_AWAIT_OTHERS;
    }
    if (w->step == STEP_REPLACE || w->step == STEP_PRUNE)
        return copy_next_snapshot(w);
    if (w->step == STEP_FILL && w->o.snapshot)
        return STEP_SNAPSHOT;
    if (w->step == STEP_SNAPSHOT) {
        w->snapshot++;
        return copy_next_snapshot(w);
    }
    return step_after_data(w);
}

/* Quotas add these up, so a node's number is kept within the range. */
static int64_t reported_capacity(const struct node_volume_reply *reply)
{
    return MIN(MAX(reply->capacity, (int64_t)0), VOLUME_CAPACITY_MAX);
}

/* NFS reports the inode numbers of its server, but often no birth time. */
static bool is_same_directory(const struct work *w, const struct node_volume_reply *copy)
{
    return w->inode == copy->inode &&
           (!w->birth_time || !copy->birth_time || w->birth_time == copy->birth_time);
}

/* Equal inode numbers are reason enough to keep a copy, but not to skip the transfer: clones of one
 * disk image have them too. */
static enum step step_after_marker(struct work *w, const struct node_volume_reply *reply)
{
    if (w->step == STEP_MARK) {
        w->inode = reply->inode;
        w->birth_time = reply->birth_time;
        w->marked = reply->marker_done;
        w->used = reply->used;
        if (replaces_copy(w) && volume_find_unlisted_snapshots(w->arena, w->v, reply->snapshots,
                                                               &w->surplus_snapshots) < 0) {
            set_error(w, 503, "out of memory");
            return STEP_END;
        }
        return w->inode ? STEP_SEEK : begin_copy(w);
    }
    if (reply->lists_snapshots)
        volume_drop_missing_snapshots(w->v, reply->snapshots);
    w->keep_data = w->marked && reply->marker_done;
    if (w->keep_data)
        return step_after_data(w);
    if (w->marked || !is_same_directory(w, reply))
        return begin_copy(w);
    set_error(
        w, 500,
        "both nodes seem to share its directory, but the new node's agent cannot create a file "
        "there to confirm that");
    return STEP_END;
}

/* The snapshots that the volume got on its present node are not those of the chosen copy. */
static int use_snapshots_of_copy(struct work *w, const struct snap *snap,
                                 const struct node_volume_reply *reply, struct err *err)
{
    const struct volume *old = state_get_volume(snap, &w->v->id);
    const struct uuid *holder = !old                            ? &w->v->node_id
                                : volume_is_replacing_copy(old) ? &old->from_node
                                                                : &old->node_id;
    const struct volume_report *present =
        uuid_eq(holder, &w->v->node_id) ? NULL
                                        : volume_report_of(state_get_node(snap, holder), &w->v->id);
    return reply->lists_snapshots &&
                   volume_take_over_snapshots(w->arena, w->v, reply->snapshots,
                                              present ? present->since : INT64_MAX) < 0
               ? err_set(err, -ENOMEM, "out of memory")
               : 0;
}

/* The node has described a volume to adopt, or the copy that an operator has chosen. */
static enum step step_after_description(struct work *w, const struct node_volume_reply *reply)
{
    cleanup_snap struct snap *snap = state_pin(w->s->state);
    struct err err;
    int r = w->step == STEP_INSPECT
                ? use_snapshots_of_copy(w, snap, reply, &err)
                : volume_recovery_complete(w->arena, snap, w->v, reply->described,
                                           server_stamp(w->s), &err);
    if (r == 0 && model_encoded_size(&volume_schema, w->v) > VOLUME_KIB << 10)
        r = err_set(&err, -EINVAL, "its definition is too large (the limit is %d KiB)", VOLUME_KIB);
    if (r < 0)
        set_error(w, r == -EINVAL ? 400 : 503, err.text);
    return r < 0 ? STEP_END : STEP_FOUND;
}

/* Without a record or a directory there is no copy, and a plugin could only delete shared data. A
 * copy that is unavailable is forgotten in the same way, unless its plugin may yet recover. */
static bool finds_no_copy(const struct work *w, const struct rpc_call *call)
{
    if (w->step != STEP_MATCH || !call->code)
        return false;
    cleanup_snap struct snap *snap = state_pin(w->s->state);
    const struct volume_report *r = volume_report_of(state_get_node(snap, &w->copy_on), &w->v->id);
    return (call->code == 404 && strstr(call->err.text, "unknown volume")) ||
           ((w->v->returned_at || volume_plugin_is_measured(w->v->plugin_id)) && r &&
            !isempty(r->failure) && strstr(call->err.text, "is unavailable on its node"));
}

static void on_node_response(struct rpc_call *call)
{
    struct work *w = call->ctx;
    const struct node_volume_reply *reply = call->reply;
    bool deletes = w->step == STEP_DELETE;
    w->request = NULL;
    if (!w->s) {
        rpc_call_free(call);
        arena_free(w->arena);
        return;
    }
    if (!call->code && w->step == STEP_EXECUTE && strlen(nonull(reply->host_path)) >= PATH_MAX)
        call->code = err_set(&call->err, 500, "the node's path is too long (the limit is %d bytes)",
                             PATH_MAX - 1);
    const bool has_no_copy = finds_no_copy(w, call);
    if (call->code && w->call && w->step == STEP_DROP_COPY)
        call->code = err_wrap(&call->err, 409, "its kept copy on node %s cannot be deleted",
                              UUID_Z(&w->copy_on));
    if (call->code && !has_no_copy && !(deletes && w->o.force))
        set_error(w, call->code, call->err.text);
    if (removes_copy(w) && call->code && !has_no_copy) {
        finish_work(w);
        rpc_call_free(call);
        return;
    }
    if (w->o.type == VOLUME_ADOPT || w->step == STEP_INSPECT) {
        w->step = call->code ? STEP_END : step_after_description(w, reply);
    } else if (w->step == STEP_VERIFY) {
        w->inode = reply->inode;
        w->birth_time = reply->birth_time;
        w->step = !may_drop_copy(w) ? STEP_END : w->inode ? STEP_MATCH : STEP_DROP_COPY;
    } else if (w->step == STEP_MATCH) {
        w->keep_data |= has_no_copy || is_same_directory(w, reply);
        w->step = STEP_DROP_COPY;
    } else if (w->step == STEP_CLEAR) {
        w->step = call->code ? STEP_END : needs_copy(w) ? STEP_FILL : STEP_EXECUTE;
    } else if (w->step == STEP_DROP_COPY) {
        w->step = STEP_COPY_GONE;
    } else if (w->step == STEP_MARK || w->step == STEP_SEEK) {
        w->step = call->code ? STEP_END : step_after_marker(w, reply);
    } else if (w->step >= STEP_STAGE && w->step <= STEP_SIZE) {
        if (w->step == STEP_SIZE && !call->code)
            w->v->capacity = reported_capacity(reply);
        w->step = call->code ? STEP_END : step_after_fill(w);
    } else if (deletes && w->before && call->code == 409) {
        w->step = STEP_RELEASE; /* It is in use there, and the node has changed nothing. */
    } else if (deletes) {
        w->step = call->code && !w->o.force ? STEP_END : STEP_FORGET;
    } else if (!w->call && rpc_failed_with(call, "No path to node")) {
        w->step = STEP_END; /* The node has not connected to a new leader yet. */
    } else if (call->code) {
        w->step = w->o.type == VOLUME_ADD        ? STEP_MARK_DELETED
                  : w->o.type == VOLUME_ROLLBACK ? STEP_COMMIT /* The volume stays usable. */
                  : w->before                    ? STEP_RELEASE
                                                 : STEP_END;
    } else if (w->o.fill && w->o.fill(w->arena, w->v, &w->o, reply, server_stamp(w->s)) < 0) {
        set_error(w, 503, "out of memory");
        w->step = STEP_END;
    } else {
        w->step = needs_copy(w)                  ? STEP_MARK
                  : w->o.type == VOLUME_TRANSFER ? step_after_data(w)
                                                 : STEP_COMMIT;
    }
    rpc_call_free(call);
    volume_work_continue(w);
}

/* Adds the address and token for reading the data from the source node. */
static int add_origin(struct server *s, const struct volume *v, struct arena *arena,
                      struct node_volume_args *a)
{
    cleanup_snap struct snap *snap = state_pin(s->state);
    const struct node *n = state_get_node(snap, &v->from_node);
    if (!n)
        return 0; /* The target then reports that the source is unreachable. */
    a->from_node = n->id;
    a->from_tls = n->tls_enabled;
    a->from_address = arena_strdup(arena, nonull(n->http_addr));
    a->from_token = volume_move_token(arena, v, n);
    return a->from_address && a->from_token ? 0 : -ENOMEM;
}

struct rpc_call *volume_node_call(struct server *s, const struct volume *v, const char *name,
                                  const char *snapshot)
{
    char method[64];
    snprintf(method, sizeof(method), "ClientHostVolume.%s", name);
    struct rpc_call *call = rpc_call_new(s->rpc, method);
    if (!call)
        return NULL;
    struct node_volume_args *a = call->args;
    a->id = v->id;
    a->node_id = v->node_id;
    a->name = arena_strdup(call->arena, v->name);
    a->plugin_id = arena_strdup(call->arena, v->plugin_id);
    a->host_path = arena_strdup(call->arena, v->host_path);
    a->snapshot = arena_strdup(call->arena, snapshot);
    a->capacity_min = v->capacity_min;
    a->capacity_max = v->capacity_max;
    a->capacity = v->capacity;
    a->c.ns = arena_strdup(call->arena, v->ns);
    a->c.region = s->o->region;
    call->own = true;
    for (size_t i = 0; i < v->parameters.n; i++)
        if (smap_set(call->arena, &a->parameters, v->parameters.items[i].key,
                     v->parameters.items[i].value) < 0)
            return rpc_call_free(call);
    return call;
}

static int64_t marker_of(const struct work *w)
{
    cleanup_snap struct snap *snap = state_pin(w->s->state);
    return volume_move_marker(w->v, state_get_node(snap, &w->v->from_node));
}

static int64_t stored_return_time(const struct work *w)
{
    cleanup_snap struct snap *snap = state_pin(w->s->state);
    const struct volume *v = state_get_volume(snap, &w->v->id);
    return v ? v->returned_at : 0;
}

/* The node keeps this for servers that restore an older snapshot. */
static int add_definition(const struct work *w, struct arena *arena, struct node_volume_args *a)
{
    const struct volume *v = model_copy(&volume_schema, arena, w->v);
    if (!v)
        return -ENOMEM;
    a->request_time = server_stamp(w->s);
    a->create_time = v->create_time ? v->create_time : a->request_time;
    a->capabilities = v->capabilities;
    a->constraints = v->constraints;
    a->arriving = streq(v->unfinished, VOLUME_MOVE);
    return 0;
}

static int add_step_arguments(const struct work *w, struct arena *arena, struct node_volume_args *a)
{
    switch (w->step) {
    case STEP_VERIFY: /* The target of a move learns of its success before the source is deleted. */
        a->returned_at = stored_return_time(w);
        a->drops_copy = w->v->copies.n <= 1 && may_drop_copy(w);
        a->vouches = true;
        return add_definition(w, arena, a);
    case STEP_INSPECT:
        a->vouches = true;
        return 0;
    case STEP_EXECUTE:
        a->describe = w->o.type == VOLUME_ADOPT;
        a->must_exist = w->o.type == VOLUME_TRANSFER
                            ? !needs_copy(w)
                            : isempty(w->v->unfinished) && !isempty(w->v->plugin_id);
        a->must_be_original = w->o.type == VOLUME_TRANSFER && a->must_exist;
        if (needs_copy(w) && w->v->snapshots.n && !volume_is_replacing_copy(w->v))
            a->capacity_min = a->capacity_max = a->capacity = 0;
        return a->describe ? 0 : add_definition(w, arena, a);
    case STEP_MARK:
        a->create_marker = marker_of(w);
        return 0;
    case STEP_SEEK:
        a->node_id = w->v->from_node;
        a->remove_marker = marker_of(w);
        a->must_be_original = replaces_copy(w);
        return 0;
    case STEP_REPLACE:
        a->must_exist = a->from_stage = true;
        return add_definition(w, arena, a);
    case STEP_STAGE:
    case STEP_FILL:
        a->stage = w->step == STEP_STAGE;
        a->used = w->used;
        a->from_stage = w->is_staged && !w->o.snapshot;
        return add_origin(w->s, w->v, arena, a);
    case STEP_MATCH:
    case STEP_DROP_COPY:
        a->node_id = w->copy_on;
        a->keep_data = w->keep_data;
        return 0;
    default:
        return 0;
    }
}

static void on_leader_confirmed(void *ctx, int r)
{
    struct work *w = ctx;
    w->deposed |= r < 0;
    if (w->deposed) {
        volume_work_continue(w);
        return;
    }
    struct rpc_call *call = volume_node_call(w->s, w->v, w->method, w->o.snapshot);
    if (call && add_step_arguments(w, call->arena, call->args) < 0)
        call = rpc_call_free(call);
    if (!call) {
        set_error(w, 503, "out of memory");
        w->step = STEP_END;
        volume_work_continue(w);
        return;
    }
    call->done = on_node_response;
    call->ctx = w;
    w->request = call;
    w->sent_at = w->s->env->mono(w->s->env);
    rpc_invoke(w->s->rpc, call);
}

/* Confirms the leadership first: nodes obey every server, even a former leader that was frozen. */
static void call_node(struct work *w, const char *method)
{
    struct server_env *env = w->s->env;
    w->method = method;
    const int r = env->confirm ? env->confirm(env, on_leader_confirmed, w) : 0;
    if (r < 0 || !env->confirm)
        on_leader_confirmed(w, r);
}

static void prepare_commit(struct work *w)
{
    w->step = STEP_COMMIT;
    w->v->unfinished = w->v->failure = NULL;
    w->v->failing_since = 0;
    w->v->from_node = w->v->failed_node = (struct uuid){0};
}

/* Returns whether the target has the data of all these volumes, either in place or, if that is
 * enough, `staged`. */
static bool has_all_data(const struct work *w, const struct snap *snap, struct objs all,
                         bool staged)
{
    OBJS_FOR (const struct move_volume, each, all) {
        const struct volume *v = state_get_volume(snap, &each->id);
        const struct work *other = volume_work_find(w->s, &each->id);
        if (!v || (isempty(v->unfinished) && uuid_eq(&v->node_id, &w->v->node_id)))
            continue;
        if (!other || other->o.type != VOLUME_TRANSFER)
            return false;
        const bool is_copied = other->step == STEP_COMMIT ||
                               (other->step == STEP_AWAIT_OTHERS && !other->awaits_replacement);
        if (!is_copied && !(staged && other->is_staged))
            return false;
    }
    return true;
}

/* The old copies of a move belong together, so none is replaced before all can be. */
static void replace_together(struct server *s, struct objs all)
{
    OBJS_FOR (const struct move_volume, each, all) {
        struct work *w = volume_work_find(s, &each->id);
        if (!w || w->step != STEP_AWAIT_OTHERS || !w->awaits_replacement)
            continue;
        w->awaits_replacement = false;
        w->step = STEP_REPLACE;
        volume_work_continue(w);
    }
}

/* The volumes of a move change nodes in one entry, once all of them have been copied, so that no
 * failure parts them. Earlier formats need an entry for each. */
static void commit_together(struct work *w)
{
    struct server *s = w->s;
    cleanup_snap struct snap *snap = state_pin(s->state);
    const struct move *m = state_move_of_volume(snap, w->v);
    const struct objs all =
        m ? m->volumes : (struct objs){(void *[]){&(struct move_volume){w->v->id}}, 1};
    if (!has_all_data(w, snap, all, false)) {
        if (has_all_data(w, snap, all, true))
            replace_together(s, all);
        return;
    }
    OBJS_FOR (const struct move_volume, each, all) {
        struct work *other = volume_work_find(s, &each->id);
        if (!other || other == w || other->step != STEP_AWAIT_OTHERS)
            continue;
        prepare_commit(other);
        if (s->env->command_version < MOVE_FORMAT || objs_add(w->arena, &w->companions, other) < 0)
            volume_work_continue(other);
    }
    w->step = STEP_COMMIT;
    volume_work_continue(w);
}

/* A caller gets the error in its response. A controller's error is stored for `volume status`, once
 * per reason. */
static bool has_new_failure(const struct work *w)
{
    return w->code && !w->call && !w->error_saved && !isempty(w->v->unfinished) &&
           !streq(w->err.text, w->v->failure);
}

void volume_work_continue(struct work *w)
{
    if (w->deposed) {
        if (w->step != STEP_END)
            set_error(w, 500, log_error_text(-ECANCELED));
        finish_work(w);
        return;
    }
    switch (w->step) {
    case STEP_STORE:
        propose_op(w, VOLUME_OP_NEW);
        break;
    case STEP_RESERVE:
        reserve_quota(w);
        break;
    case STEP_RELEASE:
        propose_volume(w, VOLUME_OP_SET, w->before);
        break;
    case STEP_CLEAR:
    case STEP_PRUNE:
        call_node(w, "SnapshotDelete");
        break;
    case STEP_EXECUTE:
        call_node(w, w->o.method);
        break;
    case STEP_STAGE:
    case STEP_FILL:
        call_node(w, "Fill");
        break;
    case STEP_SNAPSHOT:
        call_node(w, "Snapshot");
        break;
    case STEP_REPLACE:
    case STEP_SIZE:
        call_node(w, "Create");
        break;
    case STEP_MARK:
    case STEP_SEEK:
    case STEP_VERIFY:
    case STEP_MATCH:
    case STEP_INSPECT:
        call_node(w, "Usage");
        break;
    case STEP_DROP_COPY:
        call_node(w, "Delete");
        break;
    case STEP_AWAIT_OTHERS:
        commit_together(w);
        break;
    case STEP_COMMIT:
        prepare_commit(w);
        propose_op(w, VOLUME_OP_SET);
        break;
    case STEP_ABORT_MOVE:
        propose_op(w, VOLUME_OP_SET);
        break;
    case STEP_COPY_GONE:
        w->v->from_node = w->copy_on;
        propose_op(w, VOLUME_OP_LEFT);
        break;
    case STEP_FOUND:
        propose_op(w, VOLUME_OP_FOUND);
        break;
    case STEP_SAVE_ERROR:
        w->error_saved = true;
        w->v->failure = w->err.text;
        propose_op(w, VOLUME_OP_FAILED);
        break;
    case STEP_MARK_DELETED:
        w->v->unfinished = w->o.type == VOLUME_ROLLBACK
                               ? arena_printf(w->arena, VOLUME_RESTORE "%s", w->o.snapshot)
                               : VOLUME_DELETE;
        propose_op(w, VOLUME_OP_MARK_DELETED);
        break;
    case STEP_DELETE:
        call_node(w, "Delete");
        break;
    case STEP_FORGET:
        propose_op(w, VOLUME_OP_FORGET);
        break;
    case STEP_END:
        if (has_new_failure(w)) {
            w->step = STEP_SAVE_ERROR;
            volume_work_continue(w);
        } else {
            finish_work(w);
        }
        break;
    }
}

/* --- starting and aborting --- */

struct work *volume_work_find(struct server *s, const struct uuid *id)
{
    list_for_each_safe (it, &s->volume_works->active)
        if (uuid_eq(&list_item(it, struct work, link)->v->id, id))
            return list_item(it, struct work, link);
    return NULL;
}

struct work *volume_work_new(struct server *s, const struct volume *v,
                             const struct volume_action *o)
{
    struct arena *a = arena_new(0);
    struct work *w = a ? arena_new_of(a, struct work) : NULL;
    if (w)
        *w = (struct work){.s = s,
                           .arena = a,
                           .v = model_copy(&volume_schema, a, v),
                           .o = *o,
                           .had_snapshots = v->snapshots.n};
    if (w && w->v && (!o->snapshot || (w->o.snapshot = arena_strdup(a, o->snapshot)))) {
        list_add_tail(&s->volume_works->active, &w->link);
        return w;
    }
    arena_free(a);
    return NULL;
}

static bool grows_under_quota(const struct server *s, const struct snap *snap,
                              const struct volume *old, const struct volume *v)
{
    const struct quota *q = state_quota_of(snap, v->ns);
    return old && q && quota_volumes_max(q, s->o->region) < INT64_MAX &&
           (v->capacity_min > old->capacity_min || v->capacity_max > old->capacity_max ||
            v->capacity > old->capacity) &&
           MAX(v->capacity, MAX(v->capacity_min, v->capacity_max)) > volume_quota_bytes(old);
}

/* Every entry about a volume contains all of it, and none may fail after the node has acted. */
static int check_limits(struct server *s, const struct snap *snap, const struct volume *v,
                        const struct volume_action *o, struct err *err)
{
    const bool adds =
        o->type == VOLUME_ADD || (o->type == VOLUME_CHANGE && !streq(o->method, "SnapshotDelete"));
    if (adds && model_encoded_size(&volume_schema, v) + strlen(nonull(o->snapshot)) > VOLUME_KIB
                                                                                          << 10)
        return err_set(
            err, -E2BIG,
            "the volume's definition and list of snapshots are too large (the limit is %d KiB)",
            VOLUME_KIB);
    if (o->type != VOLUME_ADD)
        return 0;
    size_t pending = 0;
    list_for_each (it, &s->volume_works->active) {
        const struct work *other = list_item(it, struct work, link);
        pending += other->step == STEP_STORE && uuid_eq(&other->v->node_id, &v->node_id);
    }
    return volume_check_count(snap, &v->node_id, v->ns, pending, err);
}

/* A move waits for changes, so one after another could prolong a drain for ever. */
static bool drain_is_overdue(struct server *s, const struct snap *snap, const struct volume *v)
{
    const struct node *n = state_get_node(snap, &v->node_id);
    return n && n->drain && !drain_has_time(n, s->env->now(s->env));
}

/* Nothing else would delete the kept copies, but a deletion that is refused must leave them. */
static bool deletes_kept_copies(struct work *w, const struct snap *snap, const struct volume *v)
{
    struct objs users = {0};
    for (size_t i = 0; i < v->copies.n; i++)
        if (!volume_is_kept_on(v, &v->copies.items[i]) ||
            state_move_keeps_copy(snap, v, &v->copies.items[i]) ||
            !node_is_up(state_get_node(snap, &v->copies.items[i])))
            return false;
    return v->copies.n && isempty(v->unfinished) && !v->unconfirmed &&
           node_is_up(state_get_node(snap, &v->node_id)) &&
           volume_users(w->arena, snap, v, &users) == 0 && !users.n;
}

void volume_work_start(struct server *s, struct rpc_call *call, const struct volume *v,
                       const struct volume_action *o,
                       void (*done)(struct rpc_call *call, const struct volume *v))
{
    static const enum step first[] = {
        [VOLUME_ADD] = STEP_STORE,           [VOLUME_CHANGE] = STEP_EXECUTE,
        [VOLUME_REMOVE] = STEP_MARK_DELETED, [VOLUME_ROLLBACK] = STEP_MARK_DELETED,
        [VOLUME_ADOPT] = STEP_EXECUTE,       [VOLUME_CHOOSE] = STEP_INSPECT};
    struct work *w = NULL;
    struct snap *snap = state_pin(s->state);
    const struct volume *old = state_get_volume(snap, &v->id);
    const bool reserves = o->type == VOLUME_CHANGE && grows_under_quota(s, snap, old, v);
    const bool may_withdraw = o->type == VOLUME_REMOVE && !o->force && old;
    struct err err;
    if (volume_work_find(s, &v->id))
        rpc_fail(call, 409, "volume %s is being changed: try again", UUID_Z(&v->id));
    else if (o->type == VOLUME_REMOVE && !o->force && old && !isempty(old->conflict) &&
             !old->unconfirmed)
        rpc_fail(call, 409, "volume %s: %s", UUID_Z(&v->id), old->conflict);
    else if (o->type == VOLUME_CHANGE && drain_is_overdue(s, snap, v))
        rpc_fail(call, 409, "the node of volume %s is finishing a drain: try again",
                 UUID_Z(&v->id));
    else if (check_limits(s, snap, v, o, &err) < 0)
        rpc_fail(call, 400, "%s", err.text);
    else if (!(w = volume_work_new(s, v, o)))
        rpc_fail(call, 503, "out of memory");
    else if ((reserves || may_withdraw) && !(w->before = model_copy(&volume_schema, w->arena, old)))
        set_error(w, 503, "out of memory");
    else if (may_withdraw && deletes_kept_copies(w, snap, old))
        w->copies_to_drop = w->before->copies;
    state_unpin(snap);
    if (!w)
        return;
    w->call = call;
    w->done = done;
    w->step = w->code ? STEP_END : reserves ? STEP_RESERVE : first[o->type];
    if (streq(o->method, "Snapshot"))
        w->step = STEP_CLEAR;
    if (w->copies_to_drop.n)
        w->step = drop_next_copy(w);
    volume_work_continue(w);
}

static void on_move_applied(void *ctx, int r, const struct fsm_result *res)
{
    const struct work w = *(struct work *)ctx;
    finish_work(ctx);
    w.move_cb(w.move_ctx, r, res);
}

int volume_propose_move(void *ctx, const struct command *c, env_proposed_cb cb, void *cb_ctx)
{
    struct server *s = ctx;
    cleanup_snap struct snap *snap = state_pin(s->state);
    const struct volume *v = c->volume.object, *stored = state_get_volume(snap, &v->id);
    if (!stored || stored->modify_index != v->modify_index || stored->unconfirmed ||
        volume_work_find(s, &v->id))
        return -EAGAIN;
    /* The operation blocks other changes until the command is applied. */
    struct work *w = volume_work_new(s, v, &(struct volume_action){.type = VOLUME_TRANSFER});
    if (!w)
        return -ENOMEM;
    w->step = STEP_END;
    w->move_cb = cb;
    w->move_ctx = cb_ctx;
    const int r = send_command(w, VOLUME_OP_SET, w->v, on_move_applied);
    if (r < 0)
        finish_work(w);
    return r;
}

void volume_works_abort(struct server *s)
{
    list_for_each_safe (it, &s->volume_works->active) {
        struct work *w = list_item(it, struct work, link);
        w->deposed = true;
        if (w->step == STEP_AWAIT_OTHERS)
            finish_work(w);
        else if (w->request) {
            set_error(w, 500, log_error_text(-ECANCELED));
            rpc_cancel(w->request);
        }
    }
}

void volume_works_shutdown(struct server *s)
{
    list_for_each_safe (it, &s->volume_works->active) {
        struct work *w = list_item(it, struct work, link);
        w->deposed = true;
        if (w->step == STEP_AWAIT_OTHERS) {
            finish_work(w);
            continue;
        }
        if (!w->request)
            continue;
        list_del(&w->link);
        w->s = NULL;
        if (w->call)
            rpc_fail(take_ptr(w->call), 503, "agent is shutting down");
        rpc_cancel(w->request);
    }
}

int volume_apply_response(struct arena *a, struct volume *v, const struct volume_action *o,
                          const struct node_volume_reply *reply, nsec_t now unused_arg)
{
    if (streq(o->method, "Register"))
        return 0;
    v->host_path = arena_strdup(a, nonull(reply->host_path));
    v->capacity = reported_capacity(reply);
    return v->host_path ? 0 : -ENOMEM;
}
