// SPDX-License-Identifier: Apache-2.0
/* The protocol of nomad-devices, the program that detects devices for the agent. Its argument is
 * one of the two sources below, and its standard input is an encoded device_settings. It writes a
 * device_report with model_encode_framed() after each hot-plug event, and at least once in each
 * DEVICE_REPORT_INTERVAL. It exits when its output is closed. The functions here are pure. */
#pragma once
#include "model/device.h"

#define DEVICE_PROGRAM "nomad-devices"
/* NVML has its own process, so that other devices are unaffected if it hangs or crashes. */
#define DEVICE_SOURCE_NVIDIA "nvidia"
#define DEVICE_SOURCE_HOST "host"
#define DEVICE_REPORT_INTERVAL (10 * NSEC_SEC)
#define DEVICE_CDI_FILES "/{etc,run}/cdi/*.{json,yaml}" /* This is a pattern for glob(). */
#define DEVICE_MISSING "the node does not detect it"
#define DEVICE_NVIDIA_VARIABLE "NVIDIA_VISIBLE_DEVICES"

struct device_file {
    const char *host_path;         /* It contains no symbolic links. */
    const char *path;              /* A task with its own root sees the file here. */
    uint64_t mode, rdev, uid, gid; /* These come from stat(). */
    bool is_read_only;
    bool is_shared; /* Other devices need it too, as with /dev/nvidiactl. */
};

struct device_mount {
    const char *host_path, *path;
    bool is_read_only;
};

/* One instance, with everything that a task needs to use it. */
struct host_device {
    const char *vendor, *type, *model, *id;
    const char *problem;              /* It is empty if the device is healthy. */
    struct device_locality *locality; /* It may be NULL. */
    struct omap attributes;           /* Each is a device_attribute. */
    struct objs files;                /* Each is a device_file, and the main one is first. */
    struct objs mounts;               /* Each is a device_mount. */
    struct smap env;
    const char *id_variable;  /* If it is set, this variable lists the IDs of a task's devices. */
    struct strs groups;       /* The task gets these numeric supplementary groups. */
    struct strs unapplied;    /* These parts of its CDI specification are not supported. */
    struct val stats;         /* It has the form of Nomad's DeviceStats, or is null. */
    uint64_t n_missing_files; /* It counts its own files that are required but not in `files`. */
};

struct device_report {
    struct objs devices; /* Each is a host_device. */
    struct strs warnings;
    struct objs ignored; /* Each is a host_device that the settings exclude. */
};

extern const struct schema host_device_schema, device_report_schema;

/* Returns whether both files lead to the same device of the kernel. */
bool device_file_equal(const struct device_file *a, const struct device_file *b);
/* Returns whether `devices` has the same name and ID, or the same hardware under another name. */
bool host_device_is_duplicate(const struct host_device *d, struct objs devices);
/* Returns whether the report offers or ignores the hardware, which later sources then omit. */
bool device_report_covers(const struct device_report *report, const struct host_device *d);
/* Returns whether a file of the device has a new number, or another device has an old one. */
bool host_device_is_renumbered(const struct host_device *old, struct objs devices);
/* Returns the member of `devices` with the vendor, type, model and ID of `key`, or NULL. */
struct host_device *host_device_find(struct objs devices, const struct host_device *key);
/* Arranges devices into the device_groups of a node, which borrow from them. Returns the number of
 * devices that exceed the limits of a node and are left out, or -ENOMEM. */
int host_devices_group(struct arena *a, struct objs devices, struct objs *ret);
/* Returns a list in the form of Nomad's DeviceGroupStats, which borrows nothing. */
struct val host_devices_list_stats(struct arena *a, struct objs devices);
