// SPDX-License-Identifier: Apache-2.0
#include "server/access/provider_cache.h"

#include "base/arena.h"

enum { ENTRIES_MAX = 64 };
#define CACHE_TTL (5 * NSEC_MIN)
#define REFETCH_AFTER (10 * NSEC_SEC)

struct document {
    struct list link;
    struct arena *arena; /* Holds this struct. */
    const char *url, *ca;
    struct str text;
    nsec_t since;
};

void provider_cache_init(struct provider_cache *pc)
{
    list_init(&pc->all);
    pc->n = 0;
}

static void remove_document(struct provider_cache *pc, struct document *one)
{
    list_del(&one->link);
    pc->n--;
    arena_free(one->arena);
}

static struct document *oldest_document(struct provider_cache *pc)
{
    return list_empty(&pc->all) ? NULL : list_item(pc->all.next, struct document, link);
}

void provider_cache_free(struct provider_cache *pc)
{
    while (oldest_document(pc))
        remove_document(pc, oldest_document(pc));
}

static struct document *find_document(struct provider_cache *pc, const char *url, const char *ca)
{
    for (struct list *p = pc->all.next; p != &pc->all; p = p->next) {
        struct document *one = list_item(p, struct document, link);
        if (streq(one->url, url) && streq(one->ca, ca))
            return one;
    }
    return NULL;
}

const struct str *provider_cache_find(struct provider_cache *pc, const char *url, const char *ca,
                                      nsec_t now)
{
    while (oldest_document(pc) && now - oldest_document(pc)->since > CACHE_TTL)
        remove_document(pc, oldest_document(pc));
    const struct document *one = find_document(pc, url, ca);
    return one ? &one->text : NULL;
}

void provider_cache_put(struct provider_cache *pc, const char *url, const char *ca, struct str text,
                        nsec_t now)
{
    struct document *old = find_document(pc, url, ca);
    if (old)
        remove_document(pc, old);
    if (pc->n >= ENTRIES_MAX)
        remove_document(pc, oldest_document(pc));
    struct arena *a = arena_new(text.n);
    struct document *one = a ? arena_new_of(a, struct document) : NULL;
    if (one)
        *one = (struct document){.arena = a,
                                 .url = arena_strdup(a, url),
                                 .ca = arena_strdup(a, nonull(ca)),
                                 .text = {arena_str(a, text), text.n},
                                 .since = now};
    if (!one || !one->url || !one->ca || !one->text.p) {
        arena_free(a);
        return;
    }
    list_add_tail(&pc->all, &one->link);
    pc->n++;
}

bool provider_cache_evict(struct provider_cache *pc, const char *url, const char *ca, nsec_t now)
{
    struct document *one = find_document(pc, url, ca);
    if (!one || now - one->since < REFETCH_AFTER)
        return false;
    remove_document(pc, one);
    return true;
}
