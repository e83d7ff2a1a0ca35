// SPDX-License-Identifier: Apache-2.0
/* What drivers share whose task is a process with a root of its own: the options a job has there,
 * and the unit they become. */
#pragma once
#include "drivers/driver.h"
#include "drivers/limit_options.h"

struct exec_options {
    const char *work_dir, *pid_mode, *ipc_mode;
    struct strs cap_add, cap_drop;
    struct limit_options limits;
};

/* Rows 3 to 14 in the field table of a config that has a member `exec`. */
#define EXEC_OPTIONS                                                                               \
    F(3, exec.work_dir, "work_dir", "work_dir", FT_STR, CHG_DESTROY),                              \
        F(4, exec.pid_mode, "pid_mode", "pid_mode", FT_STR, CHG_DESTROY),                          \
        F(5, exec.ipc_mode, "ipc_mode", "ipc_mode", FT_STR, CHG_DESTROY),                          \
        F(6, exec.cap_add, "cap_add", "cap_add", FT_STRS, CHG_DESTROY),                            \
        F(7, exec.cap_drop, "cap_drop", "cap_drop", FT_STRS, CHG_DESTROY),                         \
        LIMIT_OPTIONS(exec.limits)

/* What the agent's settings allow such tasks. */
struct exec_rules {
    struct user_limits users;
    struct strs allow_caps; /* none: Nomad's default set */
    /* Of tasks that do not say: "host" or "private". */
    const char *default_pid_mode, *default_ipc_mode;
    struct {
        struct strs pid, ipc;
    } allowed_modes; /* The modes that tasks may choose in addition to "private" and the default. */
    bool allow_realtime;
};

/* Their rows, for a driver's table. */
#define EXEC_SETTINGS                                                                              \
    DRIVER_SETTING(allow_caps, "AllowCaps", FT_STRS, NULL,                                         \
                   "Capabilities that tasks may have; Nomad's default set if empty "               \
                   "(docs/exec.md)"),                                                              \
        DRIVER_SETTING(default_pid_mode, "DefaultModePID", FT_STR, "private",                      \
                       "Default for `pid_mode` of tasks: `private`, or `host` to see the "         \
                       "machine's processes"),                                                     \
        DRIVER_SETTING(default_ipc_mode, "DefaultModeIPC", FT_STR, "private",                      \
                       "Default for `ipc_mode` of tasks: `private`, or `host` to share the "       \
                       "machine's IPC objects"),                                                   \
        DRIVER_SETTING(allowed_modes.pid, "AllowedModes.PID", FT_STRS, NULL,                       \
                       "With `host`, tasks may set `pid_mode = \"host\"`. Such a task can signal " \
                       "every process of the machine. Nomad has no such setting"),                 \
        DRIVER_SETTING(                                                                            \
            allowed_modes.ipc, "AllowedModes.IPC", FT_STRS, NULL,                                  \
            "With `host`, tasks may set `ipc_mode = \"host\"`. Such a task can use the "           \
            "machine's shared memory. Nomad has no such setting"),                                 \
        DRIVER_ALLOW_REALTIME, DRIVER_DENIED_IDS(users)
/* The check of them. */
int exec_rules_check(const void *settings, const void **ret_member, struct err *err);

/* -EINVAL names the option and what it takes. */
int exec_options_check(const struct exec_options *o, struct err *err);
/* False, with the reason in ret: this host cannot run such tasks. */
bool exec_is_possible(const struct driver_host *h, struct driver_info *ret);

/* The host's programs and configuration, as every sandbox has them, with the best-known secrets
 * hidden. `more` maps further paths of the host to their places and may be NULL. Writes at most
 * EXEC_HOST_BINDS + more->n mounts and returns their number. */
#define EXEC_HOST_BINDS 19
size_t exec_host_binds(const struct smap *more, struct launch_bind *ret);
/* Whether every sandbox has that path of the host. */
bool exec_is_host_path(const char *path);
/* Returns whether the path is, contains or is in one of the secrets that sandboxes hide. */
bool exec_overlaps_secrets(const char *path);
/* Writes the mounts of a group's `hosts` and `resolv.conf`, which are in `etc_dir`, and returns
 * their number. In the host's network, the host's `hosts` stays. If `etc_dir` is NULL, both do.
 * A file of the host is mounted if it is a link that would lead nowhere, even with `more`. */
#define EXEC_NAME_BINDS 2
size_t exec_name_binds(struct arena *a, const struct smap *more, const char *etc_dir,
                       bool own_network, struct launch_bind ret[EXEC_NAME_BINDS]);

/* The path, as the task sees it, is in a volume or is one. */
bool exec_has_volume(const struct driver_task *t, const char *path);

/* Returns that kind of mount for a directory whose files outlive the task, with the owner that
 * stands for the task's user there. NULL: no memory. */
const char *exec_lasting_kind(struct arena *a, const struct driver_task *t, const char *kind);

struct exec_call {
    const struct exec_rules *rules;
    const struct exec_options *options;
    const char *command; /* found as docs/exec.md says, or in one of these: */
    const struct strs *args;
    const struct launch_bind *binds; /* beside the usual ones */
    size_t n_binds;
};
/* -ENOENT: there is no such file where the task, which starts in "/", would look; `option` named
 * it. 0 also where only the task can tell. */
int exec_find_file(const struct driver_host *h, const struct driver_task *t, const char *option,
                   const char *path, struct arena *a, struct err *err);
int exec_unit(const struct driver_host *h, const struct driver_task *t, const struct exec_call *c,
              struct arena *a, struct driver_unit *ret, struct err *err);
