// SPDX-License-Identifier: Apache-2.0
/* Sends one RPC call to each of several regions in parallel, and collects the responses. Create a
 * fan-out, fill in the arguments of its calls, and pass it to fanout_send(). Everything runs on the
 * event loop. */
#pragma once
#include "model/multiregion.h"
#include "server/server_internal.h"

struct region_round {
    struct server *s;
    struct list link;
    struct env_timer *timer;
    void (*done)(void *ctx, struct region_round *r);
    void *ctx;
    size_t n, open;
    struct rpc_call *calls[]; /* One call per region, in the given order. */
};

/* Creates a call for each region of `m`, with the region, namespace and token set. Returns NULL if
 * out of memory. */
struct region_round *round_new(struct server *s, const struct multiregion *m, const char *method,
                               const char *ns, const char *token);
/* Like round_new(), but for a list of regions. */
struct region_round *round_new_in(struct server *s, const struct strs *regions, const char *method,
                                  const char *ns, const char *token);
/* Sends the calls. `done` is called once, possibly before this returns, and the fan-out is freed
 * afterwards. A call without a response after `timeout` fails. */
void round_ask(struct region_round *r, nsec_t patience,
               void (*done)(void *ctx, struct region_round *r), void *ctx);
/* Frees a fan-out that was never sent. */
void round_free(struct region_round *r);
/* Cancels all outstanding calls, at shutdown. */
void rounds_end(struct server *s);

/* Allocates this module's state in `a`. Returns NULL if out of memory. */
struct region_rounds *region_rounds_new(struct arena *a);
