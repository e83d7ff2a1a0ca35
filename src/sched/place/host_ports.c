// SPDX-License-Identifier: Apache-2.0
#include "sched/place/host_ports.h"

#include <errno.h>

#include "base/hash.h"

/* Checking this many addresses one by one is cheaper than maintaining their sum. */
#define FEW_ADDRESSES 8

struct address {
    size_t index, holders;
    struct held_set *held; /* NULL until a port is added. */
    char text[];
};

struct host_ports {
    VEC(struct address *) all; /* A pruned address leaves NULL, and none is before `first_gap`. */
    size_t first_gap;
    struct map by_text;
    struct address *last;  /* The address of the last lookup, which a range of ports repeats. */
    struct held_set *rest; /* The sum of all addresses after the first FEW_ADDRESSES. */
};

struct host_ports *host_ports_free(struct host_ports *p)
{
    if (!p)
        return NULL;
    for (size_t i = 0; i < p->all.n; i++)
        if (p->all.items[i])
            held_free(p->all.items[i]->held);
    map_free_with_values(&p->by_text);
    held_free(p->rest);
    vec_free(&p->all);
    free(p);
    return NULL;
}

void host_ports_prune(struct host_ports *p)
{
    for (size_t i = 0; p && i < p->all.n; i++) {
        struct address *a = p->all.items[i];
        if (!a || a->holders)
            continue;
        p->all.items[i] = p->last = NULL;
        p->first_gap = MIN(p->first_gap, i);
        held_free(a->held);
        free(map_del(&p->by_text, str_of(a->text)));
    }
}

static struct address *add_address(struct host_ports *p, const char *text)
{
    while (p->first_gap < p->all.n && p->all.items[p->first_gap])
        p->first_gap++;
    if (p->first_gap == p->all.n && vec_push(&p->all, NULL) < 0)
        return NULL;
    struct address *a = map_get_or_create(&p->by_text, text, offsetof(struct address, text));
    if (a)
        a->index = p->first_gap;
    return p->all.items[p->first_gap] = a;
}

int host_ports_key(struct host_ports **p, const char *address, int64_t port, int64_t *ret)
{
    const char *text = nonull(address);
    *ret = -1;
    if (port < 0 || port >= PORTS_MAX)
        return 0;
    if (!*p && !(*p = calloc(1, sizeof(**p))))
        return -ENOMEM;
    struct address *a = (*p)->last;
    if (!a || !streq(a->text, text))
        a = map_get(&(*p)->by_text, str_of(text));
    if (!a && !(a = add_address(*p, text)))
        return -ENOMEM;
    (*p)->last = a;
    *ret = (int64_t)a->index * PORTS_MAX + port;
    return 0;
}

static int count_port(struct held_set **set, int64_t port, int sign)
{
    return *set || (*set = held_new(PORTS_MAX)) ? held_change(*set, port, sign) : -ENOMEM;
}

int host_ports_change(struct host_ports *p, int64_t key, int sign)
{
    struct address *a = key < 0 ? NULL : p->all.items[key / PORTS_MAX];
    const int64_t port = key % PORTS_MAX;
    if (!a || (sign < 0 && !held_has(a->held, port)))
        return 0;
    if (count_port(&a->held, port, sign) < 0)
        return -ENOMEM;
    a->holders += (size_t)sign;
    return a->index < FEW_ADDRESSES ? 0 : count_port(&p->rest, port, sign);
}

static size_t count_on(const struct address *a, int64_t port)
{
    return a ? held_count(a->held, port) : 0;
}

size_t host_ports_count(const struct host_ports *p, const char *address, int64_t port)
{
    if (!p)
        return 0;
    size_t anywhere = held_count(p->rest, port);
    for (size_t i = 0; i < p->all.n && i < FEW_ADDRESSES; i++)
        anywhere += count_on(p->all.items[i], port);
    if (!anywhere || isempty(address))
        return anywhere;
    return count_on(map_get(&p->by_text, str_of(address)), port) +
           count_on(map_get(&p->by_text, str_of("")), port);
}
