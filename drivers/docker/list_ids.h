// SPDX-License-Identifier: Apache-2.0
/* Finds the IDs in dockerd's JSON about images or containers. An image's author chooses the size of
 * that text, so it is never held as a whole. */
#pragma once
#include "drivers/docker/engine.h"

/* Appends a line with the ID of the object at `path`, or of each object of a list. Returns the
 * status or the error, as engine_call() does. */
int engine_list_ids(struct engine *e, const char *path, struct buf *out, struct err *err);
