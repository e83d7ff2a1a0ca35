// SPDX-License-Identifier: Apache-2.0
#include "diagnosis/obstacle.h"

#include "model/migration.h"
#include "sched/rules/distinct.h"
#include "sched/rules/resources.h"
#include "state/moves.h"

enum { STEPS_PER_NODE = 10, STEPS_PER_GROUP = 100 };

static bool is_in_group(const struct fit *fit, const struct allocation *x)
{
    return x->job_create_index == fit->f->job->create_index &&
           streq(x->task_group, fit->f->group->name);
}

/* Returns whether the new allocation would stop this one. */
static bool gives_way(const struct fit *fit, const struct allocation *x)
{
    if (fit->freed && map_get(fit->freed, uuid_key(&x->id)))
        return true;
    return !fit->keeps_all && is_in_group(fit, x) &&
           (alloc_should_migrate(x) || x->client_status == ALLOC_UNKNOWN ||
            (fit->replaces && x->job_version != fit->f->job->version));
}

static bool is_member(const struct fit *fit, const struct allocation *x, bool whole_job)
{
    return !alloc_terminal(x) && !gives_way(fit, x) &&
           (whole_job ? x->job_create_index == fit->f->job->create_index : is_in_group(fit, x));
}

/* --- preparation --- */

/* The allocations of a node that is down or draining will not be there when it is ready again. */
static bool is_emptied(const struct node *n)
{
    return node_is_away(n) || n->drain;
}

struct candidate candidate_of(const struct diagnoser *d, const struct node *n)
{
    return (struct candidate){is_emptied(n) ? (struct probe_query){n, node_capacity(n)}
                                            : probe_query_of(d->in.snap, n)};
}

struct candidate *all_candidates(struct diagnoser *d)
{
    const struct objs nodes = all_nodes(d);
    if (d->candidates)
        return d->candidates;
    d->candidates = arena_array(d->arena, struct candidate, nodes.n + 1);
    d->is_out_of_memory |= !d->candidates;
    for (size_t i = 0; d->candidates && i < nodes.n; i++)
        d->candidates[i] = candidate_of(d, nodes.items[i]);
    return d->candidates;
}

#define CHECK(KIND) (1U << OBSTACLE_##KIND)

static void select_checks(struct fit *fit)
{
    const struct feasible *f = fit->f;
    fit->node_checks = (f->n_by_node ? CHECK(CONSTRAINT) : 0) |
                       (f->group->volumes.n ? CHECK(NO_VOLUME) : 0) |
                       (f->networks.n && f->needs_node ? CHECK(NETWORK) : 0) |
                       (f->devices.n ? CHECK(NO_DEVICE) : 0);
    fit->checks =
        fit->node_checks | CHECK(POOL) | CHECK(DATACENTER) | CHECK(CONSTRAINT) | CHECK(DRIVER);
}

/* Reservations, and sticky and per_alloc volumes, depend on the name of the allocation. */
static const char *first_missing_name(const struct fit *fit)
{
    const struct task_group *g = fit->f->group;
    cleanup_free bool *taken = calloc(fit->allocs.n + 1, sizeof(*taken));
    size_t first = 0;
    OBJS_FOR (const struct allocation, x, fit->allocs) {
        const int64_t index = is_member(fit, x, false) ? alloc_name_index(nonull(x->name)) : -1;
        if (taken && index >= 0 && (size_t)index < fit->allocs.n)
            taken[index] = true;
    }
    while (taken && taken[first])
        first++;
    return phrase(fit->d, "%s.%s[%zu]", fit->f->job->id, nonull(g->name),
                  (int64_t)first < g->count ? first : 0);
}

bool fit_init(struct fit *fit, struct diagnoser *d, const struct job *j, const struct task_group *g,
              struct objs job_allocs, bool replaces)
{
    *fit = (struct fit){.d = d, .allocs = job_allocs, .replaces = replaces};
    if (!budget_step(&d->budget, STEPS_PER_GROUP + g->tasks.n) ||
        feasible_new(j, g, &d->budget, NULL, &fit->f) < 0 || !budget_step(&d->budget, job_allocs.n))
        return false;
    fit->probes = arena_array(fit->f->arena, struct probe *, 2);
    if (!fit->probes || feasible_signature(fit->f, fit->signature) < 0)
        return false;
    select_checks(fit);
    fit->alloc_name = first_missing_name(fit);
    if (g->volumes.n &&
        csi_demand_init(&fit->csi, fit->f->arena, d->in.snap, j, g, fit->alloc_name) < 0)
        return false;
    OBJS_FOR (const struct task, t, g->tasks)
        fit->cores += t->resources ? MAX(t->resources->cores, (int64_t)0) : 0;
    OBJS_FOR (struct allocation, x, job_allocs) {
        const struct allocation *known = map_get(&fit->by_node, uuid_key(&x->node_id));
        if (is_in_group(fit, x) && (!known || known->create_index < x->create_index))
            d->is_out_of_memory |= map_put(&fit->by_node, uuid_key(&x->node_id), x, NULL) < 0;
    }
    return true;
}

void fit_clear(struct fit *fit)
{
    for (size_t i = 0; fit->probes && i < 2; i++)
        probe_free(fit->probes[i]);
    map_free(&fit->by_node);
    feasible_free(fit->f);
}

/* --- the checks, each of which returns whether it has found an obstacle --- */

static bool find_other_pool(const struct fit *fit, struct obstacle *o)
{
    return !node_in_pool(o->node, fit->f->job->node_pool);
}

static bool find_other_datacenter(const struct fit *fit, struct obstacle *o)
{
    return !budget_step(&fit->d->budget, STEPS_PER_NODE + job_targets_steps(fit->f->job)) ||
           !job_targets(fit->f->job, o->node);
}

static bool find_constraint(const struct fit *fit, struct obstacle *o)
{
    const struct feasible *f = fit->f;
    for (size_t i = 0; i < f->n_by_node + f->n_by_class; i++) {
        o->constraint = i < f->n_by_node ? &f->by_node[i] : &f->by_class[i - f->n_by_node];
        o->name = o->constraint->text;
        o->passed = i;
        if (!constraint_check(o->constraint, o->node))
            return true;
    }
    return false;
}

static struct volume_demand demand_of(const struct fit *fit, size_t i)
{
    const struct volume_request *q = fit->f->group->volumes.items[i].value;
    const char *name = nonull(volume_source(fit->f->arena, q, fit->alloc_name));
    if (q->sticky &&
        !budget_step(&fit->d->budget, fit->allocs.n)) /* It searches the job's claims. */
        return (struct volume_demand){q, name, fit->f->job, fit->alloc_name};
    return volume_demand_of(fit->d->in.snap, fit->f->job, fit->alloc_name, q, name);
}

/* A volume of the same name does not count if the allocation's data is in another one. */
static bool find_missing_volume(const struct fit *fit, struct obstacle *o)
{
    for (size_t i = 0; i < fit->f->group->volumes.n && budget_step(&fit->d->budget, STEPS_PER_NODE);
         i++) {
        const struct volume_demand demand = demand_of(fit, i);
        if (volume_is_csi(demand.q))
            continue;
        const struct host_volume *h = omap_get(&o->node->host_volumes, demand.name);
        const struct volume *v = h ? state_get_volume(fit->d->in.snap, &h->id) : NULL;
        o->name = demand.name;
        o->passed = i;
        if (!h || (demand.claimed && !uuid_eq(demand.claimed, &h->id)) ||
            (v && (!streq(v->ns, fit->f->job->ns) || !uuid_eq(&v->node_id, &o->node->id))))
            return true;
    }
    return false;
}

static bool find_missing_driver(const struct fit *fit, struct obstacle *o)
{
    for (size_t i = 0; i < fit->f->drivers.n; i++) {
        const struct driver_info *info = omap_get(&o->node->drivers, fit->f->drivers.items[i]);
        o->name = fit->f->drivers.items[i];
        o->passed = info && info->detected;
        if (!feasible_has_driver(fit->f, i, o->node))
            return true;
    }
    return false;
}

static void name_device(const struct fit *fit, const struct device_ask *ask, struct obstacle *o)
{
    const struct device_asks *all = &fit->f->devices;
    o->name = ask->block->name;
    o->needed = 0;
    for (size_t i = 0; i < all->n; i++)
        o->needed += streq(all->items[i].block->name, o->name) ? all->items[i].block->count : 0;
}

/* Names the first block that the node cannot satisfy together with those before it. */
static const struct device_ask *find_unmet_ask(const struct fit *fit, struct obstacle *o)
{
    const struct device_supply supply = {node_devices(o->node)};
    struct device_asks some = fit->f->devices;
    struct device_choice choice;
    if (devices_choose(&some, supply, &choice))
        return NULL;
    some.instances = 0;
    for (some.n = 1; some.n < fit->f->devices.n && devices_choose(&some, supply, &choice);)
        some.n++;
    name_device(fit, &some.items[some.n - 1], o);
    return &fit->f->devices.items[some.n - 1];
}

static bool find_missing_device(const struct fit *fit, struct obstacle *o)
{
    const struct device_ask *ask = find_unmet_ask(fit, o);
    OBJS_FOR (const struct device_group, g, node_devices(ask ? o->node : NULL)) {
        if (!device_label_matches(ask->name, device_group_name(g)))
            continue;
        const struct compiled *refusal = device_ask_refusal(ask, g);
        if (refusal) {
            o->constraint = refusal;
            o->refused = g;
        }
        o->passed = MAX(o->passed, (size_t)(refusal ? DEVICE_IS_REFUSED : DEVICE_IS_SCARCE));
    }
    return ask;
}

/* Networks are all that the earlier checks have left. */
static bool find_missing_network(const struct fit *fit, struct obstacle *o)
{
    return !feasible_given_volumes(fit->f, o->node);
}

/* --- the probe's verdict --- */

static struct probe *make_probe(const struct fit *fit, const struct node *only)
{
    struct diagnoser *d = fit->d;
    const struct feasible *f = fit->f;
    struct probe_terms t = {d->in.snap, &d->budget, f->job, f->group, fit->alloc_name, fit->freed};
    const bool is_distinct = asks_distinct(f->job, f->group);
    for (size_t i = 0; is_distinct && i < fit->allocs.n; i++) {
        const struct allocation *x = fit->allocs.items[i];
        if (!is_member(fit, x, true) || !node_of(d, x))
            continue;
        d->is_out_of_memory |= objs_add(f->arena, &t.members, (void *)x) < 0 ||
                               objs_add(f->arena, &t.nodes, (void *)node_of(d, x)) < 0;
    }
    d->is_out_of_memory |= is_distinct && objs_add(f->arena, &t.nodes, (void *)only) < 0;
    t.nodes = f->n_distinct && d->candidates ? all_nodes(d) : t.nodes;
    return d->is_out_of_memory ? NULL : probe_new(f->arena, &t);
}

static bool stays_cb(const void *fit, const struct allocation *x)
{
    return !gives_way(fit, x);
}

/* The volumes of a node that is not ready are unavailable for that very reason. */
static struct probe_verdict ask_probe(const struct fit *fit, struct probe_query q)
{
    struct probe **p = &fit->probes[fit->keeps_all];
    struct probe_verdict v = {PROBE_FITS};
    const struct allocation *own =
        fit->by_node.n && q.allocs ? map_get(&fit->by_node, uuid_key(&q.node->id)) : NULL;
    q.leaving = own && alloc_holds_resources(own) && gives_way(fit, own) ? own : NULL;
    q.stays_cb = q.allocs || !is_emptied(q.node) ? stays_cb : NULL;
    q.ctx = fit;
    q.skips_assignment = fit->skips_assignment;
    q.ignored = fit->f->group->volumes.n && !node_is_ready(q.node) ? &volumes_countable : NULL;
    if (!fit->d->budget.state && !fit->d->is_out_of_memory &&
        (!(*p = *p ?: make_probe(fit, q.node)) || probe_check(*p, &q, &v) < 0))
        fit->d->is_out_of_memory |= !fit->d->budget.state;
    return v;
}

/* Names the first block with a suitable device that the holder has or that is unhealthy. */
static void describe_taken_device(const struct fit *fit, struct obstacle *o)
{
    const struct allocated_resources *held = o->holder        ? o->holder->resources
                                             : o->reservation ? o->reservation->resources
                                                              : NULL;
    bool is_found = false;
    for (size_t i = 0; !is_found && i < fit->f->devices.n; i++) {
        const struct device_ask *ask = &fit->f->devices.items[i];
        name_device(fit, ask, o);
        OBJS_FOR (const struct device_group, g, node_devices(o->node))
            for (size_t k = 0, n = device_ask_accepts_group(ask, g) ? g->instances.n : 0; k < n;
                 k++) {
                const struct device_instance *x = g->instances.items[k];
                if (!device_ask_accepts_id(ask, g, x->id))
                    continue;
                o->unhealthy = x->healthy ? o->unhealthy : x;
                is_found |= held ? resources_have_device(held, g, x->id) : !x->healthy;
            }
    }
}

/* Keeps the resource of which the largest share is missing. */
static void compare_resource(struct obstacle *o, const char *name, const char *unit, int64_t needed,
                             int64_t available)
{
    available = MAX(available, (int64_t)0);
    if (needed > available &&
        (!o->name || (double)available * (double)o->needed < (double)o->available * (double)needed))
        *o = (struct obstacle){o->kind, o->node,          name,
                               unit,    .needed = needed, .available = available};
}

/* Some rows have a kind and a text of their own. Any other is named by its reason. */
static void describe_row(const struct fit *fit, const struct probe_verdict *v, struct obstacle *o)
{
    const struct csi_misfit csi = v->row == &csi_countable
                                      ? csi_demand_check(&fit->csi, o->node, (struct objs){0})
                                      : (struct csi_misfit){0};
    if (csi.kind) {
        *o = (struct obstacle){OBSTACLE_CSI, o->node, csi.claim->volume_id, .passed = csi.kind};
    } else if (v->row == &volumes_countable) {
        o->kind = OBSTACLE_VOLUME;
        o->name = v->volume.name;
        o->detail = uuid_is_zero(&v->volume.writer) ? v->volume.why : NULL;
    } else if (v->row == &ports_countable) {
        const char *number = strrchr(v->text, '='); /* Nomad's text ends in "label=port". */
        o->kind = OBSTACLE_PORT;
        o->port = number ? strtol(number + 1, NULL, 10) : 0;
        o->name = number ? NULL : v->row->shortage;
    } else if (v->row == &devices_countable && v->text == v->row->shortage) {
        o->kind = OBSTACLE_DEVICE;
    } else {
        if (v->row == &cores_countable)
            compare_resource(o, "CPU cores", "", fit->cores, v->free_cores);
        if (v->row == &allocs_countable)
            compare_resource(o, "allocation slots (node_max_allocs)", "", 1, 0);
        o->name = o->name ?: v->text;
    }
}

static struct obstacle find_shortage(const struct fit *fit, struct probe_query q)
{
    const struct node *n = q.node;
    const struct probe_verdict v = ask_probe(fit, q);
    struct obstacle o = {OBSTACLE_RESOURCE, n};
    struct uuid_text scratch;
    switch (v.kind) {
    case PROBE_FITS:
        return (struct obstacle){node_is_ready(n) ? OBSTACLE_NONE : OBSTACLE_NOT_READY, n};
    case PROBE_DISTINCT:
        o.kind = OBSTACLE_DISTINCT;
        o.name = v.property ? v.property->attribute : NULL;
        o.passed = v.property && target_value(&v.property->target, n, &scratch);
        break;
    case PROBE_ROW:
        describe_row(fit, &v, &o);
        break;
    case PROBE_CAPACITY:
        compare_resource(&o, "CPU", " MHz", v.needed.cpu, v.needed.cpu - v.lack.cpu);
        compare_resource(&o, "memory", " MiB", v.needed.memory_mb,
                         v.needed.memory_mb - v.lack.memory_mb);
        compare_resource(&o, "disk space", " MiB", v.needed.disk_mb,
                         v.needed.disk_mb - v.lack.disk_mb);
        o.name = o.name ?: "the node is overcommitted";
    }
    o.keeps_all = fit->keeps_all;
    return o;
}

struct obstacle fit_obstacle(const struct fit *fit, struct candidate *c)
{
    static bool (*const checks[])(const struct fit *, struct obstacle *) = {
        [OBSTACLE_POOL] = find_other_pool,         [OBSTACLE_DATACENTER] = find_other_datacenter,
        [OBSTACLE_CONSTRAINT] = find_constraint,   [OBSTACLE_NO_VOLUME] = find_missing_volume,
        [OBSTACLE_DRIVER] = find_missing_driver,   [OBSTACLE_NO_DEVICE] = find_missing_device,
        [OBSTACLE_NETWORK] = find_missing_network,
    };
    const bool is_known = !memcmp(c->signature, fit->signature, sizeof(c->signature));
    (void)budget_step(&fit->d->budget, 2);
    for (unsigned left = is_known ? fit->node_checks : fit->checks; left; left &= left - 1) {
        struct obstacle o = {(enum obstacle_kind)__builtin_ctz(left), c->sums.node};
        if (checks[o.kind](fit, &o))
            return o;
    }
    memcpy(c->signature, fit->signature, sizeof(c->signature));
    return find_shortage(fit, c->sums);
}

/* --- holders --- */

/* Returns whether the obstacle, or with `counts_any` any obstacle, remains without these objects.
 * Reservations and allocations both begin with their ID. */
static bool remains_without(const struct fit *fit, const struct obstacle *o, struct objs objects,
                            bool counts_any)
{
    cleanup_map struct map freed = {0};
    struct fit trial = *fit;
    struct probe_query q = candidate_of(fit->d, o->node).sums;
    OBJS_FOR (struct uuid, id, objects)
        fit->d->is_out_of_memory |= map_put(&freed, uuid_key(id), id, NULL) < 0;
    trial.freed = &freed;
    trial.keeps_all = o->keeps_all;
    trial.probes = (struct probe *[2]){0};
    q.reads_allocs = true;
    const struct obstacle now = find_shortage(&trial, q);
    const bool remains =
        counts_any ? now.kind < OBSTACLE_NOT_READY
                   : now.kind == o->kind && now.port == o->port && streq(now.name, o->name);
    probe_free(trial.probes[trial.keeps_all]);
    return remains;
}

/* Frees more and more of the node's reservations and allocations. The last one that it takes to end
 * the obstacle is the holder, so this works for every countable resource. */
void obstacle_find_holder(const struct fit *fit, struct obstacle *o)
{
    struct diagnoser *d = fit->d;
    struct objs all = {0};
    struct state_iter it;
    state_iter_all(&it, d->in.snap, TABLE_RESERVATIONS);
    for (const struct reservation *r; budget_step(&d->budget, 2) && (r = state_next(&it));)
        if (uuid_eq(&r->node_id, &o->node->id) || uuid_eq(&r->previous_node_id, &o->node->id))
            list_append(d, &all, r);
    const size_t n_reservations = all.n;
    state_allocs_by_node(&it, d->in.snap, &o->node->id);
    /* All allocations together are the reason for a lack of an amount. */
    d->is_out_of_memory |= !o->detail && state_collect(&it, d->arena, &all) < 0;
    size_t low = 0, high = all.n;
    while (low < high) {
        const size_t middle = (low + high) / 2;
        if (remains_without(fit, o, (struct objs){all.items, middle + 1}, false))
            low = middle + 1;
        else
            high = middle;
    }
    if (low < n_reservations && !d->budget.state)
        o->reservation = all.items[low];
    else if (low < all.n && !d->budget.state)
        o->holder = all.items[low];
    if (o->kind == OBSTACLE_DEVICE)
        describe_taken_device(fit, o);
}

/* A queue that has not advanced for this long needs attention. */
#define QUEUE_PATIENCE NSEC_HOUR

bool fit_awaits_turn(const struct fit *fit, const struct obstacle *o)
{
    const struct job *j = fit->f->job;
    struct objs earlier = {0};
    struct state_iter it;
    if ((j->type != JOB_BATCH && j->type != JOB_SYSBATCH) ||
        (fit->allocs.n == 0 && isempty(j->parent_id)) || o->kind < OBSTACLE_DISTINCT ||
        o->kind == OBSTACLE_CSI || o->kind > OBSTACLE_RESOURCE ||
        (o->kind == OBSTACLE_DISTINCT && o->name))
        return false;
    state_allocs_by_node(&it, fit->d->in.snap, &o->node->id);
    for (const struct allocation *x; budget_step(&fit->d->budget, 2) && (x = state_next(&it));)
        if (!alloc_terminal(x) && x->create_time >= fit->d->in.now - QUEUE_PATIENCE &&
            streq(x->ns, j->ns) && streq(x->task_group, fit->f->group->name) &&
            (isempty(j->parent_id) ? streq(x->job_id, j->id)
                                   : streq(x->job->parent_id, j->parent_id)))
            list_append(fit->d, &earlier, x);
    return earlier.n && !remains_without(fit, o, earlier, true);
}
