// SPDX-License-Identifier: Apache-2.0
/* The first check of a request with a body. It runs when the headers have arrived, so that nothing
 * is stored or decoded for a caller who could not make the call with any arguments. */
#include <fcntl.h>

#include "http/caller.h"
#include "http/exchange.h"
#include "rpc/authorize.h"

#define PREAUTHORIZE_TIMEOUT (60 * NSEC_SEC)

static void on_preauthorized(struct rpc_call *call)
{
    struct http_exchange *x = call->ctx;
    pthread_mutex_lock(&x->server->lock);
    x->screen_finished = true;
    exchange_resume(x);
    pthread_mutex_unlock(&x->server->lock);
    exchange_unref(x);
}

static void start_preauthorization(struct http_exchange *x)
{
    struct rpc_common *c = rpc_common_of(x->screen);
    http_place_call(&x->req, c);
    x->deadline = now_mono() + PREAUTHORIZE_TIMEOUT;
    x->screen->done = on_preauthorized;
    x->screen->ctx = exchange_ref(x);
    if (exchange_enter(x, x->screen))
        rpc_preauthorize(x->server->api.rpc, x->screen);
    else
        rpc_finish(x->screen);
}

enum MHD_Result exchange_screen(struct http_exchange *x)
{
    const bool first = !x->screen;
    if (first && (!x->route || !x->route->rpc ||
                  !(x->screen = rpc_call_new(x->server->api.rpc, x->route->rpc)))) {
        x->screened = true; /* No method would decode this body. */
        return MHD_YES;
    }
    if (first)
        start_preauthorization(x);
    pthread_mutex_lock(&x->server->lock);
    const bool finished = x->screen_finished, waits = !finished && first && exchange_suspend(x);
    pthread_mutex_unlock(&x->server->lock);
    if (waits)
        return MHD_YES;
    x->screened = true;
    if (finished && !x->screen->code) {
        x->screen = rpc_call_free(x->screen);
        return MHD_YES;
    }
    x->body_unread = true;
    return finished ? exchange_refuse_call(x, take_ptr(x->screen))
                    : exchange_refuse(x, 503, "the token cannot be checked at the moment");
}

static void linger_posted(void *arg)
{
    struct http_exchange *x = arg;
    if (x->server->net)
        net_close(net_adopt(x->server->net, take_fd(&x->linger_fd)));
    exchange_unref(x);
}

void exchange_linger(struct http_exchange *x)
{
    x->linger_fd = fcntl(http_fd_of(x->conn), F_DUPFD_CLOEXEC, 3);
    if (x->linger_fd >= 0)
        exchange_post(x, linger_posted);
}
