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
    size_t groups;     /* Each step copies the positions of all groups. */
    size_t wide_items; /* A class may have that many items that are not in its bitmap. */
    bool may_rescan;   /* A step may read the whole subject without moving, as a lookbehind does. */
    bool has_graphemes; /* \X may read the whole subject for each character. */
    size_t position, item_weight, heaviest_item;
};

/* The caller sets `subject_length`. */
struct regex_meter regex_meter_make(struct str pattern, bool has_backreferences);
/* Returns the steps to charge in advance for a match without callouts. It may backtrack once per
 * byte of the pattern at each position of the subject, which suffices for a list of alternatives.
 */
uint64_t regex_unmetered_steps(const struct regex_meter *m);

/* Returns the steps to charge at a callout: `position` is its offset in the subject, and the next
 * item of the pattern has `item_length` bytes at `item_offset`. */
uint64_t regex_meter_steps(struct regex_meter *m, size_t position, size_t item_offset,
                           size_t item_length);
