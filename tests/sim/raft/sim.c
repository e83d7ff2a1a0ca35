// SPDX-License-Identifier: Apache-2.0
/* Whole clusters in one process and virtual time: messages are delayed, lost, doubled and
 * reordered, servers are cut off, paused, killed and lose power, disks fail; then all heals. A seed
 * decides everything, and a failing one is printed.
 *   raft_sim [--seed FIRST] [--seeds N] [--failures N] [--verbose] */
#include <errno.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/buf.h"
#include "base/log.h"
#include "tests/sim/raft/sim.h"
#include "tests/sim/seed_range.h"

#define CHAOS 20000
#define QUIET 15000

uint64_t sim_roll(struct sim *s, uint64_t n)
{
    return random_stream_below(&s->choices, n);
}

uint64_t sim_decide(struct sim *s, uint64_t n)
{
    uint64_t choice = sim_roll(s, n);
    digest_schedule(s->now, "fault", choice);
    return choice;
}

uint64_t sim_downtime(struct random_stream *from)
{
    return random_stream_below(from, random_stream_below(from, 3) ? 3000 : 30);
}

void sim_fail(struct sim *s, const char *fmt, ...)
{
    va_list ap;
    if (s->failure[0])
        return;
    va_start(ap, fmt);
    vsnprintf(s->failure, sizeof(s->failure), fmt, ap);
    va_end(ap);
}

void sim_note(struct sim *s, const char *fmt, ...)
{
    va_list ap;
    if (!s->verbose)
        return;
    printf("%6" PRIu64 " ", s->now);
    va_start(ap, fmt);
    vprintf(fmt, ap);
    va_end(ap);
    putchar('\n');
}

size_t sim_number(const struct sim *s, const struct node *n)
{
    return (size_t)(n - s->nodes);
}

nsec_t sim_clock(const struct sim *s)
{
    return (nsec_t)s->now * NSEC_MSEC;
}

static void look_at_leader(struct sim *s, struct node *n)
{
    bool leads = raft_role(n->r.raft) == RAFT_LEADER;
    if (!leads || n->led_term == raft_term(n->r.raft))
        return;
    n->led_term = raft_term(n->r.raft);
    sim_note(s, "node %zu leads term %" PRIu64, sim_number(s, n), n->led_term);
    rules_leader(s, n);
    trouble_new_leader(s, n);
}

/* Takes the bytes. */
static void send_packet(struct sim *s, size_t from, const struct uuid *to, bool piece,
                        struct buf *bytes)
{
    struct packet p = {.to = to->b[0] - 1u, .piece = piece, .bytes = *bytes};
    struct random_stream *link = &s->nodes[from].links[p.to];
    digest_history(s->now, bytes->p, bytes->n);
    uint64_t delay = 1 + random_stream_below(link, s->delay + 1);
    if (random_stream_below(link, 100) < s->far)
        delay += random_stream_below(link, 400);
    if (bytes->failed)
        abort();
    if (s->cut[from][p.to] || random_stream_below(link, 100) < s->loss)
        buf_free(bytes);
    else if (vec_push(&s->wheel[(s->now + delay) % WHEEL], p) < 0)
        abort();
}

static void flush(struct sim *s, struct node *n)
{
    for (size_t i = 0; i < n->r.outbox.n; i++) {
        struct raft_msg *m = &n->r.outbox.items[i];
        struct random_stream *link = &n->links[m->to.b[0] - 1u];
        for (size_t copies = random_stream_below(link, 100) < s->twice ? 2 : 1; copies; copies--) {
            struct buf b = {0};
            raft_msg_encode(m, &b);
            send_packet(s, sim_number(s, n), &m->to, false, &b);
        }
        raft_msg_clear(m);
    }
    n->r.outbox.n = 0;
}

static void send_piece(struct sim *s, struct node *n, const struct raft_piece *piece)
{
    struct buf b = {0};
    raft_piece_encode(piece, &b);
    send_packet(s, sim_number(s, n), &piece->to, true, &b);
}

static void packet_free(struct packet *p)
{
    buf_free(&p->bytes);
}

void sim_take_down(struct sim *s, struct node *n, bool power, uint64_t downtime)
{
    sim_note(s, "node %zu is down%s", sim_number(s, n), power ? ", power cut" : "");
    rules_stopping(n);
    replica_stop(&n->r);
    if (power || n->r.disk.off)
        memfs_power_cut(&n->r.disk);
    n->r.disk.fault_at = 0;
    n->up = false;
    n->loaded_at = n->led_term = n->near_since = n->alone_since = n->out_since = 0;
    n->start_at = s->now + (s->chaos ? downtime : 10);
    s->crashes++;
}

/* A server may stop because its disk failed, and for no other reason. */
static void check_result(struct sim *s, struct node *n, int e, const struct err *err)
{
    if (e >= 0 || !n->up)
        return;
    if (!n->r.disk.fault_hit)
        sim_fail(s, "node %zu stopped: %s (%s)", sim_number(s, n), strerror(-e), err->text);
    s->disk_faults += n->r.disk.fault_hit;
    n->r.disk.fault_hit = false;
    sim_take_down(s, n, false, sim_downtime(&n->downtime));
}

static void start_node(struct sim *s, struct node *n)
{
    struct err err = {{0}};
    n->up = true;
    n->paused_until = 0;
    int e = replica_start(&n->r, sim_clock(s), &err);
    sim_note(s, "node %zu starts: %d %s", sim_number(s, n), e, err.text);
    if (e >= 0)
        rules_started(s, n);
    check_result(s, n, e, &err);
}

static int give_message(struct sim *s, struct node *n, struct packet *p)
{
    struct raft_msg m;
    if (raft_msg_decode(p->bytes.p, p->bytes.n, &m) < 0) {
        sim_fail(s, "a message does not decode");
        return 0;
    }
    if (m.type == RAFT_MSG_TIMEOUT_NOW)
        n->called_at = s->now;
    int e = replica_receive(&n->r, sim_clock(s), &m);
    raft_msg_clear(&m);
    return e;
}

static int give_piece(struct sim *s, struct node *n, struct packet *p)
{
    struct raft_piece piece, answer;
    cleanup_buf struct buf b = {0};
    if (raft_piece_decode(p->bytes.p, p->bytes.n, &piece) < 0) {
        sim_fail(s, "a piece of a snapshot does not decode");
        return 0;
    }
    if (!uuid_eq(&piece.to, &n->r.id))
        return 0;
    if (!piece.ask)
        return replica_take(&n->r, sim_clock(s), &piece);
    int e = raft_shelf_read(&n->r.shelf, &piece, sim_clock(s), &b, &answer);
    if (e >= 0)
        send_piece(s, n, &answer);
    return e;
}

static int ask_leader(struct sim *s, struct node *n)
{
    int e = replica_read(&n->r, sim_clock(s), s->known);
    return e == -EAGAIN ? 0 : e;
}

static void deliver(struct sim *s, struct packet *p)
{
    struct node *n = &s->nodes[p->to];
    struct err err = {{0}};
    if (!n->up)
        return;
    if (n->paused_until > s->now) { /* waits in the socket */
        struct packet again = *p;
        *p = (struct packet){0};
        if (vec_push(&s->wheel[(s->now + 1) % WHEEL], again) < 0)
            abort();
        return;
    }
    /* Questions arrive among the messages: a server that slept hears them before it looks at the
     * time. */
    if (raft_role(n->r.raft) == RAFT_LEADER && random_stream_below(&n->loop, 30) == 0)
        check_result(s, n, ask_leader(s, n), &err);
    if (n->up)
        check_result(s, n, p->piece ? give_piece(s, n, p) : give_message(s, n, p), &err);
}

static int ask_for_snapshot(struct sim *s, struct node *n)
{
    struct raft_piece piece;
    int e = replica_ask(&n->r, sim_clock(s), &piece);
    if (e == 1)
        send_piece(s, n, &piece);
    return MIN(e, 0);
}

static int use_disk(struct sim *s, struct node *n, struct err *err)
{
    int e = 0;
    unsigned slow = n->slow_until > s->now ? 1500 : s->disk_delay;
    if (n->r.jobs.n && n->disk_at <= s->now) {
        n->r.group = random_stream_below(&n->disk, 4);
        e = replica_disk(&n->r, sim_clock(s), err);
        n->disk_at = s->now + random_stream_below(&n->disk, slow + 1);
    }
    if (e >= 0 && n->r.loads.n && random_stream_below(&n->disk, s->chaos ? slow + 4 : 1) == 0) {
        s->loads++;
        e = replica_load(&n->r, err);
        n->loaded_at =
            MAX(n->loaded_at,
                s->now + random_stream_below(&n->disk,
                                             random_stream_below(&n->disk, 4) ? slow + 4 : 6000));
    }
    if (e >= 0 && n->r.loaded.n && (n->loaded_at <= s->now || !s->chaos))
        e = replica_loaded(&n->r, sim_clock(s));
    return e;
}

static int use_leader(struct sim *s, struct node *n)
{
    int e = 0;
    if (n->gets_proposal)
        e = replica_propose(&n->r, sim_clock(s), s->next_value++);
    if ((e >= 0 || e == -EAGAIN) && n->gets_read)
        e = ask_leader(s, n);
    return e == -EAGAIN ? 0 : e;
}

static int work(struct sim *s, struct node *n, struct err *err)
{
    int e = 0;
    if (raft_deadline(n->r.raft) <= sim_clock(s)) {
        struct raft_event ev = {.type = RAFT_EV_TICK, .now = sim_clock(s)};
        e = replica_event(&n->r, &ev);
    }
    if (e >= 0)
        e = use_disk(s, n, err);
    if (e >= 0)
        e = ask_for_snapshot(s, n);
    if (e >= 0 && random_stream_below(&n->loop, 4) == 0)
        e = replica_apply(&n->r, sim_clock(s), err);
    if (e >= 0 && raft_role(n->r.raft) == RAFT_LEADER)
        e = use_leader(s, n);
    return e;
}

static void run_node(struct sim *s, struct node *n)
{
    struct err err = {{0}};
    if (!n->up && n->start_at <= s->now)
        start_node(s, n);
    if (!n->up || n->paused_until > s->now)
        return;
    int e = work(s, n, &err);
    if (e >= 0) {
        look_at_leader(s, n);
        flush(s, n);
    }
    check_result(s, n, e, &err);
}

static void heal(struct sim *s)
{
    s->chaos = false;
    s->loss = s->twice = s->far = s->delay = 0; /* nor is anything reordered */
    s->disk_delay = MIN(s->disk_delay, 5u);
    s->idle = 20;
    memset(s->cut, 0, sizeof(s->cut));
    for (size_t i = 0; i < s->n; i++) {
        s->nodes[i].paused_until = s->nodes[i].slow_until = 0;
        s->nodes[i].start_at = MIN(s->nodes[i].start_at, s->now);
        s->nodes[i].r.disk.fault_at = 0;
    }
}

/* Clients do not know who leads, so their requests do not depend on it. */
static void plan_requests(struct sim *s)
{
    for (size_t i = 0; i < s->n; i++) {
        struct node *n = &s->nodes[i];
        n->gets_proposal = random_stream_below(&s->clients, s->idle) == 0;
        n->gets_read = random_stream_below(&s->clients, 30) == 0;
        if (n->gets_proposal || n->gets_read)
            digest_schedule(s->now, "request", i << 2 | n->gets_proposal << 1 | n->gets_read);
    }
}

static void turn(struct sim *s)
{
    s->now++;
    plan_requests(s);
    __typeof__(&s->wheel[0]) slot = &s->wheel[s->now % WHEEL];
    for (size_t i = 0; i < slot->n && !s->failure[0]; i++)
        deliver(s, &slot->items[i]);
    for (size_t i = 0; i < slot->n; i++)
        packet_free(&slot->items[i]);
    slot->n = 0;
    for (size_t i = 0; i < s->n && !s->failure[0]; i++)
        run_node(s, &s->nodes[i]);
    if (s->now % 10 == 0)
        rules_look_around(s);
    if (s->chaos)
        trouble_make(s);
}

static void note_end(struct sim *s)
{
    for (size_t i = 0; i < s->n; i++) {
        const struct replica *r = &s->nodes[i].r;
        sim_note(s, "node %zu: up %d applied %" PRIu64 " snapshot %" PRIu64 " jobs %zu", i,
                 s->nodes[i].up, r->applied, r->snap_index, r->jobs.n);
        if (s->nodes[i].up)
            sim_note(s, "  %s term %" PRIu64 " log %" PRIu64 "..%" PRIu64 " commit %" PRIu64,
                     raft_role_name(raft_role(r->raft)), raft_term(r->raft),
                     raft_log_index(r->raft), raft_last_index(r->raft), raft_commit_index(r->raft));
    }
}

static void set_weather(struct sim *s)
{
    s->loss = (unsigned)sim_roll(s, 15);
    s->twice = (unsigned)sim_roll(s, 8);
    s->delay = (unsigned)sim_roll(s, 40);
    s->disk_delay = (unsigned)sim_roll(s, sim_roll(s, 3) ? 8 : 200);
    s->far = (unsigned)sim_roll(s, 5);
    s->calm = 150 + (unsigned)sim_roll(s, 600);
    s->idle = sim_roll(s, 4) ? 20 : 3000;
    s->settled = sim_roll(s, 3) ? SETTLED : 100 + (unsigned)sim_roll(s, 2000);
    s->chaos = true;
}

static void init_streams(struct sim *s, struct seed seed)
{
    s->choices = random_stream_named(seed.scenario, "scenario", 0);
    s->clients = random_stream_named(seed.scenario, "clients", 0);
    s->faults = random_stream_named(seed.scenario, "faults", 0);
    s->operator_actions = random_stream_named(seed.scenario, "operator", 0);
    s->ambushes = random_stream_named(seed.scenario, "ambushes", 0);
    for (size_t i = 0; i < NODES_MAX; i++) {
        struct node *n = &s->nodes[i];
        for (size_t to = 0; to < NODES_MAX; to++)
            n->links[to] = random_stream_named(seed.timing, "link", i << 8 | to);
        n->disk = random_stream_named(seed.timing, "disk delays", i);
        n->loop = random_stream_named(seed.timing, "event loop", i);
        n->downtime = random_stream_named(seed.timing, "downtime", i);
    }
}

static void sim_init(struct sim *s, struct seed seed, bool verbose)
{
    static const size_t sizes[] = {3, 3, 5, 1, 3, 5, 2, 4};
    *s = (struct sim){.verbose = verbose};
    init_streams(s, seed);
    struct raft_config c = {.n = sizes[sim_roll(s, ARRAY_LEN(sizes))]};
    s->n = c.n + sim_roll(s, 3);
    set_weather(s);
    for (size_t i = 0; i < c.n; i++)
        c.servers[i] = (struct raft_server){.id = {{(uint8_t)(i + 1)}}, .voter = true};
    for (size_t i = 0; i < s->n; i++) {
        struct replica *r = &s->nodes[i].r;
        struct random_stream own = random_stream_named(seed.timing, "server", i);
        replica_init(r, (uint8_t)(i + 1), random_stream_next(&own));
        r->bootstrap = i < c.n ? c : (struct raft_config){0};
        r->snapshot_every = 20 + sim_roll(s, 150);
        r->trailing = sim_roll(s, 40);
        r->batch_entries = 1 + sim_roll(s, sim_roll(s, 3) ? 4 : 30);
        r->memory_bytes = sim_roll(s, 4000);
        rules_watch(s, &s->nodes[i]);
    }
}

static void sim_free(struct sim *s)
{
    for (size_t i = 0; i < s->n; i++)
        replica_free(&s->nodes[i].r);
    for (size_t i = 0; i < WHEEL; i++) {
        for (size_t k = 0; k < s->wheel[i].n; k++)
            packet_free(&s->wheel[i].items[k]);
        vec_free(&s->wheel[i]);
    }
    rules_free(s);
}

struct totals {
    size_t acked, reads, elections, crashes, changes, installs, loads, faults;
    uint64_t turns; /* Each turn simulates one millisecond of the whole cluster. */
};

static bool verbose_flag;

static bool run_seed(struct seed seed, void *ctx)
{
    static struct sim s;
    struct totals *t = ctx;
    sim_init(&s, seed, verbose_flag);
    while (s.now < CHAOS && !s.failure[0])
        turn(&s);
    heal(&s);
    size_t acked = s.acked.n;
    while (s.now < CHAOS + QUIET && !s.failure[0])
        turn(&s);
    note_end(&s);
    if (!s.failure[0])
        rules_end(&s, acked);
    t->acked += s.acked.n;
    t->turns += s.now;
    t->reads += s.reads;
    t->changes += s.changes;
    t->loads += s.loads;
    t->elections += s.elections;
    t->crashes += s.crashes;
    t->installs += s.installs;
    t->faults += s.disk_faults;
    if (s.failure[0])
        printf("seed %" PRIu64 ": %s (%zu nodes, %" PRIu64 " ms)\n", seed.scenario, s.failure, s.n,
               s.now);
    sim_free(&s);
    return !s.failure[0];
}

int main(int argc, char **argv)
{
    const struct seed_flag flags[] = {{"--verbose", &verbose_flag}, {0}};
    struct seed_range range = seed_range_parse(argc, argv, flags);
    struct totals t = {0};
    log_set_level(LOGL_ERROR);
    seed_range_run(&range, run_seed, &t);
    seed_range_summary(
        &range, t.turns,
        "%zu acknowledged, %zu read, %zu elections, %zu changes of "
        "servers, %zu crashes, %zu disk faults, %zu snapshots installed, %zu batches read back",
        t.acked, t.reads, t.elections, t.changes, t.crashes, t.faults, t.installs, t.loads);
    return !seed_range_report("consensus_stays_safe_under_faults_and_recovers", !range.failed);
}
