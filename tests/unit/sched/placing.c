// SPDX-License-Identifier: Apache-2.0
#include "tests/unit/cmocka_all.h"

#include "placing.h"

struct world *world_new(unsigned n_nodes, int64_t count)
{
    struct world *w = calloc(1, sizeof(*w));
    w->a = arena_new(0);
    w->job = fx_job(w->a, JOB_SERVICE, count);
    w->n_nodes = n_nodes;
    w->ledger = ledger_new();
    fx_begin(&w->state);
    ledger_set_snapshot(w->ledger, fx_commit(&w->state));
    w->placer = placer_new(w->ledger);
    w->eval = (struct evaluation){.id = fx_id(9, 1), .ns = "default", .job_id = "web"};
    for (unsigned i = 0; i < n_nodes; i++)
        w->nodes[i] = fx_node(w->a, i);
    return w;
}

void world_done(struct world **w)
{
    placer_free((*w)->placer);
    ledger_free((*w)->ledger);
    fx_state_clear(&(*w)->state);
    arena_free((*w)->a);
    free(*w);
}

/* Nodes as they are now; the computed class is made anew. */
void feed(struct world *w)
{
    for (unsigned i = 0; i < w->n_nodes; i++) {
        w->nodes[i]->computed_class = node_computed_class(w->a, w->nodes[i]);
        assert_int_equal(ledger_node(w->ledger, &w->nodes[i]->id, w->nodes[i]), 0);
    }
}

struct place_request *ask(struct world *w, const char *name)
{
    struct place_request *q = &w->requests[w->n_requests++];
    *q = (struct place_request){.name = name, .group = fx_group(w->job)};
    return q;
}

void ask_count(struct world *w, int64_t n)
{
    for (int64_t i = 0; i < n; i++)
        ask(w, arena_printf(w->a, "web.g[%lld]", (long long)i));
}

int place_from(struct world *w, size_t first, bool dry)
{
    struct place_input in = {
        .eval = &w->eval,
        .job = w->job,
        .requests = w->requests,
        .n_requests = w->n_requests,
        .first = first,
        .stops = w->stops,
        .n_stops = w->n_stops,
        .now = NOW,
        .seed = {7, ++w->serial},
        .dry_run = dry,
        .cancel = w->cancel,
        .empty_first = w->empty_first,
        .may_preempt = w->may_preempt,
    };
    if (first)
        in.failed = w->r->failed;
    return placer_place(w->placer, w->a, &in, &w->err, &w->r);
}

void place(struct world *w)
{
    if (place_from(w, 0, false) < 0)
        fail_msg("%s", w->err.text);
}

struct allocation *placed(const struct world *w, size_t i)
{
    return w->r->allocs.items[i];
}

unsigned node_of(const struct allocation *x)
{
    return (unsigned)(x->node_id.b[14] << 8 | x->node_id.b[15]);
}

struct alloc_metric *failure(const struct world *w)
{
    return omap_get(&w->r->failed, "g");
}

int64_t number(const struct imap *m, const char *key)
{
    int64_t v = 0;
    imap_get(m, key, &v);
    return v;
}

struct network_resource *network(struct world *w)
{
    struct network_resource *n = model_new(&network_resource_schema, w->a);
    objs_add(w->a, &fx_group(w->job)->networks, n);
    return n;
}

void port(struct world *w, struct objs *to, const char *label, int64_t value, int64_t map_to)
{
    struct port *p = model_new(&port_schema, w->a);
    p->label = label;
    p->value = value;
    p->to = map_to;
    objs_add(w->a, to, p);
}

/* Each match stays within the limit of one regular expression. */

struct device_group *add_gpus(struct world *w, unsigned node, const char *model, size_t n)
{
    struct device_group *g = arena_new_of(w->a, struct device_group);
    *g = (struct device_group){"nvidia", "gpu", model};
    for (size_t i = 0; i < n; i++) {
        struct device_instance *x = arena_new_of(w->a, struct device_instance);
        *x = (struct device_instance){arena_printf(w->a, "%s-%zu", model, i), true};
        objs_add(w->a, &g->instances, x);
    }
    objs_add(w->a, &w->nodes[node]->resources->devices, g);
    return g;
}

struct resources *first_task_resources(const struct world *w)
{
    return ((struct task *)fx_group(w->job)->tasks.items[0])->resources;
}

struct requested_device *request_device(struct world *w, const char *name, int64_t count)
{
    struct requested_device *d = arena_new_of(w->a, struct requested_device);
    *d = (struct requested_device){name, count};
    objs_add(w->a, &first_task_resources(w)->devices, d);
    return d;
}

void add_cores(struct world *w, unsigned node, size_t n)
{
    struct node_cpu *cpu = w->nodes[node]->resources->cpu;
    cpu->total_cores = (int64_t)n;
    cpu->reservable_cores = (struct ints){arena_array(w->a, int64_t, n), n};
    for (size_t i = 0; i < n; i++)
        cpu->reservable_cores.items[i] = (int64_t)i;
}
