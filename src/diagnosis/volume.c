// SPDX-License-Identifier: Apache-2.0
#include "diagnosis/volume.h"

#include "model/move.h"
#include "state/moves.h"

const char *phrase_volume(struct diagnoser *d, const char *ns, const char *name)
{
    return diagnoser_may(d, CAP_HOST_VOLUME_READ, ns)
               ? phrase(d, "host volume \"%s\"", nonull(name))
               : "a host volume";
}

/* --- finding the volumes --- */

/* After a restore, a node can hold a copy that the record does not list. */
static bool is_held_by(const struct volume *v, const struct node *n)
{
    return uuid_eq(&v->node_id, &n->id) || node_has_volume(n, v) || volume_report_of(n, &v->id);
}

/* The target of a move does not offer the volume until it has arrived. */
static bool is_missing(const struct diagnoser *d, const struct volume *v)
{
    if (!streq(v->state, VOLUME_UNAVAILABLE) || streq(v->unfinished, VOLUME_MOVE) ||
        streq(v->unfinished, VOLUME_DELETE))
        return false;
    const struct node *own = state_get_node(d->in.snap, &v->node_id);
    return volume_is_missing_on(v, own) && !node_is_unreachable(own);
}

/* Most clusters have none, so a list of jobs or nodes pays only for one pass over the volumes. */
static struct objs troubled_volumes(struct diagnoser *d)
{
    struct state_iter it;
    if (d->has_read_volumes)
        return d->troubled_volumes;
    d->has_read_volumes = true;
    state_iter_all(&it, d->in.snap, TABLE_VOLUMES);
    for (const struct volume *v; (v = state_next(&it));)
        if (!isempty(v->conflict) || !isempty(v->failure) || v->kept_on.n || is_missing(d, v))
            list_append(d, &d->troubled_volumes, v);
    return d->troubled_volumes;
}

/* --- causes --- */

/* The error, which may be NULL, follows the clause if the caller may read the volume. */
static struct cause *volume_cause(struct diagnoser *d, enum cause_kind kind, const struct volume *v,
                                  const char *clause, const char *error)
{
    const bool may_read = diagnoser_may(d, CAP_HOST_VOLUME_READ, v->ns);
    struct cause *c = may_read && !isempty(error)
                          ? cause_new(d, kind, "%s: %s", clause, phrase_quote(d, error))
                          : cause_new(d, kind, "%s", clause);
    if (may_read)
        cause_suggest(d, c, "volume status -type=host", v->ns, phrase(d, "%.8s", UUID_Z(&v->id)));
    return c;
}

static struct cause *conflict_cause(struct diagnoser *d, const struct volume *v,
                                    const char *subject)
{
    const struct node *own = state_get_node(d->in.snap, &v->node_id);
    struct cause *c =
        volume_cause(d, CAUSE_VOLUME_CONFLICT, v,
                     phrase(d, "%s has a conflict after a restore", subject), v->conflict);
    if (own && d->may_read_nodes && diagnoser_may(d, CAP_HOST_VOLUME_READ, v->ns))
        cause_add_evidence(d, c, "the servers record it on %s", phrase_node(d, own));
    c->advice = "Look at the data, and choose the copy to keep with `nomad volume register`. See "
                "\"Volumes after a server restore\" in docs/volumes.md.";
    return c;
}

static struct cause *missing_cause(struct diagnoser *d, const struct volume *v, const char *subject,
                                   const struct node *own)
{
    const struct volume_report *report = volume_report_of(own, &v->id);
    struct cause *c =
        volume_cause(d, CAUSE_VOLUME_UNAVAILABLE, v,
                     phrase(d, "%s is unavailable on node \"%s\"", subject, nonull(own->name)),
                     report ? report->failure : NULL);
    cause_add_evidence(d, c, "a task that mounts it cannot start or restart");
    c->advice = "Mount its disk or restore its data, and reload the node's agent. See "
                "\"Unavailable volumes\" in docs/volumes.md.";
    return c;
}

/* --- jobs --- */

/* The job names the volume, so its readers may know that name. */
static const char *phrase_requested(struct diagnoser *d, const struct volume *volume)
{
    return phrase(d, "host volume \"%s\"", nonull(volume->name));
}

static bool requests_name(const struct allocation *x, const char *name)
{
    return !alloc_terminal(x) && volume_use_of(x, name);
}

static bool mounts_volume(struct diagnoser *d, const struct allocation *x,
                          const struct volume *volume)
{
    const struct node *n = requests_name(x, volume->name) ? node_of(d, x) : NULL;
    if (!n)
        return false;
    return omap_get(&n->host_volumes, volume->name) ? node_has_volume(n, volume)
                                                    : is_held_by(volume, n);
}

/* Returns how many instances of the group should mount a volume of that name. */
static int64_t count_wanted_users(const struct task_group *g, const char *name)
{
    const struct volume_request *q = group_request_for(g, name);
    return !q ? 0 : q->per_alloc ? alloc_name_index(name) < g->count : g->count;
}

/* Returns whether an instance that has no allocation could be placed on the volume. */
static bool awaits_volume(const struct job_view *v, const struct volume *volume)
{
    if (v->out->healthy >= v->out->desired)
        return false;
    OBJS_FOR (const struct task_group, g, v->job->task_groups) {
        int64_t missing = count_wanted_users(g, volume->name);
        for (size_t i = 0; missing > 0 && !job_runs_everywhere(v->job) && i < v->allocs.n; i++) {
            const struct allocation *x = v->allocs.items[i];
            missing -= streq(x->task_group, g->name) && requests_name(x, volume->name);
        }
        if (missing > 0)
            return true;
    }
    return false;
}

/* Returns the volumes that may concern the job. They are not limited to its namespace. */
static struct objs troubled_volumes_for(const struct job_view *v)
{
    const struct job *j = v->job;
    if (j->stop || j->status == JOB_DEAD || !snap_count(v->d->in.snap, TABLE_VOLUMES))
        return (struct objs){0};
    OBJS_FOR (const struct task_group, g, j->task_groups)
        if (group_has_host_volume(g))
            return troubled_volumes(v->d);
    OBJS_FOR (const struct allocation, x, v->allocs)
        if (x->job != j && !alloc_terminal(x) &&
            group_has_host_volume(job_find_group(x->job, x->task_group)))
            return troubled_volumes(v->d);
    return (struct objs){0};
}

/* An allocation that has not started reports by itself that its volume is missing. */
static void diagnose_job_volume(struct job_view *v, const struct volume *volume)
{
    struct diagnoser *d = v->d;
    const struct allocation *running = NULL;
    bool is_mounted = false;
    OBJS_FOR (const struct allocation, x, v->allocs) {
        if (!mounts_volume(d, x, volume))
            continue;
        is_mounted = true;
        if (x->client_status == ALLOC_RUNNING && uuid_eq(&x->node_id, &volume->node_id))
            running = x;
    }
    if (!isempty(volume->conflict) && (is_mounted || awaits_volume(v, volume))) {
        struct cause *c = conflict_cause(d, volume, phrase_requested(d, volume));
        c->job_version = v->job->version;
        list_append(d, &v->out->causes, c);
    }
    if (running && is_missing(d, volume)) {
        struct cause *c =
            missing_cause(d, volume, phrase_requested(d, volume), node_of(d, running));
        cause_set_alloc(c, running);
        c->time = 0; /* The servers do not know since when the data are missing. */
        list_append(d, &v->out->causes, c);
    }
}

void diagnose_job_volumes(struct job_view *v)
{
    const struct objs volumes = troubled_volumes_for(v);
    OBJS_FOR (const struct volume, volume, volumes)
        if (streq(volume->ns, v->job->ns))
            diagnose_job_volume(v, volume);
}

/* Returns the node with the newest whole copy that only a failure keeps, or NULL. */
static const struct node *find_kept_copy(const struct diagnoser *d, const struct volume *v)
{
    for (size_t i = isempty(v->unfinished) ? v->kept_on.n : 0; i > 0; i--) {
        const struct node *n = state_get_node(d->in.snap, &v->kept_on.items[i - 1]);
        if (node_has_complete_copy(n, v) && !state_move_keeps_copy(d->in.snap, v, &n->id))
            return n;
    }
    return NULL;
}

static bool has_unhealthy_user(const struct job_view *v, const struct volume *volume)
{
    OBJS_FOR (const struct cause, c, v->out->causes)
        for (size_t i = 0; c->health > DIAGNOSIS_HEALTHY && i <= c->alloc_ids.n; i++) {
            const struct allocation *x = state_get_alloc(
                v->d->in.snap, i < c->alloc_ids.n ? &c->alloc_ids.items[i] : &c->alloc_id);
            if (x && mounts_volume(v->d, x, volume))
                return true;
        }
    return awaits_volume(v, volume);
}

void volume_add_kept_copies(struct job_view *v)
{
    struct diagnoser *d = v->d;
    const struct objs volumes = d->in.is_detailed ? troubled_volumes_for(v) : (struct objs){0};
    OBJS_FOR (const struct volume, volume, volumes) {
        const struct node *n = streq(volume->ns, v->job->ns) ? find_kept_copy(d, volume) : NULL;
        if (!n || !has_unhealthy_user(v, volume))
            continue;
        const char *name = phrase_requested(d, volume);
        const bool was_tried = uuid_eq(&volume->failed_node, &n->id);
        struct cause *c = volume_cause(
            d, CAUSE_VOLUME_COPY_KEPT, volume,
            was_tried ? phrase(d, "%s could not return to %s", name, phrase_node(d, n))
                      : phrase(d, "the move of %s from %s has failed", name, phrase_node(d, n)),
            was_tried ? volume->failure : NULL);
        c->time = was_tried ? volume->failing_since : 0;
        cause_add_evidence(d, c, "its old copy there is kept, because it may be the only good one");
        c->advice = "To go back to that copy, which lacks what was written after the move, see "
                    "\"Using an old copy\" in docs/volumes.md.";
        list_append(d, &v->out->causes, c);
    }
}

/* --- nodes --- */

static bool is_leaving(const struct volume *v, const struct node *n)
{
    return streq(v->unfinished, VOLUME_MOVE) && uuid_eq(&v->from_node, &n->id);
}

/* Returns whether the volume has left a node that is draining, or is ineligible after its drain.
 * The record of a move expires within minutes, but the volume remembers its former users. */
static bool was_drained_from(const struct diagnoser *d, const struct volume *v,
                             const struct node *n)
{
    struct state_iter it;
    if (!n->drain && (!n->last_drain || n->eligibility == NODE_ELIGIBLE))
        return false;
    for (size_t i = 0; i < v->former_users.n; i++) {
        const struct allocation *x = state_get_alloc(d->in.snap, &v->former_users.items[i]);
        if (x && uuid_eq(&x->node_id, &n->id))
            return true;
    }
    state_moves_by_source(&it, d->in.snap, &n->id);
    for (const struct move *m; (m = state_next(&it));)
        if (move_has_volume(m, &v->id))
            return true;
    return false;
}

static struct cause *failing_transfer_cause(struct diagnoser *d, const struct volume *v)
{
    const struct node *target = state_get_node(d->in.snap, &v->node_id);
    struct cause *c =
        volume_cause(d, CAUSE_VOLUME_MOVING, v,
                     phrase(d, "%s cannot move to %s", phrase_volume(d, v->ns, v->name),
                            target ? phrase_node(d, target) : "a node that was removed"),
                     v->failure);
    c->health = DIAGNOSIS_DEGRADED;
    c->time = v->failing_since;
    return c;
}

void diagnose_node_volumes(struct diagnoser *d, const struct node *n, struct diagnosis *out)
{
    const struct objs volumes = troubled_volumes(d);
    OBJS_FOR (const struct volume, v, volumes) {
        const bool is_own = uuid_eq(&v->node_id, &n->id);
        if (!isempty(v->conflict) && (is_held_by(v, n) || is_leaving(v, n) ||
                                      volume_has_copy_on(v, &n->id) || was_drained_from(d, v, n)))
            list_append(d, &out->causes, conflict_cause(d, v, phrase_volume(d, v->ns, v->name)));
        /* A volume that has just arrived, or that the agent is still mounting, has no error. */
        const struct volume_report *report = is_own ? volume_report_of(n, &v->id) : NULL;
        if (report && !isempty(report->failure) && is_missing(d, v))
            list_append(d, &out->causes, missing_cause(d, v, phrase_volume(d, v->ns, v->name), n));
        /* The diagnosis of a drain explains its moves and their returns. */
        if (!n->drain && !isempty(v->failure) &&
            (is_own ? streq(v->unfinished, VOLUME_MOVE) : is_leaving(v, n)))
            list_append(d, &out->causes, failing_transfer_cause(d, v));
    }
}
