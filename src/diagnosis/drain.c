// SPDX-License-Identifier: Apache-2.0
/* Explains what a node's drain waits for. It follows the rules of server/controllers/drain.h. */
#include "base/hash.h"
#include "diagnosis/alloc.h"
#include "diagnosis/csi.h"
#include "diagnosis/job_view.h"
#include "diagnosis/node.h"
#include "model/migration.h"
#include "sched/rules/csi_claims.h"
#include "state/instances.h"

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

/* Returns NULL if the drain does not wait for the allocation. System jobs stop last, at once. */
static struct cause *resident_cause(struct diagnoser *d, const struct node *n,
                                    const struct allocation *x)
{
    if (csi_plugin_stays(d->in.snap, n->drain, x))
        return NULL;
    if (alloc_client_terminal(x)
            ? !awaits_disk_transfer(d->in.snap, x)
            : x->job->type == JOB_SYSTEM && !alloc_terminal(x) && !alloc_should_migrate(x))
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

static void add_volume(struct diagnoser *d, const struct volume *v, const char *why,
                       struct diagnosis *out)
{
    const bool may_read = diagnoser_may(d, CAP_HOST_VOLUME_READ, v->ns);
    const char *volume =
        may_read ? phrase(d, "host volume \"%s\"", nonull(v->name)) : "a host volume";
    const bool shows_reason = !isempty(why) && may_read && diagnoser_may(d, CAP_READ_JOB, v->ns);
    struct cause *c =
        cause_new(d, why ? CAUSE_DRAIN_BLOCKED : CAUSE_DRAINING,
                  "the drain waits for %s, which %s%s%s", volume, why ? "cannot move" : "is moving",
                  shows_reason ? ": " : "", shows_reason ? phrase_quote(d, why) : "");
    if (may_read)
        cause_suggest(d, c, "volume status -type=host", v->ns, phrase(d, "%.8s", UUID_Z(&v->id)));
    list_append(d, &out->causes, c);
}

static void add_volumes(struct diagnoser *d, const struct node *n, struct diagnosis *out)
{
    struct state_iter it;
    const char *why = NULL;
    const struct volume *v = d->in.held_volume_cb
                                 ? d->in.held_volume_cb(d->arena, d->in.snap, n, d->in.now, &why)
                                 : NULL;
    if (v)
        add_volume(d, v, nonull(why), out);
    state_iter_all(&it, d->in.snap, TABLE_VOLUMES);
    while (budget_step(&d->budget, 2) && (v = state_next(&it)))
        if (streq(v->unfinished, VOLUME_MOVE) && uuid_eq(&v->from_node, &n->id))
            add_volume(d, v, v->failing_since ? nonull(v->failure) : NULL, out);
}

void diagnose_drain(struct diagnoser *d, const struct node *n, struct diagnosis *out)
{
    const struct cause *of_claims = csi_drain_cause(d, n);
    if (of_claims)
        list_append(d, &out->causes, of_claims);
    add_volumes(d, n, out);
    add_residents(d, n, out);
    if (!out->causes.n)
        list_append(d, &out->causes, cause_new(d, CAUSE_DRAINING, "the drain is about to finish"));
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
