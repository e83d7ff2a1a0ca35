// SPDX-License-Identifier: Apache-2.0
#include "server/apply/references.h"

#include <stdio.h>

#include "state/csi.h"
#include "state/instances.h"
#include "state/moves.h"

/* Describes a reference, and evaluates to true. */
#define FOUND(why, ...) (err_set(why, 0, __VA_ARGS__), true)

/* --- namespaces --- */

static bool namespace_has_jobs(const struct snap *snap, const void *ns, struct err *why)
{
    struct state_iter it;
    state_iter_id_prefix(&it, snap, TABLE_JOBS, ns, NULL);
    for (const struct job *j; (j = state_next(&it));)
        if (j->status != JOB_DEAD)
            return FOUND(why,
                         "namespace \"%s\" has non-terminal jobs: it contains at least one "
                         "non-terminal job \"%s\". All jobs "
                         "must be terminal in namespace before it can be deleted",
                         j->ns, j->id);
    return false;
}

/* The statistics also cover jobs that were purged. */
static const struct allocation *first_live_alloc(const struct snap *snap, const char *ns)
{
    struct state_iter jobs, allocs;
    state_iter_id_prefix(&jobs, snap, TABLE_JOB_STATS, ns, NULL);
    for (const struct job_stats *s; (s = state_next(&jobs));) {
        state_allocs_by_job(&allocs, snap, ns, s->job_id);
        for (const struct allocation *a; (a = state_next(&allocs));)
            if (!alloc_client_terminal(a))
                return a;
    }
    return NULL;
}

static bool namespace_has_objects(const struct snap *snap, const void *ns, struct err *why)
{
    struct state_iter it;
    FOR_EACH_KIND (kind) {
        if (!kind->namespace_offset)
            continue;
        state_iter_id_prefix(&it, snap, kind->table, ns, NULL);
        if (state_next(&it))
            return FOUND(why, "namespace \"%s\" contains at least one %s", (const char *)ns,
                         kind->text);
    }
    return false;
}

static bool namespace_has_allocs(const struct snap *snap, const void *ns, struct err *why)
{
    const struct allocation *a = first_live_alloc(snap, ns);
    return a && FOUND(why, "namespace \"%s\" has non-terminal allocations of job \"%s\"", a->ns,
                      a->job_id);
}

bool alloc_outlives_job(const struct snap *snap, const struct allocation *a)
{
    return !alloc_client_terminal(a) && !state_get_job(snap, a->ns, a->job_id);
}

bool namespace_is_emptying(const struct snap *snap, const char *ns)
{
    const struct allocation *a =
        namespace_has_jobs(snap, ns, NULL) ? NULL : first_live_alloc(snap, ns);
    return a && alloc_outlives_job(snap, a);
}

static bool namespace_has_volumes(const struct snap *snap, const void *ns, struct err *why)
{
    struct state_iter it;
    state_iter_all(&it, snap, TABLE_VOLUMES);
    for (const struct volume *v; (v = state_next(&it));)
        if (streq(v->ns, ns))
            return FOUND(why,
                         "namespace \"%s\" contains at least one host volume \"%s\". All volumes "
                         "must be deleted before it can be deleted",
                         v->ns, v->name);
    return false;
}

static bool namespace_has_csi_volumes(const struct snap *snap, const void *ns, struct err *why)
{
    struct state_iter it;
    state_iter_id_prefix(&it, snap, TABLE_CSI_VOLUMES, ns, NULL);
    const struct csi_volume *v = state_next(&it);
    return v && FOUND(why,
                      "namespace \"%s\" contains at least one CSI volume \"%s\". All volumes must "
                      "be deregistered before it can be deleted",
                      v->ns, v->id);
}

static bool namespace_has_variables(const struct snap *snap, const void *ns, struct err *why)
{
    struct state_iter it;
    state_iter_id_prefix(&it, snap, TABLE_VARIABLES, ns, NULL);
    const struct variable *v = state_next(&it);
    return v && FOUND(why,
                      "namespace \"%s\" contains at least one variable \"%s\". All variables must "
                      "be deleted before it can be deleted",
                      v->ns, v->path);
}

/* Such a job is never collected, so a later namespace of the same name would inherit it. */
static bool namespace_has_tags(const struct snap *snap, const void *ns, struct err *why)
{
    struct state_iter it;
    state_iter_id_prefix(&it, snap, TABLE_JOB_VERSIONS, ns, NULL);
    for (const struct job *v; (v = state_next(&it));)
        if (v->tag)
            return FOUND(why,
                         "namespace \"%s\" contains job \"%s\", which has a version with the tag "
                         "\"%s\". Unset the tag or purge the job first",
                         v->ns, v->id, v->tag->name);
    return false;
}

static bool job_has_required_disks(const struct snap *snap, const void *object, struct err *why);

/* Such a job is never collected either. */
static bool namespace_has_required_disks(const struct snap *snap, const void *ns, struct err *why)
{
    struct state_iter it;
    state_iter_id_prefix(&it, snap, TABLE_JOBS, ns, NULL);
    for (const struct job *j; (j = state_next(&it));)
        if (job_has_required_disks(snap, j, NULL))
            return FOUND(why,
                         "namespace \"%s\" contains job \"%s\", which has a required ephemeral "
                         "disk. Release the disk or purge the job first",
                         j->ns, j->id);
    return false;
}

/* --- node pools and quotas --- */

static bool pool_has_nodes(const struct snap *snap, const void *pool, struct err *why)
{
    struct state_iter it;
    state_iter_all(&it, snap, TABLE_NODES);
    for (const struct node *n; (n = state_next(&it));)
        if (streq(n->node_pool, pool))
            return FOUND(why, "node pool \"%s\" has nodes", n->node_pool);
    return false;
}

static bool pool_has_jobs(const struct snap *snap, const void *pool, struct err *why)
{
    struct state_iter it;
    state_iter_all(&it, snap, TABLE_JOBS);
    for (const struct job *j; (j = state_next(&it));)
        if (streq(j->node_pool, pool) && j->status != JOB_DEAD)
            return FOUND(why, "node pool \"%s\" has non-terminal jobs", j->node_pool);
    return false;
}

static bool pool_is_a_default(const struct snap *snap, const void *pool, struct err *why)
{
    struct state_iter it;
    state_iter_all(&it, snap, TABLE_NAMESPACES);
    for (const struct namespace *n; (n = state_next(&it));)
        if (n->node_pools && streq(n->node_pools->preset, pool))
            return FOUND(why, "node pool \"%s\" is the default of namespace \"%s\"",
                         n->node_pools->preset, n->name);
    return false;
}

static bool quota_has_namespaces(const struct snap *snap, const void *quota, struct err *why)
{
    struct state_iter it;
    state_iter_all(&it, snap, TABLE_NAMESPACES);
    for (const struct namespace *n; (n = state_next(&it));)
        if (streq(n->quota, quota))
            return FOUND(why, "quota \"%s\" is used by namespace \"%s\"", n->quota, n->name);
    return false;
}

/* --- root keys --- */

static bool key_encrypts_data(const struct snap *snap, const void *object, struct err *why)
{
    return state_is_sealed(snap, &((const struct root_key *)object)->id) &&
           FOUND(why, "variables or login secrets are encrypted with it, and -force would lose "
                      "them; rotate with -now -full first");
}

/* A key signs until it is retired, which is no later than its last change. */
static bool key_may_have_signed(const struct snap *snap, const void *object, struct err *why)
{
    const struct root_key *k = object;
    struct state_iter it;
    if (k->state == ROOT_KEY_PREPUBLISHED)
        return false;
    state_iter_all(&it, snap, TABLE_ALLOCS);
    for (const struct allocation *a; (a = state_next(&it));)
        if (!alloc_client_terminal(a) && a->create_index <= k->modify_index)
            return FOUND(why, "running allocations may have identities that it signed; -force "
                              "makes those invalid");
    return false;
}

/* --- jobs, deployments and nodes --- */

static bool job_has_tags(const struct snap *snap, const void *object, struct err *why)
{
    const struct job *j = object;
    struct state_iter it;
    state_job_versions(&it, snap, j->ns, j->id);
    for (const struct job *v; (v = state_next(&it));)
        if (v->tag)
            return FOUND(why, "job \"%s\" has a version with the tag \"%s\"", j->id, v->tag->name);
    return false;
}

static bool job_has_live_runs(const struct snap *snap, const void *object, struct err *why)
{
    const struct job *j = object;
    struct state_iter it;
    char prefix[STORE_KEY_MAX + 2];
    snprintf(prefix, sizeof(prefix), "%s/", j->id);
    state_iter_id_prefix(&it, snap, TABLE_JOBS, j->ns, prefix);
    for (const struct job *run; (run = state_next(&it));)
        if (run->status != JOB_DEAD && state_parent_of(snap, run) == j)
            return FOUND(why, "job \"%s\" has launched \"%s\", which is not dead", j->id, run->id);
    return false;
}

static bool has_required_disk(struct state_iter *instances, struct err *why)
{
    for (const struct instance *i; (i = state_next(instances));)
        if (i->disk && i->disk->is_required)
            return FOUND(why, "instance \"%s\" requires its ephemeral disk on node \"%s\"", i->name,
                         nonull(i->disk->node_name));
    return false;
}

static bool job_has_required_disks(const struct snap *snap, const void *object, struct err *why)
{
    struct state_iter it;
    state_instances_by_job(&it, snap, object);
    return has_required_disk(&it, why);
}

static bool node_has_required_disks(const struct snap *snap, const void *object, struct err *why)
{
    struct state_iter it;
    state_instances_by_node(&it, snap, &((const struct node *)object)->id);
    return has_required_disk(&it, why);
}

static bool deployment_has_allocs(const struct snap *snap, const void *object, struct err *why)
{
    struct state_iter it;
    state_allocs_by_deployment(&it, snap, &((const struct deployment *)object)->id);
    for (const struct allocation *a; (a = state_next(&it));)
        if (!alloc_client_terminal(a))
            return FOUND(why, "the deployment has non-terminal allocations");
    return false;
}

static bool node_has_allocs(const struct snap *snap, const void *object, struct err *why)
{
    return state_node_usage(snap, &((const struct node *)object)->id).allocs &&
           FOUND(why, "the node has non-terminal allocations");
}

/* The data can come back with the node, unless the node has asked for its volumes to go with it. */
static bool node_has_volumes(const struct snap *snap, const void *object, struct err *why)
{
    const struct node *n = object;
    struct state_iter it;
    state_volumes_by_node(&it, snap, &n->id);
    return state_next(&it) && !n->gc_volumes && FOUND(why, "the node has volumes");
}

/* A volume in transit is recorded on its target, but returns here if the transfer fails. */
static bool node_sends_volumes(const struct snap *snap, const void *object, struct err *why)
{
    struct state_iter it;
    state_moves_by_source(&it, snap, &((const struct node *)object)->id);
    for (const struct move *m; (m = state_next(&it));)
        if (m->volumes.n && move_is_under_way(m))
            return FOUND(why, "volumes are moving from the node");
    return false;
}

/* A claim is released when its node is gone, and only an operator knows that this is safe. */
static bool node_has_csi_claims(const struct snap *snap, const void *object, struct err *why)
{
    struct state_iter it;
    state_csi_claims_by(&it, snap, CSI_CLAIMS_BY_NODE, &((const struct node *)object)->id);
    return state_next(&it) && FOUND(why, "the node has claims on CSI volumes");
}

/* --- the table of references --- */

static const struct {
    enum state_table table;
    uint8_t since; /* The state machine checks the row for entries of this format and later ones. */
    bool (*find)(const struct snap *snap, const void *object, struct err *why);
} references[] = {
    {TABLE_NAMESPACES, 1, namespace_has_jobs},
    {TABLE_NAMESPACES, 1, namespace_has_allocs},
    {TABLE_NAMESPACES, 1, namespace_has_volumes},
    {TABLE_NAMESPACES, CSI_FORMAT, namespace_has_csi_volumes},
    {TABLE_NAMESPACES, 6, namespace_has_variables},
    {TABLE_NAMESPACES, 6, namespace_has_tags},
    {TABLE_NAMESPACES, INSTANCE_FORMAT, namespace_has_required_disks},
    {TABLE_NAMESPACES, 1, namespace_has_objects},
    {TABLE_NODE_POOLS, 1, pool_has_nodes},
    {TABLE_NODE_POOLS, 1, pool_has_jobs},
    {TABLE_NODE_POOLS, 6, pool_is_a_default},
    {TABLE_QUOTAS, 1, quota_has_namespaces},
    {TABLE_ROOT_KEYS, 1, key_encrypts_data},
    {TABLE_ROOT_KEYS, 6, key_may_have_signed},
    {TABLE_JOBS, 6, job_has_tags},
    {TABLE_JOBS, 6, job_has_live_runs},
    {TABLE_JOBS, INSTANCE_FORMAT, job_has_required_disks},
    {TABLE_DEPLOYMENTS, 6, deployment_has_allocs},
    {TABLE_NODES, 1, node_has_allocs},
    {TABLE_NODES, 6, node_has_volumes},
    {TABLE_NODES, MOVE_FORMAT, node_sends_volumes},
    {TABLE_NODES, CSI_FORMAT, node_has_csi_claims},
    {TABLE_NODES, INSTANCE_FORMAT, node_has_required_disks},
};

bool is_referenced(const struct snap *snap, enum state_table table, const void *object,
                   uint8_t format, struct err *ret_why)
{
    for (size_t i = 0; i < ARRAY_LEN(references); i++)
        if (references[i].table == table && references[i].since <= format &&
            references[i].find(snap, object, ret_why))
            return true;
    return false;
}

bool can_be_referenced(enum state_table table)
{
    for (size_t i = 0; i < ARRAY_LEN(references); i++)
        if (references[i].table == table)
            return true;
    return false;
}
