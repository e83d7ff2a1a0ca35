// SPDX-License-Identifier: Apache-2.0
/* The podman driver's settings in the agent's configuration, and their translation into those of
 * the Docker driver, whose code runs the tasks. The results borrow from the settings. */
#pragma once
#include "drivers/docker/options.h"

#define PODMAN_DEFAULT_SOCKET "default"

struct podman_socket {
    const char *name, *path;
};

struct podman_options {
    struct docker_options shared; /* Its endpoint is `socket_path`. */
    struct objs sockets;          /* The items are podman_socket objects. */
    struct strs dns_servers;
    const char *rootless_network;
    int8_t volumes_enabled;
    bool has_block;        /* The configuration has a plugin block for the driver. */
    bool has_restrictions; /* That block has a setting whose name begins with "allow". */
};
extern const struct driver_settings podman_settings;

/* There is always at least one socket. */
size_t podman_count_sockets(const struct podman_options *o);
struct podman_socket podman_socket_at(const struct podman_options *o, size_t index);
/* Returns the index of the socket, or -ENOENT. If none is named "default", the first one is. */
int podman_find_socket(const struct podman_options *o, const char *name);
/* Returns the settings for the tasks of one socket. */
struct docker_options podman_options_for(const struct podman_options *o, size_t socket);
