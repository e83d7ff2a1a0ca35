// SPDX-License-Identifier: Apache-2.0
#include "server/access/pending_logins.h"

#include "base/uuid.h"

#define REMEMBERED (5 * NSEC_MIN)

void sent_init(struct sent_list *l)
{
    list_init(&l->all);
    l->n = 0;
}

void sent_drop(struct sent_list *l, struct sent_out *o)
{
    list_del(&o->link);
    l->n--;
    arena_free(o->arena);
}

void sent_free(struct sent_list *l)
{
    while (!list_empty(&l->all))
        sent_drop(l, list_item(l->all.next, struct sent_out, link));
}

struct sent_out *sent_find(struct sent_list *l, const char *nonce, nsec_t now)
{
    struct sent_out *found = NULL;
    for (struct list *p = l->all.next, *next; p != &l->all; p = next) {
        struct sent_out *o = list_item(p, struct sent_out, link);
        next = p->next;
        if (o->until <= now)
            sent_drop(l, o);
        else if (streq(o->r.nonce, nonce))
            found = o;
    }
    return found;
}

static const char *random_text(struct arena *a)
{
    struct uuid u[2];
    uuid_random(&u[0]);
    uuid_random(&u[1]);
    const char *first = arena_strdup(a, UUID_Z(&u[0]));
    return first ? arena_printf(a, "%s-%s", first, UUID_Z(&u[1])) : NULL;
}

struct sent_out *sent_add(struct sent_list *l, const char *method, const char *nonce,
                          const char *redirect, bool pkce, nsec_t now)
{
    struct arena *a = arena_new(0);
    struct sent_out *o = a ? arena_new_of(a, struct sent_out) : NULL;
    if (o)
        *o = (struct sent_out){.arena = a,
                               .method = arena_strdup(a, method),
                               .r = {.nonce = arena_strdup(a, nonce),
                                     .state = random_text(a),
                                     .redirect = arena_strdup(a, redirect),
                                     .verifier = pkce ? random_text(a) : NULL},
                               .until = now + REMEMBERED};
    if (!o || !o->method || !o->r.nonce || !o->r.state || !o->r.redirect ||
        (pkce && !o->r.verifier)) {
        arena_free(a);
        return NULL;
    }
    list_add_tail(&l->all, &o->link);
    l->n++;
    return o;
}
