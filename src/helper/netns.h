// SPDX-License-Identifier: Apache-2.0
/* Network namespaces, each bound to a file named after its allocation, so that it lives without a
 * process and systemd finds it. The calling thread is back in the host's when they return. */
#pragma once
#include <netlink/socket.h>

#include "base/err.h"
#include "base/uuid.h"

/* That of the allocation, made where it is missing, or that of a process if it is not 0. */
int netns_open(const char *dir, const struct uuid *alloc, int process, int *ret_fd,
               struct err *err);
/* ... or -ENOENT. */
int netns_find(const char *dir, const struct uuid *alloc, int *ret_fd);
/* None there is success. Its links go once the last process in it has ended. */
int netns_remove(const char *dir, const struct uuid *alloc, struct err *err);
int netns_each(const char *dir, void (*cb)(void *ctx, const struct uuid *alloc), void *ctx);

/* A route socket that speaks for that namespace. */
int netns_socket(int ns, struct nl_sock **ret, struct err *err);
/* Calls the function in that namespace. */
int netns_run(int ns, int (*cb)(void *ctx, struct err *err), void *ctx, struct err *err);
/* Runs it in a fresh namespace that is gone afterwards. */
int netns_try(int (*cb)(void *ctx, struct err *err), void *ctx, struct err *err);
