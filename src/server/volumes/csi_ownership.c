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

bool csi_access_load(struct rpc_call *call, const struct snap *snap, const char *plugin_id,
                     enum capability capability, struct csi_access *ret)
{
    struct state_iter it;
    bool ok = true;
    *ret = (struct csi_access){.covers_plugin = true};
    state_iter_all(&it, snap, TABLE_CSI_VOLUMES);
    for (const struct csi_volume *v; ok && (v = state_next(&it));)
        if (streq(v->plugin_id, plugin_id))
            ok = add_verdict(ret, &ret->volumes, csi_volume_external_id(v),
                             caller_may(call, capability, v->ns, NULL));
    state_iter_all(&it, snap, TABLE_CSI_OWNERS);
    for (const struct csi_owner *o; ok && (o = state_next(&it));) {
        struct map *verdicts = o->is_snapshot ? &ret->snapshots : &ret->volumes;
        if (streq(o->plugin_id, plugin_id) && !map_get(verdicts, str_of(nonull(o->external_id))))
            ok = add_verdict(ret, verdicts, o->external_id,
                             may_use_record(call, snap, o, capability));
    }
    if (!ok)
        rpc_fail(call, 503, "out of memory");
    return ok;
}

void csi_access_free(struct csi_access *access)
{
    map_free(&access->volumes);
    map_free(&access->snapshots);
}

bool csi_access_allows_volume(const struct csi_access *access, const char *external_id)
{
    return map_get(&access->volumes, str_of(nonull(external_id))) != &denied;
}

bool csi_access_knows_snapshot(const struct csi_access *access, const char *id)
{
    return map_get(&access->snapshots, str_of(nonull(id))) != NULL;
}

bool csi_access_allows_snapshot(const struct csi_access *access, const char *id,
                                const char *source_id)
{
    const char *verdict = map_get(&access->snapshots, str_of(nonull(id)))
                              ?: map_get(&access->volumes, str_of(nonull(source_id)));
    return verdict ? verdict == &allowed : access->covers_plugin;
}

struct csi_owner *csi_owner_new(struct arena *a, const struct snap *snap, const char *plugin_id,
                                const char *external_id, bool is_snapshot, const char *ns)
{
    const struct namespace *stored = ns ? state_get_namespace(snap, ns) : NULL;
    struct csi_owner o = {
        .plugin_id = plugin_id, external_id, is_snapshot, ns, stored ? stored->create_index : 0};
    uint8_t digest[SHA256_SIZE];
    /* The ID of a plugin has no slash. */
    const char *key =
        arena_printf(a, "%s/%s/%s", plugin_id, is_snapshot ? "snapshot" : "volume", external_id);
    if (!key || !sha256_digest(str_of(key), digest))
        return NULL;
    memcpy(o.id.b, digest, sizeof(o.id.b));
    return arena_memdup(a, &o, sizeof(o));
}
