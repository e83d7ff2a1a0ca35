// SPDX-License-Identifier: Apache-2.0
#include "helper/filter_chains.h"

#include <stdio.h>

#define STATUS_DNAT "ct status 0x20" /* Our listings are numeric. */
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

/* Returns a rule's first part that is no counter and no log statement. */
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
        if (memmem(value, n, quoted, strlen(quoted)))
            return true;
    }
    return false;
}

static bool has_bridge_rules(const char *rules, enum filter_hook hook, const char *bridge)
{
    return matches_interface(rules, "iif", bridge) &&
           (hook == FILTER_INPUT || matches_interface(rules, "oif", bridge) ||
            strstr(rules, STATUS_DNAT));
}

enum outcome { CONTINUES, DROPS, IS_DECIDED };

static enum outcome follow_chain(struct nft *n, struct filter_chain c, const char *bridge,
                                 struct arena *a, unsigned jumps)
{
    const char *list =
        arena_printf(a, "list chain " STR_FMT " " STR_FMT, STR_ARG(c.table), STR_ARG(c.name));
    const char *rules = list && nft_run(n, list, NULL) == 0 ? arena_strdup(a, nft_output(n)) : NULL;
    if (!rules)
        return CONTINUES;
    if (has_bridge_rules(rules, c.hook, bridge))
        return IS_DECIDED;
    for (const char *p = rules; (p = strstr(p, "\n\t\t")); p++) {
        const char *verdict = skip_bookkeeping(p + 3);
        if (has_prefix(verdict, "drop") || has_prefix(verdict, "reject"))
            return DROPS;
        if (!jumps || !(has_prefix(verdict, "jump ") || has_prefix(verdict, "goto ")))
            continue;
        const char *name = verdict + strlen("jump ");
        c.name = str_n(name, strcspn(name, " \n"));
        const enum outcome outcome = follow_chain(n, c, bridge, a, jumps - 1);
        if (outcome != CONTINUES)
            return outcome;
    }
    return strstr(rules, "policy drop") ? DROPS : CONTINUES;
}

bool filter_chain_drops(struct nft *n, const struct filter_chain *c, const char *bridge,
                        struct arena *a)
{
    return follow_chain(n, *c, bridge, a, JUMPS_MAX) == DROPS;
}
