// SPDX-License-Identifier: Apache-2.0
#include "client/node/client_transfers.h"

#include <errno.h>
#include <fcntl.h>
#include <stdatomic.h>
#include <sys/stat.h>

#include "base/vec.h"
#include "client/env/tree_walk.h"
#include "client/fetch/pack.h"
#include "rpc/messages_move.h"
#include "rpc/messages_node.h"

/* A record outlasts its transfer, because the receiver still has to verify its copy. */
#define RECORD_RETENTION (10 * NSEC_MIN)
#define STALL_TIME (10 * NSEC_SEC)

struct transfer_record {
    struct transfer_progress progress;
    bool is_complete;
    int64_t offset;                 /* The current attempt began at this position. */
    nsec_t began_at, updated_at;    /* These times are monotonic. */
    struct size_estimate *estimate; /* It is NULL unless the data are being measured. */
};

struct client_transfers {
    VEC(struct transfer_record) records;
};

/* The background work that measures the data of one record. */
struct size_estimate {
    struct env_work work;
    struct arena *arena; /* It holds this struct. */
    struct uuid id;
    struct strs paths;
    int64_t bytes;
    atomic_bool is_canceled;
};

static struct transfer_record *find_record(struct client *c, const struct uuid *id)
{
    for (size_t i = 0; i < c->transfers->records.n; i++)
        if (uuid_eq(&c->transfers->records.items[i].progress.id, id))
            return &c->transfers->records.items[i];
    return NULL;
}

/* --- measuring --- */

static int measure_entry(void *ctx, int dir, const char *name, bool is_directory unused_arg)
{
    struct size_estimate *e = ctx;
    struct stat st;
    if (fstatat(dir, name, &st, AT_SYMLINK_NOFOLLOW) == 0 &&
        __builtin_add_overflow(e->bytes, pack_entry_size(&st), &e->bytes))
        e->bytes = INT64_MAX; /* Sparse files can have any size. */
    return e->is_canceled ? -ECANCELED : 0;
}

static void run_estimate(struct env_work *w)
{
    struct size_estimate *e = container_of(w, struct size_estimate, work);
    for (size_t i = 0; i < e->paths.n && !e->is_canceled; i++) {
        cleanup_fd int fd = open(e->paths.items[i], O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
        if (fd >= 0)
            (void)tree_walk(fd, measure_entry, e);
    }
}

static void cancel_estimate(struct env_work *w)
{
    container_of(w, struct size_estimate, work)->is_canceled = true;
}

static void on_estimated(struct env_work *w, struct client_env *env)
{
    struct size_estimate *e = container_of(w, struct size_estimate, work);
    struct transfer_record *r = env && !e->is_canceled ? find_record(env->client, &e->id) : NULL;
    if (r) {
        r->progress.bytes_total = e->bytes;
        r->estimate = NULL;
    }
    arena_free(e->arena);
}

static struct size_estimate *estimate_new(const struct transfer_source *source)
{
    struct arena *a = arena_new(0);
    struct size_estimate *e = a ? arena_new_of(a, struct size_estimate) : NULL;
    for (size_t i = 0; e && i < source->roots->n; i++) {
        const char *path = arena_printf(a, "%s/%s", source->path, source->roots->items[i]);
        if (!path || strs_add(a, &e->paths, path) < 0)
            e = NULL;
    }
    if (!e) {
        arena_free(a);
        return NULL;
    }
    e->work = (struct env_work){
        .run = run_estimate, .done = on_estimated, .cancel = cancel_estimate, .lane = LANE_TREES};
    e->arena = a;
    e->id = source->id;
    return e;
}

static void abandon_estimate(struct transfer_record *r)
{
    if (r->estimate)
        cancel_estimate(&take_ptr(r->estimate)->work);
}

/* --- records --- */

static void remove_old_records(struct client_transfers *t, nsec_t now)
{
    size_t kept = 0;
    for (size_t i = 0; i < t->records.n; i++)
        if (now - t->records.items[i].updated_at < RECORD_RETENTION)
            t->records.items[kept++] = t->records.items[i];
        else
            abandon_estimate(&t->records.items[i]);
    t->records.n = kept;
}

void client_transfer_begin(struct client *c, const struct transfer_source *source, int64_t offset)
{
    const struct transfer_record empty = {.progress.id = source->id};
    const nsec_t now = now_mono();
    remove_old_records(c->transfers, now);
    if (!find_record(c, &source->id) && vec_push(&c->transfers->records, empty) < 0)
        return;
    struct transfer_record *r = find_record(c, &source->id);
    if (offset == 0 || r->is_complete) { /* The data may be those of another snapshot. */
        abandon_estimate(r);
        *r = empty;
    }
    r->progress.bytes_sent = r->offset = offset;
    r->began_at = r->updated_at = now;
    if (!r->estimate && !r->progress.bytes_total && (r->estimate = estimate_new(source)))
        env_work_queue_fairly(&c->env, &r->estimate->work, source->ns);
}

void client_transfer_advance(struct client *c, const struct uuid *id, int64_t position,
                             bool is_complete)
{
    struct transfer_record *r = find_record(c, id);
    if (!r)
        return;
    r->progress.bytes_sent = MAX(position, r->offset);
    r->updated_at = now_mono();
    r->is_complete = is_complete;
    if (is_complete)
        abandon_estimate(r);
}

/* Only a complete transfer has sent as many bytes as its total. */
static struct transfer_progress progress_of(const struct transfer_record *r, nsec_t now)
{
    struct transfer_progress p = r->progress;
    const nsec_t elapsed = now - r->began_at;
    if (r->is_complete)
        p.bytes_total = p.bytes_sent;
    else if (p.bytes_total && p.bytes_total <= p.bytes_sent && p.bytes_sent < INT64_MAX)
        p.bytes_total = p.bytes_sent + 1;
    p.updated_at = now_wall() - (now - r->updated_at);
    p.is_stalled = !r->is_complete && now - r->updated_at >= STALL_TIME;
    if (!r->is_complete && !p.is_stalled && elapsed >= NSEC_SEC / 2)
        p.bytes_per_second =
            (int64_t)((double)(p.bytes_sent - r->offset) / (double)elapsed * (double)NSEC_SEC);
    return p;
}

void client_transfers_list(void *impl, struct rpc_call *call)
{
    struct client *c = impl;
    const struct node_args *args = call->args;
    const nsec_t now = now_mono();
    if (!uuid_is_zero(&args->node_id) && !uuid_eq(&args->node_id, &c->env.node_id)) {
        rpc_fail(call, 404, "Unknown node %s", UUID_Z(&args->node_id));
        return;
    }
    struct transfers_reply *reply = rpc_reply(call);
    remove_old_records(c->transfers, now);
    for (size_t i = 0; reply && i < c->transfers->records.n; i++) {
        const struct transfer_record *r = &c->transfers->records.items[i];
        const struct transfer_progress now_shown = progress_of(r, now);
        void *copy = arena_memdup(call->arena, &now_shown, sizeof(now_shown));
        if (!copy || objs_add(call->arena, &reply->transfers, copy) < 0)
            reply = NULL;
    }
    if (reply)
        rpc_finish(call);
    else
        rpc_fail(call, 503, "out of memory");
}

bool client_transfers_new(struct client *c)
{
    return (c->transfers = arena_new_of(c->arena, struct client_transfers));
}

/* Work that is still running frees itself. */
void client_transfers_free(struct client *c)
{
    if (c->transfers)
        vec_free(&c->transfers->records);
}
