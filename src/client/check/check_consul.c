// SPDX-License-Identifier: Apache-2.0
/* Handles the checks of Consul services. Consul runs most of them (check_poll.c). The others are
 * TTL checks whose results this agent reports. */
#include <errno.h>

#include "base/name.h"
#include "client/check/internal.h"
#include "net/outbox.h"

/* The key of a result is the ID of its check, a space, and the ID of its service. */
static void result_refused_cb(void *user, const char *key)
{
    const char *space = strchr(key, ' ');
    if (space)
        consul_reregister(user, space + 1);
}

void checks_use_consul(struct checks *cs, struct consul_sync *k, bool is_present)
{
    cs->consul = k;
    cs->has_consul = is_present;
    outbox_watch_refusals(consul_outbox(cs->env->consul), result_refused_cb, k);
}

/* Consul connects from the host's network as its own user and follows every redirect. */
bool check_consul_may_run(const struct check *c)
{
    const struct alloc_context *ac = &c->parent->ar->ctx;
    const struct check_target *to = &c->target;
    const char *protocol = isempty(c->check->protocol) ? "http" : c->check->protocol;
    if (streq(c->check->type, "script"))
        return false;
    if (streq(c->check->type, "http") && strcasecmp(protocol, "http") != 0 &&
        strcasecmp(protocol, "https") != 0)
        return false; /* A reference could put a whole URL there. */
    if (ac->env->config.settings->unrestricted_checks)
        return true;
    if (!check_reach_allows_text(to->reach, to->address, to->port))
        return false;
    if (!streq(c->check->type, "http"))
        return true;
    /* An address with other characters could name another host and port in the URL. */
    return (to->reach->scope == CHECK_SCOPE_ANY || streq(network_mode_of(ac->group), "host")) &&
           name_is_valid(str_of(nonull(to->address)), ".-_:") &&
           !network_agent_port_setting(&ac->env->config, to->port);
}

void check_distrust_consul(struct check *c)
{
    c->distrust_until = now_mono() + c->check->interval + c->check->timeout;
}

static const char *namespace_of(const struct alloc_runner *ar, const struct service_instance *is)
{
    const struct task_runner *tr = is->task ? alloc_context_task(&ar->ctx, is->task) : NULL;
    const struct consul_access *access =
        tr ? task_consul(ar->ctx.group, tr->task) : ar->ctx.group->consul;
    struct consul *consul = ar->ctx.env->consul;
    return access && !isempty(access->ns) && consul_edition(consul) == CONSUL_ENTERPRISE
               ? access->ns
               : NULL;
}

/* A result that Consul does not get is outdated by the next one, or by the check's TTL. */
void check_report_to_consul(const struct check *c)
{
    cleanup_buf struct buf path = {0}, body = {0}, key = {0};
    if (!c->in_consul || c->run_by_consul || !c->has_result || c->state.status == CHECK_PENDING ||
        !consul_has_service(c->parent->all->consul, c->instance->id))
        return;
    consul_check_result_write(check_status_name(c->state.status), nonull(c->text), &body);
    buf_printf(&path, "/v1/agent/check/update/" CONSUL_CHECK_PREFIX "%s", c->id);
    const struct consul_request r = {.method = "PUT",
                                     .path = path.p,
                                     .body = buf_str(&body),
                                     .ns = namespace_of(c->parent->ar, c->instance)};
    buf_printf(&key, "%s %s", c->id, c->instance->id);
    if (!path.failed && !body.failed && !key.failed)
        (void)consul_post(c->parent->all->env->consul, key.p, &r, NULL,
                          now_wall() + c->check->interval);
}

void checks_consul_registered(const struct alloc_runner *ar, const char *id)
{
    for (const struct check *c = check_first_of_service(ar, id); c; c = c->next_of_service)
        check_report_to_consul(c);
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
                                .ns = namespace_of(ar, is),
                                .port = is->port,
                                .tags = is->tags,
                                .meta = is->meta,
                                .tagged_addresses = is->tagged_addresses,
                                .kind = s->kind,
                                .weights = s->weights,
                                .enable_tag_override = s->enable_tag_override,
                                .checks = list};
    if (!list)
        return -ENOMEM;
    for (const struct check *c = check_first_of_service(ar, is->id); c; c = c->next_of_service) {
        cleanup_buf struct buf id = {0};
        if (to.n_checks == s->checks.n)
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
