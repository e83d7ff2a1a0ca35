// SPDX-License-Identifier: Apache-2.0
/* Keeps the devices with which a task's process was started. They are pinned before each start, so
 * that exec sessions get the same files and a replugged device can be recognized, also after an
 * agent restart. client/alloc/alloc_devices.h has the hook. Everything runs on the event loop. */
#pragma once
#include "client/task/task_runner.h"

/* Returns the allocated_device objects that the scheduler has given to the task. */
struct objs task_devices_assigned(const struct task_runner *tr);
/* Sets `*ret` to the name and ID of the assigned instance with that index, if there is one. */
bool task_devices_key(const struct task_runner *tr, size_t index, struct host_device *ret);
/* Appends the task's members of client_env.devices to `to`. Returns 0 or -ENOMEM. */
int task_devices_list(const struct task_runner *tr, struct arena *a, struct objs *to);

/* Pins copies of the task's current devices. Returns 0 or -ENOMEM. */
int task_devices_pin(struct task_runner *tr);
/* Loads the devices that an earlier agent has pinned, unless some are pinned already. */
void task_devices_restore(struct task_runner *tr);
/* Returns the pinned host_device objects. */
struct objs task_devices_pinned(const struct task_runner *tr);
void task_devices_release(struct task_runner *tr);

/* Fills in `t->devices` and gives the devices' variables. Returns 0 or a negative errno. */
int task_devices_resolve(const struct task_runner *tr, struct arena *a, struct driver_task *t,
                         struct smap *ret_env, struct err *err);
/* Adds the devices' mounts to `t->mounts`. Returns 0 or -ENOMEM. */
int task_devices_add_mounts(struct arena *a, const struct driver *d, struct driver_task *t);
