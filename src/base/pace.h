// SPDX-License-Identifier: Apache-2.0
/* Adaptive batching delay for work that is cheaper in batches but should also have low latency.
 * After an idle period the work runs immediately. While more work keeps arriving, the pause between
 * batches doubles, from a sixteenth of the longest pause up to the longest. Wait for pace_wait()
 * before each batch, and call pace_done() for each batch. */
#pragma once
#include "base/clock.h"

/* Initialize this to zero. All times are monotonic. */
struct pace {
    nsec_t pause, until;
};

/* Returns how long to wait before the next batch. */
static inline nsec_t pace_wait(const struct pace *p, nsec_t now)
{
    return MAX(p->until - now, 0);
}

/* Records that a batch has run, and starts the next pause. */
static inline void pace_done(struct pace *p, nsec_t now, nsec_t longest)
{
    bool was_quiet = !p->pause || now - p->until >= longest;
    p->pause = was_quiet ? longest / 16 : MIN(p->pause * 2, longest);
    p->until = now + p->pause;
}
