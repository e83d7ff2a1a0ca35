// SPDX-License-Identifier: Apache-2.0
#include "client/task/task_sockets.h"

#include <errno.h>
#include <fcntl.h>

#include "client/env/user.h"
#include "relay/fd_pass.h"
#include "systemd/listen_socket.h"

static bool resolve_socket(const struct alloc_context *ac, const struct task_socket *s,
                           struct listener_spec *ret)
{
    const struct allocated_resources *r = ac->alloc->resources;
    if (!r || !r->shared)
        return false;
    OBJS_FOR (const struct port_mapping, m, r->shared->ports) {
        if (!streq(m->label, task_socket_label(s)))
            continue;
        *ret = (struct listener_spec){.ns = ac->alloc->ns,
                                      .job = ac->alloc->job_id,
                                      .address = network_mapped_address(&ac->env->config, m),
                                      .port = m->value,
                                      .is_udp = streq(s->protocol, "udp"),
                                      .node_id = ac->env->node_id};
        return true;
    }
    return false;
}

bool task_sockets_include(const struct task_runner *tr, const struct listener_spec *spec)
{
    struct listener_spec own;
    OBJS_FOR (const struct task_socket, s, task_systemd(tr->task)->sockets)
        if (resolve_socket(tr->ctx, s, &own) && listener_spec_equal(&own, spec))
            return true;
    return false;
}

static int open_socket(struct task_runner *tr, const struct task_socket *s, struct err *err)
{
    struct listener_spec spec;
    const int fd =
        resolve_socket(tr->ctx, s, &spec)
            ? listeners_open(tr->ctx->env, &spec, err)
            : err_set(err, -EINVAL, "the allocation has no port \"%s\"", task_socket_label(s));
    return fd < 0 ? err_wrap(err, fd, "socket \"%s\"", s->name) : fd;
}

static int open_sockets(void *owner, struct hook_failure *f)
{
    struct task_runner *tr = owner;
    OBJS_FOR (const struct task_socket, s, task_systemd(tr->task)->sockets) {
        const int fd = open_socket(tr, s, &f->err);
        f->final = task_error_is_final(fd);
        if (fd < 0)
            return fd == -EINPROGRESS ? HOOK_WAITS : fd;
    }
    return 0;
}

/* The socket continues to be opened, and is closed later if nobody needs it. */
static void stop_waiting(void *owner unused_arg)
{
}

const struct hook hook_sockets = {.name = "sockets",
                                  .per_attempt = true,
                                  .begin = open_sockets,
                                  .retry = open_sockets,
                                  .cancel = stop_waiting};

static int send_descriptors(struct task_runner *tr, int channel, struct err *err)
{
    const int log_fd = task_logs_stream(tr, 0);
    cleanup_fd int null_fd = log_fd < 0 ? open("/dev/null", O_WRONLY | O_CLOEXEC) : -1;
    struct user_ids user;
    int r = task_runner_user_ids(tr, &user, err);
    if (r < 0)
        return r;
    r = fd_pass_send(channel, NULL, LAUNCH_STREAM_OUT, log_fd < 0 ? null_fd : log_fd);
    OBJS_FOR (const struct task_socket, s, task_systemd(tr->task)->sockets) {
        const int fd = open_socket(tr, s, err);
        if (fd < 0)
            return fd;
        if (r == 0)
            r = listen_socket_prepare(fd, user.uid, user.gid);
        if (r == 0)
            r = fd_pass_send(channel, NULL, s->name, fd);
    }
    return r < 0 ? err_errno(err, r, "cannot pass the task's sockets") : 0;
}

/* The launcher fills in LISTEN_PID. */
static int add_variables(const struct objs *sockets, struct arena *a, struct smap *vars)
{
    const char *names = "", *count = arena_printf(a, "%zu", sockets->n);
    OBJS_FOR (const struct task_socket, s, *sockets)
        names = names ? arena_printf(a, "%s%s%s", names, *names ? ":" : "", s->name) : NULL;
    if (!names || !count || smap_set(a, vars, "LISTEN_FDS", count) < 0 ||
        smap_set(a, vars, "LISTEN_FDNAMES", names) < 0)
        return -ENOMEM;
    return smap_set(a, vars, "LISTEN_PID", "0");
}

int task_sockets_pass(struct task_runner *tr, struct arena *a, struct smap *vars, struct err *err,
                      int *ret_fd)
{
    const struct objs *sockets = &task_systemd(tr->task)->sockets;
    int pair[2];
    if (!sockets->n)
        return 0;
    if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, pair) < 0)
        return err_errno(err, -errno, "cannot pass the task's sockets");
    cleanup_fd int ours = pair[0], theirs = pair[1];
    int r = send_descriptors(tr, ours, err);
    if (r == 0)
        r = add_variables(sockets, a, vars);
    if (r == 0)
        *ret_fd = take_fd(&theirs);
    return r;
}
