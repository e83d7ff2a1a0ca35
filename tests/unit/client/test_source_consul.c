// SPDX-License-Identifier: Apache-2.0
/* Tests the updates that templates receive when Consul returns after an outage. */
#include "tests/unit/cmocka_all.h"

#include "client/template/source.h"
#include "consul/consul.h"
#include "tests/sim/host/box.h"
#include "tests/support/server/venv.h"

#define ONE_INSTANCE "[{\"Node\":{\"Node\":\"n\"},\"Service\":{\"ID\":\"a\"},\"Checks\":[]}]"
#define FAILING_INSTANCE "[{\"Service\":{\"ID\":\"a\"},\"Checks\":[{\"Status\":\"critical\"}]}]"

static bool is_filtered;
static struct venv clock_env;
static consul_response_cb pending;
static void *pending_user;
static size_t answer_size;

int __wrap_consul_send(struct consul *c, const struct consul_request *r, consul_response_cb answer,
                       void *user, struct consul_call **ret);
uint64_t __wrap_consul_index(const struct consul_call *k);
const struct template_reader *__wrap_template_watch_reader(const struct template_watch *w);
void __wrap_template_watch_publish(struct template_watch *w, struct str json);
void __wrap_template_watch_set_error(struct template_watch *w, const char *text);

int __wrap_consul_send(struct consul *c, const struct consul_request *r, consul_response_cb answer,
                       void *user, struct consul_call **ret)
{
    is_filtered = strstr(r->path, "passing");
    pending = answer;
    pending_user = user;
    return 0;
}

uint64_t __wrap_consul_index(const struct consul_call *k)
{
    return (uint64_t)clock_env.now;
}

const struct template_reader *__wrap_template_watch_reader(const struct template_watch *w)
{
    static const struct allocation alloc = {.ns = "default", .job_id = "j"};
    static const struct task task = {.name = "t"};
    static const struct template_reader who = {.alloc = &alloc, .task = &task};
    return &who;
}

void __wrap_template_watch_publish(struct template_watch *w, struct str json)
{
    answer_size = json.n;
}

void __wrap_template_watch_set_error(struct template_watch *w, const char *text)
{
}

/* Only the clock and the timers of the simulated machine are used. */
void box_forget_units(struct box *b)
{
}

void box_forget_records(struct box *b, bool all)
{
}

/* Responds to the next request, and returns whether templates now see no instance. */
static bool consul_says(int status, const char *body)
{
    while (!pending)
        assert_true(venv_step(&clock_env));
    take_ptr(pending)(pending_user, status, str_of(body));
    return answer_size == strlen("[]");
}

static void a_shrunken_list_is_doubted_only_after_an_outage(void **state)
{
    struct client_env env = {.consul = (struct consul *)&env,
                             .config.settings =
                                 &(struct client_settings){.template.max_consul_watches = 1}};
    const struct source_context place = {.env = &env};
    struct template_watch w = {.context = &place, .key = "service web"};
    struct err err;
    assert_int_equal(template_source_consul.begin(&w, &err), 0);
    assert_false(consul_says(200, ONE_INSTANCE));
    assert_true(consul_says(200, "[]"));
    assert_false(consul_says(200, ONE_INSTANCE));

    consul_says(0, "cannot connect");
    assert_false(consul_says(200, "[]"));
    assert_false(consul_says(200, ONE_INSTANCE));
    assert_true(consul_says(200, "[]"));

    consul_says(200, ONE_INSTANCE);
    consul_says(0, "cannot connect");
    consul_says(200, ONE_INSTANCE); /* Consul has kept its catalog, and now resets its checks. */
    assert_false(consul_says(200, FAILING_INSTANCE));
    assert_false(is_filtered);
    consul_says(0, "cannot connect");
    consul_says(200, ONE_INSTANCE);
    assert_true(consul_says(200, "[]")); /* A deregistration is no reset. */

    consul_says(200, ONE_INSTANCE);
    consul_says(0, "cannot connect");
    const nsec_t failed_at = clock_env.now;
    while (!consul_says(200, "[]"))
        assert_true(clock_env.now - failed_at < NSEC_MIN);
    assert_in_range(clock_env.now - failed_at, 35 * NSEC_SEC, 40 * NSEC_SEC);
    template_source_consul.end(&w);
    map_free(&env.semaphores);
}

int main(void)
{
    static struct box box;
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_shrunken_list_is_doubted_only_after_an_outage),
    };
    venv_init(&clock_env, 1, NSEC_HOUR, NULL, 0);
    box_init(&box, &clock_env.env, NULL, 1, 0);
    box_enter(&box);
    const int failures = cmocka_run_group_tests(tests, NULL, NULL);
    venv_free(&clock_env);
    return failures;
}
