// SPDX-License-Identifier: Apache-2.0
/* Offers the devices of Container Device Interface (CDI) specifications. */
#include <errno.h>
#include <fcntl.h>
#include <glob.h>

#include "base/read.h"
#include "devices/cdi_document.h"
#include "devices/scan.h"

enum { SPEC_SIZE_MAX = 1 << 20, EDITS_MAX = 20000 };

struct editing {
    struct scan *scan;
    struct host_device *device;
    unsigned file_flags;
    size_t n_edits; /* This counts for the whole specification. */
};

static void note_unapplied(struct editing *e, const char *what)
{
    if (!strs_has(&e->device->unapplied, what))
        scan_check(strs_add(e->scan->arena, &e->device->unapplied, what));
}

static bool apply_env(struct editing *e, struct val v)
{
    const char *equals = v.type == VAL_STR ? strchr(v.s.p, '=') : NULL;
    if (!equals || equals == v.s.p)
        return false;
    const char *name = scan_format(e->scan, "%.*s", (int)(equals - v.s.p), v.s.p);
    scan_check(smap_set(e->scan->arena, &e->device->env, name, equals + 1));
    return true;
}

static bool apply_node(struct editing *e, struct val v)
{
    const char *path = val_text_at(v, "path"), *host_path = val_text_at(v, "hostPath");
    const char *permissions = val_text_at(v, "permissions");
    if (!device_path_is_valid(path) || (*host_path && *host_path != '/'))
        return false;
    if (*permissions && !strchr(permissions, 'r')) {
        note_unapplied(e, "device nodes without read permission");
        return true;
    }
    struct device_file *f =
        scan_add_file(e->scan, e->device, *host_path ? host_path : path, e->file_flags);
    if (f) {
        f->path = path;
        f->is_read_only = *permissions && !strchr(permissions, 'w');
    }
    return true;
}

static bool has_option(struct val mount, const char *name)
{
    const struct val options = val_at(mount, "options");
    for (size_t i = 0; options.type == VAL_LIST && i < options.list.n; i++)
        if (val_eq(options.list.items[i], val_str(str_of(name))))
            return true;
    return false;
}

static bool apply_mount(struct editing *e, struct val v)
{
    const struct device_mount m = {val_text_at(v, "hostPath"), val_text_at(v, "containerPath"),
                                   has_option(v, "ro")};
    const char *type = val_text_at(v, "type");
    struct arena *a = e->scan->arena;
    if (*type && !streq(type, "bind") && !has_option(v, "bind") && !has_option(v, "rbind")) {
        note_unapplied(e, "mounts other than bind mounts");
        return true;
    }
    if (*m.host_path != '/' || *m.path != '/' || !m.path[strspn(m.path, "/.")] ||
        strstr(m.path, "/.."))
        return false;
    if (isempty(e->device->problem) &&
        access(scan_format(e->scan, "%s%s", e->scan->root, m.host_path), F_OK) < 0)
        e->device->problem =
            scan_format(e->scan, "the source of its mount %s is missing", m.host_path);
    scan_check(objs_add(a, &e->device->mounts, scan_need(arena_memdup(a, &m, sizeof(m)))));
    return true;
}

static bool apply_group(struct editing *e, struct val v)
{
    int64_t gid = v.type == VAL_INT ? v.i : -1;
    if ((v.type == VAL_STR && parse_i64(v.s, &gid) < 0) || gid < 0 || gid >= UINT32_MAX)
        return false;
    if (gid != 0)
        scan_check(strs_add(e->scan->arena, &e->device->groups,
                            scan_format(e->scan, "%lld", (long long)gid)));
    return true;
}

static int apply_list(struct editing *e, const char *key, struct val list, struct err *err)
{
    static const struct {
        const char *key;
        bool (*apply)(struct editing *e, struct val v);
    } kinds[] = {{"env", apply_env},
                 {"deviceNodes", apply_node},
                 {"mounts", apply_mount},
                 {"additionalGids", apply_group}};
    const size_t n = list.type == VAL_LIST ? list.list.n : list.type != VAL_NULL;
    if ((e->n_edits += n + 1) > EDITS_MAX)
        return err_set(err, -E2BIG, "the devices have more than %d edits", EDITS_MAX);
    for (size_t k = 0; k < ARRAY_LEN(kinds); k++) {
        if (!streq(key, kinds[k].key))
            continue;
        for (size_t i = 0; i < n; i++)
            if (list.type != VAL_LIST || !kinds[k].apply(e, list.list.items[i]))
                return err_set(err, -EINVAL, "entry %zu of %s is invalid", i + 1, key);
        return 0;
    }
    if (n > 0)
        note_unapplied(e, key);
    return 0;
}

static int apply_edits(struct editing *e, struct val owner, unsigned file_flags, struct err *err)
{
    const struct val edits = val_at(owner, "containerEdits");
    if (edits.type != VAL_MAP)
        return edits.type == VAL_NULL ? 0 : err_set(err, -EINVAL, "containerEdits must be a map");
    int r = 0;
    e->file_flags = file_flags;
    for (size_t i = 0; r == 0 && i < edits.map.n; i++)
        r = apply_list(e, edits.map.entries[i].key.p, edits.map.entries[i].value, err);
    return r;
}

/* The device's own files come first, and its own variables override the common ones. */
static int apply_device(struct editing *e, struct val spec, struct val entry, struct err *err)
{
    if (!device_id_is_valid(e->device->id))
        return err_set(err, -EINVAL, "the name is invalid");
    int r = apply_edits(e, entry, 0, err);
    if (r == 0)
        r = apply_edits(e, spec, FILE_SHARED, err);
    return r < 0 ? r : apply_list(e, "env", val_at(val_at(entry, "containerEdits"), "env"), err);
}

static int add_devices(struct scan *s, struct val spec, const char *vendor, const char *type,
                       struct err *err)
{
    const struct val entries = val_at(spec, "devices");
    struct editing e = {.scan = s};
    struct objs found = {0};
    if (entries.type != VAL_LIST || entries.list.n > DEVICE_INSTANCES_MAX)
        return err_set(err, -EINVAL, "devices must be a list of at most %d entries",
                       DEVICE_INSTANCES_MAX);
    for (size_t i = 0; i < entries.list.n; i++) {
        const char *name = val_text_at(entries.list.items[i], "name");
        if (streq(name, "all") && entries.list.n > 1) /* By convention, it combines the others. */
            continue;
        e.device = scan_new_device(s, vendor, type, "cdi", name);
        const int r = apply_device(&e, spec, entries.list.items[i], err);
        if (r < 0)
            return err_wrap(err, r, "device \"%s\"", name);
        scan_check(objs_add(s->arena, &found, e.device));
    }
    OBJS_FOR (struct host_device, d, found) {
        scan_locate_by_file(s, d);
        scan_offer(s, d);
    }
    return 0;
}

int scan_cdi_text(struct scan *s, struct str text, struct err *err)
{
    struct val spec;
    const int r = cdi_document_parse(s->arena, text, &spec, err);
    if (r < 0)
        return r;
    const char *version = val_text_at(spec, "cdiVersion"), *kind = val_text_at(spec, "kind");
    const struct device_name name = device_name_parse(kind);
    if (!has_prefix(version, "0.") && !has_prefix(version, "1."))
        return err_set(err, -EINVAL, "not supported: cdiVersion \"%s\"", version);
    if (!device_id_is_valid(kind) || !name.vendor.n || !name.type.n || strchr(name.type.p, '/'))
        return err_set(err, -EINVAL, "kind must have the form vendor/class");
    /* Another process offers these GPUs through NVML. */
    if (s->settings->nvidia.enabled && has_suffix(kind, "nvidia.com/gpu"))
        return 0;
    return add_devices(s, spec, scan_need(arena_str(s->arena, name.vendor)), name.type.p, err);
}

static void read_spec(struct scan *s, const char *path)
{
    struct err err = {0};
    cleanup_buf struct buf text = {0};
    cleanup_fd int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    int r = fd < 0 ? -errno : read_all(fd, SPEC_SIZE_MAX, &text);
    if (r == 0)
        r = scan_cdi_text(s, buf_str(&text), &err);
    if (r < 0)
        scan_warn(s,
                  scan_format(s, "%s is ignored: %s", path, *err.text ? err.text : strerror(-r)));
}

void scan_cdi(struct scan *s)
{
    glob_t found;
    if (!s->settings->cdi ||
        glob(scan_format(s, "%s" DEVICE_CDI_FILES, s->root), GLOB_BRACE, NULL, &found) != 0)
        return;
    for (size_t i = found.gl_pathc; i-- > 0;) /* /run/cdi takes precedence. */
        read_spec(s, found.gl_pathv[i]);
    globfree(&found);
}
