// SPDX-License-Identifier: Apache-2.0
/* Arguments and replies of the methods, with Nomad's field names. Objects in a reply may be
 * borrowed from a pinned snapshot: read only. */
#pragma once
#include "model/access.h"
#include "model/cluster.h"
#include "model/eval.h"
#include "model/job_history.h"
#include "model/registration.h"
#include "model/variable.h"
#include "rpc/messages_object.h"
#include "rpc/rpc.h"

struct job_diff;

/* ---- lists show stubs ---- */
struct job_stub {
    const char *id, *parent_id, *name, *ns, *node_pool, *status_description;
    struct strs datacenters;
    int32_t type, status;
    int64_t priority, submit_time;
    bool periodic, parameterized, stop;
    const struct multiregion *multiregion;
    const struct job_summary *summary;
    struct smap meta; /* only when asked for */
    uint64_t create_index, modify_index, job_modify_index;
};
struct alloc_stub {
    struct uuid id, eval_id, node_id, followup_eval_id, preempted_by, next;
    struct uuids preempted;
    const char *name, *ns, *node_name, *job_id, *task_group, *desired_description,
        *client_description;
    int32_t job_type, desired_status, client_status;
    bool checks_failing;
    uint64_t job_version, create_index, modify_index;
    struct omap task_states;
    struct alloc_deployment_status *deployment_status;
    struct reschedule_tracker *reschedule_tracker;
    struct desired_transition *desired_transition;
    struct allocated_resources *resources; /* only when asked for */
    int64_t create_time, modify_time;
};
struct node_stub {
    struct uuid id;
    const char *address, *datacenter, *name, *node_class, *node_pool, *status_description;
    const char *version, *release; /* of Nomad, and ours */
    const char *rack;
    bool drain;
    int32_t eligibility, status;
    struct omap drivers, host_volumes;
    struct node_resources *resources; /* only when asked for */
    struct reserved_resources *reserved;
    struct smap attributes; /* only when asked for */
    const struct drain_metadata *last_drain;
    uint64_t create_index, modify_index;
};

/* What lists show of their objects beyond the ordinary; NULL in the arguments: nothing. */
struct alloc_stub_fields {
    bool resources, task_states; /* task_states: the one that is shown unless somebody says no */
};
struct job_stub_fields {
    bool meta;
};
struct node_stub_fields {
    bool resources, os;
};

/* ---- generic ---- */
struct empty_args {
    struct rpc_common c;
};
struct empty_reply { /* on the wire without any field */
    struct rpc_meta m;
};
struct index_reply { /* writes that answer nothing else */
    struct rpc_meta m;
};
struct text_reply {
    struct rpc_meta m;
    const char *text;
};
struct texts_reply {
    struct rpc_meta m;
    struct strs texts;
};

/* ---- Job.* ---- */
struct job_register_args {
    struct rpc_common c;
    struct job *job;
    struct job_submission *submission; /* what it was made from; or NULL */
    bool enforce_index, preserve_counts, preserve_resources, policy_override;
    bool this_region, joint; /* from the server that registers it in all: only here; and as news */
    uint64_t job_modify_index;
    int64_t eval_priority;
};
struct job_register_reply {
    struct rpc_meta m;
    struct uuid eval_id;
    uint64_t eval_create_index, job_modify_index;
    const char *warnings;
};
struct job_deregister_args {
    struct rpc_common c;
    const char *job_id;
    bool purge, global, no_shutdown_delay;
    int64_t eval_priority;
};
struct job_args { /* GetJob, Allocations, Evaluations, Summary, GetJobVersions */
    struct rpc_common c;
    const char *job_id;
    bool all, diffs;
    const char *diff_tag; /* diffs are to this version, */
    int64_t diff_version; /* or this; INT_UNSET: each to the one before */
};
struct eval_options {
    bool force_reschedule;
};
struct job_evaluate_args {
    struct rpc_common c;
    const char *job_id;
    struct eval_options *options; /* NULL: none */
};
struct job_revert_args {
    struct rpc_common c;
    const char *job_id;
    uint64_t job_version;
    int64_t enforce_prior_version; /* INT_UNSET: whatever the current one is */
};
struct submission_args { /* GetJobSubmission */
    struct rpc_common c;
    const char *job_id;
    uint64_t version;
};
struct submission_reply {
    struct rpc_meta m;
    struct job_submission *submission;
};
struct job_tag_args {
    struct rpc_common c;
    const char *job_id, *name;
    const char *description; /* HTTP: of the tag that is not there yet */
    struct version_tag *tag; /* NULL: takes it away */
    uint64_t version;
    bool latest;
};
struct job_tag_reply {
    struct rpc_meta m;
    const char *name, *description;
    int64_t time;
};
struct job_stable_args {
    struct rpc_common c;
    const char *job_id;
    uint64_t job_version;
    bool stable;
};
struct job_scale_args {
    struct rpc_common c;
    const char *job_id;
    struct smap target; /* "Group" names the task group */
    int64_t count;      /* INT_UNSET: only an event is to be noted */
    const char *message;
    bool error, policy_override;
    uint64_t job_modify_index; /* not 0: the job has to be of this one */
    bool enforce_index;        /* the same for servers of Nomad */
    struct val meta;
};
struct group_scale_status {
    int64_t desired, placed, running, healthy, unhealthy;
    struct objs events; /* scaling_event, newest first */
};
struct job_scale_status {
    const char *job_id, *ns;
    uint64_t job_create_index, job_modify_index;
    bool job_stopped;
    struct omap task_groups; /* group_scale_status by name */
};
struct job_scale_reply {
    struct rpc_meta m;
    struct job_scale_status *status;
};
struct job_plan_args {
    struct rpc_common c;
    struct job *job;
    bool diff, policy_override;
};
struct job_plan_reply {
    struct rpc_meta m;
    struct plan_annotations *annotations;
    struct omap failed_tg_allocs; /* alloc_metric by group */
    uint64_t job_modify_index;
    struct objs created_evals;
    struct job_diff *diff; /* of model/diff.h */
    nsec_t next_periodic_launch;
    const char *warnings;
};
struct job_validate_args {
    struct rpc_common c;
    struct job *job;
};
struct job_validate_reply {
    struct rpc_meta m;
    bool driver_config_validated;
    struct strs validation_errors;
    const char *error, *warnings;
};
struct job_reply {
    struct rpc_meta m;
    struct job *job; /* NULL: not found */
};
struct job_list_reply {
    struct rpc_meta m;
    struct objs jobs; /* job_stub */
};
struct job_versions_reply {
    struct rpc_meta m;
    struct objs versions; /* job, newest first */
    struct objs diffs;    /* job_diff of each to the one before, when asked for */
};
struct job_summary_reply {
    struct rpc_meta m;
    struct job_summary *summary;
};
struct allocs_reply { /* Job.Allocations, Eval.Allocations, Alloc.List */
    struct rpc_meta m;
    struct objs allocations; /* alloc_stub */
};
struct evals_reply {
    struct rpc_meta m;
    struct objs evaluations;
};

struct job_list_args { /* Job.List, and NodePool.ListJobs with a pool's name */
    struct rpc_common c;
    struct job_stub_fields *fields;
    const char *node_pool; /* only jobs for this pool */
};

/* Job.Statuses: what a page of jobs shows, those that changed last first. */
struct asked_job {
    const char *id, *ns;
};
struct job_statuses_args {
    struct rpc_common c;
    struct objs jobs; /* asked_job; none: all */
    bool include_children;
};
struct alloc_overview {
    struct uuid id, node_id, followup_eval_id;
    const char *group;
    int32_t client_status;
    const struct alloc_deployment_status *deployment_status;
    uint64_t job_version;
    bool has_paused_task, restarting;
};
struct deployment_overview {
    struct uuid id;
    uint64_t job_version;
    int32_t status;
    const char *status_description;
    bool active, auto_promotes, requires_promotion;
};
struct job_overview {
    const char *id, *ns, *parent_id, *name, *node_pool;
    struct strs datacenters, child_statuses;
    int32_t type, status;
    int64_t priority, submit_time, count;   /* of all groups */
    struct objs allocs;                     /* alloc_overview */
    struct deployment_overview *deployment; /* or NULL */
    const struct run_record *runs;          /* NULL: it launches no others */
    bool stop, is_pack;
    uint64_t version, modify_index;
};
struct event_stream_args {
    struct rpc_common c;
    struct val topics; /* lists of keys by topic */
    uint64_t index;
};
extern const struct schema event_stream_args_schema;
struct job_statuses_reply {
    struct rpc_meta m;
    struct objs jobs; /* job_overview */
};

/* ---- Scaling.* ---- */
struct scaling_view { /* a group's policy */
    struct uuid id;
    const char *type;
    bool enabled;
    struct smap target;
    struct val policy;
    int64_t min, max;
    uint64_t create_index, modify_index;
};
struct scaling_list_args {
    struct rpc_common c;
    const char *job, *type;
};
struct scaling_list_reply {
    struct rpc_meta m;
    struct objs policies; /* scaling_view */
};
struct scaling_args {
    struct rpc_common c;
    struct uuid id;
};
struct scaling_reply {
    struct rpc_meta m;
    struct scaling_view *policy;
};

/* ---- Eval.* ---- */
struct eval_args {
    struct rpc_common c;
    struct uuid eval_id;
    bool related; /* with those before and after it */
};
struct eval_list_args {
    struct rpc_common c;
    const char *job, *status;
};
struct eval_reply {
    struct rpc_meta m;
    struct evaluation *eval;
};

/* ---- ServiceRegistration.*, Alloc. and Job.GetServiceRegistrations ---- */
struct services_upsert_args {
    struct rpc_common c;
    struct objs services; /* service_registration */
};
struct service_id_args {
    struct rpc_common c;
    const char *id;
};
struct services_of_node_args {
    struct rpc_common c;
    struct uuid node_id;
};
struct service_name_args {
    struct rpc_common c;
    const char *name;
    const char *choose; /* "2|key"; "": all */
};
struct service_stub {
    const char *name;
    struct strs tags; /* of all its instances */
};
struct namespace_services {
    const char *ns;
    struct objs services; /* service_stub */
};
struct services_reply {
    struct rpc_meta m;
    struct objs services; /* service_registration; of a list: namespace_services */
};

/* ---- Deployment.*, Job.Deployments, Job.LatestDeployment ---- */
struct deployment_args {
    struct rpc_common c;
    struct uuid deployment_id;
};
struct deployment_reply {
    struct rpc_meta m;
    struct deployment *deployment; /* NULL: none */
};
struct deployments_reply {
    struct rpc_meta m;
    struct objs deployments;
};
/* Of Deployment.Promote, Pause, Fail, Cancel and SetAllocHealth: each reads what is its. */
struct deployment_change_args {
    struct rpc_common c;
    struct uuid deployment_id;
    bool all, pause; /* all: groups */
    struct strs groups;
    struct uuids healthy, unhealthy; /* allocations */
};
struct deployment_change_reply {
    struct rpc_meta m;
    struct uuid eval_id;
    uint64_t eval_create_index, deployment_modify_index;
    int64_t reverted_version; /* INT_UNSET: the job is as it was */
};
/* Of kinds that do not exist here: there are none. */
struct nothing_reply {
    struct rpc_meta m;
    struct objs none;
};

struct eval_delete_args { /* by IDs or by c.filter */
    struct rpc_common c;
    struct uuids eval_ids;
};
struct eval_delete_reply { /* Count, too */
    struct rpc_meta m;
    int64_t count;
};

/* ---- Keyring.* ---- */
struct public_key {
    struct uuid id;
    struct str key;
    const char *algorithm, *use;
    int64_t create_time;
};
struct public_keys_reply {
    struct rpc_meta m;
    struct objs keys; /* public_key */
    nsec_t rotation_threshold;
};

struct root_keys_reply {
    struct rpc_meta m;
    struct objs keys; /* root_key */
};
struct key_rotate_args {
    struct rpc_common c;
    const char *algorithm;
    bool full;            /* what is sealed with older keys is sealed anew */
    int64_t publish_time; /* ns since 1970: known before, active from then on; 0: at once */
};
struct root_key_reply {
    struct rpc_meta m;
    struct root_key *key;
};
struct key_delete_args {
    struct rpc_common c;
    struct uuid id;
    bool force; /* even if variables are sealed with it */
};
struct outer_key_args {
    struct rpc_common c;
    struct str key;
};
struct outer_key_reply {
    struct rpc_meta m;
    struct uuid id;
    struct str key;
};

/* ---- Variables.* ---- */
struct variable_apply_args {
    struct rpc_common c;
    const char *op; /* "set", "cas", "delete", "delete-cas", "lock-acquire", "lock-release" */
    struct variable *var;
};
struct variable_apply_reply {
    struct rpc_meta m;
    const char *op, *result; /* "ok", "conflict", "conflict-redacted" */
    struct variable *input, *conflict, *output;
};
struct variable_args {
    struct rpc_common c;
    const char *path, *lock_id; /* lock_id: to renew */
};
struct variable_reply {
    struct rpc_meta m;
    struct variable *data;
};
struct variables_reply {
    struct rpc_meta m;
    struct objs data; /* variable, without items */
};

/* ---- Alloc.* ---- */
struct alloc_list_args {
    struct rpc_common c;
    struct alloc_stub_fields *fields;
};
struct alloc_args {
    struct rpc_common c;
    struct uuid alloc_id;
    bool own_group_only; /* The allocation's job may come without its other groups. */
};
struct alloc_ids_args {
    struct rpc_common c;
    struct uuids alloc_ids;
    bool own_group_only; /* See struct alloc_args. */
};
struct alloc_stop_args {
    struct rpc_common c;
    struct uuid alloc_id;
    bool no_shutdown_delay, reschedule;
};
struct alloc_reply {
    struct rpc_meta m;
    struct allocation *alloc;
};
struct full_allocs_reply { /* Alloc.GetAllocs, Node.GetAllocs */
    struct rpc_meta m;
    struct objs allocs;
};
struct eval_id_reply {
    struct rpc_meta m;
    struct uuid eval_id;
};

/* ---- Node.* ---- */
struct node_register_args {
    struct rpc_common c;
    struct node *node;
};
struct node_status_args {
    struct rpc_common c;
    struct uuid node_id;
    const char *status; /* "ready", "down" */
    int64_t updated_at;
    bool renew_identity; /* though it is not about to end */
};
struct node_identity_reply { /* NodeIdentity.Get */
    struct rpc_meta m;
    struct val claims;
};
struct server_info {
    const char *rpc_addr, *datacenter;
    int64_t rpc_major, rpc_minor;
};
struct node_update_reply {
    struct rpc_meta m;
    nsec_t heartbeat_ttl;
    struct uuids eval_ids;
    uint64_t eval_create_index, node_modify_index, features;
    const char *leader_rpc_addr;
    int64_t num_nodes;
    struct objs servers;         /* server_info */
    const char *eligibility;     /* "eligible", "ineligible" */
    const char *signed_identity; /* shown by the client from now on, instead of its secret */
};
struct node_args { /* GetNode, GetClientAllocs, GetAllocs, Evaluate */
    struct rpc_common c;
    struct uuid node_id, secret_id;
};
struct node_meta_args { /* NodeMeta.Apply */
    struct rpc_common c;
    struct uuid node_id;
    struct val meta; /* text by key; null: unset */
};
struct node_meta_reply {
    struct rpc_meta m;
    struct smap meta, fixed; /* all of it; the configuration's */
    struct val dynamic;      /* what was set while an agent ran */
};
struct node_eligibility_args {
    struct rpc_common c;
    struct uuid node_id;
    const char *eligibility;
};
struct node_drain_args {
    struct rpc_common c;
    struct uuid node_id;
    struct drain_strategy *strategy; /* NULL: ends the drain */
    struct drain_strategy *spec;     /* the same in the HTTP API */
    bool mark_eligible;              /* at the end of the drain */
    struct smap meta;
};
struct node_change_reply { /* UpdateDrain, UpdateEligibility */
    struct rpc_meta m;
    struct uuids eval_ids;
    uint64_t eval_create_index, node_modify_index;
};
struct node_list_args { /* Node.List, and NodePool.ListNodes with a pool's name */
    struct rpc_common c;
    struct node_stub_fields *fields;
    const char *node_pool; /* only nodes of this pool */
};
struct node_reply {
    struct rpc_meta m;
    struct node *node;
};
struct node_list_reply {
    struct rpc_meta m;
    struct objs nodes; /* node_stub */
};
struct client_allocs_reply {
    struct rpc_meta m;
    struct imap allocs; /* id text -> alloc_modify_index */
    struct smap migrate_tokens;
    /* The time of the last restore of a snapshot in ms since 1970, or 1 if there was none. It is 0
     * from servers that do not send it. */
    uint64_t epoch;
};
struct orphans_reply {
    struct rpc_meta m;
    int64_t stopped; /* allocations that had not ended */
};
extern const struct schema orphans_reply_schema;
struct node_events_args {
    struct rpc_common c;
    struct omap events; /* node id text -> struct objs * of node_event */
};
struct alloc_update_args {
    struct rpc_common c;
    struct objs allocs; /* allocation with the client's fields only */
};

/* ---- Status.*, Search.* ---- */
struct member {
    const char *name, *addr, *status;
    int64_t port; /* of gossip; 0: none */
    int64_t protocol_min, protocol_max, protocol_cur, delegate_min, delegate_max, delegate_cur;
    struct smap tags;
};
struct members_reply {
    struct rpc_meta m;
    const char *server_name, *server_region, *server_dc;
    struct objs members;
};
struct node_conn_reply {
    struct rpc_meta m;
    bool connected;
};
/* Between servers. What one says of itself: */
struct server_intro {
    struct uuid id; /* in the log */
    const char *name, *region, *datacenter;
    const char *build, *release;        /* of Nomad, and ours */
    const char *rpc_addr, *gossip_addr; /* gossip_addr NULL: it keeps gossip out */
    int64_t expect;       /* it begins a cluster with so many servers; 0: with nobody */
    struct uuid founder;  /* without a cluster: who should begin one, as it sees it; or zero */
    struct uuids cluster; /* the servers of its log's configuration; none: it is in no cluster */
    bool leaving;
    bool distinct_key_ids;   /* It accepts tokens whose Ed25519 key has an ID of its own. */
    bool full;               /* its disk nearly is: it cannot lead */
    int64_t command_version; /* the newest kind of log entry it reads; 0: the first */
    struct uuid outer_key;   /* which of the region's it has (server/keys/keyring.h); zero: none */
};
struct server_hello_args {
    struct rpc_common c;
    struct server_intro *self;
};
struct server_hello_reply {
    struct rpc_meta m;
    struct server_intro *self;
    struct strs known; /* addresses of others */
};
struct join_args {
    struct rpc_common c;
    struct strs addresses;
};
struct join_reply {
    struct rpc_meta m;
    int64_t num_joined;
    const char *error;
};
struct force_leave_args {
    struct rpc_common c;
    const char *node; /* "server.region" */
    bool prune;
};
struct keyring_args {
    struct rpc_common c;
    const char *operation, *key; /* "list", "install", "use", "remove"; base64 */
};
struct keyring_reply {
    struct rpc_meta m;
    struct smap messages; /* by server */
    struct imap keys;     /* how many servers have it */
    int64_t num_nodes;
};
struct search_args {
    struct rpc_common c;
    const char *context; /* "all", "jobs", "allocs", "nodes", "evals", "deployment" */
};
struct fuzzy_args {
    struct rpc_common c;
    const char *text, *context;
};
struct search_reply { /* of a fuzzy search, lists of {ID, Scope} */
    struct rpc_meta m;
    struct val matches, truncations; /* context -> list of text; context -> bool */
};

/* ---- Operator.* ---- */
struct scheduler_config_args {
    struct rpc_common c;
    struct scheduler_config *config;
    bool cas; /* only if config->modify_index is the stored one's */
};
struct scheduler_config_reply {
    struct rpc_meta m;
    struct scheduler_config *config;
};
struct updated_reply {
    struct rpc_meta m;
    bool updated;
    const char *warnings; /* what was asked for and has no effect */
};
struct raft_member {
    const char *id, *node, *address, *protocol;
    bool leader, voter;
};
struct raft_members_reply {
    struct rpc_meta m;
    struct objs servers; /* raft_member */
};

struct raft_peer_args { /* one of them */
    struct rpc_common c;
    const char *id, *address;
};
struct autopilot_config_args {
    struct rpc_common c;
    struct autopilot_config *config;
    bool cas;
};
struct autopilot_config_reply {
    struct rpc_meta m;
    struct autopilot_config *config;
};
enum serf_status { SERF_NONE, SERF_ALIVE, SERF_LEAVING, SERF_LEFT, SERF_FAILED }; /* Serf's */
struct server_health {
    const char *id, *name, *address;
    int32_t serf_status;           /* enum serf_status */
    const char *version, *release; /* of Nomad, and ours */
    bool leader, healthy, voter;
    nsec_t last_contact, stable_since;
    uint64_t last_term, last_index;
};
struct servers_health_reply {
    struct rpc_meta m;
    bool healthy;
    int64_t failure_tolerance;
    const char *leader;
    struct strs voters;
    struct objs servers; /* server_health */
};

struct snapshot_restore_args {
    struct rpc_common c;
    bool without_keys; /* even if nobody can read its variables */
    struct str data;   /* the whole file */
};
struct restore_part_args {
    struct rpc_common c;
    struct restore_part *part;
};

/* ---- of a client agent: FileSystem.*, Allocations.*, ClientStats.* ---- */
struct fs_args {
    struct rpc_common c;
    struct uuid alloc_id;
    const char *path, *origin; /* origin "start" or "end" */
    int64_t offset, limit;
    bool plain_text, follow;
};
struct fs_logs_args {
    struct rpc_common c;
    struct uuid alloc_id;
    const char *task, *log_type, *origin; /* log_type "stdout" or "stderr" */
    int64_t offset;
    int64_t lines; /* above 0: the last so many lines instead of origin and offset; not Nomad's */
    bool plain_text, follow;
};
struct file_info {
    const char *name, *file_mode, *content_type;
    bool is_dir;
    int64_t size;
    nsec_t mod_time;
};
struct fs_list_reply {
    struct rpc_meta m;
    struct objs files; /* file_info */
};
struct fs_stat_reply {
    struct rpc_meta m;
    struct file_info *info;
};
struct alloc_restart_args {
    struct rpc_common c;
    struct uuid alloc_id;
    const char *task_name; /* "": all that run */
    bool all_tasks;
};
struct alloc_signal_args {
    struct rpc_common c;
    struct uuid alloc_id;
    const char *task, *signal;
};
struct host_stats_reply { /* ClientStats.Stats */
    struct rpc_meta m;
    struct host_stats *stats; /* of model/host_stats.h */
};
struct alloc_stats_args {
    struct rpc_common c;
    struct uuid alloc_id;
    const char *task; /* NULL: all */
};
struct check_result { /* of a health check, the last */
    const char *id, *mode, *status, *output, *group, *task, *service, *check;
    int64_t status_code, timestamp; /* seconds since 1970 */
};
struct alloc_checks_reply {
    struct rpc_meta m;
    struct omap results; /* id -> check_result */
};
struct alloc_exec_args {
    struct rpc_common c;
    struct uuid alloc_id;
    const char *task;
    struct strs cmd;
    const char *job_id, *action; /* the command is that of this action of the task */
    bool tty;
};
/* What goes over an exec session's stream as JSON, one a message, in either direction: input and
 * window size in, output and exit code out. {} only says "still there". */
struct exec_io {
    struct str data;
    bool close;
};
struct exec_tty_size {
    int64_t height, width;
};
struct exec_result {
    int64_t exit_code;
};
struct exec_frame {
    struct exec_io *in, *out, *err;
    struct exec_tty_size *tty_size;
    struct exec_result *result; /* with exited */
    bool exited;
    const char *reason; /* why the session ends, where a close frame has no room for it */
};
struct stats_reply {
    struct rpc_meta m;
    struct val stats; /* as the HTTP API prints it */
    const char *text; /* or as text, where that was asked for */
};
struct alloc_stats_reply {
    struct rpc_meta m;
    struct val stats; /* likewise */
};
struct agent_args {
    struct rpc_common c;
    const char *type, *format; /* "client" or "server"; "prometheus" */
};
struct monitor_args {
    struct rpc_common c;
    const char *log_level, *server_id; /* a server's name or ID, or "leader" */
    struct uuid node_id;               /* neither: the agent that was asked */
    bool log_json, plain_text;
};

extern const struct schema job_stub_schema, alloc_stub_schema, node_stub_schema, empty_args_schema,
    empty_reply_schema, index_reply_schema, text_reply_schema, texts_reply_schema,
    job_register_args_schema, job_register_reply_schema, job_deregister_args_schema,
    job_args_schema, job_evaluate_args_schema, job_plan_args_schema, job_plan_reply_schema,
    job_validate_args_schema, job_validate_reply_schema, job_reply_schema, job_list_reply_schema,
    job_versions_reply_schema, job_summary_reply_schema, allocs_reply_schema, evals_reply_schema,
    eval_args_schema, eval_list_args_schema, eval_reply_schema, alloc_list_args_schema,
    alloc_args_schema, alloc_ids_args_schema, alloc_stop_args_schema, alloc_reply_schema,
    full_allocs_reply_schema, eval_id_reply_schema, node_register_args_schema,
    node_status_args_schema, server_info_schema, node_update_reply_schema, node_args_schema,
    node_eligibility_args_schema, node_drain_args_schema, node_change_reply_schema,
    node_list_args_schema, pool_nodes_args_schema, pool_jobs_args_schema, node_reply_schema,
    node_list_reply_schema, client_allocs_reply_schema, alloc_update_args_schema, member_schema,
    members_reply_schema, node_conn_reply_schema, server_intro_schema, server_hello_args_schema,
    server_hello_reply_schema, join_args_schema, join_reply_schema, force_leave_args_schema,
    keyring_args_schema, keyring_reply_schema, search_args_schema, search_reply_schema,
    fs_args_schema, fs_logs_args_schema, file_info_schema, fs_list_reply_schema,
    fs_stat_reply_schema, alloc_restart_args_schema, alloc_signal_args_schema, stats_reply_schema,
    job_list_args_schema, job_revert_args_schema, job_stable_args_schema, job_tag_args_schema,
    job_tag_reply_schema, job_scale_args_schema, group_scale_status_schema, job_scale_status_schema,
    job_scale_reply_schema, scheduler_config_args_schema, scheduler_config_reply_schema,
    updated_reply_schema, raft_member_schema, raft_members_reply_schema,
    snapshot_restore_args_schema, restore_part_args_schema, raft_peer_args_schema,
    autopilot_config_args_schema, autopilot_config_reply_schema, server_health_schema,
    servers_health_reply_schema, agent_args_schema, monitor_args_schema, alloc_stats_reply_schema,
    host_stats_reply_schema, alloc_exec_args_schema, alloc_stats_args_schema, exec_frame_schema,
    check_result_schema, alloc_checks_args_schema, alloc_checks_reply_schema,
    node_events_args_schema, deployment_args_schema, deployment_reply_schema,
    deployment_change_args_schema, deployment_change_reply_schema, deployments_reply_schema,
    volumes_reply_schema, plugins_reply_schema, scaling_stub_schema, scaling_view_schema,
    scaling_list_args_schema, scaling_list_reply_schema, scaling_args_schema, scaling_reply_schema,
    submission_args_schema, submission_reply_schema, node_identity_args_schema,
    node_identity_renew_args_schema, node_identity_reply_schema, node_meta_args_schema,
    node_meta_reply_schema;
extern const struct schema services_upsert_args_schema, service_id_args_schema,
    services_of_node_args_schema, service_name_args_schema, services_reply_schema,
    service_stub_schema, namespace_services_schema,
    services_list_reply_schema; /* messages_service.c */
extern const struct schema job_statuses_args_schema,
    job_statuses_reply_schema; /* messages_statuses.c */
extern const struct enum_def serf_status_texts;
extern const struct schema outer_key_args_schema, outer_key_reply_schema, root_keys_reply_schema,
    key_rotate_args_schema, root_key_reply_schema, key_delete_args_schema,
    variable_apply_args_schema, variable_apply_reply_schema, variable_args_schema,
    variable_renew_args_schema, variable_reply_schema, variable_renew_reply_schema,
    variables_reply_schema; /* messages_variable.c */
extern const struct schema eval_delete_args_schema, eval_delete_reply_schema, fuzzy_args_schema,
    public_key_schema, public_keys_reply_schema; /* messages_query.c */
extern const struct rpc_input exec_input;
