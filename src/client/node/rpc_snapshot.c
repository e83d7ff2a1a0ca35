// SPDX-License-Identifier: Apache-2.0
/* The data of an allocation or of a volume, for the node where they are to go on. Whoever asks
 * shows the token that the servers have given him for it. */
#include <errno.h>
#include <fcntl.h>

#include "base/log.h"
#include "client/alloc/alloc_data.h"
#include "client/env/user.h"
#include "client/fetch/pack.h"
#include "client/node/client_internal.h"
#include "client/node/client_methods.h"
#include "client/volume/volume_fill.h"
#include "client/volume/volumes.h"
#include "rpc/messages_volume.h"
#include "rpc/move_token.h"

struct sending {
    struct env_work work; /* packs a part on the thread pool, while `busy` */
    struct client_env *env;
    struct rpc_stream *to; /* NULL: nobody reads any more */
    struct pack *pack;
    struct buf part;
    struct err err;
    int result;
    bool busy, paused;
};

static void sending_free(struct sending *s)
{
    pack_free(s->pack);
    buf_free(&s->part);
    free(s);
}

static void run_packing(struct env_work *w)
{
    struct sending *s = container_of(w, struct sending, work);
    s->result = pack_read(s->pack, &s->part, &s->err);
}

static void pack_more(struct sending *s)
{
    s->busy = true;
    env_work_queue(s->env, &s->work);
}

static void on_packed(struct env_work *w, struct client_env *env)
{
    struct sending *s = container_of(w, struct sending, work);
    struct rpc_stream *to = s->to;
    s->busy = false;
    if (!to || !env) {
        if (to)
            to->end(to, &(struct err){"the agent ends"});
        sending_free(s);
        return;
    }
    s->paused = s->part.n && to->write(to, s->part.p, s->part.n) <= 0;
    buf_reset(&s->part);
    if (s->result == 1 && !s->paused) {
        pack_more(s);
    } else if (s->result != 1) {
        if (s->result < 0)
            log_warn("client", "data for another node: %s", s->err.text);
        to->end(to, s->result < 0 ? &s->err : NULL);
        sending_free(s);
    }
}

static void on_resume(struct rpc_stream *to)
{
    struct sending *s = to->producer;
    if (s->paused && !s->busy) {
        s->paused = false;
        pack_more(s);
    }
}

static void on_cancel(struct rpc_stream *to)
{
    struct sending *s = to->producer;
    s->to = NULL;
    if (!s->busy)
        sending_free(s);
}

/* Takes the stream, or fails the call. */
static void begin(struct client *c, struct rpc_call *call, struct rpc_stream *stream,
                  const char *path, const struct strs *roots, const char *user, int64_t offset)
{
    struct user_ids tasks = {0};
    struct sending *s = calloc(1, sizeof(*s));
    cleanup_fd int dir = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (s && dir >= 0 && user_find(user, &tasks, NULL) == 0)
        s->pack = pack_new(dir, roots, &(struct pack_owner){tasks.uid, tasks.gid}, MAX(offset, 0));
    if (!s || !s->pack) {
        free(s);
        rpc_fail(call, 500, "cannot read %s", path);
        return;
    }
    s->env = &c->env;
    s->work = (struct env_work){.run = run_packing, .done = on_packed};
    s->to = stream;
    stream->producer = s;
    stream->resume = on_resume;
    stream->cancel = on_cancel;
    rpc_finish(call);
    pack_more(s);
}

void client_fs_snapshot(void *impl, struct rpc_call *call, struct rpc_stream *stream)
{
    struct client *c = impl;
    const struct fs_args *args = call->args;
    struct alloc_runner *ar = client_find(c, &args->alloc_id);
    struct strs roots = {0};
    if (!move_token_is(args->c.auth_token, &args->alloc_id, &c->secret_id))
        rpc_fail(call, 403, "Permission denied");
    else if (!ar || ar->removed)
        rpc_fail(call, 404, "unknown allocation \"%s\"", UUID_Z(&args->alloc_id));
    else if (!ar->done)
        rpc_fail(call, 503, "allocation %s has not ended", UUID_Z(&args->alloc_id));
    else if (alloc_data_roots(call->arena, &ar->home, &roots) < 0)
        rpc_fail(call, 503, "out of memory");
    else
        begin(c, call, stream, ar->home.dir.path, &roots, task_home_user(&ar->home), args->offset);
}

/* The servers ask for no copy of what is in use. */
void client_volume_data(void *impl, struct rpc_call *call, struct rpc_stream *stream)
{
    struct client *c = impl;
    const struct volume_data_args *args = call->args;
    const struct host_volume *v = client_volume_of_id(&c->env, &args->id);
    const char *all = ".", *path = v ? v->path : NULL;
    const struct strs roots = {&all, 1};
    if (!move_token_is(args->c.auth_token, &args->id, &c->secret_id))
        rpc_fail(call, 403, "Permission denied");
    else if (!v)
        rpc_fail(call, 404, "unknown volume %s", UUID_Z(&args->id));
    else if (!isempty(args->snapshot) &&
             !(path = volume_fill_snapshot(&c->env, call->arena, v, args->snapshot)))
        rpc_fail(call, 404, "volume %s has no snapshot \"%s\" that can be read", UUID_Z(&args->id),
                 args->snapshot);
    else
        begin(c, call, stream, path, &roots, user_without_rights(), args->offset);
}
