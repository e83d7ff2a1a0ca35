// SPDX-License-Identifier: Apache-2.0
/* Reports a container's new limits to dockerd, as `docker update` does. */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>

#include "drivers/docker/attendant.h"
#include "drivers/docker/container.h"

#define CALL_TIMEOUT (20 * NSEC_SEC)
/* In an update, 0 keeps a limit, and nothing removes it. These are the nearest values that dockerd
 * accepts. The agent sets the exact ones in the cgroup afterwards. */
#define NO_LIMIT (INT64_C(1) << 60)
#define NO_RESERVATION (INT64_C(6) << 20)

static void format_update(const struct docker_resize *o, const struct container_host *now,
                          struct buf *b)
{
    const struct container_limits *l = &o->limits;
    const int64_t memory = !l->memory && now->memory ? NO_LIMIT : l->memory;
    buf_printf(b, "{\"CpuShares\":%" PRId64 ",\"CpuPeriod\":%" PRId64 ",\"CpuQuota\":%" PRId64,
               l->cpu_shares, l->cpu_period, l->cpu_quota);
    if (!o->keeps_memory)
        buf_printf(
            b, ",\"Memory\":%" PRId64 ",\"MemorySwap\":%" PRId64 ",\"MemoryReservation\":%" PRId64,
            memory, memory, !l->reservation && now->reservation ? NO_RESERVATION : l->reservation);
    buf_addz(b, "}");
}

static int update_container(const struct docker_resize *o, struct err *err)
{
    char path[512];
    struct engine e = {.socket = o->socket, .timeout = CALL_TIMEOUT};
    struct container *c = NULL;
    cleanup_arena struct arena *a = arena_new(0);
    cleanup_buf struct buf body = {0};
    int r = a ? container_get(&e, a, o->name, &c, err) : -ENOMEM;
    if (r < 0)
        return r;
    if (!streq(smap_get(&c->config->labels, LABEL_UNIT), o->unit))
        return err_set(err, -ENOENT, "the container has been replaced");
    format_update(o, c->host, &body);
    snprintf(path, sizeof(path), "/containers/%s/update", c->id);
    r = body.failed ? -ENOMEM : engine_call(&e, "POST", path, buf_str(&body), NULL, err);
    return r < 0 ? r : r == 200 ? 0 : -EIO;
}

int resize_run(const void *order)
{
    struct err err = {0};
    const int r = update_container(order, &err);
    if (r < 0)
        printf("FAIL %d dockerd has not taken the limits: %s\n", -r,
               isempty(err.text) ? strerror(-r) : err.text);
    else
        printf("OK 0\n");
    return 0;
}
