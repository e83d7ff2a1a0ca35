// SPDX-License-Identifier: Apache-2.0
/* Writes a log file and rotates it by size or age, for the agent's log and the audit log. As in
 * Nomad, "nomad.log" becomes "nomad-<nanoseconds since 1970>.log". The caller fills in the
 * settings, sets `fd` to -1, and serializes all calls. */
#pragma once
#include "base/clock.h"

struct log_file {
    const char *path;             /* If the path ends in "/", nomad.log is appended. */
    int64_t max_bytes, max_files; /* 0 is unlimited. max_files excludes the current file. */
    nsec_t max_age;
    mode_t mode; /* 0 means 0640. */
    int fd;      /* -1 while the file is closed. */
    int64_t size;
    nsec_t created;
};

/* Appends the text, after opening or rotating the file if necessary. On failure, drops the text and
 * returns a negative errno; the next call tries again. */
int log_file_write(struct log_file *f, struct str text, nsec_t now);
/* Closes the file. The next write reopens it, which supports external rotation. */
void log_file_close(struct log_file *f);
