// SPDX-License-Identifier: Apache-2.0
/* Pins the node's metadata and attributes that a task's variables and services refer to, for the
 * life of its process. Its checks, services and sessions then agree with the process, even after an
 * agent restart. */
#include "base/hash.h"
#include "client/task/task_runner.h"
#include "model/table.h"

#define S struct task_values
static const struct field values_fields[] = {F(1, map, "Values", NULL, FT_SMAP, CHG_NONE)};
static SCHEMA(values_schema, "StoredNodeValues", values_fields);
#undef S

static void add_texts(struct buf *b, const struct smap *m)
{
    for (size_t i = 0; i < m->n; i++)
        buf_addz(b, nonull(m->items[i].value));
}

/* `opening` is the start of a reference, such as "${meta.". */
static void add_referenced(struct task_values *to, struct str texts, const char *opening,
                           const struct smap *from)
{
    enum { NAME_MAX_BYTES = 256 };
    cleanup_map struct map seen = {0};
    const char *end = texts.p + texts.n;
    for (const char *p = texts.p; (p = memmem(p, (size_t)(end - p), opening, strlen(opening)));) {
        char name[NAME_MAX_BYTES] = "";
        p += 2;
        const char *close = memchr(p, '}', MIN((size_t)(end - p), sizeof(name)));
        if (close)
            memcpy(name, p, (size_t)(close - p));
        const char *value = smap_get(from, name + strlen(opening) - 2);
        if (!value || map_get(&seen, str_of(name)) || (!to->arena && !(to->arena = arena_new(0))))
            continue;
        char *key = arena_strdup(to->arena, name), *copy = arena_strdup(to->arena, value);
        if (key && copy && map_put(&seen, str_of(key), key, NULL) == 0)
            (void)smap_push(to->arena, &to->map, key, copy);
    }
}

static struct task_values find_referenced(const struct task_runner *tr)
{
    cleanup_buf struct buf texts = {0};
    struct task_values found = {0};
    add_texts(&texts, &tr->task->env);
    add_texts(&texts, &tr->task->meta);
    add_texts(&texts, &tr->ctx->group->meta);
    add_texts(&texts, &tr->ctx->alloc->job->meta);
    OBJS_FOR (const struct service, s, tr->task->services)
        model_encode(&service_schema, s, &texts);
    if (texts.n && !texts.failed) {
        add_referenced(&found, buf_str(&texts), "${meta.", &tr->ctx->env->node->meta);
        add_referenced(&found, buf_str(&texts), "${attr.", &tr->ctx->env->node->attributes);
    }
    if (found.arena && map_sort(found.arena, &found.map) < 0)
        found.map = (struct smap){0};
    return found;
}

void task_pin_node_values(struct task_runner *tr)
{
    const struct task_values found = find_referenced(tr);
    if (!found.arena && !tr->node_values.arena)
        return;
    task_values_set(tr, &tr->node_values, found);
    task_values_store(tr, "node", &values_schema, &found);
}

void task_restore_node_values(struct task_runner *tr)
{
    cleanup_arena struct arena *a = arena_new(0);
    const struct task_values *stored = task_values_load(tr, "node", &values_schema, a);
    if (stored)
        task_values_set(tr, &tr->node_values, (struct task_values){take_ptr(a), stored->map});
}
