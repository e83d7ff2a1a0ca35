// SPDX-License-Identifier: Apache-2.0
/* The leader's controller for volumes. It resumes the operations that the log shows as unfinished,
 * rolls back moves that cannot succeed, deletes the copies that moves have left, and carries out
 * what volume_recovery.h decides after a restore. */
#include <errno.h>

#include "model/migration.h"
#include "server/apply/volume_rules.h"
#include "server/volumes/volume_recovery.h"
#include "server/volumes/volume_work_internal.h"
#include "state/moves.h"

#define RETRY_AFTER (15 * NSEC_SEC) /* For operations that a node has not finished. */
#define ADOPT_AGAIN_AFTER NSEC_MIN
#define OTHER_NODE_TIMEOUT (5 * NSEC_MIN) /* For the source of a move, or a node with a copy. */

struct unfinished {
    struct server *s;
    size_t n;
    struct uuid ids[];
};

static struct volume_action unfinished_action(const struct volume *v)
{
    if (has_prefix(v->unfinished, VOLUME_RESTORE))
        return (struct volume_action){.type = VOLUME_ROLLBACK,
                                      .method = "Restore",
                                      .snapshot = v->unfinished + strlen(VOLUME_RESTORE)};
    if (streq(v->unfinished, VOLUME_MOVE))
        return (struct volume_action){
            .type = VOLUME_TRANSFER, .method = "Create", .fill = volume_apply_response};
    if (streq(v->unfinished, VOLUME_REGISTER))
        return (struct volume_action){.type = VOLUME_CHANGE, .method = "Register"};
    return (struct volume_action){
        .type = VOLUME_CHANGE, .method = "Create", .fill = volume_apply_response};
}

static bool target_is_lost(const struct snap *snap, const struct volume *v)
{
    const struct node *to = state_get_node(snap, &v->node_id);
    return !to || node_is_away(to);
}

/* Returns whether the volume's move has turned back. *ret_failed is set if a transfer was the
 * cause. */
static bool should_abort_move(const struct snap *snap, const struct volume *v, bool *ret_failed)
{
    const struct move *m = streq(v->unfinished, VOLUME_MOVE) ? state_move_of_volume(snap, v) : NULL;
    *ret_failed =
        m && v->failing_since && m->failed_nodes.n && uuid_eq(m->failed_nodes.items, &v->node_id);
    return m && m->step == MOVE_RETURNING && state_get_node(snap, &v->from_node);
}

/* Returns the volume to its source node. The target's copy is then deleted. */
static void abort_move(struct server *s, const struct volume *v, bool failed)
{
    struct volume old = *v;
    old.node_id = v->from_node;
    old.unfinished = NULL;
    old.failed_node = failed ? v->node_id : (struct uuid){0};
    if (!failed) {
        old.failure = NULL;
        old.failing_since = 0;
    }
    struct work *w = volume_work_new(s, &old, &(struct volume_action){.type = VOLUME_CHANGE});
    if (!w)
        return;
    if (failed)
        log_warn("server", "volume %s (%s): its data could not go from node %s to node %s: %s",
                 v->name, UUID_Z(&v->id), UUID_Z(&v->from_node), UUID_Z(&v->node_id),
                 nonull(v->failure));
    w->copy_on = v->node_id;
    w->step = STEP_ABORT_MOVE;
    volume_work_continue(w);
}

static void resume_operation(struct server *s, const struct volume *v)
{
    struct volume_action o = unfinished_action(v);
    struct work *w = volume_work_new(s, v, &o);
    if (!w)
        return;
    w->step = streq(v->unfinished, VOLUME_DELETE) ? STEP_DELETE : STEP_EXECUTE;
    volume_work_continue(w);
}

/* Returns a node whose copy can be deleted now, or NULL. A copy on a purged node counts as gone. */
static const struct uuid *find_obsolete_copy(const struct snap *snap, const struct volume *v)
{
    for (size_t i = 0; i < v->copies.n; i++) {
        const struct node *n = state_get_node(snap, &v->copies.items[i]);
        if (!n || volume_copy_may_go(snap, v, n))
            return &v->copies.items[i];
    }
    return NULL;
}

/* The first step also tells the volume's node that its copy is the current one. */
static void drop_copy(struct server *s, const struct snap *snap, const struct volume *v,
                      const struct uuid *node)
{
    struct work *w = volume_work_new(s, v, &(struct volume_action){.type = VOLUME_CHANGE});
    if (!w)
        return;
    w->copy_on = *node;
    w->step = state_get_node(snap, node) ? STEP_VERIFY : STEP_COPY_GONE;
    volume_work_continue(w);
}

/* Returns the node that can continue the volume's unfinished operation now, or NULL. */
static const struct node *responsible_node(const struct snap *snap, const struct volume *v)
{
    const struct node *n = isempty(v->unfinished) ? NULL : state_get_node(snap, &v->node_id);
    return n && !node_is_away(n) ? n : NULL;
}

/* A node can keep its connection open and never respond, even after it has left the cluster. */
static bool is_request_stuck(const struct work *w, const struct snap *snap, const struct volume *v)
{
    const struct node_volume_args *args = w->request->args;
    if ((streq(v->unfinished, VOLUME_MOVE) || w->step == STEP_VERIFY) && target_is_lost(snap, v))
        return true;
    if (uuid_eq(&args->node_id, &v->node_id))
        return false;
    return !state_get_node(snap, &args->node_id) ||
           w->s->env->mono(w->s->env) > w->sent_at + OTHER_NODE_TIMEOUT;
}

/* Such a transfer rests, so that an operator can choose the old copy. */
static bool has_lost_source(const struct snap *snap, const struct volume *v)
{
    return volume_is_replacing_copy(v) && !node_is_up(state_get_node(snap, &v->from_node));
}

static void resume_volume(struct server *s, const struct snap *snap, const struct volume *v)
{
    const struct uuid *copy = find_obsolete_copy(snap, v);
    struct work *w = volume_work_find(s, &v->id);
    bool failed;
    const bool aborts = should_abort_move(snap, v, &failed);
    if (w && w->step == STEP_AWAIT_OTHERS) {
        w->step =
            aborts || (w->awaits_replacement && has_lost_source(snap, v)) ? STEP_END : w->step;
        volume_work_continue(w);
    } else if (w && w->request && (aborts || is_request_stuck(w, snap, v))) {
        w->error_saved |= aborts; /* The cancellation is no failure of the volume. */
        rpc_cancel(w->request);
    } else if (w && w->request && (w->step == STEP_SEEK || w->step == STEP_STAGE) &&
               has_lost_source(snap, v)) {
        w->code = err_set(&w->err, 503, "the node that has its data is down");
        rpc_cancel(w->request);
    }
    if (v->unconfirmed || (w && (!aborts || volume_work_find(s, &v->id))))
        return;
    if (aborts)
        abort_move(s, v, failed);
    else if (has_lost_source(snap, v) && v->failing_since)
        return;
    else if (responsible_node(snap, v))
        resume_operation(s, v);
    else if (copy || volume_awaits_confirmation(snap, v))
        drop_copy(s, snap, v, copy ?: v->copies.items);
}

static void resume_volumes(void *arg)
{
    struct unfinished *u = arg;
    struct server *s = u->s;
    cleanup_snap struct snap *snap = state_pin(s->state);
    for (size_t i = 0; s->leader && !s->closing && i < u->n; i++) {
        const struct volume *v = state_get_volume(snap, &u->ids[i]);
        if (v)
            resume_volume(s, snap, v);
    }
    free(u);
}

struct adoptions {
    struct server *s;
    struct arena *arena; /* Holds this struct. */
    struct objs volumes;
};

static void adopt_volumes(void *arg)
{
    static const struct volume_action action = {.type = VOLUME_ADOPT, .method = "Usage"};
    struct adoptions *all = arg;
    struct server *s = all->s;
    for (size_t i = 0; s->leader && !s->closing && i < all->volumes.n; i++) {
        const struct volume *v = all->volumes.items[i];
        struct work *w = volume_work_find(s, &v->id) ? NULL : volume_work_new(s, v, &action);
        if (!w)
            continue;
        w->step = STEP_EXECUTE;
        volume_work_continue(w);
    }
    arena_free(all->arena);
}

static int post_adoptions(struct server *s, const struct objs *volumes)
{
    struct arena *a = arena_new(0);
    struct adoptions *all = a ? arena_memdup(a, &(struct adoptions){s, a}, sizeof(*all)) : NULL;
    int r = all ? 0 : -ENOMEM;
    for (size_t i = 0; r == 0 && i < volumes->n; i++) {
        struct volume *v = model_copy(&volume_schema, a, volumes->items[i]);
        r = v ? objs_add(a, &all->volumes, v) : -ENOMEM;
    }
    if (r == 0)
        r = rpc_post(s->rpc, adopt_volumes, all);
    if (r < 0)
        arena_free(a);
    return r;
}

static int run_recovery(struct server *s, struct arena *a, const struct snap *snap, nsec_t now,
                        uint64_t seed[2], struct controller_result *ret)
{
    struct volume_recovery found;
    int r = volume_recovery_decide(a, snap, now, seed, &found);
    if (r < 0)
        return r;
    ret->commands = found.commands;
    ret->next = found.adoptions.n ? now + ADOPT_AGAIN_AFTER : found.next;
    return found.adoptions.n ? post_adoptions(s, &found.adoptions) : 0;
}

static bool is_unfinished(const struct volume *v)
{
    return !isempty(v->unfinished) || v->copies.n;
}

static int reconcile_volumes(void *ctx, struct arena *a, const struct snap *snap, nsec_t now,
                             uint64_t seed[2], struct controller_result *ret)
{
    struct server *s = ctx;
    struct state_iter it;
    const struct volume *v;
    struct uuids ids = {0};
    int r = run_recovery(s, a, snap, now, seed, ret);
    if (r < 0)
        return r;
    state_iter_all(&it, snap, TABLE_VOLUMES);
    while ((v = state_next(&it))) {
        bool failed;
        ret->busy |= is_unfinished(v);
        if (is_unfinished(v) &&
            (responsible_node(snap, v) || v->copies.n || should_abort_move(snap, v, &failed)) &&
            uuids_add(a, &ids, &v->id) < 0)
            return -ENOMEM;
    }
    if (!ids.n)
        return 0;
    struct unfinished *u = malloc(sizeof(*u) + ids.n * sizeof(*u->ids));
    if (!u)
        return -ENOMEM;
    u->s = s;
    u->n = ids.n;
    memcpy(u->ids, ids.items, ids.n * sizeof(*u->ids));
    ret->next = MIN(ret->next ? ret->next : INT64_MAX, now + RETRY_AFTER);
    r = rpc_post(s->rpc, resume_volumes, u);
    if (r < 0)
        free(u);
    return r;
}

/* Node changes matter while an operation is unfinished. A failed one waits for the retry timer. */
static bool is_relevant_change(const struct store_change *c, bool busy)
{
    const struct volume *v = c->table == TABLE_VOLUMES ? state_data(c->now) : NULL,
                        *before = v ? state_data(c->old) : NULL;
    const struct node *old = c->table == TABLE_NODES ? state_data(c->old) : NULL,
                      *now = c->table == TABLE_NODES ? state_data(c->now) : NULL;
    const struct move *m = c->table == TABLE_MOVES ? state_data(c->now) : NULL;
    if (volume_recovery_is_relevant(c) || (m && m->volumes.n && m->step != MOVE_PLANNED))
        return true;
    if (busy && c->table == TABLE_NODES)
        return !now || !old || node_is_away(now) != node_is_away(old) ||
               node_is_ready(now) != node_is_ready(old);
    bool failed = before && v->failing_since && !streq(v->failure, before->failure);
    return v && is_unfinished(v) && !failed;
}

const struct controller_ops volume_controller = {is_relevant_change, reconcile_volumes};
