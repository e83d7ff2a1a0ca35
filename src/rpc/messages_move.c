// SPDX-License-Identifier: Apache-2.0
#include "rpc/messages_move.h"

#include "rpc/messages_table.h"

#define B CHG_NONE

#define S struct moves_reply
MESSAGE(moves_reply_schema, "MovesResponse", RPC_META_FIELDS,
        F(1, moves, "Moves", NULL, FT_OBJS, B, .sub = &move_schema));
#undef S

#define S struct transfer_progress
MESSAGE(transfer_progress_schema, "TransferProgress", F(1, id, "ID", NULL, FT_UUID, B),
        F(2, bytes_sent, "BytesSent", NULL, FT_INT, B),
        F(3, bytes_total, "BytesTotal", NULL, FT_INT, B),
        F(4, bytes_per_second, "BytesPerSecond", NULL, FT_INT, B),
        F(5, updated_at, "UpdatedAt", NULL, FT_TIME, B),
        F(6, is_stalled, "Stalled", NULL, FT_BOOL, B));
#undef S

#define S struct transfers_reply
MESSAGE(transfers_reply_schema, "TransfersResponse", RPC_META_FIELDS,
        F(1, transfers, "Transfers", NULL, FT_OBJS, B, .sub = &transfer_progress_schema));
#undef S
