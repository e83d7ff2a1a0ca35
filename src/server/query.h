// SPDX-License-Identifier: Apache-2.0
/* Runs the read methods, including blocking queries. A handler passes a callback to server_read(),
 * which calls it with a pinned snapshot on the caller's thread. A blocking query then waits on the
 * event loop until the index of its key advances, and the callback runs again. */
#pragma once
#include "server/server_internal.h"

/* Fills call->reply from the snapshot and says which key's index answers it. 0, or an HTTP status
 * with call->err set. Must not touch anything but snapshot and call. */
typedef int (*server_read_cb)(struct server *s, struct rpc_call *call, const struct snap *snap,
                              struct state_key *ret_key);
/* For a server_read_cb, before it makes a long list: if the call is going to wait for news of the
 * key, the list would be for nobody, and `it` yields nothing. */
void read_skip_old(struct rpc_call *call, const struct snap *snap, const struct state_key *key,
                   struct state_iter *it);
/* The key of the one that has changed last. */
struct state_key read_newer_table(const struct snap *snap, enum state_table one,
                                  enum state_table other);
/* For a server_read_cb: of the stored objects in `l`, those of the page and the filter that the
 * call asks for, in order. Without an index in the order, `l` must be in the order of its table. */
enum page_order {
    PAGE_AS_READ, /* by id or name */
    PAGE_BY_NAMESPACE,
    PAGE_BY_CREATION, /* unless a prefix of the id is asked for */
    PAGE_BY_CHANGE,   /* The row that changed last is first. */
};
int read_page(struct rpc_call *call, const struct schema *s, enum page_order order, struct objs *l);
/* For a server_read_cb, once its list of stored objects is complete: each makes way for its row,
 * or for NULL if the caller has that already. A row shows nothing but the object and the one that
 * `with` has at the same place. */
struct row_maker {
    /* Returns NULL when memory is short. Without one, the object is its own row. */
    void *(*row)(struct rpc_call *call, const void *object, const void *with, const void *ctx);
    const void *ctx;
    const struct objs *with; /* or NULL */
};
int read_rows(struct rpc_call *call, const struct schema *s, struct objs *l, struct row_maker m);
/* Answers at once, or when the key's index passes min_query_index. Any thread. */
void server_read(struct server *s, struct rpc_call *call, server_read_cb read);
/* Of what the answer says, where less of it changes than under its key: a change that leaves the
 * digest as it was wakes nobody. */
typedef uint64_t (*server_digest_cb)(const struct rpc_call *call, const struct snap *snap);
void server_read_news(struct server *s, struct rpc_call *call, server_read_cb read,
                      server_digest_cb digest);
/* At the end: every waiting read fails with 503. */
void server_end_waiting(struct server *s);
/* For read callbacks: sets the error text, returns the code. */
int read_error(struct rpc_call *call, int code, const char *fmt, ...) printf_like(3, 4);

/* The `release` function of a call whose `pin` is a snapshot. */
static inline void server_release_snap(void *pin)
{
    state_unpin(pin);
}
/* Records the last contact with the leader, which responses report. The time is monotonic; it is
 * INT64_MAX on the leader, and 0 without a leader. */
void queries_set_leader_contact(struct queries *q, nsec_t when);

/* Allocates the state that the server keeps for this module. Returns NULL without memory. */
struct queries *queries_new(struct arena *a);
