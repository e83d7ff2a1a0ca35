// SPDX-License-Identifier: Apache-2.0
/* The hook that keeps a task's secrets/ in memory (client/env/secrets.h). Only nomad-helper can
 * mount a tmpfs. If that fails, the secrets stay on disk. */
#include <errno.h>

#include "base/log.h"
#include "client/env/secrets.h"
#include "client/env/user.h"
#include "client/task/task_runner.h"
#include "client/task/tokens.h"

#define ASK_AGAIN NSEC_MIN

static bool is_for_all(const struct task_runner *tr)
{
    return driver_find(tr->task->driver)->own_image;
}

/* ---- the task's own mount ---- */

static void on_hidden(struct client_env *env unused_arg, struct network_ask *ask)
{
    struct task_runner *tr = ask->user;
    if (ask->error < 0)
        task_runner_log(tr, LOGL_WARN, "its secrets have no hard limit: %s", ask->err.text);
    steps_went(&tr->steps, 0, NULL);
}

static int ask_own(struct task_runner *tr, const struct user_ids *user)
{
    const int64_t limit = secrets_limit_mb(tr->task), wanted = tr->task->resources->secrets_mb;
    struct network_ask *ask = network_ask_new(tr->home->env, tr, on_hidden);
    struct helper_directory *d = secrets_add(ask, tr->home->dir.secrets, tr->task->name);
    if (!d) {
        network_ask_free(ask);
        return -ENOMEM;
    }
    d->mb = MIN(wanted > 0 ? MIN(wanted, limit) : limit, INT32_MAX);
    d->uid = user->uid;
    d->gid = user->gid;
    d->mode = is_for_all(tr) ? 0777 : 0700; /* The same modes as on disk. */
    ask->q.verb = HELPER_HIDE;
    network_ask_send_for(tr->home->env, ask, tr->home->alloc);
    return STEP_WAITS;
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

static int link_shared(struct task_runner *tr, struct err *err)
{
    struct user_ids user = {0};
    const struct alloc_dir *dir = &tr->home->dir;
    int r = task_runner_user_ids(tr, &user, err);
    if (r == 0)
        r = secrets_link(dir, tr->task->name, &user, is_for_all(tr), err);
    if (r == 0 && !secrets_exist(dir, tr->task->name) && !secrets_are_mounted(dir, tr->task->name))
        task_runner_log(tr, LOGL_WARN, "its secrets stay on disk, because there are files in them");
    return r == 0 && needs_hard_limit(tr->task) && secrets_can_be_mounted(dir, tr->task->name)
               ? ask_own(tr, &user)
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
    struct step_failure f = {.note = NOTE_SETUP_FAILURE};
    arena_free(c.a);
    if (!env)
        return;
    int r = c.exceeds ? secrets_refuse(c.mb, &f.err) : link_shared(c.tr, &f.err);
    if (r != STEP_WAITS)
        steps_went(&c.tr->steps, r, &f);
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
                             .dir.secrets = arena_strdup(a, tr->home->dir.secrets),
                             .task = arena_strdup(a, tr->task->name),
                             .mb = mb};
    if (!c->dir.secrets || !c->task)
        return -ENOMEM;
    a = NULL;
    env_work_queue(tr->home->env, &c->work);
    return STEP_WAITS;
}

/* Without the node's tmpfs, a link left from before a reboot becomes a directory again. */
static int place(struct task_runner *tr, struct err *err)
{
    const int64_t mb = secrets_limit_mb(tr->task);
    if (!secrets_are_shared(tr->home->env))
        return task_runner_make_directory(tr, err);
    return mb > 0 && secrets_exist(&tr->home->dir, tr->task->name) &&
                   !secrets_are_mounted(&tr->home->dir, tr->task->name)
               ? check_size(tr, mb)
               : link_shared(tr, err);
}

/* The hook has this state while the task waits for the node's file system. */
struct secrets_waiter {
    struct list node; /* env.secrets.tasks */
    struct task_runner *tr;
};

static void stop_waiting(void *of)
{
    struct task_runner *tr = of;
    struct secrets_waiter *waiter = steps_state(&tr->steps, &step_secrets);
    if (waiter)
        list_del(&waiter->node);
    steps_drop_state(&tr->steps, &step_secrets);
}

static void on_shared(struct client_env *env, struct network_ask *ask)
{
    struct secrets_wait *w = &env->secrets;
    if (ask->error < 0 && !w->ask_again)
        log_warn("client", "the secrets of tasks are on disk: %s", ask->err.text);
    w->ask_again = ask->error < 0 ? now_mono() + ASK_AGAIN : 0;
    w->asking = false;
    while (!list_empty(&w->tasks)) {
        struct task_runner *tr = list_item(w->tasks.next, struct secrets_waiter, node)->tr;
        struct step_failure f = {.note = NOTE_SETUP_FAILURE};
        stop_waiting(tr);
        int r = place(tr, &f.err);
        if (r != STEP_WAITS)
            steps_went(&tr->steps, r, &f);
    }
}

/* All waiting tasks share one request, because it takes long if the helper is missing. */
static int wait_for_shared(struct task_runner *tr)
{
    struct client_env *env = tr->home->env;
    if (!env->secrets.asking) {
        int r = secrets_ask(env, HELPER_HIDE, NULL, on_shared);
        if (r < 0)
            return r;
        env->secrets.asking = true;
    }
    struct secrets_waiter *waiter = steps_make_state(&tr->steps, &step_secrets, sizeof(*waiter));
    if (!waiter)
        return -ENOMEM;
    waiter->tr = tr;
    list_add_tail(&env->secrets.tasks, &waiter->node);
    return STEP_WAITS;
}

static int begin_secrets(void *of, struct step_failure *f)
{
    struct task_runner *tr = of;
    struct client_env *env = tr->home->env;
    return secrets_are_shared(env) || now_mono() < env->secrets.ask_again ? place(tr, &f->err)
                                                                          : wait_for_shared(tr);
}

/* The hook runs before each attempt, because a reboot removes the tmpfs. */
const struct step step_secrets = {
    .name = "secrets", .each = true, .begin = begin_secrets, .leave = stop_waiting};
