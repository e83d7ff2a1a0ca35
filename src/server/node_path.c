// SPDX-License-Identifier: Apache-2.0
#include "server/node_path.h"

#include <errno.h>
#include <stdio.h>

#include "rpc/messages_node.h"
#include "server/cluster.h"
#include "server/server_internal.h"

struct node_paths {
    struct list searches;
};

struct node_paths *node_paths_new(struct arena *a)
{
    struct node_paths *self = arena_new_of(a, struct node_paths);
    if (self)
        list_init(&self->searches);
    return self;
}

#define VALID NSEC_SEC /* agents move: what was found is for the call that waits */

struct search {
    struct list link; /* server.searches */
    struct server *s;
    struct uuid node;
    char address[128]; /* found */
    nsec_t begun;
    struct question {
        struct search *search;
        struct rpc_call *call; /* NULL: answered */
        struct rpc_ask *ask;
        char address[128];
    } questions[RAFT_SERVERS_MAX];
    size_t n, open;
};

static void search_free(struct search *q)
{
    list_del(&q->link);
    for (size_t i = 0; i < q->n; i++)
        if (q->questions[i].call) {
            rpc_ask_cancel(q->questions[i].ask);
            rpc_call_free(q->questions[i].call);
        }
    free(q);
}

static void on_answered(void *ctx, int r)
{
    struct question *one = ctx;
    struct search *q = one->search;
    struct rpc_call *call = take_ptr(one->call);
    q->open--;
    if (call->code == 0 && ((const struct node_conn_reply *)call->reply)->connected)
        memcpy(q->address, one->address, sizeof(q->address));
    rpc_call_free(call);
}

static void ask(struct search *q, const char *address)
{
    struct server *s = q->s;
    struct question *one = &q->questions[q->n];
    struct rpc_call *call = rpc_call_new(s->rpc, "Status.HasNodeConn");
    if (!call)
        return;
    ((struct node_args *)call->args)->node_id = q->node;
    rpc_common_of(call)->region = s->o->region;
    rpc_common_of(call)->allow_stale = true;
    *one = (struct question){.search = q, .call = call};
    snprintf(one->address, sizeof(one->address), "%s", address);
    one->ask = rpc_wire_ask(s->o->wire, address, s->o->region, call, on_answered, one);
    if (!one->ask) {
        rpc_call_free(call);
        return;
    }
    q->n++;
    q->open++;
}

static struct search *begin(struct server *s, const struct uuid *node)
{
    const struct raft_config *c = raft_host_configuration(s->raft);
    struct search *q = calloc(1, sizeof(*q));
    if (!q)
        return NULL;
    q->s = s;
    q->node = *node;
    q->begun = s->env->mono(s->env);
    list_add_tail(&s->node_paths->searches, &q->link);
    for (size_t i = 0; i < c->n; i++) {
        const char *address = cluster_address(s, &c->servers[i]);
        if (!streq(address, s->o->rpc_addr))
            ask(q, address);
    }
    return q;
}

static struct search *current(struct server *s, const struct uuid *node)
{
    struct search *found = NULL;
    nsec_t now = s->env->mono(s->env);
    list_for_each_safe (it, &s->node_paths->searches) {
        struct search *q = list_item(it, struct search, link);
        bool over = !q->open || q->address[0];
        if (now - q->begun > (over ? VALID : 10 * VALID))
            search_free(q);
        else if (uuid_eq(&q->node, node))
            found = q;
    }
    return found;
}

int node_path(struct server *s, const struct uuid *node, const char **ret)
{
    if (!s->raft_net)
        return -ENOENT;
    struct search *q = current(s, node);
    if (!q && !(q = begin(s, node)))
        return -ENOENT;
    *ret = q->address;
    return q->address[0] ? 0 : q->open ? -EAGAIN : -ENOENT;
}

void node_paths_free(struct server *s)
{
    while (!list_empty(&s->node_paths->searches))
        search_free(list_item(s->node_paths->searches.next, struct search, link));
}
