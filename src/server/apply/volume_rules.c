// SPDX-License-Identifier: Apache-2.0
#include "server/apply/volume_rules.h"

#include <errno.h>

#include "model/constraint.h"
#include "model/volume_size.h"
#include "sched/rules/feasible.h"
#include "server/apply/fsm_namespace.h"
#include "state/moves.h"

static struct budget loop_budget(void)
{
    return budget_make((struct budget_limits){"checking the constraints", .steps = 3000000}, NULL);
}

/* --- validation --- */

static const char *capabilities_error(const struct volume *v)
{
    static const char *const accesses[] = {VOLUME_READER, VOLUME_WRITER, VOLUME_SINGLE_WRITER,
                                           VOLUME_MULTI_WRITER};
    OBJS_FOR (const struct volume_capability, c, v->capabilities) {
        bool known = false;
        for (size_t i = 0; i < ARRAY_LEN(accesses); i++)
            known |= streq(c->access_mode, accesses[i]);
        if (!streq(c->attachment_mode, VOLUME_FILESYSTEM) &&
            !streq(c->attachment_mode, VOLUME_BLOCK_DEVICE))
            return "invalid attachment mode: it is \"file-system\" or \"block-device\"";
        if (!known)
            return "invalid access mode: it is \"single-node-reader-only\", "
                   "\"single-node-writer\", \"single-node-single-writer\" or "
                   "\"single-node-multi-writer\"";
    }
    return NULL;
}

/* The name is used for a directory on the node, and by jobs to request the volume. */
static bool is_valid_name(const char *z)
{
    return !streq(z, ".") && !streq(z, "..") && !strchr(z, '/') && strlen(z) <= 128;
}

static int check_constraints(const struct volume *v, struct err *err)
{
    struct err why;
    struct budget budget = loop_budget();
    OBJS_FOR (const struct constraint, c, v->constraints) {
        if (has_prefix(nonull(c->operand), "distinct_"))
            return err_set(err, -EINVAL,
                           "volume validation failed: invalid constraint %s: host volumes of the "
                           "same name are always on distinct hosts",
                           c->operand);
        if (constraint_validate(c->ltarget, c->operand, c->rtarget, &budget, &why) < 0)
            return err_set(err, -EINVAL, "volume validation failed: invalid constraint: %s",
                           why.text);
    }
    return 0;
}

/* Returns the size of the parameters as a JSON object. */
static size_t parameters_size(const struct volume *v)
{
    cleanup_buf struct buf b = {0};
    volume_parameters_json(&v->parameters, &b);
    return b.failed ? SIZE_MAX : b.n;
}

static int check_spec(const struct volume *v, struct err *err)
{
    const char *refusal = capabilities_error(v);
    if (isempty(v->name))
        return err_set(err, -EINVAL, "volume validation failed: missing name");
    if (!is_valid_name(v->name))
        return err_set(err, -EINVAL,
                       "volume validation failed: invalid name \"%s\": at most 128 characters, and "
                       "no slash",
                       v->name);
    if (v->constraints.n > 100)
        return err_set(err, -EINVAL, "volume validation failed: more than 100 constraints");
    if (v->capabilities.n > 32)
        return err_set(err, -EINVAL,
                       "volume validation failed: too many capabilities (the limit is 32)");
    if (parameters_size(v) > 64 << 10) /* A plugin gets them in one environment variable. */
        return err_set(
            err, -EINVAL,
            "volume validation failed: the parameters are too large (the limit is 64 KiB)");
    if (v->capacity_min < 0 || v->capacity_max < 0 || v->capacity < 0)
        return err_set(err, -EINVAL, "volume validation failed: a capacity is below 0");
    if (MAX(MAX(v->capacity_min, v->capacity_max), v->capacity) > VOLUME_CAPACITY_MAX)
        return err_set(err, -EINVAL,
                       "volume validation failed: a capacity is too large (the limit is 8 PiB)");
    if (v->capacity_max < v->capacity_min)
        return err_set(err, -EINVAL,
                       "volume validation failed: capacity_max (%lld) must be larger than "
                       "capacity_min (%lld)",
                       (long long)v->capacity_max, (long long)v->capacity_min);
    if (refusal)
        return err_set(err, -EINVAL, "volume validation failed: %s", refusal);
    return check_constraints(v, err);
}

static int check_change(const struct volume *v, const struct volume *old, struct err *err)
{
    const char *why = NULL;
    if (!uuid_is_zero(&v->node_id) && !uuid_eq(&v->node_id, &old->node_id))
        why = "node ID cannot be updated";
    else if (!isempty(v->node_pool) && !streq(v->node_pool, old->node_pool))
        why = "node pool cannot be updated";
    else if (!isempty(v->plugin_id) && !isempty(old->plugin_id) &&
             !streq(v->plugin_id, old->plugin_id))
        why = "plugin cannot be updated";
    else if (!streq(v->name, old->name))
        why = "name cannot be updated: jobs ask for it";
    else if (!isempty(old->unfinished))
        why = "its node has not finished it yet";
    if (why)
        return err_set(err, -EINVAL, "validating volume \"%s\" update failed: %s", UUID_Z(&old->id),
                       why);
    if (v->capacity_max > 0 && v->capacity_max < old->capacity)
        return err_set(err, -EINVAL,
                       "validating volume \"%s\" update failed: capacity_max (%lld) cannot be less "
                       "than existing provisioned capacity (%lld)",
                       UUID_Z(&old->id), (long long)v->capacity_max, (long long)old->capacity);
    return 0;
}

static int check_references(const struct snap *snap, const struct volume *v, struct err *err)
{
    const struct node *n = uuid_is_zero(&v->node_id) ? NULL : state_get_node(snap, &v->node_id);
    if (!state_get_namespace(snap, v->ns))
        return err_set(err, -EINVAL, "volume validation failed: no such namespace \"%s\"", v->ns);
    if (!uuid_is_zero(&v->node_id) && !n)
        return err_set(err, -EINVAL,
                       "validating volume \"%s\" against state failed: node \"%s\" does not exist",
                       v->name, UUID_Z(&v->node_id));
    if (!isempty(v->node_pool) && !state_get_node_pool(snap, v->node_pool))
        return err_set(
            err, -EINVAL,
            "validating volume \"%s\" against state failed: node pool \"%s\" does not exist",
            v->name, v->node_pool);
    if (n && !isempty(v->node_pool) && !node_in_pool(n, v->node_pool))
        return err_set(
            err, -EINVAL,
            "validating volume \"%s\" against state failed: node ID \"%s\" is not in pool \"%s\"",
            v->name, UUID_Z(&v->node_id), v->node_pool);
    return 0;
}

static int add_capability(struct arena *a, struct volume *v)
{
    struct volume_capability *c = model_new(&volume_capability_schema, a);
    if (!c)
        return -ENOMEM;
    c->attachment_mode = VOLUME_FILESYSTEM;
    c->access_mode = VOLUME_WRITER;
    return objs_add(a, &v->capabilities, c);
}

/* Overwrites the fields that only the servers may set. */
static void copy_server_fields(struct volume *v, const struct volume *old)
{
    v->snapshots = old->snapshots;
    v->copies = old->copies;
    v->failure = old->failure;
    v->failing_since = old->failing_since;
    v->failed_node = old->failed_node;
    v->unconfirmed = old->unconfirmed;
    v->conflict = old->conflict;
    v->chosen_time = old->chosen_time;
    v->unchanged_on = old->unchanged_on;
    v->kept_on = old->kept_on;
    v->returned_at = old->returned_at;
    v->former_users = old->former_users;
    v->from_node = (struct uuid){0};
    v->unfinished = NULL;
}

static void inherit_fields(struct volume *v, const struct volume *old)
{
    if (isempty(v->plugin_id))
        v->plugin_id = old->plugin_id;
    if (!v->capabilities.n)
        v->capabilities = old->capabilities;
    if (!v->parameters.n)
        v->parameters = old->parameters;
    if (!v->capacity_min && !v->capacity_max) {
        v->capacity_min = old->capacity_min;
        v->capacity_max = old->capacity_max;
    }
    v->node_id = old->node_id;
    v->node_pool = old->node_pool;
    v->constraints = old->constraints;
    v->capacity = old->capacity;
    v->host_path = old->host_path;
    v->state = old->state;
    v->create_index = old->create_index;
    v->modify_index = old->modify_index;
    v->create_time = old->create_time;
    v->modify_time = old->modify_time;
}

int volume_check(struct arena *a, const struct snap *snap, struct volume *v,
                 const struct volume *old, struct err *err)
{
    static const struct volume none;
    int r = check_spec(v, err);
    if (r == 0 && old)
        r = check_change(v, old, err);
    if (r < 0)
        return r;
    copy_server_fields(v, old ? old : &none);
    if (old)
        inherit_fields(v, old);
    else if (!v->capabilities.n && add_capability(a, v) < 0)
        return err_set(err, -ENOMEM, "out of memory");
    return check_references(snap, v, err);
}

/* --- placement --- */

struct candidate {
    const struct node *node;
    int64_t free_mb;
};

struct candidates {
    struct budget *budget;
    struct objs volumes;          /* They must all get the same node. */
    const struct uuids *avoided;  /* It is NULL unless the volumes move. */
    struct compiled *constraints; /* The constraint for the plugin comes first. */
    size_t n;
    VEC(struct candidate) found;
    size_t taken, infeasible, not_ready;
    int64_t bytes;       /* It is the known size of the volumes that move, or 0. */
    struct map incoming; /* It maps a node's ID to the bytes that moves will bring, as int64_t. */
    /* This node has the most space among those that suit the volumes except for their size. */
    const struct node *largest;
    int64_t largest_space;
};

static int compile_volume(struct arena *a, const struct volume *v, struct candidates *c)
{
    const char *plugin =
        arena_printf(a, "${attr.plugins.host_volume.%s.version}", nonull(v->plugin_id));
    if (!plugin || constraint_compile(a, plugin, "is_set", "", &c->constraints[c->n]) < 0)
        return -ENOMEM;
    c->n++;
    OBJS_FOR (const struct constraint, x, v->constraints) {
        int r = constraint_compile_within(a, c->budget, x->ltarget, x->operand, x->rtarget,
                                          &c->constraints[c->n]);
        if (r < 0)
            return r;
        c->n++;
    }
    return 0;
}

static int compile_constraints(struct arena *a, struct candidates *c)
{
    size_t n = 0;
    OBJS_FOR (const struct volume, v, c->volumes)
        n += v->constraints.n + 1;
    c->constraints = arena_array(a, struct compiled, n);
    int r = c->constraints ? 0 : -ENOMEM;
    OBJS_FOR (const struct volume, v, c->volumes)
        r = r < 0 ? r : compile_volume(a, v, c);
    return r;
}

/* Nomad's own agents cannot take data over, and a node has to delete its old copy first. */
static bool can_receive(const struct candidates *c, const struct node *n)
{
    for (size_t i = 0; i < c->avoided->n; i++)
        if (uuid_eq(&c->avoided->items[i], &n->id))
            return false;
    OBJS_FOR (const struct volume, v, c->volumes)
        if (volume_has_copy_on(v, &n->id) && !volume_is_kept_on(v, &n->id))
            return false;
    return smap_get(&n->attributes, "nomad.release");
}

static bool is_feasible(const struct candidates *c, const struct node *n)
{
    for (size_t i = 0; i < c->n; i++)
        if (!constraint_check(&c->constraints[i], n))
            return false;
    return node_is_ready(n) && (!c->avoided || can_receive(c, n));
}

static bool has_volume_named(const struct snap *snap, const struct node *n, const char *name)
{
    struct state_iter it;
    const struct volume *v;
    state_volumes_by_node(&it, snap, &n->id);
    while ((v = state_next(&it)) && !streq(v->name, name))
        ;
    return v || omap_get(&n->host_volumes, name);
}

/* Estimates the node's free disk space. A volume may be on another disk, so this only ranks
 * nodes. */
static int64_t free_disk_mb(const struct snap *snap, const struct node *n)
{
    struct state_iter it;
    const struct volume *v;
    int64_t mb = node_capacity(n).disk_mb - state_node_usage(snap, &n->id).disk_mb;
    state_volumes_by_node(&it, snap, &n->id);
    while ((v = state_next(&it)))
        mb -= volume_quota_bytes(v) >> 20;
    return mb;
}

/* A node's registration lists all its volumes, and it has to fit into one log entry. */
int volume_check_count(const struct snap *snap, const struct uuid *node, const char *ns,
                       size_t pending, struct err *err)
{
    enum { OF_NAMESPACE_MAX = 1000, ALL_MAX = 5000 };
    struct state_iter it;
    size_t all = pending, own = pending;
    state_volumes_by_node(&it, snap, node);
    for (const struct volume *v; (v = state_next(&it)); all++)
        own += streq(v->ns, ns);
    if (own < OF_NAMESPACE_MAX && all < ALL_MAX)
        return 0;
    return err_set(err, -EINVAL,
                   "node %s has too many volumes (the limit is %d for a namespace, and %d in all)",
                   UUID_Z(node), OF_NAMESPACE_MAX, ALL_MAX);
}

/* --- disk space --- */

static int64_t add_sizes(int64_t a, int64_t b)
{
    return MIN(a + b, VOLUME_CAPACITY_MAX);
}

/* The old node reports a volume until its copy is deleted. */
static int64_t find_size(const struct snap *snap, const struct volume *v)
{
    if (!v || !volume_plugin_is_measured(v->plugin_id))
        return 0;
    int64_t bytes = MAX(volume_size_on(state_get_node(snap, &v->node_id), &v->id),
                        volume_size_on(state_get_node(snap, &v->from_node), &v->id));
    for (size_t i = 0; !bytes && i < v->copies.n; i++)
        bytes = volume_size_on(state_get_node(snap, &v->copies.items[i]), &v->id);
    return bytes;
}

static bool includes_volume(const struct candidates *c, const struct uuid *id)
{
    OBJS_FOR (const struct volume, v, c->volumes)
        if (uuid_eq(&v->id, id))
            return true;
    return false;
}

static bool reports_volume(const struct node *n, const struct uuid *id)
{
    OBJS_FOR (const struct volume_report, r, n->volume_reports)
        if (uuid_eq(&r->id, id))
            return true;
    return false;
}

/* Counts the volumes that a move's target does not report yet. find_space() counts the others. */
static int add_incoming(const struct snap *snap, const struct move *m, struct candidates *c)
{
    const struct node *target = m->volumes.n && m->step > MOVE_PLANNED && m->step <= MOVE_COPYING
                                    ? state_get_node(snap, &m->target_id)
                                    : NULL;
    int64_t *sum =
        target ? map_get_or_create(&c->incoming, UUID_Z(&target->id), sizeof(*sum)) : NULL;
    if (!sum)
        return target ? -ENOMEM : 0;
    OBJS_FOR (const struct move_volume, v, m->volumes)
        if (!includes_volume(c, &v->id) && !reports_volume(target, &v->id))
            *sum = add_sizes(*sum, find_size(snap, state_get_volume(snap, &v->id)));
    return 0;
}

/* Returns the bytes that are left for further volumes, or -1 if that is unknown. An arriving volume
 * counts in full, because the node may have reported its free space before the copy began. */
static int64_t find_space(const struct snap *snap, const struct node *n, const struct candidates *c)
{
    const int64_t space = volume_space_on(n);
    if (space < 0)
        return -1;
    const int64_t *incoming = map_get(&c->incoming, str_of(UUID_Z(&n->id)));
    int64_t taken = incoming ? *incoming : 0;
    OBJS_FOR (const struct volume_report, r, n->volume_reports) {
        const struct volume *v = r->arriving ? state_get_volume(snap, &r->id) : NULL;
        if (v && uuid_eq(&v->node_id, &n->id))
            taken = add_sizes(taken, find_size(snap, v));
    }
    return MAX(space - taken, (int64_t)0);
}

static bool has_space(const struct snap *snap, const struct node *n, struct candidates *c)
{
    const int64_t space = c->bytes ? find_space(snap, n, c) : -1;
    if (space < 0 || space >= c->bytes)
        return true;
    if (!c->largest || space > c->largest_space) {
        c->largest = n;
        c->largest_space = space;
    }
    return false;
}

/* Tokens without node:read see this text, so it names no node. */
static int explain_lack_of_space(const struct candidates *c, struct err *err)
{
    const struct volume *v = c->volumes.items[0];
    char needed[24], available[24];
    return err_set(
        err, -EINVAL,
        "could not place volume \"%s\": not enough disk space: %s at least %s, but no "
        "suitable node has more than %s free%s",
        v->name, c->volumes.n > 1 ? "it and the volumes that go with it hold" : "it holds",
        size_text((uint64_t)c->bytes, needed), size_text((uint64_t)c->largest_space, available),
        c->largest_space < volume_space_on(c->largest) ? " after other moves" : "");
}

/* --- choosing nodes --- */

static int consider_node(const struct snap *snap, const struct node *n, struct candidates *c)
{
    bool taken = false;
    OBJS_FOR (const struct volume, v, c->volumes) {
        if ((!isempty(v->node_pool) && !node_in_pool(n, v->node_pool)) ||
            !fsm_may_use_node(snap, v->ns, n))
            return 0;
        taken = taken || (has_volume_named(snap, n, v->name) && !volume_is_kept_on(v, &n->id)) ||
                state_reserves_volume_name(snap, &n->id, v);
    }
    const char *ns = ((const struct volume *)c->volumes.items[0])->ns;
    const bool feasible = !taken && is_feasible(c, n);
    c->taken += taken;
    c->infeasible += !taken && !feasible;
    c->not_ready += !taken && !node_is_ready(n);
    if (!feasible || !has_space(snap, n, c))
        return 0;
    const bool is_full = volume_check_count(snap, &n->id, ns, 0, NULL) < 0;
    return vec_push(&c->found,
                    ((struct candidate){n, is_full ? INT64_MIN : free_disk_mb(snap, n)}));
}

static int compare_candidates(const void *left, const void *right)
{
    const struct candidate *a = left, *b = right;
    if (a->node->is_overdue != b->node->is_overdue)
        return a->node->is_overdue ? 1 : -1;
    if (a->free_mb != b->free_mb)
        return a->free_mb > b->free_mb ? -1 : 1;
    return uuid_cmp(&a->node->id, &b->node->id);
}

static int rank_nodes(const struct snap *snap, struct candidates *c, struct err *err)
{
    const struct volume *v = c->volumes.items[0];
    struct state_iter it;
    state_iter_all(&it, snap, TABLE_NODES);
    for (const struct node *n; (n = state_next(&it));)
        if (consider_node(snap, n, c) < 0)
            return err_set(err, -ENOMEM, "out of memory");
    if (!c->found.n && c->largest)
        return explain_lack_of_space(c, err);
    if (!c->found.n && c->not_ready && c->not_ready == c->infeasible)
        return err_set(err, -EINVAL,
                       "could not place volume \"%s\": every node that does not have it yet is "
                       "down, draining or ineligible",
                       v->name);
    if (!c->found.n)
        return err_set(err, -EINVAL,
                       "could not place volume \"%s\": no node meets constraints: %zu nodes had "
                       "existing volume, %zu nodes were infeasible (plugin \"%s\")",
                       v->name, c->taken, c->infeasible, v->plugin_id);
    qsort(c->found.items, c->found.n, sizeof(*c->found.items), compare_candidates);
    return 0;
}

static int check_named_node(const struct snap *snap, struct candidates *c, struct err *err)
{
    const struct volume *v = c->volumes.items[0];
    const struct node *n = state_get_node(snap, &v->node_id);
    if (n && !fsm_may_use_node(snap, v->ns, n))
        return err_set(err, -EINVAL, "node pool \"%s\" is not allowed in namespace \"%s\"",
                       nonull(n->node_pool), v->ns);
    if (!n || !is_feasible(c, n))
        return err_set(err, -EINVAL,
                       "could not place volume \"%s\": node %s is not feasible for volume: it "
                       "lacks the plugin \"%s\", does not meet a constraint or is not ready",
                       v->name, UUID_Z(&v->node_id), v->plugin_id);
    return vec_push(&c->found, (struct candidate){n}) < 0 ? err_set(err, -ENOMEM, "out of memory")
                                                          : 0;
}

static int find_nodes(struct arena *a, const struct snap *snap, struct candidates *c, bool is_named,
                      struct err *err, struct objs *ret)
{
    int r = compile_constraints(a, c) < 0
                ? err_set(err, -ENOMEM, "out of memory")
                : (is_named ? check_named_node : rank_nodes)(snap, c, err);
    if (c->budget->state)
        r = budget_error(c->budget, err, -EINVAL);
    for (size_t i = 0; r == 0 && i < c->found.n; i++)
        if (objs_add(a, ret, (void *)c->found.items[i].node) < 0)
            r = err_set(err, -ENOMEM, "out of memory");
    for (size_t i = 0; i < c->n; i++)
        constraint_clear(&c->constraints[i]);
    vec_free(&c->found);
    return r;
}

int volume_place(struct arena *a, const struct snap *snap, struct volume *v, struct err *err)
{
    struct budget budget = loop_budget();
    struct candidates c = {&budget, {(void *[]){v}, 1}};
    struct objs nodes = {0};
    const int r = find_nodes(a, snap, &c, !uuid_is_zero(&v->node_id), err, &nodes);
    if (r < 0)
        return r;
    const struct node *best = nodes.items[0];
    v->node_id = best->id;
    v->node_pool = best->node_pool;
    return 0;
}

int volume_find_nodes(struct arena *a, const struct snap *snap, struct objs volumes,
                      struct uuids avoided, struct objs moves, struct budget *budget,
                      struct err *err, struct objs *ret)
{
    enum { STEPS_PER_NODE = 20 };
    struct candidates c = {budget, volumes, &avoided};
    int r = 0;
    (void)budget_step(budget, STEPS_PER_NODE * volumes.n * snap_count(snap, TABLE_NODES));
    OBJS_FOR (const struct volume, v, volumes)
        c.bytes = add_sizes(c.bytes, find_size(snap, v));
    for (size_t i = 0; c.bytes && r == 0 && i < moves.n; i++)
        r = add_incoming(snap, moves.items[i], &c);
    r = r < 0 ? err_set(err, r, "out of memory") : find_nodes(a, snap, &c, false, err, ret);
    map_free_with_values(&c.incoming);
    return r;
}
