// SPDX-License-Identifier: Apache-2.0
#include "sched/place/host_ports.h"

#include <errno.h>

struct host_address {
    size_t holders;
    size_t index;          /* Its position in host_ports.few, or the length of that array. */
    struct held_set *held; /* NULL until a port is added. */
    char text[];
};

void host_ports_clear(struct host_ports *p)
{
    struct map_slot *slot;
    for (size_t i = 0; (slot = map_next(&p->by_text, &i));)
        held_free(((struct host_address *)slot->value)->held);
    map_free_with_values(&p->by_text);
    held_free(p->rest);
    *p = (struct host_ports){0};
}

void host_ports_prune(struct host_ports *p)
{
    struct map_slot *slot;
    for (size_t i = 0; (slot = map_next(&p->by_text, &i));) {
        struct host_address *a = slot->value;
        if (a->holders)
            continue;
        p->last = NULL;
        if (a->index < ARRAY_LEN(p->few))
            p->few[a->index] = NULL;
        held_free(a->held);
        free(map_del(&p->by_text, str_of(a->text)));
    }
}

static struct host_address *add_address(struct host_ports *p, const char *text)
{
    struct host_address *a =
        map_get_or_create(&p->by_text, text, offsetof(struct host_address, text));
    while (a && a->index < ARRAY_LEN(p->few) && p->few[a->index])
        a->index++;
    if (a && a->index < ARRAY_LEN(p->few))
        p->few[a->index] = a;
    return a;
}

struct host_address *host_ports_address(struct host_ports *p, const char *text)
{
    if (!p->last || !streq(p->last->text, nonull(text)))
        p->last = map_get(&p->by_text, str_of(nonull(text))) ?: add_address(p, nonull(text));
    return p->last;
}

static int count_port(struct held_set **set, int64_t port, int sign)
{
    return *set || (*set = held_new(PORTS_MAX)) ? held_change(*set, port, sign) : -ENOMEM;
}

int host_ports_change(struct host_ports *p, struct host_address *a, int64_t port, int sign)
{
    if (port < 0 || port >= PORTS_MAX || (a && sign < 0 && !held_has(a->held, port)))
        return 0;
    if (!a || count_port(&a->held, port, sign) < 0)
        return -ENOMEM;
    a->holders += (size_t)sign;
    return a->index < ARRAY_LEN(p->few) ? 0 : count_port(&p->rest, port, sign);
}

static size_t count_on(const struct host_address *a, int64_t port)
{
    return a ? held_count(a->held, port) : 0;
}

size_t host_ports_count(const struct host_ports *p, const char *address, int64_t port)
{
    size_t anywhere = held_count(p->rest, port);
    for (size_t i = 0; i < ARRAY_LEN(p->few); i++)
        anywhere += count_on(p->few[i], port);
    if (!anywhere || isempty(address))
        return anywhere;
    return count_on(map_get(&p->by_text, str_of(address)), port) +
           count_on(map_get(&p->by_text, str_of("")), port);
}
