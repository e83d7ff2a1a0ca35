// SPDX-License-Identifier: Apache-2.0
/* FileSystem.*: files and logs of the allocations on this node. */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>

#include "client/files/alloc_files.h"
#include "client/node/client_internal.h"
#include "client/node/client_methods.h"
#include "client/files/fs_stream.h"
#include "systemd/relay_unit.h"

/* NULL after failing the call. */
static struct alloc_runner *find(struct client *c, struct rpc_call *call, const struct uuid *id)
{
    struct alloc_runner *ar = client_find(c, id);
    if (!ar)
        rpc_fail(call, 404, "unknown allocation \"%s\"", UUID_Z(id));
    return ar;
}

static void fail(struct rpc_call *call, int r, const struct err *err)
{
    int code = r == -ENOENT || r == -ENOTDIR ? 404
               : r == -EPERM || r == -EXDEV  ? 403
               : r == -ENOMEM                ? 500
                                             : 400;
    rpc_fail(call, code, "%s", err->text);
}

static const char *path_of(const struct fs_args *args)
{
    return isempty(args->path) ? "/" : args->path;
}

void client_fs_list(void *impl, struct rpc_call *call)
{
    struct err err = {0};
    const struct fs_args *args = call->args;
    struct alloc_runner *ar = find(impl, call, &args->alloc_id);
    if (!ar)
        return;
    struct fs_list_reply *reply = rpc_reply(call);
    int r = alloc_files_list(&ar->ctx.dir, call->arena, path_of(args), &reply->files, &err);
    if (r < 0)
        fail(call, r, &err);
    else
        rpc_finish(call);
}

void client_fs_stat(void *impl, struct rpc_call *call)
{
    struct err err = {0};
    const struct fs_args *args = call->args;
    struct alloc_runner *ar = find(impl, call, &args->alloc_id);
    if (!ar)
        return;
    struct fs_stat_reply *reply = rpc_reply(call);
    int r = alloc_files_stat(&ar->ctx.dir, call->arena, path_of(args), &reply->info, &err);
    if (r < 0)
        fail(call, r, &err);
    else
        rpc_finish(call);
}

static bool from_end(const char *origin)
{
    return streq(origin, "end");
}

void client_fs_stream(void *impl, struct rpc_call *call, struct rpc_stream *stream)
{
    struct err err = {0};
    struct client *c = impl;
    const struct fs_args *args = call->args;
    struct alloc_runner *ar = find(c, call, &args->alloc_id);
    int64_t size = 0;
    if (!ar)
        return;
    cleanup_fd int fd = alloc_files_open(&ar->ctx.dir, path_of(args), &size, &err);
    if (fd < 0) {
        fail(call, fd, &err);
        return;
    }
    int64_t at = from_end(args->origin) ? MAX(size - args->offset, 0) : MAX(args->offset, 0);
    int64_t limit = args->limit > 0 ? args->limit : -1;
    if (!args->follow) /* what is there now: a fast writer would keep us for ever */
        limit = MIN(limit < 0 ? INT64_MAX : limit, MAX(size - at, 0));
    struct fs_stream_spec spec = {
        .fd = fd,
        .offset = at,
        .name = path_of(args),
        .limit = limit,
        .plain = args->plain_text,
        .follow = args->follow,
    };
    int r = fs_stream_start(c->env.loop, &spec, stream);
    if (r < 0) {
        rpc_fail(call, 500, "%s", strerror(-r));
        return;
    }
    take_fd(&fd);
    rpc_finish(call);
}

/* A relay that does not work must not keep anybody from what is there. */
#define LAST_WORDS_MAX_TIME (10 * NSEC_SEC)

/* Whose log is read: the allocation may go while it is. */
struct log_owner {
    struct client *c;
    struct uuid alloc_id;
    char task[256], prefix[300];
    struct log_place place;
    nsec_t asked_at;
};

static void log_dir(const struct alloc_runner *ar, char ret[PATH_MAX])
{
    snprintf(ret, PATH_MAX, "%s/alloc/logs", ar->ctx.dir.path);
}

/* A task that waits for its next attempt is not dead, and what a dead one printed may still be in
 * the relay's hands. */
static bool log_is_complete(void *user)
{
    const struct log_owner *o = user;
    struct alloc_runner *ar = client_find(o->c, &o->alloc_id);
    const struct task_runner *tr = ar ? alloc_context_task(&ar->ctx, o->task) : NULL;
    char dir[PATH_MAX];
    if (!tr)
        return true;
    log_dir(ar, dir);
    return tr->fsm.state == TFS_DEAD && !relay_is_writing(o->c->env.relay_dir, dir, o->prefix);
}

/* Where the last lines begin is known only when the last words of an ended task have arrived. */
static int open_log(void *user, struct log_reader *log)
{
    const struct log_owner *o = user;
    struct alloc_runner *ar = client_find(o->c, &o->alloc_id);
    const struct task_runner *tr = ar ? alloc_context_task(&ar->ctx, o->task) : NULL;
    if (tr && tr->fsm.state == TFS_DEAD && now_mono() < o->asked_at + LAST_WORDS_MAX_TIME &&
        !log_is_complete(user))
        return -EAGAIN;
    return log_reader_open(take_fd(&log->dir_fd), o->prefix, &o->place, log);
}

static int send_log(struct client *c, struct alloc_runner *ar, const struct fs_logs_args *args,
                    struct rpc_stream *stream, struct err *err)
{
    char dir[PATH_MAX];
    cleanup_free struct log_owner *o = calloc(1, sizeof(*o));
    if (!o)
        return err_errno(err, -ENOMEM, "log");
    *o = (struct log_owner){.c = c,
                            .alloc_id = args->alloc_id,
                            .place = {.from_end = from_end(args->origin),
                                      .offset = args->offset,
                                      .lines = args->lines,
                                      .has_file = args->file >= 0,
                                      .file = args->file,
                                      .follow = args->follow},
                            .asked_at = now_mono()};
    snprintf(o->task, sizeof(o->task), "%s", args->task);
    snprintf(o->prefix, sizeof(o->prefix), "%s.%s", args->task, args->log_type);
    log_dir(ar, dir);
    struct fs_stream_spec spec = {.is_log = true,
                                  .log = {.dir_fd = -1, .fd = -1},
                                  .open = open_log,
                                  .name = o->prefix,
                                  .limit = -1,
                                  .plain = args->plain_text,
                                  .follow = args->follow,
                                  .watch = dir,
                                  /* Nomad's own clients take the end of frames for an error. */
                                  .is_complete =
                                      args->plain_text || args->until_end ? log_is_complete : NULL,
                                  .user = o,
                                  .fd = -1};
    int r = alloc_dir_open_confined(&ar->ctx.dir, "alloc/logs", O_RDONLY | O_DIRECTORY, err);
    if (r < 0)
        return r;
    spec.log.dir_fd = r;
    if ((r = log_reader_check(spec.log.dir_fd, err)) < 0) {
        log_reader_close(&spec.log);
        return r;
    }
    r = fs_stream_start(c->env.loop, &spec, stream);
    if (r < 0) {
        log_reader_close(&spec.log);
        return err_errno(err, r, "log of task \"%s\"", args->task);
    }
    take_ptr(o);
    return 0;
}

void client_fs_logs(void *impl, struct rpc_call *call, struct rpc_stream *stream)
{
    struct err err = {0};
    struct client *c = impl;
    const struct fs_logs_args *args = call->args;
    struct alloc_runner *ar = find(c, call, &args->alloc_id);
    if (!ar)
        return;
    if (!alloc_context_task(&ar->ctx, nonull(args->task))) {
        rpc_fail(call, 400, "unknown task name \"%s\"", nonull(args->task));
        return;
    }
    if (!streq(args->log_type, "stdout") && !streq(args->log_type, "stderr")) {
        rpc_fail(call, 400, "must provide log type (stdout/stderr)");
        return;
    }
    int r = send_log(c, ar, args, stream, &err);
    if (r < 0)
        fail(call, r, &err);
    else
        rpc_finish(call);
}
