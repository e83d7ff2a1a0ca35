// SPDX-License-Identifier: Apache-2.0
/* A WebSocket between a client thread that speaks bytes and a streaming method on the loop. */
#include "rpc/messages_client.h"
#include "tests/unit/cmocka_all.h"

#include <arpa/inet.h>
#include <pthread.h>
#include <stdio.h>

#include "http/handshake.h"
#include "http/server.h"
#include "rpc/messages.h"

#define HUGE_SIZE ((size_t)16 << 20) /* more than the system buffers */
#define ALLOC "11111111-2222-3333-4444-555555555555"
#define PATH "/v1/client/allocation/" ALLOC "/exec"

/* Says back what it is told; "lots" as 4 MB, "huge" as one message of 16, which ends it as "bye"
 * does, and "fail" with an error. */
struct fixture {
    uv_loop_t loop;
    uv_async_t keep;
    struct rpc_table *rpc;
    struct http_server *server;
    struct rpc_stream *stream;
    struct rpc_call *held; /* task "far": answered by a timer */
    size_t left;           /* of the 4 MB */
    unsigned pauses, wants;
    bool cancelled, busy;
    char token[32], command[32];
    int clients;
};

static void send_lots(struct fixture *f)
{
    static char chunk[65536];
    memset(chunk, 'x', sizeof(chunk));
    while (f->left > 0) {
        f->left--;
        if (f->stream->write(f->stream, chunk, sizeof(chunk)) == 0) {
            f->pauses++;
            return;
        }
    }
    f->stream->end(f->stream, NULL);
}

static int on_input(struct rpc_stream *s, const void *p, size_t n)
{
    struct fixture *f = s->producer;
    struct err err;
    char text[64];
    snprintf(text, sizeof(text), "%.*s", (int)n, (const char *)p);
    if (streq(text, "lots")) {
        f->left = 64;
        send_lots(f);
    } else if (streq(text, "huge")) {
        char *huge = calloc(1, HUGE_SIZE);
        s->write(s, huge, HUGE_SIZE);
        free(huge);
        s->write(s, "last words", 10);
        s->end(s, NULL);
    } else if (streq(text, "bye") || streq(text, "fail")) {
        s->write(s, "last words", 10);
        err_set(&err, -EIO, "it failed");
        s->end(s, streq(text, "bye") ? NULL : &err);
    } else if (streq(text, "long")) {
        err_set(&err, -ENOENT, "command \"x\" not found: neither here nor in %0100d", 1);
        s->end(s, &err);
    } else {
        s->write(s, p, n);
    }
    f->wants++;
    return !f->busy;
}

static void on_resume(struct rpc_stream *s)
{
    send_lots(s->producer);
}

static void on_cancel(struct rpc_stream *s)
{
    ((struct fixture *)s->producer)->cancelled = true;
}

static void on_call_cancel(struct rpc_call *call)
{
    struct fixture *f = call->waiter;
    f->cancelled = true;
    f->held = NULL;
    rpc_fail(call, 503, "the caller has left");
}

static void open_exec(void *impl, struct rpc_call *call, struct rpc_stream *stream)
{
    struct fixture *f = impl;
    const struct alloc_exec_args *args = call->args;
    snprintf(f->token, sizeof(f->token), "%s", nonull(args->c.auth_token));
    snprintf(f->command, sizeof(f->command), "%s", args->cmd.n ? args->cmd.items[0] : "");
    if (streq(args->task, "none")) {
        rpc_fail(call, 404, "no such task");
        return;
    }
    f->stream = stream;
    stream->producer = f;
    stream->input = on_input;
    stream->resume = on_resume;
    stream->cancel = on_cancel;
    if (streq(args->task, "far")) {
        f->held = call;
        call->cancel = on_call_cancel;
        call->waiter = f;
        return;
    }
    rpc_finish(call);
}

static const struct rpc_method methods[] = {
    {"Allocations.Exec", &alloc_exec_args_schema, NULL, RPC_STREAM, .open = open_exec},
};

static void nothing(uv_async_t *h)
{
}

static int setup(void **state)
{
    static const char *const local[] = {"127.0.0.1"};
    struct fixture *f = calloc(1, sizeof(*f));
    struct err err = {{0}};
    uv_loop_init(&f->loop);
    uv_async_init(&f->loop, &f->keep, nothing);
    f->rpc = rpc_table_new(&f->loop);
    rpc_register(f->rpc, methods, ARRAY_LEN(methods), f);
    struct http_config c = {.addresses = {(const char **)local, 1}, .threads = 2};
    c.api = (struct http_api){.rpc = f->rpc, .region = "global", .routes = http_routes};
    f->server = http_server_start(&f->loop, &c, &err);
    if (!f->server)
        fail_msg("%s", err.text);
    *state = f;
    return 0;
}

static int teardown(void **state)
{
    struct fixture *f = *state;
    http_server_free(f->server);
    rpc_table_free(f->rpc);
    uv_close((uv_handle_t *)&f->keep, NULL);
    uv_run(&f->loop, UV_RUN_DEFAULT);
    assert_int_equal(uv_loop_close(&f->loop), 0);
    free(f);
    return 0;
}

/* ---- the client's thread ---- */

struct client {
    struct fixture *f;
    void (*run)(struct client *c);
    const char *task, *query, *early, *early2;
    char head[1024], text[128];
    size_t bytes; /* in messages after the first */
    int fd, close_code;
    pthread_t thread;
};

static void must(bool ok)
{
    if (!ok)
        abort();
}

static void dial(struct client *c)
{
    struct sockaddr_in sa = {.sin_family = AF_INET,
                             .sin_port = htons(http_server_port(c->f->server)),
                             .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    c->fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    must(connect(c->fd, (void *)&sa, sizeof(sa)) == 0);
}

static size_t frame(char *to, const char *text)
{
    size_t n = strlen(text);
    to[0] = (char)0x81;
    to[1] = (char)(0x80 | n); /* masked by zeros */
    memset(to + 2, 0, 4);
    memcpy(to + 6, text, n);
    return n + 6;
}

static void say(struct client *c, const char *text)
{
    char b[128];
    size_t n = frame(b, text);
    must(send(c->fd, b, n, MSG_NOSIGNAL) == (ssize_t)n);
}

static void take(struct client *c, void *p, size_t n)
{
    must(recv(c->fd, p, n, MSG_WAITALL) == (ssize_t)n);
}

/* The opcode; control frames in between are passed, a message's start is in c->text. */
static int hear(struct client *c)
{
    static _Thread_local char data[70000];
    unsigned char h[2], more[8];
    size_t n;
    do {
        take(c, h, 2);
        n = h[1];
        if (n >= 126) {
            take(c, more, n == 126 ? 2 : 8);
            n = n == 126 ? (size_t)more[0] << 8 | more[1]
                         : (size_t)more[4] << 24 | (size_t)more[5] << 16 | (size_t)more[6] << 8 |
                               more[7];
        }
        for (size_t left = n; left > 0; left -= MIN(left, sizeof(data)))
            take(c, data, MIN(left, sizeof(data)));
    } while ((h[0] & 15) > 8);
    if ((h[0] & 15) == 8) {
        c->close_code = (unsigned char)data[0] << 8 | (unsigned char)data[1];
        snprintf(c->text, sizeof(c->text), "%.*s", (int)n - 2, data + 2);
    } else {
        snprintf(c->text, sizeof(c->text), "%.*s", (int)MIN(n, 100u), data);
        c->bytes += n;
    }
    return h[0] & 15;
}

static void open_socket(struct client *c)
{
    char request[1024];
    int n = snprintf(request, sizeof(request),
                     "GET " PATH "?task=%s&command=%%5B%%22ls%%22%%5D%s HTTP/1.1\r\nHost: x\r\n"
                     "Upgrade: websocket\r\nConnection: keep-alive, Upgrade\r\n"
                     "Sec-WebSocket-Version: 13\r\n"
                     "Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n\r\n",
                     c->task ? c->task : "t", nonull(c->query));
    if (c->early)
        n += (int)frame(request + n, c->early);
    if (c->early2)
        n += (int)frame(request + n, c->early2);
    dial(c);
    must(send(c->fd, request, (size_t)n, MSG_NOSIGNAL) == n);
    for (size_t i = 0; !strstr(c->head, "\r\n\r\n"); i++)
        take(c, &c->head[i], 1);
}

static void client_finished(void *arg)
{
    ((struct fixture *)arg)->clients--;
}

static void *client_thread(void *arg)
{
    struct client *c = arg;
    c->run(c);
    rpc_post(c->f->rpc, client_finished, c->f);
    return NULL;
}

static void run(struct client *c, struct fixture *f, void (*fn)(struct client *c))
{
    c->f = f;
    c->run = fn;
    f->clients++;
    pthread_create(&c->thread, NULL, client_thread, c);
    while (f->clients > 0)
        uv_run(&f->loop, UV_RUN_ONCE);
    pthread_join(c->thread, NULL);
    if (c->fd > 0)
        close(c->fd);
}

/* ---- tests ---- */

static void the_handshake_is_checked(void **state)
{
    static const char key[] = "dGhlIHNhbXBsZSBub25jZQ==";
    static const struct {
        struct ws_headers h;
        int status;
    } rows[] = {
        {{"websocket", "keep-alive, Upgrade", "13", key, NULL, "x:4646"}, 0},
        {{"WebSocket", "upgrade", "13", key, "http://x:4646", "x:4646"}, 0},
        {{"websocket", "Upgrade", "13", key, "http://evil.example", "x:4646"}, 403},
        {{"websocket", "Upgrade", "13", key, "null", "x:4646"}, 403},
        {{NULL, NULL, NULL, NULL, NULL, "x"}, 400},
        {{"websocket", "keep-alive", "13", key, NULL, "x"}, 400},
        {{"websocket", "Upgrade", "8", key, NULL, "x"}, 400},
        {{"websocket", "Upgrade", "13", "c2hvcnQ=", NULL, "x"}, 400},
        {{"websocket", "Upgrade", "13", NULL, NULL, "x"}, 400},
    };
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        struct err err = {0};
        assert_int_equal(ws_check(&rows[i].h, &err), rows[i].status);
        assert_int_equal(*err.text != 0, rows[i].status != 0);
    }
    cleanup_buf struct buf b = {0};
    ws_accept(&b, key);
    assert_string_equal(b.p, "s3pPLMBiTxaQ9kYGzzhZRbK+xOo=");
}

static void talk(struct client *c)
{
    open_socket(c);
    say(c, "hello");
    must(hear(c) == 1 && streq(c->text, "hello"));
    say(c, "bye");
    must(hear(c) == 1 && streq(c->text, "last words"));
    must(hear(c) == 8);
}

static void messages_go_both_ways_and_the_last_comes_before_the_close(void **state)
{
    struct fixture *f = *state;
    struct client c = {0};
    run(&c, f, talk);
    assert_non_null(strstr(c.head, "HTTP/1.1 101 "));
    assert_non_null(strstr(c.head, "s3pPLMBiTxaQ9kYGzzhZRbK+xOo="));
    assert_string_equal(f->command, "ls");
    assert_int_equal(c.close_code, 1000);
    assert_false(f->cancelled);
}

static void fail_after_words(struct client *c)
{
    open_socket(c);
    say(c, "fail");
    must(hear(c) == 1 && hear(c) == 8);
}

static void expect_close(struct client *c)
{
    open_socket(c);
    must(hear(c) == 8);
}

static void errors_are_told_in_the_close_frame(void **state)
{
    struct client late = {0}, early = {.task = "none"};
    run(&late, *state, fail_after_words);
    assert_int_equal(late.close_code, 1011);
    assert_string_equal(late.text, "it failed");
    run(&early, *state, expect_close);
    assert_int_equal(early.close_code, 1008);
    assert_string_equal(early.text, "no such task");
}

static void fail_at_length(struct client *c)
{
    open_socket(c);
    say(c, "long");
    must(hear(c) == 1 && has_prefix(c->text, "{\"reason\":\"command \\\"x\\\" not found: neither"));
    must(c->bytes > 150 && hear(c) == 8);
}

/* It holds 123 bytes. */
static void an_error_too_long_for_the_close_frame_goes_before_it(void **state)
{
    struct client c = {0};
    run(&c, *state, fail_at_length);
    assert_int_equal(c.close_code, 1011);
    assert_string_equal(c.text, "command \"x\" not found");
}

static void read_lots(struct client *c)
{
    open_socket(c);
    say(c, "lots");
    while (hear(c) == 1)
        ;
}

static void the_producer_waits_for_the_reader_who_gets_all(void **state)
{
    struct fixture *f = *state;
    struct client c = {0};
    run(&c, f, read_lots);
    assert_int_equal(c.bytes, 64 * 65536);
    assert_int_equal(c.close_code, 1000);
    assert_true(f->pauses > 1);
}

static void read_huge(struct client *c)
{
    open_socket(c);
    say(c, "huge");
    while (hear(c) == 1)
        ;
}

static void the_close_frame_waits_for_what_is_queued(void **state)
{
    struct client c = {0};
    run(&c, *state, read_huge);
    assert_int_equal(c.bytes, HUGE_SIZE + strlen("last words"));
    assert_int_equal(c.close_code, 1000);
}

static void hang_up(struct client *c)
{
    open_socket(c);
    say(c, "hello");
    must(hear(c) == 1);
    close(c->fd);
    c->fd = 0;
}

static void who_hangs_up_cancels(void **state)
{
    struct fixture *f = *state;
    struct client c = {0};
    run(&c, f, hang_up);
    while (!f->cancelled)
        uv_run(&f->loop, UV_RUN_ONCE);
}

static void greet_first(struct client *c)
{
    open_socket(c);
    say(c, "hello");
    must(hear(c) == 1);
}

static void a_token_may_come_in_the_first_message(void **state)
{
    struct fixture *f = *state;
    struct client c = {.query = "&ws_handshake=true",
                       .early = "{\"version\":1,\"auth_token\":\"s3cr3t\"}"};
    struct client bad = {.query = "&ws_handshake=true", .early = "{\"version\":2}"};
    run(&c, f, greet_first);
    assert_string_equal(f->token, "s3cr3t");
    run(&bad, f, expect_close);
    assert_int_equal(bad.close_code, 1008);
}

static void answer_held(uv_timer_t *t)
{
    struct fixture *f = t->data;
    struct rpc_call *call = take_ptr(f->held);
    if (call) {
        call->cancel = NULL;
        rpc_finish(call);
    }
}

static void hear_one(struct client *c)
{
    open_socket(c);
    must(hear(c) == 1);
}

static void what_is_said_before_the_answer_is_kept(void **state)
{
    struct fixture *f = *state;
    struct client c = {.task = "far",
                       .query = "&ws_handshake=true",
                       .early = "{\"version\":1}",
                       .early2 = "hello"};
    uv_timer_t t;
    uv_timer_init(&f->loop, &t);
    t.data = f;
    uv_timer_start(&t, answer_held, 1, 1);
    run(&c, f, hear_one);
    assert_string_equal(c.text, "hello");
    uv_close((uv_handle_t *)&t, NULL);
    uv_run(&f->loop, UV_RUN_NOWAIT); /* The loop uses the handle until it has run once more. */
}

static void leave_at_once(struct client *c)
{
    open_socket(c);
    close(c->fd);
    c->fd = 0;
}

static void who_leaves_before_the_answer_cancels_the_call(void **state)
{
    struct fixture *f = *state;
    struct client c = {.task = "far"};
    run(&c, f, leave_at_once);
    while (!f->cancelled)
        uv_run(&f->loop, UV_RUN_ONCE);
}

static void burst(struct client *c)
{
    open_socket(c);
    for (int i = 0; i < 50; i++)
        say(c, "more");
    must(hear(c) == 1);
    for (int i = 1; i < 50; i++)
        must(hear(c) == 1 && streq(c->text, "more"));
}

static void let_go(uv_timer_t *t)
{
    struct fixture *f = t->data;
    if (f->stream && f->busy)
        f->stream->more(f->stream);
}

static void a_busy_producer_is_told_no_more_until_it_asks(void **state)
{
    struct fixture *f = *state;
    struct client c = {0};
    uv_timer_t t;
    uv_timer_init(&f->loop, &t);
    t.data = f;
    uv_timer_start(&t, let_go, 1, 1);
    f->busy = true;
    run(&c, f, burst);
    assert_int_equal(f->wants, 50);
    uv_close((uv_handle_t *)&t, NULL);
    uv_run(&f->loop, UV_RUN_NOWAIT); /* The loop uses the handle until it has run once more. */
}

static void stop_server(void *server)
{
    http_server_stop(server);
}

static void wait_for_stop(struct client *c)
{
    open_socket(c);
    say(c, "hello");
    must(hear(c) == 1);
    rpc_post(c->f->rpc, stop_server, c->f->server);
    must(hear(c) == 8);
}

static void a_stop_says_goodbye(void **state)
{
    struct fixture *f = *state;
    struct client c = {0};
    run(&c, f, wait_for_stop);
    assert_int_equal(c.close_code, 1001);
    assert_string_equal(c.text, "agent is shutting down");
    assert_true(f->cancelled);
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_handshake_is_checked),
        TEST(messages_go_both_ways_and_the_last_comes_before_the_close),
        TEST(an_error_too_long_for_the_close_frame_goes_before_it),
        TEST(errors_are_told_in_the_close_frame),
        TEST(the_producer_waits_for_the_reader_who_gets_all),
        TEST(the_close_frame_waits_for_what_is_queued),
        TEST(who_hangs_up_cancels),
        TEST(a_token_may_come_in_the_first_message),
        TEST(what_is_said_before_the_answer_is_kept),
        TEST(who_leaves_before_the_answer_cancels_the_call),
        TEST(a_busy_producer_is_told_no_more_until_it_asks),
        TEST(a_stop_says_goodbye),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
