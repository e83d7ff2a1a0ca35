// SPDX-License-Identifier: Apache-2.0
/* Queries a podman service for the fingerprint of a driver. The calls block. */
#pragma once
#include "drivers/docker/engine.h"
#include "model/node.h"

/* Adds the attributes that describe the service, with names that begin with `prefix`, and sets
 * `ret->detected` if it responds. Returns a negative errno if it cannot run tasks. The query costs
 * podman up to a second of CPU time, so the attributes of `previous` are reused unless
 * `refreshes` is set, and also if the query times out. `previous` may be NULL. */
int podman_describe(struct engine *e, const char *prefix, const struct driver_info *previous,
                    bool refreshes, struct arena *a, struct driver_info *ret, struct err *err);
/* Returns 0 if the service responds. This also keeps it from exiting while it is idle. */
int podman_ping(struct engine *e, struct err *err);
