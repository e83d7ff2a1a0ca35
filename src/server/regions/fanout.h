// SPDX-License-Identifier: Apache-2.0
/* Sends one RPC call to each of several regions in parallel, and collects the responses. Create a
 * fan-out, fill in the arguments of its calls, and pass it to fanout_send(). Everything runs on the
 * event loop. */
#pragma once
#include "model/multiregion.h"
#include "server/server_internal.h"

struct fanout {
    struct server *s;
    struct list link;
    struct env_timer *timer;
    void (*done)(void *ctx, struct fanout *fo);
    void *ctx;
    size_t n, pending;
    struct rpc_call *calls[]; /* One call per region, in the given order. */
};

/* Creates a call for each region of `m`, with the region, namespace and token set. Returns NULL if
 * out of memory. */
struct fanout *fanout_new(struct server *s, const struct multiregion *m, const char *method,
                          const char *ns, const char *token);
/* Like fanout_new(), but for a list of regions. */
struct fanout *fanout_new_in(struct server *s, const struct strs *regions, const char *method,
                             const char *ns, const char *token);
/* Sends the calls. `done` is called once, possibly before this returns, and the fan-out is freed
 * afterwards. A call without a response after `timeout` fails. */
void fanout_send(struct fanout *fo, nsec_t timeout, void (*done)(void *ctx, struct fanout *fo),
                 void *ctx);
/* Frees a fan-out that was never sent. */
void fanout_free(struct fanout *fo);
/* Cancels all outstanding calls, at shutdown. */
void fanouts_cancel(struct server *s);

/* Allocates this module's state in `a`. Returns NULL if out of memory. */
struct fanouts *fanouts_new(struct arena *a);
