// SPDX-License-Identifier: Apache-2.0
#include "server/volumes/csi_operation.h"

#include "rpc/authorize.h"
#include "server/await.h"
#include "server/volumes/csi_ownership.h"
#include "server/write.h"

enum { ATTEMPTS_MAX = 30 };

struct csi_operation *csi_operation_new(struct server *s, struct rpc_call *call)
{
    struct csi_operation *op = call->reply = arena_new_of(call->arena, struct csi_operation);
    if (op)
        *op = (struct csi_operation){
            .reply.m.known_leader = true, .s = s, .call = call, .args = call->args};
    else
        rpc_fail(call, 503, "out of memory");
    return op;
}

static void send_request(void *server, struct rpc_call *call);

static uint64_t waits_for_timeout(const struct rpc_call *call unused_arg,
                                  const struct snap *snap unused_arg)
{
    return 1;
}

void csi_operation_delay(struct csi_operation *op, int64_t delay,
                         void (*next)(void *server, struct rpc_call *call))
{
    server_await(op->s, op->call, TABLE_CSI_PLUGINS, waits_for_timeout, delay, next);
}

/* A node is out of reach while its agent restarts, and until its next heartbeat after the loss of
 * its server. Returns whether the request will be sent again, to the next controller. */
static bool retry_later(struct csi_operation *op)
{
    if (++op->attempts >= ATTEMPTS_MAX)
        return false;
    csi_operation_delay(op, NSEC_SEC, send_request);
    return true;
}

static void settle_record(struct csi_operation *op, struct uuid id, uint64_t withdrawn_index)
{
    struct command *c = command_new(op->call->arena, CMD_CSI_VOLUME);
    if (c) {
        c->now = server_stamp(op->s);
        c->csi_volume.settled = id;
        c->csi_volume.withdrawn_index = withdrawn_index;
        (void)server_write_internal(op->s, c);
    }
}

void csi_operation_release_hold(struct csi_operation *op)
{
    if (!uuid_is_zero(&op->hold))
        settle_record(op, op->hold, 0);
    op->hold = (struct uuid){0};
}

void csi_operation_withdraw_copy(struct csi_operation *op)
{
    if (op->copy_index)
        settle_record(op, op->copy->id, op->copy_index);
    op->copy_index = 0;
}

/* After any other response, the plugin may still be working. */
static bool has_ended(int32_t code)
{
    return code == GRPC_OK || code == GRPC_ABORTED || grpc_code_has_no_effect(code);
}

static void on_response(struct rpc_call *request)
{
    struct csi_operation *op = request->ctx;
    struct rpc_call *call = op->call;
    const struct csi_node_reply *reply = request->code ? NULL : request->reply;
    const struct csi_response *response =
        reply && reply->response ? model_copy(&csi_response_schema, call->arena, reply->response)
                                 : NULL;
    const bool missed_plugin = rpc_failed_with(request, "No path to node") ||
                               rpc_failed_with(request, CSI_CONTROLLER_UNHEALTHY);
    call->cancel = NULL;
    call->waiter = NULL;
    /* An earlier attempt may have reached another controller. */
    if (response && has_ended(response->code) && op->attempts == 0)
        csi_operation_release_hold(op);
    if (response) {
        op->hold = (struct uuid){0};
        op->cb(op, response);
    } else if (!missed_plugin || call->cancelled || !retry_later(op)) {
        rpc_fail(call, 500, "the controller on node %.8s did not respond to %s: %s",
                 UUID_Z(&op->node_id), enum_text(&csi_method_texts, op->request->method),
                 request->err.text);
    }
    rpc_call_free(request);
}

static void cancel_request(struct rpc_call *call)
{
    rpc_cancel(call->waiter);
}

static void send_request(void *server unused_arg, struct rpc_call *call)
{
    struct csi_operation *op = csi_operation_of(call);
    cleanup_snap struct snap *snap = state_pin(op->s->state);
    const struct node *n =
        state_find_csi_controller(snap, op->plugin_id, op->attempts ? &op->node_id : NULL);
    if (!n) {
        if (!op->attempts || !retry_later(op))
            rpc_fail(call, 500, "no healthy controllers for CSI plugin: %s", op->plugin_id);
        return;
    }
    struct rpc_call *sent = rpc_call_new(op->s->rpc, "ClientCSI.Call");
    struct csi_node_args *args = sent ? sent->args : NULL;
    if (!args || !(args->plugin_id = arena_strdup(sent->arena, op->plugin_id)) ||
        !(args->request = model_copy(&csi_request_schema, sent->arena, op->request))) {
        rpc_call_free(sent);
        rpc_fail(call, 503, "out of memory");
        return;
    }
    if (!node_healthy_csi_instance(n, CSI_CONTROLLER, op->plugin_id)->has_topology)
        args->request->topologies = NULL; /* The specification forbids them. */
    args->node_id = op->node_id = n->id;
    args->c.region = op->s->o->region;
    sent->own = true;
    sent->done = on_response;
    sent->ctx = op;
    call->cancel = cancel_request;
    call->waiter = sent;
    rpc_invoke(op->s->rpc, sent);
}

void csi_operation_call(struct csi_operation *op, const char *plugin_id,
                        const struct csi_request *request, csi_operation_cb cb)
{
    op->plugin_id = arena_strdup(op->call->arena, plugin_id);
    op->request = model_copy(&csi_request_schema, op->call->arena, request);
    op->attempts = 0;
    op->cb = cb;
    if (op->plugin_id && op->request)
        send_request(op->s, op->call);
    else
        rpc_fail(op->call, 503, "out of memory");
}

bool csi_operation_failed(struct csi_operation *op, const struct csi_response *response,
                          const char *context)
{
    if (response->code == GRPC_OK)
        return false;
    rpc_fail(op->call, 500, "%s: %s", nonull(context), nonull(response->message));
    return true;
}

bool csi_operation_load_volume(struct csi_operation *op, const char *id)
{
    cleanup_snap struct snap *snap = state_pin(op->s->state);
    const struct csi_volume *v = state_get_csi_volume(snap, op->args->c.ns, id);
    if (!v)
        rpc_fail(op->call, 500, "volume not found: %s", nonull(id));
    else if (!(op->volume = model_copy(&csi_volume_schema, op->call->arena, v)))
        rpc_fail(op->call, 503, "out of memory");
    else
        return true;
    return false;
}

bool csi_operation_add_secrets(struct csi_operation *op, struct smap *secrets)
{
    const struct smap layers[] = {op->volume->secrets, *secrets};
    int r = 0;
    *secrets = (struct smap){0};
    for (size_t i = 0; i < ARRAY_LEN(layers); i++)
        for (size_t k = 0; r == 0 && k < layers[i].n; k++)
            r = smap_push(op->call->arena, secrets, layers[i].items[k].key,
                          layers[i].items[k].value);
    if (r == 0 && map_sort(op->call->arena, secrets) == 0)
        return true;
    rpc_fail(op->call, 503, "out of memory");
    return false;
}

static void refuse_snapshot(struct csi_operation *op, const char *id)
{
    rpc_fail(op->call, 403,
             "Permission denied: snapshot \"%s\" is not known to belong to a namespace in which "
             "this token has csi-write-volume",
             id);
}

static void on_snapshot_described(struct csi_operation *op, const struct csi_response *r)
{
    const char *id = op->request->snapshot_id, *source_id = NULL;
    cleanup_snap struct snap *snap = state_pin(op->s->state);
    cleanup_csi_access struct csi_access access = {0};
    if (csi_operation_failed(op, r, "could not look up the snapshot") ||
        !csi_access_load(op, snap, op->plugin_id, CAP_CSI_WRITE_VOLUME, &access))
        return;
    OBJS_FOR (const struct csi_snapshot, x, r->snapshots)
        if (streq(x->id, id))
            source_id = x->external_source_id;
    if (csi_access_allows_snapshot(&access, id, source_id))
        op->authorized(op);
    else
        refuse_snapshot(op, id);
}

void csi_operation_authorize_snapshot(struct csi_operation *op, const char *plugin_id,
                                      const char *id, struct smap secrets,
                                      void (*authorized)(struct csi_operation *op))
{
    const struct csi_request lookup = {CSI_LIST_SNAPSHOTS, .snapshot_id = id, .secrets = secrets};
    cleanup_snap struct snap *snap = state_pin(op->s->state);
    const struct csi_plugin *p = state_get_csi_plugin(snap, plugin_id);
    cleanup_csi_access struct csi_access access = {0};
    if (!csi_access_load(op, snap, plugin_id, CAP_CSI_WRITE_VOLUME, &access))
        return;
    op->authorized = authorized;
    if (csi_access_allows_snapshot(&access, id, NULL))
        authorized(op);
    else if (!csi_access_knows_snapshot(&access, id) && p && p->controller &&
             p->controller->lists_snapshots)
        csi_operation_call(op, plugin_id, &lookup, on_snapshot_described);
    else
        refuse_snapshot(op, id);
}

bool csi_allows_plugin(struct rpc_call *call, const struct allocation *alloc unused_arg)
{
    return caller_require(call, CAP_PLUGIN_READ, NULL, NULL);
}
