// SPDX-License-Identifier: Apache-2.0
/* What of the host a container sees: the allocation's directories always, anything else only where
 * the agent's volumes.enabled says so. */
#include <errno.h>
#include <limits.h>
#include <linux/openat2.h>
#include <stdlib.h>

#include "drivers/command.h"
#include "drivers/docker/order.h"
#include "drivers/docker/request.h"
#include "model/constraint.h"
#include "model/json.h"

#define WHERE " (volumes.enabled in the agent's configuration of the driver)"

/* Returns whether the destination may be at, in or above `path`, which is in /alloc. */
static bool destination_meets(const struct request_env *e, const char *destination,
                              const char *path)
{
    const char *variable = strstr(nonull(destination), "${");
    const char *known =
        variable ? arena_strndup(e->a, destination, (size_t)(variable - destination)) : destination;
    const char *place = isempty(known) ? NULL : path_clean(e->a, known);
    if (!place || !path_is_within(place, "/alloc"))
        return false;
    return path_is_within(place, path) || path_is_below(path, place) ||
           (variable && !has_suffix(known, "/") && has_prefix(path, place));
}

/* The agent writes a destination "alloc/..." to the shared directory. A source "alloc/..." that
 * expects such a file follows it there. Any other stays a private directory of the task. */
static const char *follow_destinations(const struct request_env *e, const char *path)
{
    const struct driver_task *t = e->t;
    const char *own = path_is_below(path, t->task_dir) ? path + strlen(t->task_dir) : "";
    bool meets = false;
    OBJS_FOR (const struct template, x, t->task->templates)
        meets |= destination_meets(e, x->dest, own);
    OBJS_FOR (const struct artifact, x, t->task->artifacts)
        meets |= destination_meets(e, x->destination, own);
    return meets && has_prefix(own, "/alloc")
               ? arena_printf(e->a, "%s%s", t->alloc_dir, own + strlen("/alloc"))
               : path;
}

/* Where dockerd finds what a job calls `source`; relative paths begin at the task's directory. */
static int find_source(const struct request_env *e, const char *source, const char **ret)
{
    const struct driver_task *t = e->t;
    size_t root = strlen(t->alloc_dir) - strlen("/alloc");
    const char *path = path_clean(
        e->a, *source == '/' ? source : arena_printf(e->a, "%s/%s", t->task_dir, source));
    if (!path || !(path = follow_destinations(e, path)))
        return -ENOMEM;
    if (strncmp(path, t->alloc_dir, root) == 0 && path[root] == '/') {
        char at[4096];
        docker_mount_path(e->host->run_dir, t->unit, e->sources->n, at);
        *ret = arena_strdup(e->a, at);
        return *ret ? strs_add(e->a, e->sources, path + root + 1) : -ENOMEM;
    }
    if (!e->o->volumes.enabled)
        return err_set(e->err, -EPERM,
                       "volumes are not enabled; cannot mount host path: \"%s\"" WHERE, source);
    *ret = path;
    return 0;
}

/* Returns dockerd's mount options with "shared" and "rshared" reduced to "slave" and "rslave",
 * unless the container may mount. Returns NULL when memory is short. */
static const char *limit_propagation(const struct request_env *e, const char *options)
{
    const char *shared = strstr(options, "shared");
    if (!shared || request_may_mount(e))
        return options;
    cleanup_buf struct buf b = {0};
    for (; shared; shared = strstr(options, "shared")) {
        buf_printf(&b, "%.*sslave", (int)(shared - options), options);
        options = shared + strlen("shared");
    }
    return b.failed ? NULL : arena_printf(e->a, "%s%s", b.p, options);
}

/* Nomad's podman driver relabels nothing for a privileged container, nor the paths in `volumes`. */
static const char *default_label(const struct request_env *e)
{
    return e->c->podman.is_native && e->c->privileged ? NULL : e->o->volumes.selinuxlabel;
}

/* "source:/target" or "source:/target:mode" */
static int put_volume(const struct request_env *e, const char *volume)
{
    const char *source, *target = strchr(volume, ':');
    const char *label = e->c->podman.is_native ? NULL : default_label(e);
    if (!target || target == volume || target[1] != '/')
        return err_set(e->err, -EINVAL, "invalid %s volume \"%s\": it should be \"source:/target\"",
                       e->c->podman.is_native ? "podman" : "docker", volume);
    const char *from = arena_strndup(e->a, volume, (size_t)(target - volume));
    if (!isempty(e->c->volume_driver))
        source = from;
    else {
        int r = from ? find_source(e, from, &source) : -ENOMEM;
        if (r < 0)
            return r;
    }
    const int target_length = 1 + (int)strcspn(target + 1, ":");
    const char *mode = limit_propagation(e, target + target_length);
    if (!mode)
        return -ENOMEM;
    jw_str(e->w, nonull(arena_printf(e->a, "%s%.*s%s%s%s", source, target_length, target, mode,
                                     isempty(label) ? ""
                                     : *mode        ? ","
                                                    : ":",
                                     nonull(label))));
    return 0;
}

const char *request_expose_path(const struct request_env *e, const char *path)
{
    char at[4096];
    if (!path || !docker_may_be_rootless(e->o))
        return path;
    docker_own_path(e->host->run_dir, e->t->unit, e->own_paths->n, at);
    return strs_add(e->a, e->own_paths, path) < 0 ? NULL : arena_strdup(e->a, at);
}

static int put_read_only(const struct request_env *e, const char *path, const char *target)
{
    const char *label = default_label(e), *source = request_expose_path(e, path);
    if (!source)
        return -ENOMEM;
    jw_str(e->w, nonull(arena_printf(e->a, "%s:%s:ro%s%s", source, target,
                                     isempty(label) ? "" : ",", nonull(label))));
    return 0;
}

/* A container that mounts the task's directory can replace `local` and `secrets` with links. */
static bool group_mounts_directories(const struct request_env *e)
{
    static const char *const options[] = {"volumes", "mount", "mounts"};
    const struct allocation *al = e->t->alloc;
    const struct task_group *g = al->job ? job_find_group(al->job, al->task_group) : NULL;
    for (size_t i = 0; g && i < g->tasks.n; i++) {
        const struct task *t = g->tasks.items[i];
        for (size_t k = 0; k < ARRAY_LEN(options); k++)
            if (val_get(t->config, str_of(options[k])))
                return true;
    }
    return false;
}

static int put_own(const struct request_env *e)
{
    const char *const own[][2] = {
        {e->t->alloc_dir, "/alloc"}, {e->t->local_dir, "/local"}, {e->t->secrets_dir, "/secrets"}};
    const char *label = default_label(e);
    int r = 0;
    for (size_t i = 0; r == 0 && i < ARRAY_LEN(own); i++) {
        const char *source = own[i][0];
        const bool replaceable =
            path_is_below(source, e->t->task_dir) && group_mounts_directories(e);
        /* A colon is of the task's name; dockerd would end the path there. */
        if (replaceable || strchr(source, ':'))
            r = find_source(e, source == e->t->secrets_dir ? "secrets" : source, &source);
        else if (!(source = request_expose_path(e, source)))
            r = -ENOMEM;
        if (r == 0)
            jw_str(e->w, nonull(arena_printf(e->a, "%s:%s%s%s", source, own[i][1],
                                             isempty(label) ? "" : ":", nonull(label))));
    }
    if (r == 0 && e->t->runtime_dir)
        r = put_read_only(e, e->t->runtime_dir, DRIVER_RUNTIME_MOUNT);
    return r;
}

/* dockerd refuses two mounts at one path. */
static bool job_mounts(const struct request_env *e, const char *path)
{
    const struct objs lists[] = {e->c->mount, e->c->mounts};
    const size_t n = strlen(path);
    for (size_t i = 0; i < e->c->volumes.n; i++) {
        const char *colon = strchr(e->c->volumes.items[i], ':');
        if (colon && has_prefix(colon + 1, path) && strchr(":", colon[1 + n]))
            return true;
    }
    for (size_t i = 0; i < ARRAY_LEN(lists); i++)
        OBJS_FOR (const struct docker_mount, m, lists[i])
            if (streq(m->target, path))
                return true;
    for (size_t i = 0; i < e->t->n_mounts; i++)
        if (!e->t->mounts[i].is_agents && streq(e->t->mounts[i].target, path))
            return true;
    return false;
}

/* Outside the group's network, dockerd writes these files. */
static int put_names(const struct request_env *e)
{
    static const char *const files[] = {"/etc/hosts", "/etc/resolv.conf"};
    int r = 0;
    if (!e->t->etc_dir || !e->t->own_network || !isempty(e->c->network_mode))
        return 0;
    for (size_t i = 0; r == 0 && i < ARRAY_LEN(files); i++)
        if (!job_mounts(e, files[i]))
            r = put_read_only(e, arena_printf(e->a, "%s%s", e->t->etc_dir, strrchr(files[i], '/')),
                              files[i]);
    return r;
}

/* Beside the path a colon begins the options. */
static int put_job_volume(const struct request_env *e, const struct driver_mount *m, size_t *pinned)
{
    const char *label = isempty(m->selinux_label) ? default_label(e) : m->selinux_label;
    char at[4096];
    if (strchr(m->target, ':'))
        return err_set(e->err, -EINVAL, "volume_mount: a container takes no \":\" in \"%s\"",
                       m->target);
    const char *propagation = streq(m->propagation, "host-to-task")     ? "rslave"
                              : !streq(m->propagation, "bidirectional") ? "rprivate"
                              : request_may_mount(e)                    ? "rshared"
                                                                        : "rslave";
    if (m->needs_privileges && (!e->c->privileged || job_mounts(e, m->target)))
        return 0;
    if (m->is_agents && (m->needs_privileges || m->propagation))
        label = NULL; /* Relabelling would reach the host's devices, or other tasks' volumes. */
    if (!m->is_agents)
        docker_volume_path(e->host->run_dir, e->t->unit, (*pinned)++, at);
    jw_str(e->w, nonull(arena_printf(e->a, "%s:%s:%s,%s%s%s", m->is_agents ? m->source : at,
                                     m->target, m->read_only ? "ro" : "rw", propagation,
                                     isempty(label) ? "" : ",", nonull(label))));
    return 0;
}

static int put_binds(const struct request_env *e)
{
    const struct docker_config *c = e->c;
    if (!isempty(c->volume_driver) && !e->o->volumes.enabled)
        return err_set(e->err, -EPERM,
                       "volumes are not enabled; cannot use volume driver \"%s\"" WHERE,
                       c->volume_driver);
    request_put_str(e->w, "VolumeDriver", c->volume_driver);
    jw_key(e->w, "Binds");
    jw_arr_begin(e->w);
    int r = put_own(e);
    if (r == 0)
        r = put_names(e);
    for (size_t i = 0; r == 0 && i < c->volumes.n; i++)
        r = put_volume(e, c->volumes.items[i]);
    for (size_t i = 0, pinned = 0; r == 0 && i < e->t->n_mounts; i++)
        r = put_job_volume(e, &e->t->mounts[i], &pinned);
    jw_arr_end(e->w);
    return r;
}

/* ---- mount blocks ---- */

static int put_bind(const struct request_env *e, const struct docker_mount *m)
{
    const char *source;
    if (isempty(m->source))
        return err_set(e->err, -EINVAL, "mount: a bind needs a source");
    int r = find_source(e, m->source, &source);
    if (r < 0)
        return r;
    const char *propagation =
        limit_propagation(e, m->bind_options ? nonull(m->bind_options->propagation) : "");
    if (!propagation)
        return -ENOMEM;
    request_put_str(e->w, "Source", source);
    jw_key(e->w, "BindOptions");
    jw_obj_begin(e->w);
    request_put_str(e->w, "Propagation", propagation);
    jw_obj_end(e->w);
    return 0;
}

static int put_tmpfs(const struct request_env *e, const struct docker_mount *m)
{
    if (!isempty(m->source))
        return err_set(e->err, -EINVAL, "mount: a tmpfs has no source");
    jw_key(e->w, "TmpfsOptions");
    jw_obj_begin(e->w);
    request_put_int(e->w, "SizeBytes", m->tmpfs_options ? m->tmpfs_options->size : 0);
    request_put_int(e->w, "Mode", m->tmpfs_options ? m->tmpfs_options->mode : 0);
    jw_obj_end(e->w);
    return 0;
}

static int put_named(const struct request_env *e, const struct docker_mount *m)
{
    const struct docker_volume_options *v = m->volume_options;
    if (!e->o->volumes.enabled)
        return err_set(e->err, -EPERM, "volumes are not enabled; cannot mount volume: \"%s\"" WHERE,
                       nonull(m->source));
    request_put_str(e->w, "Source", m->source);
    if (!v)
        return 0;
    jw_key(e->w, "VolumeOptions");
    jw_obj_begin(e->w);
    request_put_true(e->w, "NoCopy", v->no_copy);
    request_put_smap(e->w, "Labels", &v->labels);
    if (v->driver_config) {
        jw_key(e->w, "DriverConfig");
        jw_obj_begin(e->w);
        request_put_str(e->w, "Name", v->driver_config->name);
        request_put_smap(e->w, "Options", &v->driver_config->options);
        jw_obj_end(e->w);
    }
    jw_obj_end(e->w);
    return 0;
}

static int put_mount(const struct request_env *e, const struct docker_mount *m)
{
    static const struct {
        const char *type;
        int (*put)(const struct request_env *e, const struct docker_mount *m);
    } types[] = {{"bind", put_bind}, {"tmpfs", put_tmpfs}, {"volume", put_named}};
    if (isempty(m->target) || *m->target != '/')
        return err_set(e->err, -EINVAL, "mount: target must be an absolute path, not \"%s\"",
                       nonull(m->target));
    for (size_t i = 0; i < ARRAY_LEN(types); i++) {
        if (!streq(m->type, types[i].type))
            continue;
        jw_obj_begin(e->w);
        request_put_str(e->w, "Type", m->type);
        request_put_str(e->w, "Target", m->target);
        request_put_true(e->w, "ReadOnly", m->readonly);
        int r = types[i].put(e, m);
        jw_obj_end(e->w);
        return r;
    }
    return err_set(e->err, -EINVAL,
                   "invalid mount type, must be \"bind\", \"volume\", \"tmpfs\": \"%s\"", m->type);
}

static int put_mounts(const struct request_env *e)
{
    const struct objs lists[] = {e->c->mount, e->c->mounts};
    if (lists[0].n + lists[1].n == 0)
        return 0;
    jw_key(e->w, "Mounts");
    jw_arr_begin(e->w);
    int r = 0;
    for (size_t k = 0; k < ARRAY_LEN(lists); k++)
        for (size_t i = 0; r == 0 && i < lists[k].n; i++)
            r = put_mount(e, lists[k].items[i]);
    jw_arr_end(e->w);
    return r;
}

/* ---- devices ---- */

/* None of these gives access to the host's files or memory. */
static const char *harmless_devices[] = {
    "/dev/net/tun", "/dev/fuse",    "/dev/kvm",     "/dev/snd", "/dev/video*",
    "/dev/dri",     "/dev/nvidia*", "/dev/ttyUSB*", "/dev/kfd", "/dev/ttyACM*",
};

static int refuse_device(const struct request_env *e, const char *name)
{
    return err_set(e->err, -EPERM,
                   "device \"%s\" is not allowed on this node (allow_devices or volumes.enabled in "
                   "the agent's configuration of the driver)",
                   name);
}

/* dockerd follows links, which a task may have put there: it gets the device that was looked at. */
static int check_device(const struct request_env *e, const char **path)
{
    static const struct strs harmless = {harmless_devices, ARRAY_LEN(harmless_devices)};
    const struct strs *allowed = e->o->allow_devices.n > 0 ? &e->o->allow_devices : &harmless;
    char real[PATH_MAX];
    if (docker_trusts_jobs(e->o))
        return 0;
    const bool in_dev = path_is_below(*path, "/dev") && !strstr(*path, "/..");
    int r = path_resolve(*path, in_dev ? 0 : RESOLVE_NO_SYMLINKS, real);
    if (r == -ELOOP)
        return err_set(e->err, -EPERM,
                       "device \"%s\" is not allowed on this node: links are followed only below "
                       "/dev (or with volumes.enabled in the agent's configuration of the driver)",
                       *path);
    if (r < 0)
        return err_errno(e->err, r, "devices: \"%s\"", *path);
    for (size_t i = 0; i < allowed->n; i++)
        if (glob_matches(allowed->items[i], real) || path_is_below(real, allowed->items[i]))
            return (*path = arena_strdup(e->a, real)) ? 0 : -ENOMEM;
    return refuse_device(e, *path);
}

/* A task that uses `device` blocks gets the node's devices from the scheduler only. */
static int refuse_foreign_device(const struct request_env *e, const char *path)
{
    char real[PATH_MAX];
    if (e->t->devices.own.n == 0)
        return 0;
    const struct host_device *d =
        driver_devices_find_foreign(&e->t->devices, path_resolve(path, 0, real) < 0 ? path : real);
    return d ? err_set(e->err, -EPERM,
                       "devices: \"%s\" leads to the device %s, which is not assigned to this task",
                       path, d->id)
             : 0;
}

static const char *container_path_of(const struct docker_device *d)
{
    return isempty(d->container_path) ? d->host_path : d->container_path;
}

static void write_device(struct json_writer *w, const char *host_path, const char *path,
                         const char *permissions)
{
    jw_obj_begin(w);
    request_put_str(w, "PathOnHost", host_path);
    request_put_str(w, "PathInContainer", path);
    request_put_str(w, "CgroupPermissions", permissions);
    jw_obj_end(w);
}

static int put_device(const struct request_env *e, const struct docker_device *d)
{
    if (isempty(d->host_path))
        return err_set(e->err, -EINVAL, "devices: host_path is missing");
    if (strspn(d->cgroup_permissions, "rwm") != strlen(d->cgroup_permissions))
        return err_set(e->err, -EINVAL,
                       "devices: cgroup_permissions are some of \"rwm\", not \"%s\"",
                       d->cgroup_permissions);
    const char *path = d->host_path;
    int r = check_device(e, &path);
    if (r == 0)
        r = refuse_foreign_device(e, path);
    if (r == 0)
        write_device(e->w, path, container_path_of(d), d->cgroup_permissions);
    return r;
}

static bool job_maps_device(const struct request_env *e, const char *path)
{
    OBJS_FOR (const struct docker_device, d, e->c->devices)
        if (streq(container_path_of(d), path))
            return true;
    return false;
}

static int put_devices(const struct request_env *e)
{
    enum { DEVICES_MAX = 256 };
    if (e->c->devices.n + e->t->devices.files.n == 0)
        return 0;
    if (e->c->devices.n > DEVICES_MAX)
        return err_set(e->err, -EINVAL, "the container has too many devices (the limit is %d)",
                       DEVICES_MAX);
    jw_key(e->w, "Devices");
    jw_arr_begin(e->w);
    int r = 0;
    for (size_t i = 0; r == 0 && i < e->c->devices.n; i++)
        r = put_device(e, e->c->devices.items[i]);
    OBJS_FOR (const struct device_file, f, e->t->devices.files)
        if (!job_maps_device(e, f->path))
            write_device(e->w, f->host_path, f->path, f->is_read_only ? "r" : "rw");
    jw_arr_end(e->w);
    return r;
}

/* NVIDIA's CDI specification adds the driver's libraries, as its runtime does for dockerd. */
static int put_cdi_devices(const struct request_env *e)
{
    const struct strs *named = &e->c->podman.cdi_devices;
    struct strs all = {0};
    for (size_t i = 0; i < named->n; i++) {
        if (e->t->devices.own.n)
            return err_set(e->err, -EPERM,
                           "devices: a task with a device block cannot also name \"%s\"",
                           named->items[i]);
        if (!docker_trusts_jobs(e->o) && (strstr(named->items[i], "..") ||
                                          !glob_matches_any(&e->o->allow_devices, named->items[i])))
            return refuse_device(e, named->items[i]);
    }
    OBJS_FOR (const struct host_device, d, e->t->devices.own)
        if (streq(d->id_variable, DEVICE_NVIDIA_VARIABLE) &&
            strs_add(e->a, &all, nonull(arena_printf(e->a, "nvidia.com/gpu=%s", d->id))) < 0)
            return -ENOMEM;
    request_put_strs(e->w, "CdiDevices", named->n ? named : &all);
    return 0;
}

/* podman mounts the file `init_path` of the host in the container. */
static int put_podman_files(const struct request_env *e)
{
    const struct podman_extras *x = &e->c->podman;
    if (!isempty(x->init_path) && !e->o->volumes.enabled)
        return err_set(e->err, -EPERM, "volumes are not enabled; cannot use init_path" WHERE);
    request_put_str(e->w, "InitPath", x->init_path);
    request_put_strs(e->w, "TmpfsMounts", &x->tmpfs);
    return put_cdi_devices(e);
}

int request_put_files(const struct request_env *e)
{
    enum { MOUNTS_MAX = 256 }; /* systemd reads the whole mount table for each mount. */
    if (e->c->volumes.n + e->c->mount.n + e->c->mounts.n + e->c->podman.tmpfs.n > MOUNTS_MAX)
        return err_set(e->err, -EINVAL, "too many volumes and mounts (the limit is %d)",
                       MOUNTS_MAX);
    int r = put_binds(e);
    if (r == 0)
        r = put_mounts(e);
    if (r == 0)
        r = put_devices(e);
    if (r == 0 && docker_uses_podman(e->o))
        r = put_podman_files(e);
    request_put_true(e->w, "ReadonlyRootfs", e->c->readonly_rootfs);
    return r;
}
