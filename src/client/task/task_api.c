// SPDX-License-Identifier: Apache-2.0
/* The Task API hook. It serves the agent's HTTP API on a Unix socket in secrets/ of each task that
 * has an exposed identity. Connections are handed to the agent's HTTP server, which requires a
 * token on them. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/socket.h>
#include <sys/un.h>

#include "base/log.h"
#include "base/retry.h"
#include "client/env/user.h"
#include "client/task/task_runner.h"
#include "client/task/tokens.h"
#include "drivers/traits.h"

/* The state of the hook only points to this, because closing the handle outlasts the hook. */
struct task_api {
    uv_poll_t poll;
    int fd;
    uint32_t number; /* Each socket has its own limit on connections. */
    const struct client_env *env;
    struct client_timer *timer; /* Ends the pause after a failure of accept4(). */
    unsigned failures;
};

static void on_closed(uv_handle_t *h)
{
    struct task_api *api = container_of((uv_poll_t *)h, struct task_api, poll);
    close(api->fd);
    free(api);
}

static void close_api(struct task_runner *tr)
{
    struct task_api **state = hooks_state(&tr->hooks, &hook_api);
    struct task_api *api = state ? *state : NULL;
    hooks_drop_state(&tr->hooks, &hook_api);
    if (!api)
        return;
    env_timer_free(api->timer);
    uv_close((uv_handle_t *)&api->poll, on_closed);
}

static void accept_connections(void *user);

static void on_connection(uv_poll_t *poll, int status unused_arg, int events unused_arg)
{
    static const struct retry_policy policy = {20 * NSEC_MSEC, NSEC_SEC};
    struct task_api *api = container_of(poll, struct task_api, poll);
    const struct client_config *c = &api->env->config;
    int fd = accept4(api->fd, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);
    if (fd >= 0) {
        api->failures = 0;
        c->serve(c->serve_ctx, fd, api->number);
    } else if (errno != EAGAIN && errno != EINTR && errno != ECONNABORTED) {
        /* The connection stays in the queue, so the socket would be readable again at once. */
        if (!api->failures)
            log_warn("client", "cannot accept a task's connection to the API: %s", strerror(errno));
        (void)uv_poll_stop(poll);
        env_timer_start(api->timer, accept_connections, retry_delay_ms(&policy, &api->failures));
    }
}

static void accept_connections(void *user)
{
    struct task_api *api = user;
    (void)uv_poll_start(&api->poll, UV_READABLE, on_connection);
}

/* The directory is the task's, which may have put anything in the socket's place meanwhile. */
static int chown_socket(int dir, const struct user_ids *user, bool for_all)
{
    char link[40];
    struct stat st;
    cleanup_fd int fd = openat(dir, TASK_API_SOCKET, O_PATH | O_NOFOLLOW | O_CLOEXEC);
    if (fd < 0 || fstat(fd, &st) < 0)
        return -errno;
    if (!S_ISSOCK(st.st_mode) || st.st_uid != geteuid() || st.st_nlink != 1)
        return -EEXIST;
    snprintf(link, sizeof(link), "/proc/self/fd/%d", fd);
    return chmod(link, for_all ? 0666 : 0600) < 0 ||
                   fchownat(fd, "", user->uid, user->gid, AT_EMPTY_PATH) < 0
               ? -errno
               : 0;
}

/* Binds through the directory's descriptor, because the real path may be too long for sun_path. */
static int listen_in(int dir, const struct user_ids *user, bool for_all)
{
    struct sockaddr_un sa = {.sun_family = AF_UNIX};
    snprintf(sa.sun_path, sizeof(sa.sun_path), "/proc/self/fd/%d/" TASK_API_SOCKET, dir);
    (void)unlinkat(dir, TASK_API_SOCKET, 0);
    cleanup_fd int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd < 0 || bind(fd, (const void *)&sa, sizeof(sa)) < 0)
        return -errno;
    int r = chown_socket(dir, user, for_all);
    if (r == 0 && listen(fd, 128) < 0)
        r = -errno;
    return r < 0 ? r : take_fd(&fd);
}

static int open_secrets(const struct task_runner *tr, struct err *err)
{
    char rel[300];
    snprintf(rel, sizeof(rel), "%s/secrets", tr->task->name);
    return alloc_dir_open_confined(&tr->ctx->dir, rel, O_RDONLY | O_DIRECTORY, err);
}

static int start_listening(struct task_runner *tr, struct err *err)
{
    struct user_ids user = {0};
    int r = task_runner_user_ids(tr, &user, err);
    cleanup_fd int dir = r < 0 ? r : open_secrets(tr, err);
    if (dir < 0)
        return dir;
    struct task_api **state = hooks_make_state(&tr->hooks, &hook_api, sizeof(*state));
    struct task_api *api = state ? calloc(1, sizeof(*api)) : NULL;
    struct client_timer *timer = api ? env_timer_new(tr->ctx->env, api) : NULL;
    cleanup_fd int fd =
        timer ? listen_in(dir, &user, !driver_has_host_users(driver_find(tr->task->driver)))
              : -ENOMEM;
    r = fd < 0 ? fd : uv_poll_init(tr->ctx->env->loop, &api->poll, fd);
    if (r < 0) {
        env_timer_free(timer);
        free(api);
        hooks_drop_state(&tr->hooks, &hook_api);
        return err_errno(err, r, "secrets/" TASK_API_SOCKET);
    }
    api->fd = take_fd(&fd);
    api->env = tr->ctx->env;
    api->number = ++tr->ctx->env->api_sockets;
    api->timer = timer;
    *state = api;
    accept_connections(api);
    return 0;
}

/* A failure is only logged, because the task may not need the API. */
static void open_api(void *owner)
{
    struct task_runner *tr = owner;
    struct err err = {0};
    if (!hooks_state(&tr->hooks, &hook_api) && tr->ctx->env->config.serve &&
        task_exposes_identity(tr->task) && start_listening(tr, &err) < 0)
        log_warn("client", "alloc_id=%s task=%s: no API for the task: %s", UUID_Z(&tr->ctx->id),
                 tr->task->name, err.text);
}

static int begin_api(void *owner, struct hook_failure *f unused_arg)
{
    open_api(owner);
    return 0;
}

static int undo_api(void *owner, struct err *err unused_arg)
{
    struct task_runner *tr = owner;
    if (!task_exposes_identity(tr->task))
        return 0;
    cleanup_fd int dir = open_secrets(tr, NULL);
    close_api(tr);
    if (dir >= 0)
        (void)unlinkat(dir, TASK_API_SOCKET, 0);
    return 0;
}

static void release_api(void *owner)
{
    close_api(owner);
}

const struct hook hook_api = {.name = "api",
                              .per_attempt = true,
                              .begin = begin_api,
                              .started = open_api,
                              .undo = undo_api,
                              .release = release_api};
