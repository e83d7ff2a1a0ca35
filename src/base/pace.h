// SPDX-License-Identifier: Apache-2.0
/* For work that is cheaper in batches, and that somebody waits for: after a quiet time it is done
 * at once. While more follows, the pauses in between double, from a sixteenth of the longest. */
#pragma once
#include "base/clock.h"

/* All zero: never done. Times are monotonic. */
struct pace {
    nsec_t pause, until;
};

static inline nsec_t pace_wait(const struct pace *p, nsec_t now)
{
    return MAX(p->until - now, 0);
}

static inline void pace_done(struct pace *p, nsec_t now, nsec_t longest)
{
    bool was_quiet = !p->pause || now - p->until >= longest;
    p->pause = was_quiet ? longest / 16 : MIN(p->pause * 2, longest);
    p->until = now + p->pause;
}
