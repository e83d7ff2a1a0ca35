// SPDX-License-Identifier: Apache-2.0
#include "helper/doors.h"

#include <errno.h>
#include <stdio.h>

/* Rules as iptables writes them, too, which else could not read its own table any more. */
static const struct door {
    const char *table, *chain; /* where rules of others belong */
    const char *of;            /* the chain that drops; NULL: it is not about forwarding */
} doors[] = {
    {"ip filter", "DOCKER-USER", "FORWARD"},
    {"ip6 filter", "DOCKER-USER", "FORWARD"},
    {"ip filter", "ufw-user-forward", "FORWARD"},
    {"ip6 filter", "ufw6-user-forward", "FORWARD"},
    {"ip filter", "ufw-user-input", NULL},
    {"ip6 filter", "ufw6-user-input", NULL},
    {"inet firewalld", "filter_FORWARD", "filter_FORWARD"},
    {"inet firewalld", "filter_INPUT", NULL},
};

static void add_rules(const struct door *d, const char *bridge, struct buf *out)
{
    static const char *const protocols[] = {"tcp", "udp"}, *const ways[] = {"i", "o"};
    for (size_t i = 0; i < 2; i++) {
        buf_printf(out, "insert rule %s %s ", d->table, d->chain);
        if (d->of)
            buf_printf(out, "%sifname \"%s\" counter accept\n", ways[i], bridge);
        else /* the agent answers there */
            buf_printf(out, "iifname \"%s\" %s dport 53 counter accept\n", bridge, protocols[i]);
    }
}

/* 1: it is open; 0: there is none. */
static int open_door(struct nft *n, const struct door *d, const char *bridge, struct err *err)
{
    char mark[40];
    cleanup_buf struct buf list = {0}, rules = {0};
    buf_printf(&list, "list chain %s %s", d->table, d->chain);
    int r = list.failed ? -ENOMEM : nft_run(n, list.p, err);
    if (r < 0)
        return r == -ENOENT ? 0 : r;
    snprintf(mark, sizeof(mark), "iifname \"%s\"", bridge);
    if (strstr(nft_output(n), mark))
        return 1;
    add_rules(d, bridge, &rules);
    r = rules.failed ? -ENOMEM : nft_run(n, rules.p, err);
    return r < 0 ? r : 1;
}

static void close_door(struct nft *n, const struct door *d, const char *bridge)
{
    static const char verdict[] = " accept # handle ";
    char mark[40];
    cleanup_buf struct buf list = {0}, rules = {0};
    buf_printf(&list, "list chain %s %s", d->table, d->chain);
    if (list.failed || nft_run_with_handles(n, list.p, NULL) < 0)
        return;
    snprintf(mark, sizeof(mark), "ifname \"%s\" ", bridge);
    for (const char *p = nft_output(n); (p = strstr(p, mark)); p += strcspn(p, "\n")) {
        const char *rest = p + strlen(mark);
        const char *handle = memmem(rest, strcspn(rest, "\n"), verdict, strlen(verdict));
        const bool is_ours = p[-2] == '\t' && has_prefix(rest + (d->of ? 0 : strlen("udp ")),
                                                         d->of ? "counter " : "dport 53 counter ");
        if (handle && is_ours)
            buf_printf(&rules, "delete rule %s %s handle %ld\n", d->table, d->chain,
                       strtol(handle + strlen(verdict), NULL, 10));
    }
    if (rules.n && !rules.failed)
        (void)nft_run(n, rules.p, NULL);
}

void doors_close(struct nft *n, const char *bridge)
{
    for (size_t i = 0; i < ARRAY_LEN(doors); i++)
        close_door(n, &doors[i], bridge);
}

/* "table inet filter {" ... "chain forward {" and its type line. */
bool doors_next_shut(const char **at, struct shut_chain *c)
{
    const char *line = *at;
    for (const char *end; *line; line = *end ? end + 1 : end) {
        end = line + strcspn(line, "\n");
        struct str text = str_n(line, (size_t)(end - line));
        while (text.n && (*text.p == ' ' || *text.p == '\t'))
            text = str_n(text.p + 1, text.n - 1);
        bool opens = text.n > 2 && text.p[text.n - 1] == '{';
        if (str_has_prefix(text, "table ") && opens)
            c->table = str_n(text.p + 6, text.n - 8);
        else if (str_has_prefix(text, "chain ") && opens)
            c->name = str_n(text.p + 6, text.n - 8);
        else if (str_has_prefix(text, "type filter hook forward") &&
                 memmem(text.p, text.n, "policy drop", 11)) {
            *at = end;
            return true;
        }
    }
    *at = line;
    return false;
}

static bool is_opened(const struct shut_chain *c, uint64_t opened)
{
    for (size_t i = 0; i < ARRAY_LEN(doors); i++)
        if (opened >> i & 1 && doors[i].of && str_eqz(c->table, doors[i].table) &&
            str_eqz(c->name, doors[i].of))
            return true;
    return false;
}

static void name_obstacles(struct nft *n, const char *bridge, uint64_t opened, struct arena *a,
                           struct strs *ret)
{
    struct shut_chain c = {0};
    cleanup_free char *all = nft_run(n, "list chains", NULL) == 0 ? strdup(nft_output(n)) : NULL;
    const char *at = nonull(all);
    while (doors_next_shut(&at, &c))
        if (!is_opened(&c, opened))
            strs_add(a, ret,
                     arena_printf(a,
                                  "packets of allocations may be dropped by chain \"" STR_FMT
                                  "\" of nftables' table \"" STR_FMT
                                  "\": it should accept interface %s",
                                  STR_ARG(c.name), STR_ARG(c.table), bridge));
}

void doors_open(struct nft *n, const char *bridge, struct arena *a, struct strs *ret_obstacles)
{
    uint64_t opened = 0;
    for (size_t i = 0; i < ARRAY_LEN(doors); i++) {
        struct err err = {0};
        int r = open_door(n, &doors[i], bridge, &err);
        opened |= (uint64_t)(r > 0) << i;
        if (r < 0)
            strs_add(a, ret_obstacles,
                     arena_printf(a,
                                  "chain \"%s\" of nftables' table \"%s\" takes no rule for "
                                  "interface %s (%s): packets of allocations may be dropped",
                                  doors[i].chain, doors[i].table, bridge, err.text));
    }
    name_obstacles(n, bridge, opened, a, ret_obstacles);
}
