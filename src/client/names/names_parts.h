// SPDX-License-Identifier: Apache-2.0
/* Private to this room: questions on their way between sockets, lookups and other name servers. */
#pragma once
#include "base/hash.h"
#include "client/names/answer.h"
#include "client/names/names.h"
#include "net/net.h"

/* A question, embedded in what knows its asker. */
struct names_ask {
    struct list node; /* of the lookup that it waits for */
    struct dns_question q;
    struct name_meaning m;
    size_t max;     /* bytes of an answer */
    struct str raw; /* the message; borrowed by names_take() */
    bool tcp, forwards;
    /* Once. n 0: there is none. The ask is not used any more. */
    void (*answer)(struct names_ask *a, const void *p, size_t n);
};

/* Where questions come in. */
struct names_place {
    struct list node; /* names.listeners */
    char address[64];
};

struct names {
    const struct client_env *env;
    struct watches *watches;
    char *domain, *upstream;
    struct net *net;
    struct map lookups;    /* "namespace\nservice" -> lookup */
    struct list by_age;    /* The lookups, beginning with the one that was asked for longest ago. */
    struct list forwarded; /* forward.c */
    size_t n_forwarded;
    struct list listeners; /* listen.c */
};

/* take.c: the ask is answered, at once or later. */
void names_take(struct names *n, struct names_ask *a);

/* reply.c */
void names_reply(struct names *n, struct names_ask *a, const struct objs *services, int rcode);

/* lookup.c */
void names_look_up(struct names *n, struct names_ask *a);
void names_forget_all(struct names *n);

/* listen.c */
void names_close_all(struct names *n);

/* forward.c */
void names_forward(struct names *n, struct names_ask *a);
void names_forward_end(struct names *n);

/* A name server there would ask itself. */
static inline bool names_is_here(const struct names *n, const char *address)
{
    list_for_each (it, &n->listeners)
        if (streq(list_item(it, struct names_place, node)->address, address))
            return true;
    return false;
}
