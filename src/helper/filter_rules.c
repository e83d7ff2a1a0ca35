// SPDX-License-Identifier: Apache-2.0
#include "helper/filter_rules.h"

#include <stdio.h>

#include "helper/saved_rules.h"

#define COMMENT " -m comment --comment nomad"
#define DOCKER_CHAIN "DOCKER-USER"
enum { RULES_PER_CHAIN = 2, RULE_MAX = 160, JUMPS_MAX = 3 };

static const struct accept_rules {
    const char *chain;
    bool is_dockers;
    const char *ufw_chain; /* This chain exists while ufw is enabled. */
    struct {
        const char *direction, *match;
        const char *narrow_match; /* An extra match, used if the administrator chose the default. */
    } rules[RULES_PER_CHAIN];
} rules_by_hook[FILTER_HOOKS] = {
    {"FORWARD",
     true,
     "user-forward",
     {{" -i ", "", ""}, {" -o ", "", " -m conntrack --ctstate RELATED,ESTABLISHED,DNAT"}}},
    {"INPUT",
     false,
     "user-input",
     {{" -i ", " -p tcp -m tcp --dport 53", ""}, {" -i ", " -p udp -m udp --dport 53", ""}}},
};

/* A chain ends with rules that only log, and then perhaps with one that rejects everything. */
enum section { EXPLICIT_RULES, CLOSING_LOGS, DEFAULT_RULE };

struct survey {
    struct str saved;
    const struct accept_rules *accept;
    const struct helper_bridge *bridge;
    bool has_docker, has_ufw;
    bool is_named;                 /* A rule of the administrator accepts packets of the bridge. */
    bool has_allow_list;           /* Such a rule accepts only some of them. */
    bool is_open[RULES_PER_CHAIN]; /* Such a rule accepts all that ours would. */
    bool passes[RULES_PER_CHAIN];  /* Any rule of others accepts some of what ours would. */
    struct str ended_chain;        /* The rest of this chain follows a rejection of all. */
    bool has_drop_policy, has_rejection;
    bool has_final_rejection; /* A reject-all ends the administrator's rules, before ours. */
    bool has_barrier; /* A chain that comes before ours rejects all that it does not accept. */
    enum section section;
    size_t foreign, own; /* The numbers of rules seen so far. */
    size_t place;        /* The number of foreign rules that belong before ours. */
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
    snprintf(t.z, sizeof(t.z), "%s%s%s%s%s -j ACCEPT", s->accept->rules[i].direction,
             s->bridge->name, s->accept->rules[i].match,
             (s->has_ufw || s->has_rejection) && !is_old ? s->accept->rules[i].narrow_match : "",
             is_old ? "" : COMMENT);
    return t;
}

/* `start` is the part of the name that follows "ufw-" or "ufw6-". */
static bool is_ufw_chain(struct str chain, const char *start)
{
    return str_has_prefix(chain, "ufw") && str_has_prefix(saved_word_after(chain, "-"), start);
}

static bool has_option(const struct saved_rule *r, const char *option, const char *value)
{
    return !isempty(value) && str_eqz(saved_rule_option(r, option), value);
}

static const char *address_option(const char *direction)
{
    return streq(direction, " -i ") ? " -s " : " -d ";
}

static bool names_bridge(const struct survey *s, const struct saved_rule *r, const char *direction)
{
    return has_option(r, direction, s->bridge->name) ||
           has_option(r, address_option(direction), s->bridge->subnet) ||
           has_option(r, address_option(direction), s->bridge->subnet6);
}

static bool is_own(const struct survey *s, const struct saved_rule *r)
{
    return str_eqz(r->chain, s->accept->chain) && str_has_suffix(r->line, COMMENT " -j ACCEPT") &&
           (has_option(r, " -i ", s->bridge->name) || has_option(r, " -o ", s->bridge->name));
}

static bool accepts(const struct saved_rule *r)
{
    return str_eqz(r->target, "ACCEPT");
}

static bool rejects_all(const struct saved_rule *r)
{
    return (str_eqz(r->target, "DROP") || str_eqz(r->target, "REJECT")) &&
           saved_rule_is_unconditional(r, NULL);
}

static bool only_logs(const struct saved_rule *r)
{
    return str_eqz(r->target, "LOG") || str_eqz(r->target, "NFLOG") ||
           is_ufw_chain(r->target, "after-logging-") || is_ufw_chain(r->target, "reject-") ||
           is_ufw_chain(r->target, "track-");
}

static struct str destination_of(const struct saved_rule *r)
{
    return r->target.n ? r->target : saved_word_after(r->line, " -g ");
}

static bool leads_to(const struct survey *s, const struct saved_rule *jump,
                     bool (*is_wanted)(const struct saved_rule *r))
{
    const struct str chain = destination_of(jump);
    for (struct saved_rule r = {.rest = s->saved}; saved_rule_next(&r);)
        if (str_eq(r.chain, chain) && is_wanted(&r))
            return true;
    return false;
}

static bool is_reached(const struct survey *s, struct str chain, unsigned jumps)
{
    if (str_eqz(chain, s->accept->chain))
        return true;
    struct str last = {0};
    for (struct saved_rule r = {.rest = s->saved}; jumps && saved_rule_next(&r);) {
        if (!str_eq(destination_of(&r), chain) || str_eq(r.chain, last))
            continue;
        if (is_reached(s, r.chain, jumps - 1))
            return true;
        last = r.chain;
    }
    return false;
}

/* ---- analysis of one chain ---- */

/* NOMAD-ADMIN is a leftover of Nomad. */
static bool is_permission(const struct survey *s, const struct saved_rule *r)
{
    const bool leaves_docker_chain =
        str_eqz(r->chain, DOCKER_CHAIN) && str_eqz(r->target, "RETURN");
    return !is_own(s, r) && !str_eq(r->chain, s->ended_chain) &&
           !str_eqz(r->chain, "NOMAD-ADMIN") &&
           (accepts(r) || leaves_docker_chain || leads_to(s, r, accepts)) &&
           is_reached(s, r->chain, JUMPS_MAX);
}

/* A rule that accepts some packets of the bridge would be pointless beside ours, so it shows that
 * the others are unwanted. In DOCKER-USER it is an exception from a denial there. */
static void inspect_permission(struct survey *s, const struct saved_rule *r, size_t i)
{
    const char *direction = s->accept->rules[i].direction;
    if (!names_bridge(s, r, direction) || !is_permission(s, r))
        return;
    const struct str port = saved_rule_option(r, " --dport ");
    const struct str own_port = saved_word_after(str_of(s->accept->rules[i].match), " --dport ");
    const bool accepts_all =
        accepts(r) && (saved_rule_is_unconditional(r, direction) ||
                       saved_rule_is_unconditional(r, address_option(direction)));
    s->passes[i] |= !port.n || !own_port.n || str_eq(port, own_port);
    s->is_open[i] |= accepts_all;
    if (str_eqz(r->chain, DOCKER_CHAIN))
        return;
    s->is_named = true;
    /* The jump to another chain may have a condition. */
    s->has_allow_list |= !accepts_all || !str_eqz(r->chain, s->accept->chain);
}

static void detect_firewalls(struct survey *s, const struct saved_rule *r)
{
    s->has_docker |= s->accept->is_dockers && str_eqz(r->chain, DOCKER_CHAIN);
    s->has_ufw |= is_ufw_chain(r->chain, s->accept->ufw_chain);
    for (size_t i = 0; i < RULES_PER_CHAIN; i++)
        inspect_permission(s, r, i);
    if (rejects_all(r))
        s->ended_chain = r->chain;
    s->has_rejection |= str_eqz(s->ended_chain, s->accept->chain);
}

/* Until the administrator has named the bridge, a final rejection is a default, which dockerd
 * overrules for its containers too. */
static void inspect_foreign_rule(struct survey *s, const struct saved_rule *r)
{
    const bool is_barrier = saved_rule_is_unconditional(r, NULL) && leads_to(s, r, rejects_all);
    s->foreign++;
    if ((rejects_all(r) && !s->is_named) || (is_barrier && is_ufw_chain(r->target, "reject-"))) {
        s->section = DEFAULT_RULE;
    } else if (only_logs(r)) {
        s->section = CLOSING_LOGS;
    } else if (s->section == EXPLICIT_RULES || !accepts(r)) {
        s->section = EXPLICIT_RULES;
        s->place = s->foreign;
        s->has_final_rejection |= rejects_all(r);
        s->has_barrier |= is_barrier;
        s->is_outdated |= s->own && !accepts(r);
    }
}

static void inspect_rule(struct survey *s, const struct saved_rule *r)
{
    if (r->is_declaration) {
        s->has_drop_policy = str_has_prefix(saved_rule_body(r), " DROP");
    } else if (is_own(s, r)) {
        s->is_outdated |= s->section != EXPLICIT_RULES || s->own >= RULES_PER_CHAIN ||
                          !str_eqz(saved_rule_body(r), text_of(s, s->own, false).z);
        s->own++;
    } else if (s->section != DEFAULT_RULE) {
        inspect_foreign_rule(s, r);
    }
}

static struct survey survey_chain(struct str saved, const struct accept_rules *o,
                                  const struct helper_bridge *bridge)
{
    struct survey s = {.saved = saved, .accept = o, .bridge = bridge};
    for (struct saved_rule r = {.rest = saved}; saved_rule_next(&r);)
        detect_firewalls(&s, &r);
    for (struct saved_rule r = {.rest = saved}; saved_rule_next(&r);)
        if (str_eqz(r.chain, o->chain))
            inspect_rule(&s, &r);
    return s;
}

/* ---- generating commands ---- */

static void delete_rule(const struct saved_rule *r, struct buf *out)
{
    buf_printf(out, "-D " STR_FMT STR_FMT "\n", STR_ARG(r->chain), STR_ARG(saved_rule_body(r)));
}

/* Earlier releases put the rules into other chains. They have no comment there, so only their
 * reverse order tells them from an administrator's. */
static void delete_old_rules(const struct survey *s, struct buf *out)
{
    struct saved_rule before = {0};
    for (struct saved_rule r = {.rest = s->saved}; saved_rule_next(&r); before = r)
        if ((str_eqz(r.chain, DOCKER_CHAIN) || is_ufw_chain(r.chain, s->accept->ufw_chain)) &&
            str_eq(before.chain, r.chain) &&
            str_eqz(saved_rule_body(&before), text_of(s, 1, true).z) &&
            str_eqz(saved_rule_body(&r), text_of(s, 0, true).z)) {
            delete_rule(&before, out);
            delete_rule(&r, out);
        }
}

static bool overrules_default(const struct survey *s)
{
    return s->has_ufw || (s->has_docker && !s->has_allow_list);
}

static void plan_chain(const struct survey *s, bool is_wanted, struct buf *out)
{
    const size_t wanted = is_wanted && overrules_default(s) ? RULES_PER_CHAIN : 0;
    if (!s->own)
        delete_old_rules(s, out);
    if (s->own == wanted && !s->is_outdated)
        return;
    for (struct saved_rule r = {.rest = s->saved}; saved_rule_next(&r);)
        if (is_own(s, &r))
            delete_rule(&r, out);
    for (size_t i = 0; i < wanted; i++) {
        if (s->section != EXPLICIT_RULES)
            buf_printf(out, "-I %s %zu", s->accept->chain, s->place + i + 1);
        else
            buf_printf(out, "-A %s", s->accept->chain);
        buf_printf(out, "%s\n", text_of(s, i, false).z);
    }
}

/* Returns whether to warn about the chain. No warning is needed if the administrator has rules for
 * both directions, unless those have made the helper's rules ineffective. */
static bool stays_closed(const struct survey *s)
{
    const bool keeps_default =
        s->has_final_rejection ||
        ((s->has_drop_policy || s->section == DEFAULT_RULE) && !overrules_default(s));
    if (!s->passes[0] || !s->passes[1])
        return keeps_default || s->has_barrier;
    return keeps_default && s->has_docker && !(s->is_open[0] && s->is_open[1]);
}

static unsigned plan_table(struct str saved, const struct helper_bridge *bridge, bool is_wanted,
                           struct buf *out)
{
    cleanup_buf struct buf changes = {0};
    unsigned closed = 0;
    for (size_t i = 0; i < ARRAY_LEN(rules_by_hook); i++) {
        const struct survey s = survey_chain(saved, &rules_by_hook[i], bridge);
        plan_chain(&s, is_wanted, &changes);
        closed |= (unsigned)stays_closed(&s) << i;
    }
    out->failed |= changes.failed;
    if (changes.n)
        buf_printf(out, "*filter\n%sCOMMIT\n", changes.p);
    return closed;
}

unsigned filter_rules_open(struct str saved, const struct helper_bridge *bridge, struct buf *out)
{
    return plan_table(saved, bridge, true, out);
}

void filter_rules_close(struct str saved, const struct helper_bridge *bridge, struct buf *out)
{
    (void)plan_table(saved, bridge, false, out);
}
