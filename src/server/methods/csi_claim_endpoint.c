// SPDX-License-Identifier: Apache-2.0
/* Implements the methods by which nodes follow their CSI claims and report progress, and the one by
 * which an operator ends the claims of a node. */
#include <errno.h>

#include "sched/rules/csi_claims.h"
#include "server/access/node_auth.h"
#include "server/access/subject.h"
#include "server/await.h"
#include "server/methods/csi_view.h"
#include "server/volumes/csi_operation.h"
#include "server/write.h"

/* --- nodes --- */

/* Returns 0 or an HTTP status. A node without a token is refused, even with legacy_clients. */
static int check_node(struct server *s, struct rpc_call *call, const struct snap *snap)
{
    const struct csi_node_args *args = call->args;
    const struct node *n = state_get_node(snap, &args->node_id);
    if (!n || isempty(args->c.auth_token) || !server_is_node(s, call, n))
        return read_error(call, 403, "Permission denied");
    if (n->outdated || csi_awaits_reports(snap, s->env->now(s->env)))
        return read_error(call, 409, CSI_AWAITS_REPORTS);
    return s->env->command_version < CSI_FORMAT
               ? read_error(call, 409, "CSI needs all servers to be upgraded")
               : 0;
}

/* A purged node's ID can be registered again by another machine. */
static bool needs_volume(const struct csi_node_args *args, const struct snap *snap,
                         const struct csi_claim *c)
{
    const struct allocation *x = state_get_alloc(snap, &c->alloc_id);
    return args->as_controller || ((c->step == CSI_MOUNTING || c->step == CSI_MOUNTED) && x &&
                                   subject_node_may_read(state_get_node(snap, &args->node_id), x));
}

static int read_assignments(struct server *s, struct rpc_call *call, const struct snap *snap,
                            struct state_key *ret_key)
{
    const struct csi_node_args *args = call->args;
    const enum state_index index =
        args->as_controller ? CSI_CLAIMS_BY_CONTROLLER : CSI_CLAIMS_BY_NODE;
    struct csi_node_reply *reply = call->reply;
    struct state_iter it;
    *ret_key = state_key_uuid(TABLE_CSI_CLAIMS, index, &args->node_id);
    const int code = check_node(s, call, snap);
    if (code)
        return code;
    state_csi_claims_by(&it, snap, index, &args->node_id);
    read_skip_unchanged(call, snap, ret_key, &it);
    for (const struct csi_claim *c; (c = state_next(&it));) {
        const struct csi_volume *v = state_get_csi_volume(snap, c->ns, c->volume_id);
        struct csi_assignment *x = arena_new_of(call->arena, struct csi_assignment);
        if (!x || objs_add(call->arena, &reply->assignments, x) < 0)
            return read_error(call, 503, "out of memory");
        x->claim = (struct csi_claim *)c;
        if (v && streq(v->plugin_id, c->plugin_id) && needs_volume(args, snap, c))
            x->volume = (struct csi_volume *)v;
    }
    return 0;
}

static void handle_list(void *impl, struct rpc_call *call)
{
    server_read(impl, call, read_assignments);
}

static void handle_report(void *impl, struct rpc_call *call)
{
    struct server *s = impl;
    const struct csi_node_args *args = call->args;
    cleanup_snap struct snap *snap = state_pin(s->state);
    if ((call->code = check_node(s, call, snap))) {
        rpc_finish(call);
        return;
    }
    if (model_encoded_size(&csi_node_args_schema, args) >
        CSI_REPORTS_MAX * CSI_REPORT_BYTES_MAX * 2) {
        rpc_fail(call, 400, "the reports are too large");
        return;
    }
    struct command *c = server_command(s, call, CMD_CSI_CLAIMS);
    if (!c)
        return;
    c->csi_claims.node_id = args->node_id;
    c->csi_claims.reports = args->reports;
    server_write(s, call, c, NULL);
}

/* --- `volume detach` --- */

static const struct csi_claim *next_holder(const struct csi_args *args, struct state_iter *it)
{
    const struct csi_claim *c;
    while ((c = state_next(it)) &&
           (c->step == CSI_WAITING || !uuid_eq(&c->node_id, &args->node_id)))
        ;
    return c;
}

/* A replacement may get the volume on the same node, and is not waited for. */
static const struct csi_claim *find_unreleased(const struct csi_args *args, const struct snap *snap)
{
    struct state_iter it;
    state_csi_claims_by_volume(&it, snap, args->c.ns, args->id);
    for (const struct csi_claim *c; (c = next_holder(args, &it));) {
        const struct allocation *x = state_get_alloc(snap, &c->alloc_id);
        if (csi_claim_is_ending(c) || !x || alloc_client_terminal(x))
            return c;
    }
    return NULL;
}

static uint64_t is_releasing(const struct rpc_call *call, const struct snap *snap)
{
    const struct csi_claim *c = find_unreleased(call->args, snap);
    return c && isempty(c->failure);
}

static void finish_detach(void *impl, struct rpc_call *call)
{
    struct server *s = impl;
    cleanup_snap struct snap *snap = state_pin(s->state);
    const struct csi_claim *c = find_unreleased(call->args, snap);
    struct csi_viewer w = {call, snap, s->env->now(s->env)};
    if (c)
        rpc_fail(call, 500, "could not detach from %s: %s",
                 c->step == CSI_DETACHING ? "controller" : "node",
                 nonull(csi_view_claim_status(&w, c)));
    else
        rpc_finish(call);
}

static void await_release(struct server *s, struct rpc_call *call,
                          const struct fsm_result *res unused_arg)
{
    server_await(s, call, TABLE_CSI_CLAIMS, is_releasing, CSI_CLAIM_WAIT, finish_detach);
}

static int add_detaching(struct rpc_call *call, struct objs *to, const struct csi_claim *claim)
{
    struct csi_claim *c = model_copy(&csi_claim_schema, call->arena, claim);
    if (!c || objs_add(call->arena, to, c) < 0)
        return read_error(call, 503, "out of memory");
    c->step = CSI_DETACHING;
    c->is_handed_over |= !uuid_is_zero(&c->controller_id);
    c->controller_id = (struct uuid){{0}};
    c->may_be_mounted = false;
    c->failure = NULL;
    return 0;
}

/* The storage system may have an attachment that no claim knows of. */
static int detach_unclaimed(struct server *s, struct rpc_call *call, const struct snap *snap,
                            const struct csi_volume *v, struct command *cmd)
{
    const struct csi_args *args = call->args;
    const struct node *n = state_get_node(snap, &args->node_id);
    const struct csi_instance *x = n ? omap_get(&n->csi_nodes, v->plugin_id) : NULL;
    const struct csi_plugin *p = state_get_csi_plugin(snap, v->plugin_id);
    if (!x || !x->node || !p || !p->controller || !p->controller->attaches)
        return 0;
    struct csi_claim c = {.ns = v->ns,
                          .volume_id = v->id,
                          .node_id = n->id,
                          .read_only = true,
                          .plugin_id = v->plugin_id,
                          .external_id = csi_volume_external_id(v),
                          .external_node_id = x->node->id,
                          .may_be_attached = true};
    env_uuid(s->env, &c.id);
    return add_detaching(call, &cmd->csi_claims.stored, &c);
}

/* For a node that is down, the request states that it has stopped. `force` skips the current step.
 * Returns 0 or an HTTP status. */
static int plan_detach(struct server *s, struct rpc_call *call, struct command *cmd)
{
    const struct csi_args *args = call->args;
    cleanup_snap struct snap *snap = state_pin(s->state);
    const struct csi_volume *v = state_get_csi_volume(snap, args->c.ns, args->id);
    const struct node *n = state_get_node(snap, &args->node_id);
    const bool is_up = n && !node_is_away(n);
    struct state_iter it;
    bool has_claims = false;
    int code = 0;
    if (uuid_is_zero(&args->node_id))
        return read_error(call, 400, "detach requires node ID");
    state_csi_claims_by_volume(&it, snap, args->c.ns, args->id);
    for (const struct csi_claim *c; !code && (c = next_holder(args, &it)); has_claims = true) {
        const struct allocation *x = state_get_alloc(snap, &c->alloc_id);
        if (is_up && !csi_claim_is_ending(c) && x && !alloc_client_terminal(x))
            code = read_error(
                call, 500,
                "volume in use: allocation %.8s has it on this node, which is up; stop that first",
                UUID_Z(&x->id));
        else if (args->force && c->step == CSI_DETACHING)
            code = add_detaching(call, &cmd->csi_claims.deleted, c);
        else if (args->force || !is_up || c->step == CSI_DETACHING)
            code = add_detaching(call, &cmd->csi_claims.stored, c);
    }
    if (has_claims)
        return code;
    return v ? detach_unclaimed(s, call, snap, v, cmd) : read_error(call, 500, "no such volume");
}

static void handle_detach(void *impl, struct rpc_call *call)
{
    struct command *c = server_command(impl, call, CMD_CSI_CLAIMS);
    if (c && (call->code = plan_detach(impl, call, c)))
        rpc_finish(call);
    else if (c)
        server_write_then(impl, call, c, await_release);
}

static const struct rpc_method methods[] = {
    {"CSIClaim.List", &csi_node_args_schema, &csi_node_reply_schema,
     RPC_READ | RPC_NODE | RPC_SECRETS, CAP_NODE_SELF, handle_list, ON(NODE_SESSION, "NodeID")},
    {"CSIClaim.Report", &csi_node_args_schema, &index_reply_schema, RPC_WRITE | RPC_NODE,
     CAP_NODE_SELF, handle_report, ON(NODE_SESSION, "NodeID")},
    {"CSIVolume.Detach", &csi_detach_args_schema, &empty_reply_schema, RPC_WRITE,
     CAP_CSI_MOUNT_VOLUME, handle_detach, ON(NAMESPACE), .also = csi_allows_plugin},
};
const struct rpc_endpoint csi_claim_endpoint = {methods, ARRAY_LEN(methods)};
