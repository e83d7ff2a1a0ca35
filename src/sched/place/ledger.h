// SPDX-License-Identifier: Apache-2.0
/* The fleet as the placer sees it: a structure of arrays (capacity, used, class, flags, ports) with
 * one slot a node. One thread owns it. It is built by feeding it every node and allocation of a
 * snapshot, then every change in log order; the placer adds claims for what it chose and the log
 * has not applied yet.
 *
 * What counts: an allocation holds room on its node until its client says that it ended
 * (alloc_holds_resources); a stopping one too. The one exception is a replacement on the node of
 * the allocation it replaces: it waits there for the old one's end, so the placer gives it the old
 * one's room, and both count until the old one ended (used may exceed capacity meanwhile). If
 * it takes over an ephemeral disk, it gets the room of all that stop on that node. An allocation
 * that preempts others gets their room in the same way. An allocation is a member of its job
 * (anti-affinity, spread, distinct) while the servers want it to run. */
#pragma once
#include "model/quota.h"
#include "model/volume.h"

struct ledger;
struct snap;

struct ledger *ledger_new(void); /* NULL when memory is short */
struct ledger *ledger_free(struct ledger *l);

/* A node's new state, NULL when it was deleted. The node must stay alive as long as the ledger has
 * it (until the next call for the same id has returned). -ENOMEM. */
int ledger_node(struct ledger *l, const struct uuid *id, const struct node *node);
const struct node *ledger_get_node(const struct ledger *l, const struct uuid *id); /* or NULL */
/* Returns false only if the node of a counted allocation is neither away nor deleted. */
bool ledger_may_be_absent(const struct ledger *l, const struct uuid *node_id);
/* An allocation's change; old NULL: new, fresh NULL: deleted. Both are only read during the call.
 * A placement claimed before is thereby confirmed, a claimed stop too. -ENOMEM. */
int ledger_alloc(struct ledger *l, const struct allocation *old, const struct allocation *fresh);

/* Puts a snapshot into an empty ledger, and lends it. Returns 0 or -ENOMEM. */
int ledger_load(struct ledger *l, const struct snap *snap);
/* Preemption needs a record of each allocation (sched/place/residents.h). Returns 0 or -ENOMEM. */
int ledger_track_residents(struct ledger *l, bool on);

/* A reservation has been stored, or deleted. It must stay alive until the next call for the same
 * instance. Returns 0 or -ENOMEM. */
struct reservation;
int ledger_reservation(struct ledger *l, const struct reservation *r, bool exists);

/* Lends the ledger the state whose changes it has seen. Every other call needs that, because jobs,
 * volumes, the claims on them and quotas are read from there. */
void ledger_set_snapshot(struct ledger *l, const struct snap *snap);

/* What the placer chose and the log has not applied yet: placements, and stops that go with them.
 * Claims whose entry failed or was refused are released by allocation id (of the placed one and of
 * the stopped one); unknown ids are ignored. */
int ledger_claim(struct ledger *l, const struct allocation *placed);
/* 1 when claimed, 0 when there was nothing to claim, -ENOMEM. */
int ledger_claim_stop(struct ledger *l, const struct allocation *stopped);
/* Claims what an allocation grows by, even if that does not fit: the plan check then refuses the
 * resize. Returns the same values as ledger_claim_stop(). */
struct resize_request;
int ledger_claim_growth(struct ledger *l, const struct resize_request *q);
void ledger_release(struct ledger *l, const struct uuid *alloc_id);
/* All claimed stops of a job: what is left of an evaluation that came to nothing. */
void ledger_release_stops(struct ledger *l, const char *ns, const char *job_id);
size_t ledger_claims(const struct ledger *l);
