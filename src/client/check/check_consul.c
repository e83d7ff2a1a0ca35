// SPDX-License-Identifier: Apache-2.0
/* Checks of services that Consul knows: it runs them, but for scripts, and this agent hears how
 * they stand, for deployments and restarts. */
#include <errno.h>

#include "client/check/checks_impl.h"

void checks_use_consul(struct checks *cs, struct consul_keeper *k)
{
    cs->consul = k;
}

/* One that Consul does not know yet is asked for again. */
static void hear(struct check *c)
{
    cleanup_buf struct buf id = {0};
    const struct consul_keeper *k = c->of->all->consul;
    const char *status = consul_check_status(k, check_consul_id(c, &id));
    const char *text = status ? consul_check_output(k, id.p) : NULL;
    const struct check_finding f = {.status = check_status_of(str_of(status)),
                                    .text = isempty(text) ? "nomad: Consul runs it" : text};
    c->asks = false;
    if (f.status != CHECK_PENDING) {
        check_found(c, &f);
        return;
    }
    nsec_t now = now_mono();
    c->due = check_next_due(c->due, c->check->interval, now);
    check_wait(c, now);
}

void checks_consul_looked(struct checks *cs, struct allocs *all)
{
    bool news = cs->had_consul != consul_is_there(cs->consul);
    cs->had_consul = consul_is_there(cs->consul);
    list_for_each (it, &all->all) {
        struct alloc_runner *ar = list_item(it, struct alloc_runner, node);
        if (news && ar->checks) /* they count, or do not count any more */
            allocs_soon(all, ar);
        for (struct list *k = ar->checks ? ar->checks->list.next : NULL;
             k && k != &ar->checks->list; k = k->next) {
            struct check *c = list_item(k, struct check, node);
            if (c->asks)
                hear(c);
        }
    }
}

int checks_consul_body(const struct alloc_runner *ar, const struct service_instance *is,
                       struct buf *out)
{
    cleanup_arena struct arena *a = arena_new(0);
    const struct service *s = is->service;
    struct consul_check *list = a ? arena_array(a, struct consul_check, s->checks.n + 1) : NULL;
    struct consul_service to = {.id = is->id,
                                .name = is->name,
                                .address = is->address,
                                .port = is->port,
                                .tags = is->tags,
                                .meta = is->meta,
                                .tagged_addresses = is->tagged_addresses,
                                .weights = s->weights,
                                .enable_tag_override = s->enable_tag_override,
                                .checks = list};
    if (!list)
        return -ENOMEM;
    for (struct list *k = ar->checks ? ar->checks->list.next : NULL; k && k != &ar->checks->list;
         k = k->next) {
        const struct check *c = list_item(k, struct check, node);
        cleanup_buf struct buf id = {0};
        if (!streq(c->instance->id, is->id) || c->problem || to.n_checks == s->checks.n)
            continue;
        list[to.n_checks++] = (struct consul_check){.id = arena_strdup(a, check_consul_id(c, &id)),
                                                    .check = c->check,
                                                    .address = c->address,
                                                    .port = c->port};
    }
    consul_service_write(&to, out);
    return out->failed ? -ENOMEM : 0;
}
