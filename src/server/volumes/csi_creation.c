// SPDX-License-Identifier: Apache-2.0
#include "server/volumes/csi_creation.h"

#include "server/volumes/csi_hold.h"
#include "server/volumes/csi_ownership.h"
#include "server/write.h"

static struct csi_owner *make_record(const struct csi_operation *op, const char *name,
                                     bool is_snapshot)
{
    const struct csi_volume *v = op->volume;
    cleanup_snap struct snap *snap = state_pin(op->s->state);
    const struct csi_owner record = {.plugin_id = v->plugin_id,
                                     .name = name,
                                     .is_snapshot = is_snapshot,
                                     .ns = v->ns,
                                     .volume_id = is_snapshot ? NULL : v->id};
    return csi_owner_new(op->call->arena, snap, record);
}

struct uuid csi_creation_id(const struct csi_operation *op)
{
    const struct csi_owner *record = op->s->env->command_version >= CSI_OWNER_FORMAT
                                         ? make_record(op, op->volume->name, false)
                                         : NULL;
    return record ? record->id : (struct uuid){0};
}

/* Returns whether the namespace may use the name. Otherwise the call has failed. */
static bool authorize_name(struct csi_operation *op)
{
    const struct csi_owner *copy = op->copy;
    cleanup_snap struct snap *snap = state_pin(op->s->state);
    cleanup_csi_access struct csi_access access = {0};
    if (!csi_access_load_for_namespace(op, snap, copy->plugin_id, copy->ns, &access))
        return false;
    if (csi_access_allows_name(&access, copy->name, copy->is_snapshot))
        return true;
    csi_operation_withdraw_copy(op);
    csi_operation_release_hold(op);
    rpc_fail(op->call, 500, "the name \"%s\" belongs to a %s of another namespace", copy->name,
             copy->is_snapshot ? "snapshot" : "volume");
    return false;
}

/* Another namespace's entry may have been in the log when the name was first checked. */
static void on_recorded(struct server *s unused_arg, struct rpc_call *call,
                        const struct fsm_result *res)
{
    struct csi_operation *op = csi_operation_of(call);
    op->copy_index = res->index;
    if (authorize_name(op))
        op->authorized(op);
}

static void store_record(struct csi_operation *op)
{
    struct command *c = command_new(op->call->arena, CMD_CSI_VOLUME);
    if (uuid_is_zero(&op->hold)) { /* The servers have no records, or nothing will be sent. */
        op->authorized(op);
    } else if (!c) {
        rpc_fail(op->call, 503, "out of memory");
    } else {
        c->now = server_stamp(op->s);
        c->csi_volume.owner = op->copy;
        server_write_then(op->s, op->call, c, on_recorded);
    }
}

void csi_creation_begin(struct csi_operation *op, const char *name, bool is_snapshot,
                        void (*next)(struct csi_operation *op))
{
    const struct csi_volume *v = op->volume;
    const bool restores = !is_snapshot && !isempty(v->snapshot_id);
    const char *source = is_snapshot ? csi_volume_external_id(v)
                         : restores  ? v->snapshot_id
                                     : v->clone_id;
    op->hold = (struct uuid){0};
    op->copy_index = 0;
    op->authorized = next;
    if (!(op->copy = make_record(op, name, is_snapshot)))
        rpc_fail(op->call, 503, "out of memory");
    else if (authorize_name(op))
        csi_hold_take(op, v->plugin_id, source, restores, store_record);
}

bool csi_creation_failed(struct csi_operation *op, const struct csi_response *response,
                         const char *context)
{
    /* An earlier attempt may have reached another controller. */
    if (grpc_code_has_no_effect(response->code) && op->attempts == 0) {
        csi_operation_withdraw_copy(op);
    } else if (response->code != GRPC_OK && op->copy_index) {
        rpc_fail(
            op->call, 500,
            "%s: %s; the copy may exist, so repeat the command or run `nomad volume deregister "
            "-unconfirmed`",
            nonull(context), nonull(response->message));
        return true;
    }
    return csi_operation_failed(op, response, context);
}

static bool is_unconfirmed(const struct csi_owner *o, const char *ns, const char *id)
{
    return isempty(o->external_id) && streq(o->ns, ns) &&
           streq(o->is_snapshot ? o->name : o->volume_id, id);
}

void csi_creation_abandon(struct csi_operation *op, const char *id, server_applied_cb next)
{
    struct state_iter it;
    const struct csi_owner *o = NULL;
    cleanup_snap struct snap *snap = state_pin(op->s->state);
    state_iter_all(&it, snap, TABLE_CSI_OWNERS);
    /* A snapshot goes first, because its record protects only a name. */
    for (const struct csi_owner *x; (x = state_next(&it));)
        if ((!o || x->is_snapshot) && is_unconfirmed(x, op->args->c.ns, id) &&
            csi_may_use_record(op->call, snap, x, CAP_CSI_WRITE_VOLUME))
            o = x;
    struct command *c = command_new(op->call->arena, CMD_CSI_VOLUME);
    if (!o) {
        rpc_fail(op->call, 404, "no unconfirmed volume or snapshot \"%s\" found", nonull(id));
    } else if (!c) {
        rpc_fail(op->call, 503, "out of memory");
    } else if (op->args->force || csi_hold_allows_abandonment(op, snap, o)) {
        c->now = server_stamp(op->s);
        c->csi_volume.settled = o->id;
        server_write_then(op->s, op->call, c, next);
    }
}
