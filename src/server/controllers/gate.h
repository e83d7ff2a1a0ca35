// SPDX-License-Identifier: Apache-2.0
/* A gate limits how much work of one kind runs at a time, in total and for each namespace. Work
 * queues for the total limit only when it is within that of its namespace, so the namespaces take
 * turns however much each of them has waiting. */
#pragma once
#include "base/list.h"

struct gate {
    unsigned limit, per_namespace;
    struct list admitted; /* The first `limit` of these run. */
    struct list held;     /* These wait for their own namespace. */
};

struct gate_ticket {
    struct list node;
    struct gate *gate;
    const char *ns;
    void (*begin)(void *ctx); /* It is NULL once it has been called. */
    void *ctx;
};

void gate_init(struct gate *g, unsigned limit, unsigned per_namespace);
/* Calls `begin` at once or from a later gate_leave(). The ticket and `ns` are borrowed. */
void gate_enter(struct gate *g, struct gate_ticket *t, const char *ns, void (*begin)(void *ctx),
                void *ctx);
/* Ends the work of a ticket whose `begin` has been called. */
void gate_leave(struct gate_ticket *t);
