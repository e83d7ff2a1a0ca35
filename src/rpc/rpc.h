// SPDX-License-Identifier: Apache-2.0
/* Remote procedures as the product sees them: a table of methods, each declared once with its
 * argument and reply type, who may answer it and who may call it. HTTP endpoints, the command line
 * (through HTTP), the local client and, over the wire, other agents all call through this table;
 * there is no second path to the servers' state.
 *
 * Life of a call: the caller makes it with rpc_call_new(), fills args (in call->arena), sets `done`
 * and invokes it. Exactly one `done` follows, perhaps before rpc_invoke() returns and perhaps on
 * another thread; the caller then reads reply or error and frees the call. */
#pragma once
#include <uv.h>

#include "base/err.h"
#include "rpc/subject.h"

struct acl;
struct allocation;
struct rpc_call;
struct rpc_peer;
struct rpc_stream;

enum rpc_flags {
    RPC_WRITE = 1 << 0, /* changes state: leader only, forwarded by other servers */
    RPC_ANY_THREAD =
        1 << 1,            /* a read from a snapshot: runs on the calling thread unless it blocks */
    RPC_BLOCKING = 1 << 2, /* honours min_query_index */
    RPC_STREAM = 1 << 3,   /* `open` instead of `handle` */
    RPC_NODE = 1 << 4,     /* called by client agents: auth_token is the node's secret */
    RPC_CLIENT = 1 << 5,   /* answered by the client agent its NodeID or AllocID stands for */
    RPC_AGENT = 1 << 6,    /* of this agent alone: neither sent on nor answered to others */
    RPC_BARE = 1 << 7,     /* on the wire the reply is its first field alone, without a map */
    RPC_SELF = 1 << 8,     /* any server answers it for itself, whoever leads */
    RPC_GLOBAL = 1 << 9,   /* a change for all regions: made in the authoritative one */
    RPC_NODE_TOO = 1 << 10, /* A node may call it, too, if the subject belongs to that node. */
    RPC_EVENTS = 1 << 11,   /* RPC_STREAM: each write is a line, and an `Event` on the wire */
    RPC_SECRETS = 1 << 12,  /* The reply is encoded with its FF_SECRET fields. */
    RPC_SPARSE = 1 << 13,   /* The arguments are sent without their empty fields. */
    RPC_URGENT = 1 << 14,   /* Its calls do not queue behind those of other methods. */
};

/* Messages to a handler that streams: JSON within a process, msgpack between agents, where the same
 * struct's fields have other names. */
struct rpc_input {
    const struct schema *json, *wire;
};
/* Limits on one such message. The second also applies to the messages that a handler sends. */
enum { RPC_INPUT_MAX = 16 << 20, RPC_STREAM_VALUES_MAX = 256 };

struct rpc_method {
    const char *name;           /* "Job.Register" */
    const struct schema *args;  /* first member is struct rpc_common */
    const struct schema *reply; /* first member is struct rpc_meta; NULL for streams */
    unsigned flags;             /* enum rpc_flags */
    enum capability capability; /* that the caller needs (rpc/authorize.h) */
    /* Fills call->reply and calls rpc_finish(), at once or later, on the loop's thread, or on the
     * calling thread for RPC_ANY_THREAD. `impl` was registered with the method. */
    void (*handle)(void *impl, struct rpc_call *call);
    /* RPC_STREAM: on the loop's thread. Fails by rpc_fail(); otherwise finishes the call at once
     * and then writes to the stream until its end. */
    void (*open)(void *impl, struct rpc_call *call, struct rpc_stream *stream);
    const struct rpc_input *input; /* NULL: the handler only talks */
    const char *server_name; /* Nomad's servers know it by this one, its clients by the other; NULL:
                                it has one name */
    /* Clients are called by this one, which is another method of servers: these call it by `name`
     * among themselves. NULL: no such case */
    const char *client_name;
    struct rpc_subject subject; /* The object that `capability` is checked for. */
    /* Further conditions that depend on the arguments, or NULL. The gate calls this after it has
     * found the capability, with the subject if that is an allocation. Returns false with the
     * reason in call->err; see caller_require(). */
    bool (*also)(struct rpc_call *call, const struct allocation *alloc);
    const void *context; /* Data for a handler that serves several methods. */
};

/* The flags of a method that reads the state and supports blocking queries. */
#define RPC_READ (RPC_ANY_THREAD | RPC_BLOCKING)

/* The methods that one source file implements. */
struct rpc_endpoint {
    const struct rpc_method *methods;
    size_t n;
};

struct rpc_common {
    const char *region, *ns, *auth_token, *prefix;
    uint64_t min_query_index; /* blocking query: answer once the index is above; 0 = at once */
    nsec_t max_query_time;    /* 0 = 300 s, the cap too */
    bool allow_stale, forwarded;
    bool consistent; /* the leader makes sure that it still is one before it answers */
    /* Of lists: */
    const char *filter; /* src/filter; NULL: all */
    int64_t per_page;   /* 0: all */
    const char *next_token;
    bool reverse;
};
struct rpc_meta {
    uint64_t index;
    nsec_t last_contact;
    bool known_leader;
    const char *next_token; /* of the page that follows; NULL: none does */
};

/* Stands for all that a row of a list shows: the serial numbers of the stored objects that it is
 * made of (state_serial()). */
struct row_key {
    uint64_t of, with; /* with: 0 if there is one object */
};

struct rpc_call {
    const struct rpc_method *method;
    void *impl;
    const struct field *subject; /* The argument that method->subject names, or NULL. */
    bool declared;               /* The method's row is complete: rpc_subject_resolve(). */
    bool normalized;             /* See rpc_normalize(). */
    bool screening;              /* The arguments are not read yet: rpc_preauthorize(). */
    bool learned;                /* Servers were asked who the caller is: rpc_authorizer.learn. */
    bool subject_missing;        /* The gate did not find the subject, which may appear later. */
    struct uuid node_id;         /* The caller is this node; zero if it is none. */
    struct arena *arena;         /* owns args and reply */
    void *args, *reply;
    int code; /* 0, or the HTTP status that fits the error */
    struct err err;
    void (*done)(struct rpc_call *call);
    void *ctx; /* the caller's */
    /* What a reply borrows from (a pinned snapshot): released with the call. */
    void (*release)(void *pin);
    void *pin;
    /* Wire form of what the objects in the reply share (model/msgpack.h); NULL: encode it. */
    struct str (*shared)(const struct schema *s, const void *shared_object);
    uint64_t version; /* index of the state that a read here has looked at; else 0 */
    /* The index of the answer to that version if the caller has it already, and then only the
     * reply's rpc_meta is filled; else 0. May be NULL. */
    uint64_t (*known)(struct rpc_call *call);
    /* A read may ask this for each row of its list, in order: a row that the caller has already is
     * NULL in the reply. May be NULL. */
    bool (*has_row)(struct rpc_call *call, struct row_key key);
    struct rpc_stream *stream; /* RPC_STREAM: given by the caller before invoking */
    struct rpc_peer *from;     /* where it came from (rpc/wire.h), until it is finished; NULL: this
                                  process */
    struct acl *acl;           /* what the caller may do (rpc/authorize.h); NULL: everything */
    const char *who;           /* the caller, for people; in the arena, or NULL */
    bool own;                  /* this agent's own call, for nobody else */
    nsec_t began;              /* to be answered here, monotonic; 0: elsewhere */
    uint64_t max_answer;       /* The caller's limit on the bytes from another agent, or 0. */
    bool cancelled;            /* the caller is gone; a waiting handler may give up early */
    bool may_wait;             /* a blocking query, at its first look */
    bool other_name;           /* it leaves under the method's server_name or client_name */
    /* Set by a caller whose own thread runs the handler, and which therefore cannot cancel it. */
    bool (*caller_left)(struct rpc_call *call);
    /* Set by a handler while it waits: gives up and finishes the call. On the loop's thread. */
    void (*cancel)(struct rpc_call *call);
    void *waiter; /* the waiting handler's */
};

/* Bytes from a handler to a caller, and messages the other way where the handler takes them; all on
 * the loop's thread. The caller fills the upper half before invoking, the handler the lower half in
 * `open`. */
struct rpc_stream {
    /* Takes (copies) bytes. >0: go on; 0: pause until `resume`; <0: the reader is gone. */
    int (*write)(struct rpc_stream *s, const void *p, size_t n);
    /* After `input` asked to pause: there is room again. */
    void (*more)(struct rpc_stream *s);
    /* The last call the handler makes. err NULL: clean end. */
    void (*end)(struct rpc_stream *s, const struct err *err);
    void *ctx;

    void (*resume)(struct rpc_stream *s);
    /* A message of the caller's, taken (copied) in every case; 0: no more until `more`, please.
     * NULL: the handler only talks. */
    int (*input)(struct rpc_stream *s, const void *p, size_t n);
    /* The reader is gone: free everything, do not call `end`. */
    void (*cancel)(struct rpc_stream *s);
    void *producer;
};

#define RPC_UNKNOWN_METHOD "rpc: can't find method"    /* Nomad's servers say the same. */
#define RPC_ANSWER_TOO_LARGE "the answer is too large" /* in the error of such a call */

/* Returns whether the call has failed with an error that begins with `text`. The rest of an error
 * can quote the caller's input, so it must not be searched. */
bool rpc_failed_with(const struct rpc_call *call, const char *text);

struct rpc_table;

/* The table and its way onto the loop's thread. */
struct rpc_table *rpc_table_new(uv_loop_t *loop);
/* Calls still queued are failed with 503. Then run the loop once for the handle to close. */
struct rpc_table *rpc_table_free(struct rpc_table *t);
/* Names must be new. `methods` is borrowed. impl NULL: known here and answered elsewhere
 * (rpc/route.h). */
void rpc_register(struct rpc_table *t, const struct rpc_method *methods, size_t n, void *impl);
static inline void rpc_register_endpoint(struct rpc_table *t, const struct rpc_endpoint *e,
                                         void *impl)
{
    rpc_register(t, e->methods, e->n, impl);
}

/* Why a method of Nomad's, which nobody here answers, is missing: "volumes". NULL: it is
 * not one of those. */
const char *rpc_absent(const char *method);
const struct rpc_method *rpc_find(const struct rpc_table *t, const char *method); /* or NULL */
/* NULL when memory is short or no such method. args is a fresh object of method->args. */
struct rpc_call *rpc_call_new(struct rpc_table *t, const char *method);
struct rpc_call *rpc_call_free(struct rpc_call *call);
/* Any thread. */
void rpc_invoke(struct rpc_table *t, struct rpc_call *call);
void rpc_invoke_later(struct rpc_table *t, struct rpc_call *call); /* on the loop's thread */
/* The caller does not want the answer any more; `done` still follows, mostly before this returns.
 * On the loop's thread, while the call is not finished. */
void rpc_cancel(struct rpc_call *call);
/* Returns whether nobody waits for the call any more. A handler that computes for long polls this,
 * usually as the callback of a budget (base/budget.h). */
bool rpc_is_abandoned(void *rpc_call);
/* Waits for the answer; not on the loop's thread. Returns call->code. */
int rpc_invoke_sync(struct rpc_table *t, struct rpc_call *call);
/* Runs fn(arg) on the loop's thread, soon: in the order of these calls, but not all in one turn if
 * it takes long. Any thread may call. -ENOMEM. */
int rpc_post(struct rpc_table *t, void (*fn)(void *arg), void *arg);
/* Posts work that belongs to a call. It waits in a queue in which tokens take turns, and so do the
 * namespaces and methods of one token. Reads have a separate queue, so thousands of them delay no
 * write, and so have urgent calls. */
int rpc_post_for(struct rpc_table *t, const struct rpc_call *call, void (*fn)(void *arg),
                 void *arg);
bool rpc_on_loop(const struct rpc_table *t);

/* For handlers. A fresh reply object of method->reply, set as call->reply. */
void *rpc_reply(struct rpc_call *call);
void rpc_finish(struct rpc_call *call);
/* Error with an HTTP status (400, 403, 404, 409, 429, 500, 503) and a text; finishes the call. */
void rpc_fail(struct rpc_call *call, int code, const char *fmt, ...) printf_like(3, 4);

static inline struct rpc_common *rpc_common_of(struct rpc_call *call)
{
    return call->args;
}
static inline struct rpc_meta *rpc_meta_of(struct rpc_call *call)
{
    return call->reply;
}
