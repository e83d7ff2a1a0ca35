// SPDX-License-Identifier: Apache-2.0
#include "client/env/memory_file.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>

#include "base/write.h"
#include "client/env/alloc_file.h"
#include "model/msgpack.h"

#define FILE_MAX ((size_t)64 << 20)

static bool find_path(const struct alloc_dir *d, const char *name, const char *suffix,
                      char ret[PATH_MAX])
{
    return d->secrets && snprintf(ret, PATH_MAX, "%s/%s%s", d->secrets, name, suffix) < PATH_MAX;
}

/* On failure the old file is removed, because an outdated file would be worse than none. */
void memory_file_write(const struct alloc_dir *d, const char *name, const struct schema *s,
                       const void *obj)
{
    char path[PATH_MAX], temporary[PATH_MAX];
    cleanup_buf struct buf b = {0};
    if (!find_path(d, name, "", path) || !find_path(d, name, ".new", temporary))
        return;
    model_encode(s, obj, &b);
    const struct atomic_write how = {temporary, O_TRUNC | O_NOFOLLOW};
    if (!b.failed && write_file_atomic(AT_FDCWD, path, buf_str(&b), &how) == 0)
        return;
    (void)unlink(temporary);
    (void)unlink(path);
}

void *memory_file_read(const struct alloc_dir *d, const char *name, const struct schema *s,
                       struct arena *a)
{
    char path[PATH_MAX];
    cleanup_buf struct buf b = {0};
    void *obj = NULL;
    if (!find_path(d, name, "", path) || plain_file_read(path, FILE_MAX, &b, NULL) < 0)
        return NULL;
    struct reader r = reader_of(b.p, b.n);
    return model_decode(s, a, &r, &obj) < 0 ? NULL : obj;
}

void memory_file_remove(const struct alloc_dir *d, const char *name)
{
    char path[PATH_MAX];
    if (find_path(d, name, "", path))
        (void)unlink(path);
}
