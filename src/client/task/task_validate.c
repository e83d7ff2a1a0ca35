// SPDX-License-Identifier: Apache-2.0
/* The validation hook. It rejects a task that no retry could start, before anything is set up. */
#include <errno.h>

#include "client/task/task_devices.h"
#include "drivers/table.h"
#include "drivers/traits.h"

static int check_ids(const struct driver *d, const struct user_limits *l,
                     const struct user_ids *user, struct err *err)
{
    if (l->allowed_users.n == 0 || user_is_listed(user, &l->allowed_users))
        return user_check(user, l->denied_uids, l->denied_gids, err);
    cleanup_arena struct arena *a = arena_new(0);
    return err_set(err, -EPERM,
                   "running as user \"%s\" is disallowed: the agent's plugin \"%s\" allows only %s "
                   "(allowed_users)",
                   user->uid ? user->name : "root", d->name,
                   a ? nonull(strs_join(a, &l->allowed_users)) : "");
}

/* Another namespace's user may not exist yet, so its name or number is refused without it. */
static int check_named_user(const struct task_runner *tr, struct err *err)
{
    const struct task_users_config *cf = &tr->ctx->env->config.settings->users;
    const char *named = tr->task->user;
    char own[USER_NAME_SIZE];
    struct user_ids user;
    uint64_t id;
    if (isempty(named) || !driver_has_host_users(driver_find(tr->task->driver)))
        return 0;
    const bool exists = task_runner_user_ids(tr, &user, NULL) == 0;
    const bool reserved = !exists && cf->per_namespace && parse_u64(str_of(named), &id) == 0 &&
                          (uid_t)id >= cf->dynamic_user_min && (uid_t)id <= cf->dynamic_user_max;
    const char *name = exists ? user.name : named;
    user_of_namespace(nonull(tr->ctx->alloc->ns), own);
    if (reserved || (has_prefix(name, USER_NAMESPACE_PREFIX) && !streq(name, own)))
        return err_set(err, -EPERM,
                       "running as user \"%s\" is disallowed: it is reserved for another namespace",
                       named);
    if (cf->per_namespace && !cf->allow_shared_user && streq(name, USER_OF_TASKS))
        return err_set(err, -EPERM,
                       "running as user \"%s\" is disallowed: each namespace has its own user on "
                       "this node (client.users.allow_shared_user in the agent's configuration)",
                       named);
    return 0;
}

/* As in Nomad, an isolated task may not run as root unless the node's options allow it. */
static int check_user(struct task_runner *tr, struct err *err)
{
    const struct client_config *cf = &tr->ctx->env->config;
    const char *drivers = smap_get(&cf->settings->options, "user.checked_drivers");
    const char *denied = env_option(tr->ctx->env, "user.denylist", "user.blacklist");
    struct user_ids user;
    int r = check_named_user(tr, err);
    if (r < 0)
        return r;
    if (task_runner_user_ids(tr, &user, err) < 0)
        return 0; /* The directory hook reports this. */
    if (task_runner_replaced_user(tr) ||
        (isempty(tr->task->user) && streq(user.name, USER_OF_TASKS)))
        return 0; /* Our own users are allowed, whatever their IDs are. */
    const struct driver *d = driver_find(tr->task->driver);
    drivers = drivers ?: DRIVERS_WITHOUT_ROOT;
    if ((list_has(drivers, d->name) || (d->base && list_has(drivers, d->base->name))) &&
        list_has(denied ? denied : "root", user.uid ? user.name : "root"))
        return err_set(err, -EPERM,
                       "running as user \"%s\" is disallowed (user.denylist in the agent's "
                       "client.options)",
                       task_runner_user(tr));
    const struct user_limits *limits = driver_user_limits(&cf->host, d);
    const struct user_ids *root = *user.name ? NULL : user_cache_find(tr->ctx->env, "root");
    if (root) /* The task names no user, and root's groups may be denied. */
        user = *root;
    return limits ? check_ids(d, limits, &user, err) : 0;
}

static int begin_validation(void *owner, struct hook_failure *f)
{
    struct task_runner *tr = owner;
    f->final = true;
    if (!driver_find(tr->task->driver)) {
        f->note = NOTE_DRIVER_FAILURE;
        return err_set(&f->err, -EINVAL, "driver \"%s\" is not known on this node",
                       nonull(tr->task->driver));
    }
    f->note = NOTE_VALIDATION;
    if (tr->task->resources && tr->task->resources->devices.n > task_devices_assigned(tr).n)
        return err_set(&f->err, -ENODEV, "the servers have not assigned the task's devices");
    return check_user(tr, &f->err);
}

const struct hook hook_validate = {.name = "check", .begin = begin_validation};
