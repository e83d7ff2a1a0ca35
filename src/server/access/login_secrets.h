// SPDX-License-Identifier: Apache-2.0
/* What is secret of an auth method: its client's secret and private key. In the state they are
 * sealed with a root key, and LOGIN_HIDDEN stands in their places. Methods that were stored before
 * that have them in clear, and open as they are. Errors are those of server/keys/keyring.h. */
#pragma once
#include "model/login.h"
#include "server/keys/keyring.h"

#define LOGIN_HIDDEN "redacted" /* what Nomad shows instead of a secret */

/* All of these change the method itself: give them a copy of a stored one. */

/* Seals its secrets, if it has any, with the active root key. */
int login_seal(struct region_keys *r, const struct snap *snap, struct arena *a,
               struct auth_method *m, struct err *err);
/* Has the secrets in their places again. On errors it stays as it was. */
int login_open(struct region_keys *r, const struct snap *snap, struct arena *a,
               struct auth_method *m, struct err *err);
/* As people see it. */
void login_hide(struct auth_method *m);

/* It has a secret in its place, or LOGIN_HIDDEN where that is `hidden`. */
bool login_has_secret(const struct auth_method *m, bool hidden);
/* For a full rotation of the root key `k`: it is due if that seals it, or nothing does. */
bool login_is_due(const struct auth_method *m, const struct root_key *k);
