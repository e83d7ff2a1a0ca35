// SPDX-License-Identifier: Apache-2.0
#include "server/controllers/gate.h"

#include "base/str.h"

void gate_init(struct gate *g, unsigned limit, unsigned per_namespace)
{
    *g = (struct gate){.limit = limit, .per_namespace = per_namespace};
    list_init(&g->admitted);
    list_init(&g->held);
}

static void start_next_ticket(struct gate *g)
{
    unsigned running = 0;
    list_for_each (it, &g->admitted) {
        struct gate_ticket *t = list_item(it, struct gate_ticket, node);
        if (running++ == g->limit)
            return;
        if (t->begin) {
            take_ptr(t->begin)(t->ctx);
            return;
        }
    }
}

void gate_enter(struct gate *g, struct gate_ticket *t, const char *ns, void (*begin)(void *ctx),
                void *ctx)
{
    unsigned own = 0;
    *t = (struct gate_ticket){.gate = g, .ns = nonull(ns), .begin = begin, .ctx = ctx};
    list_for_each (it, &g->admitted)
        own += streq(list_item(it, struct gate_ticket, node)->ns, t->ns);
    list_add_tail(own < g->per_namespace ? &g->admitted : &g->held, &t->node);
    start_next_ticket(g);
}

void gate_leave(struct gate_ticket *t)
{
    struct gate *g = t->gate;
    assert(!t->begin);
    list_del(&t->node);
    list_for_each (it, &g->held)
        if (streq(list_item(it, struct gate_ticket, node)->ns, t->ns)) {
            list_del(it);
            list_add_tail(&g->admitted, it);
            break;
        }
    start_next_ticket(g);
}
