// SPDX-License-Identifier: Apache-2.0
/* Finds out whether the container engine can run tasks, and describes it in the node's attributes.
 * The host's settings are a struct docker_options. The calls block. */
#pragma once
#include "drivers/docker/options.h"
#include "drivers/driver.h"

/* These are the methods `fingerprint` and `is_well` of struct driver. */
void docker_fingerprint(const struct driver_host *h, struct arena *a, struct driver_info *ret);
bool docker_is_well(const struct driver_host *h);

/* Adds the engine's attributes, whose names begin with `prefix`, and sets `ret->detected` if it
 * responds. Returns a negative errno if it cannot run tasks. */
int docker_describe_engine(const struct driver_host *h, const char *prefix, struct arena *a,
                           struct driver_info *ret, struct err *err);
/* Adds the attributes that say that the driver is present and what it allows. */
void docker_describe_driver(const struct docker_options *o, const char *prefix, struct arena *a,
                            struct driver_info *ret);
