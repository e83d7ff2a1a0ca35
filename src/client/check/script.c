// SPDX-License-Identifier: Apache-2.0
#include "client/check/script.h"

#include <errno.h>

#include "client/env/slot.h"
#include "client/session/exec_session.h"
#include "client/session/exec_streams.h"
#include "model/json.h"
#include "rpc/messages.h"

#define TEXT_MAX (3 * 1024)

struct check_script {
    struct rpc_stream stream; /* Receives the session's output. */
    struct task_runner *tr;
    struct slot *slot; /* NULL once the session has taken it over. */
    struct client_timer *timer;
    const struct service_check *check;
    check_done_cb done;
    void *user;
    struct buf text;
    int64_t code; /* -1 until the exit code is known. */
};

static struct check_script *script_free(struct check_script *s)
{
    slot_release(s->slot);
    env_timer_free(s->timer);
    buf_free(&s->text);
    free(s);
    return NULL;
}

bool check_script_is_waiting(const struct check_script *s)
{
    return s->slot;
}

struct check_script *check_script_cancel(struct check_script *s)
{
    if (!s)
        return NULL;
    if (!check_script_is_waiting(s))
        s->stream.cancel(&s->stream);
    return script_free(s);
}

static void finish_script(struct check_script *s, enum check_status status, const char *text)
{
    s->done(s->user, &(struct check_outcome){.status = status, .text = text, .code = s->code});
    script_free(s);
}

/* ---- the session's output ---- */

static void add_text(struct check_script *s, const struct exec_io *io)
{
    if (io)
        buf_add(&s->text, io->data.p, MIN(io->data.n, TEXT_MAX - MIN(s->text.n, (size_t)TEXT_MAX)));
}

static int on_write(struct rpc_stream *to, const void *p, size_t n)
{
    struct check_script *s = to->ctx;
    cleanup_arena struct arena *a = arena_new(n);
    struct exec_frame *f = NULL;
    struct err err;
    if (!a || model_from_json(&exec_frame_schema, a, str_n(p, n), "", 0, (void **)&f, &err) < 0 ||
        !f)
        return 1;
    add_text(s, f->out);
    add_text(s, f->err);
    if (f->exited && f->result)
        s->code = f->result->exit_code;
    return s->text.n < TEXT_MAX ? 1 : EXEC_OUTPUT_ENOUGH;
}

static void on_end(struct rpc_stream *to, const struct err *err)
{
    struct check_script *s = to->ctx;
    enum check_status status = s->code == 0   ? CHECK_PASSING
                               : s->code == 1 ? CHECK_WARNING
                                              : CHECK_CRITICAL;
    finish_script(s, status, err ? err->text : nonull(s->text.p));
}

/* ---- the run ---- */

static void on_timeout(void *user)
{
    struct check_script *s = user;
    cleanup_buf struct buf b = {0};
    buf_addz(&b, "nomad: the script did not end within ");
    duration_format(&b, s->check->timeout);
    s->stream.cancel(&s->stream);
    finish_script(s, CHECK_CRITICAL, nonull(b.p));
}

static int make_command(struct arena *a, const struct service_check *c, struct strs *ret)
{
    int r = strs_add(a, ret, nonull(c->command));
    for (size_t i = 0; r == 0 && i < c->args.n; i++)
        r = strs_add(a, ret, nonull(c->args.items[i]));
    return r;
}

static int start_session(struct check_script *s)
{
    static const char no_input[] = "{\"stdin\":{\"close\":true}}";
    cleanup_arena struct arena *a = arena_new(0);
    struct strs command = {0};
    if (!a || make_command(a, s->check, &command) < 0 ||
        exec_session_run(s->tr, &command, s->slot, &s->stream) < 0)
        return -ENOMEM;
    s->slot = NULL;
    (void)s->stream.input(&s->stream, no_input, sizeof(no_input) - 1);
    env_timer_start(s->timer, on_timeout, (uint64_t)MAX(s->check->timeout / NSEC_MSEC, (nsec_t)1));
    return 0;
}

static void on_slot(void *user, const struct err *timeout)
{
    struct check_script *s = user;
    if (timeout)
        finish_script(s, CHECK_CRITICAL, timeout->text);
    else if (s->tr->fsm.state != TFS_RUNNING || !s->tr->attempt)
        finish_script(s, CHECK_CRITICAL, "nomad: the task does not run");
    else if (start_session(s) < 0)
        finish_script(s, CHECK_CRITICAL, strerror(ENOMEM));
}

int check_script_start(struct task_runner *tr, const struct service_check *c, nsec_t max_wait,
                       check_done_cb done, void *user, struct check_script **ret)
{
    static const struct slot_limits limits = {"scripts", .per_alloc = 16, .per_job = 256};
    const struct slot_request request = {&limits, tr->ctx->alloc, max_wait};
    struct check_script *s = calloc(1, sizeof(*s));
    if (!s)
        return -ENOMEM;
    *s = (struct check_script){.stream = {.write = on_write, .end = on_end, .ctx = s},
                               .tr = tr,
                               .timer = env_timer_new(tr->ctx->env, s),
                               .check = c,
                               .done = done,
                               .user = user,
                               .code = -1};
    int r = s->timer ? slot_acquire(tr->ctx->env, &request, on_slot, s, &s->slot) : -ENOMEM;
    if (r == 0)
        r = start_session(s);
    if (r < 0) {
        script_free(s);
        return r;
    }
    *ret = s;
    return 0;
}
