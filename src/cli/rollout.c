// SPDX-License-Identifier: Apache-2.0
#include "cli/rollout.h"

#include <errno.h>

/* NULL: the group is not waited for. A system job without an `update` block changes everywhere at
 * once, and is healthy by the rules that hold where the block says nothing. */
static const struct update_strategy *steps_of(const struct job *j, const struct task_group *g)
{
    static const struct update_strategy plain = {
        .max_parallel = 1,
        .min_healthy_time = 10 * NSEC_SEC,
        .healthy_deadline = 5 * NSEC_MIN,
        .progress_deadline = 10 * NSEC_MIN,
    };
    const struct update_strategy *u = !g->update && j->type == JOB_SYSTEM ? &plain : g->update;
    bool waits = (j->type == JOB_SERVICE || j->type == JOB_SYSTEM) && !j->stop &&
                 !job_is_template(j) && g->count > 0;
    return waits && u && u->max_parallel > 0 ? u : NULL;
}

/* The reschedule policy allows nothing in its place. */
static bool is_given_up(const struct task_group *g, const struct alloc_stub *a, nsec_t now)
{
    const struct reschedule_policy *p = g->reschedule;
    int64_t n = 0;
    if (!p || p->unlimited == 1)
        return !p;
    for (size_t i = 0; a->reschedule_tracker && i < a->reschedule_tracker->events.n; i++) {
        const struct reschedule_event *e = a->reschedule_tracker->events.items[i];
        n += p->interval <= 0 || e->time > now - p->interval;
    }
    return n >= p->attempts;
}

/* Not stopped, and nothing came in its place. */
static bool is_wanted(const struct alloc_stub *a)
{
    return a->desired_status == ALLOC_RUN && uuid_is_zero(&a->next);
}

/* Since when all of its tasks run that have to; 0: one does not yet, -1: one has failed. */
static nsec_t running_since(const struct task_group *g, const struct alloc_stub *a)
{
    nsec_t since = 1;
    OBJS_FOR (const struct task, t, g->tasks) {
        const struct task_state *s = omap_get(&a->task_states, t->name);
        bool ends = t->lifecycle && !t->lifecycle->sidecar;
        if (ends && streq(t->lifecycle->hook, "poststop"))
            continue;
        if (!s || s->state == TASK_PENDING)
            return 0;
        if (s->failed || (s->state == TASK_DEAD && !ends))
            return -1;
        since = MAX(since, s->started_at);
    }
    return since;
}

/* As the `update` block has it. What clients report goes by `migrate` as long as there are no
 * deployments. */
static int8_t health_of(const struct task_group *g, const struct update_strategy *u,
                        const struct alloc_stub *a, nsec_t now)
{
    nsec_t since = running_since(g, a);
    if (a->client_status == ALLOC_FAILED || a->client_status == ALLOC_LOST || since < 0)
        return 0;
    if (a->client_status == ALLOC_RUNNING && since > 0 && now >= since + u->min_healthy_time)
        return 1;
    return u->healthy_deadline > 0 && now >= a->create_time + u->healthy_deadline ? 0 : TRI_UNSET;
}

/* Of a system job: those of this version, and the older ones that are to be replaced. */
static int64_t count_desired(const struct job *j, const struct task_group *g,
                             const struct objs *allocs, bool more)
{
    int64_t n = 0;
    if (j->type != JOB_SYSTEM)
        return g->count;
    OBJS_FOR (const struct alloc_stub, a, *allocs)
        n +=
            streq(a->task_group, g->name) && is_wanted(a) && (more || a->job_version == j->version);
    return n;
}

/* True: the group cannot become healthy any more. */
static bool look_at_group(const struct job *j, const struct task_group *g,
                          const struct objs *allocs, nsec_t now, struct rollout_group *ret)
{
    const struct update_strategy *u = steps_of(j, g);
    bool failed = false;
    ret->name = g->name;
    ret->progress_deadline = MAX(u->progress_deadline, (nsec_t)0);
    OBJS_FOR (const struct alloc_stub, a, *allocs) {
        if (a->job_version != j->version || !streq(a->task_group, g->name))
            continue;
        int8_t health = health_of(g, u, a, now);
        bool wanted = is_wanted(a);
        ret->placed++;
        ret->healthy += health == 1 && wanted;
        ret->unhealthy += health == 0;
        failed |= health == 0 && wanted && (!ret->progress_deadline || is_given_up(g, a, now));
    }
    return failed;
}

int rollout_look(struct arena *a, const struct job *j, const struct objs *allocs, bool more,
                 nsec_t now, struct rollout *ret)
{
    struct rollout r = {.groups = arena_array(a, struct rollout_group, j->task_groups.n)};
    bool failed = false, done = true;
    if (!r.groups)
        return -ENOMEM;
    OBJS_FOR (const struct task_group, g, j->task_groups) {
        if (!steps_of(j, g))
            continue;
        struct rollout_group *x = &r.groups[r.n++];
        x->desired = count_desired(j, g, allocs, more);
        failed |= look_at_group(j, g, allocs, now, x);
        done &= x->healthy >= x->desired;
    }
    r.status = !r.n     ? ROLLOUT_NONE
               : done   ? ROLLOUT_SUCCESSFUL
               : failed ? ROLLOUT_FAILED
                        : ROLLOUT_RUNNING;
    r.description = r.status == ROLLOUT_SUCCESSFUL ? "All allocations are healthy"
                    : r.status == ROLLOUT_FAILED   ? "Failed due to unhealthy allocations"
                                                   : "Waiting for healthy allocations";
    *ret = r;
    return 0;
}

int64_t rollout_progress(const struct rollout *r)
{
    int64_t sum = 0;
    for (size_t i = 0; i < r->n; i++)
        sum += r->groups[i].placed + r->groups[i].healthy;
    return sum;
}

nsec_t rollout_patience(const struct rollout *r)
{
    nsec_t least = 0;
    for (size_t i = 0; i < r->n; i++) {
        const struct rollout_group *g = &r->groups[i];
        if (g->healthy < g->desired && g->progress_deadline &&
            (!least || g->progress_deadline < least))
            least = g->progress_deadline;
    }
    return least;
}
