// SPDX-License-Identifier: Apache-2.0
/* One move can make room for another, so the plan goes over all groups until nothing moves. */
#include "server/controllers/rebalance.h"

#include "model/csi.h"
#include "model/deployment.h"
#include "sched/rules/availability.h"
#include "sched/place/rebalance.h"
#include "sched/place/run.h"
#include "sched/reconcile/reconcile.h"
#include "state/by_group.h"
#include "state/instances.h"

enum { ROUNDS_MAX = 32 };
#define UNHEALTHY_MEMBER "an unhealthy allocation, which `nomad alloc stop` replaces"

struct movable_group {
    struct job *job;
    struct task_group *group;
    struct objs movers;
};

struct planner {
    struct arena *a;
    const struct rebalance_input *in;
    struct rebalance_plan *out;
    struct objs groups;
    size_t last_order;
};

bool alloc_is_suspended(const struct snap *snap, const struct allocation *x)
{
    return alloc_was_healthy(x) &&
           alloc_standing(x, state_get_node(snap, &x->node_id)) == STANDING_STARTING;
}

int rebalance_add_target(struct arena *a, struct command *c, const struct uuid *alloc_id,
                         const struct uuid *target)
{
    return uuids_add(a, &c->alloc_transition.ids, alloc_id)
               ?: uuids_add(a, &c->alloc_transition.targets, target ?: &(struct uuid){{0}});
}

int rebalance_add_moves(struct arena *a, struct command *c, struct objs moves, bool cancels)
{
    OBJS_FOR (const struct rebalance_move, m, moves)
        if (rebalance_add_target(a, c, &m->alloc_id, cancels ? NULL : &m->to_id) < 0)
            return -ENOMEM;
    return 0;
}

printf_like(3, 4) static int add_note(struct planner *p, const struct job *j, const char *format,
                                      ...)
{
    va_list ap;
    va_start(ap, format);
    const struct rebalance_note note = {j->ns, j->id, arena_vprintf(p->a, format, ap)};
    va_end(ap);
    return note.text ? objs_add_copy(p->a, &p->out->notes, &note, sizeof(note)) : -ENOMEM;
}

static int add_move(struct planner *p, const struct allocation *x, const struct uuid *to,
                    enum rebalance_reason reason, size_t order)
{
    const struct node *n = state_get_node(p->in->snap, to);
    const struct rebalance_move m = {x->id,           x->node_id, *to,          x->ns,
                                     x->job_id,       x->name,    x->node_name, n ? n->name : NULL,
                                     (int32_t)reason, order};
    return objs_add_copy(p->a, &p->out->moves, &m, sizeof(m));
}

/* --- what may move --- */

/* The youngest allocations move first. */
static int compare_movers(const void *left, const void *right)
{
    const struct allocation *a = (*(struct mover *const *)left)->original,
                            *b = (*(struct mover *const *)right)->original;
    return COMPARE(b->create_index, a->create_index)
               ?: strverscmp(nonull(b->name), nonull(a->name));
}

/* Returns why this allocation keeps its group from being moved, or NULL. */
static const char *find_obstacle(const struct planner *p, const struct task_group *g,
                                 const struct allocation *x, const struct node *n)
{
    const struct admission second = {p->in->snap, .job = x->job, .alloc = x};
    const struct allocation *next = state_get_alloc(p->in->snap, &x->next_allocation);
    if (group_has_csi_plugin(g))
        return "a CSI plugin, which the volumes on its node may need";
    if (group_has_local_data(g) && !p->in->moves_local_data)
        return group_has_csi_volume(g) ? "a CSI volume, whose users only -local-data moves"
                                       : "local data, which only -local-data moves";
    if (group_max_migrations(g) < 1)
        return "migrate.max_parallel = 0";
    if (!group_starts_first(g) && sched_forbids_duplicate(x))
        return "a required disk or a disconnect block that forbids a second instance, which a "
               "partition during a move could cause";
    if (next && !alloc_terminal(next))
        return "an allocation whose earlier replacement has not ended";
    if (group_starts_first(g) && !quotas_countable.admits(&second))
        return "migrate.start_first, and its quota has no room for another instance";
    if (alloc_is_suspended(p->in->snap, x))
        return "an allocation that is paused or waits to restart";
    return alloc_standing(x, n) == STANDING_UNHEALTHY || alloc_has_relapsed(x) ? UNHEALTHY_MEMBER
                                                                               : NULL;
}

static int add_group(struct planner *p, const struct job *j, struct task_group *g,
                     struct objs allocs)
{
    struct movable_group group = {(struct job *)j, g};
    const char *obstacle = NULL;
    bool has_failed = false;
    OBJS_FOR (const struct allocation, x, allocs) {
        has_failed |= x->client_status == ALLOC_FAILED && state_alloc_has_result(p->in->snap, j, x);
        const struct node *n = alloc_terminal(x) ? NULL : state_get_node(p->in->snap, &x->node_id);
        if (!n || n->status != NODE_READY || n->drain || alloc_is_canary(x))
            continue;
        obstacle = obstacle ? obstacle : find_obstacle(p, g, x, n);
        const struct mover m = {x, x, REBALANCE_NO_REASON};
        if (objs_add_copy(p->a, &group.movers, &m, sizeof(m)) < 0)
            return -ENOMEM;
    }
    if (!group.movers.n)
        return 0;
    if (obstacle || has_failed)
        return add_note(p, j, "group \"%s\" has %s", g->name, obstacle ?: UNHEALTHY_MEMBER);
    objs_sort(group.movers, compare_movers);
    return objs_add_copy(p->a, &p->groups, &group, sizeof(group));
}

static int add_job(struct planner *p, const struct job *j)
{
    const struct snap *snap = p->in->snap;
    const struct job_stats *stats = state_get_job_stats(snap, j->ns, j->id);
    cleanup_map struct map by_group = {0};
    struct state_iter it;
    if (j->type != JOB_SERVICE || j->stop || !stats || !stats->live_allocs)
        return 0;
    if (stats->rebalancing || stats->migrating)
        return add_note(p, j, "some of its allocations are already being moved");
    if (state_job_is_deploying(snap, j) || state_has_outgoing_allocs(snap, j))
        return add_note(p, j, "its latest version is not completely deployed");
    state_allocs_by_job(&it, snap, j->ns, j->id);
    int r = allocs_by_group(&it, p->a, &by_group);
    OBJS_FOR (struct task_group, g, j->task_groups)
        r = r < 0 ? r : add_group(p, j, g, allocs_of_group(&by_group, g->name));
    return r;
}

static int for_each_job(struct planner *p, int (*add)(struct planner *p, const struct job *j))
{
    struct state_iter it;
    int r = 0;
    if (p->in->job)
        return add(p, p->in->job);
    state_iter_all(&it, p->in->snap, TABLE_JOBS);
    for (const struct job *j; r == 0 && (j = state_next(&it));)
        r = add(p, j);
    return r;
}

/* --- the plan --- */

/* Returns the number of moves. A group that is too expensive is left out from then on. */
static int move_group(struct planner *p, struct ledger *l, struct scratch *x,
                      struct movable_group *g, int most)
{
    const struct budget_cancel cancel = p->in->cancel;
    const struct place_input in = {.job = g->job,
                                   .cancel = cancel,
                                   .empty_first = state_scheduler_config(p->in->snap)->algorithm ==
                                                  SCHEDULER_SPREAD};
    struct err err = {{0}};
    if (cancel.cancelled && cancel.cancelled(cancel.ctx))
        return -ECANCELED;
    const int r = g->movers.n && most > 0
                      ? rebalance_group(l, x, p->a, &in, g->group, g->movers, most, &err)
                      : 0;
    OBJS_FOR (struct mover, m, g->movers)
        m->order = m->order ? m->order : ++p->last_order;
    if (r >= 0 || r == -ENOMEM)
        return r;
    OBJS_FOR (const struct mover, m, g->movers)
        if (m->current != m->original && ledger_alloc(l, m->current, m->original) < 0)
            return -ENOMEM;
    g->movers.n = 0;
    return add_note(p, g->job, "%s", err.text);
}

static int move_until_stable(struct planner *p)
{
    struct ledger *l = ledger_new();
    struct scratch x = {0};
    int r = l ? ledger_load(l, p->in->snap) : -ENOMEM, moves = 0;
    for (int round = 0, before = -1; r >= 0 && moves > before && round < ROUNDS_MAX; round++) {
        before = moves;
        for (size_t i = 0; r >= 0 && i < p->groups.n; i++) {
            r = move_group(p, l, &x, p->groups.items[i], REBALANCE_MOVES_MAX - moves);
            moves += MAX(r, 0);
        }
    }
    scratch_free(&x);
    ledger_free(l);
    return MIN(r, 0);
}

static int report_group(struct planner *p, const struct movable_group *g)
{
    size_t stranded = 0;
    bool lacks_room = false;
    OBJS_FOR (const struct mover, m, g->movers) {
        stranded += m->is_stranded;
        lacks_room |= m->lacks_room;
        if (!uuid_eq(&m->current->node_id, &m->original->node_id) &&
            add_move(p, m->original, &m->current->node_id, m->reason, m->order) < 0)
            return -ENOMEM;
    }
    if (stranded)
        return add_note(p, g->job,
                        "group \"%s\" violates a constraint with %zu of its allocations, and no "
                        "suitable node has room",
                        g->group->name, stranded);
    if (lacks_room)
        return add_note(p, g->job,
                        "a node that would be better for group \"%s\" has no room for it",
                        g->group->name);
    return 0;
}

static int compare_moves(const void *left, const void *right)
{
    const struct rebalance_move *a = *(void *const *)left, *b = *(void *const *)right;
    return COMPARE(a->order, b->order);
}

int rebalance_plan(struct arena *a, const struct rebalance_input *in, struct rebalance_plan *out)
{
    struct planner p = {a, in, out};
    int r = for_each_job(&p, add_job);
    if (r == 0 && p.groups.n)
        r = move_until_stable(&p);
    for (size_t i = 0; r == 0 && i < p.groups.n; i++)
        r = report_group(&p, p.groups.items[i]);
    objs_sort(out->moves, compare_moves);
    return r;
}

static int add_pending(struct planner *p, const struct job *j)
{
    struct state_iter it;
    state_allocs_by_job(&it, p->in->snap, j->ns, j->id);
    for (const struct allocation *x;
         p->out->moves.n < REBALANCE_MOVES_MAX && (x = state_next(&it));)
        if (alloc_awaits_rebalancing(x) &&
            add_move(p, x, alloc_rebalance_target(x), REBALANCE_NO_REASON, 0) < 0)
            return -ENOMEM;
    return 0;
}

int rebalance_list_pending(struct arena *a, const struct rebalance_input *in,
                           struct rebalance_plan *out)
{
    return for_each_job(&(struct planner){a, in, out}, add_pending);
}
