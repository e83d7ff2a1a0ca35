// SPDX-License-Identifier: Apache-2.0
/* What an allocation does with its tasks: lifecycle order (prestart, main, poststart, poststop,
 * sidecars), leader, failed siblings; and the client status that follows from the tasks' states.
 * Pure: asked again after every change, it says which tasks may begin and which must end. */
#pragma once
#include "client/task/task_event.h"
#include "model/job.h"

enum alloc_task_role {
    ROLE_MAIN,
    ROLE_PRESTART,         /* main tasks wait until it ended well */
    ROLE_PRESTART_SIDECAR, /* main tasks wait until it started */
    ROLE_POSTSTART,        /* after all main tasks started */
    ROLE_POSTSTART_SIDECAR,
    ROLE_POSTSTOP, /* after all others ended; a stop of the allocation spares it */
};

struct alloc_fsm_task {
    const char *name;
    enum alloc_task_role role;
    bool leader;
    bool waits;         /* has not begun */
    bool killed;        /* was told to end already */
    bool ends_to_rerun; /* as all tasks do; they begin again when the last has ended */
    bool awaits_ready;  /* See task_awaits_readiness(). */
    const struct task_state *state;
    /* answers */
    bool begin, kill;
};

enum alloc_fsm_goal {
    GOAL_RUN,
    GOAL_STOP, /* The leader ends first, then the others, then sidecars. Poststop tasks follow. */
    GOAL_TIME_OUT, /* The tasks end in the same order, and poststop tasks end too. */
};

struct alloc_fsm_answer {
    bool done;          /* every task is dead */
    bool has_kill_note; /* comes before each kill's own "Killing" event */
    struct task_note kill_note;
    int32_t client_status; /* enum alloc_client */
    const char *description;
};

enum alloc_task_role alloc_task_role(const struct task *t);
static inline bool alloc_task_is_sidecar(enum alloc_task_role r)
{
    return r == ROLE_PRESTART_SIDECAR || r == ROLE_POSTSTART_SIDECAR;
}
/* Fills begin and kill of each task. */
void alloc_fsm_decide(struct alloc_fsm_task *tasks, size_t n, enum alloc_fsm_goal goal,
                      struct alloc_fsm_answer *ret);
/* Status from states alone; "pending" without tasks. */
int32_t alloc_fsm_status(const struct alloc_fsm_task *tasks, size_t n, const char **ret_text);
