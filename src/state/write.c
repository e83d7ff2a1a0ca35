// SPDX-License-Identifier: Apache-2.0
#include <errno.h>

#include "state/alloc_record.h"
#include "state/image.h"
#include "state/moves.h"
#include "state/state_impl.h"
#include "model/instance.h"

const struct snap *state_begin(struct state *st, uint64_t raft_index, int cause)
{
    store_begin(st->store, raft_index, cause);
    return store_txn(st->store);
}

void state_note_entry_version(struct state *st, uint64_t version)
{
    const uint64_t before = snap_entry_version(state_txn(st));
    store_note_entry_version(st->store, version);
    if (version >= INSTANCE_FORMAT && before < INSTANCE_FORMAT)
        derive_instances(st);
    if (version >= MOVE_FORMAT && before < MOVE_FORMAT)
        state_forget_moves(st);
}

void state_note_stamp(struct state *st, nsec_t now)
{
    store_note_stamp(st->store, (uint64_t)now);
}

void state_commit(struct state *st)
{
    settle_jobs(st);
    placement_batch_end(&st->placements);
    store_commit(st->store);
}

void state_abort(struct state *st)
{
    forget_dirty(st);
    placement_batch_end(&st->placements);
    store_abort(st->store);
}

struct store *state_take_replaced(struct state *st)
{
    for (size_t i = 0; i < st->replaced.n; i++) {
        struct trie_heap_stats stats;
        struct store *s = st->replaced.items[i];
        store_stats(s, &stats);
        if (stats.pinned)
            continue;
        vec_swap_del(&st->replaced, i);
        return s;
    }
    return NULL;
}

bool state_reclaim(struct state *st)
{
    bool more = store_reclaim(st->store);
    for (size_t i = 0; i < st->replaced.n; i++)
        more |= store_reclaim(st->replaced.items[i]);
    for (struct store *s; (s = state_take_replaced(st));)
        store_free(s);
    return more;
}

int state_upsert_node(struct state *st, const struct node *n)
{
    struct key k = key_of_uuid(&n->id);
    return upsert_plain(st, TABLE_NODES, &k, n);
}

int state_delete_node(struct state *st, const struct uuid *id)
{
    struct key k = key_of_uuid(id);
    return delete_plain(st, TABLE_NODES, &k);
}

int state_upsert_object(struct state *st, enum state_table table, const void *object)
{
    const struct object_kind *kind = table_defs[table].kind;
    struct key k = key_of_object(kind, object_key_of(kind, object));
    if (table == TABLE_NAMESPACES)
        move_quota(st, ((const struct namespace *)object)->name,
                   ((const struct namespace *)object)->quota);
    bool recount =
        table == TABLE_QUOTAS && (quota_has_devices(object) ||
                                  quota_has_devices(table_data(state_txn(st), TABLE_QUOTAS, &k)));
    int r = upsert_plain(st, table, &k, object);
    if (recount && r == 0)
        recount_quota(st, ((const struct quota *)object)->name);
    return r;
}

int state_delete_object(struct state *st, enum state_table table, struct object_key key)
{
    struct key k = key_of_object(table_defs[table].kind, key);
    if (table == TABLE_NAMESPACES)
        move_quota(st, key.name, NULL);
    if (table == TABLE_ACL_TOKENS)
        state_delete_one_time_token(st, &key.id);
    return delete_plain(st, table, &k);
}

int state_set_scheduler_config(struct state *st, const struct scheduler_config *c)
{
    struct key k = {1, "1"};
    return upsert_plain(st, TABLE_SCHEDULER_CONFIG, &k, c);
}

int state_set_autopilot_config(struct state *st, const struct autopilot_config *c)
{
    struct key k = {1, "1"};
    return upsert_plain(st, TABLE_AUTOPILOT_CONFIG, &k, c);
}

int state_upsert_launch(struct state *st, const struct periodic_launch *l)
{
    struct key k = key_of_id(l->ns, l->id);
    return upsert_plain(st, TABLE_PERIODIC_LAUNCHES, &k, l);
}
