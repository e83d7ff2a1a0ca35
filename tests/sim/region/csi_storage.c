// SPDX-License-Identifier: Apache-2.0
/* Simulates the storage behind the plugins of --csi, and checks how it is used. It refuses no
 * second writer, so only the claims can prevent one. A volume's name begins with its plugin:
 *
 *   disk  attaches and stages, and detaching fences a node
 *   nfs   only publishes
 *   fuse  stages, and its mounts die when it restarts
 *
 * Only the volumes whose names end with "-shared" may have several writers. */
#include <stdio.h>

#include "client/node/client_internal.h"
#include "state/csi.h"
#include "tests/sim/region/region.h"

enum { VOLUMES_MAX = 16 };

static struct stored_volume {
    char name[16];
    bool is_attached[CSI_HOSTS];
} volumes[VOLUMES_MAX];

static size_t starts, fences, dead_mounts;

void csi_storage_reset(struct region *g)
{
    const unsigned rate = (unsigned)venv_roll(&g->w.v, 3) * 6;
    memset(volumes, 0, sizeof(volumes));
    for (size_t i = 0; i < CSI_HOSTS; i++)
        g->agents[i].box.plugin_failure_rate = rate;
}

static struct stored_volume *volume_of(const char *name)
{
    struct stored_volume *v = volumes;
    while (*v->name && !streq(v->name, name))
        v++;
    assert(v < volumes + VOLUMES_MAX - 1);
    snprintf(v->name, sizeof(v->name), "%s", name);
    return v;
}

static struct uuid alloc_of(const struct box_mount *m)
{
    const char *at = strstr(m->path, "per-alloc/");
    struct uuid id = {{0}};
    if (at && uuid_parse(str_n(at + strlen("per-alloc/"), UUID_TEXT_LEN), &id) < 0)
        abort();
    return id;
}

static bool is_in_use(struct box *b, const struct box_mount *m)
{
    const struct uuid alloc = alloc_of(m);
    return m->is_target && box_runs_alloc(b, &alloc);
}

/* --- the plugins --- */

static int32_t describe_plugin(const struct agent *m, const struct uuid *alloc, struct arena *a,
                               struct csi_response *ret)
{
    const struct alloc_runner *ar = m->c ? client_find(m->c, alloc) : NULL;
    if (!ar)
        return GRPC_UNAVAILABLE;
    const char *id = ar->ctx.tasks[0].task->csi_plugin->id;
    const bool is_disk = streq(id, "disk");
    struct csi_node_info node = {arena_printf(a, "%u", m->h->number), is_disk ? 4 : INT64_MAX,
                                 .stages = !streq(id, "nfs")};
    struct csi_controller_info controller = {.attaches = true};
    const struct csi_instance x = {.healthy = true,
                                   .provider = id,
                                   .has_controller_service = is_disk,
                                   .controller = &controller,
                                   .node = &node};
    ret->instance = model_copy(&csi_instance_schema, a, &x);
    return GRPC_OK;
}

/* A restored state may not know that the claim has ended. */
static void check_detach(struct region *g, const struct agent *m, const char *volume)
{
    const struct voter *leader = g->restored_at ? NULL : region_leader(g);
    cleanup_snap struct snap *snap = leader ? state_pin(leader->v.state) : NULL;
    struct state_iter it;
    if (!snap)
        return;
    state_csi_claims_by_volume(&it, snap, "default", volume);
    for (const struct csi_claim *c; (c = state_next(&it));)
        if (c->step == CSI_MOUNTED && uuid_eq(&c->node_id, &m->h->id))
            world_fail(&g->w, "%s is detached from host %u, where %.8s has it", volume,
                       m->h->number, UUID_Z(&c->alloc_id));
}

static int32_t change_attachment(struct region *g, const struct csi_request *q)
{
    struct agent *m = &g->agents[*q->node_id - '0'];
    const bool attaches = q->method == CSI_CONTROLLER_PUBLISH;
    volume_of(q->volume_id)->is_attached[m->h->number] = attaches;
    if (!attaches)
        check_detach(g, m, q->volume_id);
    for (size_t i = 0; !attaches && i < m->box.mounts.n; i++) {
        struct box_mount *x = &m->box.mounts.items[i];
        if (streq(x->volume, q->volume_id)) {
            fences += is_in_use(&m->box, x);
            x->is_fenced = true;
        }
    }
    return GRPC_OK;
}

/* A file system that is merely mounted counts as a writer. */
static void check_sole_writer(struct agent *m, const struct box_mount *own)
{
    for (size_t i = 0; !has_suffix(own->volume, "-shared") && !own->is_fenced && i < CSI_HOSTS;
         i++) {
        const struct box *b = &m->g->agents[i].box;
        for (size_t k = 0; k < b->mounts.n; k++) {
            const struct box_mount *x = &b->mounts.items[k];
            if (streq(x->volume, own->volume) && x->is_writable && own->is_writable &&
                !x->is_fenced && (b != &m->box || (x->is_target && own->is_target)))
                world_fail(&m->g->w, "%s has two writers, on the hosts %u and %zu", own->volume,
                           m->h->number, i);
        }
    }
}

static int32_t add_mount(struct agent *m, const struct csi_request *q)
{
    const struct box_mount *staging = box_find_mount(&m->box, q->staging_path);
    struct box_mount x = {.is_target = q->method == CSI_NODE_PUBLISH, .is_writable = !q->read_only};
    snprintf(x.path, sizeof(x.path), "%s", x.is_target ? q->target_path : q->staging_path);
    snprintf(x.volume, sizeof(x.volume), "%s", q->volume_id);
    if (box_find_mount(&m->box, x.path))
        return GRPC_OK;
    if (has_prefix(x.volume, "disk") && !volume_of(x.volume)->is_attached[m->h->number])
        return GRPC_NOT_FOUND;
    if (x.is_target && !staging && !has_prefix(x.volume, "nfs"))
        world_fail(&m->g->w, "host %u publishes %s, which is not staged", m->h->number, x.volume);
    x.is_dead = staging && staging->is_dead;
    x.is_fenced = staging && staging->is_fenced;
    check_sole_writer(m, &x);
    return vec_push(&m->box.mounts, x) < 0 ? GRPC_INTERNAL : GRPC_OK;
}

static int32_t remove_mount(struct agent *m, const char *path)
{
    struct box *b = &m->box;
    const struct box_mount *x = box_find_mount(b, path);
    if (!x)
        return GRPC_OK;
    if (is_in_use(b, x))
        world_fail(&m->g->w, "host %u unpublishes %s while its task runs", m->h->number, x->volume);
    for (size_t i = 0; !x->is_target && i < b->mounts.n; i++)
        if (b->mounts.items[i].is_target && streq(b->mounts.items[i].volume, x->volume))
            world_fail(&m->g->w, "host %u unstages %s while it is published", m->h->number,
                       x->volume);
    dead_mounts += x->is_dead;
    vec_swap_del(&b->mounts, (size_t)(x - b->mounts.items));
    return GRPC_OK;
}

int32_t csi_storage_call(struct box *b, const struct uuid *alloc, const struct csi_request *q,
                         struct arena *a, struct csi_response *ret)
{
    struct agent *m = container_of(b, struct agent, box);
    if (isempty(q->volume_id))
        return describe_plugin(m, alloc, a, ret);
    region_note(m->g, "host %u: %s %s on %s", m->h->number, enum_text(&csi_method_texts, q->method),
                q->volume_id, q->node_id);
    if (q->method == CSI_CONTROLLER_PUBLISH || q->method == CSI_CONTROLLER_UNPUBLISH)
        return change_attachment(m->g, q);
    if (q->method == CSI_NODE_STAGE || q->method == CSI_NODE_PUBLISH)
        return add_mount(m, q);
    return q->method == CSI_NODE_EXPAND
               ? GRPC_OK
               : remove_mount(m, q->method == CSI_NODE_UNSTAGE ? q->staging_path : q->target_path);
}

/* --- tasks --- */

void csi_storage_task_starts(struct agent *m, const struct allocation *x)
{
    const struct task_group *group = job_find_group(x->job, x->task_group);
    size_t mounted = 0;
    for (size_t i = 0; i < m->box.mounts.n; i++) {
        struct box_mount *mount = &m->box.mounts.items[i];
        const struct uuid user = alloc_of(mount);
        mounted += uuid_eq(&user, &x->id);
        mount->is_dead |= streq(x->job_id, "fuse") && has_prefix(mount->volume, "fuse");
    }
    starts += mounted;
    if (mounted != group->volumes.n)
        world_fail(&m->g->w, "host %u starts %s without its volumes", m->h->number, x->name);
}

void csi_storage_check_unused(struct region *g)
{
    for (size_t i = 0; i < CSI_HOSTS; i++) {
        const struct box *b = &g->agents[i].box;
        if (b->mounts.n || box_count_mount_records(b))
            world_fail(&g->w, "at rest: host %zu still has %s", i,
                       b->mounts.n ? b->mounts.items[0].path : "the record of a mount");
        /* A restored state cannot know of an attachment that no node has mounted. */
        for (const struct stored_volume *v = volumes; *v->name && !g->restored_at; v++)
            if (v->is_attached[i])
                world_fail(&g->w, "at rest: %s is still attached to host %zu", v->name, i);
    }
}

bool csi_storage_report(void)
{
    printf("%zu starts with a volume, %zu running users fenced, %zu dead mounts removed\n", starts,
           fences, dead_mounts);
    return seed_range_report("the_seeds_reach_fencing_and_dead_mounts", fences && dead_mounts);
}
