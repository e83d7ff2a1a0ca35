// SPDX-License-Identifier: Apache-2.0
#include "rpc/messages_eval.h"

#include "rpc/messages_table.h"

#define S struct evals_reply
MESSAGE(evals_reply_schema, "EvalListResponse", RPC_META_FIELDS,
        F(1, evaluations, "Evaluations", NULL, FT_OBJS, CHG_NONE, .sub = &evaluation_schema));
#undef S

#define S struct eval_args
MESSAGE(eval_args_schema, "EvalSpecificRequest", RPC_COMMON_FIELDS,
        F(1, eval_id, "EvalID", NULL, FT_UUID, CHG_NONE),
        F(2, related, "IncludeRelated", NULL, FT_BOOL, CHG_NONE));
#undef S

#define S struct eval_list_args
MESSAGE(eval_list_args_schema, "EvalListRequest", RPC_COMMON_FIELDS,
        F(1, job, "FilterJobID", NULL, FT_STR, CHG_NONE),
        F(2, status, "FilterEvalStatus", NULL, FT_STR, CHG_NONE));
#undef S

#define S struct eval_reply
MESSAGE(eval_reply_schema, "SingleEvalResponse", RPC_META_FIELDS,
        F(1, eval, "Eval", NULL, FT_OBJ, CHG_NONE, .sub = &evaluation_schema));
#undef S

#define S struct eval_delete_args
MESSAGE(eval_delete_args_schema, "EvalDeleteRequest", RPC_COMMON_FIELDS,
        F(1, eval_ids, "EvalIDs", NULL, FT_UUIDS, CHG_NONE));
#undef S

#define S struct eval_delete_reply
MESSAGE(eval_delete_reply_schema, "EvalDeleteResponse", RPC_META_FIELDS,
        F(1, count, "Count", NULL, FT_INT, CHG_NONE));
#undef S
