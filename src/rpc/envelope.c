// SPDX-License-Identifier: Apache-2.0
#include "rpc/envelope.h"

#include <errno.h>
#include <stdio.h>

#include "model/table.h"

#define S struct rpc_request_head
static const struct field rpc_request_head_fields[] = {
    F(1, seq, "Seq", NULL, FT_UINT, CHG_NONE),
    F(2, method, "ServiceMethod", NULL, FT_STR, CHG_NONE),
    F(3, noted, "Noted", NULL, FT_BOOL, CHG_NONE, .flags = FF_OMIT),
    F(4, max_answer, "MaxAnswer", NULL, FT_UINT, CHG_NONE, .flags = FF_OMIT),
};
SCHEMA(rpc_request_head_schema, "Request", rpc_request_head_fields);
#undef S

#define S struct rpc_answer_head
static const struct field rpc_answer_head_fields[] = {
    F(1, error, "Error", NULL, FT_STR, CHG_NONE),
    F(2, seq, "Seq", NULL, FT_UINT, CHG_NONE),
    F(3, method, "ServiceMethod", NULL, FT_STR, CHG_NONE),
};
SCHEMA(rpc_answer_head_schema, "Response", rpc_answer_head_fields);
#undef S

#define S struct rpc_stream_head
static const struct field rpc_stream_head_fields[] = {
    F(1, method, "Method", NULL, FT_STR, CHG_NONE),
    F(2, noted, "Noted", NULL, FT_BOOL, CHG_NONE, .flags = FF_OMIT),
};
SCHEMA(rpc_stream_head_schema, "StreamingRpcHeader", rpc_stream_head_fields);
#undef S

#define S struct rpc_stream_ack
static const struct field rpc_stream_ack_fields[] = {
    F(1, error, "Error", NULL, FT_STR, CHG_NONE),
};
SCHEMA(rpc_stream_ack_schema, "StreamingRpcAck", rpc_stream_ack_fields);
#undef S

#define S struct rpc_stream_error
static const struct field rpc_stream_error_fields[] = {
    F(1, message, "Message", NULL, FT_STR, CHG_NONE),
    F(2, code, "Code", NULL, FT_INT, CHG_NONE, .flags = FF_OPT),
};
static SCHEMA(rpc_stream_error_schema, "RpcError", rpc_stream_error_fields);
#undef S

#define S struct rpc_stream_event
static const struct field rpc_stream_event_fields[] = {
    F(1, line, "Data", NULL, FT_BYTES, CHG_NONE),
};
static SCHEMA(rpc_stream_event_schema, "EventJson", rpc_stream_event_fields);
#undef S

#define S struct rpc_stream_message
static const struct field rpc_stream_message_fields[] = {
    F(1, error, "Error", NULL, FT_OBJ, CHG_NONE, .sub = &rpc_stream_error_schema),
    F(2, payload, "Payload", NULL, FT_BYTES, CHG_NONE),
    F(3, event, "Event", NULL, FT_OBJ, CHG_NONE, .flags = FF_OMIT, .sub = &rpc_stream_event_schema),
};
SCHEMA(rpc_stream_message_schema, "StreamErrWrapper", rpc_stream_message_fields);
#undef S

/* ---- errors ---- */

#define CODED "RPC Error:: "

static const struct {
    const char *part;
    int code;
} known[] = {
    {"Permission denied", 403},  {"ACL token not found", 403}, {"Unknown allocation", 404},
    {"Unknown node", 404},       {"Unknown job", 404},         {"Unknown evaluation", 404},
    {"Unknown deployment", 404}, {"node not found", 404},      {"No path to region", 500},
};

static int code_of(const char *text)
{
    for (size_t i = 0; i < ARRAY_LEN(known); i++)
        if (strstr(text, known[i].part))
            return known[i].code;
    return 500;
}

/* Nomad's agents know a refusal by the end of its text: one that says more needs its status. */
static bool is_known(const struct rpc_call *call)
{
    const char *text = call->err.text;
    return call->code == code_of(text) &&
           (call->code != 403 || has_suffix(text, "Permission denied") ||
            has_suffix(text, "ACL token not found"));
}

void rpc_error_text(const struct rpc_call *call, char *ret, size_t size)
{
    if (is_known(call))
        snprintf(ret, size, "%s", call->err.text);
    else
        snprintf(ret, size, CODED "%d,%s", call->code, call->err.text);
}

void rpc_error_parse(const char *text, struct rpc_call *call)
{
    const char *coded = has_prefix(text, CODED) ? text + strlen(CODED) : NULL;
    const char *comma = coded ? strchr(coded, ',') : NULL;
    int64_t code;
    if (comma && parse_i64(str_n(coded, (size_t)(comma - coded)), &code) == 0 && code >= 400 &&
        code < 600) {
        call->code = (int)code;
        text = comma + 1;
    } else {
        call->code = code_of(text);
    }
    err_set(&call->err, 0, "%s", text);
}

/* ---- values ---- */

void rpc_values_free(struct rpc_values *v)
{
    if (v->total)
        *v->total -= v->counted;
    net_soon_cancel(&v->turn);
    buf_free(&v->bytes);
    *v = (struct rpc_values){0};
}

size_t rpc_values_release(struct rpc_values *v)
{
    const size_t before = v->counted;
    v->counted = v->bytes.n - v->at;
    if (v->counted == 0 || v->at > MAX(v->counted, (size_t)NET_HIGH)) {
        /* A stream keeps no room for the values that it has read. */
        struct buf rest = {.failed = v->bytes.failed};
        if (v->counted)
            buf_add(&rest, v->bytes.p + v->at, v->counted);
        buf_free(&v->bytes);
        v->bytes = rest;
        v->at = 0;
    }
    return v->total ? (*v->total += v->counted - before) : v->counted;
}

static void on_turn(struct net_soon *turn)
{
    struct rpc_values *v = container_of(turn, struct rpc_values, turn);
    v->has_turn = true;
    v->resume(v);
}

static bool waits_for_turn(struct rpc_values *v, size_t size)
{
    enum { SMALL_BYTES = 4096, FEW_VALUES = 128 };
    v->waits = v->net && (size > SMALL_BYTES || v->scan.seen > FEW_VALUES) && !v->has_turn;
    v->has_turn = false;
    if (v->waits) {
        v->turn.run = on_turn;
        net_later(v->net, &v->turn, size);
    }
    return v->waits;
}

void rpc_values_add(struct rpc_values *v, const void *p, size_t n)
{
    buf_consume(&v->bytes, v->at);
    v->at = 0;
    buf_add(&v->bytes, p, n);
}

int rpc_values_next(struct rpc_values *v, struct reader *ret)
{
    size_t left = v->bytes.n - v->at, size;
    if (v->bytes.failed)
        return -ENOMEM;
    if (left == 0)
        return 0;
    int r = msgpack_scan(&v->scan, v->bytes.p + v->at, left, &size);
    if (v->max_nested && v->scan.seen > v->max_nested)
        return -E2BIG;
    if (r == -EAGAIN)
        return left > RPC_MESSAGE_MAX ? -EMSGSIZE : 0;
    if (r < 0 || waits_for_turn(v, size))
        return r;
    *ret = reader_of(v->bytes.p + v->at, size);
    v->at += size;
    v->scan = (struct msgpack_scan){0};
    return 1;
}
