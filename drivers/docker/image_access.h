// SPDX-License-Identifier: Apache-2.0
/* Which namespaces may use an image without asking its registry. An image that came with a job's
 * own credentials has a file in `dir`, named by the image's ID, with one namespace on each line.
 * All other images are open to every namespace.
 *
 * An image's ID is known only when it has arrived. So such a pull is announced in `dir` first, and
 * every check makes the images of announced pulls private, even if their process has died. */
#pragma once
#include "drivers/docker/engine.h"

/* Announces a pull with a job's credentials. An image that the node already has, under any name,
 * does not become private by it. Returns a descriptor to close after the pull, or a negative errno.
 */
int image_access_announce(struct engine *e, const char *dir, const char *name, struct err *err);
/* Returns 1 if the namespace may use the image, 0 if not, or a negative errno. */
int image_access_check(struct engine *e, const char *dir, const char *id, const char *ns,
                       struct err *err);
/* Records that the registry gave a private image to that namespace. */
int image_access_grant(const char *dir, const char *id, const char *ns, struct err *err);
/* Removes the files of images that dockerd no longer has. Accepts NULL for `dir`. */
void image_access_tidy(struct engine *e, const char *dir);
