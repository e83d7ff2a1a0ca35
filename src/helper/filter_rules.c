// SPDX-License-Identifier: Apache-2.0
#include "helper/filter_rules.h"

#include <stdio.h>

#include "helper/saved_rules.h"

#define COMMENT " -m comment --comment nomad"
#define DOCKER_CHAIN "DOCKER-USER"
enum { RULES_PER_CHAIN = 2, RULE_MAX = 160, NAMES_MAX = 3 };

static const struct opening {
    const char *chain;
    bool is_dockers;
    const char *unrelated_chains[NAMES_MAX]; /* These see none of its packets. */
    const char *ufw_defaults[NAMES_MAX]; /* With a jump to one of these, ufw's default begins. */
    const char *old_chains[NAMES_MAX]; /* Earlier releases put the rules there, in reverse order. */
    struct {
        const char *direction, *match;
        const char *ufw_match; /* Its default is the administrator's choice, so less passes. */
    } rules[RULES_PER_CHAIN];
} openings[FILTER_HOOKS] = {
    {"FORWARD",
     true,
     {"INPUT", "OUTPUT"},
     {"ufw-after-logging-forward", "ufw6-after-logging-forward"},
     {DOCKER_CHAIN, "ufw-user-forward", "ufw6-user-forward"},
     {{"-i", "", ""}, {"-o", "", " -m conntrack --ctstate RELATED,ESTABLISHED,DNAT"}}},
    {"INPUT",
     false,
     {"FORWARD", "OUTPUT", DOCKER_CHAIN},
     {"ufw-after-logging-input", "ufw6-after-logging-input"},
     {"ufw-user-input", "ufw6-user-input"},
     {{"-i", " -p tcp -m tcp --dport 53", ""}, {"-i", " -p udp -m udp --dport 53", ""}}},
};

struct survey {
    struct str saved;
    const struct opening *opening;
    const char *bridge;
    bool has_docker, has_ufw;
    bool is_named; /* The administrator has written a rule about the bridge. */
    bool has_drop_policy;
    bool has_default_rule; /* Our rules belong before it. */
    bool has_barrier;      /* A rule that comes before ours rejects all that it does not accept. */
    size_t foreign;        /* This many rules of others come before ours. */
    size_t own;
    bool is_outdated;
};

/* ---- rules ---- */

struct rule_text {
    char z[RULE_MAX];
};

/* Returns what follows the name of the chain. */
static struct rule_text text_of(const struct survey *s, size_t i, bool is_old)
{
    struct rule_text t;
    snprintf(t.z, sizeof(t.z), " %s %s%s%s%s -j ACCEPT", s->opening->rules[i].direction, s->bridge,
             s->opening->rules[i].match,
             s->has_ufw && !is_old ? s->opening->rules[i].ufw_match : "", is_old ? "" : COMMENT);
    return t;
}

static struct str body_of(const struct saved_rule *r)
{
    const char *start = r->chain.p + r->chain.n;
    return str_n(start, (size_t)(r->line.p + r->line.n - start));
}

static bool is_one_of(struct str chain, const char *const names[static NAMES_MAX])
{
    for (size_t i = 0; i < NAMES_MAX; i++)
        if (names[i] && str_eqz(chain, names[i]))
            return true;
    return false;
}

static bool names_bridge(const struct survey *s, const struct saved_rule *r)
{
    return str_eqz(saved_word_after(r->line, " -i "), s->bridge) ||
           str_eqz(saved_word_after(r->line, " -o "), s->bridge);
}

static bool has_comment(const struct saved_rule *r)
{
    return str_has_suffix(r->line, COMMENT " -j ACCEPT");
}

static bool is_own(const struct survey *s, const struct saved_rule *r)
{
    return str_eqz(r->chain, s->opening->chain) && has_comment(r) && names_bridge(s, r);
}

static bool rejects_all(const struct saved_rule *r)
{
    return str_eqz(body_of(r), " -j DROP") || str_has_prefix(body_of(r), " -j REJECT");
}

static bool leads_to_rejection(struct str saved, const struct saved_rule *jump)
{
    if (!str_has_prefix(body_of(jump), " -j "))
        return false;
    for (struct saved_rule r = {.rest = saved}; saved_rule_next(&r);)
        if (str_eq(r.chain, jump->target) && rejects_all(&r))
            return true;
    return false;
}

/* ---- the survey of one chain ---- */

static void note_owners(struct survey *s, const struct saved_rule *r)
{
    s->has_docker |= s->opening->is_dockers && str_eqz(r->chain, DOCKER_CHAIN);
    s->has_ufw |= is_one_of(r->chain, s->opening->ufw_defaults);
    s->is_named |=
        !is_one_of(r->chain, s->opening->unrelated_chains) && names_bridge(s, r) && !has_comment(r);
}

/* A final rejection ends an allow list once the administrator has named the bridge. Until then it
 * is a default, which dockerd overrules for its containers too. */
static bool starts_default(const struct survey *s, const struct saved_rule *r)
{
    return (rejects_all(r) && !s->is_named) || is_one_of(r->target, s->opening->ufw_defaults);
}

static void note_rule(struct survey *s, const struct saved_rule *r)
{
    if (r->is_declaration) {
        s->has_drop_policy = str_has_prefix(body_of(r), " DROP");
    } else if (is_own(s, r)) {
        s->is_outdated |= s->has_default_rule || s->own >= RULES_PER_CHAIN ||
                          !str_eqz(body_of(r), text_of(s, s->own, false).z);
        s->own++;
    } else if (s->has_default_rule || starts_default(s, r)) {
        s->has_default_rule = true;
    } else {
        s->foreign++;
        s->has_barrier |= leads_to_rejection(s->saved, r);
        s->is_outdated |= s->own && !str_eqz(r->target, "ACCEPT");
    }
}

static struct survey survey_of(struct str saved, const struct opening *o, const char *bridge)
{
    struct survey s = {.saved = saved, .opening = o, .bridge = bridge};
    for (struct saved_rule r = {.rest = saved}; saved_rule_next(&r);)
        note_owners(&s, &r);
    for (struct saved_rule r = {.rest = saved}; saved_rule_next(&r);)
        if (str_eqz(r.chain, o->chain))
            note_rule(&s, &r);
    return s;
}

/* ---- the plan ---- */

static void delete_rule(const struct saved_rule *r, struct buf *out)
{
    buf_printf(out, "-D " STR_FMT STR_FMT "\n", STR_ARG(r->chain), STR_ARG(body_of(r)));
}

/* Those rules have no comment, so only their order tells them from an administrator's. */
static void delete_old_rules(const struct survey *s, struct buf *out)
{
    struct saved_rule before = {0};
    for (struct saved_rule r = {.rest = s->saved}; saved_rule_next(&r); before = r)
        if (is_one_of(r.chain, s->opening->old_chains) && str_eq(before.chain, r.chain) &&
            str_eqz(body_of(&before), text_of(s, 1, true).z) &&
            str_eqz(body_of(&r), text_of(s, 0, true).z)) {
            delete_rule(&before, out);
            delete_rule(&r, out);
        }
}

static void plan_chain(const struct survey *s, bool is_wanted, struct buf *out)
{
    const size_t wanted = is_wanted && (s->has_docker || s->has_ufw) ? RULES_PER_CHAIN : 0;
    if (!s->own)
        delete_old_rules(s, out);
    if (s->own == wanted && !s->is_outdated)
        return;
    for (struct saved_rule r = {.rest = s->saved}; saved_rule_next(&r);)
        if (is_own(s, &r))
            delete_rule(&r, out);
    for (size_t i = 0; i < wanted; i++) {
        if (s->has_default_rule)
            buf_printf(out, "-I %s %zu", s->opening->chain, s->foreign + i + 1);
        else
            buf_printf(out, "-A %s", s->opening->chain);
        buf_printf(out, "%s\n", text_of(s, i, false).z);
    }
}

static bool stays_closed(const struct survey *s)
{
    const bool has_default = s->has_drop_policy || s->has_default_rule;
    return !s->is_named && (s->has_barrier || (has_default && !s->has_docker && !s->has_ufw));
}

static unsigned plan_table(struct str saved, const char *bridge, bool is_wanted, struct buf *out)
{
    cleanup_buf struct buf changes = {0};
    unsigned closed = 0;
    for (size_t i = 0; i < ARRAY_LEN(openings); i++) {
        const struct survey s = survey_of(saved, &openings[i], bridge);
        plan_chain(&s, is_wanted, &changes);
        closed |= (unsigned)stays_closed(&s) << i;
    }
    out->failed |= changes.failed;
    if (changes.n)
        buf_printf(out, "*filter\n%sCOMMIT\n", changes.p);
    return closed;
}

unsigned filter_rules_open(struct str saved, const char *bridge, struct buf *out)
{
    return plan_table(saved, bridge, true, out);
}

void filter_rules_close(struct str saved, const char *bridge, struct buf *out)
{
    (void)plan_table(saved, bridge, false, out);
}
