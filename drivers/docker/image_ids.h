// SPDX-License-Identifier: Apache-2.0
/* Finds the IDs in dockerd's JSON about one image or a list of them, piece by piece. An image's
 * author chooses the size of that text, so it is never held as a whole. */
#pragma once
#include "base/buf.h"

/* The caller sets `id_depth`: 1 for one image, and 2 for a list. The rest starts at zero. */
struct image_ids {
    size_t id_depth, depth;
    bool in_string, is_escaped, awaits_id;
    char text[160]; /* The beginning of the current or last string. */
    size_t length;
};

/* Appends a line for each ID that ends in the piece. */
void image_ids_feed(struct image_ids *s, struct str piece, struct buf *out);
