// SPDX-License-Identifier: Apache-2.0
/* Manages the allocations' network namespaces for nomad-helper. Each is bind-mounted on a file in
 * `dir` that is named after the allocation, so it persists without a process and systemd can start
 * tasks in it. Every function returns with the calling thread in the host's namespace. */
#pragma once
#include <netlink/socket.h>

#include "base/err.h"
#include "base/uuid.h"

/* Opens the allocation's namespace, creating it if needed. If `process` is not 0, the namespace of
 * that PID becomes the allocation's instead. */
int netns_open(const char *dir, const struct uuid *alloc, int process, int *ret_fd,
               struct err *err);
/* Opens the allocation's existing namespace, or returns -ENOENT. */
int netns_find(const char *dir, const struct uuid *alloc, int *ret_fd);
/* Unmounts the namespace, and succeeds if there is none. Its interfaces disappear once its last
 * process has exited. */
int netns_remove(const char *dir, const struct uuid *alloc, struct err *err);
/* Calls `cb` for each allocation that has a namespace file. */
int netns_foreach(const char *dir, void (*cb)(void *ctx, const struct uuid *alloc), void *ctx);

/* Creates a route netlink socket in the namespace `ns`. The caller frees it. */
int netns_socket(int ns, struct nl_sock **ret, struct err *err);
/* Calls `cb` in the namespace `ns` and returns its result. */
int netns_run(int ns, int (*cb)(void *ctx, struct err *err), void *ctx, struct err *err);
/* Calls `cb` in a new, temporary namespace and returns its result. */
int netns_run_temporary(int (*cb)(void *ctx, struct err *err), void *ctx, struct err *err);
