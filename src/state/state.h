// SPDX-License-Identifier: Apache-2.0
/* The cluster's state: what the Raft log has said so far. Changed in one place only, the FSM's
 * apply on the core loop; read everywhere else from pinned snapshots, without locks. Everything
 * returned is immutable and lives as long as the pin; what must outlive it takes state_ref(). */
#pragma once
#include "model/access.h"
#include "model/cluster.h"
#include "model/eval.h"
#include "model/job_history.h"
#include "model/kinds.h"
#include "model/login.h"
#include "model/registration.h"
#include "model/variable.h"
#include "model/volume.h"
#include "state/store.h"

/* Numbers are part of the snapshot format: never reused. */
enum state_table {
    TABLE_NODES,
    TABLE_JOBS,
    TABLE_JOB_VERSIONS,
    TABLE_JOB_SUMMARIES,
    TABLE_ALLOCS,
    TABLE_EVALS,
    TABLE_DEPLOYMENTS,
    TABLE_SCHEDULER_CONFIG = 8,
    TABLE_PERIODIC_LAUNCHES,
    TABLE_NODE_USAGE, /* derived from allocations: struct node_usage */
    TABLE_JOB_STATS,  /* derived from allocations and evaluations: struct job_stats */
    TABLE_AUTOPILOT_CONFIG = 13,
    TABLE_JOB_SUBMISSIONS,
    TABLE_JOB_SCALING,
    TABLE_SERVICES,
    TABLE_ONE_TIME_TOKENS = 22,
    TABLE_ACL_BOOTSTRAP = 26,
    TABLE_VARIABLES = 23,
    TABLE_ROOT_KEYS,
    TABLE_QUOTA_SUMS = 27, /* derived from what they count: struct quota_sum */
    TABLE_VOLUMES,
    TABLE_VOLUME_CLAIMS,
    TABLE_CLUSTER_CA, /* See state/enrollment.h for this table and the next two. */
    TABLE_JOIN_TOKENS,
    TABLE_CLIENT_CERTIFICATES,
    TABLE_CAUSE_RECORDS,    /* See state/cause_records.h. */
    TABLE_JOB_DEPENDENCIES, /* See state/job_waits.h. */
    TABLE_CSI_PLUGINS,      /* See state/csi.h for this table and the next three. */
    TABLE_CSI_VOLUMES,
    TABLE_CSI_CLAIMS,
    TABLE_CSI_OWNERS,
    TABLE_INSTANCES, /* See state/instances.h. */
    TABLE_MOVES,     /* See state/moves.h for this table and the next. */
    TABLE_RESERVATIONS,
#define KIND(type, NAME, table_name, table, ...) TABLE_##NAME = (table),
#include "model/kinds.def"
    STATE_TABLE_MAX = NEXT_TABLE
};
/* Index numbers within a table; 0 (STATE_BY_ID) is the primary key. */
enum state_index {
    STATE_BY_ID = STORE_PRIMARY,
    NODES_BY_CLASS = 1,  /* computed class */
    JOBS_EVERYWHERE = 1, /* of these, by namespace and id, those that are to run */
    JOBS_BY_TOKEN,       /* This and the next two are for state/job_waits.h. */
    SUMMARIES_BY_QUEUE = 1,
    DEPENDENCIES_BY_WAITING = 1,
    ALLOCS_BY_NODE = 1,
    ALLOCS_BY_JOB,
    ALLOCS_BY_EVAL,
    ALLOCS_BY_DEPLOYMENT,
    ALLOCS_IN_TURNS,          /* of these, by job, those that have or want one */
    ALLOCS_WITH_HOST_VOLUMES, /* It has those of services, by key_of_volume_user(). */
    EVALS_BY_JOB = 1,
    DEPLOYMENTS_BY_JOB = 1,
    DEPLOYMENTS_ACTIVE, /* of these, by job, those that are not over */
    SERVICES_BY_NAME = 1,
    SERVICES_BY_ALLOC,
    SERVICES_BY_JOB,
    TOKENS_BY_SECRET = 1,
    ONE_TIME_TOKENS_BY_SECRET = 1,
    ROLES_BY_NAME = 1,
    VOLUMES_BY_NODE = 1,
    VOLUMES_WITH_FORMER_USERS, /* It has them by key_of_volume_name(). */
    CLAIMS_BY_JOB = 1,
    CLAIMS_BY_VOLUME,
    NODES_WITH_CSI_PLUGINS = NODES_BY_CLASS + 1, /* The rest are for state/csi.h. */
    JOBS_WITH_CSI_PLUGINS = JOBS_BY_TOKEN + 1,
    CSI_CLAIMS_BY_VOLUME = 1,
    CSI_CLAIMS_BY_ALLOC,
    CSI_CLAIMS_BY_NODE,
    CSI_CLAIMS_BY_CONTROLLER,
    INSTANCES_BY_NODE = 1,
    MOVES_BY_SOURCE = 1,
    MOVES_BY_RETURN,
    MOVES_WITH_VOLUMES, /* Its key is the namespace. */
    RESERVATIONS_BY_NODE = 1,
};

/* Sums over the node's allocations: those that hold resources (alloc_holds_resources), and of these
 * the live ones, that is without those told to stop. */
struct node_usage {
    struct uuid node_id;
    int64_t cpu, memory_mb, disk_mb, allocs;
    int64_t live_cpu, live_memory_mb, live_disk_mb, live_allocs;
};
/* What the living allocations, variables and volumes of the namespaces with that quota hold
 * together. */
struct quota_sum {
    const char *quota;
    int64_t allocs, variables; /* variables: bytes, as they are sealed */
    int64_t volumes;           /* bytes: volume_quota_bytes() */
    struct quota_use used;
};
struct job_stats {
    const char *ns, *job_id;
    int64_t allocs, live_allocs, evals, live_evals; /* live: not terminal */
    /* These are sums over the live allocations, which may wrap around. */
    uint64_t migrating, rebalancing, job_versions, job_create_indexes;
};

struct state;
struct state *state_new(void);
struct state *state_free(struct state *st); /* nothing pinned, no watch left; accepts NULL */
/* Returns the memory of all objects that were ever stored. Only the core loop may call it. */
uint64_t state_bytes_written(const struct state *st);

/* --- snapshots, any thread --- */
struct snap *state_pin(struct state *st);
static inline void state_unpin(struct snap *v) /* NULL allowed */
{
    store_unpin(v);
}
static inline void state_unpin_p(struct snap **v)
{
    store_unpin(*v);
}
#define cleanup_snap __attribute__((cleanup(state_unpin_p)))
/* Any object returned below, and an allocation's job: keep it beyond the pin. */
const void *state_ref(const void *object);
const void *state_unref(const void *object); /* NULL in, NULL out */
/* A number that no other object has or had in this process, and a higher one for one made later;
 * 0 for NULL. */
uint64_t state_serial(const void *object);
/* Returns the memory of the object, without an allocation's job, or 0 for NULL. */
size_t state_object_bytes(const void *object);
/* The object in msgpack, made once and kept as long as the object; empty when memory is short. Any
 * thread; fits model_msgpack_shared(). */
struct str state_msgpack(const struct schema *s, const void *object);

/* --- one object; NULL: there is none --- */
const struct node *state_get_node(const struct snap *v, const struct uuid *id);
/* A loop that looks up the node of each live allocation calls this with its index. */
void state_fetch_nodes_ahead(const struct snap *v, const struct objs *allocs, size_t i);
const struct job *state_get_job(const struct snap *v, const char *ns, const char *id);
const struct job *state_get_job_version(const struct snap *v, const char *ns, const char *id,
                                        uint64_t version);
/* Returns the job that has launched this one. That is NULL after the parent was purged, even if
 * another job has been registered under its ID since. */
const struct job *state_parent_of(const struct snap *v, const struct job *child);
const struct job_submission *state_get_job_submission(const struct snap *v, const char *ns,
                                                      const char *id, uint64_t version);
const struct job_scaling *state_get_job_scaling(const struct snap *v, const char *ns,
                                                const char *id);
const struct job_summary *state_get_job_summary(const struct snap *v, const char *ns,
                                                const char *id);
const struct allocation *state_get_alloc(const struct snap *v, const struct uuid *id);
/* Returns whether an evaluation of the job is pending or blocked. */
bool state_job_awaits_placement(const struct snap *v, const struct job *j);
/* Returns whether the deployment of this version is under way. */
bool state_job_is_deploying(const struct snap *v, const struct job *j);
/* Returns NULL unless the deployment of this version has failed. The result is then the newer one
 * of state_revert_target() and the earlier version in which `x`, which may be NULL, was healthy. */
const struct job *state_version_before_failure(const struct snap *v, const struct job *j,
                                               const struct allocation *x);
const struct evaluation *state_get_eval(const struct snap *v, const struct uuid *id);
const struct deployment *state_get_deployment(const struct snap *v, const struct uuid *id);
/* Returns the newest stable version of the job, which auto_revert restores, or NULL. */
const struct job *state_revert_target(const struct snap *v, const struct deployment *d);
/* Returns the version of the job that the allocation names, or NULL. A version that is no longer
 * in the job's history is still found while another allocation has it. */
const struct job *state_job_of_alloc(const struct snap *v, const struct allocation *a);
/* The job's one with the highest create index. */
const struct deployment *state_latest_deployment(const struct snap *v, const char *ns,
                                                 const char *job_id);
/* Of a kind of model/kinds.h. Some are always there: the namespace "default", the node pools
 * "default" and "all". */
const void *state_get_named(const struct snap *v, enum state_table table, const char *name);
/* Returns an object of any kind of model/kinds.h, whatever its type of key. */
const void *state_get_object(const struct snap *v, const struct object_kind *kind,
                             struct object_key key);
static inline const struct namespace *state_get_namespace(const struct snap *v, const char *name)
{
    return state_get_named(v, TABLE_NAMESPACES, name);
}
static inline const struct node_pool *state_get_node_pool(const struct snap *v, const char *name)
{
    return state_get_named(v, TABLE_NODE_POOLS, name);
}
static inline const struct quota *state_get_quota(const struct snap *v, const char *name)
{
    return state_get_named(v, TABLE_QUOTAS, name);
}
/* Of the namespace; NULL: it has none. */
const struct quota *state_quota_of(const struct snap *v, const char *ns);
struct quota_sum state_quota_sum(const struct snap *v, const char *quota);
static inline struct quota_use state_quota_used(const struct snap *v, const char *quota)
{
    return state_quota_sum(v, quota).used;
}
const struct service_registration *state_get_service(const struct snap *v, const char *ns,
                                                     const char *id);
const struct acl_token *state_get_token(const struct snap *v, const struct uuid *accessor);
const struct acl_token *state_get_token_by_secret(const struct snap *v, const struct uuid *secret);
/* By the accessor of the token that it becomes. */
const struct one_time_token *state_get_one_time_token(const struct snap *v,
                                                      const struct uuid *accessor);
const struct one_time_token *state_get_one_time_token_by_secret(const struct snap *v,
                                                                const struct uuid *secret);
const struct acl_role *state_get_role(const struct snap *v, const struct uuid *id);
const struct acl_role *state_get_role_by_name(const struct snap *v, const char *name);
const struct auth_method *state_get_auth_method(const struct snap *v, const char *name);
const struct binding_rule *state_get_binding_rule(const struct snap *v, const struct uuid *id);
/* Of the entry that made the first token; 0: there was none. */
uint64_t state_acl_bootstrap_index(const struct snap *v);
const struct variable *state_get_variable(const struct snap *v, const char *ns, const char *path);
const struct root_key *state_get_root_key(const struct snap *v, const struct uuid *id);
/* The active one; NULL: there is none yet. */
const struct root_key *state_active_root_key(const struct snap *v);
/* Returns what the clock showed when the state was restored from a snapshot, or 0. The indexes
 * continue from that time in milliseconds. */
static inline nsec_t state_restore_stamp(const struct snap *v)
{
    return (nsec_t)MIN(snap_restored(v), (uint64_t)(INT64_MAX / 2 / NSEC_MSEC)) * NSEC_MSEC;
}
/* Returns when the state was restored from a snapshot. It is 0 if that never happened, or if the
 * clock has been set back since. */
static inline nsec_t state_restore_time(const struct snap *v, nsec_t now)
{
    return state_restore_stamp(v) <= now ? state_restore_stamp(v) : 0;
}
/* Returns the region that all jobs name, or NULL if there is no job or they differ. */
const char *state_region(const struct snap *v);
/* Is there anything that this root key opens? NULL: that any does? */
bool state_is_sealed(const struct snap *v, const struct uuid *root_key);
const struct volume *state_get_volume(const struct snap *v, const struct uuid *id);
/* That the node knows by this name; NULL: there is none, or it is a configured one. */
const struct volume *state_volume_on(const struct snap *v, const struct node *n, const char *name);
/* Says what a node does with an allocation that a restore has brought back and that it no longer
 * runs. That waits while a volume is being located, and so keeps its room. It ends if the node's
 * copy of a volume may be an old one. The later values take precedence. */
enum revival { REVIVAL_STARTS, REVIVAL_WAITS, REVIVAL_ENDS };
enum revival state_revival_of(const struct snap *v, const struct allocation *x);
const struct volume_claim *state_get_volume_claim(const struct snap *v, const struct uuid *id);
/* Of the allocation that has or had this name; `name` is volume_source()'s. */
const struct volume_claim *state_volume_claim_of(const struct snap *v, const struct allocation *a,
                                                 const char *name);
const struct periodic_launch *state_get_launch(const struct snap *v, const char *ns,
                                               const char *id);
const struct scheduler_config *state_scheduler_config(const struct snap *v); /* never NULL */
const struct autopilot_config *state_autopilot_config(const struct snap *v); /* never NULL */
struct node_usage state_node_usage(const struct snap *v, const struct uuid *node_id);
/* Returns NULL if the job has neither allocations nor evaluations. */
const struct job_stats *state_get_job_stats(const struct snap *v, const char *ns, const char *id);
/* Returns whether a live allocation with the job's ID is marked for migration, or belongs to
 * another version or to a purged job. `j` must be the current version. */
bool state_has_outgoing_allocs(const struct snap *v, const struct job *j);

/* --- many: state_next() until NULL; the pointer has the table's type --- */
struct state_iter {
    struct trie_iter it;
};
const void *state_next(struct state_iter *it);
/* All that are left; faster than one by one. -ENOMEM. */
int state_collect(struct state_iter *it, struct arena *a, struct objs *l);
/* Whole tables in key order (UUIDs; namespace and id; name). */
void state_iter_none(struct state_iter *it);
void state_iter_all(struct state_iter *it, const struct snap *v, enum state_table table);
/* Tables keyed by UUID: text of 0 to 36 characters, dashes where they belong. -EINVAL: no prefix of
 * a UUID (then the iteration is empty). */
int state_iter_uuid_prefix(struct state_iter *it, const struct snap *v, enum state_table table,
                           const char *prefix);
/* Tables keyed by namespace and id; prefix NULL: all of the namespace. */
void state_iter_id_prefix(struct state_iter *it, const struct snap *v, enum state_table table,
                          const char *ns, const char *prefix);
void state_nodes_by_class(struct state_iter *it, const struct snap *v, const char *computed_class);
/* System and sysbatch jobs that are to run. */
void state_jobs_everywhere(struct state_iter *it, const struct snap *v);
void state_job_versions(struct state_iter *it, const struct snap *v, const char *ns,
                        const char *id); /* newest first */
void state_allocs_by_node(struct state_iter *it, const struct snap *v, const struct uuid *node_id);
/* Of all jobs that ever had this id: compare job_create_index where it matters. */
void state_allocs_by_job(struct state_iter *it, const struct snap *v, const char *ns,
                         const char *job_id);
void state_allocs_by_eval(struct state_iter *it, const struct snap *v, const struct uuid *eval_id);
void state_allocs_by_deployment(struct state_iter *it, const struct snap *v, const struct uuid *id);
/* With a `turn`, job by job. */
void state_allocs_in_turns(struct state_iter *it, const struct snap *v);
void state_evals_by_job(struct state_iter *it, const struct snap *v, const char *ns,
                        const char *job_id);
void state_deployments_by_job(struct state_iter *it, const struct snap *v, const char *ns,
                              const char *job_id);
void state_deployments_active(struct state_iter *it, const struct snap *v);
/* By namespace and name; ns NULL: all of them; the name may be the beginning of one. */
void state_services_by_prefix(struct state_iter *it, const struct snap *v, const char *ns,
                              const char *prefix);
void state_services_by_name(struct state_iter *it, const struct snap *v, const char *ns,
                            const char *name);
void state_services_by_alloc(struct state_iter *it, const struct snap *v, const struct uuid *id);
void state_services_by_job(struct state_iter *it, const struct snap *v, const char *ns,
                           const char *job_id);
void state_volumes_by_node(struct state_iter *it, const struct snap *v, const struct uuid *node_id);
void state_claims_by_job(struct state_iter *it, const struct snap *v, const char *ns,
                         const char *job_id);
void state_claims_by_volume(struct state_iter *it, const struct snap *v,
                            const struct uuid *volume_id);

/* --- what a blocking query waits for --- */
struct state_key {
    enum state_table table;
    int index;
    size_t n;
    char b[STORE_KEY_MAX];
};
struct state_key state_key_table(enum state_table table);
struct state_key state_key_uuid(enum state_table table, enum state_index index,
                                const struct uuid *id);
/* (namespace, id), or a single text with ns NULL. */
struct state_key state_key_text(enum state_table table, enum state_index index, const char *ns,
                                const char *id);
uint64_t state_index(const struct snap *v); /* of the last change */
/* Last raft index that changed what the key names, deletions included; 0: never. */
uint64_t state_key_index(const struct snap *v, const struct state_key *k);
/* Core loop; see store_watch_add. A watch is cancelled with store_watch_cancel. */
int state_watch(struct state *st, struct store_watch *w, const struct state_key *k,
                uint64_t min_index);
/* The feed for ledger, broker and event stream; items' objects through state_data(). After a
 * restore it is called with cause STATE_RESTORED and no items: start over from the snapshot. */
enum { STATE_RESTORED = -1 };
void state_listen(struct state *st, struct store_listener *l);
const void *state_data(const struct obj *o); /* NULL in, NULL out */
