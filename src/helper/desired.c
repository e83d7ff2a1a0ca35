// SPDX-License-Identifier: Apache-2.0
#include "helper/desired.h"

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>

#include "base/child.h"
#include "base/write.h"

enum { FILE_MAX = 16 << 20 };

struct desired_name desired_name_of(const struct uuid *alloc)
{
    struct desired_name name;
    snprintf(name.z, sizeof(name.z), "%s.ports", UUID_Z(alloc));
    return name;
}

struct desired_name desired_name_of_bridge(const char *bridge)
{
    struct desired_name name;
    snprintf(name.z, sizeof(name.z), ".bridge-%s", bridge);
    return name;
}

struct desired_name desired_name_of_table(const char *bridge)
{
    struct desired_name name;
    snprintf(name.z, sizeof(name.z), ".table-%s", bridge);
    return name;
}

int desired_bridges(const char *dir, struct arena *a, struct objs *ret)
{
    char pattern[PATH_MAX];
    glob_t files;
    int r = 0;
    snprintf(pattern, sizeof(pattern), "%s/%s", dir, desired_name_of_bridge("*").z);
    if (glob(pattern, 0, NULL, &files) != 0)
        return 0;
    for (size_t i = 0; r == 0 && i < files.gl_pathc; i++) {
        const struct helper_request *q = desired_load(dir, strrchr(files.gl_pathv[i], '/') + 1, a);
        r = q && q->bridge ? objs_add(a, ret, q->bridge) : 0;
    }
    globfree(&files);
    return r;
}

bool desired_exists(const char *dir, const char *name)
{
    char path[PATH_MAX];
    snprintf(path, sizeof(path), "%s/%s", dir, name);
    return access(path, F_OK) == 0;
}

bool desired_read(const char *dir, const char *name, struct buf *out)
{
    char path[PATH_MAX];
    snprintf(path, sizeof(path), "%s/%s", dir, name);
    cleanup_fd int fd = open(path, O_RDONLY | O_CLOEXEC);
    return fd >= 0 && read_whole_fd(fd, FILE_MAX, out) == 0;
}

int desired_write(const char *dir, const char *name, struct str content, struct err *err)
{
    char path[PATH_MAX], temporary[PATH_MAX];
    cleanup_buf struct buf old = {0};
    if (desired_read(dir, name, &old) && str_eq(buf_str(&old), content))
        return 0;
    snprintf(path, sizeof(path), "%s/%s", dir, name);
    snprintf(temporary, sizeof(temporary), "%s/.new-%s", dir, name); /* Workers write too. */
    (void)mkdir(dir, 0755);
    const struct atomic_write how = {temporary, O_TRUNC};
    const int r = write_file_atomic(AT_FDCWD, path, content, &how);
    return r < 0 ? err_errno(err, r, "%s", path) : 0;
}

void desired_remove(const char *dir, const char *name)
{
    char path[PATH_MAX];
    snprintf(path, sizeof(path), "%s/%s", dir, name);
    (void)unlink(path);
}

int desired_save(const char *dir, const char *name, const struct helper_request *q, struct err *err)
{
    cleanup_buf struct buf bytes = {0};
    model_encode(&helper_request_schema, q, &bytes);
    return bytes.failed ? -ENOMEM : desired_write(dir, name, buf_str(&bytes), err);
}

struct helper_request *desired_load(const char *dir, const char *name, struct arena *a)
{
    cleanup_buf struct buf bytes = {0};
    struct helper_request *q = NULL;
    if (desired_read(dir, name, &bytes))
        (void)helper_request_read(a, buf_str(&bytes), &q, NULL);
    return q;
}
