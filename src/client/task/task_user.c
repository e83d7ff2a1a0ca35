// SPDX-License-Identifier: Apache-2.0
/* Whom a task runs as. */
#include <stdio.h>
#include <sys/stat.h>

#include "client/task/task_runner.h"
#include "client/env/user.h"

static bool has_own_user(const struct task *t)
{
    const struct driver *d = driver_find(t->driver);
    return d && d->own_user && isempty(t->user);
}

/* Its tasks began under an agent that had no user for them, or on a machine without: what they have
 * written stays theirs. */
static bool is_nobodys(const struct task_home *h)
{
    char path[4600];
    struct stat st;
    struct user_ids nobody;
    if (user_find("nobody", &nobody, NULL) < 0)
        return false;
    for (size_t i = 0; i < h->n_tasks; i++) {
        snprintf(path, sizeof(path), "%s/%s/secrets", h->dir.path, h->tasks[i].task->name);
        if (has_own_user(h->tasks[i].task) && lstat(path, &st) == 0 && st.st_uid == nobody.uid)
            return true;
    }
    return false;
}

bool task_home_wants_namespace_user(const struct task_home *h)
{
    if (!h->env->config.users.per_namespace || !h->group)
        return false;
    OBJS_FOR (const struct task, t, h->group->tasks)
        if (driver_is_sandboxed(driver_find(t->driver)))
            return true;
    return false;
}

const char *task_home_shared_user(struct task_home *h)
{
    if (*h->namespace_user)
        return user_without_rights();
    if (!h->user)
        h->user = is_nobodys(h) ? "nobody" : user_without_rights();
    return h->user;
}

const char *task_home_user(struct task_home *h)
{
    return *h->namespace_user ? h->namespace_user : task_home_shared_user(h);
}

static const char *user_without_namespaces(const struct task_runner *tr)
{
    const struct driver *d = driver_find(tr->task->driver);
    if (has_own_user(tr->task))
        return task_home_shared_user(tr->home);
    return d && (d->own_image || isempty(tr->task->user)) ? d->default_user : tr->task->user;
}

static bool has_namespace_user(const struct task_runner *tr)
{
    return *tr->home->namespace_user && isempty(tr->task->user) &&
           driver_is_sandboxed(driver_find(tr->task->driver));
}

const char *task_runner_replaced_user(const struct task_runner *tr)
{
    return has_namespace_user(tr) ? user_without_namespaces(tr) : NULL;
}

const char *task_runner_user(const struct task_runner *tr)
{
    return has_namespace_user(tr) ? tr->home->namespace_user : user_without_namespaces(tr);
}
