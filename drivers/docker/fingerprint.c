// SPDX-License-Identifier: Apache-2.0
#include "drivers/docker/fingerprint.h"

#include <arpa/inet.h>
#include <errno.h>

#include "drivers/docker/engine.h"
#include "drivers/docker/order.h"
#include "drivers/podman/info.h"

static void set_attribute(struct arena *a, struct driver_info *ret, const char *name,
                          const char *value)
{
    if (name && !isempty(value))
        smap_set(a, &ret->attributes, name, value);
}

static void set_runtimes(struct arena *a, struct driver_info *ret, struct val info)
{
    cleanup_buf struct buf b = {0};
    const struct val *all = val_get(info, str_of("Runtimes"));
    for (size_t i = 0; all && all->type == VAL_MAP && i < all->map.n; i++)
        buf_printf(&b, "%s%s", i ? "," : "", all->map.entries[i].key.p);
    set_attribute(a, ret, "driver.docker.runtimes", arena_strdup(a, b.p));
}

static void set_bridge(struct engine *e, struct arena *a, struct driver_info *ret)
{
    struct val bridge = val_null();
    (void)engine_get_json(e, "/networks/bridge", a, &bridge, NULL);
    const struct val *ipam = val_get(bridge, str_of("IPAM")),
                     *config = ipam ? val_get(*ipam, str_of("Config")) : NULL;
    if (!config || config->type != VAL_LIST || config->list.n == 0)
        return;
    const char *gateway = val_text_at(config->list.items[0], "Gateway");
    const char *subnet = nonull(val_text_at(config->list.items[0], "Subnet"));
    const char *base = arena_strndup(a, subnet, strcspn(subnet, "/"));
    struct in_addr first;
    char text[INET_ADDRSTRLEN];
    /* During its first run, dockerd does not say that it has taken the subnet's first address. */
    if (isempty(gateway) && inet_pton(AF_INET, nonull(base), &first) == 1) {
        first.s_addr = htonl(ntohl(first.s_addr) + 1);
        gateway = arena_strdup(a, inet_ntop(AF_INET, &first, text, sizeof(text)));
    }
    set_attribute(a, ret, "driver.docker.bridge_ip", gateway);
}

static int describe_dockerd(const struct driver_host *h, struct engine *e, struct arena *a,
                            struct driver_info *ret, struct err *err)
{
    const nsec_t deadline = now_mono() + e->timeout;
    struct val info;
    const int r = engine_get_json(e, "/info", a, &info, err);
    if (r < 0)
        return r;
    ret->detected = true;
    set_attribute(a, ret, "driver.docker.version", val_text_at(info, "ServerVersion"));
    set_attribute(a, ret, "driver.docker.os_type", val_text_at(info, "OSType"));
    set_runtimes(a, ret, info);
    if (h->probe_timeout) /* It covers both requests. */
        e->timeout = MAX(deadline - now_mono(), NSEC_MSEC);
    set_bridge(e, a, ret);
    if (streq(val_text_at(info, "CgroupDriver"), "systemd"))
        return 0;
    return err_set(err, -EOPNOTSUPP,
                   "dockerd does not leave cgroups to systemd; its configuration needs "
                   "\"exec-opts\": [\"native.cgroupdriver=systemd\"]");
}

int docker_describe_engine(const struct driver_host *h, const char *prefix, struct arena *a,
                           struct driver_info *ret, struct err *err)
{
    const bool is_podman = docker_uses_podman(h->own.settings);
    /* podman runs several programs for its response, and waits for the locks of its containers. */
    const nsec_t usual = (is_podman ? 30 : 10) * NSEC_SEC;
    struct engine e = {.timeout = h->probe_timeout ? h->probe_timeout : usual,
                       .stop_fd = h->stop_fd};
    if (!h->systemd)
        return err_set(err, -EOPNOTSUPP, "systemd is not the first process of this host");
    if (!h->is_root)
        return err_set(err, -EPERM, "%s needs an agent that runs as root",
                       is_podman ? "podman" : "docker");
    if (!h->own.program)
        return err_set(err, -ENOENT, "the program " DOCKER_PROGRAM " is not installed");
    const int r = docker_find_engine(h->own.settings, h->own.program, a, &e.socket, err);
    if (r < 0)
        return r;
    return is_podman ? podman_describe(&e, prefix, h->previous, h->refreshes, a, ret, err)
                     : describe_dockerd(h, &e, a, ret, err);
}

void docker_describe_driver(const struct docker_options *o, const char *prefix, struct arena *a,
                            struct driver_info *ret)
{
    set_attribute(a, ret, prefix, "1");
    if (o->volumes.enabled)
        set_attribute(a, ret, arena_printf(a, "%s.volumes.enabled", prefix), "true");
    if (o->allow_privileged)
        set_attribute(a, ret, arena_printf(a, "%s.privileged.enabled", prefix), "true");
}

void docker_fingerprint(const struct driver_host *h, struct arena *a, struct driver_info *ret)
{
    struct err err = {0};
    ret->healthy = docker_describe_engine(h, "driver.docker", a, ret, &err) == 0;
    ret->health_description = ret->healthy ? "Healthy" : arena_strdup(a, err.text);
    if (!ret->detected)
        return;
    docker_describe_driver(h->own.settings, "driver.docker", a, ret);
    if (docker_uses_podman(h->own.settings))
        set_attribute(a, ret, "driver.docker.engine", "podman");
}

bool docker_is_well(const struct driver_host *h)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct engine e = {.timeout = 5 * NSEC_SEC, .stop_fd = h->stop_fd};
    if (!a || docker_find_engine(h->own.settings, h->own.program, a, &e.socket, NULL) < 0)
        return false;
    return engine_is_podman(&e)
               ? podman_ping(&e, NULL) == 0
               : engine_call(&e, "GET", "/_ping", (struct str){0}, NULL, NULL) == 200;
}
