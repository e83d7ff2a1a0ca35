// SPDX-License-Identifier: Apache-2.0
/* Selects the image of a container that the shim is about to create, and applies the rules of
 * image_names.h, image_policy.h and image_access.h to it. The calls block. */
#pragma once
#include "drivers/docker/engine.h"
#include "drivers/docker/order.h"

struct image_choice {
    const char *reference; /* The name or ID for the request, or NULL to keep the job's. */
    const char *id;
    const char *stored_name; /* The engine has the image under this name, which may be private. */
    bool is_own;             /* See found_image.is_own. */
    struct strs blanked;     /* See image_policy_check(). */
    bool has_linked_user_files; /* See podman_examine_image(). */
    const char *work_dir; /* It replaces a working directory that podman must not follow itself. */
};

/* Call this before the container is created. The result is allocated in `a`. */
int image_choose(struct engine *e, const struct docker_order *o, struct arena *a,
                 struct image_choice *ret, struct err *err);
/* Call this before the container starts, because a pull may have changed the image meanwhile.
 * Returns 1 if it has changed `image`, whose arena is `a`, so that the container has to be
 * created again. */
int image_confirm(struct engine *e, const struct docker_order *o, struct image_choice *image,
                  struct arena *a, const char *container, struct err *err);
/* Records that the task has used its image now, for garbage collection (tidy.h). */
void image_record_use(const struct docker_order *o, const struct image_choice *image);
