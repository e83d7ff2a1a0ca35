// SPDX-License-Identifier: Apache-2.0
/* Carries out a volume_change in stages: record the intent, run the backend, verify the directory,
 * record the result. The `plans` table holds what differs between the operations. */
#include <errno.h>

#include "base/log.h"
#include "client/volume/manager_internal.h"
#include "client/volume/plugin.h"
#include "client/volume/volume_copy.h"
#include "client/volume/volume_dir.h"
#include "client/volume/volume_identity.h"

#define PLUGIN_TIMEOUT NSEC_MIN /* As in Nomad. */
#define UNCHANGED (-1)
#define FORGOTTEN (-2)

static const struct plan {
    int64_t before, after;  /* The volume_phase to record, or UNCHANGED or FORGOTTEN. */
    enum backend_verb verb; /* BACKEND_VERB_MAX if the backend has nothing to do. */
    bool exclusive;         /* Allowed only while the volume is not in use. */
    const char *done;       /* The log message on success, or NULL. */
} plans[MANAGER_OP_MAX] = {
    [MANAGER_OP_CREATE] = {UNCHANGED, VOLUME_PHASE_READY, BACKEND_CREATE, false, "created"},
    [MANAGER_OP_REGISTER] = {UNCHANGED, VOLUME_PHASE_READY, BACKEND_VERB_MAX, false, "registered"},
    [MANAGER_OP_DELETE] = {VOLUME_PHASE_REMOVING, FORGOTTEN, BACKEND_REMOVE, true, "deleted"},
    [MANAGER_OP_SNAPSHOT] = {UNCHANGED, UNCHANGED, BACKEND_SNAPSHOT, false, NULL},
    [MANAGER_OP_SNAPSHOT_DELETE] = {UNCHANGED, UNCHANGED, BACKEND_SNAPSHOT_REMOVE, false, NULL},
    [MANAGER_OP_RESTORE] = {VOLUME_PHASE_RESTORING, VOLUME_PHASE_READY, BACKEND_RESTORE, true,
                            "restored"},
    [MANAGER_OP_USAGE] = {UNCHANGED, UNCHANGED, BACKEND_MEASURE, false, NULL},
    [MANAGER_OP_FORGET] = {UNCHANGED, FORGOTTEN, BACKEND_VERB_MAX, true,
                           "belongs to another node now, and no data were deleted"},
};

static void advance_change(struct volume_change *ch);

static void fail_change(struct volume_change *ch, int code, int error)
{
    ch->code = code;
    ch->error = error;
    if (!*ch->err.text)
        err_errno(&ch->err, error, "volume \"%s\"", nonull(ch->want->name));
}

/* ---- the record ---- */

static void on_saved(void *user, int r)
{
    struct volume_change *ch = user;
    /* A full disk must not prevent the deletion that frees it. The servers repeat one that fails.
     */
    const bool frees_space = ch->op == MANAGER_OP_DELETE && (r == -ENOSPC || r == -EDQUOT);
    if (r < 0 && !ch->error && !frees_space)
        fail_change(
            ch, 500,
            err_set(&ch->err, r, "the volume's record cannot be written: %s", strerror(-r)));
    advance_change(ch);
}

static int open_store(struct volume_manager *mgr, struct err *err)
{
    return mgr->store ? 0 : record_store_create(mgr->env->loop, mgr->dir, &mgr->store, err);
}

/* Returns true if advance_change() will be called once the record is written, or false on
 * failure. */
static bool save_record(struct volume_change *ch, int64_t phase)
{
    cleanup_buf struct buf b = {0};
    struct volume_record *r = ch->volume->record;
    int e = open_store(ch->mgr, &ch->err);
    r->phase = phase;
    if (phase != VOLUME_PHASE_RESTORING)
        r->snapshot = NULL;
    else if (ch->op == MANAGER_OP_RESTORE && !streq(r->snapshot, ch->snapshot))
        r->snapshot = arena_strdup(ch->volume->a, ch->snapshot); /* A retry needs it. */
    record_serialize(&volume_record_kind, r, &b);
    if (e == 0)
        e = b.failed ? -ENOMEM : record_store_save(ch->mgr->store, &r->id, &b, true, on_saved, ch);
    if (e < 0)
        fail_change(ch, 500, e);
    return e == 0;
}

static void forget_volume(struct volume_change *ch)
{
    struct known_volume *v = take_ptr(ch->volume);
    if (ch->mgr->store || open_store(ch->mgr, NULL) == 0)
        (void)record_store_remove(ch->mgr->store, &v->record->id);
    known_volume_free(v);
}

/* ---- the backend ---- */

/* Volumes of external plugins and privileged backends are measured like plain directories. */
static const struct volume_backend *choose_backend(const struct volume_record *v,
                                                   enum backend_verb verb)
{
    const struct volume_backend *m = volume_backend_find(v->plugin_id);
    return verb == BACKEND_MEASURE && (!m || m->privileged) ? &volume_backend_mkdir : m;
}

static int http_code_of(int error)
{
    return error == -EINVAL || error == -EOPNOTSUPP ? 400 : 500;
}

/* While a volume has two copies, each node identifies its directory, so that neither copy is given
 * up for a directory that has replaced the other. External plugins are always checked. */
static int check_guarded_directory(const struct volume_change *ch, struct err *err)
{
    const bool is_filled = ch->op == MANAGER_OP_CREATE && ch->want->arriving;
    return ch->want->inode && !is_filled &&
                   (ch->op == MANAGER_OP_CREATE || ch->op == MANAGER_OP_USAGE)
               ? volume_check_original(ch->want, ch->must_be_original, err)
               : 0;
}

/* A move begins on its target with the creation, and on its source with the search for a marker. */
static int update_guard(struct volume_change *ch)
{
    const bool begins = (ch->op == MANAGER_OP_CREATE && ch->want->arriving) || ch->remove_marker;
    if (begins || ch->drops_copy || ch->op == MANAGER_OP_RESTORE)
        ch->want->inode = ch->want->birth_time = 0;
    return begins ? volume_verify(ch->want, ch->result.path, &ch->err) : 0;
}

static void run_backend(struct env_work *w)
{
    struct volume_change *ch = container_of(w, struct volume_change, work);
    const struct volume_backend *m = choose_backend(ch->want, ch->request.verb);
    const bool is_own = m == volume_backend_find(ch->want->plugin_id);
    ch->error = (is_own ? check_guarded_directory(ch, &ch->err) : 0)
                    ?: m->run(&ch->request, ch->a, &ch->result, &ch->err);
    if (ch->error == 0 && is_own)
        ch->error = update_guard(ch);
    if (ch->error || ch->request.verb != BACKEND_MEASURE)
        return;
    ch->error = volume_identify(&ch->request, &ch->result, &ch->err);
    if (ch->vouches || ch->create_marker || ch->remove_marker)
        ch->result.lists_snapshots =
            volume_list_snapshots(&ch->request, ch->a, &ch->result.snapshots) == 0;
}

static void on_backend_done(struct env_work *w, struct client_env *env)
{
    struct volume_change *ch = container_of(w, struct volume_change, work);
    ch->work_pending = false;
    for (size_t i = 0; env && i < ch->result.garbage.n; i++) /* Otherwise the next agent does. */
        env_remove_fairly(env, strdup(ch->result.garbage.items[i]), ch->want->ns);
    if (!env || !ch->mgr) {
        volume_change_drop(ch);
        return;
    }
    if (ch->error == -ENOENT && ch->op == MANAGER_OP_USAGE)
        fail_change(ch, 404,
                    err_wrap(&ch->err, ch->error, "unknown volume %s", UUID_Z(&ch->want->id)));
    else if (ch->error < 0)
        fail_change(ch, http_code_of(ch->error), ch->error);
    advance_change(ch);
}

static void on_unit_done(void *user, int error, int64_t bytes, const char *text)
{
    struct volume_change *ch = user;
    ch->unit = NULL;
    ch->result.path = volume_dir_path(&ch->request, ch->a);
    *(ch->request.verb == BACKEND_CREATE ? &ch->result.capacity : &ch->result.used) = bytes;
    if (error < 0)
        fail_change(ch, http_code_of(error), err_set(&ch->err, error, "%s", text));
    advance_change(ch);
}

static void on_plugin_done(void *user, int error, struct str out, const char *text)
{
    struct volume_change *ch = user;
    ch->run = NULL;
    if (error < 0) {
        const char *message = plugin_parse_error(ch->a, out);
        fail_change(ch, 500,
                    err_set(&ch->err, error, "plugin \"%s\": %s%s%s", ch->want->plugin_id, text,
                            message ? ": " : "", nonull(message)));
    } else if (ch->request.verb == BACKEND_CREATE) {
        int r = plugin_parse_created(ch->a, out, &ch->result, &ch->err);
        if (r < 0)
            fail_change(ch, 500, err_wrap(&ch->err, r, "plugin \"%s\"", ch->want->plugin_id));
    }
    advance_change(ch);
}

static int start_plugin(struct volume_change *ch)
{
    const struct client_config *cf = &ch->mgr->env->config;
    const struct plugin_node_info place = {.plugin_dir = cf->volume_plugin_dir,
                                           .volumes_dir = cf->volumes_dir,
                                           .node_pool = cf->node_pool,
                                           .node_id = &ch->mgr->env->node_id};
    struct plugin_command c = {.dir = cf->volume_plugin_dir,
                               .name = ch->want->plugin_id,
                               .operation = plugin_operation(ch->request.verb),
                               .timeout = PLUGIN_TIMEOUT,
                               .ns = ch->want->ns};
    if (isempty(c.name))
        return err_set(&ch->err, -EOPNOTSUPP, "not supported: snapshots of registered volumes");
    if (!c.operation)
        return err_set(&ch->err, -EOPNOTSUPP, "not supported: snapshots of volumes made by \"%s\"",
                       c.name);
    int r = plugin_environment(&place, &ch->request, ch->a, &c.environment);
    return r < 0 ? r : plugin_run_start(ch->mgr->env, &c, on_plugin_done, ch, &ch->run, &ch->err);
}

/* Returns true if the backend has been started. */
static bool start_backend(struct volume_change *ch)
{
    const struct client_config *cf = &ch->mgr->env->config;
    enum backend_verb verb = plans[ch->op].verb;
    const struct volume_backend *backend = choose_backend(ch->want, verb);
    if (ch->error || verb == BACKEND_VERB_MAX || ch->describes ||
        (isempty(ch->want->plugin_id) && verb == BACKEND_REMOVE))
        return false;
    ch->request = (struct backend_request){.verb = verb,
                                           .volume = ch->want,
                                           .snapshot = ch->snapshot,
                                           .volumes_dir = arena_strdup(ch->a, cf->volumes_dir),
                                           .run_dir = arena_strdup(ch->a, cf->run_dir),
                                           .thin_pool = cf->settings->host_volume_thin_pool,
                                           .create_marker = ch->create_marker,
                                           .remove_marker = ch->remove_marker,
                                           .vouches = ch->vouches};
    ch->result = (struct backend_result){.path = ch->want->host_path, .used = -1};
    if (backend && backend->privileged) {
        int r =
            backend_unit_start(ch->mgr->env, &ch->request, on_unit_done, ch, &ch->unit, &ch->err);
        if (r < 0)
            fail_change(ch, http_code_of(r), r);
        return r == 0;
    }
    if (backend) {
        const bool walks_tree =
            verb == BACKEND_MEASURE || verb == BACKEND_SNAPSHOT || verb == BACKEND_RESTORE;
        ch->work = (struct env_work){.run = run_backend,
                                     .done = on_backend_done,
                                     .own_thread = true, /* A backend may wait for the helper. */
                                     .lane = walks_tree ? LANE_TREES : LANE_VOLUMES};
        ch->work_pending = true;
        env_work_queue_fairly(ch->mgr->env, &ch->work, ch->want->ns);
        return true;
    }
    int r = start_plugin(ch);
    if (r < 0)
        fail_change(ch, r == -ENOENT || r == -EACCES || r == -EOPNOTSUPP ? 400 : 500, r);
    return r == 0;
}

/* ---- the directory ---- */

static void run_verification(struct env_work *w)
{
    struct volume_change *ch = container_of(w, struct volume_change, work);
    ch->error = volume_verify(ch->want, ch->result.path ?: ch->want->host_path, &ch->err);
}

/* A plugin has to run first, because it may mount the volume. Most plugins then create a missing
 * directory without saying so. Returns true if the check has been started. */
static bool start_verification(struct volume_change *ch)
{
    const bool registers = ch->op == MANAGER_OP_REGISTER;
    if (ch->error || !(registers || ch->op == MANAGER_OP_CREATE) ||
        volume_backend_find(ch->want->plugin_id))
        return false;
    if (registers && ch->is_requested) /* The operator vouches for the directory. */
        ch->want->inode = ch->want->birth_time = 0;
    ch->work = (struct env_work){
        .run = run_verification, .done = on_backend_done, .own_thread = true, .lane = LANE_VOLUMES};
    ch->work_pending = true;
    env_work_queue_fairly(ch->mgr->env, &ch->work, ch->want->ns);
    return true;
}

/* ---- the result ---- */

static int apply_result(struct volume_change *ch)
{
    ch->want->phase = VOLUME_PHASE_READY;
    if (ch->request.verb == BACKEND_CREATE && !isempty(ch->result.path)) {
        ch->want->host_path = ch->result.path;
        ch->want->capacity = ch->result.capacity;
    }
    return known_volume_set(ch->volume, ch->want);
}

static bool changes_record(const struct volume_change *ch)
{
    return plans[ch->op].after == VOLUME_PHASE_READY ||
           (ch->op == MANAGER_OP_USAGE && (ch->redefines || ch->remove_marker));
}

/* Returns true if the record is being written. After an error the record returns to its previous
 * phase; that of a volume that was never created is removed later. */
static bool commit_result(struct volume_change *ch)
{
    const struct plan *p = &plans[ch->op];
    if (ch->error)
        return ch->phase != VOLUME_PHASE_CREATING && p->before != UNCHANGED &&
               save_record(ch, ch->phase);
    if (!changes_record(ch))
        return false;
    int r = apply_result(ch);
    if (r < 0)
        fail_change(ch, 503, r);
    return r == 0 && save_record(ch, VOLUME_PHASE_READY);
}

static struct volume *describe_volume(struct arena *a, const struct volume_record *r)
{
    const struct volume v = {.id = r->id,
                             .ns = r->ns,
                             .name = r->name,
                             .plugin_id = r->plugin_id,
                             .constraints = r->constraints,
                             .capacity_min = r->capacity_min,
                             .capacity_max = r->capacity_max,
                             .capacity = r->capacity,
                             .capabilities = r->capabilities,
                             .parameters = r->parameters,
                             .host_path = r->host_path,
                             .create_time = r->create_time};
    return model_copy(&volume_schema, a, &v);
}

static void send_response(struct volume_change *ch)
{
    struct rpc_call *call = take_ptr(ch->call);
    if (!call)
        return;
    call->cancel = NULL;
    struct node_volume_reply *reply = ch->error ? NULL : rpc_reply(call);
    if (!reply) {
        rpc_fail(call, ch->error ? ch->code : 503, "%s",
                 ch->error ? ch->err.text : "out of memory");
        return;
    }
    *reply = (struct node_volume_reply){
        .id = ch->want->id,
        .name = arena_strdup(call->arena, ch->want->name),
        .host_path = arena_strdup(call->arena, ch->want->host_path),
        .capacity = ch->want->capacity,
        .inode = ch->result.inode,
        .birth_time = ch->result.birth_time,
        .marker_done = ch->result.marker_done,
        .described = ch->describes ? describe_volume(call->arena, ch->want) : NULL,
        .used = ch->request.verb == BACKEND_CREATE || !ch->request.volume ? -1 : ch->result.used};
    reply->lists_snapshots = ch->result.lists_snapshots;
    for (size_t i = 0; reply->lists_snapshots && i < ch->result.snapshots.n; i++) {
        const char *name = arena_strdup(call->arena, ch->result.snapshots.items[i]);
        reply->lists_snapshots = name && strs_add(call->arena, &reply->snapshots, name) == 0;
    }
    rpc_finish(call);
}

static void mark_available(struct known_volume *v)
{
    if (v->failure)
        log_info("client", "volume \"%s\" (%s) is available again", v->record->name,
                 UUID_Z(&v->record->id));
    free(take_ptr(v->failure));
    v->available = true;
}

/* Returns the volume that the change's error makes or leaves unavailable, or NULL. */
static struct known_volume *find_failed_volume(const struct volume_change *ch)
{
    struct known_volume *v = ch->error ? known_volume_find(ch->mgr, &ch->want->id) : NULL;
    return v && (ch->error == -ENOMEDIUM || (!ch->is_requested && !v->available)) ? v : NULL;
}

/* Returns whether the reason is new. */
static bool mark_unavailable(struct known_volume *v, const struct volume_change *ch)
{
    if (streq(v->failure, ch->err.text))
        return false;
    free(v->failure);
    v->failure = strdup(ch->err.text);
    v->is_missing = ch->error == -ENOMEDIUM;
    v->available = false;
    return true;
}

static void finish_change(struct volume_change *ch)
{
    struct volume_manager *mgr = ch->mgr;
    const struct plan *p = &plans[ch->op];
    bool gone = ch->error ? ch->phase == VOLUME_PHASE_CREATING : p->after == FORGOTTEN;
    struct known_volume *failed = gone ? NULL : find_failed_volume(ch);
    const bool has_new_failure = failed && mark_unavailable(failed, ch);
    if (ch->error && (!failed || has_new_failure))
        log_warn("client", "volume \"%s\" (%s): %s", nonull(ch->want->name), UUID_Z(&ch->want->id),
                 ch->err.text);
    else if (!ch->error && p->done && ch->is_requested)
        log_info("client", "volume \"%s\" (%s) %s", ch->want->name, UUID_Z(&ch->want->id), p->done);
    if (ch->volume)
        ch->volume->change = NULL;
    const bool has_changed = ch->volume && (gone || (!ch->error && changes_record(ch)));
    if (has_changed && gone)
        forget_volume(ch);
    else if (has_changed)
        mark_available(ch->volume);
    if (has_changed || has_new_failure)
        mgr->ops->changed(mgr->env);
    send_response(ch);
    volume_change_drop(ch);
    mgr->dispatch(mgr);
    mgr->check_ready(mgr);
    if (mgr->cleared)
        mgr->env->ops->work_done(mgr->env);
}

void volume_change_begin(struct volume_change *ch, int refused)
{
    if (refused < 0)
        fail_change(ch, ch->code, refused);
    if (refused)
        ch->stage = CHANGE_END;
    else
        ch->phase = ch->volume->record->phase;
    advance_change(ch);
}

bool volume_change_is_exclusive(const struct volume_change *ch)
{
    const struct volume_backend *m = volume_backend_find(ch->want->plugin_id);
    return plans[ch->op].exclusive || (ch->op == MANAGER_OP_SNAPSHOT && m && m->copies);
}

static void advance_change(struct volume_change *ch)
{
    const struct plan *p = &plans[ch->op];
    for (;;) {
        switch (ch->stage++) {
        case CHANGE_RECORD_INTENT:
            if (ch->phase == VOLUME_PHASE_CREATING
                    ? save_record(ch, VOLUME_PHASE_CREATING)
                    : p->before != UNCHANGED && save_record(ch, p->before))
                return;
            break;
        case CHANGE_RUN_BACKEND:
            if (start_backend(ch))
                return;
            break;
        case CHANGE_VERIFY:
            if (start_verification(ch))
                return;
            break;
        case CHANGE_COMMIT:
            if (commit_result(ch))
                return;
            break;
        case CHANGE_END:
            finish_change(ch);
            return;
        }
    }
}
