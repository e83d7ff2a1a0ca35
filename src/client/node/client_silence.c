// SPDX-License-Identifier: Apache-2.0
/* A client that does not reach its servers ends the allocations whose group says so
 * (stop_on_client_after): they are started elsewhere by then. */
#include "base/log.h"
#include "client/node/client_silence.h"

struct client_silence {
    struct client_timer *timer;
};

bool client_silence_new(struct client *c)
{
    struct client_silence *self = c->silence = arena_new_of(c->arena, struct client_silence);
    return self && (self->timer = client_timer_new(c, TIMER_UNTIL_FREE));
}

/* When, after the servers were heard last; 0: it goes on. */
static nsec_t patience(const struct alloc_runner *ar)
{
    return ar->ctx.group && !alloc_runner_is_done(ar) ? group_stop_after(ar->ctx.group) : 0;
}

static void give_up(struct alloc_runner *ar)
{
    struct task_note why = {
        .type = NOTE_DRIVER_MESSAGE,
        .fails_task = true,
        .text =
            "stopped: the client did not reach its servers for longer than stop_on_client_after",
    };
    log_warn("client", "allocation %s ends: no server was reached for too long",
             UUID_Z(&ar->ctx.id));
    for (size_t i = 0; i < ar->ctx.n_tasks; i++)
        if (ar->ctx.tasks[i].fsm.state != TFS_DEAD && !ar->ctx.tasks[i].fsm.killed)
            task_runner_kill(&ar->ctx.tasks[i], &why, 0);
}

static void on_silence(void *user)
{
    struct client *c = user;
    nsec_t silent = now_mono() - c->facts.last_contact;
    list_for_each (it, &c->allocs.all) {
        struct alloc_runner *ar = list_item(it, struct alloc_runner, node);
        nsec_t max = patience(ar);
        if (max && silent >= max)
            give_up(ar);
    }
    client_watch_silence(c);
}

void client_watch_silence(struct client *c)
{
    nsec_t silent = now_mono() - c->facts.last_contact, next = 0;
    list_for_each (it, &c->allocs.all) {
        nsec_t max = patience(list_item(it, struct alloc_runner, node));
        if (max > silent && (!next || max < next))
            next = max;
    }
    if (next && !c->env.stopping)
        env_timer_start(c->silence->timer, on_silence, (uint64_t)((next - silent) / NSEC_MSEC) + 1);
    else
        env_timer_stop(c->silence->timer);
}

uint64_t client_silence_heartbeat_ms(const struct client *c)
{
    uint64_t ms = UINT64_MAX;
    list_for_each (it, &c->allocs.all) {
        const nsec_t limit = patience(list_item(it, struct alloc_runner, node));
        if (limit)
            ms = MIN(ms, (uint64_t)(MAX(limit / 3, NSEC_SEC / 2) / NSEC_MSEC));
    }
    return ms;
}
