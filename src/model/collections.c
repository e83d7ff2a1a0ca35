// SPDX-License-Identifier: Apache-2.0
/* The sorted maps and lists that model objects are made of. */
#include <errno.h>

#include "base/hash.h"
#include "model/entry.h"

/* Every map item starts with its key. */
static size_t lower_bound(const void *items, size_t n, size_t size, const char *key,
                          bool *ret_found)
{
    size_t lo = 0, hi = n;
    *ret_found = false;
    while (lo < hi) {
        size_t mid = lo + (hi - lo) / 2;
        int c = strcmp(
            nonull(*(const char *const *)(const void *)((const char *)items + mid * size)), key);
        if (c == 0) {
            *ret_found = true;
            return mid;
        }
        if (c < 0)
            lo = mid + 1;
        else
            hi = mid;
    }
    return lo;
}

static void *map_at(const void *items, size_t n, size_t size, const char *key)
{
    bool found;
    size_t i = lower_bound(items, n, size, nonull(key), &found);
    return found ? (char *)items + i * size : NULL;
}

/* One more item at the end. */
static void *grow(struct arena *a, void *items, size_t n, size_t size)
{
    return arena_extend(a, items, n * size, (n + 1) * size);
}

/* Returns the item for the key, which is inserted if it is missing. Inserting through a copy of the
 * map's struct leaves the original as it is; inserting into the original invalidates its copies. */
static void *map_slot_for(struct arena *a, void **items, size_t *n, size_t size, const char *key)
{
    bool found;
    size_t i = lower_bound(*items, *n, size, key, &found);
    if (found)
        return (char *)*items + i * size;
    char *p = arena_insert(a, items, *items, *n * size, i * size, size);
    if (!p)
        return NULL;
    *items = p;
    ++*n;
    *(const char **)(void *)(p + i * size) = key;
    return p + i * size;
}

const char *smap_get(const struct smap *m, const char *key)
{
    const struct skv *kv = map_at(m->items, m->n, sizeof(*kv), key);
    return kv ? nonull(kv->value) : NULL;
}

bool imap_get(const struct imap *m, const char *key, int64_t *ret)
{
    const struct ikv *kv = map_at(m->items, m->n, sizeof(*kv), key);
    if (kv)
        *ret = kv->value;
    return kv;
}

void *omap_get(const struct omap *m, const char *key)
{
    const struct okv *kv = map_at(m->items, m->n, sizeof(*kv), key);
    return kv ? kv->value : NULL;
}

bool strs_has(const struct strs *l, const char *z)
{
    for (size_t i = 0; i < l->n; i++)
        if (streq(l->items[i], z))
            return true;
    return false;
}

const char *strs_join(struct arena *a, const struct strs *l)
{
    cleanup_buf struct buf b = {0};
    for (size_t i = 0; i < l->n; i++)
        buf_printf(&b, "%s%s", i ? ", " : "", l->items[i]);
    return b.failed ? NULL : arena_strdup(a, nonull(b.p));
}

int smap_set(struct arena *a, struct smap *m, const char *key, const char *value)
{
    struct skv *kv = map_slot_for(a, (void **)&m->items, &m->n, sizeof(*kv), nonull(key));
    if (!kv)
        return -ENOMEM;
    kv->value = value;
    return 0;
}

int imap_set(struct arena *a, struct imap *m, const char *key, int64_t value)
{
    struct ikv *kv = map_slot_for(a, (void **)&m->items, &m->n, sizeof(*kv), nonull(key));
    if (!kv)
        return -ENOMEM;
    kv->value = value;
    return 0;
}

int imap_add(struct arena *a, struct imap *m, const char *key, int64_t delta)
{
    int64_t old = 0;
    imap_get(m, key, &old);
    return imap_set(a, m, key, old + delta);
}

int nmap_set(struct arena *a, struct nmap *m, const char *key, double value)
{
    struct nkv *kv = map_slot_for(a, (void **)&m->items, &m->n, sizeof(*kv), nonull(key));
    if (!kv)
        return -ENOMEM;
    kv->value = value;
    return 0;
}

int omap_set(struct arena *a, struct omap *m, const char *key, void *value)
{
    struct okv *kv = map_slot_for(a, (void **)&m->items, &m->n, sizeof(*kv), nonull(key));
    if (!kv)
        return -ENOMEM;
    kv->value = value;
    return 0;
}

static union map_entry *push(struct arena *a, struct smap *m, const char *key)
{
    union map_entry *items = grow(a, m->items, m->n, sizeof(*items));
    if (!items)
        return NULL;
    m->items = (struct skv *)(void *)items;
    items[m->n].key = nonull(key);
    return &items[m->n++];
}

int smap_push(struct arena *a, struct smap *m, const char *key, const char *value)
{
    union map_entry *e = push(a, m, key);
    if (!e)
        return -ENOMEM;
    e->s.value = value;
    return 0;
}

int imap_push(struct arena *a, struct imap *m, const char *key, int64_t value)
{
    union map_entry *e = push(a, (struct smap *)(void *)m, key);
    if (!e)
        return -ENOMEM;
    e->i.value = value;
    return 0;
}

int omap_push(struct arena *a, struct omap *m, const char *key, void *value)
{
    union map_entry *e = push(a, (struct smap *)(void *)m, key);
    if (!e)
        return -ENOMEM;
    e->o.value = value;
    return 0;
}

static int map_entry_cmp(const union map_entry *a, const union map_entry *b)
{
    return strcmp(a->key, b->key);
}

/* A stable merge sort: of equal keys the last one stays last. */
static void sort_entries(union map_entry *e, union map_entry *tmp, size_t n)
{
    size_t h = n / 2, i = 0, k = h;
    if (n < 2)
        return;
    sort_entries(e, tmp, h);
    sort_entries(e + h, tmp, n - h);
    if (map_entry_cmp(&e[h - 1], &e[h]) <= 0)
        return;
    for (size_t to = 0; to < n; to++)
        tmp[to] = k == n || (i < h && map_entry_cmp(&e[i], &e[k]) <= 0) ? e[i++] : e[k++];
    memcpy(e, tmp, n * sizeof(*e));
}

int map_sort(struct arena *a, void *map)
{
    struct smap *m = map;
    const union map_entry *e = (const union map_entry *)(void *)m->items;
    size_t n = m->n, sorted = 1, kept = 0;
    while (sorted < n && map_entry_cmp(&e[sorted - 1], &e[sorted]) < 0)
        sorted++;
    if (sorted >= n)
        return 0;
    /* Others may know the items as they are. */
    union map_entry *own = arena_memdup(a, e, n * sizeof(*own)), *tmp = malloc(n * sizeof(*tmp));
    if (own && tmp)
        sort_entries(own, tmp, n);
    free(tmp);
    if (!own || !tmp)
        return -ENOMEM;
    for (size_t i = 0; i < n; i++)
        if (i + 1 == n || map_entry_cmp(&own[i], &own[i + 1]) != 0)
            own[kept++] = own[i];
    *m = (struct smap){(struct skv *)(void *)own, kept};
    return 0;
}

bool uuids_has(struct uuids l, const struct uuid *u)
{
    for (size_t i = 0; i < l.n; i++)
        if (uuid_eq(&l.items[i], u))
            return true;
    return false;
}

void uuids_remove(struct uuids *l, const struct uuid *u)
{
    size_t others = 0;
    for (size_t i = 0; i < l->n; i++)
        if (!uuid_eq(&l->items[i], u))
            l->items[others++] = l->items[i];
    l->n = others;
}

int uuids_add(struct arena *a, struct uuids *l, const struct uuid *u)
{
    struct uuid *p = grow(a, l->items, l->n, sizeof(*p));
    if (!p)
        return -ENOMEM;
    l->items = p;
    l->items[l->n++] = *u;
    return 0;
}

int uuids_drop_repeats(struct uuids *l)
{
    cleanup_map struct map seen = {0};
    size_t kept = 0;
    for (size_t i = 0; i < l->n; i++) {
        if (map_get(&seen, uuid_key(&l->items[i])))
            continue;
        l->items[kept] = l->items[i];
        if (map_put(&seen, uuid_key(&l->items[kept++]), l, NULL) < 0)
            return -ENOMEM;
    }
    l->n = kept;
    return 0;
}

int objs_add(struct arena *a, struct objs *l, void *obj)
{
    void **p = grow(a, l->items, l->n, sizeof(*p));
    if (!p)
        return -ENOMEM;
    l->items = p;
    l->items[l->n++] = obj;
    return 0;
}
