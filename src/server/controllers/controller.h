// SPDX-License-Identifier: Apache-2.0
/* Runs a controller: a task of the leader that depends only on the state and the clock. When a
 * relevant object changes or a requested time arrives, the controller's `reconcile` function reads
 * a snapshot on a worker thread and returns commands, which are then proposed to Raft. The next
 * pass begins only when their outcome is known, so nothing is proposed twice.
 *
 * server/leader.c creates, starts and stops the controllers, on the event loop. */
#pragma once
#include "model/alloc.h"
#include "model/lists.h"
#include "server/controllers/env.h"

struct controller;

/* The output of one reconciliation pass. */
struct controller_result {
    struct objs commands; /* The commands to propose. Their `now` is set later. */
    nsec_t next;          /* The wall-clock time of the next pass, or 0 to wait for a change. */
    bool busy;            /* Work is in progress. The value is passed to `is_relevant`. */
    size_t visited;       /* After a pass that has read many objects, changes wait for longer. */
    bool has_freed_room;  /* It has released claims that may have blocked evaluations. */
};

/* The callbacks that implement a controller. */
struct controller_ops {
    /* Returns whether the change requires another pass. Runs on the event loop. */
    bool (*is_relevant)(const struct store_change *c, bool busy);
    /* Computes the commands of one pass. It may run on any thread, so it must read only its
     * arguments. `seed` is for generating IDs, and `ctx` comes from controller_new(). Returns 0 or
     * -ENOMEM. */
    int (*reconcile)(void *ctx, struct arena *a, const struct snap *snap, nsec_t now,
                     uint64_t seed[2], struct controller_result *ret);
    /* Called on the event loop for every change while this server leads. It may be NULL. */
    void (*observe)(const struct store_change *c);
    bool may_block; /* `reconcile` may wait for a program, so it runs outside the thread pool. */
    /* The context is a struct scheduling. `reconcile` runs on the placer's thread, and gets the
     * placer instead. */
    bool uses_placer;
};

/* Asks for a pass at this wall-clock time, unless an earlier one is wanted. */
static inline void controller_wake_at(struct controller_result *out, nsec_t at)
{
    if (!out->next || at < out->next)
        out->next = at;
}

/* Returns whether the time has come, and otherwise asks for a pass then. INT64_MAX never comes. */
static inline bool controller_has_come(struct controller_result *out, nsec_t now, nsec_t at)
{
    if (at > now && at < INT64_MAX)
        controller_wake_at(out, at);
    return at <= now;
}

/* Creates a pending evaluation of the job, for a controller's command. It borrows from the job.
 * Returns NULL if out of memory. */
struct evaluation *controller_new_eval(struct arena *a, uint64_t seed[2], const struct job *j,
                                       const char *trigger);

/* Creates a stopped controller. Returns NULL if out of memory. */
struct controller *controller_new(struct server_env *env, struct state *st,
                                  const struct controller_ops *ops, void *ctx);
/* Proposes a command on the controller's behalf. Returns the same as server_env.propose. */
typedef int controller_proposer(void *ctx, const struct command *c, env_proposed_cb cb,
                                void *cb_ctx);
/* Sends the commands of this type to `proposer`, which gets `ctx`. */
void controller_delegate(struct controller *ctl, enum command_type type,
                         controller_proposer *proposer, void *ctx);
void controller_start(struct controller *ctl);
void controller_stop(struct controller *ctl);
/* Frees a stopped controller. Calls `freed_cb` once no pass or proposal is in flight. */
void controller_free(struct controller *ctl, void (*freed_cb)(void *ctx), void *ctx);

/* These controllers need no context. See csi_controller.c and restart_slots.c. */
extern const struct controller_ops csi_claim_controller, restart_slot_controller;
