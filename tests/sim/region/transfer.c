// SPDX-License-Identifier: Apache-2.0
/* Implements client/env/fetch_unit.h by moving allocation data between simulated machines. */
#include <errno.h>

#include "client/env/fetch_unit.h"
#include "client/fetch/pack.h"
#include "client/node/client_internal.h"
#include "rpc/move_token.h"
#include "tests/sim/region/region.h"
#include "client/alloc/alloc_disk.h"

struct fetch_unit {
    struct box *b;
    const struct fetch_unit_ops *ops;
    void *user;
    struct uuid to, from; /* allocations */
    char token[200];
    struct env_timer *timer;
};

int fetch_unit_make_target(const struct client_env *env unused_arg, const char *path unused_arg,
                           struct err *err)
{
    return box_should_fail(box_current()) ? err_set(err, -ENOSPC, "no room for data") : 0;
}

/* Returns the machine that the token is for, or NULL. */
static struct agent *find_source(const struct fetch_unit *u)
{
    struct region *g = container_of(u->b, struct agent, box)->g;
    for (size_t i = 0; i < AGENTS; i++)
        if (move_token_is_valid(u->token, &u->from, &g->agents[i].h->secret))
            return &g->agents[i];
    return NULL;
}

static void on_transfer_end(void *ctx)
{
    struct fetch_unit *u = ctx;
    struct agent *m = find_source(u);
    struct oneshot_result r = {0};
    u->timer = NULL;
    if (m && m->c)
        box_enter(&m->box);
    const struct alloc_runner *ar = m && m->c ? alloc_disk_locate(&m->c->allocs, &u->from) : NULL;
    box_enter(u->b);
    if (!m)
        r = (struct oneshot_result){.error = -EACCES, .text = "Permission denied"};
    else if (m->c && !ar)
        r = (struct oneshot_result){.error = -EREMOTEIO, .text = PACK_GONE};
    else if (!ar || !alloc_disk_is_ready_to_send(ar) || box_should_fail(u->b))
        r = (struct oneshot_result){.error = -EHOSTUNREACH, .text = "nobody answers"};
    else
        box_write_token(u->b, &u->to, true, box_read_token(&m->box, &ar->ctx.id, false));
    const struct fetch_unit_ops *ops = u->ops;
    void *user = u->user;
    free(u);
    ops->done(user, &r);
}

int fetch_unit_start(struct client_env *env unused_arg, const struct fetch_unit_spec *spec,
                     const struct fetch_unit_ops *ops, void *user, struct fetch_unit **ret,
                     struct err *err)
{
    static const char before[] = "/v1/client/allocation/";
    const char *id = strstr(spec->order->url, before);
    struct fetch_unit *u = calloc(1, sizeof(*u));
    *u = (struct fetch_unit){.b = box_current(), .ops = ops, .user = user};
    snprintf(u->token, sizeof(u->token), "%s",
             nonull(smap_get(&spec->order->headers, "X-Nomad-Token")));
    if (!id || !box_parse_staging(spec->target, &u->to) ||
        uuid_parse(str_n(id + strlen(before), UUID_TEXT_LEN), &u->from) < 0)
        abort();
    u->timer = box_later(u->b, (nsec_t)box_random(u->b, 2000) * NSEC_MSEC, on_transfer_end, u);
    *ret = u;
    return 0;
}

struct fetch_unit *fetch_unit_cancel(struct fetch_unit *u)
{
    if (u && u->timer)
        u->b->world->cancel(u->b->world, u->timer);
    free(u);
    return NULL;
}

struct fetch_unit *fetch_unit_discard(struct fetch_unit *u)
{
    return fetch_unit_cancel(u);
}
