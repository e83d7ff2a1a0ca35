// SPDX-License-Identifier: Apache-2.0
/* Carries out a volume_change in stages: record the intent, run the backend, record the result. The
 * `plans` table holds what differs between the operations. */
#include <errno.h>

#include "base/log.h"
#include "client/volume/keeper_parts.h"
#include "client/volume/plugin.h"
#include "client/volume/volume_dir.h"
#include "client/volume/volume_identity.h"

#define PLUGIN_TIMEOUT NSEC_MIN /* As in Nomad. */
#define UNCHANGED (-1)
#define FORGOTTEN (-2)

static const struct plan {
    int64_t before, after; /* The volume_phase to record, or UNCHANGED or FORGOTTEN. */
    enum maker_verb verb;  /* BACKEND_VERB_MAX if the backend has nothing to do. */
    bool alone;            /* Allowed only while the volume is not in use. */
    const char *done;      /* The log message on success, or NULL. */
} plans[KEEPER_TASK_MAX] = {
    [KEEPER_CREATE] = {UNCHANGED, VOLUME_PHASE_READY, MAKER_MAKE, false, "created"},
    [KEEPER_REGISTER] = {UNCHANGED, VOLUME_PHASE_READY, MAKER_VERB_MAX, false, "registered"},
    [KEEPER_DELETE] = {VOLUME_PHASE_REMOVING, FORGOTTEN, MAKER_REMOVE, true, "deleted"},
    [KEEPER_SNAPSHOT] = {UNCHANGED, UNCHANGED, MAKER_SNAPSHOT, false, NULL},
    [KEEPER_SNAPSHOT_DELETE] = {UNCHANGED, UNCHANGED, MAKER_SNAPSHOT_REMOVE, false, NULL},
    [KEEPER_RESTORE] = {VOLUME_PHASE_RESTORING, VOLUME_PHASE_READY, MAKER_RESTORE, true,
                        "restored"},
    [KEEPER_USAGE] = {UNCHANGED, UNCHANGED, MAKER_MEASURE, false, NULL},
    [KEEPER_FORGET] = {UNCHANGED, FORGOTTEN, MAKER_VERB_MAX, true,
                       "belongs to another node now, and no data were deleted"},
};

static void advance(struct volume_change *ch);

static void fail(struct volume_change *ch, int code, int error)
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
    if (r < 0 && !ch->error)
        fail(ch, 500,
             err_set(&ch->err, r, "the volume's record cannot be written: %s", strerror(-r)));
    advance(ch);
}

static int open_store(struct volume_keeper *k, struct err *err)
{
    return k->store ? 0 : record_store_create(k->env->loop, k->dir, &k->store, err);
}

/* Returns true if advance_change() will be called once the record is written, or false on
 * failure. */
static bool save(struct volume_change *ch, int64_t phase)
{
    cleanup_buf struct buf b = {0};
    struct volume_record *r = ch->volume->record;
    int e = open_store(ch->k, &ch->err);
    r->phase = phase;
    r->snapshot = phase == VOLUME_PHASE_RESTORING ? ch->snapshot : NULL;
    record_seal(&volume_record_kind, r, &b);
    r->snapshot = NULL; /* The string belongs to the change's arena. */
    if (e == 0)
        e = b.failed ? -ENOMEM : record_store_save(ch->k->store, &r->id, &b, true, on_saved, ch);
    if (e < 0)
        fail(ch, 500, e);
    return e == 0;
}

static void forget(struct volume_change *ch)
{
    struct known_volume *v = take_ptr(ch->volume);
    if (ch->k->store || open_store(ch->k, NULL) == 0)
        (void)record_store_remove(ch->k->store, &v->record->id);
    known_volume_free(v);
}

/* ---- the backend ---- */

/* Volumes of external plugins and privileged backends are measured like plain directories. */
static const struct volume_maker *maker_of(const struct volume_record *v, enum maker_verb verb)
{
    const struct volume_maker *m = volume_maker_find(v->plugin_id);
    return verb == MAKER_MEASURE && (!m || m->apart) ? &volume_maker_mkdir : m;
}

static int code_of(int error)
{
    return error == -EINVAL || error == -EOPNOTSUPP ? 400 : 500;
}

static void run_maker(struct env_work *w)
{
    struct volume_change *ch = container_of(w, struct volume_change, work);
    const struct volume_maker *m = maker_of(ch->want, ch->order.verb);
    ch->error = m->run(&ch->order, ch->a, &ch->result, &ch->err);
    if (ch->error == 0 && ch->order.verb == MAKER_MEASURE)
        ch->error = volume_identify(&ch->order, &ch->result, &ch->err);
}

static void on_made(struct env_work *w, struct client_env *env)
{
    struct volume_change *ch = container_of(w, struct volume_change, work);
    ch->works = false;
    for (size_t i = 0; env && i < ch->result.garbage.n; i++) /* Otherwise the next agent does. */
        env_remove_fairly(env, strdup(ch->result.garbage.items[i]), ch->want->ns);
    if (!env || !ch->k) {
        volume_change_drop(ch);
        return;
    }
    if (ch->error == -ENOENT && ch->what == KEEPER_USAGE)
        fail(ch, 404, err_wrap(&ch->err, ch->error, "unknown volume %s", UUID_Z(&ch->want->id)));
    else if (ch->error < 0)
        fail(ch, code_of(ch->error), ch->error);
    advance(ch);
}

static void on_made_apart(void *user, int error, int64_t bytes, const char *text)
{
    struct volume_change *ch = user;
    ch->unit = NULL;
    ch->result.path = volume_dir_path(&ch->order, ch->a);
    *(ch->order.verb == MAKER_MAKE ? &ch->result.capacity : &ch->result.used) = bytes;
    if (error < 0)
        fail(ch, code_of(error), err_set(&ch->err, error, "%s", text));
    advance(ch);
}

static void on_plugin(void *user, int error, struct str out, const char *text)
{
    struct volume_change *ch = user;
    ch->run = NULL;
    if (error < 0) {
        const char *said = plugin_error(ch->a, out);
        fail(ch, 500,
             err_set(&ch->err, error, "plugin \"%s\": %s%s%s", ch->want->plugin_id, text,
                     said ? ": " : "", nonull(said)));
    } else if (ch->order.verb == MAKER_MAKE) {
        int r = plugin_created(ch->a, out, &ch->result, &ch->err);
        if (r < 0)
            fail(ch, 500, err_wrap(&ch->err, r, "plugin \"%s\"", ch->want->plugin_id));
    }
    advance(ch);
}

static int ask_plugin(struct volume_change *ch)
{
    const struct client_config *cf = &ch->k->env->config;
    const struct plugin_place place = {.plugin_dir = cf->volume_plugin_dir,
                                       .volumes_dir = cf->volumes_dir,
                                       .node_pool = cf->node_pool,
                                       .node_id = &ch->k->env->node_id};
    struct plugin_command c = {.dir = cf->volume_plugin_dir,
                               .name = ch->want->plugin_id,
                               .operation = plugin_operation(ch->order.verb),
                               .timeout = PLUGIN_TIMEOUT,
                               .ns = ch->want->ns};
    if (isempty(c.name))
        return err_set(&ch->err, -EOPNOTSUPP, "not supported: snapshots of registered volumes");
    if (!c.operation)
        return err_set(&ch->err, -EOPNOTSUPP, "not supported: snapshots of volumes made by \"%s\"",
                       c.name);
    int r = plugin_environment(&place, &ch->order, ch->a, &c.environment);
    return r < 0 ? r : plugin_run_start(ch->k->env, &c, on_plugin, ch, &ch->run, &ch->err);
}

/* Returns true if the backend has been started. */
static bool act(struct volume_change *ch)
{
    const struct client_config *cf = &ch->k->env->config;
    enum maker_verb verb = plans[ch->what].verb;
    const struct volume_maker *maker = maker_of(ch->want, verb);
    if (ch->error || verb == MAKER_VERB_MAX || ch->describes ||
        (isempty(ch->want->plugin_id) && verb == MAKER_REMOVE))
        return false;
    ch->order = (struct maker_order){.verb = verb,
                                     .volume = ch->want,
                                     .snapshot = ch->snapshot,
                                     .volumes_dir = arena_strdup(ch->a, cf->volumes_dir),
                                     .run_dir = arena_strdup(ch->a, cf->run_dir),
                                     .thin_pool = cf->thin_pool,
                                     .create_marker = ch->create_marker,
                                     .remove_marker = ch->remove_marker};
    ch->result = (struct maker_result){.path = ch->want->host_path, .used = -1};
    if (maker && maker->apart) {
        int r = maker_unit_start(ch->k->env, &ch->order, on_made_apart, ch, &ch->unit, &ch->err);
        if (r < 0)
            fail(ch, code_of(r), r);
        return r == 0;
    }
    if (maker) {
        const bool walks_tree =
            verb == MAKER_MEASURE || verb == MAKER_SNAPSHOT || verb == MAKER_RESTORE;
        ch->work = (struct env_work){.run = run_maker,
                                     .done = on_made,
                                     .own_thread = true, /* A backend may wait for the helper. */
                                     .lane = walks_tree ? LANE_TREES : LANE_VOLUMES};
        ch->works = true;
        env_work_queue_fairly(ch->k->env, &ch->work, ch->want->ns);
        return true;
    }
    int r = ask_plugin(ch);
    if (r < 0)
        fail(ch, r == -ENOENT || r == -EACCES || r == -EOPNOTSUPP ? 400 : 500, r);
    return r == 0;
}

/* ---- the result ---- */

static int take_result(struct volume_change *ch)
{
    ch->want->phase = VOLUME_PHASE_READY;
    if (ch->order.verb == MAKER_MAKE && !isempty(ch->result.path)) {
        ch->want->host_path = ch->result.path;
        ch->want->capacity = ch->result.capacity;
    }
    return known_volume_set(ch->volume, ch->want);
}

static bool changes_record(const struct volume_change *ch)
{
    return plans[ch->what].after == VOLUME_PHASE_READY ||
           (ch->what == KEEPER_USAGE && ch->redefines);
}

/* Returns true if the record is being written. After an error the record returns to its previous
 * phase; that of a volume that was never created is removed later. */
static bool keep(struct volume_change *ch)
{
    const struct plan *p = &plans[ch->what];
    if (ch->error)
        return ch->phase != VOLUME_PHASE_MAKING && p->before != UNCHANGED && save(ch, ch->phase);
    if (!changes_record(ch))
        return false;
    int r = take_result(ch);
    if (r < 0)
        fail(ch, 503, r);
    return r == 0 && save(ch, VOLUME_PHASE_READY);
}

static struct volume *describe(struct arena *a, const struct volume_record *r)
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

static void answer(struct volume_change *ch)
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
        .described = ch->describes ? describe(call->arena, ch->want) : NULL,
        .used = ch->order.verb == MAKER_MAKE || !ch->order.volume ? -1 : ch->result.used};
    rpc_finish(call);
}

static void end(struct volume_change *ch)
{
    struct volume_keeper *k = ch->k;
    const struct plan *p = &plans[ch->what];
    bool gone = ch->error ? ch->phase == VOLUME_PHASE_MAKING : p->after == FORGOTTEN;
    if (ch->error)
        log_warn("client", "volume \"%s\" (%s): %s", nonull(ch->want->name), UUID_Z(&ch->want->id),
                 ch->err.text);
    else if (p->done && ch->is_requested)
        log_info("client", "volume \"%s\" (%s) %s", ch->want->name, UUID_Z(&ch->want->id), p->done);
    if (ch->volume)
        ch->volume->now = NULL;
    const bool is_news = ch->volume && (gone || (!ch->error && changes_record(ch)));
    if (is_news && gone)
        forget(ch);
    else if (is_news)
        ch->volume->there = true;
    if (is_news)
        k->ops->news(k->env);
    answer(ch);
    volume_change_drop(ch);
    k->go_on(k);
    k->settle(k);
    if (k->cleared)
        k->env->ops->ended(k->env);
}

void volume_change_begin(struct volume_change *ch, int refused)
{
    if (refused < 0)
        fail(ch, ch->code, refused);
    if (refused)
        ch->step = CHANGE_END;
    else
        ch->phase = ch->volume->record->phase;
    advance(ch);
}

bool volume_change_is_alone(const struct volume_change *ch)
{
    const struct volume_maker *m = volume_maker_find(ch->want->plugin_id);
    return plans[ch->what].alone || (ch->what == KEEPER_SNAPSHOT && m && m->copies);
}

static void advance(struct volume_change *ch)
{
    const struct plan *p = &plans[ch->what];
    for (;;) {
        switch (ch->step++) {
        case CHANGE_NOTE:
            if (ch->phase == VOLUME_PHASE_MAKING ? save(ch, VOLUME_PHASE_MAKING)
                                                 : p->before != UNCHANGED && save(ch, p->before))
                return;
            break;
        case CHANGE_ACT:
            if (act(ch))
                return;
            break;
        case CHANGE_KEEP:
            if (keep(ch))
                return;
            break;
        case CHANGE_END:
            end(ch);
            return;
        }
    }
}
