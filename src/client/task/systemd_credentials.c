// SPDX-License-Identifier: Apache-2.0
#include "client/task/systemd_credentials.h"

#include <errno.h>
#include <fcntl.h>

#include "base/write.h"
#include "client/env/alloc_file.h"
#include "client/task/attempt.h"
#include "client/task/runtime_dir.h"
#include "drivers/traits.h"

struct delivery {
    struct task_runner *tr;
    struct arena *a;
    struct task_env env, host_env;
    struct user_ids user;
    size_t bytes_left;
};

static int read_file_source(struct delivery *d, const char *file, struct buf *out, struct err *err)
{
    const struct task_root root = task_runner_root(d->tr);
    const char *relative, *path = task_env_replace(&d->host_env, d->a, file);
    if (!path)
        return task_env_explain(task_env_failure(&d->host_env), err);
    if (task_path(&root, d->a, path, &relative) < 0)
        return err_set(err, -EXDEV, "\"%s\" leads out of the task's directory", path);
    return alloc_file_read(&d->tr->ctx->dir, root.task, relative, d->bytes_left, out, err);
}

/* An unknown reference would stay as it is, and the task would use its text as the secret. */
static int read_value_source(struct delivery *d, const char *value, struct buf *out,
                             struct err *err)
{
    const char *text = task_env_replace(&d->env, d->a, value);
    if (!text)
        return task_env_explain(task_env_failure(&d->env), err);
    const char *left = strstr(text, "${secret.");
    const struct str reference = str_n(left, left ? strcspn(left, "}") : 0);
    if (left && memmem(value, strlen(value), reference.p, reference.n))
        return err_set(err, -ENOENT, STR_FMT "} has no value", STR_ARG(reference));
    buf_addz(out, text);
    return out->failed ? -ENOMEM : out->n > d->bytes_left ? -EFBIG : 0;
}

/* Only the image knows a container's user, but nobody outside of it can reach the file. */
static int deliver_credential(struct delivery *d, const struct task_credential *c, struct err *err)
{
    const bool is_for_all = !driver_has_host_users(driver_find(d->tr->task->driver));
    const struct atomic_write how = {".new",
                                     O_TRUNC | O_NOFOLLOW,
                                     .set_owner = true,
                                     .uid = d->user.uid,
                                     .gid = d->user.gid,
                                     .mode = is_for_all ? 0444 : 0400};
    cleanup_buf struct buf content = {0};
    int r = isempty(c->file) ? read_value_source(d, c->value, &content, err)
                             : read_file_source(d, c->file, &content, err);
    if (r == -EFBIG)
        return err_set(err, r, "the task's credentials exceed %d MiB",
                       TASK_CREDENTIALS_BYTES_MAX >> 20);
    if (r < 0)
        return r;
    d->bytes_left -= content.n;
    cleanup_fd int dir = runtime_dir_open(d->tr, RUNTIME_CREDENTIALS);
    r = dir < 0 ? dir : write_file_atomic(dir, c->name, buf_str(&content), &how);
    return r < 0 ? err_errno(err, r, "cannot write it") : 0;
}

/* A credential that fails does not hold back the others. */
static int deliver_credentials(void *owner, struct hook_failure *f)
{
    struct task_runner *tr = owner;
    const struct objs *credentials = &task_systemd(tr->task)->credentials;
    if (!credentials->n)
        return 0;
    cleanup_arena struct arena *a = arena_new(0);
    struct delivery d = {tr, a, .bytes_left = TASK_CREDENTIALS_BYTES_MAX};
    int r = a ? task_runner_user_ids(tr, &d.user, &f->err) : -ENOMEM;
    if (r == 0)
        r = alloc_context_env(tr->ctx, tr, a, &d.env);
    if (r == 0)
        r = task_runner_host_env(tr, a, &d.host_env);
    if (r < 0)
        return task_env_explain(r, &f->err);
    OBJS_FOR (const struct task_credential, c, *credentials) {
        struct err err = {0};
        const int result = deliver_credential(&d, c, &err);
        if (result < 0 && r == 0)
            r = err_set(&f->err, result, "credential \"%s\": %s", c->name, err.text);
    }
    return r;
}

void systemd_credentials_refresh(struct task_runner *tr)
{
    struct hook_failure f = {0};
    if (!task_fsm_has_unit(&tr->fsm) || tr->lost || !task_values_are_known(tr) ||
        deliver_credentials(tr, &f) == 0)
        return;
    err_wrap(&f.err, 0, "The task keeps an outdated value");
    task_emit_event(tr, &(struct task_note){.type = NOTE_DRIVER_MESSAGE, .text = f.err.text});
    task_changed(tr);
}

static void on_tokens_changed(void *owner)
{
    systemd_credentials_refresh(owner);
}

const struct hook hook_systemd_credentials = {.name = "credentials",
                                              .per_attempt = true,
                                              .begin = deliver_credentials,
                                              .tokens_changed = on_tokens_changed};
