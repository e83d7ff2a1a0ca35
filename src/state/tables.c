// SPDX-License-Identifier: Apache-2.0
#include "state/tables.h"

#include "base/hash.h"
#include "model/csi.h"
#include "model/diagnosis.h"
#include "model/enrollment.h"
#include "model/job_wait.h"
#include "model/table.h"
#include "model/instance.h"
#include "model/move.h"
#include "model/volume.h"

#define S struct node_usage
static const struct field node_usage_fields[] = {
    F(1, node_id, "NodeID", NULL, FT_UUID, CHG_NONE),
    F(2, cpu, "CPU", NULL, FT_INT, CHG_NONE),
    F(3, memory_mb, "MemoryMB", NULL, FT_INT, CHG_NONE),
    F(4, disk_mb, "DiskMB", NULL, FT_INT, CHG_NONE),
    F(5, allocs, "Allocs", NULL, FT_INT, CHG_NONE),
    F(6, live_cpu, "LiveCPU", NULL, FT_INT, CHG_NONE),
    F(7, live_memory_mb, "LiveMemoryMB", NULL, FT_INT, CHG_NONE),
    F(8, live_disk_mb, "LiveDiskMB", NULL, FT_INT, CHG_NONE),
    F(9, live_allocs, "LiveAllocs", NULL, FT_INT, CHG_NONE),
};
SCHEMA(node_usage_schema, "NodeUsage", node_usage_fields);
#undef S

#define S struct job_stats
static const struct field job_stats_fields[] = {
    F(1, ns, "Namespace", NULL, FT_STR, CHG_NONE),
    F(2, job_id, "JobID", NULL, FT_STR, CHG_NONE),
    F(3, allocs, "Allocs", NULL, FT_INT, CHG_NONE),
    F(4, live_allocs, "LiveAllocs", NULL, FT_INT, CHG_NONE),
    F(5, evals, "Evals", NULL, FT_INT, CHG_NONE),
    F(6, live_evals, "LiveEvals", NULL, FT_INT, CHG_NONE),
    F(7, migrating, "Migrating", NULL, FT_UINT, CHG_NONE),
    F(8, job_versions, "JobVersions", NULL, FT_UINT, CHG_NONE),
    F(9, job_create_indexes, "JobCreateIndexes", NULL, FT_UINT, CHG_NONE),
    F(10, rebalancing, "Rebalancing", NULL, FT_UINT, CHG_NONE),
};
SCHEMA(job_stats_schema, "JobStats", job_stats_fields);
#undef S

#define S struct quota_sum
static const struct field quota_sum_fields[] = {
    F(1, quota, "Quota", NULL, FT_STR, CHG_NONE),
    F(2, allocs, "Allocs", NULL, FT_INT, CHG_NONE),
    F(3, used.of[QUOTA_CPU], "CPU", NULL, FT_INT, CHG_NONE),
    F(4, used.of[QUOTA_CORES], "Cores", NULL, FT_INT, CHG_NONE),
    F(5, used.of[QUOTA_MEMORY], "MemoryMB", NULL, FT_INT, CHG_NONE),
    F(6, used.of[QUOTA_MEMORY_MAX], "MemoryMaxMB", NULL, FT_INT, CHG_NONE),
    F(7, variables, "VariablesBytes", NULL, FT_INT, CHG_NONE),
    F(8, used.of[QUOTA_DIMENSIONS], "Devices1", NULL, FT_INT, CHG_NONE),
    F(9, used.of[QUOTA_DIMENSIONS + 1], "Devices2", NULL, FT_INT, CHG_NONE),
    F(10, used.of[QUOTA_DIMENSIONS + 2], "Devices3", NULL, FT_INT, CHG_NONE),
    F(11, used.of[QUOTA_DIMENSIONS + 3], "Devices4", NULL, FT_INT, CHG_NONE),
    F(12, used.of[QUOTA_DIMENSIONS + 4], "Devices5", NULL, FT_INT, CHG_NONE),
    F(13, used.of[QUOTA_DIMENSIONS + 5], "Devices6", NULL, FT_INT, CHG_NONE),
    F(14, used.of[QUOTA_DIMENSIONS + 6], "Devices7", NULL, FT_INT, CHG_NONE),
    F(15, used.of[QUOTA_DIMENSIONS + 7], "Devices8", NULL, FT_INT, CHG_NONE),
    F(16, used.of[QUOTA_DISK], "DiskMB", NULL, FT_INT, CHG_NONE),
    F(17, volumes, "VolumesBytes", NULL, FT_INT, CHG_NONE),
};
SCHEMA(quota_sum_schema, "QuotaSum", quota_sum_fields);
#undef S

/* Extractors: one line each for "the field of the struct as a key". */
#define DATA(o, type) ((const struct type *)record_of(o)->data)
#define KEY_UUID(name, type, member)                                                               \
    static size_t name(const struct obj *o, char *out)                                             \
    {                                                                                              \
        const struct uuid *u = &DATA(o, type)->member;                                             \
        return uuid_is_zero(u) ? STORE_NO_KEY : key_bytes(out, 0, u->b, sizeof(u->b));             \
    }
#define KEY_ID(name, type, member)                                                                 \
    static size_t name(const struct obj *o, char *out)                                             \
    {                                                                                              \
        return key_text(out, key_text(out, 0, DATA(o, type)->ns), DATA(o, type)->member);          \
    }
#define KEY_TEXT(name, type, member)                                                               \
    static size_t name(const struct obj *o, char *out)                                             \
    {                                                                                              \
        return key_text(out, 0, DATA(o, type)->member);                                            \
    }

KEY_UUID(node_by_id, node, id)
KEY_TEXT(node_by_class, node, computed_class)
KEY_ID(job_by_id, job, id)
KEY_ID(summary_by_id, job_summary, job_id)
KEY_UUID(alloc_by_id, allocation, id)
KEY_UUID(alloc_by_node, allocation, node_id)
KEY_ID(alloc_by_job, allocation, job_id)
KEY_UUID(alloc_by_eval, allocation, eval_id)
KEY_UUID(alloc_by_deployment, allocation, deployment_id)
KEY_UUID(eval_by_id, evaluation, id)
KEY_ID(eval_by_job, evaluation, job_id)
KEY_UUID(deployment_by_id, deployment, id)
KEY_ID(deployment_by_job, deployment, job_id)
KEY_ID(launch_by_id, periodic_launch, id)
KEY_UUID(usage_by_node, node_usage, node_id)
KEY_ID(stats_by_job, job_stats, job_id)
KEY_TEXT(sum_by_quota, quota_sum, quota)
KEY_ID(submission_by_job, job_submission, job_id)
KEY_ID(scaling_by_job, job_scaling, job_id)
KEY_ID(service_by_id, service_registration, id)
KEY_ID(service_by_name, service_registration, name)
KEY_UUID(service_by_alloc, service_registration, alloc_id)
KEY_ID(service_by_job, service_registration, job_id)
KEY_UUID(token_by_secret, acl_token, secret_id)
KEY_UUID(one_time_token_by_accessor, one_time_token, accessor_id)
KEY_UUID(one_time_token_by_secret, one_time_token, secret_id)
KEY_TEXT(role_by_name, acl_role, name)
KEY_ID(variable_by_path, variable, path)
KEY_UUID(root_key_by_id, root_key, id)
KEY_UUID(volume_by_id, volume, id)
KEY_UUID(volume_by_node, volume, node_id)
KEY_UUID(claim_by_id, volume_claim, id)
KEY_ID(claim_by_job, volume_claim, job_id)
KEY_UUID(claim_by_volume, volume_claim, volume_id)
KEY_UUID(join_token_by_id, join_token, id)
KEY_UUID(certificate_by_key, client_certificate, key_id)
KEY_ID(causes_by_job, cause_record, job_id)
KEY_TEXT(csi_plugin_by_id, csi_plugin, id)
KEY_ID(csi_volume_by_id, csi_volume, id)
KEY_UUID(csi_owner_by_id, csi_owner, id)
KEY_UUID(csi_claim_by_id, csi_claim, id)
KEY_ID(csi_claim_by_volume, csi_claim, volume_id)
KEY_UUID(csi_claim_by_alloc, csi_claim, alloc_id)
KEY_UUID(csi_claim_by_node, csi_claim, node_id)
KEY_UUID(csi_claim_by_controller, csi_claim, controller_id)
KEY_UUID(move_by_id, move, id)
KEY_UUID(move_by_source, move, source_id)
KEY_UUID(reservation_by_node, reservation, node_id)

static size_t object_by_key(const struct object_kind *kind, const struct obj *o, char *out)
{
    const struct object_key key = object_key_of(kind, record_of(o)->data);
    if (kind->has_id)
        return uuid_is_zero(&key.id) ? STORE_NO_KEY : key_bytes(out, 0, key.id.b, sizeof(key.id.b));
    return key_text(out, key.ns ? key_text(out, 0, key.ns) : 0, key.name);
}

#define KIND(type, ...)                                                                            \
    static size_t type##_by_key(const struct obj *o, char *out)                                    \
    {                                                                                              \
        return object_by_key(&type##_kind, o, out);                                                \
    }
#include "model/kinds.def"

static size_t job_everywhere(const struct obj *o, char *out)
{
    const struct job *j = DATA(o, job);
    /* What was launched is for the nodes of its time. */
    bool launched = j->type == JOB_SYSBATCH && !isempty(j->parent_id);
    bool wanted = job_runs_everywhere(j) && !j->stop && !job_is_template(j) && !launched;
    return wanted ? job_by_id(o, out) : STORE_NO_KEY;
}

static size_t node_with_csi_plugins(const struct obj *o, char *out)
{
    const struct node *n = DATA(o, node);
    return n->csi_nodes.n || n->csi_controllers.n ? node_by_id(o, out) : STORE_NO_KEY;
}

static size_t job_with_csi_plugins(const struct obj *o, char *out)
{
    return job_has_csi_plugin(DATA(o, job)) ? job_by_id(o, out) : STORE_NO_KEY;
}

struct key key_of_token(const char *ns, const char *parent_id, const char *token)
{
    struct key k = key_of_id(ns, parent_id);
    k.n = key_be64(k.b, k.n, hash_bytes(token, strlen(token), 0));
    return k;
}

static size_t job_by_token(const struct obj *o, char *out)
{
    const struct job *j = DATA(o, job);
    if (isempty(j->idempotency_token))
        return STORE_NO_KEY;
    const struct key k = key_of_token(j->ns, j->parent_id, j->idempotency_token);
    return k.n > STORE_KEY_MAX ? STORE_NO_KEY : key_bytes(out, 0, k.b, k.n);
}

static size_t summary_by_queue(const struct obj *o, char *out)
{
    const struct job_wait *w = DATA(o, job_summary)->wait;
    if (!job_wait_is_in_queue(w))
        return STORE_NO_KEY;
    size_t n = key_text(out, key_text(out, 0, DATA(o, job_summary)->ns), w->parent_id);
    n = key_be64(out, key_be64(out, key_be64(out, n, (uint64_t)w->state), ~(uint64_t)w->priority),
                 w->age);
    return n > STORE_KEY_MAX ? STORE_NO_KEY : n;
}

static size_t dependency_by_awaited(const struct obj *o, char *out)
{
    return key_be64(out, key_be64(out, 0, DATA(o, job_dependency)->awaited),
                    DATA(o, job_dependency)->waiting);
}

static size_t dependency_by_waiting(const struct obj *o, char *out)
{
    return key_be64(out, 0, DATA(o, job_dependency)->waiting);
}

/* A job's ID may fill a key by itself. The create index keeps jobs with equal hashes apart. */
struct key key_of_instances(uint64_t job_create_index, const char *job_id)
{
    struct key k;
    k.n = key_be64(k.b, key_be64(k.b, 0, job_create_index),
                   hash_bytes(job_id, strlen(nonull(job_id)), 0));
    return k;
}

struct key key_of_instance(const struct instance *i)
{
    struct key k = key_of_instances(i->job_create_index, i->job_id);
    k.n = key_be64(k.b, k.n, hash_bytes(i->name, strlen(nonull(i->name)), i->is_canary));
    k.n = key_bytes(k.b, k.n, i->node_id.b, sizeof(i->node_id.b));
    return k;
}

static size_t instance_by_id(const struct obj *o, char *out)
{
    const struct key k = key_of_instance(DATA(o, instance));
    return key_bytes(out, 0, k.b, k.n);
}

struct key key_of_reservation(const struct reservation *r)
{
    return key_of_instance(&(struct instance){
        r->job_create_index, .job_id = r->job_id, .name = r->name, .is_canary = r->is_canary,
        .node_id = r->is_per_node ? r->node_id : (struct uuid){{0}}});
}

static size_t reservation_by_instance(const struct obj *o, char *out)
{
    const struct key k = key_of_reservation(DATA(o, reservation));
    return key_bytes(out, 0, k.b, k.n);
}

static size_t instance_by_node(const struct obj *o, char *out)
{
    const struct instance *i = DATA(o, instance);
    const struct uuid *node = i->disk ? &i->disk->node_id : &i->node_id;
    return uuid_is_zero(node) ? STORE_NO_KEY : key_bytes(out, 0, node->b, sizeof(node->b));
}

static size_t alloc_in_turns(const struct obj *o, char *out)
{
    return DATA(o, allocation)->turn ? alloc_by_job(o, out) : STORE_NO_KEY;
}

static size_t volume_user_key(char *out, const char *ns, const char *job_id, const char *instance)
{
    const size_t n = key_text(out, key_text(out, 0, ns), job_id);
    return key_be64(out, n, (uint64_t)alloc_name_index(nonull(instance)));
}

struct key key_of_volume_user(const char *ns, const char *job_id, const char *instance)
{
    struct key k;
    k.n = volume_user_key(k.b, ns, job_id, instance);
    return k;
}

static size_t alloc_with_host_volumes(const struct obj *o, char *out)
{
    const struct allocation *x = DATA(o, allocation);
    return x->job && x->job->type == JOB_SERVICE &&
                   group_has_host_volume(job_find_group(x->job, x->task_group))
               ? volume_user_key(out, x->ns, x->job_id, x->name)
               : STORE_NO_KEY;
}

static size_t volume_name_key(char *out, const char *name)
{
    return key_be64(out, 0, hash_bytes(name, strlen(name), 0));
}

struct key key_of_volume_name(const char *name)
{
    struct key k;
    k.n = volume_name_key(k.b, name);
    return k;
}

static size_t volume_with_former_users(const struct obj *o, char *out)
{
    const struct volume *v = DATA(o, volume);
    return v->former_users.n ? volume_name_key(out, nonull(v->name)) : STORE_NO_KEY;
}

static size_t deployment_active(const struct obj *o, char *out)
{
    return deployment_terminal(DATA(o, deployment)) ? STORE_NO_KEY : deployment_by_job(o, out);
}

static size_t move_by_return(const struct obj *o, char *out)
{
    const struct move *m = DATA(o, move);
    return m->cause == MOVE_RETURN && !uuid_eq(&m->target_id, &m->source_id)
               ? key_bytes(out, 0, m->target_id.b, sizeof(m->target_id.b))
               : STORE_NO_KEY;
}

static size_t move_with_volumes(const struct obj *o, char *out)
{
    const struct move *m = DATA(o, move);
    return m->volumes.n && (!move_has_ended(m) || m->claims_volumes) ? key_text(out, 0, m->ns)
                                                                     : STORE_NO_KEY;
}

static size_t version_by_id(const struct obj *o, char *out)
{
    return key_be64(out, job_by_id(o, out), ~DATA(o, job)->version);
}

static size_t submission_by_version(const struct obj *o, char *out)
{
    return key_be64(out, submission_by_job(o, out), ~DATA(o, job_submission)->version);
}

static size_t the_only_one(const struct obj *o, char *out)
{
    return key_bytes(out, 0, "1", 1);
}

static const struct store_index node_indexes[] = {{"class", node_by_class},
                                                  {"csi", node_with_csi_plugins}};
static const struct store_index job_indexes[] = {
    {"everywhere", job_everywhere}, {"token", job_by_token}, {"csi", job_with_csi_plugins}};
static const struct store_index summary_indexes[] = {{"queue", summary_by_queue}};
static const struct store_index dependency_indexes[] = {{"waiting", dependency_by_waiting}};
static const struct store_index alloc_indexes[] = {
    {"node", alloc_by_node},   {"job", alloc_by_job},
    {"eval", alloc_by_eval},   {"deployment", alloc_by_deployment},
    {"turns", alloc_in_turns}, {"volumes", alloc_with_host_volumes}};
static const struct store_index instance_indexes[] = {{"node", instance_by_node}};
static const struct store_index move_indexes[] = {
    {"source", move_by_source}, {"return", move_by_return}, {"volumes", move_with_volumes}};
static const struct store_index reservation_indexes[] = {{"node", reservation_by_node}};
static const struct store_index eval_indexes[] = {{"job", eval_by_job}};
static const struct store_index deployment_indexes[] = {{"job", deployment_by_job},
                                                        {"active", deployment_active}};
static const struct store_index service_indexes[] = {
    {"name", service_by_name}, {"alloc", service_by_alloc}, {"job", service_by_job}};
static const struct store_index token_indexes[] = {{"secret", token_by_secret}};
static const struct store_index one_time_indexes[] = {{"secret", one_time_token_by_secret}};
static const struct store_index role_indexes[] = {{"name", role_by_name}};
static const struct store_index volume_indexes[] = {{"node", volume_by_node},
                                                    {"former_users", volume_with_former_users}};
static const struct store_index claim_indexes[] = {{"job", claim_by_job},
                                                   {"volume", claim_by_volume}};
static const struct store_index csi_claim_indexes[] = {{"volume", csi_claim_by_volume},
                                                       {"alloc", csi_claim_by_alloc},
                                                       {"node", csi_claim_by_node},
                                                       {"controller", csi_claim_by_controller}};

const struct store_table state_tables[STATE_TABLE_MAX] = {
    [TABLE_NODES] = {"nodes", node_by_id, node_indexes, ARRAY_LEN(node_indexes)},
    [TABLE_JOBS] = {"jobs", job_by_id, job_indexes, ARRAY_LEN(job_indexes)},
    [TABLE_JOB_VERSIONS] = {"job_version", version_by_id, NULL, 0},
    [TABLE_JOB_SUMMARIES] = {"job_summary", summary_by_id, summary_indexes,
                             ARRAY_LEN(summary_indexes)},
    [TABLE_ALLOCS] = {"allocs", alloc_by_id, alloc_indexes, ARRAY_LEN(alloc_indexes)},
    [TABLE_EVALS] = {"evals", eval_by_id, eval_indexes, ARRAY_LEN(eval_indexes)},
    [TABLE_DEPLOYMENTS] = {"deployment", deployment_by_id, deployment_indexes,
                           ARRAY_LEN(deployment_indexes)},
    [TABLE_SCHEDULER_CONFIG] = {"scheduler_config", the_only_one, NULL, 0},
    [TABLE_PERIODIC_LAUNCHES] = {"periodic_launch", launch_by_id, NULL, 0},
    [TABLE_NODE_USAGE] = {"node_usage", usage_by_node, NULL, 0},
    [TABLE_JOB_STATS] = {"job_stats", stats_by_job, NULL, 0},
    [TABLE_QUOTA_SUMS] = {"quota_usage", sum_by_quota, NULL, 0},
    [TABLE_AUTOPILOT_CONFIG] = {"autopilot-config", the_only_one, NULL, 0},
    [TABLE_JOB_SUBMISSIONS] = {"job_submission", submission_by_version, NULL, 0},
    [TABLE_JOB_SCALING] = {"scaling_event", scaling_by_job, NULL, 0},
    [TABLE_SERVICES] = {"service_registrations", service_by_id, service_indexes,
                        ARRAY_LEN(service_indexes)},
    [TABLE_ONE_TIME_TOKENS] = {"one_time_token", one_time_token_by_accessor, one_time_indexes,
                               ARRAY_LEN(one_time_indexes)},
    [TABLE_ACL_BOOTSTRAP] = {"acl_token_bootstrap", the_only_one, NULL, 0},
    [TABLE_VARIABLES] = {"variables", variable_by_path, NULL, 0},
    [TABLE_ROOT_KEYS] = {"root_keys", root_key_by_id, NULL, 0},
    [TABLE_VOLUMES] = {"host_volumes", volume_by_id, volume_indexes, ARRAY_LEN(volume_indexes)},
    [TABLE_VOLUME_CLAIMS] = {"task_group_host_volume_claim", claim_by_id, claim_indexes,
                             ARRAY_LEN(claim_indexes)},
    [TABLE_CLUSTER_CA] = {"cluster_ca", the_only_one, NULL, 0},
    [TABLE_JOIN_TOKENS] = {"join_tokens", join_token_by_id, NULL, 0},
    [TABLE_CLIENT_CERTIFICATES] = {"client_certificates", certificate_by_key, NULL, 0},
    [TABLE_CAUSE_RECORDS] = {"cause_records", causes_by_job, NULL, 0},
    [TABLE_JOB_DEPENDENCIES] = {"job_dependencies", dependency_by_awaited, dependency_indexes,
                                ARRAY_LEN(dependency_indexes)},
    [TABLE_CSI_PLUGINS] = {"csi_plugins", csi_plugin_by_id, NULL, 0},
    [TABLE_CSI_VOLUMES] = {"csi_volumes", csi_volume_by_id, NULL, 0},
    [TABLE_CSI_CLAIMS] = {"csi_claims", csi_claim_by_id, csi_claim_indexes,
                          ARRAY_LEN(csi_claim_indexes)},
    [TABLE_CSI_OWNERS] = {"csi_owners", csi_owner_by_id, NULL, 0},
    [TABLE_INSTANCES] = {"instances", instance_by_id, instance_indexes,
                         ARRAY_LEN(instance_indexes)},
    [TABLE_MOVES] = {"moves", move_by_id, move_indexes, ARRAY_LEN(move_indexes)},
    [TABLE_RESERVATIONS] = {"reservations", reservation_by_instance, reservation_indexes,
                            ARRAY_LEN(reservation_indexes)},
#define KIND(type, NAME, table_name, ...) [TABLE_##NAME] = {table_name, type##_by_key},
#include "model/kinds.def"
    [TABLE_ACL_TOKENS].indexes = token_indexes,
    [TABLE_ACL_TOKENS].n_indexes = ARRAY_LEN(token_indexes),
    [TABLE_ACL_ROLES].indexes = role_indexes,
    [TABLE_ACL_ROLES].n_indexes = ARRAY_LEN(role_indexes),
};

#define STORED(type)                                                                               \
    &type##_schema, offsetof(struct type, create_index), offsetof(struct type, modify_index), false
const struct table_def table_defs[STATE_TABLE_MAX] = {
    [TABLE_NODES] = {STORED(node)},
    [TABLE_JOBS] = {STORED(job)},
    [TABLE_JOB_VERSIONS] = {STORED(job)},
    [TABLE_JOB_SUMMARIES] = {STORED(job_summary)},
    [TABLE_ALLOCS] = {STORED(allocation)},
    [TABLE_EVALS] = {STORED(evaluation)},
    [TABLE_DEPLOYMENTS] = {STORED(deployment)},
    [TABLE_SCHEDULER_CONFIG] = {STORED(scheduler_config)},
    [TABLE_PERIODIC_LAUNCHES] = {STORED(periodic_launch)},
    [TABLE_NODE_USAGE] = {&node_usage_schema, 0, 0, true},
    [TABLE_JOB_STATS] = {&job_stats_schema, 0, 0, true},
    [TABLE_QUOTA_SUMS] = {&quota_sum_schema, 0, 0, true},
    [TABLE_AUTOPILOT_CONFIG] = {STORED(autopilot_config)},
    [TABLE_JOB_SUBMISSIONS] = {&job_submission_schema,
                               offsetof(struct job_submission, job_modify_index),
                               offsetof(struct job_submission, job_modify_index), false},
    [TABLE_JOB_SCALING] = {STORED(job_scaling)},
    [TABLE_SERVICES] = {STORED(service_registration)},
    [TABLE_ONE_TIME_TOKENS] = {STORED(one_time_token)},
    [TABLE_ACL_BOOTSTRAP] = {STORED(acl_bootstrap)},
    [TABLE_VARIABLES] = {STORED(variable)},
    [TABLE_ROOT_KEYS] = {STORED(root_key)},
    [TABLE_VOLUMES] = {STORED(volume)},
    [TABLE_VOLUME_CLAIMS] = {STORED(volume_claim)},
    [TABLE_CLUSTER_CA] = {STORED(cluster_ca)},
    [TABLE_JOIN_TOKENS] = {STORED(join_token)},
    [TABLE_CLIENT_CERTIFICATES] = {STORED(client_certificate)},
    [TABLE_CAUSE_RECORDS] = {STORED(cause_record)},
    [TABLE_JOB_DEPENDENCIES] = {STORED(job_dependency)},
    [TABLE_CSI_PLUGINS] = {STORED(csi_plugin)},
    [TABLE_CSI_VOLUMES] = {STORED(csi_volume)},
    [TABLE_CSI_CLAIMS] = {STORED(csi_claim)},
    [TABLE_CSI_OWNERS] = {STORED(csi_owner)},
    [TABLE_INSTANCES] = {STORED(instance)},
    [TABLE_MOVES] = {STORED(move)},
    [TABLE_RESERVATIONS] = {STORED(reservation)},
#define KIND(type, NAME, ...) [TABLE_##NAME] = {STORED(type), &type##_kind},
#include "model/kinds.def"
};

struct record *table_get(const struct snap *v, enum state_table t, const struct key *k)
{
    struct obj *o = k->n > STORE_KEY_MAX ? NULL : snap_get(v, t, key_str(k));
    return o ? record_of(o) : NULL;
}
