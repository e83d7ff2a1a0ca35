// SPDX-License-Identifier: Apache-2.0
/* The flow of one call: for each request the best slot, its claim, and what the next sees. */
#include <errno.h>

#include "model/csi.h"
#include "model/migration.h"
#include "model/preemption.h"
#include "model/task_systemd.h"
#include "sched/rules/cost.h"
#include "sched/place/holds.h"
#include "sched/place/preempt.h"
#include "state/homes.h"

#define SCORES_SHOWN 5 /* nodes in score_meta */
/* This many placements of a group show them all, and the others only their own node. */
#define SCORES_SHOWN_FOR 8
#define FAILURES_EXPLAINED 100 /* The further failures of a group are only counted. */

struct placer {
    struct ledger *l;
    struct scratch x;
    VEC(struct uuid) query_claims;
};

#define MEASURE_EVERY 32 /* Placements of one group have about the same size. */

struct call {
    struct placer *p;
    const struct place_input *in;
    struct arena *a;
    struct err *err;
    struct place_result *out;
    uint64_t seed[2];
    struct run run; /* It is empty until a request needs one. */
    struct preemption preemption;
    struct place_input in_of_run;       /* its job may be an older version */
    const struct reservation *reserved; /* It belongs to the current request, or is NULL. */
    const uint8_t *usable;              /* The current request may use these nodes, or all. */
    struct alloc_metric *metric;        /* of the run, shared by its placements */
    struct allocation blank;            /* It has the defaults of the schema. */
    size_t placed_in_run;
    size_t n_bound;                  /* Each of these requests has needed a run of its own. */
    size_t alloc_bytes, piece_bytes; /* Estimates of the last placement's size, and of all. */
    VEC(struct uuid) claims;         /* allocation ids */
    struct map failed;               /* out->failed while it grows: metrics by group */
    struct map full; /* These groups have found no node. The keys are pointers to their versions. */
};

struct placer *placer_new(struct ledger *l)
{
    struct placer *p = calloc(1, sizeof(*p));
    if (p)
        p->l = l;
    return p;
}

struct placer *placer_free(struct placer *p)
{
    if (!p)
        return NULL;
    scratch_free(&p->x);
    vec_free(&p->query_claims);
    free(p);
    return NULL;
}

struct ledger *placer_ledger(const struct placer *p)
{
    return p->l;
}

uint64_t placer_last_steps(const struct placer *p)
{
    return p->x.budget.steps;
}

size_t placer_mark_queries(const struct placer *p)
{
    return p->query_claims.n;
}

size_t placer_undo_queries(struct placer *p, size_t mark, const struct map *kept)
{
    const size_t before = ledger_claims(p->l), n = p->query_claims.n;
    p->query_claims.n = mark;
    for (size_t i = mark; i < n; i++) {
        const struct uuid id = p->query_claims.items[i];
        if (kept && map_get(kept, uuid_key(&id)))
            p->query_claims.items[p->query_claims.n++] = id;
        else
            ledger_release(p->l, &id);
    }
    return before - ledger_claims(p->l);
}

static int claim_stop(struct call *c, const struct allocation *x)
{
    int e = ledger_claim_stop(c->p->l, x);
    return e > 0 ? vec_push(&c->claims, x->id) : e;
}

static int claim_growth(struct call *c, const struct resize_request *q)
{
    int e = ledger_claim_growth(c->p->l, q);
    return e > 0 ? vec_push(&c->claims, q->alloc->id) : e;
}

static void unclaim(struct call *c, size_t keep)
{
    while (c->claims.n > keep)
        ledger_release(c->p->l, &c->claims.items[--c->claims.n]);
}

/* job: the version that the group is of; NULL: the newest */
static int switch_run(struct call *c, struct job *job, struct task_group *g, bool names_node)
{
    const bool is_pinned_plugin = names_node && group_has_csi_plugin(g);
    if (c->run.group == g && c->in_of_run.is_pinned_plugin == is_pinned_plugin &&
        c->in_of_run.usable == c->usable)
        return 0;
    if (preemption_spare_victims(&c->preemption) < 0)
        return -ENOMEM;
    c->in_of_run = *c->in;
    c->in_of_run.is_pinned_plugin = is_pinned_plugin;
    c->in_of_run.usable = c->usable;
    if (job)
        c->in_of_run.job = job;
    run_end(&c->run);
    preemption_clear(&c->preemption);
    int e = run_begin(&c->run, c->p->l, &c->p->x, c->a, &c->in_of_run, g, c->err);
    if (e < 0)
        return e;
    c->placed_in_run = 0;
    c->metric = c->in->is_query ? model_new(&alloc_metric_schema, c->a) : run_metric(&c->run);
    return c->metric ? 0 : -ENOMEM;
}

/* A replacement that takes over a disk or a socket wants its predecessor's node, where it waits for
 * that one's end. This holds also if the stop does not depend on the placement. */
static bool makes_way(const struct place_request *q)
{
    const struct allocation *prev = q->previous;
    const bool stops = prev->desired_status != ALLOC_RUN ||
                       (alloc_should_migrate(prev) && !alloc_is_handing_over(prev));
    return q->stop_reason || (stops && (disk_is_taken_over(q->group->ephemeral_disk) ||
                                        group_has_static_socket(q->group)));
}

/* A failed allocation takes a migrating disk along, so that it can leave the node where it fails.
 * A predecessor may have a disk that its node has yet to report. */
static const struct uuid *node_of_disk(const struct place_request *q)
{
    const struct ephemeral_disk *d = q->group->ephemeral_disk;
    if (!disk_is_taken_over(d) ||
        (d->migrate && q->previous && q->previous->client_status == ALLOC_FAILED))
        return NULL;
    return q->disk_node ? q->disk_node : q->previous ? &q->previous->node_id : NULL;
}

static void add_penalty(struct run *r, const struct uuid *node)
{
    const uint32_t slot = ledger_slot(r->l, node);
    if (slot != SLOT_NONE && r->special.n_penalty < PENALTY_MAX && !run_is_penalized(r, slot))
        r->special.penalty[r->special.n_penalty++] = slot;
}

static void add_penalties(struct run *r, const struct allocation *prev)
{
    const struct reschedule_tracker *t = prev->reschedule_tracker;
    if (prev->client_status == ALLOC_FAILED || alloc_only_cleans_up(prev))
        add_penalty(r, &prev->node_id);
    for (size_t i = t ? t->events.n : 0; i-- > 0;)
        add_penalty(r, &((const struct reschedule_event *)t->events.items[i])->prev_node);
}

/* Returns whether the predecessor gives its room to the request, and adds that to `stopping`. */
static bool yields_room(const struct call *c, const struct place_request *q,
                        struct capacity *stopping)
{
    const struct allocation *prev = q->previous;
    const struct capacity u = alloc_usage(prev->resources);
    /* A victim's ports and devices may have passed on to a successor of its preemptor. */
    if (!makes_way(q) || !alloc_holds_resources(prev) || prev->desired_status == ALLOC_EVICT ||
        residents_is_promised(&c->p->l->residents, &prev->id))
        return false;
    if (alloc_is_member(prev))
        capacity_add(stopping, u);
    /* If less is stopping there, it has ended since the evaluation read it. */
    return capacity_fits(u, *stopping);
}

static bool has_room(const struct call *c, uint32_t slot)
{
    return slot != SLOT_NONE && c->run.x->s.key[slot] > SCORE_NONE / 10;
}

/* An update takes over the listening sockets. A reschedule is meant to leave the node. */
static bool takes_over_socket(const struct call *c, const struct place_request *q)
{
    return q->previous->job_version != c->in->job->version && !alloc_should_migrate(q->previous) &&
           group_has_static_socket(q->group);
}

/* An instance stays with its volume, its sticky disk or its socket if that node will do. */
static uint32_t preferred(const struct call *c, const struct place_request *q)
{
    if (q->node)
        return ledger_slot(c->p->l, &q->node->id);
    if (c->reserved && !c->reserved->is_way_back && !c->in->is_query)
        return ledger_slot(c->p->l, &c->reserved->node_id);
    const uint32_t volume = run_slot_of_own_volume(&c->run);
    if (volume != SLOT_NONE && !q->canary && !c->in->is_query && !run_is_penalized(&c->run, volume))
        return volume;
    if (node_of_disk(q))
        return ledger_slot(c->p->l, node_of_disk(q));
    return q->previous && takes_over_socket(c, q) ? ledger_slot(c->p->l, &q->previous->node_id)
                                                  : SLOT_NONE;
}

static void find_exceptions(struct call *c, const struct place_request *q)
{
    struct exceptions *x = &c->run.special;
    const struct allocation *prev = q->previous;
    const struct uuid *disk = q->node ? NULL : node_of_disk(q);
    const uint32_t disk_slot = disk ? ledger_slot(c->p->l, disk) : SLOT_NONE;
    const uint32_t slot = prev ? ledger_slot(c->p->l, &prev->node_id) : SLOT_NONE;
    static const struct capacity none;
    struct capacity stopping = slot == SLOT_NONE ? none : c->p->l->stopping[slot];
    if (prev)
        add_penalties(&c->run, prev);
    x->preferred = preferred(c, q);
    /* A disk's data matter more than an excess that lasts only until others have stopped. */
    if (slot != SLOT_NONE && yields_room(c, q, &stopping)) {
        const struct capacity u = alloc_usage(prev->resources);
        x->own = slot;
        x->credit = score_ask_of(slot == disk_slot ? stopping : u);
        x->credits_others = slot == disk_slot && !capacity_fits(stopping, u);
        x->yields = prev;
    } else if (disk_slot != SLOT_NONE) {
        x->own = disk_slot;
        x->credit = score_ask_of(c->p->l->stopping[disk_slot]);
        x->credits_others = !capacity_fits(c->p->l->stopping[disk_slot], (struct capacity){0});
    }
}

/* The best slot whose ports work out, or the one asked for. `out` stays as it is without one. */
static int choose(struct call *c, const struct place_request *q, const struct uuid *id,
                  struct placement *out)
{
    const struct exceptions *x = &c->run.special;
    uint32_t slot = x->preferred;
    for (;;) {
        if (!q->node && !q->is_disk_trial && !has_room(c, slot))
            slot = run_best(&c->run);
        if (!has_room(c, slot))
            return 0;
        const struct offer offer = {slot, id, slot == x->own ? x->yields : NULL};
        const int e = run_offer(&c->run, offer, &out->resources);
        if (e <= 0) {
            out->slot = slot;
            out->credit = slot == x->own ? x->credit : (struct score_ask){0};
            return e;
        }
        run_exclude(&c->run, slot, (uint16_t)e);
    }
}

/* A system job's request without a node only asks for the reason. */
static int choose_or_preempt(struct call *c, const struct place_request *q, const struct uuid *id,
                             bool may_preempt, struct placement *out)
{
    if (!q->node && job_runs_everywhere(c->in->job))
        return 0;
    const int e = choose(c, q, id, out);
    if (e < 0 || out->slot != SLOT_NONE || !may_preempt || !c->in->may_preempt || c->usable)
        return e;
    /* Its update would lower the priority, and the two jobs would preempt each other for ever. */
    if (q->job && q->job->priority > c->in->job->priority)
        return 0;
    return preemption_choose(&c->preemption, &c->run, q, id, out);
}

static struct alloc_metric *metric_of(struct call *c, const struct place_request *q,
                                      const struct placement *at)
{
    if (c->in->is_query)
        return c->metric;
    struct alloc_metric *m = arena_memdup(c->a, c->metric, sizeof(*m));
    const size_t top = !q->node && c->placed_in_run < SCORES_SHOWN_FOR ? SCORES_SHOWN : 1;
    if (!m || run_scores(&c->run, m, at->slot, top, &at->credit) < 0)
        return NULL;
    struct node_score *own = m->score_meta.items[0];
    if (at->victims.n && nmap_set(c->a, &own->scores, "preemption", at->preemption_score) < 0)
        return NULL;
    return m;
}

static struct allocation *build(struct call *c, const struct place_request *q,
                                const struct uuid *id, const struct placement *at)
{
    const struct node *n = c->p->l->nodes[at->slot];
    struct allocation *x = arena_memdup(c->a, &c->blank, sizeof(*x));
    if (!x)
        return NULL;
    x->id = *id;
    x->eval_id = c->in->eval->id;
    x->ns = c->in->job->ns;
    x->job_id = c->in->job->id;
    x->job = q->job ?: c->in->job;
    x->job_version = x->job->version;
    x->job_create_index = c->in->job->create_index;
    x->desired_status = ALLOC_RUN;
    x->client_status = ALLOC_PENDING;
    x->create_time = x->modify_time = c->in->now;
    x->node_id = n->id;
    x->node_name = arena_strdup(c->a, n->name);
    x->name = q->name;
    x->task_group = q->group->name;
    x->resources = at->resources;
    x->preempted_allocations = at->victims;
    x->reschedule_tracker = q->tracker;
    if (q->previous)
        x->previous_allocation = q->previous->id;
    if (q->joins)
        x->deployment_id = c->in->deployment_id;
    if (q->canary) {
        if (!(x->deployment_status = model_new(&alloc_deployment_status_schema, c->a)))
            return NULL;
        x->deployment_status->canary = true;
    }
    return x;
}

static int add_stop(struct call *c, const struct allocation *x, enum stop_reason why)
{
    const struct stop_request s = {x, why};
    return claim_stop(c, x) ?: objs_add_copy(c->a, &c->out->stops, &s, sizeof(s));
}

static int add_failed(struct call *c, const char *group, struct alloc_metric *m)
{
    return m && map_put(&c->failed, str_of(group), m, NULL) == 0
               ? omap_push(c->a, &c->out->failed, group, m)
               : -ENOMEM;
}

/* Returns the metric of the group's failures, or NULL. The first one starts it, with the numbers of
 * all nodes if `of_all_nodes` is set. */
static struct alloc_metric *count_failure(struct call *c, const char *group, bool of_all_nodes)
{
    struct alloc_metric *m = map_get(&c->failed, str_of(group));
    if (m) {
        m->coalesced_failures++;
        return m;
    }
    m = of_all_nodes ? run_metric(&c->run) : model_new(&alloc_metric_schema, c->a);
    return add_failed(c, group, m) < 0 ? NULL : m;
}

/* For a system job, only a lack of capacity is a failure. A service needs its allocation anyway. A
 * node that may not be used after all is no failure. */
static bool is_failure_on(const struct call *c, uint32_t slot)
{
    if (slot == SLOT_NONE)
        return false;
    return job_runs_everywhere(c->in->job) ? run_is_exhausted(&c->run, slot)
                                           : c->run.x->out[slot] != OUT_NOT_READY;
}

static int fail_node(struct call *c, const struct place_request *q)
{
    uint32_t slot = ledger_slot(c->p->l, &q->node->id);
    if (!is_failure_on(c, slot)) {
        c->out->is_late |= q->stop_reason && (slot == SLOT_NONE || !c->p->l->ready[slot]);
        return q->stop_reason ? 0 : imap_add(c->a, &c->out->declined, q->group->name, 1);
    }
    struct alloc_metric *m = count_failure(c, q->group->name, false);
    return m ? run_add_reason(&c->run, m, slot) : -ENOMEM;
}

static const struct allocation *replaced_by(const struct place_request *q)
{
    return q->stop_reason ? q->previous : NULL;
}

/* Where each allocation has its own volumes, others of the group may have failed before. `refused`
 * has found a node but exceeds a limit, such as the quota. It is NULL if no node fits. */
static int fail_group(struct call *c, const struct place_request *q,
                      const struct allocation *refused)
{
    struct alloc_metric *m = count_failure(c, q->group->name, true);
    if (!m)
        return -ENOMEM;
    if (refused)
        return run_approves(&c->run, refused, replaced_by(q), m);
    return m->coalesced_failures < FAILURES_EXPLAINED ? run_explain(&c->run, m) : 0;
}

static int claim_placement(struct call *c, struct allocation *a, uint32_t slot, bool is_own)
{
    const struct preempting_alloc entry = {a, c->out->allocs.n, slot,
                                           !is_own && !(c->run.any_uses & USES_REQUEST)};
    /* An exchange with a predecessor may rely on what the victims on its node leave. */
    const bool matters = alloc_takes_others_resources(a) || (c->preemption.placed.n && is_own);
    if ((matters && vec_push(&c->preemption.placed, entry) < 0) || vec_push(&c->claims, a->id) < 0)
        return -ENOMEM;
    return ledger_claim(c->p->l, a);
}

/* Only the main attempt records its failure, and a trial does not preempt. */
enum attempt { ATTEMPT_TRIAL, ATTEMPT_MAIN, ATTEMPT_FALLBACK };

/* Returns 1 if the allocation was placed. */
static int place_one(struct call *c, const struct place_request *q, enum attempt attempt)
{
    struct placement at = {SLOT_NONE};
    struct uuid id;
    uint32_t prev_slot = SLOT_NONE;
    size_t keep = c->claims.n;
    if (!run_charge_request(&c->run))
        return -E2BIG;
    uuid_from_seed(c->seed, &id);
    if (q->stop_reason && q->previous && alloc_is_member(q->previous)) {
        prev_slot = ledger_slot(c->p->l, &q->previous->node_id);
        if (claim_stop(c, q->previous) < 0)
            return -ENOMEM;
    }
    if (prev_slot != SLOT_NONE) {
        run_member(&c->run, prev_slot, q->previous->task_group, -1);
        preemption_note_leaving(&c->preemption, prev_slot);
    }
    if (run_prepare_request(&c->run, q) < 0)
        return -ENOMEM;
    find_exceptions(c, q);
    run_apply_exceptions(&c->run);
    for (uint32_t i = 0; c->in->fitting && i < c->p->l->n; i++)
        c->in->fitting[i] |=
            q->needs_no_room ? run_lacks_only_resources(&c->run, i) : has_room(c, i);
    int e = choose_or_preempt(c, q, &id, attempt != ATTEMPT_TRIAL, &at);
    if (e < 0)
        return e;
    const uint32_t slot = at.slot;
    struct allocation *a = slot == SLOT_NONE ? NULL : build(c, q, &id, &at);
    if (slot != SLOT_NONE && !a)
        return -ENOMEM;
    if (!a || run_approves(&c->run, a, replaced_by(q), NULL) <= 0) {
        if (attempt == ATTEMPT_MAIN)
            e = !a && q->node ? fail_node(c, q) : fail_group(c, q, a);
        run_lift_exceptions(&c->run);
        unclaim(c, keep);
        if (prev_slot != SLOT_NONE)
            run_member(&c->run, prev_slot, q->previous->task_group, 1);
        return e;
    }
    if (!(a->metrics = metric_of(c, q, &at)))
        return -ENOMEM;
    const bool is_own = slot == c->run.special.own;
    c->out->n_counting_on_stops += is_own && c->run.special.credits_others;
    run_lift_exceptions(&c->run);
    if (claim_placement(c, a, slot, is_own) < 0 || objs_add(c->a, &c->out->allocs, a) < 0 ||
        (q->stop_reason && add_stop(c, q->previous, q->stop_reason) < 0))
        return -ENOMEM;
    if (q->previous && !c->in->is_query) /* Nothing stops because of a query. */
        ledger_note_exchange(c->p->l, q->previous);
    if (c->placed_in_run++ % MEASURE_EVERY == 0 || alloc_takes_others_resources(a))
        c->alloc_bytes = model_encoded_size(&allocation_schema, a);
    c->piece_bytes += c->alloc_bytes;
    run_exclude_if_full(&c->run, slot);
    return run_member(&c->run, slot, q->group->name, 1) ?: 1;
}

/* A version of a group that has found no node is not tried again: nothing became free since. */
static int place_version(struct call *c, const struct place_request *q, enum attempt attempt)
{
    const bool reports = attempt == ATTEMPT_MAIN;
    const struct str key = str_n((const char *)&q->group, sizeof(q->group));
    if (!q->node && !c->reserved && map_get(&c->full, key) &&
        (!reports || map_get(&c->failed, str_of(q->group->name)))) {
        if (reports)
            count_failure(c, q->group->name, true);
        return 0;
    }
    int e = switch_run(c, q->job, q->group, q->node);
    c->run.reserved = c->reserved;
    e = e ?: place_one(c, q, attempt);
    /* The node classes of a blocked evaluation are those of the newest version. */
    c->out->escaped |= e == 0 && q->job;
    const bool is_like_others =
        !q->node && !q->is_disk_trial && !c->reserved && !(c->run.any_uses & USES_REQUEST);
    return e == 0 && is_like_others ? map_put(&c->full, key, c, NULL) : e;
}

/* A joint place overlaps with the other places on its node. */
static int note_taken(struct call *c, const struct place_request *q, const struct vacancy *v)
{
    int e = objs_add(c->a, &c->out->displaced, (void *)v->alloc);
    e = e ?: q->stop_reason ? add_stop(c, q->previous, q->stop_reason) : 0;
    if (e == 0 && q->stop_reason && !alloc_terminal(q->previous))
        e = objs_add(c->a, &c->out->displaced, (void *)q->previous);
    OBJS_FOR (struct allocation, x, v->others)
        e = e ?: add_stop(c, x, q->terms->stop_reason) ?: objs_add(c->a, &c->out->displaced, x);
    OBJS_FOR (struct vacancy, other, q->vacancies)
        other->is_spent |= other->node == v->node && (v->others.n || other->others.n);
    q->terms->taken++;
    return e < 0 ? e : 1;
}

static int place_in_vacancy(struct call *c, const struct place_request *q)
{
    if (!budget_step(&c->p->x.budget, q->vacancies.n))
        return -E2BIG;
    for (size_t i = 0; i < q->vacancies.n && q->terms->taken < q->terms->most; i++) {
        struct vacancy *v = q->vacancies.items[i];
        struct place_request instead = *q;
        if (v->is_spent)
            continue;
        v->is_spent = true;
        instead.node = v->node;
        instead.previous = v->alloc;
        instead.stop_reason = q->terms->stop_reason;
        const int e = place_version(c, &instead, ATTEMPT_TRIAL);
        if (e != 0)
            return e < 0 ? e : note_taken(c, q, v);
    }
    return 0;
}

/* A request that still has a vacancy waits for the next step of the update. That is no failure. */
static int place_with_vacancies(struct call *c, const struct place_request *q)
{
    const int e = place_version(c, q, ATTEMPT_TRIAL) ?: place_in_vacancy(c, q);
    OBJS_FOR (const struct vacancy, v, q->vacancies)
        if (e == 0 && !v->is_spent)
            return 0;
    return e ?: place_version(c, q, ATTEMPT_MAIN);
}

static int place_on_choices(struct call *c, struct place_request q)
{
    q.node = q.first_choice;
    int e = place_version(c, &q, ATTEMPT_TRIAL);
    for (size_t i = 0; e == 0 && q.other_choices && i < q.other_choices->n; i++)
        if ((q.node = q.other_choices->items[i]) && (e = place_version(c, &q, ATTEMPT_TRIAL)) > 0)
            q.other_choices->items[i] = NULL;
    return e;
}

static int place_at_disk(struct call *c, const struct place_request *q)
{
    const int e = node_of_disk(q) && !hold_find(c->p->l, c->in->job, q) && !q->first_choice
                      ? place_version(c, q, ATTEMPT_TRIAL)
                      : 0;
    *q->is_placed = e > 0;
    return MIN(e, 0);
}

static int use_only(struct call *c, const struct uuid *node_id, bool may_be_ineligible)
{
    const struct ledger *l = c->p->l;
    const struct node *n = ledger_get_node(l, node_id);
    const uint32_t slot = ledger_slot(l, node_id);
    uint8_t *only = arena_array(c->a, uint8_t, l->cap + 1);
    if (only && n)
        only[slot] = l->ready[slot] || (may_be_ineligible && n->status == NODE_READY);
    c->usable = only;
    c->n_bound++;
    return only ? 0 : -ENOMEM;
}

/* A move has chosen its node already. A run for that node alone is much cheaper than one for all,
 * unless many requests would share that. */
static int place_as_planned(struct call *c, struct place_request q)
{
    enum { FEW_REQUESTS = 4 };
    if (c->in->is_query)
        q.node = q.first_choice;
    else if (c->reserved && !c->reserved->is_way_back && !q.node && !q.first_choice && !q.terms)
        q.node = ledger_get_node(c->p->l, &c->reserved->node_id);
    else
        return 0;
    if (!q.node || c->usable || c->in->n_requests > FEW_REQUESTS)
        return 0;
    const int e = use_only(c, &q.node->id, false) ?: place_version(c, &q, ATTEMPT_TRIAL);
    c->usable = NULL;
    return e;
}

static bool has_reserved_version(const struct call *c, const struct place_request *q)
{
    return q && c->reserved && !c->reserved->is_way_back && !c->in->is_query &&
           c->reserved->job_version == (q->job ?: c->in->job)->version;
}

/* The reserved version comes first, unless a running update would replace it anyway. */
static int try_all_ways(struct call *c, const struct place_request *q)
{
    const bool falls_back = !q->joins && has_reserved_version(c, q->fallback);
    int e = falls_back ? place_version(c, q->fallback, ATTEMPT_TRIAL) : 0;
    e = e ?: place_as_planned(c, *q) ?: q->first_choice ? place_on_choices(c, *q) : 0;
    e = e ?: q->terms ? place_with_vacancies(c, q) : place_version(c, q, ATTEMPT_MAIN);
    if (has_reserved_version(c, q) && c->reserved->has_volumes)
        return e; /* It fails only because its volumes have yet to arrive. */
    return e == 0 && q->fallback ? place_version(c, q->fallback, ATTEMPT_FALLBACK) : e;
}

/* Tells the run that the hold has been lifted (-1) or restored (1). */
static int note_hold(struct call *c, const struct hold *h, int sign)
{
    const struct reservation *r = h->reservation;
    const uint32_t slot = ledger_slot(c->p->l, &r->node_id);
    const uint32_t old = ledger_slot(c->p->l, &r->previous_node_id);
    if (!c->run.group || slot == SLOT_NONE)
        return 0;
    if (h->is_member && (run_member(&c->run, slot, r->task_group, sign) < 0 ||
                         (r->replaces_running && old != SLOT_NONE && !r->is_way_back &&
                          run_member(&c->run, old, r->task_group, -sign) < 0)))
        return -ENOMEM;
    run_refresh(&c->run, slot);
    if (old != SLOT_NONE)
        run_refresh(&c->run, old);
    return 0;
}

/* A query is about to change the reservation, so only its room matters there. */
static int place_reserved(struct call *c, const struct place_request *q, struct hold *h)
{
    const struct reservation *r = h->reservation;
    if (r->is_binding && !c->in->is_query &&
        use_only(c, &r->node_id, r->has_volumes && c->in->has_move_format) < 0)
        return -ENOMEM;
    /* The claim of a renewal may stand in for the hold. It must not keep the instance out. */
    if (!c->in->is_query)
        ledger_release(c->p->l, (struct uuid[]){h->placed});
    const struct allocation renewal = {.id = h->placed, .node_id = r->node_id};
    const struct allocation *stand_in = uuid_is_zero(&h->placed) ? NULL : &renewal;
    c->reserved = r;
    hold_lift(c->p->l, h);
    const int e = note_hold(c, h, -1) ?: try_all_ways(c, q);
    const struct allocation *x = e > 0 ? c->out->allocs.items[c->out->allocs.n - 1] : stand_in;
    c->reserved = NULL;
    return hold_restore(c->p->l, h, x) ?: e ?: note_hold(c, h, 1);
}

static int place_request(struct call *c, const struct place_request *q)
{
    if (q->is_disk_trial)
        return place_at_disk(c, q);
    if (q->is_placed && *q->is_placed)
        return 0;
    struct hold *h = q->needs_no_room ? NULL : hold_find(c->p->l, c->in->job, q);
    const bool has_target = (h && !h->reservation->is_way_back) || c->in->is_query;
    const struct uuid *home = has_target ? NULL : state_awaited_home(c->p->l->snap, q->previous);
    int e = home ? use_only(c, home, false) : 0;
    e = e ?: h ? place_reserved(c, q, h) : try_all_ways(c, q);
    c->usable = c->in->usable;
    return MIN(e, 0);
}

static int take_over_failed(struct call *c)
{
    for (size_t i = 0; i < c->in->failed.n; i++) {
        const struct okv *kv = &c->in->failed.items[i];
        if (add_failed(c, kv->key, model_copy(&alloc_metric_schema, c->a, kv->value)) < 0)
            return -ENOMEM;
    }
    return 0;
}

/* A system job waits for room, not for nodes of another kind. */
static bool waits_for_nodes(const struct call *c, const struct alloc_metric *m)
{
    return job_runs_everywhere(c->in->job) ? m->nodes_exhausted != 0 : !m->quota_exhausted.n;
}

/* Sums up the CPU and memory that the unplaced tasks need, if nodes were short of them. */
static int sum_up_exhausted(struct arena *a, const struct task_group *g, struct alloc_metric *m)
{
    const int64_t n = m->coalesced_failures + 1;
    const bool lacks_cpu = imap_get(&m->dimension_exhausted, "cpu", &(int64_t){0});
    const bool lacks_memory = imap_get(&m->dimension_exhausted, "memory", &(int64_t){0});
    m->resources_exhausted = (struct omap){0};
    if (!m->dimension_exhausted.n)
        return 0;
    OBJS_FOR (const struct task, t, g->tasks) {
        struct resources *sum = arena_new_of(a, struct resources);
        if (!sum || omap_push(a, &m->resources_exhausted, t->name, sum) < 0)
            return -ENOMEM;
        sum->cpu = lacks_cpu && t->resources ? n * MAX(t->resources->cpu, (int64_t)0) : 0;
        sum->memory_mb = lacks_memory && t->resources ? n * t->resources->memory_mb : 0;
    }
    return map_sort(a, &m->resources_exhausted);
}

/* What a blocked evaluation waits for: its quota, and the classes that would do for a group that
 * found no node. */
static int sum_up_failures(struct call *c)
{
    for (size_t i = 0; i < c->out->failed.n; i++) {
        const struct okv *kv = &c->out->failed.items[i];
        const struct alloc_metric *m = kv->value;
        const bool for_quota = m->quota_exhausted.n;
        int64_t n = for_quota || waits_for_nodes(c, m) ? m->coalesced_failures + 1 : 0;
        c->out->waits_for_room |= n > 0;
        const struct quota *quota =
            for_quota ? state_quota_of(c->p->l->snap, c->in->job->ns) : NULL;
        if (imap_set(c->a, &c->out->queued, kv->key, n) < 0 ||
            (quota && !(c->out->quota_reached = arena_strdup(c->a, quota->name))))
            return -ENOMEM;
    }
    OBJS_FOR (struct task_group, g, c->in->job->task_groups) {
        struct alloc_metric *m = map_get(&c->failed, str_of(g->name));
        if (m && sum_up_exhausted(c->a, g, m) < 0)
            return -ENOMEM;
        if (!m || (m->quota_exhausted.n && !waits_for_nodes(c, m)))
            continue;
        const int e =
            switch_run(c, NULL, g, false) ?: run_classes(&c->run, c->a, &c->out->class_eligibility);
        if (e < 0)
            return e;
        c->out->escaped |= c->run.f->escaped;
    }
    return 0;
}

/* A dry run is one piece, because it cannot keep its claims while other jobs are placed. */
static bool piece_has_room(const struct call *c)
{
    const struct budget *b = &c->p->x.budget;
    const bool is_costly = (c->preemption.placed.n || c->n_bound) && b->steps > b->max.steps / 2;
    return c->in->dry_run || (c->out->allocs.n < SCHED_PIECE_MAX && !is_costly &&
                              c->piece_bytes + c->alloc_bytes <= SCHED_PIECE_BYTES);
}

static int place_all(struct call *c)
{
    const struct place_input *in = c->in;
    /* one evaluation of a job at a time: what an earlier one claimed and is not applied never will
     * be; a dry run may meet one under way */
    if (in->first == 0 && !in->dry_run && !in->is_query)
        ledger_release_stops(c->p->l, in->job->ns, in->job->id);
    /* A reservation for volumes counts the stop of its old allocation already. */
    for (size_t i = 0; in->first == 0 && i < in->n_stops; i++)
        if (!state_awaits_volumes(c->p->l->snap, in->stops[i].alloc) &&
            claim_stop(c, in->stops[i].alloc) < 0)
            return -ENOMEM;
    for (size_t i = 0; in->first == 0 && i < in->resizes.n; i++)
        if (claim_growth(c, in->resizes.items[i]) < 0)
            return -ENOMEM;
    int e = take_over_failed(c);
    size_t i = in->first;
    for (; e == 0 && i < in->n_requests && piece_has_room(c); i++)
        e = place_request(c, &in->requests[i]);
    e = e ?: preemption_spare_victims(&c->preemption);
    c->out->next = i;
    c->out->has_missed_victims = in->may_preempt && !in->is_query && c->out->failed.n &&
                                 ledger_has_claim_up_to(c->p->l, job_preempts_up_to(in->job));
    e = e ?: map_sort(c->a, &c->out->failed);
    return e < 0 || in->is_query || !c->failed.n ? e : sum_up_failures(c);
}

int placer_place(struct placer *p, struct arena *a, const struct place_input *in, struct err *err,
                 struct place_result **ret)
{
    assert(in->eval && in->job && in->first <= in->n_requests);
    struct call c = {
        .p = p,
        .in = in,
        .a = a,
        .err = err,
        .out = arena_new_of(a, struct place_result),
        .seed = {in->seed[0], in->seed[1]},
        .usable = in->usable,
    };
    model_init(&allocation_schema, &c.blank);
    p->x.budget = sched_budget(p->l->n, in->n_requests, a);
    p->x.budget.cancel = in->cancel;
    int e = c.out ? place_all(&c) : -ENOMEM;
    if (p->x.budget.state)
        e = scratch_budget_error(&p->x, err);
    run_end(&c.run);
    for (size_t i = 0; e == 0 && in->is_query && !in->dry_run && i < c.claims.n; i++)
        e = vec_push(&p->query_claims, c.claims.items[i]);
    if (e < 0 || in->dry_run)
        unclaim(&c, 0);
    preemption_clear(&c.preemption);
    vec_free(&c.claims);
    map_free(&c.failed);
    map_free(&c.full);
    if (e < 0)
        return e == -ENOMEM ? err_set(err, e, "out of memory") : e;
    if (c.out->escaped)
        c.out->class_eligibility = (struct imap){0};
    *ret = c.out;
    return 0;
}

struct evaluation *sched_blocked_eval(struct arena *a, const struct evaluation *eval,
                                      const struct uuid *id, const struct place_result *r)
{
    struct evaluation *e =
        eval_new(a, eval->ns, eval->job_id, eval->type, eval->priority, TRIGGER_QUEUED_ALLOCS);
    if (!e)
        return NULL;
    e->id = *id;
    e->job_modify_index = eval->job_modify_index;
    e->status = EVAL_BLOCKED;
    e->status_description = EVAL_BLOCKED_DESC;
    e->previous_eval = eval->id;
    e->failed_tg_allocs = r->failed;
    e->class_eligibility = r->class_eligibility;
    e->escaped_computed_class = r->escaped;
    e->quota_limit_reached = r->quota_reached;
    return e;
}
