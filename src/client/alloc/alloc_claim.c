// SPDX-License-Identifier: Apache-2.0
#include "client/alloc/alloc_claim.h"

#include <errno.h>
#include <stdio.h>

#include "base/log.h"
#include "base/retry.h"
#include "client/alloc/alloc_data.h"
#include "client/alloc/alloc_disk.h"
#include "model/migration.h"
#include "rpc/messages_instance.h"

static const char state_key;

static void ask(struct claim *c);

static bool has_own_data(const struct claim *c)
{
    return alloc_data_exists(&c->ar->ctx.dir, &c->ar->ctx);
}

/* --- waiting --- */

static void ask_cb(void *user)
{
    ask(user);
}

static void ask_later(struct claim *c)
{
    static const struct retry_policy policy = {NSEC_SEC, 5 * NSEC_SEC};
    c->step = CLAIM_PAUSED;
    env_timer_start(c->timer, ask_cb, retry_delay_ms(&policy, &c->failures));
}

/* After a reboot, the servers would otherwise take the tasks for running. */
static void wait_and_ask(struct claim *c, const char *why)
{
    char text[ERR_TEXT_MAX + 64];
    if (c->order.source)
        snprintf(text, sizeof(text), ALLOC_AWAITS_DATA " of allocation %.8s: %s",
                 UUID_Z(&c->order.source->id), nonull(why));
    else
        snprintf(text, sizeof(text), ALLOC_AWAITS_DATA " of its ephemeral disk: %s", nonull(why));
    if (alloc_runner_has_begun(c->ar))
        alloc_runner_delay_setup(c->ar);
    alloc_watch_event(&c->watch, text);
    ask_later(c);
}

/* --- the claim --- */

static void accept_disk(struct claim *c, uint64_t generation, uint64_t epoch)
{
    struct alloc_runner *ar = c->ar;
    struct err err = {0};
    ar->disk.generation = generation;
    ar->disk.epoch = epoch;
    const int r =
        alloc_disk_set_status(ar, c->order.is_required ? DISK_REQUIRED : DISK_CURRENT, &err);
    c->done_cb(ar, r, &err);
}

static void send_sync(struct claim *c, const struct disk_claim *claim);

static void on_recorded(void *user, int r)
{
    struct claim *c = user;
    struct err err = {0};
    const struct disk_claim claim = {.alloc_id = c->ar->ctx.id,
                                     .source = c->ar->disk.source,
                                     .loss = c->loss,
                                     .is_source_gone = c->is_source_gone,
                                     .is_takeover = !c->ar->disk.skips_source};
    if (r < 0) {
        c->done_cb(c->ar, err_errno(&err, r, "cannot record the allocation"), &err);
        return;
    }
    c->step = CLAIM_SENT;
    send_sync(c, &claim);
}

static void report_loss(struct claim *c, const struct uuid *disk, const char *why)
{
    char text[ERR_TEXT_MAX + 64];
    snprintf(text, sizeof(text), ALLOC_WITHOUT_DATA " of allocation %.8s: %s", UUID_Z(disk),
             nonull(why));
    if (alloc_watch_event(&c->watch, text))
        log_warn("client", "allocation %s: %s", UUID_Z(&c->ar->ctx.id), text);
}

static void record_claim(struct claim *c)
{
    if (!c->loss && !isempty(c->order.loss))
        report_loss(c, &c->order.lost_id, c->order.loss);
    c->step = CLAIM_RECORDING;
    c->ar->disk.status = DISK_CLAIMING;
    c->ar->disk.skips_source = c->order.action != DISK_TAKE;
    const int r = c->ar->ctx.ops->save(&c->ar->ctx, on_recorded, c);
    if (r < 0)
        on_recorded(c, r);
}

/* The data may be here without their source, because an earlier attempt has fetched them. */
static void do_without_source(struct claim *c, const char *why, bool is_gone)
{
    if (has_own_data(c)) {
        record_claim(c);
        return;
    }
    if (c->order.is_required) {
        wait_and_ask(c, why);
        return;
    }
    report_loss(c, &c->ar->disk.source, why);
    c->loss = why;
    c->is_source_gone = is_gone;
    record_claim(c);
}

/* --- taking the data --- */

/* Returns the time that the last error about this source states, or 0. */
static nsec_t find_reported_failure(const struct alloc_runner *ar)
{
    char prefix[sizeof(ALLOC_TRANSFER_FAILED) + 32];
    cleanup_arena struct arena *a = arena_new(0);
    const struct task_state *t =
        a && ar->ctx.n_tasks ? task_status_copy(&ar->ctx.tasks[0].status, a) : NULL;
    snprintf(prefix, sizeof(prefix), ALLOC_TRANSFER_FAILED " of allocation %.8s",
             UUID_Z(&ar->disk.source));
    for (size_t i = t ? t->events.n : 0; i-- > 0;) {
        const struct task_event *e = t->events.items[i];
        if (has_prefix(nonull(e->display_message), prefix))
            return transfer_error_time(e->display_message);
    }
    return 0;
}

static void report_transfer_error(struct claim *c, const char *why)
{
    char text[2 * ERR_TEXT_MAX];
    cleanup_buf struct buf since = {0};
    c->stalled_since = c->stalled_since ?: now_wall() / NSEC_SEC * NSEC_SEC;
    time_format_rfc3339(&since, c->failed_before ?: c->failing_since ?: c->stalled_since);
    snprintf(text, sizeof(text), ALLOC_TRANSFER_FAILED " of allocation %.8s since %s: %s",
             UUID_Z(&c->ar->disk.source), nonull(since.p), why);
    if (alloc_watch_event(&c->watch, text))
        log_warn("client", "allocation %s: %s", UUID_Z(&c->ar->ctx.id), text);
}

static void on_fetched(struct claim *c, int r, const char *why)
{
    char text[64];
    const struct uuid *source = &c->ar->disk.source;
    if (r == 0) {
        snprintf(text, sizeof(text), "Took over the data of allocation %.8s", UUID_Z(source));
        alloc_watch_event(&c->watch, text);
        record_claim(c);
        return;
    }
    c->failing_since = c->failing_since ?: c->stalled_since ?: now_wall() / NSEC_SEC * NSEC_SEC;
    if (r == -ENOENT) {
        do_without_source(c, "its node has removed it", true);
        return;
    }
    snprintf(c->failure, sizeof(c->failure), "%s", why);
    report_transfer_error(c, why);
    ask_later(c);
}

static void take_remote(struct claim *c)
{
    if (c->ar->disk.status == DISK_CLAIMING && has_own_data(c)) {
        record_claim(c);
    } else if (!c->order.is_required &&
               move_has_timed_out(c->order.drain_deadline, c->failing_since, now_wall())) {
        do_without_source(c, c->failure, false);
    } else {
        c->step = CLAIM_FETCHING;
        claim_fetch(c);
    }
}

/* The data move only once the servers have accepted the claim. If both allocations are to run, the
 * scheduler stops one of them. */
static void take_local(struct claim *c)
{
    struct alloc_runner *source = alloc_disk_locate(c->ar->allocs, &c->ar->disk.source);
    struct err err = {0};
    if (!source)
        do_without_source(c, "this node has removed it", true);
    else if (source != c->ar && !alloc_runner_is_gone(source))
        wait_and_ask(c, "it has yet to stop");
    else if (source->disk.status == DISK_CLAIMING && source != c->ar &&
             alloc_disk_set_status(source, DISK_CURRENT, &err) < 0)
        c->done_cb(c->ar, -EIO, &err);
    else
        record_claim(c);
}

/* Returns false if the directory has data from another source, which cannot be told apart. */
static bool adopt_source(struct claim *c)
{
    struct disk_record *own = &c->ar->disk;
    const struct uuid source = c->order.source ? c->order.source->id : (struct uuid){{0}};
    if (uuid_eq(&own->source, &source))
        return true;
    if (!uuid_is_zero(&own->source) && has_own_data(c))
        return false;
    own->source = source;
    c->failed_before = c->failing_since = c->stalled_since = 0;
    c->ar->ctx.ops->changed(&c->ar->ctx);
    return true;
}

/* A local source can vanish while the servers decide on the claim. */
static bool has_lost_source(const struct claim *c)
{
    const struct disk_record *own = &c->ar->disk;
    const struct alloc_runner *source = allocs_find(c->ar->allocs, &own->source);
    return own->status == DISK_CLAIMING && !own->skips_source && source &&
           !alloc_dir_exists(&source->ctx.dir) && !has_own_data(c);
}

static void obey(struct claim *c)
{
    struct alloc_runner *ar = c->ar;
    const struct disk_order *o = &c->order;
    struct err err = {0};
    c->loss = NULL;
    c->is_source_gone = false;
    if (o->action == DISK_OWN && has_lost_source(c))
        ar->disk.status = DISK_NONE;
    if (o->action == DISK_OWN && o->source && (ar->disk.status == DISK_CLAIMING || has_own_data(c)))
        accept_disk(c, o->source->generation, o->source->epoch);
    else if (o->action == DISK_WAIT || (o->action == DISK_OWN && !isempty(o->reason)) ||
             (o->action != DISK_START && !o->source))
        wait_and_ask(c, o->reason);
    else if (!adopt_source(c))
        c->done_cb(ar,
                   err_set(&err, -ESTALE,
                           "the instance got another disk while the data of allocation "
                           "%.8s were fetched",
                           UUID_Z(&ar->disk.source)),
                   &err);
    else if (o->action == DISK_START)
        record_claim(c);
    else if (o->action == DISK_OWN)
        do_without_source(c, "its directory has vanished", true);
    else if (o->action != DISK_TAKE)
        do_without_source(c, o->reason, false);
    else if (uuid_eq(&o->source->node_id, &ar->ctx.env->node_id))
        take_local(c);
    else
        take_remote(c);
}

/* --- the servers --- */

static void on_synced(struct client *client unused_arg, struct rpc_call *call, void *user)
{
    struct claim *c = user;
    const struct instance_sync_reply *reply = call->reply;
    const bool is_unsupported = disk_sync_is_unsupported(call);
    c->call = NULL;
    if (is_unsupported && c->step == CLAIM_SENT) {
        accept_disk(c, c->ar->ctx.alloc->create_index, 0);
        return;
    }
    if (!is_unsupported && (call->code || !reply->order)) {
        wait_and_ask(c, call->err.text);
        return;
    }
    arena_free(c->arena);
    c->arena = arena_new(0);
    c->order = (struct disk_order){0};
    const struct disk_order *order =
        c->arena && !is_unsupported ? model_copy(&disk_order_schema, c->arena, reply->order) : NULL;
    if (order)
        c->order = *order;
    if (order && order->source) /* A disk's own epoch is not sent. */
        c->order.source->epoch = reply->epoch;
    if (c->arena && is_unsupported)
        claim_guess_order(c);
    else if (!order)
        wait_and_ask(c, "out of memory");
    else if (c->step == CLAIM_SENT && order->action != DISK_OWN)
        ask_later(c);
    else
        obey(c);
}

/* The servers may not know this node's copies for the instance, and must hear of them first. */
static int add_reports(const struct alloc_runner *ar, struct arena *a, struct objs *to)
{
    list_for_each (it, &ar->allocs->all) {
        const struct alloc_runner *other = list_item(it, struct alloc_runner, node);
        if (other == ar || !alloc_disk_is_held(other) || !alloc_disk_is_of_same_instance(other, ar))
            continue;
        struct instance_report *report = alloc_disk_report(a, other);
        if (!report || objs_add(a, to, report) < 0)
            return -ENOMEM;
    }
    return 0;
}

static void send_sync(struct claim *c, const struct disk_claim *claim)
{
    const struct client_env *env = c->ar->ctx.env;
    struct rpc_call *call = env->calls->create(env->client, "Node.SyncInstances");
    struct instance_sync *sync = call ? &((struct instance_sync_args *)call->args)->sync : NULL;
    if (!sync || !(sync->claim = model_copy(&disk_claim_schema, call->arena, claim)) ||
        (claim->is_query && add_reports(c->ar, call->arena, &sync->reports) < 0)) {
        rpc_call_free(call);
        wait_and_ask(c, "out of memory");
        return;
    }
    sync->node_id = env->node_id;
    c->call = call;
    env->calls->send(env->client, call, on_synced, c);
}

static void ask(struct claim *c)
{
    env_timer_stop(c->timer);
    c->step = CLAIM_ASKING;
    if (c->ar->ctx.env->servers_in_doubt)
        ask_later(c);
    else
        send_sync(c, &(struct disk_claim){c->ar->ctx.id, .is_query = true});
}

/* --- the hook --- */

bool alloc_claim_is_active(const struct alloc_runner *ar)
{
    return hooks_state(&ar->hooks, &state_key);
}

void alloc_claim_cancel(struct alloc_runner *ar)
{
    struct claim *c = hooks_state(&ar->hooks, &state_key);
    if (!c)
        return;
    if (c->call)
        ar->ctx.env->calls->abandon(take_ptr(c->call));
    record_store_cancel(ar->ctx.env->store, c);
    claim_cancel_fetch(c);
    alloc_watch_clear(&c->watch);
    env_timer_free(c->timer);
    arena_free(c->arena);
    hooks_drop_state(&ar->hooks, &state_key);
}

int alloc_claim_disk(struct alloc_runner *ar, alloc_claim_cb done_cb)
{
    static const struct claim_ops ops = {obey, wait_and_ask, on_fetched, report_transfer_error};
    if (!alloc_disk_is_awaited(ar))
        return 0;
    struct claim *c = hooks_make_state(&ar->hooks, &state_key, sizeof(*c));
    if (!c)
        return -ENOMEM;
    c->ar = ar;
    c->ops = &ops;
    c->done_cb = done_cb;
    c->failed_before = find_reported_failure(ar);
    c->timer = env_timer_new(ar->ctx.env, c);
    if (alloc_watch_init(&c->watch, ar, claim_watch_cb) < 0 || !c->timer) {
        alloc_claim_cancel(ar);
        return -ENOMEM;
    }
    claim_remove_leftovers(ar);
    ask(c);
    return HOOK_WAITS;
}
