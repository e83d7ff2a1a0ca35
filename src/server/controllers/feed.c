// SPDX-License-Identifier: Apache-2.0
#include "server/controllers/feed.h"

#include "base/hash.h"
#include "base/vec.h"
#include "state/moves.h"

/* The objects of a change are referenced from send_batch() until batch_done(). */
struct feed_change {
    enum state_table table;
    const void *old, *now;
    const struct job *job; /* It is the version that a reservation names. */
};

struct batch {
    struct feed *feed;
    VEC(struct feed_change) changes;
    VEC(struct uuid) released;
    bool toggles_residents;
    bool tracks_residents;
    VEC(const struct allocation *) residents; /* These are referenced. */
};

struct feed {
    struct server_env *env;
    struct ledger *ledger;
    /* It has a change for each node and reservation that the ledger points to, by address. */
    struct map kept;
    bool tracks_residents;
};

static void unref_change(const struct feed_change *c)
{
    state_unref(c->old);
    state_unref(c->now);
    state_unref(c->job);
}

struct feed *feed_new(struct server_env *env, struct ledger *ledger)
{
    struct feed *f = calloc(1, sizeof(*f));
    if (f)
        *f = (struct feed){.env = env, .ledger = ledger};
    return f;
}

void feed_free(struct feed *f)
{
    struct map_slot *slot;
    for (size_t i = 0; (slot = map_next(&f->kept, &i));)
        unref_change(slot->value);
    map_free_with_values(&f->kept);
    free(f);
}

static void run_change(struct ledger *l, const struct feed_change *c)
{
    const void *any = c->now ? c->now : c->old;
    const struct namespace *ns = c->now;
    const struct quota_sum *sum = c->now;
    int r = 0;
    if (c->table == TABLE_NODES)
        r = ledger_node(l, &((const struct node *)any)->id, c->now);
    else if (c->table == TABLE_ALLOCS)
        r = ledger_alloc(l, c->old, c->now);
    else if (c->table == TABLE_NAMESPACES)
        r = ledger_namespace(l, ((const struct namespace *)any)->name, ns ? ns->quota : NULL);
    else if (c->table == TABLE_QUOTAS)
        r = ledger_quota(l, ((const struct quota *)any)->name, c->now);
    else if (c->table == TABLE_QUOTA_SUMS)
        r = ledger_quota_used(l, ((const struct quota_sum *)any)->quota,
                              sum ? &sum->used : &(struct quota_use){{0}});
    else if (c->table == TABLE_VOLUMES)
        r = ledger_volume(l, &((const struct volume *)any)->id, c->now);
    else if (c->table == TABLE_VOLUME_CLAIMS)
        r = ledger_volume_claim(l, &((const struct volume_claim *)any)->id, c->now);
    else if (c->table == TABLE_RESERVATIONS)
        r = ledger_reservation(l, any, c->job, c->now);
    if (r < 0)
        abort(); /* a ledger that misses a change would overcommit nodes */
}

static void run_batch(void *ctx)
{
    struct batch *b = ctx;
    for (size_t i = 0; i < b->changes.n; i++)
        run_change(b->feed->ledger, &b->changes.items[i]);
    for (size_t i = 0; i < b->released.n; i++)
        ledger_release(b->feed->ledger, &b->released.items[i]);
    if (b->toggles_residents)
        ledger_track_residents(b->feed->ledger, b->tracks_residents);
    for (size_t i = 0; i < b->residents.n; i++)
        if (ledger_add_resident(b->feed->ledger, b->residents.items[i]) < 0)
            abort();
}

static struct str address_key(const void *const *object)
{
    return str_n((const char *)object, sizeof(*object));
}

/* The ledger points to a node or a reservation until its next change. */
static void keep_until_next_change(struct feed *f, const struct feed_change *c)
{
    struct feed_change *kept = map_del(&f->kept, address_key(&c->old));
    if (kept)
        unref_change(kept);
    free(kept);
    if (!c->now)
        return;
    if (!(kept = malloc(sizeof(*kept))))
        abort();
    *kept = (struct feed_change){.now = state_ref(c->now), .job = state_ref(c->job)};
    if (map_put(&f->kept, address_key(&kept->now), kept, NULL) < 0)
        abort();
}

static void batch_done(void *ctx)
{
    struct batch *b = ctx;
    for (size_t i = 0; i < b->changes.n; i++) {
        struct feed_change *c = &b->changes.items[i];
        if (c->table == TABLE_NODES || c->table == TABLE_RESERVATIONS)
            keep_until_next_change(b->feed, c);
        unref_change(c);
    }
    for (size_t i = 0; i < b->residents.n; i++)
        state_unref(b->residents.items[i]);
    vec_free(&b->residents);
    vec_free(&b->changes);
    vec_free(&b->released);
    free(b);
}

static struct batch *new_batch(struct feed *f)
{
    struct batch *b = calloc(1, sizeof(*b));
    if (!b)
        abort();
    b->feed = f;
    return b;
}

static void add_change(struct batch *b, const struct snap *snap, enum state_table table,
                       const void *old, const void *now)
{
    struct feed_change c = {table, old, now};
    if (table == TABLE_RESERVATIONS && now)
        c.job = state_job_of_reservation(snap, now);
    if (vec_push(&b->changes, c) < 0)
        abort();
}

static void follow_preemption_setting(struct batch *b, const struct snap *snap)
{
    struct state_iter it;
    if (scheduler_preempts(state_scheduler_config(snap)) == b->feed->tracks_residents)
        return;
    b->toggles_residents = true;
    b->tracks_residents = b->feed->tracks_residents = !b->feed->tracks_residents;
    state_iter_all(&it, snap, TABLE_ALLOCS);
    for (const struct allocation *x; b->tracks_residents && (x = state_next(&it));)
        if (alloc_holds_resources(x) && vec_push(&b->residents, state_ref(x)) < 0)
            abort();
}

static void send_batch(struct batch *b)
{
    for (size_t i = 0; i < b->changes.n; i++) {
        state_ref(b->changes.items[i].old);
        state_ref(b->changes.items[i].now);
        state_ref(b->changes.items[i].job);
    }
    if (b->changes.n || b->released.n || b->toggles_residents)
        b->feed->env->place(b->feed->env, run_batch, batch_done, b);
    else
        free(b);
}

static const enum state_table tables[] = {TABLE_NODES,         TABLE_ALLOCS,      TABLE_NAMESPACES,
                                          TABLE_QUOTAS,        TABLE_QUOTA_SUMS,  TABLE_VOLUMES,
                                          TABLE_VOLUME_CLAIMS, TABLE_RESERVATIONS};

static bool is_fed(unsigned table)
{
    for (size_t i = 0; i < ARRAY_LEN(tables); i++)
        if (tables[i] == table)
            return true;
    return false;
}

static int oldest_node_first(const void *left, const void *right)
{
    const struct node *a = ((const struct feed_change *)left)->now,
                      *b = ((const struct feed_change *)right)->now;
    return a->create_index < b->create_index ? -1 : a->create_index > b->create_index;
}

/* Of two equal nodes, the placer takes the one that its ledger has got first. All ledgers get them
 * in the order of their registration, so that a dry run chooses as the leader does. */
static void read_tables(struct batch *b, const struct snap *snap)
{
    for (size_t i = 0; i < ARRAY_LEN(tables); i++) {
        struct state_iter it;
        state_iter_all(&it, snap, tables[i]);
        for (const void *o; (o = state_next(&it));)
            add_change(b, snap, tables[i], NULL, o);
        if (tables[i] == TABLE_NODES && b->changes.n) /* It is the first table. */
            qsort(b->changes.items, b->changes.n, sizeof(*b->changes.items), oldest_node_first);
    }
}

void feed_all(struct feed *f, const struct snap *snap)
{
    struct batch *b = new_batch(f);
    read_tables(b, snap);
    follow_preemption_setting(b, snap);
    send_batch(b);
}

void feed_fill(struct ledger *l, const struct snap *snap)
{
    struct batch b = {0};
    ledger_set_snapshot(l, snap);
    ledger_track_residents(l, scheduler_preempts(state_scheduler_config(snap)));
    read_tables(&b, snap);
    for (size_t i = 0; i < b.changes.n; i++)
        run_change(l, &b.changes.items[i]);
    vec_free(&b.changes);
}

void feed_changes(struct feed *f, const struct store_changes *c)
{
    struct batch *b = new_batch(f);
    for (size_t i = 0; i < c->n; i++) {
        const struct store_change *x = &c->items[i];
        if (is_fed(x->table) && (x->old || x->now))
            add_change(b, c->snap, x->table, state_data(x->old), state_data(x->now));
        else if (x->table == TABLE_SCHEDULER_CONFIG)
            follow_preemption_setting(b, c->snap);
    }
    send_batch(b);
}

static void release(struct batch *b, const struct allocation *a)
{
    if (vec_push(&b->released, a->id) < 0)
        abort();
}

void feed_release(struct feed *f, const struct reconcile_result *todo,
                  const struct place_result *placed)
{
    struct batch *b = new_batch(f);
    for (size_t i = 0; i < todo->n_stop; i++)
        release(b, todo->stop[i].alloc);
    for (size_t i = 0; i < placed->allocs.n; i++)
        release(b, placed->allocs.items[i]);
    for (size_t i = 0; i < placed->stops.n; i++)
        release(b, placed->stops.items[i]);
    OBJS_FOR (const struct stop_request, s, placed->further_stops)
        release(b, s->alloc);
    OBJS_FOR (const struct resize_request, q, todo->resizes)
        release(b, q->alloc);
    send_batch(b);
}
