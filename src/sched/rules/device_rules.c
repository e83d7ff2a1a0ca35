// SPDX-License-Identifier: Apache-2.0
/* Compiles and evaluates the constraints and affinities of `device` blocks. */
#include <errno.h>

#include "sched/rules/device_match.h"

static bool names_ids(const struct compiled *c)
{
    return c->l.kind == TGT_DEVICE_IDS || c->r.kind == TGT_DEVICE_IDS;
}

/* --- compiling --- */

/* A device that the numa block does not list is still kept near the cores if that is possible. */
static enum numa_binding binding_of(const struct resources *r, const struct requested_device *d)
{
    if (!r->numa || r->cores <= 0 || isempty(r->numa->affinity) || streq(r->numa->affinity, "none"))
        return NUMA_FREE;
    return streq(r->numa->affinity, "require") && strs_has(&r->numa->devices, d->name)
               ? NUMA_REQUIRED
               : NUMA_PREFERRED;
}

static int add_rule(struct arena *a, struct device_asks *asks, const struct affinity *x)
{
    struct device_ask *ask = &asks->items[asks->n - 1];
    struct weighted_rule *rule = &ask->rules[ask->n_rules];
    const int e =
        constraint_compile_within(a, asks->budget, x->ltarget, x->operand, x->rtarget, &rule->c);
    if (e < 0)
        return e;
    ask->n_rules++;
    rule->weight = x->weight;
    asks->weight += x->weight < 0 ? -x->weight : x->weight;
    *(x->weight ? &ask->prefers_ids : &asks->requires_ids) |= names_ids(&rule->c);
    return 0;
}

static int add_ask(struct arena *a, struct device_asks *asks, struct device_ask ask)
{
    const struct requested_device *d = ask.block;
    ask.name = device_name_parse(d->name);
    ask.binding = binding_of(ask.task->resources, d);
    ask.rules = arena_array(a, struct weighted_rule, d->constraints.n + d->affinities.n + 1);
    asks->items[asks->n++] = ask;
    asks->instances += MIN(d->count, (int64_t)INT32_MAX);
    asks->uses_numa |= ask.binding != NUMA_FREE;
    int e = ask.rules ? 0 : -ENOMEM;
    OBJS_FOR (const struct constraint, c, d->constraints) {
        const struct affinity same = {
            .ltarget = c->ltarget, .rtarget = c->rtarget, .operand = c->operand};
        e = e < 0 ? e : add_rule(a, asks, &same);
    }
    OBJS_FOR (const struct affinity, x, d->affinities)
        e = e < 0 ? e : add_rule(a, asks, x);
    return e;
}

int device_asks_compile(struct arena *a, struct budget *budget, const struct task_group *g,
                        struct device_asks *asks)
{
    const size_t n = group_count_device_blocks(g);
    *asks = (struct device_asks){.budget = budget};
    if (!n)
        return 0;
    int e = (asks->items = arena_array(a, struct device_ask, n)) ? 0 : -ENOMEM;
    OBJS_FOR (const struct task, t, g->tasks)
        for (size_t i = 0; e == 0 && t->resources && i < t->resources->devices.n; i++)
            e = add_ask(a, asks, (struct device_ask){t->resources->devices.items[i], t, t_i});
    return e;
}

void device_asks_clear(struct device_asks *asks)
{
    for (size_t i = 0; i < asks->n; i++)
        for (size_t k = 0; k < asks->items[i].n_rules; k++)
            constraint_clear(&asks->items[i].rules[k].c);
}

/* --- evaluating --- */

struct operand {
    const char *text;                        /* It is NULL if the group has no such value. */
    const struct device_attribute *quantity; /* It is set for a number or a boolean of the group. */
};

static struct operand resolve_operand(const struct target *t, const struct device_group *g,
                                      const char *ids)
{
    const struct device_attribute *v =
        t->kind == TGT_DEVICE_ATTR ? omap_get(&g->attributes, t->text) : NULL;
    switch (t->kind) {
    case TGT_LITERAL:
        return (struct operand){t->text};
    case TGT_DEVICE_VENDOR:
        return (struct operand){g->vendor};
    case TGT_DEVICE_TYPE:
        return (struct operand){g->type};
    case TGT_DEVICE_MODEL:
        return (struct operand){g->model};
    case TGT_DEVICE_IDS:
        return (struct operand){ids};
    default:
        return (struct operand){v ? nonull(v->text) : NULL,
                                v && !device_attribute_is_text(v) ? v : NULL};
    }
}

const char *device_target_value(const struct target *t, const struct device_group *g,
                                struct device_attribute_text *scratch)
{
    const struct operand o = resolve_operand(t, g, NULL);
    return o.quantity ? device_attribute_format(o.quantity, scratch) : o.text;
}

/* Values that cannot be compared, such as bytes and watts, are neither equal nor unequal. */
static bool compare_quantities(const struct compiled *c, struct operand l, struct operand r)
{
    if (!budget_step(c->budget, 8 + strlen(l.text) + strlen(r.text)))
        return false;
    const struct device_attribute a = l.quantity ? *l.quantity : device_attribute_parse(l.text),
                                  b = r.quantity ? *r.quantity : device_attribute_parse(r.text);
    int order;
    if (!device_attribute_compare(&a, &b, &order))
        return false;
    if (order == 0)
        return c->op == COP_EQ || c->op == COP_LE || c->op == COP_GE;
    return c->op == COP_NE ||
           (order < 0 ? c->op == COP_LT || c->op == COP_LE : c->op == COP_GT || c->op == COP_GE);
}

/* A USB ID is compared in hexadecimal if the other side is that spelling of it. */
static const char *match_spelling(const struct target *t, const struct device_group *g,
                                  const char *own, const char *other)
{
    struct device_hex_ids scratch;
    if (!other || (t->kind != TGT_DEVICE_VENDOR && t->kind != TGT_DEVICE_MODEL))
        return own;
    const struct device_name hex = device_name_in_hex(device_group_name(g), &scratch);
    return str_eqz(t->kind == TGT_DEVICE_VENDOR ? hex.vendor : hex.model, other) ? other : own;
}

static bool has_unit(const char *text)
{
    return !isempty(device_attribute_parse(text).unit);
}

/* A text such as "8G" is neither more nor less than a number with a unit. */
static bool compares_quantities(const struct compiled *c, struct operand l, struct operand r)
{
    if (c->op < COP_EQ || c->op > COP_GE || !l.text || !r.text)
        return false;
    return l.quantity || r.quantity ||
           (c->op != COP_EQ && c->op != COP_NE && (has_unit(l.text) || has_unit(r.text)));
}

static bool rule_holds(const struct compiled *c, const struct device_group *g, const char *ids)
{
    struct operand l = resolve_operand(&c->l, g, ids), r = resolve_operand(&c->r, g, ids);
    struct device_attribute_text left, right;
    l.text = match_spelling(&c->l, g, l.text, r.text);
    r.text = match_spelling(&c->r, g, r.text, l.text);
    if (compares_quantities(c, l, r))
        return compare_quantities(c, l, r);
    return constraint_check_values(
        c, l.quantity ? device_attribute_format(l.quantity, &left) : l.text,
        r.quantity ? device_attribute_format(r.quantity, &right) : r.text);
}

/* `${device.ids} set_contains "a,b"` means that the group has both, and that only they are used. */
static bool lists_ids(const struct compiled *c)
{
    return c->l.kind == TGT_DEVICE_IDS && (c->op == COP_SET_ALL || c->op == COP_SET_ANY);
}

static bool rule_holds_for_group(const struct compiled *c, const struct device_group *g)
{
    cleanup_buf struct buf ids = {0};
    if (!lists_ids(c))
        return names_ids(c) || rule_holds(c, g, NULL);
    OBJS_FOR (const struct device_instance, x, g->instances)
        buf_printf(&ids, "%s%s", x_i ? "," : "", nonull(x->id));
    return !ids.failed && rule_holds(c, g, nonull(ids.p));
}

static bool rule_holds_for_id(const struct compiled *c, const struct device_group *g,
                              const char *id)
{
    return lists_ids(c) ? constraint_check_values(c, resolve_operand(&c->r, g, id).text, id)
                        : rule_holds(c, g, id);
}

const struct compiled *device_ask_refusal(const struct device_ask *ask,
                                          const struct device_group *g)
{
    for (size_t i = 0; i < ask->block->constraints.n; i++)
        if (!rule_holds_for_group(&ask->rules[i].c, g))
            return &ask->rules[i].c;
    return NULL;
}

bool device_ask_accepts_group(const struct device_ask *ask, const struct device_group *g)
{
    return device_label_matches(ask->name, device_group_name(g)) && !device_ask_refusal(ask, g);
}

bool device_ask_accepts_id(const struct device_ask *ask, const struct device_group *g,
                           const char *id)
{
    for (size_t i = 0; i < ask->block->constraints.n; i++) {
        const struct compiled *c = &ask->rules[i].c;
        if (!budget_step(c->budget, 1) || (names_ids(c) && !rule_holds_for_id(c, g, id)))
            return false;
    }
    return true;
}

int64_t device_ask_affinity(const struct device_ask *ask, const struct device_group *g,
                            const char *id)
{
    int64_t sum = 0;
    for (size_t i = ask->block->constraints.n; i < ask->n_rules && !ask->rules[i].c.budget->state;
         i++)
        sum += rule_holds_for_id(&ask->rules[i].c, g, id) ? ask->rules[i].weight : 0;
    return sum;
}
