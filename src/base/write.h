// SPDX-License-Identifier: Apache-2.0
/* Writes whole buffers and whole files. The functions block and may be called from any thread. */
#pragma once
#include <sys/types.h>

#include "base/str.h"

/* Writes all of `bytes`, retrying after short writes and EINTR. Returns 0 or a negative errno. */
int write_all(int fd, struct str bytes);

struct atomic_write {
    const char *temporary; /* The temporary file's path, on the same file system. It is required. */
    int open_flags; /* O_EXCL or O_TRUNC, and optionally O_NOFOLLOW, for the temporary file. */
    unsigned rename_flags; /* The flags of renameat2(). */
    int (*sync)(int fd);   /* fsync or fdatasync, to call before the rename, or NULL. */
    bool set_owner;        /* If this is false, the file belongs to the caller and has mode 0600. */
    uid_t uid;
    gid_t gid;
    mode_t mode;
};

/* Writes a temporary file and renames it to `path`, so that readers never see a partial file. Both
 * paths are relative to `dir`, which may be AT_FDCWD. The directory is not synced. Returns 0, or a
 * negative errno after removing the temporary file if it was opened. */
int write_file_atomic(int dir, const char *path, struct str bytes, const struct atomic_write *how);
/* Atomically replaces `path`, which is in the directory `dir`, by a file of mode 0600, and syncs
 * both to disk. The temporary file is `path` with ".tmp" appended. Returns 0 or a negative errno.
 */
int write_file_durable(const char *dir, const char *path, struct str bytes);
