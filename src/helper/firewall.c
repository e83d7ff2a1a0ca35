// SPDX-License-Identifier: Apache-2.0
#include "helper/firewall.h"

#include <stdio.h>

#include "base/log.h"
#include "helper/filter_chains.h"
#include "helper/firewalld.h"
#include "helper/iptables.h"

enum { FILTER_TABLES = 4 };

struct search {
    struct nft *nft;
    const struct helper_bridge *bridge;
    bool serves_dns;
    struct arena *a;
    struct strs *warnings;
    bool has_read_iptables[FILTER_TABLES];
};

static void report_failure(const struct search *s, const char *firewall, const struct err *err)
{
    (void)strs_add(s->a, s->warnings,
                   arena_printf(s->a,
                                "%s takes no rule for interface %s (%s): packets of allocations "
                                "may be dropped",
                                firewall, s->bridge->name, err->text));
}

/* Tasks query the responder by IPv4 only. */
static bool is_needed(const struct search *s, enum filter_hook hook, bool sees_ipv4)
{
    return hook == FILTER_FORWARD || (s->serves_dns && sees_ipv4);
}

static void report_chain(const struct search *s, enum filter_hook hook, struct str chain,
                         const char *firewall)
{
    const bool is_input = hook == FILTER_INPUT;
    (void)strs_add(s->a, s->warnings,
                   arena_printf(s->a,
                                "%s of allocations may be dropped by chain \"" STR_FMT
                                "\" of %s: it should accept interface %s %s",
                                is_input ? "DNS queries" : "packets", STR_ARG(chain),
                                nonull(firewall), s->bridge->name,
                                is_input ? "at UDP and TCP port 53" : "in both directions"));
}

/* ---- dockerd and ufw ---- */

static const char *const iptables_chains[FILTER_HOOKS] = {"FORWARD", "INPUT"};

/* A packet has to pass the tables of both backends. */
static const struct filter_table {
    const char *program;
    bool six;
    const char *nft_name; /* NULL for the legacy backend. */
} filter_tables[FILTER_TABLES] = {
    {"iptables-nft", false, "ip filter"},
    {"ip6tables-nft", true, "ip6 filter"},
    {"iptables-legacy", false, NULL},
    {"ip6tables-legacy", true, NULL},
};

/* Returns false if there is no such table, or iptables cannot read it. */
static bool read_filter_table(struct nft *n, const struct filter_table *t, struct buf *ret)
{
    char line[32];
    snprintf(line, sizeof(line), "table %s {", nonull(t->nft_name));
    const bool exists = t->nft_name
                            ? nft_run(n, "list chains", NULL) == 0 && strstr(nft_output(n), line)
                            : iptables_has_legacy_table(t->six, "filter");
    return exists && iptables_save(t->program, "filter", ret, NULL) == 0 &&
           strstr(nonull(ret->p), "\n:FORWARD ");
}

static bool open_iptables(const struct search *s, const struct filter_table *t)
{
    cleanup_buf struct buf saved = {0}, changes = {0};
    struct err err = {0};
    if (!read_filter_table(s->nft, t, &saved))
        return false;
    const unsigned closed = filter_rules_open(buf_str(&saved), s->bridge, &changes);
    for (enum filter_hook hook = 0; hook < FILTER_HOOKS; hook++)
        if ((closed & 1U << hook) && is_needed(s, hook, !t->six))
            report_chain(s, hook, str_of(iptables_chains[hook]), t->program);
    if (changes.n && !changes.failed && iptables_restore(t->program, buf_str(&changes), &err) < 0)
        report_failure(s, t->program, &err);
    return true;
}

static void close_iptables(struct nft *n, const struct filter_table *t,
                           const struct helper_bridge *bridge)
{
    cleanup_buf struct buf saved = {0}, changes = {0};
    if (read_filter_table(n, t, &saved))
        filter_rules_close(buf_str(&saved), bridge, &changes);
    if (changes.n && !changes.failed)
        (void)iptables_restore(t->program, buf_str(&changes), NULL);
}

/* ---- other tables of nftables ---- */

static bool is_handled(const struct search *s, const struct filter_chain *c)
{
    for (size_t i = 0; i < FILTER_TABLES; i++)
        if (s->has_read_iptables[i] && str_eqz(c->table, nonull(filter_tables[i].nft_name)) &&
            str_eqz(c->name, iptables_chains[c->hook]))
            return true;
    return str_eqz(c->table, "ip nomad_dns") || str_eqz(c->table, "inet nomad") ||
           str_has_prefix(c->table, "inet nomad-") || str_has_prefix(c->table, FIREWALLD_TABLE);
}

/* If one listing takes too long, so may the next, and no warning is worth delaying a repair. */
static void report_other_chains(const struct search *s)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct str listed = {0};
    const char *table = NULL;
    cleanup_free char *all =
        nft_run(s->nft, "list chains", NULL) == 0 ? strdup(nft_output(s->nft)) : NULL;
    for (struct filter_chain c = {.rest = str_of(nonull(all))}; a && filter_chain_next(&c);) {
        const bool sees_ipv4 = str_has_prefix(c.table, "ip ") || str_has_prefix(c.table, "inet ");
        if (!is_needed(s, c.hook, sees_ipv4) || is_handled(s, &c))
            continue;
        if (!str_eq(listed, c.table))
            table = nft_list_table(c.table, NFT_LISTING_BY_FAMILY, a);
        if (!table) {
            log_info("helper",
                     "cannot read table \"" STR_FMT
                     "\" in time, so it and those after it are not checked for rules that drop "
                     "packets of allocations",
                     STR_ARG(c.table));
            return;
        }
        listed = c.table;
        if (filter_chain_drops(table, &c, s->bridge))
            report_chain(s, c.hook, c.name,
                         arena_printf(s->a, "nftables' table \"" STR_FMT "\"", STR_ARG(c.table)));
    }
}

static void add_accept_rules(struct search *s)
{
    struct err err = {0};
    for (size_t i = 0; i < FILTER_TABLES; i++)
        s->has_read_iptables[i] = open_iptables(s, &filter_tables[i]);
    if (firewalld_open(s->nft, s->bridge, &err) < 0)
        (void)strs_add(s->a, s->warnings, arena_strdup(s->a, err.text));
}

void firewall_open(struct nft *n, const struct helper_bridge *bridge)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct strs ignored = {0};
    struct search s = {.nft = n, .bridge = bridge, .a = a, .warnings = &ignored};
    if (a)
        add_accept_rules(&s);
}

void firewall_check(struct nft *n, const struct helper_bridge *bridge, bool serves_dns,
                    struct arena *a, struct strs *ret_warnings)
{
    struct search s = {
        .nft = n, .bridge = bridge, .serves_dns = serves_dns, .a = a, .warnings = ret_warnings};
    add_accept_rules(&s);
    report_other_chains(&s);
}

void firewall_close(struct nft *n, const struct helper_bridge *bridge)
{
    for (size_t i = 0; i < FILTER_TABLES; i++)
        close_iptables(n, &filter_tables[i], bridge);
    firewalld_close(n, bridge->name);
}
