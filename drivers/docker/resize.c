// SPDX-License-Identifier: Apache-2.0
/* Reports a container's new limits to its engine, as `docker update` does. */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>

#include "drivers/docker/attendant.h"
#include "drivers/docker/backend.h"

#define CALL_TIMEOUT (20 * NSEC_SEC)

/* podman 4 goes on reporting the first limit, which the shim would name after an OOM kill. */
static void record_memory_limit(const struct docker_resize *o)
{
    char link[4096], text[24];
    docker_link_path(o->run_dir, DOCKER_RESIZED, o->unit, link);
    snprintf(text, sizeof(text), "%" PRId64, o->limits.memory);
    (void)unlink(link);
    (void)!symlink(text, link);
}

static int update_container(const struct docker_resize *o, struct err *err)
{
    struct engine e = {.socket = o->socket, .timeout = CALL_TIMEOUT};
    struct container *c = NULL;
    cleanup_arena struct arena *a = arena_new(0);
    int r = a ? container_get(&e, a, o->name, &c, err) : -ENOMEM;
    if (r < 0)
        return r;
    if (!streq(smap_get(&c->config->labels, LABEL_UNIT), o->unit))
        return err_set(err, -ENOENT, "the container has been replaced");
    r = backend_of(&e)->update(&e, c, o, err);
    if (r == 200 && !o->keeps_memory && engine_is_podman(&e))
        record_memory_limit(o);
    return r < 0 ? r : r == 200 ? 0 : -EIO;
}

int resize_run(const void *order)
{
    struct err err = {0};
    const int r = update_container(order, &err);
    if (r < 0)
        printf("FAIL %d the container engine has not taken the limits: %s\n", -r,
               isempty(err.text) ? strerror(-r) : err.text);
    else
        printf("OK 0\n");
    return 0;
}
