// SPDX-License-Identifier: Apache-2.0
/* Directories of an allocation, in Nomad's layout:
 *   <base>/<id>/alloc/{data,logs,tmp}      0777, shared by its tasks
 *   <base>/<id>/<task>/{local,tmp}         0777
 *   <base>/<id>/<task>/secrets             0700, the task user's; in memory: env/secrets.h
 * Whatever a task can write to is only entered by openat2() beneath the allocation, never through
 * symbolic links that lead out of it. The top directory <base>/<id> holds no links, and a task's
 * directory stays until the allocation goes, so drivers may use these two levels by path. */
#pragma once
#include <sys/stat.h>

#include "base/err.h"
#include "base/uuid.h"
#include "drivers/agent_dirs.h"

struct alloc_dir {
    char *path;    /* absolute: <base>/<id>; the system's calls set its limit, PATH_MAX */
    char *secrets; /* drivers/secrets_tree.h; NULL: none */
};

/* Only puts the paths together. run_dir: the agent's; NULL: no secrets in memory. -ENOMEM. */
int alloc_dir_of(const char *base, const char *run_dir, const struct uuid *alloc,
                 struct alloc_dir *ret);
void alloc_dir_free(struct alloc_dir *d);
bool alloc_dir_exists(const struct alloc_dir *d);
/* Makes the shared part; already there is fine. */
int alloc_dir_make(const struct alloc_dir *d, struct err *err);
/* -EINVAL: a task name that cannot be a directory ("alloc", "..", with '/'). secrets go to uid. */
int alloc_dir_make_task(const struct alloc_dir *d, const char *task, uid_t uid, gid_t gid,
                        struct err *err);
/* For a task that gets there by mounts, with users nobody here knows: only root passes through the
 * task's directory, and whoever is inside may do as he likes, with the secrets too. */
int alloc_dir_close_task(const struct alloc_dir *d, const char *task, struct err *err);
int alloc_dir_check_task_name(const char *task, struct err *err);
/* Descriptor of a path below the allocation, links out of it refused with -EXDEV. */
int alloc_dir_open(const struct alloc_dir *d, const char *rel, int flags, mode_t mode,
                   struct err *err);
/* The same for what is below a directory of it, whose links may not lead out of that either. */
int alloc_dir_open_in(const struct alloc_dir *d, const char *dir, const char *rel, int flags,
                      struct err *err);
/* The same for a path whose links may not lead out of the part of the allocation in which it
 * begins: a task's directory, its secrets, or the shared directory. The agent writes only to paths
 * that were opened like this, because it trusts the directories above these parts. */
int alloc_dir_open_confined(const struct alloc_dir *d, const char *rel, int flags, struct err *err);
/* Makes each missing directory of rel (0777), beneath. */
int alloc_dir_make_path(const struct alloc_dir *d, const char *rel, struct err *err);
/* Opens a directory like alloc_dir_open_confined(), and makes it first if it is missing. */
int alloc_dir_open_or_make(const struct alloc_dir *d, const char *rel, struct err *err);
/* Moves <dir>/<name> from one allocation to another. What is no directory, or there already with
 * something in it, stays as it is. */
int alloc_dir_move(const struct alloc_dir *from, const struct alloc_dir *to, const char *dir,
                   const char *name, struct err *err);
/* Removes all of it, without following links and without leaving its file system. Gone is fine. */
int alloc_dir_destroy(const struct alloc_dir *d, struct err *err);
/* The name of an allocation below `base` as its id. -EINVAL: not one. */
int alloc_dir_parse_name(const char *name, struct uuid *ret);
