// SPDX-License-Identifier: Apache-2.0
/* The fixture of the reconciler tests: one job, its allocations and sixteen nodes. A test declares
 * it with WORLD(), adds allocations, calls run(), and checks the counts with expect() or the full
 * result in `r`. */
#pragma once
#include "tests/unit/cmocka_all.h"

#include "fixture.h"
#include "model/deployment.h"

struct world {
    struct arena *a;
    struct job *job;
    const struct allocation *allocs[4096];
    size_t n;
    struct node *nodes[64];
    size_t n_nodes;
    struct evaluation eval;
    struct uuid open; /* The ID of another evaluation that is still pending. */
    nsec_t planned;   /* Another evaluation is scheduled for this time. */
    bool deploys;
    const struct deployment *deployment;
    struct fx_state state;
    struct reconcile_result *r;
};

static inline struct world world_new(int32_t type, int64_t count)
{
    struct world w = {.a = arena_new(0)};
    w.job = fx_job(w.a, type, count);
    for (unsigned i = 0; i < 16; i++)
        w.nodes[w.n_nodes++] = fx_node(w.a, i);
    w.eval = (struct evaluation){
        .id = fx_id(9, 1), .triggered_by = TRIGGER_JOB_REGISTER, .job_id = "web", .ns = "default"};
    return w;
}

static inline void world_done(struct world *w)
{
    fx_state_clear(&w->state);
    arena_free(w->a);
}
#define WORLD(name, type, count)                                                                   \
    __attribute__((cleanup(world_done))) struct world name = world_new(type, count)

/* Adds the allocation of `j` with that name index on node number `node`. */
static inline struct allocation *add(struct world *w, struct job *j, unsigned node, int64_t index)
{
    struct allocation *x = fx_alloc(w->a, j, node, index);
    w->allocs[w->n++] = x;
    return x;
}

/* Adds `count` allocations of the current job, spread over the nodes. */
static inline void fill(struct world *w, int64_t count)
{
    for (int64_t i = 0; i < count; i++)
        add(w, w->job, (unsigned)i % 16, i);
}

static inline struct allocation *nth(struct world *w, size_t i)
{
    return (struct allocation *)w->allocs[i];
}

static inline const struct snap *store_world(struct world *w)
{
    struct evaluation other = w->eval;
    other.id = uuid_is_zero(&w->open) ? fx_id(9, 2) : w->open;
    other.status = EVAL_PENDING;
    other.wait_until = w->planned;
    fx_state_clear(&w->state);
    assert_int_equal(state_upsert_eval(fx_begin(&w->state), &other), 0);
    fx_commit(&w->state);
    return fx_store_nodes(&w->state, w->nodes, w->n_nodes);
}

static inline int try_run(struct world *w, struct err *err)
{
    struct reconcile_input in = {
        .snap = store_world(w),
        .job = w->job,
        .allocs = {(void **)w->allocs, w->n},
        .eval = &w->eval,
        .now = NOW,
        .format = w->deploys ? 5 : 4,
        .deployment = w->deployment,
        .seed = {1, 2},
    };
    fx_store_instances(&w->state, w->a, &in);
    return reconcile(w->a, &in, err, &w->r);
}

/* Runs the reconciler, which must succeed, and returns the counts of the first group or NULL. */
static inline struct desired_updates *run(struct world *w)
{
    assert_int_equal(try_run(w, NULL), 0);
    return w->r->n_groups ? &w->r->groups[0].updates : NULL;
}

static inline void expect(const struct desired_updates *u, struct desired_updates e)
{
    assert_int_equal(u->place, e.place);
    assert_int_equal(u->stop, e.stop);
    assert_int_equal(u->migrate, e.migrate);
    assert_int_equal(u->in_place, e.in_place);
    assert_int_equal(u->destructive, e.destructive);
    assert_int_equal(u->ignore, e.ignore);
}

/* Returns whether the last run stops the allocation with that name. */
static inline bool stops(const struct world *w, const char *name)
{
    for (size_t i = 0; i < w->r->n_stop; i++)
        if (streq(w->r->stop[i].alloc->name, name))
            return true;
    return false;
}
