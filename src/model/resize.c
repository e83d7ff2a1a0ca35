// SPDX-License-Identifier: Apache-2.0
#include "model/resize.h"

static const char *const state_texts[] = {
    [RESIZE_DONE] = "", [RESIZE_PENDING] = "pending", [RESIZE_FAILED] = "failed"};
const struct enum_def resize_state_texts = {state_texts, ARRAY_LEN(state_texts)};

bool task_size_differs(const struct task *old, const struct task *fresh)
{
    const struct resources *a = old ? old->resources : NULL, *b = fresh->resources;
    return a && b &&
           (a->cpu != b->cpu || a->memory_mb != b->memory_mb ||
            a->memory_max_mb != b->memory_max_mb);
}

bool task_resizes_in_place(const struct job *j, const struct task *t)
{
    return j->resized_from_index || (t->resources && streq(t->resources->resize, RESIZE_IN_PLACE));
}

bool job_is_resized_in_place(const struct job *old, const struct job *fresh)
{
    bool any = false;
    OBJS_FOR (const struct task_group, g, fresh->task_groups) {
        const struct task_group *was = job_find_group(old, g->name);
        OBJS_FOR (const struct task, t, g->tasks) {
            const bool differs = was && task_size_differs(task_in_version(was, t, t_i), t);
            if (differs && !task_resizes_in_place(fresh, t))
                return false;
            any |= differs;
        }
    }
    return any;
}

struct allocated_memory memory_with_held(const struct allocated_memory *m)
{
    const bool is_unlimited = m->max_mb < 0 || m->held_max_mb < 0;
    return (struct allocated_memory){.mb = MAX(m->mb, m->held_mb),
                                     .max_mb = is_unlimited ? -1 : MAX(m->max_mb, m->held_max_mb)};
}

static int64_t limit_mb(const struct allocated_memory *m)
{
    return m->max_mb < 0 ? INT64_MAX : MAX(m->mb, m->max_mb);
}

static void resize_memory(struct allocated_memory *m, const struct resources *wanted)
{
    const struct allocated_memory before = memory_with_held(m);
    *m = (struct allocated_memory){.mb = wanted->memory_mb, .max_mb = wanted->memory_max_mb};
    if (before.mb > m->mb || limit_mb(&before) > limit_mb(m)) {
        m->held_mb = before.mb;
        m->held_max_mb = before.max_mb;
    }
}

bool resources_resize(struct allocated_resources *r, const struct task_group *old,
                      const struct task_group *fresh, uint64_t index)
{
    bool any = false;
    for (size_t i = 0; r && old && fresh && i < fresh->tasks.n; i++) {
        const struct task *t = fresh->tasks.items[i];
        struct allocated_task *own = omap_get(&r->tasks, t->name);
        if (!own || !own->cpu || !own->memory || !task_size_differs(task_in_version(old, t, i), t))
            continue;
        if (!own->cpu->reserved_cores.n)
            own->cpu->shares = MAX(t->resources->cpu, (int64_t)0);
        resize_memory(own->memory, t->resources);
        own->resize_index = index;
        any = true;
    }
    return any;
}

struct capacity resources_growth(const struct allocated_resources *from,
                                 const struct allocated_resources *to)
{
    const struct capacity before = alloc_usage(from), after = alloc_usage(to);
    return (struct capacity){.cpu = MAX(after.cpu - before.cpu, (int64_t)0),
                             .memory_mb = MAX(after.memory_mb - before.memory_mb, (int64_t)0)};
}

struct capacity resources_rebase_resize(struct allocated_resources *planned,
                                        const struct allocated_resources *current)
{
    for (size_t i = 0; i < planned->tasks.n; i++) {
        struct allocated_task *t = planned->tasks.items[i].value;
        const struct allocated_task *now = omap_get(&current->tasks, planned->tasks.items[i].key);
        if (t->memory && now && now->memory)
            t->memory->held_mb = memory_with_held(now->memory).mb;
    }
    return resources_growth(current, planned);
}

bool resources_hold_memory(const struct allocated_resources *r)
{
    for (size_t i = 0; r && i < r->tasks.n; i++) {
        const struct allocated_task *t = r->tasks.items[i].value;
        if (t->memory && t->memory->held_mb)
            return true;
    }
    return false;
}

bool alloc_release_held_memory(struct allocation *a)
{
    bool any = false;
    for (size_t i = 0; a->resources && i < a->resources->tasks.n; i++) {
        const struct okv *kv = &a->resources->tasks.items[i];
        struct allocated_task *t = kv->value;
        if (!t->memory || !t->memory->held_mb ||
            task_resize_state(t, omap_get(&a->task_states, kv->key)) != RESIZE_DONE)
            continue;
        t->memory->held_mb = t->memory->held_max_mb = 0;
        any = true;
    }
    return any;
}

enum resize_state task_resize_state(const struct allocated_task *t, const struct task_state *s)
{
    if (!t || t->resize_index == (s ? s->resize_index : 0))
        return RESIZE_DONE;
    return s && t->resize_index && s->failed_resize_index == t->resize_index ? RESIZE_FAILED
                                                                             : RESIZE_PENDING;
}

enum resize_state alloc_resize_state(const struct allocation *a)
{
    enum resize_state state = RESIZE_DONE;
    for (size_t i = 0; a->resources && !alloc_terminal(a) && i < a->resources->tasks.n; i++) {
        const struct okv *kv = &a->resources->tasks.items[i];
        const struct allocated_task *t = kv->value;
        if (t->resize_index)
            state = MAX(state, task_resize_state(t, omap_get(&a->task_states, kv->key)));
    }
    return state;
}
