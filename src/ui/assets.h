// SPDX-License-Identifier: Apache-2.0
/* The files of the web interface, which `embed` puts into the binary. */
#pragma once
#include <stddef.h>

struct ui_asset {
    const char *path; /* "/ui/assets/<digest of all>/app.js"; NULL ends the list */
    const unsigned char *bytes;
    size_t n;
};
extern const struct ui_asset ui_assets[]; /* the page itself first */
