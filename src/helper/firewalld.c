// SPDX-License-Identifier: Apache-2.0
#include "helper/firewalld.h"

#include <errno.h>
#include <stdio.h>

#include "base/buf.h"
#include "helper/nft_listing.h"

/* The zones end with a rejection, so these rules stand first. firewalld accepts the packets of
 * mapped ports and of established connections itself, so none is needed for packets to the bridge.
 */
static const struct accept_rules {
    const char *chain;
    const char *matches[2];
} rules_by_chain[] = {
    {"filter_FORWARD", {""}},
    {"filter_INPUT", {"tcp dport 53 ", "udp dport 53 "}},
};

static bool has_table(struct nft *n)
{
    return nft_table_handle(n, "firewalld");
}

static const char *list_table(struct arena *a)
{
    const struct str name = str_of(FIREWALLD_TABLE);
    const char *table = a ? nft_list_table(name, NFT_LISTING_BY_FAMILY, a) : NULL;
    return table || !a ? table : nft_list_table(name, NFT_LISTING_BY_TABLE, a);
}

static bool has_interface(const char *rules, const char *bridge)
{
    char mark[40];
    snprintf(mark, sizeof(mark), "iifname \"%s\"", bridge);
    return strstr(rules, mark);
}

/* The chain is missing while firewalld reloads, and another repair follows that. */
static int add_rules(struct nft *n, const struct accept_rules *o, const char *present,
                     const char *bridge)
{
    cleanup_buf struct buf rules = {0};
    if (!present || has_interface(present, bridge))
        return 0;
    for (size_t i = 0; i < ARRAY_LEN(o->matches) && o->matches[i]; i++)
        buf_printf(&rules, "insert rule " FIREWALLD_TABLE " %s iifname \"%s\" %scounter accept\n",
                   o->chain, bridge, o->matches[i]);
    const int r = rules.failed ? -ENOMEM : nft_run(n, rules.p, NULL);
    return r == -ENOENT ? 0 : r;
}

static bool is_own_match(const struct accept_rules *o, const char *rule)
{
    for (size_t i = 0; i < ARRAY_LEN(o->matches) && o->matches[i]; i++)
        if (has_prefix(rule, o->matches[i]) && has_prefix(rule + strlen(o->matches[i]), "counter "))
            return true;
    return false;
}

static void remove_rules(struct nft *n, const struct accept_rules *o, const char *present,
                         const char *bridge)
{
    static const char verdict[] = " accept # handle ";
    char mark[40];
    cleanup_buf struct buf rules = {0};
    snprintf(mark, sizeof(mark), "ifname \"%s\" ", bridge);
    for (const char *p = nonull(present); (p = strstr(p, mark)); p += strcspn(p, "\n")) {
        const char *rest = p + strlen(mark);
        const char *handle = memmem(rest, strcspn(rest, "\n"), verdict, strlen(verdict));
        if (handle && p[-2] == '\t' && is_own_match(o, rest))
            buf_printf(&rules, "delete rule " FIREWALLD_TABLE " %s handle %ld\n", o->chain,
                       strtol(handle + strlen(verdict), NULL, 10));
    }
    if (rules.n && !rules.failed)
        (void)nft_run(n, rules.p, NULL);
}

static void remove_all_rules(struct nft *n, const char *table, const char *bridge, struct arena *a)
{
    for (size_t i = 0; table && i < ARRAY_LEN(rules_by_chain); i++)
        remove_rules(n, &rules_by_chain[i],
                     nft_find_chain(table, str_of(rules_by_chain[i].chain), a), bridge);
}

void firewalld_close(struct nft *n, const char *bridge)
{
    cleanup_arena struct arena *a = arena_new(0);
    if (has_table(n))
        remove_all_rules(n, list_table(a), bridge, a);
}

/* The chain that assigns interfaces to zones has the second name since version 2. */
static bool has_zone(const char *table, const struct helper_bridge *b, struct arena *a)
{
    const char *rules = nft_find_chain(table, str_of("filter_INPUT_ZONES"), a);
    if (!rules)
        rules = nonull(nft_find_chain(table, str_of("filter_INPUT_POLICIES"), a));
    return has_interface(rules, b->name) || strstr(rules, b->subnet) ||
           (!isempty(b->subnet6) && strstr(rules, b->subnet6));
}

int firewalld_open(struct nft *n, const struct helper_bridge *b, struct err *err)
{
    const char *bridge = b->name;
    if (!has_table(n))
        return 0;
    cleanup_arena struct arena *a = arena_new(0);
    const char *table = list_table(a);
    int r = 0;
    if (!table && has_table(n))
        return err_set(
            err, -ETIME,
            "the rules of firewalld are too large or change too often to be read, so those for "
            "interface %s may be missing, or may overrule its zone until firewalld is reloaded",
            bridge);
    if (has_zone(table, b, a)) {
        remove_all_rules(n, table, bridge, a);
        return 0;
    }
    for (size_t i = 0; r == 0 && i < ARRAY_LEN(rules_by_chain); i++)
        r = add_rules(n, &rules_by_chain[i],
                      nft_find_chain(table, str_of(rules_by_chain[i].chain), a), bridge);
    if (r == 0)
        return 0;
    return err_set(
        err, r,
        "packets of allocations may be dropped by firewalld, which takes no rule for them (%s): "
        "add the bridge to a zone, as with \"firewall-cmd --permanent --zone=trusted "
        "--add-interface=%s && firewall-cmd --reload\"",
        strerror(-r), bridge);
}
