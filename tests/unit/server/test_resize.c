// SPDX-License-Identifier: Apache-2.0
/* Tests resizes from the evaluation to the applied plan. Each node has 1024 MiB. */
#include "model/resize.h"
#include "model/usage.h"
#include "sched/rules/resources.h"
#include "state/moves.h"
#include "state/write.h"
#include "tests/unit/cmocka_all.h"
#include "tests/unit/server/leader.h"

static void add_node(struct leader *l, unsigned n, const char *drivers)
{
    struct command *c = fx_command(l->f, CMD_NODE_REGISTER);
    c->node_register.node = fx_node(l->f, n);
    smap_set(l->f->a, &c->node_register.node->attributes, RESIZE_DRIVERS_ATTRIBUTE, drivers);
    leader_apply(l, c);
}

static struct task_group *group_of(const struct job *j)
{
    return j->task_groups.items[0];
}

static struct resources *resources_of(const struct job *j)
{
    return ((struct task *)group_of(j)->tasks.items[0])->resources;
}

static struct job *sized_job(struct leader *l, const char *id, int64_t count, int64_t mb)
{
    struct job *j = fx_job(l->f, id, count);
    *resources_of(j) = (struct resources){.cpu = 100, .memory_mb = mb, .resize = RESIZE_IN_PLACE};
    return j;
}

static void apply_and_schedule(struct leader *l, const struct command *c)
{
    leader_apply(l, c);
    venv_run(&l->v, l->v.now + 5 * NSEC_SEC);
}

static void register_job(struct leader *l, struct job *j)
{
    struct command *c = fx_command(l->f, CMD_JOB_REGISTER);
    c->job_register.job = j;
    objs_add(l->f->a, &c->evals, fx_eval(l->f, (unsigned)l->v.index, j->id));
    leader_apply(l, c);
}

static void submit(struct leader *l, struct job *j)
{
    register_job(l, j);
    venv_run(&l->v, l->v.now + 5 * NSEC_SEC);
}

/* Node 1 runs three allocations of 256 MiB, which do not have the option yet. */
static int setup(void **state)
{
    struct leader *l = *state = calloc(1, sizeof(*l));
    leader_open(l);
    add_node(l, 1, "exec, raw_exec");
    struct job *j = sized_job(l, "web", 3, 256);
    resources_of(j)->resize = NULL;
    submit(l, j);
    return 0;
}

static int teardown(void **state)
{
    leader_close(*state);
    free(*state);
    return 0;
}

static uint64_t resize_index_of(const struct allocation *a)
{
    return ((const struct allocated_task *)a->resources->tasks.items[0].value)->resize_index;
}

static const char *describe(struct leader *l)
{
    struct state_iter it;
    int all = 0, resized = 0, stopped = 0;
    const struct snap *snap = fx_snap(l->f);
    const struct uuid node = fx_id('n', 1);
    state_iter_all(&it, snap, TABLE_ALLOCS);
    for (const struct allocation *a; (a = state_next(&it)); all++) {
        resized += resize_index_of(a) != 0;
        stopped += alloc_terminal(a);
    }
    return arena_printf(l->f->a, "%d placed, %d resized, %d stopped, %d MiB", all, resized, stopped,
                        (int)state_node_usage(snap, &node).live_memory_mb);
}

/* Builds the clients' report of each task's latest resize, or of the one so many entries before. */
static struct command *report(struct leader *l, bool has_failed, uint64_t age)
{
    struct state_iter it;
    struct command *c = fx_command(l->f, CMD_ALLOC_CLIENT);
    state_iter_all(&it, fx_snap(l->f), TABLE_ALLOCS);
    for (const struct allocation *a; (a = state_next(&it));) {
        struct allocation *u = model_new(&allocation_schema, l->f->a);
        struct task_state *s = model_new(&task_state_schema, l->f->a);
        u->id = a->id;
        u->client_status = ALLOC_RUNNING;
        s->state = TASK_RUNNING;
        s->usage = model_new(&task_usage_schema, l->f->a);
        *(has_failed ? &s->failed_resize_index : &s->resize_index) = resize_index_of(a) - age;
        omap_set(l->f->a, &u->task_states, "main", s);
        objs_add(l->f->a, &c->alloc_client.allocs, u);
    }
    return c;
}

static void limit_memory(struct leader *l, int64_t mb)
{
    struct quota_resources r = {.limit.of[QUOTA_MEMORY] = mb};
    void *limits[] = {&(struct quota_limit){.region = "global", .region_limit = &r}};
    struct command *q = fx_command(l->f, CMD_QUOTAS), *n = fx_command(l->f, CMD_NAMESPACES);
    objs_add(l->f->a, &q->objects.stored, &(struct quota){.name = "q", .limits = {limits, 1}});
    objs_add(l->f->a, &n->objects.stored, &(struct namespace){.name = "default", .quota = "q"});
    leader_apply(l, q);
    leader_apply(l, n);
}

static void adding_the_option_changes_no_allocation(void **state)
{
    submit(*state, sized_job(*state, "web", 3, 256));
    assert_string_equal(describe(*state), "3 placed, 0 resized, 0 stopped, 768 MiB");
}

static void those_that_do_not_fit_beside_the_others_are_replaced(void **state)
{
    add_node(*state, 2, "");
    submit(*state, sized_job(*state, "web", 3, 384));
    assert_string_equal(describe(*state), "4 placed, 2 resized, 1 stopped, 768 MiB");
}

static void a_resize_does_not_take_reserved_capacity(void **state)
{
    struct leader *l = *state;
    const struct reservation r = {
        .id = fx_id('r', 1),
        .ns = "default",
        .job_id = "db",
        .task_group = "g",
        .name = "db.g[0]",
        .node_id = fx_id('n', 1),
        .resources = group_resources(l->f->a, group_of(sized_job(l, "db", 1, 128)))};
    add_node(l, 2, "");
    state_begin(l->f->st, ++l->v.index, CMD_EVAL_UPDATE);
    state_upsert_reservation(l->f->st, &r);
    state_commit(l->f->st);
    submit(l, sized_job(l, "web", 3, 384));
    assert_non_null(strstr(describe(l), " 1 resized, "));
}

static void only_those_that_are_replaced_need_a_canary(void **state)
{
    struct leader *l = *state;
    struct job *j = sized_job(l, "web", 3, 300);
    group_of(j)->update = &(struct update_strategy){.max_parallel = 1, .canary = 1};
    add_node(l, 2, "");
    submit(l, j);
    assert_string_equal(describe(l), "3 placed, 3 resized, 0 stopped, 900 MiB");
    resources_of(j)->memory_mb = 400;
    submit(l, j);
    assert_string_equal(describe(l), "4 placed, 3 resized, 0 stopped, 1000 MiB");
}

static void a_placement_does_not_take_what_a_resize_needs(void **state)
{
    submit(*state, sized_job(*state, "web", 3, 200));
    apply_and_schedule(*state, report(*state, false, 0));
    submit(*state, sized_job(*state, "web", 4, 300));
    assert_string_equal(describe(*state), "3 placed, 3 resized, 0 stopped, 900 MiB");
}

static void expect_replacement(struct leader *l, struct job *j)
{
    submit(l, j);
    assert_string_equal(describe(l), "6 placed, 0 resized, 3 stopped, 192 MiB");
}

static void a_task_without_the_option_is_replaced(void **state)
{
    struct job *j = sized_job(*state, "web", 3, 64);
    resources_of(j)->resize = RESIZE_REPLACE;
    expect_replacement(*state, j);
}

static void another_destructive_change_prevents_a_resize(void **state)
{
    struct job *j = sized_job(*state, "web", 3, 64);
    resources_of(j)->secrets_mb = 2;
    expect_replacement(*state, j);
}

static void a_client_that_cannot_resize_the_driver_gets_replacements(void **state)
{
    add_node(*state, 1, "exec");
    expect_replacement(*state, sized_job(*state, "web", 3, 64));
}

static void an_older_server_prevents_a_resize(void **state)
{
    struct leader *l = *state;
    l->v.env.command_version = RESIZE_FORMAT - 1;
    expect_replacement(l, sized_job(l, "web", 3, 64));
}

/* The plan check would hide a reconciler that overlooks the sum. */
static void expect_single_resize(void *ctx, const struct command *c)
{
    assert_true(c->type != CMD_PLAN || c->plan.resizes.n == 1);
}

static void growth_waits_for_the_quota(void **state)
{
    struct leader *l = *state;
    limit_memory(l, 820);
    l->v.before = expect_single_resize;
    submit(l, sized_job(l, "web", 3, 300));
    assert_string_equal(describe(l), "3 placed, 1 resized, 0 stopped, 812 MiB");
    l->v.before = NULL;
    limit_memory(l, 900);
    venv_run(&l->v, l->v.now + 5 * NSEC_SEC);
    assert_string_equal(describe(l), "3 placed, 3 resized, 0 stopped, 900 MiB");
}

static void memory_is_held_until_the_latest_shrink_is_confirmed(void **state)
{
    struct leader *l = *state;
    submit(l, sized_job(l, "web", 3, 128));
    submit(l, sized_job(l, "web", 3, 64));
    submit(l, sized_job(l, "waits", 1, 600));
    apply_and_schedule(l, report(l, false, 2));
    apply_and_schedule(l, report(l, true, 0));
    assert_string_equal(describe(l), "3 placed, 3 resized, 0 stopped, 768 MiB");
    apply_and_schedule(l, report(l, false, 0));
    assert_string_equal(describe(l), "4 placed, 3 resized, 0 stopped, 792 MiB");
}

static void shrink_node_before_resize(void *ctx, const struct command *c)
{
    struct leader *l = ctx;
    if (c->type != CMD_PLAN || !c->plan.resizes.n)
        return;
    struct command *change = fx_command(l->f, CMD_NODE_REGISTER);
    change->node_register.node = fx_node(l->f, 1);
    change->node_register.node->resources->memory->mb = 820;
    leader_apply(l, change);
}

static void the_plan_check_refuses_growth_beyond_the_node(void **state)
{
    struct leader *l = *state;
    add_node(l, 2, "");
    l->v.before = shrink_node_before_resize;
    l->v.ctx = l;
    submit(l, sized_job(l, "web", 3, 300));
    assert_string_equal(describe(l), "5 placed, 1 resized, 2 stopped, 300 MiB");
}

static void limit_quota_before_resize(void *ctx, const struct command *c)
{
    if (c->type == CMD_PLAN && c->plan.resizes.n)
        limit_memory(ctx, 820);
}

static void the_plan_check_refuses_growth_beyond_the_quota(void **state)
{
    struct leader *l = *state;
    l->v.before = limit_quota_before_resize;
    l->v.ctx = l;
    submit(l, sized_job(l, "web", 3, 300));
    assert_string_equal(describe(l), "3 placed, 1 resized, 0 stopped, 812 MiB");
}

/* The clients confirm a shrink so many events after the job has grown again. Another job competes
 * with a resize for the memory. Returns false if a plan was applied before that. */
static bool confirm_shrink_during_growth(struct leader *l, int events, const char *mode)
{
    struct scheduling_stats stats;
    struct job *grown = sized_job(l, "web", 3, streq(mode, RESIZE_REPLACE) ? 1000 : 256);
    resources_of(grown)->resize = mode;
    submit(l, sized_job(l, "web", 3, 64));
    const struct command *confirmation = report(l, false, 0);
    l->v.delay_ms = 30;
    register_job(l, grown);
    const uint64_t registered = l->v.index;
    while (events-- > 0 && l->v.index == registered)
        assert_true(venv_step(&l->v));
    const bool is_in_time = l->v.index == registered;
    l->v.delay_ms = 0;
    leader_apply(l, confirmation);
    if (streq(mode, RESIZE_IN_PLACE))
        register_job(l, sized_job(l, "other", 1, 600));
    venv_run(&l->v, l->v.now + 5 * NSEC_SEC);
    scheduling_stats(l->s, &stats);
    assert_int_equal(stats.no_room, 0);
    return is_in_time;
}

static void confirm_shrink_at_each_moment(void **fixture, const char *mode)
{
    for (int events = 0; confirm_shrink_during_growth(*fixture, events, mode); events++) {
        teardown(fixture);
        setup(fixture);
    }
}

static void a_resize_claims_the_held_memory_that_is_released_during_its_plan(void **state)
{
    confirm_shrink_at_each_moment(state, RESIZE_IN_PLACE);
}

static void a_replacement_does_not_borrow_held_memory_that_has_been_released(void **state)
{
    confirm_shrink_at_each_moment(state, RESIZE_REPLACE);
}

static void an_entry_of_an_earlier_format_stores_no_usage(void **state)
{
    struct leader *l = *state;
    for (int format = USAGE_FORMAT - 1; format <= USAGE_FORMAT; format++) {
        struct command *c = report(l, false, 0);
        const struct allocation *a = c->alloc_client.allocs.items[0];
        c->version = (uint8_t)format;
        free(l->f->r);
        fsm_apply(l->f->st, ++l->v.index, c, &l->f->r);
        const struct task_state *s =
            omap_get(&state_get_alloc(fx_snap(l->f), &a->id)->task_states, "main");
        assert_int_equal(s->usage != NULL, format == USAGE_FORMAT);
    }
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(adding_the_option_changes_no_allocation),
        TEST(those_that_do_not_fit_beside_the_others_are_replaced),
        TEST(a_resize_does_not_take_reserved_capacity),
        TEST(only_those_that_are_replaced_need_a_canary),
        TEST(a_placement_does_not_take_what_a_resize_needs),
        TEST(a_task_without_the_option_is_replaced),
        TEST(another_destructive_change_prevents_a_resize),
        TEST(a_client_that_cannot_resize_the_driver_gets_replacements),
        TEST(an_older_server_prevents_a_resize),
        TEST(growth_waits_for_the_quota),
        TEST(memory_is_held_until_the_latest_shrink_is_confirmed),
        TEST(the_plan_check_refuses_growth_beyond_the_node),
        TEST(the_plan_check_refuses_growth_beyond_the_quota),
        TEST(a_resize_claims_the_held_memory_that_is_released_during_its_plan),
        TEST(a_replacement_does_not_borrow_held_memory_that_has_been_released),
        TEST(an_entry_of_an_earlier_format_stores_no_usage),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
