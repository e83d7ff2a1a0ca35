// SPDX-License-Identifier: Apache-2.0
#include "devices/settings.h"

#include <errno.h>

#include "model/device.h"
#include "model/table.h"

#define B CHG_NONE

#define S struct listed_device
MESSAGE(listed_device_schema, "DeviceConfig", F(1, name, "Name", "name", FT_STR, B),
        F(2, paths, "Paths", "paths", FT_STRS, B),
        F(3, shared_paths, "SharedPaths", "shared_paths", FT_STRS, B),
        F(4, attributes, "Attributes", "attributes", FT_SMAP, B, .flags = FF_BLOCK),
        F(5, env, "Env", "env", FT_SMAP, B, .flags = FF_BLOCK));
#undef S

#define S struct device_settings
MESSAGE(device_settings_schema, "DeviceSettings", F(1, nvidia.enabled, "NVIDIA", NULL, FT_BOOL, B),
        F(2, nvidia.ignored_gpu_ids, "IgnoredGPUs", NULL, FT_STRS, B),
        F(3, nvidia.fingerprint_period, "NVIDIAPeriod", NULL, FT_DUR, B),
        F(4, usb.enabled, "USB", NULL, FT_BOOL, B),
        F(5, usb.included_vendor_ids, "IncludedVendors", NULL, FT_STRS, B),
        F(6, usb.excluded_vendor_ids, "ExcludedVendors", NULL, FT_STRS, B),
        F(7, usb.included_product_ids, "IncludedProducts", NULL, FT_STRS, B),
        F(8, usb.excluded_product_ids, "ExcludedProducts", NULL, FT_STRS, B),
        F(9, usb.fingerprint_period, "USBPeriod", NULL, FT_DUR, B),
        F(10, drm, "DRM", NULL, FT_BOOL, B), F(11, cdi, "CDI", NULL, FT_BOOL, B),
        F(12, ignored_ids, "IgnoredIDs", NULL, FT_STRS, B),
        F(13, listed, "Listed", NULL, FT_OMAP, B, .sub = &listed_device_schema));
#undef S

int device_usb_id_parse(const char *text)
{
    char *end;
    if (has_prefix(text, "0") && text[1] && text[1] != 'x') /* lsusb prints 0x0403 as 0403. */
        return -EINVAL;
    const long id = strtol(nonull(text), &end, has_prefix(text, "0x") ? 16 : 10);
    return isempty(text) || *end || id < 0 || id > UINT16_MAX ? -EINVAL : (int)id;
}

bool device_path_is_valid(const char *path)
{
    return has_prefix(path, "/dev/") && !strstr(path, "/.") && !strstr(path, "//") &&
           !has_suffix(path, "/") && !has_prefix(path, "/dev/shm/");
}

bool device_id_is_valid(const char *id)
{
    size_t n = 0;
    while (id && id[n] > ' ' && id[n] <= '~' && id[n] != ',')
        n++;
    return n > 0 && n <= 128 && !id[n];
}

static bool are_valid_paths(const struct strs *paths)
{
    for (size_t i = 0; i < paths->n; i++)
        if (!device_path_is_valid(paths->items[i]))
            return false;
    return true;
}

static const char *find_mistake(const char *id, const struct listed_device *d)
{
    const struct device_name name = device_name_parse(d->name);
    if (!device_id_is_valid(id))
        return "an ID has up to 128 ASCII characters, and no spaces or commas";
    if (!name.vendor.n || !name.type.n || !name.model.n || strlen(d->name) > 200)
        return "name must have the form vendor/type/model, and at most 200 bytes";
    if (!are_valid_paths(&d->paths) || !are_valid_paths(&d->shared_paths))
        return "paths must name device files below /dev";
    return NULL;
}

int device_settings_check(const struct device_settings *s, const void **ret_member, struct err *err)
{
    const struct strs *lists[] = {&s->usb.included_vendor_ids, &s->usb.excluded_vendor_ids,
                                  &s->usb.included_product_ids, &s->usb.excluded_product_ids};
    for (size_t i = 0; i < ARRAY_LEN(lists); i++)
        for (size_t k = 0; k < lists[i]->n; k++)
            if (device_usb_id_parse(lists[i]->items[k]) < 0) {
                *ret_member = lists[i];
                return err_set(
                    err, -EINVAL,
                    "wants numbers from 0 to 0xffff, with 0x before hexadecimal ones, found \"%s\"",
                    nonull(lists[i]->items[k]));
            }
    for (size_t i = 0; i < s->listed.n; i++) {
        const char *mistake = find_mistake(s->listed.items[i].key, s->listed.items[i].value);
        if (mistake) {
            *ret_member = &s->listed;
            return err_set(err, -EINVAL, "\"%s\": %s", s->listed.items[i].key, mistake);
        }
    }
    return 0;
}
