// SPDX-License-Identifier: Apache-2.0
/* Decides what an image's metadata may do on a node with restrictions. An image comes from the same
 * tenant as its job, so it gets nothing that the job could not ask for. docs/security.md has the
 * table of all metadata, including what needs no rule. The functions are pure. */
#pragma once
#include "base/arena.h"
#include "base/err.h"
#include "base/value.h"
#include "model/schema.h"

/* The request to podman has this label, which overrides that of the image and the job. With the
 * label PODMAN_SYSTEMD_UNIT, `podman auto-update` would restart any unit of the host. */
#define IMAGE_POLICY_LABEL "io.containers.autoupdate"
#define IMAGE_POLICY_LABEL_VALUE "disabled"

struct image_facts {
    struct val config;      /* The member Config of the image's description. */
    struct val annotations; /* Those of its manifest, if the engine copies them to containers. */
    struct val request;     /* The request that creates the container (request.h). */
    bool is_podman;
    bool protects_journal; /* The container may not choose its syslog identifier. */
};

/* Returns -EPERM if the image may not run. Otherwise it adds the names of the annotations that the
 * container must override with an empty value, because an OCI hook or runtime may act on them. */
int image_policy_check(const struct image_facts *f, struct arena *a, struct strs *ret_blanked,
                       struct err *err);
/* Returns the first annotation that configures the OCI runtime or the container's scope, or NULL.
 * With `of_container`, it skips those that the driver or containers.conf set. */
const char *image_policy_find_runtime_annotation(struct val annotations, bool of_container);
/* Returns whether podman of that version, such as "4.3.1", copies an image's annotations. */
bool image_policy_podman_copies_annotations(const char *version);
