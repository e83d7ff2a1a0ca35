// SPDX-License-Identifier: Apache-2.0
/* Connects the volume manager to the client, and implements the RPC methods for dynamic host
 * volumes. */
#include <errno.h>

#include "base/log.h"
#include "client/node/client_methods.h"
#include "client/node/client_restore.h"
#include "client/node/client_volume_sizes.h"
#include "client/node/client_volumes.h"
#include "client/volume/volume_manager.h"
#include "client/volume/volume_receive.h"
#include "client/volume/volumes.h"
#include "model/volume.h"
#include "model/volume_size.h"
#include "rpc/messages_volume.h"

struct client_volumes {
    struct client_timer *timer;
    struct arena *arena; /* Owns env.config.volumes. */
};

bool client_volumes_new(struct client *c)
{
    struct client_volumes *self = c->volumes = arena_new_of(c->arena, struct client_volumes);
    return self && (self->timer = client_timer_new(c, TIMER_UNTIL_FREE));
}

void client_volumes_free(struct client *c)
{
    arena_free(c->volumes->arena);
}

static struct client *client_of_env(struct client_env *env)
{
    return container_of(env, struct client, env);
}

static void on_volumes_changed(struct client_env *env)
{
    if (!env->node)
        return;
    client_look(client_of_env(env));
    client_volume_sizes_start(client_of_env(env));
}

static void on_ready(struct client_env *env)
{
    struct err err = {0};
    if (client_restore(client_of_env(env), &err) < 0)
        log_error("client", "%s", err.text);
}

static void wake_waiting_tasks(struct client_env *env)
{
    list_for_each_safe (it, &client_of_env(env)->allocs.all) {
        struct alloc_context *ac = &list_item(it, struct alloc_runner, node)->ctx;
        for (size_t i = 0; i < ac->n_tasks; i++)
            task_volumes_recheck(&ac->tasks[i]);
    }
}

static void on_user_ended(void *user)
{
    wake_waiting_tasks(&((struct client *)user)->env);
}

static const struct alloc_runner *find_user(struct client *c, const char *volume)
{
    list_for_each (it, &c->allocs.all) {
        const struct alloc_runner *ar = list_item(it, struct alloc_runner, node);
        if (!alloc_runner_is_done(ar) &&
            volume_find_request(ar->ctx.group, ar->ctx.alloc->name, volume))
            return ar;
    }
    return NULL;
}

static const char *user_of(struct client_env *env, struct arena *a, const char *volume)
{
    const struct alloc_runner *ar = find_user(client_of_env(env), volume);
    return ar ? arena_printf(a, "allocation %s", UUID_Z(&ar->ctx.id)) : NULL;
}

int client_volume_check_unused(struct client *c, const struct uuid *id, struct err *err)
{
    const struct host_volume *v = client_volume_of_id(&c->env, id);
    const struct alloc_runner *ar = v ? find_user(c, v->name) : NULL;
    return ar ? err_set(err, -EBUSY, "volume \"%s\" is in use by allocation %s", v->name,
                        UUID_Z(&ar->ctx.id))
              : 0;
}

static bool has_unknown_user(struct client_env *env, const char *volume)
{
    list_for_each (it, &client_of_env(env)->allocs.all) {
        const struct alloc_runner *ar = list_item(it, struct alloc_runner, node);
        if (alloc_runner_is_removed(ar) && !alloc_runner_is_done(ar) &&
            volume_find_request(ar->ctx.group, ar->ctx.alloc->name, volume))
            return true;
    }
    return false;
}

void client_volumes_alloc_ended(struct alloc_runner *ar)
{
    if (alloc_runner_is_removed(ar) && ar->ctx.group && ar->ctx.group->volumes.n &&
        !ar->ctx.env->stopping)
        env_timer_start(client_of(ar)->volumes->timer, on_user_ended, 0);
}

int client_volumes_create(struct client *c, struct err *err)
{
    if (volumes_configure(&c->env, &c->volumes->arena, &c->env.config.settings->host_volume) < 0)
        return -ENOMEM;
    static const struct volume_manager_ops ops = {on_volumes_changed, on_ready, wake_waiting_tasks,
                                                  user_of, has_unknown_user};
    client_volume_sizes_subscribe(c, client_look);
    return volume_manager_create(&c->env, &ops, &c->env.volumes, err);
}

int client_reload(struct client *c, const struct omap *volumes)
{
    int r = volumes_configure(&c->env, &c->volumes->arena, volumes);
    volume_manager_fingerprint(c->env.volumes);
    volume_manager_retry(c->env.volumes);
    client_volume_sizes_refresh(c);
    client_look(c);
    return r;
}

/* ---- methods ---- */

void client_volume_create(void *impl, struct rpc_call *call)
{
    struct client *c = impl;
    const struct node_volume_args *args = call->args;
    struct err why;
    if (args->from_stage && client_volume_check_unused(c, &args->id, &why) < 0)
        rpc_fail(call, 409, "%s", why.text);
    else if (args->from_stage && !volume_is_staged(&c->env, call->arena, &args->id))
        rpc_fail(call, 409, "no data are staged to replace the old copy");
    else
        volume_manager_call(c->env.volumes, MANAGER_OP_CREATE, call);
}

void client_volume_register(void *impl, struct rpc_call *call)
{
    volume_manager_call(((struct client *)impl)->env.volumes, MANAGER_OP_REGISTER, call);
}

void client_volume_delete(void *impl, struct rpc_call *call)
{
    struct client *c = impl;
    const struct node_volume_args *args = call->args;
    volume_receive_cancel(&c->env, &args->id, "the volume is being deleted");
    volume_manager_call(c->env.volumes, args->keep_data ? MANAGER_OP_FORGET : MANAGER_OP_DELETE,
                        call);
}

void client_volume_snapshot(void *impl, struct rpc_call *call)
{
    volume_manager_call(((struct client *)impl)->env.volumes, MANAGER_OP_SNAPSHOT, call);
}

void client_volume_snapshot_delete(void *impl, struct rpc_call *call)
{
    volume_manager_call(((struct client *)impl)->env.volumes, MANAGER_OP_SNAPSHOT_DELETE, call);
}

void client_volume_restore(void *impl, struct rpc_call *call)
{
    volume_manager_call(((struct client *)impl)->env.volumes, MANAGER_OP_RESTORE, call);
}

/* A move begins by seeking a marker, and on shared storage it reads no data afterwards. */
void client_volume_usage(void *impl, struct rpc_call *call)
{
    struct client *c = impl;
    const struct node_volume_args *args = call->args;
    struct err why;
    if (args->returned_at && !args->arriving) /* This copy is the volume again. */
        volume_receive_cancel(&c->env, &args->id, "the old copy is in use again");
    const bool needs_check = args->vouches && !volume_plugin_is_measured(args->plugin_id);
    if ((args->remove_marker && client_volume_check_unused(c, &args->id, &why) < 0) ||
        (needs_check && volume_manager_check_directory(c->env.volumes, &args->id, &why) < 0))
        rpc_fail(call, 409, "%s", why.text);
    else
        volume_manager_call(c->env.volumes, MANAGER_OP_USAGE, call);
}

void client_volume_fill(void *impl, struct rpc_call *call)
{
    struct client *c = impl;
    const struct node_volume_args *args = call->args;
    const struct host_volume *v = client_volume_of_id(&c->env, &args->id);
    struct err why;
    if (client_volume_check_unused(c, &args->id, &why) < 0)
        rpc_fail(call, 409, "%s", why.text);
    else if (v && !args->stage && volume_manager_is_complete(c->env.volumes, &v->id))
        rpc_fail(call, 409, "volume \"%s\" is complete on this node and is not overwritten",
                 v->name);
    else if (v)
        volume_receive(&c->env, v, call);
    else
        rpc_fail(call, 404, "unknown volume %s", UUID_Z(&args->id));
}
