// SPDX-License-Identifier: Apache-2.0
#include "sched/place/volumes.h"

#include <errno.h>

#include "sched/place/ledger_impl.h"

struct known_volume {
    struct arena *arena; /* Owns this struct. */
    struct volume *v;
};
struct known_claim {
    struct arena *arena; /* Owns this struct. */
    struct volume_claim *c;
    struct str key;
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
    return join_key(b, str_n((const char *)node->b, sizeof(node->b)), name, "");
}

/* --- updates from the Raft log --- */

int ledger_volume(struct ledger *l, const struct uuid *id, const struct volume *v)
{
    struct known_volume *old = map_del(&l->volumes.known, uuid_key(id));
    struct arena *a = v ? arena_new(0) : NULL;
    struct known_volume *k = a ? arena_new_of(a, struct known_volume) : NULL;
    if (old)
        arena_free(old->arena);
    if (!v)
        return 0;
    if (k)
        *k = (struct known_volume){a, model_copy(&volume_schema, a, v)};
    if (k && k->v && map_put(&l->volumes.known, uuid_key(&k->v->id), k, NULL) == 0)
        return 0;
    arena_free(a);
    return -ENOMEM;
}

static void drop_claim(struct ledger_volumes *l, const struct uuid *id)
{
    struct known_claim *old = map_del(&l->claims, uuid_key(id));
    if (!old)
        return;
    if (map_get(&l->claimed, old->key) == old)
        map_del(&l->claimed, old->key);
    arena_free(old->arena);
}

int ledger_volume_claim(struct ledger *l, const struct uuid *id, const struct volume_claim *c)
{
    cleanup_buf struct buf b = {0};
    drop_claim(&l->volumes, id);
    struct arena *a = c ? arena_new(0) : NULL;
    struct known_claim *k = a ? arena_new_of(a, struct known_claim) : NULL;
    if (!c)
        return 0;
    struct str key = join_key(&b, str_n(c->ns, strlen(c->ns) + 1), c->alloc_name, c->volume_name);
    if (k)
        *k = (struct known_claim){a, model_copy(&volume_claim_schema, a, c),
                                  str_n(arena_strndup(a, key.p, key.n), key.n)};
    if (k && k->c && k->key.p && key.n &&
        map_put(&l->volumes.claims, uuid_key(&k->c->id), k, NULL) == 0) {
        if (map_put(&l->volumes.claimed, k->key, k, NULL) == 0)
            return 0;
        map_del(&l->volumes.claims, uuid_key(&k->c->id));
    }
    arena_free(a);
    return -ENOMEM;
}

const struct volume *volumes_get(const struct ledger_volumes *l, const struct uuid *id)
{
    const struct known_volume *k = map_get(&l->known, uuid_key(id));
    return k ? k->v : NULL;
}

const struct volume_claim *volumes_claim_of(const struct ledger_volumes *l, const char *ns,
                                            const char *alloc_name, const char *volume)
{
    cleanup_buf struct buf b = {0};
    if (!l->claimed.n)
        return NULL;
    const struct known_claim *k =
        map_get(&l->claimed, join_key(&b, str_n(ns, strlen(ns) + 1), alloc_name, volume));
    return k ? k->c : NULL;
}

void volumes_clear(struct ledger_volumes *l)
{
    struct map_slot *s;
    for (size_t i = 0; (s = map_next(&l->known, &i));)
        arena_free(((struct known_volume *)s->value)->arena);
    for (size_t i = 0; (s = map_next(&l->claims, &i));)
        arena_free(((struct known_claim *)s->value)->arena);
    for (size_t i = 0; (s = map_next(&l->writers, &i));) {
        vec_free(&((struct volume_writers *)s->value)->all);
        free(s->value);
    }
    map_free(&l->known);
    map_free(&l->claims);
    map_free(&l->claimed);
    map_free(&l->writers);
}

/* --- writers --- */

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

static const struct task_group *writing_group(const struct allocation *x)
{
    const struct task_group *g =
        x->job && volumes_are_used_by(x) ? job_find_group(x->job, x->task_group) : NULL;
    return g && g->volumes.n ? g : NULL;
}

static int writers_add(const struct ledger_volumes *l, struct volume_writers *w,
                       struct volume_writer one, volume_writes *ret)
{
    if (w->pass == l->passes) {
        struct volume_writer *own = &w->all.items[w->all.n - 1];
        w->n_exclusive += one.exclusive && !own->exclusive;
        own->exclusive |= one.exclusive;
        return 0;
    }
    if (vec_push(&w->all, one) < 0)
        return -ENOMEM;
    w->pass = l->passes;
    w->n_exclusive += one.exclusive;
    return ret ? vec_push(ret, w) : 0;
}

int volumes_add_writer(struct ledger_volumes *l, const struct allocation *x, volume_writes *ret)
{
    const struct task_group *g = writing_group(x);
    cleanup_arena struct arena *a = g ? arena_new(0) : NULL;
    cleanup_buf struct buf b = {0};
    l->passes++;
    for (size_t i = 0; g && i < g->volumes.n; i++) {
        const struct volume_request *q = g->volumes.items[i].value;
        const char *name = a ? volume_source(a, q, x->name) : NULL;
        if (q->read_only || volume_is_csi(q))
            continue;
        struct str key = name ? writers_key(&b, &x->node_id, name) : (struct str){0};
        struct volume_writers *w = key.n ? writers_make(l, key) : NULL;
        struct volume_writer one = {x->id, volume_is_exclusive(q)};
        if (!w || writers_add(l, w, one, ret) < 0)
            return -ENOMEM;
    }
    return 0;
}

void volumes_remove_writer(struct ledger_volumes *l, const struct allocation *x)
{
    const struct task_group *g = writing_group(x);
    cleanup_arena struct arena *a = g ? arena_new(0) : NULL;
    cleanup_buf struct buf b = {0};
    l->passes++;
    for (size_t i = 0; g && i < g->volumes.n; i++) {
        const struct volume_request *q = g->volumes.items[i].value;
        const char *name = a ? volume_source(a, q, x->name) : NULL;
        struct volume_writers *w = name && !q->read_only && !volume_is_csi(q)
                                       ? map_get(&l->writers, writers_key(&b, &x->node_id, name))
                                       : NULL;
        if (!w || w->pass == l->passes)
            continue;
        w->pass = l->passes;
        writers_drop(l, w, &x->id);
    }
}

void volumes_undo(struct ledger_volumes *l, const struct uuid *alloc,
                  struct volume_writers *const *writes, size_t n)
{
    for (size_t i = 0; i < n; i++)
        writers_drop(l, writes[i], alloc);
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
    if (demand->claim && !uuid_eq(&demand->claim->volume_id, &v->id))
        return "is another one there than this allocation has a claim on";
    return volume_refusal(v, demand->q);
}

static const char *volumes_refusal(const struct node *n, const struct host_volume *h,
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
