// SPDX-License-Identifier: Apache-2.0
/* Explains what a node's drain waits for. Services and volumes are explained by their moves. */
#include "base/hash.h"
#include "diagnosis/alloc.h"
#include "diagnosis/csi.h"
#include "diagnosis/job_view.h"
#include "diagnosis/move.h"
#include "diagnosis/node.h"
#include "diagnosis/volume.h"
#include "model/migration.h"
#include "sched/rules/csi_claims.h"
#include "state/instances.h"
#include "state/moves.h"

void drain_add_origin(struct diagnoser *d, struct cause *c, const struct node *n)
{
    const struct drain_metadata *m = n->last_drain;
    const char *message = m ? smap_get(&m->meta, "message") : NULL;
    if (m)
        cause_add_evidence(d, c, "the drain was started %s%s%s%s", phrase_time(d, m->started_at),
                           n->until_start ? " by the agent's shutdown" : phrase_actor(d, m->actor),
                           message ? ", with the message: " : "", phrase_quote(d, message));
}

/* Returns the most important cause of the allocation's group, or NULL. */
static const struct cause *group_problem(struct diagnoser *d, const struct allocation *x)
{
    const struct job *j = state_get_job(d->in.snap, x->ns, x->job_id);
    if (!j || j->stop || job_is_template(j) || d->budget.state)
        return NULL;
    struct job_view v = job_view_of(d, j);
    const struct diagnosis *job = diagnose_workload(&v);
    (void)budget_step(&d->budget, 10 * (v.allocs.n + j->task_groups.n));
    for (size_t i = 0; job && i < job->causes.n; i++) {
        const struct cause *c = job->causes.items[i];
        if (cause_is(c, CAUSE_MOVING) || cause_is(c, CAUSE_MOVE_BLOCKED))
            continue;
        if (c->group ? streq(c->group, x->task_group) && !cause_is(c, CAUSE_REVERTED)
                     : cause_is(c, CAUSE_SCHEDULER))
            return c;
    }
    return NULL;
}

static struct cause *migration_cause(struct diagnoser *d, const struct allocation *x,
                                     const char *clause)
{
    const struct cause *problem = group_problem(d, x);
    const bool may_read = diagnoser_may(d, CAP_READ_JOB, x->ns);
    struct cause *c =
        cause_wrap(d,
                   problem && diagnosis_needs_attention(problem->health) ? CAUSE_DRAIN_BLOCKED
                                                                         : CAUSE_DRAINING,
                   clause, may_read ? problem : NULL);
    c->has_logs = false;
    c->alloc_ids = (struct uuids){0};
    if (may_read)
        cause_suggest(d, c, "job why", x->ns, x->job_id);
    return c;
}

static bool awaits_disk_transfer(const struct snap *snap, const struct allocation *x)
{
    const struct instance *i = state_instance_of(snap, x);
    return i && i->disk && uuid_eq(&i->disk->id, &x->id) && state_disk_transfer(snap, i);
}

/* Returns NULL if the drain does not wait for the allocation, or if a move explains it. System jobs
 * stop last, at once. */
static struct cause *resident_cause(struct diagnoser *d, const struct node *n,
                                    const struct allocation *x)
{
    if (csi_plugin_stays(d->in.snap, n->drain, x))
        return NULL;
    if (alloc_client_terminal(x)
            ? !awaits_disk_transfer(d->in.snap, x)
            : x->job->type == JOB_SYSTEM && !alloc_terminal(x) && !alloc_should_migrate(x))
        return NULL;
    if (state_move_of_alloc(d->in.snap, x))
        return NULL;
    const char *job = phrase_job(d, x->ns, x->job_id);
    if (alloc_client_terminal(x))
        return migration_cause(
            d, x, phrase(d, "the drain waits for the ephemeral disk of %s to move", job));
    if (alloc_terminal(x))
        return cause_new(d, CAUSE_DRAINING, "the drain waits for %s to stop%s", job,
                         diagnoser_may(d, CAP_READ_JOB, x->ns) ? alloc_stop_progress(d, x) : "");
    if (x->job->type == JOB_SERVICE || alloc_should_migrate(x))
        return migration_cause(d, x, phrase(d, "the drain waits for %s to move", job));
    return cause_new(d, CAUSE_DRAINING, "the drain waits for the batch work of %s to finish%s", job,
                     n->drain->force_deadline ? ", until the deadline" : "");
}

static void add_residents(struct diagnoser *d, const struct node *n, struct diagnosis *out)
{
    cleanup_map struct map seen = {0};
    struct state_iter it;
    state_allocs_by_node(&it, d->in.snap, &n->id);
    for (const struct allocation *x; (x = state_next(&it));) {
        const struct str key =
            str_of(phrase(d, "%llu %d %s", (unsigned long long)x->job_create_index,
                          alloc_terminal(x), nonull(x->task_group)));
        struct cause *c = map_get(&seen, key) ? NULL : resident_cause(d, n, x);
        if (!c)
            continue;
        if (!c->command && diagnoser_may(d, CAP_READ_JOB, x->ns))
            cause_suggest_for_alloc(d, c, "alloc status", x);
        d->is_out_of_memory |= map_put(&seen, key, c, NULL) < 0;
        list_append(d, &out->causes, c);
    }
}

/* --- moves --- */

enum { NAMES_MAX = 3 }; /* A cause names this many jobs of a move, and this many volumes. */

static bool is_unplaced(const struct move *m, const struct move_instance *i)
{
    return m->unplaced && streq(i->name, m->unplaced);
}

/* Returns the allocation of the move that has advanced least, or NULL if it has none. */
static const struct allocation *find_moved_alloc(struct diagnoser *d, const struct move *m)
{
    const struct allocation *found = NULL;
    OBJS_FOR (const struct move_instance, i, m->instances) {
        const struct allocation *x = state_get_alloc(d->in.snap, &i->alloc_id);
        if (x && (!found || (alloc_client_terminal(found) && !alloc_client_terminal(x))))
            found = x;
    }
    return found;
}

static void add_name(struct diagnoser *d, struct strs *names, const char *name)
{
    if (names->n <= NAMES_MAX && !strs_has(names, name))
        d->is_out_of_memory |=
            strs_add(d->arena, names, names->n < NAMES_MAX ? name : "others") < 0;
}

/* Returns a text such as `job "db" and host volume "data"`. The job of `x`, which may be NULL, is
 * the first job, and the awaited volume is the first volume. */
static const char *phrase_moved(struct diagnoser *d, const struct move *m,
                                const struct allocation *x)
{
    const struct volume *awaited = move_find_awaited_volume(d, m);
    struct strs jobs = {0}, volumes = {0};
    if (x)
        add_name(d, &jobs, phrase_job(d, x->ns, x->job_id));
    OBJS_FOR (const struct move_instance, i, m->instances)
        if (!i->is_idle || is_unplaced(m, i))
            add_name(d, &jobs, phrase_job(d, m->ns, i->job_id));
    if (awaited)
        add_name(d, &volumes, phrase_volume(d, m->ns, awaited->name));
    OBJS_FOR (const struct move_volume, v, m->volumes)
        add_name(d, &volumes, phrase_volume(d, m->ns, v->name));
    const char *text = NULL;
    for (size_t i = 0, n = jobs.n + volumes.n; i < n; i++) {
        const char *name = i < jobs.n ? jobs.items[i] : volumes.items[i - jobs.n];
        text = i ? phrase(d, "%s%s%s", text, i + 1 < n ? ", " : " and ", name) : name;
    }
    return text ?: "an allocation";
}

/* Returns the problem of the allocation's job that keeps the move from advancing, or NULL. */
static const struct cause *find_move_problem(struct diagnoser *d, const struct move *m,
                                             const struct allocation *x)
{
    if (move_is_stuck(m)) {
        const struct job *j = state_get_job(d->in.snap, x->ns, x->job_id);
        if (!j || d->budget.state)
            return NULL;
        struct job_view v = job_view_of(d, j);
        (void)budget_step(&d->budget, v.allocs.n);
        return move_obstacle_cause(&v, m);
    }
    const bool depends_on_job = m->step == MOVE_PLANNED ? m->wait == MOVE_WAIT_LIMIT
                                : m->step == MOVE_COPYING
                                    ? !m->volumes.n
                                    : !alloc_terminal(x) || awaits_disk_transfer(d->in.snap, x);
    const struct cause *c = depends_on_job ? group_problem(d, x) : NULL;
    return c && diagnosis_needs_attention(c->health) ? c : NULL;
}

/* Returns the allocation that holds the move up, or else the one that has advanced least, or NULL.
 * `*ret_problem` is the problem of its job, or NULL. */
static const struct allocation *find_awaited_alloc(struct diagnoser *d, const struct move *m,
                                                   const struct cause **ret_problem)
{
    const struct move_instance *checked = NULL;
    OBJS_FOR (const struct move_instance, i, m->instances) {
        const struct allocation *x = state_get_alloc(d->in.snap, &i->alloc_id);
        if (!x)
            continue;
        const bool is_repeated = checked && streq(checked->job_id, i->job_id) &&
                                 streq(checked->task_group, i->task_group);
        *ret_problem = is_repeated ? NULL : find_move_problem(d, m, x);
        if (*ret_problem || is_unplaced(m, i) || move_disk_error(d, m, x))
            return x;
        checked = i;
    }
    *ret_problem = NULL;
    return find_moved_alloc(d, m);
}

static void suggest_for_move(struct diagnoser *d, struct cause *c, const struct move *m,
                             const struct allocation *x)
{
    const struct move_volume *v = m->volumes.n ? m->volumes.items[0] : NULL;
    const struct volume *awaited = move_find_awaited_volume(d, m);
    const bool is_about_job = !awaited && x && m->wait != MOVE_WAIT_TRANSFER && m->instances.n > 1;
    if (v && !is_about_job && diagnoser_may(d, CAP_HOST_VOLUME_READ, m->ns))
        cause_suggest(d, c, "volume status -type=host", m->ns,
                      phrase(d, "%.8s", UUID_Z(awaited ? &awaited->id : &v->id)));
    else if (x && diagnoser_may(d, CAP_READ_JOB, m->ns))
        cause_suggest(d, c, "job why", x->ns, x->job_id);
}

enum move_phase { PHASE_LEAVING, PHASE_WAITING, PHASE_ARRIVED };

/* A move has arrived once the old allocations and their data have left. */
static enum move_phase move_phase_of(struct diagnoser *d, const struct move *m)
{
    if ((m->step != MOVE_STARTING && m->step != MOVE_CLEANING) || m->cause == MOVE_RETURN ||
        uuid_eq(&m->target_id, &m->source_id))
        return m->step == MOVE_PLANNED ? PHASE_WAITING : PHASE_LEAVING;
    const struct allocation *x = find_moved_alloc(d, m);
    return x && (!alloc_client_terminal(x) || awaits_disk_transfer(d->in.snap, x)) ? PHASE_LEAVING
                                                                                   : PHASE_ARRIVED;
}

static bool allows_downtime(const struct diagnoser *d, const struct move *m)
{
    const struct node *n = state_get_node(d->in.snap, &m->source_id);
    return n && n->drain && !drain_keeps_services(n->drain);
}

static struct cause *drain_move_cause(struct diagnoser *d, const struct move *m)
{
    const struct cause *problem;
    const struct allocation *x = find_awaited_alloc(d, m, &problem);
    const bool may_read = diagnoser_may(d, CAP_READ_JOB, m->ns);
    const char *error = move_transfer_error(d, m)
                            ?: x && !problem ? move_disk_error(d, m, x)
                                             : NULL;
    const char *state = phrase_move_state(d, m, may_read);
    const bool is_blocked = problem || error || move_is_stuck(m);
    const char *moved = phrase_moved(d, m, x);
    const char *subject = move_phase_of(d, m) == PHASE_ARRIVED
                              ? phrase(d, "the drain has taken %s off the node", moved)
                              : phrase(d, "the drain waits for %s to %s", moved,
                                       m->cause == MOVE_RETURN ? "return" : "move");
    const char *clause =
        phrase(d, "%s: %s%s%s%s", subject, state, error ? ", but that fails: " : "", nonull(error),
               may_read && x && m->step == MOVE_STOPPING ? alloc_stop_progress(d, x) : "");
    struct cause *c = cause_wrap(d, is_blocked ? CAUSE_DRAIN_BLOCKED : CAUSE_DRAINING, clause,
                                 may_read ? problem : NULL);
    c->has_logs = false;
    c->alloc_ids = (struct uuids){0};
    c->time = m->step_time;
    if (m->wait == MOVE_WAIT_TRANSFER && !c->advice)
        c->advice = "Remove the cause and drain again, or drain with -force.";
    if (move_is_stuck(m) && !c->advice)
        c->advice = allows_downtime(d, m)
                        ? "Remove the cause, or drain again with -force."
                        : "Remove the cause, or drain again with -allow-downtime or -force.";
    if (is_blocked)
        suggest_for_move(d, c, m, x);
    return c;
}

/* The planned moves of a group that wait for the same thing share one cause. */
static bool repeats_wait(struct diagnoser *d, struct map *seen, const struct move *m)
{
    const struct move_instance *i = m->instances.n ? m->instances.items[0] : NULL;
    if (m->step != MOVE_PLANNED || m->volumes.n || !i)
        return false;
    const struct str key = str_of(phrase(d, "%llu %d %s", (unsigned long long)i->job_create_index,
                                         m->wait, nonull(i->task_group)));
    if (map_get(seen, key))
        return true;
    d->is_out_of_memory |= map_put(seen, key, seen, NULL) < 0;
    return false;
}

static void add_moves(struct diagnoser *d, const struct node *n, enum move_phase phase,
                      struct diagnosis *out)
{
    cleanup_map struct map seen = {0};
    struct objs moves = {0};
    d->is_out_of_memory |= state_list_moves_of_node(d->in.snap, &n->id, d->arena, &moves) < 0;
    OBJS_FOR (const struct move, m, moves)
        if (!move_has_ended(m) && move_phase_of(d, m) == phase && !repeats_wait(d, &seen, m))
            list_append(d, &out->causes, drain_move_cause(d, m));
}

void diagnose_drain(struct diagnoser *d, const struct node *n, struct diagnosis *out)
{
    const struct cause *of_claims = csi_drain_cause(d, n);
    if (of_claims)
        list_append(d, &out->causes, of_claims);
    add_moves(d, n, PHASE_LEAVING, out);
    add_moves(d, n, PHASE_WAITING, out);
    add_residents(d, n, out);
    add_moves(d, n, PHASE_ARRIVED, out);
    if (!out->causes.n)
        list_append(
            d, &out->causes,
            cause_new(d, CAUSE_DRAINING, "%s",
                      state_node_may_hold_other_volumes(d->in.snap, n, true)
                          ? "the drain waits until the node's volumes are located after a restore"
                          : "the drain is about to finish"));
    diagnosis_conclude(d, out);
    if (!out->causes.n)
        return;
    struct cause *c = out->causes.items[0];
    drain_add_origin(d, c, n);
    if (n->drain->force_deadline)
        cause_add_evidence(d, c, "the drain's deadline %s %s",
                           n->drain->force_deadline > d->in.now ? "is" : "was",
                           phrase_time(d, n->drain->force_deadline));
    else if (n->drain->deadline >= 0)
        cause_add_evidence(d, c, "the drain has no deadline");
    if (!c->command)
        cause_suggest_for_node(d, c, "node drain -monitor", n);
}
