// SPDX-License-Identifier: Apache-2.0
#include <errno.h>
#include <sys/statvfs.h>
#include <limits.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>

#include "base/log.h"
#include "http/caller.h"
#include "http/exchange.h"
#include "rpc/envelope.h"

#define DEFAULT_BODY ((size_t)4 << 20)
#define DEFAULT_IDLE (120 * NSEC_SEC)
#define SWEEP_MS 5000u
#define TASK_THREADS 1u /* of a pool the library would name the member */
/* A request's line and headers. The library keeps and wipes as much for every connection, and makes
 * the answer's head in what is left: without room for that the connection would just end. */
#define HEAD_MAX ((size_t)16 << 10)
#define HEAD_ROOM ((size_t)4 << 10)
/* Of connections; the library's own would be 1020. It waits when the process has no descriptor
 * left. */
#define NO_LIMIT ((unsigned)INT_MAX)

/* The address is parsed from our copy of the raw text. The library would put a record for each
 * parameter into the connection's memory, and never answer once that is full, so its own copy of
 * the query is emptied before it gets there. */
static void *on_uri(void *cls, const char *uri, struct MHD_Connection *conn)
{
    struct http_exchange *x = exchange_new(cls, conn, uri);
    char *query = strchr(uri, '?');
    if (query)
        query[1] = '\0';
    return x;
}

static unsigned method_of(const char *z)
{
    if (streq(z, "GET"))
        return HTTP_GET;
    if (streq(z, "PUT") || streq(z, "POST"))
        return HTTP_WRITE;
    if (streq(z, "OPTIONS"))
        return HTTP_OPTIONS;
    return streq(z, "DELETE") ? HTTP_DELETE : 0;
}

/* "X-Nomad-Token: TOKEN" or "Authorization: Bearer TOKEN", in whatever case and with whatever
 * spaces around it. */
static const char *token_of(struct http_exchange *x)
{
    static const char bearer[] = "bearer ";
    const char *z = MHD_lookup_connection_value(x->conn, MHD_HEADER_KIND, "X-Nomad-Token");
    if (isempty(z)) {
        z = MHD_lookup_connection_value(x->conn, MHD_HEADER_KIND, "Authorization");
        if (!z || strncasecmp(z, bearer, sizeof(bearer) - 1) != 0)
            return NULL;
        z += sizeof(bearer) - 1;
    }
    z += strspn(z, " \t");
    return arena_strndup(x->req.arena, z, strcspn(z, " \t"));
}

static const struct http_route *find_route(struct http_exchange *x)
{
    struct http_response none = {0};
    const struct http_route *r = NULL;
    if (uri_parse(x->req.arena, str_of(x->raw_uri), &x->req.uri) == 0)
        r = http_route(&x->req, &none);
    buf_free(&none.body);
    return r;
}

static bool is_upload(const struct http_exchange *x)
{
    return x->route && x->route->flags & ROUTE_UPLOAD;
}

/* An agent without a directory sends the upload on in one message. A server leaves as much of its
 * disk free as the upload takes, because a restore writes the data once more. */
static size_t max_upload(const struct http_server *s)
{
    struct statvfs fs;
    if (!s->upload_dir || statvfs(s->upload_dir, &fs) < 0)
        return RPC_MESSAGE_MAX;
    return (size_t)fs.f_bavail / 2 * fs.f_frsize;
}

static enum MHD_Result count_header_cb(void *total, enum MHD_ValueKind kind, const char *name,
                                       const char *value)
{
    *(size_t *)total += strlen(name) + strlen(nonull(value)) + strlen(": \r\n");
    return MHD_YES;
}

static size_t head_size(struct http_exchange *x, const char *method)
{
    const union MHD_ConnectionInfo *info =
        MHD_get_connection_info(x->conn, MHD_CONNECTION_INFO_REQUEST_HEADER_SIZE);
    if (info && info->header_size <= SSIZE_MAX)
        return info->header_size;
    /* libmicrohttpd 0.9.72 reports a negative size. */
    size_t total = strlen(method) + strlen(x->raw_uri) + strlen("  HTTP/1.1\r\n\r\n");
    MHD_get_connection_values(x->conn, MHD_HEADER_KIND, count_header_cb, &total);
    return total;
}

/* The library would need more room for this than such a request has left it. */
static void refuse_head(struct http_exchange *x)
{
    static const char answer[] = "HTTP/1.1 431 Request Header Fields Too Large\r\n"
                                 "Connection: close\r\nContent-Length: 53\r\n\r\n"
                                 "the request's line and headers are larger than 16 KiB";
    (void)send(http_fd_of(x->conn), answer, sizeof(answer) - 1, MSG_DONTWAIT | MSG_NOSIGNAL);
}

static bool is_of_task(const struct http_exchange *x)
{
    const union MHD_ConnectionInfo *info =
        MHD_get_connection_info(x->conn, MHD_CONNECTION_INFO_DAEMON);
    const struct MHD_Daemon *tasks = __atomic_load_n(&x->server->tasks, __ATOMIC_ACQUIRE);
    return info && tasks && info->daemon == tasks;
}

static const char *header(const struct http_exchange *x, const char *name)
{
    return MHD_lookup_connection_value(x->conn, MHD_HEADER_KIND, name);
}

/* The token is checked first, so that a stranger does not learn how much disk is free. */
static enum MHD_Result before_body(struct http_exchange *x)
{
    const bool lacks_token = x->is_task && isempty(x->req.token);
    uint64_t n = 0;
    enum MHD_Result r = lacks_token ? MHD_YES : exchange_screen(x);
    x->screened |= lacks_token;
    if (!x->screened || x->body_unread)
        return r;
    x->max_body = is_upload(x) ? max_upload(x->server) : x->server->max_body;
    (void)parse_u64(str_of(nonull(header(x, "Content-Length"))), &n);
    x->too_large = n > x->max_body;
    x->body_unread = x->too_large || lacks_token;
    return x->body_unread ? exchange_run(x) : MHD_YES;
}

static enum MHD_Result on_headers(struct http_exchange *x, const char *method)
{
    const char *length = header(x, "Content-Length");
    x->seen = true;
    x->is_task = is_of_task(x);
    x->head_too_large = head_size(x, method) > HEAD_MAX;
    x->screened =
        x->head_too_large || ((!length || streq(length, "0")) && !header(x, "Transfer-Encoding"));
    if (x->head_too_large)
        return MHD_YES;
    x->req.method = method_of(method);
    x->operation = x->server->auditor ? arena_strdup(x->req.arena, method) : NULL;
    x->req.token = token_of(x);
    x->req.csi_secrets = header(x, "X-Nomad-CSI-Secrets");
    x->coding = coding_accepted(header(x, "Accept-Encoding"));
    if (x->screened)
        return MHD_YES;
    x->route = find_route(x);
    return before_body(x);
}

static void take_body(struct http_exchange *x, const char *data, size_t n)
{
    if (is_upload(x) && x->server->upload_dir && x->upload.fd < 0 && !x->upload_error)
        x->upload_error = upload_open(&x->upload, x->server->upload_dir);
    if (x->upload_error)
        return;
    if (x->upload.fd < 0)
        exchange_add_body(x, data, n);
    else
        x->upload_error = upload_add(&x->upload, data, n);
}

static enum MHD_Result on_request(void *cls, struct MHD_Connection *conn, const char *url,
                                  const char *method, const char *version, const char *data,
                                  size_t *data_size, void **con_cls)
{
    struct http_exchange *x = *con_cls;
    if (!x)
        return MHD_NO; /* memory was short when the request line came */
    if (!x->seen)
        return on_headers(x, method);
    if (!x->screened)
        return before_body(x);
    if (*data_size == 0 && x->head_too_large) {
        refuse_head(x); /* Version 0.9.72 shuts the socket down before on_completed(). */
        x->head_too_large = false;
        return MHD_NO;
    }
    if (*data_size == 0)
        return exchange_run(x);
    x->received += *data_size;
    x->too_large |= x->head_too_large || x->received > x->max_body;
    if (!x->too_large)
        take_body(x, data, *data_size);
    *data_size = 0;
    return MHD_YES;
}

static void on_completed(void *cls, struct MHD_Connection *conn, void **con_cls,
                         enum MHD_RequestTerminationCode why)
{
    struct http_exchange *x = *con_cls;
    *con_cls = NULL;
    if (x && x->head_too_large)
        refuse_head(x);
    if (x && x->body_unread)
        exchange_linger(x);
    if (x)
        exchange_completed(x);
}

/* A peer that vanished without a word is noticed after a minute and a half. */
static void on_connection(void *cls, struct MHD_Connection *conn, void **socket_cls,
                          enum MHD_ConnectionNotificationCode what)
{
    int on = 1, idle = 45, interval = 15, count = 3;
    int fd = what == MHD_CONNECTION_NOTIFY_STARTED ? http_fd_of(conn) : -1;
    const struct http_server *s = cls;
    if (what == MHD_CONNECTION_NOTIFY_CLOSED)
        free(take_ptr(*socket_cls));
    else if (s->names_callers)
        *socket_cls = http_caller_new(conn);
    if (fd < 0)
        return;
    setsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, &on, sizeof(on));
    setsockopt(fd, IPPROTO_TCP, TCP_KEEPIDLE, &idle, sizeof(idle));
    setsockopt(fd, IPPROTO_TCP, TCP_KEEPINTVL, &interval, sizeof(interval));
    setsockopt(fd, IPPROTO_TCP, TCP_KEEPCNT, &count, sizeof(count));
}

static void on_log(void *cls, const char *fmt, va_list ap)
{
    char z[512];
    vsnprintf(z, sizeof(z), fmt, ap);
    z[strcspn(z, "\n")] = '\0';
    log_debug("http", "%s", z);
}

/* Suspended requests whose time is over are answered; the library's own timeout does not run. */
static void on_sweep(uv_timer_t *t)
{
    struct http_server *s = t->data;
    nsec_t now = now_mono();
    response_cache_sweep(&s->answers);
    pthread_mutex_lock(&s->lock);
    list_for_each_safe (it, &s->waiting) {
        struct http_exchange *x = list_item(it, struct http_exchange, link);
        if (x->deadline > now)
            continue;
        x->late = true;
        exchange_resume(x);
    }
    pthread_mutex_unlock(&s->lock);
}

static int join_loop(struct http_server *s, struct err *err)
{
    cleanup_free uv_timer_t *sweep = calloc(1, sizeof(*sweep));
    cleanup_free uv_idle_t *next_turn = calloc(1, sizeof(*next_turn));
    if (!sweep || !next_turn || !(s->net = net_new(s->loop, 0)) ||
        !(s->watches = http_watches_new(s)))
        return err_set(err, -ENOMEM, "http: out of memory or descriptors");
    uv_timer_init(s->loop, s->sweep = take_ptr(sweep));
    uv_idle_init(s->loop, s->next_turn = take_ptr(next_turn));
    s->sweep->data = s->next_turn->data = s;
    uv_timer_start(s->sweep, on_sweep, SWEEP_MS, SWEEP_MS);
    uv_unref((uv_handle_t *)s->sweep);
    uv_unref((uv_handle_t *)s->next_turn);
    return 0;
}

/* From the front's thread; the library owns the socket whatever comes of it. */
static void on_secured(void *ctx, int fd, const struct net_peer *from)
{
    struct http_listener *l = ctx;
    union http_endpoints ends;
    http_endpoints_fill(&ends, from);
    if (MHD_add_connection(l->mhd, fd, (const void *)&ends, sizeof(ends)) != MHD_YES)
        log_debug("http", "a connection was refused: %m");
}

static int start_front(struct http_server *s, struct http_listener *l, const struct http_config *c,
                       const char *address, struct err *err)
{
    const struct http_front_options o = {
        .address = address,
        .port = c->port,
        .max_per_ip = c->max_per_ip,
        .tls = c->tls,
        .verify_client = c->verify_client,
        .handshake_timeout = c->handshake_timeout,
        .connected = on_secured,
        .ctx = l,
    };
    if (!(l->front = http_front_start(&o, err)))
        return -EADDRINUSE;
    s->port = s->port ? s->port : http_front_port(l->front);
    return 0;
}

/* fd < 0: connections are handed to it. */
static struct MHD_Daemon *start_daemon(struct http_server *s, int fd, unsigned threads)
{
    struct MHD_OptionItem socket_option[] = {{MHD_OPTION_LISTEN_SOCKET, fd, NULL},
                                             {MHD_OPTION_END, 0, NULL}};
    return MHD_start_daemon(
        MHD_USE_INTERNAL_POLLING_THREAD | MHD_USE_EPOLL | MHD_ALLOW_SUSPEND_RESUME |
            MHD_ALLOW_UPGRADE | MHD_USE_ERROR_LOG | (fd < 0 ? MHD_USE_NO_LISTEN_SOCKET : 0u),
        0, NULL, NULL, on_request, s, MHD_OPTION_EXTERNAL_LOGGER, on_log, s, MHD_OPTION_ARRAY,
        &socket_option[fd < 0], MHD_OPTION_THREAD_POOL_SIZE, threads, MHD_OPTION_URI_LOG_CALLBACK,
        on_uri, s, MHD_OPTION_NOTIFY_COMPLETED, on_completed, s, MHD_OPTION_NOTIFY_CONNECTION,
        on_connection, s, MHD_OPTION_CONNECTION_TIMEOUT, s->idle_s,
        MHD_OPTION_PER_IP_CONNECTION_LIMIT, s->max_per_ip, MHD_OPTION_CONNECTION_MEMORY_LIMIT,
        HEAD_MAX + HEAD_ROOM, MHD_OPTION_CONNECTION_LIMIT, NO_LIMIT, MHD_OPTION_END);
}

void http_server_take(struct http_server *s, int fd, uint32_t task)
{
    /* The library counts by IP address. Port 0 tells caller.c that this is no real address. */
    const struct sockaddr_in sa = {.sin_family = AF_INET, .sin_addr.s_addr = task};
    if (!s->tasks && !s->stopping)
        __atomic_store_n(&s->tasks, start_daemon(s, -1, TASK_THREADS), __ATOMIC_RELEASE);
    if (!s->tasks)
        close(fd);
    else if (MHD_add_connection(s->tasks, fd, (const void *)&sa, sizeof(sa)) != MHD_YES)
        log_debug("http", "a task's connection was refused: %m");
}

static int start_listener(struct http_server *s, const struct http_config *c, const char *address,
                          struct err *err)
{
    cleanup_fd int fd = -1;
    struct http_listener *l = &s->listeners[s->n_listeners];
    const char *path = http_socket_path(address);
    bool secured = c->tls && !path;
    int r = secured ? 0 : http_listen(c, address, &fd, err);
    if (r < 0)
        return r;
    if (!secured)
        s->port = s->port ? s->port : http_port_of(fd);
    l->mhd = start_daemon(s, fd, MAX(c->threads, 0u) ?: 4u);
    if (!l->mhd)
        return err_set(err, -EIO, "http: cannot start the server's threads");
    take_fd(&fd); /* the library closes it */
    l->path = path ? strdup(path) : NULL;
    s->n_listeners++;
    return secured ? start_front(s, l, c, address, err) : 0;
}

static int start_listeners(struct http_server *s, const struct http_config *c, struct err *err)
{
    int r = 0;
    if (!(s->listeners = calloc(c->addresses.n, sizeof(*s->listeners))))
        return err_set(err, -ENOMEM, "out of memory");
    for (size_t i = 0; r == 0 && i < c->addresses.n; i++)
        r = start_listener(s, c, c->addresses.items[i], err);
    return r;
}

int http_server_set_headers(struct http_server *s, const struct smap *headers)
{
    struct arena *a = arena_new(0);
    struct smap copy = {0};
    int r = a ? 0 : -ENOMEM;
    for (size_t i = 0; r == 0 && i < headers->n; i++)
        r = smap_set(a, &copy, arena_strdup(a, headers->items[i].key),
                     arena_strdup(a, nonull(headers->items[i].value)));
    if (r < 0) {
        arena_free(a);
        return r;
    }
    pthread_mutex_lock(&s->lock);
    struct arena *old = s->headers_arena;
    s->headers_arena = a;
    s->headers = copy;
    pthread_mutex_unlock(&s->lock);
    arena_free(old);
    response_cache_clear(&s->answers); /* they have the old ones */
    return 0;
}

struct http_server *http_server_start(uv_loop_t *loop, const struct http_config *config,
                                      struct err *err)
{
    struct http_server *s = calloc(1, sizeof(*s));
    if (!s) {
        err_set(err, -ENOMEM, "out of memory");
        return NULL;
    }
    s->loop = loop;
    s->api = config->api;
    s->max_body = config->max_body ? config->max_body : DEFAULT_BODY;
    s->upload_dir = config->upload_dir;
    s->auditor = config->auditor;
    s->names_callers = config->names_callers || config->auditor;
    s->idle_s = (unsigned)((config->idle_timeout ? config->idle_timeout : DEFAULT_IDLE) / NSEC_SEC);
    s->max_per_ip = config->max_per_ip;
    s->refs = 1;
    s->answers = RESPONSE_CACHE_INIT;
    pthread_mutex_init(&s->lock, NULL);
    pthread_cond_init(&s->ended, NULL);
    list_init(&s->waiting);
    list_init(&s->woken);
    list_init(&s->websockets);
    if (join_loop(s, err) < 0 || start_listeners(s, config, err) < 0)
        return http_server_free(s);
    return s;
}

uint16_t http_server_port(const struct http_server *s)
{
    return s->port;
}

/* With the lock held: ends what is suspended and gives the answers a moment to go out. */
static void end_waiting(struct http_server *s)
{
    struct timespec until;
    clock_gettime(CLOCK_REALTIME, &until);
    until.tv_sec++;
    list_for_each_safe (it, &s->woken) {
        list_del(it);
        list_add_tail(&s->waiting, it);
    }
    list_for_each_safe (it, &s->waiting) {
        struct http_exchange *x = list_item(it, struct http_exchange, link);
        x->ending = true;
        s->ending++;
        exchange_resume(x);
    }
    while (s->ending && pthread_cond_timedwait(&s->ended, &s->lock, &until) == 0)
        ;
}

/* The daemon aborts when one of its connections is still suspended. */
void http_server_stop(struct http_server *s)
{
    if (!s->listeners)
        return;
    for (size_t i = 0; i < s->n_listeners; i++)
        if (s->listeners[i].front)
            http_front_close(s->listeners[i].front);
    pthread_mutex_lock(&s->lock);
    s->stopping = true;
    end_waiting(s);
    pthread_mutex_unlock(&s->lock);
    websockets_stop(s);
    for (size_t i = 0; i < s->n_listeners; i++) {
        MHD_stop_daemon(s->listeners[i].mhd);
        http_front_free(s->listeners[i].front);
        if (s->listeners[i].path)
            unlink(s->listeners[i].path);
        free((char *)s->listeners[i].path);
    }
    if (s->tasks)
        MHD_stop_daemon(s->tasks);
    s->tasks = NULL;
    s->n_listeners = 0;
    free(take_ptr(s->listeners));
}

static void on_closed(uv_handle_t *h)
{
    free(h);
}

struct http_server *http_server_free(struct http_server *s)
{
    if (!s)
        return NULL;
    http_server_stop(s);
    if (s->watches) {
        uv_close((uv_handle_t *)take_ptr(s->sweep), on_closed);
        uv_close((uv_handle_t *)take_ptr(s->next_turn), on_closed);
    }
    s->watches = http_watches_free(s->watches);
    s->net = net_free(s->net);
    return server_unref(s);
}
