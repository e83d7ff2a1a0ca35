// SPDX-License-Identifier: Apache-2.0
/* What dockerd says while it downloads or loads an image: a JSON object a line. Pure. */
#pragma once
#include "base/buf.h"
#include "base/err.h"

#define PULL_LAYERS_MAX 256

struct pull_status {
    struct buf line; /* the one under way; freed by the caller */
    struct {
        char id[16];
        int64_t done, total;
    } layers[PULL_LAYERS_MAX];
    size_t n_layers;
    int64_t done, total; /* bytes of all layers seen so far */
    char image[72];      /* The ID of the result, which only podman reports. */
    char candidate[256]; /* The repository in which podman has last looked for a digest. */
};

/* -EIO: it has failed, the text says why. */
int pull_status_feed(struct pull_status *s, struct str bytes, struct err *err);
/* Would another try fail alike? By dockerd's words, as it has no codes for it. */
bool pull_error_is_final(const char *text);
