// SPDX-License-Identifier: Apache-2.0
/* exec: a process with a root directory of its own, the task's directory, into which the host's
 * programs are mounted read-only; nothing is copied. What a task may see and reach is the table in
 * docs/exec.md. The launcher makes the mounts and namespaces; user, limits, capabilities and
 * devices are the unit's. */
#include "drivers/exec.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/openat2.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "drivers/caps.h"
#include "drivers/command.h"
#include "drivers/path_open.h"
#include "drivers/table.h"

struct exec_config {
    const char *command;
    struct strs args;
    struct exec_options exec;
};

#define S struct exec_config
static const struct field fields[] = {
    F(1, command, "command", "command", FT_STR, CHG_DESTROY),
    F(2, args, "args", "args", FT_STRS, CHG_DESTROY),
    EXEC_OPTIONS,
};
static SCHEMA(exec_schema, "exec", fields);
#undef S

#define S struct exec_rules
#define DRIVER "exec"
static const struct setting rows[] = {
    EXEC_SETTINGS,
    DRIVER_FIXED("config.no_pivot_root", "false",
                 "the driver works with a root file system in memory, too"),
    DRIVER_ARGS,
};
static const struct driver_settings settings =
    DRIVER_SETTINGS(rows, .limits_users = true, .check = exec_rules_check);
#undef S

/* Nomad's default chroot_env. */
static const char *const host_dirs[] = {"/bin",
                                        "/etc",
                                        "/lib",
                                        "/lib32",
                                        "/lib64",
                                        "/sbin",
                                        "/usr",
                                        "/run/resolvconf",
                                        "/run/systemd/resolve"};

/* Hidden even where the file system lets the default capabilities open every file. */
static const char *const secrets[] = {
    "/etc/shadow",          "/etc/shadow-",     "/etc/gshadow", "/etc/gshadow-",
    "/etc/ssl/private",     "/etc/nomad.d",     "/etc/nomad",   "/etc/pki/tls/private",
    "/etc/pki/entitlement", "/etc/pki/consumer"};

bool exec_is_possible(const struct driver_host *h, struct driver_info *ret)
{
    if (!h->systemd)
        ret->health_description = "systemd is not the first process of this host";
    else if (!h->is_root)
        ret->health_description = "the agent does not run as root";
    return h->systemd && h->is_root;
}

static void fingerprint(const struct driver_host *h, struct arena *a, struct driver_info *ret)
{
    if (!exec_is_possible(h, ret))
        return;
    ret->detected = ret->healthy = true;
    ret->health_description = "Healthy";
    smap_set(a, &ret->attributes, "driver.exec", "1");
}

int exec_rules_check(const void *values, const void **ret_member, struct err *err)
{
    const struct exec_rules *rules = values;
    const char *const *modes[] = {&rules->default_pid_mode, &rules->default_ipc_mode};
    struct err text;
    uint64_t caps;
    for (size_t i = 0; i < ARRAY_LEN(modes); i++)
        if (!streq(*modes[i], "private") && !streq(*modes[i], "host")) {
            *ret_member = modes[i];
            return err_set(err, -EINVAL, "must be \"private\" or \"host\", got \"%s\"", *modes[i]);
        }
    if (caps_parse(&rules->allow_caps, "allow_caps", &caps, &text) == 0)
        return 0;
    *ret_member = &rules->allow_caps;
    return err_set(err, -EINVAL, "is wrong: %s", text.text);
}

static int check_mode(const char *option, const char *mode, struct err *err)
{
    if (isempty(mode) || streq(mode, "private") || streq(mode, "host"))
        return 0;
    return err_set(err, -EINVAL, "%s must be \"private\" or \"host\", got \"%s\"", option, mode);
}

int exec_options_check(const struct exec_options *o, struct err *err)
{
    uint64_t caps;
    if (!isempty(o->work_dir) && *o->work_dir != '/' && !has_prefix(o->work_dir, "${"))
        return err_set(err, -EINVAL, "work_dir must be an absolute path, not \"%s\"", o->work_dir);
    int r = caps_parse(&o->cap_add, "cap_add", &caps, err);
    if (r == 0)
        r = caps_parse(&o->cap_drop, "cap_drop", &caps, err);
    if (r == 0)
        r = check_mode("pid_mode", o->pid_mode, err);
    if (r == 0)
        r = check_mode("ipc_mode", o->ipc_mode, err);
    return r < 0 ? r : limit_options_check(&o->limits, err);
}

static int validate(const void *config, struct err *err)
{
    return exec_options_check(&((const struct exec_config *)config)->exec, err);
}

static bool below_host_dirs(const char *path)
{
    for (size_t i = 0; i < ARRAY_LEN(host_dirs); i++)
        if (path_is_below(path, host_dirs[i]))
            return true;
    return false;
}

/* Nomad's users list the usual directories there, too. */
static bool is_usual(const struct skv *more)
{
    for (size_t i = 0; i < ARRAY_LEN(host_dirs); i++)
        if (streq(more->key, host_dirs[i]) && streq(more->value, host_dirs[i]))
            return true;
    return false;
}

const char *exec_lasting_kind(struct arena *a, const struct driver_task *t, const char *kind)
{
    return t->volume_owner ? arena_printf(a, "%s%c%s", kind, LAUNCH_MOUNT_OWNER, t->volume_owner)
                           : arena_strdup(a, kind);
}

static bool has_secrets_link(const struct driver_task *t)
{
    return t->secrets_dir && !path_is_below(t->secrets_dir, t->task_dir);
}

/* The launcher follows no link, so the agent's own link at /secrets is resolved here. */
static const char *mount_point_of(struct arena *a, const struct driver_task *t, const char *target)
{
    static const char link[] = "/secrets";
    return has_secrets_link(t) && path_is_within(target, link)
               ? arena_printf(a, "%s%s", t->secrets_dir, target + strlen(link))
               : target;
}

static struct launch_bind volume_bind(struct arena *a, const struct driver_task *t,
                                      const struct driver_mount *m, uint64_t caps)
{
    char kind[4] = LAUNCH_MOUNT_VOLUME;
    size_t n = strlen(kind);
    if (m->read_only)
        kind[n++] = LAUNCH_VOLUME_READ;
    if (streq(m->propagation, "host-to-task"))
        kind[n++] = LAUNCH_VOLUME_HEAR;
    if (streq(m->propagation, "bidirectional"))
        kind[n++] = caps_may_mount(caps) ? LAUNCH_VOLUME_SHARE : LAUNCH_VOLUME_HEAR;
    return (struct launch_bind){exec_lasting_kind(a, t, kind), m->source,
                                mount_point_of(a, t, m->target)};
}

bool exec_is_host_path(const char *path)
{
    for (size_t i = 0; i < ARRAY_LEN(host_dirs); i++)
        if (streq(path, host_dirs[i]))
            return true;
    return below_host_dirs(path);
}

bool exec_overlaps_secrets(const char *path)
{
    for (size_t i = 0; i < ARRAY_LEN(secrets); i++)
        if (path_is_within(path, secrets[i]) || path_is_below(secrets[i], path))
            return true;
    return false;
}

size_t exec_host_binds(const struct smap *more, struct launch_bind *ret)
{
    _Static_assert(ARRAY_LEN(host_dirs) + ARRAY_LEN(secrets) == EXEC_HOST_BINDS, "the count");
    size_t n = 0;
    for (size_t i = 0; i < ARRAY_LEN(host_dirs); i++)
        ret[n++] = (struct launch_bind){streq(host_dirs[i], "/etc") ? LAUNCH_MOUNT_PUBLIC
                                                                    : LAUNCH_MOUNT_READ,
                                        host_dirs[i], host_dirs[i]};
    for (size_t i = 0; more && i < more->n; i++)
        if (!is_usual(&more->items[i]))
            ret[n++] =
                (struct launch_bind){LAUNCH_MOUNT_READ, more->items[i].key, more->items[i].value};
    for (size_t i = 0; i < ARRAY_LEN(secrets); i++)
        ret[n++] = (struct launch_bind){LAUNCH_MOUNT_HIDE, NULL, secrets[i]};
    return n;
}

static bool below_chroot_env(const struct smap *chroot_env, const char *path)
{
    for (size_t i = 0; chroot_env && i < chroot_env->n; i++)
        if (path_is_below(path, chroot_env->items[i].value))
            return true;
    return false;
}

/* Returns the file to which a link of the host leads if the sandbox would lack it, and otherwise
 * NULL. A directory such as /run/NetworkManager also has secrets, so no sandbox gets all of it. */
static const char *find_unshared_target(struct arena *a, const struct smap *chroot_env,
                                        const char *path)
{
    char link[PATH_MAX] = "", file[PATH_MAX];
    if (readlink(path, link, sizeof(link) - 1) < 0 || !realpath(path, file) ||
        below_chroot_env(chroot_env, file))
        return NULL;
    return !below_host_dirs(file) || (*link == '/' && !below_host_dirs(link))
               ? arena_strdup(a, file)
               : NULL;
}

size_t exec_name_binds(struct arena *a, const struct smap *more, const char *etc_dir,
                       bool own_network, struct launch_bind ret[EXEC_NAME_BINDS])
{
    static const char *const paths[EXEC_NAME_BINDS] = {"/etc/resolv.conf", "/etc/hosts"};
    const bool is_own[EXEC_NAME_BINDS] = {etc_dir != NULL, etc_dir && own_network};
    size_t n = 0;
    for (size_t i = 0; i < EXEC_NAME_BINDS; i++) {
        const char *source = is_own[i] ? arena_printf(a, "%s%s", etc_dir, strrchr(paths[i], '/'))
                                       : find_unshared_target(a, more, paths[i]);
        if (source || is_own[i])
            ret[n++] = (struct launch_bind){LAUNCH_MOUNT_OWN_FILE, source, paths[i]};
    }
    return n;
}

static int add_binds(const struct driver_host *h, const struct driver_task *t,
                     const struct exec_call *c, struct arena *a, struct launch_sandbox *s)
{
    const size_t n_more = h->chroot_env ? h->chroot_env->n : 0;
    struct launch_bind *b = arena_array(a, struct launch_bind,
                                        EXEC_HOST_BINDS + n_more + 3 + EXEC_NAME_BINDS +
                                            c->n_binds + t->n_mounts + t->devices.files.n);
    if (!b)
        return -ENOMEM;
    size_t n = exec_host_binds(h->chroot_env, b);
    b[n++] = (struct launch_bind){LAUNCH_MOUNT_WRITE, t->alloc_dir, "/alloc"};
    if (has_secrets_link(t)) /* where its link leads */
        b[n++] = (struct launch_bind){LAUNCH_MOUNT_WRITE, t->secrets_dir, t->secrets_dir};
    if (t->runtime_dir)
        b[n++] = (struct launch_bind){LAUNCH_MOUNT_READ, t->runtime_dir, DRIVER_RUNTIME_MOUNT};
    n += exec_name_binds(a, h->chroot_env, t->etc_dir, t->own_network, b + n);
    for (size_t i = 0; i < c->n_binds; i++)
        b[n++] = c->binds[i];
    OBJS_FOR (const struct device_file, f, t->devices.files)
        b[n++] = driver_devices_bind(a, f);
    for (size_t i = 0; i < t->n_mounts; i++)
        b[n++] = volume_bind(a, t, &t->mounts[i], s->caps);
    for (size_t i = 0; i < n; i++)
        if (!b[i].kind || !b[i].target)
            return -ENOMEM;
    s->binds = b;
    s->n_binds = n;
    return 0;
}

bool exec_has_volume(const struct driver_task *t, const char *path)
{
    for (size_t i = 0; i < t->n_mounts; i++)
        if (path_is_within(path, t->mounts[i].target))
            return true;
    return false;
}

/* Mounted from somewhere else on the host: only the launcher sees whether the program is there. */
static bool is_elsewhere(const struct driver_host *h, const struct driver_task *t,
                         const struct exec_call *c)
{
    for (size_t i = 0; i < c->n_binds; i++)
        if (path_is_within(c->command, c->binds[i].target))
            return true;
    return below_chroot_env(h->chroot_env, c->command) || exec_has_volume(t, c->command);
}

static int not_there(const char *option, const char *path, struct err *err)
{
    return err_set(
        err, -ENOENT,
        "%s \"%s\" not found: the task sees its own directories (artifacts are in /local), "
        "/usr, /etc and what the agent's client.chroot_env names",
        option, path);
}

int exec_find_file(const struct driver_host *h, const struct driver_task *t, const char *option,
                   const char *path, struct arena *a, struct err *err)
{
    /* Behind a link of the task's, or out of it by "..", only the task finds what it finds. */
    const struct open_how how = {.flags = O_PATH | O_CLOEXEC,
                                 .resolve = RESOLVE_BENEATH | RESOLVE_NO_SYMLINKS};
    const char *seen = path_clean(a, path);
    if (!seen)
        return -ENOMEM;
    if (below_host_dirs(seen) || below_chroot_env(h->chroot_env, seen) || exec_has_volume(t, seen))
        return 0;
    bool shared = has_prefix(seen, "/alloc/");
    const char *rel = seen + (shared ? strlen("/alloc/") : 1);
    cleanup_fd int top = open(shared ? t->alloc_dir : t->task_dir, O_PATH | O_CLOEXEC);
    cleanup_fd int fd = top < 0 ? -1 : (int)syscall(SYS_openat2, top, rel, &how, sizeof(how));
    return fd >= 0 || errno != ENOENT || strstr(path, "..") ? 0 : not_there(option, path, err);
}

/* In a directory of the machine's the task's own file is what it sees. */
static bool is_own(struct arena *a, const struct driver_task *t, const char *path)
{
    const char *own = arena_printf(a, "%s%s", t->task_dir, path);
    struct stat st;
    return own && path_stat(own, &st) == 0;
}

/* The program as the task sees it: its own directory is the root there. */
static int find_program(const struct driver_host *h, const struct driver_task *t,
                        const struct exec_call *c, struct arena *a, struct launch *l,
                        struct err *err)
{
    const char *command = c->command;
    size_t n = strlen(t->task_dir);
    struct command_where where = {
        .root = h->root, .task_dir = t->task_dir, .alloc_dir = t->alloc_dir, .own_root = true};
    if (*nonull(command) == '/' && is_elsewhere(h, t, c)) {
        l->path = command;
        return command_argv(a, command, c->args, &l->argv);
    }
    if (*nonull(command) == '/' && (!below_host_dirs(command) || is_own(a, t, command))) {
        /* /local/x and the like; the shared directory is not below the task's. */
        bool shared = has_prefix(command, "/alloc/");
        where.root = shared ? arena_printf(a, "%.*s", (int)(strlen(t->alloc_dir) - 6), t->alloc_dir)
                            : t->task_dir;
    }
    int r = command_resolve(a, &where, command, c->args, &l->path, &l->argv, err);
    if (r == -ENOENT && has_prefix(nonull(command), "alloc/")) {
        struct exec_call shared = *c;
        shared.command = arena_printf(a, "/%s", command);
        return shared.command ? find_program(h, t, &shared, a, l, err) : -ENOMEM;
    }
    if (r == -ENOENT && where.root != h->root)
        return not_there("command", command, err);
    if (r == 0 && strncmp(l->path, t->task_dir, n) == 0 && l->path[n] == '/')
        l->path += n;
    return r;
}

static bool is_host(const char *mode, const char *fallback)
{
    return streq(isempty(mode) ? fallback : mode, "host");
}

static int check_host_mode(const char *name, const char *mode, const char *fallback,
                           const struct strs *allowed, struct err *err)
{
    if (!streq(mode, "host") || streq(fallback, "host") || strs_has(allowed, "host"))
        return 0;
    return err_set(err, -EPERM,
                   "%s_mode \"host\" is not allowed on this node (allowed_modes.%s in the agent's "
                   "configuration of the driver)",
                   name, name);
}

static int check_permissions(const struct exec_rules *rules, const struct exec_options *o,
                             struct err *err)
{
    int r = check_host_mode("pid", o->pid_mode, rules->default_pid_mode, &rules->allowed_modes.pid,
                            err);
    if (r == 0)
        r = check_host_mode("ipc", o->ipc_mode, rules->default_ipc_mode, &rules->allowed_modes.ipc,
                            err);
    return r < 0 ? r : ulimit_check_realtime(&o->limits.ulimit, rules->allow_realtime, err);
}

static uint64_t default_caps(const struct driver_task *t)
{
    return t->keeps_user ? CAPS_DEFAULT & ~CAPS_CHANGE_USER : CAPS_DEFAULT;
}

int exec_unit(const struct driver_host *h, const struct driver_task *t, const struct exec_call *c,
              struct arena *a, struct driver_unit *ret, struct err *err)
{
    const struct exec_rules *rules = c->rules;
    const struct exec_options *o = c->options;
    struct launch_sandbox *s = arena_array(a, struct launch_sandbox, 1);
    uint64_t caps;
    int r = s ? find_program(h, t, c, a, &ret->launch, err) : -ENOMEM;
    if (r == 0 && !t->command) /* A session joins a task that was allowed when it started. */
        r = check_permissions(rules, o, err);
    if (r == 0)
        r = caps_parse(&rules->allow_caps, "allow_caps", &caps, err);
    if (r == 0)
        r = caps_of_task(caps ? caps : default_caps(t), &o->cap_add, &o->cap_drop, &s->caps, err);
    if (r == 0)
        r = add_binds(h, t, c, a, s);
    if (r == 0)
        r = driver_devices_allow(a, &t->devices, &ret->spec);
    if (r < 0)
        return r;
    s->root = t->task_dir;
    s->host_pids = is_host(o->pid_mode, rules->default_pid_mode);
    s->host_ipc = is_host(o->ipc_mode, rules->default_ipc_mode);
    ret->launch.sandbox = s;
    ret->launch.cwd = isempty(o->work_dir) ? "/" : o->work_dir;
    launch_lend(s, &ret->spec);
    ret->spec.sandbox.close_devices = true;
    ret->spec.user = driver_user(&exec_driver, t);
    return limit_options_apply_all(&o->limits, t, a, ret, err);
}

static int resize_limits(const struct driver_host *h unused_arg, const struct driver_task *t,
                         const void *config, struct arena *a unused_arg, struct driver_unit *ret,
                         struct err *err)
{
    const struct exec_config *c = config;
    return limit_options_apply(&c->exec.limits, t, &ret->spec.limits, err);
}

static int translate(const struct driver_host *h, const struct driver_task *t, const void *config,
                     struct arena *a, struct driver_unit *ret, struct err *err)
{
    const struct exec_config *c = config;
    const struct exec_call call = {h->own.settings, &c->exec, c->command, &c->args, NULL, 0};
    return exec_unit(h, t, &call, a, ret, err);
}

static const char *const required[] = {"command", NULL};

const struct driver exec_driver = {
    .name = "exec",
    .services = DRIVER_RUNTIME_DIR | DRIVER_SOCKETS,
    .default_user = "nobody",
    .own_user = true,
    .own_root = true,
    .config = &exec_schema,
    .required = required,
    .settings = &settings,
    .fingerprint = fingerprint,
    .validate = validate,
    .translate = translate,
    .resize = resize_limits,
};
