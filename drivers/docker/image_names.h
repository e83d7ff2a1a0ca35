// SPDX-License-Identifier: Apache-2.0
/* Decides which image a name means for a Nomad namespace, so that no namespace can change that for
 * another. An engine has only one set of tags. On a shared node, all of them belong to the
 * operator, because a job never writes one: it pulls a digest (image_digest.h), and the result is
 * bound to a private name of its namespace (image_ref_private()). A name means the image that the
 * namespace itself has pulled or loaded for it, and otherwise the operator's image.
 *
 * A job can make podman add any digest to any image. Everything that a job stores therefore has a
 * name that shows it, and the digests of an image count only while it has never had such a name.
 *
 * The engine holds all state, so an interrupted pull leaves nothing to undo. All calls block. */
#pragma once
#include "drivers/docker/engine.h"
#include "drivers/docker/image_ref.h"

struct image_names {
    struct engine *e;
    struct arena *a; /* It owns all results. */
    bool is_shared;  /* The node is shared. Otherwise all namespaces have the same names. */
    const char *owner;
};

struct found_image {
    const char *id;
    const char *reference; /* The engine knows the image by this name or ID. */
    const char *name;      /* The name that has matched, which a pull would refresh. */
    bool is_own;           /* The namespace has pulled or loaded it, so `reference` is private. */
    struct val details;    /* The engine's description of the image, in Docker's form. */
};

/* Returns 1 if the node has the image, 0 if not, or a negative errno. */
int image_names_find(const struct image_names *n, const struct image_ref *image,
                     struct found_image *ret, struct err *err);
/* Returns whether a pull of the name is bound to the namespace. An ID needs no binding. */
bool image_names_binds(const struct image_names *n, const char *name);
/* Returns the private name to which a pull of the image is bound, or NULL if memory is short. */
const char *image_names_binding(const struct image_names *n, const struct image_ref *image);
/* Returns the most readable reference to a found image, such as "redis:7@sha256:...". */
const char *image_names_display(const struct image_names *n, const struct found_image *image);
/* Returns whether an image has that name with a digest, and no tag of the operator. */
bool image_names_has_only_digest(const struct image_names *n, const char *name);
/* Returns 1 if an image has that ID or name with a digest, 0 if not, or a negative errno. podman's
 * own lookup would accept an image of any repository. */
int image_names_inspect_pinned(const struct image_names *n, const char *name, bool *ret_has_tag);

/* Gives an image a further name, which has a tag. Returns -ENOENT if there is no such image. */
int image_tag(struct engine *e, const char *image, const char *name, struct err *err);
/* podman takes a short name for a tag below "localhost/" if there is one, although a pull writes
 * another. This then replaces the name with the other tag.
 * Returns 1 if `name` can be used, 0 if there is no such tag, or a negative errno. */
int image_names_expand_pulled(const struct image_names *n, const char **name);
