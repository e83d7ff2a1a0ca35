// SPDX-License-Identifier: Apache-2.0
/* Checks the devices that the operator has listed in the client's configuration. */
#include "devices/scan.h"

static void add_listed(struct scan *s, const char *id, const struct listed_device *listed)
{
    const struct device_name name = device_name_parse(listed->name);
    struct host_device *d =
        scan_new_device(s, scan_need(arena_str(s->arena, name.vendor)),
                        scan_need(arena_str(s->arena, name.type)), name.model.p, id);
    d->env = listed->env;
    for (size_t i = 0; i < listed->attributes.n; i++) {
        const struct skv *given = &listed->attributes.items[i];
        struct device_attribute *v = scan_need(arena_new_of(s->arena, struct device_attribute));
        *v = device_attribute_parse(nonull(given->value));
        scan_check(omap_set(s->arena, &d->attributes, given->key, v));
        /* A version such as 1.10, or a serial number such as 007, is not a number. */
        if (isempty(v->unit) &&
            !streq(device_attribute_format(v, &(struct device_attribute_text){{0}}), given->value))
            scan_set_text(s, d, given->key, given->value);
    }
    for (size_t i = 0; i < listed->paths.n; i++)
        (void)scan_add_file(s, d, listed->paths.items[i], 0);
    for (size_t i = 0; i < listed->shared_paths.n; i++)
        (void)scan_add_file(s, d, listed->shared_paths.items[i], FILE_SHARED);
    scan_locate_by_file(s, d);
    scan_offer(s, d);
    if (!host_device_find(s->report.devices, d))
        scan_warn(s, scan_format(s,
                                 "device \"%s\" is not offered, because another one has the same "
                                 "paths; use shared_paths for files that tasks may share",
                                 id));
}

void scan_listed(struct scan *s)
{
    const struct omap *all = &s->settings->listed;
    for (size_t i = 0; i < all->n; i++)
        add_listed(s, all->items[i].key, all->items[i].value);
}
