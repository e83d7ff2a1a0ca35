// SPDX-License-Identifier: Apache-2.0
/* Coordinates a container with systemd's stopping of the units around it. The calls block. They run
 * systemd's commands, because libsystemd would stay in the memory of every shim. */
#pragma once
#include <stdbool.h>
#include <sys/types.h>

/* Makes systemd stop the shim's unit before conmon, which would pass its SIGTERM on to the
 * container, whatever the task's kill_signal is. The container's own scope cannot be ordered like
 * this, because the OCI runtime waits for its stop while the shim waits for the runtime. */
void shutdown_order_conmon(const char *unit, const char *id);
/* Makes systemd stop the scope of dockerd's container after the users of CSI volumes. */
void shutdown_order_docker_plugin(const char *id);
/* Waits until conmon and the cleanup that it runs have ended, for at most half a minute. The stop
 * of the allocation's slice would kill that cleanup, which can leave podman 4.3 with a hidden mount
 * and unable to start any container (podman issue 17216). */
void shutdown_await_conmon(const char *id);
/* Returns whether the service manager of a rootless podman's user is stopping or has stopped. */
bool shutdown_of_user_has_begun(uid_t user);
