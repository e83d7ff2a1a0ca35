// SPDX-License-Identifier: Apache-2.0
#include "client/task/task_path.h"

#include <errno.h>

#include "base/buf.h"

static const char *resolve_shared_dir(const struct task_root *root, const char *rel)
{
    size_t n = strlen(root->task);
    bool shared = root->own_root && has_prefix(rel, root->task) && has_prefix(rel + n, "/alloc/");
    return shared ? rel + n + 1 : rel;
}

/* Removes the last component of a path such as "a/b/". Returns false if there is none. */
static bool drop_last_component(struct buf *b)
{
    if (b->n == 0)
        return false;
    while (--b->n > 0 && b->p[b->n - 1] != '/')
        ;
    return true;
}

int task_path(const struct task_root *root, struct arena *a, const char *path, const char **ret)
{
    size_t n = strlen(root->alloc);
    bool inside = strncmp(path, root->alloc, n) == 0 && (path[n] == '/' || !path[n]);
    cleanup_buf struct buf b = {0};
    if (!inside)
        buf_printf(&b, "%s/", root->task);
    for (const char *p = inside ? path + n : path; *(p += strspn(p, "/"));) {
        size_t k = strcspn(p, "/");
        bool up = k == 2 && p[0] == '.' && p[1] == '.';
        if (up && !drop_last_component(&b))
            return -EXDEV;
        if (!up && !(k == 1 && *p == '.'))
            buf_printf(&b, "%.*s/", (int)k, p);
        p += k;
    }
    char *rel = b.failed ? NULL : arena_strndup(a, nonull(b.p), b.n);
    if (!rel)
        return -ENOMEM;
    const char *seen = inside ? rel : resolve_shared_dir(root, rel);
    if (b.n)
        rel[b.n - 1] = '\0';
    *ret = seen;
    return 0;
}
