// SPDX-License-Identifier: Apache-2.0
/* Gives an agent direct access to the CA in its own server's state (authority.h). This needs no
 * leader, so servers recover even if all their certificates expired while they were off. Call these
 * functions on the event loop. */
#pragma once
#include "net/tls.h"
#include "server/server.h"

/* Signs a server certificate in `a`. The errors are those of authority_sign(). */
int server_sign_own_certificate(struct server *s, struct arena *a, const char *csr,
                                struct strs names, const char **ret, struct err *err);
#define WARNING_ACLS_OFF "ACLs are off"
#define WARNING_KEK_MISSING "the key-encryption key is missing"
/* Returns a warning for the unit's status if the state has a CA, but this server has lost its ACL
 * setting or, as the leader, the CA's KEK. Otherwise it returns NULL. */
const char *server_setup_warning(struct server *s);
/* Passes the revoked keys to `tls`, unless they are unchanged since the Raft index `*seen`, which
 * it updates. */
void server_apply_revocations(struct server *s, struct tls_config *tls, uint64_t *seen);
