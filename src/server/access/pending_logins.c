// SPDX-License-Identifier: Apache-2.0
#include "server/access/pending_logins.h"

#include "base/uuid.h"

#define LOGIN_TTL (5 * NSEC_MIN)

void pending_logins_init(struct pending_logins *l)
{
    list_init(&l->all);
    l->n = 0;
}

void pending_logins_drop(struct pending_logins *l, struct pending_login *o)
{
    list_del(&o->link);
    l->n--;
    arena_free(o->arena);
}

void pending_logins_free(struct pending_logins *l)
{
    while (!list_empty(&l->all))
        pending_logins_drop(l, list_item(l->all.next, struct pending_login, link));
}

struct pending_login *pending_logins_find(struct pending_logins *l, const char *nonce, nsec_t now)
{
    struct pending_login *found = NULL;
    for (struct list *p = l->all.next, *next; p != &l->all; p = next) {
        struct pending_login *o = list_item(p, struct pending_login, link);
        next = p->next;
        if (o->until <= now)
            pending_logins_drop(l, o);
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

struct pending_login *pending_logins_add(struct pending_logins *l, const char *method,
                                         const char *nonce, const char *redirect, bool pkce,
                                         nsec_t now)
{
    struct arena *a = arena_new(0);
    struct pending_login *o = a ? arena_new_of(a, struct pending_login) : NULL;
    if (o)
        *o = (struct pending_login){.arena = a,
                                    .method = arena_strdup(a, method),
                                    .r = {.nonce = arena_strdup(a, nonce),
                                          .state = random_text(a),
                                          .redirect = arena_strdup(a, redirect),
                                          .verifier = pkce ? random_text(a) : NULL},
                                    .until = now + LOGIN_TTL};
    if (!o || !o->method || !o->r.nonce || !o->r.state || !o->r.redirect ||
        (pkce && !o->r.verifier)) {
        arena_free(a);
        return NULL;
    }
    list_add_tail(&l->all, &o->link);
    l->n++;
    return o;
}
