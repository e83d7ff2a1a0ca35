// SPDX-License-Identifier: Apache-2.0
/* Decides what becomes of the groups that the job no longer has. An update that removes one group
 * and adds another may be a renaming, so the rules of docs/updates.md apply across the two names:
 * the removed group is outgoing (outgoing.c) until the added one, its successor, serves. Only the
 * allocations that keep the successor from being placed stop earlier, max_parallel at a time. */
#include "model/migration.h"
#include "sched/reconcile/reconcile_impl.h"

struct removed_group {
    struct objs allocs;
    int64_t serving;
};

/* The successor of a removed group. It is the same for all groups with the same `last` and
 * `base`. */
struct succession {
    const struct job *last; /* The last version that had the group. */
    const struct job *base; /* A successor is a group that this version lacks. */
    size_t successor;
    int64_t namesakes, starting;
};

struct removal {
    struct succession known; /* The cached result for the previous removed group. */
    struct reconciler *r;
    const struct group_state *states; /* One for each group that the job still has. */
    size_t n_living;
    struct removed_group *groups; /* Indexed like the result's groups. */
    const struct job *milestone;  /* The result of versions_milestone(). */
    struct objs offered;          /* The group `taker` may displace `most` of these. */
    size_t taker;
    int64_t most;
};

void stop_needless(struct reconciler *r, const struct allocation *x, struct reconcile_group *out)
{
    /* A failed allocation that was not replaced still holds its slot. Stopping it lets a later run
     * of the job get a new one. */
    if (x->desired_status == ALLOC_RUN && x->client_status == ALLOC_FAILED) {
        add_stop(r, x, STOP_NOT_NEEDED);
    } else if (!alloc_terminal(x)) {
        out->updates.stop++;
        add_stop(r, x, node_lost(r, x) ? STOP_LOST : STOP_NOT_NEEDED);
    }
}

bool may_outlive_group(const struct reconciler *r, const struct allocation *x)
{
    return !alloc_terminal(x) && x->job && !node_lost(r, x) && !alloc_should_migrate(x) &&
           (is_everywhere(r) || !alloc_is_canary(x));
}

/* --- which groups are outgoing --- */

static bool is_in_stable_version(const struct removal *m, const char *name)
{
    return m->milestone && !m->milestone->stop && job_find_group(m->milestone, name);
}

static bool has_worked(const struct removal *m, size_t k)
{
    OBJS_FOR (const struct allocation, x, m->groups[k].allocs)
        if (!alloc_is_canary(x) && (!alloc_terminal(x) || alloc_was_healthy(x)) &&
            (!m->milestone || x->job_version > m->milestone->version))
            return true;
    return is_in_stable_version(m, m->r->out->groups[k].name);
}

/* Returns the last version that had the group, or NULL if the job has been stable or stopped
 * without it. The job's history may have dropped a version that allocations still have. */
static const struct job *find_last_version(const struct removal *m, size_t k)
{
    const struct job *last = m->r->in->job;
    while (last && !job_find_group(last, m->r->out->groups[k].name))
        last = version_before(m->r, last->version);
    OBJS_FOR (const struct allocation, x, m->groups[k].allocs)
        if (x->job && (!last || x->job_version > last->version))
            last = x->job;
    const bool is_past = last && m->milestone && m->milestone->version > last->version;
    return last && !last->stop && !is_past ? last : NULL;
}

static bool adds_group(const struct job *j, const struct job *base)
{
    OBJS_FOR (const struct task_group, g, j->task_groups)
        if (g->count > 0 && !job_find_group(base, g->name))
            return true;
    return false;
}

/* Returns the index of the added group that has the fewest serving allocations and is unproven, or
 * `n_living`. A version that only removed the group has ended it for good. */
static size_t find_successor(const struct removal *m, const struct job *last,
                             const struct job *base)
{
    const struct job *j = m->r->in->job;
    size_t best = m->n_living;
    for (const struct job *v = j; v && v->version > last->version;
         v = version_before(m->r, v->version))
        if (!adds_group(v, base))
            return best;
    for (size_t i = 0; i < m->n_living; i++) {
        const struct group_progress *p = &m->states[i].progress;
        if (p->is_unproven && !job_find_group(base, m->r->out->groups[i].name) &&
            (best == m->n_living || p->serving < m->states[best].progress.serving))
            best = i;
    }
    return best;
}

/* --- making way for the successor --- */

/* Counts the serving allocations under the names that the group had in other renamings. */
static int64_t count_namesakes(const struct removal *m, const struct job *last)
{
    int64_t n = 0;
    for (size_t k = m->n_living; k < m->r->out->n_groups; k++)
        if (m->groups[k].serving && !job_find_group(last, m->r->out->groups[k].name))
            n += m->groups[k].serving;
    return n;
}

/* Counts the allocations of all added groups that have yet to prove themselves. */
static int64_t count_starting(const struct removal *m, const struct job *last)
{
    int64_t n = 0;
    for (size_t i = 0; i < m->n_living; i++)
        if (!job_find_group(last, m->r->out->groups[i].name))
            n += m->states[i].progress.running - m->states[i].progress.serving;
    return n;
}

/* Adds the allocations that the safety rule lets the successor displace. Only one successor gets
 * offers in an evaluation, because the limit is for all of them together. */
static void add_offers(struct removal *m, size_t k, const struct succession *s)
{
    struct reconciler *r = m->r;
    const struct removed_group *group = &m->groups[k];
    const struct group_progress *p = &m->states[s->successor].progress;
    if (!r->out->groups[s->successor].queued || (m->offered.n && m->taker != s->successor))
        return;
    const int64_t own_count = job_find_group(s->last, r->out->groups[k].name)->count;
    struct availability v = {.count = is_everywhere(r) ? p->wanted : MIN(p->wanted, own_count),
                             .serving = group->serving + p->serving + s->namesakes};
    int64_t spare = 0;
    while (spare < group->serving && availability_take(&v, STANDING_SERVING, p->max_parallel))
        spare++;
    const size_t before = m->offered.n;
    OBJS_FOR (const struct allocation, x, group->allocs)
        if (may_outlive_group(r, x) && (spare || standing_of(r, x) != STANDING_SERVING))
            add_object(r, &m->offered, x);
    if (m->offered.n == before)
        return;
    m->taker = s->successor;
    m->most = MIN(m->most, p->max_parallel - s->starting);
    if (spare && spare < group->serving)
        m->most = MIN(m->most, spare);
}

/* --- all removed groups --- */

/* Comparing two versions is quadratic in their groups, so the result is cached. */
static const struct succession *find_succession(struct removal *m, const struct job *last,
                                                const char *name)
{
    enum { COMPARISONS_PER_STEP = 64 };
    const struct job *base = is_in_stable_version(m, name) ? m->milestone : last;
    if (m->known.last == last && m->known.base == base)
        return &m->known;
    const size_t comparisons = m->r->out->n_groups * MAX(last->task_groups.n, base->task_groups.n);
    if (!budget_step(&m->r->budget, comparisons / COMPARISONS_PER_STEP))
        return NULL;
    m->known = (struct succession){last, base, find_successor(m, last, base),
                                   count_namesakes(m, last), count_starting(m, last)};
    return &m->known;
}

static void stop_or_keep_group(struct removal *m, size_t k, bool may_be_outgoing)
{
    struct reconciler *r = m->r;
    const char *name = r->out->groups[k].name;
    const struct job *last = may_be_outgoing && has_worked(m, k) ? find_last_version(m, k) : NULL;
    const struct succession *s = last ? find_succession(m, last, name) : NULL;
    if (!s || s->successor == m->n_living) {
        OBJS_FOR (const struct allocation, x, m->groups[k].allocs)
            stop_needless(r, x, &r->out->groups[k]);
        m->groups[k].serving = 0;
        return;
    }
    const struct group_progress *p = &m->states[s->successor].progress;
    const struct outgoing o = {.version = (struct job *)(uintptr_t)last,
                               .group = k,
                               .allocs = m->groups[k].allocs,
                               .successor = &m->states[s->successor],
                               .substitutes = p->serving + s->namesakes};
    add_offers(m, k, s);
    add_copy(r, &r->outgoing, &o, sizeof(o));
}

/* The allocations of a stable group may all have made way, and been collected since. */
static void add_stable_groups(const struct removal *m)
{
    size_t next = 0;
    if (m->milestone && !m->milestone->stop)
        OBJS_FOR (const struct task_group, g, m->milestone->task_groups)
            next = group_index(m->r, g->name, next) + 1;
}

void sort_removed_groups(struct reconciler *r, const struct group_state *states, const size_t *of,
                         size_t n_living)
{
    struct removal m = {.r = r, .states = states, .n_living = n_living, .most = INT64_MAX};
    bool is_unproven = false;
    for (size_t i = 0; i < n_living; i++)
        is_unproven |= states[i].progress.is_unproven;
    m.milestone = is_unproven ? versions_milestone(r) : NULL;
    add_stable_groups(&m);
    if (r->out->n_groups == n_living)
        return;
    if (!(m.groups = check_oom(r, arena_array(r->a, struct removed_group, r->out->n_groups))))
        return;
    OBJS_FOR (const struct allocation, x, r->allocs) {
        const size_t k = of[x_i];
        if (k < n_living)
            continue;
        m.groups[k].serving +=
            is_unproven && may_outlive_group(r, x) && standing_of(r, x) == STANDING_SERVING;
        if (is_of_purged_job(r->in->job, x))
            stop_needless(r, x, &r->out->groups[k]);
        else
            add_object(r, &m.groups[k].allocs, x);
    }
    for (size_t k = n_living; k < r->out->n_groups && !has_aborted(r); k++)
        stop_or_keep_group(&m, k, is_unproven);
    if (m.offered.n)
        offer_vacancies(r, states[m.taker].group, &m.offered,
                        (struct vacancy_terms){STOP_UPDATING, m.most});
}
