// SPDX-License-Identifier: Apache-2.0
/* Reads a container's output from conmon, the process that podman starts beside each container.
 * This connection does not depend on podman's service or on the logging driver, so a restart of the
 * service loses nothing. conmon holds up the container while nobody reads. */
#pragma once
#include <stdbool.h>
#include <sys/types.h>

/* Connects to the socket in the container's bundle directory, on which `user` must listen. Returns
 * a descriptor or a negative errno. */
int conmon_connect(const char *bundle, uid_t user);
/* Copies the output to the descriptors 1 and 2 until none has come for `timeout_ms`. Returns false
 * once conmon has closed the connection. */
bool conmon_copy_output(int fd, int timeout_ms);
