// SPDX-License-Identifier: Apache-2.0
#include <curl/curl.h>
#include <errno.h>
#include <jansson.h>

#include "base/percent.h"
#include "cli/internal.h"
#include "cli/plain_http.h"
#include "net/proxy.h"
#include "net/system_ca.h"

static size_t on_body(char *p, size_t size, size_t n, void *ctx)
{
    buf_add(ctx, p, size * n);
    return size * n;
}

static size_t on_header(char *p, size_t size, size_t n, void *ctx)
{
    struct answer *a = ctx;
    struct str line = str_n(p, size * n);
    static const char name[] = "X-Nomad-Index:", next[] = "X-Nomad-NextToken:";
    static const char warning[] = "X-Nomad-Warning: ";
    if (line.n > sizeof(warning) && strncasecmp(line.p, warning, sizeof(warning) - 1) == 0) {
        size_t end = sizeof(warning) - 1;
        while (end < line.n && p[end] >= ' ' && p[end] <= '~')
            end++;
        fprintf(stderr, "Warning: the agent has %.*s\n", (int)(end - sizeof(warning) + 1),
                p + sizeof(warning) - 1);
    }
    if (!a)
        return line.n;
    if (line.n > sizeof(name) && strncasecmp(line.p, name, sizeof(name) - 1) == 0)
        a->index = strtoull(p + sizeof(name) - 1, NULL, 10);
    if (line.n > sizeof(next) && strncasecmp(line.p, next, sizeof(next) - 1) == 0) {
        const char *from = p + sizeof(next) - 1 + strspn(p + sizeof(next) - 1, " \t");
        a->next_token = arena_strndup(a->arena, from, strcspn(from, "\r\n"));
    }
    return line.n;
}

const char *url_escape(struct cli *c, const char *text)
{
    struct buf b = {0};
    percent_encode(&b, str_of(nonull(text)));
    const char *r = arena_strndup(c->arena, nonull(b.p), b.n);
    buf_free(&b);
    return r;
}

/* A server is asked by the name its certificate has, wherever it is. */
static const char *base_url(struct cli *c)
{
    if (has_prefix(c->address, "unix://"))
        return "http://localhost";
    if (isempty(c->tls.server_name) || !has_prefix(c->address, "https://"))
        return c->address;
    const char *host = c->address + strlen("https://"), *port = strrchr(host, ':');
    if (!c->connect_to)
        c->connect_to = curl_slist_append(NULL, arena_printf(c->arena, "::%s", host));
    return arena_printf(c->arena, "https://%s%s", c->tls.server_name, port ? port : "");
}

static const char *full_url(struct cli *c, const char *path)
{
    const char *base = base_url(c), *sep = strchr(path, '?') ? "&" : "?";
    size_t n = strlen(base);
    while (n && base[n - 1] == '/')
        n--;
    const char *url = arena_printf(c->arena, "%.*s%s", (int)n, base, path);
    if (!isempty(c->region)) {
        url = arena_printf(c->arena, "%s%sregion=%s", url, sep, url_escape(c, c->region));
        sep = "&";
    }
    if (!isempty(c->ns) && !strstr(path, "namespace="))
        url = arena_printf(c->arena, "%s%snamespace=%s", url, sep, url_escape(c, c->ns));
    return url;
}

static void set_tls(const struct cli *c, CURL *h)
{
    if (!isempty(c->tls.ca_cert))
        curl_easy_setopt(h, CURLOPT_CAINFO, c->tls.ca_cert);
    if (!isempty(c->tls.ca_path))
        curl_easy_setopt(h, CURLOPT_CAPATH, c->tls.ca_path);
    if (!isempty(c->tls.client_cert))
        curl_easy_setopt(h, CURLOPT_SSLCERT, c->tls.client_cert);
    if (!isempty(c->tls.client_key))
        curl_easy_setopt(h, CURLOPT_SSLKEY, c->tls.client_key);
    if (c->connect_to && !isempty(c->tls.server_name))
        curl_easy_setopt(h, CURLOPT_CONNECT_TO, c->connect_to);
    if (c->tls.skip_verify) {
        curl_easy_setopt(h, CURLOPT_SSL_VERIFYPEER, 0L);
        curl_easy_setopt(h, CURLOPT_SSL_VERIFYHOST, 0L);
    }
}

void *api_streams_new(void)
{
    curl_global_init(CURL_GLOBAL_DEFAULT); /* Only curl_easy_init() calls this by itself. */
    return curl_multi_init();
}

void *api_handle(struct cli *c, const char *path, struct curl_slist **headers)
{
    CURL *h = curl_easy_init();
    if (h && c->tls.ca_pem && ca_pem_use(c->tls.ca_pem, h) < 0)
        curl_easy_cleanup(take_ptr(h));
    if (!h)
        return NULL;
    curl_easy_setopt(h, CURLOPT_URL, full_url(c, path));
    if (has_prefix(c->address, "unix://"))
        curl_easy_setopt(h, CURLOPT_UNIX_SOCKET_PATH, c->address + strlen("unix://"));
    curl_easy_setopt(h, CURLOPT_PROXY, proxy_for(c->address, getenv));
    curl_easy_setopt(h, CURLOPT_NOPROXY, ""); /* has been heeded */
    curl_easy_setopt(h, CURLOPT_HEADERFUNCTION, on_header);
    set_tls(c, h);
    if (!isempty(getenv("NOMAD_HTTP_AUTH"))) /* "user:password" for a proxy in front of the agent */
        curl_easy_setopt(h, CURLOPT_USERPWD, getenv("NOMAD_HTTP_AUTH"));
    c->curl_error[0] = '\0';
    curl_easy_setopt(h, CURLOPT_ERRORBUFFER, c->curl_error);
    if (!isempty(c->token))
        *headers =
            curl_slist_append(*headers, arena_printf(c->arena, "X-Nomad-Token: %s", c->token));
    for (const char **more = c->headers; more && *more; more++)
        *headers = curl_slist_append(*headers, *more);
    *headers = curl_slist_append(*headers, "Expect:");
    curl_easy_setopt(h, CURLOPT_HTTPHEADER, *headers);
    curl_easy_setopt(h, CURLOPT_CONNECTTIMEOUT, 5L);
    /* A blocking query or a stream would otherwise wait for ever for a machine that has died. */
    curl_easy_setopt(h, CURLOPT_TCP_KEEPALIVE, 1L);
    curl_easy_setopt(h, CURLOPT_TCP_KEEPIDLE, 10L);
    curl_easy_setopt(h, CURLOPT_TCP_KEEPINTVL, 5L);
    curl_easy_setopt(h, CURLOPT_NOSIGNAL, 1L);
    curl_easy_setopt(h, CURLOPT_TIMEOUT_MS, c->timeout_ms);
    return h;
}

/* What an agent never answers: web pages and redirections. Else NULL. */
static const char *describe_strange(struct cli *c, long status, const char *type, const char *to,
                                    struct str body)
{
    if (status >= 300 && status < 400)
        return arena_printf(c->arena, "a redirection%s%s", to ? " to " : "", nonull(to));
    body = str_n(body.p, MIN(body.n, strlen("<!doctype html")));
    bool page = (type && strncasecmp(type, "text/html", strlen("text/html")) == 0) ||
                (body.n && strncasecmp(body.p, "<!doctype html", body.n) == 0 && body.n > 5) ||
                (body.n > 5 && strncasecmp(body.p, "<html", 5) == 0);
    return page ? "a web page" : NULL;
}

static const char *strange(struct cli *c, CURL *h, long status, struct str body)
{
    char *type = NULL, *to = NULL;
    curl_easy_getinfo(h, CURLINFO_CONTENT_TYPE, &type);
    curl_easy_getinfo(h, CURLINFO_REDIRECT_URL, &to);
    return describe_strange(c, status, type, to, body);
}

static int no_agent(struct cli *c, long status, const char *what)
{
    return err_set(&c->err, status >= 400 ? (int)status : -EPROTO,
                   "there is no Nomad agent at %s: it answers with %s (HTTP status %ld)",
                   c->address, what, status);
}

int api_unexpected(struct cli *c, long status, const char *strange, const char *text)
{
    if (strange)
        return no_agent(c, status, strange);
    return err_set(&c->err, (int)status, "Unexpected response code: %ld (%s)%s", status,
                   isempty(text) ? "no text" : text, status == 403 ? nonull(c->denied_hint) : "");
}

struct answer api_call(struct cli *c, const char *method, const char *path, const char *body)
{
    return api_call_bytes(c, method, path, body ? str_of(body) : (struct str){0});
}

static const char *find_header(struct cli *c, const char *head, const char *name)
{
    const char *line = strcasestr(head, arena_printf(c->arena, "\n%s:", name));
    if (!line)
        return NULL;
    const char *value = strchr(line, ':') + 1;
    value += strspn(value, " \t");
    return arena_strndup(c->arena, value, strcspn(value, "\r\n"));
}

static void read_plain_head(struct cli *c, char *head, struct answer *a)
{
    for (char *line = head, *end; (end = strchr(line, '\n')); line = end + 1)
        on_header(line, 1, (size_t)(end + 1 - line), a);
    a->strange = describe_strange(c, a->status, find_header(c, head, "Content-Type"),
                                  find_header(c, head, "Location"), buf_str(&a->body));
}

/* Returns false if the request needs libcurl. */
static bool call_without_curl(struct cli *c, const char *method, const char *path, struct str body,
                              struct answer *ret)
{
    if (c->headers || !isempty(getenv("NOMAD_HTTP_AUTH")) || *proxy_for(c->address, getenv))
        return false;
    const struct plain_request q = {
        .method = method,
        .url = full_url(c, path),
        .socket_path = has_prefix(c->address, "unix://") ? c->address + strlen("unix://") : NULL,
        .token = c->token,
        .body = body,
        .timeout_ms = c->timeout_ms,
    };
    struct plain_response response = {0};
    const int r = plain_http_send(&q, &response);
    if (r == -ENOTSUP)
        return false;
    *ret = (struct answer){.arena = c->arena, .status = response.status, .body = response.body};
    if (r == 0)
        read_plain_head(c, response.head.p, ret);
    else
        api_no_plain_answer(c, r, method, path);
    buf_free(&response.head);
    return true;
}

static struct answer call_with_curl(struct cli *c, const char *method, const char *path,
                                    struct str body)
{
    struct answer a = {.arena = c->arena};
    struct curl_slist *headers = NULL;
    CURL *h = api_handle(c, path, &headers);
    if (!h) {
        err_set(&c->err, -ENOMEM, "out of memory");
        return a;
    }
    curl_easy_setopt(h, CURLOPT_CUSTOMREQUEST, method);
    if (body.p) {
        curl_easy_setopt(h, CURLOPT_POSTFIELDS, body.p);
        curl_easy_setopt(h, CURLOPT_POSTFIELDSIZE_LARGE, (curl_off_t)body.n);
    }
    curl_easy_setopt(h, CURLOPT_WRITEFUNCTION, on_body);
    curl_easy_setopt(h, CURLOPT_WRITEDATA, &a.body);
    curl_easy_setopt(h, CURLOPT_HEADERDATA, &a);
    CURLcode r = curl_easy_perform(h);
    if (r == CURLE_OK) {
        curl_easy_getinfo(h, CURLINFO_RESPONSE_CODE, &a.status);
        a.strange = strange(c, h, a.status, buf_str(&a.body));
    } else {
        api_no_answer(c, h, (int)r, method, path);
    }
    curl_easy_cleanup(h);
    curl_slist_free_all(headers);
    return a;
}

static struct answer call_once(struct cli *c, const char *method, const char *path, struct str body)
{
    struct answer a;
    if (!call_without_curl(c, method, path, body, &a))
        a = call_with_curl(c, method, path, body);
    if (a.status >= 300)
        api_unexpected(c, a.status, a.strange, a.body.p);
    c->last_index = a.index;
    c->unavailable = !a.status || a.status >= 500;
    return a;
}

struct answer api_call_bytes(struct cli *c, const char *method, const char *path, struct str body)
{
    struct answer a = call_once(c, method, path, body);
    if (!c->unavailable || !c->is_following || !streq(method, "GET"))
        return a;
    const nsec_t deadline = now_mono() + FOLLOW_TIMEOUT;
    (void)fail(c, "Connection lost, retrying: %s", c->err.text);
    while (api_pause_for_retry(c, deadline)) {
        buf_free(&a.body);
        a = call_once(c, method, path, body);
    }
    return a;
}

/* 0; or why the answer's body is not what was asked for, with c->err set. */
static int checked(struct cli *c, const struct answer *a, bool json)
{
    const char *p = nonull(a->body.p) + strspn(nonull(a->body.p), " \t\r\n");
    if (a->status == 0)
        return -EIO;
    if (a->strange)
        return no_agent(c, a->status, a->strange);
    if (a->status >= 400)
        return (int)a->status;
    return json && *p && !strchr("{[\"-0123456789tfn", *p) ? no_agent(c, a->status, "some text")
                                                           : 0;
}

int api_value(struct cli *c, const char *path, struct val *ret)
{
    struct answer a = api_call(c, "GET", path, NULL);
    int r = checked(c, &a, true);
    if (r == 0)
        r = val_from_json(c->arena, buf_str(&a.body), ret, &c->err);
    buf_free(&a.body);
    return r;
}

struct objs api_try_list(struct cli *c, const struct schema *s, const char *path)
{
    struct cli copy = *c;
    struct objs list;
    copy.is_following = false;
    const int r = api_get_list(&copy, s, path, &list);
    c->connect_to = copy.connect_to;
    return r ? (struct objs){0} : list;
}

int api_send(struct cli *c, const char *method, const char *path, const char *body,
             const struct schema *reply, void **ret)
{
    struct answer a = api_call(c, method, path, body);
    int r = checked(c, &a, reply);
    if (ret)
        *ret = NULL;
    if (r == 0 && reply && a.body.n && !streq(a.body.p, "null"))
        r = model_from_json(reply, c->arena, buf_str(&a.body), "", JSONF_LOCAL, ret, &c->err);
    buf_free(&a.body);
    return r;
}

int api_get(struct cli *c, const struct schema *s, const char *path, void **ret)
{
    return api_send(c, "GET", path, NULL, s, ret);
}

bool api_pause_for_retry(const struct cli *c, nsec_t deadline)
{
    if (!c->unavailable || now_mono() >= deadline)
        return false;
    sleep(1);
    return true;
}

int api_get_list(struct cli *c, const struct schema *s, const char *path, struct objs *ret)
{
    struct answer a = api_call(c, "GET", path, NULL);
    int r = checked(c, &a, true);
    *ret = (struct objs){0};
    c->next_token = a.next_token;
    json_error_t e;
    json_t *list = r == 0 ? json_loadb(nonull(a.body.p), a.body.n, JSON_DECODE_ANY, &e) : NULL;
    buf_free(&a.body);
    if (r)
        return r;
    if (!json_is_array(list) && !json_is_null(list)) {
        json_decref(list);
        return err_set(&c->err, -EINVAL, "%s: the answer is no list", path);
    }
    size_t n = json_array_size(list);
    ret->items = arena_array(c->arena, void *, n);
    for (size_t i = 0; r == 0 && i < n; i++) {
        r = model_from_json_tree(s, c->arena, json_array_get(list, i), "", JSONF_LOCAL,
                                 &ret->items[ret->n], &c->err);
        ret->n += r == 0;
    }
    json_decref(list);
    return r;
}

struct streaming {
    CURL *h;
    struct curl_slist *headers;
    const struct api_source *from;
    struct buf error;
    bool stopped, is_done;
    CURLcode result;
};

static size_t on_stream(char *p, size_t size, size_t n, void *ctx)
{
    struct streaming *s = ctx;
    long status = 0;
    curl_easy_getinfo(s->h, CURLINFO_RESPONSE_CODE, &status);
    if (status >= 300) {
        buf_add(&s->error, p, size * n);
        return size * n;
    }
    if (s->from->cb(s->from->ctx, p, size * n))
        return size * n;
    s->stopped = true;
    return 0;
}

int api_stream_finish(struct cli *c, void *multi, struct streaming *s)
{
    long status = 0;
    int q = 0;
    curl_multi_remove_handle(multi, s->h);
    curl_easy_getinfo(s->h, CURLINFO_RESPONSE_CODE, &status);
    if (status >= 300)
        q = api_unexpected(c, status, strange(c, s->h, status, buf_str(&s->error)), s->error.p);
    else if (s->result != CURLE_OK && !s->stopped)
        q = api_no_answer(c, s->h, (int)s->result, s->from->put ? "PUT" : "GET", s->from->path);
    curl_easy_cleanup(s->h);
    curl_slist_free_all(s->headers);
    buf_free(&s->error);
    return q;
}

int api_streams_step(void *multi, int timeout_ms)
{
    int running = 0, left;
    (void)curl_multi_poll(multi, NULL, 0, timeout_ms, NULL);
    const CURLMcode code = curl_multi_perform(multi, &running);
    for (const CURLMsg *m; (m = curl_multi_info_read(multi, &left));) {
        struct streaming *s;
        curl_easy_getinfo(m->easy_handle, CURLINFO_PRIVATE, &s);
        s->result = m->data.result;
        s->is_done = true;
    }
    return code == CURLM_OK ? running : 0;
}

bool api_stream_has_begun(const struct streaming *s)
{
    long status = 0;
    curl_easy_getinfo(s->h, CURLINFO_RESPONSE_CODE, &status);
    return status == 200;
}

bool api_stream_is_done(const struct streaming *s)
{
    return s->is_done;
}

struct streaming *api_stream_start(struct cli *c, void *multi, const struct api_source *from)
{
    struct streaming *s = arena_new_of(c->arena, struct streaming);
    s->from = from;
    s->h = api_handle(c, from->path, &s->headers);
    curl_easy_setopt(s->h, CURLOPT_WRITEFUNCTION, on_stream);
    curl_easy_setopt(s->h, CURLOPT_WRITEDATA, s);
    curl_easy_setopt(s->h, CURLOPT_PRIVATE, s);
    if (from->put) {
        curl_easy_setopt(s->h, CURLOPT_CUSTOMREQUEST, "PUT");
        curl_easy_setopt(s->h, CURLOPT_POSTFIELDS, from->put);
    }
    curl_multi_add_handle(multi, s->h);
    return s;
}

int api_each(struct cli *c, const struct api_source *from, size_t n, const char **ret_errors)
{
    struct streaming **s = arena_array(c->arena, struct streaming *, n);
    CURLM *all = api_streams_new();
    int r = 0;
    for (size_t i = 0; i < n; i++)
        s[i] = api_stream_start(c, all, &from[i]);
    while (n && api_streams_step(all, 1000))
        ;
    for (size_t i = 0; i < n; i++) {
        int q = api_stream_finish(c, all, s[i]);
        if (ret_errors)
            ret_errors[i] = q ? arena_strdup(c->arena, c->err.text) : NULL;
        r = r ? r : q;
    }
    curl_multi_cleanup(all);
    return r;
}

int api_stream(struct cli *c, const char *path, bool (*cb)(void *ctx, const char *p, size_t n),
               void *ctx)
{
    return api_each(c, &(struct api_source){.path = path, .cb = cb, .ctx = ctx}, 1, NULL);
}

bool to_stdout(void *ctx, const char *p, size_t n)
{
    FILE *to = ctx ? ctx : stdout;
    return fwrite(p, 1, n, to) == n && fflush(to) == 0;
}

bool to_buf(void *ctx, const char *p, size_t n)
{
    buf_add(ctx, p, n);
    return true;
}
