// SPDX-License-Identifier: Apache-2.0
/* Distributes the region's key-encryption key (KEK, see keyring.h) among the servers of the Raft
 * configuration. The leader sends it to all servers that lack it, and any server sends it to a
 * leader that lacks it. The key is only pushed, so an outsider cannot request it.
 *
 * The module also records whether a majority of the voters has the KEK, which the controller for
 * root keys (rotation.h) waits for. Everything runs on the event loop. */
#pragma once
#include "server/keys/keyring.h"
#include "server/membership/peers.h"
#include "server/server_internal.h"

/* Sends the KEK to one server that needs it, and updates `ready` and `may_publish_rsa_only` in
 * s->key_rotation. Call this after each poll of the other servers (membership/peers.h). `seen`
 * holds their `n` latest responses, each with the ID of that server's KEK. `leader` is the leader's
 * RPC address. */
void server_share_kek(struct server *s, const char *leader, const struct peer *seen, size_t n);
/* Cancels the request in flight, at shutdown. */
void server_stop_kek_sharing(struct server *s);
/* Handles Server.TakeKey, with which another server pushes a KEK to this server. */
void server_receive_kek(void *impl, struct rpc_call *call);
/* Saves a KEK on disk, adds it to the keyring, and then finishes the call. */
void server_import_kek(struct server *s, struct rpc_call *call, const uint8_t secret[KEY_SIZE]);

/* Returns the ID of the region's KEK, or zero if this server lacks that key. */
struct uuid server_kek_id(const struct server *s);

/* Allocates this module's state in `a`. Returns NULL if out of memory. */
struct kek_sharing *kek_sharing_new(struct arena *a);
