// SPDX-License-Identifier: Apache-2.0
/* The state machine: a committed command into the state. Deterministic: reads the command and the
 * state, nothing else. A command that no longer fits the state is a no-op with a reason. */
#pragma once
#include "base/err.h"
#include "server/apply/command.h"
#include "state/write.h"

struct fsm_result {
    uint64_t index;
    int code;      /* 0 or an HTTP status */
    bool outdated; /* refused because the job is another than the one the entry was made from */
    struct err err;
    enum {
        VARIABLE_DONE,
        VARIABLE_DIFFERS,   /* nothing was done: it is not as the caller expects it, */
        VARIABLE_IS_LOCKED, /* or somebody else holds its lock */
    } variable;
    uint64_t create_index; /* of the variable that was stored */
    int64_t create_time, modify_time;
    uint64_t job_modify_index; /* of the job that was registered */
    uint64_t dropped; /* placements of a plan that were refused; its evaluation is tried again */
    bool reverted;    /* the job of a deployment that failed, to what became this version: */
    uint64_t reverted_version;
    uint64_t no_room; /* of those, refused for lack of room: a bug of the scheduler */
};

/* *ret is the caller's to free(). Frees nothing of the command. */
void fsm_apply(struct state *st, uint64_t index, const struct command *c, struct fsm_result **ret);

/* Returns whether two states of a node differ in something that decides about placements and that
 * the computed class leaves out, such as the name, the resources or `unique.` metadata. */
bool fsm_node_differs_within_class(const struct node *a, const struct node *b);

/* It says something else than what is stored of it. */
bool fsm_service_is_news(const struct snap *snap, const struct service_registration *r);

/* Are the job's namespace and node pool there, and does the namespace allow its node pool, drivers
 * and network modes? -EINVAL with text. */
int fsm_check_home(const struct snap *snap, const struct job *j, struct err *err);
/* Where jobs of the namespace run that name no node pool. */
const char *fsm_preset_pool(const struct snap *snap, const char *ns);
/* Is the job that is there (0: none) of that modify index? UINT64_MAX: any is. -ESTALE. */
int fsm_check_job_index(uint64_t wanted, uint64_t found, struct err *err);
/* The job that was dispatched from that one with the token; NULL: none, or there is no token. */
const struct job *fsm_dispatched_with(struct arena *a, const struct snap *snap, const char *ns,
                                      const char *id, const char *token);
