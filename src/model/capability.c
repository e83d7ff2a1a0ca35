// SPDX-License-Identifier: Apache-2.0
#include "model/capability.h"

#define CAP(ID, text) [CAP_##ID] = (text),
static const char *const names[CAP_MAX] = {
    CALLER_CAPABILITIES(CAP) AREA_CAPABILITIES(CAP) NAMESPACE_CAPABILITIES(CAP)
        VARIABLE_CAPABILITIES(CAP) NODE_POOL_CAPABILITIES(CAP) HOST_VOLUME_CAPABILITIES(CAP)};
#undef CAP

const char *cap_name(enum capability c)
{
    return nonull(names[c]);
}

const char *cap_prefix(enum capability c)
{
    static const char *const kinds[CAP_SCOPE_MAX] = {[CAP_SCOPE_VARIABLE] = "variables:",
                                                     [CAP_SCOPE_NODE_POOL] = "node_pool:",
                                                     [CAP_SCOPE_HOST_VOLUME] = "host_volume:"};
    return nonull(kinds[cap_scope(c)]);
}

uint64_t cap_find(enum cap_scope scope, struct str name)
{
    if (!name.n || memchr(name.p, ' ', name.n) || memchr(name.p, ':', name.n))
        return 0;
    for (unsigned i = CAPS_PER_SCOPE; i--;) { /* If two share a name, the last one wins. */
        const char *z = names[scope * CAPS_PER_SCOPE + i];
        if (z && str_eqz(name, z))
            return 1ULL << i;
    }
    return 0;
}
