// SPDX-License-Identifier: Apache-2.0
/* Extends the cluster of diagnosed.h with the controller of moves and with dynamic host volumes.
 * The fixture plays the clients and the transfers. Work begins on node 1, which is the only one. */
#pragma once
#include "state/moves.h"
#include "tests/unit/server/diagnosed.h"

#define MOUNT_AS(mode, name, more)                                                                 \
    "volume \"" name "\" {\ntype = \"host\"\nsource = \"" name "\"\n" more                         \
    "\naccess_mode = \"" mode "\"\nattachment_mode = \"file-system\"\n}\n"
#define MOUNT(name) MOUNT_AS(VOLUME_MULTI_WRITER, name, "")
#define DB MOUNT_AS(VOLUME_SINGLE_WRITER, "db", "")
#define MIGRATING_DISK "ephemeral_disk { migrate = true }\n"
#define NO_RESCHEDULING "reschedule {\nattempts = 0\nunlimited = false\n}\n"
#define ON_NODE(n) "constraint {\nattribute = \"${node.unique.name}\"\nvalue = \"node-" #n "\"\n}\n"
#define NOT_ON_NODE(n)                                                                             \
    "constraint {\nattribute = \"${node.unique.name}\"\noperator = \"!=\"\nvalue = \"node-" #n     \
    "\"\n}\n"

/* A test sets these to hold something up. */
extern struct move_faults {
    const char *lingering; /* The allocations of this job do not end. */
    /* The allocations of these two jobs do not start on node 2. */
    const char *pending_on_node_2, *also_pending;
    const char *pending_on_node_3;
    bool transfers_hang, transfers_fail;
    bool deletions_hang;     /* No node deletes the old copy of a volume. */
    const char *fast_volume; /* Its transfer does not hang, if it is the only one of its move. */
    /* No allocation outside of node 1 gets its migrating disk. */
    bool disk_transfers_hang, disk_transfers_fail;
    nsec_t disks_fail_since; /* The error states this time instead of the current one. */
} faults;

void move_cluster_open(uint8_t format);
int move_cluster_setup(void **state);
int move_cluster_teardown(void **state);
/* Replaces the cluster with a new one, for the next case of a test. */
void move_cluster_reset(void **state);
#define MOVE_TEST(name)                                                                            \
    cmocka_unit_test_setup_teardown(name, move_cluster_setup, move_cluster_teardown)

/* Returns an unregistered node that can receive volumes and has an address for ports. */
struct node *mover_node(unsigned n);
void add_mover_node(unsigned n);
/* Returns the stored copy, which the test may change and store again. */
struct volume *add_volume(const char *name, unsigned node);
void store_volume(const struct volume *v);
/* The node registers again with that volume, or without it if `id` is NULL. */
void offer_volume(const struct uuid *node, const char *name, const struct uuid *id);
/* Submits a job like submit(), and lets it start. */
void start(const char *id, const char *in_job, const char *in_group, int memory);
/* A NULL strategy cancels the drain. The second function also lets a minute pass. */
void begin_drain(unsigned n, const struct drain_strategy *d);
void set_drain(unsigned n, const struct drain_strategy *d);
#define DRAIN(n, ...) set_drain(n, &(struct drain_strategy){__VA_ARGS__})
/* Acts as `nomad alloc stop` for an allocation of the job "web". */
void stop_alloc(const struct uuid *id);
/* Promotes the latest deployment of the job "web". */
void promote_canaries(void);
void set_eligibility(unsigned number, int32_t eligibility);
void set_memory_quota(int64_t megabytes);
void pause_scheduler(bool pauses);
void change_leader(void);
/* Restores a snapshot of the present state. No node has reported since, and no volume is located.
 */
void restore_snapshot(void);
/* Records that a restore has found the volume on that node, which the nodes have reported. */
void locate_volume(const char *name, unsigned node);
/* Does the same for all volumes that are recorded on the node, which stay there. */
void confirm_volumes_on(unsigned node);
/* Records that node 3 has reported a newer copy, before or after the volume was confirmed. */
void set_volume_conflict(const char *name, bool is_unconfirmed);
/* Stops or resumes the controller, so that its next pass sees several changes at once. */
void controller_pause(bool pauses);
/* Lets that much time pass, while the nodes do their work. */
void run_for(int64_t seconds);

/* Returns the numbers of the nodes on which the job runs, sorted, such as "112". */
const char *nodes_of(const char *job);
unsigned node_of_volume(const char *name);
bool has_old_copy(const char *name, unsigned node);
/* Returns the job's newest move, and prefers one that has not ended. */
const struct move *move_of(const char *job);
size_t count_reservations(void);
bool is_draining(unsigned n);

void start_db(const char *in_group, int memory);
void assert_kept(const char *job, const char *nodes, enum move_wait wait);
/* The database has stopped, and its volume is on the way to node 2. */
void begin_transfer(const char *in_group);
void end_transfer(void);
/* The service has been healthy on node 1, and its replacement on node 2 stays pending. The system
 * job "agent" runs on node 1. */
void hold_replacement(const char *in_group);
/* Returns a report that the allocation cannot fetch its ephemeral disk. */
struct allocation *transfer_error_of(const struct allocation *x, int32_t status);
void report_unhealthy(const char *job, int32_t status, const char *events);
/* These are about the newest allocation of the job "web". The first also lets a minute pass. */
void fail_replacement(void);
struct allocation *crash_of_healthy_task(void);
