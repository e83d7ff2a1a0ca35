// SPDX-License-Identifier: Apache-2.0
/* The agent's settings for device detection, which docs/devices.md describes. The agent parses its
 * configuration into this struct and passes it to nomad-devices on standard input. */
#pragma once
#include "base/err.h"
#include "model/schema.h"

/* A `device "ID" { ... }` block of the client's configuration. */
struct listed_device {
    const char *name; /* It has the form VENDOR/TYPE/MODEL. */
    struct strs paths, shared_paths;
    struct smap attributes, env;
};

struct device_settings {
    struct {
        bool enabled;
        struct strs ignored_gpu_ids;
        nsec_t fingerprint_period;
    } nvidia;
    struct {
        bool enabled;
        struct strs included_vendor_ids, excluded_vendor_ids;
        struct strs included_product_ids, excluded_product_ids;
        nsec_t fingerprint_period;
    } usb;
    bool drm, cdi;
    struct strs ignored_ids;
    struct omap listed; /* It maps an ID to a listed_device. */
};

extern const struct schema listed_device_schema, device_settings_schema;

/* On failure, this returns -EINVAL and points `*ret_member` at the invalid member. */
int device_settings_check(const struct device_settings *s, const void **ret_member,
                          struct err *err);
/* Parses a decimal or hexadecimal ("0x") USB vendor or product ID. Returns it, or -EINVAL. */
int device_usb_id_parse(const char *text);
/* Returns whether a task can be given a device file at this path. */
bool device_path_is_valid(const char *path);
/* Returns whether the ID can be part of a comma-separated list. */
bool device_id_is_valid(const char *id);
