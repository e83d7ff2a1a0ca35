// SPDX-License-Identifier: Apache-2.0
#include <errno.h>
#include <math.h>
#include <openssl/sha.h>
#include <stdio.h>

#include "sched/rules/feasible.h"

#include "base/strs.h"
#include "model/volume.h"

/* Each driver and each constraint has a reason of its own behind the fixed ones. */
enum fixed_reason { R_VOLUMES = FEAS_REASONS, R_DEVICES, R_NETWORK, R_DRIVERS };
static const char *const fixed_texts[] = {
    [R_VOLUMES] = FEAS_NO_VOLUMES,
    [R_DEVICES] = "missing devices",
    [R_NETWORK] = "missing network",
};

/* A constraint can end up in any of three arrays, so each is large enough for all. */
static bool allocate_rules(struct feasible *f)
{
    size_t constraints = f->job->constraints.n + f->group->constraints.n + 1;
    size_t affinities = f->job->affinities.n + f->group->affinities.n + 1;
    OBJS_FOR (const struct task, t, f->group->tasks) {
        constraints += t->constraints.n;
        affinities += t->affinities.n;
    }
    f->by_class = arena_array(f->arena, struct compiled, constraints);
    f->by_node = arena_array(f->arena, struct compiled, constraints);
    f->distinct = arena_array(f->arena, struct distinct_property, constraints);
    f->affinities = arena_array(f->arena, struct weighted_rule, affinities);
    return f->by_class && f->by_node && f->distinct && f->affinities;
}

static int add_distinct(struct feasible *f, const struct constraint *c, enum constraint_op op,
                        bool whole_job)
{
    if (op == COP_DISTINCT_HOSTS) {
        /* "distinct_hosts = false" is how a job file takes it back */
        bool on = true;
        (void)parse_bool(str_of(nonull(c->rtarget)), &on);
        f->distinct_hosts_job |= on && whole_job;
        f->distinct_hosts_group |= on && !whole_job;
        return 0;
    }
    struct distinct_property *d = &f->distinct[f->n_distinct++];
    d->attribute = nonull(c->ltarget);
    d->whole_job = whole_job;
    d->allowed = 1;
    if (!isempty(c->rtarget) && (parse_i64(str_of(c->rtarget), &d->allowed) < 0 || d->allowed < 1))
        d->allowed = 0;
    return target_parse(f->arena, d->attribute, &d->target);
}

static int add_constraints(struct feasible *f, const struct objs *list, bool whole_job)
{
    OBJS_FOR (const struct constraint, x, *list) {
        struct compiled c;
        int e =
            constraint_compile_within(f->arena, f->budget, x->ltarget, x->operand, x->rtarget, &c);
        if (e < 0)
            return e;
        if (c.op == COP_DISTINCT_HOSTS || c.op == COP_DISTINCT_PROPERTY) {
            if (add_distinct(f, x, c.op, whole_job) < 0)
                return -ENOMEM;
        } else if (c.escapes) {
            f->by_node[f->n_by_node++] = c;
        } else {
            f->by_class[f->n_by_class++] = c;
        }
        f->escaped |= c.escapes;
    }
    return 0;
}

static int add_affinities(struct feasible *f, const struct objs *list)
{
    OBJS_FOR (const struct affinity, x, *list) {
        struct weighted_rule *w = &f->affinities[f->n_affinities];
        int e = constraint_compile_within(f->arena, f->budget, x->ltarget, x->operand, x->rtarget,
                                          &w->c);
        if (e < 0)
            return e;
        w->weight = x->weight;
        f->n_affinities++;
    }
    return 0;
}

static int add_bound_ports(struct feasible *f, const struct objs *ports)
{
    OBJS_FOR (struct port, p, *ports) {
        if (isempty(p->host_network) || streq(p->host_network, "default"))
            continue;
        struct target *t = arena_new_of(f->arena, struct target);
        if (!t || objs_add(f->arena, &f->bound_ports, p) < 0 ||
            (has_prefix(p->host_network, "${") &&
             (target_parse(f->arena, p->host_network, t) < 0 ||
              omap_push(f->arena, &f->host_networks, p->host_network, t) < 0)))
            return -ENOMEM;
    }
    return 0;
}

static int add_networks(struct feasible *f, const struct objs *networks)
{
    OBJS_FOR (struct network_resource, w, *networks)
        if (objs_add(f->arena, &f->networks, w) < 0 || add_bound_ports(f, &w->reserved_ports) < 0 ||
            add_bound_ports(f, &w->dynamic_ports) < 0)
            return -ENOMEM;
    return 0;
}

static int compile_all(struct feasible *f)
{
    const struct job *j = f->job;
    const struct task_group *g = f->group;
    if (!allocate_rules(f) || add_constraints(f, &j->constraints, true) < 0 ||
        add_constraints(f, &g->constraints, false) < 0 || add_affinities(f, &j->affinities) < 0 ||
        add_affinities(f, &g->affinities) < 0 || add_networks(f, &g->networks) < 0)
        return -ENOMEM;
    OBJS_FOR (const struct task, t, g->tasks)
        if (add_constraints(f, &t->constraints, false) < 0 ||
            add_affinities(f, &t->affinities) < 0 ||
            (!strs_has(&f->drivers, t->driver) &&
             strs_add(f->arena, &f->drivers, nonull(t->driver)) < 0) ||
            (t->resources && add_networks(f, &t->resources->networks) < 0))
            return -ENOMEM;
    return map_sort(f->arena, &f->host_networks);
}

static size_t class_reason(const struct feasible *f, size_t i)
{
    return R_DRIVERS + f->drivers.n + i;
}

static size_t node_reason(const struct feasible *f, size_t i)
{
    return class_reason(f, f->n_by_class) + i;
}

static int make_reasons(struct feasible *f)
{
    f->n_reasons = node_reason(f, f->n_by_node);
    f->reasons = arena_array(f->arena, const char *, f->n_reasons);
    if (!f->reasons)
        return -ENOMEM;
    memcpy(f->reasons, fixed_texts, sizeof(fixed_texts));
    for (size_t i = 0; i < f->drivers.n; i++)
        if (!(f->reasons[R_DRIVERS + i] =
                  arena_printf(f->arena, "missing drivers: %s", f->drivers.items[i])))
            return -ENOMEM;
    for (size_t i = 0; i < f->n_by_class; i++)
        f->reasons[class_reason(f, i)] = f->by_class[i].text;
    for (size_t i = 0; i < f->n_by_node; i++)
        f->reasons[node_reason(f, i)] = f->by_node[i].text;
    return 0;
}

static const char *network_mode(const struct network_resource *n)
{
    return isempty(n->mode) ? "host" : n->mode;
}

static bool network_by_node(const struct feasible *f)
{
    OBJS_FOR (const struct network_resource, n, f->networks)
        if (!streq(network_mode(n), "host"))
            return true;
    return f->bound_ports.n > 0;
}

int feasible_new(const struct job *j, const struct task_group *g, struct budget *budget,
                 struct err *err, struct feasible **ret)
{
    struct arena *a = arena_new(0);
    struct feasible *f = a ? arena_new_of(a, struct feasible) : NULL;
    if (!f) {
        arena_free(a);
        return err_set(err, -ENOMEM, "out of memory");
    }
    *f = (struct feasible){.arena = a, .budget = budget, .job = j, .group = g};
    if (compile_all(f) < 0 || make_reasons(f) < 0 ||
        device_asks_compile(a, budget, g, &f->devices) < 0) {
        feasible_free(f);
        return budget->state ? budget_error(budget, err, -E2BIG)
                             : err_set(err, -ENOMEM, "out of memory");
    }
    f->needs_node = f->n_by_node || g->volumes.n || network_by_node(f) || f->devices.requires_ids;
    f->escaped |= f->devices.requires_ids;
    *ret = f;
    return 0;
}

struct feasible *feasible_free(struct feasible *f)
{
    if (!f)
        return NULL;
    for (size_t i = 0; i < f->n_by_class; i++)
        constraint_clear(&f->by_class[i]);
    for (size_t i = 0; i < f->n_by_node; i++)
        constraint_clear(&f->by_node[i]);
    for (size_t i = 0; i < f->n_affinities; i++)
        constraint_clear(&f->affinities[i].c);
    device_asks_clear(&f->devices);
    arena_free(f->arena);
    return NULL;
}

static bool in_datacenters(const struct job *j, const struct node *n)
{
    for (size_t i = 0; i < j->datacenters.n; i++)
        if (glob_matches(j->datacenters.items[i], n->datacenter))
            return true;
    return j->datacenters.n == 0; /* the job file's default is "*" */
}

uint64_t job_targets_steps(const struct job *j)
{
    enum { BYTES_PER_STEP = 8 };
    uint64_t steps = j->datacenters.n;
    for (size_t i = 0; i < j->datacenters.n; i++)
        steps += strlen(nonull(j->datacenters.items[i])) / BYTES_PER_STEP;
    return steps;
}

bool job_targets(const struct job *j, const struct node *n)
{
    return node_in_pool(n, j->node_pool) && in_datacenters(j, n);
}

bool feasible_has_driver(const struct feasible *f, size_t i, const struct node *n)
{
    const struct driver_info *d = omap_get(&n->drivers, f->drivers.items[i]);
    if (d)
        return d->detected && d->healthy;
    char key[128];
    snprintf(key, sizeof(key), "driver.%s", f->drivers.items[i]);
    const char *v = smap_get(&n->attributes, key);
    bool on = false;
    return v && parse_bool(str_of(v), &on) == 0 && on;
}

size_t feasible_class(const struct feasible *f, const struct node *n)
{
    if (!node_in_pool(n, f->job->node_pool))
        return FEAS_OTHER_POOL;
    if (!budget_step(f->budget, job_targets_steps(f->job)) || !in_datacenters(f->job, n))
        return FEAS_OTHER_DC;
    for (size_t i = 0; i < f->drivers.n; i++)
        if (!feasible_has_driver(f, i, n))
            return R_DRIVERS + i;
    for (size_t i = 0; i < f->n_by_class; i++)
        if (!constraint_check(&f->by_class[i], n))
            return class_reason(f, i);
    if (f->devices.n && !f->devices.requires_ids && !devices_exist(&f->devices, n))
        return R_DEVICES;
    return FEAS_OK;
}

static bool volumes_fit(const struct task_group *g, const struct node *n)
{
    for (size_t i = 0; i < g->volumes.n; i++) {
        const struct volume_request *v = g->volumes.items[i].value;
        const struct host_volume *h = omap_get(&n->host_volumes, v->source);
        if (v->per_alloc || volume_is_csi(v)) /* the allocation decides: sched/place/volumes.h */
            continue;
        if (!h || (h->read_only && !v->read_only))
            return false;
    }
    return true;
}

/* Charges one search of the node's networks. Returns false if there is to be none. */
static bool charge_networks(const struct feasible *f, const struct node *n, const char *name)
{
    const struct node_resources *r = n->resources;
    if (!r || f->budget->state)
        return false;
    size_t items = r->networks.n + r->node_networks.n;
    OBJS_FOR (const struct node_network, w, r->node_networks)
        items += w->addresses.n;
    /* The ordinary charge for a port covers the few addresses that most nodes have. */
    return budget_step(f->budget, items / 32 * (8 + strlen(name) / BUDGET_STEP_BYTES));
}

/* Returns the node's address in that host network. Returns NULL also if the budget is exhausted. */
static const struct node_address *feasible_find_alias(const struct feasible *f,
                                                      const struct node *n, const char *alias)
{
    if (!charge_networks(f, n, alias))
        return NULL;
    OBJS_FOR (const struct node_network, w, n->resources->node_networks)
        OBJS_FOR (const struct node_address, x, w->addresses)
            if (streq(x->alias, alias))
                return x;
    return NULL;
}

const char *feasible_host_network(const struct feasible *f, const struct node *n, const char *text,
                                  struct uuid_text *scratch)
{
    if (isempty(text))
        return "default";
    const struct target *t = omap_get(&f->host_networks, text);
    const char *name = t ? target_value(t, n, scratch) : text;
    return isempty(name) ? NULL : name;
}

const char *feasible_address(const struct feasible *f, const struct node *n, const char *network)
{
    struct uuid_text scratch;
    const char *name = feasible_host_network(f, n, network, &scratch);
    const struct node_address *x = name ? feasible_find_alias(f, n, name) : NULL;
    if (x || !n->resources || f->budget->state)
        return x ? x->address : NULL;
    OBJS_FOR (const struct network_resource, w, n->resources->networks)
        if ((isempty(w->mode) || streq(w->mode, "host")) && !isempty(w->ip))
            return w->ip;
    return NULL;
}

static bool ports_have_alias(const struct feasible *f, const struct node *n)
{
    struct uuid_text scratch;
    OBJS_FOR (const struct port, p, f->bound_ports) {
        const char *name = feasible_host_network(f, n, p->host_network, &scratch);
        if (!name || (!streq(name, "default") && !feasible_find_alias(f, n, name)))
            return false;
    }
    return true;
}

static bool has_mode(const struct feasible *f, const struct node *n, const char *mode)
{
    if (streq(mode, "host") || streq(mode, "none"))
        return true;
    if (!charge_networks(f, n, mode))
        return false;
    OBJS_FOR (const struct network_resource, w, n->resources->networks)
        if (streq(network_mode(w), mode))
            return true;
    OBJS_FOR (const struct node_network, w, n->resources->node_networks)
        if (streq(w->mode, mode))
            return true;
    return false;
}

static size_t check_node(const struct feasible *f, const struct node *n, bool with_volumes)
{
    if (!f->needs_node)
        return FEAS_OK;
    for (size_t i = 0; i < f->n_by_node; i++)
        if (!constraint_check(&f->by_node[i], n))
            return node_reason(f, i);
    if (f->devices.requires_ids && !devices_exist(&f->devices, n))
        return R_DEVICES;
    if (with_volumes && !volumes_fit(f->group, n))
        return R_VOLUMES;
    OBJS_FOR (const struct network_resource, w, f->networks)
        if (!has_mode(f, n, network_mode(w)))
            return R_NETWORK;
    return ports_have_alias(f, n) ? FEAS_OK : R_NETWORK;
}

size_t feasible_node(const struct feasible *f, const struct node *n)
{
    return check_node(f, n, !f->ignores_volumes);
}

bool feasible_given_volumes(const struct feasible *f, const struct node *n)
{
    return feasible_class(f, n) == FEAS_OK && check_node(f, n, false) == FEAS_OK;
}

bool feasible_here(const struct feasible *f, const struct node *n)
{
    struct uuid_text scratch;
    for (size_t i = 0; i < f->n_distinct; i++)
        if (!f->distinct[i].allowed || !target_value(&f->distinct[i].target, n, &scratch))
            return false;
    return feasible_class(f, n) == FEAS_OK && feasible_node(f, n) == FEAS_OK;
}

/* The tag says what the text is, so that different groups never have the same description. */
static void describe(struct buf *out, int tag, const char *text)
{
    buf_add(out, &tag, sizeof(tag));
    buf_add(out, nonull(text), strlen(nonull(text)) + 1);
}

int feasible_signature(const struct feasible *f, uint64_t ret[2])
{
    enum { DATACENTER = -1, DRIVER = -2 };
    cleanup_buf struct buf b = {0};
    unsigned char digest[SHA256_DIGEST_LENGTH];
    describe(&b, (int)f->devices.n, f->job->node_pool);
    for (size_t i = 0; i < f->devices.n; i++)
        model_encode_framed(&requested_device_schema, f->devices.items[i].block, &b);
    for (size_t i = 0; i < f->job->datacenters.n; i++)
        describe(&b, DATACENTER, f->job->datacenters.items[i]);
    for (size_t i = 0; i < f->drivers.n; i++)
        describe(&b, DRIVER, f->drivers.items[i]);
    for (size_t i = 0; i < f->n_by_class; i++) {
        const struct compiled *c = &f->by_class[i];
        describe(&b, (int)c->op, NULL);
        describe(&b, (int)c->l.kind, c->l.text);
        describe(&b, (int)c->r.kind, c->r.text);
    }
    if (b.failed || !SHA256((const unsigned char *)b.p, b.n, digest))
        return -ENOMEM;
    memcpy(ret, digest, 2 * sizeof(*ret));
    return 0;
}

double feasible_affinity(const struct feasible *f, const struct node *n)
{
    double sum = 0, all = 0;
    for (size_t i = 0; i < f->n_affinities; i++) {
        const struct weighted_rule *w = &f->affinities[i];
        all += fabs((double)w->weight);
        if (constraint_check(&w->c, n))
            sum += (double)w->weight;
    }
    return all > 0 ? sum / all : 0;
}
