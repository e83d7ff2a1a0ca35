// SPDX-License-Identifier: Apache-2.0
/* One pass of nomad-devices over the host. Each scan_*() function for a kind of device adds what it
 * finds to the report. All functions block, and allocate from the scan's arena. They end the
 * process if memory is short, because an incomplete report would make devices vanish. */
#pragma once
#include "devices/report.h"
#include "devices/settings.h"

/* A device of the kernel that has a device file. */
struct kernel_device {
    const char *syspath, *subsystem, *devname;
    const char *vendor_name, *product_name; /* They come from udev's database, or are NULL. */
};

struct scan {
    struct arena *arena;
    const struct device_settings *settings;
    const char *root;           /* It precedes each path. It is "" except in tests. */
    struct objs kernel_devices; /* Each is a kernel_device. */
    struct device_report report;
};

/* Fills in `kernel_devices` through sd-device. Returns 0 or a negative errno. */
int scan_enumerate(struct scan *s);

void scan_listed(struct scan *s);
void scan_drm(struct scan *s);
void scan_usb(struct scan *s);
void scan_cdi(struct scan *s);
/* Adds the devices of one CDI specification, in JSON or YAML. Returns 0 or a negative errno. */
int scan_cdi_text(struct scan *s, struct str text, struct err *err);
/* Loads the library if necessary. `previous` has the devices of the last scan, which stay listed as
 * unhealthy while NVML fails. */
void scan_nvidia(struct scan *s, const char *library, struct objs previous);

/* The remaining functions serve those above. */

/* These end the process if the result of an allocation is NULL or negative. */
void *scan_need(void *p);
void scan_check(int r);
char *scan_format(struct scan *s, const char *fmt, ...) printf_like(2, 3);
void scan_warn(struct scan *s, const char *text);
/* Returns a small file as one line of printable ASCII, or "" if it cannot be read. */
const char *scan_read(struct scan *s, const char *dir, const char *name);
/* Returns the number in a file, or -1. */
int64_t scan_read_number(struct scan *s, const char *dir, const char *name, int base);

struct host_device *scan_new_device(struct scan *s, const char *vendor, const char *type,
                                    const char *model, const char *id);
/* These set an attribute, unless the text is empty or the number is negative. */
void scan_set_text(struct scan *s, struct host_device *d, const char *name, const char *text);
void scan_set_number(struct scan *s, struct host_device *d, const char *name, int64_t number,
                     const char *unit);
/* Takes the locality from the nearest PCI device at or above a directory of sysfs. */
void scan_locate(struct scan *s, struct host_device *d, const char *syspath);
/* Does the same for the device's first file. */
void scan_locate_by_file(struct scan *s, struct host_device *d);

#define NVIDIA_UVM "/dev/nvidia-uvm"

enum { FILE_SHARED = 1, FILE_OPTIONAL = 2 };
/* Adds a device file and returns it. If it is missing, this returns NULL, and the device is
 * unhealthy unless the file is optional. */
struct device_file *scan_add_file(struct scan *s, struct host_device *d, const char *path,
                                  unsigned flags);
/* Adds the files of all kernel devices below a directory of sysfs. */
void scan_add_files_below(struct scan *s, struct host_device *d, const char *syspath);

struct device_stat {
    const char *name, *unit, *description;
    int64_t value; /* It is negative if it is not available. */
    int64_t total; /* It counts only if it is positive. */
};
/* Sets the statistics. The first one is also the summary. */
void scan_set_stats(struct scan *s, struct host_device *d, const struct device_stat *stats,
                    size_t n);

/* Adds the device to the report, unless the same hardware is already there under any name. */
void scan_offer(struct scan *s, struct host_device *d);
/* Moves the devices that the settings exclude to `report.ignored`. Call it last, so that they are
 * not offered under another name. */
void scan_drop_ignored(struct scan *s);
