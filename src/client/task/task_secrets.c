// SPDX-License-Identifier: Apache-2.0
/* The hook that keeps a task's secrets/ in memory (client/env/secrets.h). Only nomad-helper can
 * mount a tmpfs. If that fails, the secrets stay on disk. */
#include <errno.h>

#include "base/log.h"
#include "client/env/secrets.h"
#include "client/env/user.h"
#include "client/task/task_runner.h"
#include "client/task/tokens.h"
#include "drivers/traits.h"

#define RETRY_INTERVAL NSEC_MIN

static bool is_for_all(const struct task_runner *tr)
{
    return !driver_has_host_users(driver_find(tr->task->driver));
}

/* ---- the task's own mount ---- */

static void on_task_mounted(struct client_env *env unused_arg, struct helper_op *op)
{
    struct task_runner *tr = op->user;
    if (op->error < 0)
        task_runner_log(tr, LOGL_WARN, "its secrets have no hard limit: %s", op->err.text);
    hooks_complete(&tr->hooks, 0, NULL);
}

static int request_task_mount(struct task_runner *tr, const struct user_ids *user)
{
    const int64_t limit = secrets_limit_mb(tr->task), wanted = tr->task->resources->secrets_mb;
    struct helper_op *op = helper_op_new(tr->ctx->env, tr, on_task_mounted);
    struct helper_directory *d = secrets_add(op, tr->ctx->dir.secrets, tr->task->name);
    if (!d) {
        helper_op_free(op);
        return -ENOMEM;
    }
    d->mb = MIN(wanted > 0 ? MIN(wanted, limit) : limit, INT32_MAX);
    d->uid = user->uid;
    d->gid = user->gid;
    d->mode = is_for_all(tr) ? 0777 : 0700; /* The same modes as on disk. */
    op->q.verb = HELPER_MOUNT_TMPFS;
    helper_op_send_for(tr->ctx->env, op, tr->ctx->alloc);
    return HOOK_WAITS;
}

/* ---- the node's tmpfs ---- */

static bool may_be_in_secrets(const char *path)
{
    return isempty(path) || strstr(path, "secrets") || strstr(path, "${");
}

/* The kernel charges the agent for the templates and identities that it writes, and a task can keep
 * every version of them open. Only the size of a file system limits files without a name. */
static bool needs_hard_limit(const struct task *t)
{
    const struct identity *i;
    if (!secrets_limit_mb(t))
        return false;
    if (t->resources->secrets_mb > 0 || t->resources->memory_max_mb < 0)
        return t->resources->secrets_mb > 0;
    OBJS_FOR (const struct template, x, t->templates)
        if (may_be_in_secrets(x->dest))
            return true;
    for (size_t n = 0; (i = task_identity(t, &n));)
        if (i->file && may_be_in_secrets(i->filepath))
            return true;
    return false;
}

static int link_to_tmpfs(struct task_runner *tr, struct err *err)
{
    struct user_ids user = {0};
    const struct alloc_dir *dir = &tr->ctx->dir;
    int r = task_runner_user_ids(tr, &user, err);
    if (r == 0)
        r = secrets_link(dir, tr->task->name, &user, is_for_all(tr), err);
    if (r == 0 && !secrets_exist(dir, tr->task->name) && !secrets_are_mounted(dir, tr->task->name))
        task_runner_log(tr, LOGL_WARN, "its secrets stay on disk, because there are files in them");
    return r == 0 && needs_hard_limit(tr->task) && secrets_can_be_mounted(dir, tr->task->name)
               ? request_task_mount(tr, &user)
               : r;
}

/* A task's memory limit covers the files that it writes, but each restart gets a new cgroup, so a
 * restarting task could fill the node's memory. The check holds copies of its inputs, because the
 * client may be destroyed while it runs. */
struct size_check {
    struct env_work work;
    struct task_runner *tr; /* Valid as long as the client exists. */
    struct arena *a;        /* Holds this struct. */
    struct alloc_dir dir;
    const char *task;
    int64_t mb;
    bool exceeds;
};

static void run_size_check(struct env_work *w)
{
    struct size_check *c = container_of(w, struct size_check, work);
    c->exceeds = secrets_exceed(&c->dir, c->task, c->mb, 0);
}

static void on_size_checked(struct env_work *w, struct client_env *env)
{
    const struct size_check c = *container_of(w, struct size_check, work);
    struct hook_failure f = {.note = NOTE_SETUP_FAILURE};
    arena_free(c.a);
    if (!env)
        return;
    int r = c.exceeds ? secrets_limit_error(c.mb, &f.err) : link_to_tmpfs(c.tr, &f.err);
    if (r != HOOK_WAITS)
        hooks_complete(&c.tr->hooks, r, &f);
}

static int check_size(struct task_runner *tr, int64_t mb)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct size_check *c = a ? arena_new_of(a, struct size_check) : NULL;
    if (!c)
        return -ENOMEM;
    *c = (struct size_check){.work = {.run = run_size_check, .done = on_size_checked},
                             .tr = tr,
                             .a = a,
                             .dir.secrets = arena_strdup(a, tr->ctx->dir.secrets),
                             .task = arena_strdup(a, tr->task->name),
                             .mb = mb};
    if (!c->dir.secrets || !c->task)
        return -ENOMEM;
    a = NULL;
    env_work_queue(tr->ctx->env, &c->work);
    return HOOK_WAITS;
}

/* Without the node's tmpfs, a link left from before a reboot becomes a directory again. */
static int set_up_secrets(struct task_runner *tr, struct err *err)
{
    const int64_t mb = secrets_limit_mb(tr->task);
    if (!secrets_tmpfs_mounted(tr->ctx->env))
        return task_runner_make_directory(tr, err);
    return mb > 0 && secrets_exist(&tr->ctx->dir, tr->task->name) &&
                   !secrets_are_mounted(&tr->ctx->dir, tr->task->name)
               ? check_size(tr, mb)
               : link_to_tmpfs(tr, err);
}

/* The hook has this state while the task waits for the node's file system. */
struct secrets_waiter {
    struct list node; /* env.secrets.tasks */
    struct task_runner *tr;
};

static void stop_waiting(void *owner)
{
    struct task_runner *tr = owner;
    struct secrets_waiter *waiter = hooks_state(&tr->hooks, &hook_secrets);
    if (waiter)
        list_del(&waiter->node);
    hooks_drop_state(&tr->hooks, &hook_secrets);
}

static void on_tmpfs_mounted(struct client_env *env, struct helper_op *op)
{
    struct secrets_wait *w = &env->secrets;
    if (op->error < 0 && !w->retry_at)
        log_warn("client", "the secrets of tasks are on disk: %s", op->err.text);
    w->retry_at = op->error < 0 ? now_mono() + RETRY_INTERVAL : 0;
    w->requesting = false;
    while (!list_empty(&w->tasks)) {
        struct task_runner *tr = list_item(w->tasks.next, struct secrets_waiter, node)->tr;
        struct hook_failure f = {.note = NOTE_SETUP_FAILURE};
        stop_waiting(tr);
        int r = set_up_secrets(tr, &f.err);
        if (r != HOOK_WAITS)
            hooks_complete(&tr->hooks, r, &f);
    }
}

/* All waiting tasks share one request, because it takes long if the helper is missing. */
static int wait_for_tmpfs(struct task_runner *tr)
{
    struct client_env *env = tr->ctx->env;
    if (!env->secrets.requesting) {
        int r = secrets_tmpfs_request(env, HELPER_MOUNT_TMPFS, NULL, on_tmpfs_mounted);
        if (r < 0)
            return r;
        env->secrets.requesting = true;
    }
    struct secrets_waiter *waiter = hooks_make_state(&tr->hooks, &hook_secrets, sizeof(*waiter));
    if (!waiter)
        return -ENOMEM;
    waiter->tr = tr;
    list_add_tail(&env->secrets.tasks, &waiter->node);
    return HOOK_WAITS;
}

static int begin_secrets(void *owner, struct hook_failure *f)
{
    struct task_runner *tr = owner;
    struct client_env *env = tr->ctx->env;
    return secrets_tmpfs_mounted(env) || now_mono() < env->secrets.retry_at
               ? set_up_secrets(tr, &f->err)
               : wait_for_tmpfs(tr);
}

/* The hook runs before each attempt, because a reboot removes the tmpfs. */
const struct hook hook_secrets = {
    .name = "secrets", .per_attempt = true, .begin = begin_secrets, .release = stop_waiting};
