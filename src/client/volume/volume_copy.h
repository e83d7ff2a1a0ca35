// SPDX-License-Identifier: Apache-2.0
/* Snapshot support for volume backends. Snapshots are in <volumes_dir>/.snapshots/<id>/<name>. For
 * a volume that is a plain directory, a snapshot is a reflink copy, which needs XFS or btrfs. The
 * functions that access files block. */
#pragma once
#include "client/volume/backend.h"

/* Builds the path of the request's snapshot in `a`. Returns -EINVAL if its name is invalid. */
int volume_snapshot_path(const struct backend_request *req, struct arena *a, const char **ret,
                         struct err *err);
/* Creates the directory that holds the volume's snapshots. */
int volume_snapshot_parents(const struct backend_request *req, struct err *err);
/* Appends the names of the volume's snapshots. Returns 0 or a negative errno. */
int volume_list_snapshots(const struct backend_request *req, struct arena *a, struct strs *ret);
typedef int (*volume_snapshot_fn)(void *ctx, const char *path, struct err *err);
/* Calls `fn` with the path of each existing snapshot, and stops at the first error. Afterwards it
 * removes their parent directory if that is empty. */
int volume_snapshots_each(const struct backend_request *req, struct arena *a, volume_snapshot_fn fn,
                          void *ctx, struct err *err);
/* Creates, restores or removes a snapshot of the volume at `path`, depending on the request's verb.
 * No task may write to the volume meanwhile. Returns -EOPNOTSUPP if the file system has no
 * reflinks. */
int volume_copy(const struct backend_request *req, struct arena *a, const char *path,
                struct backend_result *ret, struct err *err);
