// SPDX-License-Identifier: Apache-2.0
#include "rpc/messages_rebalance.h"

#include "rpc/messages_table.h"

#define B CHG_NONE

static const char *const reasons[] = {[REBALANCE_CONSTRAINT] = "constraint",
                                      [REBALANCE_SPREAD] = "spread",
                                      [REBALANCE_AFFINITY] = "affinity",
                                      [REBALANCE_CROWDING] = "crowding",
                                      [REBALANCE_LOAD] = "load",
                                      [REBALANCE_NO_REASON] = "cancelled"};
const struct enum_def rebalance_reason_texts = {reasons, ARRAY_LEN(reasons)};

#define S struct rebalance_args
#define OPTIONS                                                                                    \
    F(2, dry_run, "DryRun", NULL, FT_BOOL, B), F(3, local_data, "LocalData", NULL, FT_BOOL, B),    \
        F(4, cancel, "Cancel", NULL, FT_BOOL, B)
MESSAGE(job_rebalance_args_schema, "JobRebalanceRequest", RPC_COMMON_FIELDS,
        F(1, job_id, "JobID", NULL, FT_STR, B), OPTIONS);
MESSAGE(rebalance_args_schema, "RebalanceRequest", RPC_COMMON_FIELDS, OPTIONS);
#undef S

#define S struct rebalance_move
MESSAGE(rebalance_move_schema, "RebalanceMove", F(1, alloc_id, "AllocID", NULL, FT_UUID, B),
        F(2, ns, "Namespace", NULL, FT_STR, B), F(3, job_id, "JobID", NULL, FT_STR, B),
        F(4, name, "Name", NULL, FT_STR, B), F(5, from_id, "FromNodeID", NULL, FT_UUID, B),
        F(6, from_name, "FromNodeName", NULL, FT_STR, B), F(7, to_id, "ToNodeID", NULL, FT_UUID, B),
        F(8, to_name, "ToNodeName", NULL, FT_STR, B),
        F(9, reason, "Reason", NULL, FT_ENUM, B, .texts = &rebalance_reason_texts));
#undef S

#define S struct rebalance_note
MESSAGE(rebalance_note_schema, "RebalanceNote", F(1, ns, "Namespace", NULL, FT_STR, B),
        F(2, job_id, "JobID", NULL, FT_STR, B), F(3, text, "Text", NULL, FT_STR, B));
#undef S

#define S struct rebalance_reply
MESSAGE(rebalance_reply_schema, "RebalanceResponse", RPC_META_FIELDS,
        F(1, plan.moves, "Moves", NULL, FT_OBJS, B, .flags = FF_THERE,
          .sub = &rebalance_move_schema),
        F(2, plan.notes, "Notes", NULL, FT_OBJS, B, .flags = FF_THERE,
          .sub = &rebalance_note_schema),
        F(3, hidden, "Hidden", NULL, FT_INT, B));
#undef S
