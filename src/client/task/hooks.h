// SPDX-License-Identifier: Apache-2.0
/* Runs the hooks that prepare a task or allocation before it starts and clean up after it stops:
 * directories, artifacts, images, logs and so on. To add a hook, define a `struct hook` and list it
 * in a table in client/node/hooks.c. Hooks begin one at a time in table order and are undone in
 * reverse order. A failed undo does not prevent the others.
 *
 * Each task_runner and alloc_runner embeds a `struct hooks` and drives it on the event loop. This
 * module does no I/O of its own. */
#pragma once
#include "base/err.h"
#include "client/task/task_event.h"

/* A hook returns this if it will finish asynchronously. */
enum { HOOK_WAITS = 1 };

struct hook_failure {
    enum task_note_type note; /* The type of the task event that reports the failure. */
    bool final;               /* Retrying cannot help. */
    int error;                /* The negative errno that the hook returned. */
    struct err err;
};

/* The definition of a hook. `owner` is the task_runner or alloc_runner. All functions are
 * optional. */
struct hook {
    const char *name;
    /* If true, the hook begins before each attempt and is undone after it. Otherwise it runs once
     * and is undone at the very end. */
    bool per_attempt;
    /* The hook also serves a completed task (see task_keeps_credentials()). It must then have
     * `started` and `undo`. */
    bool outlives_process;
    /* The hook counts as begun from the start, so `undo` removes what an earlier agent has left. */
    bool may_have_begun;
    /* Does the hook's work. Returns 0, a negative errno, or HOOK_WAITS, after which the hook must
     * call hooks_complete() once. On failure it may adjust `f`, which defaults to
     * NOTE_SETUP_FAILURE, not final, with the errno's message. */
    int (*begin)(void *owner, struct hook_failure *f);
    /* Rechecks the condition for which `begin` waits, as an alternative to hooks_complete(). It is
     * called by hooks_retry() and returns the same values as `begin`. */
    int (*retry)(void *owner, struct hook_failure *f);
    /* Aborts a waiting `begin` when it is no longer wanted or the agent exits. If this is NULL,
     * undoing waits until `begin` has completed. */
    void (*cancel)(void *owner);
    /* For a hook without `cancel`: asks a waiting `begin` to finish soon, as only its end is
     * awaited. */
    void (*expedite)(void *owner);
    /* Called in the deferred pass (client/alloc/alloc_runner.h) while no hook is beginning or being
     * undone. */
    void (*poll)(void *owner);
    /* Called just before the task's process starts. The process will see the current files and
     * values. */
    void (*starting)(void *owner);
    /* Called when one of the task's tokens or secrets has been replaced. */
    void (*tokens_changed)(void *owner);
    /* Returns whether the hook is still replacing secrets that were leased under an old token. The
     * task is notified of the new token only afterwards, so that one restart or signal covers
     * both. */
    bool (*is_refreshing)(void *owner);
    /* Appends the secrets that the hook has written to the task's files. Returns a negative errno
     * if it cannot list them all. */
    int (*list_secrets)(const void *owner, struct arena *a, struct strs *to);
    /* Called when the task's process has started, and when a restarted agent finds it running. */
    void (*started)(void *owner);
    /* Called when the process has exited with code 0. A hook that needs time first returns true,
     * and later calls task_runner_watch() to have the exit reported again. */
    bool (*delays_exit)(void *owner);
    /* Cleans up. Returns 0, HOOK_WAITS, or a negative errno, which is logged. -ECONNRESET means
     * "not undone yet": the owner must call hooks_undo() again. It is also called after a failed or
     * cancelled `begin`. A run-once hook is undone only once, however often its `begin` was
     * tried. */
    int (*undo)(void *owner, struct err *err);
    /* Frees the hook's memory without undoing anything, because the task may outlive the agent. */
    void (*release)(void *owner);
};

struct hooks;
/* Notifications to the owner. */
struct hooks_ops {
    /* All hooks have succeeded. May be called from inside hooks_begin(). */
    void (*ready)(void *owner);
    void (*failed)(void *owner, const struct hook *hook, const struct hook_failure *f);
    /* Optional. Called when hooks_undo() has finished. `broken` means that a hook could not be
     * undone, which has been logged. */
    void (*undone)(void *owner, bool all, bool broken);
};

/* The progress of one owner's hooks. */
struct hooks {
    const struct hook *const *table; /* NULL-terminated, with at most 64 hooks. */
    const struct hooks_ops *ops;
    void *owner;
    struct hook_state *states;
    uint64_t begun; /* A bit for each hook that must be undone. */
    uint64_t done;  /* A bit for each run-once hook that has succeeded. */
    size_t current; /* The index of the current hook. */
    enum { HOOKS_IDLE, HOOKS_BEGIN, HOOKS_UNDO } phase;
    bool waits;         /* The current hook has returned HOOK_WAITS. */
    bool undo_all;      /* The run-once hooks are undone too. */
    bool broken;        /* A hook could not be undone. */
    bool undo_pending;  /* Undoing starts once a `begin` that cannot be cancelled has completed. */
    bool begin_pending; /* hooks_begin() was called during an undo, and follows it. */
    const struct hook *only; /* If not NULL, only this hook begins. */
    bool report_undone;      /* hooks_undo() was called, so `ops->undone` is due at the end. */
};

/* Pass `done` if an earlier agent has already completed all run-once hooks. */
void hooks_init(struct hooks *s, const struct hook *const *table, const struct hooks_ops *ops,
                void *owner, bool done);
/* Returns whether all run-once hooks have succeeded. */
bool hooks_setup_done(const struct hooks *s);
/* Makes the next hooks_begin() repeat a run-once hook. Returns whether that hook had succeeded. */
bool hooks_repeat(struct hooks *s, const struct hook *hook);
void hooks_repeat_all(struct hooks *s);
/* Returns whether the `begin` of this hook is waiting. */
bool hooks_waiting_for(const struct hooks *s, const struct hook *hook);
/* Runs `begin` of each hook that is due, then calls `ops->ready` or `ops->failed`. */
void hooks_begin(struct hooks *s);
/* Works like hooks_begin(), for a single hook. */
void hooks_begin_one(struct hooks *s, const struct hook *hook);
/* Calls `retry` of the hook whose `begin` is waiting, if any. */
void hooks_retry(struct hooks *s);
/* Completes the `begin` or `undo` that has returned HOOK_WAITS. `r` is 0 or a negative errno. `f`
 * describes a failure and may be NULL. */
void hooks_complete(struct hooks *s, int r, const struct hook_failure *f);
/* Logs a partial failure of the current `undo`, which continues with the rest of its work. */
void hooks_undo_failed(struct hooks *s, const struct err *err);
/* Each of the next functions calls one member of every hook: `poll`, `starting` or `started`. */
void hooks_poll(struct hooks *s);
void hooks_starting(struct hooks *s);
void hooks_started(struct hooks *s);
/* Calls `started` of the hooks with `outlives_process`, when a restarted agent has found the task
 * without a process. */
void hooks_resume_completed(struct hooks *s);
/* Calls `undo` of the hooks with `outlives_process`, once the other tasks have ended too. These
 * undos must not wait. */
void hooks_release_completed(struct hooks *s);
/* Calls `tokens_changed` of every hook. */
void hooks_tokens_changed(struct hooks *s);
/* Returns whether `is_refreshing` is true for any hook. */
bool hooks_are_refreshing(const struct hooks *s);
/* Calls `list_secrets` of each hook, and returns the first error. */
int hooks_list_secrets(const struct hooks *s, struct arena *a, struct strs *to);
/* Returns whether `delays_exit` is true for any hook. */
bool hooks_delay_exit(const struct hooks *s);
/* Marks every hook as needing an undo, because an earlier agent may have begun it. */
void hooks_assume_begun(struct hooks *s);
/* Cancels the current hook, then undoes the per-attempt hooks, or all hooks if `all` is set. */
void hooks_undo(struct hooks *s, bool all);
/* Cancels the current hook and calls `release` of every hook. Call it before freeing the owner. */
void hooks_release(struct hooks *s);

/* The next functions manage a hook's private state. The key is the address of any constant of the
 * hook, such as its `struct hook`. A hook with nothing to do therefore takes no memory.
 * hooks_release() frees all states. */
/* Returns the state, or NULL. */
void *hooks_state(const struct hooks *s, const void *key);
/* Returns the state, which is zeroed if it is new, or NULL when memory is short. */
void *hooks_make_state(struct hooks *s, const void *key, size_t size);
void hooks_drop_state(struct hooks *s, const void *key);
