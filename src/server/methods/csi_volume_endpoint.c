// SPDX-License-Identifier: Apache-2.0
/* Implements the methods that register, create, expand, deregister and delete CSI volumes. A
 * request's volumes are handled in order until one fails. */
#include "base/log.h"
#include "rpc/authorize.h"
#include "sched/rules/csi_claims.h"
#include "server/await.h"
#include "server/methods/csi_view.h"
#include "server/methods/job_submitted.h"
#include "server/volumes/csi_creation.h"
#include "server/volumes/csi_hold.h"
#include "server/volumes/csi_operation.h"
#include "server/volumes/csi_ownership.h"
#include "server/volumes/csi_spec.h"
#include "server/write.h"

/* A deregistered volume keeps its owner, and a deleted one leaves it to its snapshots. Returns
 * false on failure. */
static bool add_owner(struct csi_operation *op, struct command *c)
{
    const struct csi_volume *v = op->volume;
    cleanup_snap struct snap *snap = state_pin(op->s->state);
    const struct csi_owner owner = {.plugin_id = v->plugin_id,
                                    .external_id = csi_volume_external_id(v),
                                    .name = v->has_plugin_context ? v->name : NULL,
                                    .is_deleted =
                                        !streq(op->call->method->name, "CSIVolume.Deregister"),
                                    .ns = v->ns};
    return (c->csi_volume.owner = csi_owner_new(op->call->arena, snap, owner)) != NULL;
}

static void write_volume(struct csi_operation *op, bool removes, server_applied_cb next)
{
    const bool has_owners = op->s->env->command_version >= CSI_OWNER_FORMAT;
    struct command *c = command_new(op->call->arena, CMD_CSI_VOLUME);
    if (!c || (has_owners && removes && !add_owner(op, c))) {
        rpc_fail(op->call, 503, "out of memory");
        return;
    }
    op->volume->has_plugin_context &= has_owners;
    c->now = server_stamp(op->s);
    c->csi_volume.object = op->volume;
    c->csi_volume.removes = removes;
    c->csi_volume.force = op->args->force;
    c->csi_volume.seen_index = has_owners ? op->seen_index : 0;
    if (op->has_created)
        c->csi_volume.settled = csi_creation_id(op);
    server_write_then(op->s, op->call, c, next);
}

static bool is_held(const struct snap *snap, const struct csi_volume *v)
{
    struct state_iter it;
    state_csi_claims_by_volume(&it, snap, v->ns, v->id);
    for (const struct csi_claim *c; (c = state_next(&it));)
        if (c->step != CSI_WAITING)
            return true;
    return false;
}

static void call_controller(struct csi_operation *op, enum csi_method method, struct smap secrets,
                            csi_operation_cb cb)
{
    const struct csi_volume *v = op->volume;
    cleanup_snap struct snap *snap = state_pin(op->s->state);
    /* The node makes one call at a time for an ID. A new volume has only a name, and the ID in its
     * definition may be that of any other volume. */
    const char *id = method == CSI_CREATE_VOLUME
                         ? arena_printf(op->call->arena, "new volume %s", nonull(v->name))
                         : csi_volume_external_id(v);
    const struct csi_request request = {
        (int32_t)method,
        id,
        v->name,
        .snapshot_id = v->snapshot_id,
        .clone_id = v->clone_id,
        .capabilities = v->capabilities,
        .mount_options = method == CSI_VALIDATE_CAPABILITIES ? NULL : v->mount_options,
        .capacity_min = v->capacity_min,
        .capacity_max = v->capacity_max,
        .topologies = v->requested_topologies,
        .secrets = secrets,
        .parameters = v->parameters,
        .context = v->context,
        .is_in_use = is_held(snap, v)};
    csi_operation_call(op, v->plugin_id, &request, cb);
}

/* --- registering, creating and expanding --- */

#define CONTEXT_IGNORED                                                                            \
    "its context is ignored, because the plugin sets the context of the volumes that it creates"

static void store_next_volume(struct csi_operation *op);

static void add_warning(struct csi_operation *op, const char *text)
{
    const char *old = op->reply.warnings;
    op->reply.warnings = arena_printf(op->call->arena, "%s%svolume %s: %s", nonull(old),
                                      old ? "\n" : "", op->volume->id, nonull(text));
}

static const struct csi_claim *find_expanding_claim(const struct snap *snap,
                                                    const struct csi_volume *v)
{
    struct state_iter it;
    state_csi_claims_by_volume(&it, snap, v->ns, v->id);
    for (const struct csi_claim *c; v->expand_to && (c = state_next(&it));)
        if (c->step == CSI_MOUNTED && c->expand_to)
            return c;
    return NULL;
}

static uint64_t is_expanding(const struct rpc_call *call, const struct snap *snap)
{
    const struct csi_claim *c = find_expanding_claim(snap, csi_operation_of(call)->volume);
    return c && isempty(c->failure);
}

/* The next four return whether the external volume may be used. Otherwise the call has failed. */
static bool authorize_storage(struct csi_operation *op, const char *external_id)
{
    cleanup_snap struct snap *snap = state_pin(op->s->state);
    cleanup_csi_access struct csi_access access = {0};
    if (!csi_access_load(op, snap, op->volume->plugin_id, CAP_CSI_WRITE_VOLUME, &access))
        return false;
    op->seen_index = state_index(snap);
    if (csi_access_allows_volume(&access, external_id))
        return csi_hold_allows_registration(op, snap, external_id);
    const struct csi_owner *copy = access.unconfirmed;
    if (copy)
        log_warn("csi",
                 "access to an external volume was refused while the creation of volume \"%s\" in "
                 "namespace \"%s\" is unconfirmed; repeat it, or run `nomad volume deregister "
                 "-namespace=%s -unconfirmed %s`",
                 nonull(copy->volume_id), copy->ns, copy->ns, nonull(copy->volume_id));
    rpc_fail(op->call, 403,
             "Permission denied: the external volume \"%s\" belongs to a namespace in which this "
             "token lacks csi-write-volume%s",
             external_id,
             copy ? ", or may be its unconfirmed copy, which the leader's log names" : "");
    return false;
}

static bool authorize_source(struct csi_operation *op, const char *external_id)
{
    cleanup_snap struct snap *snap = state_pin(op->s->state);
    cleanup_csi_access struct csi_access access = {0};
    if (!csi_access_load(op, snap, op->volume->plugin_id, CAP_CSI_WRITE_VOLUME, &access))
        return false;
    if (csi_access_allows_source(&access, external_id))
        return true;
    rpc_fail(op->call, 403,
             "Permission denied: the external volume \"%s\" is not registered in a namespace in "
             "which this token has csi-write-volume",
             external_id);
    return false;
}

static bool authorize_created(struct csi_operation *op)
{
    const struct csi_volume *v = op->volume;
    cleanup_snap struct snap *snap = state_pin(op->s->state);
    cleanup_csi_access struct csi_access access = {0};
    if (!csi_access_load_for_namespace(op, snap, v->plugin_id, v->ns, &access))
        return false;
    op->seen_index = state_index(snap);
    if (csi_access_allows_created_volume(&access, v->name, v->external_id))
        return true;
    rpc_fail(op->call, 403,
             "Permission denied: the name \"%s\" belongs to the external volume \"%s\" of another "
             "namespace; `nomad volume register` moves a volume",
             v->name, v->external_id);
    return false;
}

/* Otherwise the plugin would make an empty volume in the way of another namespace's copy. */
static bool authorize_new_name(struct csi_operation *op)
{
    const struct csi_volume *v = op->volume;
    cleanup_snap struct snap *snap = state_pin(op->s->state);
    cleanup_csi_access struct csi_access access = {0};
    if (!csi_access_load_for_namespace(op, snap, v->plugin_id, v->ns, &access))
        return false;
    if (csi_access_allows_created_volume(&access, v->name, NULL))
        return true;
    rpc_fail(
        op->call, 403,
        "Permission denied: the name \"%s\" belongs to an unconfirmed copy of another namespace",
        v->name);
    return false;
}

static void add_to_reply(void *impl, struct rpc_call *call)
{
    struct server *s = impl;
    struct csi_operation *op = csi_operation_of(call);
    cleanup_snap struct snap *snap = state_pin(s->state);
    struct csi_viewer w = {call, snap, s->env->now(s->env)};
    const struct csi_volume *v = state_get_csi_volume(snap, op->volume->ns, op->volume->id);
    const struct csi_claim *expanding = v ? find_expanding_claim(snap, v) : NULL;
    const struct csi_volume_view *view = csi_view_volume(&w, v ? v : op->volume);
    void *copy = view ? model_copy(&csi_volume_view_schema, call->arena, view) : NULL;
    if (expanding)
        add_warning(op, csi_view_claim_status(&w, expanding));
    if (v && state_find_csi_twin(snap, v))
        add_warning(
            op,
            "another volume has the same plugin and external ID. If that is the same "
            "storage, it can have two writers, and releasing one detaches the other from its node");
    if (!copy || objs_add(call->arena, &op->reply.items, copy) < 0)
        rpc_fail(call, 503, "out of memory");
    else
        store_next_volume(op);
}

static void on_stored(struct server *s, struct rpc_call *call,
                      const struct fsm_result *res unused_arg)
{
    server_await(s, call, TABLE_CSI_CLAIMS, is_expanding, CSI_CLAIM_WAIT, add_to_reply);
}

static void on_created(struct csi_operation *op, const struct csi_response *r)
{
    struct csi_volume *v = op->volume;
    const char *context =
        r->code != GRPC_ALREADY_EXISTS
            ? "controller create volume"
            : arena_printf(op->call->arena,
                           "volume \"%s\" already exists but is incompatible with these parameters",
                           v->name);
    if (csi_creation_failed(op, r, context))
        return;
    if (!r->volumes.n) {
        rpc_fail(op->call, 500, "the plugin returned no volume");
        return;
    }
    const struct csi_external_volume *created = r->volumes.items[0];
    v->external_id = created->external_id;
    v->capacity = created->capacity;
    v->topologies = created->topologies;
    v->has_plugin_context = op->has_created = true;
    if (csi_spec_replace_context(v, created->context))
        add_warning(op, CONTEXT_IGNORED);
    if (csi_spec_lacks_source(v, created))
        add_warning(op, "the plugin does not confirm that it has copied the source, so the volume "
                        "may be empty. Check its data before you delete the source");
    /* Plugins identify new storage by its name alone, whatever the namespace. */
    cleanup_snap struct snap *snap = state_pin(op->s->state);
    if (state_find_csi_twin(snap, v)) {
        csi_operation_withdraw_copy(op);
        rpc_fail(
            op->call, 500,
            "validation: the name \"%s\" belongs to another volume, perhaps in another namespace",
            v->name);
    } else if (authorize_created(op)) {
        write_volume(op, false, on_stored);
    }
}

static void create_storage(struct csi_operation *op)
{
    call_controller(op, CSI_CREATE_VOLUME, op->volume->secrets, on_created);
}

static void copy_storage(struct csi_operation *op)
{
    csi_creation_begin(op, op->volume->name, false, create_storage);
}

static void create_volume(struct csi_operation *op)
{
    const struct csi_volume *v = op->volume;
    if (!isempty(v->snapshot_id))
        csi_operation_authorize_snapshot(op, v->plugin_id, v->snapshot_id, v->secrets,
                                         copy_storage);
    else if (isempty(v->clone_id) && authorize_new_name(op))
        create_storage(op);
    else if (!isempty(v->clone_id) && authorize_source(op, v->clone_id))
        copy_storage(op);
}

static void on_expanded(struct csi_operation *op, const struct csi_response *r)
{
    if (csi_operation_failed(op, r, "unable to expand volume"))
        return;
    op->volume->capacity = MAX(r->capacity, op->volume->capacity_min);
    op->volume->expand_to = r->needs_node_expansion ? op->volume->capacity : 0;
    write_volume(op, false, on_stored);
}

static void expand_and_store(struct csi_operation *op)
{
    cleanup_snap struct snap *snap = state_pin(op->s->state);
    if (!op->expands)
        write_volume(op, false, on_stored);
    else if (csi_spec_expands_only_on_nodes(snap, op->volume->plugin_id))
        on_expanded(op, &(struct csi_response){.needs_node_expansion = true});
    else
        call_controller(op, CSI_CONTROLLER_EXPAND, op->volume->secrets, on_expanded);
}

static void on_validated(struct csi_operation *op, const struct csi_response *r)
{
    struct err err;
    if (r->code != GRPC_UNIMPLEMENTED && csi_operation_failed(op, r, "controller validate volume"))
        return;
    if (r->code == GRPC_OK && !r->is_confirmed && !isempty(r->message))
        add_warning(op,
                    arena_printf(op->call->arena,
                                 "the plugin does not confirm its capabilities: %s", r->message));
    if (csi_spec_check_confirmed(op->volume, r, &err) < 0)
        rpc_fail(op->call, 500, "%s", err.text);
    else if (!op->is_new || authorize_storage(op, csi_volume_external_id(op->volume)))
        expand_and_store(op);
}

static void store_next_volume(struct csi_operation *op)
{
    if (op->next == op->args->volumes.n) {
        rpc_finish(op->call);
        return;
    }
    cleanup_snap struct snap *snap = state_pin(op->s->state);
    struct csi_volume v = *(const struct csi_volume *)op->args->volumes.items[op->next++];
    struct err err = {"out of memory"};
    op->copy_index = 0;
    op->has_created = false;
    if (isempty(v.ns))
        v.ns = op->args->c.ns;
    if (csi_spec_prepare(snap, &v, op->creates, &err) < 0 ||
        !(op->volume = model_copy(&csi_volume_schema, op->call->arena, &v))) {
        rpc_fail(op->call, 500, "%s", err.text);
        return;
    }
    const struct csi_volume *old = state_get_csi_volume(snap, v.ns, v.id);
    op->is_new = !old;
    op->expands = csi_spec_expands(old, &v);
    if (old && csi_spec_keeps_context(old, op->creates)) {
        const struct csi_volume *copy = model_copy(&csi_volume_schema, op->call->arena, old);
        if (!copy) {
            rpc_fail(op->call, 503, "out of memory");
            return;
        }
        if (csi_spec_replace_context(op->volume, copy->context))
            add_warning(op, CONTEXT_IGNORED);
    }
    if (!old && !op->creates && !authorize_storage(op, csi_volume_external_id(&v)))
        return;
    if (op->creates && !old)
        create_volume(op);
    else if (!op->creates && state_count_csi_instances(snap, v.plugin_id).controller_required)
        call_controller(op, CSI_VALIDATE_CAPABILITIES, v.secrets, on_validated);
    else
        expand_and_store(op);
}

static void handle_store(void *impl, struct rpc_call *call)
{
    struct csi_operation *op = csi_operation_new(impl, call);
    if (op && !op->args->volumes.n) {
        rpc_fail(call, 500, "missing volume definition");
    } else if (op) {
        op->creates = streq(call->method->name, "CSIVolume.Create");
        store_next_volume(op);
    }
}

static bool allows_volumes(struct rpc_call *call, const struct allocation *alloc)
{
    const struct csi_args *args = call->args;
    OBJS_FOR (const struct csi_volume, v, args->volumes)
        if (!isempty(v->ns) && !caller_require(call, CAP_CSI_WRITE_VOLUME, v->ns, NULL))
            return false;
    return csi_allows_plugin(call, alloc) && allows_policy_override(call, args->policy_override);
}

/* --- deregistering and deleting --- */

static void remove_next_volume(struct server *s, struct rpc_call *call,
                               const struct fsm_result *res);

static void on_unmarked(struct server *s unused_arg, struct rpc_call *call,
                        const struct fsm_result *res unused_arg)
{
    (void)csi_operation_failed(csi_operation_of(call), csi_operation_of(call)->refusal,
                               "controller delete volume");
}

/* Unless the plugin has refused, the storage may be half deleted, and the volume keeps its mark. */
static void on_deleted(struct csi_operation *op, const struct csi_response *r)
{
    if (r->code == GRPC_OK || r->code == GRPC_NOT_FOUND) {
        write_volume(op, true, remove_next_volume);
    } else if (op->was_deleting || !grpc_code_is_refusal(r->code)) {
        (void)csi_operation_failed(op, r, "the deletion is unfinished, so repeat it");
    } else {
        op->refusal = r;
        op->volume->is_deleting = false;
        write_volume(op, false, on_unmarked);
    }
}

static void send_deletion(struct csi_operation *op)
{
    struct smap secrets = op->args->secrets;
    if (csi_operation_add_secrets(op, &secrets))
        call_controller(op, CSI_DELETE_VOLUME, secrets, on_deleted);
}

static void on_marked(struct server *s unused_arg, struct rpc_call *call,
                      const struct fsm_result *res unused_arg)
{
    struct csi_operation *op = csi_operation_of(call);
    if (!csi_operation_load_volume(op, op->volume->id))
        return;
    if (op->volume->is_deleting)
        csi_hold_take(op, op->volume->plugin_id, csi_volume_external_id(op->volume), false,
                      send_deletion);
    else
        rpc_fail(call, 409, "volume %s has been registered again", op->volume->id);
}

/* Such an instance may carry out the earlier call after the name has been used again. */
static bool has_stalled_controller(const struct snap *snap, const char *plugin_id)
{
    struct state_iter it;
    state_nodes_with_csi_plugins(&it, snap);
    for (const struct node *n; (n = state_next(&it));) {
        const struct csi_instance *x = omap_get(&n->csi_controllers, plugin_id);
        if (x && !node_is_away(n) && (!x->healthy || n->is_overdue))
            return true;
    }
    return false;
}

static void remove_volume(void *impl, struct rpc_call *call)
{
    struct server *s = impl;
    struct csi_operation *op = csi_operation_of(call);
    struct csi_volume *v = op->volume;
    cleanup_snap struct snap *snap = state_pin(s->state);
    const struct csi_instance *controller = node_healthy_csi_instance(
        state_find_csi_controller(snap, v->plugin_id, NULL), CSI_CONTROLLER, v->plugin_id);
    if (csi_awaits_reports(snap, s->env->now(s->env))) {
        rpc_fail(call, 503, CSI_AWAITS_REPORTS);
    } else if (streq(call->method->name, "CSIVolume.Deregister")) {
        write_volume(op, true, remove_next_volume);
    } else if (!controller || !controller->controller->creates) {
        rpc_fail(call, 500,
                 "plugin \"%s\" has no healthy controller that can delete volume \"%s\"; `nomad "
                 "volume deregister` removes it and keeps its data",
                 v->plugin_id, v->id);
    } else if (v->is_deleting && has_stalled_controller(snap, v->plugin_id)) {
        rpc_fail(call, 500,
                 "an unhealthy controller of plugin \"%s\" may still be deleting volume \"%s\"; "
                 "restart or stop it first",
                 v->plugin_id, v->id);
    } else if (state_find_csi_twin(snap, v)) {
        rpc_fail(call, 500,
                 "another volume has the same storage as \"%s\"; remove one of them with `nomad "
                 "volume deregister` first",
                 v->id);
    } else {
        op->was_deleting = v->is_deleting;
        v->is_deleting = true;
        write_volume(op, false, on_marked);
    }
}

/* Scripts remove a volume right after they have stopped its job. */
static uint64_t is_being_released(const struct rpc_call *call, const struct snap *snap)
{
    const struct csi_volume *v = csi_operation_of(call)->volume;
    struct state_iter it;
    bool has_claims = false;
    state_csi_claims_by_volume(&it, snap, v->ns, v->id);
    for (const struct csi_claim *c; (c = state_next(&it)); has_claims = true) {
        const struct allocation *x = state_get_alloc(snap, &c->alloc_id);
        const struct job *j =
            x && !alloc_terminal(x) ? state_get_job(snap, x->ns, x->job_id) : NULL;
        if ((j && !j->stop) || (csi_claim_is_ending(c) && !isempty(c->failure)))
            return 0;
    }
    return has_claims;
}

static void remove_next_volume(struct server *s, struct rpc_call *call,
                               const struct fsm_result *res unused_arg)
{
    struct csi_operation *op = csi_operation_of(call);
    if (!op->args->ids.n)
        rpc_fail(call, 500, "missing volume IDs");
    else if (op->next == op->args->ids.n)
        rpc_finish(call);
    else if (op->args->is_unconfirmed)
        csi_creation_abandon(op, op->args->ids.items[op->next++], remove_next_volume);
    else if (csi_operation_load_volume(op, op->args->ids.items[op->next++]))
        server_await(s, call, TABLE_CSI_CLAIMS, is_being_released, CSI_CLAIM_WAIT, remove_volume);
}

static void handle_remove(void *impl, struct rpc_call *call)
{
    if (csi_operation_new(impl, call))
        remove_next_volume(impl, call, NULL);
}

static const struct rpc_method methods[] = {
    {"CSIVolume.Register", &csi_write_args_schema, &csi_write_reply_schema, RPC_WRITE,
     CAP_CSI_WRITE_VOLUME, handle_store, ON(NAMESPACE), .also = allows_volumes},
    {"CSIVolume.Create", &csi_write_args_schema, &csi_write_reply_schema, RPC_WRITE,
     CAP_CSI_WRITE_VOLUME, handle_store, ON(NAMESPACE), .also = allows_volumes},
    {"CSIVolume.Deregister", &csi_deregister_args_schema, &empty_reply_schema, RPC_WRITE,
     CAP_CSI_WRITE_VOLUME, handle_remove, ON(NAMESPACE)},
    {"CSIVolume.Delete", &csi_delete_args_schema, &empty_reply_schema, RPC_WRITE,
     CAP_CSI_WRITE_VOLUME, handle_remove, ON(NAMESPACE), .also = csi_allows_plugin},
};
const struct rpc_endpoint csi_volume_endpoint = {methods, ARRAY_LEN(methods)};
