// SPDX-License-Identifier: Apache-2.0
#include "drivers/podman/options.h"

#include <arpa/inet.h>
#include <errno.h>

#include "model/table.h"

size_t podman_count_sockets(const struct podman_options *o)
{
    return MAX(o->sockets.n, (size_t)1);
}

struct podman_socket podman_socket_at(const struct podman_options *o, size_t index)
{
    struct podman_socket s = {.path = o->shared.endpoint};
    if (o->sockets.n)
        s = *(const struct podman_socket *)o->sockets.items[index];
    if (isempty(s.name))
        s.name = PODMAN_DEFAULT_SOCKET;
    return s;
}

int podman_find_socket(const struct podman_options *o, const char *name)
{
    if (isempty(name))
        name = PODMAN_DEFAULT_SOCKET;
    for (size_t i = 0; i < podman_count_sockets(o); i++)
        if (streq(podman_socket_at(o, i).name, name))
            return (int)i;
    return streq(name, PODMAN_DEFAULT_SOCKET) ? 0 : -ENOENT;
}

/* Nomad's driver allows a job everything, and a block that was written for it keeps that meaning.
 * Merely installing podman must not give jobs the host, so other nodes have Docker's defaults. */
struct docker_options podman_options_for(const struct podman_options *o, size_t socket)
{
    static const char *all[] = {"all"}, *any[] = {"*"};
    struct docker_options d = o->shared;
    d.engine = "podman";
    d.endpoint = podman_socket_at(o, socket).path;
    d.volumes.enabled = o->volumes_enabled == 1;
    if (o->has_block && !o->has_restrictions && o->volumes_enabled != 0) {
        d.volumes.enabled = d.allow_privileged = d.allow_realtime = true;
        d.allow_caps = (struct strs){all, 1};
        d.allowed_modes.ipc = d.allowed_modes.userns = d.allowed_modes.network =
            (struct strs){any, 1};
    }
    return d;
}

static void note_setting(void *settings, const char *path)
{
    struct podman_options *o = settings;
    o->has_block = true;
    o->has_restrictions |= strstr(path, ".config.allow") != NULL;
}

static int check_sockets(const struct podman_options *o, struct err *err)
{
    if (o->sockets.n && !isempty(o->shared.endpoint))
        return err_set(err, -EINVAL, "cannot be combined with a socket_path outside of the blocks");
    for (size_t i = 0; i < o->sockets.n; i++) {
        const struct podman_socket s = podman_socket_at(o, i);
        if (isempty(s.path))
            return err_set(err, -EINVAL, "\"%s\" has no socket_path", s.name);
        if (podman_find_socket(o, s.name) != (int)i)
            return err_set(err, -EINVAL, "\"%s\" is defined twice", s.name);
    }
    return 0;
}

static int check_options(const void *settings, const void **ret_member, struct err *err)
{
    const struct podman_options *o = settings;
    struct in6_addr ip;
    *ret_member = &o->shared.logging.type;
    if (!isempty(o->shared.logging.type) && !list_has("nomad, journald", o->shared.logging.type))
        return err_set(err, -EINVAL, "must be \"nomad\" or \"journald\"");
    *ret_member = &o->dns_servers;
    for (size_t i = 0; i < o->dns_servers.n; i++) {
        const char *server = o->dns_servers.items[i];
        if (inet_pton(AF_INET, server, &ip) != 1 && inet_pton(AF_INET6, server, &ip) != 1)
            return err_set(err, -EINVAL, "has \"%s\", which is not an IP address", server);
    }
    *ret_member = &o->sockets;
    return check_sockets(o, err);
}

#define S struct podman_socket
static const struct field socket_fields[] = {
    F(1, name, "Name", "name", FT_STR, CHG_NONE),
    F(2, path, "SocketPath", "socket_path", FT_STR, CHG_NONE),
};
static SCHEMA(socket_schema, "socket", socket_fields);
#undef S

#define S struct podman_options
#define DRIVER "podman"
#define SHARED(PATH, ...) DRIVER_SETTING_AT(#PATH, shared.PATH, __VA_ARGS__)
#define AS_DOCKER "As for the `docker` driver"
#define NOT_NOMADS AS_DOCKER ". Nomad has no such setting"
static const struct setting rows[] = {
    DRIVER_SETTING_AT("socket_path", shared.endpoint, "SocketPath", FT_STR, NULL,
                      "The Unix socket of podman; `unix:///run/podman/podman.sock` if empty. The "
                      "block may also be named `nomad-driver-podman`"),
    DRIVER_SETTING_AT(
        "socket", sockets, "Socket", FT_OBJS, NULL,
        "One of several sockets, with a `name` and a `socket_path`. A task selects one by its name",
        .f.sub = &socket_schema),
    SHARED(auth.config, "Auth.Config", FT_STR, NULL, AS_DOCKER),
    SHARED(auth.helper, "Auth.Helper", FT_STR, NULL, AS_DOCKER),
    SHARED(extra_labels, "ExtraLabels", FT_STRS, NULL, AS_DOCKER),
    DRIVER_SETTING_AT("logging.driver", shared.logging.type, "Logging.Driver", FT_STR, "nomad",
                      "Logging driver for tasks without `logging`: `nomad` or `journald`"),
    DRIVER_SETTING_AT("logging.options", shared.logging.config, "Logging.Options", FT_SMAP, NULL,
                      "Options of the logging driver, such as `tag`"),
    SHARED(disable_log_collection, "DisableLogCollection", FT_BOOL, NULL, AS_DOCKER),
    DRIVER_SETTING(dns_servers, "DNSServers", FT_STRS, NULL,
                   "Name servers of containers whose group has no `dns` block"),
    DRIVER_SETTING_AT(
        "networking.default_rootless_mode", rootless_network, "Networking.DefaultRootlessMode",
        FT_STR, NULL,
        "The `network_mode` of rootless containers that name none; podman's default if empty"),
    SHARED(gc.container, "GC.Container", FT_BOOL, "true", AS_DOCKER),
    SHARED(gc.image, "GC.Image", FT_BOOL, NULL, NOT_NOMADS),
    SHARED(gc.image_delay, "GC.ImageDelay", FT_DUR, "3m", NOT_NOMADS),
    SHARED(gc.dangling_containers.enabled, "GC.DanglingContainers.Enabled", FT_BOOL, "true",
           NOT_NOMADS),
    SHARED(gc.dangling_containers.creation_grace, "GC.DanglingContainers.CreationGrace", FT_DUR,
           "5m", NOT_NOMADS),
    DRIVER_SETTING_AT(
        "volumes.enabled", volumes_enabled, "Volumes.Enabled", FT_TRI, NULL,
        "Allow tasks to use paths and devices of the host. A plugin block that neither turns this "
        "off nor has an `allow` setting permits everything, as in Nomad (docs/podman.md)"),
    SHARED(volumes.selinuxlabel, "Volumes.SelinuxLabel", FT_STR, NULL, AS_DOCKER),
    SHARED(allow_privileged, "AllowPrivileged", FT_BOOL, NULL, NOT_NOMADS),
    SHARED(allow_caps, "AllowCaps", FT_STRS, NULL, NOT_NOMADS),
    SHARED(allow_devices, "AllowDevices", FT_STRS, NULL, NOT_NOMADS),
    SHARED(allowed_modes.ipc, "AllowedModes.IPC", FT_STRS, NULL, NOT_NOMADS),
    SHARED(allowed_modes.userns, "AllowedModes.UserNS", FT_STRS, NULL, NOT_NOMADS),
    SHARED(allowed_modes.network, "AllowedModes.Network", FT_STRS, NULL, NOT_NOMADS),
    SHARED(allow_security_opts, "AllowSecurityOpts", FT_STRS, NULL, NOT_NOMADS),
    SHARED(allow_logging_drivers, "AllowLoggingDrivers", FT_STRS, NULL, NOT_NOMADS),
    SHARED(allow_load, "AllowLoad", FT_BOOL, NULL, NOT_NOMADS),
    SHARED(allow_realtime, "AllowRealtime", FT_BOOL, NULL, NOT_NOMADS),
    SHARED(allow_systemd, "AllowSystemd", FT_BOOL, NULL,
           "Let podman give its systemd mode to a container that runs `/sbin/init` or `systemd`. "
           "Such a container can raise its own resource limits. Nomad has no such setting"),
    SHARED(pids_limit, "PidsLimit", FT_INT, NULL, NOT_NOMADS),
    DRIVER_FIXED("config.recover_stopped", "false",
                 "a task that has ended gets a new container, by its restart policy"),
    DRIVER_FIXED(
        "config.client_http_timeout", NULL,
        "a request to podman may take five minutes, and a download its image_pull_timeout"),
    DRIVER_ARGS,
};
const struct driver_settings podman_settings =
    DRIVER_SETTINGS(rows, .check = check_options, .on_read = note_setting);
