// SPDX-License-Identifier: Apache-2.0
/* Chooses the job version of a new allocation, by the liveness rule of docs/updates.md. That is the
 * newest version, unless a deployment holds it back or no node has capacity for it. The group's
 * count is then maintained with a version that has worked. */
#include "model/deployment.h"
#include "model/migration.h"
#include "sched/reconcile/reconcile_impl.h"
#include "state/homes.h"

const struct job *version_before(const struct reconciler *r, uint64_t version)
{
    struct state_iter it;
    const struct job *v;
    state_job_versions(&it, r->in->snap, r->in->eval->ns, r->in->eval->job_id);
    while ((v = state_next(&it)) && v->version >= version)
        ;
    return v;
}

static bool is_forbidden(struct reconciler *r, const struct job *j)
{
    const struct str key = str_n((const char *)&j->version, sizeof(j->version));
    int *known = map_get_or_create_str(&r->forbidden, key, sizeof(*known)) ?: &(int){0};
    struct err err;
    if (!*known)
        *known =
            r->in->check_version && r->in->check_version(r->in->snap, r->a, j, &err) < 0 ? 1 : -1;
    return *known > 0;
}

/* An earlier version must not come back if the namespace has forbidden it since. */
bool versions_is_usable(struct reconciler *r, const struct job *v, const struct task_group *g)
{
    return v && v->create_index == r->in->job->create_index && job_find_group(v, g->name) &&
           (!is_forbidden(r, v) || is_forbidden(r, r->in->job));
}

/* --- the working version --- */

enum evidence { EVIDENCE_NONE, EVIDENCE_RUNS, EVIDENCE_SERVED, EVIDENCE_SERVES };

static enum evidence evidence_of(struct reconciler *r, const struct allocation *x)
{
    const enum standing s = standing_of(r, x);
    if (s == STANDING_SERVING)
        return EVIDENCE_SERVES;
    const struct instance *i = alloc_terminal(x) ? instance_of(r, x) : NULL;
    if (alloc_is_canary(x) || (alloc_terminal(x) && !(i && uuid_eq(&i->healthy_id, &x->id))))
        return EVIDENCE_NONE;
    if (alloc_was_healthy(x))
        return EVIDENCE_SERVED;
    return s >= STANDING_UNPROVEN ? EVIDENCE_RUNS : EVIDENCE_NONE;
}

const struct job *versions_milestone(const struct reconciler *r)
{
    const struct job *v = r->in->job;
    while (v && !v->stable && !v->stop)
        v = version_before(r, v->version);
    return v;
}

/* The best evidence wins, and then the newest version. Allocations that have ended say nothing once
 * a later version has become stable or has stopped the job. */
static void find_working_version(struct reconciler *r, struct group_state *s,
                                 const struct task_group *g)
{
    struct group_versions *v = &s->versions;
    const bool is_updating = r->deployment || !rollout_was_deployed(r, s);
    const struct job *milestone = is_updating ? versions_milestone(r) : r->in->job;
    enum evidence best = EVIDENCE_NONE;
    if (is_updating && milestone && !milestone->stop && versions_is_usable(r, milestone, g)) {
        if (!r->is_like_milestone)
            r->is_like_milestone = job_is_rescaled(milestone, r->in->job) ? 1 : -1;
        v->newest_has_worked = r->is_like_milestone > 0;
        if (!v->newest_has_worked)
            v->working = (struct job *)(uintptr_t)milestone;
        best = EVIDENCE_SERVED;
    }
    OBJS_FOR (const struct allocation, x, s->older) {
        const enum evidence e = evidence_of(r, x);
        if (!e || e < best ||
            (e == best && (!v->working || x->job_version <= v->working->version)) ||
            (alloc_terminal(x) && milestone && x->job_version < milestone->version) ||
            update_class(r, g, x) != CHG_DESTROY || !versions_is_usable(r, x->job, g))
            continue;
        v->working = x->job;
        best = e;
    }
    v->working_serves = best == EVIDENCE_SERVES;
}

static struct job *working_version(struct reconciler *r, struct group_state *s,
                                   const struct task_group *g)
{
    const int32_t type = r->in->job->type;
    if (!s->versions.is_searched && r->in->format >= OLD_VERSION_FORMAT &&
        (type == JOB_SERVICE || type == JOB_SYSTEM))
        find_working_version(r, s, g);
    s->versions.is_searched = true;
    return s->versions.working;
}

/* --- the version of one allocation --- */

/* A later version may have converted the data, so only the operator or auto_revert goes back. */
static bool may_have_converted_data(struct reconciler *r, const struct allocation *x,
                                    const struct job *earlier)
{
    const struct task_group *g = job_find_group(x->job, x->task_group),
                            *reader = job_find_group(earlier, x->task_group);
    if (!g || x->job_version <= earlier->version)
        return false;
    const bool shares_data =
        (disk_is_taken_over(reader->ephemeral_disk) && disk_is_taken_over(g->ephemeral_disk)) ||
        group_writes_for(g, reader);
    const struct instance *i = shares_data ? instance_of(r, x) : NULL;
    return shares_data && (alloc_has_started(x) || (i && i->started_version > earlier->version));
}

static bool is_like(struct reconciler *r, const struct allocation *x, const struct job *v)
{
    return version_change(r, x->job, v, job_find_group(v, x->task_group)) != CHG_DESTROY;
}

/* Canaries would share their names with allocations of the same version. */
static bool is_paused_revert(const struct reconciler *r, const struct group_state *s)
{
    const struct deployment *d = r->deployment;
    const struct deployment_state *known = d ? omap_get(&d->task_groups, s->group->name) : NULL;
    return s->versions.newest_has_worked && known && d->status == DEPLOYMENT_PAUSED &&
           !deployment_waits_for_promotion(known);
}

/* Returns the version of a replacement while the newest version is held back. */
static struct job *held_version(struct reconciler *r, struct group_state *s,
                                const struct allocation *x)
{
    const struct task_group *g = s->group;
    struct job *newest = r->in->job, *own = versions_is_usable(r, x->job, g) ? x->job : NULL;
    const struct group_versions *v = &s->versions;
    if (own && (alloc_was_healthy(x) || state_failed_on_trial(r->in->snap, x) ||
                (!v->has_failed && !older(newest, x) && x->client_status != ALLOC_FAILED)))
        return own;
    struct job *working = working_version(r, s, g);
    const bool is_broken = v->has_failed && x->client_status == ALLOC_FAILED;
    if (!working && x->client_status == ALLOC_FAILED && is_paused_revert(r, s))
        return newest;
    if (!working)
        return own && !is_broken ? own : newest;
    /* If the working version has stopped working, the two are tried in turns. */
    if (is_broken && !v->working_serves && !is_everywhere(r) && is_like(r, x, working))
        return newest;
    if (may_have_converted_data(r, x, working))
        return own ? own : newest;
    return working;
}

static void set_version(const struct reconciler *r, struct place_request *p, struct job *v)
{
    if (v->version == r->in->job->version)
        return;
    p->job = v;
    p->group = job_find_group(v, p->group->name);
}

/* Returns the version of an allocation without a predecessor, or NULL for the newest one. If no
 * earlier version still reads a service's volume, the deployment may have converted its data. */
static struct job *filling_version(struct reconciler *r, struct group_state *s)
{
    const struct task_group *g = s->group;
    struct job *v = working_version(r, s, g);
    const struct deployment *d = r->deployment ? r->deployment : r->in->deployment;
    const struct deployment_state *known = d ? omap_get(&d->task_groups, g->name) : NULL;
    if (!v || is_everywhere(r) || s->versions.working_serves || !known || !known->placed)
        return v;
    return group_writes_for(g, job_find_group(v, g->name)) ? NULL : v;
}

void versions_choose(struct reconciler *r, struct group_state *s, struct place_request *p)
{
    if (!s->versions.holds_back || p->canary)
        return;
    struct job *v = NULL;
    if (p->previous)
        v = held_version(r, s, p->previous);
    else if (!is_everywhere(r) || s->versions.has_failed)
        v = filling_version(r, s);
    if (v)
        set_version(r, p, v);
}

bool versions_may_fill(struct reconciler *r, struct group_state *s)
{
    return !s->versions.holds_back || working_version(r, s, s->group) ||
           ((s->versions.has_failed || s->versions.newest_has_worked) && !is_frozen(r) &&
            r->in->format >= OLD_VERSION_FORMAT);
}

void versions_add_fallback(struct reconciler *r, struct group_state *s, struct place_request *p,
                           const struct place_request *model)
{
    const struct allocation *x = model->previous;
    struct job *v = p->job || p->canary ? NULL : working_version(r, s, p->group);
    if (v && x && may_have_converted_data(r, x, v)) { /* A version with the same tasks works too. */
        const bool is_equal = is_like(r, x, v) && older(r->in->job, x);
        v = is_equal && versions_is_usable(r, x->job, p->group) ? x->job : NULL;
    }
    if (!v)
        return;
    struct place_request *fallback = check_oom(r, arena_memdup(r->a, model, sizeof(*model)));
    if (fallback)
        set_version(r, fallback, v);
    p->fallback = fallback;
}

static bool allows_rescheduling(const struct task_group *g)
{
    return g->reschedule && (g->reschedule->unlimited == 1 || g->reschedule->attempts > 0);
}

/* Neither condition holds for the replacement itself, so a crash loop still backs off. */
bool versions_skip_back_off(struct reconciler *r, struct group_state *s,
                            const struct place_request *p)
{
    if (!s->versions.holds_back)
        return older(r->in->job, p->previous);
    return p->job && p->job == working_version(r, s, p->group) &&
           !is_like(r, p->previous, p->job) && (is_everywhere(r) || allows_rescheduling(s->group));
}
