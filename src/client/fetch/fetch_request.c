// SPDX-License-Identifier: Apache-2.0
#include "client/fetch/fetch_request.h"

#include <errno.h>
#include <strings.h>

#include "net/curl_protocols.h"
#include "net/proxy.h"
#include "net/system_ca.h"

static const char *proxy_variable(const struct fetch_spec *s, const char *name)
{
    const char *value = smap_get(&s->env, name);
    return isempty(value) ? smap_get(&s->env, "all_proxy") : value;
}

const char *fetch_proxy_for(const struct fetch_spec *s, const char *url)
{
    const struct proxy_settings settings = {.http = proxy_variable(s, "http_proxy"),
                                            .https = proxy_variable(s, "https_proxy"),
                                            .no_proxy = smap_get(&s->env, "no_proxy"),
                                            .dot_includes_domain = true};
    return proxy_select(&settings, url);
}

static int add_header(struct fetch_request *request, const char *name, const char *value,
                      struct err *err)
{
    cleanup_buf struct buf line = {0};
    const int r = fetch_check_header(name, value, err);
    if (r < 0)
        return r;
    buf_printf(&line, isempty(value) ? "%s;%s" : "%s: %s", name, nonull(value));
    struct curl_slist *list = line.failed ? NULL : curl_slist_append(request->headers, line.p);
    if (!list)
        return -ENOMEM;
    request->headers = list;
    return 0;
}

static bool is_for_source_only(const char *name)
{
    return strcasecmp(name, "Authorization") == 0 || strcasecmp(name, "Cookie") == 0 ||
           strcasecmp(name, "Host") == 0;
}

static int add_headers(struct fetch_request *request, struct arena *a, struct err *err)
{
    const bool is_trusted = fetch_url_shares_credentials(request->source, request->url);
    const struct smap *given = &request->spec->headers;
    struct smap own = {0};
    int r = request->signer ? s3_sign(request->signer, a, request->url->text, &own) : 0;
    if (r == 0 && !fetch_header(request->spec, "Accept-Encoding"))
        r = smap_set(a, &own, "Accept-Encoding", "identity");
    if (r == 0 && request->range_from >= 0)
        r = smap_set(a, &own, request->condition, request->validator);
    for (size_t i = 0; r == 0 && i < own.n; i++)
        r = add_header(request, own.items[i].key, own.items[i].value, err);
    for (size_t i = 0; r == 0 && i < given->n; i++)
        if (is_trusted || !is_for_source_only(given->items[i].key))
            r = add_header(request, given->items[i].key, given->items[i].value, err);
    return r;
}

static const char *choose_login(const struct fetch_request *request)
{
    if (request->url->login || !fetch_url_shares_credentials(request->source, request->url))
        return request->url->login;
    return request->source->login ? request->source->login : request->agent_login;
}

static int configure_tls(const struct fetch_spec *s, CURL *curl)
{
    struct curl_blob cert = {(void *)nonull(s->cert), strlen(nonull(s->cert)), CURL_BLOB_COPY},
                     key = {(void *)nonull(s->key), strlen(nonull(s->key)), CURL_BLOB_COPY};
    if (cert.len && key.len) {
        curl_easy_setopt(curl, CURLOPT_SSLCERT_BLOB, &cert);
        curl_easy_setopt(curl, CURLOPT_SSLKEY_BLOB, &key);
    }
    if (s->insecure) {
        curl_easy_setopt(curl, CURLOPT_SSL_VERIFYPEER, 0L);
        curl_easy_setopt(curl, CURLOPT_SSL_VERIFYHOST, 0L);
    } else if (!isempty(s->extra_ca_dir)) {
        ca_directory_add(s->extra_ca_dir, curl);
    }
    return isempty(s->ca) ? 0 : ca_pem_use(s->ca, curl);
}

int fetch_request_prepare(struct fetch_request *request, struct arena *a, CURL *curl,
                          struct err *err)
{
    const struct fetch_spec *s = request->spec;
    const char *range = arena_printf(a, "%lld-", (long long)request->range_from);
    const int r = range ? add_headers(request, a, err) : -ENOMEM;
    if (r < 0)
        return r;
    if (!isempty(s->connect_to) && !(request->connect_to = curl_slist_append(NULL, s->connect_to)))
        return -ENOMEM;
    curl_easy_reset(curl);
    curl_protocols_http_only(curl);
    curl_easy_setopt(curl, CURLOPT_URL, request->url->text);
    curl_easy_setopt(curl, CURLOPT_RANGE, request->range_from >= 0 ? range : NULL);
    curl_easy_setopt(curl, CURLOPT_HTTPHEADER, request->headers);
    curl_easy_setopt(curl, CURLOPT_USERPWD, choose_login(request));
    curl_easy_setopt(curl, CURLOPT_USERAGENT, "nomad-artifact-fetch");
    curl_easy_setopt(curl, CURLOPT_PROXY, fetch_proxy_for(s, request->url->text));
    curl_easy_setopt(curl, CURLOPT_NOPROXY, "");
    curl_easy_setopt(curl, CURLOPT_SUPPRESS_CONNECT_HEADERS, 1L);
    curl_easy_setopt(curl, CURLOPT_CONNECT_TO, request->connect_to);
    curl_easy_setopt(curl, CURLOPT_CONNECTTIMEOUT, 30L);
    curl_easy_setopt(curl, CURLOPT_TCP_KEEPALIVE, 1L);
    curl_easy_setopt(curl, CURLOPT_NOSIGNAL, 1L);
    return configure_tls(s, curl);
}

void fetch_request_clear(struct fetch_request *request)
{
    curl_slist_free_all(take_ptr(request->headers));
    curl_slist_free_all(take_ptr(request->connect_to));
}
