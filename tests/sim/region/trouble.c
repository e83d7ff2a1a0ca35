// SPDX-License-Identifier: Apache-2.0
/* What happens to a region. */
#include "server/write.h"
#include "state/image.h"
#include "tests/sim/region/region.h"

/* Every draw is part of the schedule, so it must not depend on the state of the region. */
static uint64_t roll(struct region *g, uint64_t n)
{
    return world_decide(&g->w, "fault", n);
}

static nsec_t some_ms(struct region *g, uint64_t most)
{
    return (nsec_t)roll(g, most) * NSEC_MSEC;
}

/* Servers and racks on two sides; one way: only what goes out of the first is lost. */
static void cut(struct region *g, uint64_t side, bool one_way)
{
    region_note(g, "network cut: sides %llx%s", (unsigned long long)side,
                one_way ? ", one way" : "");
    for (size_t a = 0; a < ENDS; a++)
        for (size_t b = 0; b < ENDS; b++) {
            bool differ = (side >> a & 1) != (side >> b & 1);
            g->cut[a][b] = differ && (!one_way || (side >> a & 1));
        }
}

static void cut_anywhere(struct region *g)
{
    uint64_t side = roll(g, 1 << ENDS);
    cut(g, side, roll(g, 3) == 0);
}

/* The leader, with some of the clients or none, goes on as if nothing had happened. */
static void cut_off_leader(struct region *g)
{
    struct voter *m = region_leader(g);
    uint64_t racks = roll(g, 2) ? 0 : roll(g, 1 << RACKS) << SERVERS_MAX;
    bool one_way = roll(g, 3) == 0;
    if (m)
        cut(g, racks | 1u << m->number, one_way);
}

static void stop_server(struct region *g, struct voter *m)
{
    bool power = roll(g, 2);
    nsec_t downtime = some_ms(g, roll(g, 3) ? 5000 : 100);
    if (!m->up)
        return;
    voter_kill(m, power);
    m->start_at = g->w.v.now + downtime;
}

static void all_down(struct region *g)
{
    for (size_t i = 0; i < g->n; i++)
        stop_server(g, &g->voters[i]);
}

/* To one side or the other, by seconds, and sometimes back to what it should be. */
static void set_clock(struct region *g, struct voter *m)
{
    m->ahead = roll(g, 3) ? some_ms(g, 8000) - 4 * NSEC_SEC : 0;
    m->v.ahead = m->ahead;
    region_note(g, "clock of server %zu: %+lld ms", m->number, (long long)(m->ahead / NSEC_MSEC));
}

/* --- the operator's copy of the state --- */

static int to_buf(void *arg, const void *p, size_t n)
{
    buf_add(arg, p, n);
    return 0;
}

static void send_part(struct server *s, struct restore_part *p)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct command *c = command_new(a, CMD_RESTORE);
    c->now = server_stamp(s);
    c->restore.part = p;
    server_write_internal(s, c);
}

static void send_copy(struct region *g, struct voter *leader)
{
    const struct buf *b = &g->copy;
    region_note(g, "an older state comes back");
    struct restore_part p = {.data = str_n(b->p, b->n / 2)};
    env_uuid(&g->w.v.env, &p.id);
    send_part(&leader->s, &p);
    p = (struct restore_part){
        .id = p.id, .number = 1, .last = true, .data = str_n(b->p + b->n / 2, b->n - b->n / 2)};
    send_part(&leader->s, &p);
}

/* Every disk is lost, and with it the log: the servers begin a cluster that knows nothing. */
static void begin_anew(struct region *g)
{
    region_note(g, "all servers lose their disks");
    g->era++;
    for (size_t i = 0; i < g->n; i++) {
        voter_wipe(&g->voters[i]);
        g->voters[i].start_at = g->w.v.now + (nsec_t)venv_roll(&g->w.v, 2000) * NSEC_MSEC;
    }
    g->applied.n = 0;
    g->acked = 0;
    g->stamped = 0;
    map_free(&g->w.finished);
    g->restored_at = g->w.v.now;
    g->blank = true;
}

/* Is made, or comes back and takes the place of what has happened since, perhaps of nothing. */
static void use_copy(struct region *g, struct voter *leader)
{
    bool lose_disks =
        roll(g, 2) && !world_has_csi; /* Servers without any state know of no claim. */
    bool discard_copy = roll(g, 2);
    if (!leader)
        return;
    if (!g->copy.n) {
        cleanup_snap struct snap *snap = state_pin(leader->v.state);
        state_write(snap, to_buf, &g->copy);
    } else if (!g->blank && lose_disks) {
        begin_anew(g);
    } else {
        send_copy(g, leader);
        if (!g->blank && discard_copy)
            buf_free(&g->copy);
    }
}

static void make(struct region *g)
{
    struct voter *m = &g->voters[roll(g, g->n)], *leader = region_leader(g);
    m = roll(g, 3) == 0 && leader ? leader : m;
    if (g->restores && roll(g, 4) == 0) {
        use_copy(g, leader);
        return;
    }
    struct box *b = &g->agents[roll(g, MIN(g->w.n_hosts, (size_t)2 * HOSTS))].box;
    box_stop_from_outside(b, roll(g, 100));
    switch (roll(g, 10)) {
    case 0:
    case 1:
        cut_anywhere(g);
        break;
    case 2:
        cut_off_leader(g);
        break;
    case 3:
    case 4:
        cut(g, 0, false);
        break;
    case 5:
    case 6:
        stop_server(g, m);
        break;
    case 7:
        m->paused_until = g->w.v.now + some_ms(g, 6000);
        region_note(g, "server %zu sleeps for %lld ms", m->number,
                    (long long)((m->paused_until - g->w.v.now) / NSEC_MSEC));
        break;
    case 8:
        m->slow_until = g->w.v.now + some_ms(g, 8000);
        break;
    default:
        if (roll(g, 4))
            set_clock(g, m);
        else
            all_down(g);
    }
}

static void on_trouble(void *ctx)
{
    struct region *g = ctx;
    if (!g->chaos)
        return;
    g->w.v.choices = random_stream_fork(&g->faults);
    make(g);
    trouble_start(g);
}

void trouble_start(struct region *g)
{
    struct server_env *env = &g->w.v.env;
    g->chaos = true;
    env->timer(env, (nsec_t)random_stream_below(&g->faults, 2 * (uint64_t)g->calm), on_trouble, g);
}

void trouble_recover(struct region *g, struct voter *leader)
{
    g->w.v.choices = random_stream_named(g->seed.scenario, "recovery", 0);
    if (g->blank && venv_roll(&g->w.v, 4))
        send_copy(g, leader);
}

void trouble_end(struct region *g)
{
    g->chaos = false;
    for (size_t i = 0; i < AGENTS; i++) {
        g->agents[i].box.failure_rate = g->agents[i].box.plugin_failure_rate = 0;
        host_restart_agent(g->agents[i].h); /* what could not be removed is tried again */
    }
    g->disk_delay = g->delay = 2 * NSEC_MSEC;
    g->far = NSEC_MSEC;
    cut(g, 0, false);
    for (size_t i = 0; i < g->n; i++) {
        struct voter *m = &g->voters[i];
        m->paused_until = m->slow_until = 0;
        m->ahead = m->v.ahead = 0;
        m->start_at = g->w.v.now;
    }
}
