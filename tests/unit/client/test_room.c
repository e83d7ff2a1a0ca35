// SPDX-License-Identifier: Apache-2.0
/* An allocation waits for those whose room it was given. The node has 1,000 MB of disk space, and
 * the group has a poststop task that runs until the test ends it. */
#include "tests/unit/client/waiting_node.h"

enum { NODE_MB = 1000 };

static struct node node;

static int set_up_node(void **state)
{
    static struct node_disk disk = {.mb = NODE_MB};
    static struct node_resources capacity = {.disk = &disk};
    static struct lifecycle poststop = {.hook = "poststop"};
    set_up(state);
    struct task *task = model_copy(&task_schema, w.arena, w.group->tasks.items[0]);
    task->name = "cleanup";
    task->lifecycle = &poststop;
    node = (struct node){.resources = &capacity};
    w.env.node = &node;
    return objs_add(w.arena, &w.group->tasks, task);
}

static struct alloc_runner *runner(unsigned number)
{
    return allocs_find(&w.allocs, &(struct uuid){{(uint8_t)number}});
}

static int64_t held_mb(unsigned number)
{
    return runner(number) && !alloc_runner_is_gone(runner(number))
               ? w.stored[number]->resources->shared->disk_mb
               : 0;
}

static bool waits(unsigned number)
{
    return held_mb(number) && alloc_runner_awaits_setup(runner(number));
}

/* Starts the allocations that are set up, and checks that they fit. */
static void settle(void)
{
    int64_t used = 0;
    pass(2 * NSEC_SEC);
    for (unsigned i = A; i < ALLOCS_MAX; i++) {
        if (!held_mb(i) || waits(i))
            continue;
        runner(i)->ctx.tasks[0].status.head.started_at = now_wall();
        used += held_mb(i);
    }
    assert_in_range(used, 0, NODE_MB);
}

static void stop(unsigned number, int32_t desired)
{
    struct allocation *x = w.stored[number];
    x->desired_status = x->desired_status == ALLOC_RUN ? desired : x->desired_status;
    x->modify_index = x->alloc_modify_index = ++w.index;
    alloc_runner_update(runner(number), x);
}

static void end(unsigned number)
{
    alloc_runner_kill_all(runner(number));
    settle();
}

/* The lists end with 0. */
struct grant {
    int64_t mb;
    uint8_t previous, victims[ALLOCS_MAX], awaited[ALLOCS_MAX];
};

static struct uuids stop_listed(const uint8_t *numbers, int32_t desired)
{
    struct uuids ids = {0};
    for (; *numbers; numbers++) {
        stop(*numbers, desired);
        assert_int_equal(uuids_add(w.arena, &ids, &w.stored[*numbers]->id), 0);
    }
    return ids;
}

static void deliver(unsigned number, const struct grant *g)
{
    struct allocation *x = store(number, ALLOC_RUN, ALLOC_PENDING);
    struct allocated_shared shared = {.disk_mb = g->mb,
                                      .awaited = stop_listed(g->awaited, ALLOC_STOP)};
    struct alloc_runner *created;
    if (g->previous && runner(g->previous))
        stop(g->previous, ALLOC_STOP);
    x->previous_allocation.b[0] = g->previous;
    x->preempted_allocations = stop_listed(g->victims, ALLOC_EVICT);
    x->resources = model_copy(&allocated_resources_schema, w.arena,
                              &(struct allocated_resources){.shared = &shared});
    assert_int_equal(alloc_runner_new(&w.allocs, x, &created), 0);
    allocs_schedule(&w.allocs, created);
}

static bool starts_with(unsigned number, const struct grant *g)
{
    deliver(number, g);
    settle();
    return !waits(number);
}
#define starts(number, ...) starts_with(number, &(struct grant){__VA_ARGS__})

static void an_allocation_that_fits_before_and_after_an_exchange_does_not_wait_for_it(void **state)
{
    assert_true(starts(A, 600));
    assert_false(starts(B, 700, .awaited = {A}));
    assert_true(starts(C, 200, .awaited = {A}));
    assert_false(starts(D, 150, .awaited = {A})); /* It fits now, but not once B has started. */
}

static void several_allocations_share_the_room_that_they_wait_for(void **state)
{
    assert_true(starts(A, 800));
    assert_false(starts(B, 400, .awaited = {A}));
    assert_false(starts(C, 400, .awaited = {A}));
    assert_true(starts(D, 200, .awaited = {A}));
}

static void the_order_of_arrival_does_not_matter(void **state)
{
    assert_true(starts(A, 600));
    deliver(B, &(struct grant){200, .awaited = {A}});
    assert_false(starts(C, 700, .victims = {A}));
    assert_false(waits(B));
}

static void a_slow_update_takes_its_room_only_once(void **state)
{
    node.max_allocs = 2;
    assert_true(starts(A, 600));
    assert_false(starts(B, 600, .previous = A));
    assert_true(starts(C, 200, .awaited = {A}));
    assert_false(starts(D, 100, .awaited = {A}));
}

static void the_victim_of_a_predecessor_is_awaited_only_while_its_room_is_needed(void **state)
{
    assert_true(starts(A, 500));
    assert_false(starts(B, 700, .victims = {A}));
    assert_false(starts(C, 501, .previous = B));
    assert_true(starts(D, 500, .previous = C));
    assert_int_equal(count_events(runner(B), "poststop tasks are skipped"), 1);
}

static void room_that_another_allocation_frees_ends_the_wait(void **state)
{
    assert_true(starts(A, 500));
    assert_true(starts(B, 500));
    assert_false(starts(C, 500, .awaited = {A}));
    end(B);
    assert_false(waits(C));
}

static void a_victim_that_waits_for_another_node_ends_at_once(void **state)
{
    store(A, ALLOC_STOP, ALLOC_RUNNING);
    assert_false(starts(B, 700, .previous = A));
    assert_true(starts(C, 700, .victims = {B}));
}

static void an_ordinary_replacement_keeps_its_room_for_its_poststop_task(void **state)
{
    store(A, ALLOC_STOP, ALLOC_RUNNING);
    assert_false(starts(B, 700, .previous = A));
    assert_false(starts(C, 700, .awaited = {B}));
    store(A, ALLOC_STOP, ALLOC_COMPLETE);
    settle();
    assert_true(held_mb(B) && !waits(B) && waits(C));
}

/* Like the servers, this counts every allocation that has not ended, whether it waits or not. */
static void grant_randomly(unsigned number, unsigned *seed)
{
    struct grant g = {100 + 100 * (rand_r(seed) % 7), (uint8_t)(rand_r(seed) % number)};
    size_t n_victims = 0, n_awaited = 0;
    if (!held_mb(g.previous) || w.stored[g.previous]->desired_status != ALLOC_RUN)
        g.previous = 0;
    int64_t excess = g.mb - NODE_MB - held_mb(g.previous);
    for (unsigned i = A; i < number; i++)
        excess += held_mb(i);
    for (unsigned k = 0, first = rand_r(seed) % number; k < 2 * number && excess > 0; k++) {
        const uint8_t i = (uint8_t)((first + k) % number);
        const bool preempts = k >= number;
        if (!held_mb(i) || i == g.previous ||
            preempts != (w.stored[i]->desired_status == ALLOC_RUN))
            continue;
        *(preempts ? &g.victims[n_victims++] : &g.awaited[n_awaited++]) = i;
        excess -= held_mb(i);
    }
    deliver(number, &g);
}

static bool runs_poststop(unsigned number)
{
    return held_mb(number) && !waits(number) && alloc_runner_is_stopping(runner(number));
}

static void run_random_history(unsigned seed)
{
    enum { LAST = 16 };
    for (unsigned next = A; next <= LAST;) {
        const unsigned action = rand_r(&seed) % 8, other = rand_r(&seed) % next;
        if (action < 2)
            grant_randomly(next++, &seed);
        else if (action == 2 && held_mb(other))
            stop(other, ALLOC_STOP);
        else if (runs_poststop(other))
            end(other);
        if (rand_r(&seed) % 2)
            settle();
    }
    settle();
    for (unsigned i = A; i <= LAST; i++) {
        assert_false(waits(i));
        if (runs_poststop(i))
            end(i);
    }
}

static void the_node_is_never_overcommitted_and_every_wait_ends(void **state)
{
    for (unsigned seed = 1; seed <= 400; seed++) {
        run_random_history(seed);
        tear_down(state);
        set_up_node(state);
    }
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up_node, tear_down)
    const struct CMUnitTest tests[] = {
        TEST(an_allocation_that_fits_before_and_after_an_exchange_does_not_wait_for_it),
        TEST(several_allocations_share_the_room_that_they_wait_for),
        TEST(the_order_of_arrival_does_not_matter),
        TEST(a_slow_update_takes_its_room_only_once),
        TEST(the_victim_of_a_predecessor_is_awaited_only_while_its_room_is_needed),
        TEST(room_that_another_allocation_frees_ends_the_wait),
        TEST(a_victim_that_waits_for_another_node_ends_at_once),
        TEST(an_ordinary_replacement_keeps_its_room_for_its_poststop_task),
        TEST(the_node_is_never_overcommitted_and_every_wait_ends),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
