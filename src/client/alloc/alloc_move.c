// SPDX-License-Identifier: Apache-2.0
/* Migrates an ephemeral disk from another node (`ephemeral_disk.migrate`). Once the previous
 * allocation has ended, the fetcher (client/fetch/fetch_move.c) downloads its data into a staging
 * directory, from which it is moved like a local allocation's. If the previous allocation never
 * started, the data may still be with the one before it. Failures are retried while the source node
 * is alive, until move_is_vain() says to give up. */
#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <sys/stat.h>

#include "base/log.h"
#include "base/retry.h"
#include "client/alloc/alloc_data.h"
#include "client/alloc/alloc_watch.h"
#include "client/env/fetch_unit.h"
#include "client/env/move_order.h"
#include "client/env/user.h"
#include "client/fetch/pack.h"
#include "model/moving.h"
#include "rpc/messages.h"

#define TELL_EVERY (3 * NSEC_SEC)

struct alloc_move {
    struct alloc_runner *ar;
    struct arena *a; /* For the current attempt. */
    struct rpc_call *call;
    struct alloc_watch watch;
    struct fetch_unit *unit;
    struct fetch_spec spec;
    struct strs roots;      /* The directories that the other node sends. */
    struct alloc_dir aside; /* The directory that receives the download. */
    struct uuid of;         /* The allocation whose data is wanted. */
    struct uuid older;      /* The allocation to try next if `source` has no data, or zero. */
    /* A lost allocation that was skipped. Its node may return with the data. */
    struct uuid skipped;
    struct uuid failing; /* `failing_since` and `failure` are about this allocation's data. */
    bool is_lost;        /* The servers consider `source` lost, but its node may be back. */
    nsec_t told;
    unsigned failures;
    nsec_t failing_since; /* Wall-clock time, or 0 if nothing has failed. */
    char failure[ERR_TEXT_MAX];
};

static const char state_key;

/* ---- task events ---- */

/* Returns false if the previous event had the same text. */
static bool say(struct alloc_move *m, const char *text)
{
    if (!alloc_watch_event(&m->watch, text))
        return false;
    m->told = now_mono();
    return true;
}

static void tell_size(struct alloc_move *m, int64_t done)
{
    char text[160], size[24];
    snprintf(text, sizeof(text), "Takes over the data of allocation %.8s: %s so far",
             UUID_Z(&m->of), size_text((uint64_t)done, size));
    say(m, text);
}

static void on_progress(void *user, int64_t done, int64_t total unused_arg)
{
    struct alloc_move *m = user;
    if (now_mono() >= m->told + TELL_EVERY)
        tell_size(m, done);
}

/* ---- completion ---- */

static void move_free(struct alloc_move *m)
{
    const struct client_env *env = m->ar->home.env;
    if (m->call)
        env->calls->drop(take_ptr(m->call));
    if (m->unit)
        m->unit = fetch_unit_discard(m->unit);
    alloc_watch_clear(&m->watch);
    alloc_dir_free(&m->aside);
    arena_free(m->a);
    steps_drop_state(&m->ar->steps, &state_key);
}

void alloc_move_cancel(struct alloc_runner *ar)
{
    struct alloc_move *m = steps_state(&ar->steps, &state_key);
    if (m)
        move_free(m);
}

bool alloc_move_is_active(const struct alloc_runner *ar)
{
    return steps_state(&ar->steps, &state_key);
}

/* Completes the hook. If `why_not` is set, the allocation starts without the data, which is
 * acceptable for an ephemeral disk. */
static void end(struct alloc_move *m, const char *why_not)
{
    struct alloc_runner *ar = m->ar;
    char text[ERR_TEXT_MAX + 64];
    if (why_not) {
        snprintf(text, sizeof(text), ALLOC_WITHOUT_DATA " of allocation %.8s: %s", UUID_Z(&m->of),
                 why_not);
        log_warn("client", "allocation %s: %s", UUID_Z(&ar->home.id), text);
        say(m, text);
    }
    alloc_runner_release(ar);
    alloc_wait_cancel(ar);
    alloc_move_cancel(ar);
    steps_went(&ar->steps, 0, NULL);
}

/* Continues with the allocation before the source, because one that never started has left the data
 * where it was. */
static void look_back(struct alloc_move *m, const char *why_not)
{
    if (uuid_is_zero(&m->older)) {
        end(m, why_not);
        return;
    }
    m->of = m->older;
    m->older = (struct uuid){0};
    alloc_watch_start(&m->watch, &m->of, 0);
}

static void retry_later(struct alloc_move *m)
{
    static const struct retry_policy policy = {2 * NSEC_SEC, 10 * NSEC_SEC};
    alloc_watch_start(&m->watch, &m->of, retry_delay_ms(&policy, &m->failures));
}

static void again(struct alloc_move *m, const char *why)
{
    char text[ERR_TEXT_MAX + 64];
    snprintf(text, sizeof(text), "Waits for the data of allocation %.8s: %s", UUID_Z(&m->of), why);
    say(m, text);
    retry_later(m);
}

/* Returns since when the current source fails, or 0. */
static nsec_t failing_since(const struct alloc_move *m)
{
    return uuid_eq(&m->failing, &m->of) ? m->failing_since : 0;
}

/* Reports a failed transfer and retries it. Unlike waiting, these retries have a time limit. */
static void failed(struct alloc_move *m, const char *why)
{
    char text[2 * ERR_TEXT_MAX];
    cleanup_buf struct buf since = {0};
    if (!failing_since(m))
        m->failing_since = now_wall() / NSEC_SEC * NSEC_SEC;
    m->failing = m->of;
    time_format_rfc3339(&since, m->failing_since);
    snprintf(m->failure, sizeof(m->failure), "%s", why);
    snprintf(text, sizeof(text), "Cannot take over the data of allocation %.8s since %s: %s",
             UUID_Z(&m->of), nonull(since.p), why);
    if (say(m, text))
        log_warn("client", "allocation %s: %s", UUID_Z(&m->ar->home.id), text);
    if (!uuid_is_zero(&m->skipped))
        m->of = m->skipped;
    m->skipped = (struct uuid){0};
    retry_later(m);
}

/* ---- moving the data into place ---- */

static void discard_target(struct alloc_move *m)
{
    if (m->aside.path)
        env_remove_fairly(m->ar->home.env, take_ptr(m->aside.path), m->ar->home.alloc->ns);
}

static int place(struct alloc_move *m, struct err *err)
{
    struct alloc_runner *ar = m->ar;
    struct user_ids nobody;
    struct stat st;
    char path[4600];
    snprintf(path, sizeof(path), "%s/alloc/data", m->aside.path);
    /* The source node has no USER_OF_TASKS. */
    if (lstat(path, &st) == 0 && user_get(ar->home.env, "nobody", &nobody, NULL) == 0 &&
        st.st_uid == nobody.uid)
        ar->home.user = "nobody";
    int r = alloc_data_take(&m->aside, &ar->home, err);
    discard_target(m);
    return r;
}

static void on_moved(void *user, const struct errand_result *result)
{
    struct alloc_move *m = user;
    struct err err = {0};
    m->unit = NULL;
    if (result->error == 0 && !uuid_is_zero(&m->older) &&
        !alloc_data_is_there(&m->aside, &m->ar->home)) {
        discard_target(m);
        look_back(m, NULL);
        return;
    }
    if (result->error == 0 && place(m, &err) == 0) {
        char text[96];
        snprintf(text, sizeof(text), "Took over the data of allocation %.8s", UUID_Z(&m->of));
        say(m, text);
        end(m, NULL);
        return;
    }
    discard_target(m);
    if (strstr(result->text, PACK_GONE))
        look_back(m, "its node has removed it");
    else
        failed(m, *err.text ? err.text : result->text);
}

/* Handles a source allocation that turns out to be on this node. */
static void take_here(struct alloc_move *m, struct alloc_runner *before)
{
    struct err err = {0};
    m->ar->home.user = task_home_shared_user(&before->home);
    if (!alloc_runner_is_gone(before)) {
        again(m, "it is being cleared away");
    } else if (!uuid_is_zero(&m->older) && !alloc_data_is_there(&before->home.dir, &m->ar->home)) {
        look_back(m, NULL);
    } else if (alloc_data_take(&before->home.dir, &m->ar->home, &err) < 0) {
        failed(m, err.text);
    } else {
        before->data_taken = true;
        end(m, NULL);
    }
}

/* ---- the transfer ---- */

static int make_order(struct alloc_move *m, const struct node *from, const char *token,
                      struct err *err)
{
    const struct move_source source = {
        .address = from->http_addr,
        .tls = from->tls_enabled,
        .path = arena_printf(m->a, "/v1/client/allocation/%s/snapshot", UUID_Z(&m->of)),
        .token = token,
        .user = task_home_user(&m->ar->home)};
    return source.path ? move_order_of(m->ar->home.env, m->a, &source, &m->roots, &m->spec, err)
                       : -ENOMEM;
}

static int fetch(struct alloc_move *m, struct err *err)
{
    static const struct fetch_unit_ops ops = {.progress = on_progress, .done = on_moved};
    struct task_home *h = &m->ar->home;
    if (!failing_since(m))
        tell_size(m, 0);
    struct uuid name; /* Each attempt has its own directory; earlier ones may not be removed yet. */
    uuid_random(&name);
    if (asprintf(&m->aside.path, "%s/" ALLOC_DIR_MOVE_PREFIX "%s", h->dir.path, UUID_Z(&name)) < 0)
        return -ENOMEM;
    int r = fetch_unit_make_target(m->ar->home.env, m->aside.path, err);
    const struct fetch_unit_spec s = {
        .order = &m->spec, .target = m->aside.path, .alloc = &h->id, .task = "data"};
    if (r == 0)
        r = fetch_unit_start(h->env, &s, &ops, m, &m->unit, err);
    if (r < 0)
        discard_target(m);
    return r;
}

/* ---- queries to the servers ---- */

static void ask(struct alloc_move *m, struct rpc_call *call, client_call_cb cb)
{
    const struct client_env *env = m->ar->home.env;
    m->call = call;
    if (call && env->calls->send(env->client, call, cb, m))
        return;
    m->call = NULL;
    again(m, "out of memory");
}

/* The token for the direct predecessor is stored under this allocation's ID, and that for an
 * earlier one under the source's ID. */
static const char *token_of(const struct alloc_move *m)
{
    const struct alloc_runner *ar = m->ar;
    bool direct = uuid_eq(&m->of, &ar->home.alloc->previous_allocation);
    return smap_get(&ar->allocs->move_tokens, UUID_Z(direct ? &ar->home.id : &m->of));
}

static void on_node(struct client *c unused_arg, struct rpc_call *call, void *user)
{
    struct alloc_move *m = user;
    const struct node_reply *reply = call->reply;
    const char *token = token_of(m);
    struct err err = {0};
    m->call = NULL;
    if (call->code && call->code != 404) {
        again(m, call->err.text);
    } else if (call->code || !reply->node || reply->node->status == NODE_DOWN) {
        look_back(m, "its node is down");
    } else if (m->is_lost && node_is_away(reply->node)) {
        look_back(m, "its node is lost");
    } else if (move_is_vain(reply->node, failing_since(m), now_wall())) {
        m->skipped = (struct uuid){0}; /* Going back would try this source for ever. */
        look_back(m, m->failure);
    } else if (!token) {
        failed(m, "the servers have not said that this node may read them");
    } else {
        int r = make_order(m, reply->node, token, &err);
        if (r == 0)
            r = fetch(m, &err);
        if (r < 0)
            failed(m, *err.text ? err.text : strerror(-r));
    }
}

/* The digest covers the tasks of the old group, which may have been renamed or removed since. */
static void ask_for_node(struct alloc_move *m, const struct allocation *before)
{
    const struct task_group *g =
        before->job ? job_find_group(before->job, before->task_group) : NULL;
    m->roots = (struct strs){0};
    arena_free(m->a);
    m->a = arena_new(0);
    if (!m->a || alloc_data_roots(m->a, g ? g : m->ar->home.group, &m->roots) < 0) {
        again(m, "out of memory");
        return;
    }
    struct rpc_call *call = m->ar->home.env->calls->begin(m->ar->home.env->client, "Node.GetNode");
    if (call)
        ((struct node_args *)call->args)->node_id = before->node_id;
    ask(m, call, on_node);
}

static void watch_cb(struct alloc_watch *watch, enum watched_state state,
                     const struct allocation *before)
{
    struct alloc_move *m = container_of(watch, struct alloc_move, watch);
    struct alloc_runner *here = allocs_find(m->ar->allocs, &m->of);
    m->older = before && alloc_passes_data(before) ? before->previous_allocation : (struct uuid){0};
    m->is_lost = state == WATCHED_LOST;
    if (m->is_lost && !alloc_has_begun(before)) {
        if (uuid_is_zero(&m->skipped))
            m->skipped = m->of;
        look_back(m, "its node is lost");
        return;
    }
    switch (state) {
    case WATCHED_FORGOTTEN:
        end(m, "the servers do not know it any more");
        break;
    case WATCHED_UNREADABLE:
        end(m, "the servers refuse to show it");
        break;
    case WATCHED_LOST: /* A node that has returned reports its allocations a little later. */
    case WATCHED_ENDED:
        if (here)
            take_here(m, here);
        else if (uuid_eq(&before->node_id, &m->ar->home.env->node_id))
            look_back(m, "this node has removed it");
        else
            ask_for_node(m, before);
        break;
    case WATCHED_RUNS_ON:
        /* The source's node has reconnected, and one of the two allocations will be stopped. If
         * that is this one, its poststop tasks would wait for ever. */
        if (alloc_runner_is_stopping(m->ar))
            end(m, "it runs on");
        else
            again(m, "it is back with its node");
        break;
    }
}

/* Removes the staging directories that an earlier agent has left. */
static void clear_away(const struct alloc_runner *ar)
{
    DIR *dir = opendir(ar->home.dir.path);
    for (const struct dirent *e; dir && (e = readdir(dir));) {
        char *path = NULL;
        if (has_prefix(e->d_name, ALLOC_DIR_MOVE_PREFIX) &&
            asprintf(&path, "%s/%s", ar->home.dir.path, e->d_name) >= 0)
            env_remove_fairly(ar->home.env, path, ar->home.alloc->ns);
    }
    if (dir)
        closedir(dir);
}

int alloc_move_begin(struct alloc_runner *ar, const struct uuid *of)
{
    struct alloc_move *m = steps_make_state(&ar->steps, &state_key, sizeof(*m));
    if (!m)
        return -ENOMEM;
    m->ar = ar;
    m->of = *of;
    if (alloc_watch_init(&m->watch, ar, watch_cb) < 0) {
        move_free(m);
        return -ENOMEM;
    }
    clear_away(ar);
    alloc_watch_start(&m->watch, &m->of, 0);
    return STEP_WAITS;
}
