// SPDX-License-Identifier: Apache-2.0
#include "client/alloc/stale_networks.h"

#include <errno.h>

struct stale_network {
    struct list node;
    struct arena *arena; /* It holds this entry too. */
    struct uuid alloc;
    const char *ns;
    struct objs ports;
};

static struct stale_network *find_entry(const struct list *stale, const struct uuid *alloc)
{
    list_for_each (it, stale) {
        struct stale_network *n = list_item(it, struct stale_network, node);
        if (uuid_eq(&n->alloc, alloc))
            return n;
    }
    return NULL;
}

static void free_entry(struct stale_network *n)
{
    list_del(&n->node);
    arena_free(n->arena);
}

int stale_networks_add(struct list *stale, const struct client_config *cf,
                       const struct allocation *alloc)
{
    if (find_entry(stale, &alloc->id))
        return 0;
    cleanup_arena struct arena *a = arena_new(0);
    struct stale_network *n = a ? arena_new_of(a, struct stale_network) : NULL;
    if (n)
        *n = (struct stale_network){.alloc = alloc->id, .ns = arena_strdup(a, nonull(alloc->ns))};
    if (!n || !n->ns || network_claimed_ports(cf, a, alloc, &n->ports) < 0)
        return -ENOMEM;
    n->arena = take_ptr(a);
    list_add_tail(stale, &n->node);
    return 0;
}

void stale_networks_remove(struct list *stale, const struct uuid *alloc)
{
    struct stale_network *n = find_entry(stale, alloc);
    if (n)
        free_entry(n);
}

void stale_networks_retain(struct list *stale, const struct uuids *allocs)
{
    list_for_each_safe (it, stale) {
        struct stale_network *n = list_item(it, struct stale_network, node);
        bool is_listed = false;
        for (size_t i = 0; !is_listed && i < allocs->n; i++)
            is_listed = uuid_eq(&allocs->items[i], &n->alloc);
        if (!is_listed)
            free_entry(n);
    }
}

const char *stale_networks_namespace(const struct list *stale, const struct uuid *alloc)
{
    const struct stale_network *n = find_entry(stale, alloc);
    return n ? n->ns : NULL;
}

int64_t stale_networks_find_port(const struct list *stale, const char *ns,
                                 const struct objs *sorted)
{
    list_for_each (it, stale) {
        const struct stale_network *n = list_item(it, struct stale_network, node);
        const int64_t port = streq(n->ns, ns) ? 0 : network_ports_find_shared(sorted, &n->ports);
        if (port)
            return port;
    }
    return 0;
}
