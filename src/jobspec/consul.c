// SPDX-License-Identifier: Apache-2.0
/* Defaults and validation for the `consul` block of groups and tasks. */
#include "jobspec/validate.h"

void canonical_consul(struct consul_access *c)
{
    if (c && isempty(c->cluster))
        c->cluster = CONSUL_CLUSTER;
}

void validate_consul(struct findings *f, const struct consul_access *group,
                     const struct consul_access *own)
{
    if (!own)
        return;
    if (!streq(own->cluster, CONSUL_CLUSTER))
        find(f, "not supported: consul cluster \"%s\": there is one Consul agent (Enterprise)",
             own->cluster);
    if (group && !isempty(group->partition) && !isempty(own->partition) &&
        !streq(group->partition, own->partition))
        find(f, "the consul partition \"%s\" of a task must be that of its group, \"%s\"",
             own->partition, group->partition);
}
