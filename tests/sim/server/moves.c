// SPDX-License-Identifier: Apache-2.0
/* Drains and rebalances a crowded cluster whose services have volumes, ports and constraints.
 *
 * With an even seed, nothing happens that may take a service down: transfers fail, drains are
 * canceled, leaders change and new jobs compete for room. Every instance must then run at the end.
 * An odd seed adds deadlines, dead hosts, failing tasks, updates, quotas and preemption. Each
 * history ends with drains of the quiet cluster, which must do what their dry runs have said.
 *
 *   server_moves [--seed FIRST] [--seeds N] [--failures N] [--trace] [--dump] [--write PATH] */
#include <stdio.h>

#include "base/log.h"
#include "rpc/messages_node.h"
#include "rpc/messages_operator.h"
#include "tests/sim/seed_range.h"
#include "tests/sim/server/moves.h"

#define START (INT64_C(1700000000) * NSEC_SEC)

enum { ROUNDS = 25, DRY_RUNS = 2 };

struct totals {
    size_t transfers, predictions;
};

static bool dumping;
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

static void drain_with_deadline(struct world *w)
{
    struct drain_strategy d = {.deadline =
                                   ((nsec_t)world_decide(w, "deadline", 60) - 5) * NSEC_SEC};
    d.allows_downtime = !world_decide(w, "downtime", 4);
    d.ignore_system_jobs = !world_decide(w, "system jobs", 4);
    moves_set_drain(w, any_host(w), &d);
}

static void cancel_drain(struct world *w)
{
    moves_set_drain(w, any_host(w), NULL);
}

static void toggle_receiver(struct world *w)
{
    w->broken_receivers ^= 1u << any_host(w)->number;
}

static void restart_agent(struct world *w)
{
    host_restart_agent(any_host(w));
}

static void kill_host(struct world *w)
{
    host_kill(any_host(w));
}

static void boot_host(struct world *w)
{
    host_boot(any_host(w));
}

static void configure_preemption(struct world *w)
{
    people_pause_scheduling(w, false);
}

static void change_leader(struct world *w)
{
    const nsec_t gap = (nsec_t)world_decide(w, "time without a leader", 2000) * NSEC_MSEC;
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

static const struct {
    const char *name;
    uint64_t one_in;
    void (*happen)(struct world *w);
    bool is_harsh;
} events[] = {
    {"drains", 3, drain_patiently},
    {"cancellations", 2, cancel_drain},
    {"broken transfers", 6, toggle_receiver},
    {"agent restarts", 4, restart_agent},
    {"rivals", 10, moves_submit_rival},
    {"rebalancing", 5, people_rebalance},
    {"leader changes", 8, change_leader},
    {"deadlines", 8, drain_with_deadline, true},
    {"deaths", 12, kill_host, true},
    {"boots", 2, boot_host, true},
    {"updates", 4, moves_change_job, true},
    {"disturbances", 8, people_disturb, true},
    {"quotas", 8, people_change_quota, true},
    {"preemption", 10, configure_preemption, true},
    {"pauses", 1, pause_a_while},
};

/* --- a history --- */

static void live(struct world *w, uint64_t scenario)
{
    for (size_t i = 0; i < ROUNDS && !w->failure[0]; i++)
        for (size_t k = 0; k < ARRAY_LEN(events); k++) {
            w->v.choices = random_stream_named(scenario, events[k].name, i);
            if (!world_decide(w, events[k].name, events[k].one_in) &&
                (!events[k].is_harsh || !w->quiet))
                events[k].happen(w);
        }
}

static void check_still_serving(struct world *w, const struct imap *before)
{
    struct imap after = {0};
    moves_count_serving(w, &after);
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

static void run_history(struct world *w, uint64_t scenario, struct totals *t)
{
    struct imap serving = {0};
    const bool is_harsh = scenario % 2;
    w->v.choices = random_stream_named(scenario, "jobs", 0);
    w->quiet = true;
    hosts_start(w, (1u << HOSTS) - 1);
    world_lead(w);
    world_run(w, 3 * NSEC_SEC);
    moves_submit_jobs(w);
    world_run(w, 15 * NSEC_SEC);
    moves_count_serving(w, &serving);

    w->quiet = !is_harsh;
    w->v.refuse = scenario % 3 ? 0 : 15;
    live(w, scenario);
    if (golden) /* Moves are still under way now. */
        world_write_golden(w, golden);

    w->v.choices = random_stream_named(scenario, "rest", 0);
    w->quiet = true;
    w->v.refuse = 0;
    for (size_t i = 0; i < w->n_hosts; i++)
        host_boot(&w->hosts[i]);
    moves_settle(w);
    if (!is_harsh)
        check_still_serving(w, &serving);

    w->broken_receivers = 0;
    disable_preemption(w);
    for (size_t i = 0; i < DRY_RUNS && !w->failure[0]; i++) {
        end_all_drains(w);
        t->predictions += moves_check_dry_run(w, any_host(w), !is_harsh);
    }
    t->transfers += w->transfers;
}

static bool run_seed(struct seed seed, void *ctx)
{
    static struct world w;
    world_init(&w, seed.timing, START, NULL, 0);
    w.v.hashes = golden;
    run_history(&w, seed.scenario, ctx);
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
    const struct seed_flag flags[] = {
        {"--dump", &dumping}, {"--trace", &world_tracing}, {"--write", .value = &golden}, {0}};
    struct seed_range range = seed_range_parse(argc, argv, flags);
    struct totals t = {0};
    world_rebalances = world_preempts = true;
    log_set_level(LOGL_ERROR + 1);
    seed_range_run(&range, run_seed, &t);
    seed_range_summary(&range, venv_count_steps(), "%zu transfers, %zu predictions", t.transfers,
                       t.predictions);
    bool ok = seed_range_report("moves_reserve_first_end_and_follow_the_dry_run", !range.failed);
    if (range.count >= SEEDS_FOR_COVERAGE)
        ok &= seed_range_report("the_seeds_move_volumes", t.transfers && t.predictions);
    return !ok;
}
