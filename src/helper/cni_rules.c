// SPDX-License-Identifier: Apache-2.0
#include "helper/cni_rules.h"

#include <stdio.h>

#include "base/hash.h"
#include "helper/saved_rules.h"

#define PREFIX "CNI-"

/* The chains of one allocation end with a hash. */
static bool is_private(struct str chain)
{
    enum { HASH_MIN = 16 };
    size_t digits = 0;
    while (digits < chain.n && strchr("0123456789abcdef", chain.p[chain.n - 1 - digits]))
        digits++;
    return str_has_prefix(chain, PREFIX) && digits >= HASH_MIN;
}

static bool is_shared(struct str chain)
{
    return str_has_prefix(chain, PREFIX) && !is_private(chain);
}

static bool names_address(const struct saved_rule *r, const char *address)
{
    const struct str words[] = {saved_word_after(r->line, " -s "),
                                saved_word_after(r->line, " -d ")};
    for (size_t i = 0; i < ARRAY_LEN(words); i++)
        if (address ? str_has_prefix(words[i], address) && words[i].n > strlen(address) &&
                          words[i].p[strlen(address)] == '/'
                    : words[i].n > 0)
            return true;
    return false;
}

/* The rules in CNI-ADMIN are the operator's. */
static bool is_shared_rule(const struct saved_rule *r)
{
    return (is_shared(r->chain) || is_shared(r->target)) && !is_private(r->chain) &&
           !is_private(r->target) && !str_eqz(r->chain, PREFIX "ADMIN");
}

static bool is_own_rule(const struct saved_rule *r, const char *id, const char *address)
{
    return memmem(r->line.p, r->line.n, id, strlen(id)) ||
           (is_shared_rule(r) && names_address(r, address));
}

void cni_rules_select(struct str all, const char *id, const char *address, struct buf *out)
{
    cleanup_map struct map own_chains = {0};
    struct str table = {0};
    bool has_rules = false;
    for (struct saved_rule r = {.rest = all}; saved_rule_next(&r);) {
        if (!is_own_rule(&r, id, address))
            continue;
        has_rules = true;
        out->failed |= is_private(r.target) && map_put(&own_chains, r.target, out, NULL) < 0;
    }
    for (struct saved_rule r = {.rest = all}; has_rules && saved_rule_next(&r);) {
        if (r.is_declaration || !(is_own_rule(&r, id, address) || map_get(&own_chains, r.chain) ||
                                  (is_shared_rule(&r) && !names_address(&r, NULL))))
            continue;
        if (!str_eq(table, r.table))
            buf_printf(out, STR_FMT "\n", STR_ARG(r.table));
        table = r.table;
        buf_printf(out, STR_FMT "\n", STR_ARG(r.line));
    }
}

/* Marks the chain or rule as present in the table, and returns whether it already was. */
static bool mark_present(struct map *present, struct str table, struct str item, struct buf *out)
{
    cleanup_buf struct buf key = {0};
    buf_printf(&key, STR_FMT " " STR_FMT, STR_ARG(table), STR_ARG(item));
    const bool is_present = key.failed || map_get(present, buf_str(&key));
    out->failed |= key.failed || !map_get_or_create(present, key.p, 0);
    return is_present;
}

/* The plugins put jumps to shared chains before other rules. A mapping goes there too, because a
 * saved rule set may have brought back that of the port's earlier owner. */
static void add_rule(const struct saved_rule *r, struct map *present, struct buf *out)
{
    const struct str chains[] = {r->chain, r->target};
    const bool is_first = (is_shared(r->target) && !is_private(r->chain)) ||
                          (is_shared(r->chain) && is_private(r->target));
    for (size_t i = 0; i < ARRAY_LEN(chains); i++)
        if (str_has_prefix(chains[i], PREFIX) && !mark_present(present, r->table, chains[i], out))
            buf_printf(out, "-N " STR_FMT "\n", STR_ARG(chains[i]));
    buf_printf(out, "-%c%.*s\n", is_first ? 'I' : 'A', (int)r->line.n - 2, r->line.p + 2);
}

void cni_rules_missing(struct str wanted, struct str present, struct buf *out)
{
    struct map items = {0};
    struct str table = {0};
    for (struct saved_rule r = {.rest = present}; saved_rule_next(&r);)
        (void)mark_present(&items, r.table, r.is_declaration ? r.chain : r.line, out);
    for (struct saved_rule r = {.rest = wanted}; saved_rule_next(&r);) {
        if (r.is_declaration || mark_present(&items, r.table, r.line, out))
            continue;
        if (!str_eq(table, r.table))
            buf_printf(out, "%s" STR_FMT "\n", table.n ? "COMMIT\n" : "", STR_ARG(r.table));
        table = r.table;
        add_rule(&r, &items, out);
    }
    if (table.n)
        buf_addz(out, "COMMIT\n");
    map_free_with_values(&items);
}
