// SPDX-License-Identifier: Apache-2.0
/* Migrates an ephemeral disk from another node (`ephemeral_disk.migrate`). Once the previous
 * allocation has ended, the fetcher (client/fetch/fetch_migrate.c) downloads its data into a
 * staging directory, from which it is moved like a local allocation's. If the previous allocation
 * never started, the data may still be with the one before it. Failures are retried while the
 * source node is alive, until move_has_timed_out() says to give up. */
#include <errno.h>
#include <stdio.h>
#include <sys/stat.h>

#include "base/dir.h"
#include "base/log.h"
#include "base/retry.h"
#include "client/alloc/alloc_data.h"
#include "client/alloc/alloc_watch.h"
#include "client/env/fetch_unit.h"
#include "client/env/migration_request.h"
#include "client/env/user.h"
#include "client/fetch/pack.h"
#include "model/migration.h"
#include "rpc/messages_node.h"

#define PROGRESS_INTERVAL (3 * NSEC_SEC)

struct migration {
    struct alloc_runner *ar;
    struct arena *a; /* For the current attempt. */
    struct rpc_call *call;
    struct alloc_watch watch;
    struct fetch_unit *unit;
    struct fetch_spec spec;
    struct strs roots;        /* The directories that the other node sends. */
    struct alloc_dir staging; /* The directory that receives the download. */
    struct uuid source;       /* The allocation whose data is wanted. */
    struct uuid older;        /* The allocation to try next if `source` has no data, or zero. */
    /* A lost allocation that was skipped. Its node may return with the data. */
    struct uuid skipped;
    struct uuid failing; /* `failing_since` and `failure` are about this allocation's data. */
    bool is_lost;        /* The servers consider `source` lost, but its node may be back. */
    nsec_t reported_at;
    unsigned failures;
    nsec_t failing_since; /* Wall-clock time, or 0 if nothing has failed. */
    char failure[ERR_TEXT_MAX];
};

static const char state_key;

/* ---- task events ---- */

/* Returns false if the previous event had the same text. */
static bool emit_event(struct migration *m, const char *text)
{
    if (!alloc_watch_event(&m->watch, text))
        return false;
    m->reported_at = now_mono();
    return true;
}

static void report_progress(struct migration *m, int64_t done)
{
    char text[160], size[24];
    snprintf(text, sizeof(text), "Takes over the data of allocation %.8s: %s so far",
             UUID_Z(&m->source), size_text((uint64_t)done, size));
    emit_event(m, text);
}

static void on_progress(void *user, int64_t done, int64_t total unused_arg)
{
    struct migration *m = user;
    if (now_mono() >= m->reported_at + PROGRESS_INTERVAL)
        report_progress(m, done);
}

/* ---- completion ---- */

static void migration_free(struct migration *m)
{
    const struct client_env *env = m->ar->ctx.env;
    if (m->call)
        env->calls->abandon(take_ptr(m->call));
    if (m->unit)
        m->unit = fetch_unit_discard(m->unit);
    alloc_watch_clear(&m->watch);
    alloc_dir_free(&m->staging);
    arena_free(m->a);
    hooks_drop_state(&m->ar->hooks, &state_key);
}

void alloc_migrate_cancel(struct alloc_runner *ar)
{
    struct migration *m = hooks_state(&ar->hooks, &state_key);
    if (m)
        migration_free(m);
}

bool alloc_migrate_is_active(const struct alloc_runner *ar)
{
    return hooks_state(&ar->hooks, &state_key);
}

/* Completes the hook. If `why_not` is set, the allocation starts without the data, which is
 * acceptable for an ephemeral disk. */
static void finish_migration(struct migration *m, const char *why_not)
{
    struct alloc_runner *ar = m->ar;
    char text[ERR_TEXT_MAX + 64];
    if (why_not) {
        snprintf(text, sizeof(text), ALLOC_WITHOUT_DATA " of allocation %.8s: %s",
                 UUID_Z(&m->source), why_not);
        log_warn("client", "allocation %s: %s", UUID_Z(&ar->ctx.id), text);
        emit_event(m, text);
    }
    alloc_runner_unblock(ar);
    alloc_wait_cancel(ar);
    alloc_migrate_cancel(ar);
    hooks_complete(&ar->hooks, 0, NULL);
}

/* Continues with the allocation before the source, because one that never started has left the data
 * where it was. */
static void try_older_source(struct migration *m, const char *why_not)
{
    if (uuid_is_zero(&m->older)) {
        finish_migration(m, why_not);
        return;
    }
    m->source = m->older;
    m->older = (struct uuid){0};
    alloc_watch_start(&m->watch, &m->source, 0);
}

static void retry_later(struct migration *m)
{
    static const struct retry_policy policy = {2 * NSEC_SEC, 10 * NSEC_SEC};
    alloc_watch_start(&m->watch, &m->source, retry_delay_ms(&policy, &m->failures));
}

static void wait_and_retry(struct migration *m, const char *why)
{
    char text[ERR_TEXT_MAX + 64];
    snprintf(text, sizeof(text), "Waits for the data of allocation %.8s: %s", UUID_Z(&m->source),
             why);
    emit_event(m, text);
    retry_later(m);
}

/* Returns since when the current source fails, or 0. */
static nsec_t failing_since(const struct migration *m)
{
    return uuid_eq(&m->failing, &m->source) ? m->failing_since : 0;
}

/* Reports a failed transfer and retries it. Unlike waiting, these retries have a time limit. */
static void fail_and_retry(struct migration *m, const char *why)
{
    char text[2 * ERR_TEXT_MAX];
    cleanup_buf struct buf since = {0};
    if (!failing_since(m))
        m->failing_since = now_wall() / NSEC_SEC * NSEC_SEC;
    m->failing = m->source;
    time_format_rfc3339(&since, m->failing_since);
    snprintf(m->failure, sizeof(m->failure), "%s", why);
    snprintf(text, sizeof(text), "Cannot take over the data of allocation %.8s since %s: %s",
             UUID_Z(&m->source), nonull(since.p), why);
    if (emit_event(m, text))
        log_warn("client", "allocation %s: %s", UUID_Z(&m->ar->ctx.id), text);
    if (!uuid_is_zero(&m->skipped))
        m->source = m->skipped;
    m->skipped = (struct uuid){0};
    retry_later(m);
}

/* ---- moving the data into place ---- */

static void discard_target(struct migration *m)
{
    if (m->staging.path)
        env_remove_fairly(m->ar->ctx.env, take_ptr(m->staging.path), m->ar->ctx.alloc->ns);
}

static int install_data(struct migration *m, struct err *err)
{
    struct alloc_runner *ar = m->ar;
    struct user_ids nobody;
    struct stat st;
    char path[4600];
    snprintf(path, sizeof(path), "%s/alloc/data", m->staging.path);
    /* The source node has no USER_OF_TASKS. */
    if (lstat(path, &st) == 0 && user_get(ar->ctx.env, "nobody", &nobody, NULL) == 0 &&
        st.st_uid == nobody.uid)
        ar->ctx.user = "nobody";
    int r = alloc_data_move(&m->staging, &ar->ctx, err);
    discard_target(m);
    return r;
}

static void on_downloaded(void *user, const struct oneshot_result *result)
{
    struct migration *m = user;
    struct err err = {0};
    m->unit = NULL;
    if (result->error == 0 && !uuid_is_zero(&m->older) &&
        !alloc_data_exists(&m->staging, &m->ar->ctx)) {
        discard_target(m);
        try_older_source(m, NULL);
        return;
    }
    if (result->error == 0 && install_data(m, &err) == 0) {
        char text[96];
        snprintf(text, sizeof(text), "Took over the data of allocation %.8s", UUID_Z(&m->source));
        emit_event(m, text);
        finish_migration(m, NULL);
        return;
    }
    discard_target(m);
    if (strstr(result->text, PACK_GONE))
        try_older_source(m, "its node has removed it");
    else
        fail_and_retry(m, *err.text ? err.text : result->text);
}

/* Handles a source allocation that turns out to be on this node. */
static void move_local_data(struct migration *m, struct alloc_runner *before)
{
    struct err err = {0};
    m->ar->ctx.user = alloc_context_shared_user(&before->ctx);
    if (!alloc_runner_is_gone(before)) {
        wait_and_retry(m, "it is being cleared away");
    } else if (!uuid_is_zero(&m->older) && !alloc_data_exists(&before->ctx.dir, &m->ar->ctx)) {
        try_older_source(m, NULL);
    } else if (alloc_data_move(&before->ctx.dir, &m->ar->ctx, &err) < 0) {
        fail_and_retry(m, err.text);
    } else {
        before->data_taken = true;
        finish_migration(m, NULL);
    }
}

/* ---- the transfer ---- */

static int build_request(struct migration *m, const struct node *from, const char *token,
                         struct err *err)
{
    const struct migration_source source = {
        .address = from->http_addr,
        .tls = from->tls_enabled,
        .path = arena_printf(m->a, "/v1/client/allocation/%s/snapshot", UUID_Z(&m->source)),
        .token = token,
        .user = alloc_context_user(&m->ar->ctx)};
    return source.path
               ? migration_request_build(m->ar->ctx.env, m->a, &source, &m->roots, &m->spec, err)
               : -ENOMEM;
}

static int start_download(struct migration *m, struct err *err)
{
    static const struct fetch_unit_ops ops = {.progress = on_progress, .done = on_downloaded};
    struct alloc_context *ac = &m->ar->ctx;
    if (!failing_since(m))
        report_progress(m, 0);
    struct uuid name; /* Each attempt has its own directory; earlier ones may not be removed yet. */
    uuid_random(&name);
    if (asprintf(&m->staging.path, "%s/" ALLOC_DIR_MOVE_PREFIX "%s", ac->dir.path, UUID_Z(&name)) <
        0)
        return -ENOMEM;
    int r = fetch_unit_make_target(m->ar->ctx.env, m->staging.path, err);
    const struct fetch_unit_spec s = {
        .order = &m->spec, .target = m->staging.path, .alloc = &ac->id, .task = "data"};
    if (r == 0)
        r = fetch_unit_start(ac->env, &s, &ops, m, &m->unit, err);
    if (r < 0)
        discard_target(m);
    return r;
}

/* ---- queries to the servers ---- */

static void send_query(struct migration *m, struct rpc_call *call, client_call_cb cb)
{
    const struct client_env *env = m->ar->ctx.env;
    m->call = call;
    if (call)
        env->calls->send(env->client, call, cb, m);
    else
        wait_and_retry(m, "out of memory");
}

/* The token for the direct predecessor is stored under this allocation's ID, and that for an
 * earlier one under the source's ID. */
static const char *find_migrate_token(const struct migration *m)
{
    const struct alloc_runner *ar = m->ar;
    bool direct = uuid_eq(&m->source, &ar->ctx.alloc->previous_allocation);
    return smap_get(&ar->allocs->migrate_tokens, UUID_Z(direct ? &ar->ctx.id : &m->source));
}

static void on_node(struct client *c unused_arg, struct rpc_call *call, void *user)
{
    struct migration *m = user;
    const struct node_reply *reply = call->reply;
    const char *token = find_migrate_token(m);
    struct err err = {0};
    m->call = NULL;
    if (call->code && call->code != 404) {
        wait_and_retry(m, call->err.text);
    } else if (call->code || !reply->node || reply->node->status == NODE_DOWN) {
        try_older_source(m, "its node is down");
    } else if (m->is_lost && node_is_away(reply->node)) {
        try_older_source(m, "its node is lost");
    } else if (move_has_timed_out(reply->node, failing_since(m), now_wall())) {
        m->skipped = (struct uuid){0}; /* Going back would try this source for ever. */
        try_older_source(m, m->failure);
    } else if (!token) {
        fail_and_retry(m, "the servers have not said that this node may read them");
    } else {
        int r = build_request(m, reply->node, token, &err);
        if (r == 0)
            r = start_download(m, &err);
        if (r < 0)
            fail_and_retry(m, *err.text ? err.text : strerror(-r));
    }
}

/* The digest covers the tasks of the old group, which may have been renamed or removed since. */
static void query_source_node(struct migration *m, const struct allocation *before)
{
    const struct task_group *g =
        before->job ? job_find_group(before->job, before->task_group) : NULL;
    m->roots = (struct strs){0};
    arena_free(m->a);
    m->a = arena_new(0);
    if (!m->a || alloc_data_roots(m->a, g ? g : m->ar->ctx.group, &m->roots) < 0) {
        wait_and_retry(m, "out of memory");
        return;
    }
    struct rpc_call *call = m->ar->ctx.env->calls->create(m->ar->ctx.env->client, "Node.GetNode");
    if (call)
        ((struct node_args *)call->args)->node_id = before->node_id;
    send_query(m, call, on_node);
}

static void watch_cb(struct alloc_watch *watch, enum watched_state state,
                     const struct allocation *before)
{
    struct migration *m = container_of(watch, struct migration, watch);
    struct alloc_runner *here = allocs_find(m->ar->allocs, &m->source);
    m->older = before && alloc_never_ran(before) ? before->previous_allocation : (struct uuid){0};
    m->is_lost = state == WATCHED_LOST;
    if (m->is_lost && !alloc_has_started(before)) {
        if (uuid_is_zero(&m->skipped))
            m->skipped = m->source;
        try_older_source(m, "its node is lost");
        return;
    }
    switch (state) {
    case WATCHED_FORGOTTEN:
        finish_migration(m, "the servers do not know it any more");
        break;
    case WATCHED_UNREADABLE:
        finish_migration(m, "the servers refuse to show it");
        break;
    case WATCHED_LOST: /* A node that has returned reports its allocations a little later. */
    case WATCHED_ENDED:
        if (here)
            move_local_data(m, here);
        else if (uuid_eq(&before->node_id, &m->ar->ctx.env->node_id))
            try_older_source(m, "this node has removed it");
        else
            query_source_node(m, before);
        break;
    case WATCHED_RUNNING:
        /* The source's node has reconnected, and one of the two allocations will be stopped. If
         * that is this one, its poststop tasks would wait for ever. */
        if (alloc_runner_is_stopping(m->ar))
            finish_migration(m, "it runs on");
        else
            wait_and_retry(m, "it is back with its node");
        break;
    }
}

/* Removes the staging directories that an earlier agent has left. */
static void remove_leftovers(const struct alloc_runner *ar)
{
    cleanup_dir DIR *dir = opendir(ar->ctx.dir.path);
    for (const struct dirent *e; (e = dir_next(dir));) {
        char *path = NULL;
        if (has_prefix(e->d_name, ALLOC_DIR_MOVE_PREFIX) &&
            asprintf(&path, "%s/%s", ar->ctx.dir.path, e->d_name) >= 0)
            env_remove_fairly(ar->ctx.env, path, ar->ctx.alloc->ns);
    }
}

int alloc_migrate_begin(struct alloc_runner *ar, const struct uuid *of)
{
    struct migration *m = hooks_make_state(&ar->hooks, &state_key, sizeof(*m));
    if (!m)
        return -ENOMEM;
    m->ar = ar;
    m->source = *of;
    if (alloc_watch_init(&m->watch, ar, watch_cb) < 0) {
        migration_free(m);
        return -ENOMEM;
    }
    remove_leftovers(ar);
    alloc_watch_start(&m->watch, &m->source, 0);
    return HOOK_WAITS;
}
