// SPDX-License-Identifier: Apache-2.0
/* Applies the older forms of settings, which Nomad still accepts, and finds overridden ones. */
#include <errno.h>

#include "agent/config_parts.h"
#include "model/device.h"

const struct setting *setting_by_legacy_option(const char *key)
{
    for (size_t i = 0; i < n_settings; i++)
        if (settings[i].legacy_options && list_has(settings[i].legacy_options, key))
            return &settings[i];
    return NULL;
}

/* As in Nomad, a driver's plugin block replaces all of its legacy options. */
static int apply_option(struct arena *a, struct agent_config *c, const struct setting *s,
                        const struct skv *option)
{
    const char *path = s->f.hcl, *warning;
    const char *block = arena_strndup(a, path, (size_t)(strstr(path, ".config.") - path) + 1);
    if (!block)
        return -ENOMEM;
    if (agent_config_names(c, block)) {
        warning = arena_printf(a,
                               "client.options: \"%s\" has no effect because the driver has a "
                               "plugin block; set %s instead",
                               option->key, path);
    } else if (s->f.type == FT_STRS && ((const struct strs *)field_ptr(&s->f, c))->n) {
        return 0; /* Keys are sorted, so an "allowlist" takes precedence over a "whitelist". */
    } else {
        const int r = config_set_from_text(a, c, s, option->key, nonull(option->value), NULL);
        if (r != -EINVAL)
            return r;
        field_set_default(&s->f, c);
        warning =
            arena_printf(a, "client.options: \"%s\" has no effect: \"%s\" is not a valid value",
                         option->key, nonull(option->value));
    }
    return warning ? strs_add(a, &c->warnings, warning) : -ENOMEM;
}

int config_apply_legacy(struct arena *a, struct agent_config *c)
{
    int r = 0;
    if (!c->server.server_join.retry_max)
        c->server.server_join.retry_max = c->server.retry_max;
    if (!agent_config_names(c, "server.server_join.retry_interval"))
        c->server.server_join.retry_interval = c->server.retry_interval;
    for (size_t i = 0; r == 0 && i < c->client.options.n; i++) {
        const struct skv *option = &c->client.options.items[i];
        const struct setting *s = setting_by_legacy_option(option->key);
        r = s ? apply_option(a, c, s, option) : 0;
    }
    return r;
}

/* Other settings take sizes such as "8G", but a device attribute needs one of Nomad's units. */
static int warn_of_short_units(struct arena *a, struct agent_config *c)
{
    const struct omap *listed = &c->client.devices.listed;
    for (size_t i = 0; i < listed->n; i++) {
        const struct smap *all =
            &((const struct listed_device *)listed->items[i].value)->attributes;
        for (const struct skv *given = all->items; given && given < all->items + all->n; given++) {
            const struct device_attribute v = device_attribute_parse(nonull(given->value));
            int64_t bytes;
            if (!device_attribute_is_text(&v) || parse_size(str_of(given->value), &bytes) < 0)
                continue;
            const char *text =
                arena_printf(a,
                             "client.device \"%s\": the attribute %s = \"%s\" is a text, which "
                             "constraints cannot "
                             "compare with a size; use a unit such as \"GiB\" or \"GB\"",
                             listed->items[i].key, given->key, given->value);
            if (!text || strs_add(a, &c->warnings, text) < 0)
                return -ENOMEM;
        }
    }
    return 0;
}

int config_warn_dependent(struct arena *a, struct agent_config *c)
{
    const struct {
        const char *setting, *reason;
        bool is_unused;
    } rows[] = {
        {"log_rotate_bytes", "without log_file", isempty(c->log_file)},
        {"log_rotate_duration", "without log_file", isempty(c->log_file)},
        {"log_rotate_max_files", "without log_file", isempty(c->log_file)},
        {"syslog_facility", "without enable_syslog", !c->enable_syslog},
        {"tls.additional_names", "unless a server has tls.auto_renew",
         c->tls.additional_names.n && !(c->tls.auto_renew && c->server.enabled)},
        {"client.reserved.cores", "with client.reservable_cores",
         agent_config_names(c, "client.reservable_cores")},
    };
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        if (!rows[i].is_unused || !agent_config_names(c, rows[i].setting))
            continue;
        const char *text = arena_printf(a, "%s has no effect %s", rows[i].setting, rows[i].reason);
        if (!text || strs_add(a, &c->warnings, text) < 0)
            return -ENOMEM;
    }
    return warn_of_short_units(a, c);
}
