// SPDX-License-Identifier: Apache-2.0
/* Provides the primitives of all writes: inserting, replacing and deleting objects in the open
 * transaction. */
#include <errno.h>

#include "state/state_impl.h"

const struct snap *state_txn(const struct state *st)
{
    return store_txn(st->store);
}

uint64_t txn_index(const struct state *st)
{
    return snap_index(state_txn(st));
}

int put_record(struct state *st, enum state_table t, struct record *r)
{
    st->bytes_written += record_bytes(r);
    int q = store_put(st->store, t, &r->obj);
    if (q == -ENOMEM)
        must(q, "storing an object");
    return q;
}

struct record *own_record(struct state *st, enum state_table t, const struct key *k)
{
    struct record *r = table_get(state_txn(st), t, k);
    if (!r || store_is_fresh(st->store, &r->obj))
        return r;
    struct record *copy = record_new(st->scratch, table_defs[t].schema, r->data);
    copy->held = obj_ref(r->held);
    must(put_record(st, t, copy), "replacing an object");
    return copy;
}

static uint64_t *u64_at(void *data, uint16_t offset)
{
    return (uint64_t *)(void *)((char *)data + offset);
}

int upsert_plain(struct state *st, enum state_table t, const struct key *k, const void *object)
{
    const struct table_def *d = &table_defs[t];
    if (k->n > STORE_KEY_MAX)
        return -ENAMETOOLONG;
    const struct record *old = table_get(state_txn(st), t, k);
    struct record *r = record_new(st->scratch, d->schema, object);
    *u64_at(r->data, d->create_index) = old ? *u64_at(old->data, d->create_index) : txn_index(st);
    *u64_at(r->data, d->modify_index) = txn_index(st);
    return put_record(st, t, r);
}

int delete_plain(struct state *st, enum state_table t, const struct key *k)
{
    if (k->n > STORE_KEY_MAX)
        return -ENOENT;
    int q = store_del(st->store, t, key_str(k));
    if (q == -ENOMEM)
        must(q, "deleting an object");
    return q;
}

void forget_dirty(struct state *st)
{
    map_free(&st->dirty_index);
    for (size_t i = 0; i < st->dirty.n; i++)
        free(st->dirty.items[i]);
    st->dirty.n = 0;
}
