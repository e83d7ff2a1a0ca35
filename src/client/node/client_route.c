// SPDX-License-Identifier: Apache-2.0
/* Routes the RPC calls of an agent that is not a server. Calls that it cannot handle itself are
 * forwarded to a server. */
#include <limits.h>
#include <stdio.h>

#include "base/log.h"
#include "client/env/alloc_file.h"
#include "client/node/client_identity.h"
#include "client/node/client_route.h"
#include "client/node/server_list.h"
#include "rpc/route.h"
#include "rpc/move_token.h"

struct client_route {
    struct server_list servers; /* Used if the agent is not a server itself. */
    struct rpc_router router;
    struct {
        struct client_timer *timer;
        const struct rpc_call *call; /* The heartbeat or registration that awaits its response. */
        char server[128];            /* The server that it was sent to. */
        unsigned count;              /* The number of consecutive calls without a response. */
    } stall;
};

bool client_route_new(struct client *c)
{
    struct client_route *self = c->route = arena_new_of(c->arena, struct client_route);
    return self && (self->stall.timer = client_timer_new(c, TIMER_UNTIL_FREE));
}

void client_route_free(struct client *c)
{
    if (c->env.config.wire)
        rpc_table_route(c->rpc, NULL);
    server_list_free(&c->route->servers);
}

/* A server holds a call for RPC_HOLD during an election. What is then left of the servers' default
 * grace of ten seconds is enough to reach another one. */
#define STALL_MS ((uint64_t)((RPC_HOLD + NSEC_SEC) / NSEC_MSEC))

static uint64_t random_seed(void)
{
    struct uuid u;
    uint64_t v;
    uuid_random(&u);
    memcpy(&v, u.b, sizeof(v));
    return v;
}

/* Returns whether the call concerns this node or one of its allocations. */
static bool is_about_us(const struct client *c, const struct rpc_call *call)
{
    const struct uuid *node = rpc_subject_id(call, SUBJECT_NODE);
    if (call->method->subject.kind == SUBJECT_ALLOC) {
        /* The token of a migration names this node, which may have the disk of an allocation that
         * the servers have forgotten. */
        if (move_token_authorizes(call, &c->facts.secret_id))
            return true;
        /* If the servers have forgotten it, its namespace's name may belong to another team. */
        const struct alloc_runner *ar = client_find(c, rpc_subject_of(call));
        return ar && !alloc_runner_is_removed(ar);
    }
    return !node || uuid_eq(node, &c->env.node_id);
}

static bool names_a_server(const struct rpc_call *call)
{
    const struct field *f = schema_field(call->method->args, str_of("ServerID"));
    return f && !field_is_empty(f, call->args);
}

/* A call from a server is never sent back to it. */
static bool is_local_call(void *ctx, const struct rpc_call *call)
{
    return call->from || call->method->flags & RPC_AGENT ||
           (call->method->flags & RPC_CLIENT && !names_a_server(call) && is_about_us(ctx, call));
}

static enum rpc_where find_target(void *ctx, struct rpc_call *call, struct rpc_target *ret)
{
    struct client *c = ctx;
    if (is_local_call(c, call))
        return RPC_HERE;
    ret->address = server_list_current(&c->route->servers);
    ret->region = c->env.config.region;
    return ret->address ? RPC_SERVER : RPC_WAIT;
}

static void on_server_failed(void *ctx, const char *address)
{
    server_list_failed(&((struct client *)ctx)->route->servers, address);
}

/* A server whose packets are dropped resets no connection, and the keepalive of one takes longer
 * than the servers wait for a heartbeat. */
static void on_stall(void *user)
{
    struct client *c = user;
    char current[sizeof(c->route->stall.server)];
    snprintf(current, sizeof(current), "%s", server_list_current(&c->route->servers));
    log_warn("client", "server %s does not answer the heartbeat: turning to another one", current);
    c->route->stall.count++;
    c->route->stall.call = NULL;
    server_list_failed(&c->route->servers, current);
    rpc_wire_hang_up(c->env.config.wire, current);
    /* The list may have moved on since the call was sent, with or without the call. */
    rpc_wire_hang_up(c->env.config.wire, c->route->stall.server);
}

void client_route_sent(struct client *c, const struct rpc_call *call)
{
    const struct rpc_method *m = call->method;
    if (c->route->servers.all.n < 2 || m->subject.kind != SUBJECT_NODE_SESSION ||
        !(m->flags & RPC_WRITE))
        return;
    c->route->stall.call = call;
    snprintf(c->route->stall.server, sizeof(c->route->stall.server), "%s",
             server_list_current(&c->route->servers));
    /* If no server answers in time, the leader is slow, and new connections only add to its load.
     */
    const size_t rounds = MIN(c->route->stall.count / c->route->servers.all.n, (size_t)4);
    env_timer_start(c->route->stall.timer, on_stall, STALL_MS << rounds);
}

void client_route_responded(struct client *c, const struct rpc_call *call)
{
    if (call != c->route->stall.call)
        return;
    c->route->stall.call = NULL;
    c->route->stall.count = 0;
    env_timer_stop(c->route->stall.timer);
}

/* A client without configured servers stores those it knows, so that its next agent needs no Consul
 * to find them. So does one from `nomad setup`, whose list names only the servers of that time. */
static bool stores_servers(const struct client *c)
{
    return !c->env.config.servers.n || c->env.config.remembers_servers;
}

/* The file has one address on each line. */
static void read_stored_servers(const struct client *c, char path[PATH_MAX], struct buf *ret)
{
    snprintf(path, PATH_MAX, "%s/servers", c->env.config.state_dir);
    (void)plain_file_read(path, 1 << 20, ret, NULL);
}

static void restore_servers(struct client *c)
{
    cleanup_arena struct arena *a = arena_new(0);
    cleanup_buf struct buf text = {0};
    struct strs addresses = {0};
    char path[PATH_MAX], *rest = NULL;
    read_stored_servers(c, path, &text);
    for (char *line = a && text.n ? strtok_r(text.p, "\n", &rest) : NULL; line;
         line = strtok_r(NULL, "\n", &rest))
        (void)strs_add(a, &addresses, line);
    for (size_t i = 0; a && i < c->env.config.servers.n; i++)
        if (!strs_has(&addresses, c->env.config.servers.items[i]))
            (void)strs_add(a, &addresses, c->env.config.servers.items[i]);
    (void)client_set_servers(c, &addresses);
}

/* Servers are listed in any order, and the file is only written when one of them is missing. */
static void store_servers(const struct client *c)
{
    cleanup_buf struct buf old = {0}, text = {0};
    struct err err;
    char path[PATH_MAX];
    bool has_new = false;
    read_stored_servers(c, path, &old);
    for (size_t i = 0; i < c->route->servers.all.n; i++) {
        has_new |= !strstr(nonull(old.p), c->route->servers.all.items[i]);
        buf_printf(&text, "%s\n", c->route->servers.all.items[i]);
    }
    if (has_new && !text.failed &&
        client_write_text(c->env.config.state_dir, path, text.p, &err) < 0)
        log_warn("client", "%s", err.text);
}

int client_route(struct client *c, struct err *err)
{
    if (!c->env.config.wire)
        return 0;
    if (server_list_set(&c->route->servers, &c->env.config.servers, random_seed()) < 0)
        return err_errno(err, -ENOMEM, "servers");
    if (stores_servers(c))
        restore_servers(c);
    c->route->router = (struct rpc_router){.wire = c->env.config.wire,
                                           .ctx = c,
                                           .here = is_local_call,
                                           .find = find_target,
                                           .failed = on_server_failed};
    rpc_table_route(c->rpc, &c->route->router);
    return 0;
}

void client_learn_servers(struct client *c, const struct node_update_reply *reply)
{
    cleanup_arena struct arena *a = c->env.config.wire ? arena_new(0) : NULL;
    struct strs addresses = {0};
    OBJS_FOR (const struct server_info, s, reply->servers)
        if (a && !isempty(s->rpc_addr) && strs_add(a, &addresses, s->rpc_addr) < 0)
            return;
    (void)server_list_set(&c->route->servers, &addresses, random_seed());
    if (a && stores_servers(c))
        store_servers(c);
}

int client_set_servers(struct client *c, const struct strs *addresses)
{
    return server_list_set(&c->route->servers, addresses, random_seed());
}

int client_servers(const struct client *c, struct arena *a, struct strs *ret)
{
    int r = 0;
    for (size_t i = 0; r == 0 && i < c->route->servers.all.n; i++)
        r = strs_add(a, ret, arena_strdup(a, c->route->servers.all.items[i]));
    return r;
}
