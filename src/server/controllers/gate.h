// SPDX-License-Identifier: Apache-2.0
/* A gate is a concurrency limiter: it bounds how much work of one kind runs at a time, in total and
 * per namespace. The leader uses gates to share its scheduler threads fairly. Work queues for the
 * total limit only once it is within its namespace's limit, so one namespace's backlog cannot
 * starve the others. Use a gate only on the event loop. */
#pragma once
#include "base/list.h"

struct gate {
    unsigned limit, per_namespace;
    /* Tickets within their namespace's limit. The first `limit` are running. */
    struct list admitted;
    struct list held; /* Tickets that wait for their namespace's limit. */
};

/* One unit of work. The caller owns the ticket and keeps it until gate_leave(). */
struct gate_ticket {
    struct list node;
    struct gate *gate;
    const char *ns;
    void (*begin)(void *ctx); /* NULL once it has been called. */
    void *ctx;
};

void gate_init(struct gate *g, unsigned limit, unsigned per_namespace);
/* Calls `begin` at once or from a later gate_leave(). The ticket and `ns` are borrowed. */
void gate_enter(struct gate *g, struct gate_ticket *t, const char *ns, void (*begin)(void *ctx),
                void *ctx);
/* Ends the work of a ticket whose `begin` has been called. */
void gate_leave(struct gate_ticket *t);
