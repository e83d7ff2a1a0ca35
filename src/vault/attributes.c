// SPDX-License-Identifier: Apache-2.0
/* Derives the node's vault.* attributes from a cluster's seal status. */
#include <errno.h>

#include "model/job.h"
#include "vault/vault.h"

int vault_attributes(struct arena *a, const char *cluster, struct val status, struct smap *ret)
{
    static const char *const keys[] = {"version", "cluster_id", "cluster_name"};
    const char *dot = streq(cluster, VAULT_CLUSTER) ? "" : ".";
    const char *name = *dot ? cluster : "";
    const struct val *version = val_get(status, str_of("version"));
    /* The server at this address is not Vault. */
    if (!version || version->type != VAL_STR || !version->s.n)
        return 0;
    const char *there = arena_printf(a, "vault%s%s.accessible", dot, name);
    if (!there || smap_set(a, ret, there, "true") < 0)
        return -ENOMEM;
    for (size_t i = 0; i < ARRAY_LEN(keys); i++) {
        const struct val *v = val_get(status, str_of(keys[i]));
        const char *key = arena_printf(a, "vault%s%s.%s", dot, name, keys[i]),
                   *text = arena_strdup(a, v && v->type == VAL_STR ? v->s.p : "");
        if (!key || !text)
            return -ENOMEM;
        if (has_prefix(text, "Vault "))
            text += strlen("Vault ");
        if (smap_set(a, ret, key, text) < 0)
            return -ENOMEM;
    }
    return 0;
}
