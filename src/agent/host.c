// SPDX-License-Identifier: Apache-2.0
/* Agent.Host: what a person who looks for a fault asks of the machine first. */
#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <ifaddrs.h>
#include <stdio.h>
#include <sys/statvfs.h>
#include <sys/utsname.h>

#include "agent/parts.h"
#include "base/read.h"
#include "model/json.h"
#include "rpc/messages_monitor.h"

extern char **environ;

static void write_file(struct json_writer *w, const char *key, const char *path)
{
    enum { FILE_MIB_MAX = 8 };
    cleanup_buf struct buf text = {0};
    cleanup_fd int fd = open(path, O_RDONLY | O_CLOEXEC);
    int r = fd < 0 ? 0 : read_all(fd, FILE_MIB_MAX << 20, &text);
    if (r < 0) {
        buf_reset(&text);
        buf_printf(&text, "cannot read %s: %s", path, strerror(-r));
    }
    jw_key(w, key);
    jw_strn(w, buf_str(&text));
}

static void write_network(struct json_writer *w)
{
    char text[INET6_ADDRSTRLEN];
    struct ifaddrs *all = NULL;
    jw_key(w, "Network");
    jw_arr_begin(w);
    if (getifaddrs(&all) < 0)
        all = NULL;
    for (struct ifaddrs *i = all; i; i = i->ifa_next) {
        int family = i->ifa_addr ? i->ifa_addr->sa_family : AF_UNSPEC;
        const void *ip = family == AF_INET
                             ? (void *)&((struct sockaddr_in *)(void *)i->ifa_addr)->sin_addr
                             : (void *)&((struct sockaddr_in6 *)(void *)i->ifa_addr)->sin6_addr;
        if ((family != AF_INET && family != AF_INET6) || !inet_ntop(family, ip, text, sizeof(text)))
            continue;
        jw_obj_begin(w);
        jw_key(w, "name");
        jw_str(w, i->ifa_name);
        jw_key(w, "address");
        jw_str(w, text);
        jw_obj_end(w);
    }
    jw_arr_end(w);
    freeifaddrs(all);
}

/* Names that promise a secret keep their value. */
static bool is_secret(const char *name, size_t n)
{
    static const char *const parts[] = {"TOKEN", "SECRET", "PASS", "KEY", "AUTH", "CRED"};
    char upper[128];
    size_t k = 0;
    for (; k < n && k < sizeof(upper) - 1; k++)
        upper[k] = (char)(name[k] >= 'a' && name[k] <= 'z' ? name[k] - 32 : name[k]);
    upper[k] = '\0';
    for (size_t i = 0; i < ARRAY_LEN(parts); i++)
        if (strstr(upper, parts[i]))
            return true;
    return k < n;
}

static void write_environment(struct json_writer *w, struct arena *m)
{
    jw_key(w, "Environment");
    jw_obj_begin(w);
    for (char **e = environ; *e; e++) {
        size_t n = strcspn(*e, "=");
        const char *name = arena_strndup(m, *e, n);
        if (!name)
            break;
        jw_key(w, name);
        jw_str(w, is_secret(*e, n) ? "<redacted>" : *e + n + ((*e)[n] == '='));
    }
    jw_obj_end(w);
}

static void write_disk(struct json_writer *w, const char *path)
{
    struct statvfs v;
    jw_key(w, "Disk");
    jw_obj_begin(w);
    if (statvfs(path, &v) == 0 && v.f_blocks) {
        jw_key(w, path);
        jw_obj_begin(w);
        jw_key(w, "DiskMB");
        jw_int(w, (int64_t)(v.f_blocks * v.f_frsize >> 20));
        jw_key(w, "UsedMB");
        jw_int(w, (int64_t)((v.f_blocks - v.f_bfree) * v.f_frsize >> 20));
        jw_key(w, "UsedPercent");
        jw_num(w, 100.0 * (double)(v.f_blocks - v.f_bfree) / (double)v.f_blocks);
        jw_obj_end(w);
    }
    jw_obj_end(w);
}

static bool targets_this_agent(struct agent *a, struct rpc_call *call)
{
    const struct monitor_args *args = call->args;
    if (!uuid_is_zero(&args->node_id))
        return a->client && uuid_eq(&client_node(a->client)->id, &args->node_id);
    if (isempty(args->server_id) || !a->server)
        return isempty(args->server_id);
    return streq(args->server_id, "leader")
               ? server_is_leader(a->server)
               : streq(args->server_id,
                       arena_printf(call->arena, "%s.%s", a->config->name, a->config->region));
}

void agent_handle_host(void *impl, struct rpc_call *call)
{
    struct agent *a = impl;
    struct stats_reply *reply = rpc_reply(call);
    cleanup_buf struct buf b = {0};
    struct json_writer w = json_writer(&b, 0);
    struct utsname u;
    if (!a->now->enable_debug) {
        rpc_fail(call, 403,
                 "Permission denied: enable_debug is not set in this agent's "
                 "configuration");
        return;
    }
    if (!targets_this_agent(a, call)) {
        rpc_fail(
            call, 501,
            "not supported: node_id or server_id of another agent; send the request to that agent");
        return;
    }
    uname(&u);
    jw_obj_begin(&w);
    jw_key(&w, "OS");
    jw_str(&w, arena_printf(call->arena, "%s %s %s", u.sysname, u.release, u.machine));
    write_network(&w);
    write_file(&w, "ResolvConf", "/etc/resolv.conf");
    write_file(&w, "Hosts", "/etc/hosts");
    write_environment(&w, call->arena);
    write_disk(&w, a->config->data_dir);
    jw_obj_end(&w);
    if (!reply || b.failed || val_from_json(call->arena, buf_str(&b), &reply->stats, NULL) < 0)
        rpc_fail(call, 503, "out of memory");
    else
        rpc_finish(call);
}
