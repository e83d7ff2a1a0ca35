// SPDX-License-Identifier: Apache-2.0
/* Translates Vault's response to a renewal or lookup into the result for a lease. */
#include <errno.h>

#include "client/env/lease.h"
#include "client/vault/task_vault.h"
#include "vault/api.h"

/* Vault also responds with 404 to a path that it does not have, which says nothing of the lease. It
 * responds with 400 to a renewal while the database behind the lease is away. */
static int classify_error(int r, const struct err *err)
{
    if (vault_error_is_revoked(r, err))
        return -ENOENT;
    if (strstr(err->text, "failed to renew entry"))
        return -EAGAIN;
    return r == -ENOENT ? -EINVAL : r;
}

void vault_confirm_lease(struct lease *l, int r, const struct vault_response *response,
                         const struct err *err)
{
    if (r < 0)
        lease_failed(l, classify_error(r, err), err->text);
    else if (l->action == LEASE_RENEW)
        lease_renewed(l, response->lease, response->renewable);
    else
        lease_verified(l);
}
