// SPDX-License-Identifier: Apache-2.0
/* Answers the client's and the validator's questions about how a driver runs its tasks, so that
 * they need not know what a container is or read a driver's options. The functions are pure. They
 * accept NULL for an unknown driver, and then describe a plain process. */
#pragma once
#include "drivers/driver.h"

/* Returns whether the tasks run in the launcher's sandbox. */
bool driver_is_sandboxed(const struct driver *d);
/* Returns whether a daemon runs the task, and the task's unit is only a shim in the host's network.
 * The daemon may be unavailable for a while, and a start then waits for it. */
bool driver_uses_daemon(const struct driver *d);

/* Returns whether `user` names a user of the host. Otherwise the task's directories must be
 * writable for every user ID, and closed to the host's users from above. */
bool driver_has_host_users(const struct driver *d);
/* Corrects the IDs of the unit's user to those that the task's processes have on the host. Returns
 * false, and changes nothing, if they are not known. `h` may be NULL if the node is not known. */
bool driver_find_owner(const struct driver_host *h, const struct task *t, uid_t *uid, gid_t *gid);

/* Returns the environment that the tasks inherit from the agent, or NULL. */
const char *const *driver_inherited_env(const struct driver *d);
/* Returns whether the tasks see this path of the host without a mount. */
bool driver_sees_host_path(const struct driver *d, const char *path);
/* Returns NULL if the tasks see the entry `name` of their directory. Otherwise it returns a remark
 * for the end of a message, which may be empty. */
const char *driver_hides_directory(const struct driver *d, struct str name);

enum network_kind driver_task_network(const struct task_group *g, const struct task *t);
/* Returns whether the task can join only a network that the driver's `network` unit holds. */
bool driver_needs_holder(const struct driver_host *h, const struct task *t);
/* Returns the map from port labels to the ports inside the task, or NULL. */
const struct val *driver_port_map(const struct task *t);
/* Adds the names of the task's options that have no effect because it is in the group's network.
 * Returns 0 or -ENOMEM. */
int driver_list_overridden_options(struct arena *a, const struct task_group *g,
                                   const struct task *t, struct strs *ret);

/* A driver may add a download of its own after the job's artifacts. The result borrows from `t`. */
size_t driver_count_artifacts(const struct task *t);
struct artifact driver_artifact_at(const struct task *t, size_t index);
