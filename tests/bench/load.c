// SPDX-License-Identifier: Apache-2.0
#include "load.h"

#include <stdio.h>

#include "base/log.h"
#include "base/vec.h"
#include "server/server.h"

void load_check(bool ok, const char *what)
{
    if (ok)
        return;
    fprintf(stderr, "load: %s\n", what);
    exit(1);
}

/* ---- what is made up ---- */

struct node *load_node(struct arena *a, size_t i)
{
    struct node *n = model_new(&node_schema, a);
    uint64_t seed[2] = {1, i + 1};
    uuid_from_seed(seed, &n->id);
    uuid_from_seed(seed, &n->secret_id);
    n->name = arena_printf(a, "node-%zu", i);
    n->datacenter = "dc1";
    n->status = NODE_READY;
    smap_set(a, &n->attributes, "driver.exec", "1");
    smap_set(a, &n->attributes, "kernel.name", "linux");
    n->resources = model_new(&node_resources_schema, a);
    n->resources->cpu = model_new(&node_cpu_schema, a);
    n->resources->memory = model_new(&node_memory_schema, a);
    n->resources->disk = model_new(&node_disk_schema, a);
    n->resources->cpu->shares = 100000;
    n->resources->cpu->total_cores = 1; /* Nomad counts MHz by cores */
    n->resources->cpu->reservable_cores = (struct ints){arena_array(a, int64_t, 1), 1};
    n->resources->memory->mb = 1000000;
    n->resources->disk->mb = 10000000;
    struct network_resource *network = model_new(&network_resource_schema, a);
    network->mode = "host"; /* Nomad places nothing without */
    objs_add(a, &n->resources->networks, network);
    return n;
}

struct job *load_job(struct arena *a, const char *id, int64_t count)
{
    struct job *j = model_new(&job_schema, a);
    struct task_group *g = model_new(&task_group_schema, a);
    struct task *t = model_new(&task_schema, a);
    j->id = j->name = arena_strdup(a, id);
    g->name = "app";
    g->count = count;
    t->name = "main";
    t->driver = "exec";
    t->resources = model_new(&resources_schema, a);
    t->resources->cpu = 20;
    t->resources->memory_mb = 10;
    struct val_entry command = {str_of("command"), val_str(str_of("/bin/true"))};
    t->config =
        (struct val){.type = VAL_MAP, .map = {arena_memdup(a, &command, sizeof(command)), 1}};
    objs_add(a, &g->tasks, t);
    objs_add(a, &j->task_groups, g);
    return j;
}

/* ---- calls ---- */

struct rpc_wire *load_wire(struct load *l)
{
    struct rpc_wire *w = rpc_wire_new(&(struct rpc_wire_options){.net = l->net, .table = l->table});
    load_check(w, "out of memory");
    return w;
}

struct rpc_call *load_call(struct load *l, const char *method)
{
    struct rpc_call *call = rpc_call_new(l->table, method);
    load_check(call, method);
    rpc_common_of(call)->auth_token = getenv("NOMAD_TOKEN");
    return call;
}

struct asked {
    struct rpc_call *call;
    load_done_cb done;
    void *ctx;
};

static void on_answered(void *ctx, int r unused_arg)
{
    struct asked a = *(struct asked *)ctx;
    a.done(a.ctx, a.call);
    rpc_call_free(a.call);
}

void load_ask(struct load *l, struct rpc_wire *w, struct rpc_call *call, load_done_cb done,
              void *ctx)
{
    struct asked *a = arena_new_of(call->arena, struct asked);
    load_check(a, "out of memory");
    *a = (struct asked){call, done, ctx};
    load_check(rpc_wire_ask(w, l->server, "global", call, on_answered, a), "out of memory");
}

/* ---- times ---- */

void load_took(struct load_times *t, nsec_t since)
{
    load_check(vec_push(t, now_mono() - since) == 0, "out of memory");
}

static int by_value(const void *a, const void *b)
{
    nsec_t x = *(const nsec_t *)a, y = *(const nsec_t *)b;
    return (x > y) - (x < y);
}

static double ms_at(const struct load_times *t, double share)
{
    size_t i = (size_t)((double)t->n * share);
    return t->n ? (double)t->items[MIN(i, t->n - 1)] / 1e6 : 0;
}

void load_print_times(struct load_times *t)
{
    if (t->n)
        qsort(t->items, t->n, sizeof(*t->items), by_value);
    printf("\"n\": %zu, \"p50\": %.3f, \"p99\": %.3f, \"max\": %.3f", t->n, ms_at(t, .5),
           ms_at(t, .99), ms_at(t, 1));
    t->n = 0;
}

/* ---- the loop ---- */

static void on_input(uv_poll_t *p, int status, int events)
{
    struct load *l = p->data;
    char b[256];
    ssize_t n = read(0, b, sizeof(b));
    if (n <= 0)
        exit(0);
    l->report(l);
    fflush(stdout);
}

void load_run(struct load *l, void (*start)(struct load *l))
{
    log_set_level(LOGL_ERROR);
    uv_loop_init(&l->loop);
    l->net = net_new(&l->loop, 0);
    l->table = rpc_table_new(&l->loop);
    load_check(l->net && l->table, "out of memory");
    server_declare_methods(l->table);
    l->input.data = l;
    load_check(uv_poll_init(&l->loop, &l->input, 0) == 0, "standard input is not a pipe");
    uv_poll_start(&l->input, UV_READABLE, on_input);
    start(l);
    uv_run(&l->loop, UV_RUN_DEFAULT);
    exit(0);
}
