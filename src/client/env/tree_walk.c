// SPDX-License-Identifier: Apache-2.0
#include "client/env/tree_walk.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/openat2.h>
#include <sys/stat.h>
#include <sys/syscall.h>

#include "base/str.h"
#include "base/vec.h"

/* A directory on the path from the root to the current one. */
struct level {
    dev_t device;
    ino_t inode;
    size_t first_pending; /* Its subdirectories begin at this index of walk.pending. */
};

struct walk {
    tree_enter_cb *enter;
    tree_visit_cb *visit;
    void *ctx;
    int dir; /* The current directory. */
    VEC(struct level) levels;
    VEC(char *) pending; /* Names of subdirectories that have not been visited. */
    int error;
};

static void note_result(struct walk *w, int r)
{
    if (r == -ECANCELED || (r < 0 && r != -ENOENT && w->error == 0))
        w->error = r;
}

static int open_directory(int parent, const char *name)
{
    const struct open_how how = {.flags = O_RDONLY | O_DIRECTORY | O_CLOEXEC,
                                 .resolve = RESOLVE_NO_XDEV | RESOLVE_NO_SYMLINKS};
    int fd = (int)syscall(SYS_openat2, parent, name, &how, sizeof(how));
    return fd >= 0 ? fd : errno == EXDEV ? -EBUSY : -errno;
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
    cleanup_fd int fd = fcntl(w->dir, F_DUPFD_CLOEXEC, 3);
    DIR *list = fd < 0 ? NULL : fdopendir(fd);
    if (!list)
        return -errno;
    take_fd(&fd);
    for (const struct dirent *e; w->error != -ECANCELED && (e = readdir(list));)
        if (!streq(e->d_name, ".") && !streq(e->d_name, ".."))
            note_result(w, is_directory(w->dir, e) ? add_pending(w, e->d_name)
                                                   : w->visit(w->ctx, w->dir, e->d_name, false));
    closedir(list);
    return 0;
}

/* After an error the current directory is unchanged. */
static int descend(struct walk *w, int parent, const char *name)
{
    struct stat st;
    cleanup_fd int fd = open_directory(parent, name);
    if (fd < 0 || fstat(fd, &st) < 0)
        return fd < 0 ? fd : -errno;
    if (vec_push(&w->levels, ((struct level){st.st_dev, st.st_ino, w->pending.n})) < 0)
        return -ENOMEM;
    if (w->dir >= 0)
        close(w->dir);
    w->dir = take_fd(&fd);
    if (w->enter && w->levels.n > 1)
        note_result(w, w->enter(w->ctx, name));
    note_result(w, read_directory(w));
    return 0;
}

/* If a task has moved the current directory, ".." may be outside the tree. */
static int ascend(struct walk *w)
{
    struct stat st;
    const struct level *above = &w->levels.items[--w->levels.n - 1];
    cleanup_fd int fd = open_directory(w->dir, "..");
    if (fd < 0 || fstat(fd, &st) < 0 || st.st_dev != above->device || st.st_ino != above->inode)
        return -ESTALE;
    close(w->dir);
    w->dir = take_fd(&fd);
    return 0;
}

/* A name stays in `pending` while the walk is inside its directory. */
static int step(struct walk *w)
{
    const bool is_done = w->pending.n == w->levels.items[w->levels.n - 1].first_pending;
    char *name = w->pending.items[w->pending.n - 1];
    int r = is_done ? ascend(w) : descend(w, w->dir, name);
    if (is_done ? r < 0 : r == 0)
        return r;
    note_result(w, is_done ? w->visit(w->ctx, w->dir, name, true) : r);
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
    struct walk w = {.enter = enter, .visit = visit, .ctx = ctx, .dir = -1};
    int r = descend(&w, root, ".");
    while (r == 0 && w.error != -ECANCELED && w.pending.n > 0)
        r = step(&w);
    while (w.pending.n > 0)
        free(w.pending.items[--w.pending.n]);
    vec_free(&w.pending);
    vec_free(&w.levels);
    if (w.dir >= 0)
        close(w.dir);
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
    DIR *dir = fd < 0 ? NULL : fdopendir(fd);
    const struct dirent *e = NULL;
    while (dir && (e = readdir(dir)) && (streq(e->d_name, ".") || streq(e->d_name, "..")))
        ;
    if (dir)
        closedir(dir);
    return !e;
}
