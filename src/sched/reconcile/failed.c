// SPDX-License-Identifier: Apache-2.0
/* Decides when a failed allocation is replaced: at once if another version takes its place, and
 * otherwise as its reschedule policy says. After a deployment has failed, stuck allocations are
 * replaced too. */
#include "model/migration.h"
#include "sched/reconcile/reconcile_impl.h"

#define RESCHEDULE_WINDOW NSEC_SEC
#define FOLLOWUP_WINDOW (5 * NSEC_SEC)

/* Without a progress deadline, the first failure is to fail the deployment. */
static bool fails_its_deployment(const struct reconciler *r, const struct allocation *x)
{
    if (!rollout_has(r, x) || deployment_terminal(r->deployment))
        return false;
    const struct deployment_state *s = omap_get(&r->deployment->task_groups, x->task_group);
    return s && s->progress_deadline == 0;
}

enum replace replace_when(const struct reconciler *r, const struct allocation *x, nsec_t *ret_at)
{
    bool eligible = !fails_its_deployment(r, x) && reschedule_time(x, ret_at);
    bool planned = !uuid_is_zero(&x->followup_eval_id);
    if (alloc_is_forced(x) ||
        (eligible && ((planned && uuid_eq(&x->followup_eval_id, &r->in->eval->id)) ||
                      *ret_at - r->in->now <= RESCHEDULE_WINDOW)))
        return REPLACE_NOW;
    if (!eligible)
        return REPLACE_NEVER;
    /* A follow-up evaluation that found no capacity has ended, and the evaluation that replaced it
     * may run too early. */
    const struct evaluation *e = planned ? state_get_eval(r->in->snap, &x->followup_eval_id) : NULL;
    return e && !eval_terminal(e) ? REPLACE_WAITS : REPLACE_LATER;
}

/* The new allocation starts with all of its reschedule attempts. The exception is a version that is
 * tried again after its deployment has failed, because that could go on for ever. */
static void replace_by_other_version(struct reconciler *r, struct group_state *s,
                                     struct place_request p, const struct place_request *fallback)
{
    if (!s->versions.has_failed || !uuid_is_zero(&p.previous->deployment_id)) {
        p.tracker = NULL;
        p.stop_reason = p.job ? STOP_FALLING_BACK : STOP_UPDATING;
    }
    s->out->updates.destructive++;
    if (fallback)
        versions_add_fallback(r, s, &p, fallback);
    add_request(r, s->out, p);
}

void add_later(struct reconciler *r, struct group_state *s, const struct allocation *x, nsec_t at)
{
    const struct followup_mark m = {x, at};
    add_copy(r, &s->later, &m, sizeof(m));
}

static void replace_one(struct reconciler *r, struct group_state *s, const struct allocation *x)
{
    nsec_t at = 0;
    const enum replace when = replace_when(r, x, &at);
    struct place_request by_policy = reschedule_of(r, s->group, x), p = by_policy;
    versions_choose(r, s, &p);
    const bool at_once = versions_skip_back_off(r, s, &p);
    /* If the newest version cannot be placed, the reschedule policy provides another attempt. */
    if (when == REPLACE_LATER && (!at_once || !p.job))
        add_later(r, s, x, at);
    if (!at_once && when != REPLACE_NOW) {
        s->out->updates.ignore++;
        return;
    }
    p.name = by_policy.name = name_of_replacement(r, s, x);
    if (at_once) {
        replace_by_other_version(r, s, p, when == REPLACE_NOW ? &by_policy : NULL);
        return;
    }
    s->out->updates.stop++;
    s->out->updates.place++;
    add_place(r, s, by_policy);
}

static int by_time(const void *pa, const void *pb)
{
    const struct followup_mark *a = *(void *const *)pa, *b = *(void *const *)pb;
    return COMPARE(a->at, b->at) ?: uuid_cmp(&a->alloc->id, &b->alloc->id);
}

/* Failed allocations due within five seconds share one evaluation. */
static void plan_followups(struct reconciler *r, struct group_state *s)
{
    struct evaluation *e = NULL;
    objs_sort(s->later, by_time);
    OBJS_FOR (struct followup_mark, m, s->later) {
        if (!e || m->at - e->wait_until >= FOLLOWUP_WINDOW)
            e = add_followup(r, m->at, TRIGGER_ALLOC_FAILURE, EVAL_FOLLOWUP_DESC);
        if (!e)
            return;
        m->eval_id = e->id;
        add_object(r, &r->out->marks, m);
    }
}

void replace_failed(struct reconciler *r, struct group_state *s)
{
    allocs_sort_by_index(s->failed);
    OBJS_FOR (const struct allocation, x, s->failed)
        replace_one(r, s, x);
    plan_followups(r, s);
}

void replace_stuck(struct reconciler *r, struct group_state *s)
{
    for (size_t i = 0; s->versions.has_failed && i < s->keep.n; i++) {
        const struct allocation *x = s->keep.items[i];
        if (!alloc_is_stuck(x) || node_lost(r, x))
            continue;
        struct place_request p = replacement_of(r, s->group, x, STOP_FALLING_BACK);
        versions_choose(r, s, &p);
        if (!versions_skip_back_off(r, s, &p) || (p.node && !node_is_ready(p.node)))
            continue;
        s->out->updates.destructive++;
        add_request(r, s->out, p);
    }
}
