// SPDX-License-Identifier: Apache-2.0
/* The task hook that fetches what a driver needs on the node before each start, such as an
 * image. */
#include <errno.h>
#include <stdio.h>

#include "client/env/oneshot.h"
#include "client/task/attempt.h"
#include "drivers/limits.h"

#define PROGRESS_EVERY NSEC_MIN

struct task_prepare {
    struct task_runner *tr;
    struct oneshot *oneshot;
    const char *program, *const *argv; /* Borrowed from the driver, and always valid. */
    nsec_t reported_at;                /* When progress was last reported, or 0. */
};

static void describe_unit(void *user, struct unit_spec *s)
{
    const struct task_prepare *p = user;
    s->description = "nomad preparation of a task";
    s->exec = p->program;
    s->argv = p->argv;
    s->set_oom_score_adjust = true;
    s->oom_score_adjust = OOM_SCORE_FIRST_VICTIM;
}

/* The first progress report shows that there is something to download. */
static void on_progress(void *user, int64_t done, int64_t total)
{
    struct task_prepare *p = user;
    nsec_t now = now_mono();
    char text[128] = "Downloading image", a[24], b[24];
    if (p->reported_at && now - p->reported_at < PROGRESS_EVERY)
        return;
    if (p->reported_at && total > 0)
        snprintf(text, sizeof(text), "Downloading image: %s of %s", size_text((uint64_t)done, a),
                 size_text((uint64_t)total, b));
    p->reported_at = now;
    task_emit_event(p->tr, &(struct task_note){.type = NOTE_DRIVER_MESSAGE, .text = text});
    task_changed(p->tr);
}

static void on_done(void *user, const struct oneshot_result *result)
{
    struct task_prepare *p = user;
    struct task_runner *tr = p->tr;
    struct hook_failure why = {.note = NOTE_DRIVER_FAILURE,
                               .final = task_error_is_final(result->error)};
    hooks_drop_state(&tr->hooks, &hook_image);
    if (result->error < 0)
        err_set(&why.err, result->error, "%s", result->text);
    hooks_complete(&tr->hooks, result->error, &why);
}

/* Starts no one-shot unit if the driver has nothing to prepare. */
static int start_preparation(struct task_prepare *p, const struct driver *d, struct err *err)
{
    static const struct oneshot_ops ops = {
        .describe = describe_unit, .progress = on_progress, .done = on_done};
    static const struct slot_limits limits = {"image pulls", .per_alloc = 8, .per_job = 16};
    struct task_runner *tr = p->tr;
    char name[300];
    struct attempt at = {.a = arena_new(0), .stdin_fd = -1};
    int r = at.a ? attempt_translate(tr, &at, d->prepare, NULL, err) : -ENOMEM;
    if (r == 0 && at.unit.spec.exec) {
        p->program = at.unit.spec.exec;
        p->argv = at.unit.spec.argv;
        snprintf(name, sizeof(name), ONESHOT_IMAGE "%s", tr->task->name);
        const struct oneshot_spec s = {.alloc = &tr->ctx->id,
                                       .name = name,
                                       .request = at.unit.order,
                                       .slot = {.limits = &limits, .alloc = tr->ctx->alloc}};
        r = oneshot_start(tr->ctx->env, &s, &ops, p, &p->oneshot, err);
    }
    attempt_free(&at);
    return r;
}

static int begin_image(void *of, struct hook_failure *why)
{
    struct task_runner *tr = of;
    const struct driver *d = driver_find(tr->task->driver);
    if (!d->prepare)
        return 0;
    struct task_prepare *p = hooks_make_state(&tr->hooks, &hook_image, sizeof(*p));
    if (p)
        p->tr = tr;
    int r = p ? start_preparation(p, d, &why->err) : -ENOMEM;
    why->note = NOTE_DRIVER_FAILURE;
    why->final = task_error_is_final(r);
    if (r < 0 || !p->oneshot) {
        hooks_drop_state(&tr->hooks, &hook_image);
        return r;
    }
    return HOOK_WAITS;
}

static void cancel_image(void *of)
{
    struct task_runner *tr = of;
    const struct task_prepare *p = hooks_state(&tr->hooks, &hook_image);
    if (p)
        oneshot_cancel(p->oneshot);
    hooks_drop_state(&tr->hooks, &hook_image);
}

const struct hook hook_image = {
    .name = "image", .per_attempt = true, .begin = begin_image, .cancel = cancel_image};
