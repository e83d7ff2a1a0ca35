// SPDX-License-Identifier: Apache-2.0
/* Tests the choice of victims, also against an exhaustive search. */
#include "tests/unit/cmocka_all.h"
#include "placing.h"

static void enable_preemption(struct world *w)
{
    ledger_track_residents(w->ledger, true);
    feed(w);
}

static struct job *use_job(struct world *w, const char *id, int64_t priority, int64_t count,
                           int64_t cpu)
{
    w->job = fx_job(w->a, JOB_SERVICE, count);
    w->job->id = id;
    w->job->priority = priority;
    first_task_resources(w)->cpu = cpu;
    return w->job;
}

/* Runs an allocation of the current job on the node. Returns NULL if it does not fit. */
static struct allocation *occupy(struct world *w, unsigned node)
{
    w->may_preempt = false;
    ask(w, "old")->node = w->nodes[node];
    place(w);
    w->n_requests = 0;
    struct allocation *x = w->r->allocs.n ? placed(w, 0) : NULL;
    if (x) {
        x->client_status = ALLOC_RUNNING;
        x->create_index = w->serial;
        assert_int_equal(ledger_alloc(w->ledger, NULL, x), 0);
    }
    return x;
}

static struct allocation *run_alone(struct world *w, unsigned node, const char *id,
                                    int64_t priority, int64_t cpu)
{
    use_job(w, id, priority, 1, cpu);
    return occupy(w, node);
}

static size_t preempt(struct world *w, int64_t count)
{
    w->may_preempt = true;
    ask_count(w, count);
    place(w);
    w->n_requests = 0;
    return w->r->allocs.n;
}

static bool has_id(struct uuids list, const struct allocation *x)
{
    for (size_t i = 0; i < list.n; i++)
        if (uuid_eq(&list.items[i], &x->id))
            return true;
    return false;
}

#define assert_only(list, x) assert_true((list).n == 1 && has_id(list, x))

static void the_priority_must_be_higher_by_ten(void **state)
{
    WORLD(w, 1, 1);
    enable_preemption(w);
    const struct allocation *low = run_alone(w, 0, "low", 41, 4000);
    use_job(w, "high", 50, 1, 1000);
    assert_int_equal(preempt(w, 1), 0);
    use_job(w, "low", 90, 1, 1000); /* A job never preempts itself. */
    assert_int_equal(preempt(w, 1), 0);
    use_job(w, "high", 51, 1, 1000);
    assert_null(occupy(w, 0));
    assert_int_equal(preempt(w, 1), 1);
    assert_only(placed(w, 0)->preempted_allocations, low);
}

static void an_earlier_version_does_not_use_a_priority_that_the_job_has_given_up(void **state)
{
    WORLD(w, 1, 1);
    enable_preemption(w);
    run_alone(w, 0, "middle", 50, 4000);
    struct job *earlier = use_job(w, "web", 90, 1, 1000);
    for (int priority = 10; priority <= 90; priority += 80) {
        use_job(w, "web", priority, 1, 1000)->version = 1;
        struct place_request *q = ask(w, "old");
        q->job = earlier;
        q->group = earlier->task_groups.items[0];
        assert_int_equal(preempt(w, 0), priority == 90);
    }
}

static void one_small_victim_is_better_than_several_or_a_large_one(void **state)
{
    WORLD(w, 2, 1);
    enable_preemption(w);
    run_alone(w, 0, "huge", 10, 4000);
    run_alone(w, 1, "a", 10, 500);
    const struct allocation *enough = run_alone(w, 1, "b", 10, 1000);
    run_alone(w, 1, "c", 10, 2000);
    run_alone(w, 1, "d", 10, 500);
    use_job(w, "high", 50, 1, 1000);
    assert_int_equal(preempt(w, 1), 1);
    assert_only(placed(w, 0)->preempted_allocations, enough);
}

static void what_a_victim_leaves_over_is_used_before_the_next_victim(void **state)
{
    WORLD(w, 2, 1);
    enable_preemption(w);
    const struct allocation *first = run_alone(w, 0, "a", 10, 4000);
    run_alone(w, 1, "b", 10, 4000);
    use_job(w, "high", 50, 2, 2000);
    assert_int_equal(preempt(w, 2), 2);
    assert_only(placed(w, 0)->preempted_allocations, first);
    assert_int_equal(placed(w, 1)->preempted_allocations.n, 0);
    assert_only(alloc_awaited(placed(w, 1)), first);
}

static void victims_stay_within_their_migrate_limits_if_there_is_a_choice(void **state)
{
    WORLD(w, 8, 1);
    enable_preemption(w);
    for (unsigned i = 0; i < 8; i++) {
        struct task_group *g = fx_group(use_job(w, i < 4 ? "one" : "two", 10, 4, 4000));
        g->migrate = model_new(&migrate_strategy_schema, w->a);
        g->migrate->max_parallel = i < 4 ? 1 : 2;
        occupy(w, i);
    }
    use_job(w, "high", 50, 6, 4000);
    assert_int_equal(preempt(w, 6), 6);
    /* The first three use up the limits, and the others leave each group its last instance. */
    const unsigned nodes[] = {0, 4, 5, 1, 2, 6};
    for (size_t i = 0; i < ARRAY_LEN(nodes); i++)
        assert_int_equal(node_of(placed(w, i)), nodes[i]);
}

static void a_dry_run_and_a_released_claim_leave_the_victim_alone(void **state)
{
    WORLD(w, 1, 1);
    enable_preemption(w);
    const struct allocation *low = run_alone(w, 0, "low", 10, 4000);
    use_job(w, "high", 50, 1, 4000);
    w->may_preempt = true;
    ask_count(w, 1);
    for (int i = 0; i < 3; i++) {
        assert_int_equal(place_from(w, 0, i == 0), 0);
        assert_only(placed(w, 0)->preempted_allocations, low);
        ledger_release(w->ledger, &placed(w, 0)->id);
    }
}

static void a_victims_replacement_does_not_inherit_the_port_that_it_has_lost(void **state)
{
    WORLD(w, 1, 1);
    enable_preemption(w);
    struct job *low = use_job(w, "low", 10, 1, 100);
    port(w, &network(w)->reserved_ports, "http", 80, 0);
    const struct allocation *victim = occupy(w, 0);
    use_job(w, "high", 50, 1, 100);
    port(w, &network(w)->reserved_ports, "http", 80, 0);
    assert_int_equal(preempt(w, 1), 1);
    w->job = low;
    struct place_request *q = ask(w, "old");
    q->previous = victim;
    q->stop_reason = STOP_UPDATING;
    assert_int_equal(preempt(w, 0), 0);
}

static void a_placement_that_is_not_applied_yet_causes_a_retry(void **state)
{
    WORLD(w, 1, 1);
    enable_preemption(w);
    use_job(w, "low", 10, 1, 4000);
    assert_int_equal(preempt(w, 2), 1);
    assert_false(w->r->has_missed_victims);
    use_job(w, "high", 50, 1, 4000);
    assert_int_equal(preempt(w, 1), 0);
    assert_true(w->r->has_missed_victims);
}

static void spread_and_affinity_choose_among_equal_victims(void **state)
{
    WORLD(w, 6, 1);
    for (unsigned i = 0; i < 6; i++) {
        smap_set(w->a, &w->nodes[i]->meta, "rack", i < 3 ? "a" : "b");
        w->nodes[i]->node_class = i % 3 == 2 ? "fast" : "slow";
    }
    enable_preemption(w);
    use_job(w, "low", 10, 12, 2000)->type = JOB_BATCH;
    for (unsigned i = 0; i < 12; i++)
        occupy(w, i / 2);
    use_job(w, "high", 50, 2, 2000);
    objs_add(w->a, &w->job->spreads, &(struct spread){.attribute = "${meta.rack}", .weight = 50});
    objs_add(w->a, &w->job->affinities,
             &(struct affinity){
                 .ltarget = "${node.class}", .operand = "=", .rtarget = "fast", .weight = 50});
    assert_int_equal(preempt(w, 2), 2);
    assert_int_equal(node_of(placed(w, 0)), 2);
    assert_int_equal(node_of(placed(w, 1)), 5);
}

/* --- the exhaustive search, which knows only these amounts --- */

enum { CPU, MEMORY, GPUS, PORT_80, PORT_81, SLOTS, N_AMOUNTS };
enum { NODES = 3, TENANTS_MAX = 12, IMPOSSIBLE = 1000 };

struct tenant {
    const struct allocation *alloc;
    int64_t amounts[N_AMOUNTS], priority;
    bool is_leaving;
};

struct model_node {
    int64_t limits[N_AMOUNTS];
    struct tenant tenants[TENANTS_MAX];
    unsigned n;
};

static int64_t draw(uint64_t *seed, uint64_t n)
{
    *seed = *seed * 6364136223846793005U + 1442695040888963407U;
    return (int64_t)((*seed >> 33) % n);
}

static struct tenant use_random_job(struct world *w, uint64_t *seed, int64_t priority,
                                    uint64_t size)
{
    struct tenant t = {.priority = priority, .amounts[SLOTS] = 1};
    t.amounts[CPU] = 500 * (1 + draw(seed, size));
    t.amounts[MEMORY] = 512 * (1 + draw(seed, 2 * size));
    t.amounts[GPUS] = draw(seed, 2) ? 0 : draw(seed, 3);
    const int64_t which_port = draw(seed, 8);
    use_job(w, arena_printf(w->a, "job-%llu", (unsigned long long)w->serial), priority, 1,
            t.amounts[CPU]);
    first_task_resources(w)->memory_mb = t.amounts[MEMORY];
    if (!draw(seed, 4)) /* A core is worth 500 MHz, so the amount of CPU time covers it. */
        first_task_resources(w)->cores = t.amounts[CPU] / 500;
    if (t.amounts[GPUS])
        request_device(w, "gpu", t.amounts[GPUS]);
    if (which_port < 2) {
        t.amounts[PORT_80 + which_port] = 1;
        port(w, &network(w)->reserved_ports, "http", 80 + which_port, 0);
    }
    return t;
}

/* Only the amounts that the newcomer needs matter. */
static bool fits_without(const struct model_node *n, unsigned gone, const struct tenant *fresh)
{
    for (size_t k = 0; k < N_AMOUNTS; k++) {
        int64_t sum = fresh->amounts[k];
        for (unsigned i = 0; i < n->n; i++)
            sum += gone >> i & 1 ? 0 : n->tenants[i].amounts[k];
        if (fresh->amounts[k] && sum > n->limits[k])
            return false;
    }
    return true;
}

static int64_t highest_victim(const struct model_node *n, unsigned gone)
{
    int64_t highest = 0;
    for (unsigned i = 0; i < n->n; i++)
        if (gone >> i & 1 && !n->tenants[i].is_leaving)
            highest = MAX(highest, n->tenants[i].priority);
    return highest;
}

static int64_t search_exhaustively(const struct model_node *nodes, const struct tenant *fresh)
{
    int64_t best = IMPOSSIBLE;
    for (const struct model_node *n = nodes; n < nodes + NODES; n++)
        for (unsigned gone = 0; gone < 1U << n->n; gone++)
            if (fits_without(n, gone, fresh))
                best = MIN(best, highest_victim(n, gone));
    return best + 10 <= fresh->priority ? best : IMPOSSIBLE;
}

static void check_placement(struct model_node *nodes, struct tenant fresh)
{
    struct model_node *n = &nodes[node_of(fresh.alloc)];
    unsigned victims = 0, leaving = 0;
    for (unsigned i = 0; i < n->n; i++) {
        victims |= (unsigned)has_id(fresh.alloc->preempted_allocations, n->tenants[i].alloc) << i;
        leaving |= (unsigned)n->tenants[i].is_leaving << i;
    }
    assert_int_equal(__builtin_popcount(victims & ~leaving), fresh.alloc->preempted_allocations.n);
    assert_true(fits_without(n, victims | leaving, &fresh));
    assert_int_equal(highest_victim(n, victims), search_exhaustively(nodes, &fresh));
    for (unsigned i = 0; i < n->n; i++) {
        assert_false(victims >> i & 1 && fits_without(n, (victims | leaving) & ~(1U << i), &fresh));
        n->tenants[i].is_leaving |= victims >> i & 1;
    }
    n->tenants[n->n++] = fresh;
}

static void fill_randomly(struct world *w, uint64_t *seed, struct model_node *nodes)
{
    for (unsigned k = 0; k < NODES; k++) {
        nodes[k] = (struct model_node){{4000, 8192, draw(seed, 5), 1, 1}};
        w->nodes[k]->max_allocs = nodes[k].limits[SLOTS] = 3 + draw(seed, 6);
        add_gpus(w, k, "a", (size_t)nodes[k].limits[GPUS]);
        add_cores(w, k, 8);
    }
    enable_preemption(w);
    for (unsigned i = 0; i < 8 * NODES; i++) {
        struct model_node *n = &nodes[i % NODES];
        struct tenant t = use_random_job(w, seed, 5 + 5 * draw(seed, 12), 3);
        if (!(t.alloc = occupy(w, i % NODES)))
            continue;
        struct allocation stopping = *t.alloc;
        stopping.desired_status = ALLOC_STOP;
        if ((t.is_leaving = !draw(seed, 12)))
            ledger_alloc(w->ledger, t.alloc, &stopping);
        n->tenants[n->n++] = t;
    }
}

static void victims_are_those_of_an_exhaustive_search(void **state)
{
    size_t with_several = 0, without_any = 0, failed = 0;
    for (uint64_t round = 1, seed = 1; round <= 1000; round++) {
        WORLD(w, NODES, 1);
        struct model_node nodes[NODES];
        fill_randomly(w, &seed, nodes);
        struct tenant fresh = use_random_job(w, &seed, 20 + draw(&seed, 60), 5);
        size_t n = 0;
        for (; n < 4 && preempt(w, 1); n++) {
            fresh.alloc = placed(w, 0);
            check_placement(nodes, fresh);
            with_several += fresh.alloc->preempted_allocations.n > 1;
            without_any += !fresh.alloc->preempted_allocations.n;
        }
        failed += n < 4;
        if (n < 4)
            assert_int_equal(search_exhaustively(nodes, &fresh), IMPOSSIBLE);
    }
    assert_true(with_several > 200 && without_any > 200 && failed > 200);
}

static void no_victim_of_several_placements_could_have_stayed(void **state)
{
    for (uint64_t round = 1, seed = 2; round <= 1000; round++) {
        WORLD(w, NODES, 1);
        struct model_node nodes[NODES];
        struct tenant together[NODES] = {{0}};
        unsigned gone[NODES] = {0};
        fill_randomly(w, &seed, nodes);
        const struct tenant fresh = use_random_job(w, &seed, 40 + draw(&seed, 40), 2);
        for (size_t i = preempt(w, 8); i-- > 0;) {
            const unsigned k = node_of(placed(w, i));
            for (size_t m = 0; m < N_AMOUNTS; m++)
                together[k].amounts[m] += fresh.amounts[m];
            for (unsigned t = 0; t < nodes[k].n; t++)
                if (nodes[k].tenants[t].is_leaving ||
                    has_id(placed(w, i)->preempted_allocations, nodes[k].tenants[t].alloc))
                    gone[k] |= 1U << t;
        }
        for (unsigned k = 0; k < NODES; k++) {
            assert_true(fits_without(&nodes[k], gone[k], &together[k]));
            for (unsigned t = 0; t < nodes[k].n; t++)
                if (gone[k] >> t & 1 && !nodes[k].tenants[t].is_leaving)
                    assert_false(fits_without(&nodes[k], gone[k] & ~(1U << t), &together[k]));
        }
    }
}

static void the_room_of_a_predecessor_that_was_just_preempted_counts_once(void **state)
{
    WORLD(w, 2, 1);
    enable_preemption(w);
    const struct allocation *seen = run_alone(w, 0, "low", 10, 2000);
    struct allocation evicted = *seen;
    evicted.desired_status = ALLOC_EVICT;
    assert_int_equal(ledger_alloc(w->ledger, seen, &evicted), 0);
    struct place_request *q = ask(w, "old");
    q->node = w->nodes[1];
    q->previous = seen;
    q->stop_reason = STOP_UPDATING;
    assert_int_equal(preempt(w, 0), 1);

    run_alone(w, 0, "neighbour", 50, 2000);
    struct job *sticky = use_job(w, "sticky", 50, 1, 3000);
    fx_group(sticky)->ephemeral_disk->sticky = true;
    struct allocation *owner = fx_alloc(w->a, sticky, 0, 0);
    owner->client_status = ALLOC_COMPLETE;
    ask(w, "old")->previous = owner;
    assert_int_equal(preempt(w, 0), 0);
}

static void the_victim_has_as_many_devices_as_are_missing(void **state)
{
    static const int64_t counts[] = {2, 4, 1, 1};
    const struct allocation *holders[ARRAY_LEN(counts)];
    WORLD(w, 1, 1);
    add_gpus(w, 0, "a", 8);
    enable_preemption(w);
    for (size_t i = 0; i < ARRAY_LEN(counts); i++) {
        use_job(w, arena_printf(w->a, "low-%zu", i), 10, 1, 100);
        request_device(w, "gpu", counts[i]);
        holders[i] = occupy(w, 0);
    }
    use_job(w, "high", 50, 1, 100);
    request_device(w, "gpu", 2);
    assert_int_equal(preempt(w, 1), 1);
    assert_only(placed(w, 0)->preempted_allocations, holders[0]);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_priority_must_be_higher_by_ten),
        cmocka_unit_test(an_earlier_version_does_not_use_a_priority_that_the_job_has_given_up),
        cmocka_unit_test(one_small_victim_is_better_than_several_or_a_large_one),
        cmocka_unit_test(what_a_victim_leaves_over_is_used_before_the_next_victim),
        cmocka_unit_test(victims_stay_within_their_migrate_limits_if_there_is_a_choice),
        cmocka_unit_test(a_dry_run_and_a_released_claim_leave_the_victim_alone),
        cmocka_unit_test(a_victims_replacement_does_not_inherit_the_port_that_it_has_lost),
        cmocka_unit_test(a_placement_that_is_not_applied_yet_causes_a_retry),
        cmocka_unit_test(spread_and_affinity_choose_among_equal_victims),
        cmocka_unit_test(victims_are_those_of_an_exhaustive_search),
        cmocka_unit_test(no_victim_of_several_placements_could_have_stayed),
        cmocka_unit_test(the_room_of_a_predecessor_that_was_just_preempted_counts_once),
        cmocka_unit_test(the_victim_has_as_many_devices_as_are_missing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
