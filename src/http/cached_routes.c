// SPDX-License-Identifier: Apache-2.0
/* Serves ROUTE_SHARED routes from the response cache. A response is built and compressed once for
 * all identical requests, and a list encodes only the rows that no earlier or similar one has. Each
 * request is still authorized and pins the newest state. */
#include "http/exchange.h"

static bool only_waits(const char *parameter)
{
    return has_prefix(parameter, "index=") || has_prefix(parameter, "wait=");
}

/* These parameters decide which rows a list has, but not what is in a row. */
static bool only_selects(const char *parameter)
{
    static const char *const names[] = {
        "prefix=", "filter=", "namespace=", "per_page=", "next_token="};
    for (size_t i = 0; i < ARRAY_LEN(names); i++)
        if (has_prefix(parameter, names[i]))
            return true;
    return only_waits(parameter);
}

/* Returns the URI without some of its parameters, or NULL if out of memory. */
static const char *uri_without(const struct http_exchange *x, bool (*is_dropped)(const char *))
{
    if (!x->req.uri.n_params)
        return x->raw_uri;
    char *uri = arena_strdup(x->req.arena, x->raw_uri), *query = uri ? strchr(uri, '?') : NULL;
    char *to = query;
    for (const char *from = to; from && *from;) {
        size_t n = 1 + strcspn(from + 1, "&");
        if (!is_dropped(from + 1)) {
            memmove(to, from, n);
            *to = to == query ? '?' : '&';
            to += n;
        }
        from += n;
    }
    if (to)
        *to = '\0';
    return uri;
}

static struct response_key cache_key(const struct http_exchange *x)
{
    return (struct response_key){x->shared_uri, x->req.token, x->call->acl, x->coding, x->list_uri};
}

static struct cached_response *find_cached(struct http_exchange *x)
{
    const struct response_key key = cache_key(x);
    return response_cache_find(&x->server->answers, &key);
}

/* A query that has to block cannot use the cache, because only the read determines what to
 * watch. */
static bool satisfies_call(const struct cached_response *a, struct rpc_call *call)
{
    return a && a->version == call->version && a->index > rpc_common_of(call)->min_query_index &&
           (!a->expires || now_mono() < a->expires);
}

static uint64_t cached_index(struct rpc_call *call)
{
    struct http_exchange *x = call->ctx;
    rows_reset(&x->rows);
    cached_response_unref(x->known);
    if (satisfies_call(x->known = find_cached(x), call))
        return x->known->index;
    cached_response_unref(take_ptr(x->known)); /* A blocked query must not pin a response. */
    return 0;
}

/* Returns whether x->known belongs to another request, so that only its rows may be used. */
static bool knows_similar_list(const struct http_exchange *x)
{
    return x->known && !streq(x->known->key.uri, x->shared_uri);
}

static bool has_row(struct rpc_call *call, struct row_key key)
{
    struct http_exchange *x = call->ctx;
    if (!rows_any(&x->rows)) {
        x->list_uri = uri_without(x, only_selects);
        const struct response_key own = cache_key(x);
        x->known = find_cached(x) ?: response_cache_find_similar(&x->server->answers, &own);
    }
    return rows_add(&x->rows, x->known ? &x->known->rows : NULL, key);
}

void share_prepare(struct http_exchange *x)
{
    const struct http_route *r = x->route;
    if (!(r->flags & ROUTE_SHARED) || x->req.method != HTTP_GET || x->req.body.n ||
        !(x->shared_uri = uri_without(x, only_waits)))
        return;
    x->call->known = cached_index;
    if (r->show && !r->more && !r->print && http_json_flags(&x->req) == JSONF_AGENT)
        x->call->has_row = has_row;
}

static void respond_from_cache(struct http_exchange *x, struct cached_response *a)
{
    x->kept = a;
    http_answer_head(x->call, &x->resp);
    x->resp.status = 200;
    x->resp.content_type = "application/json";
}

/* Fills in the body and rows of `a`. Returns false with the error in x->resp. */
static bool encode_body(struct http_exchange *x, struct cached_response *a)
{
    if (rows_any(&x->rows)) {
        const struct field *f = schema_field(x->call->method->reply, str_of(x->route->show));
        rows_write(&x->rows, f->sub, field_ptr(f, x->call->reply),
                   x->known ? &x->known->plain : NULL, &a->plain);
        if (a->plain.failed) {
            http_error(&x->resp, 500, "out of memory");
            return false;
        }
    } else {
        buf_reset(&a->plain);
        buf_swap(&a->plain, &x->resp.body);
        http_answer(x->route, &x->req, x->call, &x->resp);
        if (x->resp.status != 200)
            return false;
        buf_swap(&a->plain, &x->resp.body);
    }
    rows_free(&a->rows);
    a->rows = x->rows;
    x->rows = (struct rows){0};
    return true;
}

static void build_response(struct http_exchange *x)
{
    const struct response_key key = cache_key(x);
    const struct rpc_meta *meta = rpc_meta_of(x->call);
    struct cached_response *a =
        response_cache_begin(&x->server->answers, &key, knows_similar_list(x) ? NULL : x->known);
    if (a && rows_any(&x->rows) && (!x->known || knows_similar_list(x)))
        response_cache_make_provisional(&x->server->answers, a);
    if (!a)
        http_error(&x->resp, 500, "out of memory");
    if (!a || !encode_body(x, a)) {
        cached_response_unref(a);
        return;
    }
    a->version = x->call->version;
    a->expires = x->route->flags & ROUTE_TIMED ? now_mono() + NSEC_SEC : 0;
    /* An entry with index 0 is never served, but its rows are reused. This applies to a page, which
     * needs an extra header, and to index 1, which means "never written" only in blocking
     * queries. */
    a->index = isempty(meta->next_token) && meta->index > 1 ? meta->index : 0;
    coding_compress(x->coding, buf_str(&a->plain), &a->compressed);
    response_cache_store(&x->server->answers, a);
    respond_from_cache(x, a);
}

void share_answer(struct http_exchange *x)
{
    struct rpc_call *call = x->call;
    if (!call->known || !call->version || call->code) {
        http_answer(x->route, &x->req, call, &x->resp);
        return;
    }
    struct cached_response *a = !knows_similar_list(x) && satisfies_call(x->known, call)
                                    ? take_ptr(x->known)
                                    : find_cached(x);
    if (satisfies_call(a, call)) { /* Another request may have cached it since the read. */
        respond_from_cache(x, a);
    } else {
        if (rows_any(&x->rows))
            cached_response_unref(a);
        else
            x->known = a;
        build_response(x);
    }
    cached_response_unref(take_ptr(x->known));
}
