// SPDX-License-Identifier: Apache-2.0
/* podman and runc use a few paths of an image from the host, and either follow its links out of the
 * image, or wait for ever at a pipe while they hold locks. The shim therefore examines these paths
 * in a container that has been created but not initialized, for which podman resolves links safely.
 *
 * The calls block, and return -EPERM for an image that is not allowed. */
#pragma once
#include "drivers/docker/image_names.h"
#include "drivers/docker/order.h"

/* Checks all those paths but the working directory. A task's mounts and the image's volumes would
 * hide them, so this creates and removes a probe without any. The probe gets the `labels` of the
 * task's container, so that a leftover one is collected. The result tells whether /etc/passwd or
 * /etc/group is behind a link. */
int podman_examine_image(struct engine *e, const struct docker_order *o,
                         const struct found_image *image, struct val labels, struct arena *a,
                         bool *ret_has_linked_user_files, struct err *err);
/* Removes the probe of a task that was stopped during the examination. */
void podman_remove_probe(struct engine *e, const struct docker_order *o, struct arena *a);
/* Returns 1 if podman may create the working directory of the task's container as it is written.
 * Otherwise it returns 0, with the same directory as a path without links and "..". */
int podman_resolve_work_dir(struct engine *e, const char *container, const char *work_dir,
                            struct arena *a, const char **ret, struct err *err);
