// SPDX-License-Identifier: Apache-2.0
/* Implements the methods for what only a CSI plugin knows: its snapshots and its list of volumes.
 */
#include "server/volumes/csi_operation.h"
#include "state/csi.h"

static bool supports_method(const struct csi_controller_info *c, int32_t method)
{
    if (method == CSI_LIST_VOLUMES)
        return c && c->lists_volumes;
    return c && (method == CSI_LIST_SNAPSHOTS ? c->lists_snapshots : c->creates_snapshots);
}

static void call_if_supported(struct csi_operation *op, const char *plugin_id,
                              const struct csi_request *request, csi_operation_cb cb)
{
    cleanup_snap struct snap *snap = state_pin(op->s->state);
    const struct csi_plugin *p = state_get_csi_plugin(snap, plugin_id);
    if (!p)
        rpc_fail(op->call, 500, "no such plugin \"%s\"", nonull(plugin_id));
    else if (supports_method(p->controller, request->method))
        csi_operation_call(op, plugin_id, request, cb);
    else if (request->method == CSI_LIST_VOLUMES)
        rpc_fail(op->call, 500, "unimplemented for this plugin");
    else
        rpc_fail(op->call, 500, "plugin \"%s\" does not support %ssnapshots", plugin_id,
                 request->method == CSI_LIST_SNAPSHOTS ? "listing " : "");
}

/* --- lists --- */

static void on_listed(struct csi_operation *op, const struct csi_response *r)
{
    if (csi_operation_failed(op, r, "could not list"))
        return;
    OBJS_FOR (struct csi_snapshot, x, r->snapshots)
        x->plugin_id = op->args->plugin_id;
    op->reply.items = op->request->method == CSI_LIST_VOLUMES ? r->volumes : r->snapshots;
    op->reply.m.next_token = isempty(r->next_token) ? NULL : r->next_token;
    rpc_finish(op->call);
}

static void handle_list(void *impl, struct rpc_call *call)
{
    const struct csi_args *args = call->args;
    const struct csi_request request = {
        call->method->reply == &csi_external_reply_schema ? CSI_LIST_VOLUMES : CSI_LIST_SNAPSHOTS,
        .secrets = args->secrets, .max_entries = args->c.per_page,
        .starting_token = args->c.next_token};
    struct csi_operation *op = csi_operation_new(impl, call);
    if (op)
        call_if_supported(op, args->plugin_id, &request, on_listed);
}

/* --- creating and deleting snapshots --- */

static void change_next_snapshot(struct csi_operation *op);

static void on_changed(struct csi_operation *op, const struct csi_response *r)
{
    if (csi_operation_failed(
            op, r, op->creates ? "could not create snapshot" : "could not delete snapshot"))
        return;
    if (r->snapshots.n && objs_add(op->call->arena, &op->reply.items, r->snapshots.items[0]) < 0)
        rpc_fail(op->call, 503, "out of memory");
    else
        change_next_snapshot(op);
}

/* The volume's secrets must not go to another plugin. */
static void create_snapshot(struct csi_operation *op, const struct csi_snapshot *x)
{
    struct csi_request request = {CSI_CREATE_SNAPSHOT, .name = x->name, .secrets = x->secrets,
                                  .parameters = x->parameters};
    if (!csi_operation_load_volume(op, x->source_id) ||
        !csi_operation_add_secrets(op, &request.secrets))
        return;
    request.volume_id = csi_volume_external_id(op->volume);
    if (!isempty(x->plugin_id) && !streq(x->plugin_id, op->volume->plugin_id))
        rpc_fail(op->call, 400, "volume \"%s\" belongs to plugin \"%s\"", op->volume->id,
                 op->volume->plugin_id);
    else
        call_if_supported(op, op->volume->plugin_id, &request, on_changed);
}

static void change_next_snapshot(struct csi_operation *op)
{
    if (op->next == op->args->snapshots.n) {
        rpc_finish(op->call);
        return;
    }
    const struct csi_snapshot *x = op->args->snapshots.items[op->next++];
    const struct csi_request deletion = {CSI_DELETE_SNAPSHOT, .snapshot_id = x->id,
                                         .secrets = x->secrets};
    if (isempty(op->creates ? x->name : x->id))
        rpc_fail(op->call, 400, "missing snapshot %s", op->creates ? "name" : "ID");
    else if (op->creates)
        create_snapshot(op, x);
    else
        call_if_supported(op, x->plugin_id, &deletion, on_changed);
}

static void handle_change(void *impl, struct rpc_call *call)
{
    struct csi_operation *op = csi_operation_new(impl, call);
    if (!op)
        return;
    op->creates = call->method->reply == &csi_snapshots_reply_schema;
    change_next_snapshot(op);
}

static const struct rpc_method methods[] = {
    {"CSIVolume.ListExternal", &csi_external_args_schema, &csi_external_reply_schema, 0,
     CAP_CSI_LIST_VOLUME, handle_list, ON(NAMESPACE)},
    {"CSIVolume.ListSnapshots", &csi_external_args_schema, &csi_snapshots_reply_schema, 0,
     CAP_CSI_LIST_VOLUME, handle_list, ON(NAMESPACE)},
    {"CSIVolume.CreateSnapshot", &csi_snapshot_args_schema, &csi_snapshots_reply_schema, RPC_WRITE,
     CAP_CSI_WRITE_VOLUME, handle_change, ON(NAMESPACE), .also = csi_allows_plugin},
    {"CSIVolume.DeleteSnapshot", &csi_snapshot_args_schema, &empty_reply_schema, RPC_WRITE,
     CAP_CSI_WRITE_VOLUME, handle_change, ON(NAMESPACE), .also = csi_allows_plugin},
};
const struct rpc_endpoint csi_external_endpoint = {methods, ARRAY_LEN(methods)};
