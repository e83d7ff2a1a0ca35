// SPDX-License-Identifier: Apache-2.0
/* raw_exec: a process on the host itself, limits but no isolation. */
#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "drivers/command.h"
#include "drivers/limit_options.h"
#include "drivers/raw_exec.h"
#include "drivers/table.h"
#include "model/constraint.h"

struct raw_exec_config {
    const char *command, *work_dir, *cgroup_v2_override;
    struct strs args, denied_envvars;
    struct smap cgroup_v1_override;
    int64_t oom_score_adj;
    struct limit_options limits;
};

#define S struct raw_exec_config
static const struct field fields[] = {
    F(1, command, "command", "command", FT_STR, CHG_DESTROY),
    F(2, args, "args", "args", FT_STRS, CHG_DESTROY),
    F(3, work_dir, "work_dir", "work_dir", FT_STR, CHG_DESTROY),
    F(4, oom_score_adj, "oom_score_adj", "oom_score_adj", FT_INT, CHG_DESTROY),
    F(5, denied_envvars, "denied_envvars", "denied_envvars", FT_STRS, CHG_DESTROY),
    F(6, cgroup_v2_override, "cgroup_v2_override", "cgroup_v2_override", FT_STR, CHG_DESTROY),
    F(7, cgroup_v1_override, "cgroup_v1_override", "cgroup_v1_override", FT_SMAP, CHG_DESTROY),
    LIMIT_OPTIONS(limits),
};
static SCHEMA(raw_exec_schema, "raw_exec", fields);
#undef S

#define S struct raw_exec_options
#define DRIVER "raw_exec"
static const struct setting rows[] = {
    DRIVER_SETTING(enabled, "Enabled", FT_TRI, NULL,
                   "Allow the driver. Its tasks run without isolation, as root unless they name a "
                   "`user`. Allowed with -dev unless this is false"),
    DRIVER_DENIED_IDS(users),
    DRIVER_SETTING(
        denied_envvars, "DeniedEnvvars", FT_STRS, NULL,
        "Environment variables withheld from tasks. Patterns such as `AWS_*` are possible"),
    DRIVER_SETTING_AT("allowed_users", users.allowed_users, "AllowedUsers", FT_STRS, NULL,
                      "The only users that tasks may run as, by name or number; all if empty. A "
                      "task without `user` runs as `root`. Nomad has no such setting"),
    DRIVER_SETTING(allowed_paths, "AllowedPaths", FT_STRS, NULL,
                   "The only programs that tasks may run, as files or directories; all if empty. "
                   "Links are followed first. Programs from artifacts are in `client.alloc_dir`. "
                   "Nomad has no such setting"),
    DRIVER_KNOWN("config.no_cgroups", USE_NEVER, "every task has a cgroup"),
    DRIVER_ARGS,
};

static int check_settings(const void *settings, const void **ret_member, struct err *err)
{
    const struct strs *dirs = &((const struct raw_exec_options *)settings)->allowed_paths;
    for (size_t i = 0; i < dirs->n; i++)
        if (*dirs->items[i] != '/') {
            *ret_member = dirs;
            return err_set(err, -EINVAL, "wants absolute paths, not \"%s\"", dirs->items[i]);
        }
    return 0;
}

static const struct driver_settings settings =
    DRIVER_SETTINGS(rows, .limits_users = true, .check = check_settings);
#undef S

static bool is_enabled(const struct driver_host *h)
{
    const struct raw_exec_options *o = h->own.settings;
    const char *option = h->options ? smap_get(h->options, DRIVERS_OPTION) : NULL;
    if (o->enabled != TRI_UNSET)
        return o->enabled;
    return option ? streq(option, "1") || streq(option, "true") : h->dev;
}

static void fingerprint(const struct driver_host *h, struct arena *a, struct driver_info *ret)
{
    if (!is_enabled(h)) {
        ret->health_description =
            "disabled: the agent's plugin \"raw_exec\" does not say enabled = true";
        return;
    }
    if (!h->systemd) {
        ret->health_description = "systemd is not the first process of this host";
        return;
    }
    ret->detected = ret->healthy = true;
    ret->health_description = "Healthy";
    smap_set(a, &ret->attributes, "driver.raw_exec", "1");
}

static int validate(const void *config, struct err *err)
{
    const struct raw_exec_config *c = config;
    if (!isempty(c->cgroup_v2_override) || c->cgroup_v1_override.n > 0)
        return err_set(err, -EINVAL,
                       "not supported: cgroup overrides of raw_exec; tasks are systemd units and "
                       "their cgroup is systemd's");
    if (c->oom_score_adj < 0 || c->oom_score_adj > 1000)
        return err_set(err, -EINVAL, "oom_score_adj must be between 0 and 1000");
    if (!isempty(c->work_dir) && *c->work_dir != '/' && !has_prefix(c->work_dir, "${"))
        return err_set(err, -EINVAL, "work_dir must be an absolute path, not \"%s\"", c->work_dir);
    return limit_options_check(&c->limits, err);
}

static const char **filter_env(struct arena *a, const char *const *env, const struct strs *names)
{
    size_t n = 0, k = 0;
    while (env && env[n])
        n++;
    const char **out = arena_array(a, const char *, n + 1);
    for (size_t i = 0; out && i < n; i++) {
        const char *name = arena_strndup(a, env[i], strcspn(env[i], "="));
        if (!name)
            return NULL;
        if (!glob_matches_any(names, name))
            out[k++] = env[i];
    }
    return out;
}

static const char *env_value(const char *const *env, const char *name)
{
    size_t n = strlen(name);
    for (; env && *env; env++)
        if (strncmp(*env, name, n) == 0 && (*env)[n] == '=')
            return *env + n + 1;
    return NULL;
}

/* They make the C library, OpenSSL and the usual interpreters run code of somebody else's. */
static const char *loader_names[] = {
    "LD_*",          "GCONV_PATH",       "OPENSSL_*",    "BASH_ENV",  "BASH_FUNC_*",
    "PYTHON*",       "PERL5*",           "PERLLIB",      "RUBY*",     "JAVA_TOOL_OPTIONS",
    "_JAVA_OPTIONS", "JDK_JAVA_OPTIONS", "NODE_OPTIONS", "NODE_PATH",
};
static const struct strs loader_env = {loader_names, ARRAY_LEN(loader_names)};

/* The agent may say where programs of this driver are. What then runs is the file behind all links:
 * putting another one at its path takes the right to write where the allowed ones are. */
static int check_path(const struct strs *dirs, struct arena *a, const char *command,
                      const char **path, struct err *err)
{
    char file[PATH_MAX], dir[PATH_MAX];
    if (dirs->n == 0)
        return 0;
    int r = path_resolve(*path, 0, file);
    if (r < 0)
        return err_errno(err, r, "command \"%s\"", command);
    for (size_t i = 0; i < dirs->n; i++) {
        const char *allowed = realpath(dirs->items[i], dir) ? dir : dirs->items[i];
        if (path_is_within(file, allowed))
            return (*path = arena_strdup(a, file)) ? 0 : -ENOMEM;
    }
    return err_set(err, -EPERM,
                   "command \"%s\" is disallowed by allowed_paths of the agent's plugin "
                   "\"raw_exec\": it is %s, which is not in %s",
                   command, file, nonull(strs_join(a, dirs)));
}

/* What an allowed program loads and starts is not the job's choice either. */
static const char *const *limit_env(struct arena *a, const char *const *env, const char *path)
{
    const char **out = filter_env(a, env, &loader_env);
    const char *own = arena_printf(a, "PATH=%s", path);
    for (size_t i = 0; out && out[i]; i++)
        if (has_prefix(out[i], "PATH="))
            out[i] = own;
    return own ? out : NULL;
}

/* The mounts are for this task alone, and share nothing with the host. */
static int check_mount(const struct driver_mount *m, const struct raw_exec_options *o,
                       struct err *err)
{
    if (streq(m->propagation, "bidirectional"))
        return err_set(err, -EINVAL,
                       "not supported: propagation_mode \"bidirectional\" in raw_exec");
    if (o->allowed_paths.n > 0)
        return err_set(err, -EPERM,
                       "volumes are disallowed, since one could hide what allowed_paths of the "
                       "agent's plugin \"raw_exec\" allows");
    return 0;
}

static bool has_other_user(const struct driver_task *t)
{
    return !isempty(t->task->user) && !streq(t->task->user, "root") && !streq(t->task->user, "0");
}

/* A job that may not run as root must not have root create files either, such as /etc/nologin. */
static const char *volume_kind(const struct driver_mount *m, const struct user_limits *l)
{
    const struct strs *users = &l->allowed_users;
    if ((!users->n || strs_has(users, "root") || strs_has(users, "0")) &&
        !ranges_have(l->denied_uids, 0) && !ranges_have(l->denied_gids, 0))
        return m->read_only ? LAUNCH_MOUNT_READ : LAUNCH_MOUNT_WRITE;
    return m->read_only ? LAUNCH_MOUNT_READ LAUNCH_MOUNT_AS_USER
                        : LAUNCH_MOUNT_WRITE LAUNCH_MOUNT_AS_USER;
}

/* Returns the topmost directory above `path` that only root may enter, or NULL. */
static const char *find_private_parent(struct arena *a, const char *path)
{
    struct stat st;
    for (const char *end = path; *end && (end = strchr(end + 1, '/'));) {
        const char *dir = arena_strndup(a, path, (size_t)(end - path));
        if (dir && stat(dir, &st) == 0 && st.st_uid == 0 && !(st.st_mode & (S_IXGRP | S_IXOTH)))
            return dir;
    }
    return NULL;
}

/* The packaged data_dir is private, because the directories of allocations are writable for all.
 * In its place a task of another user sees an empty directory with only its own allocation. Returns
 * the number of binds that it has added, or -ENOMEM. */
static int bind_allocation(const struct driver_task *t, struct arena *a, struct launch_bind *ret)
{
    if (!has_other_user(t))
        return 0;
    const char *own = path_clean(a, nonull(arena_printf(a, "%s/..", t->task_dir)));
    const char *parent = own ? find_private_parent(a, own) : NULL;
    if (!parent)
        return own ? 0 : -ENOMEM;
    ret[0] = (struct launch_bind){LAUNCH_MOUNT_HIDE, NULL, parent};
    ret[1] = (struct launch_bind){LAUNCH_MOUNT_WRITE, own, own};
    return 2;
}

/* These mounts are all that such a task sees differently. */
static int add_binds(const struct driver_task *t, const struct raw_exec_options *o, struct arena *a,
                     struct driver_unit *u, struct err *err)
{
    struct launch_bind *b = arena_array(a, struct launch_bind, 4 + t->n_mounts);
    const int bound = b ? bind_allocation(t, a, b) : -ENOMEM;
    if (bound < 0)
        return bound;
    size_t n = (size_t)bound;
    int r = 0;
    if (t->etc_dir) {
        b[n] = (struct launch_bind){
            LAUNCH_MOUNT_READ, arena_printf(a, "%s/resolv.conf", t->etc_dir), "/etc/resolv.conf"};
        b[n + 1] = (struct launch_bind){LAUNCH_MOUNT_READ, arena_printf(a, "%s/hosts", t->etc_dir),
                                        "/etc/hosts"};
        r = b[n].source && b[n + 1].source ? 0 : -ENOMEM;
        n += 1 + t->own_network; /* In the host's network, the host's `hosts` stays. */
    }
    for (size_t i = 0; r == 0 && i < t->n_mounts; i++) {
        const struct driver_mount *m = &t->mounts[i];
        r = check_mount(m, o, err);
        b[n++] = (struct launch_bind){volume_kind(m, &o->users), m->source, m->target};
    }
    if (n == 0)
        return r;
    u->launch.host_binds = b;
    u->launch.n_host_binds = n;
    u->spec.notify = "main";
    u->spec.awaits_launcher = true;
    u->spec.sandbox.cap_ambient = has_other_user(t) ? LAUNCH_HOST_VIEW_CAPS : 0;
    /* A set-id program must not take a volume's files for the machine's. */
    u->spec.sandbox.no_new_privileges |= t->n_mounts > 0 && has_other_user(t);
    return r;
}

/* The task sees the host's /dev, so a file cannot be given another path or owner. */
static int add_devices(const struct driver_task *t, struct arena *a, struct unit_spec *spec,
                       struct err *err)
{
    struct driver_devices devices = t->devices;
    struct stat st;
    OBJS_FOR (const struct device_file, f, devices.files)
        if (!t->command && !streq(f->path, f->host_path) &&
            (stat(f->path, &st) < 0 || st.st_rdev != f->rdev))
            return err_set(err, -ENODEV, "raw_exec cannot provide the device file %s as %s",
                           f->host_path, f->path);
    const int r = devices.uid == 0 ? 0 : driver_devices_add_groups(a, &devices, false, err);
    return r < 0 ? r : driver_devices_allow(a, &devices, spec);
}

/* Only the task sees its volumes, so the launcher finds out whether the program exists. */
static const char *find_in_volumes(const struct driver_task *t, struct arena *a,
                                   const char *command)
{
    static const char *const dirs[] = {"/local/", "/"};
    for (size_t i = 0; strchr(command, '/') && i < ARRAY_LEN(dirs); i++) {
        const char *path =
            *command == '/' ? command : arena_concat(a, t->task_dir, dirs[i], command);
        path = path ? path_clean(a, path) : NULL;
        for (size_t k = 0; path && k < t->n_mounts; k++)
            if (path_is_within(path, t->mounts[k].target))
                return path;
    }
    return NULL;
}

/* Returns -ENOENT if the command is in no volume. */
static int resolve_in_volumes(const struct driver_task *t, const struct raw_exec_config *c,
                              struct arena *a, struct launch *ret)
{
    struct strs words = {0};
    const char *command = nonull(c->command);
    struct strs args = c->args;
    if (!args.n && command_split(a, command, &words, NULL) == 0 && words.n > 1) {
        command = words.items[0];
        args = (struct strs){words.items + 1, words.n - 1};
    }
    ret->path = find_in_volumes(t, a, command);
    return ret->path ? command_argv(a, command, &args, &ret->argv) : -ENOENT;
}

static int resize_limits(const struct driver_host *h unused_arg, const struct driver_task *t,
                         const void *config, struct arena *a unused_arg, struct driver_unit *ret,
                         struct err *err)
{
    const struct raw_exec_config *c = config;
    return limit_options_apply(&c->limits, t, &ret->spec.limits, err);
}

static int translate(const struct driver_host *h, const struct driver_task *t, const void *config,
                     struct arena *a, struct driver_unit *ret, struct err *err)
{
    const struct raw_exec_config *c = config;
    const struct raw_exec_options *o = h->own.settings;
    const bool limited = o->allowed_paths.n > 0;
    const char *own = isempty(h->path) ? COMMAND_PATH : h->path;
    struct command_where where = {.root = h->root,
                                  .task_dir = t->task_dir,
                                  .alloc_dir = t->alloc_dir,
                                  .path = limited ? own : env_value(t->env, "PATH")};
    int r =
        command_resolve(a, &where, c->command, &c->args, &ret->launch.path, &ret->launch.argv, err);
    if (r == -ENOENT)
        r = resolve_in_volumes(t, c, a, &ret->launch);
    if (r == 0)
        r = check_path(&o->allowed_paths, a, c->command, &ret->launch.path, err);
    if (r < 0)
        return r;
    if (limited && !(ret->launch.env = limit_env(a, ret->launch.env, own)))
        return -ENOMEM;
    const struct strs *denied[] = {&c->denied_envvars, &o->denied_envvars};
    for (size_t i = 0; i < ARRAY_LEN(denied); i++) {
        if (denied[i]->n == 0)
            continue;
        ret->launch.env = filter_env(a, ret->launch.env, denied[i]);
        if (!ret->launch.env)
            return -ENOMEM;
    }
    ret->launch.cwd = isempty(c->work_dir) ? t->task_dir : c->work_dir;
    r = add_binds(t, o, a, ret, err);
    if (r == 0)
        r = add_devices(t, a, &ret->spec, err);
    if (r < 0)
        return r;
    if (!isempty(t->task->user))
        ret->spec.user = t->task->user;
    if (c->oom_score_adj) {
        ret->spec.set_oom_score_adjust = true;
        ret->spec.oom_score_adjust = (int)c->oom_score_adj;
    }
    return limit_options_apply_all(&c->limits, t, a, ret, err);
}

static const char *const required[] = {"command", NULL};

const struct driver raw_exec_driver = {
    .name = "raw_exec",
    .services = DRIVER_RUNTIME_DIR | DRIVER_SOCKETS,
    .config = &raw_exec_schema,
    .required = required,
    .settings = &settings,
    .fingerprint = fingerprint,
    .validate = validate,
    .translate = translate,
    .resize = resize_limits,
};
