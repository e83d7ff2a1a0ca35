// SPDX-License-Identifier: Apache-2.0
#include "client/template/missing.h"

#include <errno.h>

#include "client/template/source.h"

static const struct {
    const char *function, *dependency;
} names[] = {
    {"key", "kv.block"},
    {"ls", "kv.list"},
    {"tree", "kv.list"},
    {"service", "health.service"},
    {"services", "catalog.services"},
    {"node", "catalog.node"},
    {"nodes", "catalog.nodes"},
    {"datacenters", "catalog.datacenters"},
    {"secret", "vault.read"},
    {"secrets", "vault.list"},
    {"pkiCert", "vault.pki"},
    {"nomadVar", "nomad.var.block"},
    {"nomadVarList", "nomad.var.list"},
    {"nomadService", "nomad.service"},
    {"nomadServices", "nomad.services"},
};

int missing_add(struct arena *a, struct strs *missing, const char *key, const char *suffix,
                bool is_secret)
{
    struct strs words = {0};
    int r = template_key_args(a, key, &words);
    if (r < 0 || !words.n)
        return r;
    const char *name = words.items[0];
    const size_t subject = streq(name, "nomadService") && words.n > 2 ? words.n - 1 : 1;
    for (size_t i = 0; i < ARRAY_LEN(names); i++)
        if (streq(names[i].function, words.items[0]))
            name = names[i].dependency;
    if (streq(name, "vault.read") && words.n > 2)
        name = "vault.write";
    if (!has_prefix(name, "nomad.var.") || is_secret || strchr(key, '@'))
        suffix = "";
    if (words.n > 1)
        name = arena_printf(a, "%s(%s%s)", name, is_secret ? "[redacted]" : words.items[subject],
                            suffix);
    return name ? strs_add(a, missing, name) : -ENOMEM;
}

const char *missing_event(struct arena *a, struct strs *missing, const char *explanation)
{
    if (!missing->n)
        return explanation;
    qsort(missing->items, missing->n, sizeof(*missing->items), compare_string_pointers);
    return arena_printf(a, "Missing: %s; %s", nonull(strs_join(a, missing)), explanation)
               ?: explanation;
}
