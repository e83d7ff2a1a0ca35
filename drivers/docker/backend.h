// SPDX-License-Identifier: Apache-2.0
/* The steps in which the shim treats dockerd and podman differently. All other requests are the
 * same for both. The methods block. They return the HTTP status that dockerd would give, with a
 * text in `err` from 400 on, or a negative errno. */
#pragma once
#include "drivers/docker/container.h"
#include "drivers/docker/image_choice.h"
#include "drivers/docker/order.h"
#include "drivers/docker/output.h"

struct backend {
    const char *scope_prefix;     /* A container's scope is named PREFIX-ID.scope. */
    const char *pause_repository; /* The image of the containers that hold networks. */
    /* The status is 201 with the container's ID in the response, or 409 if the name is in use. */
    int (*create)(struct engine *e, const struct docker_order *o, const struct image_choice *image,
                  struct buf *response, struct err *err);
    /* Connects to the container's output and starts it. The status is 204, or 304 if an earlier
     * call has started it. */
    int (*start)(struct output *out, struct err *err);
    /* Changes the limits of a running container. The status is 200. */
    int (*update)(struct engine *e, const struct container *c, const struct docker_resize *o,
                  struct err *err);
    /* Ends a container of the allocation and frees its name. Returns as container_remove(). */
    int (*discard)(struct engine *e, const char *id, const struct docker_order *o, struct err *err);
    /* Finds out how a container has ended. Returns 0 or a negative errno. */
    int (*get_history)(struct engine *e, const struct container *c, struct container_history *ret);
};
extern const struct backend dockerd_backend, podman_backend;

static inline const struct backend *backend_of(const struct engine *e)
{
    return engine_is_podman(e) ? &podman_backend : &dockerd_backend;
}
