// SPDX-License-Identifier: Apache-2.0
#include "client/env/dir_stack.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/openat2.h>
#include <sys/stat.h>
#include <sys/syscall.h>

static int open_directory(int parent, const char *name, struct stat *ret)
{
    const struct open_how how = {.flags = O_RDONLY | O_DIRECTORY | O_CLOEXEC,
                                 .resolve = RESOLVE_NO_XDEV | RESOLVE_NO_SYMLINKS};
    cleanup_fd int fd = (int)syscall(SYS_openat2, parent, name, &how, sizeof(how));
    if (fd < 0 || fstat(fd, ret) < 0)
        return errno == EXDEV ? -EBUSY : -errno;
    return take_fd(&fd);
}

static void close_level(struct dir_level *l)
{
    if (l->fd >= 0)
        close(take_fd(&l->fd));
}

/* A level whose depth is an odd multiple of 2^k stays open for the next 4 * 2^k levels. */
static void close_distant_level(struct dir_stack *s, size_t depth)
{
    const size_t distance = 4 * (depth & -depth);
    if (distance < depth)
        close_level(&s->levels.items[depth - distance]);
}

int dir_stack_top(const struct dir_stack *s)
{
    return s->levels.n ? s->levels.items[s->levels.n - 1].fd : s->root;
}

int dir_stack_push(struct dir_stack *s, const char *name)
{
    struct stat st = {0};
    cleanup_fd int fd = open_directory(dir_stack_top(s), name, &st);
    if (fd < 0)
        return fd;
    const struct dir_level l = {strdup(name), fd, st.st_dev, st.st_ino};
    if (!l.name || vec_push(&s->levels, l) < 0) {
        free(l.name);
        return -ENOMEM;
    }
    take_fd(&fd);
    close_distant_level(s, s->levels.n - 1);
    return 0;
}

static void drop_top(struct dir_stack *s)
{
    struct dir_level *top = &s->levels.items[--s->levels.n];
    close_level(top);
    free(top->name);
}

int dir_stack_pop(struct dir_stack *s)
{
    struct dir_level *all = s->levels.items;
    drop_top(s);
    size_t depth = s->levels.n;
    while (depth > 1 && all[depth - 1].fd < 0) /* The first level is never closed. */
        depth--;
    for (; depth < s->levels.n; depth++) {
        struct stat st = {0};
        struct dir_level *l = &all[depth];
        l->fd = open_directory(all[depth - 1].fd, l->name, &st);
        if (l->fd < 0 || st.st_dev != l->device || st.st_ino != l->inode)
            return -ESTALE;
        close_distant_level(s, depth);
    }
    return 0;
}

void dir_stack_free(struct dir_stack *s)
{
    while (s->levels.n)
        drop_top(s);
    vec_free(&s->levels);
}
