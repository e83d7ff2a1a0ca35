// SPDX-License-Identifier: Apache-2.0
/* Derives the node's consul.* attributes from the Consul agent's description of itself. */
#include <errno.h>

#include "consul/consul.h"

static int add_attribute(struct arena *a, struct smap *to, const char *key, struct val v)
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
    struct val config = val_at(self, "Config"), debug = val_at(self, "DebugConfig"),
               tags = val_at(val_at(self, "Member"), "Tags"), version = val_at(config, "Version");
    const struct {
        const char *key;
        struct val value;
    } all[] = {
        {"consul.server", val_at(config, "Server")},
        {"consul.version", version},
        {"consul.revision", val_at(config, "Revision")},
        {"unique.consul.name", val_at(config, "NodeName")},
        {"consul.datacenter", val_at(config, "Datacenter")},
        {"consul.segment", val_at(tags, "segment")},
        {"consul.connect", val_at(debug, "ConnectEnabled")},
        {"consul.grpc", val_at(debug, "GRPCPort")},
        {"consul.dns.port", val_at(debug, "DNSPort")},
        {"consul.sku", val_str(str_of(is_enterprise(version) ? "ent" : "oss"))},
        {"consul.ft.namespaces", val_str(str_of(is_enterprise(version) ? "true" : "false"))},
    };
    if (version.type != VAL_STR) /* The server at this address is not Consul. */
        return 0;
    for (size_t i = 0; i < ARRAY_LEN(all); i++)
        if (add_attribute(a, ret, all[i].key, all[i].value) < 0)
            return -ENOMEM;
    return 0;
}
