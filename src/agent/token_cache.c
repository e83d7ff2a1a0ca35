// SPDX-License-Identifier: Apache-2.0
#include "agent/token_cache.h"

#include <stdlib.h>

#include "base/arena.h"

struct entry {
    char *secret, *name;
    struct cached_token who;
    nsec_t until; /* monotonic */
};

static void entry_free(struct entry *e)
{
    if (!e)
        return;
    acl_unref(e->who.acl);
    free(e->secret);
    free(e->name);
    free(e);
}

static void clear_entries(struct token_cache *c)
{
    struct map_slot *slot;
    for (size_t i = 0; (slot = map_next(&c->entries, &i));)
        entry_free(slot->value);
    map_free(&c->entries);
    c->entries = (struct map){0};
}

static void evict_expired_entries(struct token_cache *c, nsec_t now)
{
    struct map_slot *slot;
    if (now < c->next_sweep)
        return;
    c->next_sweep = now + c->ttl;
    for (size_t i = 0; (slot = map_next(&c->entries, &i));)
        if (((const struct entry *)slot->value)->until <= now)
            entry_free(map_del(&c->entries, slot->key));
}

void token_cache_init(struct token_cache *c, nsec_t ttl)
{
    *c = (struct token_cache){.ttl = ttl};
    pthread_mutex_init(&c->lock, NULL);
}

void token_cache_free(struct token_cache *c)
{
    clear_entries(c);
    pthread_mutex_destroy(&c->lock);
}

static struct entry *entry_new(const struct token_cache *c, const char *secret,
                               const struct cached_token *who)
{
    struct entry *e = calloc(1, sizeof(*e));
    nsec_t life = who->expires ? MIN(who->expires - now_wall(), c->ttl) : c->ttl;
    if (!e)
        return NULL;
    *e = (struct entry){strdup(secret), strdup(nonull(who->name)), *who, now_mono() + life};
    acl_ref(who->acl);
    if (e->secret && (e->who.name = e->name))
        return e;
    entry_free(e);
    return NULL;
}

void token_cache_put(struct token_cache *c, const char *secret, const struct cached_token *who)
{
    struct entry *e = entry_new(c, secret, who);
    if (!e)
        return;
    pthread_mutex_lock(&c->lock);
    entry_free(map_del(&c->entries, str_of(secret))); /* The old entry owns its map key. */
    evict_expired_entries(c, now_mono());
    if (c->entries.n >= TOKEN_CACHE_MAX)
        clear_entries(c);
    if (map_put(&c->entries, str_of(e->secret), e, NULL) < 0)
        entry_free(e);
    pthread_mutex_unlock(&c->lock);
}

/* The caller holds the lock. */
static const struct cached_token *find_unexpired(struct token_cache *c, const char *secret)
{
    struct entry *e = map_get(&c->entries, str_of(secret));
    if (!e || e->until > now_mono())
        return e ? &e->who : NULL;
    entry_free(map_del(&c->entries, str_of(secret)));
    return NULL;
}

struct acl *token_cache_get_acl(struct token_cache *c, const char *secret)
{
    pthread_mutex_lock(&c->lock);
    const struct cached_token *who = find_unexpired(c, secret);
    struct acl *acl = who ? acl_ref(who->acl) : NULL;
    pthread_mutex_unlock(&c->lock);
    return acl;
}

bool token_cache_get_name(struct token_cache *c, const char *secret, struct arena *a,
                          struct cached_token *ret)
{
    pthread_mutex_lock(&c->lock);
    const struct cached_token *who = find_unexpired(c, secret);
    if (who)
        *ret = (struct cached_token){.accessor = who->accessor, .name = arena_strdup(a, who->name)};
    pthread_mutex_unlock(&c->lock);
    return who;
}
