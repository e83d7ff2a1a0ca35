// SPDX-License-Identifier: Apache-2.0
/* Names, writes and prunes the files of scheduled snapshots, for snapshot_schedule.h. These
 * functions block and may run on any thread. They return 0, or a negative errno with a message. */
#pragma once
#include "raft-io/snapshot.h"
#include "state/state.h"

/* A file is named nomad-<region>-<UTC time>-<first 8 digits of the server's ID>.snap. A server that
 * has lost its state has another ID, so it never deletes the snapshots from before the loss. */
struct snapshot_dir {
    const struct raft_fs *fs;
    const char *path, *region;
    struct uuid server_id;
    size_t retain;
    const char *data_dir; /* Snapshots never fill this directory's file system. May be NULL. */
};

/* Creates the directory if it is missing, removes this server's unfinished file, and lists it.
 * *ret_newest is the time of this server's newest file that is not after `now`, or 0. */
int snapshot_dir_scan(const struct snapshot_dir *d, nsec_t now, nsec_t *ret_newest,
                      struct err *err);
/* Saves the state in the file named for `now`. A failure leaves no file behind. */
int snapshot_dir_save(const struct snapshot_dir *d, const struct snap *snap,
                      const struct raft_snapshot_info *info, nsec_t now, struct err *err);
/* Deletes this server's oldest files until `retain` are left, but never the one for `now`. */
int snapshot_dir_prune(const struct snapshot_dir *d, nsec_t now, struct err *err);
