// SPDX-License-Identifier: Apache-2.0
/* Processors that tasks have for themselves, and how many allocations a node may have. */
#include "tests/unit/cmocka_all.h"

#include "placing.h"

/* Processors 1 to 3 of four are for tasks; each is worth 1000 MHz. */
static void give_cores(struct world *w)
{
    static int64_t ids[] = {1, 2, 3};
    for (unsigned i = 0; i < w->n_nodes; i++) {
        w->nodes[i]->resources->cpu->total_cores = 4;
        w->nodes[i]->resources->cpu->reservable_cores = (struct ints){ids, ARRAY_LEN(ids)};
    }
}

static const struct allocated_cpu *cpu_of(const struct allocation *x, const char *task)
{
    return ((struct allocated_task *)omap_get(&x->resources->tasks, task))->cpu;
}

static void reserved_cores_are_nobody_elses(void **state)
{
    WORLD(w, 2, 4);
    struct task_group *g = fx_group(w->job);
    struct task *t = g->tasks.items[0], *other = model_copy(&task_schema, w->a, t);
    other->name = "other";
    other->resources->cpu = 100;
    objs_add(w->a, &g->tasks, other);
    t->resources->cores = 2;
    t->resources->cpu = 0;
    give_cores(w);
    feed(w);
    ask_count(w, 3);
    place(w);
    assert_int_equal(w->r->allocs.n, 2); /* on each node one core is left */
    assert_int_equal(number(&failure(w)->dimension_exhausted, "cores"), 2);
    for (size_t i = 0; i < 2; i++) {
        const struct allocated_cpu *c = cpu_of(placed(w, i), "main");
        assert_int_equal(c->reserved_cores.n, 2);
        assert_int_equal(c->reserved_cores.items[0], 1);
        assert_int_equal(c->reserved_cores.items[1], 2);
        assert_int_equal(c->shares, 2000);
        assert_int_equal(cpu_of(placed(w, i), "other")->reserved_cores.n, 0);
        assert_int_equal(cpu_of(placed(w, i), "other")->shares, 100);
    }
    assert_int_not_equal(node_of(placed(w, 0)), node_of(placed(w, 1)));

    /* two tasks with a core each do not share it, and what ends gives it back */
    struct allocation *ended = placed(w, 0);
    ledger_release(w->ledger, &ended->id);
    t->resources->cores = 1;
    other->resources->cores = 1;
    other->resources->cpu = 0;
    w->n_requests = 0;
    ask_count(w, 2);
    place(w);
    assert_int_equal(w->r->allocs.n, 1);
    assert_int_equal(node_of(placed(w, 0)), node_of(ended));
    assert_int_equal(cpu_of(placed(w, 0), "main")->reserved_cores.items[0], 1);
    assert_int_equal(cpu_of(placed(w, 0), "other")->reserved_cores.items[0], 2);
}

static void two_allocations_on_one_node_get_different_cores(void **state)
{
    WORLD(w, 1, 2);
    struct task *t = fx_group(w->job)->tasks.items[0];
    t->resources->cores = 1;
    t->resources->cpu = 0;
    give_cores(w);
    feed(w);
    ask_count(w, 2);
    place(w);
    assert_int_equal(w->r->allocs.n, 2);
    assert_int_not_equal(cpu_of(placed(w, 0), "main")->reserved_cores.items[0],
                         cpu_of(placed(w, 1), "main")->reserved_cores.items[0]);
}

static void a_destructive_update_keeps_to_the_cores_it_frees(void **state)
{
    WORLD(w, 1, 1);
    struct task *t = fx_group(w->job)->tasks.items[0];
    t->resources->cores = 2;
    t->resources->cpu = 0;
    give_cores(w);
    feed(w);
    ask_count(w, 1);
    place(w);
    struct allocation *old = placed(w, 0);
    assert_int_equal(ledger_alloc(w->ledger, NULL, old), 0);
    t->resources->cores = 3;
    w->n_requests = 0;
    struct place_request *q = ask(w, "web.g[0]");
    q->previous = old;
    q->stop_reason = STOP_UPDATING;
    place(w);
    assert_int_equal(w->r->allocs.n, 1);
    assert_int_equal(cpu_of(placed(w, 0), "main")->reserved_cores.n, 3);

    /* both are on the node until the old one has ended; then the new one alone has them */
    ledger_alloc(w->ledger, NULL, placed(w, 0));
    struct allocation *fresh = placed(w, 0), *ended = model_copy(&allocation_schema, w->a, old);
    ended->client_status = ALLOC_COMPLETE;
    ledger_alloc(w->ledger, old, ended);
    t->resources->cores = 1;
    w->n_requests = 0;
    ask(w, "web.g[1]");
    place(w);
    assert_int_equal(number(&failure(w)->dimension_exhausted, "cores"), 1);
    ledger_alloc(w->ledger, fresh, NULL);
    place(w);
    assert_int_equal(w->r->allocs.n, 1);
}

static void who_has_no_cores_needs_one_that_nobody_has_reserved(void **state)
{
    WORLD(w, 1, 1);
    struct task *t = fx_group(w->job)->tasks.items[0];
    t->resources->cores = 3;
    t->resources->cpu = 0;
    give_cores(w);
    feed(w);
    ask_count(w, 1);
    place(w);
    struct allocation *all = placed(w, 0);
    assert_int_equal(cpu_of(all, "main")->reserved_cores.n, 3);
    t->resources->cores = 0;
    t->resources->cpu = 1; /* of the 1000 MHz that are left */
    place(w);
    assert_int_equal(number(&failure(w)->dimension_exhausted, "cores"), 1);
    ledger_release(w->ledger, &all->id);
    place(w);
    assert_int_equal(w->r->allocs.n, 1);

    /* and the other way round */
    t->resources->cores = 3;
    t->resources->cpu = 0;
    place(w);
    assert_int_equal(number(&failure(w)->dimension_exhausted, "cores"), 1);
    t->resources->cores = 2;
    place(w);
    assert_int_equal(w->r->allocs.n, 1);
}

static void cores_of_a_task_share_a_memory_node(void **state)
{
    static const struct {
        const char *node0, *node1, *affinity;
        int64_t want, cores[3]; /* first -1: none */
    } rows[] = {
        {"0-1", "2-3", NULL, 1, {1}}, /* the smaller rest */
        {"0-1", "2-3", NULL, 2, {2, 3}},      {"0-1", "2-3", "require", 2, {2, 3}},
        {"0,2", "1,3", "require", 2, {1, 3}}, {"0-1", "2-3", "prefer", 3, {1, 2, 3}},
        {"0-1", "2-3", "require", 3, {-1}},   {"0", "1-3", "require", 3, {1, 2, 3}},
    };
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        WORLD(w, 1, 1);
        struct resources *r = ((struct task *)fx_group(w->job)->tasks.items[0])->resources;
        r->cpu = 0;
        r->cores = rows[i].want;
        r->numa = model_new(&numa_schema, w->a);
        r->numa->affinity = rows[i].affinity ? rows[i].affinity : r->numa->affinity;
        give_cores(w);
        smap_set(w->a, &w->nodes[0]->attributes, "numa.node0.cores", rows[i].node0);
        smap_set(w->a, &w->nodes[0]->attributes, "numa.node1.cores", rows[i].node1);
        feed(w);
        ask_count(w, 1);
        place(w);
        if (rows[i].cores[0] < 0) {
            assert_int_equal(number(&failure(w)->dimension_exhausted, "cores"), 1);
            continue;
        }
        const struct ints *got = &cpu_of(placed(w, 0), "main")->reserved_cores;
        assert_int_equal(got->n, rows[i].want);
        assert_memory_equal(got->items, rows[i].cores, got->n * sizeof(*got->items));
    }
}

static void a_core_is_worth_what_its_node_makes_of_it(void **state)
{
    WORLD(w, 2, 1);
    struct task *t = fx_group(w->job)->tasks.items[0];
    t->resources->cores = 1;
    t->resources->cpu = 0;
    give_cores(w);
    w->nodes[1]->resources->cpu->shares = 8000;
    for (unsigned i = 0; i < 2; i++) {
        w->nodes[i]->reserved = model_new(&reserved_resources_schema, w->a);
        w->nodes[i]->reserved->cpu = model_new(&reserved_cpu_schema, w->a);
    }
    w->nodes[0]->reserved->cpu->shares = 3500; /* less is left than a core is worth */
    feed(w);
    ask_count(w, 1);
    place(w);
    assert_int_equal(node_of(placed(w, 0)), 1);
    assert_int_equal(cpu_of(placed(w, 0), "main")->shares, 2000);
    ledger_release(w->ledger, &placed(w, 0)->id);
    w->nodes[1]->reserved->cpu->shares = 7000;
    feed(w);
    place(w);
    assert_int_equal(number(&failure(w)->dimension_exhausted, "cpu"), 2);
}

static void a_node_may_limit_its_allocations(void **state)
{
    WORLD(w, 2, 4);
    w->nodes[0]->max_allocs = 2;
    w->nodes[1]->max_allocs = 1;
    feed(w);
    ask_count(w, 4);
    place(w);
    assert_int_equal(w->r->allocs.n, 3);
    assert_int_equal(number(&failure(w)->dimension_exhausted, "max allocation exceeded"), 2);

    /* what is replaced makes way on its own node */
    struct allocation *old = placed(w, 0);
    assert_int_equal(ledger_alloc(w->ledger, NULL, old), 0);
    w->n_requests = 0;
    struct place_request *q = ask(w, "web.g[0]");
    q->previous = old;
    q->stop_reason = STOP_UPDATING;
    place(w);
    assert_int_equal(w->r->allocs.n, 1);
    assert_int_equal(node_of(placed(w, 0)), node_of(old));

    /* both are there until the old one has ended, and then it is full as before */
    struct allocation *fresh = placed(w, 0);
    ledger_alloc(w->ledger, NULL, fresh);
    ledger_alloc(w->ledger, old, NULL);
    w->n_requests = 0;
    ask(w, "web.g[4]");
    place(w);
    assert_int_equal(w->r->allocs.n, 0);
    ledger_alloc(w->ledger, fresh, NULL);
    place(w);
    assert_int_equal(w->r->allocs.n, 1);
    assert_int_equal(node_of(placed(w, 0)), node_of(fresh));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(reserved_cores_are_nobody_elses),
        cmocka_unit_test(two_allocations_on_one_node_get_different_cores),
        cmocka_unit_test(a_destructive_update_keeps_to_the_cores_it_frees),
        cmocka_unit_test(who_has_no_cores_needs_one_that_nobody_has_reserved),
        cmocka_unit_test(cores_of_a_task_share_a_memory_node),
        cmocka_unit_test(a_core_is_worth_what_its_node_makes_of_it),
        cmocka_unit_test(a_node_may_limit_its_allocations),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
