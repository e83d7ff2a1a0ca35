// SPDX-License-Identifier: Apache-2.0
#include "helper/filter_chains.h"

#include <stdio.h>

#define STATUS_DNAT "ct status 0x20" /* Our listings are numeric. */
#define STATE_NEW "0x8"
enum { JUMPS_MAX = 2 };

bool filter_chain_next(struct filter_chain *c)
{
    static const char *const hooks[FILTER_HOOKS] = {"\t\ttype filter hook forward ",
                                                    "\t\ttype filter hook input "};
    while (c->rest.n) {
        const struct str line = str_take_line(&c->rest);
        const char *brace = memmem(line.p, line.n, " {", 2);
        const char *space = brace ? memchr(line.p, ' ', (size_t)(brace - line.p)) : NULL;
        if (space && str_has_prefix(line, "table "))
            c->table = str_n(space + 1, (size_t)(brace - space - 1));
        if (space && str_has_prefix(line, "\tchain "))
            c->name = str_n(space + 1, (size_t)(brace - space - 1));
        for (c->hook = 0; c->hook < FILTER_HOOKS; c->hook++)
            if (str_has_prefix(line, hooks[c->hook]))
                return true;
    }
    return false;
}

/* Skips the counter and log statements at the start of a rule. */
static const char *skip_bookkeeping(const char *rule)
{
    static const char *const parts[] = {"counter packets %*[0-9] bytes %*[0-9]%*[ ]%n",
                                        "log%*[ ]%n", "prefix \"%*[^\"]\"%*[ ]%n",
                                        "level %*[a-z]%*[ ]%n"};
    for (size_t i = 0; i < 2 * ARRAY_LEN(parts); i++) {
        int length = 0;
        (void)sscanf(rule, parts[i % ARRAY_LEN(parts)], &length);
        rule += length;
    }
    return rule;
}

/* `key` is "iif" or "oif", which "iifname" and "oifname" start with too. The name may be an element
 * of a set or of a verdict map. */
static bool matches_interface(const char *rules, const char *key, const char *bridge)
{
    char quoted[32];
    snprintf(quoted, sizeof(quoted), "\"%s\"", bridge);
    for (const char *p = rules; (p = strstr(p, key)); p++) {
        const char *value = p + strcspn(p, "\"{\n");
        const size_t n = strcspn(value, *value == '{' ? "}" : " \n");
        if (!memchr(p, '!', (size_t)(value - p)) && memmem(value, n, quoted, strlen(quoted)))
            return true;
    }
    return false;
}

struct walk {
    const char *table; /* The table's listing. */
    const struct helper_bridge *bridge;
    struct arena *a;
    bool passes_from, passes_to; /* A rule has let some packets from or to the bridge pass. */
};

static bool matches_subnet(const struct walk *w, const char *rule, const char *key)
{
    const char *value = nonull(strstr(rule, key));
    return strstr(value, w->bridge->subnet) ||
           (!isempty(w->bridge->subnet6) && strstr(value, w->bridge->subnet6));
}

static void inspect_rule(struct walk *w, enum filter_hook hook, const char *rule)
{
    const char *states = strstr(rule, "ct state "), *ports = strstr(rule, "dport ");
    if (!(strstr(rule, "accept") || strstr(rule, "jump ") || strstr(rule, "goto ")) ||
        (states && !strstr(states, STATE_NEW)))
        return;
    const bool is_from =
        matches_interface(rule, "iif", w->bridge->name) || matches_subnet(w, rule, "saddr ");
    const bool is_for_all = !strstr(rule, "iif") && !strstr(rule, "addr ");
    if (hook == FILTER_INPUT && ports)
        w->passes_from |= (is_from || is_for_all) && list_has(ports, "53");
    else
        w->passes_from |= is_from;
    w->passes_to |= matches_interface(rule, "oif", w->bridge->name) ||
                    matches_subnet(w, rule, "daddr ") || strstr(rule, STATUS_DNAT);
}

/* Inspects the rules up to the first that drops everything. Returns whether the chain drops by
 * default. */
static bool walk_chain(struct walk *w, struct filter_chain c, unsigned jumps)
{
    char *rest = nft_find_chain(w->table, c.name, w->a);
    const bool has_drop_policy = strstr(nonull(rest), "policy drop");
    for (char *line; (line = strsep(&rest, "\n"));) {
        char *handle = strrchr(line, '#');
        if (handle)
            *handle = '\0';
        const char *rule = skip_bookkeeping(line + strspn(line, "\t"));
        if (has_prefix(rule, "drop") || has_prefix(rule, "reject"))
            return true;
        inspect_rule(w, c.hook, rule);
        if (!jumps || !(has_prefix(rule, "jump ") || has_prefix(rule, "goto ")))
            continue;
        const char *name = rule + strlen("jump ");
        c.name = str_n(name, strcspn(name, " "));
        if (walk_chain(w, c, jumps - 1))
            return true;
    }
    return has_drop_policy;
}

bool filter_chain_drops(const char *table, const struct filter_chain *c,
                        const struct helper_bridge *bridge)
{
    cleanup_arena struct arena *a = arena_new(0);
    if (!a)
        return false;
    struct walk w = {
        .table = table, .bridge = bridge, .a = a, .passes_to = c->hook == FILTER_INPUT};
    return walk_chain(&w, *c, JUMPS_MAX) && !(w.passes_from && w.passes_to);
}
