// SPDX-License-Identifier: Apache-2.0
#include "diagnosis/move.h"

#include "model/migration.h"
#include "model/move_text.h"
#include "state/instances.h"
#include "state/moves.h"

/* --- one move --- */

static const char *phrase_reason(struct diagnoser *d, const struct move *m, bool may_read_job)
{
    const char *reason = move_explain(
        m, may_read_job && (!m->volumes.n || diagnoser_may(d, CAP_HOST_VOLUME_READ, m->ns)));
    return reason ? phrase_quote(d, reason) : NULL;
}

static const char *phrase_step(struct diagnoser *d, const struct move *m)
{
    const struct node *n = state_get_node(d->in.snap, &m->target_id);
    const char *target = n && d->may_read_nodes ? phrase_node(d, n) : "another node";
    switch (m->step) {
    case MOVE_RESERVED:
        return phrase(d, "capacity is reserved on %s", target);
    case MOVE_STOPPING:
        return n ? phrase(d, "it is stopping, and will start on %s", target) : "it is stopping";
    case MOVE_COPYING:
        return phrase(d, "its data are being copied to %s", target);
    case MOVE_STARTING:
        return uuid_eq(&m->target_id, &m->source_id) ? "it is starting again where its data are"
               : n                                   ? phrase(d, "it is starting on %s", target)
                                                     : "it has yet to be placed";
    case MOVE_CLEANING:
        return phrase(d, "it is on %s, and the old copy of its data is being deleted", target);
    case MOVE_RETURNING:
        return "it is returning to its node";
    default:
        return n ? phrase(d, "it is planned to go to %s", target) : "its target is being chosen";
    }
}

const char *phrase_move_state(struct diagnoser *d, const struct move *m, bool may_read_job)
{
    const char *reason = phrase_reason(d, m, may_read_job);
    if (!reason)
        return phrase_step(d, m);
    if (m->step != MOVE_PLANNED)
        return phrase(d, "%s: %s", phrase_step(d, m), reason);
    return move_is_stuck(m) || uuid_is_zero(&m->target_id)
               ? reason
               : phrase(d, "%s, but %s", phrase_step(d, m), reason);
}

/* A volume that is not in transit keeps the error of its last move, which may have had another
 * target. */
static bool is_failing_transfer(const struct move *m, const struct volume *v)
{
    if (!v->failing_since && isempty(v->failure))
        return false;
    return streq(v->unfinished, VOLUME_MOVE) ||
           (m->step == MOVE_COPYING && !uuid_eq(&v->node_id, &m->target_id) &&
            (!isempty(v->unfinished) || uuid_is_zero(&v->failed_node) ||
             uuid_eq(&v->failed_node, &m->target_id)));
}

const struct volume *move_find_awaited_volume(struct diagnoser *d, const struct move *m)
{
    const struct volume *busy = NULL;
    OBJS_FOR (const struct move_volume, moved, m->volumes) {
        const struct volume *v = state_get_volume(d->in.snap, &moved->id);
        if (v && is_failing_transfer(m, v))
            return v;
        if (v && !busy && volume_is_busy(v))
            busy = v;
    }
    return busy;
}

const char *move_transfer_error(struct diagnoser *d, const struct move *m)
{
    const struct uuid ends[] = {m->source_id, m->target_id};
    if (!m->volumes.n || !move_is_under_way(m))
        return NULL;
    const struct volume *v = move_find_awaited_volume(d, m);
    const bool needs_no_source = v && volume_is_unchanged_on(v, &m->target_id);
    for (size_t i = needs_no_source; m->step <= MOVE_COPYING && i < ARRAY_LEN(ends); i++) {
        const struct node *n = state_get_node(d->in.snap, &ends[i]);
        if (n && node_is_unreachable(n))
            return phrase(d, "%s is not responding", phrase_node(d, n));
    }
    if (!v || !is_failing_transfer(m, v))
        return NULL;
    if (!diagnoser_may(d, CAP_HOST_VOLUME_READ, v->ns) || isempty(v->failure))
        return "the transfer fails";
    return m->volumes.n > 1
               ? phrase(d, "host volume \"%s\": %s", nonull(v->name), phrase_quote(d, v->failure))
               : phrase_quote(d, v->failure);
}

const char *move_disk_error(struct diagnoser *d, const struct move *m, const struct allocation *x)
{
    const struct instance *i = m->step == MOVE_COPYING ? state_instance_of(d->in.snap, x) : NULL;
    const struct allocation *next = i ? state_get_alloc(d->in.snap, &i->alloc_id) : NULL;
    const char *event = next ? alloc_transfer_error(next) : NULL;
    if (!event)
        return NULL;
    const char *reason = strstr(event, ": ");
    return reason && diagnoser_may(d, CAP_READ_JOB, x->ns) ? phrase_quote(d, reason + 2)
                                                           : "the transfer fails";
}

/* The diagnosis would look for a node that has the volumes already, so it cannot judge those. */
struct cause *move_obstacle_cause(struct job_view *v, const struct move *m)
{
    const struct move_instance *i = move_find_instance(m, v->job);
    const struct task_group *g = i ? job_find_group(v->job, i->task_group) : NULL;
    struct cause *c = g && move_is_stuck(m) && m->wait == MOVE_WAIT_ROOM && !m->volumes.n
                          ? placement_cause(v, g, m->metrics, false)
                          : NULL;
    return c && diagnosis_needs_attention(c->health) && !cause_is(c, CAUSE_UNKNOWN) ? c : NULL;
}

/* --- the moves of a job --- */

static const struct move *find_move(const struct job_view *v, const struct allocation *x)
{
    const struct snap *snap = v->d->in.snap;
    return snap_count(snap, TABLE_MOVES) ? state_move_of_alloc(snap, x) : NULL;
}

static bool follows_volumes(struct diagnoser *d, const struct allocation *x, const struct move *m)
{
    return alloc_terminal(x) && m->volumes.n && move_is_under_way(m) &&
           (m->step == MOVE_RETURNING || !uuid_is_zero(&m->target_id)) &&
           !move_transfer_error(d, m);
}

bool moves_explain_placement(const struct job_view *v, const struct task_group *g, int64_t missing)
{
    int64_t in_transit = 0;
    bool is_any_kept = false;
    OBJS_FOR (const struct allocation, x, v->allocs) {
        const struct move *m = uuid_is_zero(&x->next_allocation) && streq(x->task_group, g->name)
                                   ? find_move(v, x)
                                   : NULL;
        in_transit += m && follows_volumes(v->d, x, m);
        is_any_kept |= m && move_is_stuck(m) && !alloc_terminal(x) && alloc_should_migrate(x);
    }
    return missing > 0 ? missing <= in_transit : is_any_kept;
}

struct alloc_move {
    const struct allocation *alloc;
    const struct move *move;
    const char *error; /* It says why the data do not arrive, and may be NULL. */
};

/* The moves that share a cause. The most important one provides the summary. */
struct move_tally {
    struct objs all; /* Each is an alloc_move. */
    const struct alloc_move *first;
};

static int move_importance(const struct alloc_move *am)
{
    return am->error ? 3 : move_is_stuck(am->move) ? 2 : move_is_under_way(am->move);
}

static void tally_move(struct diagnoser *d, struct move_tally *t, struct alloc_move found)
{
    const struct alloc_move *copy = arena_memdup(d->arena, &found, sizeof(found));
    d->is_out_of_memory |= !copy;
    if (!copy)
        return;
    list_append(d, &t->all, copy);
    if (!t->first || move_importance(copy) > move_importance(t->first))
        t->first = copy;
}

static const char *phrase_departure(struct diagnoser *d, const struct alloc_move *am)
{
    static const char *const origins[] = {[MOVE_DRAIN] = "a drain",
                                          [MOVE_REBALANCE] = "a rebalancing",
                                          [MOVE_ALLOC_STOP] = "`alloc stop`",
                                          [MOVE_CSI_PLUGIN] = "a CSI plugin",
                                          [MOVE_RETURN] = "a move that has failed"};
    const size_t cause = (size_t)am->move->cause;
    return phrase(d, "allocation %.8s %s node \"%s\" because of %s", UUID_Z(&am->alloc->id),
                  am->move->step == MOVE_PLANNED ? "has to leave" : "is leaving",
                  nonull(am->alloc->node_name),
                  cause < ARRAY_LEN(origins) ? origins[cause] : "a move");
}

static const char *phrase_alloc_move(struct diagnoser *d, const struct alloc_move *am)
{
    return phrase(d, "%s: %s%s%s", phrase_departure(d, am), phrase_move_state(d, am->move, true),
                  am->error ? "; the copy fails: " : "", nonull(am->error));
}

static void add_move_evidence(struct diagnoser *d, struct cause *c, const struct alloc_move *am)
{
    if (d->in.is_detailed)
        cause_add_evidence(d, c, "%s", phrase_alloc_move(d, am));
}

static struct cause *blocked_move_cause(struct job_view *v, const struct alloc_move *am)
{
    struct diagnoser *d = v->d;
    const struct move *m = am->move;
    struct cause *c = move_obstacle_cause(v, m)
                          ?: cause_new(d, CAUSE_MOVE_BLOCKED, "%s", phrase_move_state(d, m, true));
    cause_prefix(d, c, phrase(d, "group \"%s\" cannot be moved", nonull(am->alloc->task_group)));
    c->health = DIAGNOSIS_DEGRADED; /* The instance keeps running. */
    c->job_version = v->job->version;
    add_move_evidence(d, c, am);
    if (m->deadline && !alloc_terminal(am->alloc))
        cause_add_evidence(d, c, "it is stopped regardless at the deadline, %s",
                           phrase_due(d, m->deadline));
    return c;
}

static struct cause *move_cause(struct job_view *v, const struct alloc_move *am)
{
    struct diagnoser *d = v->d;
    const struct move *m = am->move;
    const bool copies_volumes = m->step == MOVE_COPYING && m->volumes.n;
    struct cause *c = move_is_stuck(m)
                          ? blocked_move_cause(v, am)
                          : cause_new(d, copies_volumes ? CAUSE_VOLUME_MOVING : CAUSE_MOVING, "%s",
                                      phrase_alloc_move(d, am));
    const struct node *source = node_of(d, am->alloc);
    c->health = am->error ? DIAGNOSIS_FAILING : c->health;
    c->group = am->alloc->task_group;
    c->time = m->step_time;
    if (!c->command && source && source->drain)
        cause_suggest_for_node(d, c, "node drain -monitor", source);
    return c;
}

static struct cause *rebalancing_cause(const struct job_view *v, const struct move_tally *t)
{
    struct cause *c = cause_new(v->d, CAUSE_REBALANCING, "a rebalancing has %s left to move",
                                phrase_count(v->d, (int64_t)t->all.n, "allocation"));
    add_move_evidence(v->d, c, t->first);
    cause_suggest(v->d, c, "job rebalance -cancel -dry-run", v->job->ns, v->job->id);
    return c;
}

static void add_tally(struct job_view *v, const struct move_tally *t, struct cause *c)
{
    OBJS_FOR (const struct alloc_move, am, t->all)
        if (am != t->first)
            add_move_evidence(v->d, c, am);
    struct objs *causes = &v->out->causes;
    list_append(v->d, causes, c);
    /* The copy is why an instance is down, so it precedes other causes of the same health. */
    if (cause_is(c, CAUSE_VOLUME_MOVING) && !v->d->is_out_of_memory) {
        memmove(causes->items + 1, causes->items, (causes->n - 1) * sizeof(*causes->items));
        causes->items[0] = c;
    }
}

void diagnose_moves(struct job_view *v)
{
    struct move_tally rebalanced = {0}, others = {0};
    OBJS_FOR (const struct allocation, x, v->allocs) {
        const struct move *m = find_move(v, x);
        if (!m)
            continue;
        const char *error = move_transfer_error(v->d, m) ?: move_disk_error(v->d, m, x);
        tally_move(v->d, m->cause == MOVE_REBALANCE ? &rebalanced : &others,
                   (struct alloc_move){x, m, error});
    }
    if (others.first)
        add_tally(v, &others, move_cause(v, others.first));
    if (rebalanced.first)
        add_tally(v, &rebalanced, rebalancing_cause(v, &rebalanced));
}
