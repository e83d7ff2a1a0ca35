// SPDX-License-Identifier: Apache-2.0
#include "model/resize.h"
#include "rpc/messages_job.h"
#include "rpc/messages_node.h"
#include "server/access/access.h"
#include "server/endpoints.h"
#include "server/keys/keyring.h"
#include "server/keys/rotation.h"
#include "server/leader.h"
#include "tests/sim/server/world.h"

#include <stdio.h>

#include "rpc/authorize.h"
#include "rpc/table.h"
#include "model/instance.h"

static struct region_keys *the_keys; /* all servers have the outer key */
static struct rpc_table *the_table;
static uv_loop_t the_loop;
static uv_prepare_t awake;

void world_fail(struct world *w, const char *fmt, ...)
{
    va_list ap;
    if (w->failure[0])
        return;
    va_start(ap, fmt);
    int n =
        snprintf(w->failure, sizeof(w->failure), "at entry %llu: ", (unsigned long long)w->v.index);
    vsnprintf(w->failure + n, sizeof(w->failure) - (size_t)n, fmt, ap);
    va_end(ap);
}

uint64_t world_decide(struct world *w, const char *decision, uint64_t n)
{
    uint64_t choice = venv_roll(&w->v, n);
    digest_schedule((uint64_t)w->v.now, decision, choice);
    return choice;
}

/* Keys and nonces come from OpenSSL. Nothing depends on their values, so only the length counts of
 * an entry that may contain them. */
void world_digest_entry(nsec_t at, const void *p, size_t n)
{
    cleanup_arena struct arena *a = arena_new(n * 2);
    struct command *c;
    if (command_decode(a, p, n, &c) < 0)
        abort();
    const uint64_t outline[] = {(uint64_t)c->type, n};
    if (c->type == CMD_ENROLLMENT) /* Even the length of a signature is random. */
        digest_history((uint64_t)at, outline, sizeof(outline[0]));
    else if (c->type == CMD_VARIABLE || c->type == CMD_VARIABLES_RESEALED ||
             c->type == CMD_ROOT_KEYS || c->type == CMD_RESTORE)
        digest_history((uint64_t)at, outline, sizeof(outline));
    else
        digest_history((uint64_t)at, p, n);
}

static void nothing(uv_prepare_t *h)
{
}

/* The simulated users have no tokens, but nodes have to prove themselves. */
static int admit_nodes(void *ctx unused_arg, struct rpc_call *call)
{
    return call->method->capability == CAP_NODE_SELF ? server_admit(call->impl, call) : 0;
}

struct rpc_table *world_table(void)
{
    static const struct rpc_authorizer gate = {.authorize = admit_nodes};
    if (the_table)
        return the_table;
    uv_loop_init(&the_loop);
    the_table = rpc_table_new(&the_loop);
    rpc_set_authorizer(the_table, &gate);
    uv_prepare_init(&the_loop, &awake);
    uv_prepare_start(&awake, nothing); /* else the loop sees nothing to do */
    rpc_register_endpoint(the_table, &job_endpoint, NULL);
    rpc_register_endpoint(the_table, &job_change_endpoint, NULL);
    rpc_register_endpoint(the_table, &launch_endpoint, NULL);
    rpc_register_endpoint(the_table, &rebalance_endpoint, NULL);
    rpc_register_endpoint(the_table, &move_endpoint, NULL);
    rpc_register_endpoint(the_table, &instance_endpoint, NULL);
    rpc_register_endpoint(the_table, &deployment_change_endpoint, NULL);
    rpc_register_endpoint(the_table, &operator_endpoint, NULL);
    rpc_register_endpoint(the_table, &eval_endpoint, NULL);
    rpc_register_endpoint(the_table, &alloc_endpoint, NULL);
    rpc_register_endpoint(the_table, &node_endpoint, NULL);
    rpc_register_endpoint(the_table, &system_endpoint, NULL);
    rpc_register_endpoint(the_table, &object_endpoint, NULL);
    rpc_register_endpoint(the_table, &quota_endpoint, NULL);
    rpc_register_endpoint(the_table, &search_endpoint, NULL);
    rpc_register_endpoint(the_table, &service_endpoint, NULL);
    rpc_register_endpoint(the_table, &keyring_endpoint, NULL);
    rpc_register_endpoint(the_table, &variable_endpoint, NULL);
    rpc_register_endpoint(the_table, &token_endpoint, NULL);
    rpc_register_endpoint(the_table, &one_time_endpoint, NULL);
    rpc_register_endpoint(the_table, &setup_endpoint, NULL);
    rpc_register_endpoint(the_table, &enroll_endpoint, NULL);
    rpc_register_endpoint(the_table, &csi_claim_endpoint, NULL);
    return the_table;
}

void world_turn(void)
{
    while (rpc_has_posted(world_table()))
        uv_run(&the_loop, UV_RUN_NOWAIT);
}

struct region_keys *world_keys(void)
{
    static const uint8_t outer[KEY_SIZE] = {1};
    if (!the_keys && (!(the_keys = keyring_new(false)) || keyring_add_kek(the_keys, outer) < 0))
        abort();
    return the_keys;
}

struct server_settings world_settings = {
    .min_heartbeat_ttl = 5 * NSEC_SEC,
    .heartbeat_grace = 3 * NSEC_SEC,
    .failover_heartbeat_ttl = 20 * NSEC_SEC, /* longer than what any leader promised */
    .mass_loss_share = 60,
    .mass_loss_window = 10 * NSEC_SEC,
    .eval_gc_threshold = 10 * NSEC_SEC,
    .batch_eval_gc_threshold = 30 * NSEC_SEC,
    .job_gc_interval = 5 * NSEC_SEC,
    .job_gc_threshold = 20 * NSEC_SEC,
    .node_gc_threshold = 30 * NSEC_SEC,
    .gc_max_ended = 40,
    .root_key_rotation_threshold = 10 * NSEC_MIN,
    .root_key_gc_threshold = 5 * NSEC_SEC,
    .job_max_count = 1000,
};

struct arena *world_server_init(struct server *s, struct venv *v)
{
    static const struct server_options options = {
        .settings = &world_settings,
        .region = "global",
        .datacenter = "dc1",
        .name = "s1",
        .rpc_addr = "127.0.0.1:4647",
        .job_max_source_size = 1000,
        .acl = true,
    };
    struct arena *a = arena_new(0);
    *s = (struct server){
        .loop = &the_loop,
        .rpc = world_table(),
        .env = &v->env,
        .state = v->state,
        .keys = world_keys(),
    };
    if (server_components_new(s, a, &options) < 0 || server_new_controllers(s) < 0)
        abort();
    s->key_rotation->ready = true;
    return a;
}

static void free_call(struct rpc_call *call)
{
    rpc_call_free(call);
}

struct rpc_call *world_call(const char *method)
{
    struct rpc_call *call = rpc_call_new(world_table(), method);
    if (!call)
        abort();
    call->done = free_call;
    rpc_common_of(call)->ns = "default";
    rpc_common_of(call)->region = "global";
    return call;
}

struct host *world_find_host(const struct world *w, const struct uuid *node_id)
{
    for (size_t i = 0; i < w->n_hosts; i++)
        if (uuid_eq(&w->hosts[i].id, node_id))
            return (struct host *)&w->hosts[i];
    return NULL;
}

struct rpc_call *host_status_call(const struct host *h, const char *status)
{
    struct rpc_call *call = world_call("Node.UpdateStatus");
    struct node_status_args *args = call->args;
    args->c.auth_token = arena_strdup(call->arena, UUID_Z(&h->secret));
    args->node_id = h->id;
    args->status = status;
    return call;
}

bool world_resizes, world_has_csi;

struct node *host_describe(struct arena *a, const struct host *h)
{
    struct node *n = model_new(&node_schema, a);
    struct driver_info *d = model_new(&driver_info_schema, a);
    n->id = h->id;
    n->secret_id = h->secret;
    n->name = arena_printf(a, "host-%u", h->number);
    n->datacenter = "dc1";
    n->node_pool = h->number % HOSTS == HOSTS - 1 ? "edge" : "default";
    n->node_class = h->number % 2 ? "odd" : "even";
    n->status = NODE_INIT;
    n->resources = model_new(&node_resources_schema, a);
    n->resources->cpu = model_new(&node_cpu_schema, a);
    n->resources->memory = model_new(&node_memory_schema, a);
    n->resources->disk = model_new(&node_disk_schema, a);
    n->resources->cpu->shares = HOST_CORES * HOST_CORE_MHZ;
    n->resources->cpu->total_cores = HOST_CORES;
    n->resources->cpu->reservable_cores.items = arena_array(a, int64_t, HOST_CORES);
    for (int64_t i = 0; i < HOST_CORES; i++)
        n->resources->cpu->reservable_cores.items[n->resources->cpu->reservable_cores.n++] = i;
    /* The region has so many hosts that preemption would not be needed if all were usable. */
    n->resources->memory->mb = world_preempts && h->number >= 2 * HOSTS ? 1 : 2048;
    n->resources->disk->mb = 10000;
    n->resources->devices = host_devices(a, h);
    struct network_resource *bridge = model_new(&network_resource_schema, a);
    bridge->mode = "bridge";
    objs_add(a, &n->resources->networks, bridge);
    smap_set(a, &n->attributes, "kernel.name", "linux");
    smap_set(a, &n->attributes, "unique.hostname", n->name);
    if (world_resizes && h->number % 3)
        smap_set(a, &n->attributes, RESIZE_DRIVERS_ATTRIBUTE, "raw_exec");
    if (world_has_csi)
        smap_set(a, &n->attributes, CSI_ATTRIBUTE, "true");
    smap_set(a, &n->attributes, DISKS_ATTRIBUTE, "true");
    d->detected = d->healthy = true;
    omap_set(a, &n->drivers, "raw_exec", d);
    return n;
}

struct allocation *host_report(struct arena *a, const struct uuid *id, int32_t job_type, int status,
                               nsec_t now)
{
    struct allocation *x = model_new(&allocation_schema, a);
    struct task_state *t = model_new(&task_state_schema, a);
    x->id = *id;
    x->client_status = status;
    t->state = status == ALLOC_PENDING   ? TASK_PENDING
               : status == ALLOC_RUNNING ? TASK_RUNNING
                                         : TASK_DEAD;
    t->failed = status == ALLOC_FAILED;
    t->finished_at = t->state == TASK_DEAD ? now : 0;
    omap_set(a, &x->task_states, "main", t);
    if (job_type == JOB_SERVICE || job_type == JOB_SYSTEM) {
        x->deployment_status = model_new(&alloc_deployment_status_schema, a);
        x->deployment_status->healthy = status == ALLOC_RUNNING;
    }
    return x;
}

struct rpc_call *launcher_call(const char *id, const struct periodic_config *p, int64_t count)
{
    struct rpc_call *call = world_call("Job.Register");
    struct arena *a = call->arena;
    struct job *j = ((struct job_register_args *)call->args)->job = model_new(&job_schema, a);
    struct task_group *g = model_new(&task_group_schema, a);
    struct task *t = model_new(&task_schema, a);
    t->name = "main";
    t->driver = "raw_exec";
    g->name = "g";
    g->count = count;
    g->reschedule = model_new(&reschedule_policy_schema, a);
    g->reschedule->unlimited = 1;
    g->reschedule->attempts = 0;
    j->id = id;
    j->type = JOB_BATCH;
    j->periodic = p ? model_copy(&periodic_schema, a, p) : NULL;
    j->parameterized = p ? NULL : model_new(&parameterized_schema, a);
    objs_add(a, &g->tasks, t);
    objs_add(a, &j->task_groups, g);
    return call;
}

struct job *job_with_command(struct rpc_call *call)
{
    struct job *j = ((struct job_register_args *)call->args)->job;
    const struct task_group *g = j->task_groups.items[0];
    struct val_entry *e = arena_new_of(call->arena, struct val_entry);
    e->key = str_of("command");
    e->value = val_str(str_of("/bin/true"));
    ((struct task *)g->tasks.items[0])->config = val_map_of(e, 1);
    return j;
}
