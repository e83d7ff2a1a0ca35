// SPDX-License-Identifier: Apache-2.0
#include "client/env/network.h"
#include "drivers/traits.h"

#include <errno.h>
#include <stdio.h>

/* ---- an allocation's network ---- */

struct task_network *task_network_free(struct task_network *n)
{
    if (n)
        arena_free(n->arena);
    return NULL;
}

struct task_network *task_network_new(const struct client_env *env, const struct uuid *alloc,
                                      const struct alloc_network_status *status)
{
    cleanup_arena struct arena *a = arena_new(512);
    struct task_network *n = a ? arena_new_of(a, struct task_network) : NULL;
    if (!n)
        return NULL;
    n->namespace_path =
        arena_printf(a, "%s/" HELPER_NAMESPACES "/%s", env->config.run_dir, UUID_Z(alloc));
    n->address = arena_strdup(a, nonull(status->address));
    n->address6 = arena_strdup(a, nonull(status->address_ipv6));
    n->status = (struct alloc_network_status){
        .interface_name = isempty(n->address) ? "" : "eth0",
        .address = n->address,
        .address_ipv6 = n->address6,
        .dns = status->dns ? model_copy(&dns_schema, a, status->dns) : NULL,
    };
    if (!n->namespace_path || !n->address || !n->address6 || (status->dns && !n->status.dns))
        return NULL;
    n->arena = take_ptr(a);
    return n;
}

/* ---- building requests ---- */

const char *network_mode_of(const struct task_group *g)
{
    const struct network_resource *w = g && g->networks.n ? g->networks.items[0] : NULL;
    return w && !isempty(w->mode) ? w->mode : "host";
}

bool network_is_host(const struct task_group *g, const struct task *t)
{
    return driver_task_network(g, t) == DRIVER_NETWORK_HOST;
}

bool network_has_files(const struct task_group *g)
{
    const struct network_resource *w = g && g->networks.n ? g->networks.items[0] : NULL;
    return w && (w->dns || !streq(network_mode_of(g), "host"));
}

const char *network_agent_port_setting(const struct client_config *cf, int64_t port)
{
    return port <= 0                      ? NULL
           : port == cf->agent_ports.http ? "ports.http"
           : port == cf->agent_ports.rpc  ? "ports.rpc"
           : port == cf->agent_ports.serf ? "ports.serf"
                                          : NULL;
}

static int add_task_ports(struct arena *a, const struct network_resource *w, struct objs *ret)
{
    const struct objs *lists[] = {&w->reserved_ports, &w->dynamic_ports};
    for (size_t i = 0; i < ARRAY_LEN(lists); i++)
        OBJS_FOR (const struct port, p, *lists[i]) {
            const struct port_mapping m = {p->label, w->ip, p->value, p->to};
            struct port_mapping *copy = arena_memdup(a, &m, sizeof(m));
            if (!copy || objs_add(a, ret, copy) < 0)
                return -ENOMEM;
        }
    return 0;
}

int network_host_ports(struct arena *a, const struct allocation *alloc, struct objs *ret)
{
    const struct allocated_resources *res = alloc->resources;
    int r = 0;
    for (size_t i = 0; r == 0 && res && res->shared && i < res->shared->ports.n; i++)
        r = objs_add(a, ret, res->shared->ports.items[i]);
    for (size_t i = 0; res && i < res->tasks.n; i++) {
        const struct allocated_task *t = res->tasks.items[i].value;
        for (size_t k = 0; r == 0 && k < t->networks.n; k++)
            r = add_task_ports(a, t->networks.items[k], ret);
    }
    return r;
}

static int compare_numbers(const void *left, const void *right)
{
    const struct port_mapping *a = *(void *const *)left, *b = *(void *const *)right;
    return (a->value > b->value) - (a->value < b->value);
}

static int compare_ports(const void *left, const void *right)
{
    const struct port_mapping *a = *(void *const *)left, *b = *(void *const *)right;
    return a->value != b->value ? compare_numbers(left, right)
                                : strcmp(nonull(a->host_ip), nonull(b->host_ip));
}

void network_ports_sort(struct objs *ports)
{
    if (ports->n)
        qsort(ports->items, ports->n, sizeof(*ports->items), compare_ports);
}

static bool has_port(const struct objs *sorted, const void *port, comparison_fn_t compare)
{
    return sorted->n && bsearch(&port, sorted->items, sorted->n, sizeof(port), compare);
}

int64_t network_ports_find_shared(const struct objs *sorted, const struct objs *others)
{
    OBJS_FOR (const struct port_mapping, m, *others) {
        const struct port_mapping everywhere = {.value = m->value};
        if (has_port(sorted, m, compare_numbers) &&
            (isempty(m->host_ip) || has_port(sorted, m, compare_ports) ||
             has_port(sorted, &everywhere, compare_ports)))
            return m->value;
    }
    return 0;
}

bool network_port_is_listed(const char *ranges, int64_t port)
{
    int64_t from, to;
    for (const char *p = nonull(ranges); *p;)
        if (range_next(&p, &from, &to) && from <= port && port <= to)
            return true;
    return false;
}

/* As in Nomad, ports are mapped on all addresses unless client.host_network is configured. */
const char *network_mapped_address(const struct client_config *cf, const struct port_mapping *m)
{
    return cf->settings->host_network.n ? m->host_ip : NULL;
}

int network_claimed_ports(const struct client_config *cf, struct arena *a,
                          const struct allocation *alloc, struct objs *ret)
{
    const bool maps =
        !streq(network_mode_of(job_find_group(alloc->job, alloc->task_group)), "host");
    int r = network_host_ports(a, alloc, ret);
    for (size_t i = 0; r == 0 && i < ret->n; i++) {
        const struct port_mapping *m = ret->items[i];
        const char *address = maps ? network_mapped_address(cf, m) : m->host_ip;
        const struct port_mapping copy = {.host_ip = arena_strdup(a, address), .value = m->value};
        ret->items[i] = arena_memdup(a, &copy, sizeof(copy));
        r = ret->items[i] ? 0 : -ENOMEM;
    }
    return r;
}

bool network_port_is_reserved(const struct client_env *env, const struct port_mapping *m)
{
    const struct node *n = env->node;
    const char *address = network_mapped_address(&env->config, m);
    if (network_port_is_listed(env->config.settings->override_host_ports, m->value))
        return false;
    if (n->reserved && n->reserved->networks &&
        network_port_is_listed(n->reserved->networks->host_ports, m->value))
        return true;
    if (!n->resources)
        return false;
    OBJS_FOR (const struct node_network, w, n->resources->node_networks)
        OBJS_FOR (const struct node_address, x, w->addresses)
            if ((isempty(address) || streq(address, x->address)) &&
                network_port_is_listed(x->reserved_ports, m->value))
                return true;
    return false;
}

struct helper_network *network_for_helper(const struct client_config *cf, struct arena *a,
                                          const struct allocation *alloc)
{
    const struct allocated_resources *r = alloc->resources;
    struct helper_network *w = arena_new_of(a, struct helper_network);
    if (!w)
        return NULL;
    w->alloc = alloc->id;
    for (size_t i = 0; r && r->shared && i < r->shared->ports.n; i++) {
        const struct port_mapping *m = r->shared->ports.items[i];
        struct helper_port *p = arena_new_of(a, struct helper_port);
        struct objs *list = network_agent_port_setting(cf, m->value) ? &w->withdrawn : &w->ports;
        if (!p || objs_add(a, list, p) < 0)
            return NULL;
        *p = (struct helper_port){
            arena_strdup(a, network_mapped_address(cf, m)), m->value, m->to > 0 ? m->to : m->value,
            network_port_is_listed(cf->settings->override_host_ports, m->value)};
    }
    return w;
}

int network_add_outdated_addresses(const struct client_config *cf, struct arena *a,
                                   const struct allocation *alloc, struct helper_network *w)
{
    if (!alloc->resources || !alloc->resources->shared)
        return 0;
    OBJS_FOR (const struct port_mapping, m, alloc->resources->shared->ports) {
        const char *other = network_mapped_address(cf, m) ? "" : m->host_ip;
        if (isempty(m->host_ip) || strs_has(&w->outdated_addresses, other))
            continue;
        const char *copy = arena_strdup(a, other);
        if (!copy || strs_add(a, &w->outdated_addresses, copy) < 0)
            return -ENOMEM;
    }
    return 0;
}

/* As in Nomad, the job's arguments come first and cannot override ours. */
static const char *cni_args(struct arena *a, const struct allocation *alloc,
                            const struct cni_config *cni)
{
    cleanup_buf struct buf b = {0};
    const char *const own[][2] = {{"NOMAD_REGION", alloc->job->region},
                                  {"NOMAD_NAMESPACE", alloc->ns},
                                  {"NOMAD_JOB_ID", alloc->job->id},
                                  {"NOMAD_GROUP_NAME", alloc->task_group},
                                  {"NOMAD_ALLOC_ID", UUID_Z(&alloc->id)}};
    buf_addz(&b, "IgnoreUnknown=true");
    for (size_t i = 0; cni && i < cni->args.n; i++)
        if (!has_prefix(cni->args.items[i].key, "NOMAD_"))
            buf_printf(&b, ";%s=%s", cni->args.items[i].key, nonull(cni->args.items[i].value));
    for (size_t i = 0; i < ARRAY_LEN(own); i++)
        if (!strchr(nonull(own[i][1]), ';')) /* CNI_ARGS has no quoting. */
            buf_printf(&b, ";%s=%s", own[i][0], nonull(own[i][1]));
    return b.failed ? NULL : arena_strdup(a, b.p);
}

static struct helper_plugins *build_cni_settings(const struct client_config *cf, struct arena *a,
                                                 const struct allocation *alloc,
                                                 const struct network_resource *w)
{
    const struct helper_plugins p = {.name = arena_strdup(a, w->mode + strlen("cni/")),
                                     .config_dir = arena_strdup(a, cf->settings->cni_config_dir),
                                     .path = arena_strdup(a, cf->settings->cni_path),
                                     .args = cni_args(a, alloc, w->cni)};
    return p.name && p.args ? arena_memdup(a, &p, sizeof(p)) : NULL;
}

int network_request(const struct client_env *env, struct arena *a, const struct allocation *alloc,
                    enum helper_verb verb, struct helper_request *ret)
{
    const struct task_group *g = alloc->job ? job_find_group(alloc->job, alloc->task_group) : NULL;
    struct helper_network *w = network_for_helper(&env->config, a, alloc);
    *ret = (struct helper_request){.verb = verb};
    if (streq(network_mode_of(g), "bridge"))
        ret->bridge = arena_memdup(a, &env->config.bridge, sizeof(env->config.bridge));
    if (has_prefix(network_mode_of(g), "cni/")) {
        ret->plugins = build_cni_settings(&env->config, a, alloc, g->networks.items[0]);
        w = ret->plugins ? w : NULL;
    }
    return w ? objs_add(a, &ret->networks, w) : -ENOMEM;
}

/* ---- sending requests ---- */

void helper_op_free(struct helper_op *op)
{
    if (!op)
        return;
    helper_call_close(&op->call);
    arena_free(op->a);
    free(op);
}

static void run_helper_op(struct env_work *w)
{
    struct helper_op *op = container_of(w, struct helper_op, work);
    const int r = op->error < 0 ? op->error : helper_call_step(&op->call, &op->response, &op->err);
    if (r == HELPER_CALL_WAITS)
        env_work_await(w, op->call.fd, op->call.deadline);
    else
        op->error = r;
}

static void on_helper_op_done(struct env_work *w, struct client_env *env)
{
    struct helper_op *op = container_of(w, struct helper_op, work);
    if (env)
        op->done(env, op);
    helper_op_free(op);
}

struct helper_op *helper_op_new(const struct client_env *env, void *user,
                                void (*done)(struct client_env *env, struct helper_op *op))
{
    struct helper_op *op = calloc(1, sizeof(*op));
    if (!op)
        return NULL;
    *op = (struct helper_op){
        .work = {.run = run_helper_op, .done = on_helper_op_done, .lane = LANE_NETWORKS},
        .a = arena_new(0),
        .user = user,
        .done = done};
    op->call = (struct helper_call){.request = &op->q, .a = op->a};
    op->call.run_dir = op->a ? arena_strdup(op->a, env->config.run_dir) : NULL;
    if (op->call.run_dir)
        return op;
    helper_op_free(op);
    return NULL;
}

void helper_op_send_for(struct client_env *env, struct helper_op *op,
                        const struct allocation *alloc)
{
    env_work_queue_fairly(env, &op->work, alloc->ns);
}

void helper_op_cancel(struct helper_op *op)
{
    if (op->work.waits)
        op->error = -ECANCELED;
    env_work_prioritize(&op->work);
}

void helper_op_send(struct client_env *env, struct helper_op *op)
{
    env_work_queue_fairly(env, &op->work, "");
}
