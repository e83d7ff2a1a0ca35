// SPDX-License-Identifier: Apache-2.0
/* Runs the RPC methods that read the state, including blocking queries. A handler passes a callback
 * to server_read(), which calls it with a pinned snapshot on the caller's thread. The callback
 * fills in the response and names a "key" (struct state_key): the part of the state that it has
 * read, such as a table or one object. A blocking query then waits on the event loop until the
 * index of that key advances, and the callback runs again. */
#pragma once
#include "server/server_internal.h"

/* Fills call->reply from the snapshot, and sets *ret_key to the state key whose index the response
 * reports. Returns 0, or an HTTP status with call->err set. It must access only the snapshot and
 * the call. */
typedef int (*server_read_cb)(struct server *s, struct rpc_call *call, const struct snap *snap,
                              struct state_key *ret_key);
/* A callback that has to sign returns READ_ON_WORKER unless read_may_sign() is true. It is then
 * called again on a worker thread, because signatures would delay heartbeats. */
enum { READ_ON_WORKER = -1 };
bool read_may_sign(const struct server *s);
/* Empties the iterator if the call is going to block on `key`. A read callback calls this to avoid
 * building a long list that would be discarded. */
void read_skip_unchanged(struct rpc_call *call, const struct snap *snap,
                         const struct state_key *key, struct state_iter *it);
/* Returns the key of whichever table changed last. */
struct state_key read_newer_table(const struct snap *snap, enum state_table one,
                                  enum state_table other);
/* The sort order of a list. */
enum page_order {
    PAGE_AS_READ, /* By ID or name. */
    PAGE_BY_NAMESPACE,
    PAGE_BY_CREATION, /* Falls back to ID order if the call has a prefix. */
    PAGE_BY_CHANGE,   /* The row that changed last is first. */
};
/* Sorts the stored objects in `l`, and keeps those that match the call's filter and page. Unless
 * the order is by index, `l` must be in the order of its table. Returns 0 or an HTTP status. */
int read_page(struct rpc_call *call, const struct schema *s, enum page_order order, struct objs *l);
/* Describes how read_rows() converts a stored object to a row of the response. A row must depend
 * only on the object and on the element of `with` at the same position. */
struct row_builder {
    /* Returns the row, or NULL if out of memory. If `row` is NULL, the object is its own row. */
    void *(*row)(struct rpc_call *call, const void *object, const void *with, const void *ctx);
    const void *ctx;
    const struct objs *with; /* May be NULL. */
};
/* Replaces each object of the finished list by its row, or by NULL if the caller has that row
 * cached. Returns 0 or an HTTP status. */
int read_rows(struct rpc_call *call, const struct schema *s, struct objs *l, struct row_builder m);
/* Responds at once, or when the key's index exceeds min_query_index. Any thread may call it. */
void server_read(struct server *s, struct rpc_call *call, server_read_cb read);
/* Returns a hash of the data that the response would contain. */
typedef uint64_t (*server_digest_cb)(const struct rpc_call *call, const struct snap *snap);
/* Like server_read(), for responses that change less often than their key. A change that leaves the
 * digest the same does not wake the query. */
void server_read_digest(struct server *s, struct rpc_call *call, server_read_cb read,
                        server_digest_cb digest);
/* Fails all blocking queries with status 503, at shutdown. */
void server_cancel_queries(struct server *s);
/* Sets the call's error message and returns `code`, for use in read callbacks. */
int read_error(struct rpc_call *call, int code, const char *fmt, ...) printf_like(3, 4);

/* The `release` function of a call whose `pin` is a snapshot. */
static inline void server_release_snap(void *pin)
{
    state_unpin(pin);
}
/* Gives the call a pinned snapshot for its reply to borrow from, and returns it. A handler can run
 * twice, so this releases the one from before. */
static inline struct snap *server_pin_reply(struct rpc_call *call, struct snap *snap)
{
    if (call->release)
        call->release(call->pin);
    call->release = server_release_snap;
    return call->pin = snap;
}
/* Records the last contact with the leader, which responses report. The time is monotonic; it is
 * INT64_MAX on the leader, and 0 without a leader. A server that has none, or keeps lacking entries
 * (raft_lacks_entries()), may be cut off. It ends its blocking queries every RPC_HOLD, so that
 * their callers can turn to another. Call this regularly on the event loop. */
void queries_set_leader_contact(struct server *s, nsec_t when, bool lacks_entries);

/* Allocates this module's state in `a`. Returns NULL if out of memory. */
struct queries *queries_new(struct arena *a);
