// SPDX-License-Identifier: Apache-2.0
/* Decides which image a name means for a Nomad namespace, so that no namespace can change that for
 * another. An engine has only one set of names, which are called shared here. If a job could
 * influence the result of a pull, or the pull would replace an image of the operator, the image
 * gets a private name instead (image_ref_private()), and the shared name is restored. A private
 * name takes precedence for its namespace.
 *
 * Two kinds of files record this. A guard exists while the engine may write a shared name for a
 * private pull, and has the ID that the name really means. A marker says that a job, and not the
 * operator, has brought the image of a shared name. All calls block. */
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
    const char *name;      /* The full name that has matched, which a pull would refresh. */
    struct val details;    /* The engine's description of the image, in Docker's form. */
};

/* Returns 1 if the node has the image, 0 if not, or a negative errno. */
int image_names_find(const struct image_names *n, const struct image_ref *image,
                     struct found_image *ret, struct err *err);
/* Returns whether a job of any namespace has pulled the image under its shared name. */
bool image_names_was_pulled(const struct image_names *n, const struct found_image *image);

struct name_change {
    const char *name;    /* The name is canonical, unless podman resolves it. */
    bool is_short;       /* podman resolves the name. */
    bool is_private;     /* The caller sets this if the job can influence the pull's result. */
    bool was_downloaded; /* The agent has pulled the name before, perhaps without a marker. */
    bool is_unsettled;   /* An abandoned pull of the name may still be running in the engine. */
};
/* Call these around a pull, with the lock of the name (image_lock.h). The first may set
 * `is_private`. `result` is 0 or a negative errno, and `has_ended` says whether the engine has
 * reported that result. */
int image_names_begin_pull(const struct image_names *n, struct name_change *c, struct err *err);
int image_names_end_pull(const struct image_names *n, const struct name_change *c, int result,
                         bool has_ended, struct err *err);

/* Restores the names of abandoned pulls, and removes the markers of images that are gone. */
void image_names_prune(const struct image_names *n, const char *lock_dir);
/* Gives an image a further name, which has a tag. Returns -ENOENT if there is no such image. */
int image_tag(struct engine *e, const char *image, const char *name, struct err *err);
