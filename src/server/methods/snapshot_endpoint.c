// SPDX-License-Identifier: Apache-2.0
/* Operator.Snapshot*: the state as a file, and back. The file is that of the log's own snapshots:
 * versioned, with a checksum for each piece and an end that carries the total. */
#include <errno.h>
#include <unistd.h>

#include "raft-io/snapshot.h"
#include "rpc/messages_keyring.h"
#include "rpc/messages_operator.h"
#include "server/apply/restore.h"
#include "server/regions/regions.h"
#include "server/server_internal.h"
#include "server/write.h"
#include "state/enrollment.h"
#include "state/offline.h"

enum { CHUNK = 64 * 1024, BURST = 16, PART = 256 * 1024 };
#define PAUSE (NSEC_SEC / 10)

/* ---- saving ---- */

struct saving {
    struct server *s;
    struct rpc_stream *to;
    struct env_timer *timer; /* NULL: something else will go on */
    int fd;                  /* -1: the snapshot is being written */
    off_t at;
    bool over; /* the reader is gone while the snapshot is being written */
};

static void saving_free(struct saving *v)
{
    if (v->timer)
        v->s->env->cancel(v->s->env, v->timer);
    if (v->fd >= 0)
        close(v->fd);
    free(v);
}

static void end_saving(struct saving *v, int r)
{
    struct err err;
    struct rpc_stream *to = v->to;
    if (r < 0) {
        err_errno(&err, r, "saving a snapshot");
        log_error("server", "%s", err.text);
    }
    saving_free(v);
    to->end(to, r < 0 ? &err : NULL);
}

static void send_some(void *ctx)
{
    struct saving *v = ctx;
    char chunk[CHUNK];
    v->timer = NULL;
    for (int i = 0; i < BURST; i++) {
        ssize_t n = pread(v->fd, chunk, sizeof(chunk), v->at);
        if (n <= 0) {
            end_saving(v, n < 0 ? -errno : 0);
            return;
        }
        v->at += n;
        if (v->to->write(v->to, chunk, (size_t)n) <= 0)
            return; /* `resume` or `cancel` follows */
    }
    v->timer = v->s->env->timer(v->s->env, 0, send_some, v);
}

static void on_written(void *ctx, int r, uint64_t index)
{
    struct saving *v = ctx;
    if (v->over) {
        saving_free(v);
        return;
    }
    v->fd = r < 0 ? r : raft_host_open_snapshot(v->s->raft);
    if (v->fd < 0)
        end_saving(v, v->fd);
    else
        v->timer = v->s->env->timer(v->s->env, 0, send_some, v);
}

static void start_saving(void *ctx)
{
    struct saving *v = ctx;
    v->timer = NULL;
    int r = raft_host_snapshot(v->s->raft, on_written, v);
    if (r == -EBUSY || r == -EAGAIN) /* the one being written began too early */
        v->timer = v->s->env->timer(v->s->env, PAUSE, start_saving, v);
    else if (r < 0)
        end_saving(v, r);
}

static void on_resume(struct rpc_stream *to)
{
    struct saving *v = to->producer;
    if (v->fd >= 0 && !v->timer)
        v->timer = v->s->env->timer(v->s->env, 0, send_some, v);
}

static void on_cancel(struct rpc_stream *to)
{
    struct saving *v = to->producer;
    v->over = true;
    if (v->fd >= 0 || v->timer)
        saving_free(v);
}

static void open_save(void *impl, struct rpc_call *call, struct rpc_stream *stream)
{
    struct server *s = impl;
    struct saving *v = s->raft_net ? malloc(sizeof(*v)) : NULL;
    if (!v) {
        rpc_fail(call, s->raft_net ? 503 : 500,
                 s->raft_net ? "out of memory"
                             : "this server keeps its state in memory and writes no snapshots");
        return;
    }
    *v = (struct saving){.s = s, .to = stream, .fd = -1};
    stream->producer = v;
    stream->resume = on_resume;
    stream->cancel = on_cancel;
    v->timer = s->env->timer(s->env, 0, start_saving, v);
    rpc_finish(call);
}

/* ---- restoring ---- */

struct upload {
    struct server *s;
    struct rpc_call *call;
    struct raft_source *source;
    struct raft_snapshot_info info;
    struct uuid id;
    struct uuid outer; /* key that its root keys are sealed with; zero: never mind */
    char *region;      /* It is owned, and NULL if the snapshot does not tell. */
    uint64_t number;
    char *part;
    ssize_t n; /* bytes of it, or an error */
    struct err err;
};

static void end_upload(struct upload *u, int code, const char *text)
{
    struct rpc_call *call = u->call;
    raft_source_free(u->source);
    free(u->part);
    free(u->region);
    free(u);
    if (code)
        rpc_fail(call, code, "%s", text);
    else
        rpc_finish(call);
}

static int open_upload(struct upload *u)
{
    struct snapshot_restore_args *args = u->call->args;
    return raft_source_bytes(&args->data, "snapshot", &u->info, &u->source, &u->err);
}

/* Its root keys open with a KEK that is in no snapshot. Where they seal nothing they are not
 * missed: the leader makes others. */
static void find_outer(struct upload *u, struct state_reader *r)
{
    const struct snapshot_restore_args *args = u->call->args;
    cleanup_snap struct snap *snap = state_reader_pin(r);
    const bool needs_key = state_is_sealed(snap, NULL) || state_cluster_ca(snap);
    const struct root_key *k =
        args->without_keys || !needs_key ? NULL : state_active_root_key(snap);
    if (k)
        u->outer = k->kek_id;
}

static void find_region(struct upload *u, struct state_reader *r)
{
    cleanup_snap struct snap *snap = state_reader_pin(r);
    const char *region = state_region(snap);
    u->region = region ? strdup(region) : NULL;
}

/* A cluster may be copied under another name, but the state of a neighbour is always a mistake. */
static bool is_of_neighbour(const struct upload *u)
{
    struct strs known = {0};
    bool is_known = false;
    if (!u->region || streq(u->region, u->s->o->region) ||
        regions_all(u->s, u->call->arena, &known) < 0)
        return false;
    for (size_t i = 0; i < known.n; i++)
        is_known |= streq(known.items[i], u->region);
    return is_known;
}

static int check_redaction(struct upload *u, struct state_reader *r)
{
    const struct snapshot_restore_args *args = u->call->args;
    cleanup_snap struct snap *snap = state_reader_pin(r);
    if (args->without_keys || !state_is_redacted(snap))
        return 0;
    return err_set(&u->err, -ENOKEY,
                   "the snapshot is redacted, so its variables cannot be decrypted and its "
                   "identities cannot be verified: -without-keys restores it anyway");
}

/* All of it, also what the checksums cannot know: whether it is a state that this version reads. */
static void verify(void *ctx)
{
    struct upload *u = ctx;
    u->n = open_upload(u);
    struct state_reader *r =
        u->n < 0 ? NULL : restore_read(u->source, u->s->env->command_version, &u->err);
    u->source = raft_source_free(u->source);
    if (r) {
        find_outer(u, r);
        find_region(u, r);
    }
    u->n = r && check_redaction(u, r) == 0 ? open_upload(u) : -EBADMSG;
    state_reader_free(r);
}

static void read_part(void *ctx)
{
    struct upload *u = ctx;
    u->n = raft_source_read(u->source, u->part, PART, &u->err);
}

static void next_part(struct upload *u);

static void on_part_applied(struct rpc_call *call)
{
    struct upload *u = call->ctx;
    struct restore_part_args *args = call->args;
    struct err err = call->err;
    int code = call->code;
    bool last = args->part->last;
    uint64_t index = code ? 0 : rpc_meta_of(call)->index;
    rpc_call_free(call);
    if (!code && !last) {
        next_part(u);
        return;
    }
    if (!code)
        rpc_meta_of(u->call)->index = index;
    end_upload(u, code, err.text);
}

static void send_part(void *ctx)
{
    struct upload *u = ctx;
    struct rpc_call *call = rpc_call_new(u->s->rpc, "Operator.SnapshotRestorePart");
    struct restore_part_args *args = call ? call->args : NULL;
    if (u->n < 0 || !args || !(args->part = model_new(&restore_part_schema, call->arena))) {
        rpc_call_free(call);
        end_upload(u, 503, u->n < 0 ? u->err.text : "out of memory");
        return;
    }
    args->part->id = u->id;
    args->part->number = u->number++;
    args->part->data = str_n(u->part, (size_t)u->n);
    args->part->last = u->n < PART;
    call->own = true;
    call->done = on_part_applied;
    call->ctx = u;
    rpc_invoke(u->s->rpc, call);
}

static void next_part(struct upload *u)
{
    u->s->env->work(u->s->env, read_part, send_part, u);
}

static void replace_state(struct upload *u)
{
    log_warn("server", "replacing the state by a snapshot of index %llu",
             (unsigned long long)u->info.index);
    next_part(u);
}

static void on_key_found(struct rpc_call *call)
{
    struct upload *u = call->ctx;
    struct err err = call->err;
    int code = call->code;
    rpc_call_free(call);
    if (code == 404)
        err_set(&err, 0,
                "the snapshot's variables and keys are encrypted with key-encryption key %s, which "
                "this region "
                "does not have. Give it with `nomad operator root keyring import`, or do without "
                "them: -without-keys",
                UUID_Z(&u->outer));
    if (code)
        end_upload(u, code == 404 ? 400 : code, err.text);
    else
        replace_state(u);
}

static void on_verified(void *ctx)
{
    struct upload *u = ctx;
    if (u->n < 0) {
        end_upload(u, u->n == -ENOMEM ? 503 : 400, u->err.text);
        return;
    }
    if (is_of_neighbour(u)) {
        err_set(&u->err, 0,
                "the snapshot is of region \"%s\", and this is region \"%s\": choose the region "
                "with -region",
                u->region, u->s->o->region);
        end_upload(u, 400, u->err.text);
        return;
    }
    if (uuid_is_zero(&u->outer)) {
        replace_state(u);
        return;
    }
    struct rpc_call *call = rpc_call_new(u->s->rpc, "Keyring.FindOuter"); /* the leader knows */
    if (!call) {
        end_upload(u, 503, "out of memory");
        return;
    }
    ((struct key_delete_args *)call->args)->id = u->outer;
    call->own = true;
    call->done = on_key_found;
    call->ctx = u;
    rpc_invoke(u->s->rpc, call);
}

static void handle_restore(void *impl, struct rpc_call *call)
{
    struct server *s = impl;
    struct upload *u = calloc(1, sizeof(*u));
    if (!u || !(u->part = malloc(PART)) || !rpc_reply(call)) {
        free(u);
        rpc_fail(call, 503, "out of memory");
        return;
    }
    u->s = s;
    u->call = call;
    env_uuid(s->env, &u->id);
    s->env->work(s->env, verify, on_verified, u);
}

static void handle_part(void *impl, struct rpc_call *call)
{
    struct restore_part_args *args = call->args;
    if (!args->part) {
        rpc_fail(call, 400, "a part must be given");
        return;
    }
    struct command *c = server_command(impl, call, CMD_RESTORE);
    if (!c)
        return;
    c->restore.part = args->part;
    server_write(impl, call, c, NULL);
}

static const struct rpc_method methods[] = {
    {.name = "Operator.SnapshotSave",
     .args = &empty_args_schema,
     .flags = RPC_STREAM,
     .capability = CAP_SNAPSHOT_SAVE,
     .open = open_save,
     ON(CLUSTER)},
    {"Operator.SnapshotRestore", &snapshot_restore_args_schema, &index_reply_schema, RPC_SELF,
     CAP_MANAGEMENT, handle_restore, ON(CLUSTER)},
    {"Operator.SnapshotRestorePart", &restore_part_args_schema, &index_reply_schema, RPC_WRITE,
     CAP_SERVER, handle_part, ON(CLUSTER)},
};
const struct rpc_endpoint snapshot_endpoint = {methods, ARRAY_LEN(methods)};
