// SPDX-License-Identifier: Apache-2.0
/* Keeps the progress of the volumes and ephemeral disks that this node sends to other nodes, and
 * reports it on demand (ClientStats.Transfers). The sender does that because only it can measure
 * the data. Nothing is stored or sent to the servers. A report has IDs and numbers but no names,
 * so node:read suffices for it. Everything runs on the event loop. */
#pragma once
#include "client/node/client_internal.h"

/* Creates c->transfers. Returns false if memory is short. */
bool client_transfers_new(struct client *c);
void client_transfers_free(struct client *c);

/* Describes the data of a transfer. */
struct transfer_source {
    struct uuid id; /* It is the ID of the volume or of the allocation. */
    const char *ns, *path;
    const struct strs *roots; /* These directories below `path` are sent. */
};

/* Records an attempt that starts at `offset`, and measures the data in the background. The
 * arguments are copied. If memory is short, the transfer has no progress. */
void client_transfer_begin(struct client *c, const struct transfer_source *source, int64_t offset);
/* Records the position in the archive. */
void client_transfer_advance(struct client *c, const struct uuid *id, int64_t position,
                             bool is_complete);

void client_transfers_list(void *impl, struct rpc_call *call);
