// SPDX-License-Identifier: Apache-2.0
/* Whole files in directories that tasks can write to. Blocking. */
#pragma once
#include "base/buf.h"
#include "client/env/alloc_dir.h"

struct alloc_file_owner {
    uid_t uid;
    gid_t gid;
    mode_t mode;
};

/* `rel` is below the allocation. What `task` itself reaches: links out of its directory, or out of
 * the shared one, are refused with -EXDEV. */

/* In place of what is there, at once: a reader finds the old file or the new one. Missing
 * directories are made. task NULL: the whole allocation. */
int alloc_file_write(const struct alloc_dir *d, const char *task, const char *rel, struct str bytes,
                     const struct alloc_file_owner *own, struct err *err);
/* -EFBIG over `max`. */
int alloc_file_read(const struct alloc_dir *d, const char *task, const char *rel, size_t max,
                    struct buf *out, struct err *err);
/* Of the host, for who may read all of it. */
int plain_file_read(const char *path, size_t max, struct buf *out, struct err *err);
