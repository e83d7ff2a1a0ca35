// SPDX-License-Identifier: Apache-2.0
/* Builds the systemd unit for one attempt to start a task, or for an exec session in that task. Set
 * `a`, `name`, `slice` and `stdin_fd` (-1 at first), call attempt_translate() and
 * attempt_complete(), pass `unit.spec` to units_start(), and call attempt_free(). Everything runs
 * on the event loop. */
#pragma once
#include "client/task/task_runner.h"
#include "client/env/user.h"

/* Sources of values that can be left out of a task's environment. */
enum { OMIT_TEMPLATES = 1, OMIT_TOKENS = 2, OMIT_SECRETS = 4 };

struct attempt {
    struct arena *a;
    struct task_env env;
    struct user_ids user;
    char user_number[16]; /* The buffer for user_for_unit(). */
    struct driver_unit unit;
    struct unit_name name, slice;
    const char *namespace_path; /* Passed on as driver_task.namespace_path. */
    struct smap process_vars;   /* Passed on as task_env_spec.process_vars. */
    struct smap device_vars;    /* They override all other variables. */
    int stdin_fd;
    bool terminal;     /* The session has a terminal. */
    bool is_script;    /* The session's command comes from the job, so it is interpolated. */
    bool keeps_memory; /* Passed on as driver_task.keeps_memory. */
    unsigned omitted;  /* OMIT_* flags. */
};

/* Frees the arena and closes `stdin_fd`. */
void attempt_free(struct attempt *at);
/* Builds the values for interpolation of the task `tr`, or of the whole group if `tr` is NULL.
 * Fails like task_env_build(). */
int alloc_context_env(struct alloc_context *ac, struct task_runner *tr, struct arena *a,
                      struct task_env *ret);
/* Builds a task's values without the sources in `omitted` (OMIT_* flags). If any are omitted, the
 * node's current attributes and metadata are used instead of those that the process started
 * with. */
int task_env_omitting(struct task_runner *tr, unsigned omitted, struct arena *a,
                      struct task_env *ret);
/* Builds the environment and has the driver fill in `at->unit`. `work` is the driver method to use,
 * or NULL for `translate`. If `command` is not NULL, it replaces the task's own command, and the
 * rest of the task's config still applies. */
int attempt_translate(struct task_runner *tr, struct attempt *at, driver_method *work,
                      const struct strs *command, struct err *err);
/* Resolves the task's volume_mount blocks into `t->mounts` (task_volumes.c). Returns -ENODEV if the
 * node lacks a volume, which may be temporary. */
int task_resolve_mounts(const struct task_runner *tr, const struct task_env *env, struct arena *a,
                        struct driver_task *t, bool own_root, struct err *err);
/* Returns the value for launch.keep_projects: whether the task can reach a volume with a project
 * quota. */
bool task_keeps_projects(const struct task_runner *tr, struct arena *a,
                         const struct launch_sandbox *sandbox);
/* Adds the settings that all drivers share: names, limit policy, kill signal and journal fields.
 * `at->stdin_fd` becomes the unit's stdin. */
int attempt_complete(struct task_runner *tr, struct attempt *at, struct err *err);
