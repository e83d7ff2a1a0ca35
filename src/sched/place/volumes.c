// SPDX-License-Identifier: Apache-2.0
#include "sched/place/volumes.h"

#include <errno.h>

#include "sched/place/ledger_impl.h"

/* An allocation that writes to a volume, which is identified by node and name. */
struct volume_writer {
    struct uuid alloc;
    bool exclusive; /* It must be the only writer. */
};
struct volume_writers {
    VEC(struct volume_writer) all;
    size_t n_exclusive;
    uint64_t pass; /* An allocation has one entry, however many of its requests name the volume. */
    size_t key_n;
    char key[];
};

/* These volumes have an entry for the allocation. */
struct volume_writes {
    struct uuid alloc;
    size_t n;
    struct volume_writers *items[];
};

static struct str writers_key(struct buf *b, const struct uuid *node, const char *name)
{
    buf_reset(b);
    buf_add(b, node, sizeof(*node));
    buf_addz(b, nonull(name));
    return str_n(b->p, b->failed ? 0 : b->n);
}

void volumes_clear(struct ledger *l)
{
    struct map_slot *s;
    for (size_t i = 0; (s = map_next(&l->volumes.writers, &i));)
        vec_free(&((struct volume_writers *)s->value)->all);
    map_free_with_values(&l->volumes.writers);
    map_free_with_values(&l->volumes.writes);
}

/* --- writers --- */

bool volumes_are_used_by(const struct allocation *x)
{
    return !alloc_client_terminal(x) || x->client_status == ALLOC_LOST;
}

static void writers_drop(struct ledger_volumes *l, struct volume_writers *w,
                         const struct uuid *alloc)
{
    for (size_t i = 0; i < w->all.n; i++)
        if (uuid_eq(&w->all.items[i].alloc, alloc)) {
            w->n_exclusive -= w->all.items[i].exclusive;
            vec_swap_del(&w->all, i);
            break;
        }
    if (w->all.n)
        return;
    map_del(&l->writers, str_n(w->key, w->key_n));
    vec_free(&w->all);
    free(w);
}

static int writers_add(const struct ledger_volumes *l, struct volume_writers *w, bool exclusive,
                       struct volume_writes *writes)
{
    if (w->pass != l->passes) {
        if (vec_push(&w->all, (struct volume_writer){writes->alloc}) < 0)
            return -ENOMEM;
        w->pass = l->passes;
        writes->items[writes->n++] = w;
    }
    struct volume_writer *own = &w->all.items[w->all.n - 1];
    w->n_exclusive += exclusive && !own->exclusive;
    own->exclusive |= exclusive;
    return 0;
}

/* Records the allocation as a writer of the volumes that it requests read-write. `*ret` stays NULL
 * if it has no volumes. Otherwise it must be passed to volumes_unclaim(), even after a failure. */
static int add_writes(struct ledger_volumes *l, const struct allocation *x, void **ret)
{
    const struct omap *requests = volumes_are_used_by(x) ? alloc_volume_requests(x) : NULL;
    if (!requests || !requests->n)
        return 0;
    cleanup_arena struct arena *a = arena_new(0);
    cleanup_buf struct buf b = {0};
    struct volume_writes *writes = *ret =
        calloc(1, sizeof(*writes) + requests->n * sizeof(*writes->items));
    if (!a || !writes)
        return -ENOMEM;
    writes->alloc = x->id;
    l->passes++;
    for (size_t i = 0; i < requests->n; i++) {
        const struct volume_request *q = requests->items[i].value;
        if (q->read_only || volume_is_csi(q))
            continue;
        const char *name = volume_source(a, q, x->name);
        struct str key = name ? writers_key(&b, &x->node_id, name) : (struct str){0};
        struct volume_writers *w =
            key.n ? map_get_or_create_str(&l->writers, key, offsetof(struct volume_writers, key))
                  : NULL;
        if (w)
            w->key_n = key.n;
        if (!w || writers_add(l, w, volume_is_exclusive(q), writes) < 0)
            return -ENOMEM;
    }
    return 0;
}

int volumes_claim(struct ledger *l, const struct claim_terms *terms, void **ret_receipt)
{
    const bool writes = terms->kind == CLAIM_PLACEMENT || terms->kind == CLAIM_MEMBER;
    return writes ? add_writes(&l->volumes, terms->alloc, ret_receipt) : 0;
}

void volumes_unclaim(struct ledger *l, const struct uuid *alloc_id, void *receipt)
{
    const struct volume_writes *writes = receipt;
    for (size_t i = 0; i < writes->n; i++)
        writers_drop(&l->volumes, writes->items[i], alloc_id);
}

int volumes_update(struct ledger *l, const struct allocation *old, const struct allocation *now)
{
    cleanup_free void *before = old ? map_del(&l->volumes.writes, uuid_key(&old->id)) : NULL;
    if (before)
        volumes_unclaim(l, &old->id, before);
    void *receipt = NULL;
    const int e = now ? add_writes(&l->volumes, now, &receipt) : 0;
    struct volume_writes *writes = receipt;
    return writes && map_put(&l->volumes.writes, uuid_key(&writes->alloc), writes, NULL) < 0
               ? -ENOMEM
               : e;
}

/* --- conflicts --- */

#define OTHER_THAN_CLAIMED "is another one there than this allocation has a claim on"

/* The allocations of a system job all have the same name, so they have no claims. */
struct volume_demand volume_demand_of(const struct snap *snap, const struct job *j,
                                      const char *alloc_name, const struct volume_request *q,
                                      const char *name)
{
    const struct allocation x = {.ns = j->ns, .job_id = j->id, .name = alloc_name};
    const struct volume_claim *c =
        q->sticky && !job_runs_everywhere(j) ? state_volume_claim_of(snap, &x, name) : NULL;
    if (c)
        return (struct volume_demand){q, name, j, alloc_name, &c->volume_id};
    const struct volume_tie t = state_volume_tie(snap, j, alloc_name, name);
    return (struct volume_demand){q, name, j, alloc_name, t.is_binding ? &t.volume->id : NULL, t};
}

static const struct volume_writer *other_writer(const struct ledger_volumes *l,
                                                const struct node *n,
                                                const struct volume_demand *demand,
                                                const struct uuid *replaced)
{
    cleanup_buf struct buf b = {0};
    const struct volume_writers *w =
        demand->q->read_only || !l->writers.n
            ? NULL
            : map_get(&l->writers, writers_key(&b, &n->id, demand->name));
    const bool exclusive = volume_is_exclusive(demand->q);
    for (size_t i = 0; w && (exclusive || w->n_exclusive) && i < w->all.n; i++) {
        const struct volume_writer *x = &w->all.items[i];
        if ((x->exclusive || exclusive) && !uuid_eq(replaced, &x->alloc))
            return x;
    }
    return NULL;
}

/* Returns why a static volume from the node's configuration cannot be used, or NULL. */
static const char *configured_refusal(const struct host_volume *h, const struct volume_demand *d)
{
    if (!h)
        return "is not there";
    if (d->q->sticky || d->claimed)
        return d->q->sticky ? "is configured there: only volumes that `nomad` made are sticky"
                            : OTHER_THAN_CLAIMED;
    return h->read_only && !d->q->read_only ? "is read-only there" : NULL;
}

static const char *dynamic_refusal(const struct volume *v, const struct volume_demand *demand)
{
    if (demand->claimed && !uuid_eq(demand->claimed, &v->id))
        return OTHER_THAN_CLAIMED;
    return volume_refusal(v, demand->q);
}

const char *volumes_refusal(const struct snap *snap, const struct node *n, const char *ns,
                            const struct volume_demand *demand)
{
    if (demand->arriving)
        return dynamic_refusal(demand->arriving, demand);
    const struct host_volume *h = omap_get(&n->host_volumes, demand->name);
    if (!h || uuid_is_zero(&h->id))
        return configured_refusal(h, demand);
    const struct volume *v = state_get_volume(snap, &h->id);
    if (!v)
        return "is not ready";
    if (!streq(v->ns, ns))
        return "is another namespace's there";
    if (!uuid_eq(&v->node_id, &n->id))
        return v->unconfirmed || !isempty(v->conflict)
                   ? "is recorded on another node (see `nomad volume status`)"
                   : "is a copy there that is to go";
    return dynamic_refusal(v, demand);
}

struct volume_conflict volumes_conflict(const struct ledger *l, const struct node *n,
                                        const char *ns, const struct volume_demand *demand,
                                        const struct uuid *replaced)
{
    const struct volume *v = demand->arriving ? NULL : state_volume_on(l->snap, n, demand->name);
    const char *why =
        volumes_refusal(l->snap, n, ns, demand)
            ?: state_why_volume_bars(l->snap, v, demand->job, demand->instance, demand->q);
    const struct volume_writer *w =
        why || !replaced ? NULL : other_writer(&l->volumes, n, demand, replaced);
    if (w)
        return (struct volume_conflict){demand->name, "has another writer", w->alloc};
    return (struct volume_conflict){demand->name, why};
}
