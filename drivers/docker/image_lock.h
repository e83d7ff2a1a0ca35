// SPDX-License-Identifier: Apache-2.0
/* Per-image lock files in `dir`, with which the processes of tasks that need the same Docker image
 * take turns pulling it. */
#pragma once
#include "base/err.h"

/* podman adds or removes a tag by rewriting all names of the image, so concurrent changes lose
 * names. They are made under this lock. No image has such a name. */
#define IMAGE_TAGS_LOCK "@tags"

/* Tries to lock the image without blocking. Returns a descriptor that holds the lock until it is
 * closed, -EAGAIN if the caller should retry later, or another negative errno. */
int image_lock_try(const char *dir, const char *image, struct err *err);
/* Removes the lock files that nobody holds. */
void image_locks_prune(const char *dir);
