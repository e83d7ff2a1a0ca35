// SPDX-License-Identifier: Apache-2.0
/* The cost of PCRE2's work, in the steps of base/budget.h. PCRE2's own match limit starts again at
 * each position of the subject and counts a scan of any length as one, so it does not bound a
 * match. A pattern is therefore compiled with automatic callouts, and each callout is charged.
 *
 * The steps are an estimate that fits ordinary patterns. What bounds all others is the measured
 * processor time, which is charged at each callout and after each compilation. */
#pragma once
#include "base/budget.h"
#include "base/str.h"

uint64_t regex_compile_steps(struct str pattern);
/* To find the shortest possible match, PCRE2 follows references again and again, which can take
 * minutes. If this returns true, compile with PCRE2_NO_START_OPTIMIZE. */
bool regex_may_refer_to_groups(struct str pattern);
/* That optimization takes quadratic time, which the steps do not include. If this returns false,
 * compile with PCRE2_NO_AUTO_POSSESS. */
bool regex_may_auto_possess(struct str pattern);

/* Returns the length of the longest subject for which the work between two callouts stays short.
 * Both sizes are in PCRE2's code units. */
size_t regex_subject_max(struct str pattern, size_t compiled_units);

/* The state of one match. The caller sets `budget` and calls budget_start_timing(). */
struct regex_meter {
    struct budget *budget;
    uint64_t steps; /* This match's estimated steps, which do not depend on the machine. */
    size_t position, item_weight;
};

/* Charges a callout: `position` is its offset in the subject, and `item_length` is the length of
 * the pattern's next item. Returns false if the match must stop. */
bool regex_meter_charge(struct regex_meter *m, size_t position, size_t item_length);
