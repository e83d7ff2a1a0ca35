// SPDX-License-Identifier: Apache-2.0
/* Deployments of system jobs. A node has one allocation of a group, so a canary replaces the old
 * allocation at once, and `canary` is a percentage of the nodes. The deployment's desired total
 * changes as nodes join and leave. */
#include <errno.h>

#include "model/deployment.h"
#include "sched/reconcile/reconcile_impl.h"

/* The start of a replacement causes an evaluation. If that restarted the replacements that have
 * failed on other nodes, a crashing version would be placed in a loop without any delay. */
bool system_restart_would_loop(const struct reconciler *r, const struct group_state *s,
                               const struct allocation *last)
{
    return s->versions.holds_back && last && last->client_status == ALLOC_FAILED &&
           !uuid_is_zero(&last->previous_allocation) && uuid_is_zero(&last->deployment_id) &&
           streq(r->in->eval->triggered_by, TRIGGER_ROLLING_UPDATE);
}

void system_place(struct reconciler *r, struct group_state *s, struct place_request p)
{
    const struct deployment *d = r->deployment;
    const bool waits = is_frozen(r) || (s->rollout.on && d && d->status == DEPLOYMENT_PAUSED);
    if ((waits && !was_wanted(p.previous)) || system_restart_would_loop(r, s, p.previous))
        return;
    /* A paused deployment starts no new attempt. */
    const bool failed =
        rollout_has_failed(r) || (waits && p.previous->client_status == ALLOC_FAILED);
    p.canary = s->rollout.canaries && !failed && (!p.previous || rollout_has(r, p.previous));
    s->out->updates.canary += p.canary;
    s->out->updates.place += !p.stop_reason;
    add_place(r, s, p);
}

struct members {
    int64_t all, canaries;
    size_t staggered; /* healthy, and placed less than `stagger` ago */
};

static struct members count_members(const struct reconciler *r, const struct group_state *s)
{
    const nsec_t stagger = rollout_strategy(r, s->group)->stagger;
    const nsec_t pause = stagger == UPDATE_STAGGER ? 0 : stagger;
    struct members m = {0};
    OBJS_FOR (const struct allocation, x, s->keep) {
        if (!rollout_has(r, x))
            continue;
        m.all++;
        m.canaries += alloc_is_canary(x);
        m.staggered += pause && deployment_health_of(x) == 1 && r->in->now - x->create_time < pause;
    }
    return m;
}

void system_step(struct reconciler *r, struct group_state *s, struct availability *v)
{
    if (is_frozen(r))
        return;
    const struct rollout *ro = &s->rollout;
    struct reconcile_group *out = s->out;
    const struct members m = count_members(r, s);
    const size_t first = r->n_destructive;
    size_t most = SIZE_MAX;
    int64_t limit = MAX(rollout_max_parallel(r, s) - (int64_t)m.staggered, (int64_t)0);
    out->wanted = m.all + (int64_t)s->outdated.n + out->updates.in_place + out->queued;
    out->most_canaries = m.canaries + (int64_t)s->outdated.n + out->updates.canary;
    if (!m.all) /* Nothing has been tried, so the next node gets a canary. */
        out->most_canaries = MAX(out->most_canaries, (int64_t)1);
    if (ro->canaries > m.canaries && (!r->deployment || deployment_runs(r->deployment))) {
        most = (size_t)(ro->canaries - m.canaries);
        limit = rollout_strategy(r, s->group)->max_parallel;
    }
    place_destructive(r, s, v, limit, most);
    for (size_t i = first; ro->canaries && i < r->n_destructive; i++) {
        r->destructive[i].canary = true;
        out->updates.canary++;
    }
    /* If the chosen nodes have no capacity, others are tried. */
    r->steps_on |= out->rolling_left && (!ro->waits || limit);
}

void reconcile_take_declined(struct reconcile_result *r, const struct imap *declined)
{
    int64_t queued = 0;
    for (size_t i = 0; i < r->n_groups; i++) {
        struct reconcile_group *g = &r->groups[i];
        int64_t n;
        if (imap_get(declined, g->name, &n)) {
            g->queued -= n;
            g->wanted -= n;
        }
        queued += g->queued;
    }
    r->deployed |= r->only_places && !queued;
}

int reconcile_resized(struct arena *a, const struct reconcile_result *r, struct omap *ret)
{
    struct omap resized = {0};
    for (size_t i = 0; r->sized && i < r->n_groups; i++) {
        const struct reconcile_group *g = &r->groups[i];
        const struct deployment_state *known = omap_get(&r->sized->task_groups, g->name);
        if (!known)
            continue;
        /* A version that has run nowhere is not deployed, even if no node is left for it. */
        const int64_t total = MAX(g->wanted, (int64_t)1);
        const int64_t most = known->promoted ? total : MIN(g->most_canaries, total);
        const int64_t canaries = MIN(known->desired_canaries, most);
        if (total == known->desired_total && canaries == known->desired_canaries)
            continue;
        struct deployment_state *s = model_new(&deployment_state_schema, a);
        if (!s || omap_set(a, &resized, g->name, s) < 0)
            return -ENOMEM;
        s->desired_total = total;
        s->desired_canaries = canaries;
    }
    *ret = resized;
    return 0;
}
