// SPDX-License-Identifier: Apache-2.0
#include "drivers/devices.h"

#include <errno.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

#include "drivers/command.h"

static int add_once(struct arena *a, struct strs *list, const char *text)
{
    return !text ? -ENOMEM : strs_has(list, text) ? 0 : strs_add(a, list, text);
}

static int add_file(struct arena *a, struct objs *files, struct device_file *f, struct err *err)
{
    OBJS_FOR (const struct device_file, known, *files)
        if (streq(known->path, f->path))
            return device_file_equal(known, f)
                       ? 0
                       : err_set(err, -EINVAL, "two of the task's devices have the path %s",
                                 f->path);
    return objs_add(a, files, f);
}

int driver_devices_collect(struct arena *a, struct driver_devices *d, struct err *err)
{
    int r = 0;
    OBJS_FOR (const struct host_device, x, d->own) {
        for (size_t i = 0; r == 0 && i < x->files.n; i++)
            r = add_file(a, &d->files, x->files.items[i], err);
        for (size_t i = 0; r == 0 && i < x->groups.n; i++)
            r = add_once(a, &d->groups, x->groups.items[i]);
    }
    return r;
}

static int append_to_variable(struct arena *a, struct smap *env, const char *name, const char *item)
{
    const char *list = smap_get(env, name);
    const char *longer = isempty(list) ? nonull(item) : arena_concat(a, list, ",", nonull(item));
    return longer ? smap_set(a, env, name, longer) : -ENOMEM;
}

static int add_variables(struct arena *a, struct smap *env, const struct host_device *x)
{
    int r = append_to_variable(a, env, "NOMAD_DEVICE_IDS", x->id);
    if (r == 0 && !isempty(x->id_variable))
        r = append_to_variable(a, env, x->id_variable, x->id);
    for (size_t i = 0; r == 0 && i < x->env.n; i++) {
        const char *name = x->env.items[i].key, *value = nonull(x->env.items[i].value);
        const char *earlier = smap_get(env, name);
        if (!earlier || !(streq(earlier, value) || list_has(earlier, value)))
            r = append_to_variable(a, env, name, value);
    }
    OBJS_FOR (const struct device_file, f, x->files)
        if (r == 0 && !f->is_shared)
            r = append_to_variable(a, env, "NOMAD_DEVICE_PATHS", f->path);
    return r;
}

int driver_devices_list_env(struct arena *a, const struct driver_devices *d, struct smap *ret)
{
    struct smap env = {0};
    OBJS_FOR (const struct host_device, x, d->own)
        if (add_variables(a, &env, x) < 0)
            return -ENOMEM;
    /* NVIDIA's container runtime hands out whichever GPUs the job or its image names here. */
    if (d->own.n && !smap_get(&env, DEVICE_NVIDIA_VARIABLE) &&
        smap_set(a, &env, DEVICE_NVIDIA_VARIABLE, "void") < 0)
        return -ENOMEM;
    *ret = env;
    return 0;
}

struct launch_bind driver_devices_bind(struct arena *a, const struct device_file *f)
{
    const unsigned mode = (unsigned)(f->mode & S_IFMT) | (f->is_read_only ? 0444 : 0666);
    const char *source = arena_printf(a, "%o %llu", mode, (unsigned long long)f->rdev);
    return (struct launch_bind){source ? LAUNCH_MOUNT_NODE : NULL, source, f->path};
}

int driver_devices_add_groups(struct arena *a, struct driver_devices *d, bool in_container,
                              struct err *err)
{
    OBJS_FOR (const struct device_file, f, d->files) {
        const uint64_t need = f->is_read_only ? S_IROTH : S_IROTH | S_IWOTH;
        if ((f->mode & need) == need)
            continue;
        if ((f->mode >> 3 & need) == need && (f->gid != 0 || in_container)) {
            if (add_once(a, &d->groups, arena_printf(a, "%u", (unsigned)f->gid)) < 0)
                return -ENOMEM;
        } else if (d->uid != 0 && d->uid != f->uid) {
            return err_set(err, -EACCES,
                           "the task's user may not open %s: give the file a group other "
                           "than root and mode 0660 with a udev rule, or run the task as root",
                           f->host_path);
        }
    }
    return 0;
}

static int join_groups(struct arena *a, struct strs groups, struct unit_spec *spec)
{
    struct strs all = {0};
    int r = 0;
    for (const char *const *g = spec->supplementary_groups; r == 0 && g && *g; g++)
        r = strs_add(a, &all, *g);
    for (size_t i = 0; r == 0 && i <= groups.n; i++)
        r = strs_add(a, &all, i < groups.n ? groups.items[i] : NULL);
    spec->supplementary_groups = all.items;
    return r;
}

int driver_devices_allow(struct arena *a, const struct driver_devices *d, struct unit_spec *spec)
{
    struct unit_sandbox *s = &spec->sandbox;
    if (d->own.n == 0 && d->files.n == 0)
        return 0;
    struct unit_pair *rules = arena_array(a, struct unit_pair, s->n_devices + d->files.n + 1);
    if (!rules)
        return -ENOMEM;
    for (size_t i = 0; i < s->n_devices; i++)
        rules[i] = s->devices[i];
    s->devices = rules;
    s->close_devices = true;
    OBJS_FOR (const struct device_file, f, d->files) {
        /* systemd takes the numbers from such a path, whether or not udev has created it. */
        const char *path = arena_printf(a, "/dev/%s/%u:%u", S_ISBLK(f->mode) ? "block" : "char",
                                        major(f->rdev), minor(f->rdev));
        if (!path)
            return -ENOMEM;
        rules[s->n_devices++] = (struct unit_pair){path, f->is_read_only ? "rm" : "rwm"};
    }
    return join_groups(a, d->groups, spec);
}

const struct host_device *driver_devices_find_foreign(const struct driver_devices *d,
                                                      const char *path)
{
    OBJS_FOR (const struct host_device, x, d->of_node)
        OBJS_FOR (const struct device_file, f, x->files)
            if (!f->is_shared && path_is_within(f->host_path, path) && !host_device_find(d->own, x))
                return x;
    return NULL;
}
