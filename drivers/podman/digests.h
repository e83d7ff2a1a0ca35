// SPDX-License-Identifier: Apache-2.0
/* Implements image_digest.h for podman, which has no request for the digest of a tag. It does
 * record a digest when a remote image is added to a manifest list, so a temporary list is used. */
#pragma once
#include "drivers/docker/image_digest.h"

/* Gives the full name of the image, and the digest of its manifest for the task's platform. */
int podman_resolve_tag(const struct digest_query *q, const char **ret_name, const char **ret_digest,
                       struct err *err);
/* Removes the temporary lists of processes that have died. `lock_dir` is that of image_lock.h. */
void podman_prune_lists(struct engine *e, const char *lock_dir);
/* Returns the digest of the best entry of a manifest list for a platform, or NULL. It is pure. */
const char *podman_choose_manifest(struct val manifests, const char *os, const char *arch,
                                   const char *variant);
