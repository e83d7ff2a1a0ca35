// SPDX-License-Identifier: Apache-2.0
/* The `config` block of a podman task, with the names and defaults of Nomad's podman driver, and
 * its translation into the config of a Docker task. The functions are pure. */
#pragma once
#include "drivers/docker/config.h"

/* An archive that `image` names by its URL is downloaded to this file of the task's `local`. */
#define PODMAN_ARCHIVE_FILE ".nomad-image.tar"

struct podman_auth {
    struct registry_auth login;
    bool tls_verify;
};

struct podman_config {
    struct docker_config shared; /* The options that need no translation are decoded into this. */
    struct podman_auth *auth;
    struct val entrypoint; /* It is a list or a single string. */
    struct strs devices, selinux_opts;
    const char *apparmor_profile, *memory_reservation, *memory_swap, *shm_size, *socket;
    int64_t memory_swappiness;
};
extern const struct schema podman_config_schema;

/* Gives the equivalent Docker config, which borrows from `c`. To validate a job, pass NULL for `t`:
 * texts that a node has yet to interpolate are then skipped. Returns -EINVAL with a text. */
int podman_config_translate(const struct podman_config *c, const struct driver_task *t,
                            struct arena *a, struct docker_config *ret, struct err *err);
/* Returns the URL if `image` names an archive on a web server, and otherwise NULL. */
const char *podman_archive_url(const char *image);
