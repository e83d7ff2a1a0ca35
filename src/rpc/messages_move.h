// SPDX-License-Identifier: Apache-2.0
/* Defines the responses that list moves (model/move.h) and the progress of their data transfers.
 * Nomad has none of them. */
#pragma once
#include "model/move.h"
#include "rpc/messages.h"

/* The response of Node.Moves and Job.Moves. */
struct moves_reply {
    struct rpc_meta m;
    struct objs moves; /* Each is a move, without the parts that the caller may not read. */
};

/* How much of a volume or an ephemeral disk a node has sent to another. */
struct transfer_progress {
    struct uuid id;      /* It is the ID of the volume, or of the allocation that left the disk. */
    int64_t bytes_sent;  /* It includes the bytes of earlier attempts that are being resumed. */
    int64_t bytes_total; /* It is an estimate until the end, and 0 until the data are measured. */
    int64_t bytes_per_second; /* It is the average of the current attempt, or 0. */
    nsec_t updated_at; /* The node last read data for it then. A move may have begun again since. */
    bool is_stalled;   /* It is incomplete, and has not advanced for some seconds. */
};

/* The response of ClientStats.Transfers. */
struct transfers_reply {
    struct rpc_meta m;
    struct objs transfers; /* Each is a transfer_progress. */
};

extern const struct schema moves_reply_schema, transfer_progress_schema, transfers_reply_schema;
