// SPDX-License-Identifier: Apache-2.0
/* Streams the data of an allocation or a volume to the node that it migrates to. The caller must
 * present the migration token that the servers have issued for it. */
#include <errno.h>
#include <fcntl.h>

#include "base/log.h"
#include "client/alloc/alloc_data.h"
#include "client/env/user.h"
#include "client/fetch/pack.h"
#include "client/node/client_calls.h"
#include "client/node/client_methods.h"
#include "client/node/client_transfers.h"
#include "client/node/client_volumes.h"
#include "client/volume/volume_manager.h"
#include "client/volume/volume_receive.h"
#include "client/volume/volumes.h"
#include "rpc/messages_client.h"
#include "rpc/messages_volume.h"
#include "rpc/move_token.h"
#include "client/alloc/alloc_disk.h"

#define RECHECK_AFTER NSEC_SEC

struct sender {
    struct env_work work; /* Packs the next part on the thread pool while `busy` is set. */
    struct client_env *env;
    struct rpc_stream *to; /* NULL once the receiver has disconnected. */
    struct pack *pack;
    struct buf part;
    struct err err;
    int result;
    bool busy, paused;
    struct rpc_call *opening; /* NULL once the call has been answered. */
    struct uuid id;           /* It is the ID of the volume or of the allocation. */
    /* A volume is used again if its move fails, so the leader confirms the token while it is read.
     */
    char *token; /* NULL for an allocation, whose data do not change any more. */
    nsec_t confirmed_until;
};

static void sender_free(struct sender *s)
{
    pack_free(s->pack);
    buf_free(&s->part);
    free(s->token);
    free(s);
}

static void run_packing(struct env_work *w)
{
    struct sender *s = container_of(w, struct sender, work);
    s->result = pack_read(s->pack, &s->part, &s->err);
}

static void sender_fail(struct sender *s, int code, const struct err *why)
{
    if (s->opening) {
        s->opening->cancel = NULL;
        rpc_fail(s->opening, code, "%s", why->text);
    } else if (s->to) {
        s->to->end(s->to, why);
    }
    sender_free(s);
}

/* The call is answered with the first bytes, so that its response can still carry an error. */
static void open_directory(struct sender *s, const struct transfer_source *source, const char *user,
                           int64_t offset)
{
    struct user_ids tasks = {0};
    cleanup_fd int dir = open(source->path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    offset = MAX(offset, 0);
    if (dir >= 0 && user_get(s->env, user, &tasks, NULL) == 0)
        s->pack = pack_new(dir, source->roots, &(struct pack_owner){tasks.uid, tasks.gid}, offset);
    if (!s->pack) {
        sender_fail(s, err_set(&s->err, 500, "cannot read %s", source->path), &s->err);
        return;
    }
    s->id = source->id;
    s->busy = true;
    env_work_queue(s->env, &s->work);
    client_transfer_begin(s->env->client, source, offset);
}

static const char *find_volume_namespace(const struct node *n, const struct uuid *id)
{
    const struct volume_report *report = volume_report_of(n, id);
    return report ? report->ns : NULL;
}

static void open_volume(struct sender *s)
{
    const struct volume_data_args *args = s->opening->args;
    const struct host_volume *v = client_volume_of_id(s->env, &args->id);
    const char *all = ".", *path = v ? v->path : NULL;
    if (!v)
        err_set(&s->err, 0, "unknown volume %s", UUID_Z(&args->id));
    else if (!isempty(args->snapshot) &&
             !(path = volume_local_snapshot(s->env, s->opening->arena, v, args->snapshot)))
        err_set(&s->err, 0, "volume %s has no snapshot \"%s\" that can be read", UUID_Z(&args->id),
                args->snapshot);
    const struct transfer_source source = {args->id, find_volume_namespace(s->env->node, &args->id),
                                           path, &(struct strs){&all, 1}};
    if (!path)
        sender_fail(s, 404, &s->err);
    else if (volume_manager_check_directory(s->env->volumes, &args->id, &s->err) < 0)
        sender_fail(s, err_wrap(&s->err, 500, PACK_FAILURE), &s->err);
    else
        open_directory(s, &source, user_unprivileged(s->env), args->offset);
}

static void on_confirmation(struct client *c, struct rpc_call *check, void *user)
{
    struct sender *s = user;
    list_del(&s->work.node);
    s->work.waits = false;
    s->confirmed_until = now_mono() + RECHECK_AFTER;
    /* Servers of earlier releases sign the volume's ID alone, and confirm nothing. */
    if (rpc_failed_with(check, RPC_UNKNOWN_METHOD)) {
        check->code = move_token_is_valid(s->token, &s->id, &c->facts.secret_id) ? 0 : 403;
        err_set(&check->err, 0, "Permission denied");
    }
    if (check->code || !s->to)
        sender_fail(s, check->code == 403 ? 403 : 503, &check->err);
    else if (client_volume_check_unused(c, &s->id, &s->err) < 0)
        sender_fail(s, 409, &s->err);
    else if (!s->pack)
        open_volume(s);
    else
        env_work_queue(s->env, &s->work);
    c->env.ops->work_done(&c->env);
}

/* Meanwhile the work is listed as waiting, so that it is freed if the client ends. */
static bool request_confirmation(struct sender *s)
{
    struct rpc_call *check = client_call_new(s->env->client, "HostVolume.CheckMove");
    if (!check)
        return false;
    struct volume_data_args *args = check->args;
    args->c.auth_token = arena_strdup(check->arena, s->token);
    args->id = s->id;
    args->node_id = s->env->node_id;
    client_call_send(s->env->client, check, on_confirmation, s);
    s->work.waits = true;
    list_add_tail(&s->env->works, &s->work.node);
    return true;
}

static void pack_more(struct sender *s)
{
    s->busy = true;
    if (!s->token || now_mono() < s->confirmed_until)
        env_work_queue(s->env, &s->work);
    else if (!request_confirmation(s))
        sender_fail(s, 503, &(struct err){"out of memory"});
}

static void on_packed(struct env_work *w, struct client_env *env)
{
    struct sender *s = container_of(w, struct sender, work);
    if (s->result < 0) {
        log_warn("client", "data for another node: %s", s->err.text);
        sender_fail(s, err_wrap(&s->err, 500, PACK_FAILURE), &s->err);
        return;
    }
    if (s->opening && env && (s->part.n || s->result == 0)) {
        s->opening->cancel = NULL;
        rpc_finish(take_ptr(s->opening));
    }
    struct rpc_stream *to = s->to;
    s->busy = false;
    if (!to || !env) {
        sender_fail(s, 503, &(struct err){"the agent ends"});
        return;
    }
    client_transfer_advance(env->client, &s->id, pack_position(s->pack), s->result == 0);
    s->paused = s->part.n && to->write(to, s->part.p, s->part.n) <= 0;
    buf_reset(&s->part);
    if (s->result == 1 && !s->paused) {
        pack_more(s);
    } else if (s->result != 1) {
        to->end(to, NULL);
        sender_free(s);
    }
}

static void on_resume(struct rpc_stream *to)
{
    struct sender *s = to->producer;
    if (s->paused && !s->busy) {
        s->paused = false;
        pack_more(s);
    }
}

static void on_cancel(struct rpc_stream *to)
{
    struct sender *s = to->producer;
    s->to = NULL;
    if (!s->busy)
        sender_free(s);
}

static void on_opening_cancelled(struct rpc_call *call)
{
    struct sender *s = call->waiter;
    s->to = NULL;
    rpc_fail(take_ptr(s->opening), 503, "the caller has left");
}

/* Takes the call and its stream. Returns NULL when memory is short. */
static struct sender *sender_new(struct client *c, struct rpc_call *call, struct rpc_stream *stream)
{
    struct sender *s = malloc(sizeof(*s));
    if (!s)
        return NULL;
    *s = (struct sender){.env = &c->env,
                         .work = {.run = run_packing, .done = on_packed},
                         .to = stream,
                         .opening = call};
    stream->producer = s;
    stream->resume = on_resume;
    stream->cancel = on_cancel;
    call->waiter = s;
    call->cancel = on_opening_cancelled;
    return s;
}

void client_fs_snapshot(void *impl, struct rpc_call *call, struct rpc_stream *stream)
{
    struct client *c = impl;
    const struct fs_args *args = call->args;
    struct alloc_runner *ar = alloc_disk_locate(&c->allocs, &args->alloc_id);
    struct strs tasks = {0}, roots = {0};
    struct sender *s;
    if (!move_token_is_valid(args->c.auth_token, &args->alloc_id, &c->facts.secret_id))
        rpc_fail(call, 403, "Permission denied: it needs the token of this allocation's migration");
    else if (!ar)
        rpc_fail(call, 404, PACK_GONE " \"%s\"", UUID_Z(&args->alloc_id));
    else if (!alloc_disk_is_ready_to_send(ar))
        rpc_fail(call, 503, PACK_FAILURE ": allocation %s has not ended", UUID_Z(&args->alloc_id));
    else if (disk_list_tasks(call->arena, ar->ctx.group, &tasks) < 0 ||
             alloc_data_roots(call->arena, &tasks, &roots) < 0 ||
             !(s = sender_new(c, call, stream)))
        rpc_fail(call, 503, "out of memory");
    else
        open_directory(
            s,
            &(struct transfer_source){args->alloc_id, ar->ctx.alloc->ns, ar->ctx.dir.path, &roots},
            alloc_context_user(&ar->ctx), args->offset);
}

void client_volume_data(void *impl, struct rpc_call *call, struct rpc_stream *stream)
{
    const struct volume_data_args *args = call->args;
    char *token = strdup(nonull(args->c.auth_token));
    struct sender *s = token ? sender_new(impl, call, stream) : NULL;
    if (!s) {
        free(token);
        rpc_fail(call, 503, "out of memory");
        return;
    }
    s->id = args->id;
    s->token = token;
    pack_more(s);
}
