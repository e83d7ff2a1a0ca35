// SPDX-License-Identifier: Apache-2.0
/* Generates service registrations on behalf of a simulated fleet. Each allocation is an instance of
 * the service named after its job. Once all are registered, each report changes one instance of
 * every service.
 *
 *   services SERVER NODES */
#include <stdio.h>

#include "base/hash.h"
#include "load.h"
#include "rpc/messages_alloc.h"
#include "rpc/messages_node.h"
#include "rpc/messages_service.h"

enum { AT_ONCE = 16 }; /* The number of nodes that register concurrently. */

struct fake_client {
    struct uuid id;
    const char *secret;
};

static struct load load;
static struct rpc_wire *wire;
static struct arena *arena;
static size_t n_members, next, n_nodes_done, n_registered, n_errors;
static struct map first; /* service -> its first instance */

static void register_next_node(void);

static struct rpc_call *new_node_call(const struct fake_client *m, const char *method)
{
    struct rpc_call *call = load_call(&load, method);
    rpc_common_of(call)->region = "global";
    rpc_common_of(call)->auth_token = m->secret;
    return call;
}

static void count_error(const struct rpc_call *call)
{
    if (call->code && n_errors++ < 5)
        fprintf(stderr, "services: %s: %s\n", call->method->name, call->err.text);
}

static void on_registered(void *ctx, struct rpc_call *call)
{
    const struct services_upsert_args *args = call->args;
    count_error(call);
    n_registered += args->services.n;
    n_nodes_done++;
    register_next_node();
}

static struct service_registration *new_instance(struct arena *a, const struct allocation *alloc,
                                                 const struct fake_client *m)
{
    struct service_registration *r = model_new(&service_registration_schema, a);
    load_check(r, "out of memory");
    r->id = arena_printf(a, "_nomad-task-%s-group-app-%s-http", UUID_Z(&alloc->id), alloc->job_id);
    r->name = arena_strdup(a, alloc->job_id);
    r->alloc_id = alloc->id;
    r->node_id = m->id;
    r->datacenter = "dc1";
    r->address = "192.0.2.1";
    r->port = 20000;
    strs_add(a, &r->tags, "v1");
    return r;
}

/* Remembers each service's first instance, with its node's secret stored in `datacenter`. */
static void keep_first(const struct service_registration *r, const struct fake_client *m)
{
    if (map_get(&first, str_of(r->name)))
        return;
    struct service_registration *own = model_copy(&service_registration_schema, arena, r);
    own->datacenter = m->secret;
    load_check(map_put(&first, str_of(own->name), own, NULL) == 0, "out of memory");
}

static void on_fetched(void *ctx, struct rpc_call *call)
{
    const struct fake_client *m = ctx;
    const struct full_allocs_reply *reply = call->reply;
    struct rpc_call *upsert = new_node_call(m, "ServiceRegistration.Upsert");
    struct services_upsert_args *args = upsert->args;
    count_error(call);
    if (!call->code)
        OBJS_FOR (const struct allocation, a, reply->allocs) {
            struct service_registration *r = new_instance(upsert->arena, a, m);
            keep_first(r, m);
            objs_add(upsert->arena, &args->services, r);
        }
    load_ask(&load, wire, upsert, on_registered, ctx);
}

static void on_listed(void *ctx, struct rpc_call *call)
{
    const struct client_allocs_reply *reply = call->reply;
    struct rpc_call *fetch = new_node_call(ctx, "Alloc.GetAllocs");
    struct alloc_ids_args *args = fetch->args;
    count_error(call);
    for (size_t i = 0; !call->code && i < reply->allocs.n; i++) {
        struct uuid id;
        if (uuid_parse(str_of(reply->allocs.items[i].key), &id) == 0)
            uuids_add(fetch->arena, &args->alloc_ids, &id);
    }
    load_ask(&load, wire, fetch, on_fetched, ctx);
}

static void register_next_node(void)
{
    if (next == n_members)
        return;
    struct fake_client *m = arena_new_of(arena, struct fake_client);
    const struct node *n = load_node(arena, next++);
    *m = (struct fake_client){n->id, arena_strdup(arena, UUID_Z(&n->secret_id))};
    struct rpc_call *call = new_node_call(m, "Node.GetClientAllocs");
    struct node_args *args = call->args;
    args->node_id = n->id;
    args->secret_id = n->secret_id;
    load_ask(&load, wire, call, on_listed, m);
}

static void on_changed(void *ctx, struct rpc_call *call)
{
    count_error(call);
}

static void change_all(void)
{
    struct map_slot *slot;
    for (size_t i = 0; (slot = map_next(&first, &i));) {
        struct service_registration *r = slot->value;
        struct rpc_call *call = new_node_call(&(struct fake_client){r->node_id, r->datacenter},
                                              "ServiceRegistration.Upsert");
        r->port++;
        objs_add(call->arena, &((struct services_upsert_args *)call->args)->services, r);
        load_ask(&load, wire, call, on_changed, NULL);
    }
}

static void print_report(struct load *l)
{
    printf("{\"registered\": %zu, \"errors\": %zu, \"services\": %zu}\n", n_registered, n_errors,
           n_nodes_done == n_members ? first.n : 0);
    if (n_nodes_done == n_members)
        change_all();
}

static void start_load(struct load *l)
{
    wire = load_wire(l);
    for (size_t i = 0; i < AT_ONCE; i++)
        register_next_node();
}

int main(int argc, char **argv)
{
    load_check(argc == 3, "usage: services SERVER NODES");
    load.server = argv[1];
    load.report = print_report;
    n_members = strtoul(argv[2], NULL, 10);
    arena = arena_new(0);
    load_check(arena, "out of memory");
    load_run(&load, start_load);
}
