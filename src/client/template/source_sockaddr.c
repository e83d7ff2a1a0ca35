// SPDX-License-Identifier: Apache-2.0
/* The addresses of this machine, for the template function sockaddr. All templates share one key,
 * because their expressions are evaluated by the renderer and not by the agent. */
#include <errno.h>

#include "client/template/source.h"
#include "fingerprint/links.h"

enum { POLL_MS = 60000 };

static void read_addresses(void *user)
{
    struct template_watch *w = user;
    cleanup_arena struct arena *a = arena_new(0);
    cleanup_buf struct buf json = {0};
    struct links links;
    struct err err = {0};
    env_timer_start(w->state, read_addresses, POLL_MS);
    int r = a ? links_read(a, &links, &err) : -ENOMEM;
    if (r == 0)
        links_write_addresses(&links, &json);
    if (r < 0 || json.failed)
        template_watch_set_error(w, *err.text ? err.text : "out of memory");
    else
        template_watch_publish(w, buf_str(&json));
}

static int begin_polling(struct template_watch *w, struct err *err unused_arg)
{
    w->state = env_timer_new(w->context->env, w);
    if (!w->state)
        return -ENOMEM;
    env_timer_start(w->state, read_addresses, 0);
    return 0;
}

static void end_polling(struct template_watch *w)
{
    env_timer_free(w->state);
}

static const char *const functions[] = {"sockaddr", NULL};
const struct template_source template_source_sockaddr = {.functions = functions,
                                                         .scope = template_scope_of_node,
                                                         .begin = begin_polling,
                                                         .end = end_polling};
