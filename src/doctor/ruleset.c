// SPDX-License-Identifier: Apache-2.0
#include "doctor/ruleset.h"

#include <stdio.h>

#include "base/cidr.h"

enum { DEPTH_MAX = 32, STEPS_MAX = 1000000 };
enum match { MATCH_NO, MATCH_MAYBE, MATCH_YES };
enum { MAY_ACCEPT = 1, MAY_DROP = 2, MAY_RETURN = 4 };

struct ruleset_chain *ruleset_get_chain(struct ruleset *s, const char *program, const char *family,
                                        const char *table, const char *name)
{
    const char *key = arena_printf(s->arena, "%s %s %s %s", nonull(program), family, table, name);
    struct ruleset_chain *c = omap_get(&s->chains, key);
    if (c)
        return c;
    c = arena_new_of(s->arena, struct ruleset_chain);
    if (!c || omap_set(s->arena, &s->chains, key, c) < 0)
        abort();
    *c = (struct ruleset_chain){family, table, name, program};
    return c;
}

void ruleset_add_condition(struct ruleset *s, struct ruleset_rule *rule,
                           const struct rule_condition *c)
{
    if (objs_add(s->arena, &rule->conditions, arena_memdup(s->arena, c, sizeof(*c))) < 0)
        abort();
}

void ruleset_add_rule(struct ruleset *s, struct ruleset_chain *chain,
                      const struct ruleset_rule *rule)
{
    if (objs_add(s->arena, &chain->rules, arena_memdup(s->arena, rule, sizeof(*rule))) < 0)
        abort();
}

struct walk {
    const struct ruleset_packet *packet;
    bool is_ipv6;
    /* All ports from `port` to `same_until` have matched the same conditions so far. */
    int64_t port, same_until;
    size_t steps;
    struct ruleset_verdict verdict;
};

static enum match match_if(bool condition)
{
    return condition ? MATCH_YES : MATCH_NO;
}

static enum match match_port(struct walk *w, const char *range)
{
    int64_t from, to;
    if (!range_next(&range, &from, &to))
        return MATCH_MAYBE;
    if (w->port <= to)
        w->same_until = MIN(w->same_until, w->port < from ? from - 1 : to);
    return match_if(w->port >= from && w->port <= to);
}

static bool parse_address(struct str text, struct link_address *ret)
{
    char cidr[64];
    snprintf(cidr, sizeof(cidr), STR_FMT "/0", STR_ARG(text));
    return cidr_parse(str_of(cidr), ret) == 0;
}

/* `value` is a network, an address or a range of addresses. */
static enum match match_address(const char *address, const char *value)
{
    struct link_address x, from, to;
    if (!address || !parse_address(str_of(address), &x))
        return MATCH_MAYBE;
    if (cidr_parse(str_of(value), &from) == 0)
        return match_if(cidr_list_contains(value, &x));
    const size_t n = strcspn(value, "-");
    if (!parse_address(str_n(value, n), &from) ||
        !parse_address(str_of(value[n] ? value + n + 1 : value), &to))
        return MATCH_MAYBE;
    return match_if(x.family == from.family && memcmp(from.bytes, x.bytes, sizeof(x.bytes)) <= 0 &&
                    memcmp(x.bytes, to.bytes, sizeof(x.bytes)) <= 0);
}

static enum match match_interface(const char *name, const char *pattern)
{
    if (!name)
        return streq(pattern, "lo") ? MATCH_NO : MATCH_MAYBE;
    if (has_suffix(pattern, "*") || has_suffix(pattern, "+"))
        return match_if(strncmp(name, pattern, strlen(pattern) - 1) == 0);
    return match_if(streq(name, pattern));
}

static enum match match_value(struct walk *w, enum packet_field field, const char *value)
{
    const struct ruleset_packet *p = w->packet;
    switch (value ? field : PACKET_UNKNOWN) {
    case PACKET_FAMILY:
        return match_if(streq(value, w->is_ipv6 ? "ipv6" : "ipv4"));
    case PACKET_PROTOCOL: /* Listings have numbers if /etc/protocols is missing. */
        return match_if(streq(value, p->protocol) ||
                        streq(value, streq(p->protocol, "tcp") ? "6" : "17"));
    case PACKET_PORT:
        return match_port(w, value);
    case PACKET_SOURCE:
        return match_address(p->source, value);
    case PACKET_DESTINATION:
        return match_address(p->destination, value);
    case PACKET_INTERFACE:
        return match_interface(p->interface, value);
    case PACKET_STATE:
        return match_if(strcasecmp(value, "new") == 0);
    case PACKET_STATUS:
        return MATCH_NO;
    case PACKET_ADDRESS_TYPE:
        return match_if(strcasecmp(value, "local") == 0);
    default:
        return MATCH_MAYBE;
    }
}

static enum match match_condition(struct walk *w, const struct rule_condition *c)
{
    enum match best = MATCH_NO;
    w->steps += 1 + c->values.n;
    if (c->field == PACKET_UNKNOWN || w->steps > STEPS_MAX)
        return MATCH_MAYBE;
    for (size_t i = 0; i < c->values.n && best != MATCH_YES; i++) {
        const enum match m = match_value(w, c->field, c->values.items[i]);
        best = MAX(best, m);
    }
    return c->is_negated && best != MATCH_MAYBE ? match_if(best == MATCH_NO) : best;
}

static enum match match_rule(struct walk *w, const struct ruleset_rule *rule)
{
    enum match worst = MATCH_YES;
    for (size_t i = 0; i < rule->conditions.n && worst != MATCH_NO; i++) {
        const enum match m = match_condition(w, rule->conditions.items[i]);
        worst = MIN(worst, m);
    }
    return worst;
}

/* firewalld names a zone's chain "filter_IN_public", or "IN_public" with its iptables backend. */
static void record_zone(struct walk *w, const struct ruleset_chain *from, const char *target)
{
    const char *name = has_prefix(target, "filter_") ? target + strlen("filter_") : target;
    if (!w->verdict.zone && has_prefix(name, "IN_") && !has_prefix(name, "IN_policy_") &&
        (strstr(from->name, "INPUT_ZONES") || streq(from->name, "filter_INPUT_POLICIES")))
        w->verdict.zone = name + strlen("IN_");
}

/* Returns the possible results as MAY_* bits. */
static unsigned walk_chain(struct walk *w, const struct ruleset_chain *chain, unsigned depth)
{
    static const unsigned results[] = {[RULE_ACCEPT] = MAY_ACCEPT,
                                       [RULE_DROP] = MAY_DROP,
                                       [RULE_RETURN] = MAY_RETURN,
                                       [RULE_UNKNOWN] = MAY_ACCEPT | MAY_DROP};
    unsigned all = 0;
    OBJS_FOR (const struct ruleset_rule, rule, chain->rules) {
        if (++w->steps > STEPS_MAX || depth > DEPTH_MAX)
            return MAY_ACCEPT | MAY_DROP;
        const enum match m = rule->action == RULE_CONTINUE ? MATCH_NO : match_rule(w, rule);
        if (m == MATCH_NO)
            continue;
        if (m == MATCH_YES && rule->action == RULE_DROP)
            w->verdict.chain = chain->name;
        if (m == MATCH_YES && rule->target)
            record_zone(w, chain, rule->target->name);
        const unsigned result =
            rule->target ? walk_chain(w, rule->target, depth + 1) : results[rule->action];
        const bool comes_back = rule->action == RULE_JUMP && (result & MAY_RETURN);
        all |= comes_back ? result & ~MAY_RETURN : result;
        if (m == MATCH_YES && !comes_back)
            return all;
    }
    return all | MAY_RETURN;
}

struct ruleset_verdict ruleset_evaluate(const struct ruleset_chain *input,
                                        const struct ruleset_packet *packet)
{
    struct walk w = {.packet = packet, .is_ipv6 = strchr(packet->destination, ':')};
    struct ruleset_verdict worst = {RULESET_OPEN};
    if (!streq(input->family, "inet") && !streq(input->family, w.is_ipv6 ? "ip6" : "ip"))
        return worst;
    for (w.port = packet->first_port; w.port <= packet->last_port; w.port = w.same_until + 1) {
        w.same_until = packet->last_port;
        w.verdict = (struct ruleset_verdict){RULESET_OPEN};
        unsigned results = walk_chain(&w, input, 0);
        if (results & MAY_RETURN)
            results |= input->drops_by_default ? MAY_DROP : MAY_ACCEPT;
        if (results & MAY_DROP)
            w.verdict.outcome = results & MAY_ACCEPT ? RULESET_UNCERTAIN : RULESET_CLOSED;
        if (w.verdict.outcome > worst.outcome)
            worst = w.verdict;
    }
    return worst;
}
