// SPDX-License-Identifier: Apache-2.0
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>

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

static void print(const struct client_env *env, const struct task_group *g,
                  const struct task_network *n, struct buf texts[2])
{
    char host[HOST_NAME_MAX + 1] = "";
    cleanup_buf struct buf machine = {0};
    const struct network_resource *w = g->networks.items[0];
    bool bridge = n && streq(network_mode_of(g), "bridge");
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

int network_files_make(const struct client_env *env, const struct uuid *alloc,
                       const struct task_group *g, const struct task_network *n, struct err *err)
{
    char parent[PATH_MAX], dir[PATH_MAX];
    struct buf texts[2] = {{0}};
    int r = 0;
    parent_of(env, parent);
    snprintf(dir, sizeof(dir), "%s/%s", parent, UUID_Z(alloc));
    if ((mkdir(parent, 0755) < 0 && errno != EEXIST) || (mkdir(dir, 0755) < 0 && errno != EEXIST))
        return err_errno(err, -errno, "%s", dir);
    print(env, g, n, texts);
    for (size_t i = 0; i < ARRAY_LEN(names); i++) {
        r = r < 0 ? r : write_file(dir, names[i], &texts[i]);
        buf_free(&texts[i]);
    }
    return r < 0 ? err_errno(err, r, "%s", dir) : 0;
}

void network_files_remove(const struct client_env *env, const struct uuid *alloc)
{
    char parent[PATH_MAX], path[PATH_MAX];
    parent_of(env, parent);
    for (size_t i = 0; i < ARRAY_LEN(names); i++) {
        snprintf(path, sizeof(path), "%s/%s/%s", parent, UUID_Z(alloc), names[i]);
        (void)unlink(path);
    }
    snprintf(path, sizeof(path), "%s/%s", parent, UUID_Z(alloc));
    (void)rmdir(path);
    (void)rmdir(parent); /* after the last one */
}
