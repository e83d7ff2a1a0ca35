// SPDX-License-Identifier: Apache-2.0
#include "client/volume/volume_receive.h"

#include <errno.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

#include "base/log.h"
#include "base/percent.h"
#include "client/env/fetch_unit.h"
#include "client/env/migration_request.h"
#include "client/env/user_cache.h"
#include "client/volume/volume_copy.h"
#include "client/volume/volume_dir.h"
#include "drivers/limits.h"
#include "rpc/messages_volume.h"

/* The receiver remembers the path of every directory until the end. */
enum { RECEIVER_MB = 1024 };

struct transfer {
    struct list node; /* In client_env.transfers. */
    struct arena *a;  /* Holds this struct. */
    struct client_env *env;
    struct uuid id;
    const char *name, *snapshot;
    struct rpc_call *call; /* NULL while no caller waits. */
    struct fetch_unit *unit;
    struct fetch_spec request;
    const char *path;
    bool stages, is_from_stage; /* These and `used` are copied from node_volume_args. */
    int64_t used;
};

/* --- staged data --- */

static const char *stage_path(const struct client_env *env, struct arena *a, const struct uuid *id)
{
    const struct volume_record r = {.id = *id};
    const struct backend_request req = {.volume = &r, .volumes_dir = env->config.volumes_dir};
    return volume_stage_path(&req, a);
}

static const char *staged_file(const struct client_env *env, struct arena *a, const struct uuid *id)
{
    const char *dir = stage_path(env, a, id);
    return dir ? arena_printf(a, "%s/" FETCH_STAGED_FILE, dir) : NULL;
}

static void discard_stage(struct client_env *env, const struct uuid *id)
{
    cleanup_arena struct arena *a = arena_new(0);
    const struct backend_request req = {.volumes_dir = nonull(env->config.volumes_dir)};
    const char *path = a && *req.volumes_dir ? stage_path(env, a, id) : NULL;
    struct backend_result result = {0};
    if (path && volume_discard(&req, a, path, &result, NULL) == 0 && result.garbage.n)
        env_remove_later(env, strdup(result.garbage.items[0]));
}

/* The volume may have a file system or a quota of its own. The archive's size is an estimate. */
static int check_room(const struct transfer *f, struct err *err)
{
    const char *archive = staged_file(f->env, f->a, &f->id);
    struct statvfs fs;
    struct stat st;
    char needed[24], available[24];
    if (!archive || f->used < 0 || stat(archive, &st) < 0 || statvfs(f->path, &fs) < 0)
        return 0;
    const uint64_t size = (uint64_t)st.st_blocks * 512,
                   room = fs.f_bavail * fs.f_frsize + (uint64_t)f->used;
    return size <= room
               ? 0
               : err_set(err, -ENOSPC, "the data need %s, but the old copy has room for %s",
                         size_text(size, needed), size_text(room, available));
}

/* --- transfers --- */

static struct transfer *find_transfer(struct client_env *env, const struct uuid *id)
{
    list_for_each (it, &env->transfers) {
        struct transfer *f = list_item(it, struct transfer, node);
        if (uuid_eq(&f->id, id))
            return f;
    }
    return NULL;
}

bool volume_is_staged(struct client_env *env, struct arena *a, const struct uuid *id)
{
    const char *path = find_transfer(env, id) ? NULL : staged_file(env, a, id);
    return path && access(path, F_OK) == 0;
}

static void transfer_free(struct transfer *f)
{
    list_del(&f->node);
    f->unit = fetch_unit_cancel(f->unit);
    arena_free(f->a);
}

/* The caller has disconnected. A transfer continues unless it stages data, which nobody might ask
 * for again. */
static void on_cancel(struct rpc_call *call)
{
    struct transfer *f = call->waiter;
    f->call = NULL;
    call->cancel = NULL;
    rpc_fail(call, 503, "the caller has left");
    if (!f->stages)
        return;
    discard_stage(f->env, &f->id);
    transfer_free(f);
}

static void send_response(struct transfer *f, int r, const char *why)
{
    struct rpc_call *call = take_ptr(f->call);
    if (!call)
        return;
    call->cancel = NULL;
    struct node_volume_reply *reply = r < 0 ? NULL : rpc_reply(call);
    if (!reply) {
        rpc_fail(call, 500, "%s", r < 0 ? why : "out of memory");
        return;
    }
    reply->id = f->id;
    reply->name = arena_strdup(call->arena, f->name);
    rpc_finish(call);
}

static void on_done(void *user, const struct oneshot_result *result)
{
    struct transfer *f = user;
    struct err why;
    f->unit = NULL;
    if (result->oom_killed)
        err_set(&why, 0, "receiving it needs too much memory (the limit is %d MiB)", RECEIVER_MB);
    else
        err_set(&why, 0, "%s", result->text);
    const int r = result->error ?: f->stages ? check_room(f, &why) : 0;
    if (r < 0)
        log_warn("client", "volume \"%s\" (%s): its data did not come: %s", f->name, UUID_Z(&f->id),
                 why.text);
    else if (!f->stages)
        log_info("client", "volume \"%s\" (%s) has its data from another node", f->name,
                 UUID_Z(&f->id));
    if (r < 0 ? f->stages : f->is_from_stage) /* It stays while the copy is half replaced. */
        discard_stage(f->env, &f->id);
    send_response(f, r, why.text);
    transfer_free(f);
}

const char *volume_local_snapshot(const struct client_env *env, struct arena *a,
                                  const struct host_volume *v, const char *name)
{
    const struct volume_record r = {.id = v->id};
    const struct backend_request req = {
        .volume = &r, .snapshot = name, .volumes_dir = env->config.volumes_dir};
    const char *path;
    return volume_snapshot_path(&req, a, &path, NULL) == 0 && access(path, F_OK) == 0 ? path : NULL;
}

static const char *escape_for_url(struct arena *a, const char *z)
{
    cleanup_buf struct buf b = {0};
    percent_encode(&b, str_of(z));
    return b.failed ? NULL : arena_strndup(a, nonull(b.p), b.n);
}

static int start_transfer(struct transfer *f, const struct host_volume *v,
                          const struct node_volume_args *args, struct err *err)
{
    static const struct fetch_unit_ops ops = {.done = on_done};
    static const struct slot_limits limits = {"moves of volumes", .per_namespace = 4};
    const char *all = ".", *task = arena_printf(f->a, "volume-%s", UUID_Z(&f->id)),
               *snapshot = escape_for_url(f->a, f->snapshot);
    struct strs roots = {0};
    const struct migration_source from = {
        .address = args->from_address,
        .tls = args->from_tls,
        .path = arena_printf(f->a, "/v1/client/volume/%s/snapshot?node_id=%s&snapshot=%s",
                             UUID_Z(&f->id), UUID_Z(&args->from_node), nonull(snapshot)),
        .token = args->from_token,
        .user = user_unprivileged(f->env)};
    int r = task && from.path && snapshot ? strs_add(f->a, &roots, all) : -ENOMEM;
    if (r == 0)
        r = migration_request_build(f->env, f->a, &from, &roots, &f->request, err);
    const char *target = f->stages ? stage_path(f->env, f->a, &f->id) : v->path,
               *content = f->is_from_stage ? staged_file(f->env, f->a, &f->id) : NULL;
    if (r == 0 && (!target || (f->is_from_stage && !content)))
        r = -ENOMEM;
    if (r == 0 && f->stages) {
        discard_stage(f->env, &f->id);
        r = mkdir(target, 0700) < 0 ? err_errno(err, -errno, "cannot make %s", target) : 0;
    }
    f->request.stages = f->stages;
    const struct fetch_unit_spec s = {.order = &f->request,
                                      .target = target,
                                      .content = content,
                                      .task = task,
                                      .extra_memory_mb = RECEIVER_MB - FETCHER_MB,
                                      .slot = {&limits, .ns = nonull(args->c.ns)}};
    return r < 0 ? r : fetch_unit_start(f->env, &s, &ops, f, &f->unit, err);
}

static struct transfer *transfer_new(struct client_env *env, const struct host_volume *v,
                                     const struct node_volume_args *args)
{
    struct arena *a = arena_new(0);
    struct transfer *f = a ? arena_new_of(a, struct transfer) : NULL;
    if (!f || !(f->name = arena_strdup(a, v->name)) || !(f->path = arena_strdup(a, v->path)) ||
        !(f->snapshot = arena_strdup(a, nonull(args->snapshot)))) {
        arena_free(a);
        return NULL;
    }
    f->a = a;
    f->env = env;
    f->id = v->id;
    f->stages = args->stage;
    f->used = args->used;
    f->is_from_stage = args->from_stage;
    list_add_tail(&env->transfers, &f->node);
    return f;
}

void volume_receive(struct client_env *env, const struct host_volume *v, struct rpc_call *call)
{
    const struct node_volume_args *args = call->args;
    struct err err = {0};
    struct transfer *f = find_transfer(env, &v->id);
    bool fresh = !f;
    if (!isempty(args->snapshot) && volume_local_snapshot(env, call->arena, v, args->snapshot)) {
        if (rpc_reply(call))
            rpc_finish(call);
        else
            rpc_fail(call, 503, "out of memory");
        return;
    }
    if (fresh && !(f = transfer_new(env, v, args))) {
        rpc_fail(call, 503, "out of memory");
        return;
    }
    if (f->call || !streq(f->snapshot, args->snapshot) || f->stages != args->stage) {
        rpc_fail(call, 409, "the data of volume %s are on their way", UUID_Z(&f->id));
        return;
    }
    f->call = call;
    call->cancel = on_cancel;
    call->waiter = f;
    int r = fresh ? start_transfer(f, v, call->args, &err) : 0;
    if (r < 0) {
        send_response(f, r, *err.text ? err.text : strerror(-r));
        transfer_free(f);
    }
}

void volume_receive_cancel(struct client_env *env, const struct uuid *id, const char *why)
{
    struct transfer *f = find_transfer(env, id);
    discard_stage(env, id);
    if (!f)
        return;
    send_response(f, -ECANCELED, why);
    transfer_free(f);
}

void volume_receive_cancel_all(struct client_env *env)
{
    list_for_each_safe (it, &env->transfers) {
        struct transfer *f = list_item(it, struct transfer, node);
        send_response(f, -ECANCELED, "agent is shutting down");
        transfer_free(f);
    }
}
