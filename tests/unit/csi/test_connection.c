// SPDX-License-Identifier: Apache-2.0
#include <stdio.h>

#include "csi/connection.h"
#include "csi/grpc_response.h"
#include "net/timer.h"
#include "tests/unit/cmocka_all.h"
#include "tests/unit/csi/groups.h"
#include "tests/unit/csi/server.h"

#define BYTES(literal) str_n(literal, sizeof(literal) - 1)
#define EMPTY_MESSAGE BYTES("\0\0\0\0\0")

struct call {
    bool is_done;
    int code;
    char message[512], device[8];
    struct loop_timer *timer;
    loop_timer_cb on_deadline;
    void (*then)(void); /* The callback runs this before it reads the response. */
};

static uv_loop_t loop;
static char directory[32], path[64], other_path[256];
static struct server server;
static struct csi_connection *connection;
static struct call calls[8];
static size_t n_calls;

void __real_loop_timer_start(struct loop_timer *t, loop_timer_cb cb, uint64_t ms);
void __wrap_loop_timer_start(struct loop_timer *t, loop_timer_cb cb, uint64_t ms);

/* A deadline passes only in expire_call(), and the other timers have no delay. */
void __wrap_loop_timer_start(struct loop_timer *t, loop_timer_cb cb, uint64_t ms)
{
    if (ms > 1) {
        calls[n_calls - 1].timer = t;
        calls[n_calls - 1].on_deadline = cb;
    } else {
        __real_loop_timer_start(t, cb, 0);
    }
}

static void expire_call(size_t i)
{
    __real_loop_timer_start(calls[i].timer, calls[i].on_deadline, 0);
}

static void run_both_sides(void)
{
    uv_run(&loop, UV_RUN_NOWAIT);
    server_transfer(&server);
}

#define RUN_UNTIL(condition)                                                                       \
    for (int turn = 0; !(condition); run_both_sides())                                             \
    assert_true(turn++ < 10000)

static void on_response(void *ctx, const struct csi_response *r)
{
    struct call *call = ctx;
    assert_false(call->is_done);
    if (call->then)
        call->then();
    call->is_done = true;
    call->code = r->code;
    snprintf(call->message, sizeof(call->message), "%s", nonull(r->message));
    snprintf(call->device, sizeof(call->device), "%s", nonull(smap_get(&r->publish_context, "d")));
}

static void start_request(struct csi_request request, nsec_t timeout)
{
    struct call *call = &calls[n_calls++];
    assert_int_equal(csi_connection_call(connection, &request, timeout, on_response, call), 0);
    assert_false(call->is_done);
}

static void start_call(void)
{
    start_request((struct csi_request){CSI_CONTROLLER_PUBLISH, .volume_id = "v"}, NSEC_HOUR);
}

static void start_calls(int n)
{
    while (n--)
        start_call();
}

static struct server_request *await_request(size_t i)
{
    RUN_UNTIL(server.requests[i].is_complete);
    return &server.requests[i];
}

static void await_result(size_t i, enum grpc_code code, const char *part)
{
    RUN_UNTIL(calls[i].is_done);
    if (!strstr(calls[i].message, part))
        fail_msg("\"%s\" lacks \"%s\"", calls[i].message, part);
    assert_int_equal(calls[i].code, code);
}

static void complete_call(size_t call, size_t request)
{
    server_respond(await_request(request), EMPTY_MESSAGE, "0");
    await_result(call, GRPC_OK, "");
}

static void free_connection(void)
{
    connection = csi_connection_free(connection);
}

static int set_up(void **state)
{
    strcpy(directory, "/tmp/test-csi-XXXXXX");
    assert_non_null(mkdtemp(directory));
    snprintf(path, sizeof(path), "%s/csi.sock", directory);
    snprintf(other_path, sizeof(other_path), "%s/%0200d", directory, 0);
    memset(calls, 0, sizeof(calls));
    n_calls = 0;
    assert_int_equal(uv_loop_init(&loop), 0);
    server_listen(&server, path, 8);
    connection = csi_connection_new(&loop, path);
    return 0;
}

static int tear_down(void **state)
{
    free_connection();
    server_stop(&server);
    uv_run(&loop, UV_RUN_NOWAIT);
    unlink(path);
    unlink(other_path);
    return rmdir(directory) || uv_loop_close(&loop);
}

static void a_call_has_the_headers_and_the_prefix_of_grpc(void **state)
{
    start_call();
    struct server_request *q = await_request(0);
    assert_string_equal(q->headers.p, ":method: POST\n:scheme: http\n"
                                      ":path: /csi.v1.Controller/ControllerPublishVolume\n"
                                      ":authority: localhost\ngrpc-timeout: 3600000m\n"
                                      "te: trailers\ncontent-type: application/grpc\n");
    assert_true(str_eq(buf_str(&q->body), BYTES("\0\0\0\0\3\n\1v")));
    server_respond(q, BYTES("\0\0\0\0\x08\n\6\n\1d\x12\1x"), "0");
    await_result(0, GRPC_OK, "");
    assert_string_equal(calls[0].device, "x");

    start_request((struct csi_request){CSI_PROBE}, INT64_MAX);
    assert_non_null(strstr(await_request(1)->headers.p, "grpc-timeout: 99999999S\n"));
}

static void concurrent_calls_share_a_connection(void **state)
{
    start_calls(3);
    for (size_t i = 3; i-- > 0;)
        complete_call(i, i);
    assert_int_equal(server.n_connections, 1);
}

static void calls_wait_for_the_stream_limit(void **state)
{
    server.max_streams = 1;
    start_calls(4);
    expire_call(2);
    await_result(2, GRPC_DEADLINE_EXCEEDED, "");
    complete_call(0, 0);
    complete_call(1, 1);
    complete_call(3, 2);
    assert_int_equal(server.n_connections, 1);
}

static void an_error_is_decoded_and_redacted(void **state)
{
    struct skv secret = {"key", "50%off"};
    start_request((struct csi_request){CSI_NODE_STAGE, .secrets = {&secret, 1}}, NSEC_HOUR);
    server_respond_with_error(await_request(0), "5", "%C3%a9%0A%00%FF 50%25off %zz %4 ");
    await_result(0, GRPC_NOT_FOUND, "é  \uFFFD [REDACTED] %zz %4 ");
    start_call();
    server_respond_with_error(await_request(1), "17", "");
    await_result(1, GRPC_UNKNOWN, "no reason");
}

static void a_malformed_response_is_an_internal_error(void **state)
{
    const struct {
        struct str body;
        const char *status, *text;
    } cases[] = {
        {EMPTY_MESSAGE, NULL, "no gRPC status"},
        {BYTES(""), "0", "not one complete message"},
        {BYTES("\0\0\0\0\1"), "0", "not one complete message"},
        {BYTES("\0\0\0\0\0\0\0\0\0\0"), "0", "not one complete message"},
        {BYTES("\1\0\0\0\0"), "0", "compressed"},
        {BYTES("\0\0\0\0\1\n"), "0", "not a valid CSI message"},
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        start_call();
        server_respond(await_request(i), cases[i].body, cases[i].status);
        await_result(i, GRPC_INTERNAL, cases[i].text);
    }
}

static void a_response_may_have_four_mebibytes(void **state)
{
    /* This begins a message of 4 MiB that has one unknown field. */
    static const uint8_t start[] = {0, 0, 0x40, 0, 0, 0x7a, 0xfb, 0xff, 0xff, 1};
    const size_t n = GRPC_PREFIX_BYTES + GRPC_RESPONSE_MAX;
    cleanup_free char *body = calloc(1, n + 1);
    memcpy(body, start, sizeof(start));
    start_calls(2);
    server_respond(await_request(0), str_n(body, n + 1), "0");
    await_result(0, GRPC_INTERNAL, "larger than 4 MiB");
    server_respond(await_request(1), str_n(body, n), "0");
    await_result(1, GRPC_OK, "");
}

static void a_long_request_is_sent_unless_it_is_refused_early(void **state)
{
    static char id[1 << 20];
    memset(id, 'x', sizeof(id) - 1);
    server.max_streams = 1;
    for (int i = 0; i < 2; i++)
        start_request((struct csi_request){CSI_DELETE_VOLUME, .volume_id = id}, NSEC_HOUR);
    RUN_UNTIL(server.n_requests);
    server_respond_with_error(&server.requests[0], "8", "too long");
    await_result(0, GRPC_RESOURCE_EXHAUSTED, "too long");
    complete_call(1, 1);
    assert_true(server.requests[0].is_cancelled);
    assert_true(has_suffix(server.requests[1].body.p + GRPC_PREFIX_BYTES, id));
}

static void a_reset_fails_only_its_call(void **state)
{
    start_calls(2);
    const struct server_request *q = await_request(1);
    nghttp2_submit_rst_stream(q->connection->http2, 0, q->stream_id, NGHTTP2_INTERNAL_ERROR);
    await_result(1, GRPC_UNAVAILABLE, "INTERNAL_ERROR");
    complete_call(0, 0);
}

static void accepted_and_waiting_calls_survive_goaway(void **state)
{
    server.max_streams = 2;
    start_calls(3);
    const struct server_connection *old = await_request(1)->connection;
    nghttp2_submit_goaway(old->http2, 0, server.requests[0].stream_id, NGHTTP2_NO_ERROR, NULL, 0);
    await_result(1, GRPC_UNAVAILABLE, "busy or stopping");
    complete_call(2, 2);
    complete_call(0, 0);
    RUN_UNTIL(!old->http2);
}

static void a_timeout_resets_the_stream_and_replaces_the_connection(void **state)
{
    start_calls(2);
    const struct server_request *q = await_request(1);
    expire_call(1);
    await_result(1, GRPC_DEADLINE_EXCEEDED, "within 1h0m0s");
    RUN_UNTIL(q->is_cancelled);
    start_call();
    complete_call(2, 2);
    complete_call(0, 0);
    RUN_UNTIL(!q->connection->http2);
}

static void a_plugin_that_dies_fails_only_unanswered_calls(void **state)
{
    start_calls(2);
    server_respond(await_request(1), EMPTY_MESSAGE, "0");
    server_transfer(&server);
    server_disconnect(&server.connections[0]);
    calls[0].then = start_call;
    await_result(0, GRPC_UNAVAILABLE, "closed the connection");
    await_result(1, GRPC_OK, "");
    complete_call(2, 2);
}

static void a_failed_write_raises_no_signal(void **state)
{
    signal(SIGPIPE, SIG_DFL);
    start_call();
    cleanup_fd int fd = accept(server.listener, NULL, NULL);
    assert_int_equal(shutdown(fd, SHUT_RD), 0);
    await_result(0, GRPC_UNAVAILABLE, "closed the connection");
}

static void another_protocol_is_reported(void **state)
{
    start_call();
    cleanup_fd int fd = accept(server.listener, NULL, NULL);
    run_both_sides();
    dprintf(fd, "HTTP/1.1 400 Bad Request\r\n\r\n");
    await_result(0, GRPC_UNAVAILABLE, "not valid HTTP/2");
}

static void a_stale_or_missing_socket_fails_until_the_plugin_listens(void **state)
{
    server_stop(&server);
    start_call();
    await_result(0, GRPC_UNAVAILABLE, "not listening");
    unlink(path);
    start_call();
    await_result(1, GRPC_UNAVAILABLE, "has not created its socket");
    server_listen(&server, path, 8);
    start_call();
    complete_call(2, 0);
}

static void a_full_backlog_does_not_block(void **state)
{
    assert_int_equal(listen(server.listener, 0), 0);
    start_call();
    free_connection();
    connection = csi_connection_new(&loop, path);
    start_call();
    await_result(1, GRPC_UNAVAILABLE, "not accepting connections");
}

static void the_path_may_be_long_but_not_a_link(void **state)
{
    assert_int_equal(rename(path, other_path), 0);
    assert_int_equal(symlink(other_path, path), 0);
    start_call();
    await_result(0, GRPC_UNAVAILABLE, "symbolic link");
    free_connection();
    connection = csi_connection_new(&loop, other_path);
    start_call();
    complete_call(1, 0);
}

static void a_callback_may_abandon_finished_running_and_waiting_calls(void **state)
{
    server.max_streams = 2;
    start_calls(5);
    await_request(1);
    calls[0].then = free_connection;
    server_respond_with_error(&server.requests[0], "10", "first");
    server_respond_with_error(&server.requests[1], "10", "second");
    await_result(0, GRPC_ABORTED, "first");
    RUN_UNTIL(!uv_loop_alive(&loop));
    for (size_t i = 1; i < n_calls; i++)
        assert_false(calls[i].is_done);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int run_connection_tests(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_call_has_the_headers_and_the_prefix_of_grpc),
        TEST(concurrent_calls_share_a_connection),
        TEST(calls_wait_for_the_stream_limit),
        TEST(an_error_is_decoded_and_redacted),
        TEST(a_malformed_response_is_an_internal_error),
        TEST(a_response_may_have_four_mebibytes),
        TEST(a_long_request_is_sent_unless_it_is_refused_early),
        TEST(a_reset_fails_only_its_call),
        TEST(accepted_and_waiting_calls_survive_goaway),
        TEST(a_timeout_resets_the_stream_and_replaces_the_connection),
        TEST(a_plugin_that_dies_fails_only_unanswered_calls),
        TEST(a_failed_write_raises_no_signal),
        TEST(another_protocol_is_reported),
        TEST(a_stale_or_missing_socket_fails_until_the_plugin_listens),
        TEST(a_full_backlog_does_not_block),
        TEST(the_path_may_be_long_but_not_a_link),
        TEST(a_callback_may_abandon_finished_running_and_waiting_calls),
    };
    return cmocka_run_group_tests_name("connection", tests, NULL, NULL);
}
