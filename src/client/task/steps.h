// SPDX-License-Identifier: Apache-2.0
/* What is done around the life of a task or an allocation: directories, artifacts, images, logs. A
 * step is a file and a row of a table (client/node/steps.c). The order follows from the table:
 * steps begin one after the other and are undone the other way round, and one that fails keeps no
 * other from being undone. Pure but for what the rows do. */
#pragma once
#include "base/err.h"
#include "client/task/task_event.h"

enum { STEP_WAITS = 1 };

struct step_failure {
    enum task_note_type note; /* the event that tells of it */
    bool final;               /* trying again cannot help */
    int error;                /* what the step answered */
    struct err err;
};

/* `of` is the task_runner or alloc_runner. Whatever is missing need not be done. */
struct step {
    const char *name;
    bool each; /* before each attempt, and undone after it; else once, and undone at the very end */
    bool outlives_process; /* It also serves a completed task: task_keeps_credentials(). */
    /* 0, STEP_WAITS (then steps_went() once, later), or a negative errno and what of `f` is not as
     * it should be: it says NOTE_SETUP_FAILURE, not final, and without a text the errno's. */
    int (*begin)(void *of, struct step_failure *f);
    /* For a begin that waits for a condition instead of calling steps_went(). steps_retry() calls
     * it, and it returns what begin would. */
    int (*retry)(void *of, struct step_failure *f);
    /* begin waits and is not wanted any more, or the agent ends. NULL: its end is awaited. */
    void (*cancel)(void *of);
    /* Without `cancel`, this tells begin that only its end is still awaited. */
    void (*hurry)(void *of);
    /* The deferred pass calls this while no hook begins or is undone. */
    void (*poll)(void *of);
    /* The task's process is about to be started, and will read everything as it is now. */
    void (*starting)(void *of);
    /* One of the task's tokens or secrets has been replaced. */
    void (*tokens_changed)(void *of);
    /* Returns whether it is replacing what was leased under an old token. The task is notified of
     * the new token only afterwards, so that one restart or signal covers both. */
    bool (*is_refreshing)(void *of);
    /* The task's process runs. A new agent finds it so, too. */
    void (*started)(void *of);
    /* 0, STEP_WAITS, or a negative errno, which is logged. Comes after a begin that failed or was
     * cancelled, too, and once for all begins of a step that is done once but failed at first.
     * -ECONNRESET: not undone yet, which the caller of steps_undo() asks for again. */
    int (*undo)(void *of, struct err *err);
    void (*leave)(void *of); /* the agent ends, the task may go on: free what is in memory */
};

struct steps;
struct steps_ops {
    void (*ready)(void *of); /* perhaps from inside steps_begin() */
    void (*failed)(void *of, const struct step *step, const struct step_failure *f);
    /* After steps_undo(). broken: a row could not be undone, and has been logged. May be NULL */
    void (*undone)(void *of, bool all, bool broken);
};

struct steps {
    const struct step *const *rows; /* up to NULL; 64 at most */
    const struct steps_ops *ops;
    void *of;
    struct step_state *states;
    uint64_t begun; /* bits by row: to be undone */
    uint64_t done;  /* of those that are done once: not to be begun again */
    size_t at;      /* the row whose turn it is */
    enum { STEPS_REST, STEPS_BEGIN, STEPS_UNDO } doing;
    bool waits;  /* for steps_went() */
    bool all;    /* to be undone, not only what each attempt does */
    bool broken; /* a row could not be undone */
    bool ends;   /* a begin that cannot be cancelled is waited for, then undoing begins */
    bool next;   /* steps_begin() has come while undoing: it follows */
    const struct step *only; /* The other rows do not begin, unless this is NULL. */
    bool told;               /* steps_undo() has: its caller hears of the end */
};

/* done: an earlier agent has done all that is done once. */
void steps_init(struct steps *s, const struct step *const *rows, const struct steps_ops *ops,
                void *of, bool done);
bool steps_are_done_once(const struct steps *s);
/* Lets the next steps_begin() repeat a row that is done once. Returns whether it was done. */
bool steps_repeat(struct steps *s, const struct step *row);
bool steps_wait_to_begin(const struct steps *s, const struct step *row);
void steps_begin(struct steps *s);
/* As steps_begin(), for one row alone. */
void steps_begin_row(struct steps *s, const struct step *row);
void steps_retry(struct steps *s);
/* The row that waits has ended. r: 0 or a negative errno, with f for a begin, which may be NULL. */
void steps_went(struct steps *s, int r, const struct step_failure *f);
/* A part of the current undo has failed, and the row continues with the rest. */
void steps_undo_failed(struct steps *s, const struct err *err);
void steps_poll(struct steps *s);
void steps_starting(struct steps *s);
void steps_started(struct steps *s);
/* A new agent has found a task without a process. It calls `started` of the hooks that outlive a
 * process.
 */
void steps_resume_completed(struct steps *s);
/* The other tasks have ended too. It calls `undo` of the same hooks, which do not wait. */
void steps_release_completed(struct steps *s);
void steps_tokens_changed(struct steps *s);
bool steps_are_refreshing(const struct steps *s);
/* An earlier agent may have begun all of them: each is to be undone. */
void steps_found(struct steps *s);
/* What is under way is cancelled; then what each attempt does is undone, or all. */
void steps_undo(struct steps *s, bool all);
/* The agent ends. */
void steps_leave(struct steps *s);

/* A hook keeps its private state here, under the address of a constant of its own, such as its row.
 * A hook that has nothing to do therefore takes no memory. steps_leave() frees all of it. */
/* Returns the state, or NULL. */
void *steps_state(const struct steps *s, const void *key);
/* Returns the state, which is zeroed if it is new, or NULL when memory is short. */
void *steps_make_state(struct steps *s, const void *key, size_t size);
void steps_drop_state(struct steps *s, const void *key);
