// SPDX-License-Identifier: Apache-2.0
#include "server/volumes/volume_names.h"

#include <errno.h>

#include "base/hash.h"
#include "model/csi.h"

const char *volume_warn_of_shared_name(const struct snap *snap, struct arena *a,
                                       const struct volume *v)
{
    struct state_iter it;
    state_iter_all(&it, snap, TABLE_VOLUMES);
    for (const struct volume *other; (other = state_next(&it));)
        if (streq(other->ns, v->ns) && streq(other->name, v->name) && !uuid_eq(&other->id, &v->id))
            return arena_printf(
                a,
                "volume %.8s on node %.8s is also named \"%s\". The two have separate data, and a "
                "job without sticky = true can get either. If you meant to update that volume, "
                "delete this one and repeat the command with -id",
                UUID_Z(&other->id), UUID_Z(&other->node_id), v->name);
    return NULL;
}

/* Fills `ret` with the names that several volumes of the namespace have. Returns 0 or -ENOMEM. */
static int find_shared_names(const struct snap *snap, const char *ns, struct map *ret)
{
    cleanup_map struct map seen = {0};
    struct state_iter it;
    state_iter_all(&it, snap, TABLE_VOLUMES);
    for (const struct volume *v; (v = state_next(&it));) {
        void *first = NULL;
        if (streq(v->ns, ns) && (map_put(&seen, str_of(v->name), (void *)v, &first) < 0 ||
                                 (first && map_put(ret, str_of(v->name), first, NULL) < 0)))
            return -ENOMEM;
    }
    return 0;
}

static bool is_unsticky_writer(const struct task_group *g, const struct volume_request *q)
{
    return !volume_is_csi(q) && !q->read_only && !q->sticky && g->count > 0 &&
           (g->count == 1 || q->per_alloc || streq(q->access_mode, VOLUME_SINGLE_WRITER));
}

int volume_warn_of_unsticky_writers(const struct snap *snap, struct arena *a, const struct job *j,
                                    struct strs *warnings)
{
    cleanup_map struct map shared = {0};
    bool has_searched = false;
    OBJS_FOR (const struct task_group, g, j->task_groups) {
        for (size_t i = 0; j->type == JOB_SERVICE && i < g->volumes.n; i++) {
            const struct volume_request *q = g->volumes.items[i].value;
            if (!is_unsticky_writer(g, q))
                continue;
            const char *name = volume_source(a, q, "[0]");
            if (!name || (!has_searched && find_shared_names(snap, j->ns, &shared) < 0))
                return -ENOMEM;
            has_searched = true;
            if (!map_get(&shared, str_of(name)))
                continue;
            const char *text = arena_printf(
                a,
                "Group \"%s\": several volumes are named \"%s\", so a replacement can start with "
                "other data. Set sticky = true in volume \"%s\" to keep them",
                g->name, name, g->volumes.items[i].key);
            if (!text || strs_add(a, warnings, text) < 0)
                return -ENOMEM;
        }
    }
    return 0;
}
