// SPDX-License-Identifier: Apache-2.0
/* Restores the state that other programs have removed, as a firewall reload does, and removes stale
 * state that a saved rule set has brought back. It works from the records of desired.h, so it needs
 * no agent. */
#include <errno.h>
#include <stdio.h>

#include "helper/conntrack.h"
#include "helper/desired.h"
#include "helper/forwarding.h"
#include "helper/iptables.h"
#include "helper/links.h"
#include "helper/network_internal.h"
#include "helper/plugins.h"

/* A firewall that reloads drops everything for a moment, which deserves no warning. */
#define RELOAD_TIME NSEC_SEC

static int restore_networks(struct networks *n, const struct bridge *b, const struct uuids *allocs,
                            struct arena *a, struct err *err)
{
    struct objs restored = {0};
    for (size_t i = 0; i < allocs->n; i++) {
        const struct helper_request *q =
            desired_load(n->dir, desired_name_of(&allocs->items[i]).z, a);
        if (!q || q->networks.n != 1 || !q->bridge || !streq(q->bridge->name, b->config->name))
            continue;
        bridge_restore_network(n, b, q->networks.items[0]);
        if (objs_add(a, &restored, q->networks.items[0]) < 0)
            return -ENOMEM;
    }
    if (!b->applied->was_replaced)
        return 0;
    b->applied->was_replaced = false;
    conntrack_purge_untranslated(&restored);
    return networks_unmap_orphans(n, b->config, a, err) < 0 ? -EIO : 0;
}

/* `allocs` is NULL unless the firewall or a link has changed. */
static int repair_bridge(struct networks *n, const struct helper_bridge *config,
                         const struct uuids *allocs, struct arena *a, struct err *err)
{
    struct bridge b;
    if (!desired_exists(n->dir, desired_name_of_table(config->name).z))
        return 0;
    int r = bridge_ensure(n, config, true, &b, err);
    if (r == 0)
        r = bridge_ensure_table(n, &b, true, err);
    if (r == 0 && !allocs && now_mono() - n->changed_at > RELOAD_TIME)
        bridge_update_warnings(n, &b);
    return r == 0 && allocs ? restore_networks(n, &b, allocs, a, err) : r;
}

static void found_link_cb(void *has_links, const char *ip unused_arg)
{
    *(bool *)has_links = true;
}

/* An earlier release has left no records, but its links or its forwarding may need its table. */
static bool is_stray_table(struct networks *n, const char *table)
{
    const char *bridge = streq(table, "nomad") ? table : table + strlen("nomad-");
    char command[sizeof(struct rules_table) + 48];
    bool has_links = false;
    if (!bridge_name_is_valid(bridge) || !streq(rules_table_of(bridge).z, table) ||
        desired_exists(n->dir, desired_name_of_table(bridge).z) ||
        forwarding_is_inherited(n->dir) || veth_foreach(n->host, found_link_cb, &has_links) < 0 ||
        has_links)
        return false;
    snprintf(command, sizeof(command), "list map inet %s address_ports6", table);
    return nft_run(n->nft, command, NULL) == 0;
}

/* A rule set that was saved before a reboot would drop what the machine routes now. */
static void remove_stray_tables(struct networks *n, struct arena *a)
{
    static const char mark[] = "table inet nomad";
    const char *all =
        nft_run(n->nft, "list chains", NULL) == 0 ? arena_strdup(a, nft_output(n->nft)) : NULL;
    for (const char *p = nonull(all); (p = strstr(p, mark)); p += strlen(mark)) {
        const char *name = p + strlen("table inet ");
        const char *table = arena_strndup(a, name, strcspn(name, " \n"));
        if (table && (streq(table, "nomad") || has_prefix(table, "nomad-")) &&
            is_stray_table(n, table))
            (void)bridge_remove_table(n, table, NULL);
    }
}

static void notice_legacy_changes(struct networks *n)
{
    const uint64_t state = iptables_legacy_state();
    if (state != n->legacy_state)
        nft_invalidate(n->nft);
    n->legacy_state = state;
}

void networks_check_links(struct networks *n)
{
    if (veth_any_detached(n->host))
        nft_invalidate(n->nft);
}

int networks_repair(struct networks *n, const struct list *workers, struct err *err)
{
    cleanup_arena struct arena *a = arena_new(0);
    notice_legacy_changes(n);
    const uint64_t state = nft_state(n->nft);
    const bool has_changed = state != n->repaired_state;
    struct uuids allocs = {0};
    struct objs bridges = {0};
    int r = a ? desired_bridges(n->dir, a, &bridges) : -ENOMEM;
    if (r < 0 || (has_changed && (r = networks_list(n, a, &allocs)) < 0))
        return r;
    if (has_changed)
        r = networks_restore_dns(n, err);
    OBJS_FOR (const struct helper_bridge, b, bridges) {
        const int one = repair_bridge(n, b, has_changed ? &allocs : NULL, a, err);
        r = MIN(r, one);
    }
    if (has_changed) {
        n->changed_at = now_mono();
        remove_stray_tables(n, a);
        plugins_repair(n->dir, &allocs, workers);
    }
    if (r == 0)
        n->repaired_state = state;
    return r < 0 ? r : nft_state(n->nft) != state;
}

void networks_suspend(struct networks *n)
{
    bool has_links = false;
    if (veth_foreach(n->host, found_link_cb, &has_links) == 0 && !has_links)
        forwarding_revert_interfaces(n->dir);
}

int networks_uninstall(struct networks *n, struct err *err)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct uuids allocs = {0};
    int r = a ? networks_list(n, a, &allocs) : -ENOMEM;
    for (size_t i = 0; i < allocs.n; i++) {
        void *items[] = {&(struct helper_network){.alloc = allocs.items[i]}};
        if (networks_remove_one(n, &(struct helper_request){.networks = {items, 1}}, err) < 0)
            r = -EIO;
    }
    if (networks_redirect_dns(n, &(struct helper_request){0}, err) < 0)
        r = -EIO;
    return bridges_remove(n, NULL, err) < 0 ? -EIO : r;
}
