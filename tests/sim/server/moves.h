// SPDX-License-Identifier: Apache-2.0
/* The parts of server_moves, the simulation of drains and rebalancings in a crowded cluster. */
#pragma once
#include "tests/sim/server/world.h"

#define MOUNT_AS(mode, name, more)                                                                 \
    "volume \"" name "\" {\ntype = \"host\"\nsource = \"" name "\"\n" more                         \
    "\naccess_mode = \"" mode "\"\nattachment_mode = \"file-system\"\n}\n"
#define MOUNT(name, more) MOUNT_AS(VOLUME_MULTI_WRITER, name, more)
#define MIGRATING_DISK "ephemeral_disk {\nmigrate = true\nsize = 500\n}\n"

enum { MOVING_HOSTS = HOSTS - 1 }; /* The last host is in another pool. */

/* moves_jobs.c */
void moves_submit_jobs(struct world *w);
/* Submits a job with the group "g". The texts are HCL. */
void moves_submit_job(struct world *w, const char *id, const char *in_job, const char *in_group,
                      int memory);
/* Submits the stored job again, if there is one, after `edit` has changed its group. */
void moves_edit_job(struct world *w, const char *id,
                    void (*edit)(struct world *w, struct arena *a, struct task_group *g));
/* Submits a service that takes whatever room it finds. */
void moves_submit_rival(struct world *w);
/* Updates, scales, stops or purges the job, or a random one if `id` is NULL. */
void moves_change_job(struct world *w, const char *id);

/* moves.c. A NULL strategy cancels the drain and makes the node eligible. */
void moves_set_drain(struct world *w, const struct host *h, const struct drain_strategy *d);
/* Starts a drain with a deadline or by force. It may allow downtime or ignore system jobs. */
void moves_drain_impatiently(struct world *w, const struct host *h);
void moves_kill_host(struct host *h);
void moves_change_leader(struct world *w);

/* moves_interference.c */
/* Drains one or two of the hosts that have a volume of some name. */
void moves_drain_namesakes(struct world *w);
/* Lets a few of the log entries pass that advance moves. */
void moves_await_steps(struct world *w);
/* Does something to the jobs, nodes or volumes of a move, at a random step. */
void moves_interfere(struct world *w);
void moves_stop_alloc(struct world *w, const struct uuid *id);
/* Deletes a random volume, or creates another of its name. */
void moves_change_volumes(struct world *w);

/* moves_progress.c. Call it regularly for each host that is up. */
void moves_check_progress(struct host *h, const struct snap *snap);

/* moves_restore.c. The snapshots live in the world's arena, and a restore needs at least one. */
void moves_forget_snapshots(void);
void moves_save_snapshot(struct world *w);
void moves_restore_snapshot(struct world *w);

/* moves_returns.c. The last two functions are for struct host_memory. */
void returns_configure(uint64_t scenario); /* Call it before world_init(). */
void returns_run_history(struct world *w, uint64_t scenario);
int returns_update_task(struct host *h, const struct allocation *x, int status);
void returns_judge_task(const struct host *h, const struct allocation *x,
                        struct allocation *report);

/* moves_services.c. The cluster must be at rest, and all hosts must be up. */
void moves_check_services(struct world *w);
/* Checks that some host has all volumes of each job that moves_count_serving() has listed. */
void moves_check_volumes_together(struct world *w, const struct imap *serving);

/* moves_outcome.c */
/* Counts the instances of each service that serve. */
void moves_count_serving(struct world *w, struct imap *counts);
/* Waits until nothing moves, and checks that the remaining moves have a reason to wait. */
void moves_settle(struct world *w);
/* Drains the host of a quiet cluster, and compares the outcome with the dry run. The targets must
 * match too, unless a node was purged, after which the ledgers break ties differently. Returns how
 * many allocations and volumes it has compared. */
size_t moves_check_dry_run(struct world *w, const struct host *h, bool compares_targets);
