// SPDX-License-Identifier: Apache-2.0
/* Identifies a volume's directory by its inode and birth time. That lets the node notice that the
 * directory has been replaced. It also lets the servers find out whether two nodes share the
 * directory, for example over NFS, before they move the volume. For that they can also have one
 * node create a marker file and the other remove it. */
#pragma once
#include "client/volume/backend.h"

/* Sets `inode` and `birth_time` for `ret->path`, and creates or removes the marker that the request
 * names. `marker_done` says whether the marker was created or found. A request that `vouches` for
 * the copy removes all markers. It blocks, and runs on the worker thread after BACKEND_MEASURE. */
int volume_identify(const struct backend_request *req, struct backend_result *ret, struct err *err);

/* Checks the path that a plugin has returned or an operator has registered. Returns -ENOMEDIUM if
 * the directory that `v` identifies is missing, or if an empty one has taken its place. Another
 * directory with files is accepted, because a backup may have been restored. On success, `v`
 * identifies the directory at `path`. It blocks. */
int volume_verify(struct volume_record *v, const char *path, struct err *err);
/* Checks the volume's directory like volume_verify(), but leaves the record unchanged. If
 * `is_strict`, it returns -ESTALE for another directory that has files. It blocks. */
int volume_check_original(const struct volume_record *v, bool is_strict, struct err *err);
