// SPDX-License-Identifier: Apache-2.0
/* The token for somebody who has shown who they are. */
#pragma once

enum { TOKEN_NAME_MAX = 256 };

struct auth_method;
struct json_t;
struct rpc_call;
struct server;

/* What the binding rules give for these claims; or the call fails. */
void grant_token(struct server *s, struct rpc_call *call, const struct auth_method *m,
                 const struct json_t *claims);
