// SPDX-License-Identifier: Apache-2.0
/* Private to src/vault. Tokens that nobody needs any more: Vault is told until it has heard, or the
 * token is over. */
#pragma once
#include "base/list.h"
#include "vault/vault.h"

struct revocations {
    uv_loop_t *loop;
    struct list all;
};
struct vault {
    struct vault_config cf;
    struct remote *remote;
    struct revocations revocations;
};

/* until 0: it does not say when it is over. -ENOMEM. */
int revocations_add(struct revocations *r, struct vault *v, const char *token, const char *ns,
                    nsec_t until);
/* Before the vault's remote is freed. Then run the loop until its handles are closed. */
void revocations_end(struct revocations *r);
