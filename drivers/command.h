// SPDX-License-Identifier: Apache-2.0
/* The command of a task: words and the file they name. Shared by the drivers that run processes. */
#pragma once
#include "base/path.h"
#include "base/arena.h"
#include "base/err.h"
#include "model/schema.h"

/* Words of a command line as a shell's quoting would cut them ('...', "...", backslash), but
 * nothing is expanded or run. -EINVAL: unbalanced quotes. */
int command_split(struct arena *a, const char *line, struct strs *ret, struct err *err);

/* command, args..., NULL. -ENOMEM. */
int command_argv(struct arena *a, const char *command, const struct strs *args,
                 const char *const **ret);

/* Works like realpath(), which takes seconds on links that a task has prepared. `resolve` has the
 * flags of openat2(), and `ret` has room for PATH_MAX bytes. Returns 0 or a negative errno. */
int path_resolve(const char *path, uint64_t resolve, char *ret);
/* Returns a destination in a job as a clean path from the task's directory. It may begin with
 * ${NOMAD_TASK_DIR}, ${NOMAD_SECRETS_DIR} or ${NOMAD_ALLOC_DIR}. Returns NULL if memory is short.
 */
char *path_of_destination(struct arena *a, const char *destination);

#define COMMAND_PATH "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

struct command_where {
    const char *root;      /* "" = /; before absolute commands and PATH entries, in tests */
    const char *task_dir;  /* relative commands: task_dir/local, task_dir, then PATH */
    const char *alloc_dir; /* shared by the allocation's tasks; only for absolute commands */
    const char *path;      /* NULL or "": COMMAND_PATH */
    bool own_root;         /* task_dir/usr/local/bin, usr/bin and bin come before PATH */
};
/* Absolute path of an executable regular file. One inside task_dir or alloc_dir is made readable
 * and executable for everyone, as Nomad does, unless it is set-id, has several names or is reached
 * through a link. -ENOENT, -EACCES (there, not executable). */
int command_find(struct arena *a, const struct command_where *w, const char *command,
                 const char **ret, struct err *err);
/* command + args as argv. A command with blanks, without args, that names no file is split. The
 * text of a failure names where it was looked for. */
int command_resolve(struct arena *a, const struct command_where *w, const char *command,
                    const struct strs *args, const char **ret_path, const char *const **ret_argv,
                    struct err *err);
