// SPDX-License-Identifier: Apache-2.0
/* Arguments and replies of the methods, with Nomad's field names. Objects in a reply may be
 * borrowed from a pinned snapshot: read only.
 * This header has the generic messages. The others are in messages_<subject>.h. */
#pragma once
#include "model/access.h"
#include "model/cluster.h"
#include "model/eval.h"
#include "model/job_history.h"
#include "model/registration.h"
#include "model/variable.h"
#include "rpc/rpc.h"

struct empty_args {
    struct rpc_common c;
};
struct empty_reply { /* on the wire without any field */
    struct rpc_meta m;
};
struct index_reply { /* writes that answer nothing else */
    struct rpc_meta m;
};
struct text_reply {
    struct rpc_meta m;
    const char *text;
};
struct texts_reply {
    struct rpc_meta m;
    struct strs texts;
};
struct stats_reply {
    struct rpc_meta m;
    struct val stats; /* as the HTTP API prints it */
    const char *text; /* or as text, where that was asked for */
};

extern const struct schema stats_reply_schema, empty_args_schema, empty_reply_schema,
    index_reply_schema, text_reply_schema, texts_reply_schema;
