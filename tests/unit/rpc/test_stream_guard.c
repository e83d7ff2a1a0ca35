// SPDX-License-Identifier: Apache-2.0
/* Tests that a stream ends when its caller loses permission, and that no data passes afterwards. */
#include "tests/unit/cmocka_all.h"

#include <errno.h>

#include "rpc/authorize.h"
#include "rpc/messages.h"
#include "rpc/table.h"

struct world {
    uv_loop_t loop;
    struct rpc_table *table;
    struct rpc_authorizer gate;
    int verdict, checks;
    uint64_t epoch;
    struct rpc_call *asked; /* The call whose token the servers are resolving. */
    void (*learned)(void *arg);
    void *learned_arg;
    struct rpc_stream reader, *writer;
    size_t bytes_out, bytes_in;
    int opened, cancelled, ended;
    struct err why;
};

static int admit(void *ctx, struct rpc_call *call)
{
    struct world *w = ctx;
    w->checks++;
    call->acl = &acl_management;
    err_set(&call->err, 0, "Permission denied");
    return call->learned ? 0 : w->verdict;
}

static void learn(void *ctx, struct rpc_call *call, void (*learned)(void *arg), void *arg)
{
    struct world *w = ctx;
    w->asked = call;
    w->learned = learned;
    w->learned_arg = arg;
}

static uint64_t epoch(void *ctx)
{
    return ((struct world *)ctx)->epoch;
}

static int on_input(struct rpc_stream *s, const void *p, size_t n)
{
    ((struct world *)s->producer)->bytes_in += n;
    return 1;
}

static void on_cancel(struct rpc_stream *s)
{
    ((struct world *)s->producer)->cancelled++;
}

static void open_stream(void *impl, struct rpc_call *call, struct rpc_stream *s)
{
    struct world *w = impl;
    if (rpc_common_of(call)->reverse) {
        rpc_fail(call, 404, "not found");
        return;
    }
    w->writer = s;
    s->producer = w;
    s->input = on_input;
    s->cancel = on_cancel;
    rpc_finish(call);
}

static int on_write(struct rpc_stream *s, const void *p, size_t n)
{
    ((struct world *)s->ctx)->bytes_out += n;
    return 1;
}

static void on_end(struct rpc_stream *s, const struct err *err)
{
    struct world *w = s->ctx;
    w->ended++;
    w->why = err ? *err : (struct err){{0}};
}

static void on_done(struct rpc_call *call)
{
    ((struct world *)call->ctx)->opened = call->code ? call->code : 200;
    rpc_call_free(call);
}

static void start(struct world *w, bool fails)
{
    struct rpc_call *call = rpc_call_new(w->table, "T.Stream");
    w->reader = (struct rpc_stream){.write = on_write, .end = on_end, .ctx = w};
    rpc_common_of(call)->reverse = fails;
    call->stream = &w->reader;
    call->done = on_done;
    call->ctx = w;
    rpc_invoke(w->table, call);
    assert_int_equal(w->opened, fails ? 404 : 200);
}

static int set_up(void **state)
{
    static const struct rpc_method method = {"T.Stream", &empty_args_schema, NULL,
                                             RPC_STREAM, CAP_AGENT_READ,     .open = open_stream,
                                             ON(CLUSTER)};
    struct world *w = *state = calloc(1, sizeof(*w));
    uv_loop_init(&w->loop);
    w->table = rpc_table_new(&w->loop);
    w->gate = (struct rpc_authorizer){w, admit, learn, epoch};
    rpc_register(w->table, &method, 1, w);
    rpc_set_authorizer(w->table, &w->gate);
    return 0;
}

/* Freeing the table runs what was posted to it. */
static void settle(struct world *w)
{
    w->table = rpc_table_free(w->table);
    uv_run(&w->loop, UV_RUN_DEFAULT);
}

static int tear_down(void **state)
{
    struct world *w = *state;
    settle(w);
    uv_loop_close(&w->loop);
    free(w);
    return 0;
}

static void set_permission(struct world *w, int verdict)
{
    w->verdict = verdict;
    w->epoch++;
}

static void recheck_now(struct world *w)
{
    assert_true(uv_is_active((uv_handle_t *)w->table->guard_timer));
    w->table->guard_timer->timer_cb(w->table->guard_timer);
}

static void the_authorizer_runs_only_after_a_change(void **state)
{
    struct world *w = *state;
    start(w, false);
    set_permission(w, 0);
    for (int i = 0; i < 10; i++)
        assert_int_equal(w->writer->write(w->writer, "x", 1), 1);
    assert_int_equal(w->checks, 2);
    assert_int_equal(w->bytes_out, 10);
    w->writer->end(w->writer, NULL);
    assert_int_equal(w->ended, 1);
    assert_string_equal(w->why.text, "");
}

static void output_after_a_revocation_ends_the_stream(void **state)
{
    struct world *w = *state;
    start(w, false);
    set_permission(w, 403);
    assert_int_equal(w->writer->write(w->writer, "x", 1), 0);
    assert_int_equal(w->cancelled, 0);
    settle(w);
    assert_true(w->cancelled == 1 && w->ended == 1 && w->bytes_out == 0);
    assert_string_equal(w->why.text, "Permission denied");
}

static void input_after_a_revocation_ends_the_stream(void **state)
{
    struct world *w = *state;
    start(w, false);
    w->reader.input(&w->reader, "x", 1);
    set_permission(w, 403);
    w->reader.input(&w->reader, "x", 1);
    settle(w);
    assert_true(w->cancelled == 1 && w->ended == 1 && w->bytes_in == 1);
}

static void an_idle_stream_ends_after_a_revocation(void **state)
{
    struct world *w = *state;
    start(w, false);
    set_permission(w, -EAGAIN);
    recheck_now(w);
    assert_non_null(w->asked);
    w->asked->code = 403;
    w->learned(w->learned_arg);
    w->reader.input(&w->reader, "x", 1);
    settle(w);
    assert_true(w->cancelled == 1 && w->ended == 1 && w->bytes_in == 0);
}

static void a_stream_that_lost_output_does_not_end_cleanly(void **state)
{
    struct world *w = *state;
    start(w, false);
    set_permission(w, 403);
    w->writer->write(w->writer, "x", 1);
    w->writer->end(w->writer, NULL);
    settle(w);
    assert_true(w->cancelled == 0 && w->ended == 1);
    assert_string_equal(w->why.text, "Permission denied");
}

static void a_stream_continues_while_the_servers_are_away(void **state)
{
    struct world *w = *state;
    start(w, false);
    set_permission(w, -EAGAIN);
    assert_int_equal(w->writer->write(w->writer, "x", 1), 1);
    w->asked->code = 500;
    w->learned(w->learned_arg);
    assert_int_equal(w->writer->write(w->writer, "x", 1), 1);
    assert_true(w->bytes_out == 2 && w->ended == 0);
    w->reader.cancel(&w->reader);
}

static void the_caller_may_leave_during_a_token_lookup(void **state)
{
    struct world *w = *state;
    start(w, false);
    set_permission(w, -EAGAIN);
    w->writer->write(w->writer, "x", 1);
    w->reader.cancel(&w->reader);
    w->asked->code = 403;
    w->learned(w->learned_arg);
    settle(w);
    assert_true(w->cancelled == 1 && w->ended == 0);
}

static void a_stream_that_never_opens_is_not_ended(void **state)
{
    struct world *w = *state;
    start(w, true);
    settle(w);
    assert_true(w->cancelled == 0 && w->ended == 0);
}

int main(void)
{
#define T(f) cmocka_unit_test_setup_teardown(f, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        T(the_authorizer_runs_only_after_a_change),
        T(output_after_a_revocation_ends_the_stream),
        T(input_after_a_revocation_ends_the_stream),
        T(an_idle_stream_ends_after_a_revocation),
        T(a_stream_that_lost_output_does_not_end_cleanly),
        T(a_stream_continues_while_the_servers_are_away),
        T(the_caller_may_leave_during_a_token_lookup),
        T(a_stream_that_never_opens_is_not_ended),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
