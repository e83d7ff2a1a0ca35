// SPDX-License-Identifier: Apache-2.0
/* Turns a request from the servers into a volume_change, validates it, and starts it once no other
 * change of that volume is in progress. */
#include <errno.h>

#include "base/log.h"
#include "client/volume/manager_internal.h"
#include "client/volume/volume_dir.h"

/* ---- validation ---- */

static int refuse_change(struct volume_change *ch, int code, int error)
{
    ch->code = code;
    return error;
}

static bool is_name_taken(const struct volume_manager *mgr, const char *name)
{
    return omap_get(&mgr->env->config.volumes, name) || known_volume_named(mgr, name);
}

/* A privileged backend is accepted even if its probe has failed, because it explains the error
 * itself. */
static bool is_backend_available(const struct volume_manager *mgr, const char *backend)
{
    const struct volume_backend *m = volume_backend_find(backend);
    return !m || smap_get(&mgr->backends, backend) ||
           (m->privileged && m->is_available(&mgr->env->config));
}

static int check_new(struct volume_change *ch)
{
    const struct volume_record *v = ch->want;
    if (uuid_is_zero(&v->id) || isempty(v->name))
        return refuse_change(ch, 400,
                             err_set(&ch->err, -EINVAL, "a volume needs an ID and a name"));
    if (is_name_taken(ch->mgr, v->name))
        return refuse_change(
            ch, 409,
            err_set(&ch->err, -EEXIST, "volume name \"%s\" already exists on this node", v->name));
    if (isempty(ch->mgr->env->config.volumes_dir) || !is_backend_available(ch->mgr, v->plugin_id))
        return refuse_change(
            ch, 400,
            err_set(&ch->err, -EOPNOTSUPP, "this node has no plugin \"%s\"", nonull(v->plugin_id)));
    return 0;
}

static int check_path(struct volume_change *ch)
{
    const char *path = ch->want->host_path;
    if (!has_prefix(path, "/"))
        return refuse_change(
            ch, 400, err_set(&ch->err, -EINVAL, "host path \"%s\" is not absolute", nonull(path)));
    return access(path, F_OK) == 0
               ? 0
               : refuse_change(ch, 400,
                               err_errno(&ch->err, -errno, "could not verify host path for \"%s\"",
                                         ch->want->name));
}

static int check_users(struct volume_change *ch)
{
    const struct volume_manager *mgr = ch->mgr;
    const char *user = ch->is_requested && ch->volume
                           ? mgr->ops->user_of(mgr->env, ch->a, ch->volume->record->name)
                           : NULL;
    return user ? refuse_change(ch, 409,
                                err_set(&ch->err, -EBUSY, "volume \"%s\" is in use by %s",
                                        ch->volume->record->name, user))
                : 0;
}

/* A repeated or outdated request to receive the volume does not make a complete copy partial. */
static void merge_definition(struct volume_record *all, const struct volume_record *w)
{
    all->create_time = w->create_time;
    all->capabilities = w->capabilities;
    all->constraints = w->constraints;
    all->arriving &= w->arriving;
}

/* An old copy whose directory is lost makes way for the data that are coming. */
static void begin_anew(struct volume_change *ch, struct volume_record *all)
{
    all->phase = ch->volume->record->phase = VOLUME_PHASE_CREATING;
    all->arriving = true;
    all->since = ch->want->since;
    all->inode = all->birth_time = 0;
}

/* Merges the request into the existing record. Fields that the request omits stay as they are. */
static int merge_request(struct volume_change *ch)
{
    const struct volume_record *had = ch->volume->record;
    struct volume_record *w = ch->want;
    bool changes = ch->op == MANAGER_OP_CREATE || ch->op == MANAGER_OP_REGISTER;
    const int64_t min = w->capacity_min, max = w->capacity_max;
    const char *path = w->host_path;
    struct volume_record *all = model_copy(&volume_record_schema, ch->a, had);
    if (!all)
        return refuse_change(ch, 503, -ENOMEM);
    if (ch->is_requested && changes && isempty(had->plugin_id) != (ch->op == MANAGER_OP_REGISTER))
        return refuse_change(ch, 409,
                             err_set(&ch->err, -EEXIST, "volume \"%s\" was %s", had->name,
                                     isempty(had->plugin_id) ? "registered, not made by a plugin"
                                                             : "made by a plugin"));
    if (changes && (min || max)) {
        all->capacity_min = min;
        all->capacity_max = max;
    }
    if (changes && w->parameters.n)
        all->parameters = w->parameters;
    if (ch->op == MANAGER_OP_REGISTER && w->capacity)
        all->capacity = w->capacity;
    if (ch->op == MANAGER_OP_REGISTER && !isempty(path))
        all->host_path = path;
    if (ch->redefines)
        merge_definition(all, w);
    if (ch->op == MANAGER_OP_CREATE && ch->is_requested && w->arriving && !ch->must_exist &&
        !ch->volume->available && ch->volume->is_missing)
        begin_anew(ch, all);
    if (ch->from_stage) {
        all->arriving = true;
        all->since = w->since;
    }
    all->since = MAX(all->since, ch->returned_at);
    ch->want = all;
    return 0;
}

/* Without a record, the path in a request may be one that another node has reported, and a plugin
 * would delete it as root. A volume that moves here keeps a path, because recovery_op() needs
 * one. */
static int replace_foreign_path(struct volume_change *ch)
{
    const struct backend_request req = {.volume = ch->want,
                                        .volumes_dir = nonull(ch->mgr->env->config.volumes_dir)};
    const char *own = volume_dir_path(&req, ch->a);
    if (!own)
        return refuse_change(ch, 503, -ENOMEM);
    if (!isempty(ch->want->host_path) && !streq(ch->want->host_path, own))
        ch->want->host_path = ch->op == MANAGER_OP_CREATE ? own : NULL;
    return 0;
}

/* Returns 0 if the change may start, 1 if there is nothing to do, or a negative errno. */
static int prepare_change(struct volume_change *ch)
{
    bool makes = ch->op == MANAGER_OP_CREATE, registers = ch->op == MANAGER_OP_REGISTER;
    int r = 0;
    if (ch->volume && !ch->volume->available && ch->op == MANAGER_OP_USAGE) {
        /* Its path may be an empty mount point. */
        r = refuse_change(ch, 503,
                          err_set(&ch->err, -ENODEV, "volume %s is unavailable on its node: %s",
                                  UUID_Z(&ch->want->id),
                                  ch->volume->failure ?: "the agent has not restored it yet"));
    } else if (ch->volume) {
        r = merge_request(ch);
    } else if ((makes || registers) && !ch->must_exist) {
        r = check_new(ch);
        ch->want->phase = makes ? VOLUME_PHASE_CREATING : VOLUME_PHASE_READY;
    } else if (ch->op == MANAGER_OP_FORGET ||
               (ch->op == MANAGER_OP_DELETE && isempty(ch->want->plugin_id))) {
        return 1;
    } else if (ch->op != MANAGER_OP_DELETE) {
        r = refuse_change(ch, 404,
                          err_set(&ch->err, -ENOENT,
                                  "unknown volume %s: its node has no record of it",
                                  UUID_Z(&ch->want->id)));
    }
    if (r == 0 && registers && !ch->is_requested)
        r = volume_dir_check_kept(ch->want, nonull(ch->want->host_path), &ch->err);
    else if (r == 0 && registers)
        r = check_path(ch);
    else if (r == 0 && !ch->volume)
        r = replace_foreign_path(ch);
    if (r == 0 && volume_change_is_exclusive(ch))
        r = check_users(ch);
    if (r == 0 && !ch->volume && !(ch->volume = known_volume_new(ch->mgr, ch->want)))
        r = refuse_change(ch, 503, -ENOMEM);
    return r;
}

/* ---- the queue ---- */

static struct volume_change *next_ready_change(struct volume_manager *mgr)
{
    list_for_each (it, &mgr->changes) {
        struct volume_change *ch = list_item(it, struct volume_change, node);
        struct known_volume *v = ch->begun ? NULL : known_volume_find(mgr, &ch->want->id);
        if (ch->begun || (v && v->change))
            continue;
        ch->volume = v;
        return ch;
    }
    return NULL;
}

void volume_changes_dispatch(struct volume_manager *mgr)
{
    for (struct volume_change *ch; mgr->listed && (ch = next_ready_change(mgr));) {
        ch->begun = true;
        int r = prepare_change(ch);
        if (r == 0)
            ch->volume->change = ch;
        else
            ch->volume = NULL;
        volume_change_begin(ch, r);
    }
}

/* ---- the request ---- */

/* The caller has disconnected. The change continues, unless it is a usage query that has not
 * started. */
static void on_cancel(struct rpc_call *call)
{
    struct volume_change *ch = call->waiter;
    ch->call = NULL;
    call->cancel = NULL;
    rpc_fail(call, 503, "the caller has left");
    if (ch->op == MANAGER_OP_USAGE && !ch->begun)
        volume_change_drop(ch);
}

/* The servers send one change of a volume at a time, but they forward every user's usage query. */
static bool throttle_usage_query(const struct volume_manager *mgr, struct rpc_call *call)
{
    enum { QUERIES_MAX = 64 };
    const struct node_volume_args *args = call->args;
    size_t n = 0;
    list_for_each (it, &mgr->changes) {
        const struct volume_change *ch = list_item(it, struct volume_change, node);
        n += ch->op == MANAGER_OP_USAGE && streq(ch->want->ns, args->c.ns);
    }
    if (n < QUERIES_MAX || args->create_marker || args->remove_marker)
        return false;
    rpc_fail(
        call, 429,
        "too many requests for the usage of this namespace's volumes are open (the limit is %d)",
        QUERIES_MAX);
    return true;
}

static struct volume_record *record_from_args(struct arena *a, const struct node_volume_args *args)
{
    const struct volume_record r = {.id = args->id,
                                    .name = args->name,
                                    .ns = args->c.ns,
                                    .plugin_id = args->plugin_id,
                                    .host_path = args->host_path,
                                    .capacity_min = args->capacity_min,
                                    .capacity_max = args->capacity_max,
                                    .capacity = args->capacity,
                                    .parameters = args->parameters,
                                    .since = args->request_time,
                                    .create_time = args->create_time,
                                    .arriving = args->arriving,
                                    .capabilities = args->capabilities,
                                    .constraints = args->constraints};
    return model_copy(&volume_record_schema, a, &r);
}

void volume_manager_call(struct volume_manager *mgr, enum volume_manager_op what,
                         struct rpc_call *call)
{
    const struct node_volume_args *args = call->args;
    if (what == MANAGER_OP_USAGE && throttle_usage_query(mgr, call))
        return;
    struct volume_change *ch = volume_change_new(mgr, what);
    if (ch && (ch->want = record_from_args(ch->a, args)))
        ch->snapshot = arena_strdup(ch->a, args->snapshot);
    if (!ch || !ch->want) {
        if (ch)
            volume_change_drop(ch);
        rpc_fail(call, 503, "out of memory");
        return;
    }
    if (what == MANAGER_OP_CREATE && isempty(ch->want->plugin_id))
        ch->want->plugin_id = volume_backend_mkdir.name; /* As in Nomad. */
    if (what == MANAGER_OP_REGISTER)
        ch->want->plugin_id = NULL;
    ch->must_exist = args->must_exist;
    ch->create_marker = args->create_marker;
    ch->remove_marker = args->remove_marker;
    ch->describes = what == MANAGER_OP_USAGE && args->describe;
    ch->redefines = args->request_time != 0;
    ch->returned_at = args->returned_at;
    ch->from_stage = what == MANAGER_OP_CREATE && args->from_stage;
    ch->must_be_original = args->must_be_original;
    ch->drops_copy = args->drops_copy;
    ch->vouches = args->vouches;
    ch->call = call;
    ch->is_requested = true;
    call->cancel = on_cancel;
    call->waiter = ch;
    volume_changes_dispatch(mgr);
}
