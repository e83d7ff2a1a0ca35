// SPDX-License-Identifier: Apache-2.0
/* Handles the entries of `retry_join` with which Nomad discovers servers, by running a program or
 * by asking a cloud provider. Neither is supported. */
#include <errno.h>

#include "agent/config_parts.h"

#define NOT_SUPPORTED                                                                              \
    "discovery by a program (exec=) or a cloud provider (provider=) is not supported"

static bool is_discovery(const char *entry)
{
    return has_prefix(nonull(entry), "exec=") || strstr(nonull(entry), "provider=");
}

/* The messages do not quote an entry, because it may hold the credentials of a cloud. */
static int drop_from_lists(struct arena *a, struct agent_config *c, const char *role,
                           struct strs *const *lists, bool needs_address, struct err *err)
{
    const struct strs *changed = NULL;
    size_t n_left = 0;
    for (; *lists; lists++) {
        struct strs *l = *lists, kept = {0};
        for (size_t i = 0; i < l->n; i++)
            if (!is_discovery(l->items[i]) && strs_add(a, &kept, l->items[i]) < 0)
                return -ENOMEM;
        if (kept.n < l->n)
            changed = l;
        n_left += kept.n;
        *l = kept;
    }
    if (!changed)
        return 0;
    if (needs_address && !n_left)
        return config_refuse(c, changed, err,
                             "has no address, and " NOT_SUPPORTED
                             ": list the servers' addresses, or a DNS name for them");
    const char *text =
        arena_printf(a, "%s: an entry of retry_join is skipped: " NOT_SUPPORTED, role);
    return text ? strs_add(a, &c->warnings, text) : -ENOMEM;
}

int config_drop_discovery(struct arena *a, struct agent_config *c, struct err *err)
{
    struct strs *const of_server[] = {&c->server.retry_join, &c->server.start_join,
                                      &c->server.server_join.retry_join,
                                      &c->server.server_join.start_join, NULL};
    struct strs *const of_client[] = {&c->client.servers, &c->client.server_join.retry_join,
                                      &c->client.server_join.start_join, NULL};
    const int r = drop_from_lists(a, c, "server", of_server, c->server.enabled, err);
    return r < 0 ? r : drop_from_lists(a, c, "client", of_client, !c->server.enabled, err);
}
