// SPDX-License-Identifier: Apache-2.0
/* Whole regions in one process and virtual time: three or five servers, a hundred clients, people
 * who change their minds. Links are cut, servers are killed, paused and lose power, disks are slow,
 * clocks jump; then all heals. A seed decides everything, and a failing one is printed.
 *   region_sim [--seed FIRST] [--seeds N] [--failures N] [--verbose] [--trace] [--csi]
 *              [--without FEATURES] */
#include <inttypes.h>
#include <stdio.h>

#include "base/log.h"
#include "client/node/listing.h"
#include "tests/sim/region/region.h"
#include "tests/sim/seed_range.h"

#define START (INT64_C(1700000000) * NSEC_SEC)
#define CHAOS (30 * NSEC_SEC)
#define REST (76 * NSEC_SEC) /* no multiple of what jobs wait for */

enum { SPIN = 200000 };
/* With preemption, only twelve hosts have capacity (host_describe()). More would only cost time. */
enum { PREEMPTION_HOSTS = 20 };

static bool verbose, allows_csi, runs_only_csi;
static struct region the_region;

struct totals {
    uint64_t entries, elections, crashes, deaths, calls, lost, moves;
};

void region_note(const struct region *g, const char *fmt, ...)
{
    va_list ap;
    if (!verbose)
        return;
    printf("%9.3f ", (double)(g->w.v.now - START) / NSEC_SEC);
    va_start(ap, fmt);
    vprintf(fmt, ap);
    va_end(ap);
    putchar('\n');
}

struct voter *region_leader(struct region *g)
{
    struct voter *newest = NULL;
    for (size_t i = 0; i < g->n; i++) {
        struct voter *m = &g->voters[i];
        if (m->up && m->led_term && (!newest || m->led_term > newest->led_term))
            newest = m;
    }
    return newest;
}

/* --- what people see of it --- */

struct server *world_server(void)
{
    return &region_leader(&the_region)->s;
}

void world_send(struct world *w, struct rpc_call *call)
{
    struct region *g = &the_region;
    post_call(g, ENDS, random_stream_below(&g->server_choices, g->n), call);
}

/* Returns the state of that server or, if it is down, of the next one that is up. */
static struct state *visible_state(struct region *g, size_t first)
{
    for (size_t i = 0; i < g->n; i++) {
        const struct voter *m = &g->voters[(first + i) % g->n];
        if (m->up)
            return m->v.state;
    }
    return g->empty_state;
}

/* An action draws as many numbers as the state requires, so each needs a stream of its own. */
static bool begin_action(struct region *g, bool is_enabled)
{
    if (is_enabled)
        g->w.v.choices = random_stream_fork(&g->users);
    return is_enabled;
}

/* Somebody looks at what some server shows, and changes something. */
static void on_people(void *ctx)
{
    struct region *g = ctx;
    struct world *w = &g->w;
    if (!g->chaos)
        return;
    w->v.choices = random_stream_fork(&g->users);
    nsec_t pause = (nsec_t)world_decide(w, "pause", 800) * NSEC_MSEC;
    w->v.state = visible_state(g, world_decide(w, "server", g->n));
    const uint64_t user = world_decide(w, "user", 10);
    if (world_has_csi)
        csi_users_act(g);
    if (begin_action(g, !runs_only_csi))
        (user > 2 ? people_act : user ? people_keep_deployments : people_keep_secrets)(w);
    if (begin_action(g, world_resizes) && world_decide(w, "resize", 2))
        people_resize_job(w);
    if (begin_action(g, world_preempts) && !world_decide(w, "preemption", 6))
        people_pause_scheduling(w, false);
    if (begin_action(g, world_has_queues) && user % 3 == 0)
        people_use_queue(w);
    if (begin_action(g, world_has_devices) && !world_decide(w, "device failure", 10))
        host_restart_agent(
            host_toggle_device(w)); /* A simulated agent detects only at its start. */
    if (begin_action(g, world_rebalances))
        people_rebalance(w);
    if (begin_action(g, !runs_only_csi) && !world_decide(w, "disks", 6))
        people_decide_on_disk(w);
    w->v.env.timer(&w->v.env, pause, on_people, g);
}

/* --- time --- */

static nsec_t due(const struct voter *m)
{
    nsec_t at = m->up ? venv_next(&m->v) : m->start_at;
    return m->up && at != INT64_MAX ? MAX(at, m->paused_until) : at;
}

/* Handles the next event of all. If none is due by `until`, the clock advances to that time and the
 * result is false. */
static bool step(struct region *g, nsec_t until)
{
    struct voter *who = NULL;
    nsec_t at = venv_next(&g->w.v);
    for (size_t i = 0; i < g->n; i++)
        if (due(&g->voters[i]) < at) {
            who = &g->voters[i];
            at = due(who);
        }
    g->w.v.now = MAX(g->w.v.now, MIN(at, until));
    if (at > until)
        return false;
    box_enter(NULL);
    if (!who) {
        venv_step(&g->w.v);
    } else if (who->up) {
        voter_enter(who);
        venv_step(&who->v);
    } else {
        voter_start(who);
    }
    world_turn();
    return true;
}

static void run(struct region *g, nsec_t t)
{
    nsec_t until = g->w.v.now + t, looked = g->w.v.now;
    size_t steps = 0; /* since then */
    while (!g->w.failure[0] && step(g, until)) {
        if (++steps > SPIN)
            world_fail(&g->w, "%d events within a second", SPIN);
        if (g->w.v.now - looked < NSEC_SEC)
            continue;
        looked = g->w.v.now;
        steps = 0;
        bool led = region_leader(g);
        g->led_since = !led ? 0 : g->led_since ? g->led_since : looked;
        agents_check(g);
    }
}

/* --- a schedule --- */

static void set_weather(struct region *g)
{
    struct venv *v = &g->w.v;
    g->delay = (nsec_t)(1 + venv_roll(v, 30)) * NSEC_MSEC;
    g->far = (nsec_t)(1 + venv_roll(v, 400)) * NSEC_MSEC;
    g->disk_delay = (nsec_t)(1 + venv_roll(v, venv_roll(v, 3) ? 8 : 100)) * NSEC_MSEC;
    g->restores = venv_roll(v, 4) == 0;
    g->mishaps = venv_roll(v, 2) ? 0 : (unsigned)venv_roll(v, 30);
    g->calm = (nsec_t)(500 + venv_roll(v, 4000)) * NSEC_MSEC;
}

static void init_streams(struct region *g)
{
    g->w.v.choices = random_stream_named(g->seed.scenario, "scenario", 0);
    g->users = random_stream_named(g->seed.scenario, "users", 0);
    g->faults = random_stream_named(g->seed.scenario, "faults", 0);
    g->server_choices = random_stream_named(g->seed.timing, "users' servers", 0);
    for (size_t from = 0; from <= ENDS; from++)
        for (size_t to = 0; to <= ENDS; to++)
            g->links[from][to] = random_stream_named(g->seed.timing, "link", from << 8 | to);
}

static void begin(struct region *g, struct seed seed)
{
    *g = (struct region){.seed = seed, .empty_state = state_new()};
    venv_init(&g->w.v, seed.timing, START, NULL, 0);
    box_set_outside(&g->w.v.env);
    init_streams(g);
    g->n = venv_roll(&g->w.v, 2) ? 3 : 5;
    g->w.n_hosts = runs_only_csi ? CSI_HOSTS : world_preempts ? PREEMPTION_HOSTS : AGENTS;
    g->w.crowd = 1 + (int64_t)venv_roll(&g->w.v, venv_roll(&g->w.v, 2) ? 3 : 12);
    set_weather(g);
    /* Servers do not lose all their disks in a history with CSI, so some histories omit it. */
    world_has_csi = runs_only_csi || (allows_csi && !(g->restores && venv_roll(&g->w.v, 3)));
    for (size_t i = 0; i < g->n; i++) {
        voter_init(g, i);
        voter_start(&g->voters[i]);
    }
    g->w.v.state = g->voters[0].v.state;
    check_start(&g->w);
    for (size_t i = 0; i < AGENTS; i++) {
        agent_init(g, i);
        if (i < g->w.n_hosts && world_decide(&g->w, "host boots", 10))
            host_boot(&g->w.hosts[i]);
    }
}

/* Updates go a few allocations at a time. */
static bool is_busy(struct region *g)
{
    struct voter *leader = region_leader(g);
    cleanup_snap struct snap *snap = leader ? state_pin(leader->v.state) : NULL;
    struct state_iter it;
    const struct evaluation *e = NULL;
    const struct allocation *a = NULL;
    if (!leader)
        return false;
    state_iter_all(&it, snap, TABLE_EVALS);
    while ((e = state_next(&it)) && e->status != EVAL_PENDING)
        ;
    state_iter_all(&it, snap, TABLE_ALLOCS);
    while ((a = state_next(&it)) &&
           (alloc_client_terminal(a) ||
            (a->desired_status == ALLOC_RUN && a->client_status == ALLOC_RUNNING)))
        ;
    state_deployments_active(&it, snap); /* large jobs have many steps */
    return e || a || state_next(&it);
}

/* False: something is not as it should be, and something is still under way. */
static bool is_settled(struct region *g)
{
    run(g, REST);
    struct voter *leader = region_leader(g);
    uint64_t index = leader ? leader->r.applied : 0;
    for (int i = 0; leader && i < 10; i++, index = leader->r.applied) {
        run(g, NSEC_SEC); /* Nodes need a moment to remove what has just been collected. */
        if (!(leader = region_leader(g)) || leader->r.applied == index)
            break;
    }
    if (g->w.failure[0])
        return true;
    rules_end(g);
    return !g->w.failure[0] || !is_busy(g);
}

static void rest(struct region *g)
{
    trouble_end(g);
    g->w.quiet = true;
    run(g, 5 * NSEC_SEC);
    struct voter *leader = region_leader(g);
    if (!leader && !g->w.failure[0])
        world_fail(&g->w, "nobody leads after all healed");
    if (g->w.failure[0])
        return;
    g->w.v.state = leader->v.state;
    trouble_recover(g, leader);
    run(g, 5 * NSEC_SEC);
    if (g->blank)
        run(g, ORPHAN_TIMEOUT + NSEC_MIN);
    if (g->w.failure[0])
        return;
    g->w.v.state = region_leader(g)->v.state;
    g->w.v.choices = random_stream_named(g->seed.scenario, "cleanup", 0);
    people_rest(&g->w);
    if (world_has_csi) /* check_rest() cannot tell whether a node can mount a volume. */
        csi_users_stop_all(g);
    run(g,
        30 * NSEC_SEC); /* Failed deployments heal without the operator, as check_state() sees. */
    if (g->w.failure[0])
        return;
    g->w.v.state = region_leader(g)->v.state;
    check_state(&g->w);
    if (g->w.failure[0])
        return;
    people_end_deployments(&g->w);
    for (int i = 0; !is_settled(g) && i < 10; i++) {
        g->w.failure[0] = 0;
        people_release_awaited_disks(&g->w);
    }
}

static void run_csi_step(struct region *g, void (*action)(struct region *g), nsec_t duration)
{
    const struct voter *leader = region_leader(g);
    g->w.v.state = leader ? leader->v.state : visible_state(g, 0);
    box_enter(NULL);
    if (!g->w.failure[0])
        action(g);
    run(g, duration);
}

static void boot_all_hosts(struct region *g)
{
    if (region_leader(g))
        trouble_recover(g, region_leader(g));
    for (size_t i = 0; i < g->w.n_hosts; i++)
        host_boot(&g->w.hosts[i]);
}

/* No operator releases a claim here. Every job must get its volumes, and later give them back. */
static void rest_csi(struct region *g)
{
    g->w.quiet = true;
    run_csi_step(g, trouble_end, 10 * NSEC_SEC);
    run_csi_step(g, boot_all_hosts, 30 * NSEC_SEC);
    run_csi_step(g, csi_users_submit_all, 3 * REST);
    run_csi_step(g, csi_users_check_running, 0);
    run_csi_step(g, csi_users_stop_all, REST);
    run_csi_step(g, csi_users_check_released, 0);
    run_csi_step(g, rules_end, 0);
}

/* The users have stopped already, but their plugins may have lacked a node or capacity. */
static void release_csi_volumes(struct region *g)
{
    run_csi_step(g, csi_users_restore_plugins, 2 * REST);
    run_csi_step(g, csi_users_check_released, 0);
}

static void end(struct region *g)
{
    g->w.quiet = true;
    g->chaos = false;
    for (size_t i = 0; i < AGENTS; i++)
        host_kill(&g->w.hosts[i]);
    for (size_t i = 0; i < g->n; i++)
        voter_free(&g->voters[i]);
    while (venv_step(&g->w.v)) /* answers that are still under way */
        ;
    for (size_t i = 0; i < AGENTS; i++)
        agent_free(&g->agents[i]);
    vec_free(&g->applied);
    map_free(&g->work);
    vec_free(&g->kept);
    buf_free(&g->copy);
    venv_free(&g->w.v);
    check_end(&g->w);
    state_free(g->empty_state);
    box_enter(NULL);
    box_set_outside(NULL);
}

/* Jobs seldom come to rest during the faults, so this one is out of balance before they begin. */
static void crowd_a_job(struct region *g)
{
    g->w.quiet = true;
    for (int version = 0; version < 2; version++) {
        people_submit_crowded_job(&g->w, version == 0);
        run(g, 4 * NSEC_SEC);
    }
    g->w.quiet = false;
}

static size_t count_moves(struct region *g)
{
    cleanup_snap struct snap *snap = state_pin(visible_state(g, 0));
    return count_rebalanced(snap);
}

static bool report_moves(const struct totals *t)
{
    printf("%" PRIu64 " allocations were rebalanced\n", t->moves);
    return seed_range_report("the_seeds_reach_rebalancing", t->moves > 0);
}

static bool run_seed(struct seed seed, void *ctx)
{
    struct totals *t = ctx;
    struct region *g = &the_region;
    begin(g, seed);
    run(g, 3 * NSEC_SEC);
    if (world_rebalances)
        crowd_a_job(g);
    if (world_has_csi) {
        csi_storage_reset(g);
        run_csi_step(g, csi_users_submit_all, 5 * NSEC_SEC);
    }
    if (runs_only_csi)
        g->calm *= 4; /* Nodes have to be cut off for long enough to be lost. */
    trouble_start(g);
    on_people(g);
    run(g, runs_only_csi ? 5 * CHAOS : CHAOS);
    t->moves += world_rebalances ? count_moves(g) : 0;
    if (!g->w.failure[0])
        (runs_only_csi ? rest_csi : rest)(g);
    if (!g->w.failure[0] && world_has_csi && !runs_only_csi)
        release_csi_volumes(g);
    bool ok = !g->w.failure[0];
    if (!ok)
        printf("seed %" PRIu64 ": after %.3f s, %s\n", seed.scenario,
               (double)(g->w.v.now - START) / NSEC_SEC, g->w.failure);
    if (!ok && verbose && g->w.v.state)
        world_dump(&g->w);
    t->entries += g->applied.n;
    t->elections += g->elections;
    t->crashes += g->crashes;
    t->deaths += g->deaths;
    t->calls += g->calls;
    t->lost += g->lost;
    end(g);
    return ok;
}

int main(int argc, char **argv)
{
    const struct seed_flag flags[] = {{"--verbose", &verbose},
                                      {"--trace", &world_tracing},
                                      {"--resize", .feature = &world_resizes},
                                      {"--preempt", .feature = &world_preempts},
                                      {"--devices", .feature = &world_has_devices},
                                      {"--queues", .feature = &world_has_queues},
                                      {"--rebalance", .feature = &world_rebalances},
                                      {"--csi", &runs_only_csi, .feature = &allows_csi},
                                      {0}};
    struct seed_range range = seed_range_parse(argc, argv, flags);
    struct totals t = {0};
    log_set_level(verbose ? LOGL_WARN : LOGL_ERROR + 1);
    seed_range_run(&range, run_seed, &t);
    seed_range_summary(&range, venv_count_steps(),
                       "%" PRIu64 " entries, %" PRIu64 " elections, %" PRIu64 " crashes, %" PRIu64
                       " deaths of client agents, %" PRIu64 " calls, %" PRIu64 " of them lost",
                       t.entries, t.elections, t.crashes, t.deaths, t.calls, t.lost);
    const bool ok =
        seed_range_report("a_region_in_trouble_keeps_its_word_and_recovers", !range.failed);
    if (range.count < SEEDS_FOR_COVERAGE)
        return !ok;
    return !(report_preemptions() && (!runs_only_csi || csi_storage_report()) &&
             (!world_rebalances || report_moves(&t)) && ok);
}
