// SPDX-License-Identifier: Apache-2.0
/* Describes the devices that a node offers and that a task is given, with Nomad's field names.
 * A node lists its devices in groups, whose instances have the same vendor, type, model and
 * attributes. Several groups may have the same name, but an ID is unique among them. */
#pragma once
#include "model/job.h"

enum { DEVICES_FORMAT = 10 }; /* The log format that introduced devices. */
enum { DEVICE_GROUPS_MAX = 256, DEVICE_INSTANCES_MAX = 4096 }; /* These apply to one node. */
enum { DEVICE_BLOCKS_MAX = 64 }; /* This applies to all tasks of a group together. */

/* A node with devices sets this attribute to the number of their groups. Servers before
 * DEVICES_FORMAT store only the attribute, and later ones then make the node register again. */
#define DEVICE_GROUPS_ATTRIBUTE "unique.devices.groups"

/* At most one of the four values is set. If none is, the value is the empty string. */
struct device_attribute {
    struct val real;
    int64_t integer;
    const char *text;
    int8_t boolean;
    const char *unit; /* Only numbers have one. */
};
struct device_locality {
    const char *pci_bus_id;
    const char *numa_node; /* It is a decimal number, or empty if unknown. Nomad lacks it. */
};
struct device_instance {
    const char *id;
    bool healthy;
    const char *health_description;
    struct device_locality *locality; /* It may be NULL. */
};
struct device_group {
    const char *vendor, *type, *model;
    struct objs instances;  /* Each is a device_instance. */
    struct omap attributes; /* Each is a device_attribute. */
};
/* These instances satisfy one `device` block. They are all from one group. */
struct allocated_device {
    const char *vendor, *type, *model;
    struct strs ids;
};

extern const struct schema device_attribute_schema, device_locality_schema, device_instance_schema,
    device_group_schema, allocated_device_schema;

/* These are the parts of TYPE, VENDOR/TYPE or VENDOR/TYPE/MODEL. An empty part matches anything. */
struct device_name {
    struct str vendor, type, model;
};
struct device_name device_name_parse(const char *text);
/* Returns whether a job's label selects a device. A USB device has decimal IDs in its name, and is
 * also selected by their four hexadecimal digits, as lsusb prints them. */
bool device_label_matches(struct device_name label, struct device_name device);
/* Returns the device's name with hexadecimal IDs, or unchanged if it has none. */
struct device_hex_ids {
    char vendor[5], model[5];
};
struct device_name device_name_in_hex(struct device_name device, struct device_hex_ids *scratch);
/* Returns whether one device could have both names. */
bool device_names_overlap(struct device_name a, struct device_name b);
struct device_name device_group_name(const struct device_group *g);

size_t group_count_device_blocks(const struct task_group *g);

/* Returns whether the devices have the group's vendor, type and model. */
bool device_is_of_group(const struct allocated_device *d, const struct device_group *g);
/* Returns the instance with one of the IDs of `d` among a node's groups, or NULL. */
const struct device_instance *device_find(struct objs groups, const struct allocated_device *d,
                                          const char *id);

/* Reads a number with an optional unit, such as "2 GiB", or else a boolean, or else a string. The
 * result borrows the text. */
struct device_attribute device_attribute_parse(const char *text);
bool device_attribute_is_text(const struct device_attribute *v);
struct device_attribute_text {
    char z[64];
};
/* Returns the value with its unit. The result points into `v` or `scratch`. */
const char *device_attribute_format(const struct device_attribute *v,
                                    struct device_attribute_text *scratch);
/* Compares two booleans, or two numbers of the same dimension, and gives -1, 0 or 1. Returns false
 * for any other pair. */
bool device_attribute_compare(const struct device_attribute *a, const struct device_attribute *b,
                              int *ret_order);
