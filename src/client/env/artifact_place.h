// SPDX-License-Identifier: Apache-2.0
/* From the directory a fetcher wrote to, to where the job wants it. Blocks: thread pool. */
#pragma once
#include <stdbool.h>
#include <sys/types.h>

#include "base/err.h"

struct artifact_target {
    int dir;
    uid_t uid;
    gid_t gid;
    bool refuses_links; /* A link directly in `dir` gives -EPERM. Its subdirectories take links. */
};

/* Gives all below `from` to that user, then moves it, or what is in `subdir` of it, into the
 * directory `to`. Directories that are there already are filled up, files are replaced. -ENOENT: no
 * such subdir; -ENOTDIR, -EISDIR: a file where a directory would go, or the other way round. */
int artifact_place(const char *from, const char *subdir, const struct artifact_target *to,
                   struct err *err);
