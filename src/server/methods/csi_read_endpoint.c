// SPDX-License-Identifier: Apache-2.0
/* Implements the methods that read CSI volumes and plugins from the state. */
#include "server/methods/csi_view.h"
#include "server/query.h"

static bool is_claimed_on(const struct snap *snap, const struct csi_volume *v,
                          const struct uuid *node_id)
{
    struct state_iter it;
    state_csi_claims_by_volume(&it, snap, v->ns, v->id);
    for (const struct csi_claim *c; (c = state_next(&it));)
        if (uuid_eq(&c->node_id, node_id))
            return true;
    return false;
}

static bool matches_request(const struct csi_args *args, const struct snap *snap,
                            const struct csi_volume *v)
{
    return has_prefix(v->id, nonull(args->c.prefix)) &&
           (isempty(args->plugin_id) || streq(v->plugin_id, args->plugin_id)) &&
           (uuid_is_zero(&args->node_id) || is_claimed_on(snap, v, &args->node_id));
}

static bool add_row(struct rpc_call *call, void *row)
{
    return row && objs_add(call->arena, &((struct csi_reply *)call->reply)->items, row) == 0;
}

static int read_volumes(struct server *s unused_arg, struct rpc_call *call, const struct snap *snap,
                        struct state_key *ret_key)
{
    const struct csi_args *args = call->args;
    struct csi_viewer w = {call, snap};
    struct state_iter it;
    *ret_key = state_key_table(TABLE_CSI_VOLUMES);
    if (streq(args->c.ns, "*"))
        state_iter_all(&it, snap, TABLE_CSI_VOLUMES);
    else
        state_iter_id_prefix(&it, snap, TABLE_CSI_VOLUMES, args->c.ns, args->c.prefix);
    for (const struct csi_volume *v; (v = state_next(&it));)
        if (matches_request(args, snap, v) && !add_row(call, csi_view_volume_stub(&w, v)))
            return read_error(call, 503, "out of memory");
    return read_page(call, &csi_volume_stub_schema, PAGE_BY_NAMESPACE,
                     &((struct csi_reply *)call->reply)->items);
}

static int read_volume(struct server *s, struct rpc_call *call, const struct snap *snap,
                       struct state_key *ret_key)
{
    const struct csi_args *args = call->args;
    const struct csi_volume *v = state_get_csi_volume(snap, args->c.ns, args->id);
    struct csi_reply *reply = call->reply;
    struct csi_viewer w = {call, snap, s->env->now(s->env)};
    *ret_key = state_key_text(TABLE_CSI_VOLUMES, STATE_BY_ID, args->c.ns, nonull(args->id));
    return v && !(reply->volume = csi_view_volume(&w, v)) ? read_error(call, 503, "out of memory")
                                                          : 0;
}

static int read_plugins(struct server *s unused_arg, struct rpc_call *call, const struct snap *snap,
                        struct state_key *ret_key)
{
    struct csi_viewer w = {call, snap};
    struct state_iter it;
    *ret_key = state_key_table(TABLE_CSI_PLUGINS);
    state_iter_all(&it, snap, TABLE_CSI_PLUGINS);
    for (const struct csi_plugin *p; (p = state_next(&it));)
        if (has_prefix(p->id, nonull(rpc_common_of(call)->prefix)) &&
            !add_row(call, csi_view_plugin_stub(&w, p)))
            return read_error(call, 503, "out of memory");
    return read_page(call, &csi_plugin_stub_schema, PAGE_AS_READ,
                     &((struct csi_reply *)call->reply)->items);
}

static int read_plugin(struct server *s unused_arg, struct rpc_call *call, const struct snap *snap,
                       struct state_key *ret_key)
{
    const struct csi_args *args = call->args;
    const struct csi_plugin *p = state_get_csi_plugin(snap, args->id);
    struct csi_reply *reply = call->reply;
    struct csi_viewer w = {call, snap};
    *ret_key = state_key_text(TABLE_CSI_PLUGINS, STATE_BY_ID, NULL, nonull(args->id));
    return p && !(reply->plugin = csi_view_plugin(&w, p)) ? read_error(call, 503, "out of memory")
                                                          : 0;
}

static void handle_read(void *impl, struct rpc_call *call)
{
    server_read(impl, call, (server_read_cb)call->method->context);
}

static const struct rpc_method methods[] = {
    {"CSIVolume.List", &csi_list_args_schema, &csi_volumes_reply_schema, RPC_READ,
     CAP_CSI_LIST_VOLUME, handle_read, ON(NAMESPACE), .context = read_volumes},
    {"CSIVolume.Get", &csi_get_args_schema, &csi_volume_reply_schema, RPC_READ, CAP_CSI_READ_VOLUME,
     handle_read, ON(NAMESPACE), .context = read_volume},
    {"CSIPlugin.List", &empty_args_schema, &csi_plugins_reply_schema, RPC_READ, CAP_PLUGIN_LIST,
     handle_read, ON(CLUSTER), .context = read_plugins},
    {"CSIPlugin.Get", &csi_get_args_schema, &csi_plugin_reply_schema, RPC_READ, CAP_PLUGIN_READ,
     handle_read, ON(CLUSTER), .context = read_plugin},
};
const struct rpc_endpoint csi_read_endpoint = {methods, ARRAY_LEN(methods)};
