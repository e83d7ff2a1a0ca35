// SPDX-License-Identifier: Apache-2.0
/* The name of an image, as jobs write it. Pure. */
#pragma once
#include "base/arena.h"
#include "base/err.h"

struct image_ref {
    const char *name;       /* with its tag or digest, ":latest" if there was none */
    const char *registry;   /* "docker.io", "registry.example.com:5000" */
    bool latest;            /* a tag that moves: asked for again at each start */
    const char *local_name; /* It is NULL until image_ref_qualify() sets it. */
};

/* "redis", "redis:7", "registry:5000/team/app@sha256:...", also with "https://" before it. -EINVAL:
 * no such name; nothing that would mean something in a request's path gets through. */
int image_ref_parse(struct arena *a, const char *text, struct image_ref *ret, struct err *err);
/* podman would match a name without a registry against the images of all registries. This gives it
 * Docker's meaning: an image of Docker Hub, or else `local_name`, which was built on the node. */
int image_ref_qualify(struct arena *a, struct image_ref *image);
