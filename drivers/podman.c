// SPDX-License-Identifier: Apache-2.0
/* The podman driver. It translates the settings and the task config of Nomad's podman driver into
 * those of the Docker driver, with podman as the engine, and calls that driver's methods. */
#include <ctype.h>
#include <errno.h>

#include "drivers/docker/fingerprint.h"
#include "drivers/docker/order.h"
#include "drivers/podman/config.h"
#include "drivers/podman/options.h"
#include "drivers/table.h"

/* The host as the Docker driver sees it, for one socket. */
struct socket_host {
    struct docker_options options;
    struct driver_host host;
};

static const struct driver_host *select_socket(const struct driver_host *h, size_t index,
                                               struct socket_host *storage)
{
    *storage = (struct socket_host){podman_options_for(h->own.settings, index), *h};
    storage->host.own.settings = &storage->options;
    return &storage->host;
}

/* ---- the node ---- */

static const char *attribute_prefix(const struct podman_options *o, size_t index, struct arena *a)
{
    static const char base[] = "driver.podman";
    if (podman_find_socket(o, NULL) == (int)index)
        return base;
    char *prefix = arena_printf(a, "%s.%s", base, podman_socket_at(o, index).name);
    for (size_t i = sizeof(base); prefix && prefix[i]; i++)
        if (!isalnum((unsigned char)prefix[i]))
            prefix[i] = '_';
    return prefix;
}

static int describe_socket(const struct driver_host *h, size_t index, struct arena *a,
                           struct driver_info *ret, struct err *err)
{
    const struct podman_options *o = h->own.settings;
    const char *prefix = nonull(attribute_prefix(o, index, a));
    struct socket_host s;
    select_socket(h, index, &s);
    /* All sockets together take less than twice the time. */
    s.host.probe_timeout = 2 * h->probe_timeout / ((nsec_t)podman_count_sockets(o) + 1);
    const int r = docker_describe_engine(&s.host, prefix, a, ret, err);
    const struct skv own[] = {
        {"health", r < 0 ? "unhealthy" : "healthy"},
        {"socketName", podman_socket_at(o, index).name},
        {"defaultPodman", podman_find_socket(o, NULL) == (int)index ? "true" : "false"},
    };
    for (size_t i = 0; i < ARRAY_LEN(own); i++)
        smap_set(a, &ret->attributes, nonull(arena_printf(a, "%s.%s", prefix, own[i].key)),
                 own[i].value);
    return r;
}

/* As in Nomad, the driver is healthy only if all its sockets are. */
static void fingerprint_sockets(const struct driver_host *h, struct arena *a,
                                struct driver_info *ret)
{
    ret->healthy = true;
    ret->health_description = "Healthy";
    for (size_t i = 0; i < podman_count_sockets(h->own.settings); i++) {
        struct err err = {0};
        if (describe_socket(h, i, a, ret, &err) < 0 && ret->healthy) {
            ret->healthy = false;
            ret->health_description = arena_strdup(a, err.text);
        }
    }
    if (!ret->detected) {
        ret->attributes = (struct smap){0};
        return;
    }
    const struct docker_options permissions = podman_options_for(h->own.settings, 0);
    docker_describe_driver(&permissions, "driver.podman", a, ret);
}

static bool check_sockets(const struct driver_host *h)
{
    struct socket_host s;
    for (size_t i = 0; i < podman_count_sockets(h->own.settings); i++)
        if (!docker_driver.is_well(select_socket(h, i, &s)))
            return false;
    return true;
}

static void collect_garbage(const struct driver_host *h)
{
    struct socket_host s;
    for (size_t i = 0; i < podman_count_sockets(h->own.settings); i++)
        docker_driver.tidy(select_socket(h, i, &s));
}

/* ---- validation ---- */

static int validate_config(const void *config, struct err *err)
{
    struct docker_config c;
    cleanup_arena struct arena *a = arena_new(0);
    const int r = a ? podman_config_translate(config, NULL, a, &c, err) : -ENOMEM;
    return r < 0 ? r : docker_driver.validate(&c, err);
}

static int list_warnings(const struct task *t, const void *config, struct arena *a,
                         struct strs *ret)
{
    const struct podman_config *c = config;
    if (c->memory_swappiness &&
        strs_add(a, ret, "memory_swappiness has no effect with cgroup v2") < 0)
        return -ENOMEM;
    if (!isempty(c->shared.podman.init_path) && !val_get(t->config, str_of("init")) &&
        strs_add(a, ret, "init_path has no effect without init") < 0)
        return -ENOMEM;
    return docker_driver.warn(t, &c->shared, a, ret);
}

/* ---- tasks ---- */

static int call_docker(driver_method *method, const struct driver_host *h,
                       const struct driver_task *t, const struct podman_config *config,
                       struct arena *a, struct driver_unit *ret, struct err *err)
{
    const struct podman_options *o = h->own.settings;
    const int socket = podman_find_socket(o, config->socket);
    struct socket_host s;
    struct docker_config c;
    if (socket < 0)
        return err_set(err, socket,
                       "there is no socket \"%.200s\" in the agent's configuration of the driver",
                       config->socket);
    /* The holder starts before templates and secrets have values. */
    const int r =
        podman_config_translate(config, method == docker_driver.network ? NULL : t, a, &c, err);
    if (r < 0)
        return r;
    if (!t->dns)
        c.dns_servers = o->dns_servers;
    c.podman.rootless_network = o->rootless_network;
    return method(select_socket(h, (size_t)socket, &s), t, &c, a, ret, err);
}

#define FORWARD(METHOD)                                                                            \
    static int forward_##METHOD(const struct driver_host *h, const struct driver_task *t,          \
                                const void *config, struct arena *a, struct driver_unit *ret,      \
                                struct err *err)                                                   \
    {                                                                                              \
        return call_docker(docker_driver.METHOD, h, t, config, a, ret, err);                       \
    }
FORWARD(translate)
FORWARD(prepare)
FORWARD(network)
FORWARD(session)
FORWARD(resize)

static enum network_kind find_network(const struct task *t, bool group_has_network)
{
    return group_has_network ? DRIVER_NETWORK_GROUP
                             : docker_driver.container->find_network(t, false);
}

/* A name that the node has yet to interpolate may stand for any socket. */
static bool may_be_rootless(const struct driver_host *h, const struct task *t)
{
    const int socket = podman_find_socket(h->own.settings, val_text_at(t->config, "socket"));
    const struct docker_options o = podman_options_for(h->own.settings, (size_t)MAX(socket, 0));
    return socket < 0 || val_is_number(val_at(t->config, "socket")) || docker_may_be_rootless(&o);
}

static bool maps_users(const struct driver_host *h, const struct task *t)
{
    const char *mode = val_text_at(t->config, "userns");
    return may_be_rootless(h, t) || (*mode && !streq(mode, "host"));
}

static bool find_archive(const struct task *t, struct artifact *ret)
{
    static struct skv options[] = {{"archive", "false"}};
    const char *url = podman_archive_url(val_text_at(t->config, "image"));
    if (url)
        *ret = (struct artifact){.source = url,
                                 .mode = "file",
                                 .destination = "local/" PODMAN_ARCHIVE_FILE,
                                 .options = {options, ARRAY_LEN(options)}};
    return url != NULL;
}

static const char *const required[] = {"image", NULL};
static const char *const network_options[] = {
    "network_mode", "port_map", "static_mac", "static_ips", "ipv4_address", "ipv6_address", NULL};
static const struct container_ops container_ops = {.find_network = find_network,
                                                   .needs_holder = may_be_rootless,
                                                   .maps_users = maps_users,
                                                   .find_artifact = find_archive,
                                                   .network_options = network_options};

const struct driver podman_driver = {
    .name = "podman",
    .services = DRIVER_RUNTIME_DIR,
    .own_root = true,
    .container = &container_ops,
    .config = &podman_config_schema,
    .required = required,
    .settings = &podman_settings,
    .program = DOCKER_PROGRAM,
    .fingerprint = fingerprint_sockets,
    .is_well = check_sockets,
    .tidy = collect_garbage,
    .validate = validate_config,
    .warn = list_warnings,
    .translate = forward_translate,
    .prepare = forward_prepare,
    .network = forward_network,
    .session = forward_session,
    .resize = forward_resize,
};
