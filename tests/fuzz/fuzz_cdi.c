// SPDX-License-Identifier: Apache-2.0
/* A CDI specification is either refused as a whole, or yields devices that a node can register. */
#include "devices/scan.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    cleanup_arena struct arena *a = arena_new(0);
    static const struct device_settings settings;
    struct scan s = {a, &settings, .root = "/nonexistent"};
    struct err err = {0};
    const char *text = arena_strndup(a, (const char *)data, size);
    if (scan_cdi_text(&s, str_n(text, size), &err) < 0 && s.report.devices.n > 0)
        abort();
    OBJS_FOR (const struct host_device, d, s.report.devices)
        if (isempty(d->vendor) || isempty(d->type) || !device_id_is_valid(d->id) ||
            host_device_find(s.report.devices, d) != d)
            abort();
    return 0;
}
