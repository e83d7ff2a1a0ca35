// SPDX-License-Identifier: Apache-2.0
#include "devices/scan.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

#include "model/json.h"

void scan_check(int r)
{
    if (r < 0)
        abort();
}

void *scan_need(void *p)
{
    if (!p)
        abort();
    return p;
}

char *scan_format(struct scan *s, const char *fmt, ...)
{
    va_list ap;
    va_start(ap, fmt);
    char *text = arena_vprintf(s->arena, fmt, ap);
    va_end(ap);
    return scan_need(text);
}

void scan_warn(struct scan *s, const char *text)
{
    scan_check(strs_add(s->arena, &s->report.warnings, text));
}

const char *scan_read(struct scan *s, const char *dir, const char *name)
{
    char text[256];
    cleanup_fd int fd = open(scan_format(s, "%s%s/%s", s->root, dir, name), O_RDONLY | O_CLOEXEC);
    ssize_t n = fd < 0 ? 0 : read(fd, text, sizeof(text));
    for (ssize_t i = 0; i < n; i++)
        if (text[i] < ' ' || text[i] > '~')
            text[i] = ' ';
    while (n > 0 && text[n - 1] == ' ')
        n--;
    return n > 0 ? scan_need(arena_strndup(s->arena, text, (size_t)n)) : "";
}

int64_t scan_read_number(struct scan *s, const char *dir, const char *name, int base)
{
    const char *text = scan_read(s, dir, name);
    char *end;
    const int64_t number = strtoll(text, &end, base);
    return end == text ? -1 : number;
}

struct host_device *scan_new_device(struct scan *s, const char *vendor, const char *type,
                                    const char *model, const char *id)
{
    const struct host_device d = {vendor, type, model, id};
    return scan_need(model_copy(&host_device_schema, s->arena, &d));
}

static struct device_attribute *add_attribute(struct scan *s, struct host_device *d,
                                              const char *name)
{
    struct device_attribute *v = scan_need(model_new(&device_attribute_schema, s->arena));
    scan_check(omap_set(s->arena, &d->attributes, name, v));
    return v;
}

void scan_set_text(struct scan *s, struct host_device *d, const char *name, const char *text)
{
    if (!isempty(text))
        add_attribute(s, d, name)->text = scan_format(s, "%s", text);
}

void scan_set_number(struct scan *s, struct host_device *d, const char *name, int64_t number,
                     const char *unit)
{
    if (number < 0)
        return;
    struct device_attribute *v = add_attribute(s, d, name);
    v->integer = number;
    v->unit = unit;
}

static bool is_pci_address(const char *name)
{
    int end = 0;
    (void)sscanf(name, "%*x:%*2x:%*2x.%*1x%n", &end);
    return end > 0 && !name[end];
}

void scan_locate(struct scan *s, struct host_device *d, const char *syspath)
{
    char *dir = scan_format(s, "%s", syspath), *slash;
    while ((slash = strrchr(dir, '/')) && !is_pci_address(slash + 1))
        *slash = '\0';
    if (!slash)
        return;
    const int64_t node = scan_read_number(s, dir, "numa_node", 10);
    d->locality = scan_need(arena_new_of(s->arena, struct device_locality));
    d->locality->pci_bus_id = slash + 1;
    d->locality->numa_node = node < 0 ? NULL : scan_format(s, "%lld", (long long)node);
}

void scan_locate_by_file(struct scan *s, struct host_device *d)
{
    char real[PATH_MAX];
    if (d->files.n == 0)
        return;
    const struct device_file *f = d->files.items[0];
    const char *link =
        scan_format(s, "%s/sys/dev/%s/%u:%u", s->root, S_ISBLK(f->mode) ? "block" : "char",
                    major(f->rdev), minor(f->rdev));
    if (realpath(link, real) && has_prefix(real, s->root))
        scan_locate(s, d, real + strlen(s->root));
}

struct device_file *scan_add_file(struct scan *s, struct host_device *d, const char *path,
                                  unsigned flags)
{
    char real[PATH_MAX];
    struct stat st;
    const bool exists =
        realpath(scan_format(s, "%s%s", s->root, path), real) && stat(real, &st) == 0;
    if (!exists || !(S_ISCHR(st.st_mode) || S_ISBLK(st.st_mode))) {
        if (!(flags & FILE_OPTIONAL) && isempty(d->problem))
            d->problem = scan_format(s,
                                     exists ? "%s is not a character or block device"
                                            : "the device file %s is missing",
                                     path);
        d->n_missing_files += !(flags & (FILE_OPTIONAL | FILE_SHARED));
        return NULL;
    }
    struct device_file *f = scan_need(arena_new_of(s->arena, struct device_file));
    *f = (struct device_file){.host_path = scan_format(s, "%s", real),
                              .path = path,
                              .mode = st.st_mode,
                              .rdev = st.st_rdev,
                              .uid = st.st_uid,
                              .gid = st.st_gid,
                              .is_shared = flags & FILE_SHARED};
    scan_check(objs_add(s->arena, &d->files, f));
    return f;
}

void scan_add_files_below(struct scan *s, struct host_device *d, const char *syspath)
{
    const char *prefix = scan_format(s, "%s/", syspath);
    OBJS_FOR (const struct kernel_device, k, s->kernel_devices)
        if (has_prefix(k->syspath, prefix))
            (void)scan_add_file(s, d, k->devname, FILE_OPTIONAL);
}

static void write_stat(struct json_writer *w, const char *key, const struct device_stat *stat)
{
    jw_key(w, key);
    jw_obj_begin(w);
    jw_key(w, stat->value < 0 ? "StringVal" : "IntNumeratorVal");
    jw_val(w, stat->value < 0 ? val_str(str_of("N/A")) : val_int(stat->value));
    if (stat->value >= 0 && stat->total > 0) {
        jw_key(w, "IntDenominatorVal");
        jw_int(w, stat->total);
    }
    jw_key(w, "Unit");
    jw_str(w, stat->unit);
    jw_key(w, "Desc");
    jw_str(w, stat->description);
    jw_obj_end(w);
}

void scan_set_stats(struct scan *s, struct host_device *d, const struct device_stat *stats,
                    size_t n)
{
    cleanup_buf struct buf text = {0};
    struct json_writer w = json_writer(&text, 0);
    jw_obj_begin(&w);
    write_stat(&w, "Summary", stats);
    jw_key(&w, "Stats");
    jw_obj_begin(&w);
    jw_key(&w, "Attributes");
    jw_obj_begin(&w);
    for (size_t i = 0; i < n; i++)
        write_stat(&w, stats[i].name, &stats[i]);
    jw_obj_end(&w);
    jw_obj_end(&w);
    jw_obj_end(&w);
    scan_check(val_from_json(s->arena, buf_str(&text), &d->stats, NULL));
}

void scan_offer(struct scan *s, struct host_device *d)
{
    if (!host_device_is_duplicate(d, s->report.devices))
        scan_check(objs_add(s->arena, &s->report.devices, d));
}

void scan_drop_ignored(struct scan *s)
{
    size_t n = 0;
    OBJS_FOR (struct host_device, d, s->report.devices)
        if (!strs_has(&s->settings->ignored_ids, d->id) &&
            !strs_has(&s->settings->nvidia.ignored_gpu_ids, d->id))
            s->report.devices.items[n++] = d;
        else
            scan_check(objs_add(s->arena, &s->report.ignored, d));
    s->report.devices.n = n;
}
