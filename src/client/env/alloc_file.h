// SPDX-License-Identifier: Apache-2.0
/* Reads and writes whole files in an allocation's directory, where tasks may have planted symbolic
 * links. All functions block. */
#pragma once
#include "base/buf.h"
#include "client/env/alloc_dir.h"

struct alloc_file_owner {
    uid_t uid;
    gid_t gid;
    mode_t mode;
};

/* In the next two functions, `rel` is relative to the allocation directory. Access is confined to
 * the directory of `task` and the shared alloc/ directory: a path or link that leads out of them
 * fails with -EXDEV. If `task` is NULL, all of the allocation's directories are accessible. */

/* Creates or replaces a file atomically, so a reader finds either the old or the new content.
 * Creates missing parent directories. */
int alloc_file_write(const struct alloc_dir *d, const char *task, const char *rel, struct str bytes,
                     const struct alloc_file_owner *own, struct err *err);
/* Appends a file's content to `out`. Returns -EFBIG if it is larger than `max` bytes. */
int alloc_file_read(const struct alloc_dir *d, const char *task, const char *rel, size_t max,
                    struct buf *out, struct err *err);
/* Reads a file like alloc_file_read(), but from any path on the host. Use it only on behalf of
 * someone who may read all of the host's files. */
int plain_file_read(const char *path, size_t max, struct buf *out, struct err *err);
