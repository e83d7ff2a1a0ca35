// SPDX-License-Identifier: Apache-2.0
/* Which objects of a list are wanted, in the language of Nomad's `filter` parameter (that of
 * go-bexpr), for every type that has a field table. Pure.
 *
 * - Status == "down", Priority != 50: a value by the field's type; a word needs no quotes
 * - "dc1" in Datacenters, Datacenters contains "dc1": item of a list, key of a map, part of a text
 * - Name matches "^web-[0-9]+$", Meta is empty, ParameterizedJob is nil
 * - any TaskGroups as g { g.Count == 0 }: also all; as key, value; as _, value; as key, _
 * - not …, … and …, … or …, ( … )
 * - Attributes["os.name"], TaskGroups.0.Name, "/Meta/a.b": selectors, by the fields' Go names
 *
 * `not` may stand before in, contains, matches, empty and nil. What is not there, such as a key of
 * a map, is nil and empty, and is equal to nothing. An absent object has all its fields, empty. */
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
/* Lives in `a`, but for filter_free(). All work with the filter is charged to `budget`, which must
 * outlive it. -EINVAL with a text: it exceeds a limit or does not parse ("1:8 (7): expected …").
 * -ENOMEM. */
int filter_parse(struct arena *a, struct str text, struct budget *budget, struct filter **ret,
                 struct err *err);
/* Returns NULL; accepts NULL. */
struct filter *filter_free(struct filter *f);
/* Whether objects of the type can be asked this: they have the fields, and their types fit the
 * operators and values. -EINVAL with a text. To be called before filter_matches(). */
int filter_check(const struct filter *f, const struct schema *s, struct err *err);
/* Returns 1 or 0, or -E2BIG when the budget has ended; budget_error() then says why. */
int filter_matches(const struct filter *f, const struct schema *s, const void *obj);
