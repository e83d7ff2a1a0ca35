// SPDX-License-Identifier: Apache-2.0
/* Describes the sandbox of the fetcher, the program that downloads artifacts (client/fetch). Like a
 * task of the `exec` driver, the fetcher gets an empty root with the host's programs and sees no
 * other process. Its target directory is mounted writable. fetch_unit.c passes the description to
 * the launcher. */
#pragma once
#include "client/env/fetch_unit.h"
#include "systemd/launch.h"

/* The paths inside the sandbox of the program, fetch_unit_spec.target and
 * fetch_unit_spec.content. */
#define FETCH_SANDBOX_PROGRAM "/.fetch/nomad"
#define FETCH_SANDBOX_TARGET "/.fetch/target"
#define FETCH_SANDBOX_CONTENT "/.fetch/content"
/* This directory has the certificates from SSL_CERT_FILE and SSL_CERT_DIR, if there are any. */
#define FETCH_SANDBOX_CA_DIR "/.fetch/ca"

struct client_config;

/* Builds the sandbox in `a`. The result borrows from `cf` and `spec`. Returns 0 or -ENOMEM. */
int fetch_sandbox_build(const struct client_config *cf, const struct fetch_unit_spec *spec,
                        struct arena *a, struct launch_sandbox *ret);
