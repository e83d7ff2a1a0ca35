// SPDX-License-Identifier: Apache-2.0
#include "server/access/provider_cache.h"

#include "base/arena.h"

enum { KEPT_MAX = 64 };
#define KEPT_FOR (5 * NSEC_MIN)
#define NEW_FOR (10 * NSEC_SEC)

struct document {
    struct list link;
    struct arena *arena; /* Holds this struct. */
    const char *url, *ca;
    struct str text;
    nsec_t since;
};

void documents_init(struct documents *d)
{
    list_init(&d->all);
    d->n = 0;
}

static void drop(struct documents *d, struct document *one)
{
    list_del(&one->link);
    d->n--;
    arena_free(one->arena);
}

static struct document *oldest(struct documents *d)
{
    return list_empty(&d->all) ? NULL : list_item(d->all.next, struct document, link);
}

void documents_free(struct documents *d)
{
    while (oldest(d))
        drop(d, oldest(d));
}

static struct document *find(struct documents *d, const char *url, const char *ca)
{
    for (struct list *p = d->all.next; p != &d->all; p = p->next) {
        struct document *one = list_item(p, struct document, link);
        if (streq(one->url, url) && streq(one->ca, ca))
            return one;
    }
    return NULL;
}

const struct str *documents_find(struct documents *d, const char *url, const char *ca, nsec_t now)
{
    while (oldest(d) && now - oldest(d)->since > KEPT_FOR)
        drop(d, oldest(d));
    const struct document *one = find(d, url, ca);
    return one ? &one->text : NULL;
}

void documents_keep(struct documents *d, const char *url, const char *ca, struct str text,
                    nsec_t now)
{
    struct document *old = find(d, url, ca);
    if (old)
        drop(d, old);
    if (d->n >= KEPT_MAX)
        drop(d, oldest(d));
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
    list_add_tail(&d->all, &one->link);
    d->n++;
}

bool documents_forget(struct documents *d, const char *url, const char *ca, nsec_t now)
{
    struct document *one = find(d, url, ca);
    if (!one || now - one->since < NEW_FOR)
        return false;
    drop(d, one);
    return true;
}
