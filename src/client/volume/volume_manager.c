// SPDX-License-Identifier: Apache-2.0
#include "client/volume/volume_manager.h"

#include <errno.h>
#include <stdio.h>

#include "base/log.h"
#include "client/env/oneshot.h"
#include "client/volume/lvm_mount.h"
#include "client/volume/manager_internal.h"
#include "client/volume/volume_dir.h"
#include "client/volume/volume_identity.h"
#include "model/volume_size.h"

/* The first heartbeat waits this long, and the servers' default grace is ten seconds. */
#define STARTUP_TIMEOUT_MS 5000
#define FINGERPRINT_EVERY 5 /* In calls of volume_manager_retry(). */

/* ---- queries ---- */

static struct host_volume *host_volume_of(struct arena *a, const struct known_volume *v)
{
    struct host_volume *h = model_new(&host_volume_schema, a);
    if (h)
        *h = (struct host_volume){.name = arena_strdup(a, v->record->name),
                                  .path = arena_strdup(a, v->record->host_path),
                                  .id = v->record->id};
    return h && h->name && h->path ? h : NULL;
}

const struct host_volume *volume_manager_recorded(const struct volume_manager *mgr, struct arena *a,
                                                  const char *name)
{
    const struct known_volume *v = known_volume_named(mgr, name);
    return v && v->record->phase == VOLUME_PHASE_READY ? host_volume_of(a, v) : NULL;
}

const char *volume_manager_failure(const struct volume_manager *mgr, const char *name)
{
    const struct known_volume *v = known_volume_named(mgr, name);
    return v ? v->failure : NULL;
}

/* A node's record is readable from every namespace, so it does not quote a plugin's output. */
static int add_report(struct arena *a, const struct known_volume *v, struct objs *to)
{
    const struct volume_record *r = v->record;
    const char *failure = !v->failure || v->is_missing
                              ? v->failure
                              : "its plugin has failed; see the log of its node";
    const struct volume_report report = {.id = r->id,
                                         .ns = r->ns,
                                         .since = r->since,
                                         .arriving = r->arriving,
                                         .capacity_min = r->capacity_min,
                                         .capacity_max = r->capacity_max,
                                         .capacity = r->capacity,
                                         .failure = failure};
    struct volume_report *copy = model_copy(&volume_report_schema, a, &report);
    return copy ? objs_add(a, to, copy) : -ENOMEM;
}

bool volume_manager_is_complete(const struct volume_manager *mgr, const struct uuid *id)
{
    const struct known_volume *v = known_volume_find(mgr, id);
    return v && v->record->since && !v->record->arriving;
}

static bool is_measured(const struct known_volume *v)
{
    return v->record->phase == VOLUME_PHASE_READY && !v->record->arriving &&
           volume_plugin_is_measured(v->record->plugin_id);
}

bool volume_manager_has_measured(const struct volume_manager *mgr)
{
    list_for_each (it, &mgr->volumes)
        if (is_measured(list_item(it, struct known_volume, node)))
            return true;
    return false;
}

int volume_manager_list_measured(const struct volume_manager *mgr, struct arena *a,
                                 struct objs *out)
{
    list_for_each (it, &mgr->volumes) {
        const struct known_volume *v = list_item(it, struct known_volume, node);
        if (!is_measured(v))
            continue;
        struct host_volume *h = host_volume_of(a, v);
        if (!h || objs_add(a, out, h) < 0)
            return -ENOMEM;
    }
    return 0;
}

int volume_manager_fill_node(const struct volume_manager *mgr, struct arena *a, struct node *n)
{
    int r = smap_set(a, &n->attributes, VOLUME_REPORTS_ATTRIBUTE, "true")
                ?: smap_set(a, &n->attributes, VOLUME_STAGES_ATTRIBUTE, "true");
    for (size_t i = 0; r == 0 && i < mgr->backends.n; i++) {
        const char *key =
            arena_printf(a, "plugins.host_volume.%s.version", mgr->backends.items[i].key);
        r = key ? smap_set(a, &n->attributes, key, arena_strdup(a, mgr->backends.items[i].value))
                : -ENOMEM;
    }
    list_for_each (it, &mgr->volumes) {
        const struct known_volume *v = list_item(it, struct known_volume, node);
        if (r == 0)
            r = add_report(a, v, &n->volume_reports);
        if (!v->available || r < 0)
            continue;
        struct host_volume *h = host_volume_of(a, v);
        r = h ? omap_set(a, &n->host_volumes, h->name, h) : -ENOMEM;
    }
    return r;
}

/* ---- recovery at startup ---- */

static int on_record(void *user, const struct uuid *id, struct str bytes, struct err *err)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct volume_record *v = NULL;
    int r = a ? volume_record_decode(a, bytes, &v, err) : -ENOMEM;
    if (r == 0 && !uuid_eq(&v->id, id))
        r = err_set(err, -EBADMSG, "it is of volume %s", UUID_Z(&v->id));
    return r < 0 ? r : known_volume_new(user, v) ? 0 : -ENOMEM;
}

/* Returns the operation that recovers a recorded volume. A creation that the servers never heard of
 * is undone, unless the volume has files by now. With -dev the servers have no earlier state, so
 * all volumes are deleted. */
static enum volume_manager_op recovery_op(const struct volume_manager *mgr,
                                          const struct volume_record *r)
{
    char path[4200];
    snprintf(path, sizeof(path), "%s/%s", mgr->env->config.volumes_dir, UUID_Z(&r->id));
    if (mgr->env->config.dev)
        return MANAGER_OP_DELETE;
    switch ((enum volume_phase)r->phase) {
    case VOLUME_PHASE_REMOVING:
        return MANAGER_OP_DELETE;
    case VOLUME_PHASE_RESTORING:
        return MANAGER_OP_RESTORE;
    case VOLUME_PHASE_CREATING:
        /* A volume that already has a path moves here, and may share it with its old node. */
        return isempty(r->host_path) && volume_dir_is_empty(path) ? MANAGER_OP_DELETE
                                                                  : MANAGER_OP_CREATE;
    default:
        return isempty(r->plugin_id) ? MANAGER_OP_REGISTER : MANAGER_OP_CREATE;
    }
}

static void queue_change(struct volume_manager *mgr, const struct known_volume *v,
                         enum volume_manager_op what)
{
    struct volume_change *ch = volume_change_new(mgr, what);
    if (ch)
        ch->want = model_copy(&volume_record_schema, ch->a, v->record);
    if (ch && ch->want)
        ch->snapshot = ch->want->snapshot;
    else if (ch)
        volume_change_drop(ch);
}

static void mark_ready(struct volume_manager *mgr)
{
    env_timer_stop(mgr->startup_timer);
    mgr->ready = true;
    mgr->ops->ready(mgr->env);
}

static bool is_busy(const struct volume_manager *mgr)
{
    list_for_each (it, &mgr->changes)
        if (!list_item(it, struct volume_change, node)->call)
            return true;
    return false;
}

static void check_ready(struct volume_manager *mgr)
{
    if (!mgr->ready && mgr->listed && mgr->fingerprinted && !is_busy(mgr))
        mark_ready(mgr);
    else if (mgr->ready)
        mgr->ops->change_done(mgr->env);
}

static void on_startup_timeout(void *user)
{
    struct volume_manager *mgr = user;
    log_warn("client", "some volumes or their plugins are not there yet; the node goes on without "
                       "them");
    mark_ready(mgr);
}

static void recover_volumes(struct volume_manager *mgr)
{
    list_for_each (it, &mgr->volumes) {
        const struct known_volume *v = list_item(it, struct known_volume, node);
        queue_change(mgr, v, recovery_op(mgr, v->record));
    }
    mgr->listed = true;
    if (mgr->startup_timer)
        env_timer_start(mgr->startup_timer, on_startup_timeout, STARTUP_TIMEOUT_MS);
    backend_fingerprint_start(mgr);
    volume_changes_dispatch(mgr);
    check_ready(mgr);
}

void volume_manager_retry(struct volume_manager *mgr)
{
    list_for_each (it, &mgr->volumes) {
        const struct known_volume *v = list_item(it, struct known_volume, node);
        if (mgr->ready && !v->available && !v->change)
            queue_change(mgr, v, recovery_op(mgr, v->record));
    }
    volume_changes_dispatch(mgr);
    if (++mgr->retries % FINGERPRINT_EVERY == 0 && backend_fingerprint_is_due(mgr))
        volume_manager_fingerprint(mgr);
}

bool volume_manager_clear(struct volume_manager *mgr)
{
    if (!mgr->cleared && mgr->listed)
        list_for_each (it, &mgr->volumes)
            queue_change(mgr, list_item(it, struct known_volume, node), MANAGER_OP_DELETE);
    mgr->cleared = true;
    volume_changes_dispatch(mgr);
    return mgr->listed && !list_empty(&mgr->changes);
}

bool volume_manager_must_wait(const struct volume_manager *mgr, const char *name)
{
    const struct known_volume *v = known_volume_named(mgr, name);
    return (v && v->change && (!v->available || volume_change_is_exclusive(v->change))) ||
           mgr->ops->has_unknown_user(mgr->env, name);
}

int volume_manager_check_directory(const struct volume_manager *mgr, const struct uuid *id,
                                   struct err *err)
{
    const struct known_volume *v = known_volume_find(mgr, id);
    if (!v || isempty(v->record->host_path))
        return 0;
    const struct volume_record *r = v->record;
    if (streq(r->plugin_id, volume_backend_lvm.name) && !lvm_is_mounted(r->host_path))
        return err_set(err, -ENOMEDIUM, "%s is not mounted", r->host_path);
    return volume_check_original(r, false, err);
}

bool volume_manager_has_quota(const struct volume_manager *mgr, const struct uuid *id)
{
    const struct known_volume *v = uuid_is_zero(id) ? NULL : known_volume_find(mgr, id);
    return v && streq(v->record->plugin_id, volume_backend_quota.name);
}

bool volume_manager_offers_quota(const struct volume_manager *mgr)
{
    /* The list is empty until the plugins have answered for the first time. */
    return mgr->backends.n ? smap_get(&mgr->backends, volume_backend_quota.name) != NULL
                           : volume_backend_quota.is_available(&mgr->env->config);
}

bool volume_manager_is_newer(const struct volume_manager *mgr, const struct uuid *id, nsec_t time)
{
    const struct known_volume *v = uuid_is_zero(id) ? NULL : known_volume_find(mgr, id);
    return v && !isempty(v->record->plugin_id) && v->record->since > time &&
           v->record->since <= now_wall();
}

bool volume_manager_is_foreign(const struct volume_manager *mgr, const struct uuid *id,
                               const char *ns)
{
    const struct known_volume *v = uuid_is_zero(id) ? NULL : known_volume_find(mgr, id);
    /* Nomad's servers name no namespace when they register a volume, which reads as "default". */
    if (!v || (isempty(v->record->plugin_id) && streq(v->record->ns, "default")))
        return false;
    return !streq(v->record->ns, ns);
}

static void on_leftover_gone(void *user, int r unused_arg, const struct err *err unused_arg)
{
    struct volume_manager *mgr = user;
    if (--mgr->leftovers == 0)
        recover_volumes(mgr);
}

/* Stops the plugins of an earlier agent, which must not run while their operation is repeated. */
static void on_units(void *user, int r, const struct unit_item *items, size_t n,
                     const struct err *err unused_arg)
{
    struct volume_manager *mgr = user;
    if (r < 0) { /* This is retried when the system bus is back. */
        mgr->started = false;
        return;
    }
    mgr->leftovers = 1;
    for (size_t i = 0; i < n; i++)
        if (items[i].parts.kind == UNIT_NAME_SERVICE &&
            uuid_eq(&items[i].state.node_id, &mgr->env->node_id) &&
            has_prefix(items[i].parts.task, ONESHOT_VOLUME))
            mgr->leftovers +=
                units_reap(mgr->env->units, items[i].name, on_leftover_gone, mgr) == 0;
    on_leftover_gone(mgr, 0, NULL);
}

static void remove_garbage(void *ctx, char *path)
{
    env_remove_fairly(ctx, path, NULL);
}

bool volume_manager_start(struct volume_manager *mgr)
{
    if (mgr->started)
        return mgr->ready;
    if (!mgr->startup_timer && !(mgr->startup_timer = env_timer_new(mgr->env, mgr)))
        return false;
    if (!list_empty(&mgr->volumes) && units_list(mgr->env->units, on_units, mgr) < 0)
        return false;
    mgr->started = true;
    mgr->listed = list_empty(&mgr->volumes);
    if (!isempty(mgr->env->config.volumes_dir))
        volume_dir_each_garbage(mgr->env->config.volumes_dir, remove_garbage, mgr->env);
    if (mgr->listed)
        backend_fingerprint_start(mgr);
    mgr->ready = mgr->listed && mgr->fingerprinted;
    if (mgr->listed && !mgr->ready)
        env_timer_start(mgr->startup_timer, on_startup_timeout, STARTUP_TIMEOUT_MS);
    volume_changes_dispatch(mgr); /* Requests may have arrived already. */
    return mgr->ready;
}

void volume_manager_fingerprint(struct volume_manager *mgr)
{
    if (mgr->fingerprinted && !mgr->fingerprint)
        backend_fingerprint_start(mgr);
}

/* ---- creating and freeing ---- */

int volume_manager_create(struct client_env *env, const struct volume_manager_ops *ops,
                          struct volume_manager **ret, struct err *err)
{
    struct volume_manager *mgr = calloc(1, sizeof(*mgr));
    if (!mgr)
        return -ENOMEM;
    mgr->env = env;
    mgr->ops = ops;
    mgr->dispatch = volume_changes_dispatch;
    mgr->check_ready = check_ready;
    list_init(&mgr->volumes);
    list_init(&mgr->changes);
    if (asprintf(&mgr->dir, "%s/volumes", env->config.state_dir) < 0)
        mgr->dir = NULL;
    int r =
        mgr->dir ? records_each(mgr->dir, volume_record_kind.what, on_record, mgr, err) : -ENOMEM;
    if (r < 0)
        volume_manager_free(mgr);
    else
        *ret = mgr;
    return r;
}

struct volume_manager *volume_manager_free(struct volume_manager *mgr)
{
    if (!mgr)
        return NULL;
    if (mgr->env->units)
        units_cancel(mgr->env->units, mgr);
    env_timer_free(mgr->startup_timer);
    if (mgr->store)
        record_store_free(mgr->store);
    mgr->fingerprint = backend_fingerprint_cancel(mgr->fingerprint);
    list_for_each_safe (it, &mgr->changes)
        volume_change_drop(list_item(it, struct volume_change, node));
    list_for_each_safe (it, &mgr->volumes)
        known_volume_free(list_item(it, struct known_volume, node));
    arena_free(mgr->backends_arena);
    free(mgr->dir);
    free(mgr);
    return NULL;
}
