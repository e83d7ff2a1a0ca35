// SPDX-License-Identifier: Apache-2.0
/* Lists the kernel's devices with sd-device. */
#include <systemd/sd-device.h>

#include "devices/scan.h"

static const char *copy_property(struct scan *s, sd_device *device, const char *name)
{
    const char *value;
    return sd_device_get_property_value(device, name, &value) < 0 ? NULL
                                                                  : scan_format(s, "%s", value);
}

static void add_device(struct scan *s, sd_device *device)
{
    const char *syspath, *subsystem, *devname;
    sd_device *named = device;
    if (sd_device_get_syspath(device, &syspath) < 0 ||
        has_prefix(syspath, "/sys/devices/virtual/") ||
        sd_device_get_subsystem(device, &subsystem) < 0 ||
        sd_device_get_devname(device, &devname) < 0 ||
        (streq(subsystem, "drm") && sd_device_get_parent(device, &named) < 0))
        return;
    const struct kernel_device k = {
        .syspath = scan_format(s, "%s", syspath),
        .subsystem = scan_format(s, "%s", subsystem),
        .devname = scan_format(s, "%s", devname),
        .vendor_name = copy_property(s, named, "ID_VENDOR_FROM_DATABASE"),
        .product_name = copy_property(s, named, "ID_MODEL_FROM_DATABASE"),
    };
    scan_check(
        objs_add(s->arena, &s->kernel_devices, scan_need(arena_memdup(s->arena, &k, sizeof(k)))));
}

int scan_enumerate(struct scan *s)
{
    static const char *const for_usb[] = {"usb",   "usbmisc", "tty",         "hidraw",
                                          "input", "sound",   "video4linux", "dvb"};
    cleanup_with(sd_device_enumerator_unrefp) sd_device_enumerator *e = NULL;
    int r = sd_device_enumerator_new(&e);
    if (r >= 0) /* A host may run without udev. */
        r = sd_device_enumerator_allow_uninitialized(e);
    if (r >= 0)
        r = sd_device_enumerator_add_match_subsystem(e, "drm", true);
    for (size_t i = 0; r >= 0 && s->settings->usb.enabled && i < ARRAY_LEN(for_usb); i++)
        r = sd_device_enumerator_add_match_subsystem(e, for_usb[i], true);
    if (r < 0)
        return r;
    for (sd_device *d = sd_device_enumerator_get_device_first(e); d;
         d = sd_device_enumerator_get_device_next(e))
        add_device(s, d);
    return 0;
}
