// SPDX-License-Identifier: Apache-2.0
/* How calls look on a stream, without the stream. A request is {Seq, ServiceMethod} and the
 * arguments, its answer {Error, Seq, ServiceMethod} and the reply; after an error an empty map
 * stands for it. A call that streams starts with {Method} and {Error}, then come the arguments,
 * then messages {Error, Payload} one way and the method's own the other. */
#pragma once
#include "model/msgpack.h"
#include "net/net.h"
#include "rpc/rpc.h"

#define RPC_MESSAGE_MAX ((size_t)64 << 20) /* bytes of one value */
/* Of the incomplete requests on a connection whose other end has not proved to be an agent. */
#define RPC_STRANGER_MAX ((size_t)8 << 20)
/* This much may wait in all streams of a connection, and in all answers of a node. */
#define RPC_CONNECTION_MAX ((size_t)256 << 20)
/* Limits a request or the answer of a node, both in its values and in the steps of decoding it. */
enum { RPC_VALUES_MAX = 8000000 };

/* Returns whether a message of `own` bytes is refused when its connection holds `total`. Callers
 * share the connection of their agent, so small messages get as much room again. */
static inline bool rpc_is_crowded(size_t own, size_t total, size_t max)
{
    return total > (own > (1 << 20) ? max : 2 * max);
}

struct rpc_request_head {
    uint64_t seq;
    const char *method;
    bool noted;          /* rpc/audit_hook.h */
    uint64_t max_answer; /* See struct rpc_call. Nomad and earlier releases ignore it. */
};
struct rpc_answer_head {
    const char *error;
    uint64_t seq;
    const char *method;
};
struct rpc_stream_head { /* first of the caller, then of who answers */
    const char *method;
    bool noted;
};
struct rpc_stream_ack {
    const char *error; /* "": the method exists */
};
struct rpc_stream_error {
    const char *message;
    int64_t code; /* an HTTP status; INT_UNSET: none */
};
struct rpc_stream_event {
    struct str line; /* without its end */
};
struct rpc_stream_message {
    struct rpc_stream_error *error; /* NULL: there is a payload */
    struct str payload;
    struct rpc_stream_event *event; /* RPC_EVENTS: instead */
};
extern const struct schema rpc_request_head_schema, rpc_answer_head_schema, rpc_stream_head_schema,
    rpc_stream_ack_schema, rpc_stream_message_schema;

/* An error as one text, and back. Statuses but 500 travel as a prefix; texts that Nomad's agents
 * know without one have their status by the text. */
void rpc_error_text(const struct rpc_call *call, char *ret, size_t size);
void rpc_error_parse(const char *text, struct rpc_call *call);

/* Bytes as they come, cut into values. */
struct rpc_values {
    struct buf bytes;
    size_t at;
    struct msgpack_scan scan;
    uint64_t max_nested; /* The most values that one value may consist of, or 0 for no limit. */
    /* If these are set, a large value waits for its turn (net_later()), which `resume` announces.
     */
    struct net *net;
    void (*resume)(struct rpc_values *v);
    struct net_soon turn;
    bool waits, has_turn;
    size_t *total, counted; /* See rpc_values_release(). */
};
void rpc_values_free(struct rpc_values *v);
void rpc_values_add(struct rpc_values *v, const void *p, size_t n);
/* 1 with the next value, borrowed until the next call of either; 0: not all of it is there, or
 * it waits; -EBADMSG, -EMSGSIZE, -E2BIG (`max_nested`), -ENOMEM. */
int rpc_values_next(struct rpc_values *v, struct reader *ret);
/* Ends the loan of the last value and returns the bytes that are held. If `total` is set, it is the
 * sum for all streams of a connection, and it is updated and returned instead. */
size_t rpc_values_release(struct rpc_values *v);
