// SPDX-License-Identifier: Apache-2.0
/* What a container may do: capabilities, namespaces of the host, security options. */
#include <errno.h>
#include <fcntl.h>
#include <linux/capability.h>

#include "drivers/caps.h"
#include "drivers/docker/request.h"
#include "model/json.h"
#include "base/plain_file.h"
#include "base/read.h"

#define PROFILE_MAX 262144

static int find_allowed_caps(const struct request_env *e, uint64_t *ret, struct err *err)
{
    *ret = CAPS_DEFAULT;
    return e->o->allow_caps.n > 0 ? caps_parse(&e->o->allow_caps, "allow_caps", ret, err) : 0;
}

static int find_caps(const struct request_env *e, uint64_t *ret, struct err *err)
{
    uint64_t allowed;
    const int r = find_allowed_caps(e, &allowed, err);
    return r < 0 ? r : caps_of_task(allowed, &e->c->cap_add, &e->c->cap_drop, ret, err);
}

bool request_may_mount(const struct request_env *e)
{
    uint64_t caps;
    return e->c->privileged || (find_caps(e, &caps, NULL) == 0 && caps_may_mount(caps));
}

static void put_cap_names(const struct request_env *e, const char *key, uint64_t caps)
{
    jw_key(e->w, key);
    jw_arr_begin(e->w);
    for (unsigned i = 0; caps_name(i); i++)
        if (caps >> i & 1)
            jw_str(e->w, nonull(arena_printf(e->a, "CAP_%s", caps_name(i))));
    jw_arr_end(e->w);
}

/* dockerd gets exactly the task's set, whatever its own default is. podman gives the added
 * capabilities to users other than root too, so only those that the job names may be added. */
static int put_caps(const struct request_env *e)
{
    static const char *all[] = {"ALL"};
    uint64_t caps, added;
    int r = find_caps(e, &caps, e->err);
    if (r == 0)
        r = caps_parse(&e->c->cap_add, "cap_add", &added, e->err);
    if (r < 0)
        return r;
    if (docker_uses_podman(e->o))
        put_cap_names(e, "CapDrop", ~caps);
    else
        request_put_strs(e->w, "CapDrop", &(struct strs){all, 1});
    put_cap_names(e, "CapAdd", docker_uses_podman(e->o) ? added : caps);
    return 0;
}

/* The host's processes show more than its cgroups do, so their permission covers both. */
static int put_cgroupns(const struct request_env *e)
{
    const char *mode = e->c->cgroupns;
    if (!isempty(mode) && !streq(mode, "private") && !e->o->allow_privileged &&
        !strs_has(&e->o->allowed_modes.cgroupns, mode) && !strs_has(&e->o->allowed_modes.pid, mode))
        return err_set(e->err, -EPERM,
                       "cgroupns \"%s\" is not allowed on this node (allowed_modes.cgroupns in the "
                       "agent's configuration of the driver)",
                       mode);
    request_put_str(e->w, "CgroupnsMode", mode);
    return 0;
}

/* These modes of the podman driver reach nothing outside of the allocation. */
static bool is_confined_mode(const struct request_env *e, const char *option, const char *mode)
{
    static const char *const mappings[] = {"auto", "keep-id", "nomap", NULL};
    if (!e->c->podman.is_native)
        return false;
    if (streq(option, "ipc_mode"))
        return request_joins_sibling(e, mode);
    return str_in_list(str_n(mode, strcspn(mode, ":")), mappings) && !strstr(mode, "mapping");
}

static int put_modes(const struct request_env *e)
{
    const struct docker_config *c = e->c;
    const struct {
        const char *option, *key, *mode, *harmless;
        const struct strs *allowed;
    } rows[] = {
        {"pid_mode", "PidMode", c->pid_mode, "private", &e->o->allowed_modes.pid},
        {"ipc_mode", "IpcMode", c->ipc_mode, "private, none, shareable", &e->o->allowed_modes.ipc},
        {"uts_mode", "UTSMode", c->uts_mode, "private", &e->o->allowed_modes.uts},
        {c->podman.is_native ? "userns" : "userns_mode", "UsernsMode", c->userns_mode, "private",
         &e->o->allowed_modes.userns},
    };
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        if (isempty(rows[i].mode))
            continue;
        if (!e->o->allow_privileged && !list_has(rows[i].harmless, rows[i].mode) &&
            !glob_matches_any(rows[i].allowed, rows[i].mode) &&
            !is_confined_mode(e, rows[i].option, rows[i].mode))
            return err_set(e->err, -EPERM,
                           "%s \"%s\" is not allowed on this node (allowed_modes in the agent's "
                           "configuration of the driver)",
                           rows[i].option, rows[i].mode);
        if (!streq(rows[i].mode, "private") || i == 1) /* the others know no word for it */
            request_put_str(e->w, rows[i].key, rows[i].mode);
    }
    return put_cgroupns(e);
}

/* dockerd wants the profile itself. */
static int read_profile(const struct request_env *e, const char *path, const char **ret)
{
    cleanup_buf struct buf text = {0};
    cleanup_fd int at = open(path, O_PATH | O_CLOEXEC);
    cleanup_fd int fd = at < 0 ? -errno : plain_file_open(at, &(struct stat){0});
    int r = fd < 0 ? fd : read_all(fd, PROFILE_MAX, &text);
    struct val v;
    if (fd == -EINVAL)
        return err_set(e->err, r, "security_opt: seccomp profile %s is not a regular file", path);
    if (r == -EFBIG)
        return err_set(e->err, r, "security_opt: seccomp profile %s is larger than %d KiB", path,
                       PROFILE_MAX >> 10);
    if (r < 0)
        return err_errno(e->err, r, "security_opt: seccomp profile %s", path);
    if (val_from_json(e->a, buf_str(&text), &v, NULL) < 0)
        return err_set(e->err, -EINVAL, "security_opt: seccomp profile %s is no JSON", path);
    *ret = arena_printf(e->a, "seccomp=%s", text.p);
    return *ret ? 0 : -ENOMEM;
}

/* Every other option can replace or turn off a part of the container's confinement. */
static int check_security_opt(const struct request_env *e, const char *opt)
{
    const bool harmless = str_eqz(str_n(opt, strcspn(opt, "=:")), "no-new-privileges");
    const bool listed = !strstr(opt, "/../") && glob_matches_any(&e->o->allow_security_opts, opt);
    if (harmless || listed || docker_trusts_jobs(e->o))
        return 0;
    return err_set(
        e->err, -EPERM,
        "security_opt \"%.200s\" is not allowed on this node (allow_security_opts in the "
        "agent's configuration of the driver)",
        opt);
}

static int put_security(const struct request_env *e)
{
    struct strs all = {0};
    int r = 0;
    for (size_t i = 0; r == 0 && i < e->c->security_opt.n; i++) {
        const char *opt = e->c->security_opt.items[i];
        const char *value = strpbrk(opt, "=:");
        if (!value && !streq(opt, "no-new-privileges"))
            return err_set(e->err, -EINVAL, "invalid security_opt: \"%s\"", opt);
        r = check_security_opt(e, opt);
        if (r == 0 && has_prefix(opt, "seccomp") && value && value[1] == '/' &&
            !docker_uses_podman(e->o))
            r = read_profile(e, value + 1, &opt);
        if (r == 0)
            r = strs_add(e->a, &all, opt);
    }
    request_put_strs(e->w, "SecurityOpt", &all);
    return r;
}

/* dockerd sets these with its own privileges. As a proxy for ARP or NDP, a container would answer
 * for the addresses of its neighbours and receive their traffic. With route_localnet it would
 * reach the host's loopback addresses through a CNI network that maps ports. */
static int check_sysctls(const struct request_env *e)
{
    uint64_t allowed;
    if (docker_trusts_jobs(e->o) ||
        (find_allowed_caps(e, &allowed, NULL) == 0 && allowed >> CAP_NET_ADMIN & 1))
        return 0;
    for (size_t i = 0; i < e->c->sysctl.n; i++) {
        const char *name = e->c->sysctl.items[i].key;
        /* The other container may be in the host's network, which crun does not notice. */
        if (docker_uses_podman(e->o) && has_prefix(name, "net") &&
            has_prefix(e->c->network_mode, "container:"))
            return err_set(e->err, -EPERM,
                           "sysctl \"%.200s\" belongs in the task whose network this one joins",
                           name);
        if ((strstr(name, "proxy_arp") || strstr(name, "proxy_ndp") ||
             strstr(name, "route_localnet")) &&
            !streq(e->c->sysctl.items[i].value, "0"))
            return err_set(e->err, -EPERM,
                           "sysctl \"%.200s\" is not allowed on this node (net_admin in allow_caps "
                           "in the agent's configuration of the driver)",
                           name);
    }
    return 0;
}

static bool has_nvidia_gpu(const struct driver_task *t)
{
    OBJS_FOR (const struct host_device, d, t->devices.own)
        if (streq(d->id_variable, DEVICE_NVIDIA_VARIABLE))
            return true;
    return false;
}

/* NVIDIA's runtime adds the driver's libraries to the container. */
static int check_nvidia_runtime(const struct request_env *e)
{
    const char *name = nonull(e->o->nvidia_runtime);
    const char *known =
        e->t->driver ? smap_get(&e->t->driver->attributes, "driver.docker.runtimes") : NULL;
    if (known && !list_has(known, name))
        return err_set(e->err, -ENOENT,
                       "requested docker runtime \"%s\" was not found: NVIDIA GPUs need "
                       "the NVIDIA Container Toolkit",
                       name);
    if (!isempty(e->c->runtime) && !streq(e->c->runtime, name))
        return err_set(e->err, -EINVAL,
                       "runtime \"%s\" conflicts with \"%s\", which NVIDIA GPUs need",
                       e->c->runtime, name);
    return 0;
}

static int put_runtime(const struct request_env *e)
{
    const bool has_gpu = has_nvidia_gpu(e->t) && !docker_uses_podman(e->o);
    const int r = has_gpu ? check_nvidia_runtime(e) : 0;
    if (r < 0)
        return r;
    const char *runtime = has_gpu ? e->o->nvidia_runtime : e->c->runtime;
    const struct strs *allowed = &e->o->allow_runtimes;
    bool usual = allowed->n == 0 && (streq(runtime, "runc") || streq(runtime, "nvidia"));
    if (!isempty(runtime) && !usual && !strs_has(allowed, runtime))
        return err_set(e->err, -EPERM,
                       "requested runtime \"%s\" is not allowed (allow_runtimes in the agent's "
                       "configuration of the driver)",
                       runtime);
    request_put_str(e->w, "Runtime", runtime);
    return 0;
}

int request_put_rights(const struct request_env *e)
{
    if (e->c->privileged && !e->o->allow_privileged)
        return err_set(e->err, -EPERM,
                       "%s privileged mode is disabled on this node (allow_privileged in the "
                       "agent's configuration of the driver)",
                       e->c->podman.is_native ? "Podman" : "Docker");
    request_put_true(e->w, "Privileged", e->c->privileged);
    int r = e->c->privileged ? 0 : put_caps(e);
    if (r == 0)
        r = put_modes(e);
    if (r == 0)
        r = put_security(e);
    if (r == 0)
        r = check_sysctls(e);
    return r < 0 ? r : put_runtime(e);
}
