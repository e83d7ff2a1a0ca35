// SPDX-License-Identifier: Apache-2.0
/* What a constraint or affinity says of a node: left target, operator, right target. Targets are
 * literals or ${attr.x} ${meta.x} ${node.unique.id} ${node.unique.name} ${node.datacenter}
 * ${node.class} ${node.pool}; an unknown one is never found.
 *
 *   = == is, != not          text (a missing value is unlike any other)
 *   < <= > >=                as integers, else as numbers, else as text
 *   regexp                   model/regexp.h
 *   version, semver          model/version.h
 *   set_contains(_all), set_contains_any   comma lists, blanks trimmed
 *   is_set, is_not_set       the left target alone
 *   distinct_hosts, distinct_property      not decided here: always true
 *
 * All but != and is_not_set want both values to be there. */
#pragma once
#include "base/budget.h"
#include "base/hash.h"
#include "base/name.h" /* datacenter patterns */
#include "model/node.h"

enum constraint_op {
    COP_INVALID, /* unknown operator or broken regexp: never true */
    COP_EQ,
    COP_NE,
    COP_LT,
    COP_LE,
    COP_GT,
    COP_GE,
    COP_REGEXP,
    COP_VERSION,
    COP_SEMVER,
    COP_SET_ALL,
    COP_SET_ANY,
    COP_IS_SET,
    COP_IS_NOT_SET,
    COP_DISTINCT_HOSTS,
    COP_DISTINCT_PROPERTY,
};

struct target {
    enum {
        TGT_LITERAL,
        TGT_ATTR,
        TGT_META,
        TGT_ID,
        TGT_NAME,
        TGT_DC,
        TGT_CLASS,
        TGT_POOL,
        TGT_DEVICE_VENDOR,
        TGT_DEVICE_TYPE,
        TGT_DEVICE_MODEL,
        TGT_DEVICE_IDS,
        TGT_DEVICE_ATTR,
        TGT_UNKNOWN
    } kind;
    const char *text; /* literal, or the attribute's or meta key's name */
};

struct compiled {
    struct target l, r;
    enum constraint_op op;
    bool escapes;      /* names something unique to a node: the computed class cannot decide it */
    const char *text;  /* "${attr.kernel.name} = linux", as metrics show it */
    struct regexp *re; /* when the right side is a literal regexp */
    /* Pays for each check, or is NULL. Once it is used up every check is false, so its owner must
     * discard the results. */
    struct budget *budget;
};

/* Returns the budget for checking the constraints of one job or volume against that many nodes. */
struct budget constraint_budget(size_t n_nodes);
/* Returns the namespace's budget for one pass of a duty, or NULL if memory is short. The caller
 * frees `budgets` with map_free_with_values(). */
struct budget *constraint_budget_of_namespace(struct map *budgets, const char *ns);
/* Returns the steps that compiling a constraint costs, apart from its regular expression. */
uint64_t constraint_compile_steps(const char *ltarget, const char *rtarget);

/* What a job file may not say: an unknown operator or target, a missing value, a regexp or version
 * that does not parse. -EINVAL with a text. A regular expression is charged to `budget`, which may
 * be NULL. */
int constraint_validate(const char *ltarget, const char *operand, const char *rtarget,
                        struct budget *budget, struct err *err);
/* This does the same for a constraint or affinity of a `device` block. */
int constraint_validate_for_device(const char *ltarget, const char *operand, const char *rtarget,
                                   struct budget *budget, struct err *err);

/* Texts live in `a`; the regexp needs constraint_clear(). -ENOMEM. */
int constraint_compile(struct arena *a, const char *ltarget, const char *operand,
                       const char *rtarget, struct compiled *ret);
/* The same for a constraint whose compilation and checks `budget` pays for. Returns -E2BIG if that
 * is used up. */
int constraint_compile_within(struct arena *a, struct budget *budget, const char *ltarget,
                              const char *operand, const char *rtarget, struct compiled *ret);
void constraint_clear(struct compiled *c);
bool constraint_check(const struct compiled *c, const struct node *n);
/* Applies the operator to two values, of which a missing one is NULL. */
bool constraint_check_values(const struct compiled *c, const char *l, const char *r);

/* The target's value on a node; NULL when the node has none. */
int target_parse(struct arena *a, const char *text, struct target *ret);
const char *target_value(const struct target *t, const struct node *n, struct uuid_text *scratch);
