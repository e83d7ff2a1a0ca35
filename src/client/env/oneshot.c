// SPDX-License-Identifier: Apache-2.0
#include "client/env/oneshot.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>

#include "client/env/env.h"
#include "systemd/launch.h"

#define LINE_MAX_LEN 4096
#define LOST_STARTS_MAX 20
#define LOST_START_DELAY_MS 200

/* The read end of the program's stdout. It lives until the event loop has closed it. */
struct output_pipe {
    uv_pipe_t pipe;
    struct oneshot *e; /* NULL once the pipe is being closed. */
    char chunk[LINE_MAX_LEN];
};

struct oneshot {
    struct client_env *env;
    const struct oneshot_ops *ops;
    void *user;
    struct uuid alloc;
    char *label;
    struct buf request;
    struct slot *slot;
    struct unit_name name;
    struct unit_watch *watch;
    struct output_pipe *output;
    struct buf lines;
    struct client_timer *retry_timer; /* Delays the retry of a start that systemd has lost. */
    unsigned lost_starts;
    bool eof, exited, has_result;
    struct oneshot_result result;
};

/* ---- completion ---- */

static void free_pipe_cb(uv_handle_t *h)
{
    free(h->data);
}

static void ignore_result_cb(void *user unused_arg, int r unused_arg,
                             const struct err *err unused_arg)
{
}

/* systemd keeps its copy of the pipe as long as the unit is there. */
static void reap_unit(struct oneshot *os)
{
    units_cancel(os->env->units, os);
    os->watch = unit_watch_free(os->watch);
    if (os->name.z[0])
        (void)units_reap(os->env->units, os->name.z, ignore_result_cb, os->env);
    os->name.z[0] = 0;
}

static void close_output(struct oneshot *os)
{
    struct output_pipe *a = take_ptr(os->output);
    if (!a)
        return;
    a->e = NULL;
    uv_close((uv_handle_t *)&a->pipe, free_pipe_cb);
}

struct oneshot *oneshot_cancel(struct oneshot *os)
{
    if (!os)
        return NULL;
    reap_unit(os);
    close_output(os);
    slot_release(os->slot);
    env_timer_free(os->retry_timer);
    buf_free(&os->request);
    buf_free(&os->lines);
    free(os->label);
    free(os);
    return NULL;
}

struct oneshot *oneshot_discard(struct oneshot *os, char *path)
{
    if (os->name.z[0]) {
        env_remove_after(os->env, os->name.z, path);
        os->name.z[0] = 0;
    } else {
        env_remove_later(os->env, path);
    }
    return oneshot_cancel(os);
}

static void finish_oneshot(struct oneshot *os)
{
    const struct oneshot_ops *ops = os->ops;
    void *user = os->user;
    struct oneshot_result result = os->result;
    oneshot_cancel(os);
    ops->done(user, &result);
}

/* The result is final once the unit has exited and its pipe has reached EOF. */
static void finish_if_complete(struct oneshot *os)
{
    if (!os->exited || !os->eof)
        return;
    if (!os->has_result) {
        os->result.error = -ECONNABORTED;
        if (!*os->result.text)
            snprintf(os->result.text, sizeof(os->result.text), "%s ended without an answer",
                     os->label);
    }
    finish_oneshot(os);
}

static void fail_oneshot(struct oneshot *os, int r, const struct err *err)
{
    os->result.error = r;
    snprintf(os->result.text, sizeof(os->result.text), "%s",
             isempty(err->text) ? strerror(-r) : err->text);
    finish_oneshot(os);
}

/* ---- reading the output ---- */

static void parse_line(struct oneshot *os, const char *line)
{
    long long a = 0, b = 0;
    int error = 0, text = 0;
    if (os->has_result) /* The text of a failure may repeat a caller's input, with line breaks. */
        return;
    if (sscanf(line, "P %lld %lld", &a, &b) == 2) {
        if (os->ops->progress)
            os->ops->progress(os->user, a, b);
    } else if (has_prefix(line, "S ")) {
        if (os->ops->stalled)
            os->ops->stalled(os->user, line + 2);
    } else if (sscanf(line, "OK %lld", &a) == 1) {
        os->result = (struct oneshot_result){.bytes = a};
        os->has_result = true;
    } else if (sscanf(line, "FAIL %d %n", &error, &text) == 1 && error > 0) {
        os->result.error = -error;
        snprintf(os->result.text, sizeof(os->result.text), "%s", line + text);
        os->has_result = true;
    }
}

static void parse_lines(struct oneshot *os)
{
    char *nl;
    while (os->lines.n > 0 && (nl = memchr(os->lines.p, '\n', os->lines.n))) {
        *nl = 0;
        parse_line(os, os->lines.p);
        buf_consume(&os->lines, (size_t)(nl - os->lines.p) + 1);
    }
    if (os->lines.n > LINE_MAX_LEN)
        buf_reset(&os->lines);
}

static void on_alloc(uv_handle_t *h, size_t want unused_arg, uv_buf_t *b)
{
    struct output_pipe *a = h->data;
    *b = uv_buf_init(a->chunk, sizeof(a->chunk));
}

static void on_read(uv_stream_t *s, ssize_t n, const uv_buf_t *b)
{
    struct output_pipe *a = s->data;
    struct oneshot *os = a->e;
    if (n > 0 && os->ops->output) {
        os->ops->output(os->user, str_n(b->base, (size_t)n));
    } else if (n > 0) {
        buf_add(&os->lines, b->base, (size_t)n);
        parse_lines(os);
    } else if (n < 0) {
        os->eof = true;
        uv_read_stop(s);
        finish_if_complete(os);
    }
}

static void on_unit_exit(void *user, const struct unit_exit *ex,
                         const struct unit_state *state unused_arg)
{
    struct oneshot *os = user;
    os->exited = true;
    os->result.oom_killed = ex->end == UNIT_END_OOM;
    os->has_result |= os->ops->output && ex->end == UNIT_END_EXIT && ex->code == 0;
    if (os->ops->output)
        snprintf(os->result.text, sizeof(os->result.text), "%s", ex->text);
    else if (ex->end != UNIT_END_EXIT)
        snprintf(os->result.text, sizeof(os->result.text), "%s: %.900s", os->label, ex->text);
    reap_unit(os);
    finish_if_complete(os);
}

/* ---- starting ---- */

static int open_output(struct oneshot *os, int *ret_out, struct err *err)
{
    int fds[2];
    struct output_pipe *a = calloc(1, sizeof(*a));
    if (!a || uv_pipe_init(os->env->loop, &a->pipe, 0) < 0) {
        free(a);
        return -ENOMEM;
    }
    a->pipe.data = a;
    a->e = os;
    os->output = a;
    if (pipe2(fds, O_CLOEXEC) < 0)
        return err_errno(err, -errno, "pipe");
    int r = uv_pipe_open(&a->pipe, fds[0]);
    if (r < 0)
        close(fds[0]);
    else
        r = uv_read_start((uv_stream_t *)&a->pipe, on_alloc, on_read);
    *ret_out = fds[1];
    return r < 0 ? err_errno(err, r, "pipe of %s", os->label) : 0;
}

static void on_started(void *user, int r, const struct unit_state *state, const struct err *err);

static int start_unit(struct oneshot *os, int request, int out, struct err *err)
{
    struct unit_name slice = unit_name_slice(&os->alloc);
    struct unit_spec s = UNIT_SPEC_INIT;
    struct uuid_text node = uuid_text(&os->env->node_id);
    s.kill_timeout = NSEC_SEC;
    s.limits_best_effort = true;
    os->ops->describe(os->user, &s);
    s.name = os->name.z;
    s.slice = uuid_is_zero(&os->alloc) ? UNIT_ROOT_SLICE : slice.z;
    s.node_id = node.z;
    s.stdin_fd = request;
    s.stdout_fd = out;
    int r = unit_watch_create(os->env->units, os->name.z, os->ops->output || os->ops->uses_launcher,
                              on_unit_exit, os, &os->watch);
    return r < 0 ? err_errno(err, r, "cannot watch %s", os->label)
                 : units_start(os->env->units, &s, on_started, os, err);
}

static int try_start(struct oneshot *os, struct err *err)
{
    struct uuid random;
    uint32_t nonce;
    uuid_random(&random);
    memcpy(&nonce, random.b, sizeof(nonce));
    os->name = unit_name_private(&os->alloc, str_of(os->label), nonce);
    os->eof = os->exited = os->has_result = false;
    cleanup_fd int request = -1, out = -1;
    int r = launch_seal(buf_str(&os->request), err, &request);
    if (r == 0)
        r = open_output(os, &out, err);
    return r < 0 ? r : start_unit(os, request, out, err);
}

static bool schedule_retry(struct oneshot *os, int r);

static void start_or_fail(struct oneshot *os)
{
    struct err err = {0};
    int r = try_start(os, &err);
    if (r < 0 && !schedule_retry(os, r))
        fail_oneshot(os, r, &err);
}

static void on_slot(void *user, const struct err *timeout)
{
    if (timeout)
        fail_oneshot(user, -ETIMEDOUT, timeout);
    else
        start_or_fail(user);
}

static void on_retry_timer(void *user)
{
    struct oneshot *os = user;
    if (units_is_up(os->env->units))
        start_or_fail(os);
    else
        env_timer_start(os->retry_timer, on_retry_timer, LOST_START_DELAY_MS);
}

/* Schedules a retry if systemd never received the start or has forgotten it, and returns whether it
 * did. The retry gets a new pipe, because the old one may still deliver an EOF. */
static bool schedule_retry(struct oneshot *os, int r)
{
    if ((r != -ECONNRESET && r != -ENOTCONN) || os->lost_starts++ >= LOST_STARTS_MAX)
        return false;
    if (!os->retry_timer)
        os->retry_timer = env_timer_new(os->env, os);
    if (!os->retry_timer)
        return false;
    reap_unit(os);
    close_output(os);
    env_timer_start(os->retry_timer, on_retry_timer, LOST_START_DELAY_MS);
    return true;
}

static void on_started(void *user, int r, const struct unit_state *state unused_arg,
                       const struct err *err)
{
    if (r < 0 && !schedule_retry(user, r))
        fail_oneshot(user, r, err);
}

int oneshot_start(struct client_env *env, const struct oneshot_spec *spec,
                  const struct oneshot_ops *ops, void *user, struct oneshot **ret, struct err *err)
{
    struct oneshot *os = calloc(1, sizeof(*os));
    if (!os)
        return -ENOMEM;
    os->env = env;
    os->ops = ops;
    os->user = user;
    os->alloc = spec->alloc ? *spec->alloc : (struct uuid){0};
    os->label = strdup(spec->name);
    buf_add_str(&os->request, spec->request);
    int r = os->label && !os->request.failed ? 0 : -ENOMEM;
    if (r == 0 && (spec->slot.alloc || spec->slot.ns))
        r = slot_acquire(env, &spec->slot, on_slot, os, &os->slot);
    if (r == 0)
        r = try_start(os, err);
    if (r < 0 && !schedule_retry(os, r)) {
        oneshot_cancel(os);
        return r;
    }
    *ret = os;
    return 0;
}
