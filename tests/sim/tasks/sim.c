// SPDX-License-Identifier: Apache-2.0
/* The scenario: episodes of overlapping faults, with calm periods between them. */
#include <inttypes.h>
#include <stdio.h>

#include "base/log.h"
#include "server/endpoints.h"
#include "server/keys/signing.h"
#include "tests/sim/seed_range.h"
#include "tests/sim/tasks/tasks.h"

#define CHECK_INTERVAL (30 * NSEC_SEC)

struct scene scene;

static bool verbose, runs_stories;
static const char *hours = "48";

struct env_timer *scene_later(nsec_t delay, void (*cb)(void *ctx), void *ctx)
{
    return scene.w.v.env.timer(&scene.w.v.env, delay, cb, ctx);
}

nsec_t scene_delay(void)
{
    return (nsec_t)(1 + random_stream_below(&scene.delays, 40)) * NSEC_MSEC;
}

static uint64_t decide(const char *decision, uint64_t n)
{
    const uint64_t choice = world_decide(&scene.w, decision, n);
    if (verbose)
        printf("%9.3f %s: %" PRIu64 "\n", (double)(scene_now() - START) / NSEC_SEC, decision,
               choice);
    return choice;
}

static nsec_t decide_time(const char *decision, nsec_t most)
{
    return (nsec_t)decide(decision, (uint64_t)(most / NSEC_MSEC)) * NSEC_MSEC;
}

static void advance_time(nsec_t t)
{
    for (; t > 0 && !scene.w.failure[0]; t -= CHECK_INTERVAL) {
        world_run(&scene.w, MIN(t, CHECK_INTERVAL));
        rules_check();
    }
}

/* ---- faults ---- */

/* The node does not miss a heartbeat, so the rules make no allowance for it. */
static void restart_agent(struct machine *m)
{
    if (!m->c)
        return;
    machine_kill_agent(m);
    world_run(&scene.w, 500 * NSEC_MSEC);
    machine_start_agent(m);
}

static void set_mode(struct mock_peer *p, enum peer_mode mode)
{
    p->mode = mode;
    peer_wake(p);
}

/* Does something that leaves every peer reachable. */
static void change_something(void)
{
    struct machine *m = &scene.machines[decide("machine", MACHINES)];
    const uint64_t change = decide("change", 8);
    const uint64_t variant = decide("variant", 2);
    static const enum credential_type revocable[] = {VAULT_TOKEN, DB_LEASE, CONSUL_TOKEN};
    scene.faults++;
    if (change >= 6) {
        restart_agent(m);
        return;
    }
    scene.changes_until = MAX(scene.changes_until, scene_now());
    if (change < ARRAY_LEN(revocable)) /* Revoking all of them is a loss of state. */
        ledger_revoke(revocable[change], 1 + variant);
    else if (change == 3)
        consul_forget_services(m);
    else if (change == 4)
        scene.word++;
    else
        jobs_deploy(variant);
    peer_wake(&scene.consul);
}

static void begin_outage(void)
{
    struct machine *m = &scene.machines[decide("machine", MACHINES)];
    const uint64_t what = decide("outage", 9);
    const enum peer_mode mode = 1 + decide("mode", PEER_MODES - 1);
    const bool is_first = scene.outage_until != INT64_MAX / 2;
    scene.faults++;
    scene.outage_until = INT64_MAX / 2;
    scene.vault_away_since = is_first && what < 3 && mode != PEER_REFUSING ? scene_now() : 0;
    if (what < 6)
        set_mode(what < 3 ? &scene.vault : &scene.consul, mode);
    else if (what == 6)
        scene.is_server_away = true;
    else if (what == 7)
        machine_kill_agent(m);
    else
        machine_cut_power(m);
}

static void end_outages(void)
{
    set_mode(&scene.vault, PEER_UP);
    set_mode(&scene.consul, PEER_UP);
    scene.is_server_away = false;
    for (size_t i = 0; i < MACHINES; i++)
        if (!scene.machines[i].c)
            machine_start_agent(&scene.machines[i]);
    scene.outage_until = scene_now();
    scene.vault_away_since = 0;
}

/* Running tasks need new credentials meanwhile, and new allocations wait. */
static void set_key_deleted(bool is_deleted)
{
    scene.is_key_deleted = is_deleted;
    scene.extra_index++;
    scene.changes_until = is_deleted ? INT64_MAX / 2 : scene_now();
    peer_wake(&scene.consul);
}

/* Outages last from seconds to longer than any credential. */
static void run_episode(void)
{
    static const nsec_t lengths[] = {10 * NSEC_SEC, 2 * NSEC_MIN, 20 * NSEC_MIN, 2 * NSEC_HOUR};
    const nsec_t length = lengths[decide("length", ARRAY_LEN(lengths))];
    if (decide("deleted key", 4) == 0)
        set_key_deleted(true);
    scene.agents_crash = decide("crashes", 3) == 0;
    for (uint64_t n = 1 + decide("outages", 3); n > 0; n--) {
        begin_outage();
        if (decide("with a change", 2))
            change_something();
        advance_time(decide_time("outage time", length));
    }
    end_outages();
    for (uint64_t n = decide("changes", 4); n > 0; n--) {
        advance_time(decide_time("pause", 20 * NSEC_MIN));
        change_something();
    }
    if (scene.is_key_deleted) {
        advance_time(decide_time("without the key", 2 * NSEC_HOUR));
        set_key_deleted(false);
    }
    advance_time(30 * NSEC_MIN + decide_time("calm", NSEC_HOUR));
    scene.agents_crash = false;
    restart_agent(&scene.machines[decide("machine", MACHINES)]);
    advance_time(decide_time("calm", NSEC_HOUR));
}

/* ---- a run ---- */

static void dump_tasks(void)
{
    cleanup_snap struct snap *snap = state_pin(scene.w.v.state);
    struct state_iter it;
    state_iter_all(&it, snap, TABLE_ALLOCS);
    for (const struct allocation *a; (a = state_next(&it));) {
        const struct task_state *s = omap_get(&a->task_states, "main");
        printf("%s (%.8s): %s\n", a->name, UUID_Z(&a->id), alloc_terminal(a) ? "ended" : "live");
        for (size_t i = 0; s && i < s->events.n; i++) {
            const struct task_event *e = s->events.items[i];
            printf("  %9.3f %s: %s\n", (double)(e->time - START) / NSEC_SEC, e->type,
                   nonull(e->display_message));
        }
    }
}

static void choose_parameters(void)
{
    for (size_t i = 0; i < CONSUL_TOKEN; i++) {
        scene.life[i] = (nsec_t)(10 + decide("life", 80)) * NSEC_MIN;
        scene.max_life[i] = scene.life[i] + (nsec_t)decide("renewals", 240) * NSEC_MIN;
    }
    scene.tokens_are_renewable = decide("renewable tokens", 4);
    scene.template_wait = decide("template wait", 4) ? 0 : 5 * NSEC_SEC;
    scene.readers_use_consul = decide("readers use Consul", 2);
    scene.warm_up = (decide("slow start", 2) ? 25 : 2) * NSEC_SEC;
}

static void configure_vault_identity(void)
{
    static const char *audience = "vault.io";
    static struct identity identity = {.name = "vault_default", .audience = {&audience, 1}};
    static void *identities[] = {&identity};
    static struct server_options options;
    identity.ttl = scene.life[IDENTITY];
    options = *world_server()->o;
    options.vault_identities = (struct objs){identities, 1};
    world_server()->o = &options;
}

static void setup_scene(struct seed seed)
{
    scene = (struct scene){.vault.handle = vault_handle, .consul.handle = consul_handle, .word = 1};
    scene.delays = random_stream_named(seed.timing, "delays", 0);
    scene.changes_until = START;
    list_init(&scene.vault.blocked);
    list_init(&scene.consul.blocked);
    world_init(&scene.w, seed.timing, START, NULL, 0);
    scene.w.v.choices = random_stream_named(seed.scenario, "scenario", 0);
    scene.w.v.env.propose = scene.w.propose; /* No faults are injected into plans. */
    box_set_outside(&scene.w.v.env);
    choose_parameters();
    configure_vault_identity();
    world_lead(&scene.w);
    for (unsigned i = 0; i < MACHINES; i++) {
        machine_init(&scene.machines[i], i, seed.timing);
        machine_start_agent(&scene.machines[i]);
    }
    world_run(&scene.w, 5 * NSEC_SEC);
    box_enter(NULL);
}

static void teardown_scene(void)
{
    for (size_t i = 0; i < MACHINES; i++)
        machine_cut_power(&scene.machines[i]);
    box_enter(NULL);
    scene.is_server_away = true;
    world_free(&scene.w);
    for (size_t i = 0; i < MACHINES; i++)
        machine_free(&scene.machines[i]);
    ledger_clear();
    vec_free(&scene.deaths);
    box_set_outside(NULL);
}

static bool run_seed(struct seed seed, void *ctx)
{
    struct scene *totals = ctx;
    setup_scene(seed);
    jobs_register();
    advance_time(30 * NSEC_MIN);
    const nsec_t until = START + (nsec_t)seed_range_number(hours) * NSEC_HOUR;
    while (scene_now() < until && !scene.w.failure[0])
        run_episode();
    const bool has_passed = !scene.w.failure[0];
    if (!has_passed)
        printf("seed %" PRIu64 ": after %.3f s, %s\n", seed.scenario,
               (double)(scene_now() - START) / NSEC_SEC, scene.w.failure);
    if (!has_passed && verbose)
        dump_tasks();
    totals->issued += scene.issued;
    totals->starts += scene.starts;
    totals->signals += scene.signals;
    totals->faults += scene.faults;
    teardown_scene();
    return has_passed;
}

static bool run_stories(struct seed seed, void *ctx)
{
    bool have_passed = true;
    world_resizes = true;
    for (const struct story *s = stories; s->name; s++) {
        setup_scene(seed);
        s->run();
        if (scene.w.failure[0])
            printf("seed %" PRIu64 ": %s: %s\n", seed.scenario, s->name, scene.w.failure);
        have_passed &= seed_range_report(s->name, !scene.w.failure[0]);
        teardown_scene();
    }
    return have_passed;
}

int main(int argc, char **argv)
{
    static struct scene totals;
    const struct seed_flag flags[] = {
        {"--verbose", &verbose}, {"--hours", NULL, &hours}, {"--stories", &runs_stories}, {0}};
    struct seed_range range = seed_range_parse(argc, argv, flags);
    log_set_level(verbose ? LOGL_INFO : LOGL_ERROR + 1);
    (void)setvbuf(stdout, NULL, _IOLBF, 0);
    rpc_register_endpoint(world_table(), &identity_endpoint, NULL);
    seed_range_run(&range, runs_stories ? run_stories : run_seed, &totals);
    seed_range_summary(&range, venv_count_steps(),
                       "%" PRIu64 " faults, %" PRIu64 " credentials, %" PRIu64 " starts, %" PRIu64
                       " signals",
                       totals.faults, totals.issued, totals.starts, totals.signals);
    return !seed_range_report("tasks_survive_time_restarts_and_outages", !range.failed);
}
