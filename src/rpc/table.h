// SPDX-License-Identifier: Apache-2.0
/* Private to src/rpc: the table of methods, and who may run them where. */
#pragma once
#include <pthread.h>

#include "base/fair_queue.h"
#include "base/hash.h"
#include "base/list.h"
#include "rpc/authorize.h"
#include "rpc/peer_check.h"
#include "rpc/route.h"
#include "rpc/audit_hook.h"

/* The loop serves the queues of calls in this order. */
enum { RPC_QUEUE_URGENT, RPC_QUEUE_WRITES, RPC_QUEUE_READS, RPC_QUEUE_POLLS, RPC_QUEUES };

struct rpc_table {
    struct map methods, of_client; /* name, client_name -> entry */
    uv_loop_t *loop;
    uv_async_t *async;
    pthread_t loop_thread;
    pthread_mutex_t lock;
    struct list posted;                   /* under lock */
    struct list due;                      /* the loop's: taken from there */
    struct fair_queue queues[RPC_QUEUES]; /* The lock protects them. See rpc_post_for(). */
    struct list guards;                   /* stream_guard.c: the streams that guard_timer checks */
    uv_timer_t *guard_timer;
    struct list routed; /* These are the calls that route.c is forwarding. */
    const struct rpc_router *router;
    const struct rpc_authorizer *gate;
    const struct rpc_peer_check *entrance;
    const struct rpc_audit_hook *audit_hook;
    bool closing;
    bool gone; /* freed from within a call that is being drained: the drain frees the table */
    unsigned draining; /* drains that are under way, one within the other */
};

/* Every method by its own name, in no order. */
void rpc_each(const struct rpc_table *t, void (*fn)(void *ctx, const struct rpc_method *m),
              void *ctx);
/* A call that has come from another agent: where no server is, the client's methods have their
 * client_name. */
struct rpc_call *rpc_call_taken(struct rpc_table *t, const char *method);
/* A method as the table has it. */
struct rpc_entry {
    const struct rpc_method *method;
    void *impl;
    const struct field *subject;
    bool declared;
};
/* Returns a call of that method with default arguments, or NULL without an entry or memory. */
struct rpc_call *rpc_call_of(const struct rpc_entry *e);
/* Returns a new call with the same method and a copy of the arguments, or NULL without memory. */
struct rpc_call *rpc_call_copy(const struct rpc_call *call);
/* post.c: does what is posted, in slices, for the loop has others to listen to. What is called may
 * free the table. */
void rpc_drain(struct rpc_table *t);
/* Runs one time slice of the calls with RPC_URGENT. They must not free the table. */
void rpc_drain_urgent(struct rpc_table *t);
/* measure.c: it is answered. */
void rpc_measure(const struct rpc_call *call);
/* Runs the method, whoever the router would choose, if the gate lets the caller. */
void rpc_run(struct rpc_table *t, struct rpc_call *call);
/* authorize.c: the caller may. False: the call has its error. Not for agents that have to ask. */
bool rpc_may(struct rpc_table *t, struct rpc_call *call);
/* The same where a call is answered. False: it is finished, or comes back to `again`. */
typedef void (*rpc_again_fn)(struct rpc_table *t, struct rpc_call *call);
bool rpc_admit(struct rpc_table *t, struct rpc_call *call, rpc_again_fn again);
/* Finishes the call with the gate's decision instead of running it. */
void rpc_check(struct rpc_table *t, struct rpc_call *call);
/* stream_guard.c: while the stream lasts, copies of its call are passed to `check`, and the stream
 * ends when one is refused. Returns false if there is no memory. */
bool rpc_guard_stream(struct rpc_table *t, struct rpc_call *call, rpc_again_fn check);
/* audit_hook.c: a call that came from another agent, and that nobody has noted. False: it may go
 * nowhere and has its error. */
bool rpc_note(struct rpc_table *t, struct rpc_call *call, const struct rpc_origin *v);
/* Takes a call that is not answered here. Loop only. */
void rpc_forward(struct rpc_table *t, struct rpc_call *call);
/* Returns whether any message or call waits for the loop. */
bool rpc_has_posted(struct rpc_table *t);
