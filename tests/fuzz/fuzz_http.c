// SPDX-License-Identifier: Apache-2.0
/* Any requests to the whole HTTP API of a server in memory, one after the other: "METHOD target",
 * the body after the first newline, requests separated by a zero byte. */
#include "http/router.h"
#include "jobspec/jobspec.h"
#include "rpc/messages.h"
#include "server/server.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

#define PATIENCE (20 * NSEC_MSEC)

/* ---- who asks ---- */

static int take(struct rpc_stream *s, const void *p, size_t n)
{
    return 1;
}

static void more(struct rpc_stream *s)
{
}

static void end(struct rpc_stream *s, const struct err *err)
{
    *(bool *)s->ctx = true;
}

static void on_done(struct rpc_call *call)
{
    *(bool *)call->ctx = true;
}

static void wake(uv_timer_t *t)
{
}

static void run_until(uv_loop_t *loop, const bool *done, nsec_t patience)
{
    uv_timer_t t;
    nsec_t deadline = now_mono() + patience;
    uv_timer_init(loop, &t);
    uv_timer_start(&t, wake, 1, 1);
    while (!*done && now_mono() < deadline)
        uv_run(loop, UV_RUN_ONCE);
    uv_close((uv_handle_t *)&t, NULL);
    uv_run(loop, UV_RUN_NOWAIT);
}

static void finish(uv_loop_t *loop, struct rpc_table *rpc, struct rpc_call *call)
{
    bool done = false, ended = false;
    struct rpc_stream stream = {.write = take, .more = more, .end = end, .ctx = &ended};
    call->done = on_done;
    call->ctx = &done;
    call->stream = call->method->flags & RPC_STREAM ? &stream : NULL;
    rpc_invoke(rpc, call);
    run_until(loop, &done, PATIENCE);
    if (!done)
        rpc_cancel(call);
    run_until(loop, &done, NSEC_HOUR);
    if (!call->stream || call->code)
        return;
    run_until(loop, &ended, PATIENCE);
    if (!ended)
        stream.cancel(&stream);
}

/* What says that it is JSON can be read again. */
static void check(struct http_request *req, const struct http_response *resp)
{
    struct val v;
    struct err err;
    if (resp->content_type && streq(resp->content_type, "application/json") &&
        val_from_json(req->arena, buf_str(&resp->body), &v, &err) < 0)
        abort();
}

static void request(uv_loop_t *loop, struct rpc_table *rpc, struct str text)
{
    static const struct {
        const char *name;
        unsigned method;
    } methods[] = {{"GET ", HTTP_GET}, {"PUT ", HTTP_WRITE}, {"DELETE ", HTTP_DELETE}};
    const struct http_api api = {.rpc = rpc, .region = "global", .routes = http_routes};
    struct http_response resp = {0};
    struct http_request req = {.api = &api, .arena = arena_new(0)};
    const struct http_route *route;
    struct rpc_call *call = NULL;
    const char *line_end = memchr(text.p, '\n', text.n);
    struct str line = {text.p, line_end ? (size_t)(line_end - text.p) : text.n};
    if (line_end) {
        req.body.n = text.n - line.n - 1;
        req.body.p = arena_strndup(req.arena, line_end + 1, req.body.n);
    }
    for (size_t i = 0; i < ARRAY_LEN(methods); i++)
        if (str_has_prefix(line, methods[i].name)) {
            size_t n = strlen(methods[i].name);
            req.method = methods[i].method;
            line = str_n(line.p + n, line.n - n);
            break;
        }
    if (uri_parse(req.arena, line, &req.uri) == 0 && (route = http_route(&req, &resp))) {
        if (route->local)
            route->local(&req, &resp);
        else
            call = http_prepare(route, &req, &resp);
        if (call) {
            finish(loop, rpc, call);
            if (!call->stream)
                http_answer(route, &req, call, &resp);
        }
        check(&req, &resp);
    }
    rpc_call_free(call);
    buf_free(&resp.body);
    arena_free(req.arena);
}

static void on_closed(void *ctx)
{
    *(bool *)ctx = true;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    uv_loop_t loop;
    struct err err;
    struct server *server;
    bool closed = false;
    static const struct server_settings settings = {.min_heartbeat_ttl = NSEC_HOUR};
    static const struct server_options o = {.region = "global",
                                            .datacenter = "dc1",
                                            .name = "fuzz",
                                            .rpc_addr = "127.0.0.1:4647",
                                            .settings = &settings,
                                            .version = "0"};
    uv_loop_init(&loop);
    struct rpc_table *rpc = rpc_table_new(&loop);
    if (server_new(&loop, rpc, &o, &server, &err) < 0)
        abort();
    while (!server_is_leader(server))
        uv_run(&loop, UV_RUN_ONCE);
    for (size_t at = 0; at < size;) {
        const uint8_t *zero = memchr(data + at, 0, size - at);
        size_t n = zero ? (size_t)(zero - data) - at : size - at;
        request(&loop, rpc, str_n((const char *)data + at, n));
        at += n + 1;
    }
    server_close(server, on_closed, &closed);
    run_until(&loop, &closed, NSEC_HOUR);
    rpc_table_free(rpc);
    uv_run(&loop, UV_RUN_DEFAULT);
    if (uv_loop_close(&loop) < 0)
        abort();
    return 0;
}
