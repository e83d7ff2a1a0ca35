// SPDX-License-Identifier: Apache-2.0
#include "drivers/limits.h"

#include "model/resize.h"
#include "drivers/podman/size.h"

#define MB (UINT64_C(1) << 20)

unsigned weight_shift(uint64_t most)
{
    unsigned shift = 0;
    while (most >> shift > WEIGHT_MAX)
        shift++;
    return shift;
}

uint64_t weight_of(uint64_t share, unsigned shift)
{
    uint64_t half = shift ? UINT64_C(1) << (shift - 1) : 0;
    return share ? MIN(MAX((share + half) >> shift, 1), WEIGHT_MAX) : 0;
}

static uint64_t cpu_of(const struct allocated_task *t)
{
    return t && t->cpu && t->cpu->shares > 0 ? (uint64_t)t->cpu->shares : 0;
}

static void add_memory(const struct allocated_memory *m, struct unit_limits *ret)
{
    uint64_t reserve = (uint64_t)m->mb * MB;
    ret->no_swap = true;
    ret->memory_max = m->max_mb < 0 ? UNIT_LIMIT_NONE : (uint64_t)MAX(m->max_mb, m->mb) * MB;
    if (ret->memory_max > reserve)
        ret->memory_low = reserve;
}

void driver_limits(const struct allocated_task *r, struct unit_limits *ret)
{
    *ret = (struct unit_limits){0};
    ret->cpu_weight = weight_of(cpu_of(r), weight_shift(cpu_of(r)));
    if (r && r->memory && r->memory->mb > 0)
        add_memory(r->memory, ret);
}

uint64_t driver_weight(const struct allocated_resources *all, const struct allocated_task *r)
{
    uint64_t most = cpu_of(r);
    for (size_t i = 0; all && i < all->tasks.n; i++)
        most = MAX(most, cpu_of(all->tasks.items[i].value));
    return weight_of(cpu_of(r), weight_shift(most));
}

/* A number in the config of the task's driver; 0: none. What a node puts there is not known yet. */
static uint64_t option(const struct task *t, const char *name)
{
    const struct val *v = t && t->config.type == VAL_MAP ? val_get(t->config, str_of(name)) : NULL;
    int64_t n = 0;
    if (v && v->type == VAL_STR)
        (void)parse_i64(v->s, &n);
    else if (v && v->type == VAL_INT)
        n = v->i;
    return (uint64_t)MAX(n, 0);
}

/* Returns the memory limit of a task in MiB, or 0 if it has none or if that is not known yet. */
static uint64_t task_memory_mb(const struct allocated_task *own, const struct task *t)
{
    struct unit_limits l;
    struct allocated_memory held =
        own->memory ? memory_with_held(own->memory) : (struct allocated_memory){0};
    driver_limits(&(struct allocated_task){.memory = &held}, &l);
    const uint64_t mb = l.memory_max == UNIT_LIMIT_NONE ? 0 : l.memory_max / MB;
    if (!mb || !t)
        return mb;
    if (streq(t->driver, "qemu"))
        return mb + EMULATOR_MB;
    if (!streq(t->driver, "docker") || t->config.type != VAL_MAP)
        return mb;
    const struct val *hard = val_get(t->config, str_of("memory_hard_limit"));
    if (hard && hard->type == VAL_STR && strstr(nonull(hard->s.p), "${"))
        return 0;
    return MAX(mb, option(t, "memory_hard_limit"));
}

/* Files in memory outlive the script, session or attempt that wrote them, and each of those has a
 * new limit. So the slice has one too, with as much room for them as the tasks have. */
static uint64_t slice_memory_max(const struct allocated_resources *r, const struct task_group *g)
{
    enum { HELPERS_MB = 32, DOWNLOADS_AT_ONCE = 8 };
    uint64_t tasks_mb = 0, downloads = 0;
    const uint64_t moves = g && g->ephemeral_disk && g->ephemeral_disk->migrate;
    for (size_t i = 0; r && i < r->tasks.n; i++) {
        const struct task *t = g ? group_find_task(g, r->tasks.items[i].key) : NULL;
        const uint64_t mb = task_memory_mb(r->tasks.items[i].value, t);
        if (!mb || mb >= UINT32_MAX)
            return 0;
        tasks_mb += mb;
        downloads += t && (t->artifacts.n || list_has("docker, podman", nonull(t->driver)));
    }
    downloads = MIN(MAX(downloads, moves), (uint64_t)DOWNLOADS_AT_ONCE);
    return tasks_mb ? (2 * tasks_mb + HELPERS_MB + downloads * FETCHER_MB) * MB : 0;
}

void driver_slice_share(const struct allocated_resources *r, const struct task_group *g,
                        struct slice_share *ret)
{
    const struct capacity all = alloc_usage(r);
    *ret = (struct slice_share){.cpu = (uint64_t)MAX(all.cpu, 0),
                                .memory_max = slice_memory_max(r, g)};
    for (size_t i = 0; r && i < r->tasks.n; i++) {
        const struct task *t = g ? group_find_task(g, r->tasks.items[i].key) : NULL;
        const struct allocated_task *own = r->tasks.items[i].value;
        struct unit_limits l;
        int64_t reservation;
        uint64_t io = option(t, "io_weight");
        driver_limits(own, &l);
        ret->io += io ? io : IO_WEIGHT_DEFAULT;
        ret->may_swap |= t && val_get(t->config, str_of("memory_swap"));
        ret->io_asked |= io > 0;
        ret->is_resized |= own->resize_index != 0;
        if (l.memory_max && option(t, "memory_hard_limit")) /* docker's memory_max */
            ret->memory_low += (uint64_t)own->memory->mb * MB;
        else if (t &&
                 podman_parse_size(val_text_at(t->config, "memory_reservation"), &reservation) == 0)
            ret->memory_low +=
                MIN((uint64_t)reservation, l.memory_low ? l.memory_low : l.memory_max);
        else
            ret->memory_low += l.memory_low;
    }
    ret->memory_low = MIN(ret->memory_low, (uint64_t)MAX(all.memory_mb, 0) * MB);
}
