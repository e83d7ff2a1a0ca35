// SPDX-License-Identifier: Apache-2.0
#include "client/env/errand.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>

#include "client/env/env.h"
#include "systemd/launch.h"

#define LINE_MAX_LEN 4096
#define LOST_STARTS_MAX 20
#define LOST_START_DELAY_MS 200

/* The read end of the program's stdout. It lives until the event loop has closed it. */
struct answer {
    uv_pipe_t pipe;
    struct errand *e; /* NULL once the pipe is being closed. */
    char chunk[LINE_MAX_LEN];
};

struct errand {
    struct client_env *env;
    const struct errand_ops *ops;
    void *user;
    struct uuid alloc;
    char *label;
    struct buf order;
    struct slot *slot;
    struct unit_name name;
    struct unit_watch *watch;
    struct answer *answer;
    struct buf lines;
    struct client_timer *again; /* Delays the retry of a start that systemd has lost. */
    unsigned lost_starts;
    bool eof, exited, answered;
    struct errand_result result;
};

/* ---- completion ---- */

static void free_answer(uv_handle_t *h)
{
    free(h->data);
}

static void ignore_answer(void *user unused_arg, int r unused_arg, const struct err *err unused_arg)
{
}

/* systemd keeps its copy of the pipe as long as the unit is there. */
static void drop_unit(struct errand *e)
{
    units_cancel(e->env->units, e);
    e->watch = unit_watch_free(e->watch);
    if (e->name.z[0])
        (void)units_reap(e->env->units, e->name.z, ignore_answer, e->env);
    e->name.z[0] = 0;
}

static void drop_answer(struct errand *e)
{
    struct answer *a = take_ptr(e->answer);
    if (!a)
        return;
    a->e = NULL;
    uv_close((uv_handle_t *)&a->pipe, free_answer);
}

struct errand *errand_cancel(struct errand *e)
{
    if (!e)
        return NULL;
    drop_unit(e);
    drop_answer(e);
    slot_release(e->slot);
    env_timer_free(e->again);
    buf_free(&e->order);
    buf_free(&e->lines);
    free(e->label);
    free(e);
    return NULL;
}

struct errand *errand_discard(struct errand *e, char *path)
{
    if (e->name.z[0]) {
        env_remove_after(e->env, e->name.z, path);
        e->name.z[0] = 0;
    } else {
        env_remove_later(e->env, path);
    }
    return errand_cancel(e);
}

static void finish(struct errand *e)
{
    const struct errand_ops *ops = e->ops;
    void *user = e->user;
    struct errand_result result = e->result;
    errand_cancel(e);
    ops->done(user, &result);
}

/* The result is final once the unit has exited and its pipe has reached EOF. */
static void check_end(struct errand *e)
{
    if (!e->exited || !e->eof)
        return;
    if (!e->answered) {
        e->result.error = -ECONNABORTED;
        if (!*e->result.text)
            snprintf(e->result.text, sizeof(e->result.text), "%s ended without an answer",
                     e->label);
    }
    finish(e);
}

static void fail(struct errand *e, int r, const struct err *err)
{
    e->result.error = r;
    snprintf(e->result.text, sizeof(e->result.text), "%s",
             isempty(err->text) ? strerror(-r) : err->text);
    finish(e);
}

/* ---- reading the output ---- */

static void take_line(struct errand *e, const char *line)
{
    long long a = 0, b = 0;
    int error = 0, text = 0;
    if (e->answered) /* The text of a failure may repeat a caller's input, with line breaks. */
        return;
    if (sscanf(line, "P %lld %lld", &a, &b) == 2) {
        if (e->ops->progress)
            e->ops->progress(e->user, a, b);
    } else if (sscanf(line, "OK %lld", &a) == 1) {
        e->result = (struct errand_result){.bytes = a};
        e->answered = true;
    } else if (sscanf(line, "FAIL %d %n", &error, &text) == 1 && error > 0) {
        e->result.error = -error;
        snprintf(e->result.text, sizeof(e->result.text), "%s", line + text);
        e->answered = true;
    }
}

static void take_lines(struct errand *e)
{
    char *nl;
    while (e->lines.n > 0 && (nl = memchr(e->lines.p, '\n', e->lines.n))) {
        *nl = 0;
        take_line(e, e->lines.p);
        buf_consume(&e->lines, (size_t)(nl - e->lines.p) + 1);
    }
    if (e->lines.n > LINE_MAX_LEN)
        buf_reset(&e->lines);
}

static void on_alloc(uv_handle_t *h, size_t want unused_arg, uv_buf_t *b)
{
    struct answer *a = h->data;
    *b = uv_buf_init(a->chunk, sizeof(a->chunk));
}

static void on_read(uv_stream_t *s, ssize_t n, const uv_buf_t *b)
{
    struct answer *a = s->data;
    struct errand *e = a->e;
    if (n > 0 && e->ops->output) {
        e->ops->output(e->user, str_n(b->base, (size_t)n));
    } else if (n > 0) {
        buf_add(&e->lines, b->base, (size_t)n);
        take_lines(e);
    } else if (n < 0) {
        e->eof = true;
        uv_read_stop(s);
        check_end(e);
    }
}

static void on_exit_seen(void *user, const struct unit_exit *ex,
                         const struct unit_state *state unused_arg)
{
    struct errand *e = user;
    e->exited = true;
    e->result.oom_killed = ex->end == UNIT_END_OOM;
    e->answered |= e->ops->output && ex->end == UNIT_END_EXIT && ex->code == 0;
    if (e->ops->output)
        snprintf(e->result.text, sizeof(e->result.text), "%s", ex->text);
    else if (ex->end != UNIT_END_EXIT)
        snprintf(e->result.text, sizeof(e->result.text), "%s: %.900s", e->label, ex->text);
    drop_unit(e);
    check_end(e);
}

/* ---- starting ---- */

static int open_answer(struct errand *e, int *ret_out, struct err *err)
{
    int fds[2];
    struct answer *a = calloc(1, sizeof(*a));
    if (!a || uv_pipe_init(e->env->loop, &a->pipe, 0) < 0) {
        free(a);
        return -ENOMEM;
    }
    a->pipe.data = a;
    a->e = e;
    e->answer = a;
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

static int start_unit(struct errand *e, int order, int out, struct err *err)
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
    s.stdin_fd = order;
    s.stdout_fd = out;
    int r = unit_watch_create(e->env->units, e->name.z, e->ops->output || e->ops->launched,
                              on_exit_seen, e, &e->watch);
    return r < 0 ? err_errno(err, r, "cannot watch %s", e->label)
                 : units_start(e->env->units, &s, on_started, e, err);
}

static int start(struct errand *e, struct err *err)
{
    struct uuid random;
    uint32_t nonce;
    uuid_random(&random);
    memcpy(&nonce, random.b, sizeof(nonce));
    e->name = unit_name_private(&e->alloc, str_of(e->label), nonce);
    e->eof = e->exited = e->answered = false;
    cleanup_fd int order = -1, out = -1;
    int r = launch_seal(buf_str(&e->order), err, &order);
    if (r == 0)
        r = open_answer(e, &out, err);
    return r < 0 ? r : start_unit(e, order, out, err);
}

static bool start_again(struct errand *e, int r);

static void start_or_fail(struct errand *e)
{
    struct err err = {0};
    int r = start(e, &err);
    if (r < 0 && !start_again(e, r))
        fail(e, r, &err);
}

static void on_slot(void *user, const struct err *timeout)
{
    if (timeout)
        fail(user, -ETIMEDOUT, timeout);
    else
        start_or_fail(user);
}

static void on_again(void *user)
{
    struct errand *e = user;
    if (units_is_up(e->env->units))
        start_or_fail(e);
    else
        env_timer_start(e->again, on_again, LOST_START_DELAY_MS);
}

/* Schedules a retry if systemd never received the start or has forgotten it, and returns whether it
 * did. The retry gets a new pipe, because the old one may still deliver an EOF. */
static bool start_again(struct errand *e, int r)
{
    if ((r != -ECONNRESET && r != -ENOTCONN) || e->lost_starts++ >= LOST_STARTS_MAX)
        return false;
    if (!e->again)
        e->again = env_timer_new(e->env, e);
    if (!e->again)
        return false;
    drop_unit(e);
    drop_answer(e);
    env_timer_start(e->again, on_again, LOST_START_DELAY_MS);
    return true;
}

static void on_started(void *user, int r, const struct unit_state *state unused_arg,
                       const struct err *err)
{
    if (r < 0 && !start_again(user, r))
        fail(user, r, err);
}

int errand_start(struct client_env *env, const struct errand_spec *spec,
                 const struct errand_ops *ops, void *user, struct errand **ret, struct err *err)
{
    struct errand *e = calloc(1, sizeof(*e));
    if (!e)
        return -ENOMEM;
    e->env = env;
    e->ops = ops;
    e->user = user;
    e->alloc = spec->alloc ? *spec->alloc : (struct uuid){0};
    e->label = strdup(spec->name);
    buf_add_str(&e->order, spec->order);
    int r = e->label && !e->order.failed ? 0 : -ENOMEM;
    if (r == 0 && (spec->slot.alloc || spec->slot.ns))
        r = slot_acquire(env, &spec->slot, on_slot, e, &e->slot);
    if (r == 0)
        r = start(e, err);
    if (r < 0 && !start_again(e, r)) {
        errand_cancel(e);
        return r;
    }
    *ret = e;
    return 0;
}
