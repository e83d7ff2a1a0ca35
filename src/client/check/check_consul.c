// SPDX-License-Identifier: Apache-2.0
/* Checks of services that Consul knows. Consul runs most of them, and this agent reads their status
 * for deployments and restarts. The others are TTL checks whose results this agent reports. */
#include <errno.h>

#include "base/name.h"
#include "client/check/checks_impl.h"

void checks_use_consul(struct checks *cs, struct consul_keeper *k)
{
    cs->consul = k;
}

/* Consul connects from the host's network as its own user and follows every redirect. */
bool check_consul_may_run(const struct check *c)
{
    const struct task_home *h = &c->of->ar->home;
    const struct check_target *to = &c->target;
    if (streq(c->check->type, "script"))
        return false;
    if (h->env->config.unrestricted_checks)
        return true;
    if (!check_reach_allows_text(to->reach, to->address, to->port))
        return false;
    if (!streq(c->check->type, "http"))
        return true;
    /* An address with other characters could name another host and port in the URL. */
    return (to->reach->scope == CHECK_SCOPE_ANY || streq(network_mode_of(h->group), "host")) &&
           name_is_valid(str_of(nonull(to->address)), ".-_:") &&
           !network_agent_port_setting(&h->env->config, to->port);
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
    list_del(&c->asking_node);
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
    for (struct list *it = all->all.next; news && it != &all->all; it = it->next) {
        struct alloc_runner *ar = list_item(it, struct alloc_runner, node);
        if (ar->checks) /* they count, or do not count any more */
            allocs_soon(all, ar);
    }
    while (!list_empty(&cs->asking))
        hear(list_item(cs->asking.next, struct check, asking_node));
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
    for (const struct check *c = check_first_of_service(ar, is->id); c; c = c->next_of_service) {
        cleanup_buf struct buf id = {0};
        if (c->problem || to.n_checks == s->checks.n)
            continue;
        list[to.n_checks++] = (struct consul_check){.id = arena_strdup(a, check_consul_id(c, &id)),
                                                    .check = c->check,
                                                    .address = c->target.address,
                                                    .port = c->target.port,
                                                    .run_by_client = !c->run_by_consul};
    }
    consul_service_write(&to, out);
    return out->failed ? -ENOMEM : 0;
}
