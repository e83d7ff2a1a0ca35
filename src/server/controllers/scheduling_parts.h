// SPDX-License-Identifier: Apache-2.0
/* One leadership and the runs of evaluations in it. */
#pragma once
#include "base/pace.h"
#include "model/move.h"
#include "sched/place/placer.h"
#include "sched/reconcile/reconcile.h"
#include "server/controllers/blocked.h"
#include "server/controllers/broker.h"
#include "server/controllers/gate.h"
#include "server/controllers/scheduling.h"

enum {
    RUNS_MAX = 4,          /* evaluations worked on at the same time, apart from overdue ones */
    PLAN_ATTEMPTS_MAX = 5, /* tries of an evaluation whose placements are refused */
};
#define FOLLOW_UP_WAIT (60 * NSEC_SEC) /* before a new evaluation tries again */

/* What one leadership holds; dropped as a whole when it ends. */
struct lead {
    struct scheduling *owner;
    struct ledger *ledger; /* the placer thread's */
    struct placer *placer; /* likewise */
    struct snap *snap;     /* It is the last state that feed.c has sent to the ledger. */
    struct broker *broker;
    struct blocked *blocked;
    struct capacity_indexes latest;
};

struct scheduling {
    struct server_env *env;
    struct state *st;
    struct lead *lead;    /* NULL: not leading */
    uint64_t lead_serial; /* It counts leaderships, because the address of one may come again. */
    struct store_listener listener;
    bool paused; /* by the scheduler configuration */
    struct env_timer *pump_timer, *wake_timer, *rescan_timer;
    nsec_t wake_at;
    struct pace pace;
    size_t n_runs, in_flight; /* in flight: every message out to a thread or the log */
    struct gate workers, placer, dry_runs;
    struct scheduling_stats stats;
    void (*freed_cb)(void *);
    void *freed_ctx;
};

/* One try of one evaluation, or a dry run. */
struct eval_run {
    struct scheduling *s;
    struct lead *lead; /* only while current */
    uint64_t lead_serial;
    struct uuid eval_id;
    int attempt;
    struct arena *arena;
    struct snap *snap;
    struct snap *placer_snap; /* This is the ledger's state during a turn on the placer, or NULL. */
    const struct evaluation *eval;
    struct job *job;
    uint64_t seed[2];
    nsec_t now;
    nsec_t started, plan_started; /* These monotonic times are only for metrics. */
    /* Its stops, updates and unknown allocations are removed once they are in a plan entry. */
    struct reconcile_result *todo;
    struct uuid begun_id; /* The deployment that this run has created, or zero. */
    struct place_result *placed;
    struct place_input in;
    bool last; /* the plan entry on its way ends the evaluation */
    int code;
    struct err err;
    struct gate_ticket ticket; /* For the workers or the placer. */
    void (*work)(void *ctx), (*done)(void *ctx);
    scheduling_plan_cb plan_cb; /* dry runs */
    struct budget_cancel cancel;
    void *plan_ctx;
};

static inline bool run_is_current(const struct eval_run *r)
{
    return r->s->lead && r->s->lead_serial == r->lead_serial;
}
/* Real and dry runs share these three. */
void run_reconcile(void *ctx);
/* Both wait for the turn of the run's namespace, and call `done` on the loop. They skip the work
 * and set -ECANCELED if the leadership has ended or nobody waits for the result by then. */
void run_on_worker(struct eval_run *r, void (*work)(void *ctx), void (*done)(void *ctx));
void run_on_placer(struct eval_run *r, void (*done)(void *ctx));
void scheduling_landed(struct scheduling *s); /* one message less in flight */

/* feed.c. Without changes, the first function sends the whole state to a new ledger. The second
 * releases what is left of the claims of a plan that the log has refused, in whole or in part. */
void feed_changes(struct scheduling *s, const struct store_changes *c);
void feed_release(const struct eval_run *r);
/* run.c */
void run_start(struct scheduling *s, const struct uuid *eval_id, int attempt);
/* scheduling.c */
void scheduling_pump_soon(struct scheduling *s);
/* plan_command.c: fills a CMD_PLAN with the next plan entry of a run. -ENOMEM, -EAGAIN. */
int run_command(struct eval_run *r, struct command *c);
/* Adds a copy of the evaluation with another status to the command. Returns that copy, or NULL if
 * memory is short. */
struct evaluation *add_eval_with_status(struct arena *a, struct command *c,
                                        const struct evaluation *old, int32_t status,
                                        const char *description);
/* That entry has no room for placements. */
bool run_stops_first(const struct eval_run *r);

/* delayed_evals.c: makes those obsolete evaluations of the job due that were created before the log
 * index `before`. */
void delayed_evals_end_obsolete(struct broker *b, const struct snap *snap,
                                const struct job_stats *job, uint64_t before);
