// SPDX-License-Identifier: Apache-2.0
#include "server/volumes/csi_ownership.h"

#include <ctype.h>

#include "rpc/authorize.h"
#include "server/keys/sha256.h"

/* The addresses of these are the values of the maps. */
static char allowed, denied;

static bool add_verdict(struct csi_access *access, struct map *verdicts, const char *id, bool may)
{
    const struct str key = str_of(nonull(id));
    access->covers_plugin &= may;
    return map_get(verdicts, key) == &denied ||
           map_put(verdicts, key, may ? &allowed : &denied, NULL) == 0;
}

/* `default` cannot be deleted, and its create index changes when it is first written. */
static uint64_t index_of_namespace(const struct snap *snap, const char *name)
{
    const struct namespace *ns = name ? state_get_namespace(snap, name) : NULL;
    return !ns ? 0 : streq(name, "default") ? 1 : ns->create_index;
}

/* What a deleted namespace has left is for operators, not for a later namespace of that name. */
static bool has_namespace(const struct snap *snap, const struct csi_owner *o)
{
    return streq(o->ns, "default") ||
           (o->ns_index && index_of_namespace(snap, o->ns) == o->ns_index);
}

bool csi_may_use_record(const struct rpc_call *call, const struct snap *snap,
                        const struct csi_owner *o, enum capability capability)
{
    return has_namespace(snap, o) ? caller_may(call, capability, o->ns, NULL)
                                  : caller_may(call, CAP_MANAGEMENT, NULL, NULL);
}

/* The storage is judged either for a namespace, or for the caller's capability. */
struct viewpoint {
    const struct csi_operation *op;
    const char *ns;
    enum capability capability;
};

static bool may_use_volume(const struct viewpoint *w, const struct csi_volume *v)
{
    return w->ns ? streq(w->ns, v->ns) : caller_may(w->op->call, w->capability, v->ns, NULL);
}

static bool may_use_record(const struct viewpoint *w, const struct snap *snap,
                           const struct csi_owner *o)
{
    return w->ns ? streq(w->ns, o->ns) && has_namespace(snap, o)
                 : csi_may_use_record(w->op->call, snap, o, w->capability);
}

static bool add_name(struct csi_access *access, const char *external_id, const char *name, bool may)
{
    return isempty(name) ? add_verdict(access, &access->imported_volumes, external_id, may)
                         : add_verdict(access, &access->volume_names, name, may);
}

static bool add_volume(struct csi_access *access, const struct csi_volume *v, bool may)
{
    return add_verdict(access, &access->volumes, csi_volume_external_id(v), may) &&
           add_verdict(access, &access->volume_owners, csi_volume_external_id(v), may) &&
           add_name(access, csi_volume_external_id(v), v->has_plugin_context ? v->name : NULL, may);
}

/* Puts the newest record of each volume into `latest`. */
static bool add_record(struct csi_access *access, const struct csi_owner *o, bool may,
                       struct map *latest)
{
    const struct str id = str_of(nonull(o->external_id));
    if (o->is_snapshot)
        return (!id.n || add_verdict(access, &access->snapshots, o->external_id, may)) &&
               (isempty(o->name) || add_verdict(access, &access->snapshot_names, o->name, may));
    if (!id.n) {
        access->unconfirmed = may ? access->unconfirmed : o;
        return add_verdict(access, &access->unconfirmed_volume_names, o->name, may);
    }
    const struct csi_owner *other = map_get(latest, id);
    return add_verdict(access, &access->volume_owners, o->external_id, may) &&
           ((other && other->modify_index > o->modify_index) ||
            map_put(latest, id, (void *)(uintptr_t)o, NULL) == 0);
}

static bool add_deregistered(struct csi_access *access, const struct csi_owner *o, bool may)
{
    if (o->is_deleted || map_get(&access->volumes, str_of(o->external_id)))
        return true;
    return add_verdict(access, &access->volumes, o->external_id, may) &&
           add_name(access, o->external_id, o->name, may);
}

/* A hold matters only for storage that has no owner, or no longer has one. */
static bool add_hold(struct csi_access *access, const struct csi_owner *o)
{
    if (map_get(o->is_snapshot ? &access->snapshots : &access->volumes, str_of(o->external_id)))
        return true;
    if (!o->is_snapshot)
        return add_verdict(access, &access->volumes, o->external_id, false) &&
               add_name(access, o->external_id, o->name, false);
    return isempty(o->name)
               ? add_verdict(access, &access->imported_snapshots, o->external_id, false)
               : add_verdict(access, &access->snapshot_names, o->name, false);
}

static bool load_access(const struct viewpoint *w, const struct snap *snap, const char *plugin_id,
                        struct csi_access *ret)
{
    struct state_iter it;
    struct map latest = {0};
    bool ok = true;
    *ret = (struct csi_access){.covers_plugin = true};
    state_iter_all(&it, snap, TABLE_CSI_VOLUMES);
    for (const struct csi_volume *v; ok && (v = state_next(&it));)
        if (streq(v->plugin_id, plugin_id))
            ok = add_volume(ret, v, may_use_volume(w, v));
    state_iter_all(&it, snap, TABLE_CSI_OWNERS);
    for (const struct csi_owner *o; ok && (o = state_next(&it));)
        if (streq(o->plugin_id, plugin_id) && !o->held_until)
            ok = add_record(ret, o, may_use_record(w, snap, o), &latest);
    state_iter_all(&it, snap, TABLE_CSI_OWNERS);
    for (const struct csi_owner *o; ok && (o = state_next(&it));)
        if (map_get(&latest, str_of(nonull(o->external_id))) == o)
            ok = add_deregistered(ret, o, may_use_record(w, snap, o));
    map_free(&latest);
    const int64_t now = w->op->s->env->now(w->op->s->env);
    state_iter_all(&it, snap, TABLE_CSI_OWNERS);
    for (const struct csi_owner *o; ok && (o = state_next(&it));)
        if (o->held_until > now && streq(o->plugin_id, plugin_id) && !may_use_record(w, snap, o))
            ok = add_hold(ret, o);
    if (!ok)
        rpc_fail(w->op->call, 503, "out of memory");
    return ok;
}

bool csi_access_load(const struct csi_operation *op, const struct snap *snap, const char *plugin_id,
                     enum capability capability, struct csi_access *ret)
{
    return load_access(&(struct viewpoint){op, NULL, capability}, snap, plugin_id, ret);
}

bool csi_access_load_for_namespace(const struct csi_operation *op, const struct snap *snap,
                                   const char *plugin_id, const char *ns, struct csi_access *ret)
{
    return load_access(&(struct viewpoint){op, ns}, snap, plugin_id, ret);
}

void csi_access_free(struct csi_access *access)
{
    map_free(&access->volumes);
    map_free(&access->volume_owners);
    map_free(&access->imported_volumes);
    map_free(&access->snapshots);
    map_free(&access->imported_snapshots);
    map_free(&access->volume_names);
    map_free(&access->unconfirmed_volume_names);
    map_free(&access->snapshot_names);
}

static const char *find_verdict(const struct map *verdicts, const char *key)
{
    return map_get(verdicts, str_of(nonull(key)));
}

bool csi_access_allows_volume(const struct csi_access *access, const char *external_id)
{
    const char *verdict = find_verdict(&access->volumes, external_id);
    return verdict ? verdict == &allowed : !access->unconfirmed;
}

bool csi_access_allows_source(const struct csi_access *access, const char *external_id)
{
    const char *verdict = find_verdict(&access->volumes, external_id);
    return verdict ? verdict == &allowed : access->covers_plugin;
}

bool csi_access_allows_created_volume(const struct csi_access *access, const char *name,
                                      const char *external_id)
{
    return find_verdict(&access->volumes, external_id) != &denied &&
           find_verdict(&access->unconfirmed_volume_names, name) != &denied;
}

static bool ends_foreign_id(const struct map *verdicts, const char *name)
{
    const struct map_slot *slot;
    for (size_t at = 0; (slot = map_next(verdicts, &at));) {
        const struct str id = slot->key;
        const size_t start = id.n - MIN(id.n, strlen(name));
        if (slot->value == &denied && str_has_suffix(id, name) &&
            (start == 0 || !isalnum((unsigned char)id.p[start - 1])))
            return true;
    }
    return false;
}

bool csi_access_allows_name(const struct csi_access *access, const char *name, bool is_snapshot)
{
    if (is_snapshot)
        return find_verdict(&access->snapshot_names, name) != &denied &&
               !ends_foreign_id(&access->imported_snapshots, nonull(name));
    return find_verdict(&access->volume_names, name) != &denied &&
           find_verdict(&access->unconfirmed_volume_names, name) != &denied &&
           !ends_foreign_id(&access->imported_volumes, nonull(name));
}

bool csi_access_knows_snapshot(const struct csi_access *access, const char *id)
{
    return find_verdict(&access->snapshots, id) != NULL;
}

bool csi_access_allows_snapshot(const struct csi_access *access, const char *id,
                                const char *source_id)
{
    const char *verdict =
        find_verdict(&access->snapshots, id) ?: find_verdict(&access->volume_owners, source_id);
    return verdict ? verdict == &allowed : access->covers_plugin;
}

/* A snapshot has one record. Each namespace that has had a volume or asked for a name has its own.
 */
struct csi_owner *csi_owner_new(struct arena *a, const struct snap *snap, struct csi_owner o)
{
    if (!o.ns_index)
        o.ns_index = index_of_namespace(snap, o.ns);
    const char *owner =
        nonull(arena_printf(a, "%s/%llu", nonull(o.ns), (unsigned long long)o.ns_index));
    const char *kind = o.is_snapshot ? "snapshot" : "volume";
    uint8_t digest[SHA256_SIZE];
    /* Neither the ID of a plugin nor a namespace has a slash. */
    const char *key =
        isempty(o.external_id)
            ? arena_printf(a, "%s/new-%s/%s/%s", o.plugin_id, kind, owner, nonull(o.name))
        : o.is_snapshot ? arena_printf(a, "%s/%s/%s", o.plugin_id, kind, o.external_id)
                        : arena_printf(a, "%s/%s/%s/%s", o.plugin_id, kind, owner, o.external_id);
    if (!*owner || !key || !sha256_digest(str_of(key), digest))
        return NULL;
    memcpy(o.id.b, digest, sizeof(o.id.b));
    return arena_memdup(a, &o, sizeof(o));
}
