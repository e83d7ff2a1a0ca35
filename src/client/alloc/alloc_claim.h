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

/* It is the state of hook_alloc_data, and is private to the three files. */
struct claim {
    struct alloc_runner *ar;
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
    struct fetch_unit *unit;
    struct alloc_dir staging; /* It receives the download. */
    nsec_t reported_at;       /* The progress was last shown at this monotonic time. */
    bool is_source_gone;      /* It is disk_claim.is_source_gone. */
};

/* Begins the claim. Returns 0 if there is nothing to do, -ENOMEM, or HOOK_WAITS, after
 * which it calls alloc_data_complete(). */
int alloc_claim_disk(struct alloc_runner *ar);
bool alloc_claim_is_active(const struct alloc_runner *ar);
void alloc_claim_cancel(struct alloc_runner *ar); /* Does nothing if there is no claim. */
/* Completes hook_alloc_data (alloc_hooks.c). `err` is read only if `r` is negative. */
void alloc_data_complete(struct alloc_runner *ar, int r, const struct err *err);

/* These three take the results of the other two files. */
void claim_obey(struct claim *c);
void claim_wait(struct claim *c, const char *why);
/* `r` is 0, -ENOENT if the source's node has no such data, or another negative errno. */
void claim_fetched(struct claim *c, int r, const char *why);

/* Downloads the source of c->order into the allocation's directory, and calls claim_fetched(). */
void claim_fetch(struct claim *c);
void claim_cancel_fetch(struct claim *c);
/* Removes the staging directories that an earlier agent has left. */
void claim_remove_leftovers(const struct alloc_runner *ar);

/* Fills c->order, and calls claim_obey() or claim_wait(). */
void claim_guess_order(struct claim *c);
void claim_watch_cb(struct alloc_watch *watch, enum watched_state state,
                    const struct allocation *watched);
