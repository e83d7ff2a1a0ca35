// SPDX-License-Identifier: Apache-2.0
/* Writes and removes the hosts and resolv.conf files of tasks. See network.h. */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>

#include "base/dir.h"
#include "base/hash.h"
#include "base/write.h"
#include "client/env/network.h"
#include "client/env/network_text.h"
#include "client/env/proc_read.h"

enum { MACHINE_HOSTS_MAX = 256 << 10 }; /* Each task gets a copy in memory. */

/* systemd-resolved listens on the host's loopback, which a task in its own namespace cannot reach.
 * Its upstream servers are listed in a second file. */
static void read_host_resolv_conf(bool needs_servers, struct buf *ret)
{
    cleanup_buf struct buf upstream = {0};
    proc_read("/etc/resolv.conf", PROC_FILE_MAX, ret);
    if (!needs_servers || resolv_conf_has_remote(buf_str(ret)))
        return;
    proc_read("/run/systemd/resolve/resolv.conf", PROC_FILE_MAX, &upstream);
    if (resolv_conf_has_remote(buf_str(&upstream)))
        buf_swap(ret, &upstream);
}

static void print_hosts(const struct network_files *f, struct buf *out)
{
    char host[HOST_NAME_MAX + 1] = "";
    cleanup_buf struct buf machine = {.max = 2 * MACHINE_HOSTS_MAX};
    gethostname(host, sizeof(host) - 1);
    proc_read("/etc/hosts", PROC_FILE_MAX, &machine);
    const char *cut =
        machine.n > MACHINE_HOSTS_MAX ? memrchr(machine.p, '\n', MACHINE_HOSTS_MAX) : NULL;
    const struct hosts h = {
        .network = &f->network->status,
        .names = {f->hostname ?: host, f->block->hostname, f->names ? f->names->hostname : NULL},
        .extra = f->names ? &f->names->hosts : NULL,
        .machine = str_n(machine.p, cut ? (size_t)(cut - machine.p) : machine.n),
        .machine_name = host};
    hosts_print(&h, out);
}

static void print_resolv_conf(const struct client_env *env, const struct network_files *f,
                              struct buf *out)
{
    cleanup_buf struct buf machine = {0};
    const char *server = f->network && streq(f->block->mode, "bridge") ? env->name_server : NULL;
    read_host_resolv_conf(f->network && isempty(server), &machine);
    const struct resolv_conf c = {.dns = {f->names ? &f->names->dns : NULL, f->block->dns,
                                          f->network ? f->network->status.dns : NULL},
                                  .server = server,
                                  .machine = buf_str(&machine),
                                  .own_loopback = f->network};
    resolv_conf_print(&c, out);
}

static int write_file(const char *dir, const char *name, const struct buf *text)
{
    char path[PATH_MAX];
    snprintf(path, sizeof(path), "%s/%s", dir, name);
    if (text->failed)
        return -ENOMEM;
    cleanup_fd int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, 0644);
    return fd < 0 ? -errno : write_all(fd, buf_str(text));
}

static void files_root_path(const struct client_env *env, char ret[PATH_MAX])
{
    snprintf(ret, PATH_MAX, "%s/" HELPER_NAME_FILES, env->config.run_dir);
}

/* A task's name may have characters that the path of a container's mount cannot have. */
static void files_dir_path(const struct client_env *env, const struct uuid *alloc, const char *task,
                           char ret[PATH_MAX])
{
    char own[24] = "";
    if (task)
        snprintf(own, sizeof(own), "/%016llx",
                 (unsigned long long)hash_bytes(task, strlen(task), 0));
    snprintf(ret, PATH_MAX, "%s/" HELPER_NAME_FILES "/%s%s", env->config.run_dir, UUID_Z(alloc),
             own);
}

const char *network_files_dir(const struct client_env *env, struct arena *a,
                              const struct uuid *alloc, const char *task, bool is_start)
{
    char dir[PATH_MAX];
    files_dir_path(env, alloc, task, dir);
    if (task && !is_start && access(dir, F_OK) < 0)
        files_dir_path(env, alloc, NULL, dir);
    return arena_strdup(a, dir);
}

static int link_cgroup(const char *dir, const char *cgroup)
{
    char path[PATH_MAX];
    snprintf(path, sizeof(path), "%s/" HELPER_NAME_FILES_CGROUP, dir);
    (void)unlink(path);
    return symlink(cgroup, path) < 0 ? -errno : 0;
}

int network_files_write(const struct client_env *env, const struct network_files *f,
                        struct err *err)
{
    char dirs[3][PATH_MAX];
    const char *dir = dirs[2];
    cleanup_buf struct buf hosts = {0}, resolv_conf = {0};
    files_root_path(env, dirs[0]);
    files_dir_path(env, f->alloc, NULL, dirs[1]);
    files_dir_path(env, f->alloc, f->task, dirs[2]);
    for (size_t i = 0; i < ARRAY_LEN(dirs); i++)
        if (mkdir(dirs[i], 0755) < 0 && errno != EEXIST)
            return err_errno(err, -errno, "%s", dirs[i]);
    print_resolv_conf(env, f, &resolv_conf);
    int r = write_file(dir, "resolv.conf", &resolv_conf);
    if (r == 0 && f->network) {
        print_hosts(f, &hosts);
        r = write_file(dir, "hosts", &hosts);
    }
    if (r == 0 && f->cgroup)
        r = link_cgroup(dir, f->cgroup);
    if (r < 0)
        return err_errno(err, r, "%s", dir);
    return f->network && *f->network->address && !has_prefix(resolv_conf.p, "nameserver");
}

/* Only the agent writes there, so the tree has two levels. */
static void remove_files(int parent, const char *name)
{
    const int fd = openat(parent, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    cleanup_dir DIR *dir = dir_from_fd(fd);
    if (!dir)
        return;
    const int at = dirfd(dir);
    for (const struct dirent *e; (e = dir_next(dir));)
        if (*e->d_name != '.' && unlinkat(at, e->d_name, 0) < 0)
            remove_files(at, e->d_name);
    (void)unlinkat(parent, name, AT_REMOVEDIR);
}

void network_files_remove(const struct client_env *env, const struct uuid *alloc)
{
    char path[PATH_MAX];
    files_dir_path(env, alloc, NULL, path);
    remove_files(AT_FDCWD, path);
    files_root_path(env, path);
    (void)rmdir(path); /* Succeeds only after the last allocation's files are gone. */
}
