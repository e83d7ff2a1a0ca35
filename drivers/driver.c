// SPDX-License-Identifier: Apache-2.0
#include "drivers/driver.h"

#include <errno.h>

#include "drivers/limits.h"
#include "drivers/table.h"

const struct driver *const *driver_all(size_t *ret_n)
{
    *ret_n = 0;
    while (driver_table[*ret_n])
        ++*ret_n;
    return driver_table;
}

const struct driver *driver_find(const char *name)
{
    for (const struct driver *const *d = driver_table; *d; d++)
        if (streq((*d)->name, name))
            return *d;
    return NULL;
}

struct driver_host driver_host_of(const struct driver_host *h, const struct driver *d)
{
    struct driver_host own = *h;
    for (size_t i = 0; h->all && driver_table[i]; i++)
        if (driver_table[i] == d)
            own.own = h->all[i];
    return own;
}

const struct user_limits *driver_user_limits(const struct driver_host *h, const struct driver *d)
{
    d = d->base ?: d;
    return d->settings && d->settings->limits_users ? driver_host_of(h, d).own.settings : NULL;
}

static int check_ids(const char *const *ranges, const void **ret_member, struct err *err)
{
    if (ranges_have(*ranges, 0) >= 0)
        return 0;
    *ret_member = ranges;
    return err_set(err, -EINVAL, "wants numbers and ranges, such as \"0,10-20\", not \"%s\"",
                   *ranges);
}

int driver_settings_check(const struct driver *d, const void *settings, const void **ret_member,
                          struct err *err)
{
    const struct driver_settings *s = d->settings;
    const struct user_limits *l = settings;
    int r = s && s->check ? s->check(settings, ret_member, err) : 0;
    if (r == 0 && s && s->limits_users)
        r = check_ids(&l->denied_uids, ret_member, err);
    if (r == 0 && s && s->limits_users)
        r = check_ids(&l->denied_gids, ret_member, err);
    return r;
}

bool driver_is_offered(const struct driver_host *h, const char *name)
{
    const struct driver *d = driver_find(name);
    if (d && d->base && list_has(h->except, d->base->name) && !list_has(h->only, name))
        return false;
    return (isempty(h->only) || list_has(h->only, name)) && !list_has(h->except, name);
}

/* Whatever a server placed here: a driver this node does not offer runs nothing. NULL: it does. */
static const char *why_not(const struct driver *d, const struct driver_host *h,
                           const struct driver_info *info)
{
    if (!driver_is_offered(h, d->name))
        return DRIVER_DENIED;
    if (!info)
        return "disabled";
    return info->detected || d->container ? NULL : nonull(info->health_description);
}

int driver_work(const struct driver *d, driver_method *work, const struct driver_host *h,
                const struct driver_task *t, struct arena *a, struct driver_unit *ret,
                struct err *err)
{
    void *config = NULL;
    const char *why = why_not(d, h, t->driver);
    if (why)
        return err_set(err, -EPERM, "driver \"%s\" is not available on this node: %s", d->name,
                       why);
    int r = driver_config_decode(d, a, t->config, &config, err);
    if (r < 0)
        return r;
    struct driver_unit u = {.spec = UNIT_SPEC_INIT};
    u.launch.env = t->env;
    driver_limits(t->resources, &u.spec.limits);
    u.spec.limits.cpu_weight = driver_weight(t->alloc ? t->alloc->resources : NULL, t->resources);
    u.spec.limits.allowed_cpus = t->cpus;
    u.spec.limits.memory_nodes = t->memory_nodes;
    const struct driver_host own = driver_host_of(h, d);
    r = work(&own, t, config, a, &u, err);
    if (r == 0)
        *ret = u;
    return r;
}

int driver_translate(const struct driver *d, const struct driver_host *h,
                     const struct driver_task *t, struct arena *a, struct driver_unit *ret,
                     struct err *err)
{
    return driver_work(d, d->translate, h, t, a, ret, err);
}
