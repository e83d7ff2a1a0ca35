// SPDX-License-Identifier: Apache-2.0
/* The write-ahead log in a directory: segments and the manifest that names them. Synchronous; the
 * host calls it from one thread of its own, but for the functions that say "any thread". After
 * any error the log refuses further writes, and the process must stop: what reached the disk is
 * known only by reading it again. */
#pragma once
#include "raft-io/manifest.h"
#include "raft/raft.h"

struct wal;
struct wal_options {
    const struct raft_fs *fs;
    const char *dir;
    struct uuid id;         /* zero: as found; a directory of another server is refused */
    uint64_t segment_bytes; /* 0: 64 MiB */
    /* The directory is locked and checked, but nothing in it is created, repaired or deleted. Only
     * wal_read() and wal_close() may be called on such a log. */
    bool read_only;
};
/* Creates, locks, checks and reads the directory; cuts an unfinished last batch; deletes
 * left-overs. boot->snap_config is not filled (it is in the snapshot's file). *ret_id: the server's
 * id. */
int wal_open(const struct wal_options *o, struct raft_boot *ret_boot, struct uuid *ret_id,
             struct wal **ret, struct err *err);
struct wal *wal_close(struct wal *w); /* nothing is pending between calls; accepts NULL */
/* All of them in one write and one sync; durable when it returns 0. */
int wal_append(struct wal *w, const struct raft_persist *const *p, size_t n, struct err *err);
/* The snapshot's temporary file is complete and synced: it becomes the newest one, the log starts
 * behind log_index (<= index), older segments and the third snapshot go. */
int wal_adopt_snapshot(struct wal *w, uint64_t index, uint64_t term, uint64_t log_index,
                       uint64_t log_term, struct err *err);
/* The same for one fetched from the leader: the whole log is replaced by it. */
int wal_install_snapshot(struct wal *w, uint64_t index, uint64_t term, struct err *err);
/* Records that this durable entry is committed, for `commit` of the next wal_open(). A full disk is
 * not an error, and leaves the earlier record. */
int wal_store_commit(struct wal *w, uint64_t index, uint64_t term, struct err *err);
/* Removes that record. Any thread may call this. */
void wal_forget_commit(const struct wal *w);
/* Entries `index` .., in order, references given: up to max_bytes or max_entries of them, but at
 * least one. They must have been durable when asked; whoever asks checks their terms, for the log
 * may be cut meanwhile. -ENOENT: deleted meanwhile. Any thread. */
int wal_read(struct wal *w, uint64_t index, size_t max_bytes, size_t max_entries,
             struct raft_entry ***ret, size_t *ret_n, struct err *err);
/* About the first index of the last `bytes` of log before `index`. Any thread. */
uint64_t wal_back(struct wal *w, uint64_t index, uint64_t bytes);
uint64_t wal_bytes(const struct wal *w); /* written since open */
uint64_t wal_syncs(const struct wal *w);
void raft_boot_clear(struct raft_boot *b); /* drops entries and runs */
