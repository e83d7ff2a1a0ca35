// SPDX-License-Identifier: Apache-2.0
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>

#include "base/hash.h"
#include "client/env/network.h"
#include "client/env/network_text.h"
#include "client/env/proc_read.h"

static const char *const names[] = {"hosts", "resolv.conf"};

/* systemd-resolved answers on the machine's loopback, and says here whom it asks. */
static void read_machine(bool own_loopback, struct buf *ret)
{
    proc_read("/etc/resolv.conf", ret);
    if (!own_loopback || resolv_conf_serves(buf_str(ret)))
        return;
    buf_reset(ret);
    proc_read("/run/systemd/resolve/resolv.conf", ret);
}

static void print(const struct client_env *env, const struct network_resource *w,
                  const struct task_network *n, struct buf texts[2])
{
    char host[HOST_NAME_MAX + 1] = "";
    cleanup_buf struct buf machine = {0};
    bool bridge = n && streq(w->mode, "bridge");
    gethostname(host, sizeof(host) - 1);
    read_machine(n, &machine);
    hosts_print(n ? &n->status : NULL, isempty(w->hostname) ? host : w->hostname, &texts[0]);
    const struct resolv_conf c = {.dns = w->dns,
                                  .server = bridge ? env->name_server : NULL,
                                  .machine = buf_str(&machine),
                                  .own_loopback = n};
    resolv_conf_print(&c, &texts[1]);
}

static int write_file(const char *dir, const char *name, const struct buf *text)
{
    char path[PATH_MAX];
    snprintf(path, sizeof(path), "%s/%s", dir, name);
    if (text->failed)
        return -ENOMEM;
    cleanup_fd int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, 0644);
    return fd < 0 || write(fd, nonull(text->p), text->n) != (ssize_t)text->n ? -errno : 0;
}

static void parent_of(const struct client_env *env, char ret[PATH_MAX])
{
    snprintf(ret, PATH_MAX, "%s/etc", env->config.run_dir);
}

/* A task's name may have characters that the path of a container's mount cannot have. */
static void dir_of(const struct client_env *env, const struct uuid *alloc, const char *task,
                   char ret[PATH_MAX])
{
    char own[24] = "";
    if (task)
        snprintf(own, sizeof(own), "/%016llx",
                 (unsigned long long)hash_bytes(task, strlen(task), 0));
    snprintf(ret, PATH_MAX, "%s/etc/%s%s", env->config.run_dir, UUID_Z(alloc), own);
}

const char *network_files_dir(const struct client_env *env, struct arena *a,
                              const struct uuid *alloc, const char *task)
{
    char dir[PATH_MAX];
    dir_of(env, alloc, task, dir);
    if (task && access(dir, F_OK) < 0)
        dir_of(env, alloc, NULL, dir);
    return arena_strdup(a, dir);
}

int network_files_make(const struct client_env *env, const struct uuid *alloc, const char *task,
                       const struct network_resource *w, const struct task_network *n,
                       struct err *err)
{
    char parent[PATH_MAX], dir[PATH_MAX];
    struct buf texts[2] = {{0}};
    int r = 0;
    parent_of(env, parent);
    dir_of(env, alloc, task, dir);
    if ((mkdir(parent, 0755) < 0 && errno != EEXIST) || (mkdir(dir, 0755) < 0 && errno != EEXIST))
        return err_errno(err, -errno, "%s", dir);
    print(env, w, n, texts);
    for (size_t i = 0; i < ARRAY_LEN(names); i++) {
        r = r < 0 ? r : write_file(dir, names[i], &texts[i]);
        buf_free(&texts[i]);
    }
    return r < 0 ? err_errno(err, r, "%s", dir) : 0;
}

/* Only the agent writes there, so the tree has two levels. */
static void remove_files(int parent, const char *name)
{
    cleanup_fd int fd = openat(parent, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    DIR *dir = fd < 0 ? NULL : fdopendir(fd);
    if (!dir)
        return;
    const int at = take_fd(&fd);
    for (const struct dirent *e; (e = readdir(dir));)
        if (*e->d_name != '.' && unlinkat(at, e->d_name, 0) < 0)
            remove_files(at, e->d_name);
    closedir(dir);
    (void)unlinkat(parent, name, AT_REMOVEDIR);
}

void network_files_remove(const struct client_env *env, const struct uuid *alloc)
{
    char path[PATH_MAX];
    dir_of(env, alloc, NULL, path);
    remove_files(AT_FDCWD, path);
    parent_of(env, path);
    (void)rmdir(path); /* after the last one */
}
