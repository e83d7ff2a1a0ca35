// SPDX-License-Identifier: Apache-2.0
/* The task's command, environment and directory as a sealed memfd for the launcher: nothing of it
 * is visible on the bus or on disk, and any bytes but NUL pass unchanged. */
#pragma once
#include "base/buf.h"
#include "base/err.h"
#include "systemd/launch_format.h"
#include "systemd/unit_spec.h"

struct launch_bind {
    const char *kind; /* LAUNCH_MOUNT_... */
    const char *source, *target;
};

/* The file system and namespaces of a task; the unit needs launch_lend(). */
struct launch_sandbox {
    const char *root; /* host directory that becomes "/"; NULL: an empty one */
    const struct launch_bind *binds;
    size_t n_binds;
    uint64_t caps; /* what the task may do, bits by capability number */
    bool host_pids, host_ipc;
};

struct launch {
    const struct launch_sandbox *sandbox; /* NULL: none */
    const struct launch_bind
        *host_binds; /* These apply without a sandbox: LAUNCH_FLAG_HOST_VIEW. */
    size_t n_host_binds;
    bool session; /* beside a running task, whose sandbox it joins: src/launcher/session.c */
    bool terminal;
    bool raw_terminal;       /* The program only passes the bytes on to another terminal. */
    const char *cwd;         /* NULL: the unit's own */
    const char *path;        /* program; NULL: argv[0] by the task's PATH */
    const char *const *argv; /* NULL-terminated, at least one */
    const char *const *env;  /* NULL-terminated "NAME=value"; NULL: empty */
    bool keep_projects;      /* no file gets out of the project that counts it */
    bool more_files;         /* than systemd's 1024, as far as the host's hard limit allows */
    bool has_sockets;        /* See LAUNCH_FLAG_SOCKETS. */
    bool keep_input;         /* the program reads what follows the command on descriptor 0 */
};

/* -EINVAL without argv[0], -E2BIG over 64 MiB. */
int launch_encode(const struct launch *l, struct buf *b, struct err *err);
/* Read position 0, close-on-exec, sealed against change. The caller closes it. */
int launch_memfd(const struct launch *l, struct err *err, int *ret_fd);
/* The same for what another program is to read. */
int launch_seal(struct str bytes, struct err *err, int *ret_fd);
/* What the launcher needs of the unit to make a sandbox: it keeps the task's capabilities and gives
 * up the rest before the task runs. */
void launch_lend(const struct launch_sandbox *s, struct unit_spec *spec);
/* "command not found" and the like for a launcher's status; NULL for any other status. */
const char *launch_status_text(int status);
