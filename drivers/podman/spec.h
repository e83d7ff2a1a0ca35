// SPDX-License-Identifier: Apache-2.0
/* Translates the request that creates a container (docker/request.h) into the body for podman's own
 * endpoint, a "SpecGenerator". The request has passed the operator's restrictions, so they hold for
 * both engines. The functions are pure.
 *
 * podman also accepts Docker's request, but turns it into command-line options without quoting, so
 * a comma in a mount's target would add options. It also drops some members without an error. */
#pragma once
#include <sys/types.h>

#include "drivers/docker/image_choice.h"
#include "drivers/docker/order.h"

/* What the shim has found out about the podman that gets the request. */
struct podman_host {
    uid_t user;              /* It is 0 unless podman is rootless. */
    const char *controllers; /* The cgroup controllers of the host, separated by spaces. */
    const char *delegated;   /* Those of them that podman's user may use. */
    /* Its OCI runtime may be as new as runc 1.4, for which a process limit of 0 is a limit. */
    bool is_recent;
};

struct podman_spec {
    const char *body;
    struct strs volumes;     /* The bodies of requests that must create named volumes first. */
    struct strs directories; /* dockerd would create these sources of mounts if they are missing. */
};

/* Returns -EINVAL for an option that podman lacks, and -EPERM for a limit that it may not set. */
int podman_spec_translate(const struct docker_order *o, const struct image_choice *image,
                          const struct podman_host *host, struct arena *a, struct podman_spec *ret,
                          struct err *err);
/* Writes the body of the request that changes the limits of a running container. */
void podman_spec_format_update(const struct docker_resize *o, const struct podman_host *host,
                               struct buf *out);
