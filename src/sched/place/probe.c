// SPDX-License-Identifier: Apache-2.0
#include "sched/place/probe.h"

#include "model/resize.h"
#include "sched/place/run.h"

enum { SPARE_SLOT = 0 }; /* It stands for each node that has no slot of its own. */
enum { OBJECT_STEPS = 20, ALLOC_STEPS = 4 };

struct probe {
    struct ledger *l;
    struct budget *budget; /* Each call works on a copy in the scratch, and copies that back. */
    struct scratch x;
    struct place_input in;
    struct run run;
    bool checks_items; /* The group's checks use a row for which a node's sums are not enough. */
};

struct probe_query probe_query_of(const struct snap *snap, const struct node *n)
{
    const struct node_usage u = state_node_usage(snap, &n->id);
    struct probe_query q = {n, node_capacity(n), u.allocs};
    capacity_add(&q.left, (struct capacity){-u.cpu, -u.memory_mb, -u.disk_mb});
    return q;
}

static int load_job(struct probe *p, const struct probe_terms *t)
{
    struct ledger *l = p->l;
    struct state_iter it;
    int e = 0;
    OBJS_FOR (const struct node, n, t->nodes)
        e = e ?: ledger_node(l, &n->id, n);
    OBJS_FOR (const struct allocation, x, t->members)
        e = e ?: ledger_add_member(l, x, ledger_slot(l, &x->node_id), 1);
    (void)budget_step(&p->x.budget, (t->nodes.n + t->members.n) * ALLOC_STEPS);
    state_iter_all(&it, t->snap, TABLE_RESERVATIONS);
    for (const struct reservation *r;
         (r = state_next(&it)) && budget_step(&p->x.budget, OBJECT_STEPS);)
        if (!(t->ignored && map_get(t->ignored, uuid_key(&r->id))) &&
            !(r->job_create_index == t->job->create_index && streq(r->name, t->name)))
            e = e ?: ledger_reservation(l, r, true);
    return e;
}

struct probe *probe_new(struct arena *a, const struct probe_terms *t)
{
    static const struct node spare;
    const struct place_request q = {t->name, (struct task_group *)(uintptr_t)t->group};
    struct probe *p = calloc(1, sizeof(*p));
    if (!p || !(p->l = ledger_new()) || ledger_node(p->l, &spare.id, &spare) < 0)
        return probe_free(p);
    p->l->snap = t->snap;
    p->l->has_one_class = true;
    p->x.budget = *(p->budget = t->budget);
    p->in.job = (struct job *)(uintptr_t)t->job;
    int e = load_job(p, t);
    memset(p->l->ready, 0, p->l->cap); /* The run has no node to scan. */
    e = e ?: run_begin(&p->run, p->l, &p->x, a, &p->in, q.group, NULL) ?: run_prepare_request(&p->run, &q);
    for (size_t i = 0; i < N_COUNTABLES; i++)
        p->checks_items |=
            p->run.uses[i] & USES_CHECK &&
            (countables[i]->set_node || countables[i]->list_items || countables[i]->update);
    *p->budget = p->x.budget;
    return e < 0 ? probe_free(p) : p;
}

struct probe *probe_free(struct probe *p)
{
    if (!p)
        return NULL;
    run_end(&p->run);
    scratch_free(&p->x);
    ledger_free(p->l);
    free(p);
    return NULL;
}

/* A missing filter comes first, because the node is then no candidate at all. */
static struct probe_verdict judge_slot(struct run *r, const struct probe_query *q, uint32_t slot,
                                       bool assigns)
{
    const struct capacity lack = run_shortfall(r, slot);
    size_t row = N_COUNTABLES;
    (void)budget_step(&r->x->budget, r->node_steps);
    for (size_t i = 0; i < N_COUNTABLES; i++)
        if (r->uses[i] & USES_CHECK && countables[i] != q->ignored &&
            (row == N_COUNTABLES || countables[i]->is_filter) &&
            !countables[i]->has_enough(r, slot, NULL))
            row = i;
    if (row == N_COUNTABLES && !capacity_fits(lack, (struct capacity){0}))
        return (struct probe_verdict){PROBE_CAPACITY,
                                      .needed = {r->ask.cpu, r->ask.mem, r->ask.disk}, lack};
    if (row == N_COUNTABLES && (!assigns || (row = run_missing_row(r, slot)) == N_COUNTABLES))
        return (struct probe_verdict){PROBE_FITS};
    return (struct probe_verdict){PROBE_ROW, .row = countables[row], run_row_text(r, row, slot),
                                  .free_cores = ledger_free_cores(r->l, slot),
                                  row == COUNTABLE_VOLUMES ? run_volume_conflict(r, slot)
                                                           : (struct volume_conflict){0}};
}

/* The slot keeps what is reserved there, and has as its capacity what the allocations leave. */
static struct probe_verdict check_sums(struct probe *p, const struct probe_query *q, uint32_t slot)
{
    struct ledger *l = p->l;
    struct capacity left = q->leaving ? alloc_usage(q->leaving->resources) : (struct capacity){0};
    const int32_t allocs = ledger_clamp(q->allocs - (q->leaving != NULL));
    capacity_add(&left, q->left);
    l->nodes[slot] = q->node;
    l->cap_cpu[slot] = ledger_clamp(left.cpu);
    l->cap_mem[slot] = ledger_clamp(left.memory_mb);
    l->cap_disk[slot] = ledger_clamp(left.disk_mb);
    l->max_allocs[slot] = ledger_clamp(q->node->max_allocs);
    l->allocs[slot] += allocs;
    const struct probe_verdict v = judge_slot(&p->run, q, slot, false);
    l->allocs[slot] -= allocs;
    return v;
}

/* The allocations are in the ledger only for this check, so that the probe stays small. */
static int check_allocs(struct probe *p, const struct probe_query *q, const struct node *was,
                        struct probe_verdict *ret)
{
    const struct node *n = q->node;
    cleanup_vec VEC(const struct allocation *) loaded = {0};
    struct state_iter it;
    int e = ledger_node(p->l, &n->id, n);
    (void)budget_step(&p->x.budget, OBJECT_STEPS);
    state_allocs_by_node(&it, p->l->snap, &n->id);
    for (const struct allocation *x;
         q->stays_cb && (x = state_next(&it)) && budget_step(&p->x.budget, ALLOC_STEPS);)
        e = e ?: q->stays_cb(q->ctx, x) ? vec_push(&loaded, x) ?: ledger_alloc(p->l, NULL, x) : 0;
    if (e == 0)
        *ret = judge_slot(&p->run, q, ledger_slot(p->l, &n->id), !q->skips_assignment);
    while (e == 0 && loaded.n)
        e = ledger_alloc(p->l, loaded.items[--loaded.n], NULL);
    return e ?: ledger_node(p->l, &n->id, was);
}

int probe_check(struct probe *p, const struct probe_query *q, struct probe_verdict *ret)
{
    const uint32_t own = p->l->n > 1 ? ledger_slot(p->l, &q->node->id) : SLOT_NONE;
    const uint32_t slot = own == SLOT_NONE ? SPARE_SLOT : own;
    const struct node *was = own == SLOT_NONE ? NULL : p->l->nodes[slot];
    const bool needs_allocs = p->checks_items || q->reads_allocs;
    p->x.budget = *p->budget;
    if (p->l->n_nodes > 1 && run_distinct_conflict(&p->run, slot))
        *ret = (struct probe_verdict){PROBE_DISTINCT, run_full_property(&p->run, slot)};
    else if (needs_allocs)
        *ret = (struct probe_verdict){PROBE_FITS};
    else
        *ret = check_sums(p, q, slot);
    p->l->nodes[slot] = was;
    const bool assigns = p->run.any_uses & USES_ASSIGN && !q->skips_assignment;
    const int e = !ret->kind && (needs_allocs || assigns) ? check_allocs(p, q, was, ret) : 0;
    *p->budget = p->x.budget;
    return e;
}

int probe_claim_growth(struct probe *p, const struct node *n, const struct resize_request *q,
                       const struct allocation *resized)
{
    if (ledger_node(p->l, &n->id, n) < 0 || ledger_claim_stop(p->l, q->alloc) < 0)
        return -ENOMEM;
    const int approves = run_approves(&p->run, resized, q->alloc, NULL);
    ledger_release(p->l, &q->alloc->id);
    const uint32_t slot = ledger_slot(p->l, &n->id);
    struct capacity left = probe_query_of(p->l->snap, n).left;
    capacity_add(&left, (struct capacity){-p->l->used_cpu[slot], -p->l->used_mem[slot]});
    return approves > 0 && growth_fits(q->growth, left) ? ledger_claim_growth(p->l, q)
                                                        : MIN(approves, 0);
}
