// SPDX-License-Identifier: Apache-2.0
/* What tasks leave with dockerd: the images that were downloaded for them, and containers whose
 * unit is gone, which happens only when dockerd was away at the wrong moment. */
#pragma once
#include "drivers/docker/engine.h"

/* A file for each image that was downloaded for a task, in this directory; its time is that of the
 * last use. NULL or "": images stay. Names are those of image_ref.h. */
void image_downloaded(const char *dir, const char *name);
/* Also records the image's ID, so that the image is found if the name moves on, and the name is
 * left alone then. `previous` is the ID that the name had before, or NULL. A name that had an image
 * without a record is somebody else's, and gets none. */
void image_downloaded_with_id(const char *dir, const char *name, const char *id,
                              const char *previous);
void image_used(const char *dir, const char *name);
/* Removes those that were not used for `delay`. dockerd keeps what a container needs. A name with
 * a digest, or an ID, stays as long as its image has a tag. */
void images_tidy(struct engine *e, const char *dir, const char *lock_dir, nsec_t delay);

struct container_tidy {
    const char *node_id;                            /* whose containers */
    nsec_t grace;                                   /* how old they are at least */
    bool running_only;                              /* those that have ended stay */
    bool dry_run;                                   /* only log them */
    bool (*has_unit)(void *user, const char *unit); /* its last process included */
    void *user;
};
void containers_tidy(struct engine *e, const struct container_tidy *t);
