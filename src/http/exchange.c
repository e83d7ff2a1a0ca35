// SPDX-License-Identifier: Apache-2.0
#include <poll.h>
#include <stdatomic.h>
#include <stdio.h>
#include <unistd.h>

#include "base/digits.h"
#include "base/log.h"
#include "base/zalloc.h"
#include "http/caller.h"
#include "http/cross_site.h"
#include "http/exchange.h"
#include "rpc/peer_check.h"

struct http_server *server_unref(struct http_server *s)
{
    if (__atomic_sub_fetch(&s->refs, 1, __ATOMIC_ACQ_REL) == 0) {
        response_cache_clear(&s->answers);
        arena_free(s->headers_arena);
        pthread_cond_destroy(&s->ended);
        pthread_mutex_destroy(&s->lock);
        free(s);
    }
    return NULL;
}

struct http_exchange *exchange_new(struct http_server *s, struct MHD_Connection *conn,
                                   const char *raw_uri)
{
    struct http_exchange *x = zalloc(sizeof(*x));
    if (!x || !(x->req.arena = arena_new(0)) ||
        !(x->raw_uri = arena_strdup(x->req.arena, raw_uri))) {
        if (x)
            arena_free(x->req.arena);
        free(x);
        return NULL;
    }
    x->server = s;
    x->conn = conn;
    x->refs = 1;
    x->started = now_mono();
    x->watched_fd = x->linger_fd = -1;
    x->upload = HTTP_UPLOAD_NONE;
    x->req.api = &s->api;
    list_init(&x->link);
    __atomic_add_fetch(&s->refs, 1, __ATOMIC_RELAXED);
    return x;
}

struct http_exchange *exchange_ref(struct http_exchange *x)
{
    __atomic_add_fetch(&x->refs, 1, __ATOMIC_RELAXED);
    return x;
}

/* Each task has its own connections, so their number does not limit the memory of these bodies. */
enum { TASK_BODIES_MIB = 256, SMALL_BODY = 128 << 10 };

static void drop_body(struct http_exchange *x)
{
    if (x->charged)
        __atomic_sub_fetch(&x->server->task_bodies, x->charged, __ATOMIC_RELAXED);
    x->charged = 0;
    buf_free(&x->body);
}

void exchange_add_body(struct http_exchange *x, const char *data, size_t n)
{
    if (x->is_task && x->received > SMALL_BODY) {
        x->charged += n;
        x->crowded |= __atomic_add_fetch(&x->server->task_bodies, n, __ATOMIC_RELAXED) >
                      TASK_BODIES_MIB << 20;
    }
    if (x->crowded)
        drop_body(x);
    else
        buf_add(&x->body, data, n);
}

void exchange_unref(struct http_exchange *x)
{
    if (__atomic_sub_fetch(&x->refs, 1, __ATOMIC_ACQ_REL) > 0)
        return;
    rpc_call_free(x->call);
    rpc_call_free(x->screen);
    if (x->linger_fd >= 0)
        close(x->linger_fd);
    drop_body(x);
    upload_free(&x->upload);
    buf_free(&x->data);
    cached_response_unref(x->known);
    cached_response_unref(x->kept);
    rows_free(&x->rows);
    buf_free(&x->resp.body);
    arena_free(x->req.arena);
    server_unref(x->server);
    free(x);
}

bool exchange_suspend(struct http_exchange *x)
{
    if (x->server->stopping)
        return false;
    MHD_suspend_connection(x->conn);
    x->suspended = true;
    list_add_tail(&x->server->waiting, &x->link);
    return true;
}

void exchange_resume(struct http_exchange *x)
{
    if (!x->suspended)
        return;
    x->suspended = false;
    list_del(&x->link);
    MHD_resume_connection(x->conn);
}

void exchange_post(struct http_exchange *x, void (*fn)(void *x))
{
    /* Without memory for the message the deadline or the client's end still frees the rest. */
    if (rpc_post(x->server->api.rpc, fn, exchange_ref(x)) < 0)
        exchange_unref(x);
}

static void resume_woken(uv_idle_t *idle)
{
    struct http_server *s = idle->data;
    uv_idle_stop(idle);
    pthread_mutex_lock(&s->lock);
    list_for_each_safe (it, &s->woken)
        exchange_resume(list_item(it, struct http_exchange, link));
    pthread_mutex_unlock(&s->lock);
}

/* With the lock held, on the loop. One change may end thousands of waits. The library's threads
 * would be woken for each, and look through all suspended connections each time. */
static void resume_with_others(struct http_exchange *x)
{
    if (!x->suspended)
        return;
    list_del(&x->link);
    list_add_tail(&x->server->woken, &x->link);
    uv_idle_start(x->server->next_turn, resume_woken);
}

static void on_done(struct rpc_call *call)
{
    struct http_exchange *x = call->ctx;
    bool streams = x->is_stream && call->code == 0;
    pthread_mutex_lock(&x->server->lock);
    x->finished = true;
    bool gone = x->gone;
    if (rpc_common_of(call)->min_query_index && rpc_on_loop(x->server->api.rpc))
        resume_with_others(x);
    else
        exchange_resume(x);
    pthread_mutex_unlock(&x->server->lock);
    if (streams) { /* its end or cancel gives the reference back */
        if (gone)
            exchange_post(x, exchange_gone_posted);
        return;
    }
    exchange_unref(x);
}

static void invoke_posted(void *arg)
{
    struct http_exchange *x = arg;
    rpc_invoke(x->server->api.rpc, x->call);
    exchange_unref(x);
}

#define GRACE (60 * NSEC_SEC)

/* What the method itself may take, and a minute. */
static nsec_t deadline_of(const struct http_exchange *x)
{
    const struct rpc_common *c = rpc_common_of(x->call);
    bool waits = c->min_query_index || x->route->flags & (ROUTE_UPLOAD | ROUTE_SLOW);
    nsec_t wait = c->max_query_time ? c->max_query_time : 300 * NSEC_SEC;
    return now_mono() + GRACE + (waits ? wait + wait / 16 : 0);
}

void exchange_add_headers(struct http_exchange *x, struct MHD_Response *m)
{
    if (x->req.warning)
        MHD_add_response_header(m, "X-Nomad-Warning", x->req.warning);
    pthread_mutex_lock(&x->server->lock);
    for (size_t i = 0; i < x->server->headers.n; i++)
        MHD_add_response_header(m, x->server->headers.items[i].key,
                                x->server->headers.items[i].value);
    pthread_mutex_unlock(&x->server->lock);
}

/* The text of a refusal. An object that stands in the way may be a variable. */
static const char *error_in(const struct http_response *r)
{
    return r->status >= 400 && has_prefix(nonull(r->content_type), "text/plain") ? r->body.p : NULL;
}

/* Takes the body. A kept one is borrowed: the exchange outlasts its sending. */
static struct MHD_Response *body_of(struct http_exchange *x)
{
    cleanup_buf struct buf fresh = {0};
    struct buf *plain = x->kept ? &x->kept->plain : &x->resp.body,
               *packed = x->kept ? &x->kept->compressed : &fresh;
    if (!x->kept)
        coding_compress(x->coding, buf_str(plain), packed);
    struct buf *sent = packed->n ? packed : plain;
    struct MHD_Response *m = MHD_create_response_from_buffer_with_free_callback(
        sent->failed ? 0 : sent->n, sent->p, x->kept ? NULL : free);
    if (!m)
        return NULL;
    if (sent == packed)
        MHD_add_response_header(m, "Content-Encoding", coding_name(x->coding));
    if (!x->kept)
        *sent = (struct buf){0};
    buf_free(&x->resp.body);
    return m;
}

static struct MHD_Response *response_of(struct http_exchange *x)
{
    const struct http_response *r = &x->resp;
    char z[32];
    struct MHD_Response *m = body_of(x);
    if (!m)
        return NULL;
    if (r->content_type)
        MHD_add_response_header(m, "Content-Type", r->content_type);
    MHD_add_response_header(m, "Vary", "Accept-Encoding");
    exchange_add_headers(x, m);
    for (const struct skv *h = r->headers; h && h->key; h++)
        MHD_add_response_header(m, h->key, h->value);
    if (r->has_index) {
        *put_decimal(z, r->index) = '\0';
        MHD_add_response_header(m, "X-Nomad-Index", z);
    }
    if (!isempty(r->next_token))
        MHD_add_response_header(m, "X-Nomad-NextToken", r->next_token);
    if (r->has_meta) {
        *put_decimal(z, (uint64_t)MAX(r->last_contact / NSEC_MSEC, 0)) = '\0';
        MHD_add_response_header(m, "X-Nomad-LastContact", z);
        MHD_add_response_header(m, "X-Nomad-KnownLeader", r->known_leader ? "true" : "false");
    }
    return m;
}

/* On the leader, all who get a kept answer get the same headers, too. */
static enum MHD_Result respond(struct http_exchange *x)
{
    const struct http_response *r = &x->resp;
    bool is_usual = x->kept && x->kept->index == r->index && r->known_leader && !r->last_contact;
    struct MHD_Response *shared = is_usual ? x->kept->response : NULL;
    exchange_note_end(x, r->status, error_in(r));
    struct MHD_Response *m = shared ?: response_of(x);
    if (!m)
        return MHD_NO;
    enum MHD_Result ok = MHD_queue_response(x->conn, (unsigned)r->status, m);
    if (!shared && !(is_usual && atomic_compare_exchange_strong(&x->kept->response, &shared, m)))
        MHD_destroy_response(m);
    log_debug("http", "request complete: path=%s status=%d duration_us=%lld", x->raw_uri, r->status,
              (long long)((now_mono() - x->started) / NSEC_USEC));
    return ok;
}

enum MHD_Result exchange_refuse(struct http_exchange *x, int status, const char *text)
{
    http_error(&x->resp, status, "%s", text);
    return respond(x);
}

static enum MHD_Result answer(struct http_exchange *x)
{
    if (x->is_stream && x->call->code == 0) {
        exchange_note_end(x, 200, NULL);
        return x->route->flags & ROUTE_DIGEST ? digest_answer(x) : stream_answer(x);
    }
    share_answer(x);
    return respond(x);
}

/* The exchange whose method this thread is running. Only that thread may use its connection. */
static _Thread_local struct http_exchange *invoking;

/* Some callers close their side after the request and still read, so short work is completed. */
static bool caller_left(struct rpc_call *call)
{
    if (invoking != call->ctx || now_mono() - invoking->started < 100 * NSEC_MSEC)
        return false;
    struct pollfd connection = {.fd = http_fd_of(invoking->conn), .events = POLLRDHUP};
    return poll(&connection, 1, 0) > 0;
}

/* A method that runs on this thread and mostly has its answer before it returns. */
static enum MHD_Result invoke_here(struct http_exchange *x)
{
    exchange_ref(x); /* the call's; on_done gives it back */
    x->call->caller_left = caller_left;
    invoking = x;
    rpc_invoke(x->server->api.rpc, x->call);
    invoking = NULL;
    pthread_mutex_lock(&x->server->lock);
    bool finished = x->finished;
    bool waits = !finished && exchange_suspend(x);
    pthread_mutex_unlock(&x->server->lock);
    if (finished)
        return answer(x);
    if (!waits)
        return exchange_refuse(x, 503, "agent is shutting down");
    exchange_watch(x);
    return MHD_YES;
}

/* A method of the loop: suspend first, then tell the loop to run it. */
static enum MHD_Result invoke_there(struct http_exchange *x)
{
    pthread_mutex_lock(&x->server->lock);
    bool waits = exchange_suspend(x);
    pthread_mutex_unlock(&x->server->lock);
    if (!waits)
        return exchange_refuse(x, 503, "agent is shutting down");
    exchange_ref(x);
    /* A call that lasts has to begin before the message that its caller has gone. */
    if (x->call->method->flags & (RPC_STREAM | RPC_BLOCKING))
        exchange_post(x, invoke_posted);
    else if (rpc_post_for(x->server->api.rpc, x->call, invoke_posted, exchange_ref(x)) < 0)
        exchange_unref(x);
    exchange_watch(x);
    return MHD_YES;
}

static struct net_owner *find_owner(const struct rpc_origin *v, const struct cgroup_tree *cgroups)
{
    const union MHD_ConnectionInfo *info =
        MHD_get_connection_info(v->ctx, MHD_CONNECTION_INFO_SOCKET_CONTEXT);
    return http_caller_owner(info ? info->socket_context : NULL, cgroups);
}

static const char *header(const struct http_exchange *x, const char *name)
{
    return MHD_lookup_connection_value(x->conn, MHD_HEADER_KIND, name);
}

/* Returns the origin that http_api_response_headers allows, or NULL. */
static const char *allowed_origin(const struct http_exchange *x)
{
    const char *allowed = NULL;
    pthread_mutex_lock(&x->server->lock);
    for (size_t i = 0; i < x->server->headers.n; i++)
        if (strcasecmp(x->server->headers.items[i].key, "Access-Control-Allow-Origin") == 0)
            allowed = arena_strdup(x->req.arena, x->server->headers.items[i].value);
    pthread_mutex_unlock(&x->server->lock);
    return allowed;
}

static bool is_forged(const struct http_exchange *x)
{
    if (x->route->methods == HTTP_GET || !rpc_is_privileged(x->call->method))
        return false;
    const struct request_source r = {
        header(x, "Origin"),          header(x, "Host"),
        header(x, "Sec-Fetch-Site"),  header(x, "User-Agent"),
        header(x, "Accept-Language"), header(x, "X-Nomad-Token") || header(x, "X-Requested-With")};
    return may_be_forged(&r, allowed_origin(x));
}

/* A browser asks before it sends a token to another origin. Returns whether this was the request,
 * and the configuration allows an origin. */
static bool answer_preflight(struct http_exchange *x)
{
    static const struct skv headers[] = {
        {"Access-Control-Allow-Methods", "GET, PUT, POST, DELETE"},
        {"Access-Control-Allow-Headers",
         "Authorization, Content-Type, X-Nomad-Token, X-Requested-With"},
        {0},
    };
    if (x->req.method != HTTP_OPTIONS || !allowed_origin(x))
        return false;
    x->resp.status = 204;
    x->resp.headers = headers;
    return true;
}

/* An address that ends in a slash gives "//v1/jobs". The target is always a path of the API, so it
 * cannot name another host. Returns whether the request was redirected. */
static bool redirect_extra_slashes(struct http_exchange *x)
{
    const size_t n = strspn(x->raw_uri, "/");
    if (n < 2 || !has_prefix(x->raw_uri + n, "v1/"))
        return false;
    const struct skv location[] = {{"Location", x->raw_uri + n - 1}, {0}};
    x->resp.headers = arena_memdup(x->req.arena, location, sizeof(location));
    x->resp.status = x->resp.headers ? 307 : 503;
    return true;
}

static struct rpc_origin visitor_of(const struct http_exchange *x, char address[64])
{
    *address = '\0';
    if (x->server->names_callers)
        http_caller_address(x->conn, address);
    return (struct rpc_origin){.address = address, .owner = find_owner, .ctx = x->conn};
}

bool exchange_enter(struct http_exchange *x, struct rpc_call *call)
{
    char address[64];
    const struct rpc_origin v = visitor_of(x, address);
    return rpc_check_peer(x->server->api.rpc, call, &v);
}

static bool note_begin(struct http_exchange *x)
{
    char address[64];
    const struct rpc_origin v =
        x->server->auditor ? visitor_of(x, address) : (struct rpc_origin){0};
    if (exchange_note_begin(x, &v))
        return true;
    http_error(&x->resp, 500, "the audit log cannot be written, so nothing was done");
    return false;
}

enum MHD_Result exchange_refuse_call(struct http_exchange *x, struct rpc_call *call)
{
    pthread_mutex_lock(&x->server->lock);
    x->call = call;
    x->finished = true;
    pthread_mutex_unlock(&x->server->lock);
    if (note_begin(x))
        http_answer(x->route, &x->req, call, &x->resp);
    return respond(x);
}

/* The call, if the request may become one. */
static bool let_in(struct http_exchange *x)
{
    if (!x->route->local)
        x->call = http_prepare(x->route, &x->req, &x->resp);
    if (!note_begin(x)) {
        x->call = rpc_call_free(x->call);
        return false;
    }
    if (x->call && is_forged(x)) {
        x->call = rpc_call_free(x->call);
        http_error(&x->resp, 403,
                   "Permission denied: a page of another site may have sent this. Add the header "
                   "X-Requested-With");
    }
    if (!x->call || exchange_enter(x, x->call))
        return x->call || x->route->local;
    http_answer(x->route, &x->req, x->call, &x->resp);
    x->call = rpc_call_free(x->call);
    return false;
}

static enum MHD_Result dispatch(struct http_exchange *x)
{
    struct http_request *req = &x->req;
    char size[24];
    if (x->too_large)
        return exchange_refuse(x, 413,
                               arena_printf(req->arena, "request body is larger than %s",
                                            size_text(x->max_body, size)));
    if (x->crowded)
        return exchange_refuse(x, 429,
                               arena_printf(req->arena,
                                            "the open requests of this node's tasks are too large "
                                            "(the limit is %d MiB): try again later",
                                            TASK_BODIES_MIB));
    if (x->body.failed)
        return exchange_refuse(x, 503, "out of memory");
    if (x->is_task && isempty(req->token))
        return exchange_refuse(x, 401, "Unauthorized: tasks have to show a token");
    req->body = buf_str(&x->body);
    if (x->upload.fd >= 0 && x->upload_error == 0)
        x->upload_error = upload_map(&x->upload, &req->body);
    if (x->upload_error < 0)
        return exchange_refuse(x, 500,
                               arena_printf(req->arena, "cannot keep the request's body in %s: %s",
                                            x->server->upload_dir, strerror(-x->upload_error)));
    if (!x->route && uri_parse(req->arena, str_of(x->raw_uri), &req->uri) < 0)
        return exchange_refuse(x, 400, "Invalid path");
    if (!x->route && (redirect_extra_slashes(x) || answer_preflight(x)))
        return respond(x);
    if (!x->route && !(x->route = http_route(req, &x->resp)))
        return respond(x);
    if (!let_in(x))
        return respond(x);
    if (x->route->local) {
        x->route->local(req, &x->resp);
        return respond(x);
    }
    if (x->route->flags & ROUTE_WEBSOCKET)
        return websocket_answer(x);
    x->call->done = on_done;
    x->call->ctx = x;
    share_prepare(x);
    x->deadline = deadline_of(x);
    if (x->call->method->flags & RPC_STREAM) {
        stream_prepare(x);
        return invoke_there(x);
    }
    return x->call->method->flags & RPC_ANY_THREAD ? invoke_here(x) : invoke_there(x);
}

enum MHD_Result exchange_run(struct http_exchange *x)
{
    if (!x->call)
        return dispatch(x);
    pthread_mutex_lock(&x->server->lock);
    bool finished = x->finished, gone = x->gone, late = x->late;
    pthread_mutex_unlock(&x->server->lock);
    if (gone)
        return MHD_NO;
    if (finished)
        return answer(x);
    return late ? exchange_refuse(x, 504, "the request took too long")
                : exchange_refuse(x, 503, "agent is shutting down");
}

void exchange_gone_posted(void *arg)
{
    struct http_exchange *x = arg;
    exchange_gone(x);
    exchange_unref(x);
}

void exchange_completed(struct http_exchange *x)
{
    pthread_mutex_lock(&x->server->lock);
    bool outstanding = x->call && (!x->finished || (x->is_stream && !x->ended));
    x->gone = true;
    exchange_unwatch(x);
    if (x->ending && --x->server->ending == 0)
        pthread_cond_signal(&x->server->ended);
    pthread_mutex_unlock(&x->server->lock);
    if (outstanding)
        exchange_post(x, exchange_gone_posted);
    exchange_unref(x);
}
