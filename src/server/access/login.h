// SPDX-License-Identifier: Apache-2.0
/* Implements JWT and OIDC logins: verifies the caller with the identity provider of an auth method,
 * and issues an ACL token. The handlers run on the event loop. Requests to providers are
 * asynchronous, so an unresponsive provider delays only its own logins. */
#pragma once
#include <stdbool.h>

struct rpc_call;
struct server;

/* Handles ACL.Login, which exchanges a JWT for an ACL token. */
void login_with_token(void *server, struct rpc_call *call);
/* Handles ACL.OIDCAuthURL. The leader keeps the unfinished login for five minutes, in memory
 * only. */
void login_begin(void *server, struct rpc_call *call);
/* Handles ACL.OIDCCompleteAuth, which finishes such a login. */
void login_complete(void *server, struct rpc_call *call);
/* Returns whether the call's auth method issues global tokens. Any thread may call it. */
bool login_is_global(const struct server *s, const struct rpc_call *call);
/* Fails the logins that wait for a provider with status 503, and frees the module's state, at
 * shutdown. */
void login_shutdown(struct server *s);
