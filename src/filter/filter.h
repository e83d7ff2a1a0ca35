// SPDX-License-Identifier: Apache-2.0
/* Implements the `filter` parameter of Nomad's list endpoints (the go-bexpr language) for every
 * type that has a field table. Call filter_parse() and filter_check() once, then filter_matches()
 * for each object. All functions are pure. The language:
 *
 *   Status == "down", Priority != 50     compares by the field's type; a word needs no quotes
 *   "dc1" in Datacenters                 tests for a list item, map key or substring
 *   Datacenters contains "dc1"           the same test, reversed
 *   Name matches "^web-[0-9]+$", Meta is empty, ParameterizedJob is nil
 *   any TaskGroups as g { g.Count == 0 } also `all`, `as k, v`, `as _, v` and `as k, _`
 *   not …, … and …, … or …, ( … )
 *
 * Selectors use the fields' Go names: Attributes["os.name"], TaskGroups.0.Name, "/Meta/a.b". `not`
 * may precede in, contains, matches, empty and nil. A missing value, such as an absent map key, is
 * nil and empty and equals no value. An absent object behaves as if all its fields were empty. */
#pragma once
#include "base/budget.h"
#include "model/schema.h"

struct filter;

enum {
    FILTER_BYTES_MAX = 64 << 10,
    FILTER_DEPTH_MAX = 100,
    FILTER_STEPS = 10000000,
    FILTER_STEPS_PER_OBJECT = 200,
};

/* Returns the budget for all filters of one request. Each object that filter_matches() examines
 * raises its limit by FILTER_STEPS_PER_OBJECT, so an ordinary filter works on a list of any length.
 */
struct budget filter_budget(void);
/* Parses a filter. It is allocated in `a`, but the caller must also call filter_free(). All work
 * with it is charged to `budget`, which must outlive it. Returns 0, -ENOMEM, or -EINVAL with a
 * message if the text exceeds a limit or does not parse ("1:8 (7): expected …"). */
int filter_parse(struct arena *a, struct str text, struct budget *budget, struct filter **ret,
                 struct err *err);
/* Frees the filter's regular expressions. Accepts NULL and returns NULL. */
struct filter *filter_free(struct filter *f);
/* Checks that the type has the selected fields, and that their types suit the operators and values.
 * Returns 0, or -EINVAL with a message. Call this before filter_matches(). */
int filter_check(const struct filter *f, const struct schema *s, struct err *err);
/* Returns 1 if the object matches, 0 if not, or -E2BIG if the budget is exhausted; budget_error()
 * then says why. */
int filter_matches(const struct filter *f, const struct schema *s, const void *obj);
