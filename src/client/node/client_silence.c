// SPDX-License-Identifier: Apache-2.0
/* A client that does not reach its servers ends the allocations whose group says so
 * (stop_on_client_after): they are started elsewhere by then. */
#include <signal.h>
#include <stdio.h>

#include "base/log.h"
#include "client/env/alloc_file.h"
#include "client/node/client_identity.h"
#include "client/node/client_silence.h"

/* A restarted agent has this long to reach the servers, even if the time has run out. */
#define RESTART_GRACE (5 * NSEC_SEC)

struct client_silence {
    struct client_timer *timer;
    /* This file has the monotonic time of the last contact. It does not survive a reboot. */
    const char *path;
    nsec_t saved_contact;
    nsec_t started_at, inherited; /* Earlier agents had been without contact for this long. */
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
        if (ar->ctx.tasks[i].fsm.state != TFS_DEAD)
            task_runner_kill(&ar->ctx.tasks[i], &why, -1);
}

static nsec_t inherited_silence(const struct client *c)
{
    return c->facts.last_contact == c->silence->started_at ? c->silence->inherited : 0;
}

static nsec_t deadline_for(const struct client *c, nsec_t limit)
{
    const nsec_t left = MAX(limit - inherited_silence(c), MIN(limit, RESTART_GRACE));
    return c->facts.last_contact + MIN(left, INT64_MAX - c->facts.last_contact);
}

/* The servers count on the kill_timeout of this version, but a task that was updated in place still
 * has that of its start. The extra second leaves all other tasks to systemd. */
static nsec_t kill_deadline_for(const struct client *c, const struct alloc_runner *ar, nsec_t limit)
{
    const nsec_t most = INT64_MAX / 4, timeout = MIN(group_kill_timeout(ar->ctx.group), most);
    const nsec_t silent_since = c->facts.last_contact - inherited_silence(c);
    return MAX(silent_since + MIN(limit, most) + timeout + NSEC_SEC, deadline_for(c, limit));
}

static void kill_remaining_tasks(struct alloc_runner *ar)
{
    for (size_t i = 0; i < ar->ctx.n_tasks; i++)
        if (ar->ctx.tasks[i].watch && task_fsm_has_unit(&ar->ctx.tasks[i].fsm))
            task_runner_signal(&ar->ctx.tasks[i], SIGKILL,
                               "stop_on_client_after and kill_timeout have passed");
}

/* The grace period spares running tasks, but must not start any beside their replacements. */
static void hold_starts_if_overdue(struct client *c, struct alloc_runner *ar, nsec_t limit)
{
    const bool is_overdue = limit && inherited_silence(c) >= limit;
    if (ar->awaits_contact && !is_overdue)
        allocs_schedule(&c->allocs, ar);
    ar->awaits_contact = is_overdue;
}

static void on_silence(void *user)
{
    struct client *c = user;
    nsec_t now = now_mono();
    list_for_each (it, &c->allocs.all) {
        struct alloc_runner *ar = list_item(it, struct alloc_runner, node);
        nsec_t max = patience(ar);
        if (max && now >= deadline_for(c, max))
            give_up(ar);
        if (max && now >= kill_deadline_for(c, ar, max))
            kill_remaining_tasks(ar);
    }
    client_watch_silence(c);
}

static void save_contact(struct client *c)
{
    struct client_silence *self = c->silence;
    char text[24];
    struct err err;
    if (!self->path || self->saved_contact == c->facts.last_contact)
        return;
    self->saved_contact = c->facts.last_contact;
    snprintf(text, sizeof(text), "%lld", (long long)self->saved_contact);
    if (client_write_text(c->env.config.run_dir, self->path, text, &err) < 0)
        log_warn("client", "%s", err.text);
}

uint64_t client_watch_silence(struct client *c)
{
    nsec_t now = now_mono(), next = INT64_MAX, shortest = INT64_MAX;
    list_for_each (it, &c->allocs.all) {
        struct alloc_runner *ar = list_item(it, struct alloc_runner, node);
        nsec_t max = patience(ar);
        hold_starts_if_overdue(c, ar, max);
        if (!max)
            continue;
        shortest = MIN(shortest, max);
        const nsec_t stop_at = deadline_for(c, max);
        const nsec_t deadline = stop_at > now ? stop_at : kill_deadline_for(c, ar, max);
        if (deadline > now)
            next = MIN(next, deadline);
    }
    if (next < INT64_MAX && !c->env.stopping)
        env_timer_start(c->silence->timer, on_silence, (uint64_t)((next - now) / NSEC_MSEC) + 1);
    else
        env_timer_stop(c->silence->timer);
    if (shortest == INT64_MAX) {
        c->silence->inherited = 0; /* The file is kept current only while an allocation needs it. */
        return UINT64_MAX;
    }
    save_contact(c);
    return (uint64_t)(MAX(shortest / 3, NSEC_SEC / 2) / NSEC_MSEC);
}

void client_silence_start(struct client *c)
{
    struct client_silence *self = c->silence;
    cleanup_buf struct buf text = {0};
    nsec_t earlier;
    self->started_at = c->facts.last_contact = now_mono();
    if (!c->env.config.dev)
        self->path = arena_printf(c->arena, "%s/last-contact-%s", c->env.config.run_dir,
                                  UUID_Z(&c->env.node_id));
    if (self->path && plain_file_read(self->path, 24, &text, NULL) == 0 &&
        parse_i64(buf_str(&text), &earlier) == 0 && earlier > 0 && earlier <= self->started_at) {
        self->inherited = self->started_at - earlier;
        self->saved_contact = self->started_at;
    }
    client_watch_silence(c);
}
