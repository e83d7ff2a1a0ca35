// SPDX-License-Identifier: Apache-2.0
#include "client/env/tree_walk.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>

#include "base/dir.h"
#include "base/str.h"
#include "client/env/dir_stack.h"

struct walk {
    tree_enter_cb *enter;
    tree_visit_cb *visit;
    void *ctx;
    struct dir_stack path;
    VEC(size_t) first_pending; /* For each level, the index at which its subdirectories begin. */
    VEC(char *) pending;       /* Names of subdirectories that have not been visited. */
    int error;
};

static void record_result(struct walk *w, int r)
{
    if (r == -ECANCELED || (r < 0 && r != -ENOENT && w->error == 0))
        w->error = r;
}

static bool is_directory(int dir, const struct dirent *e)
{
    struct stat st;
    if (e->d_type != DT_UNKNOWN)
        return e->d_type == DT_DIR;
    return fstatat(dir, e->d_name, &st, AT_SYMLINK_NOFOLLOW) == 0 && S_ISDIR(st.st_mode);
}

static int add_pending(struct walk *w, const char *name)
{
    char *copy = strdup(name);
    int r = copy ? vec_push(&w->pending, copy) : -ENOMEM;
    if (r < 0)
        free(copy);
    return r;
}

/* Visits the files of the current directory and remembers its subdirectories. */
static int read_directory(struct walk *w)
{
    const int dir = dir_stack_top(&w->path);
    const int fd = fcntl(dir, F_DUPFD_CLOEXEC, 3);
    cleanup_dir DIR *list = dir_from_fd(fd);
    if (!list)
        return -errno;
    errno = 0;
    for (const struct dirent *e; w->error != -ECANCELED && (e = dir_next(list)); errno = 0)
        record_result(w, is_directory(dir, e) ? add_pending(w, e->d_name)
                                              : w->visit(w->ctx, dir, e->d_name, false));
    return -errno;
}

/* After an error the current directory is unchanged. */
static int descend(struct walk *w, const char *name)
{
    int r = vec_push(&w->first_pending, w->pending.n);
    if (r == 0 && (r = dir_stack_push(&w->path, name)) < 0)
        w->first_pending.n--;
    if (r < 0)
        return r;
    if (w->enter && w->first_pending.n > 1)
        record_result(w, w->enter(w->ctx, name));
    record_result(w, read_directory(w));
    return 0;
}

static int ascend(struct walk *w)
{
    w->first_pending.n--;
    return dir_stack_pop(&w->path);
}

/* A name stays in `pending` while the walk is inside its directory. */
static int advance_walk(struct walk *w)
{
    const bool is_done = w->pending.n == w->first_pending.items[w->first_pending.n - 1];
    char *name = w->pending.items[w->pending.n - 1];
    int r = is_done ? ascend(w) : descend(w, name);
    if (is_done ? r < 0 : r == 0)
        return r;
    record_result(w, is_done ? w->visit(w->ctx, dir_stack_top(&w->path), name, true) : r);
    free(name);
    w->pending.n--;
    return 0;
}

int tree_walk(int root, tree_visit_cb *visit, void *ctx)
{
    return tree_walk_entering(root, NULL, visit, ctx);
}

int tree_walk_entering(int root, tree_enter_cb *enter, tree_visit_cb *visit, void *ctx)
{
    struct walk w = {.enter = enter, .visit = visit, .ctx = ctx, .path.root = root};
    int r = descend(&w, ".");
    while (r == 0 && w.error != -ECANCELED && w.pending.n > 0)
        r = advance_walk(&w);
    while (w.pending.n > 0)
        free(w.pending.items[--w.pending.n]);
    vec_free(&w.pending);
    vec_free(&w.first_pending);
    dir_stack_free(&w.path);
    return r < 0 ? r : w.error;
}

struct measurement {
    const struct tree_usage *max;
    struct tree_usage *sum;
};

static int measure_entry(void *ctx, int dir, const char *name, bool is_directory unused_arg)
{
    struct measurement *m = ctx;
    struct stat st;
    if (fstatat(dir, name, &st, AT_SYMLINK_NOFOLLOW) < 0)
        return -errno;
    m->sum->entries++;
    m->sum->bytes += (int64_t)st.st_blocks * 512;
    return m->sum->entries > m->max->entries || m->sum->bytes > m->max->bytes ? -ECANCELED : 0;
}

int tree_measure(const char *path, const struct tree_usage *max, struct tree_usage *ret)
{
    struct measurement m = {max, ret};
    *ret = (struct tree_usage){0};
    cleanup_fd int fd = open(path, O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    int r = fd < 0 ? -errno : measure_entry(&m, fd, ".", true);
    if (r == 0)
        r = tree_walk(fd, measure_entry, &m);
    return r == -ENOENT || r == -EBUSY ? 0 : r;
}

bool directory_is_empty(int fd)
{
    cleanup_dir DIR *dir = dir_from_fd(fd);
    return !dir_next(dir);
}
