// SPDX-License-Identifier: Apache-2.0
/* The file system of the fetcher: an empty root with the host's programs, as a task of `exec` has
 * them, and the directory that it writes to. Like such a task it sees no other process. */
#pragma once
#include "client/env/fetch_unit.h"
#include "systemd/launch.h"

/* The places of the program, of fetch_unit_spec.target and of fetch_unit_spec.content. */
#define FETCH_SANDBOX_PROGRAM "/.fetch/nomad"
#define FETCH_SANDBOX_TARGET "/.fetch/target"
#define FETCH_SANDBOX_CONTENT "/.fetch/content"

struct client_config;

/* The result is in `a` and borrows from both inputs. -ENOMEM. */
int fetch_sandbox_of(const struct client_config *cf, const struct fetch_unit_spec *spec,
                     struct arena *a, struct launch_sandbox *ret);
