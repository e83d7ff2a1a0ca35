// SPDX-License-Identifier: Apache-2.0
/* What the helper does for networks: checked requests in, the kernel's state out. */
#pragma once
#include "base/list.h"
#include "helper/message.h"

struct networks;

/* run_dir: the agent's, which has the namespaces. Borrowed. */
int networks_new(const char *run_dir, struct networks **ret, struct err *err);
struct networks *networks_free(struct networks *n); /* accepts NULL, returns NULL */
/* The answer's error and text are the caller's to fill. */
int networks_do(struct networks *n, const struct helper_request *q, struct arena *a,
                struct helper_answer *ret, struct err *err);
/* Restores the bridge, the rules and the forwarding settings that others have changed. It leaves
 * the allocations of `workers` (workers.h) alone. Returns 1 if it has to be called again. */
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
