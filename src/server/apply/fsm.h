// SPDX-License-Identifier: Apache-2.0
/* The Raft state machine (FSM). Every server passes each committed command (command.h) to
 * fsm_apply() on the event loop, which changes the state store. This is deterministic: it reads
 * only the command and the state.
 *
 * The state can change between the proposal of a command and its commit, so the command is
 * validated again. If it is rejected, nothing changes and its result has the reason. The functions
 * after fsm_apply() are pure checks, which the leader also uses before it proposes a command. */
#pragma once
#include "base/err.h"
#include "server/apply/command.h"
#include "state/write.h"

/* The outcome of the command at log index `index`, for the code that proposed it. The members after
 * `err` apply only to some types of command. */
struct fsm_result {
    uint64_t index;
    int code; /* 0, or the HTTP status of a rejection. */
    /* The command was rejected because the job or root key that it was built from has changed.
     * Building it again may succeed. */
    bool outdated;
    struct err err;
    enum {
        VARIABLE_DONE,
        VARIABLE_DIFFERS,   /* Nothing changed, because the check-and-set index differs. */
        VARIABLE_IS_LOCKED, /* Nothing changed, because another caller holds the lock. */
    } variable;
    /* For CMD_VARIABLE, this and the two times describe the stored variable. */
    uint64_t create_index;
    int64_t create_time, modify_time;
    uint64_t job_modify_index; /* The job_modify_index of a job that the command has registered. */
    /* For CMD_PLAN, the number of rejected placements. If there are any, the evaluation is
     * retried. */
    uint64_t dropped;
    bool reverted; /* A failed deployment reverted its job to reverted_version. */
    uint64_t reverted_version;
    /* For CMD_PLAN, the placements that did not fit on their node. They indicate a scheduler
     * bug. */
    uint64_t no_capacity;
    uint64_t dropped_changes; /* These are resizes and stops. The plan is then made again. */
};

/* Applies the command as log entry `index`. The caller keeps the command and must free() *ret. */
void fsm_apply(struct state *st, uint64_t index, const struct command *c, struct fsm_result **ret);

/* Returns whether two versions of a node differ in their name, attributes, metadata, resources or
 * allocation limit. Such a change can affect placements even if the computed node class stays the
 * same, because the class omits the name, the resources and `unique.` keys. */
bool fsm_node_differs_within_class(const struct node *a, const struct node *b);

/* Returns whether the service registration is new or differs from the stored registration. */
bool fsm_service_changed(const struct snap *snap, const struct service_registration *r);

/* Checks that the job's namespace and node pool exist, and that the namespace allows its node pool,
 * drivers and network modes. Returns 0, or -EINVAL with a message. */
int fsm_check_namespace(const struct snap *snap, const struct job *j, struct err *err);
/* Returns the namespace's default node pool, for jobs that name no pool. */
const char *fsm_default_pool(const struct snap *snap, const char *ns);
/* Implements `job run -check-index`. Returns 0 if the stored job's modify index, `found`, equals
 * `wanted`, and otherwise -ESTALE. An index of 0 means no job, and a `wanted` of UINT64_MAX matches
 * any. */
int fsm_check_job_index(uint64_t wanted, uint64_t found, struct err *err);
