// SPDX-License-Identifier: Apache-2.0
/* Deployments of system jobs. A node has one allocation of a group, so a canary takes the old one's
 * place at once, and `canary` is a percentage of the nodes. What the deployment wants follows the
 * nodes that come and go. */
#include "model/deployment.h"
#include "sched/reconcile_impl.h"

/* A node that never had the group gets the newest version, also after a failure: else one bad node
 * would keep a monitoring agent from all that join. */
int system_place(struct reconciler *r, struct place_request p, const struct rollout *ro,
                 struct reconcile_group *out)
{
    const struct deployment *d = r->deployment;
    bool failed = d && d->status == DEPLOYMENT_FAILED;
    bool waits = r->frozen || (ro->on && d && d->status == DEPLOYMENT_PAUSED);
    if (waits && (!p.previous || streq(p.previous->desired_description, STOP_NOT_NEEDED)))
        return 0;
    p.canary = ro->canaries && !failed && (!p.previous || rollout_has(r, p.previous));
    out->updates.canary += p.canary;
    out->updates.place += !p.stop_description;
    return add_place(r, p, out);
}

struct members {
    int64_t all, canaries;
    size_t resting; /* healthy, and placed less than `stagger` ago */
};

static struct members count_members(const struct reconciler *r, const struct task_group *g,
                                    const struct group_sets *s)
{
    nsec_t pause = g->update->stagger == UPDATE_STAGGER ? 0 : g->update->stagger;
    struct members m = {0};
    for (size_t i = 0; i < s->keep.n; i++) {
        const struct allocation *x = s->keep.items[i];
        if (!rollout_has(r, x))
            continue;
        m.all++;
        m.canaries += alloc_is_canary(x);
        m.resting += pause && deployment_health_of(x) == 1 && r->in->now - x->create_time < pause;
    }
    return m;
}

int system_step(struct reconciler *r, struct task_group *g, const struct group_sets *s,
                struct alloc_list *replaced, const struct rollout *ro, struct reconcile_group *out)
{
    if (r->frozen)
        return 0;
    const struct members m = count_members(r, g, s);
    out->wanted = m.all + (int64_t)replaced->n + out->updates.in_place + out->queued;
    size_t limit = rollout_limit(r, g, s, ro), first = r->n_destructive;
    limit -= MIN(limit, m.resting);
    if (ro->canaries > m.canaries && (!r->deployment || deployment_runs(r->deployment)))
        limit = (size_t)(ro->canaries - m.canaries);
    if (place_destructive(r, g, replaced, limit, out) < 0)
        return -ENOMEM;
    for (size_t i = first; ro->canaries && i < r->n_destructive; i++) {
        r->destructive[i].canary = true;
        out->updates.canary++;
    }
    /* The nodes that were chosen may have no room: others are tried then. */
    r->steps_on |= out->rolling_left && (!ro->waits || limit);
    return 0;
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
        if (!known || g->wanted == known->desired_total)
            continue;
        struct deployment_state *s = model_new(&deployment_state_schema, a);
        if (!s || omap_set(a, &resized, g->name, s) < 0)
            return -ENOMEM;
        s->desired_total = g->wanted;
        /* Nothing goes on without a promotion, though no node may be left for a canary. */
        s->desired_canaries = MIN(known->desired_canaries, MAX(g->wanted, (int64_t)1));
    }
    *ret = resized;
    return 0;
}
