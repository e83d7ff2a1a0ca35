// SPDX-License-Identifier: Apache-2.0
/* Computes the health of jobs and nodes, and its causes. The API, the metrics and the garbage
 * collector all use these functions, so their results agree. The functions are pure: they read one
 * snapshot and the given time, and may run on any thread.
 *
 * Create one diagnoser for each request. It limits the work of all its diagnoses together. Results
 * live in its arena and borrow from the snapshot. */
#pragma once
#include "model/diagnosis.h"
#include "state/state.h"

/* An earlier event is shown, and kept beyond garbage collection, for this long. */
#define CAUSE_RETENTION (72 * NSEC_HOUR)

struct csi_claim;

struct diagnosis_input {
    const struct snap *snap;
    nsec_t now;
    /* A brief diagnosis has the same health as a detailed one, but no list of causes. */
    bool is_detailed;
    /* Returns whether the caller has a capability. If it is NULL, the caller has none except to
     * read the job or node that is diagnosed. */
    bool (*may_cb)(const void *ctx, enum capability c, const char *ns);
    const void *ctx;
};

/* These functions return NULL if memory is short. */
struct diagnoser *diagnoser_new(struct arena *a, const struct diagnosis_input *in);
struct diagnosis *diagnose_job(struct diagnoser *d, const struct job *j);
struct diagnosis *diagnose_node(struct diagnoser *d, const struct node *n);
/* Returns what a CSI claim waits for, with the plugin's whole error, or NULL if there is nothing.
 */
const char *diagnose_csi_claim(struct diagnoser *d, const struct csi_claim *c);
/* Diagnoses a job that was garbage collected. The record must have a verdict. */
struct diagnosis *diagnose_collected_job(struct diagnoser *d, const struct cause_record *r);

/* Lists the jobs of a namespace, or of "*". Children are the jobs that have a
 * diagnosis_parent_of(). Returns 0 or -ENOMEM.
 */
int diagnosis_list_jobs(struct arena *a, const struct snap *snap, const char *ns,
                        bool with_children, struct objs *ret);
/* Replaces each job by its diagnosis. The list is a part of the one above, in the same or in
 * reverse order. Returns 0 or -ENOMEM. */
int diagnose_jobs(struct diagnoser *d, struct objs *list);

/* Returns the periodic or parameterized job whose diagnosis covers this one, or NULL. */
static inline const struct job *diagnosis_parent_of(const struct snap *snap, const struct job *j)
{
    const struct job *parent = isempty(j->parent_id) ? NULL : state_parent_of(snap, j);
    return parent && job_is_template(parent) ? parent : NULL;
}
