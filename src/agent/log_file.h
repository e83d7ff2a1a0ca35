// SPDX-License-Identifier: Apache-2.0
/* A log file that is put aside when it is full or old, named and counted as Nomad's: "nomad.log"
 * becomes "nomad-<nanoseconds since 1970>.log". */
#pragma once
#include "base/clock.h"

struct log_file {
    const char *path;             /* ending in "/": nomad.log in it */
    int64_t max_bytes, max_files; /* 0: no limit; the one that is written does not count */
    nsec_t max_age;
    mode_t mode; /* 0: 0640 */
    int fd;      /* -1: not open */
    int64_t size;
    nsec_t born;
};

/* Appends; opens it first, and makes way for a new one, if need be. -errno: the text is lost, and
 * the next call tries anew. */
int log_file_write(struct log_file *f, struct str text, nsec_t now);
/* Somebody may have moved the file away. */
void log_file_close(struct log_file *f);
