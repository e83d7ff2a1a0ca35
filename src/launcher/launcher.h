// SPDX-License-Identifier: Apache-2.0
/* Shared by the launcher's files. */
#pragma once
#include <stdbool.h>
#include <sys/types.h>

#include "systemd/launch_format.h"

struct launch_mount {
    const char *kind, *source, *target;
    int tree; /* of a volume */
};

struct launch_input {
    struct launch_header h;
    const char *cwd, *path, *root;
    struct launch_mount *mounts;
    char **argv, **env;
};

/* Tells the agent that the task never ran, and the reader of its log why. */
_Noreturn void fail(int status, const char *what, const char *which, int error);
/* Reports a failed execve() as fail() does. `path` is the last file that was tried for `program`.
 */
_Noreturn void fail_exec(const char *program, const char *path, int error);

/* main_pid.c: returns in a new process, which systemd has taken for the unit's main one by the time
 * main_pid_wait() returns; the old one goes. clone_flags: further ones, such as CLONE_NEWPID. */
void main_pid_move(unsigned long clone_flags);
/* Returns at once where nothing moved. Nothing may exit before: its status would be lost. */
void main_pid_wait(void);

/* session.c: into the namespaces of a task. */
void session_join(void);
/* Standard output and error are in place; returns what is to be the input. */
int session_streams(uint32_t flags);

/* sandbox.c: the file system of the task as "/". */
void sandbox_enter(const struct launch_input *in);
/* merge.c: `own` is a directory of the task's, `dir` what is mounted over it. Shows what the first
 * has beside the content of the second, read-only: where both have a file it is the task's, and the
 * machine's directories stay. */
void merge_over(int own, int dir);
/* The same into an empty directory that the task may write to. */
void merge_into(int own, int dir);
/* MERGE_EMPTY shows an empty file or directory of that name. MERGE_ENTER asks for each entry of a
 * directory. */
enum merge_choice { MERGE_SHOW, MERGE_EMPTY, MERGE_ENTER };
typedef enum merge_choice (*merge_choose_cb)(const void *user, const char *path, mode_t mode);
/* Covers a directory with one that has its present entries, and returns that. The caller passes it
 * to merge_make_read_only(). */
int merge_filtered(int dir, merge_choose_cb choose, const void *user);
void merge_make_read_only(int top);

/* kernel_fs.c: mounts /dev, /proc and /sys, and returns a descriptor of /proc. */
int kernel_fs_mount(int root, const struct launch_input *in);

/* hide.c: sets the source of a LAUNCH_MOUNT_HIDE to the host's path without links. */
void hide_resolve(struct launch_mount *m);
/* Returns whether an entry between `m` and `end` hides all of that mount. */
bool hide_covers(const struct launch_mount *m, const struct launch_mount *end);
/* Applies those entries to the attached tree of `m`. Takes the tree and returns the top mount. */
int hide_secrets(int tree, bool shows_owners, const struct launch_mount *m,
                 const struct launch_mount *end);

/* user_ns.c: makes all files of a detached tree that are not the task's belong to nobody, over whom
 * no capability has power. Returns false if the host or the file system cannot do that. */
bool user_ns_hide_owners(int proc, int tree);
/* Keeps the mounts of the task attached to each other after it has ended. Otherwise another task
 * that holds a descriptor of its /proc or /etc would then see these without their masks. */
void user_ns_lock_mounts(int proc);
/* Maps the owners of a tree with a user namespace, which it closes. If a mount inside the tree
 * cannot map owners, only the top one does. Returns false if that fails too. */
bool user_ns_map_owners(int tree, int user_ns);
/* Like fork(), but both processes share one descriptor table. */
pid_t user_ns_fork(void);

/* owner_map.c: applies LAUNCH_MOUNT_OWNER, if `kind` has it, to a tree that is not attached yet. */
void owner_map_apply(int tree, const char *kind);
/* host_files.c: files of the host that a process refers to from before its sandbox. A task with
 * the default capabilities could modify them through /proc, although root owns them. */
/* Executes the launcher again from a read-only mount. Returns if it already runs from one. */
void host_files_seal_program(char **argv);
/* In the sandbox: replaces the host's /dev/null on standard output and error with the task's. */
void host_files_reopen_null(void);
/* syscall_filter.c: refuses these sets of calls to the task and to everything that it starts. */
enum syscall_filter_set { FILTER_SANDBOX = 1, FILTER_PROJECTS = 2 };
void syscall_filter_install(unsigned sets);
/* sandbox.c: a task that may mount could undo the sandbox anyway, so some protections spare it. */
bool sandbox_may_mount(const struct launch_input *in);
/* Keeps only these capabilities, for good. */
void sandbox_drop_caps(uint64_t keep);
/* Keeps only these capabilities, but lets setuid programs gain others. */
void sandbox_set_caps(uint64_t keep);

/* Makes the mounts of LAUNCH_FLAG_HOST_VIEW, and gives up the lent capabilities (host_view.c). */
void host_view_enter(const struct launch_input *in);

/* Receives the descriptors of LAUNCH_FLAG_SOCKETS (listen_fds.c). Call it before opening others. */
void listen_fds_receive(void);
/* Gives LISTEN_PID and WATCHDOG_PID the ID of this process if their value is 0. Call it in the
 * task's final process. */
void listen_fds_set_pid(char **env);
