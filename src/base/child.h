// SPDX-License-Identifier: Apache-2.0
/* Runs a program as a child process. Its input and output are files in memory, so neither side
 * blocks on a pipe and no secret reaches a disk. The child starts with default signal handling and
 * an empty signal mask. */
#pragma once
#include <sys/types.h>

#include "base/buf.h"
#include "base/clock.h"
#include "base/err.h"

enum child_stderr {
    CHILD_STDERR_CAPTURE, /* The last line becomes the error text if the child fails. */
    CHILD_STDERR_MERGE,   /* Standard error goes to standard output. */
    CHILD_STDERR_INHERIT,
};

struct child_spec {
    const char *const *argv; /* argv[0] is looked up in PATH unless it contains a slash. */
    const char *const *env;  /* NULL passes on the caller's environment. */
    struct str input;
    int input_fd;      /* If positive, the child's stdin, instead of `input`. */
    size_t output_max; /* The limit of standard output in bytes; 0 discards it. */
    enum child_stderr stderr_mode;
    nsec_t timeout; /* 0 means no timeout. */
    bool own_group; /* The child leads a new process group, and a kill reaches all of it. */
    int stop_fd;    /* If positive, child_run() kills the child when this becomes readable. */
};

struct child {
    pid_t pid;  /* 0 before child_start() and after child_finish(). */
    int pidfd;  /* Becomes readable when the child exits. */
    int status; /* The wait status, after child_finish(). */
    int stdout_fd, stderr_fd;
    size_t output_max;
    bool own_group;
};

/* Starts the child without waiting for it. The caller watches `pidfd` and enforces the timeout. */
int child_start(const struct child_spec *spec, struct child *ret, struct err *err);
/* Kills the child if it still runs, reaps it and closes its descriptors. Appends its output to
 * `out`, which may be NULL, even if it has failed. Returns 0 for exit status 0, -ETIMEDOUT if it
 * had to be killed, -EFBIG if it wrote too much, and -EIO for any other end. */
int child_finish(struct child *c, struct buf *out, struct err *err);
/* Starts the child, waits for it and finishes it. This blocks, so the agent must call it neither on
 * the event loop nor in the thread pool. `ret_status` may be NULL; it gets the wait status whenever
 * the child has started. */
int child_run(const struct child_spec *spec, struct buf *out, int *ret_status, struct err *err);

/* Makes the last line of a failed child's output the error text, and returns -EIO. */
int child_last_line(struct str text, struct err *err);
/* Appends the whole content of a regular file. Returns -EFBIG if it has more than `max` bytes. */
int read_whole_fd(int fd, size_t max, struct buf *out);
