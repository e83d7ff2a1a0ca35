// SPDX-License-Identifier: Apache-2.0
/* Encrypts variables in calls that one server forwards to the leader, and in the responses. The
 * forwarding server encrypts the request's items and names the root key for the response. A server
 * that has no key yet forwards the call unchanged. */
#pragma once
#include "rpc/messages_variable.h"
#include "server/server_internal.h"

/* Clears the key ID and the ciphertext, which callers never see. */
void variable_clear_ciphertext(struct variable *v);
/* Prepares a decrypted variable for the response, and encrypts it if the forwarding server named a
 * key. Returns 0 or a keyring error; after an error the variable has no items. */
int variable_prepare_reply(struct server *s, struct rpc_call *call, const struct snap *snap,
                           struct variable *v, struct err *err);

/* The hooks of struct rpc_router that run before a call is forwarded and after its response
 * arrives. */
void server_encrypt_call(void *s, struct rpc_call *call);
void server_decrypt_reply(void *s, struct rpc_call *call);
/* Undoes server_encrypt_call() for a call that is handled locally after all. */
void server_decrypt_call(struct server *s, struct rpc_call *call);
