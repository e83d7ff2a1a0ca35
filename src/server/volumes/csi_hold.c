// SPDX-License-Identifier: Apache-2.0
#include "server/volumes/csi_hold.h"

#include "server/volumes/csi_ownership.h"
#include "server/write.h"

/* This covers the node's queue and the call's timeout, and leaves time for a plugin that goes on
 * after that. */
#define HOLD_DURATION NSEC_HOUR
static_assert(HOLD_DURATION > 2 * CSI_QUEUE_TIMEOUT, "a queued call must not outlive its hold");

/* The storage may belong to another namespace than the request, as when an operator copies it. */
static void adopt_owner(const struct snap *snap, struct csi_owner *hold)
{
    struct state_iter it;
    uint64_t newest = 0;
    state_iter_all(&it, snap, TABLE_CSI_OWNERS);
    for (const struct csi_owner *o; (o = state_next(&it));)
        if (streq(o->plugin_id, hold->plugin_id) && streq(o->external_id, hold->external_id) &&
            o->is_snapshot == hold->is_snapshot && !o->held_until && o->modify_index > newest) {
            newest = o->modify_index;
            hold->ns = o->ns;
            hold->name = o->name;
        }
    state_iter_all(&it, snap, TABLE_CSI_VOLUMES);
    for (const struct csi_volume *v; !hold->is_snapshot && (v = state_next(&it));)
        if (streq(v->plugin_id, hold->plugin_id) &&
            streq(csi_volume_external_id(v), hold->external_id)) {
            hold->ns = v->ns;
            hold->name = v->has_plugin_context ? v->name : NULL;
        }
}

static void on_stored(struct server *s unused_arg, struct rpc_call *call,
                      const struct fsm_result *res unused_arg)
{
    struct csi_operation *op = csi_operation_of(call);
    op->held(op);
}

void csi_hold_take(struct csi_operation *op, const char *plugin_id, const char *external_id,
                   bool is_snapshot, void (*next)(struct csi_operation *op))
{
    struct server *s = op->s;
    cleanup_snap struct snap *snap = state_pin(s->state);
    if (s->env->command_version < CSI_OWNER_FORMAT ||
        !state_find_csi_controller(snap, plugin_id, NULL)) {
        next(op); /* Without a controller, it fails before anything is sent. */
        return;
    }
    const int64_t now = server_stamp(s);
    struct csi_owner hold = {.plugin_id = plugin_id,
                             .external_id = external_id,
                             .is_snapshot = is_snapshot,
                             .ns = op->volume ? op->volume->ns : op->args->c.ns,
                             .held_until = now + HOLD_DURATION};
    if (op->copy)
        hold.copy_id = op->copy->id;
    adopt_owner(snap, &hold);
    struct command *c = command_new(op->call->arena, CMD_CSI_VOLUME);
    if (!c || !(c->csi_volume.owner = csi_owner_new(op->call->arena, snap, hold))) {
        rpc_fail(op->call, 503, "out of memory");
        return;
    }
    const uint64_t id[2] = {s->env->random(s->env), s->env->random(s->env)};
    memcpy(op->hold.b, id, sizeof(op->hold.b));
    c->csi_volume.owner->id = op->hold;
    c->now = now;
    op->held = next;
    server_write_then(s, op->call, c, on_stored);
}

static long long minutes_left(const struct csi_owner *hold, int64_t now)
{
    return (hold->held_until - now) / NSEC_MIN + 1;
}

bool csi_hold_allows_abandonment(struct csi_operation *op, const struct snap *snap,
                                 const struct csi_owner *copy)
{
    struct state_iter it;
    const int64_t now = op->s->env->now(op->s->env);
    state_iter_all(&it, snap, TABLE_CSI_OWNERS);
    for (const struct csi_owner *o; (o = state_next(&it));)
        if (o->held_until > now && uuid_eq(&o->copy_id, &copy->id)) {
            rpc_fail(
                op->call, 409,
                "the plugin may still be working on this copy, which every namespace could then "
                "use; try again in %lld minutes, or add -force if you know that it has stopped",
                minutes_left(o, now));
            return false;
        }
    return true;
}

bool csi_hold_allows_registration(struct csi_operation *op, const struct snap *snap,
                                  const char *external_id)
{
    struct state_iter it;
    const int64_t now = op->s->env->now(op->s->env);
    state_iter_all(&it, snap, TABLE_CSI_OWNERS);
    for (const struct csi_owner *o; (o = state_next(&it));)
        if (o->held_until > now && !o->is_snapshot && streq(o->external_id, external_id) &&
            streq(o->plugin_id, op->volume->plugin_id) && !streq(o->ns, op->volume->ns)) {
            rpc_fail(op->call, 409,
                     "a request of namespace \"%s\" may still copy or delete the external volume "
                     "\"%s\"; try again when it has ended, or in %lld minutes",
                     o->ns, external_id, minutes_left(o, now));
            return false;
        }
    return true;
}
