// SPDX-License-Identifier: Apache-2.0
/* The requests with which podman downloads and loads images. */
#pragma once
#include "drivers/docker/engine.h"
#include "drivers/docker/image_ref.h"
#include "drivers/docker/order.h"

/* Returns the path of the request that pulls `reference` for the task's `image`, or NULL if memory
 * is short. Both functions are pure. */
const char *podman_pull_path(const struct docker_pull *o, const struct image_ref *image,
                             const char *reference, struct arena *a);
bool podman_skips_tls_verify(const struct docker_pull *o, const struct image_ref *image);
/* Loads an OCI or Docker archive, and gives the name of its first image, or the ID if it has none.
 * The call blocks. */
int podman_load_archive(struct engine *e, int file, struct arena *a, const char **ret,
                        struct err *err);
/* Replaces the image's manifest with one that has no annotations, by saving and loading it. The
 * call blocks. */
int podman_drop_annotations(struct engine *e, const char *id, struct arena *a, struct err *err);
/* Returns 1 if this podman copies the annotations of an image to its containers, 0 if not, or a
 * negative errno. Both calls block. */
int podman_copies_annotations(struct engine *e, struct err *err);
/* Gives the annotations that a container would get from the image, as a map or a null. */
int podman_get_inherited_annotations(struct engine *e, const char *id, struct arena *a,
                                     struct val *ret, struct err *err);
/* Return the name that images have for an architecture or for the node's, such as "amd64". */
const char *podman_architecture_name(const char *name);
const char *podman_host_architecture(void);
/* Returns whether an image's architecture is known to differ from the node's. */
bool podman_is_foreign_architecture(const char *name);
