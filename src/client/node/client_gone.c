// SPDX-License-Identifier: Apache-2.0
/* The servers go on listing what was collected here. Read again at every poll, that would soon be
 * most of what comes: it is remembered until they forget it, too. */
#include "client/node/client_gone.h"

struct client_gone {
    struct map indexes; /* The last index of each allocation, by binary UUID. */
};

bool client_gone_new(struct client *c)
{
    return (c->gone = arena_new_of(c->arena, struct client_gone));
}

void client_gone_free(struct client *c)
{
    map_free_with_values(&c->gone->indexes);
}

struct gone {
    struct uuid id;
    uint64_t index; /* its last change */
};

void client_gone_add(struct client *c, const struct uuid *id, uint64_t index)
{
    struct gone *g = map_get(&c->gone->indexes, uuid_key(id));
    if (!g && (g = calloc(1, sizeof(*g)))) {
        g->id = *id;
        if (map_put(&c->gone->indexes, uuid_key(&g->id), g, NULL) < 0) {
            free(g);
            return;
        }
    }
    if (g)
        g->index = index;
}

uint64_t client_gone_index(const struct client *c, const struct uuid *id)
{
    const struct gone *g = map_get(&c->gone->indexes, uuid_key(id));
    return g ? g->index : 0;
}

void client_gone_keep(struct client *c, const struct imap *listed)
{
    struct map_slot *slot;
    int64_t index;
    for (size_t i = 0; (slot = map_next(&c->gone->indexes, &i));) {
        struct gone *g = slot->value;
        if (listed && imap_get(listed, UUID_Z(&g->id), &index))
            continue;
        map_del(&c->gone->indexes, uuid_key(&g->id));
        free(g);
    }
}
