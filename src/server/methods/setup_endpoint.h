// SPDX-License-Identifier: Apache-2.0
/* Helpers that the Setup.* methods share. setup_endpoint.c has the methods for operators, and
 * enroll_endpoint.c those for machines. All handlers but that of Setup.List run on the event loop.
 */
#pragma once
#include "rpc/messages_setup.h"
#include "server/keys/authority.h"
#include "server/write.h"

/* Returns a digest that identifies a random secret, such as a join token's, or zero on error. */
struct uuid secret_digest_id(const char *secret);
/* Works like server_command(), and also fails the call if the cluster has no CA. */
struct command *enrollment_command(struct server *s, struct rpc_call *call,
                                   const struct snap *snap);
