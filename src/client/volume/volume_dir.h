// SPDX-License-Identifier: Apache-2.0
/* Helpers for volume backends (backend.h) whose volumes are directories at <volumes_dir>/<id>. The
 * functions that access files block. */
#pragma once
#include <sys/types.h>

#include "client/volume/backend.h"

struct volume_owner {
    uid_t uid; /* -1 keeps the agent's. */
    gid_t gid;
    mode_t mode;
};
/* Parses the volume parameters `uid`, `gid` and `mode` (octal, default 0700). Returns -EINVAL for
 * an invalid value or any other parameter. */
int volume_owner_parse(const struct smap *parameters, struct volume_owner *ret, struct err *err);

/* Returns <volumes_dir>/<id>, or NULL if memory is short. */
const char *volume_dir_path(const struct backend_request *req, struct arena *a);
/* Returns the directory for data that are to replace the volume's, or NULL if memory is short. */
const char *volume_stage_path(const struct backend_request *req, struct arena *a);
/* Returns -ENOMEDIUM if the volume has existed and nothing can be found at `path`. */
int volume_dir_check_kept(const struct volume_record *v, const char *path, struct err *err);
/* Opens the directory, after creating it if the volume is new. Returns a read-only descriptor,
 * which the caller closes, or a negative errno. */
int volume_dir_make(const struct backend_request *req, const char *path, struct err *err);
/* Renames `path` to a temporary name and adds that to `ret->garbage`, for removal in the
 * background. A missing path is not an error. */
int volume_discard(const struct backend_request *req, struct arena *a, const char *path,
                   struct backend_result *ret, struct err *err);
/* Discards the volume and its snapshots with volume_discard(). */
int volume_dir_remove(const struct backend_request *req, struct arena *a, const char *path,
                      struct backend_result *ret, struct err *err);
/* Returns the bytes in use, or -1 if they cannot be counted, for example because there are too many
 * files. */
int64_t volume_dir_used(const char *path);
/* Returns whether the directory is missing or contains nothing but lost+found. */
bool volume_dir_is_empty(const char *path);
/* Calls `fn` for each discarded or staged tree that an earlier agent did not get to remove. `fn`
 * takes ownership of `path`. */
void volume_dir_each_garbage(const char *volumes_dir, void (*fn)(void *ctx, char *path), void *ctx);
