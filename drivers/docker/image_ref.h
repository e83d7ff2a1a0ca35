// SPDX-License-Identifier: Apache-2.0
/* The name of an image, as jobs write it. Pure. */
#pragma once
#include "base/arena.h"
#include "base/err.h"
#include "base/str.h"

struct image_ref {
    const char *name;       /* with its tag or digest, ":latest" if there was none */
    const char *registry;   /* "docker.io", "registry.example.com:5000" */
    bool latest;            /* a tag that moves: asked for again at each start */
    const char *local_name; /* It is NULL until image_ref_qualify() sets it. */
    bool is_short;          /* It has no registry, and was not qualified. */
};

/* "redis", "redis:7", "registry:5000/team/app@sha256:...", also with "https://" before it. -EINVAL:
 * no such name; nothing that would mean something in a request's path gets through. */
int image_ref_parse(struct arena *a, const char *text, struct image_ref *ret, struct err *err);
/* podman would match a name without a registry against the images of all registries. This gives it
 * Docker's meaning: an image of Docker Hub, or else `local_name`, which was built on the node. */
int image_ref_qualify(struct arena *a, struct image_ref *image);
/* Returns whether the registry is on the node itself, where any job may be listening. */
bool image_ref_is_loopback(const struct image_ref *image);

/* Returns -EPERM for a name that an engine could take for that of another image. */
int image_ref_check_unambiguous(const struct image_ref *image, struct err *err);
/* Returns whether a name can move to another image, unlike a digest or an ID. */
bool image_ref_is_tag(const char *name);
/* Returns the one spelling of a name, such as "docker.io/library/redis:7", or NULL if memory is
 * short. */
const char *image_ref_canonical(struct arena *a, const char *name);
/* Returns a name without its tag and digest, or NULL if memory is short. */
const char *image_ref_repository(struct arena *a, const char *name);
/* Returns whether two names are equal apart from their spelling, tags and digests. If `wanted` has
 * no registry and `as_short` is set, any registry will do. */
bool image_ref_has_repository(struct arena *a, const char *name, const char *wanted, bool as_short);
/* No such registry can exist (RFC 2606). */
#define IMAGE_PRIVATE_REGISTRY "nomad.invalid"
/* Returns the owner of a task's images, such as "team.17". A later namespace of the same name has
 * another create index, which is 0 for `default` and if the servers do not send it. Returns NULL if
 * memory is short. */
const char *image_ref_owner(struct arena *a, const char *ns, uint64_t ns_index);
struct str image_ref_owner_namespace(const char *owner);
/* Returns the name under which the engine keeps the image that `name` means for one owner
 * alone, or NULL if memory is short. The names of different owners never collide. */
const char *image_ref_private(struct arena *a, const char *owner, const char *name);
/* Returns the end of such a name, which is the same for all names of one owner. */
const char *image_ref_private_suffix(const char *private_name);
