// SPDX-License-Identifier: Apache-2.0
/* The network half of nomad-helper. It applies validated requests (message.h) to the kernel's
 * namespaces, interfaces and firewall rules, and repairs these when other programs change them. The
 * helper's main loop calls networks_handle() for each network request, and networks_repair()
 * periodically and after change notifications. All calls block. */
#pragma once
#include "base/list.h"
#include "helper/message.h"

struct networks;

/* Opens the netlink sockets. `run_dir` is the agent's run directory, which holds the namespaces. */
int networks_new(const char *run_dir, struct networks **ret, struct err *err);
struct networks *networks_free(struct networks *n); /* Accepts NULL and returns NULL. */
/* Handles a request and fills in `ret`, allocating in `a`. The caller sets the response's `error`
 * and `text` from the result. */
int networks_handle(struct networks *n, const struct helper_request *q, struct arena *a,
                    struct helper_response *ret, struct err *err);
/* Restores the bridge, the rules and the forwarding settings that other programs have changed. It
 * skips allocations for which a process in `workers` (workers.h) is running CNI plugins. Returns 1
 * if it has to be called again. */
int networks_repair(struct networks *n, const struct list *workers, struct err *err);
/* Call this when an interface has changed. It lets the next repair attach links again. */
void networks_check_links(struct networks *n);
/* Call this before the helper stops. Without allocations it turns the interfaces' forwarding off,
 * because nobody would restore the rule that limits it. */
void networks_suspend(struct networks *n);
/* Removes all networks and everything else that the helper has changed on the host. */
int networks_uninstall(struct networks *n, struct err *err);
/* Returns whether CNI plugins have something to remove for the allocation. */
bool networks_have_plugins(const struct networks *n, const struct uuid *alloc);
