// SPDX-License-Identifier: Apache-2.0
#include "client/check/probe.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netdb.h>
#include <stdio.h>
#include <strings.h>

#include "base/name.h"
#include "base/percent.h"
#include "client/check/grpc_health.h"
#include "client/check/probe_limits.h"
#include "net/owner.h"
#include "net/curl_protocols.h"

/* Only this much of a response body is read. */
#define TEXT_MAX (3 * 1024)
/* libcurl keeps the headers of all responses until the end, with some overhead for each line. */
#define HEADERS_MAX_KIB 64
#define HEADER_OVERHEAD 100
#define GRPC_OK 0
#define GRPC_NO_STATUS (-1)

struct check_probe {
    const struct service_check *check;
    const struct check_reach *reach;
    struct lookup_quota *lookups;
    bool is_numeric; /* The next connection goes to an IP address, which needs no lookup. */
    bool looks_up;   /* The probe counts against `lookups`. */
    check_done_cb done;
    void *user;
    CURL *h;
    struct curl_transfer *transfer;
    struct curl_slist *headers, *last_header, *connect_to;
    struct buf url, request, body;
    bool has_response; /* A complete response head has arrived. */
    size_t header_bytes;
    struct probe_socket sockets[2]; /* The newest ones of IPv4 and of IPv6. */
    struct socket_guard *guard;     /* NULL unless the check is gRPC without TLS. */
    struct guarded_socket guarded[2];
    int grpc_status;
    char grpc_message[256];
    char error[CURL_ERROR_SIZE];
    char refusal[256]; /* Why the agent refused the last connection or response, or "". */
    bool attempted;    /* A socket was opened since the last response head. */
};

static void end_lookup(struct check_probe *p, bool is_abandoned)
{
    if (p->looks_up)
        lookup_quota_release(p->lookups, is_abandoned, now_mono());
    p->looks_up = false;
}

/* Returns whether the guard has ended the connection. */
static bool end_guard(struct check_probe *p)
{
    socket_guard_remove(p->guard, &p->guarded[0]);
    socket_guard_remove(p->guard, &p->guarded[1]);
    return p->guarded[0].was_shut_down || p->guarded[1].was_shut_down;
}

static struct check_probe *probe_free(struct check_probe *p)
{
    end_guard(p);
    end_lookup(p, true);
    curl_loop_free_handle(p->h);
    curl_slist_free_all(p->headers);
    curl_slist_free_all(p->connect_to);
    buf_free(&p->url);
    buf_free(&p->request);
    buf_free(&p->body);
    free(p);
    return NULL;
}

struct check_probe *check_probe_cancel(struct check_probe *p)
{
    if (!p)
        return NULL;
    curl_transfer_cancel(p->transfer);
    return probe_free(p);
}

/* ---- connections ---- */

/* libcurl calls this for each host that is not in its cache. */
static int begin_lookup_cb(void *resolver unused_arg, void *reserved unused_arg, void *user)
{
    struct check_probe *p = user;
    p->has_response = false;
    if (p->is_numeric || p->looks_up ||
        (p->looks_up = lookup_quota_acquire(p->lookups, now_mono())))
        return 0;
    snprintf(p->refusal, sizeof(p->refusal),
             "nomad: the checks of this namespace wait for too many lookups of host names (the "
             "limit is %d)",
             LOOKUP_QUOTA_MAX);
    return 1;
}

/* A name may have further addresses. If one of those was tried, its error is the one to report. */
static curl_socket_t refuse_socket(struct check_probe *p, const struct curl_sockaddr *to)
{
    char host[64] = "", port[8] = "";
    (void)getnameinfo(&to->addr, to->addrlen, host, sizeof(host), port, sizeof(port),
                      NI_NUMERICHOST | NI_NUMERICSERV);
    if (!p->attempted)
        snprintf(p->refusal, sizeof(p->refusal),
                 "nomad: the check may not connect to %s port %s, because the task's network does "
                 "not lead there; "
                 "client.unrestricted_checks in the agent's configuration allows it",
                 host, port);
    return CURL_SOCKET_BAD;
}

/* libcurl calls this with each address that it has resolved, so neither a redirect nor the spelling
 * of a URL gets around it. Local services that ask the kernel who is calling learn the owner of the
 * socket. An agent that is not root cannot change that owner, and has no privilege to lend. */
static curl_socket_t open_socket_cb(void *user, curlsocktype purpose unused_arg,
                                    struct curl_sockaddr *to)
{
    struct check_probe *p = user;
    p->has_response = false; /* The response that redirected here is not the result. */
    p->is_numeric = false;
    end_lookup(p, false);
    if (!check_reach_allows(p->reach, &to->addr))
        return refuse_socket(p, to);
    p->attempted = true;
    *p->refusal = '\0';
    cleanup_fd int fd = socket(to->family, to->socktype | SOCK_CLOEXEC, to->protocol);
    if (fd < 0 ||
        (p->guard && socket_guard_add(p->guard, &p->guarded[to->family == AF_INET6], fd) < 0))
        return CURL_SOCKET_BAD;
    p->sockets[to->family == AF_INET6] = probe_socket_of(fd);
    if (fchown(fd, OWNER_UID_HEALTH_CHECK, OWNER_UID_HEALTH_CHECK) == 0 || geteuid() != 0)
        return take_fd(&fd);
    snprintf(p->refusal, sizeof(p->refusal),
             "nomad: the check's socket cannot be given to user %d: %s", OWNER_UID_HEALTH_CHECK,
             strerror(errno));
    return CURL_SOCKET_BAD;
}

/* ---- receiving the response ---- */

static void explain_flood(struct check_probe *p, int max_kib)
{
    snprintf(p->refusal, sizeof(p->refusal),
             "nomad: the server sent too many bytes without a result (the limit is %d KiB)%s%.150s",
             max_kib, *p->error ? ": " : "", p->error);
}

static int limit_bytes_cb(void *user, curl_off_t down_total unused_arg, curl_off_t down unused_arg,
                          curl_off_t up_total unused_arg, curl_off_t up unused_arg)
{
    struct check_probe *p = user;
    if (!probe_socket_exceeds_limit(&p->sockets[0]) && !probe_socket_exceeds_limit(&p->sockets[1]))
        return 0;
    explain_flood(p, PROBE_READ_MAX_KIB);
    return 1;
}

static size_t on_data(char *data, size_t size, size_t n, void *user)
{
    struct check_probe *p = user;
    size_t space = TEXT_MAX - MIN(p->body.n, (size_t)TEXT_MAX);
    buf_add(&p->body, data, MIN(size * n, space));
    return size * n > space ? 0 : size * n;
}

/* Matches a line "name: value", ignoring the case of the name. */
static bool header_is(struct str line, const char *name, struct str *ret_value)
{
    size_t len = strlen(name);
    if (line.n <= len || line.p[len] != ':' || strncasecmp(line.p, name, len) != 0)
        return false;
    *ret_value = str_n(line.p + len + 1, line.n - len - 1);
    while (ret_value->n > 0 && ret_value->p[0] == ' ')
        *ret_value = str_n(ret_value->p + 1, ret_value->n - 1);
    while (ret_value->n > 0 && strchr("\r\n ", ret_value->p[ret_value->n - 1]))
        ret_value->n--;
    return true;
}

static size_t on_header(char *data, size_t size, size_t n, void *user)
{
    struct check_probe *p = user;
    struct str line = str_n(data, size * n), value;
    int64_t status;
    p->header_bytes += line.n + HEADER_OVERHEAD;
    if (p->header_bytes > HEADERS_MAX_KIB << 10) {
        p->has_response = false;
        snprintf(p->refusal, sizeof(p->refusal),
                 "nomad: the response headers are too large (the limit is %d KiB)",
                 HEADERS_MAX_KIB);
        return 0;
    }
    p->has_response &= !str_has_prefix(line, "HTTP/"); /* Another response begins. */
    p->has_response |= str_eqz(line, "\r\n") || str_eqz(line, "\n");
    p->attempted = false;
    if (header_is(line, "grpc-status", &value) && parse_i64(value, &status) == 0)
        p->grpc_status = (int)status;
    else if (header_is(line, "grpc-message", &value))
        snprintf(p->grpc_message, sizeof(p->grpc_message), STR_FMT, STR_ARG(value));
    return line.n;
}

/* ---- evaluating the response ---- */

/* The body does not matter, as in Nomad. on_data() ends a long one with CURLE_WRITE_ERROR. */
static bool is_final_response(long status, CURLcode r)
{
    if (status / 100 == 3)
        return r == CURLE_OK || r == CURLE_WRITE_ERROR;
    return status >= 200 || status == 101;
}

static enum check_status evaluate_http(const struct check_probe *p, struct check_outcome *f)
{
    f->text = nonull(p->body.p);
    if (f->http_status == 200)
        f->text = "nomad: http ok"; /* As in Nomad, so that nobody relies on the page's content. */
    return f->http_status < 400 ? CHECK_PASSING : CHECK_CRITICAL;
}

static enum check_status evaluate_grpc(struct check_probe *p, struct check_outcome *f)
{
    int serving = grpc_health_parse(buf_str(&p->body));
    if (f->http_status == 200 && p->grpc_status == GRPC_OK && serving == GRPC_SERVING) {
        f->text = "nomad: grpc ok";
        return CHECK_PASSING;
    }
    if (f->http_status != 200 || p->grpc_status == GRPC_NO_STATUS)
        f->text = "nomad: no gRPC server answers there";
    else if (p->grpc_status != GRPC_OK)
        f->text = p->grpc_message[0] ? p->grpc_message : "nomad: the gRPC server reports an error";
    else
        f->text = "nomad: the gRPC service is not serving";
    return CHECK_CRITICAL;
}

static void on_done(void *user, CURL *h, CURLcode r)
{
    struct check_probe *p = user;
    const struct service_check *c = p->check;
    struct check_outcome f = {.status = CHECK_CRITICAL, .text = "nomad: tcp ok"};
    long http_status = 0;
    if (r == CURLE_OPERATION_TIMEDOUT && p->looks_up && !p->error[0])
        snprintf(p->error, sizeof(p->error), "Resolving timed out");
    end_lookup(p, r == CURLE_OPERATION_TIMEDOUT);
    if (end_guard(p)) {
        p->has_response = false;
        explain_flood(p, SOCKET_GUARD_MAX_KIB);
    }
    curl_easy_getinfo(h, CURLINFO_RESPONSE_CODE, &http_status);
    f.http_status = (int)http_status;
    if (streq(c->type, "tcp") && r == CURLE_OK)
        f.status = CHECK_PASSING;
    else if (streq(c->type, "http") && p->has_response && is_final_response(http_status, r))
        f.status = evaluate_http(p, &f);
    else if (streq(c->type, "grpc") && p->has_response && r == CURLE_OK)
        f.status = evaluate_grpc(p, &f);
    else if (p->refusal[0])
        f.text = p->refusal;
    else if (r == CURLE_OK)
        f.text = "nomad: the connection ended before the response was complete";
    else
        f.text = p->error[0] ? p->error : curl_easy_strerror(r);
    if (f.status != CHECK_PASSING && isempty(f.text))
        f.text = "nomad: an empty answer";
    p->done(p->user, &f);
    probe_free(p);
}

/* ---- the request ---- */

static int append_line(struct curl_slist **list, struct buf *line)
{
    struct curl_slist *more = line->failed ? NULL : curl_slist_append(*list, line->p);
    buf_free(line);
    if (!more)
        return -ENOMEM;
    *list = more;
    return 0;
}

/* libcurl would search for the end of the list for every header. */
static int add_header_line(struct check_probe *p, struct buf *line)
{
    if (append_line(p->last_header ? &p->last_header : &p->headers, line) < 0)
        return -ENOMEM;
    p->last_header = p->last_header ? p->last_header->next : p->headers;
    return 0;
}

/* A line break would smuggle in a header of its own. */
static int add_header(struct check_probe *p, const char *name, const char *value)
{
    struct buf b = {0};
    if (strpbrk(name, "\r\n:") || strpbrk(value, "\r\n"))
        return 0;
    buf_printf(&b, *value ? "%s: %s" : "%s;", name, value);
    return add_header_line(p, &b);
}

static bool has_header(const struct check_probe *p, const char *name)
{
    size_t len = strlen(name);
    for (const struct curl_slist *h = p->headers; h; h = h->next)
        if (strncasecmp(h->data, name, len) == 0 && (h->data[len] == ':' || h->data[len] == ';'))
            return true;
    return false;
}

static int add_headers(struct check_probe *p, struct val headers)
{
    int r = 0;
    for (size_t i = 0; r == 0 && headers.type == VAL_MAP && i < headers.map.n; i++) {
        const struct val_entry *e = &headers.map.entries[i];
        if (e->value.type == VAL_STR)
            r = add_header(p, e->key.p, nonull(e->value.s.p));
        for (size_t k = 0; r == 0 && e->value.type == VAL_LIST && k < e->value.list.n; k++)
            if (e->value.list.items[k].type == VAL_STR)
                r = add_header(p, e->key.p, nonull(e->value.list.items[k].s.p));
    }
    return r;
}

static void put_host(struct buf *b, const char *host, int64_t port)
{
    buf_printf(b, strchr(host, ':') ? "[%s]:%lld" : "%s:%lld", host, (long long)port);
}

/* With tls_server_name, the URL contains that name, but the connection still goes to the
 * address. */
static int set_url(struct check_probe *p, const char *scheme, const char *path, const char *address,
                   int64_t port)
{
    const char *name = isempty(p->check->tls_server_name) || !streq(scheme, "https")
                           ? NULL
                           : p->check->tls_server_name;
    struct buf host = {0}, to = {0};
    buf_printf(&p->url, "%s://", scheme);
    put_host(&p->url, name ? name : address, port);
    percent_add_path(&p->url, path);
    if (!name)
        return p->url.failed ? -ENOMEM : 0;
    buf_addz(&host, "Host: ");
    put_host(&host, address, port);
    put_host(&to, name, port);
    buf_addc(&to, ':');
    put_host(&to, address, port);
    int r = has_header(p, "host") ? 0 : add_header_line(p, &host);
    buf_free(&host);
    r = r < 0 ? r : append_line(&p->connect_to, &to);
    buf_free(&to);
    curl_easy_setopt(p->h, CURLOPT_CONNECT_TO, p->connect_to);
    return r;
}

static void set_body(struct check_probe *p, const void *body, size_t n)
{
    curl_easy_setopt(p->h, CURLOPT_POSTFIELDSIZE_LARGE, (curl_off_t)n);
    curl_easy_setopt(p->h, CURLOPT_POSTFIELDS, body);
}

static int prepare_http(struct check_probe *p, const char *address, int64_t port)
{
    const struct service_check *c = p->check;
    const char *method = isempty(c->method) ? "GET" : c->method;
    const char *protocol = isempty(c->protocol) ? "http" : c->protocol;
    const bool is_https = strcasecmp(protocol, "https") == 0;
    if (!name_has_only(str_of(method), "-_"))
        return -EINVAL;
    if (!is_https && strcasecmp(protocol, "http") != 0)
        return -EPROTONOSUPPORT;
    int r = add_headers(p, c->headers);
    if (r == 0 && !has_header(p, "user-agent"))
        r = add_header(p, "User-Agent", "nomad-health-check");
    if (r == 0)
        r = set_url(p, is_https ? "https" : "http", nonull(c->path), address, port);
    if (!isempty(c->body) || streq(method, "POST")) {
        set_body(p, nonull(c->body), strlen(nonull(c->body)));
        struct buf none = {0};
        buf_addz(&none, "Content-Type:"); /* Suppresses libcurl's default, which is a form. */
        if (r == 0 && !has_header(p, "content-type"))
            r = add_header_line(p, &none);
        buf_free(&none);
    }
    curl_easy_setopt(p->h, CURLOPT_NOBODY, streq(method, "HEAD") ? 1L : 0L);
    if (!streq(method, "POST")) /* libcurl turns only its own POST into a GET after a redirect. */
        curl_easy_setopt(p->h, CURLOPT_CUSTOMREQUEST, method);
    curl_easy_setopt(p->h, CURLOPT_FOLLOWLOCATION, 1L);
    curl_easy_setopt(p->h, CURLOPT_MAXREDIRS, 10L);
    return r;
}

static int prepare_grpc(struct check_probe *p, const char *address, int64_t port)
{
    const struct service_check *c = p->check;
    grpc_health_request(&p->request, c->grpc_service);
    set_body(p, p->request.p, p->request.n);
    curl_easy_setopt(p->h, CURLOPT_HTTP_VERSION,
                     c->grpc_use_tls ? (long)CURL_HTTP_VERSION_2TLS
                                     : (long)CURL_HTTP_VERSION_2_PRIOR_KNOWLEDGE);
    int r = p->request.failed ? -ENOMEM : add_header(p, "Content-Type", "application/grpc");
    if (r == 0)
        r = add_header(p, "TE", "trailers");
    return r < 0 ? r
                 : set_url(p, c->grpc_use_tls ? "https" : "http", "/grpc.health.v1.Health/Check",
                           address, port);
}

static int prepare_tcp(struct check_probe *p, const char *address, int64_t port)
{
    curl_easy_setopt(p->h, CURLOPT_CONNECT_ONLY, 1L);
    return set_url(p, "http", "", address, port);
}

static void set_common_options(struct check_probe *p)
{
    const struct service_check *c = p->check;
    curl_easy_setopt(p->h, CURLOPT_URL, p->url.p);
    curl_easy_setopt(p->h, CURLOPT_HTTPHEADER, p->headers);
    curl_protocols_http_only(p->h);
    curl_easy_setopt(p->h, CURLOPT_PROXY, "");
    /* A reused connection would not prove that the service accepts new ones. */
    curl_easy_setopt(p->h, CURLOPT_FRESH_CONNECT, 1L);
    curl_easy_setopt(p->h, CURLOPT_FORBID_REUSE, 1L);
    curl_easy_setopt(p->h, CURLOPT_HEADERFUNCTION, on_header);
    curl_easy_setopt(p->h, CURLOPT_HEADERDATA, p);
    curl_easy_setopt(p->h, CURLOPT_XFERINFOFUNCTION, limit_bytes_cb);
    curl_easy_setopt(p->h, CURLOPT_XFERINFODATA, p);
    curl_easy_setopt(p->h, CURLOPT_NOPROGRESS, streq(c->type, "tcp") ? 1L : 0L);
    curl_easy_setopt(p->h, CURLOPT_WRITEFUNCTION, on_data);
    curl_easy_setopt(p->h, CURLOPT_WRITEDATA, p);
    curl_easy_setopt(p->h, CURLOPT_ERRORBUFFER, p->error);
}

int check_probe_start(struct curl_loop *l, const struct service_check *c,
                      const struct check_target *to, check_done_cb done, void *user,
                      struct check_probe **ret)
{
    static const struct {
        const char *type;
        int (*ask)(struct check_probe *p, const char *address, int64_t port);
    } kinds[] = {{"tcp", prepare_tcp}, {"http", prepare_http}, {"grpc", prepare_grpc}};
    struct check_probe *p = calloc(1, sizeof(*p));
    int r = -EINVAL;
    if (!p || !(p->h = curl_easy_init())) {
        free(p);
        return -ENOMEM;
    }
    p->check = c;
    p->reach = to->reach;
    p->lookups = to->lookups;
    p->guard = streq(c->type, "grpc") && !c->grpc_use_tls ? to->guard : NULL;
    struct in6_addr ip;
    p->is_numeric =
        inet_pton(AF_INET, to->address, &ip) == 1 || inet_pton(AF_INET6, to->address, &ip) == 1;
    p->done = done;
    p->user = user;
    p->grpc_status = GRPC_NO_STATUS;
    for (size_t i = 0; i < ARRAY_LEN(kinds); i++)
        if (streq(c->type, kinds[i].type))
            r = kinds[i].ask(p, to->address, to->port);
    set_common_options(p);
    probe_tls_configure(p->h, c->tls_skip_verify ? NULL : curl_loop_system_ca(l));
    const struct curl_transfer_options options = {.timeout = c->timeout,
                                                  .begin_lookup = begin_lookup_cb,
                                                  .open_socket = open_socket_cb,
                                                  .done = on_done,
                                                  .user = p};
    if (r == 0)
        r = curl_loop_start(l, p->h, &options, &p->transfer);
    if (r < 0)
        probe_free(p);
    else
        *ret = p;
    return r;
}
