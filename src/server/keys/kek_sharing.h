// SPDX-License-Identifier: Apache-2.0
/* Distributes the region's key-encryption key (KEK) among its servers. It runs on the event loop.
 */
#pragma once
#include "server/keys/keyring.h"
#include "server/membership/peers.h"
#include "server/server_internal.h"

/* After each look at the other servers: who of them needs the region's outer key gets it. */
void server_share_keys(struct server *s, const char *leader, const struct peer *seen, size_t n);
void server_end_sharing(struct server *s);
void server_take_key(void *impl, struct rpc_call *call); /* Server.TakeKey */
/* Puts an outer key on disk and into the ring, then finishes the call. */
void server_keep_outer(struct server *s, struct rpc_call *call, const uint8_t secret[KEY_SIZE]);

/* Returns the ID of the region's KEK, or zero if this server lacks that key. */
struct uuid server_kek_id(const struct server *s);

/* Allocates the state that the server keeps for this module. Returns NULL without memory. */
struct kek_sharing *kek_sharing_new(struct arena *a);
