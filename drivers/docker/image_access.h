// SPDX-License-Identifier: Apache-2.0
/* Keeps jobs from using a cached private image that another Nomad namespace has pulled. An image
 * that was pulled with a job's own credentials is private: a file in `dir`, named after the image's
 * ID, lists the namespaces that may use it without contacting the registry. All other images are
 * open to every namespace. These calls block.
 *
 * An image's ID is known only after the pull. Such a pull is therefore announced in `dir` first,
 * and every check marks the images of announced pulls as private, even if the pulling process has
 * died. */
#pragma once
#include "drivers/docker/engine.h"

/* Announces a pull with a job's credentials. An image that the node already has, under any name,
 * does not become private by it. Returns a descriptor to close after the pull, or a negative errno.
 */
int image_access_announce(struct engine *e, const char *dir, const char *name, struct err *err);
/* Makes the images of announced pulls private. Call it before such an image loses its name. */
int image_access_process_pulls(struct engine *e, const char *dir, struct err *err);
/* Returns 1 if the namespace may use the image, 0 if not, or a negative errno. */
int image_access_check(struct engine *e, const char *dir, const char *id, const char *owner,
                       struct err *err);
/* Records that the registry gave a private image to that namespace. */
int image_access_grant(const char *dir, const char *id, const char *owner, struct err *err);
/* Removes the files of images that dockerd no longer has. Accepts NULL for `dir`. */
void image_access_prune(struct engine *e, const char *dir);
