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
static void reap_unit(struct oneshot *e)
{
    units_cancel(e->env->units, e);
    e->watch = unit_watch_free(e->watch);
    if (e->name.z[0])
        (void)units_reap(e->env->units, e->name.z, ignore_result_cb, e->env);
    e->name.z[0] = 0;
}

static void close_output(struct oneshot *e)
{
    struct output_pipe *a = take_ptr(e->output);
    if (!a)
        return;
    a->e = NULL;
    uv_close((uv_handle_t *)&a->pipe, free_pipe_cb);
}

struct oneshot *oneshot_cancel(struct oneshot *e)
{
    if (!e)
        return NULL;
    reap_unit(e);
    close_output(e);
    slot_release(e->slot);
    env_timer_free(e->retry_timer);
    buf_free(&e->request);
    buf_free(&e->lines);
    free(e->label);
    free(e);
    return NULL;
}

struct oneshot *oneshot_discard(struct oneshot *e, char *path)
{
    if (e->name.z[0]) {
        env_remove_after(e->env, e->name.z, path);
        e->name.z[0] = 0;
    } else {
        env_remove_later(e->env, path);
    }
    return oneshot_cancel(e);
}

static void finish_oneshot(struct oneshot *e)
{
    const struct oneshot_ops *ops = e->ops;
    void *user = e->user;
    struct oneshot_result result = e->result;
    oneshot_cancel(e);
    ops->done(user, &result);
}

/* The result is final once the unit has exited and its pipe has reached EOF. */
static void finish_if_complete(struct oneshot *e)
{
    if (!e->exited || !e->eof)
        return;
    if (!e->has_result) {
        e->result.error = -ECONNABORTED;
        if (!*e->result.text)
            snprintf(e->result.text, sizeof(e->result.text), "%s ended without an answer",
                     e->label);
    }
    finish_oneshot(e);
}

static void fail_oneshot(struct oneshot *e, int r, const struct err *err)
{
    e->result.error = r;
    snprintf(e->result.text, sizeof(e->result.text), "%s",
             isempty(err->text) ? strerror(-r) : err->text);
    finish_oneshot(e);
}

/* ---- reading the output ---- */

static void parse_line(struct oneshot *e, const char *line)
{
    long long a = 0, b = 0;
    int error = 0, text = 0;
    if (e->has_result) /* The text of a failure may repeat a caller's input, with line breaks. */
        return;
    if (sscanf(line, "P %lld %lld", &a, &b) == 2) {
        if (e->ops->progress)
            e->ops->progress(e->user, a, b);
    } else if (sscanf(line, "OK %lld", &a) == 1) {
        e->result = (struct oneshot_result){.bytes = a};
        e->has_result = true;
    } else if (sscanf(line, "FAIL %d %n", &error, &text) == 1 && error > 0) {
        e->result.error = -error;
        snprintf(e->result.text, sizeof(e->result.text), "%s", line + text);
        e->has_result = true;
    }
}

static void parse_lines(struct oneshot *e)
{
    char *nl;
    while (e->lines.n > 0 && (nl = memchr(e->lines.p, '\n', e->lines.n))) {
        *nl = 0;
        parse_line(e, e->lines.p);
        buf_consume(&e->lines, (size_t)(nl - e->lines.p) + 1);
    }
    if (e->lines.n > LINE_MAX_LEN)
        buf_reset(&e->lines);
}

static void on_alloc(uv_handle_t *h, size_t want unused_arg, uv_buf_t *b)
{
    struct output_pipe *a = h->data;
    *b = uv_buf_init(a->chunk, sizeof(a->chunk));
}

static void on_read(uv_stream_t *s, ssize_t n, const uv_buf_t *b)
{
    struct output_pipe *a = s->data;
    struct oneshot *e = a->e;
    if (n > 0 && e->ops->output) {
        e->ops->output(e->user, str_n(b->base, (size_t)n));
    } else if (n > 0) {
        buf_add(&e->lines, b->base, (size_t)n);
        parse_lines(e);
    } else if (n < 0) {
        e->eof = true;
        uv_read_stop(s);
        finish_if_complete(e);
    }
}

static void on_unit_exit(void *user, const struct unit_exit *ex,
                         const struct unit_state *state unused_arg)
{
    struct oneshot *e = user;
    e->exited = true;
    e->result.oom_killed = ex->end == UNIT_END_OOM;
    e->has_result |= e->ops->output && ex->end == UNIT_END_EXIT && ex->code == 0;
    if (e->ops->output)
        snprintf(e->result.text, sizeof(e->result.text), "%s", ex->text);
    else if (ex->end != UNIT_END_EXIT)
        snprintf(e->result.text, sizeof(e->result.text), "%s: %.900s", e->label, ex->text);
    reap_unit(e);
    finish_if_complete(e);
}

/* ---- starting ---- */

static int open_output(struct oneshot *e, int *ret_out, struct err *err)
{
    int fds[2];
    struct output_pipe *a = calloc(1, sizeof(*a));
    if (!a || uv_pipe_init(e->env->loop, &a->pipe, 0) < 0) {
        free(a);
        return -ENOMEM;
    }
    a->pipe.data = a;
    a->e = e;
    e->output = a;
    if (pipe2(fds, O_CLOEXEC) < 0)
        return err_errno(err, -errno, "pipe");
    int r = uv_pipe_open(&a->pipe, fds[0]);
    if (r < 0)
        close(fds[0]);
    else
        r = uv_read_start((uv_stream_t *)&a->pipe, on_alloc, on_read);
    *ret_out = fds[1];
    return r < 0 ? err_errno(err, r, "pipe of %s", e->label) : 0;
}

static void on_started(void *user, int r, const struct unit_state *state, const struct err *err);

static int start_unit(struct oneshot *e, int request, int out, struct err *err)
{
    struct unit_name slice = unit_name_slice(&e->alloc);
    struct unit_spec s = UNIT_SPEC_INIT;
    struct uuid_text node = uuid_text(&e->env->node_id);
    s.kill_timeout = NSEC_SEC;
    s.limits_best_effort = true;
    e->ops->describe(e->user, &s);
    s.name = e->name.z;
    s.slice = uuid_is_zero(&e->alloc) ? UNIT_ROOT_SLICE : slice.z;
    s.node_id = node.z;
    s.stdin_fd = request;
    s.stdout_fd = out;
    int r = unit_watch_create(e->env->units, e->name.z, e->ops->output || e->ops->uses_launcher,
                              on_unit_exit, e, &e->watch);
    return r < 0 ? err_errno(err, r, "cannot watch %s", e->label)
                 : units_start(e->env->units, &s, on_started, e, err);
}

static int try_start(struct oneshot *e, struct err *err)
{
    struct uuid random;
    uint32_t nonce;
    uuid_random(&random);
    memcpy(&nonce, random.b, sizeof(nonce));
    e->name = unit_name_private(&e->alloc, str_of(e->label), nonce);
    e->eof = e->exited = e->has_result = false;
    cleanup_fd int request = -1, out = -1;
    int r = launch_seal(buf_str(&e->request), err, &request);
    if (r == 0)
        r = open_output(e, &out, err);
    return r < 0 ? r : start_unit(e, request, out, err);
}

static bool schedule_retry(struct oneshot *e, int r);

static void start_or_fail(struct oneshot *e)
{
    struct err err = {0};
    int r = try_start(e, &err);
    if (r < 0 && !schedule_retry(e, r))
        fail_oneshot(e, r, &err);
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
    struct oneshot *e = user;
    if (units_is_up(e->env->units))
        start_or_fail(e);
    else
        env_timer_start(e->retry_timer, on_retry_timer, LOST_START_DELAY_MS);
}

/* Schedules a retry if systemd never received the start or has forgotten it, and returns whether it
 * did. The retry gets a new pipe, because the old one may still deliver an EOF. */
static bool schedule_retry(struct oneshot *e, int r)
{
    if ((r != -ECONNRESET && r != -ENOTCONN) || e->lost_starts++ >= LOST_STARTS_MAX)
        return false;
    if (!e->retry_timer)
        e->retry_timer = env_timer_new(e->env, e);
    if (!e->retry_timer)
        return false;
    reap_unit(e);
    close_output(e);
    env_timer_start(e->retry_timer, on_retry_timer, LOST_START_DELAY_MS);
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
    struct oneshot *e = calloc(1, sizeof(*e));
    if (!e)
        return -ENOMEM;
    e->env = env;
    e->ops = ops;
    e->user = user;
    e->alloc = spec->alloc ? *spec->alloc : (struct uuid){0};
    e->label = strdup(spec->name);
    buf_add_str(&e->request, spec->request);
    int r = e->label && !e->request.failed ? 0 : -ENOMEM;
    if (r == 0 && (spec->slot.alloc || spec->slot.ns))
        r = slot_acquire(env, &spec->slot, on_slot, e, &e->slot);
    if (r == 0)
        r = try_start(e, err);
    if (r < 0 && !schedule_retry(e, r)) {
        oneshot_cancel(e);
        return r;
    }
    *ret = e;
    return 0;
}
