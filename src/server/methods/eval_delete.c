// SPDX-License-Identifier: Apache-2.0
#include <errno.h>

#include "filter/filter.h"
#include "rpc/messages_eval.h"
#include "server/methods/eval_delete.h"
#include "server/query.h"
#include "server/server_internal.h"
#include "server/write.h"

enum { IDS_MAX = 7281 /* per log entry, as in Nomad */ };

struct deletion {
    struct server *s;
    struct rpc_call *call;
    struct command *cancel, *reap;
};

static bool has_allocs(const struct snap *snap, const struct uuid *id)
{
    struct state_iter it;
    state_allocs_by_eval(&it, snap, id);
    return state_next(&it);
}

/* An unfinished evaluation is canceled first. */
static int mark_deleted(struct deletion *d, const struct evaluation *e)
{
    struct arena *a = d->call->arena;
    if (!eval_terminal(e)) {
        struct evaluation *canceled = model_copy(&evaluation_schema, a, e);
        if (!canceled || objs_add(a, &d->cancel->evals, canceled) < 0)
            return -ENOMEM;
        canceled->status = EVAL_CANCELED;
        canceled->status_description = "deleted by an operator";
    }
    return uuids_add(a, &d->reap->reap.evals, &e->id);
}

/* Returns 0, or an HTTP status with the call's error set. */
static int select_by_id(struct deletion *d, const struct snap *snap)
{
    const struct eval_delete_args *args = d->call->args;
    if (args->eval_ids.n > IDS_MAX)
        return read_error(d->call, 400, "request includes %zu evaluation IDs, must be %d or fewer",
                          args->eval_ids.n, IDS_MAX);
    for (size_t i = 0; i < args->eval_ids.n; i++) {
        const struct evaluation *e = state_get_eval(snap, &args->eval_ids.items[i]);
        if (!e)
            return read_error(d->call, 404, "eval not found");
        if (has_allocs(snap, &e->id))
            return read_error(d->call, 400, "eval %s is not safe to delete: it has allocations",
                              UUID_Z(&e->id));
        if (mark_deleted(d, e) < 0)
            return read_error(d->call, 503, "out of memory");
    }
    return 0;
}

static int select_by_filter(struct deletion *d, const struct snap *snap)
{
    struct objs evals = {0};
    struct state_iter it;
    const struct evaluation *e;
    state_iter_all(&it, snap, TABLE_EVALS);
    while ((e = state_next(&it)))
        if (!has_allocs(snap, &e->id) && objs_add(d->call->arena, &evals, (void *)e) < 0)
            return read_error(d->call, 503, "out of memory");
    int code = read_page(d->call, &evaluation_schema, PAGE_AS_READ, &evals);
    for (size_t i = 0; code == 0 && i < evals.n; i++)
        if (mark_deleted(d, evals.items[i]) < 0)
            return read_error(d->call, 503, "out of memory");
    return code;
}

static int select_evals(struct deletion *d)
{
    const struct eval_delete_args *args = d->call->args;
    struct eval_delete_reply *reply = rpc_reply(d->call);
    cleanup_snap struct snap *snap = state_pin(d->s->state);
    bool by_filter = !isempty(args->c.filter);
    if (!reply || !d->cancel || !d->reap)
        return read_error(d->call, 503, "out of memory");
    if (by_filter == (args->eval_ids.n > 0))
        return read_error(d->call, 400, "evals must be deleted by either ID or filter");
    if (!state_scheduler_config(snap)->pause_eval_broker)
        return read_error(d->call, 400,
                          "eval broker is enabled; eval broker must be paused to delete evals");
    int code = by_filter ? select_by_filter(d, snap) : select_by_id(d, snap);
    reply->count = (int64_t)d->reap->reap.evals.n;
    return code;
}

void server_delete_evals(void *impl, struct rpc_call *call)
{
    struct arena *a = call->arena;
    struct deletion d = {impl, call, command_new(a, CMD_EVAL_UPDATE), command_new(a, CMD_REAP)};
    int code = select_evals(&d);
    if (code) {
        call->code = code;
        rpc_finish(call);
        return;
    }
    if (!d.reap->reap.evals.n) {
        rpc_finish(call);
        return;
    }
    d.cancel->now = d.reap->now = server_stamp(d.s);
    d.reap->reap.seen_index = UINT64_MAX; /* Delete them even if they change meanwhile. */
    int r = d.cancel->evals.n ? server_write_internal(d.s, d.cancel) : 0;
    if (r < 0)
        server_refuse(call, r);
    else
        server_write(d.s, call, d.reap, NULL);
}
