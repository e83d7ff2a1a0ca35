// SPDX-License-Identifier: Apache-2.0
/* Runs the command of `var lock` below a supervisor process, which ends all of the command's
 * processes when a deadline passes. The supervisor makes no requests and has a session of its own,
 * so it acts on time even if the caller hangs, is stopped or is killed. The command stays in the
 * caller's process group, and so keeps its terminal.
 *
 * Call supervisor_start(), move the deadline after each renewal, and call supervisor_read() when
 * `fd` is readable, until `is_finished` is set. The caller must have only one thread at the start.
 * All times are those of lease_clock(). */
#pragma once
#include <sys/types.h>

#include "base/clock.h"

struct supervisor_deadline {
    nsec_t terminate_at, kill_at;
};

struct supervisor_report {
    bool expired;       /* The deadline has passed, and the command is being ended. */
    bool had_leftovers; /* Processes have outlived the command, and are being ended. */
    bool cannot_kill;   /* A process has survived SIGKILL, because it belongs to another user. */
    bool is_finished;   /* No process is left. */
    int status;         /* The command's wait status, once no process is left. */
};

struct supervisor {
    pid_t pid;
    int fd;
    struct supervisor_report report;
};

/* `argv[0]` is looked up in PATH. Returns 0 or a negative errno. Until the supervisor has finished,
 * the caller's SIGINT and SIGTERM are forwarded with process_tree_forward(). */
int supervisor_start(const char *const *argv, struct supervisor_deadline deadline,
                     struct supervisor *ret);
/* A later deadline has no effect once the supervisor has begun to end the command. */
void supervisor_set_deadline(const struct supervisor *s, struct supervisor_deadline deadline);
/* Updates s->report without blocking. If the supervisor has been killed, this function kills the
 * command's processes instead and waits for them. It releases all resources at the end. */
void supervisor_read(struct supervisor *s);
