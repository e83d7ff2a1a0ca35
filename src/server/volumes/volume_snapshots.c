// SPDX-License-Identifier: Apache-2.0
#include "server/volumes/volume_snapshots.h"

#include <errno.h>

#include "model/lists.h"

struct volume_snapshot *volume_find_snapshot(const struct volume *v, const char *name)
{
    OBJS_FOR (struct volume_snapshot, x, v->snapshots)
        if (streq(x->name, name))
            return x;
    return NULL;
}

void volume_drop_missing_snapshots(struct volume *v, struct strs names)
{
    size_t kept = 0;
    OBJS_FOR (struct volume_snapshot, x, v->snapshots)
        if (strs_has(&names, x->name))
            v->snapshots.items[kept++] = x;
    v->snapshots.n = kept;
}

int volume_find_unlisted_snapshots(struct arena *a, const struct volume *v, struct strs names,
                                   struct strs *ret)
{
    for (size_t i = 0; i < names.n; i++) {
        const char *name = names.items[i];
        if (!volume_snapshot_name_is_valid(name) || volume_find_snapshot(v, name) ||
            strs_has(ret, name))
            continue;
        if (!(name = arena_strdup(a, name)) || strs_add(a, ret, name) < 0)
            return -ENOMEM;
    }
    return 0;
}

int volume_take_over_snapshots(struct arena *a, struct volume *v, struct strs names,
                               nsec_t parted_at)
{
    struct strs unlisted = {0};
    volume_drop_missing_snapshots(v, names);
    OBJS_FOR (struct volume_snapshot, x, v->snapshots)
        if (x->create_time > parted_at)
            *x = (struct volume_snapshot){x->name, .bytes = -1};
    int r = volume_find_unlisted_snapshots(a, v, names, &unlisted);
    for (size_t i = 0; r == 0 && i < unlisted.n; i++) {
        const struct volume_snapshot x = {unlisted.items[i], .bytes = -1};
        r = objs_add_copy(a, &v->snapshots, &x, sizeof(x));
    }
    return r;
}
