// SPDX-License-Identifier: Apache-2.0
/* Writes and deletes service registrations. */
#include "state/state_impl.h"

_Static_assert((int)REGISTRATION_KEY_MAX == (int)STORE_KEY_MAX, "clients check this limit");

int state_upsert_service(struct state *st, const struct service_registration *r)
{
    struct key k = key_of_id(r->ns, r->id);
    return upsert_plain(st, TABLE_SERVICES, &k, r);
}

int state_delete_service(struct state *st, const char *ns, const char *id)
{
    struct key k = key_of_id(ns, id);
    return delete_plain(st, TABLE_SERVICES, &k);
}

void forget_services(struct state *st, const struct uuid *alloc_id)
{
    if (snap_count(state_txn(st), TABLE_SERVICES) == 0)
        return;
    for (;;) { /* A deletion invalidates the iterator, so start again each time. */
        struct state_iter it;
        state_services_by_alloc(&it, state_txn(st), alloc_id);
        const struct service_registration *r = state_next(&it);
        if (!r)
            return;
        must(state_delete_service(st, r->ns, r->id), "removing a service");
    }
}

void state_delete_services_of_node(struct state *st, const struct uuid *node_id)
{
    struct state_iter it;
    const struct allocation *a;
    state_allocs_by_node(&it, state_txn(st), node_id);
    while ((a = state_next(&it)))
        forget_services(st, &a->id);
}
