// SPDX-License-Identifier: Apache-2.0
/* Fuzzes requests to nomad-helper, whose accepted values must each be a single nft token, and the
 * parser of nft's map listings. */
#include "helper/elements.h"
#include "helper/rules.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* A value that could end an nft command would allow injecting another. */
static void check_rules(const struct helper_request *q)
{
    struct subnet s;
    struct address at;
    if (q->bridge && subnet_parse(q->bridge->subnet, q->bridge->subnet6, &s, NULL) < 0)
        abort();
    for (size_t i = 0; q->bridge && i < q->networks.n; i++) {
        const struct helper_network *w = q->networks.items[i];
        subnet_choose(&s, &w->alloc, 0, &at);
        struct elements list = {0};
        elements_add_ports(&list, &w->ports, &at);
        free(list.items);
        if (list.n > 6 * w->ports.n || list.failed) /* Each IP version has three at most. */
            abort();
    }
    if (q->bridge && strpbrk(rules_table_of(q->bridge->name).z, ";\"#$\\\n"))
        abort();
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct helper_request *q;
    struct rules_element e;
    cleanup_arena struct arena *a = arena_new(0);
    if (helper_request_read(a, str_n((const char *)data, size), &q, NULL) == 0)
        check_rules(q);
    const char *text = arena_strndup(a, (const char *)data, size), *at = text;
    while (rules_next_element(&at, &e))
        if (e.key.p < text || e.address.p + e.address.n > text + size)
            abort();
    return 0;
}
