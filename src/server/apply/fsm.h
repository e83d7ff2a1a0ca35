// SPDX-License-Identifier: Apache-2.0
/* The Raft state machine, which applies committed commands to the state store on the event loop. It
 * is deterministic: it reads only the command and the state. A command that is no longer valid
 * changes nothing, and its result has the reason. The other functions are pure checks that RPC
 * handlers share with the state machine. */
#pragma once
#include "base/err.h"
#include "server/apply/command.h"
#include "state/write.h"

struct fsm_result {
    uint64_t index;
    int code;      /* 0, or the HTTP status of a rejection. */
    bool outdated; /* Rejected because the job or key that the entry was built from has changed. */
    struct err err;
    enum {
        VARIABLE_DONE,
        VARIABLE_DIFFERS,   /* Nothing changed, because the check-and-set index differs. */
        VARIABLE_IS_LOCKED, /* Nothing changed, because another caller holds the lock. */
    } variable;
    uint64_t create_index; /* The create index of the stored variable. */
    int64_t create_time, modify_time;
    uint64_t job_modify_index; /* The index of the registered job. */
    uint64_t dropped; /* The number of rejected placements. The plan's evaluation is retried. */
    bool reverted;    /* A failed deployment reverted its job to reverted_version. */
    uint64_t reverted_version;
    uint64_t no_capacity; /* Placements dropped for lack of capacity, which is a scheduler bug. */
};

/* Applies the command at the log index. The caller keeps the command and must free() *ret. */
void fsm_apply(struct state *st, uint64_t index, const struct command *c, struct fsm_result **ret);

/* Returns whether two states of a node differ in something that decides about placements and that
 * the computed class leaves out, such as the name, the resources or `unique.` metadata. */
bool fsm_node_differs_within_class(const struct node *a, const struct node *b);

/* Returns whether the registration is new or differs from the stored one. */
bool fsm_service_changed(const struct snap *snap, const struct service_registration *r);

/* Checks that the job's namespace and node pool exist, and that the namespace allows its node pool,
 * drivers and network modes. Returns 0, or -EINVAL with a message. */
int fsm_check_namespace(const struct snap *snap, const struct job *j, struct err *err);
/* Returns the node pool for jobs of the namespace that do not name one. */
const char *fsm_default_pool(const struct snap *snap, const char *ns);
/* Checks that the stored job's modify index, `found`, equals `wanted`. An index of 0 means no job,
 * and a `wanted` of UINT64_MAX matches any. Returns 0 or -ESTALE. */
int fsm_check_job_index(uint64_t wanted, uint64_t found, struct err *err);
/* Returns the child that was dispatched from job `id` with the idempotency token. Returns NULL if
 * there is none or the token is empty. */
const struct job *fsm_find_dispatched(struct arena *a, const struct snap *snap, const char *ns,
                                      const char *id, const char *token);
