// SPDX-License-Identifier: Apache-2.0
/* Probes systemd, cgroups, the clock, the disks and DNS. */
#include <errno.h>
#include <libgen.h>
#include <resolv.h>
#include <sys/statvfs.h>
#include <sys/timex.h>

#include "client/env/alloc_file.h"
#include "dns/control.h"
#include "doctor/probe.h"
#include "fingerprint/fingerprint.h"

static const char *find_file(const char *path)
{
    return access(path, F_OK) == 0 ? path : NULL;
}

void probe_system(struct doctor_report *r, const struct doctor_context *x)
{
    const bool runs_tasks = !x->config || x->config->client.enabled;
    struct node *n = model_new(&node_schema, r->arena);
    struct timex clock = {0};
    if (fingerprint_run(&(struct fingerprint_input){.only = "systemd,cgroup"}, false, r->arena, n,
                        NULL) < 0)
        abort();
    const struct cgroup_facts cgroups = {
        .version = smap_get(&n->attributes, "os.cgroups.version"),
        .controllers = smap_get(&n->attributes, "os.cgroups.controllers"),
        .firmware_cmdline =
            find_file("/boot/firmware/cmdline.txt") ?: find_file("/boot/cmdline.txt"),
        .is_container = find_file("/run/systemd/container") || find_file("/.dockerenv"),
        .has_grubby = find_file("/usr/sbin/grubby"),
    };
    judge_systemd(r, smap_get(&n->attributes, "systemd.version"), runs_tasks);
    if (runs_tasks)
        judge_cgroups(r, &cgroups);
    const int error = adjtimex(&clock) < 0 ? -errno : 0;
    judge_clock(r, error, clock.maxerror * NSEC_USEC);
}

/* The agent creates missing directories, so the nearest existing parent stands in for them. */
static int stat_file_system(struct arena *a, const char *path, struct statvfs *ret)
{
    for (char *dir = arena_strdup(a, path); statvfs(arena_printf(a, "%s/", dir), ret) < 0;
         dir = dirname(dir))
        if (errno != ENOENT || streq(dir, "/") || streq(dir, "."))
            return -errno;
    return 0;
}

void probe_disks(struct doctor_report *r, const struct doctor_context *x)
{
    const struct agent_config *c = x->config;
    const char *const paths[] = {c->data_dir, c->server.enabled ? c->server.data_dir : NULL,
                                 c->client.enabled ? c->client.alloc_dir : NULL,
                                 c->client.enabled ? c->client.state_dir : NULL};
    for (size_t i = 0; i < ARRAY_LEN(paths); i++) {
        struct statvfs v = {0};
        if (isempty(paths[i]))
            continue;
        const int error = stat_file_system(r->arena, paths[i], &v);
        judge_disk(r, &(struct disk_facts){.path = paths[i],
                                           .error = error,
                                           .is_read_only = v.f_flag & ST_RDONLY,
                                           .bytes = v.f_blocks * v.f_frsize,
                                           .free_bytes = v.f_bavail * v.f_frsize,
                                           .inodes = v.f_files,
                                           .free_inodes = v.f_favail});
    }
}

void probe_resolver(struct doctor_report *r, const struct doctor_context *x)
{
    cleanup_buf struct buf text = {0};
    const int error = plain_file_read("/etc/resolv.conf", 1 << 20, &text, NULL);
    judge_resolver(r, error, buf_str(&text));
}

/* Returns the length of the response, or a negative errno. */
static int query_soa(const char *address, const char *domain, unsigned char packet[NS_PACKETSZ])
{
    const struct timeval timeout = {.tv_sec = DOCTOR_PROBE_SECONDS};
    struct sockaddr_storage to = {0};
    const int n =
        res_mkquery(ns_o_query, domain, ns_c_in, ns_t_soa, NULL, 0, NULL, packet, NS_PACKETSZ);
    if (n < 0 || (uv_ip4_addr(address, DNS_PORT, (void *)&to) < 0 &&
                  uv_ip6_addr(address, DNS_PORT, (void *)&to) < 0))
        return -EINVAL;
    cleanup_fd int fd = socket(to.ss_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    if (fd < 0 || setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof(timeout)) < 0 ||
        connect(fd, (struct sockaddr *)&to, sizeof(to)) < 0 || send(fd, packet, (size_t)n, 0) < 0)
        return -errno;
    const ssize_t length = recv(fd, packet, NS_PACKETSZ, 0);
    if (length < 0)
        return errno == EAGAIN ? -ETIMEDOUT : -errno;
    return (int)length;
}

void probe_service_dns(struct doctor_report *r, const struct doctor_context *x)
{
    const struct client_settings *s = &x->config->client;
    unsigned char packet[NS_PACKETSZ];
    if (!s->enabled || isempty(s->names_address) || isempty(s->names_domain) ||
        streq(s->names_domain, "."))
        return;
    if (!x->agent_pid) {
        doctor_add(r, "service-dns", DOCTOR_SKIPPED, "not checked: the agent is not running");
        return;
    }
    const int n = query_soa(s->names_address, s->names_domain, packet);
    judge_service_dns(r, x->config, MIN(n, 0), str_n((const char *)packet, (size_t)MAX(n, 0)));
}
