// SPDX-License-Identifier: Apache-2.0
/* Connects a task to the CSI manager (client/csi/manager.h), as the user of volumes or as a plugin.
 * The functions do nothing for other tasks. Everything runs on the event loop. */
#pragma once
#include "client/task/task_runner.h"

/* The first hook waits until all CSI volumes of the group are mounted. The second gives a plugin
 * its directories, and announces it while it runs. */
extern const struct hook hook_csi_volumes, hook_csi_plugin;

/* Sets the source of a mount whose other members are complete. A block device is added to
 * `t->devices` instead, and the source stays NULL. Returns -ENODEV if the volume is not mounted. */
int task_csi_resolve_mount(const struct task_runner *tr, struct arena *a, const char *volume_id,
                           struct driver_task *t, struct driver_mount *m, struct err *err);

/* Returns whether the task is a plugin that has not passed its latest probe. */
static inline bool task_csi_is_unready(const struct task_runner *tr)
{
    return tr->status.outages & 1U << OUTAGE_PLUGIN;
}

/* These return a plugin's directories on the host, or NULL if memory is short. */
const char *task_csi_socket_dir(const struct task_runner *tr, struct arena *a);
const char *task_csi_base_dir(const struct task_runner *tr, struct arena *a);
/* Returns the value of CSI_ENDPOINT, or NULL. */
const char *task_csi_endpoint(const struct task_runner *tr, struct arena *a, bool own_root);
/* Appends up to CSI_PLUGIN_MOUNTS mounts. Returns 0 or -ENOMEM. */
enum { CSI_PLUGIN_MOUNTS = 3 };
int task_csi_add_plugin_mounts(const struct task_runner *tr, struct arena *a,
                               struct driver_mount *mounts, size_t *n);
/* Makes systemd stop plugins after their users when the machine shuts down. Returns 0 or -ENOMEM.
 */
int task_csi_order_unit(const struct task_runner *tr, struct arena *a, struct unit_spec *spec);
