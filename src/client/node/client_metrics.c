// SPDX-License-Identifier: Apache-2.0
/* Publishes the metrics of the host, its allocations and their tasks, under Nomad's names. */
#include "client/node/client_peers.h"
#include "client/node/host_meter.h"
#include "client/task/task_metrics.h"

enum { NODE_LABELS = 6 };

struct metric_output {
    const struct client_metrics_options *o;
    struct metric_label labels[NODE_LABELS + 1]; /* The node's, and one for a CPU or disk. */
    size_t n;
};

static void label_node(const struct client *c, struct metric_output *out)
{
    const struct node *n = c->env.node;
    const struct metric_label own[NODE_LABELS] = {
        {"node_id", c->env.config.host.node_id},
        {"datacenter", n->datacenter},
        {"node_class", isempty(n->node_class) ? "none" : n->node_class},
        {"node_pool", n->node_pool},
        {"node_status", enum_text(&node_status_texts, c->facts.ready ? NODE_READY : NODE_INIT)},
        {"node_scheduling_eligibility", enum_text(&node_eligibility_texts, n->eligibility)},
    };
    memcpy(out->labels, own, sizeof(own));
    out->n = NODE_LABELS;
}

static void emit_gauge(const struct metric_output *out, const char *name, double value,
                       size_t n_labels)
{
    out->o->cb(out->o->ctx,
               &(struct metric){
                   .name = name, .value = value, .labels = out->labels, .n_labels = n_labels});
}

/* ---- allocations ---- */

static int64_t max_memory_mb(const struct allocated_resources *r)
{
    int64_t sum = 0;
    for (size_t i = 0; r && i < r->tasks.n; i++) {
        const struct allocated_task *t = r->tasks.items[i].value;
        sum += t->memory ? MAX(t->memory->mb, t->memory->max_mb) : 0;
    }
    return sum;
}

static void emit_capacity(const struct client *c, const struct metric_output *out, size_t labels)
{
    struct capacity all = node_capacity(c->env.node), used = {0};
    int64_t most = 0;
    list_for_each (it, &c->allocs.all) {
        const struct alloc_runner *ar = list_item(it, struct alloc_runner, node);
        struct capacity u = alloc_usage(ar->ctx.alloc->resources);
        if (alloc_runner_is_done(ar))
            continue;
        used.cpu += u.cpu;
        used.memory_mb += u.memory_mb;
        used.disk_mb += u.disk_mb;
        most += max_memory_mb(ar->ctx.alloc->resources);
    }
    emit_gauge(out, "nomad.client.allocated.cpu", (double)used.cpu, labels);
    emit_gauge(out, "nomad.client.allocated.memory", (double)used.memory_mb, labels);
    emit_gauge(out, "nomad.client.allocated.max_memory", (double)most, labels);
    emit_gauge(out, "nomad.client.allocated.disk", (double)used.disk_mb, labels);
    emit_gauge(out, "nomad.client.unallocated.cpu", (double)(all.cpu - used.cpu), labels);
    emit_gauge(out, "nomad.client.unallocated.memory", (double)(all.memory_mb - used.memory_mb),
               labels);
    emit_gauge(out, "nomad.client.unallocated.disk", (double)(all.disk_mb - used.disk_mb), labels);
}

static void emit_counts(const struct client *c, const struct metric_output *out, size_t labels)
{
    static const char *const tasks[] = {[TASK_PENDING] = "nomad.client.tasks.pending",
                                        [TASK_RUNNING] = "nomad.client.tasks.running",
                                        [TASK_DEAD] = "nomad.client.tasks.dead"};
    double allocs[ALLOC_CLIENT_MAX] = {0}, of_tasks[ARRAY_LEN(tasks)] = {0}, blocked = 0,
           affected = 0;
    list_for_each (it, &c->allocs.all) {
        const struct alloc_runner *ar = list_item(it, struct alloc_runner, node);
        bool waits = ar->client_status == ALLOC_PENDING && ar->phase == PHASE_HELD;
        allocs[ar->client_status] += !waits;
        blocked += waits;
        for (size_t i = 0; i < ar->ctx.n_tasks; i++) {
            of_tasks[ar->ctx.tasks[i].status.head.state]++;
            affected += ar->ctx.tasks[i].status.outages != 0;
        }
    }
    emit_gauge(out, "nomad.client.tasks.with_outage", affected, labels);
    emit_gauge(out, "nomad.client.allocations.blocked", blocked, labels);
    emit_gauge(out, "nomad.client.allocations.migrating", 0, labels);
    emit_gauge(out, "nomad.client.allocations.pending", allocs[ALLOC_PENDING], labels);
    emit_gauge(out, "nomad.client.allocations.running", allocs[ALLOC_RUNNING], labels);
    emit_gauge(out, "nomad.client.allocations.terminal",
               allocs[ALLOC_COMPLETE] + allocs[ALLOC_FAILED] + allocs[ALLOC_LOST], labels);
    for (size_t i = 0; i < ARRAY_LEN(tasks); i++)
        emit_gauge(out, tasks[i], of_tasks[i], labels);
}

/* ---- the host ---- */

static void emit_cpu_stats(const struct host_stats *s, double mhz, struct metric_output *out)
{
    size_t n = out->n + 1;
    OBJS_FOR (const struct host_cpu_stats, cpu, s->cpu) {
        out->labels[out->n] = (struct metric_label){"cpu", cpu->cpu};
        emit_gauge(out, "nomad.client.host.cpu.total", cpu->total, n);
        emit_gauge(out, "nomad.client.host.cpu.total_percent", cpu->total, n);
        emit_gauge(out, "nomad.client.host.cpu.total_ticks", cpu->total / 100 * mhz, n);
        emit_gauge(out, "nomad.client.host.cpu.user", cpu->user, n);
        emit_gauge(out, "nomad.client.host.cpu.system", cpu->system, n);
        emit_gauge(out, "nomad.client.host.cpu.idle", cpu->idle, n);
        metric_record(&(struct metric){.name = "nomad.client.host.cpu.total_ticks_count",
                                       .kind = METRIC_COUNTER,
                                       .value = cpu->total / 100 * mhz,
                                       .labels = out->labels,
                                       .n_labels = n});
    }
}

static void emit_disk_stats(const struct host_stats *s, struct metric_output *out)
{
    size_t n = out->n + 1;
    OBJS_FOR (const struct host_disk_stats, d, s->disks) {
        out->labels[out->n] = (struct metric_label){"disk", d->device};
        emit_gauge(out, "nomad.client.host.disk.size", (double)d->size, n);
        emit_gauge(out, "nomad.client.host.disk.used", (double)d->used, n);
        emit_gauge(out, "nomad.client.host.disk.available", (double)d->available, n);
        emit_gauge(out, "nomad.client.host.disk.used_percent", d->used_percent, n);
        emit_gauge(out, "nomad.client.host.disk.inodes_percent", d->inodes_used_percent, n);
    }
}

static void emit_host_stats(struct client *c, struct metric_output *out)
{
    cleanup_arena struct arena *a = arena_new(0);
    const struct node_cpu *cpu = c->env.node->resources->cpu;
    double mhz = cpu ? (double)cpu->shares : 0;
    const struct host_stats *s =
        a ? host_meter_read(c->meter, a, c->env.config.data_dir, mhz) : NULL;
    if (!s)
        return;
    emit_gauge(out, "nomad.client.host.memory.total", (double)s->memory->total, out->n);
    emit_gauge(out, "nomad.client.host.memory.available", (double)s->memory->available, out->n);
    emit_gauge(out, "nomad.client.host.memory.used", (double)s->memory->used, out->n);
    emit_gauge(out, "nomad.client.host.memory.free", (double)s->memory->free, out->n);
    emit_gauge(out, "nomad.client.uptime", (double)s->uptime, out->n);
    emit_cpu_stats(s, s->cpu.n ? mhz / (double)s->cpu.n : 0, out);
    emit_disk_stats(s, out);
}

void client_metrics(struct client *c, const struct client_metrics_options *o)
{
    struct metric_output out = {.o = o};
    label_node(c, &out);
    size_t labels = o->label_all ? out.n : 0;
    emit_capacity(c, &out, labels);
    emit_counts(c, &out, labels);
    client_peers_metrics(c, o->cb, o->ctx);
    if (o->host)
        emit_host_stats(c, &out);
    if (!o->tasks)
        return;
    list_for_each (it, &c->allocs.all) {
        struct alloc_runner *ar = list_item(it, struct alloc_runner, node);
        for (size_t i = 0; i < ar->ctx.n_tasks; i++)
            task_metrics_collect(&ar->ctx.tasks[i], o->cb, o->ctx);
    }
}
