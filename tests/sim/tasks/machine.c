// SPDX-License-Identifier: Apache-2.0
/* Simulates a machine with its client agent and its connection to the server, and replaces the
 * renderer process and the health check thread. */
#include <errno.h>

#include "client/check/probe_thread.h"
#include "client/node/client_internal.h"
#include "client/render/render.h"
#include "client/template/spawn.h"
#include "drivers/raw_exec.h"
#include "rpc/messages_identity.h"
#include "tests/sim/tasks/tasks.h"
#include "vault/vault.h"

/* ---- calls ---- */

/* The server's signatures would differ from run to run, so the ledger issues identities. */
static void sign_identities(struct rpc_call *call)
{
    const struct sign_identities_args *args = call->args;
    struct sign_identities_reply *reply = call->reply;
    OBJS_FOR (const struct identity_handle, h, args->identities) {
        struct signed_identity *x = arena_new_of(call->arena, struct signed_identity);
        const nsec_t life = streq(h->identity, IDENTITY_DEFAULT) ? 0 : scene.life[IDENTITY];
        const struct issued *c = ledger_issue(IDENTITY, &h->alloc_id, NULL, life, life);
        *x = (struct signed_identity){*h, c->id, life ? c->until : 0};
        objs_add(call->arena, &reply->signed_identities, x);
    }
}

static void arrive_cb(void *ctx)
{
    struct rpc_call *call = ctx;
    box_enter(NULL);
    if (scene.is_server_away) {
        call->code = 500;
        err_set(&call->err, -EAGAIN, "no server answers");
        call->done(call);
    } else if (streq(call->method->name, "Alloc.SignIdentities")) {
        call->reply = model_new(&sign_identities_reply_schema, call->arena);
        sign_identities(call);
        call->done(call);
    } else {
        world_send(&scene.w, call);
    }
}

static void send_call(struct box *b, struct rpc_call *call)
{
    scene_later(scene_delay(), arrive_cb, call);
}

/* ---- client/template/spawn.c ---- */

int renderer_spawn(const char *const *argv, struct str request, struct child *ret,
                   struct buf *reply, struct err *err)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct reader r = reader_of(request.p, request.n);
    struct render_reply results = {0};
    void *decoded;
    if (model_decode(&render_request_schema, a, &r, &decoded) < 0 ||
        render_all(a, decoded, &results) < 0)
        abort();
    model_encode(&render_reply_schema, &results, reply);
    return 0;
}

/* ---- client/check/probe_thread.c ---- */

struct probe_request {
    struct machine *m;
    const struct process *process;
    struct env_timer *timer;
    check_done_cb found;
    void *user;
};

struct probe_thread *probe_thread_new(uv_loop_t *loop)
{
    return (struct probe_thread *)container_of(box_current(), struct machine, box);
}

struct probe_thread *probe_thread_free(struct probe_thread *t)
{
    return NULL;
}

static void probed_cb(void *ctx)
{
    const struct probe_request q = *(struct probe_request *)ctx;
    const bool passes = process_passes_checks(q.process);
    free(ctx);
    box_enter(&q.m->box);
    q.found(q.user, &(struct check_outcome){.status = passes ? CHECK_PASSING : CHECK_CRITICAL,
                                            .text = passes ? "fine" : "connection refused"});
}

int probe_thread_submit(struct probe_thread *t, const struct service_check *c,
                        const struct check_target *to, check_done_cb found, void *user,
                        struct probe_request **ret)
{
    struct probe_request *q = *ret = malloc(sizeof(*q));
    struct machine *m = (struct machine *)t;
    *q = (struct probe_request){m, process_named(m, c->path),
                                scene_later(scene_delay(), probed_cb, q), found, user};
    return 0;
}

struct probe_request *probe_request_cancel(struct probe_request *q)
{
    if (q)
        scene.w.v.env.cancel(&scene.w.v.env, q->timer);
    free(q);
    return NULL;
}

/* ---- the machine ---- */

static void describe_node(struct box *b, struct arena *a, struct node *n)
{
    struct node_network *network = model_new(&node_network_schema, a);
    struct node_address *address = model_new(&node_address_schema, a);
    *address = (struct node_address){"ipv4", "default",
                                     arena_printf(a, "192.0.2.%u", b->host->number + 1)};
    *network = (struct node_network){.mode = "host", .device = "eth0"};
    objs_add(a, &network->addresses, address);
    objs_add(a, &n->resources->node_networks, network);
    smap_set(a, &n->attributes, "vault.version", "2.0.1");
    smap_set(a, &n->attributes, "consul.version", "1.20.0");
    smap_set(a, &n->attributes, "nomad.service_discovery", "true");
    smap_set(a, &n->attributes, "nomad.version", "2.0.0");
}

static void on_started_twice(struct box *b, const struct unit_name_parts *task)
{
    world_fail(&scene.w, "%.8s runs twice", UUID_Z(&task->alloc));
}

static void restart_cb(void *ctx)
{
    struct machine *m = ctx;
    m->crash = NULL;
    machine_start_agent(m);
}

static void crash_cb(void *ctx)
{
    struct machine *m = ctx;
    m->crash = NULL;
    machine_kill_agent(m);
    m->crash = scene_later(500 * NSEC_MSEC, restart_cb, m);
}

static void maybe_crash(struct box *b)
{
    struct machine *m = container_of(b, struct machine, box);
    if (scene.agents_crash && !m->crash && random_stream_below(&scene.delays, 30) == 0)
        m->crash = scene_later(box_latency(b) * (nsec_t)box_random(b, 20), crash_cb, m);
}

static void cancel_crash(struct machine *m)
{
    if (m->crash)
        scene.w.v.env.cancel(&scene.w.v.env, take_ptr(m->crash));
}

void machine_init(struct machine *m, unsigned number, uint64_t seed)
{
    static const struct box_ops ops = {.task_lifetime = process_start,
                                       .stopping = process_stop,
                                       .signalled = process_signal,
                                       .started_twice = on_started_twice,
                                       .requested = maybe_crash,
                                       .send = send_call,
                                       .describe = describe_node};
    struct host *h = &scene.w.hosts[number];
    *h = (struct host){.w = &scene.w, .number = number};
    h->id.b[0] = (uint8_t)(number * 2 + 1);
    h->secret.b[0] = (uint8_t)(number + 1);
    *m = (struct machine){0};
    box_init(&m->box, &scene.w.v.env, &ops, seed, number);
    m->box.host = h;
}

void machine_start_agent(struct machine *m)
{
    static const struct raw_exec_options raw_exec = {.enabled = true};
    static struct vault_config vault = {.name = "default",
                                        .method_path = "jwt",
                                        .remote = {.address = "vault", .timeout = NSEC_MIN}};
    static void *vaults[] = {&vault};
    static struct client_settings settings = {.template.max_consul_watches = 100,
                                              .unrestricted_checks = true};
    settings.template.wait.min = scene.template_wait;
    const struct client_config config = {
        .host = {.root = "", .systemd = true, .is_root = true, .own = {.settings = &raw_exec}},
        .data_dir = box_data_dir(),
        .node_name = "host",
        .renderer = "nomad-render",
        .consul = {.address = "consul", .is_configured = true},
        .consul_auth_method = "jwt",
        .vaults = {vaults, 1},
        .settings = &settings,
        .artifact = artifact_limits_default,
        .gc = {.interval = NSEC_MIN,
               .max_allocs = 20,
               .disk_usage_threshold = 101,
               .inode_usage_threshold = 101,
               .parallel_destroys = 2}};
    struct err err = {0};
    cancel_crash(m);
    box_enter(&m->box);
    if (client_create(NULL, world_table(), &config, &m->c, &err) < 0 ||
        client_start(m->c, &err) < 0)
        world_fail(&scene.w, "an agent does not start: %s", err.text);
}

void machine_kill_agent(struct machine *m)
{
    box_enter(&m->box);
    m->c = client_free(m->c);
    cancel_crash(m);
    if (vec_push(&scene.deaths, scene_now()) < 0)
        abort();
    log_info("sim", "%.3f: the agent of machine %u dies", (double)(scene_now() - START) / NSEC_SEC,
             m->box.host->number);
    box_agent_died(&m->box);
}

void machine_cut_power(struct machine *m)
{
    machine_kill_agent(m);
    box_cut_power(&m->box);
    consul_forget_services(m);
    for (size_t i = 0; i < m->processes.n; i++)
        m->processes.items[i]->is_running = false;
}

void machine_free(struct machine *m)
{
    for (size_t i = 0; i < m->processes.n; i++) {
        buf_free(&m->processes.items[i]->files);
        buf_free(&m->processes.items[i]->env);
        free(m->processes.items[i]);
    }
    vec_free(&m->processes);
    box_free(&m->box);
}
