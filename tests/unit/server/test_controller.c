// SPDX-License-Identifier: Apache-2.0
/* Tests how soon a controller reacts to a change. */
#include "server/controllers/controller.h"
#include "tests/unit/cmocka_all.h"
#include "tests/unit/server/fixture.h"

struct passes {
    size_t visited;
    nsec_t last, pause;
};

static bool is_relevant(const struct store_change *c, bool busy)
{
    return true;
}

static int reconcile(void *ctx, struct arena *a, const struct snap *snap, nsec_t now,
                     uint64_t seed[2], struct controller_result *ret)
{
    struct passes *p = ctx;
    p->pause = now - p->last;
    p->last = now;
    ret->visited = p->visited;
    return 0;
}

static void on_freed(void *ctx)
{
}

/* Returns the time between a pass and the one for a change that directly follows it. */
static nsec_t pause_after(size_t visited)
{
    static const struct controller_ops ops = {is_relevant, reconcile};
    struct passes passes = {visited};
    struct venv v;
    struct fx *f;
    fx_setup((void **)&f);
    venv_init(&v, 1, NOW, f->st, 0);
    struct controller *ctl = controller_new(&v.env, f->st, &ops, &passes);
    controller_start(ctl);
    venv_settle(&v);
    fx_add_node(f, fx_node(f, 1));
    venv_run(&v, NOW + NSEC_MIN);
    controller_stop(ctl);
    controller_free(ctl, on_freed, NULL);
    venv_free(&v);
    fx_teardown((void **)&f);
    return passes.pause;
}

static void the_pause_grows_with_the_objects_that_a_pass_has_read(void **state)
{
    assert_int_equal(pause_after(2500), 50 * NSEC_MSEC);
    assert_int_equal(pause_after(100000), 2 * NSEC_SEC);
    assert_int_equal(pause_after(5000000), 10 * NSEC_SEC);
}

static int add_evaluation(void *f, struct arena *a, const struct snap *snap, nsec_t now,
                          uint64_t seed[2], struct controller_result *ret)
{
    struct command *c = command_new(a, CMD_EVAL_UPDATE);
    objs_add(a, &c->evals, fx_eval(f, 1, "web"));
    return snap_count(snap, TABLE_EVALS) ? 0 : objs_add(a, &ret->commands, c);
}

static void nothing_is_proposed_behind_a_restore(void **state)
{
    static const struct controller_ops ops = {is_relevant, add_evaluation};
    struct fx *f = *state;
    struct venv v;
    venv_init(&v, 1, NOW, f->st, 0);
    struct controller *ctl = controller_new(&v.env, f->st, &ops, f);
    v.env.restores = 1;
    controller_start(ctl);
    venv_run(&v, NOW + NSEC_MIN);
    assert_int_equal(snap_count(fx_snap(f), TABLE_EVALS), 0);
    v.env.restores = 0; /* The restore has failed. */
    venv_run(&v, NOW + 2 * NSEC_MIN);
    assert_int_equal(snap_count(fx_snap(f), TABLE_EVALS), 1);
    controller_stop(ctl);
    controller_free(ctl, on_freed, NULL);
    venv_free(&v);
}

static bool has_passed;

/* Only the first pass has a result. */
static int add_evaluation_once(void *f, struct arena *a, const struct snap *snap, nsec_t now,
                               uint64_t seed[2], struct controller_result *ret)
{
    const bool is_first = !has_passed;
    has_passed = true;
    return is_first ? add_evaluation(f, a, snap, now, seed, ret) : 0;
}

static void the_result_of_a_pass_that_spans_a_stop_is_dropped(void **state)
{
    static const struct controller_ops ops = {is_relevant, add_evaluation_once};
    struct fx *f = *state;
    struct venv v;
    venv_init(&v, 1, NOW, f->st, 0);
    struct controller *ctl = controller_new(&v.env, f->st, &ops, f);
    controller_start(ctl);
    while (!v.works)
        assert_true(venv_step(&v));
    controller_stop(ctl);
    controller_start(ctl);
    venv_run(&v, NOW + NSEC_MIN);
    assert_true(has_passed);
    assert_int_equal(snap_count(fx_snap(f), TABLE_EVALS), 0);
    controller_stop(ctl);
    controller_free(ctl, on_freed, NULL);
    venv_free(&v);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_pause_grows_with_the_objects_that_a_pass_has_read),
        cmocka_unit_test_setup_teardown(nothing_is_proposed_behind_a_restore, fx_setup,
                                        fx_teardown),
        cmocka_unit_test_setup_teardown(the_result_of_a_pass_that_spans_a_stop_is_dropped, fx_setup,
                                        fx_teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
