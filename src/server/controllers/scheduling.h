// SPDX-License-Identifier: Apache-2.0
/* The leader's scheduling: evaluations from the broker through reconcile (workers) and place (the
 * placer's thread) into plan entries, until each is complete, blocked or failed. Feeds itself from
 * the state's change sets; everything it holds is rebuilt from the state on every leadership. */
#pragma once
#include "base/budget.h"
#include "server/controllers/broker.h"
#include "server/controllers/env.h"

struct scheduling;

struct scheduling *scheduling_new(struct server_env *env, struct state *st);
/* Leadership is won (all of the log applied): build ledger and queues from the state. */
void scheduling_start(struct scheduling *s);
/* Leadership lost or shutting down. What is in flight ends without effect. */
void scheduling_stop(struct scheduling *s);
/* After stop, once nothing is in flight: then calls freed_cb. */
void scheduling_free(struct scheduling *s, void (*freed_cb)(void *), void *ctx);

/* These two are for the leader. Work that is queued for its thread now may use the placer. */
struct placer *scheduling_placer(struct scheduling *s);
/* Claims were given back: somebody else may have been blocked by them. */
void scheduling_room_again(struct scheduling *s);

/* `job plan`: what would happen if this (canonical) job were registered; nothing is changed. */
struct plan_answer {
    struct plan_annotations *annotations;
    struct omap failed;      /* alloc_metric by group */
    struct objs created;     /* evaluation: what would be left for later */
    struct objs placed;      /* These are the allocations that would be created. */
    struct job_diff *diff;   /* against the stored job; NULL unless it was asked for */
    const struct snap *snap; /* It is the current state, and valid during the callback. */
    int code;
    struct err err;
};
typedef void (*scheduling_plan_cb)(void *ctx, const struct plan_answer *answer);
void scheduling_dry_run(struct scheduling *s, struct arena *a, struct job *job, bool with_diff,
                        struct budget_cancel cancel, scheduling_plan_cb cb, void *ctx);

/* `node drain -dry-run`: runs `work` on a worker thread, taking turns with the dry runs of jobs.
 * `work` returns 0 or a negative errno. The callback's answer has only `code` and `err`. */
void scheduling_dry_run_work(struct scheduling *s, struct arena *a, int (*work)(void *ctx),
                             struct budget_cancel cancel, scheduling_plan_cb cb, void *ctx);

struct scheduling_stats {
    uint64_t evals_done, placements, dropped, no_room;
    size_t blocked;
    struct broker_stats broker;
    size_t plans_queued; /* So many plans wait to be committed and applied. */
};
void scheduling_stats(struct scheduling *s, struct scheduling_stats *ret);
