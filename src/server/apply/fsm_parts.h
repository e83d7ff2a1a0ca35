// SPDX-License-Identifier: Apache-2.0
/* One apply, handed from fsm.c to the file that knows the command. */
#pragma once
#include "server/apply/fsm.h"

struct fsm_apply {
    struct state *st;
    const struct snap *snap; /* the transaction's own view */
    struct arena *arena;     /* scratch of this entry */
    const struct command *cmd;
    struct fsm_result *result;
};

void fsm_job_register(struct fsm_apply *f);
void fsm_job_deregister(struct fsm_apply *f);
void fsm_job_stable(struct fsm_apply *f);
void fsm_scaling_event(struct fsm_apply *f);
void fsm_job_tag(struct fsm_apply *f);
void fsm_periodic(struct fsm_apply *f);
void fsm_dispatch(struct fsm_apply *f);
void fsm_node_register(struct fsm_apply *f);
void fsm_node_status(struct fsm_apply *f);
void fsm_node_eligibility(struct fsm_apply *f);
void fsm_alloc_client(struct fsm_apply *f);
void fsm_alloc_transition(struct fsm_apply *f);
void fsm_plan(struct fsm_apply *f);
void fsm_reap(struct fsm_apply *f);
void fsm_object(struct fsm_apply *f);
void fsm_node_evaluate(struct fsm_apply *f);
void fsm_node_purge(struct fsm_apply *f);
void fsm_node_drain(struct fsm_apply *f);
void fsm_node_drained(struct fsm_apply *f);
void fsm_services(struct fsm_apply *f);
void fsm_access(struct fsm_apply *f);
void fsm_one_time_token(struct fsm_apply *f);
void fsm_enrollment(struct fsm_apply *f);
void fsm_variable(struct fsm_apply *f);
void fsm_variables_resealed(struct fsm_apply *f);
void fsm_root_keys(struct fsm_apply *f);
void fsm_volume(struct fsm_apply *f);
void fsm_volume_claim(struct fsm_apply *f);
void fsm_csi_volume(struct fsm_apply *f);
void fsm_csi_claims(struct fsm_apply *f);
void fsm_instance_sync(struct fsm_apply *f);
/* Gives a job that has just been stored the unclaimed disks that its instances want. */
void fsm_adopt_disks(struct fsm_apply *f, const struct job *j);
void fsm_disk(struct fsm_apply *f);
void fsm_deployment(struct fsm_apply *f);
void fsm_job_summaries(struct fsm_apply *f);
void fsm_scheduler_config(struct fsm_apply *f);
void fsm_autopilot_config(struct fsm_apply *f);

/* fsm_node.c. A copy that may be changed; NULL after refusing with 404. */
struct node *fsm_node_change(struct fsm_apply *f, const struct uuid *id);
void fsm_node_event(struct fsm_apply *f, struct node *n, const char *subsystem, const char *text);
/* Evaluations for the jobs that are on the node, and those that are to run on every node. */
void fsm_node_tell(struct fsm_apply *f, const struct node *n);

/* fsm_deployment.c. The job has just been registered for several regions. */
void fsm_await_regions(struct fsm_apply *f, const struct job *j);
/* A plan found nothing left to do for it; somebody may have paused or ended it meanwhile. */
void fsm_plan_finish_deployment(struct fsm_apply *f);
/* What a plan says of its deployment, before anything is placed. */
void fsm_plan_deployment(struct fsm_apply *f);
/* After a change of the job: ends the deployment of what it was. */
void fsm_outdate_deployment(struct fsm_apply *f, const char *ns, const char *job_id);

/* fsm_launch.c. The times of a periodic job count from this entry on. */
void fsm_start_clock(struct fsm_apply *f, const struct job *j);

/* fsm_variable.c. False: the root key went after the entry was made, which then changes nothing. */
bool fsm_has_key(struct fsm_apply *f, struct str sealed, const struct uuid *key_id);

/* Sets the desired status, the reason and the description of a copy of an allocation. */
void fsm_mark_stopped(const struct fsm_apply *f, struct allocation *a, enum stop_reason reason);
void fsm_put_eval(struct fsm_apply *f, struct evaluation *e);
void fsm_put_evals(struct fsm_apply *f);
/* Creates a pending evaluation, but at most one for each job and entry. `n` may be NULL. */
void fsm_add_eval(struct fsm_apply *f, const struct job *j, const char *trigger,
                  const struct node *n);
void fsm_refuse(struct fsm_apply *f, int code, const char *fmt, ...) printf_like(3, 4);
