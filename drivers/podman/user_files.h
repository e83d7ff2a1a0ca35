// SPDX-License-Identifier: Apache-2.0
/* podman reads a container's /etc/passwd and /etc/group while it holds the container's lock. A pipe
 * or a device there stalls it for ever, and with it every command that lists containers. */
#pragma once
#include "drivers/docker/engine.h"

/* Call it between the creation and the start. Returns -EPERM for such a file. The call blocks. */
int podman_check_user_files(struct engine *e, const char *container, struct arena *a,
                            struct err *err);
