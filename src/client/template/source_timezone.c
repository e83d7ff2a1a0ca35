// SPDX-License-Identifier: Apache-2.0
/* Reads the zoneinfo files of named time zones, which the renderer's sandbox cannot open. */
#include <errno.h>

#include "base/base64.h"
#include "calendar/tz.h"
#include "client/template/source.h"

enum { RETRY_MS = 5000 };

static void read_zone(void *user)
{
    struct template_watch *w = user;
    cleanup_arena struct arena *a = arena_new(0);
    cleanup_buf struct buf json = {0};
    struct strs words = {0};
    struct str file = {0};
    int r = a ? template_key_args(a, w->key, &words) : -ENOMEM;
    if (r == 0)
        r = words.n == 2 ? tz_read(a, words.items[1], &file) : -ENOENT;
    buf_addc(&json, '"');
    base64_encode(&json, file);
    buf_addc(&json, '"');
    if (r == -ENOENT || r == -ENOTDIR || r == -ENAMETOOLONG) {
        template_watch_publish(w, str_of("null"));
    } else if (r == 0 && !json.failed) {
        template_watch_publish(w, buf_str(&json));
    } else {
        env_timer_start(w->state, read_zone, RETRY_MS);
        template_watch_set_error(w, strerror(r < 0 ? -r : ENOMEM));
    }
}

static int begin_reading(struct template_watch *w, struct err *err unused_arg)
{
    w->state = env_timer_new(w->context->env, w);
    if (!w->state)
        return -ENOMEM;
    env_timer_start(w->state, read_zone, 0);
    return 0;
}

static void end_reading(struct template_watch *w)
{
    env_timer_free(w->state);
}

static const char *const functions[] = {"timezone", NULL};
const struct template_source template_source_timezone = {.functions = functions,
                                                         .scope = template_scope_of_node,
                                                         .begin = begin_reading,
                                                         .end = end_reading};
