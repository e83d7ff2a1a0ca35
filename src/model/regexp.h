// SPDX-License-Identifier: Apache-2.0
/* Compiles and matches the regular expressions of constraints and filters. All work is charged to
 * the caller's budget (base/budget.h), so that a hostile pattern cannot occupy a thread. The caller
 * frees a pattern with regexp_free().
 *
 * The dialect is Go's (base/regex_syntax.h). A pattern that Go rejects, such as one with
 * look-ahead, goes to PCRE2 as written, because stored jobs may depend on it. */
#pragma once
#include "base/budget.h"

struct regexp;

/* Charges the compilation to the budget. Returns NULL with a text that says where the pattern does
 * not parse, or which limit it exceeds. */
struct regexp *regexp_new(const char *text, struct budget *budget, struct err *err);
/* Returns NULL; accepts NULL. */
struct regexp *regexp_free(struct regexp *re);
/* Returns whether the pattern occurs anywhere in the subject. A match that cannot be finished
 * within the budget, `max_steps` or PCRE2's own limits is false and costs all of `max_steps`. A
 * caller that negates the result must pass UINT64_MAX, so that the budget reports this. */
bool regexp_matches(const struct regexp *re, struct str subject, struct budget *budget,
                    uint64_t max_steps);
