// SPDX-License-Identifier: Apache-2.0
/* A job may mount any part of its allocation's directory without being allowed to use the host's.
 * dockerd goes by paths, and a task can put a link anywhere in there; so what a path is at the
 * start is held by a mount that nobody but root reaches, until the container has its own. */
#pragma once
#include "base/err.h"
#include "drivers/docker/order.h"

/* What is not there becomes a directory. -EXDEV: it leads out of the allocation. A `user` other
 * than root is that of a rootless podman: it reaches the mounts too, and owns new directories. */
int mounts_make(const struct docker_order *o, uid_t user, struct err *err);
/* Those that are there. */
void mounts_drop(const struct docker_order *o);
