// SPDX-License-Identifier: Apache-2.0
/* Drains and rebalances a crowded cluster whose services have volumes, ports and constraints.
 *
 * With an even seed, nothing happens that may take a service down: transfers fail, drains are
 * canceled, leaders change and new jobs compete for room. Every instance must then run at the end.
 * An odd seed adds deadlines, dead and purged hosts, failing tasks, changes of jobs, deletions of
 * volumes, quotas and preemption. A seed that leaves 2 or 3 when divided by 4 also restores
 * snapshots, which may take a service down in any case. Each history ends with drains of the quiet
 * cluster, which must do what their dry runs have said.
 *
 * With --returns, the histories are those of moves_returns.c instead.
 *
 *   server_moves [--seed FIRST] [--seeds N] [--failures N] [--returns] [--trace] [--dump]
 *                [--write PATH] */
#include <stdio.h>

#include "base/log.h"
#include "model/migration.h"
#include "rpc/messages_node.h"
#include "rpc/messages_operator.h"
#include "tests/sim/seed_range.h"
#include "tests/sim/server/moves.h"
#include "tests/sim/server/moves_hosts.h"

#define START (INT64_C(1700000000) * NSEC_SEC)

enum { ROUNDS = 25, DRY_RUNS = 2 };

struct totals {
    size_t transfers, predictions, restores;
};

static bool dumping, tests_returns;
static const char *golden;

void moves_set_drain(struct world *w, const struct host *h, const struct drain_strategy *d)
{
    struct rpc_call *call = world_call("Node.UpdateDrain");
    struct node_drain_args *args = call->args;
    args->node_id = h->id;
    args->mark_eligible = true;
    args->strategy = d ? model_copy(&drain_strategy_schema, call->arena, d) : NULL;
    world_send(w, call);
}

/* --- events --- */

static struct host *any_host(struct world *w)
{
    return &w->hosts[world_decide(w, "host", MOVING_HOSTS)];
}

static void drain_patiently(struct world *w)
{
    moves_set_drain(w, any_host(w), &(struct drain_strategy){0});
}

void moves_drain_impatiently(struct world *w, const struct host *h)
{
    static const nsec_t seconds[] = {-1, 0, 1, 3, 10, 30, 90};
    struct drain_strategy d = {
        .deadline = seconds[world_decide(w, "deadline", ARRAY_LEN(seconds))] * NSEC_SEC};
    d.allows_downtime = !world_decide(w, "downtime", d.deadline ? 4 : 1);
    d.ignore_system_jobs = !world_decide(w, "system jobs", 4);
    moves_set_drain(w, h, &d);
}

static void drain_with_deadline(struct world *w)
{
    moves_drain_impatiently(w, any_host(w));
}

static void drain_and_interfere(struct world *w)
{
    moves_drain_namesakes(w);
    moves_interfere(w);
}

static void save_snapshot(struct world *w)
{
    if (world_decide(w, "new drain", 2))
        moves_drain_namesakes(w);
    moves_await_steps(w);
    moves_save_snapshot(w);
}

static void restore_snapshot(struct world *w)
{
    moves_await_steps(w);
    moves_restore_snapshot(w);
}

static void change_job(struct world *w)
{
    moves_change_job(w, NULL);
}

static void cancel_drain(struct world *w)
{
    moves_set_drain(w, any_host(w), NULL);
}

static void toggle_receiver(struct world *w)
{
    w->broken_receivers ^= 1u << any_host(w)->number;
}

static void toggle_disk_receiver(struct world *w)
{
    host_facts.broken_disks ^= 1u << any_host(w)->number;
}

static void toggle_starts(struct world *w)
{
    host_facts.broken_starts ^= 1u << any_host(w)->number;
}

static void restart_agent(struct world *w)
{
    host_restart_agent(any_host(w));
}

void moves_kill_host(struct host *h)
{
    world_trace_event(h->w, "host %u dies", h->number);
    host_kill(h);
}

static void kill_host(struct world *w)
{
    moves_kill_host(any_host(w));
}

static void boot_host(struct world *w)
{
    host_boot(any_host(w));
}

static void configure_preemption(struct world *w)
{
    people_pause_scheduling(w, false);
}

void moves_change_leader(struct world *w)
{
    const nsec_t gap = (nsec_t)world_decide(w, "time without a leader", 2000) * NSEC_MSEC;
    world_trace_event(w, "the leader steps down");
    world_depose(w);
    world_run(w, gap);
    world_lead(w);
}

/* Some pauses outlast the time for which a transfer is retried. */
static void pause_a_while(struct world *w)
{
    const uint64_t kind = world_decide(w, "kind of pause", 30);
    const uint64_t longest = !kind ? 700000 : kind < 10 ? 15000 : 1500;
    world_run(w, (nsec_t)world_decide(w, "pause", longest) * NSEC_MSEC);
}

/* The lowest bits of a seed select these kinds of events. */
enum { HARSH = 1, RESTORES = 2 };

static const struct {
    const char *name;
    uint64_t one_in;
    void (*happen)(struct world *w);
    unsigned kind;
} events[] = {
    {"drains", 8, drain_patiently},
    {"drains of volumes", 4, drain_and_interfere},
    {"interferences", 3, moves_interfere},
    {"cancellations", 1, cancel_drain},
    {"broken transfers", 8, toggle_receiver},
    {"broken disk transfers", 5, toggle_disk_receiver},
    {"broken starts", 6, toggle_starts},
    {"agent restarts", 4, restart_agent},
    {"rivals", 10, moves_submit_rival},
    {"rebalancing", 5, people_rebalance},
    {"leader changes", 8, moves_change_leader},
    {"deadlines", 8, drain_with_deadline, HARSH},
    {"deaths", 12, kill_host, HARSH},
    {"boots", 2, boot_host, HARSH},
    {"updates", 5, change_job, HARSH},
    {"volumes", 10, moves_change_volumes, HARSH},
    {"disturbances", 8, people_disturb, HARSH},
    {"quotas", 8, people_change_quota, HARSH},
    {"preemption", 10, configure_preemption, HARSH},
    {"restores", 8, restore_snapshot, RESTORES},
    {"snapshots", 5, save_snapshot, RESTORES},
    {"pauses", 1, pause_a_while},
};

/* --- a history --- */

static void live(struct world *w, uint64_t scenario, unsigned kinds)
{
    for (size_t i = 0; i < ROUNDS; i++)
        for (size_t k = 0; k < ARRAY_LEN(events) && !w->failure[0]; k++) {
            w->v.choices = random_stream_named(scenario, events[k].name, i);
            if (!world_decide(w, events[k].name, events[k].one_in) && !(events[k].kind & ~kinds))
                events[k].happen(w);
        }
}

/* A task that has failed gives up its room, and a rival may take it. Its replacement may still wait
 * for its disk. */
static void count_failed(struct world *w, struct imap *counts)
{
    cleanup_snap struct snap *snap = state_pin(w->v.state);
    struct state_iter it;
    state_iter_all(&it, snap, TABLE_ALLOCS);
    for (const struct allocation *x; (x = state_next(&it));) {
        const struct allocation *next = state_get_alloc(snap, &x->next_allocation);
        const bool awaits_disk = next && next->client_status == ALLOC_PENDING &&
                                 w->broken_receivers && !alloc_terminal(next) &&
                                 alloc_wants_data(x);
        if (x->client_status == ALLOC_FAILED &&
            (awaits_disk || (!alloc_is_replaced(x) && !moves_awaits_return(w, snap, x))))
            imap_add(w->arena, counts, arena_strdup(w->arena, x->job_id), 1);
    }
}

static void check_still_serving(struct world *w, const struct imap *before)
{
    struct imap after = {0};
    moves_count_serving(w, &after);
    count_failed(w, &after);
    int64_t n;
    for (size_t i = 0; i < before->n; i++)
        if (!imap_get(&after, before->items[i].key, &n) || n < before->items[i].value)
            world_fail(w, "moves: %s has lost an instance", before->items[i].key);
}

/* The dry run does not follow the victims of a preemption. */
static void disable_preemption(struct world *w)
{
    struct rpc_call *call = world_call("Operator.SchedulerSetConfiguration");
    struct scheduler_config *c = model_new(&scheduler_config_schema, call->arena);
    c->preemption = model_new(&preemption_config_schema, call->arena);
    ((struct scheduler_config_args *)call->args)->config = c;
    world_send(w, call);
}

static void end_all_drains(struct world *w)
{
    for (size_t i = 0; i < w->n_hosts; i++)
        moves_set_drain(w, &w->hosts[i], NULL);
    moves_settle(w);
}

/* The moves must end even if a host that the servers have forgotten never returns. */
static void boot_all_hosts(struct world *w)
{
    cleanup_snap struct snap *snap = state_pin(w->v.state);
    for (size_t i = 0; i < w->n_hosts; i++)
        if (state_get_node(snap, &w->hosts[i].id))
            host_boot(&w->hosts[i]);
    if (hosts_alive(w) != (1u << HOSTS) - 1)
        moves_settle(w);
    for (size_t i = 0; i < w->n_hosts; i++)
        host_boot(&w->hosts[i]);
    moves_settle(w);
}

/* The adoption of a volume can bring a conflict with its other copy to light. */
static void check_data_and_services(struct world *w)
{
    for (int i = 0; i < 3 && !w->failure[0] && data_resolve_conflicts(w); i++)
        moves_settle(w);
    data_check_at_rest(w);
    moves_check_services(w);
}

static void run_history(struct world *w, uint64_t scenario, struct totals *t)
{
    struct imap serving = {0};
    /* The log that --write saves cannot contain a restore. */
    const unsigned kinds = scenario & (golden ? HARSH : HARSH | RESTORES);
    const bool is_harsh = kinds & HARSH;
    w->v.choices = random_stream_named(scenario, "jobs", 0);
    w->quiet = true;
    hosts_start(w, (1u << HOSTS) - 1);
    world_lead(w);
    world_run(w, 3 * NSEC_SEC);
    moves_submit_jobs(w);
    world_run(w, 15 * NSEC_SEC);
    moves_count_serving(w, &serving);
    moves_save_snapshot(w);

    w->quiet = !is_harsh;
    w->v.refuse = scenario % 3 ? 0 : 15;
    live(w, scenario, kinds);
    if (golden) /* Moves are still under way now. */
        world_write_golden(w, golden);

    w->v.choices = random_stream_named(scenario, "rest", 0);
    w->quiet = true;
    w->v.refuse = 0;
    boot_all_hosts(w);
    if (!kinds)
        check_still_serving(w, &serving);

    w->broken_receivers = host_facts.broken_disks = host_facts.broken_starts = 0;
    disable_preemption(w);
    for (size_t i = 0; i < DRY_RUNS && !w->failure[0]; i++) {
        end_all_drains(w);
        check_data_and_services(w);
        if (!is_harsh)
            moves_check_volumes_together(w, &serving);
        t->predictions += moves_check_dry_run(w, any_host(w), !is_harsh);
    }
    t->restores += w->counts[CMD_RESTORE];
}

static void run_host(struct host *h, const struct snap *snap)
{
    tasks_run(h, snap);
    moves_check_progress(h, snap);
    moves_check_failed_starts(h, snap);
}

static bool run_seed(struct seed seed, void *ctx)
{
    static struct world w;
    static const struct host_memory memory = {volumes_report, volumes_handle_call, run_host,
                                              tasks_update, data_check_entry};
    static const struct host_memory with_verdicts = {volumes_report,   volumes_handle_call,
                                                     tasks_run,        returns_update_task,
                                                     data_check_entry, returns_judge_task};
    if (tests_returns)
        returns_configure(seed.scenario);
    world_init(&w, seed.timing, START, NULL, 0);
    w.memory = tests_returns ? &with_verdicts : &memory;
    w.sampling_shift = 2;
    host_facts = (struct host_facts){0};
    moves_forget_snapshots();
    w.v.hashes = golden;
    if (tests_returns)
        returns_run_history(&w, seed.scenario);
    else
        run_history(&w, seed.scenario, ctx);
    ((struct totals *)ctx)->transfers += w.transfers;
    const bool has_failed = w.failure[0];
    if (has_failed && dumping)
        world_dump(&w);
    if (has_failed)
        printf("seed %llu: %s\n", (unsigned long long)seed.scenario, w.failure);
    for (size_t i = 0; i < w.v.log.n; i++)
        world_digest_entry(w.v.log.items[i].at, w.v.log.items[i].p, w.v.log.items[i].n);
    world_free(&w);
    return !has_failed;
}

int main(int argc, char **argv)
{
    const struct seed_flag flags[] = {{"--dump", &dumping},
                                      {"--returns", &tests_returns},
                                      {"--trace", &world_tracing},
                                      {"--write", .value = &golden},
                                      {0}};
    struct seed_range range = seed_range_parse(argc, argv, flags);
    struct totals t = {0};
    world_rebalances = world_preempts = true;
    log_set_level(LOGL_ERROR + 1);
    seed_range_run(&range, run_seed, &t);
    seed_range_summary(&range, venv_count_steps(), "%zu transfers, %zu predictions, %zu restores",
                       t.transfers, t.predictions, t.restores);
    bool ok = seed_range_report("moves_reserve_first_end_and_follow_the_dry_run", !range.failed);
    if (range.count >= SEEDS_FOR_COVERAGE)
        ok &= seed_range_report("the_seeds_move_volumes",
                                t.transfers &&
                                    (tests_returns || (t.predictions && (t.restores || golden))));
    return !ok;
}
