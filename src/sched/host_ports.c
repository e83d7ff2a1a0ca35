// SPDX-License-Identifier: Apache-2.0
#include "sched/host_ports.h"

#include <errno.h>

#define PORTS_MAX 65536

struct address {
    char *text;
    struct held_set *held; /* NULL until a port is */
};

struct host_ports {
    VEC(struct address) all;
    size_t last; /* The address of the last lookup, which a range of ports repeats. */
};

struct host_ports *host_ports_free(struct host_ports *p)
{
    for (size_t i = 0; p && i < p->all.n; i++) {
        free(p->all.items[i].text);
        held_free(p->all.items[i].held);
    }
    if (p)
        vec_free(&p->all);
    free(p);
    return NULL;
}

int host_ports_number(struct host_ports **p, const char *address, int64_t port, int64_t *ret)
{
    size_t i = 0;
    *ret = -1;
    if (port < 0 || port >= PORTS_MAX)
        return 0;
    if (!*p && !(*p = calloc(1, sizeof(**p))))
        return -ENOMEM;
    if ((*p)->last && streq((*p)->all.items[(*p)->last].text, address))
        i = (*p)->last;
    while (i < (*p)->all.n && !streq((*p)->all.items[i].text, nonull(address)))
        i++;
    if (i == (*p)->all.n) {
        struct address a = {.text = strdup(nonull(address))};
        if (!a.text || vec_push(&(*p)->all, a) < 0) {
            free(a.text);
            return -ENOMEM;
        }
    }
    (*p)->last = i;
    *ret = (int64_t)i * PORTS_MAX + port;
    return 0;
}

int host_ports_add(struct host_ports *p, int64_t number)
{
    if (number < 0)
        return 0;
    struct address *a = &p->all.items[number / PORTS_MAX];
    if (!a->held && !(a->held = held_new(PORTS_MAX)))
        return -ENOMEM;
    return held_add(a->held, number % PORTS_MAX);
}

void host_ports_drop(struct host_ports *p, int64_t number)
{
    if (number >= 0)
        held_drop(p->all.items[number / PORTS_MAX].held, number % PORTS_MAX);
}

size_t host_ports_count(const struct host_ports *p, const char *address, int64_t port)
{
    size_t count = 0;
    for (size_t i = 0; p && i < p->all.n; i++) {
        const struct address *a = &p->all.items[i];
        if (held_has(a->held, port) &&
            (isempty(address) || isempty(a->text) || streq(a->text, address)))
            count += held_count(a->held, port);
    }
    return count;
}
