// SPDX-License-Identifier: Apache-2.0
/* Serves the web UI: the same page for every path below /ui, and its static assets. None of them
 * contains cluster data. */
#include "http/coding.h"
#include "http/endpoints.h"
#include "ui/assets.h"

#define POLICY                                                                                     \
    {"Content-Security-Policy", "default-src 'self'; base-uri 'none'; object-src 'none'; "         \
                                "form-action 'none'; frame-ancestors 'none'"},                     \
        {"X-Content-Type-Options", "nosniff"},                                                     \
    {                                                                                              \
        "Referrer-Policy", "same-origin"                                                           \
    }

static const struct skv page_headers[] = {POLICY, {"Cache-Control", "no-cache"}, {NULL}};
static const struct skv asset_headers[] = {
    POLICY, {"Cache-Control", "max-age=31536000, immutable"}, {NULL}};

static void send_asset(const struct http_request *req, struct http_response *resp,
                       const struct ui_asset *a)
{
    static const struct skv types[] = {{".html", "text/html; charset=utf-8"},
                                       {".js", "text/javascript; charset=utf-8"},
                                       {".css", "text/css; charset=utf-8"},
                                       {".svg", "image/svg+xml"}};
    if (!ui_assets->path) {
        http_error(resp, 404, "This agent was built without the web interface (-Dui=false)");
        return;
    }
    if (!req->api->ui) {
        http_error(resp, 404, "The web interface is switched off: ui.enabled is false");
        return;
    }
    if (!coding_gunzip(str_n((const char *)a->bytes, a->n), a->plain_size, &resp->body)) {
        http_error(resp, 500, "out of memory");
        return;
    }
    for (size_t i = 0; i < ARRAY_LEN(types); i++)
        if (streq(strrchr(a->path, '.'), types[i].key))
            resp->content_type = types[i].value;
    resp->status = 200;
    resp->headers = a == ui_assets ? page_headers : asset_headers;
}

static void serve_page(struct http_request *req, struct http_response *resp)
{
    send_asset(req, resp, ui_assets);
}

static void serve_asset(struct http_request *req, struct http_response *resp)
{
    const struct ui_asset *a = ui_assets;
    while (a->path && !streq(a->path, req->uri.path))
        a++;
    if (a->path || !ui_assets->path)
        send_asset(req, resp, a);
    else
        http_error(resp, 404, "This agent has another version of the page: load it again");
}

const struct http_route http_ui_routes[] = {
    {HTTP_GET, "/", .local = serve_page},
    {HTTP_GET, "/ui", .local = serve_page},
    {HTTP_GET, "/ui/", .local = serve_page},
    {HTTP_GET, "/ui/*", .local = serve_page},
    {HTTP_GET, "/ui/assets/*", .local = serve_asset},
    {0},
};
