// SPDX-License-Identifier: Apache-2.0
/* Decides what the reports and claims of a node (model/disk_sync.h) mean for the records of
 * instances. The state machine stores the results, and the leader uses the same functions to answer
 * the node and to skip log entries that would change nothing. The functions are pure. */
#pragma once
#include "model/disk_sync.h"
#include "state/state.h"

struct disk_context {
    struct arena *arena; /* It has the results. */
    const struct snap *snap;
    const struct node *node; /* It is the caller. */
    nsec_t now;
};

/* The epoch changes when the servers may have lost what they knew of the node's disks: with a
 * restore, and when they have forgotten the node. */
uint64_t disk_epoch(const struct disk_context *c);

/* These set *ret to the changed record, or to NULL if nothing changes. They return 0 or -ENOMEM. */
int disk_apply_report(const struct disk_context *c, const struct instance_report *report,
                      struct instance **ret);
int disk_apply_claim(const struct disk_context *c, const struct disk_claim *claim,
                     struct instance **ret);

/* Keeps the report in a list like node.unclaimed_disks exactly while its status is DISK_UNKNOWN.
 * The list's old array is not changed. Returns whether the list has changed, or -ENOMEM. */
int disk_note_unclaimed(const struct disk_context *c, const struct instance_report *report,
                        struct objs *list);

/* Returns the status of a reported copy, or DISK_NONE if the node is to ask again later. */
enum disk_status disk_status_of(const struct disk_context *c, const struct instance_report *report);
/* Returns what the node has to do before the allocation may start, without the source's address and
 * token. The result borrows from the state. */
struct disk_order disk_order_for(const struct disk_context *c, const struct uuid *alloc_id);
