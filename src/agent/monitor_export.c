// SPDX-License-Identifier: Apache-2.0
/* Agent.MonitorExport streams the agent's past log from the journal or from its log file.
 *
 * A thread reads the log into a socket pair, and the event loop forwards it from there. A slow
 * caller therefore blocks only that thread, and closing the loop's end stops the thread. */
#include <errno.h>
#include <fcntl.h>
#include <sys/socket.h>
#include <systemd/sd-login.h>

#include "agent/log_history.h"
#include "agent/monitor.h"
#include "agent/parts.h"
#include "base/log.h"
#include "base/plain_file.h"
#include "net/blocking.h"

enum { EXPORTS_MAX = 16 };

struct log_export {
    /* The thread uses these members while it runs. */
    char *unit; /* It is NULL if `file_fd` is exported. */
    nsec_t since;
    bool follow;
    int file_fd, thread_fd;
    int result;

    struct rpc_stream *to;
    bool plain, paused;
    uv_pipe_t pipe;
    uv_timer_t heartbeat;
    int references; /* The thread and each open handle hold one. */
    char chunk[32 * 1024];
};

static unsigned n_exports; /* Only the event loop uses it. */

static void export_unref(struct log_export *x)
{
    if (--x->references > 0)
        return;
    if (x->file_fd >= 0)
        close(x->file_fd);
    free(x->unit);
    free(x);
    n_exports--;
}

static void handle_closed_cb(uv_handle_t *h)
{
    export_unref(h->data);
}

static void export_close(struct log_export *x)
{
    uv_close((uv_handle_t *)&x->pipe, handle_closed_cb);
    uv_close((uv_handle_t *)&x->heartbeat, handle_closed_cb);
}

/* ---- the thread ---- */

static void thread_run_cb(void *ctx)
{
    struct log_export *x = ctx;
    x->result = x->unit ? log_history_copy_journal(x->unit, x->since, x->follow, x->thread_fd)
                        : log_history_copy_file(x->file_fd, x->thread_fd);
}

/* The socket is closed here so that the loop reads end-of-file only when `result` is final. */
static void thread_done_cb(void *ctx)
{
    struct log_export *x = ctx;
    close(x->thread_fd);
    export_unref(x);
}

static const struct blocking_ops thread_ops = {.run = thread_run_cb, .done = thread_done_cb};

/* ---- the stream ---- */

static void export_end(struct log_export *x, int r)
{
    struct err err;
    if (r < 0) {
        err_errno(&err, r, "cannot export the %s", x->unit ? "journal" : "log file");
        log_warn("agent", "%s", err.text);
    }
    export_close(x);
    x->to->end(x->to, r < 0 ? &err : NULL);
}

static void export_pause(struct log_export *x)
{
    x->paused = true;
    uv_read_stop((uv_stream_t *)&x->pipe);
}

static void pipe_alloc_cb(uv_handle_t *h, size_t suggested, uv_buf_t *ret)
{
    struct log_export *x = h->data;
    *ret = uv_buf_init(x->chunk, sizeof(x->chunk));
}

static void pipe_read_cb(uv_stream_t *s, ssize_t n, const uv_buf_t *b)
{
    struct log_export *x = s->data;
    if (n < 0)
        export_end(x, n == UV_EOF ? x->result : (int)n);
    if (n <= 0)
        return;
    int r = monitor_send(x->to, x->plain, str_n(b->base, (size_t)n));
    if (r < 0)
        export_end(x, r);
    else if (r == 0)
        export_pause(x);
}

static void heartbeat_cb(uv_timer_t *h)
{
    struct log_export *x = h->data;
    if (!x->paused && x->to->write(x->to, "{}", 2) <= 0)
        export_pause(x);
}

static void stream_resume_cb(struct rpc_stream *to)
{
    struct log_export *x = to->producer;
    x->paused = false;
    (void)uv_read_start((uv_stream_t *)&x->pipe, pipe_alloc_cb, pipe_read_cb);
}

static void stream_cancel_cb(struct rpc_stream *to)
{
    export_close(to->producer);
}

/* ---- starting; these functions return 0 or an HTTP status ---- */

/* The caller's name is only compared, and never reaches the journal. The units of tasks also have
 * "nomad" in their names, so Nomad's rule alone would expose them. */
static int export_select_unit(struct log_export *x, const char *name, struct err *err)
{
    if (sd_pid_get_unit(0, &x->unit) < 0 || !strstr(x->unit, "nomad") ||
        !has_suffix(x->unit, ".service"))
        return err_set(err, 400,
                       "this agent is not a systemd service with \"nomad\" in its name; set "
                       "log_file and use -on-disk");
    const struct str stem = str_n(x->unit, strlen(x->unit) - strlen(".service"));
    if (!streq(name, "nomad") && !streq(name, x->unit) && !str_eqz(stem, name))
        return err_set(err, 422, "only the agent's own service, %s, can be exported", x->unit);
    return 0;
}

static int export_open_file(struct log_export *x, const char *setting, struct err *err)
{
    cleanup_buf struct buf path = {0};
    struct stat st;
    if (isempty(setting))
        return err_set(err, 400, "No nomad log file defined: the agent has no log_file setting");
    buf_printf(&path, "%s%s", setting, has_suffix(setting, "/") ? "nomad.log" : "");
    if (path.failed)
        return err_set(err, 503, "out of memory");
    cleanup_fd int fd = open(path.p, O_PATH | O_CLOEXEC);
    x->file_fd = fd < 0 ? -errno : plain_file_open(fd, &st);
    if (x->file_fd < 0)
        return err_set(err, 500, "cannot read %s: %s", path.p,
                       x->file_fd == -EINVAL ? "not a regular file" : strerror(-x->file_fd));
    return 0;
}

static int export_start(struct log_export *x, uv_loop_t *loop, struct err *err)
{
    int fds[2];
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, fds) < 0)
        return err_set(err, 503, "cannot start the export: %s", strerror(errno));
    uv_pipe_init(loop, &x->pipe, 0);
    uv_timer_init(loop, &x->heartbeat);
    x->pipe.data = x->heartbeat.data = x;
    x->references += 2;
    x->thread_fd = fds[1];
    int r = uv_pipe_open(&x->pipe, fds[0]);
    if (r < 0)
        close(fds[0]);
    if (r < 0 || !blocking_call_start(loop, &thread_ops, x)) {
        close(fds[1]);
        export_close(x);
        return err_set(err, 503, "cannot start a thread for the export");
    }
    x->references++;
    x->to->producer = x;
    x->to->resume = stream_resume_cb;
    x->to->cancel = stream_cancel_cb;
    stream_resume_cb(x->to);
    if (!x->plain)
        uv_timer_start(&x->heartbeat, heartbeat_cb, MONITOR_HEARTBEAT_MS, MONITOR_HEARTBEAT_MS);
    return 0;
}

static int export_open(struct agent *a, const struct monitor_export_args *args,
                       struct rpc_stream *to, struct err *err)
{
    nsec_t age;
    int status = monitor_export_check(args, &age, err);
    if (status)
        return status;
    if (!isempty(args->server_id) && !a->server)
        return err_set(err, 400,
                       "this agent is a client: send a request with -server-id to a server");
    if (n_exports >= EXPORTS_MAX)
        return err_set(err, 429, "this agent is already running %d log exports", EXPORTS_MAX);
    struct log_export *x = malloc(sizeof(*x));
    if (!x)
        return err_set(err, 503, "out of memory");
    *x = (struct log_export){.since = now_wall() - age,
                             .follow = args->follow,
                             .file_fd = -1,
                             .to = to,
                             .plain = args->plain_text,
                             .references = 1};
    n_exports++;
    status = args->on_disk ? export_open_file(x, a->config->log_file, err)
                           : export_select_unit(x, args->service_name, err);
    if (status == 0)
        status = export_start(x, a->loop, err);
    export_unref(x);
    return status;
}

void agent_monitor_export(void *impl, struct rpc_call *call, struct rpc_stream *to)
{
    struct err err;
    int status = export_open(impl, call->args, to, &err);
    if (status)
        rpc_fail(call, status, "%s", err.text);
    else
        rpc_finish(call);
}
