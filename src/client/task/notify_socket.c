// SPDX-License-Identifier: Apache-2.0
#include "client/task/notify_socket.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <sys/random.h>

#include "base/dir.h"
#include "client/task/runtime_dir.h"
#include "relay/fd_pass.h"

/* /proc/net/unix shows the name that a socket was bound to, so it is renamed afterwards. */
#define TEMPORARY_NAME "new"

void notify_socket_find(struct notify_socket *s, const struct task_runner *tr)
{
    *s = (struct notify_socket){.held = {tr->ctx->env->relay_dir, RELAY_NOTIFY}};
    cleanup_dir DIR *dir = dir_from_fd(runtime_dir_open(tr, NULL));
    for (const struct dirent *e; (e = dir_next(dir));)
        if (strlen(e->d_name) == sizeof(s->name) - 1)
            memcpy(s->name, e->d_name, sizeof(s->name));
    memcpy(s->held.id, s->name, RELAY_ID_LEN);
}

int notify_socket_add_vars(const struct task_runner *tr, struct arena *a, struct smap *vars)
{
    struct notify_socket s;
    if (!task_systemd(tr->task)->notify)
        return 0;
    notify_socket_find(&s, tr);
    const nsec_t watchdog = task_systemd(tr->task)->watchdog;
    const char *path = runtime_dir_path(tr, a, task_runner_root(tr).own_root, s.name);
    const char *usec = arena_printf(a, "%lld", (long long)(watchdog / NSEC_USEC));
    if (!path || !usec || smap_set(a, vars, "NOTIFY_SOCKET", path) < 0)
        return -ENOMEM;
    if (watchdog <= 0)
        return 0;
    /* The launcher fills in WATCHDOG_PID. */
    return smap_set(a, vars, "WATCHDOG_USEC", usec) ?: smap_set(a, vars, "WATCHDOG_PID", "0");
}

static struct fd_address address_in(int dir, const char *name)
{
    char path[64];
    struct fd_address address = {0};
    snprintf(path, sizeof(path), "/proc/self/fd/%d/%s", dir, name);
    (void)fd_pass_address(path, &address);
    return address;
}

void notify_socket_send_end(const struct notify_socket *s, const struct task_runner *tr)
{
    cleanup_fd int dir = runtime_dir_open(tr, NULL),
                   fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    const struct fd_address address = address_in(dir, s->name);
    (void)fd_pass_send(fd, &address, NOTIFY_END_MARK, -1);
}

static int bind_temporary(int dir)
{
    struct fd_address address = address_in(dir, TEMPORARY_NAME);
    (void)unlinkat(dir, TEMPORARY_NAME, 0);
    cleanup_fd int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    if (fd < 0 || fchmod(fd, 0600) < 0 || bind(fd, (struct sockaddr *)&address.un, address.len) < 0)
        return -errno;
    return take_fd(&fd);
}

int notify_socket_create(struct notify_socket *s, const struct task_runner *tr, struct err *err)
{
    static const char failure[] = "cannot create the notification socket";
    const struct notify_report first = {.watchdog = task_systemd(tr->task)->watchdog};
    cleanup_fd int dir = runtime_dir_open(tr, NULL), fd = dir < 0 ? dir : bind_temporary(dir);
    uint64_t secret;
    if (fd < 0 || getrandom(&secret, sizeof(secret), 0) < 0)
        return err_errno(err, fd < 0 ? fd : -errno, failure);
    const int r = relay_socket_add(&s->held, fd, str_n((const char *)&first, sizeof(first)), err);
    if (r < 0)
        return r;
    snprintf(s->name, sizeof(s->name), "%s%016" PRIx64, s->held.id, secret);
    if (renameat(dir, TEMPORARY_NAME, dir, s->name) < 0 || fchmodat(dir, s->name, 0666, 0) < 0)
        return err_errno(err, -errno, failure);
    return 0;
}

void notify_socket_remove(struct notify_socket *s, const struct task_runner *tr)
{
    if (!*s->name)
        return;
    notify_socket_unwatch(s);
    relay_socket_close(&s->held, false);
    cleanup_fd int dir = runtime_dir_open(tr, NULL);
    if (dir >= 0)
        (void)unlinkat(dir, s->name, 0);
    *s->name = '\0';
}

struct notify_report notify_socket_read(const struct notify_socket *s)
{
    struct notify_report report = {0};
    cleanup_buf struct buf content = {0};
    if (*s->name && relay_socket_read(&s->held, &content) == 0 && content.n >= sizeof(report))
        memcpy(&report, content.p, sizeof(report));
    report.status[sizeof(report.status) - 1] = '\0';
    return report;
}

struct report_watch {
    uv_fs_event_t handle;
    void (*cb)(void *tr);
};

static void on_report_changed(uv_fs_event_t *handle, const char *name unused_arg,
                              int events unused_arg, int status unused_arg)
{
    container_of(handle, struct report_watch, handle)->cb(handle->data);
}

static void free_watch(uv_handle_t *handle)
{
    free(handle);
}

void notify_socket_watch(struct notify_socket *s, struct task_runner *tr, void (*cb)(void *tr))
{
    char path[PATH_MAX];
    if (s->watch || !(s->watch = calloc(1, sizeof(*s->watch))))
        return;
    uv_fs_event_init(tr->ctx->env->loop, &s->watch->handle);
    s->watch->handle.data = tr;
    s->watch->cb = cb;
    snprintf(path, sizeof(path), "%s/%s", s->held.dir, relay_file(s->held.id, RELAY_NOTIFY).name);
    if (uv_fs_event_start(&s->watch->handle, on_report_changed, path, 0) < 0)
        notify_socket_unwatch(s);
}

void notify_socket_unwatch(struct notify_socket *s)
{
    if (s->watch)
        uv_close((uv_handle_t *)take_ptr(s->watch), free_watch);
}
