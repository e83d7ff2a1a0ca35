// SPDX-License-Identifier: Apache-2.0
#include "client/csi/manager.h"

#include <errno.h>

#include "client/csi/files.h"
#include "client/csi/internal.h"

/* --- the calls of users, which the leader passes on --- */

struct user_call {
    struct list node;      /* It is linked until the call is sent to the plugin. */
    struct rpc_call *call; /* It is NULL once the user has left. */
    nsec_t queued_at;      /* This is monotonic time. */
    bool is_sent;
};

static struct rpc_call *take_call(struct user_call *u)
{
    struct rpc_call *call = take_ptr(u->call);
    call->cancel = NULL;
    list_del(&u->node);
    if (!u->is_sent)
        free(u);
    return call;
}

/* A call that has been sent continues, so that the next one for the volume does not overlap it. */
static void cancel_user_call(struct rpc_call *call)
{
    rpc_fail(take_call(call->waiter), 500, "the request was cancelled");
}

static void on_user_response(void *ctx, const struct csi_response *response)
{
    cleanup_free struct user_call *u = ctx;
    struct rpc_call *call = u->call ? take_call(u) : NULL;
    struct csi_node_reply *reply = call ? rpc_reply(call) : NULL;
    if (reply && (reply->response = model_copy(&csi_response_schema, call->arena, response)))
        rpc_finish(call);
    else if (call)
        rpc_fail(call, 503, "out of memory");
}

static void advance_user_call(struct csi_manager *m, struct user_call *u)
{
    static const struct csi_response in_use = {
        GRPC_FAILED_PRECONDITION,
        "the plugin expands only volumes that are not in use; stop the volume's jobs first"};
    static const struct csi_response in_progress = {
        GRPC_ABORTED, "the plugin is still working on an earlier request for this volume"};
    const struct csi_node_args *args = u->call->args;
    const struct csi_request *q = args->request;
    struct csi_local_instance *x = csi_instances_find(m, args->plugin_id, CSI_CONTROLLER);
    const bool is_busy = csi_volume_is_busy(m, args->plugin_id, q->volume_id);
    const bool is_overdue = now_mono() - u->queued_at > CSI_QUEUE_TIMEOUT;
    /* A copy does not wait, because the earlier call may end the record of its owner. */
    const bool copies =
        q->method == CSI_CREATE_VOLUME && (!isempty(q->clone_id) || !isempty(q->snapshot_id));
    if (!x) {
        rpc_fail(take_call(u), 500, CSI_CONTROLLER_UNHEALTHY);
    } else if (!is_busy || copies || is_overdue) {
        list_del(&u->node);
        u->is_sent = true;
        if (is_busy || is_overdue)
            on_user_response(u, &in_progress);
        else if (q->method == CSI_CONTROLLER_EXPAND && q->is_in_use && x->expands_only_offline)
            on_user_response(u, &in_use);
        else
            csi_call_start(x, q, on_user_response, u);
    }
}

/* Only claims can attach or mount. */
void csi_manager_handle_call(struct csi_manager *m, struct rpc_call *call)
{
    const struct csi_node_args *args = call->args;
    struct user_call *u = NULL;
    if (!args->request || args->request->method < CSI_CREATE_VOLUME ||
        args->request->method > CSI_LIST_SNAPSHOTS) {
        rpc_fail(call, 400, "this call cannot be passed to a plugin");
    } else if (!(u = calloc(1, sizeof(*u)))) {
        rpc_fail(call, 503, "out of memory");
    } else {
        u->call = call;
        u->queued_at = now_mono();
        call->waiter = u;
        call->cancel = cancel_user_call;
        list_add_tail(&m->user_calls, &u->node);
        advance_user_call(m, u);
    }
}

static void advance_user_calls(struct csi_manager *m)
{
    list_for_each_safe (it, &m->user_calls)
        advance_user_call(m, list_item(it, struct user_call, node));
}

/* --- the pass --- */

static bool has_controller(const struct csi_manager *m)
{
    list_for_each (it, &m->instances)
        if (csi_config_has_role(list_item(it, struct csi_local_instance, node)->spec.config,
                                CSI_CONTROLLER))
            return true;
    return false;
}

static void run_pass(void *user)
{
    struct csi_manager *m = user;
    m->timer_at = 0;
    csi_instances_advance(m);
    if (m->have_instances_changed)
        m->ops->instances_changed(m->env);
    m->have_instances_changed = false;
    advance_user_calls(m);
    csi_attachments_advance(m);
    csi_mounts_advance(m);
    csi_feed_advance(&m->feeds[CSI_NODE], csi_mounts_report);
    if (has_controller(m))
        csi_feed_advance(&m->feeds[CSI_CONTROLLER], csi_attachments_report);
    else
        csi_feed_clear(&m->feeds[CSI_CONTROLLER]);
    m->ops->mounts_changed(m->env);
}

void csi_manager_wake(struct csi_manager *m)
{
    csi_wake_at(m, now_mono());
}

void csi_manager_start(struct csi_manager *m)
{
    m->pass_cb = run_pass;
    csi_manager_wake(m);
}

int csi_manager_fill_node(const struct csi_manager *m, struct arena *a, struct node *n)
{
    return csi_instances_describe(m, a, CSI_NODE, &n->csi_nodes) < 0 ||
                   csi_instances_describe(m, a, CSI_CONTROLLER, &n->csi_controllers) < 0 ||
                   csi_mounts_describe(m, a, &n->csi_mounts) < 0
               ? -ENOMEM
               : 0;
}

int csi_manager_create(struct client_env *env, const struct csi_manager_ops *ops,
                       struct csi_manager **ret, struct err *err)
{
    struct arena *a = arena_new(0);
    struct csi_manager *m = a ? arena_new_of(a, struct csi_manager) : NULL;
    if (!m) {
        arena_free(a);
        return -ENOMEM;
    }
    *m = (struct csi_manager){env,
                              ops,
                              a,
                              csi_files_boot_id(a),
                              env_timer_new(env, m),
                              .feeds = {{m, CSI_NODE}, {m, CSI_CONTROLLER}}};
    list_init(&m->instances);
    list_init(&m->calls);
    list_init(&m->user_calls);
    list_init(&m->mounts);
    list_init(&m->attachments);
    const int r = m->boot_id && m->timer
                      ? csi_files_load(env->config.state_dir, csi_mounts_load, m, err)
                      : -ENOMEM;
    if (r < 0) {
        csi_manager_free(m);
        return r;
    }
    m->has_had_plugin = r;
    *ret = m;
    return 0;
}

struct csi_manager *csi_manager_free(struct csi_manager *m)
{
    if (!m)
        return NULL;
    assert(list_empty(&m->instances));
    advance_user_calls(m); /* They fail without an instance. */
    csi_attachments_free(m);
    csi_mounts_free(m);
    for (enum csi_role role = 0; role < CSI_ROLES; role++)
        csi_feed_clear(&m->feeds[role]);
    env_timer_free(m->timer);
    arena_free(m->arena);
    return NULL;
}
