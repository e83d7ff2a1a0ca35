// SPDX-License-Identifier: Apache-2.0
/* Issues the ACL token at the end of a successful login (login.h). It runs on the event loop. */
#pragma once

enum { TOKEN_NAME_MAX = 256 };

struct auth_method;
struct json_t;
struct rpc_call;
struct server;

/* Applies the auth method's binding rules to the verified claims, stores a token with the resulting
 * roles and policies, and finishes the call with it. Fails the call if no rule matches. */
void grant_token(struct server *s, struct rpc_call *call, const struct auth_method *m,
                 const struct json_t *claims);
