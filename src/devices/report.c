// SPDX-License-Identifier: Apache-2.0
#include "devices/report.h"

#include <errno.h>
#include <sys/stat.h>

#include "model/json.h"
#include "model/table.h"

#define B CHG_NONE

#define S struct device_file
static const struct field file_fields[] = {
    F(1, host_path, "HostPath", NULL, FT_STR, B),
    F(2, path, "Path", NULL, FT_STR, B),
    F(3, mode, "Mode", NULL, FT_UINT, B),
    F(4, rdev, "Rdev", NULL, FT_UINT, B),
    F(5, uid, "UID", NULL, FT_UINT, B),
    F(6, gid, "GID", NULL, FT_UINT, B),
    F(7, is_read_only, "ReadOnly", NULL, FT_BOOL, B),
    F(8, is_shared, "Shared", NULL, FT_BOOL, B),
};
static SCHEMA(file_schema, "DeviceFile", file_fields);
#undef S

#define S struct device_mount
static const struct field mount_fields[] = {
    F(1, host_path, "HostPath", NULL, FT_STR, B),
    F(2, path, "Path", NULL, FT_STR, B),
    F(3, is_read_only, "ReadOnly", NULL, FT_BOOL, B),
};
static SCHEMA(mount_schema, "DeviceMount", mount_fields);
#undef S

#define S struct host_device
MESSAGE(host_device_schema, "HostDevice", F(1, vendor, "Vendor", NULL, FT_STR, B),
        F(2, type, "Type", NULL, FT_STR, B), F(3, model, "Name", NULL, FT_STR, B),
        F(4, id, "ID", NULL, FT_STR, B), F(5, problem, "Problem", NULL, FT_STR, B),
        F(6, locality, "Locality", NULL, FT_OBJ, B, .sub = &device_locality_schema),
        F(7, attributes, "Attributes", NULL, FT_OMAP, B, .sub = &device_attribute_schema),
        F(8, files, "Files", NULL, FT_OBJS, B, .sub = &file_schema),
        F(9, mounts, "Mounts", NULL, FT_OBJS, B, .sub = &mount_schema),
        F(10, env, "Env", NULL, FT_SMAP, B), F(11, id_variable, "IDVariable", NULL, FT_STR, B),
        F(12, groups, "Groups", NULL, FT_STRS, B), F(13, unapplied, "Unapplied", NULL, FT_STRS, B),
        F(14, stats, "Stats", NULL, FT_VAL, B),
        F(15, n_missing_files, "MissingFiles", NULL, FT_UINT, B));
#undef S

#define S struct device_report
MESSAGE(device_report_schema, "DeviceReport",
        F(1, devices, "Devices", NULL, FT_OBJS, B, .sub = &host_device_schema),
        F(2, warnings, "Warnings", NULL, FT_STRS, B),
        F(3, ignored, "Ignored", NULL, FT_OBJS, B, .sub = &host_device_schema));
#undef S

bool device_file_equal(const struct device_file *a, const struct device_file *b)
{
    return a->rdev == b->rdev && S_ISBLK(a->mode) == S_ISBLK(b->mode);
}

static bool owns_file(const struct host_device *d, const struct device_file *f)
{
    OBJS_FOR (const struct device_file, own, d->files)
        if (!own->is_shared && device_file_equal(own, f))
            return true;
    return false;
}

static bool have_same_name(const struct host_device *a, const struct host_device *b)
{
    return streq(a->model, b->model) && streq(a->vendor, b->vendor) && streq(a->type, b->type);
}

struct host_device *host_device_find(struct objs devices, const struct host_device *key)
{
    OBJS_FOR (struct host_device, d, devices)
        if (streq(d->id, key->id) && have_same_name(d, key))
            return d;
    return NULL;
}

/* Counts the files that both devices own. */
static size_t count_common_files(const struct host_device *a, const struct host_device *b)
{
    size_t n = 0;
    OBJS_FOR (const struct device_file, f, a->files)
        n += !f->is_shared && owns_file(b, f);
    return n;
}

/* Devices of one kind may have a control file in common if each also has a file of its own. */
static bool is_same_hardware(const struct host_device *a, const struct host_device *b)
{
    const size_t n = count_common_files(a, b);
    return n > 0 && (!streq(a->vendor, b->vendor) || !streq(a->type, b->type) ||
                     n >= MIN(count_common_files(a, a) + a->n_missing_files,
                              count_common_files(b, b) + b->n_missing_files));
}

/* The operator shares hardware through devices that have no file of their own. */
static bool shares_hardware_of(const struct host_device *sharer, const struct host_device *d)
{
    if (sharer->n_missing_files || count_common_files(sharer, sharer))
        return false;
    OBJS_FOR (const struct device_file, f, sharer->files)
        if (owns_file(d, f))
            return true;
    return false;
}

bool host_device_is_duplicate(const struct host_device *d, struct objs devices)
{
    OBJS_FOR (const struct host_device, other, devices)
        if (is_same_hardware(d, other) || shares_hardware_of(other, d))
            return true;
    return host_device_find(devices, d) != NULL;
}

bool device_report_covers(const struct device_report *report, const struct host_device *d)
{
    return host_device_is_duplicate(d, report->devices) ||
           host_device_is_duplicate(d, report->ignored);
}

static bool has_new_number(const struct host_device *now, const struct device_file *old)
{
    OBJS_FOR (const struct device_file, f, now->files)
        if (streq(f->path, old->path))
            return !device_file_equal(f, old);
    return false;
}

/* Only the main file has to stay, because a task may detach the drivers that provide the others. */
bool host_device_is_renumbered(const struct host_device *old, struct objs devices)
{
    const struct host_device *now = host_device_find(devices, old);
    if (now && isempty(now->problem) && now->files.n && old->files.n &&
        !device_file_equal(now->files.items[0], old->files.items[0]))
        return true;
    OBJS_FOR (const struct device_file, f, old->files) {
        if (now && isempty(now->problem) && has_new_number(now, f))
            return true;
        if (f->is_shared || (now && owns_file(now, f)))
            continue;
        OBJS_FOR (const struct host_device, other, devices)
            if (owns_file(other, f))
                return true;
    }
    return false;
}

static struct device_group *find_group(struct objs groups, const struct device_group *empty)
{
    OBJS_FOR (struct device_group, g, groups) {
        struct device_group head = *g;
        head.instances = (struct objs){0};
        if (model_equal(&device_group_schema, &head, empty, true))
            return g;
    }
    return NULL;
}

/* NVIDIA GPUs of one model differ in their slot's bandwidth or in having a display, and must still
 * be requested together. As with Nomad's plugin, the first one describes them all. */
static struct omap attributes_for_group(struct objs devices, const struct host_device *d)
{
    const void *memory =
        streq(d->id_variable, DEVICE_NVIDIA_VARIABLE) ? omap_get(&d->attributes, "memory") : NULL;
    for (size_t i = 0; memory && i < devices.n; i++) {
        const struct host_device *first = devices.items[i];
        const void *other = omap_get(&first->attributes, "memory");
        if (other && have_same_name(first, d) &&
            model_equal(&device_attribute_schema, memory, other, true))
            return first->attributes;
    }
    return d->attributes;
}

int host_devices_group(struct arena *a, struct objs devices, struct objs *ret)
{
    struct objs groups = {0};
    int n_omitted = 0;
    OBJS_FOR (const struct host_device, d, devices) {
        const struct device_group empty = {d->vendor, d->type, d->model,
                                           .attributes = attributes_for_group(devices, d)};
        struct device_group *g = find_group(groups, &empty);
        if (d_i >= DEVICE_INSTANCES_MAX || (!g && groups.n == DEVICE_GROUPS_MAX)) {
            n_omitted++;
            continue;
        }
        if (!g && (!(g = arena_memdup(a, &empty, sizeof(empty))) || objs_add(a, &groups, g) < 0))
            return -ENOMEM;
        struct device_instance *x = arena_new_of(a, struct device_instance);
        if (!x || objs_add(a, &g->instances, x) < 0)
            return -ENOMEM;
        *x = (struct device_instance){d->id, isempty(d->problem), d->problem, d->locality};
    }
    *ret = groups;
    return n_omitted;
}

static void write_group_stats(struct json_writer *w, struct objs devices,
                              const struct host_device *first)
{
    const struct skv names[] = {
        {"Vendor", first->vendor}, {"Type", first->type}, {"Name", first->model}};
    jw_obj_begin(w);
    for (size_t i = 0; i < ARRAY_LEN(names); i++) {
        jw_key(w, names[i].key);
        jw_str(w, names[i].value);
    }
    jw_key(w, "InstanceStats");
    jw_obj_begin(w);
    OBJS_FOR (const struct host_device, d, devices)
        if (d->stats.type == VAL_MAP && have_same_name(d, first)) {
            jw_key(w, d->id);
            jw_val(w, d->stats);
        }
    jw_obj_end(w);
    jw_obj_end(w);
}

static bool is_first_with_stats(struct objs devices, const struct host_device *d)
{
    OBJS_FOR (const struct host_device, other, devices)
        if (other->stats.type == VAL_MAP && have_same_name(d, other))
            return other == d;
    return false;
}

struct val host_devices_list_stats(struct arena *a, struct objs devices)
{
    struct val list = {.type = VAL_LIST};
    if (devices.n == 0)
        return list;
    cleanup_buf struct buf text = {0};
    struct json_writer w = json_writer(&text, 0);
    jw_arr_begin(&w);
    OBJS_FOR (const struct host_device, d, devices)
        if (d->stats.type == VAL_MAP && is_first_with_stats(devices, d))
            write_group_stats(&w, devices, d);
    jw_arr_end(&w);
    (void)val_from_json(a, buf_str(&text), &list, NULL);
    return list;
}
