// SPDX-License-Identifier: Apache-2.0
#include "model/lists.h"
#include "sched/place/ledger_impl.h"

static int oldest_node_first(const void *left, const void *right)
{
    const struct node *a = *(void *const *)left, *b = *(void *const *)right;
    return COMPARE(a->create_index, b->create_index);
}

/* Of two equal nodes, the placer takes the one that its ledger has got first. All ledgers get them
 * in the order of their registration, so that a dry run chooses as the leader does. */
int ledger_load(struct ledger *l, const struct snap *snap)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct objs nodes = {0};
    struct state_iter it;
    state_iter_all(&it, l->snap = snap, TABLE_NODES);
    int e = a ? state_collect(&it, a, &nodes) : -ENOMEM;
    objs_sort(nodes, oldest_node_first);
    OBJS_FOR (const struct node, n, nodes)
        e = e ?: ledger_node(l, &n->id, n);
    state_iter_all(&it, snap, TABLE_ALLOCS);
    for (const struct allocation *x; e == 0 && (x = state_next(&it));)
        e = ledger_alloc(l, NULL, x);
    state_iter_all(&it, snap, TABLE_RESERVATIONS);
    for (const struct reservation *r; e == 0 && (r = state_next(&it));)
        e = ledger_reservation(l, r, true);
    return e ?: ledger_track_residents(l, scheduler_preempts(state_scheduler_config(snap)));
}
