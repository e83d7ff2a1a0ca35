// SPDX-License-Identifier: Apache-2.0
#include "agent/callers.h"

#include <stdlib.h>

#include "base/arena.h"

struct entry {
    char *secret, *name;
    struct caller who;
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

static void forget_all(struct callers *c)
{
    struct map_slot *slot;
    for (size_t i = 0; (slot = map_next(&c->known, &i));)
        entry_free(slot->value);
    map_free(&c->known);
    c->known = (struct map){0};
}

void callers_init(struct callers *c, nsec_t ttl)
{
    *c = (struct callers){.ttl = ttl};
    pthread_mutex_init(&c->lock, NULL);
}

void callers_free(struct callers *c)
{
    forget_all(c);
    pthread_mutex_destroy(&c->lock);
}

static struct entry *entry_new(const struct callers *c, const char *secret,
                               const struct caller *who)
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

void callers_keep(struct callers *c, const char *secret, const struct caller *who)
{
    struct entry *e = entry_new(c, secret, who);
    if (!e)
        return;
    pthread_mutex_lock(&c->lock);
    entry_free(map_del(&c->known, str_of(secret))); /* The old entry owns its map key. */
    if (c->known.n >= CALLERS_MAX)
        forget_all(c);
    if (map_put(&c->known, str_of(e->secret), e, NULL) < 0)
        entry_free(e);
    pthread_mutex_unlock(&c->lock);
}

/* The caller holds the lock. */
static const struct caller *find(struct callers *c, const char *secret)
{
    struct entry *e = map_get(&c->known, str_of(secret));
    if (!e || e->until > now_mono())
        return e ? &e->who : NULL;
    entry_free(map_del(&c->known, str_of(secret)));
    return NULL;
}

struct acl *callers_rights(struct callers *c, const char *secret)
{
    pthread_mutex_lock(&c->lock);
    const struct caller *who = find(c, secret);
    struct acl *acl = who ? acl_ref(who->acl) : NULL;
    pthread_mutex_unlock(&c->lock);
    return acl;
}

bool callers_name(struct callers *c, const char *secret, struct arena *a, struct caller *ret)
{
    pthread_mutex_lock(&c->lock);
    const struct caller *who = find(c, secret);
    if (who)
        *ret = (struct caller){.accessor = who->accessor, .name = arena_strdup(a, who->name)};
    pthread_mutex_unlock(&c->lock);
    return who;
}
