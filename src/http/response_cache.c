// SPDX-License-Identifier: Apache-2.0
#include "http/response_cache.h"

#include <microhttpd.h>

#include "acl/acl.h"
#include "base/hash.h"

static void drop_mhd_response(struct cached_response *a)
{
    if (a->response)
        MHD_destroy_response(a->response);
    a->response = NULL;
}

void cached_response_unref(struct cached_response *a)
{
    if (!a || __atomic_sub_fetch(&a->refs, 1, __ATOMIC_ACQ_REL) > 0)
        return;
    drop_mhd_response(a);
    acl_unref(a->key.acl);
    buf_free(&a->plain);
    buf_free(&a->compressed);
    rows_free(&a->rows);
    free(a);
}

static struct cached_response *response_ref(struct cached_response *a)
{
    __atomic_add_fetch(&a->refs, 1, __ATOMIC_RELAXED);
    return a;
}

static size_t response_size(const struct cached_response *a)
{
    return a ? a->plain.cap + a->compressed.n + a->rows.items.cap : 0;
}

static bool has_caller(const struct cached_response *a, const struct response_key *k)
{
    return a && a->key.acl == k->acl && a->key.coding == k->coding &&
           streq(a->key.token, nonull(k->token));
}

static bool has_key(const struct cached_response *a, const struct response_key *k)
{
    return has_caller(a, k) && streq(a->key.uri, k->uri);
}

static uint64_t hash_key(const struct response_key *k)
{
    uint64_t who = hash_bytes(nonull(k->token), strlen(nonull(k->token)), k->coding);
    return hash_bytes(k->uri, strlen(k->uri), who);
}

/* Returns the slot with this key, or else the candidate slot with the smallest response. The caller
 * holds the lock. */
static struct response_slot *find_slot(struct response_cache *cache, const struct response_key *k)
{
    enum { CHOICES = 4 };
    uint64_t hash = hash_key(k);
    struct response_slot *first = &cache->slots[hash % (RESPONSE_CACHE_SLOTS - CHOICES + 1)],
                         *least = first;
    for (struct response_slot *s = first; s < first + CHOICES; s++)
        if (s->hash == hash && has_key(s->entry, k))
            return s;
    for (struct response_slot *s = first; s < first + CHOICES; s++)
        if (response_size(s->entry) < response_size(least->entry))
            least = s;
    return least;
}

/* The caller holds the lock. */
static void evict_slot(struct response_cache *cache, struct response_slot *slot)
{
    if (slot == cache->provisional)
        cache->provisional = NULL;
    cache->bytes -= response_size(slot->entry);
    cached_response_unref(take_ptr(slot->entry));
}

struct cached_response *response_cache_find(struct response_cache *cache,
                                            const struct response_key *key)
{
    pthread_mutex_lock(&cache->lock);
    struct response_slot *slot = find_slot(cache, key);
    struct cached_response *a = has_key(slot->entry, key) ? response_ref(slot->entry) : NULL;
    if (a)
        slot->last_used = cache->sweeps;
    if (a && slot == cache->provisional)
        cache->provisional = NULL;
    pthread_mutex_unlock(&cache->lock);
    return a;
}

static bool is_better_source(const struct cached_response *a, const struct cached_response *b)
{
    if (!b || a->rows.newest != b->rows.newest)
        return !b || a->rows.newest > b->rows.newest;
    return a->plain.n > b->plain.n;
}

static bool is_similar(const struct cached_response *a, const struct response_key *key)
{
    return a && rows_any(&a->rows) && streq(a->key.list_uri, key->list_uri) && has_caller(a, key);
}

struct cached_response *response_cache_find_similar(struct response_cache *cache,
                                                    const struct response_key *key)
{
    struct cached_response *best = NULL;
    if (isempty(key->list_uri))
        return NULL;
    pthread_mutex_lock(&cache->lock);
    for (struct response_slot *s = cache->slots; s < cache->slots + RESPONSE_CACHE_SLOTS; s++)
        if (s != cache->provisional && is_similar(s->entry, key) &&
            is_better_source(s->entry, best))
            best = s->entry;
    struct cached_response *provisional = cache->provisional ? cache->provisional->entry : NULL;
    if (is_similar(provisional, key) && is_better_source(provisional, best)) {
        best = provisional;
        cache->provisional = NULL;
    }
    if (best)
        response_ref(best);
    pthread_mutex_unlock(&cache->lock);
    return best;
}

static struct cached_response *response_new(const struct response_key *key)
{
    size_t uri_n = strlen(key->uri) + 1, token_n = strlen(nonull(key->token)) + 1;
    size_t list_n = strlen(nonull(key->list_uri)) + 1;
    struct cached_response *a = malloc(sizeof(*a) + uri_n + token_n + list_n);
    if (!a)
        return NULL;
    char *texts = (char *)(a + 1);
    *a = (struct cached_response){.refs = 1,
                                  .key = {texts, texts + uri_n, acl_ref(key->acl), key->coding}};
    memcpy(texts, key->uri, uri_n);
    memcpy(texts + uri_n, nonull(key->token), token_n);
    a->key.list_uri = memcpy(texts + uri_n + token_n, nonull(key->list_uri), list_n);
    return a;
}

struct cached_response *response_cache_begin(struct response_cache *cache,
                                             const struct response_key *key,
                                             struct cached_response *old)
{
    pthread_mutex_lock(&cache->lock);
    struct response_slot *slot = find_slot(cache, key);
    bool is_free = old && slot->entry == old && __atomic_load_n(&old->refs, __ATOMIC_ACQUIRE) == 2;
    if (is_free)
        evict_slot(cache, slot);
    pthread_mutex_unlock(&cache->lock);
    if (is_free)
        drop_mhd_response(old);
    return is_free ? response_ref(old) : response_new(key);
}

void response_cache_make_provisional(struct response_cache *cache, struct cached_response *a)
{
    struct cached_response *last = NULL;
    pthread_mutex_lock(&cache->lock);
    /* A slot keeps the hash of an evicted response, which reveals a repeated request. */
    a->is_provisional = find_slot(cache, &a->key)->hash != hash_key(&a->key);
    if (a->is_provisional && cache->provisional) {
        last = response_ref(cache->provisional->entry);
        evict_slot(cache, cache->provisional);
    }
    pthread_mutex_unlock(&cache->lock);
    if (last && __atomic_load_n(&last->refs, __ATOMIC_ACQUIRE) == 1) {
        buf_swap(&a->plain, &last->plain);
        buf_reset(&a->plain);
    }
    cached_response_unref(last);
}

static struct response_slot *least_recently_used(struct response_cache *cache)
{
    struct response_slot *least = NULL;
    for (struct response_slot *s = cache->slots; s < cache->slots + RESPONSE_CACHE_SLOTS; s++)
        if (s->entry && (!least || s->last_used < least->last_used))
            least = s;
    return least;
}

/* A short list must not keep the memory that it has taken from a long one. */
static void drop_excess_memory(struct buf *b)
{
    enum { SLACK = 16 << 10 };
    cleanup_buf struct buf fitting = {0};
    if (b->cap <= 4 * b->n + SLACK)
        return;
    buf_add_str(&fitting, buf_str(b));
    if (!fitting.failed)
        buf_swap(b, &fitting);
}

void response_cache_store(struct response_cache *cache, struct cached_response *a)
{
    if (a->is_provisional)
        drop_excess_memory(&a->plain);
    pthread_mutex_lock(&cache->lock);
    struct response_slot *slot = find_slot(cache, &a->key);
    if (!has_key(slot->entry, &a->key) || slot->entry->version < a->version ||
        (slot->entry->version == a->version && slot->entry->expires < a->expires))
        evict_slot(cache, slot);
    if (!slot->entry && response_size(a) <= RESPONSE_CACHE_BYTES) {
        while (cache->bytes + response_size(a) > RESPONSE_CACHE_BYTES)
            evict_slot(cache, least_recently_used(cache));
        *slot = (struct response_slot){response_ref(a), hash_key(&a->key), cache->sweeps};
        cache->bytes += response_size(a);
        if (a->is_provisional)
            cache->provisional = slot;
    }
    a->is_provisional = false;
    pthread_mutex_unlock(&cache->lock);
}

static void evict_unused_since(struct response_cache *cache, uint64_t sweeps)
{
    for (struct response_slot *s = cache->slots; s < cache->slots + RESPONSE_CACHE_SLOTS; s++)
        if (s->last_used < sweeps)
            evict_slot(cache, s);
}

void response_cache_sweep(struct response_cache *cache)
{
    pthread_mutex_lock(&cache->lock);
    if (++cache->sweeps > RESPONSE_CACHE_SWEEPS)
        evict_unused_since(cache, cache->sweeps - RESPONSE_CACHE_SWEEPS);
    pthread_mutex_unlock(&cache->lock);
}

void response_cache_clear(struct response_cache *cache)
{
    pthread_mutex_lock(&cache->lock);
    evict_unused_since(cache, UINT64_MAX);
    pthread_mutex_unlock(&cache->lock);
}
