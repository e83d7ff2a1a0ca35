// SPDX-License-Identifier: Apache-2.0
#include "server/keys/claims_cache.h"

#include <errno.h>

#include "server/keys/sha256.h"

#define UNUSED_MAX (30 * NSEC_MIN)

struct entry {
    struct list link;
    struct arena *arena; /* It holds the entry. */
    nsec_t used_at;
    uint8_t digest[SHA256_SIZE];
    struct token_claims claims;
};

static struct str digest_key(const uint8_t digest[SHA256_SIZE])
{
    return str_n((const char *)digest, SHA256_SIZE);
}

int token_claims_copy_strings(struct arena *a, struct token_claims *claims)
{
    struct node_claims *n = &claims->node;
    const char **texts[] = {&n->pool, &n->name, &n->secret_digest, &claims->workload.task};
    for (size_t i = 0; i < ARRAY_LEN(texts); i++)
        if (*texts[i] && !(*texts[i] = arena_strdup(a, *texts[i])))
            return -ENOMEM;
    return 0;
}

static struct entry *entry_new(struct str token, const struct token_claims *claims, nsec_t now)
{
    enum { PADDING = 32 };
    const struct node_claims *n = &claims->node;
    const size_t texts = strlen(nonull(n->pool)) + strlen(nonull(n->name)) +
                         strlen(nonull(n->secret_digest)) + strlen(nonull(claims->workload.task));
    cleanup_arena struct arena *a = arena_new(sizeof(struct entry) + texts + PADDING);
    struct entry *e = a ? arena_new_of(a, struct entry) : NULL;
    if (!e)
        return NULL;
    *e = (struct entry){.used_at = now, .claims = *claims};
    if (!sha256_digest(token, e->digest) || token_claims_copy_strings(a, &e->claims) < 0)
        return NULL;
    e->arena = take_ptr(a);
    return e;
}

static void evict_entries(struct claims_cache *c, nsec_t used_before)
{
    list_for_each_safe (it, &c->by_use) {
        struct entry *e = list_item(it, struct entry, link);
        if (e->used_at >= used_before && c->by_digest.n <= CLAIMS_CACHE_MAX)
            return;
        list_del(it);
        map_del(&c->by_digest, digest_key(e->digest));
        arena_free(e->arena);
    }
}

void claims_cache_init(struct claims_cache *c)
{
    *c = (struct claims_cache){.lock = PTHREAD_MUTEX_INITIALIZER};
    list_init(&c->by_use);
}

void claims_cache_clear(struct claims_cache *c)
{
    evict_entries(c, INT64_MAX);
    map_free(&c->by_digest);
}

void claims_cache_add(struct claims_cache *c, struct str token, const struct token_claims *claims,
                      nsec_t now)
{
    struct entry *e = entry_new(token, claims, now);
    if (!e)
        return;
    const struct str key = digest_key(e->digest);
    pthread_mutex_lock(&c->lock);
    if (!map_get(&c->by_digest, key) && map_put(&c->by_digest, key, e, NULL) == 0)
        list_add_tail(&c->by_use, &e->link);
    else
        arena_free(e->arena);
    evict_entries(c, now - UNUSED_MAX);
    pthread_mutex_unlock(&c->lock);
}

bool claims_cache_find(struct claims_cache *c, struct arena *a, struct str token, nsec_t now,
                       struct token_claims *ret)
{
    uint8_t digest[SHA256_SIZE];
    struct token_claims claims = {0};
    if (!sha256_digest(token, digest))
        return false;
    pthread_mutex_lock(&c->lock);
    evict_entries(c, now - UNUSED_MAX);
    struct entry *e = map_get(&c->by_digest, digest_key(digest));
    if (e) {
        e->used_at = now;
        list_del(&e->link);
        list_add_tail(&c->by_use, &e->link);
        claims = e->claims;
    }
    const bool is_found = e && token_claims_copy_strings(a, &claims) == 0;
    pthread_mutex_unlock(&c->lock);
    if (is_found)
        *ret = claims;
    return is_found;
}
