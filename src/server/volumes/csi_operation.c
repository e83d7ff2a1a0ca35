// SPDX-License-Identifier: Apache-2.0
#include "server/volumes/csi_operation.h"

#include "rpc/authorize.h"
#include "state/csi.h"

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

static void on_response(struct rpc_call *request)
{
    struct csi_operation *op = request->ctx;
    struct rpc_call *call = op->call;
    const struct csi_node_reply *reply = request->code ? NULL : request->reply;
    const struct csi_response *response =
        reply && reply->response ? model_copy(&csi_response_schema, call->arena, reply->response)
                                 : NULL;
    call->cancel = NULL;
    call->waiter = NULL;
    if (response)
        op->cb(op, response);
    else
        rpc_fail(call, 500, "the controller on node %.8s did not respond to %s: %s",
                 UUID_Z(&((const struct csi_node_args *)request->args)->node_id),
                 enum_text(&csi_method_texts, op->method), request->err.text);
    rpc_call_free(request);
}

static void cancel_request(struct rpc_call *call)
{
    rpc_cancel(call->waiter);
}

void csi_operation_call(struct csi_operation *op, const char *plugin_id,
                        const struct csi_request *request, csi_operation_cb cb)
{
    cleanup_snap struct snap *snap = state_pin(op->s->state);
    const struct node *n = state_find_csi_controller(snap, plugin_id, NULL);
    if (!n) {
        rpc_fail(op->call, 500, "no healthy controllers for CSI plugin: %s", plugin_id);
        return;
    }
    struct rpc_call *sent = rpc_call_new(op->s->rpc, "ClientCSI.Call");
    struct csi_node_args *args = sent ? sent->args : NULL;
    if (!args || !(args->plugin_id = arena_strdup(sent->arena, plugin_id)) ||
        !(args->request = model_copy(&csi_request_schema, sent->arena, request))) {
        rpc_call_free(sent);
        rpc_fail(op->call, 503, "out of memory");
        return;
    }
    if (!node_healthy_csi_instance(n, CSI_CONTROLLER, plugin_id)->has_topology)
        args->request->topologies = NULL; /* The specification forbids them. */
    args->node_id = n->id;
    args->c.region = op->s->o->region;
    sent->own = true;
    sent->done = on_response;
    sent->ctx = op;
    op->cb = cb;
    op->method = request->method;
    op->call->cancel = cancel_request;
    op->call->waiter = sent;
    rpc_invoke(op->s->rpc, sent);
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

bool csi_allows_plugin(struct rpc_call *call, const struct allocation *alloc unused_arg)
{
    return caller_require(call, CAP_PLUGIN_READ, NULL, NULL);
}
