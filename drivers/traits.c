// SPDX-License-Identifier: Apache-2.0
#include "drivers/traits.h"

#include "drivers/container_user.h"
#include "drivers/exec.h"

static bool runs_containers(const struct driver *d)
{
    return d && d->container;
}

bool driver_is_sandboxed(const struct driver *d)
{
    return d && d->own_root && !runs_containers(d);
}

bool driver_uses_daemon(const struct driver *d)
{
    return runs_containers(d);
}

bool driver_has_host_users(const struct driver *d)
{
    return !runs_containers(d);
}

bool driver_find_owner(const struct driver_host *h, const struct task *t, uid_t *uid, gid_t *gid)
{
    const struct driver *d = driver_find(t->driver);
    if (!runs_containers(d))
        return true;
    if (h) {
        const struct driver_host own = driver_host_of(h, d);
        if (d->container->maps_users(&own, t))
            return false;
    }
    if (!container_uid(t->user, uid))
        return false;
    (void)container_gid(t->user, gid);
    return true;
}

const char *const *driver_inherited_env(const struct driver *d)
{
    return runs_containers(d) ? NULL : (const char *const *)environ;
}

bool driver_sees_host_path(const struct driver *d, const char *path)
{
    return driver_is_sandboxed(d) ? exec_is_host_path(path) : !runs_containers(d);
}

const char *driver_hides_directory(const struct driver *d, struct str name)
{
    static const char *const mounted[] = {"local", "secrets", "alloc", NULL};
    static const char *const covered[] = {"dev", "proc", "sys", NULL};
    if (runs_containers(d))
        return str_in_list(name, mounted) ? NULL : ", only in local, secrets and alloc";
    return driver_is_sandboxed(d) && str_in_list(name, covered) ? "" : NULL;
}

enum network_kind driver_task_network(const struct task_group *g, const struct task *t)
{
    const struct driver *d = driver_find(t->driver);
    const struct network_resource *n = g && g->networks.n ? g->networks.items[0] : NULL;
    const bool has_network = n && !isempty(n->mode) && !streq(n->mode, "host");
    if (runs_containers(d))
        return d->container->find_network(t, has_network);
    return has_network ? DRIVER_NETWORK_GROUP : DRIVER_NETWORK_HOST;
}

bool driver_needs_holder(const struct driver_host *h, const struct task *t)
{
    const struct driver *d = driver_find(t->driver);
    if (!runs_containers(d))
        return false;
    const struct driver_host own = driver_host_of(h, d);
    return d->container->needs_holder(&own, t);
}

const struct val *driver_port_map(const struct task *t)
{
    return runs_containers(driver_find(t->driver)) ? val_get(t->config, str_of("port_map")) : NULL;
}

int driver_list_overridden_options(struct arena *a, const struct task_group *g,
                                   const struct task *t, struct strs *ret)
{
    const struct driver *d = driver_find(t->driver);
    int r = 0;
    if (!runs_containers(d) || driver_task_network(g, t) != DRIVER_NETWORK_GROUP)
        return 0;
    for (const char *const *name = d->container->network_options; r == 0 && *name; name++)
        if (val_at(t->config, *name).type != VAL_NULL)
            r = strs_add(a, ret, *name);
    return r;
}

static bool find_artifact(const struct task *t, struct artifact *ret)
{
    const struct driver *d = driver_find(t->driver);
    return runs_containers(d) && d->container->find_artifact && d->container->find_artifact(t, ret);
}

size_t driver_count_artifacts(const struct task *t)
{
    struct artifact own;
    return t->artifacts.n + find_artifact(t, &own);
}

struct artifact driver_artifact_at(const struct task *t, size_t index)
{
    struct artifact own = {0};
    if (index < t->artifacts.n)
        return *(const struct artifact *)t->artifacts.items[index];
    (void)find_artifact(t, &own);
    return own;
}
