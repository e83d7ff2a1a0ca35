// SPDX-License-Identifier: Apache-2.0
// SPDX-License-Identifier: Apache-2.0
#include "helper/filter_rules.h"

#include <stdio.h>

#include "helper/saved_rules.h"

#define COMMENT " -m comment --comment nomad"
enum { RULES_PER_CHAIN = 2, RULE_MAX = 128 };

static const struct opening {
    const char *chain;
    const char *owners[3];     /* With one of these chains, a known program has set the default. */
    const char *old_chains[3]; /* Earlier releases put the rules there, in reverse order. */
    struct {
        const char *direction, *match;
    } rules[RULES_PER_CHAIN];
} openings[] = {
    {"FORWARD",
     {"DOCKER-USER", "ufw-after-logging-forward", "ufw6-after-logging-forward"},
     {"DOCKER-USER", "ufw-user-forward", "ufw6-user-forward"},
     {{"-i", ""}, {"-o", ""}}},
    {"INPUT",
     {"ufw-after-logging-input", "ufw6-after-logging-input"},
     {"ufw-user-input", "ufw6-user-input"},
     {{"-i", " -p tcp -m tcp --dport 53"}, {"-i", " -p udp -m udp --dport 53"}}},
};

struct rule_text {
    char z[RULE_MAX];
};

/* Returns what follows the name of the chain. */
static struct rule_text text_of(const struct opening *o, size_t i, const char *bridge,
                                const char *comment)
{
    struct rule_text t;
    snprintf(t.z, sizeof(t.z), " %s %s%s%s -j ACCEPT", o->rules[i].direction, bridge,
             o->rules[i].match, comment);
    return t;
}

static struct str body_of(const struct saved_rule *r)
{
    const char *start = r->chain.p + r->chain.n;
    return str_n(start, (size_t)(r->line.p + r->line.n - start));
}

static bool is_one_of(struct str chain, const char *const names[static 3])
{
    for (size_t i = 0; i < 3; i++)
        if (names[i] && str_eqz(chain, names[i]))
            return true;
    return false;
}

static bool rejects_all(const struct saved_rule *r)
{
    return str_eqz(body_of(r), " -j DROP") || str_has_prefix(body_of(r), " -j REJECT");
}

static bool chain_rejects_all(struct str saved, struct str chain)
{
    for (struct saved_rule r = {.rest = saved}; saved_rule_next(&r);)
        if (str_eq(r.chain, chain) && rejects_all(&r))
            return true;
    return false;
}

/* From such a rule on, the chain only carries out its default. DOCKER-USER belongs to the
 * administrator, whose rules there apply to allocations as they do to containers. */
static bool starts_default(struct str saved, const struct opening *o, const struct saved_rule *r)
{
    if (!str_has_prefix(body_of(r), " -j ") || str_eqz(r->target, "DOCKER-USER"))
        return false;
    return rejects_all(r) || is_one_of(r->target, o->owners) || chain_rejects_all(saved, r->target);
}

struct survey {
    bool has_owner, drops;
    bool has_default_rule;
    size_t foreign; /* This many rules of others come before the default. */
    size_t own;
    bool is_misplaced;
};

static bool is_own(const struct opening *o, const char *bridge, const struct saved_rule *r)
{
    for (size_t i = 0; i < RULES_PER_CHAIN; i++)
        if (str_eqz(r->chain, o->chain) && str_eqz(body_of(r), text_of(o, i, bridge, COMMENT).z))
            return true;
    return false;
}

static struct survey survey_of(struct str saved, const struct opening *o, const char *bridge)
{
    struct survey s = {0};
    for (struct saved_rule r = {.rest = saved}; saved_rule_next(&r);) {
        s.has_owner |= r.is_declaration && is_one_of(r.chain, o->owners);
        if (!str_eqz(r.chain, o->chain))
            continue;
        if (r.is_declaration) {
            s.drops = str_has_prefix(body_of(&r), " DROP");
        } else if (is_own(o, bridge, &r)) {
            s.own++;
            s.is_misplaced |= s.has_default_rule;
        } else if (s.has_default_rule || starts_default(saved, o, &r)) {
            s.has_default_rule = s.drops = true;
        } else {
            s.foreign++;
            s.is_misplaced |= s.own && !str_eqz(r.target, "ACCEPT");
        }
    }
    return s;
}

static void delete_rule(const struct saved_rule *r, struct buf *out)
{
    buf_printf(out, "-D " STR_FMT STR_FMT "\n", STR_ARG(r->chain), STR_ARG(body_of(r)));
}

/* Those rules have no comment, so only their order tells them from an administrator's. */
static void delete_old_rules(struct str saved, const struct opening *o, const char *bridge,
                             struct buf *out)
{
    struct saved_rule before = {0};
    for (struct saved_rule r = {.rest = saved}; saved_rule_next(&r); before = r)
        if (is_one_of(r.chain, o->old_chains) && str_eq(before.chain, r.chain) &&
            str_eqz(body_of(&before), text_of(o, 1, bridge, "").z) &&
            str_eqz(body_of(&r), text_of(o, 0, bridge, "").z)) {
            delete_rule(&before, out);
            delete_rule(&r, out);
        }
}

static void plan_chain(struct str saved, const struct opening *o, const char *bridge,
                       bool is_wanted, struct buf *out)
{
    const struct survey s = survey_of(saved, o, bridge);
    const size_t wanted = is_wanted && s.has_owner ? RULES_PER_CHAIN : 0;
    if (!s.own)
        delete_old_rules(saved, o, bridge, out);
    if (s.own == wanted && !s.is_misplaced)
        return;
    for (struct saved_rule r = {.rest = saved}; saved_rule_next(&r);)
        if (is_own(o, bridge, &r))
            delete_rule(&r, out);
    for (size_t i = 0; i < wanted; i++) {
        if (s.has_default_rule)
            buf_printf(out, "-I %s %zu", o->chain, s.foreign + i + 1);
        else
            buf_printf(out, "-A %s", o->chain);
        buf_printf(out, "%s\n", text_of(o, i, bridge, COMMENT).z);
    }
}

static void plan_table(struct str saved, const char *bridge, bool is_wanted, struct buf *out)
{
    cleanup_buf struct buf changes = {0};
    for (size_t i = 0; i < ARRAY_LEN(openings); i++)
        plan_chain(saved, &openings[i], bridge, is_wanted, &changes);
    out->failed |= changes.failed;
    if (changes.n)
        buf_printf(out, "*filter\n%sCOMMIT\n", changes.p);
}

/* An administrator who has accepted the bridge anywhere needs no advice. */
static bool names_bridge(struct str saved, const char *bridge)
{
    const struct rule_text accepted = text_of(&openings[0], 0, bridge, "");
    for (struct saved_rule r = {.rest = saved}; saved_rule_next(&r);)
        if (!str_eqz(r.chain, "INPUT") && str_eqz(body_of(&r), accepted.z))
            return true;
    return false;
}

bool filter_rules_open(struct str saved, const char *bridge, struct buf *out)
{
    const struct survey forward = survey_of(saved, &openings[0], bridge);
    plan_table(saved, bridge, true, out);
    return (forward.has_owner ? chain_rejects_all(saved, str_of("DOCKER-USER")) : forward.drops) &&
           !names_bridge(saved, bridge);
}

void filter_rules_close(struct str saved, const char *bridge, struct buf *out)
{
    plan_table(saved, bridge, false, out);
}
