// SPDX-License-Identifier: Apache-2.0
/* Serves ROUTE_SHARED routes from the response cache. A response is built and compressed once for
 * all identical requests, and only the changed rows of a list are encoded again. Each request is
 * still authorized and pins the newest state. */
#include "http/exchange.h"

/* Returns the URI without the `index` and `wait` parameters, or NULL if out of memory. */
static const char *uri_to_share(const struct http_exchange *x)
{
    if (!x->req.uri.n_params)
        return x->raw_uri;
    char *uri = arena_strdup(x->req.arena, x->raw_uri), *query = uri ? strchr(uri, '?') : NULL;
    char *to = query;
    for (const char *from = to; from && *from;) {
        size_t n = 1 + strcspn(from + 1, "&");
        if (!has_prefix(from + 1, "index=") && !has_prefix(from + 1, "wait=")) {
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

static struct answer_key key_of(const struct http_exchange *x)
{
    return (struct answer_key){x->shared_uri, x->req.token, x->call->acl, x->coding};
}

static struct kept_answer *find(struct http_exchange *x)
{
    const struct answer_key key = key_of(x);
    return answers_find(&x->server->answers, &key);
}

/* A query that has to block cannot use the cache, because only the read determines what to
 * watch. */
static bool is_the_answer(const struct kept_answer *a, struct rpc_call *call)
{
    return a && a->version == call->version && a->index > rpc_common_of(call)->min_query_index;
}

static uint64_t known_index(struct rpc_call *call)
{
    struct http_exchange *x = call->ctx;
    rows_reset(&x->rows);
    answer_unref(x->known);
    if (is_the_answer(x->known = find(x), call))
        return x->known->index;
    answer_unref(take_ptr(x->known)); /* A blocked query must not pin a response. */
    return 0;
}

static bool has_row(struct rpc_call *call, struct row_key key)
{
    struct http_exchange *x = call->ctx;
    if (!rows_any(&x->rows))
        x->known = find(x);
    return rows_add(&x->rows, x->known ? &x->known->rows : NULL, key);
}

void share_prepare(struct http_exchange *x)
{
    const struct http_route *r = x->route;
    if (!(r->flags & ROUTE_SHARED) || x->req.method != HTTP_GET || x->req.body.n ||
        !(x->shared_uri = uri_to_share(x)))
        return;
    x->call->known = known_index;
    if (r->show && !r->more && !r->print && http_json_flags(&x->req) == JSONF_AGENT)
        x->call->has_row = has_row;
}

static void answer_with(struct http_exchange *x, struct kept_answer *a)
{
    x->kept = a;
    http_answer_head(x->call, &x->resp);
    x->resp.status = 200;
    x->resp.content_type = "application/json";
}

/* Fills in the body and rows of `a`. Returns false with the error in x->resp. */
static bool write_text(struct http_exchange *x, struct kept_answer *a)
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

static void make_answer(struct http_exchange *x)
{
    const struct answer_key key = key_of(x);
    const struct rpc_meta *meta = rpc_meta_of(x->call);
    struct kept_answer *a = answers_begin(&x->server->answers, &key, x->known);
    if (!a)
        http_error(&x->resp, 500, "out of memory");
    if (!a || !write_text(x, a)) {
        answer_unref(a);
        return;
    }
    a->version = x->call->version;
    /* An entry with index 0 is never served, but its rows are reused. This applies to a page, which
     * needs an extra header, and to index 1, which means "never written" only in blocking
     * queries. */
    a->index = isempty(meta->next_token) && meta->index > 1 ? meta->index : 0;
    coding_pack(x->coding, buf_str(&a->plain), &a->packed);
    answers_keep(&x->server->answers, a);
    answer_with(x, a);
}

void share_answer(struct http_exchange *x)
{
    struct rpc_call *call = x->call;
    if (!call->known || !call->version || call->code) {
        http_answer(x->route, &x->req, call, &x->resp);
        return;
    }
    struct kept_answer *a = is_the_answer(x->known, call) ? take_ptr(x->known) : find(x);
    if (is_the_answer(a, call)) { /* Another request may have cached it since the read. */
        answer_with(x, a);
    } else {
        if (rows_any(&x->rows))
            answer_unref(a);
        else
            x->known = a;
        make_answer(x);
    }
    answer_unref(take_ptr(x->known));
}
