// SPDX-License-Identifier: Apache-2.0
#include "net/remote.h"

#include <errno.h>

#include "base/arena.h"
#include "base/buf.h"
#include "base/list.h"
#include "net/curl_loop.h"

#define UNIX_SCHEME "unix://"
#define DEFAULT_TIMEOUT (5 * NSEC_SEC)
#define ANSWER_MAX ((size_t)16 << 20)

struct remote {
    struct curl_loop *curl;
    struct arena *arena; /* cf */
    struct remote_config cf;
    const char *base, *socket;     /* "http://127.0.0.1:8500"; NULL: no Unix socket */
    struct curl_slist *connect_to; /* where the name in `base` is; NULL: there */
    struct list calls;
};

struct remote_call {
    struct list node;
    CURL *h;
    struct curl_transfer *transfer;
    struct curl_slist *headers;
    struct buf request, answer;
    remote_answer_cb cb;
    void *user;
    char error[CURL_ERROR_SIZE];
};

/* ---- who is asked ---- */

/* The name stands in the URL, so certificate and SNI go by it; the connection goes where it went
 * without. */
static int set_server_name(struct remote *c)
{
    const char *host = strstr(c->base, "://") + 3;
    const char *port = strchr(host[0] == '[' ? host + strcspn(host, "]") : host, ':');
    size_t scheme = (size_t)(host - c->base), n = port ? (size_t)(port - host) : strcspn(host, "/");
    const char *rest = host + n;
    const char *to = arena_printf(c->arena, "::%.*s:", (int)n, host);
    const char *base =
        arena_printf(c->arena, "%.*s%s%s", (int)scheme, c->base, c->cf.server_name, rest);
    if (!to || !base || !(c->connect_to = curl_slist_append(NULL, to)))
        return -ENOMEM;
    c->base = base;
    return 0;
}

static int set_address(struct remote *c)
{
    const char *address = c->cf.address;
    if (has_prefix(address, UNIX_SCHEME)) {
        c->socket = address + strlen(UNIX_SCHEME);
        c->base = "http://localhost";
    } else if (strstr(address, "://")) {
        c->base = arena_strndup(c->arena, address, strlen(address) - has_suffix(address, "/"));
    } else {
        c->base = arena_printf(c->arena, "%s://%s", c->cf.ssl ? "https" : "http", address);
    }
    if (!c->base)
        return -ENOMEM;
    return isempty(c->cf.server_name) || c->socket ? 0 : set_server_name(c);
}

static int copy_config(struct remote *c, const struct remote_config *cf)
{
    const char **texts[] = {&c->cf.address,   &c->cf.auth,     &c->cf.ca_file,    &c->cf.ca_path,
                            &c->cf.cert_file, &c->cf.key_file, &c->cf.server_name};
    c->cf = *cf;
    for (size_t i = 0; i < ARRAY_LEN(texts); i++)
        if (*texts[i] && !(*texts[i] = arena_strdup(c->arena, *texts[i])))
            return -ENOMEM;
    return set_address(c);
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

static void call_free(struct remote_call *k)
{
    list_del(&k->node);
    curl_easy_cleanup(k->h);
    curl_slist_free_all(k->headers);
    buf_free(&k->request);
    buf_free(&k->answer);
    free(k);
}

struct remote_call *remote_cancel(struct remote_call *k)
{
    if (k) {
        curl_transfer_cancel(k->transfer);
        call_free(k);
    }
    return NULL;
}

struct remote *remote_free(struct remote *c)
{
    if (!c)
        return NULL;
    while (!list_empty(&c->calls))
        remote_cancel(list_item(c->calls.next, struct remote_call, node));
    curl_loop_free(c->curl);
    curl_slist_free_all(c->connect_to);
    arena_free(c->arena);
    free(c);
    return NULL;
}

/* ---- calls ---- */

static size_t on_data(char *p, size_t size, size_t n, void *user)
{
    struct remote_call *k = user;
    if (k->answer.n + size * n > ANSWER_MAX)
        return 0;
    buf_add(&k->answer, p, size * n);
    return k->answer.failed ? 0 : size * n;
}

static void on_done(void *user, CURL *h, CURLcode r)
{
    struct remote_call *k = user;
    long status = 0;
    curl_easy_getinfo(h, CURLINFO_RESPONSE_CODE, &status);
    if (r != CURLE_OK)
        k->cb(k->user, 0, str_of(k->error[0] ? k->error : curl_easy_strerror(r)));
    else
        k->cb(k->user, (int)status, k->answer.n ? buf_str(&k->answer) : str_of(""));
    call_free(k);
}

static void set_tls(const struct remote *c, CURL *h)
{
    if (!c->cf.trusts_all && isempty(c->cf.ca_file) && isempty(c->cf.ca_path))
        system_ca_use(curl_loop_system_ca(c->curl), h);
    if (!isempty(c->cf.ca_file))
        curl_easy_setopt(h, CURLOPT_CAINFO, c->cf.ca_file);
    if (!isempty(c->cf.ca_path))
        curl_easy_setopt(h, CURLOPT_CAPATH, c->cf.ca_path);
    curl_easy_setopt(h, CURLOPT_SSLCERT, c->cf.cert_file);
    curl_easy_setopt(h, CURLOPT_SSLKEY, c->cf.key_file);
    curl_easy_setopt(h, CURLOPT_SSL_VERIFYPEER, c->cf.trusts_all ? 0L : 1L);
    curl_easy_setopt(h, CURLOPT_SSL_VERIFYHOST, c->cf.trusts_all ? 0L : 2L);
    curl_easy_setopt(h, CURLOPT_CONNECT_TO, c->connect_to);
}

static void set_options(const struct remote *c, struct remote_call *k,
                        const struct remote_request *q, const char *url)
{
    nsec_t timeout = q->wait + (c->cf.timeout > 0 ? c->cf.timeout : DEFAULT_TIMEOUT);
    curl_easy_setopt(k->h, CURLOPT_URL, url);
    curl_easy_setopt(k->h, CURLOPT_PROTOCOLS_STR, "http,https");
    curl_easy_setopt(k->h, CURLOPT_PROXY, "");
    curl_easy_setopt(k->h, CURLOPT_HTTPHEADER, k->headers);
    curl_easy_setopt(k->h, CURLOPT_TIMEOUT_MS, (long)(timeout / NSEC_MSEC));
    curl_easy_setopt(k->h, CURLOPT_UNIX_SOCKET_PATH, c->socket);
    curl_easy_setopt(k->h, CURLOPT_USERPWD, c->cf.auth);
    set_tls(c, k->h);
    curl_easy_setopt(k->h, CURLOPT_WRITEFUNCTION, on_data);
    curl_easy_setopt(k->h, CURLOPT_WRITEDATA, k);
    curl_easy_setopt(k->h, CURLOPT_ERRORBUFFER, k->error);
    if (!streq(q->method, "GET")) {
        curl_easy_setopt(k->h, CURLOPT_POSTFIELDSIZE_LARGE, (curl_off_t)k->request.n);
        curl_easy_setopt(k->h, CURLOPT_POSTFIELDS, nonull(k->request.p));
        curl_easy_setopt(k->h, CURLOPT_CUSTOMREQUEST, q->method);
    }
}

static int add_headers(struct remote_call *k, const struct remote_request *q)
{
    for (size_t i = 0; i < ARRAY_LEN(q->headers); i++) {
        cleanup_buf struct buf b = {0};
        if (isempty(q->headers[i].value) || strpbrk(q->headers[i].value, "\r\n"))
            continue;
        buf_printf(&b, "%s: %s", q->headers[i].name, q->headers[i].value);
        struct curl_slist *more = b.failed ? NULL : curl_slist_append(k->headers, b.p);
        if (!more)
            return -ENOMEM;
        k->headers = more;
    }
    return 0;
}

int remote_ask(struct remote *c, const struct remote_request *q, remote_answer_cb answer,
               void *user, struct remote_call **ret)
{
    cleanup_buf struct buf url = {0};
    struct remote_call *k = calloc(1, sizeof(*k));
    if (!k)
        return -ENOMEM;
    list_init(&k->node);
    k->cb = answer;
    k->user = user;
    k->h = curl_easy_init();
    buf_add_str(&k->request, q->body);
    buf_printf(&url, "%s%s", c->base, q->path);
    if (!k->h || k->request.failed || url.failed || add_headers(k, q) < 0) {
        call_free(k);
        return -ENOMEM;
    }
    set_options(c, k, q, url.p);
    int r = curl_loop_start(c->curl, k->h, on_done, k, &k->transfer);
    if (r < 0) {
        call_free(k);
        return r;
    }
    list_add_tail(&c->calls, &k->node);
    if (ret)
        *ret = k;
    return 0;
}

uint64_t remote_number(const struct remote_call *k, const char *header)
{
    struct curl_header *h;
    uint64_t n;
    return curl_easy_header(k->h, header, 0, CURLH_HEADER, -1, &h) == CURLHE_OK &&
                   parse_u64(str_of(h->value), &n) == 0
               ? n
               : 0;
}
