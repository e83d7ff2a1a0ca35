// SPDX-License-Identifier: Apache-2.0
/* Writes the mounts, named volumes and devices of a container. */
#include <errno.h>

#include "drivers/podman/spec_writer.h"

/* podman has more, but "idmap" and the options of overlays would bypass the restrictions. */
#define BIND_OPTIONS                                                                               \
    "ro, rw, z, Z, U, exec, noexec, nosuid, nodev, suid, dev, bind, rbind, private, rprivate, "    \
    "slave, rslave, shared, rshared, unbindable, runbindable, nocopy"
/* Docker accepts these, but they matter only on macOS. */
#define IGNORED_OPTIONS "cached, delegated, consistent"

struct spec_mount {
    const char *type, *source, *target;
    struct strs options;
};

static int add_mount(struct spec_writer *s, struct objs *all, const struct spec_mount *m)
{
    void *copy = arena_memdup(s->a, m, sizeof(*m));
    return copy ? objs_add(s->a, all, copy) : -ENOMEM;
}

static int add_options(struct spec_writer *s, struct spec_mount *m, const char *text)
{
    struct strs all = {0};
    int r = spec_split(s->a, text, ",", &all);
    for (size_t i = 0; r == 0 && i < all.n; i++) {
        if (list_has(BIND_OPTIONS, all.items[i]))
            r = strs_has(&m->options, all.items[i]) ? 0 : strs_add(s->a, &m->options, all.items[i]);
        else if (!list_has(IGNORED_OPTIONS, all.items[i]))
            r = err_set(s->err, -EINVAL,
                        "not supported: the option \"%.50s\" of the volume at \"%.100s\"",
                        all.items[i], m->target);
    }
    return r;
}

/* podman itself creates only volumes without options. */
static int request_volume(struct spec_writer *s, const char *name, const char *driver,
                          struct val options)
{
    cleanup_buf struct buf b = {0};
    struct json_writer w = json_writer(&b, 0);
    if (!*name)
        return err_set(
            s->err, -EINVAL,
            "not supported: labels or driver_config of a volume without a source with podman");
    jw_obj_begin(&w);
    spec_put_text(&w, "Name", name);
    spec_put_text(&w, "Driver", driver);
    spec_put_value(&w, "DriverOpts", val_at(val_at(options, "DriverConfig"), "Options"));
    spec_put_value(&w, "Labels", val_at(options, "Labels"));
    jw_obj_end(&w);
    const char *body = b.failed ? NULL : arena_str(s->a, buf_str(&b));
    return body ? strs_add(s->a, &s->result.volumes, body) : -ENOMEM;
}

/* The form is "SOURCE:TARGET[:OPTIONS]". */
static int read_bind(struct spec_writer *s, struct val v, struct spec_mount *m)
{
    char *rest = arena_str(s->a, v.s);
    if (!rest)
        return -ENOMEM;
    m->source = strsep(&rest, ":");
    m->target = nonull(strsep(&rest, ":"));
    m->type = *m->source == '/' ? "bind" : "volume";
    const int r = add_options(s, m, rest);
    if (r < 0 || s->order->is_native)
        return r;
    return *m->source == '/'
               ? strs_add(s->a, &s->result.directories, m->source)
               : request_volume(s, m->source, val_text_at(s->host_config, "VolumeDriver"),
                                val_null());
}

/* The form is "TARGET[:OPTIONS]". */
static int read_tmpfs(struct spec_writer *s, struct val v, struct spec_mount *m)
{
    char *rest = arena_str(s->a, v.s);
    m->type = m->source = "tmpfs";
    m->target = strsep(&rest, ":");
    if (!has_prefix(m->target, "/"))
        return err_set(s->err, -EINVAL, "tmpfs: \"%.200s\" is not an absolute path", v.s.p);
    return spec_split(s->a, rest, ",", &m->options);
}

static int add_tmpfs_options(struct spec_writer *s, struct spec_mount *m, struct val options)
{
    const int64_t size = spec_number_at(options, "SizeBytes"),
                  mode = spec_number_at(options, "Mode");
    cleanup_buf struct buf b = {0};
    m->source = "tmpfs";
    buf_addz(&b, "noexec,notmpcopyup"); /* These are dockerd's defaults. */
    if (size)
        buf_printf(&b, ",size=%lld", (long long)size);
    if (mode)
        buf_printf(&b, ",mode=%llo", (unsigned long long)mode);
    return b.failed ? -ENOMEM : spec_split(s->a, b.p, ",", &m->options);
}

static int read_mount_block(struct spec_writer *s, struct val v, struct spec_mount *m)
{
    const struct val volume = val_at(v, "VolumeOptions"), driver = val_at(volume, "DriverConfig");
    *m = (struct spec_mount){val_text_at(v, "Type"), val_text_at(v, "Source"),
                             val_text_at(v, "Target")};
    int r = add_options(s, m, val_text_at(val_at(v, "BindOptions"), "Propagation"));
    if (r == 0 && val_at(v, "ReadOnly").b)
        r = add_options(s, m, "ro");
    if (r == 0 && val_at(volume, "NoCopy").b)
        r = add_options(s, m, "nocopy");
    if (r == 0 && (driver.type == VAL_MAP || val_get(volume, str_of("Labels"))))
        r = request_volume(s, m->source, val_text_at(driver, "Name"), volume);
    return r == 0 && streq(m->type, "tmpfs") ? add_tmpfs_options(s, m, val_at(v, "TmpfsOptions"))
                                             : r;
}

static void put_mount_list(struct json_writer *w, const struct objs *all, bool of_volumes)
{
    spec_open_list(w, of_volumes ? "volumes" : "mounts");
    OBJS_FOR (const struct spec_mount, m, *all) {
        if (streq(m->type, "volume") != of_volumes)
            continue;
        jw_obj_begin(w);
        spec_put_text(w, "type", of_volumes ? NULL : m->type);
        spec_put_text(w, of_volumes ? "name" : "source", m->source);
        spec_put_text(w, of_volumes ? "dest" : "destination", m->target);
        spec_put_list(w, "options", &m->options);
        jw_obj_end(w);
    }
    jw_arr_end(w);
}

int spec_put_mounts(struct spec_writer *s)
{
    static const struct {
        const char *key;
        int (*read)(struct spec_writer *s, struct val v, struct spec_mount *m);
    } kinds[] = {{"Binds", read_bind}, {"Mounts", read_mount_block}, {"TmpfsMounts", read_tmpfs}};
    struct objs all = {0};
    for (size_t k = 0; k < ARRAY_LEN(kinds); k++) {
        const struct val items = spec_list_at(s->host_config, kinds[k].key);
        for (size_t i = 0; i < items.list.n; i++) {
            struct spec_mount m = {0};
            int r = kinds[k].read(s, items.list.items[i], &m);
            if (r == 0)
                r = add_mount(s, &all, &m);
            if (r < 0)
                return r;
        }
    }
    put_mount_list(s->w, &all, false);
    put_mount_list(s->w, &all, true);
    return 0;
}

static void put_device(struct json_writer *w, const char *text)
{
    jw_obj_begin(w);
    spec_put_text(w, "path", text);
    jw_obj_end(w);
}

int spec_put_devices(struct spec_writer *s)
{
    const struct val files = spec_list_at(s->host_config, "Devices");
    const struct val named = spec_list_at(s->host_config, "CdiDevices");
    spec_open_list(s->w, "devices");
    for (size_t i = 0; i < files.list.n; i++) {
        const struct val d = files.list.items[i];
        const char *from = val_text_at(d, "PathOnHost"), *to = val_text_at(d, "PathInContainer");
        const char *permissions = val_text_at(d, "CgroupPermissions");
        if (strchr(from, ':') || strchr(to, ':'))
            return err_set(s->err, -EINVAL, "devices: podman takes no \":\" in \"%.200s\"",
                           strchr(to, ':') ? to : from);
        put_device(s->w,
                   arena_printf(s->a, "%s:%s:%s", from, to, *permissions ? permissions : "rwm"));
    }
    for (size_t i = 0; i < named.list.n; i++)
        put_device(s->w, named.list.items[i].s.p);
    jw_arr_end(s->w);
    return 0;
}
