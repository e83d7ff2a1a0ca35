// SPDX-License-Identifier: Apache-2.0
/* Finds the objects that the state may forget. The functions are pure. Nothing goes while something
 * refers to it (server/apply/references.h). Apart from that, the rules are Nomad's:
 *  - a dead job that was stopped, or was batch work, goes with all its evaluations and allocations
 *    once nothing of it changed for job_threshold;
 *  - an allocation that its client ended goes after eval_threshold (of batch jobs:
 *    batch_eval_threshold), unless the record of an instance names it (garbage_instances.h);
 *  - a record that its job no longer needs goes with its last allocation, and a kept disk when it
 *    has expired;
 *  - an evaluation goes after the same time and only with its last allocation, unless it alone says
 * why its job is blocked;
 *  - a deployment that is over, a node that is down: when no living allocation names them, and no
 *    job is held back by its failure;
 *  - a token that has expired: after token_threshold, one of all regions only in the region that
 *    has made it; a one-time token at once.
 * And one of ours: of all that has ended and may go, only the newest max_ended stay
 * however young they are, so a burst of short work cannot fill the servers' memory. Likewise,
 * a namespace keeps only the newest max_ended_bytes. */
#pragma once
#include "server/apply/command.h"
#include "state/state.h"

struct garbage_options {
    nsec_t eval_threshold, batch_eval_threshold, job_threshold, deployment_threshold,
        node_threshold, token_threshold;
    bool keep_global_tokens; /* another region's */
    size_t max_ended;        /* jobs, allocations and evaluations together */
    size_t max_ended_bytes;  /* This limits their memory in each namespace. */
};

/* Lists are to be deleted in this order. */
struct garbage {
    struct objs jobs;                  /* job_ref */
    struct objs instances, kept_disks; /* See command.reap. */
    struct uuids orphans;              /* allocations of these jobs: only once the job is gone */
    struct uuids allocs, evals, deployments, nodes, tokens;
    struct uuids one_time_tokens; /* by the accessors of their tokens */
};

/* Lives in `a`. -ENOMEM. */
int garbage_find_one_time_tokens(struct arena *a, const struct snap *snap, nsec_t now,
                                 struct uuids *ret);
int garbage_find(struct arena *a, const struct snap *snap, const struct garbage_options *o,
                 nsec_t now, struct garbage *ret);
