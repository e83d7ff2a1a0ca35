// SPDX-License-Identifier: Apache-2.0
/* The cost of PCRE2's work, in the steps of base/budget.h. PCRE2's own match limit starts again at
 * each position of the subject and counts a scan of any length as one, so it does not bound a
 * match. A pattern is therefore compiled with automatic callouts, and each callout is charged. */
#pragma once
#include "base/str.h"

uint64_t regex_compile_steps(struct str pattern);
/* That optimization takes quadratic time, which the steps do not include. If this returns false,
 * compile with PCRE2_NO_AUTO_POSSESS. */
bool regex_may_auto_possess(struct str pattern);

/* The state of one match. `position` and `item_weight` start at 0. */
struct regex_meter {
    struct str pattern;
    size_t subject_length;
    bool has_backreferences;
    size_t position, item_weight;
};

/* Returns the steps to charge at a callout: `position` is its offset in the subject, and the next
 * item of the pattern has `item_length` bytes at `item_offset`. */
uint64_t regex_meter_steps(struct regex_meter *m, size_t position, size_t item_offset,
                           size_t item_length);
