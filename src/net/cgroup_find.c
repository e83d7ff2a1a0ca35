// SPDX-License-Identifier: Apache-2.0
#include "net/cgroup_find.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <pthread.h>
#include <stdio.h>
#include <sys/stat.h>

#include "base/dir.h"
#include "base/str.h"

enum { DEPTH_MAX = 32, CACHE_SIZE = 128, ROOT_CGROUP_ID = 1 };

struct search {
    uint64_t id;
    const char *skip; /* A top-level cgroup to skip. */
    char path[PATH_MAX];
};

static bool search_dir(struct search *s, int parent, const char *name, size_t n, unsigned depth);

/* Searches the child cgroups. The directory also lists the cgroup's control files. */
static bool search_children(struct search *s, DIR *dir, size_t n, unsigned depth)
{
    const struct dirent *e;
    while ((e = readdir(dir))) {
        if (e->d_type != DT_DIR || *e->d_name == '.' || (depth == 0 && streq(e->d_name, s->skip)))
            continue;
        size_t more = (size_t)snprintf(s->path + n, sizeof(s->path) - n, "/%s", e->d_name);
        if (more >= sizeof(s->path) - n)
            continue;
        if (e->d_ino == s->id || search_dir(s, dirfd(dir), e->d_name, n + more, depth + 1))
            return true;
    }
    return false;
}

static bool search_dir(struct search *s, int parent, const char *name, size_t n, unsigned depth)
{
    int fd = depth > DEPTH_MAX ? -1 : openat(parent, name, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    cleanup_dir DIR *dir = dir_from_fd(fd);
    return dir && search_children(s, dir, n, depth);
}

static bool search_tree(const struct cgroup_tree *t, struct search *s)
{
    struct stat st;
    cleanup_fd int top = open(t->root, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (top < 0 || fstat(top, &st) < 0)
        return false;
    snprintf(s->path, sizeof(s->path), "/");
    if (s->id == ROOT_CGROUP_ID || s->id == st.st_ino)
        return true;
    s->skip = t->last;
    if (search_dir(s, top, ".", 0, 0))
        return true;
    s->skip = NULL;
    size_t n = (size_t)snprintf(s->path, sizeof(s->path), "/%s", t->last);
    return (fstatat(top, t->last, &st, AT_SYMLINK_NOFOLLOW) == 0 && st.st_ino == s->id) ||
           search_dir(s, top, t->last, n, 1);
}

static struct {
    pthread_mutex_t lock;
    size_t next;
    struct {
        uint64_t id;
        char path[248];
    } known[CACHE_SIZE];
} cache = {.lock = PTHREAD_MUTEX_INITIALIZER};

static bool cache_get(uint64_t id, char *ret, size_t size)
{
    bool found = false;
    pthread_mutex_lock(&cache.lock);
    for (size_t i = 0; !found && i < CACHE_SIZE; i++)
        if ((found = cache.known[i].id == id))
            snprintf(ret, size, "%s", cache.known[i].path);
    pthread_mutex_unlock(&cache.lock);
    return found;
}

static void cache_put(uint64_t id, const char *path)
{
    pthread_mutex_lock(&cache.lock);
    size_t at = cache.next++ % CACHE_SIZE;
    cache.known[at].id = id;
    snprintf(cache.known[at].path, sizeof(cache.known[at].path), "%s", path);
    pthread_mutex_unlock(&cache.lock);
}

int cgroup_find(const struct cgroup_tree *t, uint64_t id, char *ret, size_t size)
{
    struct search s = {.id = id};
    if (id == 0)
        return -ENOENT;
    if (cache_get(id, ret, size))
        return 0;
    if (!search_tree(t, &s))
        return -ENOENT;
    cache_put(id, s.path);
    snprintf(ret, size, "%s", s.path);
    return 0;
}
