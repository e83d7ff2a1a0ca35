// SPDX-License-Identifier: Apache-2.0
/* Decides which image a name means for a Nomad namespace, so that no namespace can change that for
 * another. An engine has only one set of names, which are called shared here. A name means the
 * image that the namespace itself has pulled or loaded for it, and otherwise the operator's image.
 * A shared name that a job has written means nothing to anybody, and exists only for display.
 *
 * The result of every pull is therefore bound to a private name (image_ref_private()). Two kinds of
 * files keep the operator's names apart. A marker says that a job has written a shared name. A
 * guard exists while a pull may overwrite a name that has to be restored, and has the ID that the
 * name really means. All calls block. */
#pragma once
#include "drivers/docker/engine.h"
#include "drivers/docker/image_ref.h"

struct image_names {
    struct engine *e;
    struct arena *a; /* It owns all results. */
    const char *dir; /* It has the files. If it is empty, all namespaces share all names. */
    const char *ns;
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
/* Returns the shared name of a found image if that has the same ID now, or else its reference. */
const char *image_names_display(const struct image_names *n, const struct found_image *image);

struct name_change {
    struct image_ref image; /* Its name is canonical, unless podman resolves it. */
    bool is_restored;       /* The shared name gets its old image back after the pull. */
    bool was_downloaded;    /* The agent has pulled the name before, perhaps without a marker. */
    bool is_unsettled;      /* An abandoned pull of the name may still be running in the engine. */
    const char *pulled;     /* The caller sets this to the result's ID, or else its name. */
};
/* Call these around a pull, with the lock of the name (image_lock.h). The first sets `is_restored`
 * if the image is the operator's. `result` is 0 or a negative errno, and `has_ended` says whether
 * the engine has reported that result. */
int image_names_begin_pull(const struct image_names *n, struct name_change *c, struct err *err);
int image_names_end_pull(const struct image_names *n, const struct name_change *c, int result,
                         bool has_ended, struct err *err);

/* Restores the names of abandoned pulls, and removes the markers of images that are gone. */
void image_names_prune(const struct image_names *n, const char *lock_dir);
/* Gives an image a further name, which has a tag. Returns -ENOENT if there is no such image. */
int image_tag(struct engine *e, const char *image, const char *name, struct err *err);
