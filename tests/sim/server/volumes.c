// SPDX-License-Identifier: Apache-2.0
/* Simulates the users of host volumes, and a job that needs exclusive access to one. Volumes are
 * randomly created, claimed and deleted. claims.c checks the invariants. */
#include "rpc/messages_job.h"
#include "rpc/messages_volume.h"
#include "tests/sim/server/world.h"

#define STORE "store"

void people_create_volume(struct world *w, const char *name, const struct host *on)
{
    struct rpc_call *call = world_call("HostVolume.Create");
    struct volume_write_args *args = call->args;
    args->volume = model_new(&volume_schema, call->arena);
    args->volume->name = arena_strdup(call->arena, name);
    args->volume->node_id = on ? on->id : (struct uuid){{0}};
    static const char *const modes[] = {VOLUME_WRITER, VOLUME_SINGLE_WRITER, VOLUME_MULTI_WRITER};
    for (size_t i = 0; i < ARRAY_LEN(modes); i++) {
        struct volume_capability *c = model_new(&volume_capability_schema, call->arena);
        *c = (struct volume_capability){VOLUME_FILESYSTEM, modes[i]};
        objs_add(call->arena, &args->volume->capabilities, c);
    }
    world_send(w, call);
}

static void make_volume(struct world *w)
{
    people_create_volume(w, venv_roll(&w->v, 3) ? "data" : "data[1]", NULL);
}

/* Returns a random row of the table, or NULL if it is empty. */
static const void *pick_random_row(struct world *w, const struct snap *snap, enum state_table t)
{
    struct state_iter it;
    const void *o, *found = NULL;
    uint64_t n = 0;
    state_iter_all(&it, snap, t);
    while ((o = state_next(&it)))
        if (!venv_roll(&w->v, ++n))
            found = o;
    return found;
}

static void delete_volume(struct world *w)
{
    struct snap *snap = state_pin(w->v.state);
    const struct volume *v = pick_random_row(w, snap, TABLE_VOLUMES);
    struct rpc_call *call = v ? world_call("HostVolume.Delete") : NULL;
    if (call) {
        ((struct volume_args *)call->args)->id = v->id;
        ((struct volume_args *)call->args)->force = venv_roll(&w->v, 2);
    }
    state_unpin(snap);
    if (call)
        world_send(w, call);
}

static void delete_claim(struct world *w)
{
    struct snap *snap = state_pin(w->v.state);
    const struct volume_claim *c = pick_random_row(w, snap, TABLE_VOLUME_CLAIMS);
    struct rpc_call *call = c ? world_call("TaskGroupHostVolumeClaim.Delete") : NULL;
    if (call)
        ((struct volume_claim_args *)call->args)->id = c->id;
    state_unpin(snap);
    if (call)
        world_send(w, call);
}

static struct job *store_job(struct world *w, struct arena *a)
{
    struct job *j = model_new(&job_schema, a);
    struct task_group *g = model_new(&task_group_schema, a);
    struct task *t = model_new(&task_schema, a);
    struct volume_request *q = model_new(&volume_request_schema, a);
    j->id = j->name = STORE;
    j->ns = j->node_pool = "default";
    j->priority = 50;
    strs_add(a, &j->datacenters, "dc1");
    g->name = "g";
    g->count = 1 + (int64_t)venv_roll(&w->v, 3);
    t->name = "main";
    t->driver = "raw_exec";
    struct val_entry *e = arena_array(a, struct val_entry, 1);
    *e = (struct val_entry){str_of("command"), val_str(str_of("/bin/true"))};
    t->config = val_map_of(e, 1);
    t->resources = model_new(&resources_schema, a);
    t->resources->cpu = HOST_CORE_MHZ;
    t->resources->memory_mb = 128;
    objs_add(a, &g->tasks, t);
    objs_add(a, &j->task_groups, g);
    q->name = q->source = "data";
    q->type = "host";
    q->access_mode = VOLUME_SINGLE_WRITER;
    q->sticky = venv_roll(&w->v, 3);
    omap_set(a, &g->volumes, "data", q);
    return j;
}

static void run_store(struct world *w)
{
    struct rpc_call *call = world_call("Job.Register");
    ((struct job_register_args *)call->args)->job = store_job(w, call->arena);
    world_send(w, call);
}

static void stop_store(struct world *w)
{
    struct rpc_call *call = world_call("Job.Deregister");
    struct job_deregister_args *args = call->args;
    args->job_id = STORE;
    args->purge = w->quiet || venv_roll(&w->v, 2);
    world_send(w, call);
}

void people_keep_volumes(struct world *w)
{
    static void (*const acts[])(struct world * w) = {
        make_volume, make_volume, make_volume,   run_store,    run_store,
        run_store,   stop_store,  delete_volume, delete_claim, delete_claim};
    acts[world_decide(w, "volume action", ARRAY_LEN(acts))](w);
    world_turn(); /* Lets the leader continue unfinished operations. */
}

/* Stops the job, which could otherwise wait for a volume forever. */
void people_end_volumes(struct world *w)
{
    stop_store(w);
}
