// SPDX-License-Identifier: Apache-2.0
/* Extracts the IDs from dockerd's JSON responses about images or containers. An image's author
 * controls the size of such a response, so it is scanned as a stream and never held in memory. */
#pragma once
#include "drivers/docker/engine.h"

/* Sends a GET for `path` and appends a line with the ID of the returned object, or of each object
 * in a returned list. Blocks, and returns the HTTP status or a negative errno, as engine_call()
 * does. */
int engine_list_ids(struct engine *e, const char *path, struct buf *out, struct err *err);
/* Does the same for the image with that name. The ID begins with "sha256:" for both engines. */
int engine_list_image_id(struct engine *e, const char *name, struct buf *out, struct err *err);

/* The list of containers with the filter {"KEY":["VALUE"]} is at LIST_BY(KEY) VALUE LIST_END. */
#define LIST_BY(key) "/containers/json?all=1&filters=%7B%22" key "%22%3A%5B%22"
#define LIST_END "%22%5D%7D"
