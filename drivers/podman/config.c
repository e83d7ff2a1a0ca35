// SPDX-License-Identifier: Apache-2.0
#include "drivers/podman/config.h"

#include <errno.h>

#include "base/hash.h"
#include "base/number.h"
#include "drivers/docker/request.h"
#include "drivers/podman/size.h"

#define OPTION(NUM, NAME, MEMBER, TYPE, ...)                                                       \
    F(NUM, MEMBER, NAME, NAME, TYPE, CHG_DESTROY, __VA_ARGS__)
#define SHARED(NUM, NAME, ...) OPTION(NUM, #NAME, shared.NAME, __VA_ARGS__)

#define S struct podman_auth
static const struct field auth_fields[] = {
    OPTION(1, "username", login.username, FT_STR),
    OPTION(2, "password", login.password, FT_STR, .flags = FF_SECRET),
    OPTION(3, "tls_verify", tls_verify, FT_BOOL, .def = "true"),
};
static SCHEMA(auth_schema, "auth", auth_fields);
#undef S

#define S struct docker_logging
static const struct field logging_fields[] = {
    OPTION(1, "driver", driver, FT_STR),
    OPTION(2, "options", config, FT_SMAP),
};
static SCHEMA(logging_schema, "logging", logging_fields);
#undef S

#define S struct podman_config
static const struct field fields[] = {
    SHARED(1, image, FT_STR),
    SHARED(2, auth_soft_fail, FT_BOOL),
    SHARED(3, force_pull, FT_BOOL),
    SHARED(4, image_pull_timeout, FT_DUR, .def = "5m"),
    SHARED(5, command, FT_STR),
    SHARED(6, args, FT_STRS),
    SHARED(7, hostname, FT_STR),
    SHARED(8, init, FT_BOOL),
    SHARED(9, tty, FT_BOOL),
    SHARED(10, readonly_rootfs, FT_BOOL),
    SHARED(11, privileged, FT_BOOL),
    SHARED(12, labels, FT_SMAP),
    SHARED(13, sysctl, FT_SMAP),
    SHARED(14, ulimit, FT_SMAP),
    SHARED(15, cap_add, FT_STRS),
    SHARED(16, cap_drop, FT_STRS),
    SHARED(17, security_opt, FT_STRS),
    SHARED(18, ipc_mode, FT_STR),
    SHARED(19, network_mode, FT_STR),
    SHARED(20, ipv4_address, FT_STR),
    SHARED(21, ipv6_address, FT_STR),
    SHARED(22, extra_hosts, FT_STRS),
    SHARED(23, ports, FT_STRS),
    SHARED(24, port_map, FT_SMAP),
    SHARED(25, volumes, FT_STRS),
    SHARED(26, cpu_hard_limit, FT_BOOL),
    SHARED(27, cpu_cfs_period, FT_INT),
    SHARED(28, pids_limit, FT_INT),
    SHARED(29, oom_score_adj, FT_INT),
    SHARED(30, logging, FT_OBJ, .sub = &logging_schema),
    OPTION(31, "working_dir", shared.work_dir, FT_STR),
    OPTION(32, "userns", shared.userns_mode, FT_STR),
    OPTION(33, "static_mac", shared.mac_address, FT_STR),
    OPTION(34, "arch", shared.podman.arch, FT_STR),
    OPTION(35, "os", shared.podman.os, FT_STR),
    OPTION(36, "variant", shared.podman.variant, FT_STR),
    OPTION(37, "init_path", shared.podman.init_path, FT_STR),
    OPTION(38, "tmpfs", shared.podman.tmpfs, FT_STRS),
    OPTION(39, "static_ips", shared.podman.static_ips, FT_STRS),
    OPTION(40, "auth", auth, FT_OBJ, .sub = &auth_schema),
    OPTION(41, "entrypoint", entrypoint, FT_VAL),
    OPTION(42, "devices", devices, FT_STRS),
    OPTION(43, "selinux_opts", selinux_opts, FT_STRS),
    OPTION(44, "apparmor_profile", apparmor_profile, FT_STR),
    OPTION(45, "memory_reservation", memory_reservation, FT_STR),
    OPTION(46, "memory_swap", memory_swap, FT_STR),
    OPTION(47, "memory_swappiness", memory_swappiness, FT_INT),
    OPTION(48, "shm_size", shm_size, FT_STR),
    OPTION(49, "socket", socket, FT_STR),
};
SCHEMA(podman_config_schema, "podman", fields);
#undef S

struct translation {
    const struct podman_config *from;
    const struct driver_task *t; /* It is NULL during validation. */
    struct arena *a;
    struct err *err;
    struct docker_config to;
};

static bool has_final_value(const struct translation *x, const char *text)
{
    return !isempty(text) && (x->t || !strstr(text, "${"));
}

/* ---- the image ---- */

static const char *archive_location(const char *image)
{
    return has_prefix(image, "oci-archive:") || has_prefix(image, "docker-archive:")
               ? strchr(image, ':') + 1
               : NULL;
}

const char *podman_archive_url(const char *image)
{
    const char *location = archive_location(image);
    return has_prefix(location, "http://") || has_prefix(location, "https://") ? location : NULL;
}

/* The loaded image gets a name of the task's own, because the archive's is not known in advance. */
static int translate_archive(struct translation *x, const char *location)
{
    const char *path = location + has_prefix(location, "/local/");
    if (podman_archive_url(x->to.image) && x->t &&
        !podman_archive_url(val_text_at(x->t->task->config, "image")))
        return err_set(x->err, -EINVAL,
                       "not supported: an image whose \"-archive:http\" comes from a variable of "
                       "the node or task; only the rest of the URL may");
    if (podman_archive_url(x->to.image))
        path = PODMAN_ARCHIVE_FILE;
    else if (has_prefix(path, "local/"))
        path += strlen("local/");
    if (strcspn(path, ":") == 0)
        return err_set(x->err, -EINVAL, "image: \"%s\" names no file", x->to.image);
    x->to.load = arena_strndup(x->a, path, strcspn(path, ":"));
    const char *task = x->t ? x->t->task->name : "";
    x->to.image = arena_printf(x->a, "localhost/nomad-archive:%08x-%s",
                               crc32c(0, task, strlen(task)), x->t ? UUID_Z(&x->t->alloc->id) : "");
    x->to.force_pull = true;
    return x->to.load && x->to.image ? 0 : -ENOMEM;
}

static int translate_image(struct translation *x)
{
    struct podman_extras *extras = &x->to.podman;
    const char *location = archive_location(x->to.image);
    if (location)
        return translate_archive(x, location);
    extras->has_short_names = !has_prefix(x->to.image, "docker://");
    if (!extras->has_short_names)
        x->to.image += strlen("docker://");
    if (strlen(x->to.image) == 64 && strspn(x->to.image, "0123456789abcdef") == 64 &&
        !(x->to.image = arena_printf(x->a, "sha256:%s", x->to.image)))
        return -ENOMEM;
    x->to.auth = x->from->auth ? &x->from->auth->login : NULL;
    extras->skips_tls_verify = x->from->auth && !x->from->auth->tls_verify;
    /* The name of a local image says nothing about its platform. */
    x->to.force_pull |= !isempty(extras->arch) || !isempty(extras->os) || !isempty(extras->variant);
    return 0;
}

/* ---- the process ---- */

static int translate_entrypoint(struct translation *x)
{
    const struct val *v = &x->from->entrypoint;
    const struct val *items = v->type == VAL_LIST ? v->list.items : v;
    const size_t n = v->type == VAL_LIST ? v->list.n : v->type != VAL_NULL;
    for (size_t i = 0; i < n; i++) {
        const char *word =
            items[i].type == VAL_STR ? items[i].s.p : val_scalar_text(x->a, items[i]);
        if (!word)
            return err_set(x->err, -EINVAL, "entrypoint must be a list of strings, or one string");
        if (strs_add(x->a, &x->to.entrypoint, word) < 0)
            return -ENOMEM;
    }
    return 0;
}

static int add_security_opt(struct translation *x, const char *prefix, const char *value)
{
    const char *option = arena_printf(x->a, "%s%s", prefix, value);
    return option ? strs_add(x->a, &x->to.security_opt, option) : -ENOMEM;
}

static int translate_security(struct translation *x)
{
    const struct podman_config *c = x->from;
    x->to.security_opt = (struct strs){0};
    int r =
        isempty(c->apparmor_profile) ? 0 : add_security_opt(x, "apparmor=", c->apparmor_profile);
    for (size_t i = 0; r == 0 && i < c->selinux_opts.n; i++)
        r = add_security_opt(x, "label=", c->selinux_opts.items[i]);
    for (size_t i = 0; r == 0 && i < c->shared.security_opt.n; i++)
        r = add_security_opt(x, "", c->shared.security_opt.items[i]);
    return r;
}

static int check_logging(struct translation *x)
{
    const char *driver = x->to.logging ? x->to.logging->driver : NULL;
    if (has_final_value(x, driver) && !list_has("nomad, journald", driver))
        return err_set(x->err, -EINVAL,
                       "logging.driver must be \"nomad\" or \"journald\", not \"%.200s\"", driver);
    return 0;
}

/* The form is "HOST[:CONTAINER][:PERMISSIONS]", or the name of a CDI device. */
static int translate_device(struct translation *x, const char *text)
{
    if (*text != '/' && strchr(text, '='))
        return strs_add(x->a, &x->to.podman.cdi_devices, text);
    struct docker_device *d = arena_new_of(x->a, struct docker_device);
    char *rest = arena_strdup(x->a, text);
    if (!d || !rest)
        return -ENOMEM;
    d->host_path = strsep(&rest, ":");
    d->container_path = rest && strspn(rest, "/:") ? strsep(&rest, ":") : NULL;
    d->cgroup_permissions = isempty(rest) ? "rwm" : rest;
    if (*text != '/' || d->cgroup_permissions[strspn(d->cgroup_permissions, "rwm")])
        return err_set(
            x->err, -EINVAL,
            "devices: \"%.200s\" is not of the form \"/host/path[:/container/path][:rwm]\"", text);
    return objs_add(x->a, &x->to.devices, d);
}

static int translate_devices(struct translation *x)
{
    int r = 0;
    for (size_t i = 0; r == 0 && i < x->from->devices.n; i++)
        if (has_final_value(x, x->from->devices.items[i]))
            r = translate_device(x, x->from->devices.items[i]);
    return r;
}

/* ---- limits ---- */

static int translate_size(struct translation *x, const char *option, const char *text, int64_t *ret)
{
    if (!has_final_value(x, text) || podman_parse_size(text, ret) == 0)
        return 0;
    return err_set(x->err, -EINVAL,
                   "%s must be a number with the unit b, k, m or g, not \"%.200s\"", option, text);
}

static int translate_limits(struct translation *x)
{
    const struct podman_config *c = x->from;
    const int64_t period = c->shared.cpu_hard_limit ? c->shared.cpu_cfs_period : 0;
    x->to.cpu_cfs_period = period ? MAX(period, (int64_t)1000) : 100000;
    int r = translate_size(x, "shm_size", c->shm_size, &x->to.shm_size);
    if (r == 0)
        r = translate_size(x, "memory_reservation", c->memory_reservation,
                           &x->to.podman.reservation);
    if (streq(c->memory_swap, "-1") || streq(c->memory_swap, "-1b"))
        x->to.podman.swap = -1;
    else if (r == 0)
        r = translate_size(x, "memory_swap", c->memory_swap, &x->to.podman.swap);
    return r;
}

/* ---- namespaces ---- */

/* "task:NAME" becomes "container:" and the name of that task's container. */
static int resolve_sibling(struct translation *x, const char *option, const char **mode)
{
    if (!x->t || !has_prefix(*mode, "task:"))
        return 0;
    const struct allocation *al = x->t->alloc;
    const struct task_group *g = al->job ? job_find_group(al->job, al->task_group) : NULL;
    const struct driver_task sibling = {
        .task = g ? group_find_task(g, *mode + strlen("task:")) : NULL, .alloc = al};
    if (!sibling.task || streq(sibling.task->name, x->t->task->name))
        return err_set(x->err, -EINVAL, "%s \"%.200s\" names no other task of the group", option,
                       *mode);
    *mode = arena_printf(x->a, "container:%s", nonull(docker_container_name(x->a, &sibling)));
    return *mode ? 0 : -ENOMEM;
}

static int translate_ipc_mode(struct translation *x)
{
    const char *mode = x->to.ipc_mode;
    if (!has_final_value(x, mode) || list_has("private, shareable", mode))
        return 0;
    if (!list_has("host, none", mode) && !has_prefix(mode, "container:") &&
        !has_prefix(mode, "ns:") && !has_prefix(mode, "task:"))
        return err_set(x->err, -EINVAL,
                       "ipc_mode must be host, private, shareable, none, container:NAME, ns:PATH "
                       "or task:NAME, not \"%.200s\"",
                       mode);
    if (!isempty(x->from->shm_size))
        return err_set(x->err, -EINVAL,
                       "shm_size needs the ipc_mode private or shareable, not \"%.200s\"", mode);
    return resolve_sibling(x, "ipc_mode", &x->to.ipc_mode);
}

/* Unlike with Docker, the network of the group takes precedence. */
static int translate_network_mode(struct translation *x)
{
    const char *mac = x->to.mac_address;
    if (has_final_value(x, mac) &&
        (strlen(mac) < 14 || mac[strspn(mac, "0123456789abcdefABCDEF:-.")]))
        return err_set(
            x->err, -EINVAL,
            "static_mac must be an address such as \"02:00:00:00:00:01\", not \"%.100s\"", mac);
    if (x->t && x->t->own_network)
        x->to.network_mode = NULL;
    return resolve_sibling(x, "network_mode", &x->to.network_mode);
}

int podman_config_translate(const struct podman_config *c, const struct driver_task *t,
                            struct arena *a, struct docker_config *ret, struct err *err)
{
    static int (*const steps[])(struct translation *) = {
        translate_image,   translate_entrypoint, translate_security, check_logging,
        translate_devices, translate_limits,     translate_ipc_mode, translate_network_mode};
    struct translation x = {c, t, a, err, c->shared};
    int r = 0;
    x.to.podman.is_native = true;
    for (size_t i = 0; r == 0 && i < ARRAY_LEN(steps); i++)
        r = steps[i](&x);
    if (r == 0)
        *ret = x.to;
    return r;
}
