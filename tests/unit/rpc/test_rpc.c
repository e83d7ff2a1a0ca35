// SPDX-License-Identifier: Apache-2.0
#include <errno.h>
#include <pthread.h>
#include <stdlib.h>

#include "model/table.h"
#include "rpc/table.h"
#include "tests/unit/cmocka_all.h"

#define S struct rpc_common
static const struct field args_fields[] = {F(1, prefix, "Prefix", NULL, FT_STR, CHG_NONE)};
static SCHEMA(args_schema, "Args", args_fields);
#undef S
#define S struct rpc_meta
static const struct field reply_fields[] = {F(1, index, "Index", NULL, FT_UINT, CHG_NONE)};
static SCHEMA(reply_schema, "Reply", reply_fields);
#undef S

struct world {
    uv_loop_t loop;
    struct rpc_table *table;
    struct rpc_call *held; /* by the handler that waits */
    bool on_loop;          /* where the handler ran last */
    int done, posted, released;
};

static void handle_count(void *impl, struct rpc_call *call)
{
    struct world *w = impl;
    w->on_loop = rpc_on_loop(w->table);
    struct rpc_meta *m = rpc_reply(call);
    m->index = strlen(nonull(rpc_common_of(call)->prefix));
    rpc_finish(call);
}

static void handle_fail(void *impl, struct rpc_call *call)
{
    rpc_fail(call, 404, "no such %s", "thing");
}

static void give_up(struct rpc_call *call)
{
    ((struct world *)call->waiter)->held = NULL;
    rpc_fail(call, 499, "cancelled");
}

static void handle_wait(void *impl, struct rpc_call *call)
{
    struct world *w = impl;
    w->held = call;
    call->waiter = w;
    call->cancel = give_up;
}

static void open_three(void *impl, struct rpc_call *call, struct rpc_stream *s)
{
    if (streq(rpc_common_of(call)->prefix, "bad")) {
        rpc_fail(call, 400, "bad stream");
        return;
    }
    rpc_finish(call);
    for (int i = 0; i < 3; i++)
        if (s->write(s, "x", 1) < 0)
            return;
    s->end(s, NULL);
}

static const struct rpc_method methods[] = {
    {.name = "T.Count", &args_schema, &reply_schema, 0, CAP_NONE, handle_count},
    {.name = "T.Read", &args_schema, &reply_schema, RPC_ANY_THREAD, CAP_NONE, handle_count},
    {.name = "T.Beat", &args_schema, &reply_schema, RPC_URGENT, CAP_NONE, handle_count},
    {.name = "T.Poll", &args_schema, &reply_schema, RPC_READ | RPC_NODE, CAP_NONE, handle_count},
    {.name = "T.Fail", &args_schema, &reply_schema, 0, CAP_NONE, handle_fail},
    {.name = "T.Wait", &args_schema, &reply_schema, RPC_BLOCKING, CAP_NONE, handle_wait},
    {.name = "T.Three", &args_schema, NULL, RPC_STREAM, CAP_NONE, .open = open_three},
};

static int set_up(void **state)
{
    struct world *w = calloc(1, sizeof(*w));
    uv_loop_init(&w->loop);
    w->table = rpc_table_new(&w->loop);
    rpc_register(w->table, methods, ARRAY_LEN(methods), w);
    *state = w;
    return 0;
}

static int tear_down(void **state)
{
    struct world *w = *state;
    rpc_table_free(w->table);
    uv_run(&w->loop, UV_RUN_DEFAULT);
    int r = uv_loop_close(&w->loop);
    free(w);
    return r;
}

static void count_done(struct rpc_call *call)
{
    ((struct world *)call->ctx)->done++;
}

static struct rpc_call *new_call(struct world *w, const char *method, const char *prefix)
{
    struct rpc_call *call = rpc_call_new(w->table, method);
    assert_non_null(call);
    rpc_common_of(call)->prefix = prefix;
    call->done = count_done;
    call->ctx = w;
    return call;
}

static void a_call_on_the_loop_is_answered_at_once(void **state)
{
    struct world *w = *state;
    struct rpc_call *call = new_call(w, "T.Count", "four");
    rpc_invoke(w->table, call);
    assert_int_equal(w->done, 1);
    assert_int_equal(call->code, 0);
    assert_int_equal(rpc_meta_of(call)->index, 4);
    rpc_call_free(call);
}

static void an_unknown_method_makes_no_call(void **state)
{
    struct world *w = *state;
    assert_null(rpc_call_new(w->table, "T.Nothing"));
    assert_null(rpc_call_free(NULL));
}

static void a_failure_carries_status_and_text(void **state)
{
    struct world *w = *state;
    struct rpc_call *call = new_call(w, "T.Fail", "");
    rpc_invoke(w->table, call);
    assert_int_equal(call->code, 404);
    assert_string_equal(call->err.text, "no such thing");
    assert_null(call->reply);
    rpc_call_free(call);
}

static void count_release(void *pin)
{
    ((struct world *)pin)->released++;
}

static void what_a_reply_borrows_is_released_with_the_call(void **state)
{
    struct world *w = *state;
    struct rpc_call *call = new_call(w, "T.Count", "");
    rpc_invoke(w->table, call);
    call->release = count_release;
    call->pin = w;
    assert_int_equal(w->released, 0);
    rpc_call_free(call);
    assert_int_equal(w->released, 1);
}

static void a_cancelled_call_still_ends_once(void **state)
{
    struct world *w = *state;
    struct rpc_call *call = new_call(w, "T.Wait", "");
    rpc_invoke(w->table, call);
    assert_int_equal(w->done, 0);
    rpc_cancel(call);
    assert_int_equal(w->done, 1);
    assert_true(call->cancelled);
    rpc_cancel(call);
    assert_int_equal(w->done, 1);
    rpc_call_free(call);
}

/* ---- other threads ---- */

enum { CALLS = 200, THREADS = 4 };

struct caller {
    struct world *w;
    const char *method;
    int good, on_loop;
    pthread_t thread;
};

static void stop_loop(void *arg)
{
    uv_stop(arg);
}

static void *call_many(void *arg)
{
    struct caller *t = arg;
    for (int i = 0; i < CALLS; i++) {
        struct rpc_call *call = new_call(t->w, t->method, "abc");
        t->good += rpc_invoke_sync(t->w->table, call) == 0 && rpc_meta_of(call)->index == 3;
        rpc_call_free(call);
    }
    return NULL;
}

static void *call_then_stop(void *arg)
{
    struct caller *t = arg;
    call_many(t);
    t->on_loop = t->w->on_loop;
    rpc_post(t->w->table, stop_loop, &t->w->loop);
    return NULL;
}

/* The table's own handle does not keep a loop alive, so a timer nobody waits for does. */
static void ring(uv_timer_t *t)
{
}

static void run_until_stopped(struct world *w)
{
    uv_timer_t keep;
    uv_timer_init(&w->loop, &keep);
    uv_timer_start(&keep, ring, 3600 * 1000, 0);
    uv_run(&w->loop, UV_RUN_DEFAULT);
    uv_close((uv_handle_t *)&keep, NULL);
    uv_run(&w->loop, UV_RUN_DEFAULT);
}

static void calls_of_other_threads_run_on_the_loop(void **state)
{
    struct world *w = *state;
    struct caller t = {.w = w, .method = "T.Count"};
    assert_int_equal(pthread_create(&t.thread, NULL, call_then_stop, &t), 0);
    run_until_stopped(w);
    pthread_join(t.thread, NULL);
    assert_int_equal(t.good, CALLS);
    assert_true(t.on_loop);
}

static void reads_of_any_thread_do_not_need_the_loop(void **state)
{
    struct world *w = *state;
    struct caller t = {.w = w, .method = "T.Read"};
    w->on_loop = true;
    assert_int_equal(pthread_create(&t.thread, NULL, call_many, &t), 0);
    pthread_join(t.thread, NULL);
    assert_int_equal(t.good, CALLS);
    assert_false(w->on_loop);
}

static void count_posted(void *arg)
{
    ((struct world *)arg)->posted++;
}

static void *post_many(void *arg)
{
    struct caller *t = arg;
    for (int i = 0; i < CALLS; i++)
        t->good += rpc_post(t->w->table, count_posted, t->w) == 0;
    return NULL;
}

static void everything_posted_runs_once_in_the_end(void **state)
{
    struct world *w = *state;
    struct caller t[THREADS];
    for (int i = 0; i < THREADS; i++) {
        t[i] = (struct caller){.w = w};
        assert_int_equal(pthread_create(&t[i].thread, NULL, post_many, &t[i]), 0);
    }
    for (int i = 0; i < THREADS; i++)
        pthread_join(t[i].thread, NULL);
    assert_int_equal(w->posted, 0);
    assert_int_equal(rpc_post(w->table, stop_loop, &w->loop), 0);
    run_until_stopped(w);
    assert_int_equal(w->posted, THREADS * CALLS);
}

static void take_long(void *arg)
{
    for (nsec_t start = now_mono(); now_mono() - start < 10 * NSEC_MSEC;)
        ;
    count_posted(arg);
}

static void what_takes_long_leaves_turns_to_others(void **state)
{
    struct world *w = *state;
    uv_timer_t keep;
    uv_timer_init(&w->loop, &keep);
    uv_timer_start(&keep, ring, 3600 * 1000, 0);
    for (int i = 0; i < 3; i++)
        assert_int_equal(rpc_post(w->table, take_long, w), 0);
    for (int i = 1; i <= 3; i++) {
        uv_run(&w->loop, UV_RUN_ONCE);
        assert_int_equal(w->posted, i);
    }
    uv_close((uv_handle_t *)&keep, NULL);
    uv_run(&w->loop, UV_RUN_DEFAULT);
}

static void record_position(struct rpc_call *call)
{
    rpc_meta_of(call)->index = (uint64_t)((struct world *)call->ctx)->done++;
}

static void a_backlog_of_reads_delays_only_its_own_caller(void **state)
{
    enum { BACKLOG = 100, OTHER_NAMESPACE = BACKLOG, OTHER_TOKEN, WRITE, CALLS_IN_ALL };
    struct world *w = *state;
    struct rpc_call *calls[CALLS_IN_ALL];
    for (int i = 0; i < CALLS_IN_ALL; i++) {
        calls[i] = new_call(w, i == WRITE ? "T.Count" : "T.Read", "");
        calls[i]->done = record_position;
        rpc_common_of(calls[i])->ns = i == OTHER_NAMESPACE ? "b" : "a";
        rpc_common_of(calls[i])->auth_token = i == OTHER_TOKEN ? "other" : "busy";
        rpc_invoke_later(w->table, calls[i]);
    }
    while (w->done < CALLS_IN_ALL)
        rpc_drain(w->table);
    assert_int_equal(rpc_meta_of(calls[WRITE])->index, 0);
    assert_int_equal(rpc_meta_of(calls[OTHER_TOKEN])->index, 2);
    assert_int_equal(rpc_meta_of(calls[OTHER_NAMESPACE])->index, 3);
    for (int i = 0; i < CALLS_IN_ALL; i++)
        rpc_call_free(calls[i]);
}

static void an_error_is_not_recognized_by_what_it_quotes(void **state)
{
    struct rpc_call call = {.code = 500};
    err_set(&call.err, 0, "rpc error: rpc error: No cluster leader");
    assert_true(rpc_failed_with(&call, "No cluster leader"));
    err_set(&call.err, 0, "nonexistent namespace No cluster leader");
    assert_false(rpc_failed_with(&call, "No cluster leader"));
}

static void *invoke_one(void *arg)
{
    rpc_invoke(((struct world *)((struct rpc_call *)arg)->ctx)->table, arg);
    return NULL;
}

static void calls_still_queued_fail_when_the_table_goes(void **state)
{
    struct world *w = *state;
    pthread_t thread;
    struct rpc_call *call = new_call(w, "T.Count", "");
    assert_int_equal(pthread_create(&thread, NULL, invoke_one, call), 0);
    pthread_join(thread, NULL);
    assert_int_equal(w->done, 0);
    w->table = rpc_table_free(w->table);
    assert_int_equal(w->done, 1);
    assert_int_equal(call->code, 503);
    rpc_call_free(call);
}

static void invoke_posted(void *call)
{
    invoke_one(call);
}

/* The HTTP server's way: its message makes the call, when the server behind the method is gone. */
static void a_message_that_calls_fails_too(void **state)
{
    struct world *w = *state;
    struct rpc_call *call = new_call(w, "T.Count", "");
    assert_int_equal(rpc_post(w->table, invoke_posted, call), 0);
    w->table = rpc_table_free(w->table);
    assert_int_equal(w->done, 1);
    assert_int_equal(call->code, 503);
    rpc_call_free(call);
}

static void free_table(void *arg)
{
    struct world *w = arg;
    w->table = rpc_table_free(w->table);
}

/* As the end of a server does, which comes by a message itself. */
static void the_table_may_go_from_within_a_message(void **state)
{
    struct world *w = *state;
    assert_int_equal(rpc_post(w->table, free_table, w), 0);
    assert_int_equal(rpc_post(w->table, count_posted, w), 0);
    assert_int_equal(rpc_post(w->table, stop_loop, &w->loop), 0);
    run_until_stopped(w);
    assert_null(w->table);
    assert_int_equal(w->posted, 1);
}

/* ---- streams ---- */

struct sink {
    struct rpc_stream stream;
    int bytes, ends, limit;
};

static int sink_write(struct rpc_stream *s, const void *p, size_t n)
{
    struct sink *k = s->ctx;
    k->bytes += (int)n;
    return k->limit && k->bytes >= k->limit ? -EPIPE : 1;
}

static void sink_end(struct rpc_stream *s, const struct err *err)
{
    ((struct sink *)s->ctx)->ends++;
}

static struct sink open_stream(struct world *w, const char *prefix, int limit, int *ret_code)
{
    struct sink k = {.stream = {.write = sink_write, .end = sink_end}, .limit = limit};
    struct rpc_call *call = new_call(w, "T.Three", prefix);
    k.stream.ctx = &k;
    call->stream = &k.stream;
    rpc_invoke(w->table, call);
    *ret_code = call->code;
    rpc_call_free(call);
    return k;
}

static void a_stream_writes_and_ends_once(void **state)
{
    int code;
    struct sink k = open_stream(*state, "", 0, &code);
    assert_int_equal(code, 0);
    assert_int_equal(k.bytes, 3);
    assert_int_equal(k.ends, 1);
}

static void a_stream_stops_when_its_reader_is_gone(void **state)
{
    int code;
    struct sink k = open_stream(*state, "", 2, &code);
    assert_int_equal(k.bytes, 2);
    assert_int_equal(k.ends, 0);
}

static void a_stream_that_cannot_open_fails_its_call(void **state)
{
    int code;
    struct sink k = open_stream(*state, "bad", 0, &code);
    assert_int_equal(code, 400);
    assert_int_equal(k.bytes + k.ends, 0);
}

/* "Volume.Make" is a method of servers, and another one of clients. */
static void a_client_is_called_by_the_name_that_servers_of_nomad_use(void **state)
{
    static const struct rpc_method of_server[] = {
        {.name = "Volume.Make", &args_schema, &reply_schema, 0, CAP_NONE, handle_fail}};
    static const struct rpc_method of_client[] = {{.name = "ClientVolume.Make",
                                                   &args_schema,
                                                   &reply_schema,
                                                   RPC_CLIENT,
                                                   CAP_NONE,
                                                   handle_count,
                                                   .client_name = "Volume.Make"}};
    struct world *w = *state;
    for (int is_server = 0; is_server < 2; is_server++) {
        struct rpc_table *t = rpc_table_new(&w->loop);
        rpc_register(t, of_server, 1, is_server ? w : NULL);
        rpc_register(t, of_client, 1, w);
        struct rpc_call *taken = rpc_call_taken(t, "Volume.Make"),
                        *own = rpc_call_new(t, "Volume.Make");
        assert_ptr_equal(taken->method, is_server ? of_server : of_client);
        assert_ptr_equal(own->method, of_server);
        rpc_call_free(taken);
        rpc_call_free(own);
        rpc_table_free(t);
    }
}

static void assert_passes_backlog(struct world *w, const char *method, const char *backlog)
{
    enum { URGENT = 50 };
    struct rpc_call *calls[URGENT + 1];
    for (int i = 0; i <= URGENT; i++) {
        calls[i] = new_call(w, i == URGENT ? method : backlog, "");
        calls[i]->done = record_position;
        rpc_common_of(calls[i])->auth_token = arena_printf(calls[i]->arena, "node-%d", i);
        rpc_invoke_later(w->table, calls[i]);
    }
    while (w->done <= URGENT)
        rpc_drain(w->table);
    assert_int_equal(rpc_meta_of(calls[URGENT])->index, 0);
    for (int i = 0; i <= URGENT; i++)
        rpc_call_free(calls[i]);
}

static void an_urgent_call_passes_the_writes_of_all_other_callers(void **state)
{
    assert_passes_backlog(*state, "T.Beat", "T.Count");
}

static void a_read_passes_the_polls_of_all_nodes(void **state)
{
    assert_passes_backlog(*state, "T.Read", "T.Poll");
}

#define T(f) cmocka_unit_test_setup_teardown(f, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        T(a_call_on_the_loop_is_answered_at_once),
        T(an_unknown_method_makes_no_call),
        T(a_failure_carries_status_and_text),
        T(what_a_reply_borrows_is_released_with_the_call),
        T(a_cancelled_call_still_ends_once),
        T(calls_of_other_threads_run_on_the_loop),
        T(reads_of_any_thread_do_not_need_the_loop),
        T(everything_posted_runs_once_in_the_end),
        T(what_takes_long_leaves_turns_to_others),
        T(a_backlog_of_reads_delays_only_its_own_caller),
        T(an_error_is_not_recognized_by_what_it_quotes),
        T(calls_still_queued_fail_when_the_table_goes),
        T(a_message_that_calls_fails_too),
        T(the_table_may_go_from_within_a_message),
        T(a_stream_writes_and_ends_once),
        T(a_stream_stops_when_its_reader_is_gone),
        T(a_stream_that_cannot_open_fails_its_call),
        T(a_client_is_called_by_the_name_that_servers_of_nomad_use),
        T(a_read_passes_the_polls_of_all_nodes),
        T(an_urgent_call_passes_the_writes_of_all_other_callers),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
