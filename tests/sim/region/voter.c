// SPDX-License-Identifier: Apache-2.0
/* A server: what raft-io's host does on a loop and threads is done here in virtual time, around the
 * same step machine, log, state machine and duties. */
#include <errno.h>

#include "raft-io/raft_host.h"
#include "server/leader.h"
#include "server/machine.h"
#include "server/alloc_reports.h"
#include "server/query.h"
#include "tests/sim/region/region.h"

enum { PIECE = 1 << 16 };

static struct server_env *env_of(struct voter *m)
{
    return &m->v.env;
}

/* --- duties --- */

static void lead(struct voter *m)
{
    m->led_term = raft_term(m->r.raft);
    m->s.leader = true;
    m->g->elections++;
    region_note(m->g, "server %zu leads term %llu from entry %llu", m->number,
                (unsigned long long)m->led_term, (unsigned long long)m->r.applied);
    server_start_controllers(&m->s);
}

static void depose(struct voter *m)
{
    region_note(m->g, "server %zu does not lead any more", m->number);
    m->led_term = 0;
    m->s.leader = false;
    server_stop_controllers(&m->s);
}

/* --- proposals --- */

static int env_propose(struct server_env *env, const void *p, size_t n, env_proposed_cb cb,
                       void *ctx);

static void fail_proposals(struct voter *m, int r)
{
    VEC(struct proposal) all = {m->proposals.items, m->proposals.n, m->proposals.cap};
    m->proposals.items = NULL;
    m->proposals.n = m->proposals.cap = 0;
    for (size_t i = 0; i < all.n; i++) {
        struct proposal *p = &all.items[i];
        bool queued = p->entry;
        raft_entry_unref(p->entry);
        p->cb(p->ctx, queued && r == -ECANCELED ? -ENOTCONN : r, NULL);
    }
    vec_free(&all);
}

static void turn_soon(struct voter *m);
static void after(struct voter *m, int r);

/* All that was proposed since the last turn becomes one batch of the log. */
static void propose_queued(struct voter *m)
{
    size_t first = m->proposals.n;
    while (first && m->proposals.items[first - 1].entry)
        first--;
    size_t n = m->proposals.n - first;
    if (!n)
        return;
    cleanup_free struct raft_entry **entries = calloc(n, sizeof(*entries));
    for (size_t i = 0; i < n; i++)
        entries[i] = m->proposals.items[first + i].entry;
    struct raft_event ev = {
        .type = RAFT_EV_PROPOSE, .now = m->v.now, .entries = entries, .n_entries = n};
    int r = replica_event(&m->r, &ev);
    for (size_t i = 0; i < n && r >= 0; i++) {
        struct proposal *p = &m->proposals.items[first + i];
        p->index = entries[i]->index;
        p->entry = NULL;
    }
    after(m, r == -ENOTCONN || r == -EAGAIN ? 0 : r);
}

static int env_propose(struct server_env *env, const void *p, size_t n, env_proposed_cb cb,
                       void *ctx)
{
    struct voter *m = container_of(env, struct voter, v.env);
    if (!m->up)
        return -ESHUTDOWN;
    if (raft_role(m->r.raft) != RAFT_LEADER)
        return -ENOTCONN;
    struct proposal q = {.entry = raft_entry_new(RAFT_ENTRY_COMMAND, p, n), .cb = cb, .ctx = ctx};
    if (!q.entry || vec_push(&m->proposals, q) < 0)
        abort();
    turn_soon(m);
    return 0;
}

static void answer(struct voter *m, uint64_t index, const struct fsm_result *result)
{
    struct proposal p = m->proposals.n ? m->proposals.items[0] : (struct proposal){.index = 0};
    if (p.entry || p.index != index)
        return;
    memmove(m->proposals.items, m->proposals.items + 1, --m->proposals.n * sizeof(p));
    p.cb(p.ctx, 0, result);
}

/* --- does it still lead? --- */

static void fail_questions(struct voter *m)
{
    while (m->questions.n) {
        struct question q = m->questions.items[--m->questions.n];
        q.cb(q.ctx, -ESHUTDOWN);
    }
}

static void on_read(void *ctx, struct replica *r unused_arg, uint64_t tag)
{
    struct voter *m = ctx;
    for (size_t i = 0; i < m->questions.n; i++) {
        struct question q = m->questions.items[i];
        if (q.tag != tag)
            continue;
        vec_swap_del(&m->questions, i);
        q.cb(q.ctx, 0);
        return;
    }
}

static int env_confirm(struct server_env *env, void (*cb)(void *ctx, int r), void *ctx)
{
    struct voter *m = container_of(env, struct voter, v.env);
    if (!m->up || raft_role(m->r.raft) != RAFT_LEADER)
        return -ESHUTDOWN;
    struct question q = {++m->asked, cb, ctx};
    if (vec_push(&m->questions, q) < 0)
        abort();
    after(m, replica_read(&m->r, m->v.now, q.tag));
    return 0;
}

static bool has_confirmed(const struct voter *m)
{
    for (size_t i = 0; i < m->r.reads.n; i++)
        if (m->r.reads.items[i].index && m->r.reads.items[i].index <= m->r.applied)
            return true;
    return false;
}

/* --- the log --- */

static void on_applied(void *ctx, struct replica *r, const struct raft_entry *e)
{
    struct voter *m = ctx;
    void *result = NULL;
    if (e->type == RAFT_ENTRY_COMMAND) {
        rules_before(m, e);
        server_machine.apply(&m->s, e->index, e->term, e->data, e->n, &result);
        rules_after(m, e, result);
        answer(m, e->index, result);
        free(result);
    }
}

static bool may_save(void *ctx, struct replica *r)
{
    struct voter *m = ctx;
    void *pin = server_machine.snapshot_pin(&m->s, r->applied, 0);
    if (pin)
        server_machine.snapshot_unpin(&m->s, pin);
    return pin;
}

static int save(void *ctx, struct replica *r, struct raft_sink *to, struct err *err)
{
    struct voter *m = ctx;
    void *pin = server_machine.snapshot_pin(&m->s, r->applied, 0);
    int e = server_machine.snapshot_write(pin, to, err);
    server_machine.snapshot_unpin(&m->s, pin);
    return e;
}

static int load(void *ctx, struct replica *r, struct raft_source *from, struct err *err)
{
    struct voter *m = ctx;
    void *image = server_machine.image_read(from, err);
    if (!image)
        return -EBADMSG;
    server_machine.image_install(&m->s, 0, 0, image);
    return 0;
}

/* --- the loop --- */

static void on_tick(void *ctx)
{
    struct voter *m = ctx;
    m->tick = NULL;
    if (!m->up)
        return;
    queries_set_leader_contact(&m->s, raft_leader(m->r.raft).b[0] ? m->v.now : 0,
                               raft_lacks_entries(m->r.raft));
    struct raft_event ev = {.type = RAFT_EV_TICK, .now = m->v.now};
    after(m, raft_deadline(m->r.raft) <= m->v.now ? replica_event(&m->r, &ev) : 0);
}

/* A deadline that was put off is looked at when it would have come. */
static void arm_tick(struct voter *m)
{
    nsec_t at = raft_deadline(m->r.raft);
    if (at == INT64_MAX || (m->tick && m->tick_at <= at))
        return;
    if (m->tick)
        env_of(m)->cancel(env_of(m), m->tick);
    m->tick_at = at;
    m->tick = env_of(m)->timer(env_of(m), MAX(at - m->v.now, 0), on_tick, m);
}

static void on_disk(void *ctx)
{
    struct voter *m = ctx;
    struct err err;
    m->writing = false;
    if (m->up)
        after(m, replica_disk(&m->r, m->v.now, &err));
}

static void arm_disk(struct voter *m)
{
    struct region *g = m->g;
    if (m->writing || !m->r.jobs.n)
        return;
    nsec_t slow = m->slow_until > m->v.now ? NSEC_SEC : g->disk_delay;
    m->writing = true;
    env_of(m)->timer(env_of(m), (nsec_t)random_stream_below(&m->disk_delays, (uint64_t)slow),
                     on_disk, m);
}

static void send_piece(struct voter *m, const struct raft_piece *p)
{
    struct buf b = {0};
    raft_piece_encode(p, &b);
    post_log(m, &p->to, &b, true);
}

/* Asks for the next piece of a snapshot, if one is needed, and again if none comes. */
static void fetch(void *ctx)
{
    struct voter *m = ctx;
    struct raft_piece p;
    if (!m->up)
        return;
    int r = replica_ask(&m->r, m->v.now, &p);
    if (r < 0)
        world_fail(&m->g->w, "server %zu cannot fetch a snapshot: %s", m->number, strerror(-r));
    if (r != 1)
        return;
    send_piece(m, &p);
    env_of(m)->timer(env_of(m), 301 * NSEC_MSEC, fetch, m);
}

static void flush(struct voter *m)
{
    for (size_t i = 0; i < m->r.outbox.n; i++) {
        struct buf b = {0};
        raft_msg_encode(&m->r.outbox.items[i], &b);
        post_log(m, &m->r.outbox.items[i].to, &b, false);
        raft_msg_clear(&m->r.outbox.items[i]);
    }
    m->r.outbox.n = 0;
}

/* Follows everything that was told to the step machine; r: what it, or the disk, said. */
static void after(struct voter *m, int r)
{
    bool leads = raft_role(m->r.raft) == RAFT_LEADER;
    if (r < 0) {
        world_fail(&m->g->w, "server %zu stopped: %s", m->number, strerror(-r));
        return;
    }
    if (m->led_term && !(leads && raft_term(m->r.raft) == m->led_term))
        depose(m);
    if (leads && !m->led_term && m->r.applied >= raft_noop_index(m->r.raft))
        lead(m);
    if (!leads && m->proposals.n)
        fail_proposals(m, -ECANCELED);
    if (!leads)
        fail_questions(m);
    flush(m);
    arm_tick(m);
    arm_disk(m);
    if (raft_wanted_snapshot(m->r.raft).index)
        fetch(m);
    const bool is_behind = raft_commit_index(m->r.raft) > m->r.applied;
    if (m->r.loads.n || ((is_behind || has_confirmed(m)) && !replica_is_installing(&m->r)))
        turn_soon(m);
}

static void turn(void *ctx)
{
    struct voter *m = ctx;
    struct err err;
    m->turning = false;
    if (!m->up)
        return;
    propose_queued(m);
    if (m->r.loads.n) {
        int r = replica_load(&m->r, &err);
        after(m, r < 0 ? r : replica_loaded(&m->r, m->v.now));
    }
    /* Half a restore is in no snapshot. */
    m->r.snapshot_every = machine_restore(m->s.machine)->reader ? UINT64_MAX : m->snapshot_every;
    after(m, replica_apply(&m->r, m->v.now, &err));
    state_reclaim(m->v.state);
}

static void turn_soon(struct voter *m)
{
    if (!m->turning)
        env_of(m)->timer(env_of(m), 0, turn, m);
    m->turning = true;
}

/* --- from outside --- */

void voter_enter(struct voter *m)
{
    m->v.now = MAX(m->v.now, m->g->w.v.now);
}

static int take_piece(struct voter *m, const struct buf *b)
{
    struct raft_piece p, back;
    cleanup_buf struct buf data = {0};
    if (raft_piece_decode(b->p, b->n, &p) < 0)
        return -EBADMSG;
    if (!p.ask)
        return replica_take(&m->r, m->v.now, &p);
    int r = raft_shelf_read(&m->r.shelf, &p, m->v.now, &data, &back);
    if (r >= 0)
        send_piece(m, &back);
    return r;
}

static int take_message(struct voter *m, const struct buf *b)
{
    struct raft_msg msg;
    if (raft_msg_decode(b->p, b->n, &msg) < 0)
        return -EBADMSG;
    int r = replica_receive(&m->r, m->v.now, &msg);
    raft_msg_clear(&msg);
    return r;
}

void voter_receive(struct voter *m, const struct buf *bytes, bool piece)
{
    voter_enter(m);
    after(m, piece ? take_piece(m, bytes) : take_message(m, bytes));
}

/* --- life --- */

void voter_start(struct voter *m)
{
    struct region *g = m->g;
    struct err err = {{0}};
    venv_init(&m->v, random_stream_next(&m->seeds), g->w.v.now, state_new(), 0);
    m->v.delay_ms = 20;
    m->v.ahead = m->ahead;
    m->v.env.propose = env_propose;
    m->v.env.confirm = env_confirm;
    m->components = world_server_init(&m->s, &m->v);
    m->up = true;
    m->paused_until = 0;
    m->turning = m->writing = false;
    m->tick = NULL;
    int r = replica_start(&m->r, m->v.now, &err);
    region_note(g, "server %zu starts from entry %llu", m->number,
                (unsigned long long)m->r.applied);
    if (r < 0)
        world_fail(&g->w, "server %zu does not start: %s", m->number, err.text);
    else
        after(m, 0);
}

static void freed(void *ctx)
{
    *(bool *)ctx = true;
}

/* Nothing of the process is left but its disk. What its threads were at ends without effect. */
void voter_kill(struct voter *m, bool power)
{
    bool done = false;
    if (!m->up)
        return;
    region_note(m->g, "server %zu is down%s", m->number, power ? ", power cut" : "");
    m->up = false;
    m->g->crashes++;
    check_versions(&m->g->w);
    server_cancel_queries(&m->s);
    server_cancel_reports(&m->s);
    if (m->led_term)
        depose(m);
    fail_proposals(m, -ESHUTDOWN);
    fail_questions(m);
    server_free_controllers(&m->s, freed, &done);
    while (venv_step(&m->v))
        ;
    if (!done)
        abort(); /* something is in flight for ever */
    post_drop(m);
    server_components_free(&m->s);
    arena_free(m->components);
    while (state_reclaim(m->v.state))
        ;
    if (m->g->w.v.state == m->v.state)
        m->g->w.v.state = NULL;
    state_free(m->v.state);
    venv_free(&m->v);
    vec_free(&m->proposals);
    vec_free(&m->questions);
    replica_stop(&m->r);
    if (power)
        memfs_power_cut(&m->r.disk);
}

void voter_wipe(struct voter *m)
{
    voter_kill(m, true);
    memfs_free(&m->r.disk);
    memfs_init(&m->r.disk, random_stream_next(&m->seeds));
}

void voter_init(struct region *g, size_t number)
{
    struct voter *m = &g->voters[number];
    *m = (struct voter){.g = g, .number = number};
    m->seeds = random_stream_named(g->seed.timing, "server seeds", number);
    m->disk_delays = random_stream_named(g->seed.timing, "disk delays", number);
    replica_init(&m->r, (uint8_t)(number + 1), random_stream_next(&m->seeds));
    m->r.bootstrap.n = g->n;
    for (size_t i = 0; i < g->n; i++)
        m->r.bootstrap.servers[i] = (struct raft_server){.id = {{(uint8_t)(i + 1)}}, .voter = true};
    m->snapshot_every = 100 + venv_roll(&g->w.v, 600);
    m->r.trailing = venv_roll(&g->w.v, 100);
    m->r.segment_bytes = PIECE;
    m->r.piece_max = PIECE;
    m->r.batch_entries = 64;
    m->r.ctx = m;
    m->r.applied_cb = on_applied;
    m->r.save_cb = save;
    m->r.may_save_cb = may_save;
    m->r.load_cb = load;
    m->r.read_cb = on_read;
    list_init(&m->letters);
}

void voter_free(struct voter *m)
{
    voter_kill(m, false);
    replica_free(&m->r);
}
