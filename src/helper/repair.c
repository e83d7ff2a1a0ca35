// SPDX-License-Identifier: Apache-2.0
/* Restores what others have removed, such as a firewall that reloads its rules. It works from the
 * records of desired.h, so it needs no agent. */
#include <errno.h>
#include <sys/stat.h>

#include "helper/desired.h"
#include "helper/flows.h"
#include "helper/network_internal.h"
#include "helper/plugins.h"

static int restore_networks(struct networks *n, const struct bridge *b, const struct uuids *allocs,
                            struct arena *a)
{
    struct objs restored = {0};
    for (size_t i = 0; i < allocs->n; i++) {
        const struct helper_request *q =
            desired_load(n->dir, desired_name_of(&allocs->items[i]).z, a);
        if (!q || q->networks.n != 1)
            continue;
        bridge_restore_network(n, b, q->networks.items[0]);
        if (objs_add(a, &restored, q->networks.items[0]) < 0)
            return -ENOMEM;
    }
    if (n->rules_were_lost && restored.n)
        flows_forget_untranslated(&restored);
    n->rules_were_lost = false;
    return 0;
}

/* `allocs` is NULL unless the firewall has changed. */
static int repair_bridge(struct networks *n, const struct uuids *allocs, struct arena *a,
                         struct err *err)
{
    cleanup_buf struct buf mark = {0};
    const struct helper_request *q = desired_load(n->dir, DESIRED_BRIDGE, a);
    struct bridge b;
    if (!q || !q->bridge || !desired_read(n->dir, DESIRED_TABLE, &mark))
        return 0;
    int r = bridge_ensure(n, q->bridge, &b, err);
    if (r == 0)
        r = bridge_ensure_table(n, &b, true, err);
    return r == 0 && allocs ? restore_networks(n, &b, allocs, a) : r;
}

int networks_repair(struct networks *n, const struct list *workers, struct err *err)
{
    cleanup_arena struct arena *a = arena_new(0);
    const uint64_t state = nft_state(n->nft);
    const bool has_changed = state != n->repaired_state;
    const struct helper_request *dns =
        a && has_changed ? desired_load(n->dir, DESIRED_DNS, a) : NULL;
    struct uuids allocs = {0};
    int r = !a ? -ENOMEM : has_changed ? networks_list(n, a, &allocs) : 0;
    if (r < 0)
        return r;
    const int dns_result = dns ? networks_redirect_dns(n, dns, err) : 0;
    r = repair_bridge(n, has_changed ? &allocs : NULL, a, err);
    plugins_repair(n->dir, &allocs, workers);
    if (r == 0 && dns_result == 0)
        n->repaired_state = state;
    return r < 0 ? r : dns_result < 0 ? dns_result : nft_state(n->nft) != state;
}

int networks_uninstall(struct networks *n, struct err *err)
{
    cleanup_arena struct arena *a = arena_new(0);
    const struct helper_request *bridge = a ? desired_load(n->dir, DESIRED_BRIDGE, a) : NULL;
    struct uuids allocs = {0};
    int r = a ? networks_list(n, a, &allocs) : -ENOMEM;
    for (size_t i = 0; i < allocs.n; i++) {
        void *items[] = {&(struct helper_network){.alloc = allocs.items[i]}};
        if (networks_remove_one(n, &(struct helper_request){.networks = {items, 1}}, err) < 0)
            r = -EIO;
    }
    if (networks_redirect_dns(n, &(struct helper_request){0}, err) < 0)
        r = -EIO;
    if (bridge && bridge->bridge && bridge_remove(n, bridge->bridge, err) < 0)
        r = -EIO;
    (void)rmdir(n->dir);
    return r;
}
