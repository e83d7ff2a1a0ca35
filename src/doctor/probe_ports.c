// SPDX-License-Identifier: Apache-2.0
/* Finds the programs that have the agent's ports. It binds none of those ports, because that could
 * make an agent fail that is starting. */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>

#include "agent/listen.h"
#include "base/dir.h"
#include "base/read.h"
#include "doctor/probe.h"
#include "helper/listeners.h"

static bool is_same_file(int dir, const char *name, const char *path)
{
    struct stat x, y;
    return fstatat(dir, name, &x, 0) == 0 && stat(path, &y) == 0 && x.st_dev == y.st_dev &&
           x.st_ino == y.st_ino;
}

static bool has_descriptor(pid_t pid, const char *suffix, const char *file)
{
    char path[PATH_MAX];
    snprintf(path, sizeof(path), "/proc/%d/fd", pid);
    cleanup_dir DIR *fds = opendir(path);
    for (const struct dirent *e; (e = dir_next(fds));) {
        const ssize_t n = readlinkat(dirfd(fds), e->d_name, path, sizeof(path));
        if (n > 0 && str_has_suffix(str_n(path, (size_t)n), suffix) &&
            (!file || is_same_file(dirfd(fds), e->d_name, file)))
            return true;
    }
    return false;
}

pid_t probe_find_process(const char *suffix, const char *file)
{
    cleanup_dir DIR *proc = opendir("/proc");
    int64_t pid;
    for (const struct dirent *e; (e = dir_next(proc));)
        if (parse_i64(str_of(e->d_name), &pid) == 0 && has_descriptor((pid_t)pid, suffix, file))
            return (pid_t)pid;
    return 0;
}

static const char *read_process_name(struct arena *a, pid_t pid)
{
    cleanup_buf struct buf text = {0};
    cleanup_fd int fd = open(arena_printf(a, "/proc/%d/comm", pid), O_RDONLY | O_CLOEXEC);
    return fd >= 0 && read_all(fd, PATH_MAX, &text) == 0
               ? arena_strndup(a, text.p, strcspn(text.p, "\n"))
               : "a program";
}

static struct port_facts inspect_port(struct arena *a, const struct doctor_context *x,
                                      const struct needed_port *p)
{
    struct port_facts f = {p};
    for (size_t i = 0; i < p->bound.n; i++) {
        const char *address = p->bound.items[i];
        struct listener found;
        const int r = listeners_find(p->protocol, address, p->first, &found);
        if (r < 0)
            f.error = r;
        if (r == 0 && x->links.n && !list_has("0.0.0.0 ::", address) &&
            !address_is_loopback(address) && !doctor_find_link(&x->links, address))
            f.foreign_address = address;
        f.is_partly_bound |= r <= 0 || !found.covers_address;
        if (r <= 0)
            continue;
        const char *link = arena_printf(a, "socket:[%llu]", found.inode);
        f.is_bound = true;
        f.owner = has_descriptor(x->agent_pid, link, NULL) ? x->agent_pid
                                                           : probe_find_process(link, NULL);
        f.owner_name = read_process_name(a, f.owner);
        if (f.owner && f.owner != x->agent_pid)
            break;
    }
    return f;
}

bool probe_has_remote_servers(struct arena *a, const struct doctor_context *x)
{
    for (size_t i = 0; i < x->servers.n; i++) {
        const char *host = doctor_host_of(a, x->servers.items[i]);
        if (!address_is_loopback(host) && !streq(host, "localhost"))
            return true;
    }
    return false;
}

void probe_ports(struct doctor_report *r, const struct doctor_context *x)
{
    struct port_facts ports[NEEDED_PORTS_MAX] = {0};
    struct address_facts addresses[NEEDED_PORTS_MAX] = {0};
    size_t n_ports = 0, n_addresses = 0;
    for (const struct needed_port *p = x->ports; p < x->ports + x->n_ports; p++) {
        if (!p->bound.n)
            continue;
        ports[n_ports++] = inspect_port(r->arena, x, p);
        if (p->purpose != PORT_FOR_HTTP && streq(p->protocol, "tcp"))
            addresses[n_addresses++] = (struct address_facts){
                p, listen_advertised(r->arena, p->advertised, p->bound.items[0], p->first)};
    }
    judge_ports(r, ports, n_ports, x->agent_pid);
    judge_advertised(r, x->config, &x->links);
    if (n_addresses)
        judge_addresses(r, addresses, n_addresses,
                        x->servers.n ? probe_has_remote_servers(r->arena, x)
                                     : x->config->server.bootstrap_expect > 1);
}
