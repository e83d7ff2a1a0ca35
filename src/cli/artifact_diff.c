// SPDX-License-Identifier: Apache-2.0
#include "cli/artifact_diff.h"

static const struct field_diff *find_field(const struct object_diff *o, const char *name)
{
    OBJS_FOR (const struct field_diff, f, o->fields)
        if (streq(f->name, name))
            return f;
    return NULL;
}

static bool is_artifact(const struct object_diff *o, int32_t type)
{
    return o && o->type == type && streq(o->name, "Artifact") && !o->objects.n;
}

static const char *destination_of(const struct object_diff *o)
{
    const struct field_diff *f = find_field(o, "RelativeDest");
    return f ? nonull(o->type == DIFF_ADDED ? f->new : f->old) : "";
}

static struct object_diff *merge_pair(struct arena *a, const struct object_diff *deleted,
                                      const struct object_diff *added)
{
    struct object_diff edit = {.type = DIFF_EDITED, .name = added->name};
    OBJS_FOR (struct field_diff, before, deleted->fields) {
        const struct field_diff *after = find_field(added, before->name);
        if (!after) {
            objs_add(a, &edit.fields, before);
        } else if (!streq(before->old, after->new)) {
            const struct field_diff f = {DIFF_EDITED, after->name, before->old, after->new,
                                         after->annotations};
            objs_add(a, &edit.fields, arena_memdup(a, &f, sizeof(f)));
        }
    }
    OBJS_FOR (struct field_diff, after, added->fields)
        if (!find_field(deleted, after->name))
            objs_add(a, &edit.fields, after);
    return arena_memdup(a, &edit, sizeof(edit));
}

struct objs artifact_diff_merge(struct arena *a, const struct objs *objects)
{
    struct objs merged = {0};
    if (!objects->n)
        return merged;
    struct object_diff **all = arena_memdup(a, objects->items, objects->n * sizeof(*all));
    for (size_t i = 0; i < objects->n; i++)
        for (size_t k = 0; k < objects->n && is_artifact(all[i], DIFF_DELETED); k++)
            if (is_artifact(all[k], DIFF_ADDED) &&
                streq(destination_of(all[i]), destination_of(all[k]))) {
                all[i] = merge_pair(a, all[i], all[k]);
                all[k] = NULL;
            }
    for (size_t i = 0; i < objects->n; i++)
        if (all[i])
            objs_add(a, &merged, all[i]);
    return merged;
}
