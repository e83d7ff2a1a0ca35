// SPDX-License-Identifier: Apache-2.0
#include "agent/renewal_policy.h"

#include <errno.h>

#include "base/address.h"
#include "server/keys/authority.h"

static nsec_t lifetime(struct validity v)
{
    return v.not_after - v.not_before;
}

bool renewal_is_due(const struct issued_certificate *c, nsec_t now)
{
    const struct validity v = c->validity;
    const nsec_t spread = lifetime(v) / 12 / UINT8_MAX * c->key_id.b[0];
    return now < v.not_before || now >= v.not_before + lifetime(v) / 3 + spread;
}

bool renewal_is_overdue(struct validity v, nsec_t now)
{
    return now > v.not_before + lifetime(v) / 2;
}

struct retry_policy renewal_retry_policy(struct validity v)
{
    return (struct retry_policy){NSEC_SEC, MAX(MIN(lifetime(v) / 50, NSEC_MIN), NSEC_SEC)};
}

int renewal_server_names(struct arena *a, const struct agent_config *c, struct strs *ret)
{
    const char *const own[] = {c->name, c->advertise.http, c->advertise.rpc};
    struct strs names = {0};
    for (size_t i = 0; i < ARRAY_LEN(own); i++) {
        const char *host = arena_str(a, address_split(own[i]).host);
        if (!host || (authority_accepts_name(host) && strs_add(a, &names, host) < 0))
            return -ENOMEM;
    }
    for (size_t i = 0; i < c->tls.additional_names.n; i++)
        if (strs_add(a, &names, c->tls.additional_names.items[i]) < 0)
            return -ENOMEM;
    *ret = names;
    return 0;
}
