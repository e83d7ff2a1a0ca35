// SPDX-License-Identifier: Apache-2.0
/* Translates the output of iptables-save(8) into a rule set. */
#include "doctor/ruleset.h"
#include "helper/saved_rules.h"

/* Removes the next word, which may be quoted, and returns a copy. It is empty at the end. */
static char *take_word(struct ruleset *s, struct str *text)
{
    const struct str word = saved_take_value(text, " ");
    return arena_strndup(s->arena, nonull(word.p), word.n);
}

static enum packet_field field_of_option(const char *option)
{
    static const char *const options[] = {
        [PACKET_PROTOCOL] = "-p",
        [PACKET_PORT] = "--dport --dports",
        [PACKET_SOURCE] = "-s --src-range",
        [PACKET_DESTINATION] = "-d --dst-range",
        [PACKET_INTERFACE] = "-i",
        [PACKET_STATE] = "--ctstate --state",
        [PACKET_ADDRESS_TYPE] = "--dst-type",
    };
    for (size_t i = 0; i < ARRAY_LEN(options); i++)
        if (list_has(options[i], option))
            return (enum packet_field)i;
    return PACKET_UNKNOWN;
}

static void parse_values(struct ruleset *s, char *list, struct rule_condition *c)
{
    for (char *value; (value = strsep(&list, ","));) {
        char *colon = c->field == PACKET_PORT ? strchr(value, ':') : NULL;
        if (colon)
            *colon = '-';
        (void)strs_add(s->arena, &c->values, value);
    }
}

/* Returns whether the flags of a connection's first packet, SYN alone, match "MASK SET". */
static bool take_tcp_flags(struct ruleset *s, struct str *text)
{
    const bool examines_syn = list_has(take_word(s, text), "SYN");
    return streq(take_word(s, text), examines_syn ? "SYN" : "NONE");
}

static void parse_target(struct ruleset *s, const struct omap *declared, struct str *text,
                         bool is_goto, struct ruleset_rule *rule)
{
    const char *name = take_word(s, text);
    rule->target = omap_get(declared, name);
    if (rule->target)
        rule->action = is_goto ? RULE_GOTO : RULE_JUMP;
    else if (streq(name, "ACCEPT"))
        rule->action = RULE_ACCEPT;
    else if (list_has("DROP REJECT", name))
        rule->action = RULE_DROP;
    else if (streq(name, "RETURN"))
        rule->action = RULE_RETURN;
    else if (!list_has("LOG NFLOG AUDIT MARK CONNMARK SET TCPMSS", name))
        rule->action = RULE_UNKNOWN;
}

static struct ruleset_rule parse_rule(struct ruleset *s, const struct omap *declared,
                                      struct str text)
{
    static const char modules[] = "tcp udp multiport conntrack state comment addrtype iprange";
    struct ruleset_rule rule = {0};
    for (const char *word; *(word = take_word(s, &text));) {
        struct rule_condition c = {.is_negated = streq(word, "!")};
        if (c.is_negated)
            word = take_word(s, &text);
        if (list_has("-j -g", word)) {
            parse_target(s, declared, &text, streq(word, "-g"), &rule);
            break;
        }
        if (streq(word, "--comment")) {
            (void)take_word(s, &text);
        } else if (streq(word, "--tcp-flags")) {
            if (take_tcp_flags(s, &text) == c.is_negated)
                break;
        } else if (!streq(word, "-m") || !list_has(modules, take_word(s, &text))) {
            c.field = field_of_option(word);
            if (c.field != PACKET_UNKNOWN)
                parse_values(s, take_word(s, &text), &c);
            ruleset_add_condition(s, &rule, &c);
        }
    }
    return rule;
}

bool ruleset_parse_iptables(struct ruleset *s, const char *program, const char *family,
                            struct str saved)
{
    struct omap declared = {0};
    for (struct saved_rule line = {.rest = saved}; saved_rule_next(&line);) {
        const char *name = arena_str(s->arena, line.chain);
        struct ruleset_chain *chain = ruleset_get_chain(s, program, family, "filter", name);
        if (line.is_declaration) {
            chain->is_input = streq(name, "INPUT");
            chain->drops_by_default = str_has_prefix(saved_rule_body(&line), " DROP");
            (void)omap_set(s->arena, &declared, name, chain);
        } else {
            const struct ruleset_rule rule = parse_rule(s, &declared, saved_rule_body(&line));
            ruleset_add_rule(s, chain, &rule);
        }
    }
    return omap_get(&declared, "INPUT");
}
