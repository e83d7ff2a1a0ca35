// SPDX-License-Identifier: Apache-2.0
#include "base/budget.h"

#include <time.h>

#include "base/clock.h"

enum { POLL_STEPS = 1 << 16, MIB = 1 << 20 };

static bool refuse_charge(struct budget *b, enum budget_state why)
{
    if (b->state == BUDGET_OK)
        b->state = why;
    b->next_check = 0;
    return false;
}

static void schedule_check(struct budget *b)
{
    b->next_check = b->steps + POLL_STEPS;
    if (b->max.steps)
        b->next_check = MIN(b->next_check, b->max.steps + 1);
}

struct budget budget_make(struct budget_limits max, const struct arena *arena)
{
    struct budget b = {.max = max, .arena = arena, .arena_base = arena ? arena_used(arena) : 0};
    schedule_check(&b);
    return b;
}

bool budget_check(struct budget *b)
{
    if (b->state != BUDGET_OK)
        return false;
    if (b->max.steps && b->steps > b->max.steps)
        return refuse_charge(b, BUDGET_OUT_OF_STEPS);
    if (b->cancel.cancelled && b->cancel.cancelled(b->cancel.ctx))
        return refuse_charge(b, BUDGET_CANCELLED);
    schedule_check(b);
    return true;
}

static nsec_t read_clock(clockid_t id)
{
    struct timespec t = {0};
    (void)clock_gettime(id, &t);
    return t.tv_sec * NSEC_SEC + t.tv_nsec;
}

/* Returns the thread's CPU time since the last sample. Reading it is a system call, so it is
 * sampled only when the kernel's tick has advanced, and 0 is returned otherwise. */
static nsec_t sample_time(void)
{
    static _Thread_local nsec_t last_tick, last_used;
    const nsec_t tick = read_clock(CLOCK_MONOTONIC_COARSE), before = last_used;
    if (tick != last_tick)
        last_used = read_clock(CLOCK_THREAD_CPUTIME_ID);
    last_tick = tick;
    return MAX(last_used - before, (nsec_t)0);
}

void budget_start_timing(void)
{
    (void)sample_time();
}

bool budget_charge_time(struct budget *b)
{
    /* The free time absorbs the error of sampling, so ordinary work keeps its exact count. */
    enum { FREE_NSEC = 50 * NSEC_MSEC, NSEC_PER_STEP = 40 };
    b->measured_nsec += (uint64_t)sample_time();
    if (b->measured_nsec > FREE_NSEC)
        b->steps = MAX(b->steps, (b->measured_nsec - FREE_NSEC) / NSEC_PER_STEP);
    return budget_step(b, 0);
}

bool budget_enter(struct budget *b)
{
    if (b->state != BUDGET_OK || (b->max.depth && b->depth == b->max.depth))
        return refuse_charge(b, BUDGET_TOO_DEEP);
    b->depth++;
    return true;
}

bool budget_fits(struct budget *b, size_t n)
{
    size_t used = b->held + (b->arena ? arena_used(b->arena) - b->arena_base : 0);
    if (b->max.bytes && (used > b->max.bytes || n > b->max.bytes - used))
        return refuse_charge(b, BUDGET_OUT_OF_MEMORY);
    return b->state == BUDGET_OK;
}

bool budget_hold(struct budget *b, size_t n)
{
    if (!budget_fits(b, n))
        return false;
    b->held += n;
    return true;
}

int budget_error(const struct budget *b, struct err *err, int code)
{
    const char *subject = b->max.subject;
    switch (b->state) {
    case BUDGET_TOO_DEEP:
        return err_set(err, code, "%s is nested too deeply (the limit is %u levels)", subject,
                       b->max.depth);
    case BUDGET_OUT_OF_STEPS:
        return err_set(err, code, "%s takes too many steps (the limit is %llu)", subject,
                       (unsigned long long)b->max.steps);
    case BUDGET_OUT_OF_MEMORY:
        return err_set(err, code, "%s takes too much memory (the limit is %zu MiB)", subject,
                       b->max.bytes / MIB);
    case BUDGET_CANCELLED:
        return err_set(err, code, "%s was cancelled because the caller has gone", subject);
    case BUDGET_OK:
        break;
    }
    assert(!"the budget has refused nothing");
    return code;
}
