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
    env_timer_start(w->own, read_addresses, POLL_MS);
    int r = a ? links_read(a, &links, &err) : -ENOMEM;
    if (r == 0)
        links_write_addresses(&links, &json);
    if (r < 0 || json.failed)
        template_watch_trouble(w, *err.text ? err.text : "out of memory");
    else
        template_watch_answer(w, buf_str(&json));
}

static void scope(const struct template_asker *who unused_arg, const char *key unused_arg,
                  struct buf *b unused_arg)
{
}

static int begin(struct template_watch *w, struct err *err unused_arg)
{
    w->own = env_timer_new(w->place->env, w);
    if (!w->own)
        return -ENOMEM;
    env_timer_start(w->own, read_addresses, 0);
    return 0;
}

static void end(struct template_watch *w)
{
    env_timer_free(w->own);
}

static const char *const functions[] = {"sockaddr", NULL};
const struct template_source template_source_sockaddr = {
    .functions = functions, .scope = scope, .begin = begin, .end = end};
