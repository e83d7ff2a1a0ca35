// SPDX-License-Identifier: Apache-2.0
/* Saves and restores snapshots of the server of server_moves, as server/machine.c does. */
#include "server/apply/restore.h"
#include "server/leader.h"
#include "tests/sim/server/moves.h"
#include "tests/sim/server/moves_hosts.h"

struct saved_snapshot {
    uint64_t index;
    struct str image;
    struct objs bindings;
};

static struct objs saved;
static const struct saved_snapshot *chosen;

void moves_forget_snapshots(void)
{
    saved = (struct objs){0};
}

static int append_to_buf(void *buf, const void *p, size_t n)
{
    buf_add(buf, p, n);
    return 0;
}

void moves_save_snapshot(struct world *w)
{
    cleanup_snap struct snap *snap = state_pin(w->v.state);
    cleanup_buf struct buf b = {0};
    struct saved_snapshot *s = arena_new_of(w->arena, struct saved_snapshot);
    state_write(snap, append_to_buf, &b);
    *s = (struct saved_snapshot){w->v.index, str_n(arena_memdup(w->arena, b.p, b.n), b.n),
                                 host_facts.bindings};
    objs_add(w->arena, &saved, s);
    world_trace_event(w, "a snapshot is saved after entry %llu", (unsigned long long)s->index);
}

static void apply_restore(void *ctx)
{
    struct world *w = ctx;
    if (!w->v.after) /* A check has failed, and the world is being freed. */
        return;
    if (data_has_open_conflict()) { /* The manual tells the operator to resolve that first. */
        w->v.env.restores--;
        return;
    }
    cleanup_arena struct arena *a = arena_new(0);
    struct command *c = command_new(a, CMD_RESTORE);
    struct restore_part part = {.last = true, .data = chosen->image};
    struct fsm_result result = {0};
    c->version = w->v.env.command_version;
    c->now = w->v.now;
    c->restore.part = &part;
    world_trace_event(w, "the snapshot of entry %llu is restored",
                      (unsigned long long)chosen->index);
    check_before(w, c);
    if (!restore_apply(&(struct restoring){0}, w->v.state, w->v.index + 1, c, &result, &w->v.index))
        world_fail(w, "the restore has failed: %s", result.err.text);
    w->whole = false;
    w->led_from = w->v.index;
    data_note_restore(w, chosen->bindings);
    w->v.after(w, c, &result);
    server_stop_controllers(world_server());
    server_start_controllers(world_server());
    w->v.env.restores--;
    for (size_t i = 0; i < w->n_hosts; i++)
        w->hosts[i].has_changed = true;
}

/* The restore takes its turn in the log, after the entries that have been proposed. */
void moves_restore_snapshot(struct world *w)
{
    struct venv *v = &w->v;
    const uint64_t age = world_decide(w, "age of the snapshot", 4);
    chosen = saved.items[age ? saved.n - 1 : venv_roll(v, saved.n)];
    v->env.restores++;
    v->last_commit = MAX(v->last_commit, v->now + v->delay_ms * NSEC_MSEC);
    v->env.timer(&v->env, v->last_commit - v->now, apply_restore, w);
    world_run(w, v->last_commit - v->now);
}
