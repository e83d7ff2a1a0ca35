// SPDX-License-Identifier: Apache-2.0
/* The shim's backend for dockerd. */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>

#include "drivers/docker/backend.h"
#include "model/json.h"

static int replace_image(const char *request, const char *image, struct buf *out, struct err *err)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct json_writer w = json_writer(out, 0);
    struct val members;
    const int r = a ? val_from_json(a, str_of(request), &members, err) : -ENOMEM;
    if (r < 0)
        return r;
    jw_obj_begin(&w);
    jw_key(&w, "Image");
    jw_str(&w, image);
    for (size_t i = 0; i < members.map.n; i++)
        if (!str_eqz(members.map.entries[i].key, "Image")) {
            jw_key(&w, members.map.entries[i].key.p);
            jw_val(&w, members.map.entries[i].value);
        }
    jw_obj_end(&w);
    return out->failed ? -ENOMEM : 0;
}

static int create_container(struct engine *e, const struct docker_order *o,
                            const struct image_choice *image, struct buf *response, struct err *err)
{
    char path[512];
    cleanup_buf struct buf body = {0};
    const int r = image->reference ? replace_image(o->create, image->reference, &body, err) : 0;
    snprintf(path, sizeof(path), "/containers/create?name=%s", o->name);
    return r < 0 ? r : engine_call(e, "POST", path, str_of(body.p ?: o->create), response, err);
}

static int start_container(struct output *out, struct err *err)
{
    int r = output_attach(out, err);
    if (r == 0)
        r = container_post(out->e, "", out->id, "start", NULL, err);
    if (r == 304) /* The response to an earlier request got lost. */
        output_missed(out);
    return r;
}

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

static int update_container(struct engine *e, const struct container *c,
                            const struct docker_resize *o, struct err *err)
{
    cleanup_buf struct buf body = {0};
    format_update(o, c->host, &body);
    return body.failed ? -ENOMEM : container_post(e, "", c->id, "update", body.p, err);
}

static int discard_container(struct engine *e, const char *id,
                             const struct docker_order *o unused_arg, struct err *err)
{
    return container_remove(e, id, err);
}

const struct backend dockerd_backend = {
    .scope_prefix = "docker",
    .pause_repository = DOCKER_PAUSE,
    .create = create_container,
    .start = start_container,
    .update = update_container,
    .discard = discard_container,
    .get_history = container_get_history,
};
