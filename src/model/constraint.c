// SPDX-License-Identifier: Apache-2.0
#include "model/constraint.h"

#include <errno.h>

#include "base/hash.h"
#include "base/regex_cost.h"
#include "model/regexp.h"
#include "model/version.h"

static const struct {
    const char *text;
    enum constraint_op op;
} operators[] = {
    {"=", COP_EQ},
    {"==", COP_EQ},
    {"is", COP_EQ},
    {"!=", COP_NE},
    {"not", COP_NE},
    {"<", COP_LT},
    {"<=", COP_LE},
    {">", COP_GT},
    {">=", COP_GE},
    {"regexp", COP_REGEXP},
    {"version", COP_VERSION},
    {"semver", COP_SEMVER},
    {"set_contains", COP_SET_ALL},
    {"set_contains_all", COP_SET_ALL},
    {"set_contains_any", COP_SET_ANY},
    {"is_set", COP_IS_SET},
    {"is_not_set", COP_IS_NOT_SET},
    {"distinct_hosts", COP_DISTINCT_HOSTS},
    {"distinct_property", COP_DISTINCT_PROPERTY},
};

static const struct {
    const char *text;
    int kind;
} fixed_targets[] = {
    {"${node.unique.id}", TGT_ID},       {"${node.unique.name}", TGT_NAME},
    {"${node.datacenter}", TGT_DC},      {"${node.class}", TGT_CLASS},
    {"${node.pool}", TGT_POOL},          {"${device.vendor}", TGT_DEVICE_VENDOR},
    {"${device.type}", TGT_DEVICE_TYPE}, {"${device.model}", TGT_DEVICE_MODEL},
    {"${device.ids}", TGT_DEVICE_IDS},
};

/* These apply to each compilation and to each match. */
static const struct budget_limits regexp_limits = {"the regular expression", .steps = 1500000};

static struct regexp *compile_regexp(const char *text, struct budget *budget, struct err *err)
{
    struct budget own = budget_make(regexp_limits, NULL), whole = constraint_budget(0);
    budget = budget ? budget : &whole;
    if (budget_step(&own, regex_compile_steps(str_of(text))))
        return regexp_new(text, budget, err);
    (void)budget_step(budget, strlen(text));
    budget_error(&own, err, -EINVAL);
    return NULL;
}

static enum constraint_op find_operator(const char *text)
{
    for (size_t i = 0; i < ARRAY_LEN(operators); i++)
        if (streq(operators[i].text, text))
            return operators[i].op;
    return COP_INVALID;
}

static int key_target(struct arena *a, const char *rest, int kind, struct target *ret)
{
    size_t n = strlen(rest);
    if (n && rest[n - 1] == '}')
        n--;
    *ret = (struct target){.kind = kind, .text = arena_strndup(a, rest, n)};
    return ret->text ? 0 : -ENOMEM;
}

int target_parse(struct arena *a, const char *text, struct target *ret)
{
    text = nonull(text);
    *ret = (struct target){.kind = TGT_UNKNOWN, .text = text};
    if (!has_prefix(text, "${"))
        ret->kind = TGT_LITERAL;
    if (has_prefix(text, "${attr."))
        return key_target(a, text + strlen("${attr."), TGT_ATTR, ret);
    if (has_prefix(text, "${meta."))
        return key_target(a, text + strlen("${meta."), TGT_META, ret);
    if (has_prefix(text, "${device.attr."))
        return key_target(a, text + strlen("${device.attr."), TGT_DEVICE_ATTR, ret);
    for (size_t i = 0; i < ARRAY_LEN(fixed_targets); i++)
        if (streq(fixed_targets[i].text, text))
            ret->kind = fixed_targets[i].kind;
    return 0;
}

const char *target_value(const struct target *t, const struct node *n, struct uuid_text *scratch)
{
    switch (t->kind) {
    case TGT_LITERAL:
        return t->text;
    case TGT_ATTR:
        return smap_get(&n->attributes, t->text);
    case TGT_META:
        return smap_get(&n->meta, t->text);
    case TGT_ID:
        *scratch = uuid_text(&n->id);
        return scratch->z;
    case TGT_NAME:
        return nonull(n->name);
    case TGT_DC:
        return nonull(n->datacenter);
    case TGT_CLASS:
        return nonull(n->node_class);
    case TGT_POOL:
        return nonull(n->node_pool);
    default:
        break;
    }
    return NULL;
}

static bool target_escapes(const struct target *t)
{
    return t->kind == TGT_ID || t->kind == TGT_NAME ||
           ((t->kind == TGT_ATTR || t->kind == TGT_META) && has_prefix(t->text, "unique."));
}

uint64_t constraint_compile_steps(const char *ltarget, const char *rtarget)
{
    enum { BASE_STEPS = 60 };
    return BASE_STEPS + (strlen(nonull(ltarget)) + strlen(nonull(rtarget))) / BUDGET_STEP_BYTES;
}

int constraint_compile_within(struct arena *a, struct budget *budget, const char *ltarget,
                              const char *operand, const char *rtarget, struct compiled *ret)
{
    if (budget && !budget_step(budget, constraint_compile_steps(ltarget, rtarget)))
        return -E2BIG;
    struct compiled c = {.op = find_operator(operand), .budget = budget};
    c.text = arena_printf(a, "%s %s %s", nonull(ltarget), nonull(operand), nonull(rtarget));
    if (!c.text || target_parse(a, ltarget, &c.l) < 0 || target_parse(a, rtarget, &c.r) < 0)
        return -ENOMEM;
    c.escapes = target_escapes(&c.l) || target_escapes(&c.r);
    if (c.op == COP_REGEXP && c.r.kind == TGT_LITERAL) {
        c.re = compile_regexp(c.r.text, budget, NULL);
        if (budget && budget->state != BUDGET_OK)
            return -E2BIG;
        if (!c.re)
            c.op = COP_INVALID;
    }
    *ret = c;
    return 0;
}

struct budget constraint_budget(size_t n_nodes)
{
    const struct budget_limits limits = {"checking the constraints, affinities and ports",
                                         .steps = 20000000 + 50000 * (uint64_t)n_nodes};
    return budget_make(limits, NULL);
}

struct budget *constraint_budget_of_namespace(struct map *budgets, const char *ns)
{
    struct budget *budget = map_get_or_create(budgets, nonull(ns), sizeof(*budget));
    if (budget && !budget->max.steps)
        *budget = constraint_budget(0);
    return budget;
}

int constraint_compile(struct arena *a, const char *ltarget, const char *operand,
                       const char *rtarget, struct compiled *ret)
{
    return constraint_compile_within(a, NULL, ltarget, operand, rtarget, ret);
}

void constraint_clear(struct compiled *c)
{
    if (c)
        c->re = regexp_free(c->re);
}

static bool check_regexp(const struct compiled *c, const char *l, const char *r)
{
    struct budget whole = constraint_budget(0), *budget = c->budget ? c->budget : &whole;
    struct regexp *own = c->re ? NULL : compile_regexp(r, budget, NULL), *re = c->re ? c->re : own;
    bool yes = re && regexp_matches(re, str_of(l), budget, regexp_limits.steps);
    regexp_free(own);
    return yes;
}

/* Numbers, lists and versions are parsed for each check; other texts are only compared. */
static bool parses_operands(enum constraint_op op)
{
    return op == COP_LT || op == COP_LE || op == COP_GT || op == COP_GE ||
           (op >= COP_VERSION && op <= COP_SET_ANY);
}

static uint64_t check_steps(const struct compiled *c, const char *l, const char *r)
{
    enum { SET_BYTES_PER_STEP = 4 };
    const size_t bytes = strlen(nonull(l)) + (c->re ? 0 : strlen(nonull(r)));
    if (c->op == COP_SET_ALL || c->op == COP_SET_ANY)
        return 2 + bytes / SET_BYTES_PER_STEP;
    return 2 + (parses_operands(c->op) ? bytes : bytes / BUDGET_STEP_BYTES);
}

enum { NEITHER = 2 }; /* not a number */

static int order(const char *l, const char *r)
{
    int64_t il, ir;
    double dl, dr;
    if (parse_i64(str_of(l), &il) == 0 && parse_i64(str_of(r), &ir) == 0)
        return (il > ir) - (il < ir);
    if (parse_double(str_of(l), &dl) == 0 && parse_double(str_of(r), &dr) == 0)
        return dl < dr ? -1 : dl > dr ? 1 : dl == dr ? 0 : NEITHER;
    int d = strcmp(l, r);
    return (d > 0) - (d < 0);
}

static bool in_order(enum constraint_op op, const char *l, const char *r)
{
    int d = order(l, r);
    bool strict = op == COP_LT || op == COP_GT;
    return d == 0 ? !strict : d == (op == COP_LT || op == COP_LE ? -1 : 1);
}

static struct str trim(struct str s)
{
    while (s.n && strchr(" \t\n\r\v\f", s.p[0]))
        s = str_n(s.p + 1, s.n - 1);
    while (s.n && strchr(" \t\n\r\v\f", s.p[s.n - 1]))
        s.n--;
    return s;
}

/* The next element of a comma list; false after the last. "" has one element, "". */
static bool next_element(const char **at, struct str *ret)
{
    if (!*at)
        return false;
    const char *comma = strchr(*at, ',');
    *ret = trim(comma ? str_n(*at, (size_t)(comma - *at)) : str_of(*at));
    *at = comma ? comma + 1 : NULL;
    return true;
}

static bool set_has(const char *set, struct str wanted)
{
    struct str s;
    while (next_element(&set, &s))
        if (str_eq(s, wanted))
            return true;
    return false;
}

/* Returns whether `index` holds every element. A few short searches are cheaper than that. */
static bool index_long_set(const char *set, const char *wanted, struct map *index)
{
    enum { SEARCHED_MAX = 1024 };
    struct str s;
    if (strnlen(set, SEARCHED_MAX) * strnlen(wanted, SEARCHED_MAX) < SEARCHED_MAX)
        return false;
    while (next_element(&set, &s))
        if (map_put(index, s, index, NULL) < 0)
            return false;
    return true;
}

static bool set_contains(const char *set, const char *wanted, bool all)
{
    cleanup_map struct map index = {0};
    bool indexed = strchr(wanted, ',') && index_long_set(set, wanted, &index);
    struct str s;
    while (next_element(&wanted, &s))
        if ((indexed ? map_get(&index, s) != NULL : set_has(set, s)) != all)
            return !all;
    return all;
}

static bool compare(const struct compiled *c, const char *l, const char *r)
{
    switch (c->op) {
    case COP_DISTINCT_HOSTS:
    case COP_DISTINCT_PROPERTY:
        return true;
    case COP_INVALID:
        return false;
    case COP_IS_SET:
        return l;
    case COP_IS_NOT_SET:
        return !l;
    case COP_NE:
        return !l || !r ? l != r : strcmp(l, r) != 0;
    default:
        break;
    }
    if (!l || !r)
        return false;
    switch (c->op) {
    case COP_EQ:
        return strcmp(l, r) == 0;
    case COP_LT:
    case COP_LE:
    case COP_GT:
    case COP_GE:
        return in_order(c->op, l, r);
    case COP_REGEXP:
        return check_regexp(c, l, r);
    case COP_VERSION:
    case COP_SEMVER:
        return version_matches(str_of(l), str_of(r), c->op == COP_SEMVER);
    case COP_SET_ALL:
    case COP_SET_ANY:
        return set_contains(l, r, c->op == COP_SET_ALL);
    default:
        return false;
    }
}

bool constraint_check(const struct compiled *c, const struct node *n)
{
    struct uuid_text lid, rid;
    return constraint_check_values(c, target_value(&c->l, n, &lid), target_value(&c->r, n, &rid));
}

bool constraint_check_values(const struct compiled *c, const char *l, const char *r)
{
    if (c->budget && !budget_step(c->budget, check_steps(c, l, r)))
        return false;
    if (!c->budget || !parses_operands(c->op))
        return compare(c, l, r);
    budget_start_timing();
    const bool holds = compare(c, l, r);
    return budget_charge_time(c->budget) && holds;
}

/* --- validation --- */

static int unknown_operator(const char *text, struct err *err)
{
    const char *names[ARRAY_LEN(operators)];
    for (size_t i = 0; i < ARRAY_LEN(operators); i++)
        names[i] = operators[i].text;
    const char *near = nearest_name(str_of(nonull(text)), names, ARRAY_LEN(names));
    return err_set(err, -EINVAL, "unknown operator \"%s\"%s%s%s", nonull(text),
                   near ? "; did you mean \"" : "", nonull(near), near ? "\"?" : "");
}

static int validate_target(const char *text, bool of_device, struct err *err)
{
    if (!has_prefix(text, "${"))
        return 0;
    if (!has_suffix(text, "}"))
        return err_set(err, -EINVAL, "attribute \"%s\" is missing a closing brace", text);
    if (of_device ? has_prefix(text, "${device.attr.")
                  : has_prefix(text, "${attr.") || has_prefix(text, "${meta."))
        return 0;
    for (size_t i = 0; i < ARRAY_LEN(fixed_targets); i++)
        if (streq(fixed_targets[i].text, text) && has_prefix(text, "${device.") == of_device)
            return 0;
    if (of_device)
        return err_set(err, -EINVAL,
                       "unsupported attribute \"%s\" (${device.attr.…}, ${device.vendor}, "
                       "${device.type}, ${device.model} or ${device.ids})",
                       text);
    return err_set(err, -EINVAL,
                   "unsupported attribute \"%s\" (${attr.…}, ${meta.…}, ${node.unique.id}, "
                   "${node.unique.name}, ${node.datacenter}, ${node.class} or ${node.pool})",
                   text);
}

/* The value a node is compared with, when it is written out. */
static int validate_value(enum constraint_op op, const char *text, struct budget *budget,
                          struct err *err)
{
    int64_t n;
    switch (op) {
    case COP_REGEXP: {
        struct regexp *re = compile_regexp(text, budget, err);
        bool parses = re;
        regexp_free(re);
        return parses ? 0 : -EINVAL;
    }
    case COP_VERSION:
    case COP_SEMVER:
        if (version_constraints_check(str_of(text), op == COP_SEMVER) < 0)
            return err_set(err, -EINVAL, "\"%s\" is no %s constraint, as \">= 1.2, < 2.0\" is one",
                           text, op == COP_SEMVER ? "semver" : "version");
        return 0;
    case COP_DISTINCT_PROPERTY:
        if (!isempty(text) && (parse_i64(str_of(text), &n) < 0 || n < 1))
            return err_set(err, -EINVAL,
                           "distinct_property allows \"%s\" allocations a value: a whole number "
                           "from 1 up is wanted",
                           text);
        return 0;
    default:
        return 0;
    }
}

static int validate_rule(const char *ltarget, const char *operand, const char *rtarget,
                         bool of_device, struct budget *budget, struct err *err)
{
    enum constraint_op op = find_operator(operand);
    bool alone = op == COP_IS_SET || op == COP_IS_NOT_SET;
    bool wants_value = !alone && op != COP_DISTINCT_HOSTS && op != COP_DISTINCT_PROPERTY;
    if (op == COP_INVALID)
        return unknown_operator(operand, err);
    if (of_device && !alone && !wants_value)
        return err_set(err, -EINVAL, "using unsupported operand \"%s\"", operand);
    if (isempty(ltarget) && op != COP_DISTINCT_HOSTS)
        return err_set(err, -EINVAL, "no attribute (LTarget) given");
    if (isempty(rtarget) && wants_value)
        return err_set(err, -EINVAL, "operator %s requires a value (RTarget)", operand);
    if (!isempty(rtarget) && alone)
        return err_set(err, -EINVAL, "operator %s does not take a value (RTarget)", operand);
    if (validate_target(ltarget, of_device, err) < 0 ||
        validate_target(rtarget, of_device, err) < 0)
        return -EINVAL;
    return has_prefix(rtarget, "${") ? 0 : validate_value(op, nonull(rtarget), budget, err);
}

int constraint_validate(const char *ltarget, const char *operand, const char *rtarget,
                        struct budget *budget, struct err *err)
{
    return validate_rule(ltarget, operand, rtarget, false, budget, err);
}

int constraint_validate_for_device(const char *ltarget, const char *operand, const char *rtarget,
                                   struct budget *budget, struct err *err)
{
    return validate_rule(ltarget, operand, rtarget, true, budget, err);
}
