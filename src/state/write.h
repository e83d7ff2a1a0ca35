// SPDX-License-Identifier: Apache-2.0
/* Changing the state: for the FSM alone, on the core loop, inside one transaction a Raft entry.
 *
 * What is passed in is copied; it may live in any memory. Set here, whatever was passed:
 * create_index (kept from the stored object), modify_index, and where said more. Derived here, so
 * that the FSM cannot forget: job status, job summaries, job versions, node usage, the counters of
 * deployments. Results: 0; -ENOENT; -ENAMETOOLONG (an id too long to be a key). Memory running
 * short ends the process: an entry that one server applies and another does not is worse. */
#pragma once
#include "state/state.h"

/* cause: the FSM's name for the entry, handed to listeners. The view is the transaction's own. */
const struct snap *state_begin(struct state *st, uint64_t raft_index, int cause);
const struct snap *state_txn(const struct state *st);
/* The entry is of this version (server/apply/command.h). */
void state_note_entry_version(struct state *st, uint64_t version);
void state_note_stamp(struct state *st, nsec_t now); /* See snap_stamp(). */
void state_commit(struct state *st); /* settles job statuses, publishes, calls listeners, watches */
void state_abort(struct state *st);
/* Frees a slice of what old snapshots held; true: call again soon. Cheap when there is nothing. */
bool state_reclaim(struct state *st);

int state_upsert_node(struct state *st, const struct node *n);
int state_delete_node(struct state *st, const struct uuid *id);

enum job_upsert {
    JOB_NEW_VERSION,  /* the user's: next version, job_modify_index set */
    JOB_KEEP_VERSION, /* bookkeeping */
};
/* The newest versions are kept, the newest stable one among them: six, or as many as were asked for
 * before the call. */
void state_keep_versions(struct state *st, uint64_t n);
int state_upsert_job(struct state *st, const struct job *j, enum job_upsert how);
/* The source of the job's newest version; goes with that version. */
int state_upsert_job_submission(struct state *st, const struct job_submission *s);
/* Before the job's other events. The oldest ones of its group go (SCALING_EVENTS_KEPT). */
int state_add_scaling_event(struct state *st, const char *ns, const char *id,
                            const struct scaling_event *e);
int state_delete_job(struct state *st, const char *ns, const char *id);
/* Of every job, from the allocations and children that are still there; `queued` stays. */
void state_recount_summaries(struct state *st);
int state_set_job_stable(struct state *st, const char *ns, const char *id, uint64_t version,
                         bool stable);
/* v: as it is stored; NULL takes its tag away. */
int state_tag_job_version(struct state *st, const struct job *v, const struct version_tag *tag);

/* The scheduler's and the server's word: sets alloc_modify_index too. `job` is ignored: the job is
 * found by job_id and job_version (-ENOENT without it, or when job_create_index is given and says
 * it was another of that name); job_create_index is set from it. A new one with a
 * previous_allocation is linked from there. */
int state_upsert_alloc(struct state *st, const struct allocation *a);
/* The client's word, already merged into a copy of the stored object. */
int state_update_alloc_from_client(struct state *st, const struct allocation *a);
int state_delete_alloc(struct state *st, const struct uuid *id);

/* Queued counts go to the job's summary. A complete one without failed groups cancels the job's
 * blocked ones. */
int state_upsert_eval(struct state *st, const struct evaluation *e);
int state_delete_eval(struct state *st, const struct uuid *id);

/* A successful one marks its job version stable. */
int state_upsert_deployment(struct state *st, const struct deployment *d);
int state_delete_deployment(struct state *st, const struct uuid *id);

/* These write an object of model/kinds.h. A token's secret and a role's name must not be in use by
 * another object. Deleting a token also deletes its one-time token. */
int state_upsert_object(struct state *st, enum state_table table, const void *object);
int state_delete_object(struct state *st, enum state_table table, struct object_key key);
int state_set_scheduler_config(struct state *st, const struct scheduler_config *c);
int state_set_autopilot_config(struct state *st, const struct autopilot_config *c);
/* In the job's summary, to be changed during this transaction; NULL: there is no such job. */
struct run_record *state_change_runs(struct state *st, const char *ns, const char *id);
int state_upsert_launch(struct state *st, const struct periodic_launch *l);
/* Of an allocation that lives. They go when it ends. */
int state_upsert_service(struct state *st, const struct service_registration *r);
int state_delete_service(struct state *st, const char *ns, const char *id);
void state_delete_services_of_node(struct state *st, const struct uuid *node_id);
int state_upsert_one_time_token(struct state *st, const struct one_time_token *t);
int state_delete_one_time_token(struct state *st, const struct uuid *accessor);
/* It says what it said: its indexes stay. */
int state_reseal_auth_method(struct state *st, const struct auth_method *m);
int state_note_bootstrap(struct state *st);
int state_upsert_variable(struct state *st, const struct variable *v);
/* The same items, sealed with another key: it keeps its modify_index. */
int state_reseal_variable(struct state *st, const struct variable *v);
int state_delete_variable(struct state *st, const char *ns, const char *path);
int state_upsert_root_key(struct state *st, const struct root_key *k);
int state_delete_root_key(struct state *st, const struct uuid *id);
int state_upsert_volume(struct state *st, const struct volume *v);
int state_delete_volume(struct state *st, const struct uuid *id); /* and the claims on it */
int state_upsert_volume_claim(struct state *st, const struct volume_claim *c);
int state_delete_volume_claim(struct state *st, const struct uuid *id);
