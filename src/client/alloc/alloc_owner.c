// SPDX-License-Identifier: Apache-2.0
/* The hook that hands inherited data to the user of the allocation's namespace, if the previous
 * allocation ran as the shared user. Files of all other users keep their owners. */
#include <errno.h>
#include <fcntl.h>

#include "client/alloc/alloc_runner.h"
#include "client/env/tree_walk.h"

/* One directory of the allocation, and the user whose files in it change hands. */
struct owner_change {
    const char *path;
    struct user_ids from;
};

/* Holds copies of its inputs, because the client may be destroyed while it runs. */
struct owner_work {
    struct env_work work;
    struct alloc_runner *ar; /* Valid as long as the client exists. */
    struct arena *a;         /* Holds this struct. */
    struct alloc_dir dir;
    struct objs changes; /* owner_change */
    struct user_ids to;
    int error;
    struct err err;
};

/* ---- on the thread pool ---- */

struct owner_pair {
    const struct user_ids *from, *to;
};

static int change_owner(int fd, const struct owner_pair *p)
{
    struct stat st;
    if (fstat(fd, &st) < 0)
        return -errno;
    const uid_t uid = st.st_uid == p->from->uid ? p->to->uid : st.st_uid;
    const gid_t gid = st.st_gid == p->from->gid ? p->to->gid : st.st_gid;
    if (uid == st.st_uid && gid == st.st_gid)
        return 0;
    return fchownat(fd, "", uid, gid, AT_EMPTY_PATH) < 0 ? -errno : 0;
}

static int change_entry_cb(void *ctx, int dir, const char *name, bool is_directory unused_arg)
{
    cleanup_fd int fd = openat(dir, name, O_PATH | O_NOFOLLOW | O_CLOEXEC);
    return fd < 0 ? -errno : change_owner(fd, ctx);
}

static int chown_tree(int fd, const struct user_ids *from, const struct user_ids *to)
{
    struct owner_pair pair = {from, to};
    int r = change_owner(fd, &pair);
    if (r == 0)
        r = tree_walk(fd, change_entry_cb, &pair);
    return r == -ENOTDIR ? 0 : r;
}

static void run_owner_work(struct env_work *w)
{
    struct owner_work *o = container_of(w, struct owner_work, work);
    OBJS_FOR (const struct owner_change, c, o->changes) {
        cleanup_fd int fd = alloc_dir_open(&o->dir, c->path, O_PATH | O_NOFOLLOW, 0, NULL);
        int r = fd == -ENOENT ? 0 : fd < 0 ? fd : chown_tree(fd, &c->from, &o->to);
        if (r < 0)
            o->error = err_errno(&o->err, r, "cannot give %s to the user %s", c->path, o->to.name);
    }
}

/* ---- on the event loop ---- */

static void on_owner_work_done(struct env_work *w, struct client_env *env)
{
    struct owner_work *o = container_of(w, struct owner_work, work);
    const struct hook_failure f = {.note = NOTE_SETUP_FAILURE, .err = o->err};
    struct alloc_runner *ar = o->ar;
    const int r = o->error;
    arena_free(o->a);
    if (env)
        hooks_complete(&ar->hooks, r, &f);
}

/* The shared directory stays with a user that any task of the group still runs as. */
static bool is_still_used(const struct alloc_context *ac, const char *user)
{
    for (size_t i = 0; i < ac->n_tasks; i++)
        if (streq(ac->tasks[i].task->user, user))
            return true;
    return false;
}

static int add_change(struct owner_work *o, const char *path, const char *user)
{
    OBJS_FOR (const struct owner_change, c, o->changes)
        if (streq(c->path, path) && streq(c->from.name, user))
            return 0;
    struct owner_change *c = arena_new_of(o->a, struct owner_change);
    if (!c)
        return -ENOMEM;
    c->path = path;
    return user_get(o->ar->ctx.env, user, &c->from, NULL) < 0 ? 0 : objs_add(o->a, &o->changes, c);
}

/* `earlier` is the user of the allocation that left the data, if that is known. */
static int list_changes(struct owner_work *o, const struct alloc_context *ac, const char *earlier)
{
    int r = 0;
    for (size_t i = 0; r == 0 && i < ac->n_tasks; i++) {
        const char *users[] = {task_runner_replaced_user(&ac->tasks[i]), earlier};
        const char *local = arena_printf(o->a, "%s/local", ac->tasks[i].task->name);
        for (size_t k = 0; r == 0 && k < ARRAY_LEN(users) && users[k]; k++) {
            r = local ? add_change(o, local, users[k]) : -ENOMEM;
            if (r == 0 && !is_still_used(ac, users[k]))
                r = add_change(o, "alloc/data", users[k]);
        }
    }
    return r;
}

static int begin_owner(void *owner, struct hook_failure *f)
{
    struct alloc_runner *ar = owner;
    if (!*ar->ctx.namespace_user || !alloc_runner_takes_data(ar) || alloc_runner_has_begun(ar))
        return 0;
    const struct alloc_runner *before = allocs_find(ar->allocs, &ar->disk.source);
    if (before ? *before->ctx.namespace_user : uuid_is_zero(&ar->disk.source))
        return 0;
    cleanup_arena struct arena *a = arena_new(0);
    struct owner_work *o = a ? arena_new_of(a, struct owner_work) : NULL;
    if (!o)
        return -ENOMEM;
    *o = (struct owner_work){
        .work = {.run = run_owner_work, .done = on_owner_work_done, .lane = LANE_TREES},
        .ar = ar,
        .a = a,
        .dir.path = arena_strdup(a, ar->ctx.dir.path)};
    int r = o->dir.path ? user_get(ar->ctx.env, ar->ctx.namespace_user, &o->to, &f->err) : -ENOMEM;
    if (r == 0)
        r = list_changes(o, &ar->ctx, ar->ctx.user);
    if (r < 0)
        return r;
    a = NULL;
    env_work_queue_fairly(ar->ctx.env, &o->work, ar->ctx.alloc->ns);
    return HOOK_WAITS;
}

const struct hook hook_alloc_owner = {.name = "owner", .begin = begin_owner};
