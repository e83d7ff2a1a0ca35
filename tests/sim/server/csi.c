// SPDX-License-Identifier: Apache-2.0
/* Adds a CSI plugin, a volume and its user to the histories of server_sim (--csi), and plays the
 * nodes' part in the claims. region_sim --csi has real clients, and checks the storage. */
#include "rpc/messages_job.h"
#include "server/volumes/csi_ownership.h"
#include "server/write.h"
#include "state/csi.h"
#include "tests/sim/server/world.h"

#define PLUGIN "disk"
#define USER "csi-user"
#define VOLUME "shared"

static const struct allocation *find_plugin(const struct snap *snap, const struct uuid *node_id)
{
    struct state_iter it;
    state_allocs_by_job(&it, snap, "default", PLUGIN);
    for (const struct allocation *x; (x = state_next(&it));)
        if (uuid_eq(&x->node_id, node_id))
            return x;
    return NULL;
}

void host_add_csi_plugin(struct world *w, struct arena *a, struct node *n)
{
    cleanup_snap struct snap *snap = state_pin(w->v.state);
    const struct allocation *alloc = find_plugin(snap, &n->id);
    if (!alloc)
        return;
    struct csi_topology topology = {0};
    struct csi_node_info node = {n->name, 8, &topology, .stages = true};
    struct csi_controller_info controller = {.creates = true, .attaches = true};
    struct csi_instance x = {PLUGIN,           alloc->id,
                             .healthy = true,  .provider = "disk.example",
                             .version = "1.2", .has_controller_service = true,
                             .node = &node};
    smap_set(a, &topology.segments, "rack", "r1");
    omap_set(a, &n->csi_nodes, PLUGIN, model_copy(&csi_instance_schema, a, &x));
    x.node = NULL;
    x.controller = &controller;
    omap_set(a, &n->csi_controllers, PLUGIN, model_copy(&csi_instance_schema, a, &x));
}

static void write_entry(struct command *c)
{
    c->now = server_stamp(world_server());
    server_write_internal(world_server(), c);
}

static struct uuid store_record(struct arena *a, const struct snap *snap, struct csi_owner record)
{
    struct command *c = command_new(a, CMD_CSI_VOLUME);
    record.plugin_id = PLUGIN;
    record.ns = "default";
    c->csi_volume.owner = csi_owner_new(a, snap, record);
    const struct uuid id = c->csi_volume.owner->id;
    write_entry(c);
    return id;
}

/* Writes the records of three requests for one copy, of which the plugin refuses one. */
static void request_copies(struct arena *a, const struct snap *snap)
{
    struct command *refusal = command_new(a, CMD_CSI_VOLUME);
    struct uuid copy;
    for (int i = 0; i < 3; i++)
        copy = store_record(a, snap, (struct csi_owner){.name = "copy", .volume_id = "restored"});
    refusal->csi_volume.settled = copy;
    refusal->csi_volume.withdrawn_index = INT32_MAX;
    write_entry(refusal);
    store_record(a, snap, (struct csi_owner){.external_id = "vol-gone", .is_deleted = true});
    store_record(a, snap, (struct csi_owner){.external_id = "vol-expired", .held_until = 1});
    store_record(
        a, snap,
        (struct csi_owner){.external_id = "vol-held", .held_until = INT64_MAX, .copy_id = copy});
}

static void store_volume(struct arena *a, const struct snap *snap)
{
    struct command *c = command_new(a, CMD_CSI_VOLUME);
    struct volume_capability capability = {VOLUME_FILESYSTEM, CSI_MULTI_NODE_MULTI_WRITER};
    struct csi_topology topology = {0};
    struct mount_options options = {.fs_type = "ext4"};
    struct csi_volume v = {VOLUME,           "default",
                           "name",           "vol-1",
                           PLUGIN,           .mount_options = &options,
                           .capacity = 4096, .on_node_loss = CSI_LOSS_WAIT};
    smap_set(a, &topology.segments, "rack", "r1");
    objs_add(a, &v.topologies, &topology);
    objs_add(a, &v.capabilities, &capability);
    strs_add(a, &options.mount_flags, "noatime");
    smap_set(a, &v.secrets, "key", "secret");
    smap_set(a, &v.parameters, "tier", "fast");
    smap_set(a, &v.context, "server", "nas");
    v.has_plugin_context = true;
    c->csi_volume.object = &v;
    c->csi_volume.owner = csi_owner_new(
        a, snap,
        (struct csi_owner){.plugin_id = PLUGIN, "snap-1", .is_snapshot = true, .ns = "default"});
    write_entry(c);
    request_copies(a, snap);
}

static void submit_job(struct world *w, const char *id)
{
    struct rpc_call *call = launcher_call(id, NULL, 1 + (int64_t)venv_roll(&w->v, 3));
    struct job *j = job_with_command(call);
    struct task_group *g = j->task_groups.items[0];
    struct task *t = g->tasks.items[0];
    j->parameterized = NULL;
    if (streq(id, PLUGIN)) {
        t->csi_plugin = model_new(&csi_plugin_config_schema, call->arena);
        t->csi_plugin->id = PLUGIN;
        t->csi_plugin->type = "monolith";
    } else {
        struct volume_request *q = model_new(&volume_request_schema, call->arena);
        q->name = q->source = VOLUME;
        q->type = "csi";
        q->access_mode = CSI_MULTI_NODE_MULTI_WRITER;
        q->attachment_mode = VOLUME_FILESYSTEM;
        omap_set(call->arena, &g->volumes, VOLUME, q);
    }
    world_send(w, call);
}

static void report_step(struct world *w, struct arena *a, const struct csi_claim *claim)
{
    struct command *c = command_new(a, CMD_CSI_CLAIMS);
    struct csi_report report = {claim->id, claim->step_index,
                                w->quiet || venv_roll(&w->v, 4) ? NULL : "the plugin fails"};
    smap_set(a, &report.publish_context, "device", "/dev/sdb");
    c->csi_claims.node_id =
        uuid_is_zero(&claim->controller_id) ? claim->node_id : claim->controller_id;
    objs_add(a, &c->csi_claims.reports, &report);
    write_entry(c);
}

void hosts_report_csi_steps(struct world *w)
{
    cleanup_arena struct arena *a = arena_new(0);
    cleanup_snap struct snap *snap = state_pin(w->v.state);
    struct state_iter it;
    state_iter_all(&it, snap, TABLE_CSI_CLAIMS);
    for (const struct csi_claim *c; (c = state_next(&it));)
        report_step(w, a, c);
}

void people_use_csi(struct world *w)
{
    if (!world_has_csi || !world_server()->leader)
        return;
    cleanup_arena struct arena *a = arena_new(0);
    cleanup_snap struct snap *snap = state_pin(w->v.state);
    if (!state_get_csi_volume(snap, "default", VOLUME))
        store_volume(a, snap);
    else if (!state_get_job(snap, "default", PLUGIN))
        submit_job(w, PLUGIN);
    else if (!venv_roll(&w->v, 8))
        submit_job(w, USER);
    for (size_t i = 0; i < w->n_hosts; i++) {
        const struct node *n = state_get_node(snap, &w->hosts[i].id);
        if (n && !n->csi_nodes.n && find_plugin(snap, &n->id))
            w->hosts[i].registered = false;
    }
    hosts_report_csi_steps(w);
}

/* The checks at rest do not know that the user needs a plugin on its node. */
void people_end_csi(struct world *w)
{
    if (!world_has_csi)
        return;
    struct rpc_call *call = world_call("Job.Deregister");
    ((struct job_deregister_args *)call->args)->job_id = USER;
    world_send(w, call);
}
