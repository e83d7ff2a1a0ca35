// SPDX-License-Identifier: Apache-2.0
/* Sets the weights of the allocations' slices in proportion to their resources (drivers/limits.h),
 * on a scale that fits the largest. Their protected memory is also set on nomad.slice, because the
 * kernel otherwise reclaims it anyway (see "memory.low" in the cgroup v2 documentation). */
#include <errno.h>

#include "base/log.h"
#include "client/node/client_cores.h"
#include "client/node/client_shares.h"

struct client_shares {
    unsigned cpu_shift, io_shift; /* The scale of the slices' weights; see drivers/limits.h. */
    bool uses_io_weight;          /* A task has, or had, its own io_weight. */
    uint64_t memory_low;          /* MemoryLow of nomad.slice, or UINT64_MAX if unknown. */
};

bool client_shares_new(struct client *c)
{
    return (c->shares = arena_new_of(c->arena, struct client_shares));
}

#define MEMORY_LOW_MIN 4096 /* One page, because 0 means "not set". */
#define UNKNOWN UINT64_MAX

/* Files in memory that earlier attempts have left count for the slice, but for none of its tasks. A
 * limit that leaves the tasks no space beside them would cause an OOM kill, so the old one stays.
 */
static uint64_t resized_memory_max(const struct alloc_runner *ar)
{
    const uint64_t wanted = ar->share.memory_max;
    struct cgstat_sample s;
    if (!wanted)
        return UNIT_LIMIT_NONE;
    if (alloc_context_sample(&ar->ctx, NULL, &s) < 0)
        return wanted;
    const uint64_t current = s.have & CGSTAT_LIMIT ? s.mem_limit : UNIT_LIMIT_NONE;
    return cgstat_unreclaimable(&s) > wanted / 2 ? MAX(wanted, current) : wanted;
}

void client_share_of(const struct alloc_runner *ar, struct unit_limits *ret)
{
    const struct client *c = client_of(ar);
    ret->cpu_weight = weight_of(ar->share.cpu, c->shares->cpu_shift);
    ret->io_weight = c->shares->uses_io_weight ? weight_of(ar->share.io, c->shares->io_shift) : 0;
    ret->memory_low = ar->share.memory_low;
    ret->no_memory_low = ar->share.is_resized && !ret->memory_low;
    ret->memory_max = ar->share.is_resized ? resized_memory_max(ar) : ar->share.memory_max;
    ret->no_swap = ar->share.memory_max > 0 && !ar->share.may_swap;
}

bool client_slice_has_limits(const char *slice, const struct unit_limits *l)
{
    cleanup_buf struct buf path = {0};
    buf_printf(&path, "%s/", units_cgroup_root());
    unit_cgroup_path(&path, slice, NULL);
    return path.failed || cgroup_has_limits(path.p, l);
}

static void on_protected(void *user, int r, const struct err *err)
{
    struct client *c = user;
    if (r >= 0)
        return;
    c->shares->memory_low = UNKNOWN;
    if (r != -ECONNRESET)
        log_warn("client", "protected memory of " UNIT_ROOT_SLICE ": %s", err->text);
}

static void set_root_memory_low(struct client *c, uint64_t low)
{
    const struct unit_limits l = {.memory_low = MAX(low, MEMORY_LOW_MIN)};
    if (low == c->shares->memory_low)
        return;
    bool first = c->shares->memory_low == UNKNOWN;
    c->shares->memory_low = low;
    if (first && (low == 0 || client_slice_has_limits(UNIT_ROOT_SLICE, &l)))
        return;
    if (units_set_limits(c->env.units, UNIT_ROOT_SLICE, NULL, &l, true, on_protected, c) < 0)
        c->shares->memory_low = UNKNOWN;
}

/* The scale has hysteresis, or each start and stop of a large allocation would change all others.
 * Returns whether it has changed. */
static bool update_scale(unsigned *shift, uint64_t most)
{
    unsigned needed = weight_shift(most), before = *shift;
    if (needed > before || needed + 2 < before)
        *shift = needed;
    return *shift != before;
}

void client_update_shares(struct client *c)
{
    uint64_t cpu = 0, io = 0, low = 0;
    bool asked = c->shares->uses_io_weight;
    list_for_each (it, &c->allocs.all) {
        const struct alloc_runner *ar = list_item(it, struct alloc_runner, node);
        if (alloc_runner_is_gone(ar))
            continue;
        cpu = MAX(cpu, ar->share.cpu);
        io = MAX(io, ar->share.io);
        low += ar->share.memory_low;
        c->shares->uses_io_weight |= ar->share.io_asked;
    }
    set_root_memory_low(c, low);
    bool changed = update_scale(&c->shares->cpu_shift, cpu);
    changed |= update_scale(&c->shares->io_shift, io);
    if (changed || asked != c->shares->uses_io_weight)
        client_confine_all(c);
}

void client_forget_memory_low(struct client *c)
{
    c->shares->memory_low = UINT64_MAX;
}
