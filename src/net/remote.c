// SPDX-License-Identifier: Apache-2.0
#include "net/remote.h"

#include <errno.h>
#include <stdio.h>

#include "base/arena.h"
#include "base/buf.h"
#include "base/list.h"
#include "net/curl_loop.h"
#include "net/curl_protocols.h"

#define UNIX_SCHEME "unix://"
#define DEFAULT_TIMEOUT (5 * NSEC_SEC)
#define CONNECT_TIMEOUT (10 * NSEC_SEC)
#define CA_CACHE_SECONDS 5L
#define DEFAULT_MAX_RESPONSE ((size_t)16 << 20)

struct remote {
    struct curl_loop *curl;
    struct arena *arena; /* Owns the strings. */
    struct remote_config cf;
    const char *base;   /* "http://127.0.0.1:8500" */
    const char *socket; /* The path of a Unix socket, or NULL. */
    struct list calls;
};

struct remote_call {
    struct list node;
    struct remote *remote;
    CURL *h;
    struct curl_transfer *transfer;
    struct curl_slist *headers, *connect_to;
    struct buf request, response, ca;
    struct buf head; /* The header lines of the last response. */
    remote_response_cb cb;
    void *user;
    nsec_t timeout;
    unsigned redirects_left;
    CURLcode result;
    char error[CURL_ERROR_SIZE];
};

static int copy_config(struct remote *c, const struct remote_config *cf)
{
    const char **texts[] = {&c->cf.address,   &c->cf.auth,     &c->cf.ca_file,    &c->cf.ca_path,
                            &c->cf.cert_file, &c->cf.key_file, &c->cf.server_name};
    c->cf = *cf;
    for (size_t i = 0; i < ARRAY_LEN(texts); i++)
        if (*texts[i] && !(*texts[i] = arena_strdup(c->arena, *texts[i])))
            return -ENOMEM;
    c->cf.timeout = cf->timeout > 0 ? cf->timeout : DEFAULT_TIMEOUT;
    c->cf.max_response = cf->max_response ? cf->max_response : DEFAULT_MAX_RESPONSE;
    const char *address = nonull(c->cf.address);
    if (has_prefix(address, UNIX_SCHEME)) {
        c->socket = address + strlen(UNIX_SCHEME);
        c->base = "http://localhost";
    } else if (!*address || strstr(address, "://")) {
        size_t n = strlen(address);
        while (n && address[n - 1] == '/')
            n--;
        c->base = arena_strndup(c->arena, address, n);
    } else {
        c->base = arena_printf(c->arena, "%s://%s", c->cf.ssl ? "https" : "http", address);
    }
    return c->base ? 0 : -ENOMEM;
}

struct remote *remote_new(uv_loop_t *loop, const struct remote_config *cf)
{
    struct remote *c = calloc(1, sizeof(*c));
    if (!c)
        return NULL;
    list_init(&c->calls);
    c->arena = arena_new(0);
    c->curl = curl_loop_new(loop);
    if (!c->arena || !c->curl || copy_config(c, cf) < 0)
        return remote_free(c);
    return c;
}

struct remote_call *remote_cancel(struct remote_call *k)
{
    if (!k)
        return NULL;
    curl_transfer_cancel(k->transfer);
    list_del(&k->node);
    curl_loop_free_handle(k->h);
    curl_slist_free_all(k->headers);
    curl_slist_free_all(k->connect_to);
    buf_free(&k->request);
    buf_free(&k->response);
    buf_free(&k->ca);
    buf_free(&k->head);
    free(k);
    return NULL;
}

struct remote *remote_free(struct remote *c)
{
    if (!c)
        return NULL;
    while (!list_empty(&c->calls))
        remote_cancel(list_item(c->calls.next, struct remote_call, node));
    curl_loop_free(c->curl);
    arena_free(c->arena);
    free(c);
    return NULL;
}

/* Returns the "scheme://authority" at the beginning of a URL. */
static struct str origin_of(const char *url)
{
    const char *authority = strstr(url, "://");
    authority = authority ? authority + 3 : url;
    return str_n(url, (size_t)(authority - url) + strcspn(authority, "/?#"));
}

/* A configured server name replaces the host in the URL, so that SNI and the certificate check use
 * it. The connection still goes to the host. */
static int set_url(struct remote_call *k, const char *url)
{
    cleanup_buf struct buf named = {0}, route = {0};
    const char *name = k->remote->cf.server_name, *host = strstr(url, "://");
    if (isempty(name) || k->remote->socket || !host)
        return curl_easy_setopt(k->h, CURLOPT_URL, url) == CURLE_OK ? 0 : -ENOMEM;
    host += 3;
    const size_t length =
        *host == '[' ? strcspn(host, "]") + !!strchr(host, ']') : strcspn(host, ":/");
    buf_printf(&named, "%.*s%s%s", (int)(host - url), url, name, host + length);
    buf_printf(&route, "::%.*s:", (int)length, host);
    curl_slist_free_all(k->connect_to);
    k->connect_to = route.failed ? NULL : curl_slist_append(NULL, route.p);
    curl_easy_setopt(k->h, CURLOPT_CONNECT_TO, k->connect_to);
    return k->connect_to && !named.failed &&
                   curl_easy_setopt(k->h, CURLOPT_URL, named.p) == CURLE_OK
               ? 0
               : -ENOMEM;
}

static size_t response_data_cb(char *p, size_t size, size_t n, void *user)
{
    struct remote_call *k = user;
    if (k->response.n + size * n > k->remote->cf.max_response)
        return 0;
    buf_add(&k->response, p, size * n);
    return k->response.failed ? 0 : size * n;
}

static size_t response_header_cb(char *p, size_t size, size_t n, void *user)
{
    struct remote_call *k = user;
    if (size * n > 5 && memcmp(p, "HTTP/", 5) == 0)
        buf_reset(&k->head);
    buf_add(&k->head, p, size * n);
    return k->head.failed || k->head.n > k->remote->cf.max_response ? 0 : size * n;
}

static void transfer_done_cb(void *user, CURL *h, CURLcode result);

static int start_transfer(struct remote_call *k)
{
    const struct curl_transfer_options options = {.timeout = k->timeout,
                                                  .connect_timeout = CONNECT_TIMEOUT,
                                                  .done = transfer_done_cb,
                                                  .user = k};
    return curl_loop_start(k->remote->curl, k->h, &options, &k->transfer);
}

/* Returns whether the request has been sent again. */
static bool follow_redirect(struct remote_call *k, long status)
{
    const struct remote_config *cf = &k->remote->cf;
    char *from = NULL, *to = NULL;
    curl_easy_getinfo(k->h, CURLINFO_EFFECTIVE_URL, &from);
    curl_easy_getinfo(k->h, CURLINFO_REDIRECT_URL, &to);
    if (!from || !to || !k->redirects_left || (status == 303 && cf->redirects == REDIRECT_ONCE))
        return false;
    if (strncasecmp(from, "https:", 6) == 0 && strncasecmp(to, "https:", 6) != 0)
        return false;
    if (cf->redirects == REDIRECT_SAME_SERVER && !str_eq(origin_of(from), origin_of(to)))
        return false;
    k->redirects_left--;
    buf_reset(&k->response);
    return set_url(k, to) == 0 && start_transfer(k) == 0;
}

/* Failures with the same cause must have the same text, because callers report each change of it.
 * libcurl's own texts for these errors include the elapsed time. */
static const char *describe_failure(struct remote_call *k)
{
    char *url = NULL;
    long system_error = 0;
    curl_easy_getinfo(k->h, CURLINFO_EFFECTIVE_URL, &url);
    curl_easy_getinfo(k->h, CURLINFO_OS_ERRNO, &system_error);
    const struct str origin =
        k->remote->socket ? str_of(k->remote->socket) : origin_of(nonull(url));
    const char *at = memrchr(origin.p, '@', origin.n); /* A password may precede the "@". */
    const struct str peer = at ? str_n(at + 1, origin.n - (size_t)(at + 1 - origin.p)) : origin;
    if (k->result == CURLE_COULDNT_CONNECT)
        snprintf(k->error, sizeof(k->error), "cannot connect to " STR_FMT ": %s", STR_ARG(peer),
                 strerror(system_error ? (int)system_error : ECONNREFUSED));
    else if (k->result == CURLE_OPERATION_TIMEDOUT)
        snprintf(k->error, sizeof(k->error), "the request to " STR_FMT " timed out", STR_ARG(peer));
    else if (k->result == CURLE_WRITE_ERROR)
        snprintf(k->error, sizeof(k->error), "the answer is longer than %zu MiB",
                 k->remote->cf.max_response >> 20);
    return *k->error ? k->error : curl_easy_strerror(k->result);
}

static void transfer_done_cb(void *user, CURL *h, CURLcode result)
{
    struct remote_call *k = user;
    long status = 0;
    k->transfer = NULL;
    k->result = result;
    curl_easy_getinfo(h, CURLINFO_RESPONSE_CODE, &status);
    if (result != CURLE_OK)
        k->cb(k->user, 0, str_of(describe_failure(k)));
    else if (follow_redirect(k, status))
        return;
    else
        k->cb(k->user, (int)status, k->response.n ? buf_str(&k->response) : str_of(""));
    remote_cancel(k);
}

static int set_tls(const struct remote *c, CURL *h, const char *ca)
{
    curl_easy_setopt(h, CURLOPT_SSLCERT, c->cf.cert_file);
    curl_easy_setopt(h, CURLOPT_SSLKEY, c->cf.key_file);
    curl_easy_setopt(h, CURLOPT_SSL_VERIFYPEER, c->cf.skip_verify ? 0L : 1L);
    curl_easy_setopt(h, CURLOPT_SSL_VERIFYHOST, c->cf.skip_verify ? 0L : 2L);
    if (!isempty(ca))
        return ca_pem_use(ca, h);
    curl_easy_setopt(h, CURLOPT_CAPATH, NULL); /* The default is the system's CA directory. */
    curl_easy_setopt(h, CURLOPT_CAINFO, isempty(c->cf.ca_file) ? NULL : c->cf.ca_file);
#if CURL_AT_LEAST_VERSION(7, 87, 0) /* Earlier versions have no cache. */
    if (!isempty(c->cf.ca_file))    /* libcurl would not notice a new file for a day. */
        curl_easy_setopt(h, CURLOPT_CA_CACHE_TIMEOUT, CA_CACHE_SECONDS);
#endif
    if (!isempty(c->cf.ca_path))
        ca_directory_use(c->cf.ca_path, h);
    else if (isempty(c->cf.ca_file) && !c->cf.skip_verify)
        system_ca_use(curl_loop_system_ca(c->curl), h);
    return 0;
}

static void set_options(const struct remote *c, struct remote_call *k,
                        const struct remote_request *q)
{
    const bool is_get = streq(q->method, "GET");
    if (c->cf.redirects == REDIRECT_ONCE)
        k->redirects_left = 1;
    else if (is_get && (c->cf.redirects == REDIRECT_SAME_SERVER || !k->headers))
        k->redirects_left = 3;
    k->timeout = q->wait + c->cf.timeout;
    curl_protocols_http_only(k->h);
    curl_easy_setopt(k->h, CURLOPT_NOSIGNAL, 1L);
    curl_easy_setopt(k->h, CURLOPT_PROXY, *c->base ? "" : NULL);
    curl_easy_setopt(k->h, CURLOPT_ACCEPT_ENCODING, *c->base ? NULL : "");
    curl_easy_setopt(k->h, CURLOPT_UNIX_SOCKET_PATH, c->socket);
    curl_easy_setopt(k->h, CURLOPT_USERPWD, c->cf.auth);
    curl_easy_setopt(k->h, CURLOPT_HEADERFUNCTION, response_header_cb);
    curl_easy_setopt(k->h, CURLOPT_HEADERDATA, k);
    curl_easy_setopt(k->h, CURLOPT_WRITEFUNCTION, response_data_cb);
    curl_easy_setopt(k->h, CURLOPT_WRITEDATA, k);
    curl_easy_setopt(k->h, CURLOPT_ERRORBUFFER, k->error);
    if (!is_get) {
        curl_easy_setopt(k->h, CURLOPT_POSTFIELDSIZE_LARGE, (curl_off_t)k->request.n);
        curl_easy_setopt(k->h, CURLOPT_POSTFIELDS, nonull(k->request.p));
        curl_easy_setopt(k->h, CURLOPT_CUSTOMREQUEST, q->method);
    }
}

static int add_header(struct remote_call *k, const struct remote_header *header)
{
    cleanup_buf struct buf b = {0};
    if (isempty(header->value) || strpbrk(header->value, "\r\n"))
        return 0;
    buf_printf(&b, "%s: %s", header->name, header->value);
    struct curl_slist *more = b.failed ? NULL : curl_slist_append(k->headers, b.p);
    if (!more)
        return -ENOMEM;
    k->headers = more;
    return curl_easy_setopt(k->h, CURLOPT_HTTPHEADER, more) == CURLE_OK ? 0 : -ENOMEM;
}

static int prepare_request(struct remote_call *k, const struct remote_request *q)
{
    cleanup_buf struct buf url = {0};
    buf_add_str(&k->request, q->body);
    buf_printf(&url, "%s%s", k->remote->base, q->path);
    buf_addz(&k->ca, nonull(q->ca));
    if (!k->h || k->ca.failed || k->request.failed || url.failed)
        return -ENOMEM;
    for (size_t i = 0; i < ARRAY_LEN(q->headers); i++)
        if (add_header(k, &q->headers[i]) < 0)
            return -ENOMEM;
    set_options(k->remote, k, q);
    int r = add_header(k, &(struct remote_header){"Accept", "application/json"});
    if (r == 0)
        r = set_tls(k->remote, k->h, k->ca.p);
    return r < 0 ? r : set_url(k, url.p);
}

int remote_send(struct remote *c, const struct remote_request *q, remote_response_cb cb, void *user,
                struct remote_call **ret)
{
    struct remote_call *k = malloc(sizeof(*k));
    if (!k)
        return -ENOMEM;
    *k = (struct remote_call){.remote = c, .h = curl_easy_init(), .cb = cb, .user = user};
    list_add_tail(&c->calls, &k->node);
    int r = prepare_request(k, q);
    if (r == 0)
        r = start_transfer(k);
    if (r < 0)
        remote_cancel(k);
    else if (ret)
        *ret = k;
    return r;
}

static struct str find_header(const struct remote_call *k, const char *header)
{
    const size_t length = strlen(header);
    for (const char *line = nonull(k->head.p); (line = strchr(line, '\n'));) {
        if (strncasecmp(++line, header, length) != 0 || line[length] != ':')
            continue;
        const char *value = line + length + 1 + strspn(line + length + 1, " \t");
        size_t n = strcspn(value, "\r\n");
        while (n && strchr(" \t", value[n - 1]))
            n--;
        return str_n(value, n);
    }
    return str_of("");
}

uint64_t remote_header_number(const struct remote_call *k, const char *header)
{
    uint64_t n;
    return parse_u64(find_header(k, header), &n) == 0 ? n : 0;
}

nsec_t remote_response_date(const struct remote_call *k)
{
    const struct str value = find_header(k, "Date");
    cleanup_free char *text = strndup(value.p, value.n);
    const time_t seconds = text ? curl_getdate(text, NULL) : 0;
    return seconds > 0 && seconds < INT64_MAX / NSEC_SEC ? seconds * NSEC_SEC : 0;
}

bool remote_is_unreachable(const struct remote_call *k)
{
    return k->result == CURLE_COULDNT_CONNECT || k->result == CURLE_COULDNT_RESOLVE_HOST;
}
