// SPDX-License-Identifier: Apache-2.0
/* Translates a listing in the format of libnftables-json(5) into a rule set. */
#include <errno.h>

#include "doctor/ruleset.h"
#include "model/json.h"

struct parser {
    struct ruleset *set;
    struct omap named_sets;  /* The values (struct strs) by "FAMILY TABLE @NAME". */
    struct smap table_flags; /* A flag that may disable the table, by "FAMILY TABLE". */
    struct ruleset_chain *chain;
};

static size_t count_items(struct val list)
{
    return list.type == VAL_LIST ? list.list.n : 0;
}

static bool has_key(struct val v, const char *key)
{
    return val_get(v, str_of(key));
}

static const char *format_scalar(struct arena *a, struct val v)
{
    if (v.type == VAL_INT)
        return arena_printf(a, "%lld", (long long)v.i);
    return v.type == VAL_STR ? v.s.p : NULL;
}

static const char *format_pair(struct arena *a, struct val x, char separator, struct val y)
{
    return arena_printf(a, "%s%c%s", nonull(format_scalar(a, x)), separator,
                        nonull(format_scalar(a, y)));
}

static void collect_values(struct arena *a, struct val v, struct strs *values)
{
    const struct val range = val_at(v, "range"), prefix = val_at(v, "prefix");
    if (v.type == VAL_LIST) {
        for (size_t i = 0; i < v.list.n; i++)
            collect_values(a, v.list.items[i], values);
    } else if (has_key(v, "set")) {
        collect_values(a, val_at(v, "set"), values);
    } else if (has_key(v, "elem")) {
        collect_values(a, val_at(val_at(v, "elem"), "val"), values);
    } else if (count_items(range) == 2) {
        (void)strs_add(a, values, format_pair(a, range.list.items[0], '-', range.list.items[1]));
    } else if (prefix.type == VAL_MAP) {
        (void)strs_add(a, values,
                       format_pair(a, val_at(prefix, "addr"), '/', val_at(prefix, "len")));
    } else {
        (void)strs_add(a, values, format_scalar(a, v));
    }
}

static enum packet_field field_of_expression(struct val left)
{
    const struct val payload = val_at(left, "payload"), fib = val_at(left, "fib");
    const struct val flags = val_at(fib, "flags");
    const char *meta = val_text_at(val_at(left, "meta"), "key");
    const char *ct = val_text_at(val_at(left, "ct"), "key");
    const char *field = val_text_at(payload, "field");
    const bool is_ip = list_has("ip ip6", val_text_at(payload, "protocol"));
    if (streq(meta, "nfproto"))
        return PACKET_FAMILY;
    if (streq(meta, "l4proto") || (is_ip && list_has("protocol nexthdr", field)))
        return PACKET_PROTOCOL;
    if (list_has("iif iifname", meta))
        return PACKET_INTERFACE;
    if (list_has("state status", ct))
        return streq(ct, "state") ? PACKET_STATE : PACKET_STATUS;
    if (is_ip && list_has("saddr daddr", field))
        return streq(field, "saddr") ? PACKET_SOURCE : PACKET_DESTINATION;
    if (streq(val_text_at(fib, "result"), "type") && count_items(flags) == 1 &&
        val_eq(flags.list.items[0], val_str(str_of("daddr"))))
        return PACKET_ADDRESS_TYPE;
    return streq(field, "dport") ? PACKET_PORT : PACKET_UNKNOWN;
}

/* An expression such as "tcp dport" also requires its protocol, which the listing omits. */
static void add_implied_condition(struct parser *p, struct ruleset_rule *rule, struct val left)
{
    const char *protocol = val_text_at(val_at(left, "payload"), "protocol");
    struct rule_condition c = {PACKET_PROTOCOL};
    if (list_has("ip ip6", protocol)) {
        c.field = PACKET_FAMILY;
        protocol = streq(protocol, "ip") ? "ipv4" : "ipv6";
    } else if (!list_has("tcp udp udplite sctp dccp icmp icmpv6 igmp esp ah", protocol)) {
        return;
    }
    (void)strs_add(p->set->arena, &c.values, protocol);
    ruleset_add_condition(p->set, rule, &c);
}

static void add_match(struct parser *p, struct ruleset_rule *rule, struct val left, const char *op,
                      struct val right)
{
    struct arena *a = p->set->arena;
    struct rule_condition c = {field_of_expression(left), streq(op, "!=")};
    if (!list_has("== != in", op))
        c.field = PACKET_UNKNOWN;
    if (right.type == VAL_STR && has_prefix(right.s.p, "@")) {
        const struct strs *named =
            omap_get(&p->named_sets,
                     arena_printf(a, "%s %s %s", p->chain->family, p->chain->table, right.s.p));
        if (named)
            c.values = *named;
        else
            c.field = PACKET_UNKNOWN;
    } else {
        collect_values(a, right, &c.values);
    }
    add_implied_condition(p, rule, left);
    ruleset_add_condition(p->set, rule, &c);
}

static void parse_action(struct parser *p, struct ruleset_rule *rule, struct val statement)
{
    const bool is_valid = statement.type == VAL_MAP && statement.map.n == 1;
    const char *name = is_valid ? statement.map.entries[0].key.p : "invalid";
    if (streq(name, "accept")) {
        rule->action = RULE_ACCEPT;
    } else if (list_has("drop reject", name)) {
        rule->action = RULE_DROP;
    } else if (streq(name, "return")) {
        rule->action = RULE_RETURN;
    } else if (list_has("jump goto", name)) {
        rule->action = streq(name, "jump") ? RULE_JUMP : RULE_GOTO;
        rule->target = ruleset_get_chain(p->set, NULL, p->chain->family, p->chain->table,
                                         val_text_at(val_at(statement, name), "target"));
    } else if (!list_has("counter log mangle continue", name) && !streq(name, "ct helper")) {
        /* An unknown statement may be a condition, a verdict or both. */
        ruleset_add_condition(p->set, rule, &(struct rule_condition){PACKET_UNKNOWN});
        if (!list_has("limit quota meter set", name))
            rule->action = RULE_UNKNOWN;
    }
}

/* Each element of a verdict map becomes a rule. Returns false for a named map. */
static bool expand_verdict_map(struct parser *p, const struct ruleset_rule *common, struct val map)
{
    const struct val elements = val_at(val_at(map, "data"), "set");
    for (size_t i = 0; i < count_items(elements); i++) {
        const struct val pair = elements.list.items[i];
        struct ruleset_rule rule = {0};
        if (count_items(pair) != 2 || val_eq(pair.list.items[0], val_str(str_of("*"))))
            return false;
        OBJS_FOR (const struct rule_condition, c, common->conditions)
            ruleset_add_condition(p->set, &rule, c);
        add_match(p, &rule, val_at(map, "key"), "==", pair.list.items[0]);
        parse_action(p, &rule, pair.list.items[1]);
        ruleset_add_rule(p->set, p->chain, &rule);
    }
    return count_items(elements);
}

static void parse_rule(struct parser *p, struct val v)
{
    const struct val statements = val_at(v, "expr");
    struct ruleset_rule rule = {0};
    p->chain = ruleset_get_chain(p->set, NULL, val_text_at(v, "family"), val_text_at(v, "table"),
                                 val_text_at(v, "chain"));
    for (size_t i = 0; i < count_items(statements); i++) {
        const struct val statement = statements.list.items[i], match = val_at(statement, "match");
        if (match.type == VAL_MAP)
            add_match(p, &rule, val_at(match, "left"), val_text_at(match, "op"),
                      val_at(match, "right"));
        else if (!expand_verdict_map(p, &rule, val_at(statement, "vmap")))
            parse_action(p, &rule, statement);
    }
    ruleset_add_rule(p->set, p->chain, &rule);
}

static void parse_table(struct parser *p, struct val v)
{
    struct arena *a = p->set->arena;
    struct strs flags = {0};
    const char *key = format_pair(a, val_at(v, "family"), ' ', val_at(v, "name"));
    if (has_key(v, "flags"))
        collect_values(a, val_at(v, "flags"), &flags);
    for (size_t i = 0; i < flags.n; i++)
        if (!list_has("owner persist", nonull(flags.items[i])))
            (void)smap_set(a, &p->table_flags, key, flags.items[i] ?: "unknown");
}

static void parse_chain(struct parser *p, struct val v)
{
    struct ruleset_chain *c = ruleset_get_chain(p->set, NULL, val_text_at(v, "family"),
                                                val_text_at(v, "table"), val_text_at(v, "name"));
    const char *flag =
        smap_get(&p->table_flags, arena_printf(p->set->arena, "%s %s", c->family, c->table));
    c->is_input = streq(val_text_at(v, "hook"), "input") &&
                  streq(val_text_at(v, "type"), "filter") && !streq(flag, "dormant");
    c->drops_by_default = streq(val_text_at(v, "policy"), "drop");
    /* libnftables 1.0.6 garbles a table's only flag, so any unknown one may mean "dormant". */
    if (c->is_input && flag) {
        struct ruleset_rule bypass = {.action = RULE_ACCEPT};
        ruleset_add_condition(p->set, &bypass, &(struct rule_condition){PACKET_UNKNOWN});
        ruleset_add_rule(p->set, c, &bypass);
    }
}

static void parse_set(struct parser *p, struct val v)
{
    struct arena *a = p->set->arena;
    struct strs *values = arena_new_of(a, struct strs);
    if (has_key(v, "elem"))
        collect_values(a, val_at(v, "elem"), values);
    (void)omap_set(a, &p->named_sets,
                   arena_printf(a, "%s %s @%s", val_text_at(v, "family"), val_text_at(v, "table"),
                                val_text_at(v, "name")),
                   values);
}

int ruleset_parse_nft(struct ruleset *s, struct str json, struct err *err)
{
    static const struct {
        const char *kind;
        void (*parse)(struct parser *p, struct val v);
    } passes[] = {
        {"table", parse_table}, {"set", parse_set}, {"chain", parse_chain}, {"rule", parse_rule}};
    struct parser p = {.set = s};
    struct val root;
    if (val_from_json(s->arena, json, &root, err) < 0)
        return -EINVAL;
    const struct val objects = val_at(root, "nftables");
    if (objects.type != VAL_LIST)
        return err_set(err, -EINVAL, "the listing has no \"nftables\" array");
    for (size_t k = 0; k < ARRAY_LEN(passes); k++)
        for (size_t i = 0; i < objects.list.n; i++)
            if (has_key(objects.list.items[i], passes[k].kind))
                passes[k].parse(&p, val_at(objects.list.items[i], passes[k].kind));
    return 0;
}
