// SPDX-License-Identifier: Apache-2.0
/* A round is one call to each of several regions, and all their answers. It runs on the loop. */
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
    struct rpc_call *calls[]; /* in the order of the regions */
};

/* Calls with region, namespace and token; the rest of their arguments is the caller's to fill.
 * NULL: memory. */
struct region_round *round_new(struct server *s, const struct multiregion *m, const char *method,
                               const char *ns, const char *token);
/* Like round_new(), but for a list of regions. */
struct region_round *round_new_in(struct server *s, const struct strs *regions, const char *method,
                                  const char *ns, const char *token);
/* `done` follows once, perhaps before this returns; the round is freed after it. A region that has
 * not answered after `patience` has failed. */
void round_ask(struct region_round *r, nsec_t patience,
               void (*done)(void *ctx, struct region_round *r), void *ctx);
/* One that was not asked. */
void round_free(struct region_round *r);
/* The server closes: other regions are not waited for. */
void rounds_end(struct server *s);

/* Allocates the state that the server keeps for this module. Returns NULL without memory. */
struct region_rounds *region_rounds_new(struct arena *a);
