// SPDX-License-Identifier: Apache-2.0
#include <errno.h>

#include "consul/consul.h"

static struct val at(struct val v, const char *key)
{
    const struct val *found = v.type == VAL_MAP ? val_get(v, str_of(key)) : NULL;
    return found ? *found : val_null();
}

static int add(struct arena *a, struct smap *to, const char *key, struct val v)
{
    const char *text = v.type == VAL_STR    ? arena_strndup(a, nonull(v.s.p), v.s.n)
                       : v.type == VAL_BOOL ? (v.b ? "true" : "false")
                       : val_is_number(v)   ? arena_printf(a, "%lld", (long long)val_as_double(v))
                                            : "";
    return !text ? -ENOMEM : *text ? smap_set(a, to, key, text) : 0;
}

static bool is_enterprise(struct val version)
{
    return version.type == VAL_STR && strstr(nonull(version.s.p), "+ent");
}

int consul_attributes(struct arena *a, struct val self, struct smap *ret)
{
    struct val config = at(self, "Config"), debug = at(self, "DebugConfig"),
               tags = at(at(self, "Member"), "Tags"), version = at(config, "Version");
    const struct {
        const char *key;
        struct val value;
    } all[] = {
        {"consul.server", at(config, "Server")},
        {"consul.version", version},
        {"consul.revision", at(config, "Revision")},
        {"unique.consul.name", at(config, "NodeName")},
        {"consul.datacenter", at(config, "Datacenter")},
        {"consul.segment", at(tags, "segment")},
        {"consul.connect", at(debug, "ConnectEnabled")},
        {"consul.grpc", at(debug, "GRPCPort")},
        {"consul.dns.port", at(debug, "DNSPort")},
        {"consul.sku", val_str(str_of(is_enterprise(version) ? "ent" : "oss"))},
        {"consul.ft.namespaces", val_str(str_of(is_enterprise(version) ? "true" : "false"))},
    };
    if (version.type != VAL_STR) /* somebody else answers there */
        return 0;
    for (size_t i = 0; i < ARRAY_LEN(all); i++)
        if (add(a, ret, all[i].key, all[i].value) < 0)
            return -ENOMEM;
    return 0;
}
