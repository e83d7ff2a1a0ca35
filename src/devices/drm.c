// SPDX-License-Identifier: Apache-2.0
/* Detects AMD and Intel GPUs by their DRM render nodes. */
#include "devices/scan.h"

enum { PCI_VENDOR_AMD = 0x1002, PCI_VENDOR_INTEL = 0x8086 };

static int64_t read_mib(struct scan *s, const char *dir, const char *name)
{
    const int64_t bytes = scan_read_number(s, dir, name, 10);
    return bytes < 0 ? -1 : bytes >> 20;
}

static void describe_amd(struct scan *s, struct host_device *d, const char *pci, bool is_suspended)
{
    const int64_t memory = read_mib(s, pci, "mem_info_vram_total");
    /* Reading the load would wake a suspended GPU. */
    const int64_t load = is_suspended ? 0 : scan_read_number(s, pci, "gpu_busy_percent", 10);
    const struct device_stat stats[] = {
        {"Memory state", "MiB", "Used and total memory", read_mib(s, pci, "mem_info_vram_used"),
         memory},
        {"GPU utilization", "%", "Share of time in which the GPU was busy", load},
    };
    scan_set_number(s, d, "memory", memory, "MiB");
    scan_set_stats(s, d, stats, ARRAY_LEN(stats));
    (void)scan_add_file(s, d, "/dev/kfd", FILE_SHARED | FILE_OPTIONAL);
}

static void add_gpu(struct scan *s, const struct kernel_device *render, const char *pci)
{
    const int64_t vendor = scan_read_number(s, pci, "vendor", 16);
    const int64_t product = scan_read_number(s, pci, "device", 16);
    if ((vendor != PCI_VENDOR_AMD && vendor != PCI_VENDOR_INTEL) || product < 0)
        return;
    /* Allocations refer to the model, so it must not change with an update of udev's database. */
    struct host_device *d =
        scan_new_device(s, vendor == PCI_VENDOR_AMD ? "amd" : "intel", "gpu",
                        scan_format(s, "0x%04x", (unsigned)product), strrchr(pci, '/') + 1);
    const char *power = scan_read(s, pci, "power/runtime_status");
    const char *card = scan_format(s, "%s/drm/card", pci);
    scan_set_text(s, d, "product", render->product_name);
    scan_locate(s, d, pci);
    (void)scan_add_file(s, d, render->devname, 0);
    OBJS_FOR (const struct kernel_device, k, s->kernel_devices)
        if (has_prefix(k->syspath, card))
            (void)scan_add_file(s, d, k->devname, FILE_OPTIONAL);
    if (vendor == PCI_VENDOR_AMD)
        describe_amd(s, d, pci, streq(power, "suspended"));
    if (streq(power, "error"))
        d->problem = "the kernel reports a power management error";
    scan_offer(s, d);
}

void scan_drm(struct scan *s)
{
    OBJS_FOR (const struct kernel_device, k, s->kernel_devices) {
        const char *end = strstr(k->syspath, "/drm/renderD");
        if (end && s->settings->drm)
            add_gpu(s, k, scan_format(s, "%.*s", (int)(end - k->syspath), k->syspath));
    }
}
