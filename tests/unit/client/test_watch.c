// SPDX-License-Identifier: Apache-2.0
/* Tests that watchers share one blocking query and are notified only of changes. */
#include "client/watch/watch.h"
#include "rpc/messages.h"
#include "rpc/messages_job.h"
#include "tests/unit/cmocka_all.h"

static const struct rpc_method methods[] = {
    {.name = "Test.Get", .args = &job_args_schema, .reply = &submission_reply_schema},
};
static const struct watch_key web = {"Test.Get", "JobID", "default", "web"};
static const struct watch_key other = {"Test.Get", "JobID", "default", "other"};

/* A mock client whose servers respond when the test decides. */
struct client {
    uv_loop_t loop;
    struct client_env env;
    struct rpc_table *rpc;
    struct watches *all;
    struct rpc_call *call; /* the call in flight */
    client_call_cb cb;
    void *user;
    size_t asked;
};

static struct rpc_call *begin(struct client *x, const char *method)
{
    return rpc_call_new(x->rpc, method);
}

static void sent(struct client *x, struct rpc_call *call, client_call_cb cb, void *user)
{
    assert_null(x->call);
    x->call = call;
    x->cb = cb;
    x->user = user;
    x->asked++;
}

static void drop(struct rpc_call *call)
{
    struct client *x = call->impl;
    assert_ptr_equal(call, x->call);
    x->call = rpc_call_free(call);
}

static const struct client_call_ops calls = {begin, sent, drop};

static int setup(void **state)
{
    struct client *x = calloc(1, sizeof(*x));
    uv_loop_init(&x->loop);
    x->env.loop = &x->loop;
    x->rpc = rpc_table_new(&x->loop);
    rpc_register(x->rpc, methods, ARRAY_LEN(methods), x);
    x->all = watches_new(&x->env, &calls, x);
    *state = x;
    return 0;
}

static int teardown(void **state)
{
    struct client *x = *state;
    assert_null(x->call);
    watches_free(x->all);
    rpc_table_free(x->rpc);
    uv_run(&x->loop, UV_RUN_DEFAULT);
    assert_int_equal(uv_loop_close(&x->loop), 0);
    free(x);
    return 0;
}

static const struct job_args *await_query(struct client *x)
{
    while (!x->call)
        uv_run(&x->loop, UV_RUN_ONCE);
    return x->call->args;
}

static void answer(struct client *x, uint64_t index, const char *source, int code)
{
    (void)await_query(x);
    struct rpc_call *call = take_ptr(x->call);
    struct submission_reply *reply = model_new(call->method->reply, call->arena);
    call->reply = reply;
    call->code = code;
    err_set(&call->err, 0, "no leader");
    reply->m.index = index;
    reply->submission = model_new(&job_submission_schema, call->arena);
    reply->submission->source = source;
    x->cb(x, call, x->user);
    rpc_call_free(call);
}

struct user {
    struct watcher w;
    size_t told;
    struct watcher *ends; /* The watcher to end when this one is notified. */
};

static void on_watch_changed(struct watcher *w)
{
    struct user *u = container_of(w, struct user, w);
    u->told++;
    if (u->ends)
        watch_end(u->ends);
}

static const char *text_of(const struct user *u)
{
    const struct submission_reply *reply = watch_response(&u->w);
    return reply ? reply->submission->source : NULL;
}

static void identical_watches_share_one_query(void **state)
{
    struct client *x = *state;
    struct user a = {.w.changed = on_watch_changed}, b = {.w.changed = on_watch_changed},
                late = {.w.changed = on_watch_changed};
    assert_int_equal(watch_begin(x->all, &web, &a.w), 0);
    assert_int_equal(watch_begin(x->all, &web, &b.w), 0);
    assert_string_equal(await_query(x)->job_id, "web");
    assert_string_equal(await_query(x)->c.ns, "default");
    assert_int_equal(await_query(x)->c.min_query_index, 0);
    assert_null(text_of(&a));
    answer(x, 7, "one", 0);
    assert_string_equal(text_of(&a), "one");
    assert_int_equal(a.told + b.told, 2);
    assert_int_equal(await_query(x)->c.min_query_index, 7);
    watch_begin(x->all, &web, &late.w);
    assert_string_equal(text_of(&late), "one");
    assert_int_equal(x->asked, 2);
    watch_end(&a.w);
    watch_end(&a.w);
    watch_end(&b.w);
    assert_non_null(x->call);
    watch_end(&late.w);
    assert_null(x->call); /* No watcher is left to notify. */
}

static void only_changes_notify(void **state)
{
    struct client *x = *state;
    struct user a = {.w.changed = on_watch_changed};
    watch_begin(x->all, &web, &a.w);
    answer(x, 7, "one", 0);
    answer(x, 8, "one", 0); /* a new index with the same value */
    assert_int_equal(a.told, 1);
    answer(x, 0, NULL, 500);
    assert_string_equal(text_of(&a), "one"); /* without a leader, too */
    assert_string_equal(watch_last_error(&a.w), "no leader");
    assert_int_equal(await_query(x)->c.min_query_index, 7); /* The outage ends without a change. */
    answer(x, 9, "two", 0);
    assert_int_equal(await_query(x)->c.min_query_index, 9);
    assert_string_equal(text_of(&a), "two");
    assert_string_equal(watch_last_error(&a.w), "");
    assert_int_equal(a.told, 2);
    answer(x, 3, "restored", 0); /* an older state, which is read from its beginning */
    assert_int_equal(await_query(x)->c.min_query_index, 0);
    assert_string_equal(text_of(&a), "restored");
    watch_end(&a.w);
}

static void a_callback_may_end_any_watcher(void **state)
{
    struct client *x = *state;
    struct user a = {.w.changed = on_watch_changed}, b = {.w.changed = on_watch_changed},
                c = {.w.changed = on_watch_changed};
    a.ends = &b.w;
    c.ends = &c.w;
    watch_begin(x->all, &other, &a.w);
    watch_begin(x->all, &other, &b.w);
    watch_begin(x->all, &other, &c.w);
    answer(x, 7, "one", 0);
    assert_int_equal(a.told, 1);
    assert_int_equal(b.told, 0);
    assert_int_equal(c.told, 1);
    a.ends = &a.w;
    answer(x, 8, "two", 0);
    assert_int_equal(a.told, 2);
}

static const char *token_of(struct watcher *w unused_arg)
{
    return "eyJ.of.task";
}

static size_t troubles;

static void on_watch_error(struct watcher *w unused_arg)
{
    troubles++;
}

static void each_queries_with_its_own_permissions(void **state)
{
    struct client *x = *state;
    struct watch_key mine = web, theirs = web;
    struct user a = {.w = {.changed = on_watch_changed,
                           .token = token_of,
                           .error_changed = on_watch_error}},
                b = {.w = {.changed = on_watch_changed}};
    mine.principal = "default/api";
    mine.region = "eu";
    theirs.principal = "default/db";
    watch_begin(x->all, &mine, &a.w);
    assert_string_equal(await_query(x)->c.auth_token, "eyJ.of.task");
    assert_string_equal(await_query(x)->c.region, "eu");
    answer(x, 7, "one", 0);
    answer(x, 0, NULL, 403);
    assert_int_equal(troubles, 1);
    assert_string_equal(watch_last_error(&a.w), "no leader");
    answer(x, 8, "one", 0);
    assert_int_equal(troubles, 2);
    assert_string_equal(watch_last_error(&a.w), "");
    watch_end(&a.w);
    watch_begin(x->all, &theirs, &b.w);
    assert_null(text_of(&b));
    assert_string_equal(nonull(await_query(x)->c.auth_token), "");
    watch_end(&b.w);
}

static void answers_of_servers_that_may_be_empty_are_ignored(void **state)
{
    struct client *x = *state;
    struct user a = {.w.changed = on_watch_changed};
    assert_int_equal(watch_begin(x->all, &web, &a.w), 0);
    answer(x, 7, "one", 0);
    x->env.servers_in_doubt = true;
    answer(x, 1, "", 0);
    x->env.servers_in_doubt = false;
    answer(x, 9, "two", 0);
    watch_end(&a.w);
    assert_int_equal(a.told, 2);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(identical_watches_share_one_query, setup, teardown),
        cmocka_unit_test_setup_teardown(only_changes_notify, setup, teardown),
        cmocka_unit_test_setup_teardown(a_callback_may_end_any_watcher, setup, teardown),
        cmocka_unit_test_setup_teardown(each_queries_with_its_own_permissions, setup, teardown),
        cmocka_unit_test_setup_teardown(answers_of_servers_that_may_be_empty_are_ignored, setup,
                                        teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
