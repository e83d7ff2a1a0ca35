// SPDX-License-Identifier: Apache-2.0
/* podman and runc use a few paths of an image from the host, and either follow its links out of the
 * image, or wait for ever at a pipe while they hold locks. The shim therefore examines these paths
 * in a container that has been created but not initialized, for which podman resolves links safely.
 *
 * The calls block, and return -EPERM for an image that is not allowed. */
#pragma once
#include "drivers/docker/engine.h"

/* Checks the paths that are used when the container starts, except for the working directory. */
int podman_check_image_files(struct engine *e, const char *container, struct arena *a,
                             struct err *err);
/* Returns 1 if podman may create the working directory as it is written. Otherwise it returns 0,
 * with the same directory as a path without links and "..". */
int podman_resolve_work_dir(struct engine *e, const char *container, const char *work_dir,
                            struct arena *a, const char **ret, struct err *err);
/* Returns 1 if podman may read /etc/passwd and /etc/group to choose the size of a user namespace,
 * and 0 if they are behind links. The container must have no mounts, which would hide the files. */
int podman_may_read_user_files(struct engine *e, const char *container, struct arena *a,
                               struct err *err);
