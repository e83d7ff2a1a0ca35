// SPDX-License-Identifier: Apache-2.0
/* Tests how the templates of a running task follow their keys and tokens. The tests play the
 * renderer and the source of the keys, and no timer runs. */
#include "client/service/alloc_services.h"
#include "client/template/internal.h"
#include "tests/unit/client/waiting_node.h"

#define LIST_KEY "service web"
#define SECRET_KEY "secret database/creds/app"

static struct task_runner *task;
static struct template *block;

static int begin_watch(struct template_watch *watch, struct err *err)
{
    return 0;
}

static void end_watch(struct template_watch *watch)
{
}

static void describe_task(struct task *spec)
{
    block = model_new(&template_schema, w.arena);
    objs_add(w.arena, &spec->templates, block);
    objs_add(w.arena, &spec->services, model_new(&service_schema, w.arena));
    spec->vault = arena_new_of(w.arena, struct vault_access);
    spec->vault->change_mode = "restart";
}

static int start_task(void **state)
{
    static const char *const functions[] = {"service", "secret", NULL};
    static const struct template_source source = {functions, template_scope_of_task, begin_watch,
                                                  end_watch};
    static const struct template_source *const sources[] = {&source, NULL};
    static const struct hook *const hooks[] = {&hook_templates, NULL};
    struct alloc_runner *runner = NULL;
    set_up(state);
    describe_task(w.group->tasks.items[0]);
    w.env.task_hooks = hooks;
    w.env.template_keys = template_keys_new(&(struct source_context){.env = &w.env}, sources);
    assert_int_equal(alloc_runner_new(&w.allocs, store(A, ALLOC_RUN, ALLOC_RUNNING), &runner), 0);
    task = runner->ctx.tasks;
    block = task->task->templates.items[0];
    task->fsm.state = TFS_RUNNING;
    hooks_started(&task->hooks);
    return 0;
}

static int remove_task(void **state)
{
    tear_down(state);
    template_keys_free(w.env.template_keys);
    return 0;
}

static void restart_agent(void)
{
    w.env.stopping = true;
    hooks_release(&task->hooks);
    w.env.stopping = false;
    hooks_started(&task->hooks);
}

static struct task_template *the_template(void)
{
    return templates_of(task)->items;
}

/* Returns NULL unless the template watches the key. */
static struct template_watch *find_watch(const char *key)
{
    const struct template_dep *dep = map_get(&the_template()->deps_by_key, str_of(key));
    return dep ? template_key_watch(&dep->user) : NULL;
}

static void finish_rendering(const struct render_file *result)
{
    the_template()->first_change = 0;
    list_for_each (it, &the_template()->deps)
        template_dep_rendered(list_item(it, struct template_dep, node));
    task_template_apply(the_template(), result);
}

static void render_without(const char *key)
{
    finish_rendering(&(struct render_file){.missing = {&key, 1}});
}

static void render_with(const char *key)
{
    finish_rendering(&(struct render_file){.used = {&key, 1}, .marks = {1, 1}});
}

/* ---- lists of services ---- */

/* Publishes a list with the task's own instance or without any, one second later. */
static void publish_list(bool has_instance)
{
    const char *own = arena_printf(w.arena, "[{\"ID\":\"%s\"}]", UUID_Z(&task->ctx->id));
    w.clock.now += NSEC_SEC;
    template_watch_publish(find_watch(LIST_KEY), str_of(has_instance ? own : "[]"));
}

/* The list restarts the task, whose instance then disappears and returns. */
static void restart_for_list(bool fails_check)
{
    render_without(LIST_KEY);
    publish_list(true);
    render_with(LIST_KEY);
    task_template_restarts_task(the_template());
    if (fails_check)
        task->ctx->unlisted_at = now_mono() + NSEC_MSEC;
    publish_list(false);
    render_with(LIST_KEY);
    publish_list(true);
    render_with(LIST_KEY);
}

static void an_instance_whose_check_failed_after_a_restart_is_awaited(void **state)
{
    restart_for_list(true);
    publish_list(false);
    assert_true(task_template_held_until(the_template()) > now_mono());
}

static void an_instance_that_disappeared_for_another_reason_is_not_awaited(void **state)
{
    restart_for_list(false);
    publish_list(false);
    assert_int_equal(task_template_held_until(the_template()), 0);
}

static void a_new_agent_remembers_which_instance_to_await(void **state)
{
    restart_for_list(true);
    restart_agent();
    render_without(LIST_KEY);
    publish_list(true);
    render_with(LIST_KEY);
    publish_list(false);
    assert_true(task_template_held_until(the_template()) > now_mono());
}

static void a_task_keeps_its_services_while_a_list_restarts_it(void **state)
{
    const struct alloc_runner *runner = container_of(task->ctx, struct alloc_runner, ctx);
    restart_for_list(false);
    assert_true(task_notify(task, true, 0, INT64_MAX, "The list has changed"));
    assert_int_equal(task->fsm.state, TFS_STOPPING);
    assert_true(services_are_up(runner, task));
}

/* ---- credentials ---- */

static void publish_secret(const char *json)
{
    struct template_watch *watch = find_watch(SECRET_KEY);
    watch->valid_until = now_wall() + NSEC_HOUR;
    template_watch_publish(watch, str_of(json));
}

static void render_secret(void)
{
    render_without(SECRET_KEY);
    publish_secret("1");
    render_with(SECRET_KEY);
}

static void replace_vault_token(void)
{
    struct token_record token = {.name = TOKEN_VAULT, .jwt = "hvs.new", .is_unannounced = true};
    assert_int_equal(tokens_merge(&task->tokens, &(struct objs){(void *[]){&token}, 1}), 0);
    hooks_tokens_changed(&task->hooks);
    task_announce_tokens(task);
}

static void a_template_that_is_rendered_once_keeps_watching_its_leases(void **state)
{
    block->once = true;
    render_secret();
    assert_non_null(find_watch(SECRET_KEY));
}

static void a_new_lease_falls_back_to_the_stored_inputs_if_a_key_is_missing(void **state)
{
    render_secret();
    the_template()->has_stored_inputs = true;
    render_without(LIST_KEY);
    assert_false(the_template()->falls_back);
    publish_secret("2");
    render_without(LIST_KEY);
    assert_true(the_template()->falls_back && the_template()->first_change);
}

static void a_token_that_no_template_depends_on_is_announced_at_once(void **state)
{
    render_secret();
    replace_vault_token();
    assert_int_equal(task->fsm.state, TFS_STOPPING);
}

static void a_token_is_not_announced_before_its_leases_are_replaced(void **state)
{
    render_secret();
    find_watch(SECRET_KEY)->ends_with_old_token = true;
    replace_vault_token();
    assert_int_equal(task->fsm.state, TFS_RUNNING);
}

static void a_new_agent_announces_no_token_before_it_has_rendered(void **state)
{
    render_secret();
    restart_agent();
    replace_vault_token();
    assert_int_equal(task->fsm.state, TFS_RUNNING);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, start_task, remove_task)
    const struct CMUnitTest tests[] = {
        TEST(an_instance_whose_check_failed_after_a_restart_is_awaited),
        TEST(an_instance_that_disappeared_for_another_reason_is_not_awaited),
        TEST(a_new_agent_remembers_which_instance_to_await),
        TEST(a_task_keeps_its_services_while_a_list_restarts_it),
        TEST(a_template_that_is_rendered_once_keeps_watching_its_leases),
        TEST(a_new_lease_falls_back_to_the_stored_inputs_if_a_key_is_missing),
        TEST(a_token_that_no_template_depends_on_is_announced_at_once),
        TEST(a_token_is_not_announced_before_its_leases_are_replaced),
        TEST(a_new_agent_announces_no_token_before_it_has_rendered),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
