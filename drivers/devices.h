// SPDX-License-Identifier: Apache-2.0
/* The devices of a task, as its driver sees them. The task runner has already added their variables
 * to the environment and their mounts to the volumes, so a driver passes on only the device files.
 * The functions are pure, and their results borrow from their arguments. */
#pragma once
#include <sys/types.h>

#include "devices/report.h"
#include "systemd/launch.h"

struct driver_devices {
    struct objs own;     /* The task's host_device objects. */
    struct objs of_node; /* The host_device objects of the whole node. */
    struct objs files;   /* The device_file objects of `own`, each path once. */
    struct strs groups;  /* The supplementary groups that `own` asks for. */
    uid_t uid;           /* The task's user, if it is one of the host's. */
};

/* Fills in `files` and `groups` from `own`. Returns -EINVAL if two devices need the same path. */
int driver_devices_collect(struct arena *a, struct driver_devices *d, struct err *err);
/* Gives the variables that describe the devices. Returns 0 or -ENOMEM. */
int driver_devices_list_env(struct arena *a, const struct driver_devices *d, struct smap *ret);

/* Returns the mount with which the launcher creates the file for the task's user. Its kind is NULL
 * if memory is short. */
struct launch_bind driver_devices_bind(struct arena *a, const struct device_file *f);
/* For a task that uses the files with the host's owners and modes, this adds the groups that
 * `d->uid` needs to `d->groups`. Returns -EACCES if no group would help. The group of root is an
 * option only `in_container`. */
int driver_devices_add_groups(struct arena *a, struct driver_devices *d, bool in_container,
                              struct err *err);
/* Lets a unit use the files and no other hardware, and gives it the groups. It keeps what `spec`
 * already allows, and does nothing for a task without devices. Returns 0 or -ENOMEM. */
int driver_devices_allow(struct arena *a, const struct driver_devices *d, struct unit_spec *spec);
/* Returns another device of the node that has a file at or below `path`, or NULL. */
const struct host_device *driver_devices_find_foreign(const struct driver_devices *d,
                                                      const char *path);
