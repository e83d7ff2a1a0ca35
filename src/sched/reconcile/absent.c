// SPDX-License-Identifier: Apache-2.0
/* Allocations whose node is not heard of but may return, and those that have returned beside their
 * replacement. */
#include "model/migration.h"
#include "model/rebalance.h"
#include "sched/reconcile/reconcile_impl.h"

struct absence {
    nsec_t wait; /* until it counts as lost; INT64_MAX: it never does */
    bool replace;
};

/* The `disconnect` block, or what it was called before. What stops by itself is waited for. */
static struct absence absence_of(const struct allocation *x)
{
    const struct task_group *g = x->job ? job_find_group(x->job, x->task_group) : NULL;
    const struct disconnect_strategy *d = g ? g->disconnect : NULL;
    if (!g)
        return (struct absence){0, true};
    nsec_t lost = MAX(d ? d->lost_after : g->max_client_disconnect, (nsec_t)0),
           stop = group_stop_after(g);
    bool replace = !disk_is_required(g->ephemeral_disk) && !group_forbids_replacement(g);
    if (lost)
        return (struct absence){lost, replace};
    if (stop)
        return (struct absence){stop + group_kill_timeout(g), false};
    return (struct absence){replace ? 0 : INT64_MAX, replace};
}

bool sched_may_return(const struct allocation *x)
{
    return !alloc_terminal(x) && absence_of(x).wait > 0;
}

bool sched_forbids_duplicate(const struct allocation *x)
{
    return !absence_of(x).replace;
}

/* --- those that are away --- */

/* The time may have moved since it was planned for: a node that came back for a moment is away
 * anew. */
static void look_again(struct reconciler *r, nsec_t at)
{
    const struct evaluation *own = r->in->eval;
    struct state_iter it;
    if (at == r->planned)
        return;
    r->planned = at;
    OBJS_FOR (const struct evaluation, e, r->out->followups)
        if (e->wait_until == at)
            return;
    state_evals_by_job(&it, r->in->snap, own->ns, own->job_id);
    for (const struct evaluation *e; (e = state_next(&it));)
        if (e->status == EVAL_PENDING && e->wait_until == at && !uuid_eq(&e->id, &own->id))
            return;
    add_followup(r, at, TRIGGER_DISCONNECT_TIMEOUT, EVAL_DISCONNECT_DESC);
}

/* An interrupted handover has a replacement even if the group asks for none. */
static bool has_live_successor(const struct reconciler *r, const struct allocation *x)
{
    OBJS_FOR (const struct allocation, other, r->allocs)
        if (other->create_index > x->create_index && !alloc_terminal(other) &&
            !alloc_is_canary(other) && streq(other->name, x->name))
            return true;
    return false;
}

/* An allocation that has not claimed its required disk has no data to wait for. */
static bool lacks_required_disk(struct reconciler *r, const struct allocation *x)
{
    const struct task_group *g = x->job ? job_find_group(x->job, x->task_group) : NULL;
    if (!g || !disk_is_required(g->ephemeral_disk) || group_forbids_replacement(g) ||
        group_stop_after(g))
        return false;
    const struct instance *i = instance_of(r, x);
    return !i || !i->disk || !uuid_eq(&i->disk->id, &x->id);
}

enum absent see_absent(struct reconciler *r, const struct allocation *x)
{
    const struct node *n = node_of(r, x);
    struct absence a = absence_of(x);
    bool asked =
        (alloc_should_migrate(x) && !alloc_rebalance_target(x)) || lacks_required_disk(r, x);
    bool replaced = !uuid_is_zero(&x->next_allocation);
    /* An allocation that never started must not return to displace its replacement, and a
     * deployment cannot wait for a service's canary. */
    bool dispensable = a.replace && ((x->client_status == ALLOC_PENDING && !alloc_has_started(x)) ||
                                     (alloc_is_canary(x) && !is_everywhere(r)));
    nsec_t until = 0;
    if (n && !asked && !dispensable && a.wait &&
        __builtin_add_overflow(n->status_updated_at * NSEC_SEC, a.wait, &until))
        until = INT64_MAX;
    /* The node may have returned long before the snapshot was restored. */
    const nsec_t restored = state_restore_time(r->in->snap, r->in->now);
    if (until && n->status_updated_at * NSEC_SEC < restored)
        until = MAX(until, restored + CLIENT_REPORT_TIME);
    if (until <= r->in->now)
        return replaced ? ABSENT_OVER : ABSENT_LOST;
    if (x->client_status != ALLOC_UNKNOWN)
        add_object(r, &r->out->unknown, x);
    if (until != INT64_MAX)
        look_again(r, until);
    if (!replaced)
        return a.replace ? ABSENT_REPLACE : ABSENT_STAYS;
    return a.replace || (!is_everywhere(r) && has_live_successor(r, x)) ? ABSENT_REPLACED
                                                                        : ABSENT_STAYS;
}

/* --- those that are back --- */

static double score(const struct allocation *x)
{
    for (size_t i = 0; x->metrics && i < x->metrics->score_meta.n; i++) {
        const struct node_score *s = x->metrics->score_meta.items[i];
        if (uuid_eq(&s->node_id, &x->node_id))
            return s->norm_score;
    }
    return 0;
}

static nsec_t started_at(const struct allocation *x)
{
    nsec_t last = 0;
    for (size_t i = 0; i < x->task_states.n; i++)
        last = MAX(last, ((const struct task_state *)x->task_states.items[i].value)->started_at);
    return last ? last : INT64_MAX;
}

const struct allocation *pick_returned(const struct reconciler *r, const struct allocation *a,
                                       const struct allocation *b)
{
    const struct allocation *original = a->create_index <= b->create_index ? a : b,
                            *fresh = original == a ? b : a;
    const struct task_group *g =
        r->in->job ? job_find_group(r->in->job, original->task_group) : NULL;
    const char *how = g && g->disconnect ? nonull(g->disconnect->reconcile) : "";
    const enum standing standing = standing_of(r, fresh);
    const bool is_preferred = streq(how, "keep_replacement") && standing != STANDING_UNHEALTHY;
    if (standing != standing_of(r, original) && !is_preferred &&
        (standing != STANDING_SERVING || !streq(how, "keep_original")))
        return standing < standing_of(r, original) ? original : fresh;
    if (original->job_version != fresh->job_version)
        return fresh;
    if (streq(how, "keep_original"))
        return original;
    if (streq(how, "keep_replacement"))
        return fresh;
    if (fresh->client_status != ALLOC_RUNNING)
        return original;
    if (streq(how, "longest_running"))
        return started_at(original) <= started_at(fresh) ? original : fresh;
    return score(original) >= score(fresh) ? original : fresh;
}
