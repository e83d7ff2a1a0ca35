// SPDX-License-Identifier: Apache-2.0
/* ROUTE_SHARED: an answer is read, written and compressed once for all who ask alike. Each request
 * still passes the gate and pins the newest state. */
#include "http/exchange.h"

static struct answer_key key_of(const struct http_exchange *x)
{
    return (struct answer_key){x->raw_uri, x->req.token, x->call->acl, x->coding};
}

static uint64_t known_index(struct rpc_call *call)
{
    struct http_exchange *x = call->ctx;
    const struct answer_key key = key_of(x);
    x->known = answers_find(&x->server->answers, &key, call->version);
    return x->known ? x->known->index : 0;
}

void share_prepare(struct http_exchange *x)
{
    if (x->route->flags & ROUTE_SHARED && x->req.method == HTTP_GET && !x->req.body.n)
        x->call->known = known_index;
}

/* A wait that has run out is no answer for who begins to wait. */
static bool is_shared(struct rpc_call *call)
{
    return call->known && call->version && !call->code && isempty(rpc_meta_of(call)->next_token) &&
           rpc_meta_of(call)->index > rpc_common_of(call)->min_query_index;
}

void share_answer(struct http_exchange *x)
{
    const struct answer_key key = key_of(x);
    if (x->known || (is_shared(x->call) && known_index(x->call))) {
        x->kept = take_ptr(x->known);
        http_answer_head(x->call, &x->resp);
        x->resp.status = 200;
        x->resp.content_type = "application/json";
        return;
    }
    struct kept_answer *a =
        is_shared(x->call) ? answers_begin(&x->server->answers, &key, x->call->version) : NULL;
    if (a)
        buf_swap(&a->plain, &x->resp.body);
    http_answer(x->route, &x->req, x->call, &x->resp);
    if (!a || x->resp.status != 200) {
        answer_unref(a);
        return;
    }
    buf_swap(&a->plain, &x->resp.body);
    a->index = x->resp.index;
    coding_pack(x->coding, buf_str(&a->plain), &a->packed);
    answers_keep(&x->server->answers, a);
    x->kept = a;
}
