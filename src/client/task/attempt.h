// SPDX-License-Identifier: Apache-2.0
/* What a start needs between the job's words and units_start(): the environment, what the driver
 * made of it, the unit. For a task, and for a session beside it. */
#pragma once
#include "client/task/task_runner.h"
#include "client/env/user.h"

enum { OMIT_TEMPLATES = 1, OMIT_TOKENS = 2, OMIT_SECRETS = 4 };

struct attempt {
    struct arena *a;
    struct task_env env;
    struct user_ids user;
    char user_number[16]; /* user_for_unit() */
    struct driver_unit unit;
    struct unit_name name, slice;
    const char *namespace_path; /* driver_task.namespace_path */
    int stdin_fd;
    bool terminal;    /* for a session: it has one */
    bool is_script;   /* The session's command is from the job, so its references are replaced. */
    unsigned omitted; /* The environment lacks the values of these sources. */
};

/* Frees the arena, closes the descriptor. */
void attempt_free(struct attempt *at);
/* What texts of a task may refer to; of the group's with NULL. -ENOMEM, or no such user. */
int task_home_env(struct task_home *h, struct task_runner *tr, struct arena *a,
                  struct task_env *ret);
/* The same for a task, without the values of its templates, tokens or secrets. With any omission,
 * it has the node's present values. */
int task_env_omitting(struct task_runner *tr, unsigned omitted, struct arena *a,
                      struct task_env *ret);
/* at->a is there. work: which of its driver's methods makes the unit, NULL: translate. command:
 * words to run instead of the task's own; the rest of its config holds. */
int attempt_translate(struct task_runner *tr, struct attempt *at, driver_method *work,
                      const struct strs *command, struct err *err);
/* task_volumes.c: the mounts of `t`. -ENODEV: this node has no such volume, perhaps not yet. */
int task_volumes(const struct task_runner *tr, const struct task_env *env, struct arena *a,
                 struct driver_task *t, bool own_root, struct err *err);
/* Returns whether the task can reach a volume with a project quota: launch.keep_projects. */
bool task_keeps_projects(const struct task_runner *tr, struct arena *a,
                         const struct launch_sandbox *sandbox);
/* Names, limits' policy, kill signal, journal fields; at->stdin_fd goes to the unit. */
int attempt_complete(struct task_runner *tr, struct attempt *at, struct err *err);
