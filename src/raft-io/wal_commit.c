// SPDX-License-Identifier: Apache-2.0
/* The file COMMITTED records an entry that is known to be committed, so that a server which starts
 * can apply its log that far without a leader. Raft's safety does not depend on the file, and one
 * that is missing or does not match the log is ignored.
 *
 * It holds the log's ID, the entry's index and term, and a CRC-32C of these, all big endian. That
 * is less than a sector, so it is overwritten in place. */
#include <errno.h>

#include "base/hash.h"
#include "base/log.h"
#include "raft-io/wal_internal.h"

enum { INDEX_OFFSET = sizeof(struct uuid), RECORD_SIZE = INDEX_OFFSET + 8 + 8 + 4 };

static struct raft_path commit_path(const struct wal *w)
{
    return raft_path_of(w->dir, "COMMITTED");
}

static void encode_commit(const struct wal *w, uint64_t index, uint64_t term, struct buf *b)
{
    buf_add(b, w->m.log_id.b, sizeof(w->m.log_id.b));
    buf_add_be64(b, index);
    buf_add_be64(b, term);
    if (!b->failed)
        buf_add_be32(b, crc32c(0, b->p, b->n));
}

int wal_store_commit(struct wal *w, uint64_t index, uint64_t term, struct err *err)
{
    const struct raft_path path = commit_path(w);
    cleanup_buf struct buf b = {0};
    encode_commit(w, index, term, &b);
    int r = b.failed ? -ENOMEM : raft_write_file(w->fs, path.z, 0, &b);
    if (r >= 0 && !w->has_commit_file)
        r = w->fs->sync_dir(w->fs->ctx, w->dir);
    w->has_commit_file |= r >= 0;
    if (r == -ENOSPC) {
        log_debug("raft", "%s: %s", path.z, strerror(-r));
        return 0;
    }
    return r < 0 ? err_errno(err, r, "%s", path.z) : 0;
}

void wal_forget_commit(const struct wal *w)
{
    const struct raft_path path = commit_path(w);
    (void)w->fs->unlink(w->fs->ctx, path.z);
}

uint64_t wal_load_commit(const struct wal *w, const struct raft_boot *boot)
{
    const struct raft_path path = commit_path(w);
    uint8_t record[RECORD_SIZE];
    const int fd = w->fs->open(w->fs->ctx, path.z, O_RDONLY);
    if (fd < 0)
        return 0;
    const ssize_t n = w->fs->pread(w->fs->ctx, fd, record, sizeof(record), 0);
    w->fs->close(w->fs->ctx, fd);

    struct reader r = reader_of(record + INDEX_OFFSET, sizeof(record) - INDEX_OFFSET);
    uint64_t index;
    if (n != RECORD_SIZE || reader_be64(&r, &index) < 0 || index <= boot->snap_index ||
        index - boot->snap_index > boot->n_entries)
        return 0;
    cleanup_buf struct buf expected = {0};
    encode_commit(w, index, boot->entries[index - boot->snap_index - 1]->term, &expected);
    return !expected.failed && memcmp(expected.p, record, sizeof(record)) == 0 ? index : 0;
}
