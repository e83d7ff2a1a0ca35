// SPDX-License-Identifier: Apache-2.0
/* Snapshots of a volume that is a plain directory: copies that share their blocks with it, where
 * the file system knows how to. They are in <volumes_dir>/.snapshots/<id>/<name>. */
#pragma once
#include "client/volume/maker.h"

/* -EINVAL: a snapshot cannot have that name. */
int volume_snapshot_path(const struct maker_order *o, struct arena *a, const char **ret,
                         struct err *err);
/* Makes the directory that it is in. */
int volume_snapshot_parents(const struct maker_order *o, struct err *err);
/* Calls it for the path of each that is there, up to the first error; the directory that they are
 * in goes if it is empty then. */
typedef int (*volume_snapshot_fn)(void *ctx, const char *path, struct err *err);
int volume_snapshots_each(const struct maker_order *o, struct arena *a, volume_snapshot_fn fn,
                          void *ctx, struct err *err);
/* All verbs but making and measuring, for a volume that is at `path`. Nobody may write to it
 * meanwhile. -EOPNOTSUPP: the file system would copy every byte. */
int volume_copy(const struct maker_order *o, struct arena *a, const char *path,
                struct maker_result *ret, struct err *err);
