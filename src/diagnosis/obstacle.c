// SPDX-License-Identifier: Apache-2.0
#include "diagnosis/obstacle.h"

#include "model/migration.h"
#include "sched/rules/resources.h"
#include "sched/place/volumes.h"

enum { STEPS_PER_NODE = 10, STEPS_PER_GROUP = 100 };

static bool is_in_group(const struct fit *fit, const struct allocation *x)
{
    return x->job_create_index == fit->f->job->create_index &&
           streq(x->task_group, fit->f->group->name);
}

/* Returns whether the new allocation would stop this one. */
static bool gives_way(const struct fit *fit, const struct allocation *x)
{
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
struct candidate candidate_of(const struct diagnoser *d, const struct node *n)
{
    struct node_usage u = {0};
    if (!node_is_away(n) && !n->drain)
        u = state_node_usage(d->in.snap, &n->id);
    return (struct candidate){n, node_capacity(n), {u.cpu, u.memory_mb, u.disk_mb}, u.allocs};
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
                       (f->group->volumes.n ? CHECK(NO_VOLUME) | CHECK(CSI) | CHECK(VOLUME) : 0) |
                       (f->networks.n && f->needs_node ? CHECK(NETWORK) : 0) |
                       (f->devices.n ? CHECK(NO_DEVICE) | CHECK(DEVICE) : 0) |
                       (f->networks.n ? CHECK(PORT) : 0) |
                       (asks_distinct(f->job, f->group) ? CHECK(DISTINCT) : 0);
    fit->checks =
        fit->node_checks | CHECK(POOL) | CHECK(DATACENTER) | CHECK(CONSTRAINT) | CHECK(DRIVER);
}

/* Sticky and per_alloc volumes depend on the name of the allocation. */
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

static void count_property_values(struct fit *fit, const struct allocation *x)
{
    const struct node *n = fit->f->n_distinct ? node_of(fit->d, x) : NULL;
    for (size_t i = 0; n && i < fit->f->n_distinct; i++) {
        const struct distinct_property *p = &fit->f->distinct[i];
        struct uuid_text scratch;
        const char *value =
            is_member(fit, x, p->whole_job) ? target_value(&p->target, n, &scratch) : NULL;
        int64_t *count = value ? map_get_or_create(&fit->values[i], value, sizeof(*count)) : NULL;
        fit->d->is_out_of_memory |= value && !count;
        if (count)
            ++*count;
    }
}

bool fit_init(struct fit *fit, struct diagnoser *d, const struct job *j, const struct task_group *g,
              struct objs job_allocs, bool replaces)
{
    *fit = (struct fit){.d = d, .allocs = job_allocs, .replaces = replaces};
    if (!budget_step(&d->budget, STEPS_PER_GROUP + g->tasks.n) ||
        feasible_new(j, g, &d->budget, NULL, &fit->f) < 0 ||
        !budget_step(&d->budget, job_allocs.n * (1 + fit->f->n_distinct)))
        return false;
    const struct allocated_resources *resources = group_resources(fit->f->arena, g);
    fit->values = arena_array(fit->f->arena, struct map, fit->f->n_distinct + 1);
    if (!resources || !fit->values || feasible_signature(fit->f, fit->signature) < 0)
        return false;
    select_checks(fit);
    fit->needed = alloc_usage(resources);
    fit->alloc_name = g->volumes.n ? first_missing_name(fit) : NULL;
    if (g->volumes.n &&
        csi_demand_init(&fit->csi, fit->f->arena, d->in.snap, j, g, fit->alloc_name) < 0)
        return false;
    OBJS_FOR (const struct task, t, g->tasks)
        fit->cores += t->resources ? MAX(t->resources->cores, (int64_t)0) : 0;
    OBJS_FOR (struct allocation, x, job_allocs) {
        const struct allocation *known = map_get(&fit->by_node, uuid_key(&x->node_id));
        count_property_values(fit, x);
        if (is_in_group(fit, x) && (!known || known->create_index < x->create_index))
            d->is_out_of_memory |= map_put(&fit->by_node, uuid_key(&x->node_id), x, NULL) < 0;
    }
    return true;
}

void fit_clear(struct fit *fit)
{
    for (size_t i = 0; fit->values && i < fit->f->n_distinct; i++)
        map_free_with_values(&fit->values[i]);
    map_free(&fit->by_node);
    feasible_free(fit->f);
}

/* --- the checks, each of which returns whether it has found an obstacle --- */

static const struct allocation *next_resident(const struct fit *fit, struct state_iter *it)
{
    return budget_step(&fit->d->budget, 2) ? state_next(it) : NULL;
}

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
    const struct job *j = fit->f->job;
    const struct allocation x = {
        .ns = j->ns, .job_id = j->id, .task_group = fit->f->group->name, .name = fit->alloc_name};
    const struct volume_request *q = fit->f->group->volumes.items[i].value;
    const char *name = nonull(volume_source(fit->f->arena, q, fit->alloc_name));
    const bool may_have_claim =
        q->sticky && !job_runs_everywhere(j) && budget_step(&fit->d->budget, fit->allocs.n);
    return (struct volume_demand){
        q, name, may_have_claim ? state_volume_claim_of(fit->d->in.snap, &x, name) : NULL};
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
        if (!h || (demand.claim && !uuid_eq(&demand.claim->volume_id, &h->id)) ||
            (v && (!streq(v->ns, fit->f->job->ns) || !uuid_eq(&v->node_id, &o->node->id))))
            return true;
    }
    return false;
}

static bool find_missing_driver(const struct fit *fit, struct obstacle *o)
{
    for (size_t i = 0; i < fit->f->n_drivers; i++) {
        const struct driver_info *info = omap_get(&o->node->drivers, fit->f->drivers[i]);
        o->name = fit->f->drivers[i];
        o->passed = info && info->detected;
        if (!feasible_has_driver(fit->f, i, o->node))
            return true;
    }
    return false;
}

/* Names the first block that the node cannot satisfy together with those before it. */
static const struct device_ask *find_unmet_ask(const struct fit *fit, const bool *is_free,
                                               struct obstacle *o)
{
    const struct device_supply supply = {node_devices(o->node), is_free};
    struct device_asks some = fit->f->devices;
    struct device_choice choice;
    if (devices_choose(&some, supply, &choice))
        return NULL;
    some.instances = 0;
    for (some.n = 1; some.n < fit->f->devices.n && devices_choose(&some, supply, &choice);)
        some.n++;
    o->name = fit->f->devices.items[some.n - 1].block->name;
    o->needed = 0;
    for (size_t i = 0; i < fit->f->devices.n; i++)
        o->needed += streq(some.items[i].block->name, o->name) ? some.items[i].block->count : 0;
    return &fit->f->devices.items[some.n - 1];
}

static bool find_missing_device(const struct fit *fit, struct obstacle *o)
{
    const struct device_ask *ask = find_unmet_ask(fit, NULL, o);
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

static bool find_taken_device(const struct fit *fit, struct obstacle *o)
{
    bool is_free[DEVICE_INSTANCES_MAX] = {false};
    struct objs holders = {0};
    struct state_iter it;
    state_allocs_by_node(&it, fit->d->in.snap, &o->node->id);
    for (const struct allocation *x;
         !node_is_away(o->node) && !o->node->drain && (x = next_resident(fit, &it));)
        if (alloc_holds_resources(x) && !gives_way(fit, x))
            fit->d->is_out_of_memory |= objs_add(fit->f->arena, &holders, (void *)x) < 0;
    devices_mark_free(o->node, holders, &fit->d->budget, is_free);
    const struct device_ask *ask = find_unmet_ask(fit, is_free, o);
    OBJS_FOR (const struct device_group, g, node_devices(ask ? o->node : NULL)) {
        if (!device_ask_accepts_group(ask, g))
            continue;
        OBJS_FOR (const struct device_instance, x, g->instances) {
            const bool suits = device_ask_accepts_id(ask, g, x->id);
            if (suits && !x->healthy)
                o->unhealthy = x;
            else if (suits && !o->holder)
                o->holder = allocs_find_device_holder(holders, g, x->id);
        }
    }
    return ask;
}

/* Networks are all that the earlier checks have left. */
static bool find_missing_network(const struct fit *fit, struct obstacle *o)
{
    return !feasible_given_volumes(fit->f, o->node);
}

static bool find_distinct_conflict(const struct fit *fit, struct obstacle *o)
{
    const struct feasible *f = fit->f;
    struct state_iter it;
    for (size_t i = 0; i < f->n_distinct && budget_step(&fit->d->budget, 2); i++) {
        struct uuid_text scratch;
        const char *value = target_value(&f->distinct[i].target, o->node, &scratch);
        const int64_t *count = value ? map_get(&fit->values[i], str_of(value)) : NULL;
        o->name = f->distinct[i].attribute;
        o->passed = value != NULL;
        if (!value || (count ? *count : 0) >= f->distinct[i].allowed)
            return true;
    }
    o->name = NULL;
    if (!f->distinct_hosts_job && !f->distinct_hosts_group)
        return false;
    state_allocs_by_node(&it, fit->d->in.snap, &o->node->id);
    while ((o->holder = next_resident(fit, &it)) &&
           !is_member(fit, o->holder, f->distinct_hosts_job))
        ;
    return o->holder;
}

static bool find_csi_misfit(const struct fit *fit, struct obstacle *o)
{
    const struct csi_misfit m = csi_demand_check(&fit->csi, o->node, (struct objs){0});
    (void)budget_step(&fit->d->budget, STEPS_PER_NODE * fit->csi.claims.n);
    o->passed = m.kind;
    o->name = m.kind ? m.claim->volume_id : NULL;
    return m.kind;
}

static const struct allocation *find_other_writer(const struct fit *fit, const struct node *n,
                                                  const struct volume_demand *demand)
{
    struct ledger_volumes volumes = {0};
    struct state_iter it;
    state_allocs_by_node(&it, fit->d->in.snap, &n->id);
    for (const struct allocation *x; (x = next_resident(fit, &it));)
        if (volumes_are_used_by(x) && !gives_way(fit, x))
            fit->d->is_out_of_memory |= volumes_add_writer(&volumes, x, NULL) < 0;
    const struct volume_writer *w = volumes_other_writer(&volumes, n, demand, NULL);
    const struct allocation *writer = w ? state_get_alloc(fit->d->in.snap, &w->alloc) : NULL;
    volumes_clear(&volumes);
    return writer;
}

static bool find_unusable_volume(const struct fit *fit, struct obstacle *o)
{
    for (size_t i = 0;
         node_is_ready(o->node) && i < fit->f->group->volumes.n && !fit->d->budget.state; i++) {
        const struct volume_demand demand = demand_of(fit, i);
        if (volume_is_csi(demand.q))
            continue;
        const struct host_volume *h = omap_get(&o->node->host_volumes, demand.name);
        o->name = demand.name;
        o->detail =
            volumes_refusal(o->node, h, state_volume_on(fit->d->in.snap, o->node, demand.name),
                            fit->f->job->ns, &demand);
        if (o->detail || (o->holder = find_other_writer(fit, o->node, &demand)))
            return true;
    }
    return false;
}

struct port_search {
    const char *address;
    int64_t port;
};

/* A port without an address is taken on all addresses. */
static int match_port_cb(void *ctx, const char *address, int64_t port)
{
    const struct port_search *s = ctx;
    return port == s->port &&
                   (isempty(address) || isempty(s->address) || streq(address, s->address))
               ? -1
               : 0;
}

static bool has_port(const char *ranges, int64_t port)
{
    return !isempty(ranges) && ranges_have(ranges, (uint64_t)port) > 0;
}

static bool node_reserves_port(const struct node *n, struct port_search *s)
{
    for (size_t i = 0; n->resources && i < n->resources->node_networks.n; i++) {
        const struct node_network *w = n->resources->node_networks.items[i];
        OBJS_FOR (const struct node_address, a, w->addresses)
            if (has_port(a->reserved_ports, s->port) && match_port_cb(s, a->address, s->port))
                return true;
    }
    return n->reserved && n->reserved->networks &&
           has_port(n->reserved->networks->host_ports, s->port);
}

static bool is_port_taken(const struct fit *fit, const struct port *p, struct obstacle *o)
{
    struct port_search s = {feasible_address(fit->f, o->node, p->host_network), p->value};
    struct state_iter it;
    o->port = p->value;
    state_allocs_by_node(&it, fit->d->in.snap, &o->node->id);
    while (!node_is_away(o->node) && (o->holder = next_resident(fit, &it)))
        if (alloc_holds_resources(o->holder) && !gives_way(fit, o->holder) &&
            alloc_ports(o->holder->resources, match_port_cb, &s))
            return true;
    return node_reserves_port(o->node, &s);
}

static bool find_taken_port(const struct fit *fit, struct obstacle *o)
{
    OBJS_FOR (const struct network_resource, w, fit->f->networks)
        OBJS_FOR (const struct port, p, w->reserved_ports)
            if (!p->ignore_collision &&
                (!budget_step(&fit->d->budget, STEPS_PER_NODE) || is_port_taken(fit, p, o)))
                return true;
    return false;
}

static int count_core_cb(void *ctx, int64_t core unused_arg)
{
    ++*(int64_t *)ctx;
    return 0;
}

static int64_t count_free_cores(const struct fit *fit, const struct node *n)
{
    struct state_iter it;
    int64_t taken = n->reserved && n->reserved->cpu ? (int64_t)n->reserved->cpu->cores.n : 0;
    state_allocs_by_node(&it, fit->d->in.snap, &n->id);
    for (const struct allocation *x; (x = next_resident(fit, &it));)
        if (alloc_holds_resources(x) && !gives_way(fit, x))
            (void)alloc_cores(x->resources, count_core_cb, &taken);
    return (n->resources && n->resources->cpu ? (int64_t)n->resources->cpu->reservable_cores.n
                                              : 0) -
           taken;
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

static bool find_short_resource(const struct fit *fit, const struct candidate *c,
                                struct obstacle *o)
{
    const struct node *n = c->node;
    const struct capacity total = c->total, used = c->used;
    const struct allocation *own =
        fit->by_node.n && c->allocs ? map_get(&fit->by_node, uuid_key(&n->id)) : NULL;
    const bool has_credit =
        own && own->resources && alloc_holds_resources(own) && gives_way(fit, own);
    const struct capacity credit = has_credit ? alloc_usage(own->resources) : (struct capacity){0};
    if (fit->cores)
        compare_resource(o, "CPU cores", "", fit->cores, count_free_cores(fit, n));
    if (o->name)
        return true;
    compare_resource(o, "CPU", " MHz",
                     fit->needed.cpu + (fit->cores ? fit->cores * node_core_mhz(n) : 0),
                     total.cpu - used.cpu + credit.cpu);
    compare_resource(o, "memory", " MiB", fit->needed.memory_mb,
                     total.memory_mb - used.memory_mb + credit.memory_mb);
    compare_resource(o, "disk space", " MiB", fit->needed.disk_mb,
                     total.disk_mb - used.disk_mb + credit.disk_mb);
    if (n->max_allocs)
        compare_resource(o, "allocation slots (node_max_allocs)", "", 1,
                         n->max_allocs - c->allocs + has_credit);
    return o->name;
}

struct obstacle fit_obstacle(const struct fit *fit, struct candidate *c)
{
    static bool (*const checks[])(const struct fit *, struct obstacle *) = {
        [OBSTACLE_POOL] = find_other_pool,         [OBSTACLE_DATACENTER] = find_other_datacenter,
        [OBSTACLE_CONSTRAINT] = find_constraint,   [OBSTACLE_NO_VOLUME] = find_missing_volume,
        [OBSTACLE_DRIVER] = find_missing_driver,   [OBSTACLE_NO_DEVICE] = find_missing_device,
        [OBSTACLE_NETWORK] = find_missing_network, [OBSTACLE_DISTINCT] = find_distinct_conflict,
        [OBSTACLE_VOLUME] = find_unusable_volume,  [OBSTACLE_PORT] = find_taken_port,
        [OBSTACLE_DEVICE] = find_taken_device,     [OBSTACLE_CSI] = find_csi_misfit,
    };
    const bool is_known = !memcmp(c->signature, fit->signature, sizeof(c->signature));
    (void)budget_step(&fit->d->budget, 2);
    for (unsigned left = is_known ? fit->node_checks : fit->checks; left; left &= left - 1) {
        struct obstacle o = {(enum obstacle_kind)__builtin_ctz(left), c->node};
        if (checks[o.kind](fit, &o))
            return o;
    }
    memcpy(c->signature, fit->signature, sizeof(c->signature));
    struct obstacle o = {OBSTACLE_RESOURCE, c->node};
    if (!find_short_resource(fit, c, &o))
        o.kind = node_is_ready(c->node) ? OBSTACLE_NONE : OBSTACLE_NOT_READY;
    return o;
}

/* A queue that has not advanced for this long needs attention. */
#define QUEUE_PATIENCE NSEC_HOUR

bool fit_awaits_turn(const struct fit *fit, const struct obstacle *o)
{
    const struct job *j = fit->f->job;
    struct state_iter it;
    if ((j->type != JOB_BATCH && j->type != JOB_SYSBATCH) ||
        (fit->allocs.n == 0 && isempty(j->parent_id)) ||
        (o->kind != OBSTACLE_RESOURCE && !o->holder))
        return false;
    state_allocs_by_node(&it, fit->d->in.snap, &o->node->id);
    for (const struct allocation *x; (x = next_resident(fit, &it));) {
        if (alloc_terminal(x) || !x->resources || (o->holder && o->holder != x) ||
            x->create_time < fit->d->in.now - QUEUE_PATIENCE || !streq(x->ns, j->ns) ||
            !streq(x->task_group, fit->f->group->name) ||
            !(isempty(j->parent_id) ? streq(x->job_id, j->id)
                                    : streq(x->job->parent_id, j->parent_id)))
            continue;
        const struct capacity held = alloc_usage(x->resources);
        if (held.cpu >= fit->needed.cpu && held.memory_mb >= fit->needed.memory_mb &&
            held.disk_mb >= fit->needed.disk_mb)
            return true;
    }
    return false;
}
