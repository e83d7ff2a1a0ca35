// SPDX-License-Identifier: Apache-2.0
/* Guesses the order of a claim (alloc_claim.h) for servers that keep no records of disks: Nomad's,
 * and ours during an upgrade. The disk is taken to be with the last predecessor that has started,
 * unless this node has a newer copy. */
#include "client/alloc/alloc_claim.h"
#include "client/alloc/alloc_disk.h"
#include "model/migration.h"
#include "rpc/messages_node.h"

static void order_without_node(struct claim *c, enum disk_action action, const char *reason)
{
    c->order.action = action;
    c->order.reason = reason;
    c->ops->obey(c);
}

static bool set_source(struct claim *c, const struct allocation *x)
{
    if (!(c->order.source = disk_of_alloc(c->arena, x, 0, 0)))
        c->ops->wait(c, "out of memory");
    return c->order.source;
}

/* The token for the direct predecessor is stored under this allocation's ID, and that for an
 * earlier one under the source's ID. */
static const char *find_token(const struct alloc_runner *ar, const struct uuid *source)
{
    const bool is_direct = uuid_eq(source, &ar->ctx.alloc->previous_allocation);
    return smap_get(&ar->allocs->migrate_tokens, UUID_Z(is_direct ? &ar->ctx.id : source));
}

static void on_node(struct client *client unused_arg, struct rpc_call *call, void *user)
{
    struct claim *c = user;
    const struct node *from = call->code ? NULL : ((const struct node_reply *)call->reply)->node;
    c->call = NULL;
    if (call->code && call->code != 404) {
        c->ops->wait(c, call->err.text);
    } else if (!from || node_is_away(from)) {
        order_without_node(c, DISK_GIVE_UP, "its node is down");
    } else {
        c->order.address = arena_strdup(c->arena, from->http_addr);
        c->order.token = arena_strdup(c->arena, find_token(c->ar, &c->order.source->id));
        c->order.has_tls = from->tls_enabled;
        c->order.drain_deadline = node_drain_deadline(from);
        order_without_node(c, DISK_TAKE, NULL);
    }
}

static void query_node(struct claim *c)
{
    const struct client_env *env = c->ar->ctx.env;
    if (!(c->call = env->calls->create(env->client, "Node.GetNode"))) {
        c->ops->wait(c, "out of memory");
        return;
    }
    ((struct node_args *)c->call->args)->node_id = c->order.source->node_id;
    env->calls->send(env->client, c->call, on_node, c);
}

/* `last` is the last predecessor that has started, or NULL if none is known. */
static void guess_from(struct claim *c, const struct allocation *last)
{
    const struct allocation *own = c->ar->ctx.alloc;
    const struct alloc_runner *local = alloc_disk_find_newest(c->ar);
    if (last && !streq(last->task_group, own->task_group))
        last = NULL;
    if (local && (alloc_runner_is_removed(local) || !uuid_is_zero(&own->previous_allocation)) &&
        (!last || local->ctx.alloc->create_index > last->create_index))
        last = local->ctx.alloc;
    const bool is_local = last && uuid_eq(&last->node_id, &c->ar->ctx.env->node_id);
    if (!last || (!is_local && !alloc_wants_data(own)))
        order_without_node(c, DISK_START, NULL);
    else if (!set_source(c, last))
        return;
    else if (is_local)
        order_without_node(c, DISK_TAKE, NULL);
    else if (!alloc_terminal(last) && last->client_status != ALLOC_UNKNOWN)
        order_without_node(c, DISK_WAIT, "it is back with its node");
    else
        query_node(c);
}

void claim_watch_cb(struct alloc_watch *watch, enum watched_state state,
                    const struct allocation *watched)
{
    struct claim *c = container_of(watch, struct claim, watch);
    if (watched || !alloc_wants_data(c->ar->ctx.alloc) || alloc_disk_find_newest(c->ar)) {
        guess_from(c, watched);
    } else if (set_source(c, c->ar->ctx.alloc)) {
        c->order.source->id = watch->id;
        order_without_node(c, DISK_GIVE_UP,
                           state == WATCHED_FORGOTTEN ? "the servers do not know it any more"
                                                      : "the servers refuse to show it");
    }
}

void claim_guess_order(struct claim *c)
{
    const struct uuid last = alloc_wait_last_started(c->ar);
    const struct alloc_runner *local = allocs_find(c->ar->allocs, &last);
    if (alloc_runner_has_begun(c->ar) && set_source(c, c->ar->ctx.alloc))
        order_without_node(c, DISK_GIVE_UP, "its directory has vanished");
    else if (local || uuid_is_zero(&last))
        guess_from(c, local ? local->ctx.alloc : NULL);
    else
        alloc_watch_start(&c->watch, &last, 0);
}
