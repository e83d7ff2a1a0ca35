// SPDX-License-Identifier: Apache-2.0
#include "sched/place/volumes.h"

#include <errno.h>

#include "sched/place/ledger_impl.h"

struct known_volume {
    struct arena *arena; /* Owns this struct. */
    struct volume *v;
};
struct known_claim {
    struct uuid id, volume_id;
    struct str key; /* It points to `key_bytes`. */
    char key_bytes[];
};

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

/* --- keys --- */

static struct str join_key(struct buf *b, struct str a, const char *x, const char *y)
{
    buf_reset(b);
    buf_add(b, a.p, a.n);
    buf_add(b, nonull(x), strlen(nonull(x)) + 1);
    buf_add(b, nonull(y), strlen(nonull(y)) + 1);
    return str_n(b->p, b->failed ? 0 : b->n);
}

static struct str writers_key(struct buf *b, const struct uuid *node, const char *name)
{
    return join_key(b, uuid_key(node), name, "");
}

/* --- updates from the Raft log --- */

int ledger_volume(struct ledger *l, const struct uuid *id, const struct volume *v)
{
    struct known_volume *old = map_del(&l->volumes.known, uuid_key(id));
    if (old)
        arena_free(old->arena);
    if (!v)
        return 0;
    cleanup_arena struct arena *a = arena_new(0);
    struct known_volume *k = a ? arena_new_of(a, struct known_volume) : NULL;
    if (!k || !(k->v = model_copy(&volume_schema, a, v)) ||
        map_put(&l->volumes.known, uuid_key(&k->v->id), k, NULL) < 0)
        return -ENOMEM;
    k->arena = take_ptr(a);
    return 0;
}

int ledger_volume_claim(struct ledger *l, const struct uuid *id, const struct volume_claim *c)
{
    cleanup_free struct known_claim *old = map_del(&l->volumes.claims, uuid_key(id));
    if (old && map_get(&l->volumes.claimed, old->key) == old)
        map_del(&l->volumes.claimed, old->key);
    if (!c)
        return 0;
    cleanup_buf struct buf b = {0};
    struct str key = join_key(&b, str_n(c->ns, strlen(c->ns) + 1), c->alloc_name, c->volume_name);
    cleanup_free struct known_claim *k = key.n ? malloc(sizeof(*k) + key.n) : NULL;
    if (!k)
        return -ENOMEM;
    *k = (struct known_claim){c->id, c->volume_id, str_n(k->key_bytes, key.n)};
    key.p = memcpy(k->key_bytes, key.p, key.n);
    return map_put(&l->volumes.claims, uuid_key(&k->id), k, NULL)
               ?: map_put(&l->volumes.claimed, key, take_ptr(k), NULL);
}

const struct volume *volumes_get(const struct ledger_volumes *l, const struct uuid *id)
{
    const struct known_volume *k = map_get(&l->known, uuid_key(id));
    return k ? k->v : NULL;
}

const struct uuid *volumes_claimed_by(const struct ledger_volumes *l, const char *ns,
                                      const char *alloc_name, const char *volume)
{
    cleanup_buf struct buf b = {0};
    if (!l->claimed.n)
        return NULL;
    const struct known_claim *k =
        map_get(&l->claimed, join_key(&b, str_n(ns, strlen(ns) + 1), alloc_name, volume));
    return k ? &k->volume_id : NULL;
}

void volumes_clear(struct ledger *l)
{
    struct map_slot *s;
    for (size_t i = 0; (s = map_next(&l->volumes.known, &i));)
        arena_free(((struct known_volume *)s->value)->arena);
    for (size_t i = 0; (s = map_next(&l->volumes.writers, &i));)
        vec_free(&((struct volume_writers *)s->value)->all);
    map_free(&l->volumes.known);
    map_free_with_values(&l->volumes.writers);
    map_free_with_values(&l->volumes.writes);
    map_free_with_values(&l->volumes.claims);
    map_free(&l->volumes.claimed);
}

/* --- writers --- */

const struct omap *alloc_volume_requests(const struct allocation *a)
{
    static const struct omap none;
    const struct task_group *g = a->job ? job_find_group(a->job, a->task_group) : NULL;
    return g ? &g->volumes : &none;
}

bool volumes_are_used_by(const struct allocation *x)
{
    return !alloc_client_terminal(x) || x->client_status == ALLOC_LOST;
}

static struct volume_writers *writers_make(struct ledger_volumes *l, struct str key)
{
    struct volume_writers *w = map_get(&l->writers, key);
    if (w || !(w = calloc(1, sizeof(*w) + key.n)))
        return w;
    memcpy(w->key, key.p, w->key_n = key.n);
    if (map_put(&l->writers, str_n(w->key, w->key_n), w, NULL) == 0)
        return w;
    free(w);
    return NULL;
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
        struct volume_writers *w = key.n ? writers_make(l, key) : NULL;
        if (!w || writers_add(l, w, volume_is_exclusive(q), writes) < 0)
            return -ENOMEM;
    }
    return 0;
}

int volumes_claim(struct ledger *l, const struct claim_terms *terms, void **ret_receipt)
{
    return terms->kind == CLAIM_PLACEMENT ? add_writes(&l->volumes, terms->alloc, ret_receipt) : 0;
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
        if ((x->exclusive || exclusive) && !(replaced && uuid_eq(replaced, &x->alloc)))
            return x;
    }
    return NULL;
}

/* Returns why a static volume from the node's configuration cannot be used, or NULL. */
static const char *configured_refusal(const struct host_volume *h, const struct volume_request *q)
{
    if (!h)
        return "is not there";
    if (q->sticky)
        return "is configured there: only volumes that `nomad` made are sticky";
    return h->read_only && !q->read_only ? "is read-only there" : NULL;
}

static const char *dynamic_refusal(const struct volume *v, const struct volume_demand *demand)
{
    if (demand->claimed && !uuid_eq(demand->claimed, &v->id))
        return "is another one there than this allocation has a claim on";
    return volume_refusal(v, demand->q);
}

const char *volumes_refusal(const struct node *n, const struct host_volume *h,
                            const struct volume *v, const char *ns,
                            const struct volume_demand *demand)
{
    if (!h || uuid_is_zero(&h->id))
        return configured_refusal(h, demand->q);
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

struct volume_conflict volumes_conflict(const struct ledger_volumes *l, const struct node *n,
                                        const char *ns, const struct volume_demand *demand,
                                        const struct uuid *replaced)
{
    const struct host_volume *h = omap_get(&n->host_volumes, demand->name);
    const char *why = demand->arriving
                          ? dynamic_refusal(demand->arriving, demand)
                          : volumes_refusal(n, h, h ? volumes_get(l, &h->id) : NULL, ns, demand);
    const struct volume_writer *w = why ? NULL : other_writer(l, n, demand, replaced);
    struct volume_conflict c = {.name = demand->name, .why = w ? "has another writer" : why};
    if (w)
        c.writer = w->alloc;
    return c;
}
