// SPDX-License-Identifier: Apache-2.0
/* Charges the work of PCRE2 to a budget (base/budget.h), so that a user's regular expression cannot
 * consume unbounded CPU time. PCRE2's own match limit is not enough: it restarts at each position
 * of the subject and counts a scan of any length as one. Callers therefore charge
 * regex_compile_steps(), compile with automatic callouts, and call regex_meter_charge() from each
 * callout.
 *
 * The steps are an estimate that fits ordinary patterns. All other patterns are bounded by the
 * measured CPU time, which is charged at each callout and after each compilation. */
#pragma once
#include "base/budget.h"
#include "base/str.h"

/* Returns the estimated cost of compiling the pattern, in budget steps. */
uint64_t regex_compile_steps(struct str pattern);
/* Returns true if the pattern must be compiled with PCRE2_NO_START_OPTIMIZE. To find the shortest
 * possible match, PCRE2 follows group references repeatedly, which can take minutes. */
bool regex_may_refer_to_groups(struct str pattern);
/* Returns false if the pattern must be compiled with PCRE2_NO_AUTO_POSSESS. Auto-possessification
 * takes quadratic time, which the steps do not include. */
bool regex_may_auto_possess(struct str pattern);
/* These are the options of pcre2_compile() for a pattern whose matches are charged. */
#define REGEX_METERED_OPTIONS(pattern)                                                             \
    (PCRE2_AUTO_CALLOUT | (regex_may_refer_to_groups(pattern) ? PCRE2_NO_START_OPTIMIZE : 0) |     \
     (regex_may_auto_possess(pattern) ? 0 : PCRE2_NO_AUTO_POSSESS))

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
