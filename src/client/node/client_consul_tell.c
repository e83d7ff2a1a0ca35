// SPDX-License-Identifier: Apache-2.0
/* Services whose provider is Consul: what its agent is to have of them. */
#include "client/node/client_internal.h"
#include "consul/keep.h"

static void tell(struct client *c, const struct service_book *b, struct service_entry *e)
{
    cleanup_buf struct buf body = {0};
    int r = 0;
    if (!e->up || !e->is->service)
        consul_drop(c->keeper, e->is->id);
    else if ((r = checks_consul_body(b->ar, e->is, &body)) == 0)
        r = consul_keep(c->keeper, e->is->id, buf_str(&body));
    e->wrong = r < 0; /* again when something is news */
    e->known = e->up;
}

void client_consul_tell(struct client *c)
{
    list_for_each (it, &c->services.all) {
        struct service_book *b = list_item(it, struct service_book, node);
        for (size_t i = 0; c->keeper && i < b->n; i++)
            if (b->entries[i].wrong && streq(b->entries[i].is->provider, "consul"))
                tell(c, b, &b->entries[i]);
    }
}

void client_consul_passed(struct client *c)
{
    if (c->keeper && c->allocs.units_known)
        consul_settle(c->keeper);
}
