// SPDX-License-Identifier: Apache-2.0
#include "server/volumes/csi_ownership.h"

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

/* What a deleted namespace has left is for operators, not for a later namespace of that name. */
static bool may_use_record(const struct rpc_call *call, const struct snap *snap,
                           const struct csi_owner *o, enum capability capability)
{
    const struct namespace *ns = state_get_namespace(snap, o->ns);
    return ns && ns->create_index == o->ns_index ? caller_may(call, capability, o->ns, NULL)
                                                 : caller_may(call, CAP_MANAGEMENT, NULL, NULL);
}

static bool add_volume(struct csi_access *access, const struct csi_volume *v, bool may)
{
    return add_verdict(access, &access->volumes, csi_volume_external_id(v), may) &&
           (!v->has_plugin_context || add_verdict(access, &access->volume_names, v->name, may));
}

static bool add_record(struct csi_access *access, const struct csi_owner *o, bool may)
{
    struct map *ids = o->is_snapshot ? &access->snapshots : &access->volumes;
    struct map *names = o->is_snapshot ? &access->snapshot_names : &access->volume_names;
    if (o->is_former)
        return add_verdict(access, &access->former_volumes, o->external_id, may);
    if (isempty(o->external_id)) {
        access->covers_unconfirmed &= may || o->is_snapshot;
        return add_verdict(access, o->is_snapshot ? names : &access->unconfirmed_volume_names,
                           o->name, may);
    }
    if (map_get(ids, str_of(o->external_id))) /* It has been registered again. */
        return true;
    return add_verdict(access, ids, o->external_id, may) &&
           (isempty(o->name) || add_verdict(access, names, o->name, may));
}

bool csi_access_load(struct rpc_call *call, const struct snap *snap, const char *plugin_id,
                     enum capability capability, struct csi_access *ret)
{
    struct state_iter it;
    bool ok = true;
    *ret = (struct csi_access){.covers_plugin = true, .covers_unconfirmed = true};
    state_iter_all(&it, snap, TABLE_CSI_VOLUMES);
    for (const struct csi_volume *v; ok && (v = state_next(&it));)
        if (streq(v->plugin_id, plugin_id))
            ok = add_volume(ret, v, caller_may(call, capability, v->ns, NULL));
    state_iter_all(&it, snap, TABLE_CSI_OWNERS);
    for (const struct csi_owner *o; ok && (o = state_next(&it));)
        if (streq(o->plugin_id, plugin_id))
            ok = add_record(ret, o, may_use_record(call, snap, o, capability));
    if (!ok)
        rpc_fail(call, 503, "out of memory");
    return ok;
}

void csi_access_free(struct csi_access *access)
{
    map_free(&access->volumes);
    map_free(&access->former_volumes);
    map_free(&access->snapshots);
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
    return verdict ? verdict == &allowed : access->covers_unconfirmed;
}

bool csi_access_allows_created_volume(const struct csi_access *access, const char *name,
                                      const char *external_id)
{
    return find_verdict(&access->volumes, external_id) != &denied &&
           find_verdict(&access->unconfirmed_volume_names, name) != &denied;
}

bool csi_access_allows_name(const struct csi_access *access, const char *name, bool is_snapshot)
{
    return is_snapshot ? find_verdict(&access->snapshot_names, name) != &denied
                       : find_verdict(&access->volume_names, name) != &denied &&
                             find_verdict(&access->unconfirmed_volume_names, name) != &denied;
}

bool csi_access_knows_snapshot(const struct csi_access *access, const char *id)
{
    return find_verdict(&access->snapshots, id) != NULL;
}

bool csi_access_allows_snapshot(const struct csi_access *access, const char *id,
                                const char *source_id)
{
    const char *former = find_verdict(&access->former_volumes, source_id);
    const char *of_source =
        former == &denied ? former : find_verdict(&access->volumes, source_id) ?: former;
    const char *verdict = find_verdict(&access->snapshots, id) ?: of_source;
    return verdict ? verdict == &allowed : access->covers_plugin;
}

/* Storage has one owner, but several namespaces may have asked for a name or deleted an ID. */
struct csi_owner *csi_owner_new(struct arena *a, const struct snap *snap, struct csi_owner o)
{
    const struct namespace *stored = o.ns ? state_get_namespace(snap, o.ns) : NULL;
    const char *kind = o.is_snapshot ? "snapshot" : "volume";
    uint8_t digest[SHA256_SIZE];
    /* Neither the ID of a plugin nor a namespace has a slash. */
    const char *key =
        o.is_former ? arena_printf(a, "%s/former/%s/%s", o.plugin_id, o.ns, o.external_id)
        : isempty(o.external_id)
            ? arena_printf(a, "%s/new-%s/%s/%s", o.plugin_id, kind, o.ns, nonull(o.name))
            : arena_printf(a, "%s/%s/%s", o.plugin_id, kind, o.external_id);
    if (!key || !sha256_digest(str_of(key), digest))
        return NULL;
    memcpy(o.id.b, digest, sizeof(o.id.b));
    o.ns_index = stored ? stored->create_index : 0;
    return arena_memdup(a, &o, sizeof(o));
}
