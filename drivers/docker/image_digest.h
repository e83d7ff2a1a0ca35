// SPDX-License-Identifier: Apache-2.0
/* Asks a registry which digest a tag has now, without changing any name of an image on the node.
 * The question goes through the engine, so that its mirrors, certificates and proxies apply. The
 * calls block, and `err` must not be NULL. */
#pragma once
#include "drivers/docker/engine.h"
#include "drivers/docker/image_ref.h"
#include "drivers/docker/order.h"

struct digest_query {
    struct engine *e;
    struct arena *a; /* It owns the result. */
    const struct docker_pull *order;
    const struct image_ref *image;
    const char *auth; /* The header X-Registry-Auth, or NULL. */
};

/* Gives the name to pull, such as "docker.io/library/redis@sha256:...". Returns -EIO if the
 * registry or the engine refuses, or an error of engine_open(). */
int image_digest_resolve(const struct digest_query *q, const char **ret, struct err *err);
/* Asks dockerd for the digest that `name` has in its registry, which proves the right to pull it.
 */
int image_digest_ask_dockerd(const struct digest_query *q, const char *name, const char **ret,
                             struct err *err);
