// SPDX-License-Identifier: Apache-2.0
/* Has the jobs, the volumes and the operators of --csi, and checks the claims at rest. */
#include "diagnosis/diagnosis.h"
#include "rpc/messages_csi.h"
#include "rpc/messages_job.h"
#include "rpc/messages_node.h"
#include "server/write.h"
#include "state/csi.h"
#include "tests/sim/region/region.h"

static const char *const volume_ids[] = {"disk-a",      "disk-b", "disk-n[0]",  "disk-n[1]",
                                         "disk-shared", "nfs-a",  "nfs-shared", "fuse-shared"};

static const struct job_row {
    const char *id;
    int64_t count; /* It is 0 for a system job. */
    const char *plugin, *type;
    const char *volumes[2];
} jobs[] = {
    {"controller", 2, "disk", "controller"},
    {"disk", 0, "disk", "node"},
    {"nfs", 0, "nfs", "node"},
    {"fuse", 0, "fuse", "monolith"},
    {"database", 1, .volumes = {"disk-a", "disk-b"}},
    {"shards", 2, .volumes = {"disk-n"}},
    {"files", 1, .volumes = {"nfs-a"}},
    {"web", 4, .volumes = {"disk-shared", "fuse-shared"}},
    {"backup", 0, .volumes = {"nfs-shared"}},
    {"rival", 1, .volumes = {"disk-b", "nfs-a"}}, /* It cannot run beside the others. */
};
enum { PLUGIN_JOBS = 4, RIVAL = ARRAY_LEN(jobs) - 1 };

static const char *mode_of(const char *volume)
{
    return has_suffix(volume, "-shared") ? CSI_MULTI_NODE_MULTI_WRITER : VOLUME_WRITER;
}

static void store_volume(struct region *g, const char *id)
{
    struct voter *leader = region_leader(g);
    if (!leader || leader->paused_until > g->w.v.now)
        return;
    voter_enter(leader);
    cleanup_snap struct snap *snap = state_pin(leader->v.state);
    cleanup_arena struct arena *a = arena_new(0);
    const struct csi_volume *old = state_get_csi_volume(snap, "default", id);
    struct command *c = command_new(a, CMD_CSI_VOLUME);
    struct volume_capability capability = {VOLUME_FILESYSTEM, mode_of(id)};
    struct csi_volume v = {id, "default", .plugin_id = arena_strndup(a, id, strcspn(id, "-"))};
    if (old) {
        v.modify_time = old->modify_time;
        v.capacity = v.expand_to = old->capacity + 1;
    }
    objs_add(a, &v.capabilities, &capability);
    c->now = server_stamp(&leader->s);
    c->csi_volume.object = &v;
    server_write_internal(&leader->s, c);
}

static void add_volume(struct arena *a, struct task_group *group, const char *source)
{
    struct task *t = group->tasks.items[0];
    struct volume_request *q = model_new(&volume_request_schema, a);
    struct volume_mount *m = model_new(&volume_mount_schema, a);
    m->volume = m->destination = q->name = q->source = source;
    q->type = "csi";
    q->access_mode = mode_of(source);
    q->attachment_mode = VOLUME_FILESYSTEM;
    q->per_alloc = streq(source, "disk-n");
    omap_set(a, &group->volumes, source, q);
    objs_add(a, &t->volume_mounts, m);
}

/* Each submission replaces the allocations. */
static void submit_job(struct region *g, const struct job_row *row)
{
    static struct constraint csi_hosts = {
        .ltarget = "${node.unique.name}", .operand = "regexp", .rtarget = "^host-[0-4]$"};
    struct rpc_call *call = launcher_call(row->id, NULL, MAX(row->count, (int64_t)1));
    struct arena *a = call->arena;
    struct job *j = job_with_command(call);
    struct task_group *group = j->task_groups.items[0];
    struct task *t = group->tasks.items[0];
    j->parameterized = NULL;
    j->type = row->count ? JOB_SERVICE : JOB_SYSTEM;
    objs_add(a, &j->constraints, &csi_hosts);
    group->reschedule = NULL;
    group->update = model_new(&update_strategy_schema, a);
    group->update->max_parallel = 0;
    group->restart = model_new(&restart_policy_schema, a);
    group->restart->delay = NSEC_SEC;
    t->resources = model_new(&resources_schema, a);
    t->resources->memory_mb = 16;
    smap_set(a, &t->env, "SUBMITTED", arena_printf(a, "%lld", (long long)g->w.v.now));
    if (row->plugin) {
        t->csi_plugin = model_new(&csi_plugin_config_schema, a);
        t->csi_plugin->id = row->plugin;
        t->csi_plugin->type = row->type;
    }
    for (size_t i = 0; i < ARRAY_LEN(row->volumes) && row->volumes[i]; i++)
        add_volume(a, group, row->volumes[i]);
    world_send(&g->w, call);
}

static void stop_job(struct region *g, const struct job_row *row)
{
    struct rpc_call *call = world_call("Job.Deregister");
    struct job_deregister_args *args = call->args;
    args->job_id = row->id;
    args->purge = venv_roll(&g->w.v, 2);
    world_send(&g->w, call);
}

void csi_users_submit_all(struct region *g)
{
    for (size_t i = 0; i < CSI_HOSTS; i++)
        people_end_drain(&g->w, &g->w.hosts[i]);
    for (size_t i = 0; i < ARRAY_LEN(volume_ids); i++)
        store_volume(g, volume_ids[i]);
    for (size_t i = 0; i < RIVAL; i++)
        submit_job(g, &jobs[i]);
    stop_job(g, &jobs[RIVAL]);
}

void csi_users_stop_all(struct region *g)
{
    for (size_t i = PLUGIN_JOBS; i < ARRAY_LEN(jobs); i++)
        stop_job(g, &jobs[i]);
}

void csi_users_restore_plugins(struct region *g)
{
    cleanup_snap struct snap *snap = state_pin(g->w.v.state);
    struct state_iter it;
    state_iter_all(&it, snap, TABLE_JOBS);
    for (const struct job *j; (j = state_next(&it));) {
        if (job_has_csi_plugin(j))
            continue;
        struct rpc_call *call = world_call("Job.Deregister");
        rpc_common_of(call)->ns = arena_strdup(call->arena, j->ns);
        ((struct job_deregister_args *)call->args)->job_id = arena_strdup(call->arena, j->id);
        world_send(&g->w, call);
    }
    for (size_t i = 0; i < CSI_HOSTS; i++) {
        host_boot(&g->w.hosts[i]);
        people_end_drain(&g->w, &g->w.hosts[i]);
    }
    for (size_t i = 0; i < PLUGIN_JOBS; i++)
        submit_job(g, &jobs[i]);
}

/* The operator keeps the machine off until the request has had its effect. */
static void declare_stopped(struct region *g, struct host *h)
{
    enum { OFF_SECONDS = 30 };
    const bool purges = !venv_roll(&g->w.v, 3);
    struct rpc_call *call = world_call(purges ? "Node.Deregister" : "CSIVolume.Detach");
    if (purges) {
        ((struct node_args *)call->args)->node_id = h->id;
    } else {
        ((struct csi_args *)call->args)->node_id = h->id;
        ((struct csi_args *)call->args)->id = venv_roll(&g->w.v, 2) ? "nfs-a" : "disk-a";
    }
    g->agents[h->number].off_until = g->w.v.now + OFF_SECONDS * NSEC_SEC;
    world_send(&g->w, call);
}

void csi_users_act(struct region *g)
{
    struct world *w = &g->w;
    const uint64_t action = world_decide(w, "CSI action", 40);
    const struct job_row *row = &jobs[world_decide(w, "CSI job", ARRAY_LEN(jobs))];
    struct host *h = &w->hosts[world_decide(w, "CSI host", CSI_HOSTS)];
    if (action < 8)
        submit_job(g, row);
    else if (action < 9)
        stop_job(g, row);
    else if (action < 14)
        people_disturb(w);
    else if (action < 15)
        store_volume(g, volume_ids[venv_roll(&w->v, ARRAY_LEN(volume_ids))]);
    else if (action < 16 && !h->alive)
        declare_stopped(g, h);
    else if (action < 19)
        host_boot(h);
    else if (action < 21)
        people_end_drain(w, h);
}

/* --- at rest --- */

static void fail_for_claim(struct region *g, const struct snap *snap, const struct csi_claim *c)
{
    cleanup_arena struct arena *a = arena_new(0);
    const struct diagnosis_input in = {.snap = snap, .now = g->w.v.now};
    world_fail(&g->w, "at rest: the claim of %.8s on %s is %s: %s", UUID_Z(&c->alloc_id),
               c->volume_id, enum_text(&csi_step_texts, c->step),
               nonull(diagnose_csi_claim(diagnoser_new(a, &in), c)));
}

static void check_mounts_work(struct region *g, const struct box *b)
{
    for (size_t i = 0; i < b->mounts.n; i++)
        if (b->mounts.items[i].is_dead || b->mounts.items[i].is_fenced)
            world_fail(&g->w, "at rest: %s does not work on host %u", b->mounts.items[i].volume,
                       b->host->number);
}

void csi_users_check_running(struct region *g)
{
    cleanup_snap struct snap *snap = state_pin(g->w.v.state);
    struct state_iter it;
    state_iter_all(&it, snap, TABLE_CSI_CLAIMS);
    for (const struct csi_claim *c; (c = state_next(&it));)
        if (c->step != CSI_MOUNTED || c->expand_to ||
            !box_runs_alloc(&g->agents[c->node_id.b[0] / 2].box, &c->alloc_id))
            fail_for_claim(g, snap, c);
    for (size_t i = 0; i < CSI_HOSTS; i++)
        check_mounts_work(g, &g->agents[i].box);
    for (size_t i = 0; i < RIVAL; i++) {
        int64_t running = 0;
        state_allocs_by_job(&it, snap, "default", jobs[i].id);
        for (const struct allocation *x; (x = state_next(&it));)
            running += x->client_status == ALLOC_RUNNING;
        if (running != (jobs[i].count ? jobs[i].count : CSI_HOSTS))
            world_fail(&g->w, "at rest: %s has %lld running allocations", jobs[i].id,
                       (long long)running);
    }
}

void csi_users_check_released(struct region *g)
{
    cleanup_snap struct snap *snap = state_pin(g->w.v.state);
    struct state_iter it;
    state_iter_all(&it, snap, TABLE_CSI_CLAIMS);
    for (const struct csi_claim *c; (c = state_next(&it));)
        fail_for_claim(g, snap, c);
    csi_storage_check_unused(g);
}
