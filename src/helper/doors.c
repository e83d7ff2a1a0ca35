// SPDX-License-Identifier: Apache-2.0
#include "helper/doors.h"

#include <errno.h>
#include <stdio.h>

#include "helper/filter_rules.h"
#include "helper/iptables.h"

#define FIREWALLD "inet firewalld"
enum { FILTER_TABLES = 4, JUMPS_MAX = 2 };

struct search {
    struct nft *nft;
    const char *bridge;
    struct arena *a;
    struct strs *obstacles;
    bool has_read_iptables[FILTER_TABLES];
};

static void report_failure(const struct search *s, const char *firewall, const struct err *err)
{
    (void)strs_add(s->a, s->obstacles,
                   arena_printf(s->a,
                                "%s takes no rule for interface %s (%s): packets of allocations "
                                "may be dropped",
                                firewall, s->bridge, err->text));
}

/* ---- dockerd and ufw ---- */

/* A packet has to pass the tables of both backends. */
static const struct filter_table {
    const char *program;
    bool six;
    const char *nft_name; /* It is NULL for the legacy backend. */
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
    snprintf(line, sizeof(line), "table %s\n", nonull(t->nft_name));
    const bool exists = t->nft_name
                            ? nft_run(n, "list tables", NULL) == 0 && strstr(nft_output(n), line)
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
    if (filter_rules_open(buf_str(&saved), s->bridge, &changes))
        (void)strs_add(s->a, s->obstacles,
                       arena_printf(s->a,
                                    "packets of allocations may be dropped by chain \"FORWARD\" of "
                                    "%s: it should accept interface %s in both directions",
                                    t->program, s->bridge));
    if (changes.n && !changes.failed && iptables_restore(t->program, buf_str(&changes), &err) < 0)
        report_failure(s, t->program, &err);
    return true;
}

static void close_iptables(struct nft *n, const struct filter_table *t, const char *bridge)
{
    cleanup_buf struct buf saved = {0}, changes = {0};
    if (read_filter_table(n, t, &saved))
        filter_rules_close(buf_str(&saved), bridge, &changes);
    if (changes.n && !changes.failed)
        (void)iptables_restore(t->program, buf_str(&changes), NULL);
}

/* ---- firewalld ---- */

/* Its zones end with a rejection, so these rules stand first. It accepts the packets of mapped
 * ports and of established connections itself, so none is needed for packets to the bridge. */
static const struct door {
    const char *chain;
    const char *matches[2];
} doors[] = {
    {"filter_FORWARD", {""}},
    {"filter_INPUT", {"tcp dport 53 ", "udp dport 53 "}},
};

static void open_door(const struct search *s, const struct door *d)
{
    char list[64], mark[40];
    cleanup_buf struct buf rules = {0};
    struct err err = {0};
    snprintf(list, sizeof(list), "list chain " FIREWALLD " %s", d->chain);
    snprintf(mark, sizeof(mark), "iifname \"%s\"", s->bridge);
    if (nft_run(s->nft, list, NULL) < 0 || strstr(nft_output(s->nft), mark))
        return;
    for (size_t i = 0; i < ARRAY_LEN(d->matches) && d->matches[i]; i++)
        buf_printf(&rules, "insert rule " FIREWALLD " %s %s %scounter accept\n", d->chain, mark,
                   d->matches[i]);
    if (!rules.failed && nft_run(s->nft, rules.p, &err) < 0)
        report_failure(s, "firewalld", &err);
}

static bool is_own_match(const struct door *d, const char *rule)
{
    for (size_t i = 0; i < ARRAY_LEN(d->matches) && d->matches[i]; i++)
        if (has_prefix(rule, d->matches[i]) && has_prefix(rule + strlen(d->matches[i]), "counter "))
            return true;
    return false;
}

static void close_door(struct nft *n, const struct door *d, const char *bridge)
{
    static const char verdict[] = " accept # handle ";
    char list[64], mark[40];
    cleanup_buf struct buf rules = {0};
    snprintf(list, sizeof(list), "list chain " FIREWALLD " %s", d->chain);
    if (nft_run_with_handles(n, list, NULL) < 0)
        return;
    snprintf(mark, sizeof(mark), "ifname \"%s\" ", bridge);
    for (const char *p = nft_output(n); (p = strstr(p, mark)); p += strcspn(p, "\n")) {
        const char *rest = p + strlen(mark);
        const char *handle = memmem(rest, strcspn(rest, "\n"), verdict, strlen(verdict));
        if (handle && p[-2] == '\t' && is_own_match(d, rest))
            buf_printf(&rules, "delete rule " FIREWALLD " %s handle %ld\n", d->chain,
                       strtol(handle + strlen(verdict), NULL, 10));
    }
    if (rules.n && !rules.failed)
        (void)nft_run(n, rules.p, NULL);
}

/* ---- other tables of nftables ---- */

struct forward_chain {
    struct str table, name; /* Examples are "inet filter" and "forward". */
};

/* Finds the next chain of the forward hook in the output of "list chains". */
static bool next_forward_chain(const char **at, struct forward_chain *c)
{
    while (**at) {
        const char *line = *at + strspn(*at, " \t");
        const struct str text = str_n(line, strcspn(line, "\n"));
        const bool opens = text.n > 8 && str_has_suffix(text, " {");
        *at = line + text.n + (line[text.n] != '\0');
        if (opens && str_has_prefix(text, "table "))
            c->table = str_n(text.p + 6, text.n - 8);
        else if (opens && str_has_prefix(text, "chain "))
            c->name = str_n(text.p + 6, text.n - 8);
        else if (str_has_prefix(text, "type filter hook forward"))
            return true;
    }
    return false;
}

static bool is_handled(const struct search *s, const struct forward_chain *c)
{
    for (size_t i = 0; i < FILTER_TABLES; i++)
        if (s->has_read_iptables[i] && str_eqz(c->table, nonull(filter_tables[i].nft_name)) &&
            str_eqz(c->name, "FORWARD"))
            return true;
    return str_eqz(c->table, FIREWALLD);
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

/* The default is the chain's policy, or a rule that has no condition. An administrator who has
 * thought of both directions needs no advice. */
static bool drops_by_default(const struct search *s, const struct forward_chain *c, unsigned jumps)
{
    const char *list =
        arena_printf(s->a, "list chain " STR_FMT " " STR_FMT, STR_ARG(c->table), STR_ARG(c->name));
    const char *from = arena_printf(s->a, "iifname \"%s\"", s->bridge);
    const char *to = arena_printf(s->a, "oifname \"%s\"", s->bridge);
    const char *rules =
        list && nft_run(s->nft, list, NULL) == 0 ? arena_strdup(s->a, nft_output(s->nft)) : NULL;
    if (!from || !to || !rules ||
        (strstr(rules, from) && (strstr(rules, to) || strstr(rules, "ct status dnat"))))
        return false;
    for (const char *p = rules; (p = strstr(p, "\n\t\t")); p++) {
        const char *verdict = skip_bookkeeping(p + 3);
        if (has_prefix(verdict, "drop") || has_prefix(verdict, "reject"))
            return true;
        if (!jumps || !(has_prefix(verdict, "jump ") || has_prefix(verdict, "goto ")))
            continue;
        const char *name = verdict + strlen("jump ");
        const struct forward_chain next = {c->table, str_n(name, strcspn(name, " \n"))};
        if (drops_by_default(s, &next, jumps - 1))
            return true;
    }
    return strstr(rules, "policy drop");
}

static void report_other_chains(const struct search *s)
{
    struct forward_chain c = {0};
    cleanup_free char *all =
        nft_run(s->nft, "list chains", NULL) == 0 ? strdup(nft_output(s->nft)) : NULL;
    for (const char *at = nonull(all); next_forward_chain(&at, &c);)
        if (!is_handled(s, &c) && drops_by_default(s, &c, JUMPS_MAX))
            (void)strs_add(s->a, s->obstacles,
                           arena_printf(s->a,
                                        "packets of allocations may be dropped by chain \"" STR_FMT
                                        "\" of nftables' table \"" STR_FMT
                                        "\": it should accept interface %s in both directions",
                                        STR_ARG(c.name), STR_ARG(c.table), s->bridge));
}

void doors_open(struct nft *n, const char *bridge, struct arena *a, struct strs *ret_obstacles)
{
    struct search s = {.nft = n, .bridge = bridge, .a = a, .obstacles = ret_obstacles};
    for (size_t i = 0; i < FILTER_TABLES; i++)
        s.has_read_iptables[i] = open_iptables(&s, &filter_tables[i]);
    for (size_t i = 0; i < ARRAY_LEN(doors); i++)
        open_door(&s, &doors[i]);
    report_other_chains(&s);
}

void doors_close(struct nft *n, const char *bridge)
{
    for (size_t i = 0; i < FILTER_TABLES; i++)
        close_iptables(n, &filter_tables[i], bridge);
    for (size_t i = 0; i < ARRAY_LEN(doors); i++)
        close_door(n, &doors[i], bridge);
}
