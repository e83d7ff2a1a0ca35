// SPDX-License-Identifier: Apache-2.0
/* Random histories of a cluster, and a server that is killed at every entry of each.
 *   server_sim [--seed FIRST] [--seeds N] [--failures N] [--no-kills] [--coverage] [--verbose]
 *              [--dump] [--trace] [--write PATH] [--lose-drained] [--without FEATURES] */
#include <errno.h>
#include <stdio.h>

#include "base/log.h"
#include "server/controllers/scheduling.h"
#include "state/image.h"
#include "tests/sim/seed_range.h"
#include "tests/sim/server/world.h"

#define START (INT64_C(1700000000) * NSEC_SEC)
#define REST (70 * NSEC_SEC)
#define CSI_STEP_TIME (5 * NSEC_SEC)

struct totals {
    uint64_t entries[CMD_TYPE_MAX], all, forks, drops, leads;
};

struct history {
    struct seed seed;
    VEC(struct venv_entry) log;
    char failure[700];
};

static bool verbose, dumping, no_kills, lose_drained, enrolls;
static const char *golden;

static void failed(struct history *h, const struct world *w, const char *where)
{
    if (w->failure[0] && dumping)
        world_dump(w);
    if (w->failure[0] && !h->failure[0])
        snprintf(h->failure, sizeof(h->failure), "%s: %s", where, w->failure);
}

/* One host is away long enough for its work to start elsewhere, and returns with what it runs. */
static void cut_off(struct world *w, struct host *h)
{
    bool was_alive = h->alive;
    host_kill(h);
    world_run(w, 20 * NSEC_SEC);
    if (was_alive)
        host_boot(h);
}

/* Batch work may wait in a long line, and some things are tried again and again. */
static bool is_at_work(const struct world *w)
{
    struct scheduling_stats s;
    struct snap *snap = state_pin(w->v.state);
    struct state_iter it;
    const struct allocation *a;
    const struct evaluation *e;
    size_t blocked = 0;
    bool busy = false;
    state_iter_all(&it, snap, TABLE_ALLOCS);
    while (!busy && (a = state_next(&it))) {
        const struct node *n = state_get_node(snap, &a->node_id);
        const bool is_changing =
            alloc_terminal(a) ? !alloc_client_terminal(a) : a->client_status == ALLOC_PENDING;
        busy = is_changing && n && !node_is_away(n);
        busy |= w->v.now - a->modify_time < NSEC_SEC / 20; /* The ledger may not know of it yet. */
    }
    state_iter_all(&it, snap, TABLE_EVALS);
    while (!busy && (e = state_next(&it))) {
        busy = e->status == EVAL_PENDING && e->wait_until <= w->v.now;
        blocked += e->status == EVAL_BLOCKED;
    }
    state_unpin(snap);
    scheduling_stats(world_server()->scheduling, &s);
    /* An evaluation that has been woken stays blocked until its entry is applied. */
    return busy || s.broker.ready || s.broker.outstanding || s.blocked < blocked;
}

static bool has_due_evaluation(const struct world *w)
{
    cleanup_snap struct snap *snap = state_pin(w->v.state);
    struct state_iter it;
    const struct evaluation *e;
    state_iter_all(&it, snap, TABLE_EVALS);
    while ((e = state_next(&it)))
        if (e->status == EVAL_PENDING && e->wait_until <= w->v.now)
            return true;
    return false;
}

/* The broker delays an evaluation by 20 seconds after its second refused plan, and the deployment
 * of a job exists only after that. check_rest() reports an evaluation that stays pending. */
static void wait_for_evaluations(struct world *w)
{
    for (int i = 0; i < 25 && !w->failure[0] && has_due_evaluation(w); i++)
        world_run(w, NSEC_SEC);
}

static void rest(struct world *w, uint64_t scenario)
{
    struct random_stream outage = random_stream_named(scenario, "last outage", 0);
    w->v.choices = random_stream_named(scenario, "cleanup", 0);
    w->quiet = true;
    w->v.refuse = 0;
    if (!world_server()->leader)
        world_lead(w);
    world_run(w, NSEC_SEC); /* Users can undo only those requests that have been applied. */
    people_rest(w);
    people_end_volumes(w);
    people_end_csi(w);
    world_run(w, 4 * NSEC_SEC); /* what was to fail has failed */
    wait_for_evaluations(w);
    people_end_deployments(w);
    people_end_launches(w);
    if (random_stream_below(&outage, 2))
        cut_off(w, &w->hosts[random_stream_below(&outage, w->n_hosts)]);
    for (nsec_t left = REST; left > 0; left -= CSI_STEP_TIME) {
        hosts_report_csi_steps(w);
        people_release_awaited_disks(w);
        world_run(w, CSI_STEP_TIME);
    }
    for (int i = 0; i < 100 && !w->failure[0] && is_at_work(w); i++)
        world_run(w, NSEC_SEC / 10);
    if (!w->failure[0])
        check_rest(w);
}

static void add_up(struct totals *t, const struct world *w)
{
    for (size_t i = 0; i < CMD_TYPE_MAX; i++) {
        t->entries[i] += w->counts[i];
        t->all += w->counts[i];
    }
    for (size_t i = 0; i < w->v.log.n; i++)
        world_digest_entry(w->v.log.items[i].at, w->v.log.items[i].p, w->v.log.items[i].n);
    t->drops += w->drops;
    t->leads += w->leads;
}

static void change_leader(struct world *w)
{
    nsec_t gap = (nsec_t)world_decide(w, "time without a leader", 2000) * NSEC_MSEC;
    world_depose(w);
    world_run(w, gap);
    world_lead(w);
}

static void plan_wrongly(struct world *w)
{
    if (w->rogues)
        people_plan_wrongly(w);
}

static void enroll_machines(struct world *w)
{
    if (enrolls)
        people_enroll_machines(w);
}

static void resize_job(struct world *w)
{
    if (world_resizes)
        people_resize_job(w);
}

static void configure_preemption(struct world *w)
{
    if (world_preempts)
        people_pause_scheduling(w, false);
}

static void toggle_device(struct world *w)
{
    if (world_has_devices)
        host_toggle_device(w)->registered = false;
}

static void pause_a_while(struct world *w)
{
    uint64_t longest = venv_roll(&w->v, 3) ? 300 : 5000;
    world_run(w, (nsec_t)world_decide(w, "pause", longest) * NSEC_MSEC);
}

/* What can happen in each round of a history, in this order. The name selects the stream. */
static const struct {
    const char *name;
    uint64_t one_in;
    void (*happen)(struct world *w);
} events[] = {
    {"rogue plans", 4, plan_wrongly},
    {"users", 1, people_act},
    {"rare actions", 8, people_act_rarely},
    {"secrets", 3, people_keep_secrets},
    {"volumes", 3, people_keep_volumes},
    {"deployments", 3, people_keep_deployments},
    {"launches", 20, people_launch},
    {"pauses", 1, pause_a_while},
    {"leader changes", 25, change_leader},
    {"enrollment", 8, enroll_machines},
    {"resizes", 2, resize_job},
    {"preemption", 8, configure_preemption},
    {"devices", 6, toggle_device},
    {"queues", 2, people_use_queue},
    {"rebalancing", 2, people_rebalance},
    {"CSI", 1, people_use_csi},
    {"disk decisions", 10, people_decide_on_disk},
    {"deleted disks", 20, host_report_deleted_disk},
};

static void live(struct world *w, uint64_t scenario, size_t acts)
{
    w->v.choices = random_stream_named(scenario, "scenario", 0);
    world_lead(w);
    for (size_t i = 0; i < w->n_hosts; i++)
        if (world_decide(w, "host boots", 6))
            host_boot(&w->hosts[i]);
    world_run(w, 2 * NSEC_SEC);
    for (size_t i = 0; i < acts && !w->failure[0]; i++) {
        w->v.tag = hosts_alive(w);
        for (size_t k = 0; k < ARRAY_LEN(events); k++) {
            w->v.choices = random_stream_named(scenario, events[k].name, i);
            if (world_decide(w, events[k].name, events[k].one_in) == 0)
                events[k].happen(w);
        }
    }
}

/* Moves the log out of the world. */
static void keep_log(struct history *h, struct world *w)
{
    h->log.items = w->v.log.items;
    h->log.n = w->v.log.n;
    h->log.cap = w->v.log.cap;
    w->v.log.items = NULL;
    w->v.log.n = w->v.log.cap = 0;
}

static void run_history(struct history *h, struct totals *t)
{
    static struct world w;
    world_init(&w, h->seed.timing, START, NULL, 0);
    w.v.hashes = !no_kills || golden; /* Only a replay compares them. */
    w.v.refuse = h->seed.scenario % 3 == 0 ? 15 : 0;
    w.rogues = h->seed.scenario % 2;
    w.loses_drained_nodes = lose_drained;
    hosts_start(&w, 0);
    live(&w, h->seed.scenario, 40);
    if (!w.failure[0])
        rest(&w, h->seed.scenario);
    failed(h, &w, "history");
    add_up(t, &w);
    if (golden)
        world_write_golden(&w, golden);
    keep_log(h, &w);
    world_free(&w);
}

/* --- killed --- */

static uint64_t hash_of(struct state *st)
{
    struct snap *snap = state_pin(st);
    uint64_t n = state_hash(snap);
    state_unpin(snap);
    return n;
}

/* A new server starts from what the log says up to here. */
static void resurrect(struct history *h, struct venv *replay, size_t k, struct totals *t)
{
    static struct world w;
    char where[60];
    struct snap *snap = state_pin(replay->state);
    struct state *st = world_copy_state(snap);
    state_unpin(snap);
    snprintf(where, sizeof(where), "killed after entry %zu of %zu", k, h->log.n);
    world_init(&w, h->seed.timing * 1000 + k, h->log.items[k].at, st, replay->index);
    w.quiet = true;
    if (hash_of(st) != h->log.items[k].hash)
        world_fail(&w, "the restored snapshot differs");
    hosts_start(&w, h->log.items[k].tag);
    rest(&w, h->seed.scenario * 1000 + k);
    failed(h, &w, where);
    t->forks++;
    add_up(t, &w);
    world_free(&w);
}

static void kill_everywhere(struct history *h, struct totals *t)
{
    struct venv replay;
    venv_init(&replay, h->seed.timing, START, state_new(), 0);
    for (size_t k = 0; k < h->log.n && !h->failure[0]; k++) {
        replay.index = h->log.items[k].index - 1;
        venv_replay(&replay, &h->log.items[k]);
        if (hash_of(replay.state) != h->log.items[k].hash)
            snprintf(h->failure, sizeof(h->failure), "replay differs after entry %zu", k);
        else
            resurrect(h, &replay, k, t);
        state_reclaim(replay.state);
    }
    while (state_reclaim(replay.state))
        ;
    state_free(replay.state);
    venv_free(&replay);
}

static bool run_seed(struct seed seed, void *ctx)
{
    struct totals *t = ctx;
    struct history h = {.seed = seed};
    run_history(&h, t);
    if (!h.failure[0] && !no_kills)
        kill_everywhere(&h, t);
    if (h.failure[0])
        printf("seed %llu: %s\n", (unsigned long long)seed.scenario, h.failure);
    else if (verbose)
        printf("history %llu has %zu entries\n", (unsigned long long)seed.scenario, h.log.n);
    for (size_t i = 0; i < h.log.n; i++)
        free(h.log.items[i].p);
    vec_free(&h.log);
    return !h.failure[0];
}

static bool has_every_type(const struct totals *t)
{
    for (int32_t i = CMD_NONE + 1; i < CMD_TYPE_MAX; i++)
        if (command_kind(i) != command_kind(CMD_NONE) && i != CMD_RESTORE && !t->entries[i])
            return false; /* a restore replaces the state and is no change of it */
    return true;
}

int main(int argc, char **argv)
{
    bool coverage = false;
    const struct seed_flag flags[] = {{"--verbose", &verbose},
                                      {"--dump", &dumping},
                                      {"--trace", &world_tracing},
                                      {"--no-kills", &no_kills},
                                      {"--lose-drained", &lose_drained},
                                      {"--coverage", &coverage},
                                      {"--enroll", .feature = &enrolls},
                                      {"--resize", .feature = &world_resizes},
                                      {"--preempt", .feature = &world_preempts},
                                      {"--devices", .feature = &world_has_devices},
                                      {"--queues", .feature = &world_has_queues},
                                      {"--rebalance", .feature = &world_rebalances},
                                      {"--csi", .feature = &world_has_csi},
                                      {"--write", .value = &golden},
                                      {0}};
    struct seed_range range = seed_range_parse(argc, argv, flags);
    struct totals t = {0};
    log_set_level(verbose ? LOGL_WARN : LOGL_ERROR + 1);
    seed_range_run(&range, run_seed, &t);
    seed_range_summary(&range, venv_count_steps(),
                       "%llu entries, %llu kills, %llu leaderships, %llu placements refused",
                       (unsigned long long)t.all, (unsigned long long)t.forks,
                       (unsigned long long)t.leads, (unsigned long long)t.drops);
    for (int32_t i = CMD_NONE + 1; i < CMD_TYPE_MAX; i++)
        if (command_kind(i) != command_kind(CMD_NONE) && (coverage || verbose))
            printf("  %-20s %llu\n", command_kind(i)->text, (unsigned long long)t.entries[i]);
    bool ok =
        seed_range_report("a_server_killed_at_any_entry_goes_on_and_all_rules_hold", !range.failed);
    ok &= range.count < SEEDS_FOR_COVERAGE || report_preemptions();
    if (coverage)
        ok &= seed_range_report("histories_contain_every_type_of_entry", has_every_type(&t));
    return !ok;
}
