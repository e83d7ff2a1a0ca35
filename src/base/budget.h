// SPDX-License-Identifier: Apache-2.0
/* Limits on the depth, steps and memory that one input may cost. Every parser, validator and
 * evaluator of a caller's input charges its work to a budget and stops when a charge is refused.
 * docs/limits.md lists the limits.
 *
 * A step is a small, fixed amount of work, such as visiting a node or scanning BUDGET_STEP_BYTES of
 * text. Steps are counted instead of time, so an input is accepted or refused on every machine
 * alike; budget_charge_time() is the one exception. After the first refusal a budget refuses every
 * further charge. A budget is not thread-safe. */
#pragma once
#include "base/arena.h"
#include "base/err.h"

enum { BUDGET_STEP_BYTES = 16 };

/* A limit of 0 is not enforced. */
struct budget_limits {
    const char *subject; /* The start of the error message, such as "the filter". */
    unsigned depth;
    uint64_t steps;
    size_t bytes;
};

/* The callback returns true when nobody waits for the result any more. It is polled about once per
 * millisecond of work, on the thread that does the work, and may be NULL. */
struct budget_cancel {
    bool (*cancelled)(void *ctx);
    void *ctx;
};

enum budget_state {
    BUDGET_OK,
    BUDGET_TOO_DEEP,
    BUDGET_OUT_OF_STEPS,
    BUDGET_OUT_OF_MEMORY,
    BUDGET_CANCELLED,
};

struct budget {
    struct budget_limits max;
    struct budget_cancel cancel;
    enum budget_state state;
    unsigned depth;
    uint64_t steps;
    uint64_t next_check; /* The step count at which budget_step() next leaves its fast path. */
    uint64_t measured_nsec;
    const struct arena *arena;
    size_t arena_base, held;
};

/* Returns a new budget. Everything allocated in `arena` from now on counts against its memory
 * limit. `arena` may be NULL. */
struct budget budget_make(struct budget_limits max, const struct arena *arena);

/* Returns the limits for decoding an input of `size` bytes. The memory limit is proportional to the
 * size, so a large, ordinary document is accepted but a small one cannot expand without bound. */
static inline struct budget_limits budget_for_decoding(const char *subject, size_t size)
{
    enum { BASE_BYTES = 16 << 20, BYTES_PER_INPUT_BYTE = 24 };
    return (struct budget_limits){subject, .bytes = BASE_BYTES + BYTES_PER_INPUT_BYTE * size};
}

/* The slow path of budget_step(). */
bool budget_check(struct budget *b);

/* Charges `n` steps. Like the other charges, it returns false when the work must stop. */
static inline bool budget_step(struct budget *b, uint64_t n)
{
    if (__builtin_add_overflow(b->steps, n, &b->steps))
        b->steps = UINT64_MAX;
    return b->steps < b->next_check || budget_check(b);
}

/* Charges the steps of one pass over `n` bytes. */
static inline bool budget_scan(struct budget *b, size_t n)
{
    return budget_step(b, n / BUDGET_STEP_BYTES);
}

/* These two functions bound work whose steps can only be estimated. budget_charge_time() adds up
 * the thread's CPU time since the last call of either function, and raises the step count if that
 * time is far beyond the estimate. Both are cheap enough for an inner loop. The result depends on
 * the machine, so code that applies a Raft log entry must not use them. */
void budget_start_timing(void);
bool budget_charge_time(struct budget *b);

/* Enters one level of recursion. After a success the caller must call budget_leave(). */
bool budget_enter(struct budget *b);

static inline void budget_leave(struct budget *b)
{
    b->depth--;
}

/* Checks that the memory in use and `n` more bytes fit. Call it before a large allocation in the
 * arena, and with 0 after small ones. */
bool budget_fits(struct budget *b, size_t n);

/* Charges `n` bytes that are allocated outside the arena. */
bool budget_hold(struct budget *b, size_t n);

/* Writes a message that names the exceeded limit and returns `code`. */
int budget_error(const struct budget *b, struct err *err, int code);
