// SPDX-License-Identifier: Apache-2.0
/* Operators release and restore ephemeral disks, and the server simulation's hosts report them. */
#include "model/migration.h"
#include "rpc/messages_instance.h"
#include "state/instances.h"
#include "tests/sim/server/world.h"

static void change_disk(struct world *w, const char *method, const struct instance *i,
                        const struct disk *d)
{
    struct rpc_call *call = world_call(method);
    struct disk_args *args = call->args;
    args->c.ns = arena_strdup(call->arena, i->ns);
    args->job_id = arena_strdup(call->arena, i->job_id);
    args->disk_id = d->id;
    args->deletes = d != i->disk && streq(method, "Job.ReleaseDisk");
    world_send(w, call);
}

/* Returns NULL if there is no such instance. */
static const struct instance *any_instance(struct world *w, const struct snap *snap, bool has_copy)
{
    const struct instance *chosen = NULL;
    struct state_iter it;
    uint64_t n = 0;
    state_iter_all(&it, snap, TABLE_INSTANCES);
    for (const struct instance *i; (i = state_next(&it));)
        if ((has_copy ? i->kept.n > 0 : i->disk != NULL) && !venv_roll(&w->v, ++n))
            chosen = i;
    return chosen;
}

void people_decide_on_disk(struct world *w)
{
    const uint64_t kind = world_decide(w, "disk decision", 4);
    cleanup_snap struct snap *snap = state_pin(w->v.state);
    const struct instance *i = any_instance(w, snap, kind > 0);
    if (i)
        change_disk(w, kind > 1 ? "Job.RestoreDisk" : "Job.ReleaseDisk", i,
                    kind ? i->kept.items[venv_roll(&w->v, i->kept.n)] : i->disk);
}

static bool awaits_data(const struct allocation *x)
{
    const struct task_state *s = omap_get(&x->task_states, "main");
    const struct task_event *e = s && s->events.n ? s->events.items[s->events.n - 1] : NULL;
    if (x->client_status == ALLOC_UNKNOWN)
        return true;
    return !alloc_terminal(x) && e && has_prefix(nonull(e->display_message), ALLOC_AWAITS_DATA);
}

void people_release_awaited_disks(struct world *w)
{
    cleanup_snap struct snap *snap = state_pin(w->v.state);
    struct state_iter it;
    state_iter_all(&it, snap, TABLE_ALLOCS);
    for (const struct allocation *x; (x = state_next(&it));) {
        const struct instance *i = awaits_data(x) ? state_instance_of(snap, x) : NULL;
        if (i && i->disk &&
            (i->disk->is_required ||
             disk_is_required(job_find_group(x->job, x->task_group)->ephemeral_disk)))
            change_disk(w, "Job.ReleaseDisk", i, i->disk);
    }
}

void host_report_deleted_disk(struct world *w)
{
    cleanup_snap struct snap *snap = state_pin(w->v.state);
    const struct instance *i = any_instance(w, snap, false);
    const struct allocation *holder = i ? state_get_alloc(snap, &i->disk->id) : NULL;
    const bool is_in_use = holder && !alloc_terminal(holder);
    const struct host *h = i ? world_find_host(w, &i->disk->node_id) : NULL;
    if (!h || is_in_use)
        return;
    const struct instance_report report = {i->disk->id,   i->ns,   i->job_id,
                                           i->task_group, i->name, .deletion = "no space"};
    struct rpc_call *call = world_call("Node.SyncInstances");
    struct instance_sync_args *args = call->args;
    args->c.auth_token = arena_strdup(call->arena, UUID_Z(&h->secret));
    args->sync.node_id = h->id;
    objs_add(call->arena, &args->sync.reports,
             model_copy(&instance_report_schema, call->arena, &report));
    world_send(w, call);
}
