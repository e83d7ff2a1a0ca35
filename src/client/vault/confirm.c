// SPDX-License-Identifier: Apache-2.0
#include <errno.h>

#include "client/env/lease.h"
#include "client/vault/task_vault.h"
#include "vault/ask.h"

/* Vault also responds with 404 to a path that it does not have, which says nothing of the lease. */
void vault_confirm_lease(struct lease *l, int r, const struct vault_answer *answer,
                         const struct err *err)
{
    if (r < 0)
        lease_failed(l,
                     vault_says_revoked(r, err) ? -ENOENT
                     : r == -ENOENT             ? -EINVAL
                                                : r,
                     err->text);
    else if (l->action == LEASE_RENEW)
        lease_renewed(l, answer->lease, answer->renewable);
    else
        lease_verified(l);
}
