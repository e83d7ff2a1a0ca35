// SPDX-License-Identifier: Apache-2.0
/* Signing in: asks the provider that an auth method names, and makes the token. On the loop, and
 * none of it waits: a provider that does not answer holds up its own logins alone. */
#pragma once
#include <stdbool.h>

struct rpc_call;
struct server;

/* The handlers of ACL.Login, ACL.OIDCAuthURL and ACL.OIDCCompleteAuth. Who was sent to a provider
 * is remembered by the leader, for five minutes, in memory alone. */
void login_with_token(void *server, struct rpc_call *call);
void login_begin(void *server, struct rpc_call *call);
void login_complete(void *server, struct rpc_call *call);
/* The method that the call names makes tokens for all regions. Any thread. */
bool login_is_global(const struct server *s, const struct rpc_call *call);
/* At the end: those that wait for a provider fail with 503. */
void login_end_all(struct server *s);
