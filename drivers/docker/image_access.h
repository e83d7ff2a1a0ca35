// SPDX-License-Identifier: Apache-2.0
/* Which namespaces may use an image without asking its registry. An image that came with a job's
 * own credentials has a file in `dir`, named by the image's ID, with one namespace on each line.
 * All other images are open to every namespace. */
#pragma once
#include "drivers/docker/engine.h"

/* A file that exists but cannot be read allows nobody. */
bool image_access_allows(const char *dir, const char *id, const char *ns);
/* Records that the registry gave the image to that namespace. An open image stays open unless
 * `make_private` is set. */
int image_access_grant(const char *dir, const char *id, const char *ns, bool make_private,
                       struct err *err);
/* Removes the files of images that dockerd no longer has. Accepts NULL for `dir`. */
void image_access_tidy(struct engine *e, const char *dir);
