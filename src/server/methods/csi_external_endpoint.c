// SPDX-License-Identifier: Apache-2.0
/* Implements the methods for what only a CSI plugin knows: its snapshots and its list of volumes.
 */
#include "model/csi_rules.h"
#include "server/volumes/csi_creation.h"
#include "server/volumes/csi_hold.h"
#include "server/volumes/csi_operation.h"
#include "server/volumes/csi_ownership.h"
#include "server/write.h"

enum { SKIPPED_PAGES_MAX = 100 };

static bool supports_method(const struct csi_controller_info *c, int32_t method)
{
    if (method == CSI_LIST_VOLUMES)
        return c && c->lists_volumes;
    return c && (method == CSI_LIST_SNAPSHOTS ? c->lists_snapshots : c->creates_snapshots);
}

/* Fails the call and returns false unless the plugin has the method. */
static bool require_method(struct csi_operation *op, const char *plugin_id, int32_t method)
{
    cleanup_snap struct snap *snap = state_pin(op->s->state);
    const struct csi_plugin *p = state_get_csi_plugin(snap, plugin_id);
    if (!p)
        rpc_fail(op->call, 500, "no such plugin \"%s\"", nonull(plugin_id));
    else if (supports_method(p->controller, method))
        return true;
    else if (method == CSI_LIST_VOLUMES)
        rpc_fail(op->call, 500, "unimplemented for this plugin");
    else
        rpc_fail(op->call, 500, "plugin \"%s\" does not support %ssnapshots", plugin_id,
                 method == CSI_LIST_SNAPSHOTS ? "listing " : "");
    return false;
}

/* --- lists --- */

/* Keeps the items that the caller may list. On error, fails the call and returns false. */
static bool filter_page(struct csi_operation *op, const struct csi_response *r)
{
    cleanup_snap struct snap *snap = state_pin(op->s->state);
    cleanup_csi_access struct csi_access access = {0};
    if (!csi_access_load(op, snap, op->plugin_id, CAP_CSI_LIST_VOLUME, &access))
        return false;
    struct objs *page = &op->reply.items;
    const bool has_volumes = op->request->method == CSI_LIST_VOLUMES;
    *page = (struct objs){has_volumes ? r->volumes.items : r->snapshots.items};
    OBJS_FOR (struct csi_external_volume, v, r->volumes)
        if (has_volumes && csi_access_allows_volume(&access, v->external_id))
            page->items[page->n++] = v;
    OBJS_FOR (struct csi_snapshot, x, r->snapshots) {
        x->plugin_id = op->args->plugin_id;
        if (!has_volumes && csi_access_allows_snapshot(&access, x->id, x->external_source_id))
            page->items[page->n++] = x;
    }
    return true;
}

/* Programs take an empty page for the end of the list, so pages of other namespaces are skipped. */
static void on_listed(struct csi_operation *op, const struct csi_response *r)
{
    if (csi_operation_failed(op, r, "could not list") || !filter_page(op, r))
        return;
    struct csi_request next = *op->request;
    next.starting_token = op->reply.m.next_token = isempty(r->next_token) ? NULL : r->next_token;
    if (!op->reply.items.n && next.starting_token && ++op->next < SKIPPED_PAGES_MAX)
        csi_operation_call(op, op->plugin_id, &next, on_listed);
    else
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
    if (op && require_method(op, args->plugin_id, request.method))
        csi_operation_call(op, args->plugin_id, &request, on_listed);
}

/* --- creating and deleting snapshots --- */

static void change_next_snapshot(struct csi_operation *op);

static void on_owner_stored(struct server *s unused_arg, struct rpc_call *call,
                            const struct fsm_result *res unused_arg)
{
    change_next_snapshot(csi_operation_of(call));
}

/* Stores the owner, or removes it if it has no namespace. `owner` may be NULL. If this fails, the
 * snapshot still belongs to the owner of its source. */
static void store_owner(struct csi_operation *op, const struct csi_owner *owner)
{
    if (op->s->env->command_version < CSI_OWNER_FORMAT) {
        change_next_snapshot(op);
        return;
    }
    cleanup_snap struct snap *snap = state_pin(op->s->state);
    struct arena *a = op->call->arena;
    struct command *c = command_new(a, CMD_CSI_VOLUME);
    if (!c || (owner && !(c->csi_volume.owner = csi_owner_new(a, snap, *owner)))) {
        rpc_fail(op->call, 503, "out of memory");
        return;
    }
    if (op->creates)
        c->csi_volume.settled = op->copy->id;
    c->now = server_stamp(op->s);
    server_write_then(op->s, op->call, c, on_owner_stored);
}

/* Plugins identify a new snapshot by its name, so one may return an existing snapshot, even of an
 * earlier volume with the same ID. One that is newer than the volume has only the volume's data. */
static bool may_have_snapshot(const struct csi_operation *op, const struct csi_access *access,
                              const struct csi_snapshot *x)
{
    const char *own = op->request->volume_id;
    const char *source = isempty(x->external_source_id) ? own : x->external_source_id;
    return csi_access_allows_snapshot(access, x->id, source) ||
           (!csi_access_knows_snapshot(access, x->id) && streq(source, own) &&
            x->create_time > op->volume->create_time / NSEC_SEC);
}

static void on_created(struct csi_operation *op, const struct csi_response *r)
{
    cleanup_snap struct snap *snap = state_pin(op->s->state);
    cleanup_csi_access struct csi_access access = {0};
    if (csi_creation_failed(op, r, "could not create snapshot") ||
        !csi_access_load_for_namespace(op, snap, op->plugin_id, op->volume->ns, &access))
        return;
    struct csi_snapshot *x = r->snapshots.n ? r->snapshots.items[0] : NULL;
    if (!x)
        rpc_fail(op->call, 500, "the plugin returned no snapshot");
    else if (!may_have_snapshot(op, &access, x))
        rpc_fail(
            op->call, 500,
            "the name \"%s\" belongs to a snapshot that may have the data of another namespace",
            op->request->name);
    else if (objs_add(op->call->arena, &op->reply.items, x) < 0)
        rpc_fail(op->call, 503, "out of memory");
    else if (csi_access_knows_snapshot(&access, x->id))
        store_owner(op, NULL);
    else
        store_owner(op, &(struct csi_owner){.plugin_id = op->plugin_id,
                                            x->id,
                                            op->request->name,
                                            .is_snapshot = true,
                                            .ns = op->copy->ns,
                                            .ns_index = op->copy->ns_index});
}

static void on_deleted(struct csi_operation *op, const struct csi_response *r)
{
    if (!csi_operation_failed(op, r, "could not delete snapshot"))
        store_owner(op, &(struct csi_owner){.plugin_id = op->plugin_id,
                                            op->request->snapshot_id,
                                            .is_snapshot = true});
}

static void send_deletion(struct csi_operation *op)
{
    const struct csi_snapshot *x = op->args->snapshots.items[op->next - 1];
    /* The node makes one call at a time for a volume's ID, which this call does not send. */
    const char *key = arena_printf(op->call->arena, "snapshot %s", x->id);
    const struct csi_request request = {CSI_DELETE_SNAPSHOT, key, .snapshot_id = x->id,
                                        .secrets = x->secrets};
    csi_operation_call(op, x->plugin_id, &request, on_deleted);
}

static void delete_snapshot(struct csi_operation *op)
{
    const struct csi_snapshot *x = op->args->snapshots.items[op->next - 1];
    if (require_method(op, x->plugin_id, CSI_DELETE_SNAPSHOT))
        csi_hold_take(op, x->plugin_id, x->id, true, send_deletion);
}

static void send_creation(void *server unused_arg, struct rpc_call *call)
{
    struct csi_operation *op = csi_operation_of(call);
    const struct csi_snapshot *x = op->args->snapshots.items[op->next - 1];
    struct csi_request request = {CSI_CREATE_SNAPSHOT, csi_volume_external_id(op->volume), x->name,
                                  .secrets = x->secrets, .parameters = x->parameters};
    if (csi_operation_add_secrets(op, &request.secrets))
        csi_operation_call(op, op->volume->plugin_id, &request, on_created);
}

/* If the volume's ID has had other owners, may_have_snapshot() needs a later second than that of
 * the registration. */
static void schedule_creation(struct csi_operation *op)
{
    const struct csi_volume *v = op->volume;
    const int64_t delay = (v->create_time / NSEC_SEC + 1) * NSEC_SEC - op->s->env->now(op->s->env);
    cleanup_snap struct snap *snap = state_pin(op->s->state);
    cleanup_csi_access struct csi_access access = {0};
    if (!csi_access_load_for_namespace(op, snap, v->plugin_id, v->ns, &access))
        return;
    if (delay > 0 && !csi_access_allows_snapshot(&access, NULL, csi_volume_external_id(v)))
        csi_operation_delay(op, MIN(delay, NSEC_SEC), send_creation);
    else
        send_creation(op->s, op->call);
}

/* The volume's secrets must not go to another plugin. */
static void create_snapshot(struct csi_operation *op, const struct csi_snapshot *x)
{
    if (!csi_operation_load_volume(op, x->source_id))
        return;
    if (!isempty(x->plugin_id) && !streq(x->plugin_id, op->volume->plugin_id))
        rpc_fail(op->call, 400, "volume \"%s\" belongs to plugin \"%s\"", op->volume->id,
                 op->volume->plugin_id);
    else if (require_method(op, op->volume->plugin_id, CSI_CREATE_SNAPSHOT))
        csi_creation_begin(op, x->name, true, schedule_creation);
}

static void change_next_snapshot(struct csi_operation *op)
{
    if (op->next == op->args->snapshots.n) {
        rpc_finish(op->call);
        return;
    }
    const struct csi_snapshot *x = op->args->snapshots.items[op->next++];
    const char *text = op->creates ? x->name : x->id, *noun = op->creates ? "name" : "ID";
    if (isempty(text))
        rpc_fail(op->call, 400, "missing snapshot %s", noun);
    else if (strlen(text) > CSI_NAME_MAX)
        rpc_fail(op->call, 400, "a snapshot %s has " CSI_NAME_RULE, noun);
    else if (op->creates)
        create_snapshot(op, x);
    else
        csi_operation_authorize_snapshot(op, x->plugin_id, x->id, x->secrets, delete_snapshot);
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
