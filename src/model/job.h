// SPDX-License-Identifier: Apache-2.0
/* The job: what the user asks for. Field names, defaults and meaning are Nomad's (job
 * specification of 1.0.18 and 2.0.5) without Connect. Durations
 * are nanoseconds, sizes MB, cpu MHz, as there. A job object is one arena; it is shared by
 * reference between the state's tables and all its allocations and never changes. */
#pragma once
#include "model/schema.h"

enum job_type { JOB_SERVICE, JOB_BATCH, JOB_SYSTEM, JOB_SYSBATCH, JOB_CORE, JOB_TYPE_MAX };
enum job_status { JOB_PENDING, JOB_RUNNING, JOB_DEAD, JOB_STATUS_MAX };

struct constraint {
    const char *ltarget, *rtarget, *operand;
};
struct affinity {
    const char *ltarget, *rtarget, *operand;
    int64_t weight;
};
struct spread_target {
    const char *value;
    int64_t percent;
};
struct spread {
    const char *attribute;
    int64_t weight;
    struct objs targets; /* spread_target */
};
#define UPDATE_STAGGER (30 * NSEC_SEC) /* where a job says none */
struct update_strategy {
    nsec_t stagger;
    int64_t max_parallel;
    const char *health_check;
    nsec_t min_healthy_time, healthy_deadline, progress_deadline;
    int8_t auto_revert, auto_promote;
    int64_t canary;
};
struct restart_policy {
    int64_t attempts;
    nsec_t interval, delay;
    const char *mode; /* "delay" or "fail" */
    int8_t render_templates;
};
struct reschedule_policy {
    int64_t attempts;
    nsec_t interval, delay;
    const char *delay_function; /* constant, exponential, fibonacci */
    nsec_t max_delay;
    int8_t unlimited;
};
struct migrate_strategy {
    int64_t max_parallel;
    const char *health_check;
    nsec_t min_healthy_time, healthy_deadline;
    int8_t start_first; /* A drain stops an allocation only once its replacement is healthy. */
};
struct disconnect_strategy {
    nsec_t lost_after, stop_on_client_after;
    int8_t replace;
    const char *reconcile;
};
struct ephemeral_disk {
    bool sticky, migrate;
    bool required; /* An instance never starts without its data. It implies `migrate`. */
    int64_t size_mb;
};
/* What replaces an allocation takes over its disk. Moving it implies that. NULL: no. */
static inline bool disk_is_taken_over(const struct ephemeral_disk *d)
{
    return d && (d->sticky || d->migrate);
}
static inline bool disk_is_required(const struct ephemeral_disk *d)
{
    return d && d->required;
}
struct periodic_config {
    bool enabled, prohibit_overlap;
    const char *spec;
    struct strs specs;
    const char *spec_type, *time_zone;
};
struct parameterized_config {
    const char *payload;
    struct strs meta_required, meta_optional;
    int64_t max_parallel; /* This many dispatches may run at once. 0 means any number. */
};
struct port {
    const char *label;
    int64_t value, to;
    const char *host_network;
    bool ignore_collision;
};
struct dns_config {
    struct strs servers, searches, options;
};
struct cni_config {
    struct smap args;
};
struct network_resource {
    const char *mode, *device, *cidr, *ip, *hostname;
    int64_t mbits;
    struct dns_config *dns;
    struct objs reserved_ports, dynamic_ports; /* port */
    struct cni_config *cni;
};
struct requested_device {
    const char *name;
    int64_t count;
    struct objs constraints, affinities;
};
/* Do reserved cores share a memory node: "none", "prefer", "require"? */
struct numa {
    const char *affinity;
    struct strs devices;
};
struct resources {
    int64_t cpu, cores, memory_mb, memory_max_mb, disk_mb, iops, secrets_mb;
    struct objs networks, devices;
    struct numa *numa;
    const char *resize; /* It is empty, RESIZE_REPLACE or RESIZE_IN_PLACE (model/resize.h). */
};
struct check_restart {
    int64_t limit;
    nsec_t grace;
    bool ignore_warnings;
};
struct service_check {
    const char *name, *type, *command, *path, *protocol, *port_label, *address_mode;
    struct strs args;
    nsec_t interval, timeout;
    const char *initial_status;
    bool expose, tls_skip_verify;
    const char *tls_server_name, *method, *grpc_service, *task_name, *body, *on_update, *notes;
    bool grpc_use_tls;
    const char *advertise;
    struct val headers; /* name -> list of text */
    struct check_restart *check_restart;
    int64_t success_before_passing, failures_before_critical, failures_before_warning;
};
struct service_weights {
    int64_t passing, warning;
};
/* What the allocations of one job may register with the servers. References may add as much again.
 */
enum { JOB_SERVICES_MIB = 128 };
struct service {
    const char *name, *task_name, *port_label, *address_mode, *address, *provider, *on_update,
        *kind, *cluster, *ns;
    bool enable_tag_override;
    struct strs tags, canary_tags;
    struct smap meta, canary_meta, tagged_addresses;
    struct objs checks; /* service_check */
    struct check_restart *check_restart;
    struct service_weights *weights;
    struct identity *identity; /* that Nomad's clients show to Consul */
};
struct volume_request {
    const char *name, *type, *source, *access_mode, *attachment_mode;
    bool read_only, sticky, per_alloc;
    struct mount_options *mount_options;
};
struct mount_options {
    const char *fs_type;
    struct strs mount_flags;
};
struct volume_mount {
    const char *volume, *destination, *propagation_mode, *selinux_label;
    bool read_only;
};
struct scaling_policy {
    const char *type;
    bool enabled;
    int64_t min, max;
    struct val policy;
    /* These are not stored: server/methods/job_view.h derives them for responses. */
    struct uuid id;
    struct smap target;
    uint64_t create_index, modify_index;
};
struct change_script {
    const char *command;
    struct strs args;
    nsec_t timeout;
    bool fail_on_error, run_on_first_render;
};
struct wait_config {
    nsec_t min, max;
};
struct template
{
    const char *source, *dest, *data, *change_mode, *change_signal, *perms;
    struct change_script *change_script;
    nsec_t splay;
    const char *left_delim, *right_delim;
    int64_t uid, gid; /* INT_UNSET: the task's user */
    bool envvars, once, error_missing_key;
    bool rolling; /* its task hears of changes when it is its turn:
                     server/controllers/restart_slots.c */
    struct wait_config *wait;
};
struct artifact {
    const char *source, *mode, *destination;
    struct smap options, headers;
    bool insecure, chown;
};
struct log_config {
    int64_t max_files, max_file_size_mb;
    bool disabled;
    int8_t journal; /* The output also goes to the journal. If it is unset, the client decides. */
};
struct dispatch_payload {
    const char *file;
};
struct lifecycle {
    const char *hook;
    bool sidecar;
};
#define IDENTITY_DEFAULT "default"          /* for the API of this product, */
#define IDENTITY_AUDIENCE "nomadproject.io" /* which is its only audience */
struct identity {
    const char *name, *change_mode, *change_signal, *filepath, *service_name;
    struct strs audience, extra_claims;
    bool env, file;
    nsec_t ttl;
};
#define CONSUL_CLUSTER "default"
#define IDENTITY_CONSUL "consul_" /* and the cluster's name: what the task shows to Consul */
struct consul_access {
    const char *cluster, *ns, *partition;
};
#define VAULT_CLUSTER "default"
#define IDENTITY_VAULT "vault_" /* and the cluster's name: what the task shows to Vault */
struct vault_access {
    const char *cluster, *ns, *role, *change_mode, *change_signal;
    struct strs policies; /* only where the node's configuration has a token for Vault */
    bool env, disable_file, allow_token_expiration;
};
/* What ${secret.NAME.KEY} is. */
struct secret_source {
    const char *name, *provider, *path; /* provider: "nomad", "vault" */
    struct val config;
    struct smap env;
};
struct action {
    const char *name, *command;
    struct strs args;
};
/* When a task runs: from each time of `start` to the next one of `end`, "minute hour". */
struct schedule_cron {
    const char *start, *end, *time_zone;
};
struct task_schedule {
    struct schedule_cron *cron;
};
struct ui_link {
    const char *label, *url;
};
struct ui_config {
    const char *description;
    struct objs links; /* ui_link */
};

struct task {
    const char *name, *driver, *user, *kind;
    struct val config; /* decoded by the driver's own schema */
    struct smap env, meta;
    struct objs services, constraints, affinities, templates, artifacts, volume_mounts, scaling,
        identities, actions, secrets;
    struct resources *resources;
    struct restart_policy *restart;
    struct dispatch_payload *dispatch_payload;
    struct lifecycle *lifecycle;
    struct log_config *logs;
    struct identity *identity;  /* the one named "default", which is not among the identities; NULL:
                                   it is not shown to the task */
    struct vault_access *vault; /* NULL: it gets no token */
    nsec_t kill_timeout, shutdown_delay;
    const char *kill_signal;
    bool leader;
    struct consul_access *consul; /* NULL: its group's */
    struct task_schedule *schedule;
    struct task_systemd *systemd;         /* model/task_systemd.h */
    struct csi_plugin_config *csi_plugin; /* model/csi.h */
};

struct task_group {
    const char *name;
    int64_t count;
    struct update_strategy *update;
    struct migrate_strategy *migrate;
    struct restart_policy *restart;
    struct reschedule_policy *reschedule;
    struct disconnect_strategy *disconnect;
    struct scaling_policy *scaling;
    struct ephemeral_disk *ephemeral_disk;
    struct objs constraints, affinities, spreads, tasks, networks, services;
    struct omap volumes; /* volume_request by name */
    struct smap meta;
    nsec_t shutdown_delay; /* INT_UNSET: none */
    nsec_t stop_after_client_disconnect, max_client_disconnect, max_run_duration;
    bool prevent_reschedule_on_lost;
    struct consul_access *consul;
    /* In a sysbatch job, the work has been the same since the version with this job_modify_index,
     * and the tasks with their resources since that one (model/work.h). */
    uint64_t work_index, tasks_index;
};
static inline const struct consul_access *task_consul(const struct task_group *g,
                                                      const struct task *t)
{
    return t->consul ? t->consul : g->consul;
}

/* A version that is kept for good, and found by a name. */
struct version_tag {
    const char *name, *description;
    int64_t time; /* of the tag, in ns */
};

struct job {
    const char *id, *name, *ns, *region, *parent_id, *node_pool;
    int32_t type; /* enum job_type */
    int64_t priority;
    bool all_at_once;
    struct strs datacenters;
    struct objs constraints, affinities, spreads, task_groups;
    struct update_strategy *update;       /* inherited by groups; gone once canonical */
    struct reschedule_policy *reschedule; /* likewise */
    struct migrate_strategy *migrate;     /* likewise */
    struct periodic_config *periodic;
    struct parameterized_config *parameterized;
    struct ui_config *ui;
    struct multiregion *multiregion; /* model/multiregion.h */
    struct strs depends_on;          /* These jobs must succeed first (model/job_wait.h). */
    bool dispatched;
    struct str payload;
    const char *idempotency_token; /* of its dispatch */
    struct smap meta;
    bool stop, stable;
    uint64_t version;
    int32_t status; /* enum job_status */
    const char *status_description;
    nsec_t submit_time;
    uint64_t create_index, modify_index, job_modify_index;
    struct smap follows;    /* texts with a variable's value, as they were written, by their place:
                               jobspec/follow.h */
    uint64_t follows_index; /* later changes of variables are news to it */
    struct version_tag *tag;
    uint64_t omitted_groups; /* A node's copy lacks this many groups; see job_with_group_only(). */
    const char *vault_ns;    /* job_canonicalize() moves it to the tasks. */
    /* If this is not 0, all tasks may be resized in place. It is the job_modify_index of the
     * version that `job resize` started from, or that an automatic revert has undone. */
    uint64_t resized_from_index;
    const char *actor; /* It names who has submitted or stopped this version, or is NULL. */
};

extern const struct enum_def job_type_texts, job_status_texts;
extern const struct schema job_schema, task_group_schema, task_schema, resources_schema,
    network_resource_schema, port_schema, constraint_schema, affinity_schema, spread_schema,
    spread_target_schema, update_strategy_schema, restart_policy_schema, reschedule_policy_schema,
    migrate_strategy_schema, disconnect_schema, ephemeral_disk_schema, periodic_schema,
    parameterized_schema, dns_schema, cni_schema, requested_device_schema, numa_schema,
    check_restart_schema, service_schema, service_check_schema, weights_schema,
    volume_request_schema, mount_options_schema, volume_mount_schema, scaling_policy_schema,
    template_schema, change_script_schema, wait_schema, artifact_schema, log_config_schema,
    dispatch_payload_schema, lifecycle_schema, identity_schema, consul_schema, vault_schema,
    secret_schema, action_schema, ui_schema, ui_link_schema, version_tag_schema,
    task_schedule_schema, schedule_cron_schema;

/* Returns whether the tasks of such a job run to an end. */
static inline bool job_type_is_batch(int32_t type)
{
    return type == JOB_BATCH || type == JOB_SYSBATCH;
}
/* System and sysbatch jobs: on every node they may run on. */
static inline bool job_runs_everywhere(const struct job *j)
{
    return j->type == JOB_SYSTEM || j->type == JOB_SYSBATCH;
}
/* Returns whether a task is restarted even after an exit with 0, as services and sidecars are. */
bool restart_on_success(int32_t job_type, const struct lifecycle *lifecycle);
enum { JOB_ASSUMED_NODES = 64 };
/* Returns how many allocations of a group the limits assume. `count` replaces the group's own
 * unless it is 0. */
static inline double job_allocations_of(const struct job *j, const struct task_group *g,
                                        int64_t count)
{
    if (job_runs_everywhere(j)) /* The count applies to each node. */
        return JOB_ASSUMED_NODES * (double)MAX(count ? count : g->count, 1);
    return (double)(count ? count : g->count) + (g->update ? (double)g->update->canary : 0);
}
/* An image or the source of an artifact as it was written: a server puts a variable's value there
 * (jobspec/follow.h). */
static inline bool text_awaits_value(const char *text)
{
    return text && strstr(text, "{{");
}
/* Periodic and parameterized jobs: not they run, but the jobs that are made of them. */
static inline bool job_is_template(const struct job *j)
{
    return j->periodic || (j->parameterized && !j->dispatched);
}
struct task_group *job_find_group(const struct job *j, const char *name);
/* Returns whether the two versions differ in nothing but the counts of their groups. */
bool job_is_rescaled(const struct job *a, const struct job *b);
/* Returns a shallow copy of the job without its other groups, or NULL if memory is short. */
struct job *job_with_group_only(struct arena *a, const struct job *j, const char *name);
/* Includes the groups that such a copy lacks. */
static inline size_t job_group_count(const struct job *j)
{
    return j->task_groups.n + j->omitted_groups;
}
struct task *group_find_task(const struct task_group *g, const char *name);
/* Returns the task of the same name in another version of its group, or NULL. `index` is the task's
 * position in its own version, which is tried first. */
static inline struct task *task_in_version(const struct task_group *other, const struct task *t,
                                           size_t index)
{
    struct task *same = index < other->tasks.n ? other->tasks.items[index] : NULL;
    return same && streq(same->name, t->name) ? same : group_find_task(other, t->name);
}
/* Returns the longest kill_timeout of the group's tasks. */
nsec_t group_kill_timeout(const struct task_group *g);
/* Returns whether stopping an allocation may take longer than its update may. `g` may be NULL. */
bool group_outlasts_deadline(const struct task_group *g);
/* Groups get the counts of those of their name in `old`, tasks the resources. -ENOMEM. */
int job_preserve(struct arena *a, struct job *j, const struct job *old, bool counts,
                 bool resources);
/* After which time without its servers a client ends the group's allocations; 0: never. */
static inline nsec_t group_stop_after(const struct task_group *g)
{
    return MAX(g->disconnect ? g->disconnect->stop_on_client_after
                             : g->stop_after_client_disconnect,
               (nsec_t)0);
}
/* After which time an allocation of the group is ended; 0: never. */
static inline nsec_t group_max_run(const struct job *j, const struct task_group *g)
{
    return job_type_is_batch(j->type) ? MAX(g->max_run_duration, (nsec_t)0) : 0;
}

/* These read the migrate block of a group, which may be NULL. */
static inline int64_t group_max_migrations(const struct task_group *g)
{
    return g && g->migrate ? g->migrate->max_parallel : 1;
}
static inline bool group_starts_first(const struct task_group *g)
{
    return g && g->migrate && g->migrate->start_first == 1;
}
