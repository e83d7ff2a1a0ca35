// SPDX-License-Identifier: Apache-2.0
/* The static files of the web UI, which the HTTP server serves from memory. The build's `embed`
 * step generates this table and links it into the binary. */
#pragma once
#include <stddef.h>

struct ui_asset {
    const char *path; /* The URL path, such as "/ui/assets/<digest of all files>/app.js". */
    const unsigned char *bytes; /* They are compressed with gzip, to keep the binary small. */
    size_t n, plain_size;
};
/* The first entry is the HTML page, and a NULL `path` ends the table. */
extern const struct ui_asset ui_assets[];
