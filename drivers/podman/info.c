// SPDX-License-Identifier: Apache-2.0
#include "drivers/podman/info.h"

#include <errno.h>

#include "base/number.h"
#include "drivers/docker/dial.h"

#define OLDEST_VERSION "4.3" /* It is the first that can change the limits of a container. */

static struct val find_gateway(struct engine *e, struct arena *a)
{
    struct val network = val_null();
    (void)engine_get_json(e, "/libpod/networks/podman/json", a, &network, NULL);
    const struct val subnets = val_at(network, "subnets");
    return subnets.type == VAL_LIST && subnets.list.n ? val_at(subnets.list.items[0], "gateway")
                                                      : val_null();
}

/* Apart from the last three, these are the attributes of Nomad's podman driver. */
static int add_attributes(struct val info, struct val gateway, const char *prefix, struct arena *a,
                          struct smap *attributes)
{
    const struct val host = val_at(info, "host"), security = val_at(host, "security");
    const struct {
        const char *name;
        struct val value;
    } rows[] = {
        {"version", val_at(val_at(info, "version"), "Version")},
        {"appArmor", val_at(security, "apparmorEnabled")},
        {"capabilities", val_at(security, "capabilities")},
        {"cgroupVersion", val_at(host, "cgroupVersion")},
        {"rootless", val_at(security, "rootless")},
        {"seccompEnabled", val_at(security, "seccompEnabled")},
        {"selinuxEnabled", val_at(security, "selinuxEnabled")},
        {"ociRuntime", val_at(val_at(host, "ociRuntime"), "path")},
        {"socket", val_at(val_at(host, "remoteSocket"), "path")},
        {"cgroupManager", val_at(host, "cgroupManager")},
        {"os_type", val_at(host, "os")},
        {"bridge_ip", gateway},
    };
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        const struct val v = rows[i].value;
        const char *name = arena_printf(a, "%s.%s", prefix, rows[i].name);
        const char *text = v.type == VAL_STR ? v.s.p : val_scalar_text(a, v);
        if (!name || (!isempty(text) && smap_set(a, attributes, name, text) < 0))
            return -ENOMEM;
    }
    return 0;
}

static int query_attributes(struct engine *e, const char *prefix, struct arena *a,
                            struct smap *attributes, struct err *err)
{
    struct val info;
    const nsec_t deadline = now_mono() + e->timeout;
    const int r = engine_get_json(e, "/libpod/info", a, &info, err);
    if (r == -ENOENT)
        return err_set(err, r, "%s is not a socket of podman", e->socket + strlen(DIAL_PODMAN));
    e->timeout = MAX(deadline - now_mono(), NSEC_SEC / 2);
    if (r == -ETIMEDOUT && podman_ping(e, NULL) == 0)
        return err_set(err, r,
                       "podman at %s responds, but `podman info` was too slow for this probe",
                       e->socket + strlen(DIAL_PODMAN));
    return r < 0 ? r : add_attributes(info, find_gateway(e, a), prefix, a, attributes);
}

static int reuse_attributes(struct engine *e, const char *prefix, const struct smap *previous,
                            struct arena *a, struct smap *attributes, struct err *err)
{
    int r = podman_ping(e, err);
    for (size_t i = 0; r == 0 && i < previous->n; i++) {
        const struct skv *old = &previous->items[i];
        if (has_prefix(old->key, prefix) && strrchr(old->key, '.') == old->key + strlen(prefix))
            r = smap_set(a, attributes, nonull(arena_strdup(a, old->key)),
                         arena_strdup(a, old->value));
    }
    return r;
}

static const char *find_attribute(const struct driver_info *info, const char *prefix,
                                  const char *name, struct arena *a)
{
    const char *key = arena_printf(a, "%s.%s", prefix, name);
    return info && key ? nonull(smap_get(&info->attributes, key)) : "";
}

int podman_describe(struct engine *e, const char *prefix, const struct driver_info *previous,
                    bool refreshes, struct arena *a, struct driver_info *ret, struct err *err)
{
    const bool is_known = *find_attribute(previous, prefix, "version", a);
    const bool queries = refreshes || !is_known;
    int r = queries ? query_attributes(e, prefix, a, &ret->attributes, err) : 0;
    /* The query waits for the lock of every container, which a job can make podman hold. */
    if (is_known && (!queries || r == -ETIMEDOUT))
        r = reuse_attributes(e, prefix, &previous->attributes, a, &ret->attributes, err);
    if (r < 0)
        return r;
    ret->detected = true;
    const char *version = find_attribute(ret, prefix, "version", a);
    if (strverscmp(version, OLDEST_VERSION) < 0)
        return err_set(err, -EPROTONOSUPPORT,
                       "podman has version %s, but " OLDEST_VERSION " or newer is needed", version);
    if (!streq(find_attribute(ret, prefix, "cgroupManager", a), "systemd"))
        return err_set(
            err, -EOPNOTSUPP,
            "podman does not leave cgroups to systemd; it needs cgroup_manager = \"systemd\" in "
            "containers.conf, and if it is rootless, its user's D-Bus session");
    return 0;
}

/* podman logs every request, but Go's HTTP server responds to this one by itself. */
int podman_ping(struct engine *e, struct err *err)
{
    const int r = engine_call(e, "OPTIONS", "*", (struct str){0}, NULL, err);
    return MIN(r, 0);
}
