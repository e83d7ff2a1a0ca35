// SPDX-License-Identifier: Apache-2.0
/* Finds and opens an agent's files for offline commands, such as `operator raft info`, which read
 * them directly instead of using the API. */
#pragma once
#include "base/err.h"
#include "base/str.h"
#include "raft-io/snapshot.h"

struct cli;

/* Returns the Raft directory for the command's first argument, which is a data directory, its
 * "server" directory or the Raft directory itself. Prints an error and returns NULL if there is
 * none. */
const char *find_raft_directory(struct cli *c);
/* Maps a non-empty regular file read-only. Returns 0, or a negative errno with `err` set. The
 * caller releases the mapping with unmap_file(). */
int map_file(const char *path, struct str *ret, struct err *err);
void unmap_file(struct str bytes);

/* A snapshot that has been verified and decoded. */
struct snapshot_file {
    struct str bytes; /* The mapped file. */
    struct raft_snapshot_info info;
    struct state_reader *reader;
    struct snap *state;
};
/* Returns 0, or a negative errno with `err` set, also for a format after `newest_format`. */
int snapshot_file_open(const char *path, uint64_t newest_format, struct snapshot_file *ret,
                       struct err *err);
void snapshot_file_close(struct snapshot_file *f);
