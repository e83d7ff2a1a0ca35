// SPDX-License-Identifier: Apache-2.0
/* Gets an instance's ephemeral disk for an allocation whose predecessor has ended. The node asks
 * the servers for an order (model/disk_sync.h), fetches the data if they are elsewhere, and claims
 * the disk. After every wait or failure it asks again, so the servers' record is the only plan.
 *
 * alloc_claim.c has these steps. alloc_migrate.c downloads a disk, and alloc_claim_legacy.c guesses
 * the order if the servers keep no records. Everything runs on the event loop. */
#pragma once
#include "client/alloc/alloc_watch.h"
#include "model/disk_sync.h"

struct fetch_unit;

/* `err` is read only if `r` is negative. */
typedef void (*alloc_claim_cb)(struct alloc_runner *ar, int r, const struct err *err);

/* The other two files return their results to alloc_claim.c through these. */
struct claim;
struct claim_ops {
    void (*obey)(struct claim *c); /* Follows c->order. */
    void (*wait)(struct claim *c, const char *why);
    /* `r` is 0, -ENOENT if the source's node has no such data, or another negative errno. */
    void (*fetched)(struct claim *c, int r, const char *why);
    void (*stalled)(struct claim *c, const char *why); /* The fetcher is still trying. */
};

/* It is the state of hook_alloc_data, and is private to the three files. */
struct claim {
    struct alloc_runner *ar;
    const struct claim_ops *ops;
    alloc_claim_cb done_cb;
    enum {
        CLAIM_PAUSED, /* The timer leads to the next query. */
        CLAIM_ASKING,
        CLAIM_FETCHING,
        CLAIM_RECORDING, /* The claim is sent only once the next agent would know of it. */
        CLAIM_SENT,
    } step;
    struct arena *arena; /* It has the current order and what belongs to it. */
    struct disk_order order;
    const char *loss; /* It is disk_claim.loss. */
    struct rpc_call *call;
    struct client_timer *timer;
    struct alloc_watch watch; /* All events go through it, but only the guess starts it. */
    unsigned failures;
    /* These two are about the transfers from ar->disk.source. The time is 0 if none has failed. */
    nsec_t failing_since;
    char failure[ERR_TEXT_MAX];
    /* An earlier agent has reported failures since this time, or it is 0. The servers go on
     * counting from it, but this agent gives the data up only after its own attempts have timed
     * out. */
    nsec_t failed_before;
    /* The last transfer has had no data since this time, or it is 0. Its error is the last event
     * meanwhile, by which the servers decide on the way back (alloc_transfer_error()). */
    nsec_t stalled_since;
    struct fetch_unit *unit;
    struct alloc_dir staging; /* It receives the download. */
    nsec_t reported_at;       /* The progress was last shown at this monotonic time. */
    bool is_source_gone;      /* It is disk_claim.is_source_gone. */
};

/* Begins the claim. Returns 0 if there is nothing to do, -ENOMEM, or HOOK_WAITS, after
 * which it calls `done_cb`. */
int alloc_claim_disk(struct alloc_runner *ar, alloc_claim_cb done_cb);
bool alloc_claim_is_active(const struct alloc_runner *ar);
void alloc_claim_cancel(struct alloc_runner *ar); /* Does nothing if there is no claim. */

/* Downloads the source of c->order into the allocation's directory, and reports the result. */
void claim_fetch(struct claim *c);
void claim_cancel_fetch(struct claim *c);
/* Removes the staging directories that an earlier agent has left. */
void claim_remove_leftovers(const struct alloc_runner *ar);

/* Fills c->order and has it obeyed, or has the claim wait. */
void claim_guess_order(struct claim *c);
void claim_watch_cb(struct alloc_watch *watch, enum watched_state state,
                    const struct allocation *watched);
