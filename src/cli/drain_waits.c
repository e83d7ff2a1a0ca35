// SPDX-License-Identifier: Apache-2.0
/* Explains why a drain has not finished: moves that are stuck, stopped allocations that cannot be
 * placed elsewhere, batch work, and data that is still migrating. */
#include "cli/moves.h"
#include "cli/node_names.h"
#include "cli/drain.h"
#include "model/diagnosis.h"
#include "model/migration.h"
#include "model/move.h"
#include "rpc/messages_volume.h"
#include "model/instance.h"

/* The task event that counts the bytes of an ephemeral disk begins with this text. */
#define DISK_PROGRESS_EVENT "Takes over the data"

/* A drain also waits for the disk of an allocation that had been stopped before it began. */
static bool has_left_disk_behind(const struct allocation *a)
{
    const enum stop_reason reason = alloc_stop_reason(a);
    return (reason == STOP_PREEMPTED || reason == STOP_LOST) && alloc_wants_data(a) &&
           !job_runs_everywhere(a->job);
}

static bool awaits_replacement(const struct allocation *a)
{
    return (alloc_should_leave(a) || has_left_disk_behind(a)) && alloc_terminal(a) &&
           uuid_is_zero(&a->next_allocation);
}

static const struct move *find_move(const struct objs *moves, const struct allocation *a)
{
    OBJS_FOR (const struct move, m, *moves)
        if (!move_has_ended(m) && move_has_alloc(m, &a->id))
            return m;
    return NULL;
}

/* Returns whether the allocation's job may be short of capacity for it. A move says so itself, but
 * has no metrics if it has stopped the allocation without a target. Without moves, a running
 * allocation counts even with a replacement, which may have been lost since. */
static bool may_lack_node(const struct allocation *a, const struct objs *moves)
{
    if (!moves)
        return awaits_replacement(a) || !alloc_client_terminal(a);
    const struct move *m = awaits_replacement(a) ? find_move(moves, a) : NULL;
    return m && uuid_is_zero(&m->target_id) &&
           (m->step == MOVE_STOPPING || m->step == MOVE_STARTING);
}

/* The drain also waits for the disk of an allocation that has no move, as after a preemption. */
static bool has_unclaimed_disk(const struct allocation *a, const struct objs *moves)
{
    return awaits_replacement(a) && alloc_wants_data(a) && alloc_has_started(a) &&
           (may_lack_node(a, moves) || !find_move(moves, a));
}

static bool is_of_job(const struct allocation *a, const struct evaluation *e)
{
    return streq(a->ns, e->ns) && streq(a->job_id, e->job_id);
}

static const char *blocked_text(struct cli *c, const char *job_id, struct omap failures)
{
    const char *out = arena_printf(c->arena, "Job \"%s\" is waiting for capacity on another node",
                                   one_line(c->arena, nonull(job_id)));
    for (size_t i = 0; i < failures.n; i++)
        out = arena_printf(c->arena, "%s\n  Task Group \"%s\":\n%s", out, failures.items[i].key,
                           alloc_metrics_text(c, failures.items[i].value, false, "    "));
    return out;
}

static void add_once(struct cli *c, struct strs *out, const char *text)
{
    if (!strs_has(out, text))
        strs_add(c->arena, out, text);
}

/* --- moves that are stuck --- */

static const struct allocation *find_alloc_by_id(const struct objs *allocs, const struct uuid *id)
{
    OBJS_FOR (const struct allocation, a, *allocs)
        if (uuid_eq(&a->id, id))
            return a;
    return NULL;
}

static void add_placement_failure(struct cli *c, const struct move *m, struct strs *out)
{
    const struct move_instance *unplaced = NULL;
    struct omap failures = {0};
    OBJS_FOR (const struct move_instance, i, m->instances)
        if (!unplaced || streq(i->name, m->unplaced))
            unplaced = i;
    if (!unplaced || unplaced->is_idle || !m->metrics)
        return;
    omap_set(c->arena, &failures, nonull(unplaced->task_group), m->metrics);
    add_once(c, out, blocked_text(c, unplaced->job_id, failures));
}

static void add_kept_services(struct cli *c, const struct objs *allocs, const struct move *m,
                              const struct drain_strategy *d, struct strs *out)
{
    const char *until =
        d->force_deadline
            ? arena_printf(c->arena, "until there is capacity, or until the deadline at %s",
                           time_text(c, d->force_deadline))
            : "until there is capacity: the drain has no deadline";
    OBJS_FOR (const struct move_instance, i, m->instances) {
        const struct allocation *a = find_alloc_by_id(allocs, &i->alloc_id);
        if (a && !alloc_terminal(a) && a->job && a->job->type == JOB_SERVICE)
            add_once(c, out,
                     arena_printf(c->arena,
                                  "Service cannot be placed elsewhere: %s is kept on this node %s",
                                  drain_group_text(c, m->ns, i->job_id, i->task_group), until));
    }
}

static const char *ways_out_text(struct cli *c, const struct drain_strategy *d)
{
    return arena_printf(c->arena,
                        "A blocked move waits until you remove its cause%s. To stop its services "
                        "now, drain again with %s-force",
                        d->force_deadline ? ", or until the deadline" : "",
                        drain_keeps_services(d) ? "-allow-downtime or " : "");
}

/* Returns whether the move keeps an instance that has not found other volumes of the same names. */
static bool holds_up_instance(const struct objs *moves, const struct move *m)
{
    OBJS_FOR (const struct move_instance, i, m->instances) {
        bool goes_alone = false;
        OBJS_FOR (const struct move, own, *moves)
            goes_alone |= uuid_eq(&own->id, &i->alloc_id) && own->leaves_volumes &&
                          !move_has_ended(own) && !move_is_stuck(own);
        if (!i->is_idle && !goes_alone)
            return true;
    }
    return false;
}

static void add_stuck_moves(struct cli *c, const struct objs *allocs, const struct objs *moves,
                            const struct drain_strategy *d, struct strs *out)
{
    const bool has_time = d->deadline >= 0;
    bool is_any_stuck = false;
    OBJS_FOR (const struct move, m, *moves) {
        if (!move_is_stuck(m))
            continue;
        OBJS_FOR (const struct move_volume, v, m->volumes)
            add_once(c, out,
                     arena_printf(c->arena, "Volume \"%s\" (%.8s) cannot move yet: %s",
                                  one_line(c->arena, nonull(v->name)), UUID_Z(&v->id),
                                  one_line(c->arena, nonull(m->reason))));
        if (!holds_up_instance(moves, m))
            continue;
        is_any_stuck = true;
        if (m->wait == MOVE_WAIT_ROOM)
            add_placement_failure(c, m, out);
        if (m->wait == MOVE_WAIT_ROOM && has_time && drain_keeps_services(d))
            add_kept_services(c, allocs, m, d, out);
    }
    if (is_any_stuck && has_time)
        add_once(c, out, ways_out_text(c, d));
}

/* A record says that the group's limit is reached, but not which instances have used it up. With
 * start_first, the old allocation also runs while its replacement is starting. */
static void add_limited_services(struct cli *c, const struct objs *allocs, const struct objs *moves,
                                 struct strs *out)
{
    struct objs limited = {0};
    OBJS_FOR (struct allocation, a, *allocs) {
        const struct move *m = find_move(moves, a);
        if (m && (m->step == MOVE_PLANNED ? m->wait == MOVE_WAIT_LIMIT : m->step == MOVE_STARTING))
            objs_add(c->arena, &limited, a);
    }
    drained_services_add_blocked(c, &limited, out);
}

/* --- work without a move --- */

static void add_batch_work(struct cli *c, const struct objs *allocs, const struct drain_strategy *d,
                           struct strs *out)
{
    const char *until = d->force_deadline
                            ? arena_printf(c->arena, "until the deadline at %s at the latest",
                                           time_text(c, d->force_deadline))
                            : "until it ends: the drain has no deadline";
    OBJS_FOR (const struct allocation, a, *allocs) {
        if (alloc_terminal(a) || !a->job ||
            (a->job->type != JOB_BATCH && a->job->type != JOB_SYSBATCH))
            continue;
        const struct task_group *g = job_find_group(a->job, a->task_group);
        add_once(c, out,
                 arena_printf(c->arena, "Batch work may finish: %s runs here %s%s",
                              drain_job_text(c, a->ns, a->job_id), until,
                              group_has_host_volume(g) ? "; its volumes and their users wait for it"
                                                       : ""));
    }
}

/* A job's evaluation is also blocked while a healthy move copies its volumes. */
static void add_blocked_evaluation(struct cli *c, const struct evaluation *e, struct omap failures,
                                   struct strs *out)
{
    const struct strs copies = moves_explain_failures(c, e, failures);
    for (size_t i = 0; i < copies.n; i++)
        add_once(c, out, copies.items[i]);
    if (!copies.n)
        add_once(c, out, blocked_text(c, e->job_id, failures));
}

static void add_blocked_job(struct cli *c, const struct objs *unplaced, const struct objs *moves,
                            const struct evaluation *blocked, bool has_time, struct strs *out)
{
    struct objs own = {0};
    bool is_named = false;
    OBJS_FOR (struct allocation, a, *unplaced)
        if (is_of_job(a, blocked))
            objs_add(c->arena, &own, a);
    const struct omap failures = own.n ? drain_placement_failures(c, blocked) : (struct omap){0};
    OBJS_FOR (const struct allocation, a, own) {
        if (moves && !omap_get(&failures, nonull(a->task_group)))
            continue;
        if (!is_named && may_lack_node(a, moves)) {
            add_blocked_evaluation(c, blocked, failures, out);
            is_named = true;
        }
        if (has_time && has_unclaimed_disk(a, moves))
            strs_add(
                c->arena, out,
                arena_printf(c->arena,
                             "Alloc \"%s\" waits for a replacement to take its ephemeral disk%s",
                             UUID_Z(&a->id), drain_job_suffix(c, a)));
    }
}

struct strs drain_wait_reasons(struct cli *c, const struct objs *allocs, const struct objs *moves,
                               const struct drain_strategy *strategy)
{
    const bool has_time = strategy->deadline >= 0;
    struct strs out = {0};
    struct objs unplaced = {0}, evals;
    if (has_time)
        add_batch_work(c, allocs, strategy, &out);
    if (has_time && moves)
        add_limited_services(c, allocs, moves, &out);
    if (moves)
        add_stuck_moves(c, allocs, moves, strategy, &out);
    OBJS_FOR (struct allocation, a, *allocs)
        if (may_lack_node(a, moves) || has_unclaimed_disk(a, moves))
            objs_add(c->arena, &unplaced, a);
    if (!unplaced.n ||
        api_get_list(c, &evaluation_schema, "/v1/evaluations?namespace=*&status=blocked", &evals))
        return out;
    OBJS_FOR (const struct evaluation, e, evals)
        if (e->status == EVAL_BLOCKED)
            add_blocked_job(c, &unplaced, moves, e, has_time, &out);
    return out;
}

/* --- data --- */

/* Returns the latest task event of the allocation that receives the data. */
static const char *progress_text(const struct allocation *next)
{
    const struct task_state *t = next->task_states.n ? next->task_states.items[0].value : NULL;
    const struct task_event *e = t && t->events.n ? t->events.items[t->events.n - 1] : NULL;
    return e ? nonull(e->display_message) : "";
}

/* A volume stays in transit, and a successor stays pending, for a while after that. `id` is the ID
 * of the volume or of the old allocation. */
static bool has_turned_back(const struct objs *moves, const struct uuid *id)
{
    OBJS_FOR (const struct move, m, *moves)
        if (!move_has_ended(m) && (move_has_volume(m, id) || move_has_alloc(m, id)))
            return m->step == MOVE_RETURNING || uuid_eq(&m->target_id, &m->source_id);
    return false;
}

static bool is_returning(const struct objs *moves, const struct uuid *volume_id)
{
    OBJS_FOR (const struct move, m, *moves)
        if (m->cause == MOVE_RETURN && !move_has_ended(m) && move_has_volume(m, volume_id))
            return true;
    return false;
}

static bool is_being_copied(const struct objs *moves, const struct uuid *volume_id)
{
    OBJS_FOR (const struct move, m, *moves)
        if (m->step == MOVE_COPYING && move_has_volume(m, volume_id))
            return true;
    return false;
}

static void add_volumes(struct cli *c, const char *node_id, const struct objs *moves,
                        struct strs *out)
{
    struct node_names names = {0};
    struct objs volumes;
    if (api_get_list(c, &volume_stub_schema, "/v1/volumes?type=host&namespace=*", &volumes))
        return;
    OBJS_FOR (const struct volume, v, volumes) {
        /* Such an error keeps the transfer from beginning, or is that of an earlier attempt. */
        if (!streq(v->unfinished, VOLUME_MOVE) && v->failing_since &&
            is_being_copied(moves, &v->id))
            strs_add(c->arena, out,
                     arena_printf(c->arena, "Volume \"%s\" (%.8s) has had an error since %s: %s",
                                  one_line(c->arena, v->name), UUID_Z(&v->id),
                                  time_text(c, v->failing_since), one_line(c->arena, v->failure)));
        const bool is_at_node =
            streq(UUID_Z(&v->from_node), node_id) || is_returning(moves, &v->id);
        if (!streq(v->unfinished, VOLUME_MOVE) || !is_at_node || has_turned_back(moves, &v->id))
            continue;
        const char *what = arena_printf(
            c->arena, "Volume \"%s\" (%.8s) %s to node %s", one_line(c->arena, v->name),
            UUID_Z(&v->id), v->failing_since ? "cannot move" : "is moving",
            node_label_of(c, &names, id_short(c, &v->node_id), &v->node_id));
        strs_add(c->arena, out,
                 v->failing_since
                     ? arena_printf(c->arena, "%s since %s: %s", what,
                                    time_text(c, v->failing_since), one_line(c->arena, v->failure))
                     : what);
    }
}

/* Returns the allocation that inherits the ephemeral disk of `a`, or NULL if there is none. */
static const struct allocation *find_successor(struct cli *c, const struct allocation *a)
{
    const struct allocation *last = a;
    while (last && alloc_wants_data(last) && !uuid_is_zero(&last->next_allocation)) {
        struct allocation *next = NULL;
        const char *path = arena_printf(c->arena, "/v1/allocation/%s?namespace=%s",
                                        UUID_Z(&last->next_allocation), nonull(a->ns));
        last = api_get(c, &allocation_schema, path, (void **)&next) ? NULL : next;
        if (last && !alloc_never_ran(last))
            return last;
    }
    return NULL;
}

static const char *diagnosis_path(struct cli *c, const char *node_id)
{
    return arena_printf(c->arena, "/v1/nodes/diagnosis?node=%s", node_id);
}

static void add_conflicts(struct cli *c, struct objs diagnoses, struct strs *out)
{
    OBJS_FOR (const struct diagnosis, d, diagnoses)
        OBJS_FOR (const struct cause, cause, d->causes)
            if (streq(cause->kind, CAUSE_KIND_VOLUME_CONFLICT))
                add_once(c, out,
                         one_line(c->arena, arena_printf(c->arena, "%s %s", nonull(cause->summary),
                                                         nonull(cause->advice))));
}

/* Only the servers know which claim holds a drain. Older ones have no diagnosis, and no claims. */
void drain_add_diagnosed_waits(struct cli *c, const char *node_id, struct strs *out)
{
    const struct objs found = api_try_list(c, &diagnosis_schema, diagnosis_path(c, node_id));
    OBJS_FOR (const struct diagnosis, d, found)
        OBJS_FOR (const struct cause, cause, d->causes)
            if (has_prefix(nonull(cause->kind), "drain") &&
                strstr(nonull(cause->summary), "CSI volume"))
                strs_add(c->arena, out, one_line(c->arena, cause->summary));
    add_conflicts(c, found, out);
}

int drain_read_conflicts(struct cli *c, const char *node_id, struct strs *ret)
{
    struct objs found;
    const int r = api_get_list(c, &diagnosis_schema, diagnosis_path(c, node_id), &found);
    if (r && r != 404)
        return r;
    *ret = (struct strs){0};
    if (r == 0)
        add_conflicts(c, found, ret);
    return 0;
}

struct strs drain_migrations(struct cli *c, const char *node_id, const struct objs *moves,
                             bool has_progress)
{
    struct strs out = {0};
    struct objs allocs;
    add_volumes(c, node_id, moves, &out);
    const char *path = arena_printf(c->arena, "/v1/node/%s/allocations", node_id);
    if (api_get_list(c, &allocation_schema, path, &allocs))
        return out;
    OBJS_FOR (const struct allocation, a, allocs) {
        const struct allocation *next = find_successor(c, a);
        if (!alloc_awaits_data_from(next, &a->node_id) || has_turned_back(moves, &a->id))
            continue;
        const char *event = progress_text(next);
        if (!has_progress || (*event && !has_prefix(event, DISK_PROGRESS_EVENT)))
            strs_add(c->arena, &out,
                     arena_printf(c->arena, "Data of alloc \"%s\" is moving to node %s%s%s%s",
                                  UUID_Z(&a->id), one_line(c->arena, next->node_name),
                                  *event ? ": " : "", one_line(c->arena, event),
                                  drain_job_suffix(c, a)));
    }
    return out;
}

static void add_volumes_left(struct cli *c, const struct node *n, struct strs *out,
                             bool *ret_failed)
{
    size_t i = n->events.n;
    const struct node_event *e = NULL;
    while (i > 0 && (!e || !streq(e->subsystem, "Drain")))
        e = n->events.items[--i];
    for (i = 0; e && i < e->details.n; i++)
        if (has_prefix(e->details.items[i].key, DRAIN_LEFT))
            strs_add(c->arena, out,
                     arena_printf(c->arena, "Stays on the node: %s: %s",
                                  one_line(c->arena, e->details.items[i].key),
                                  one_line(c->arena, e->details.items[i].value)));
    *ret_failed = e && smap_get(&e->details, DRAIN_FAILED);
}

/* Returns whether the job still needs the ephemeral disk of an allocation without a successor. */
static bool disk_is_awaited(struct cli *c, const struct allocation *a)
{
    struct job *j = NULL;
    const bool has_failed = a->client_status == ALLOC_FAILED && a->desired_status == ALLOC_RUN;
    if (!alloc_wants_data(a) || !(has_failed || alloc_should_migrate(a)) || !alloc_has_started(a))
        return false;
    const char *path =
        arena_printf(c->arena, "/v1/job/%s?namespace=%s", url_escape(c, a->job_id), nonull(a->ns));
    return api_get(c, &job_schema, path, (void **)&j) == 0 && j && !j->stop &&
           j->type == JOB_SERVICE;
}

/* `next` is the successor that has got or is getting the data, or NULL. Earlier servers keep no
 * records of disks. */
static bool disk_stays(struct cli *c, const struct allocation *a, const struct allocation *next)
{
    const struct task_group *g = a->job ? job_find_group(a->job, a->task_group) : NULL;
    if (!g || !disk_is_taken_over(g->ephemeral_disk) || !alloc_terminal(a))
        return false;
    const char *path = arena_printf(c->arena, "/v1/job/%s/instances?namespace=%s",
                                    url_escape(c, a->job_id), nonull(a->ns));
    const struct objs instances = api_try_list(c, &instance_schema, path);
    OBJS_FOR (const struct instance, i, instances)
        if (i->disk && uuid_eq(&i->disk->id, &a->id))
            return i->disk->is_required ||
                   (!next && alloc_wants_data(a) && !job_runs_everywhere(a->job));
    return !instances.n && !next && disk_is_awaited(c, a);
}

struct drain_leftovers drain_leftovers(struct cli *c, const struct node *n)
{
    struct drain_leftovers out = {0};
    struct objs allocs;
    const char *why;
    add_volumes_left(c, n, &out.messages, &out.has_failed);
    if (api_get_list(c, &allocation_schema,
                     arena_printf(c->arena, "/v1/node/%s/allocations", UUID_Z(&n->id)), &allocs))
        return out;
    OBJS_FOR (const struct allocation, a, allocs) {
        const struct allocation *next = find_successor(c, a);
        const bool stays = disk_stays(c, a, next);
        out.has_waiting_disk |= stays && !next && alloc_should_migrate(a);
        if (stays)
            strs_add(c->arena, &out.messages,
                     arena_printf(c->arena,
                                  "Stays on the node: ephemeral disk of alloc \"%s\": no "
                                  "replacement runs with it yet%s",
                                  UUID_Z(&a->id), drain_job_suffix(c, a)));
        if (!next || uuid_eq(&next->node_id, &a->node_id) ||
            !alloc_started_without_data(next, n->last_drain ? n->last_drain->started_at : 0, &why))
            continue;
        strs_add(c->arena, &out.messages,
                 arena_printf(c->arena, "Alloc \"%s\": %s%s", UUID_Z(&next->id),
                              one_line(c->arena, why), drain_job_suffix(c, a)));
        out.has_failed = true;
    }
    return out;
}
