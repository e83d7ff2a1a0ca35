// SPDX-License-Identifier: Apache-2.0
/* Private to the files of the wire. */
#pragma once
#include "base/hash.h"
#include "base/list.h"
#include "net/mux.h"
#include "rpc/envelope.h"
#include "rpc/wire.h"

enum { RPC_IDLE_LINES = 64 }; /* kept of a connection for the next calls */

struct rpc_wire {
    struct rpc_wire_options o;
    struct map by_address; /* dialled peers */
    struct list peers;
    struct list answers;    /* every stream on which others call */
    struct net_soon urgent; /* It answers urgent calls in the loop's turn that has read them. */
};

struct rpc_peer {
    struct rpc_wire *w;
    struct list link;
    unsigned refs;
    struct net_mux *mux;      /* NULL: gone */
    struct net_stream *below; /* whose net_peer it is */
    char *address;            /* of a dialled one: its key in by_address */
    bool plain_streams;       /* they start without a selector */
    bool is_other_region;     /* It was dialled as a server of another region. */
    bool is_agent;    /* The other end has proved by a call that it is a node or a server. */
    struct list idle; /* lines that wait for the next call */
    unsigned n_idle;
    size_t collected; /* bytes of requests that are not complete */
    size_t streamed;  /* The same for streams, which must not use up the room of calls. */
    size_t answered;  /* The same for the answers of a node. */
};

/* Returns whether calls to this peer count as logged (rpc/audit_hook.h). Another region logs them
 * again, because only it knows its local tokens. */
bool rpc_peer_skips_audit(const struct rpc_peer *p);

/* A stream on which the other side calls; the first member of what serves it. */
struct rpc_answer {
    struct list link; /* rpc_wire.answers */
    struct rpc_wire *w;
    void (*end)(struct rpc_answer *a); /* takes itself out of the list */
};

/* A call on its way; the first member of what carries it. */
struct rpc_ask {
    void (*cancel)(struct rpc_ask *a);
};

/* ask.c, ask_stream.c */
struct rpc_ask *rpc_ask_new(struct rpc_peer *p, struct rpc_call *call, rpc_answered_cb cb,
                            void *ctx);
struct rpc_ask *rpc_ask_stream_new(struct rpc_peer *p, struct rpc_call *call, rpc_answered_cb cb,
                                   void *ctx);
void rpc_lines_drop(struct rpc_peer *p);
/* Fills call->err with why and says which code that is. */
int rpc_unanswered(struct rpc_call *call, const struct net_stream *s, const struct err *why);

/* answer.c, answer_stream.c: take a stream on which the other side calls. `selected`: no selector
 * byte comes any more. peer NULL: the connection is this stream. */
void rpc_answer_calls(struct rpc_wire *w, struct rpc_peer *peer, struct net_stream *s,
                      bool selected);
void rpc_answer_stream(struct rpc_wire *w, struct rpc_peer *peer, struct net_stream *s);

/* origin.c: a call that came by this connection has succeeded. */
void rpc_peer_note_success(struct rpc_peer *peer, const struct rpc_call *call);
/* Returns how many bytes of incomplete requests this connection may hold. */
size_t rpc_request_max(const struct rpc_wire *w, const struct rpc_peer *peer,
                       const struct net_stream *s);
/* Normalizes a call that came by `s` and returns whether it may continue. If not, it is finished.
 * `noted` (rpc/audit_hook.h) counts only if the other end is an agent. */
bool rpc_let_in(struct rpc_wire *w, const struct net_stream *s, struct rpc_call *call, bool noted);

/* The arguments of a call that came: decoded, and where they came from. */
int rpc_take_args(struct rpc_call *call, struct rpc_peer *peer, struct reader *r, struct err *err);

/* bodies.c: replies are maps, but for a few that are one value. */
void rpc_reply_out(const struct rpc_call *call, struct buf *b);
int rpc_reply_in(struct rpc_call *call, struct reader *r, uint64_t steps, struct err *err);
/* A message to a streaming handler, out and in. */
int rpc_input_out(const struct rpc_input *input, const void *json, size_t n, struct buf *b);
int rpc_input_in(const struct rpc_input *input, struct reader *r, struct buf *json);
