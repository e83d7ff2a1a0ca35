// SPDX-License-Identifier: Apache-2.0
/* Simulates the tasks on the hosts of server_moves. A task mounts volumes by name, and writes to
 * them for as long as it runs. */
#include "model/migration.h"
#include "rpc/messages_instance.h"
#include "server/apply/disk_rules.h"
#include "state/instances.h"
#include "tests/sim/server/moves_hosts.h"

const struct task_run *tasks_find_user(const struct host *h, const struct volume_data *d)
{
    OBJS_FOR (const struct task_run, run, host_facts.runs[h->number])
        OBJS_FOR (const struct volume_data, mounted, run->mounts)
            if (mounted == d && run->status == ALLOC_RUNNING)
                return run;
    return NULL;
}

int64_t tasks_count_running(const char *prefix)
{
    int64_t n = 0;
    for (size_t i = 0; i < HOSTS; i++)
        OBJS_FOR (const struct task_run, run, host_facts.runs[i])
            n += run->status == ALLOC_RUNNING && has_prefix(run->name, prefix);
    return n;
}

static void write_to_volumes(struct host *h, const struct task_run *run)
{
    OBJS_FOR (struct volume_data, d, run->mounts)
        data_write(h, run, d);
}

/* These hosts keep no ephemeral disks, so their report is empty. `claim` may be NULL. */
static void sync_instances(struct host *h, const struct disk_claim *claim)
{
    struct rpc_call *call = world_call("Node.SyncInstances");
    struct instance_sync_args *args = call->args;
    args->c.auth_token = arena_strdup(call->arena, UUID_Z(&h->secret));
    args->sync = (struct instance_sync){h->id, .is_complete = !claim};
    args->sync.claim = claim ? model_copy(&disk_claim_schema, call->arena, claim) : NULL;
    world_send(h->w, call);
}

/* An agent stops and forgets what the servers do not list for it, or list as ended. */
void tasks_run(struct host *h, const struct snap *snap)
{
    const struct node *n = state_get_node(snap, &h->id);
    struct objs *runs = &host_facts.runs[h->number];
    size_t kept = 0;
    OBJS_FOR (struct task_run, run, *runs) {
        const struct allocation *x = state_get_alloc(snap, &run->alloc_id);
        if (!x || (alloc_client_terminal(x) && run->status == ALLOC_RUNNING))
            continue;
        runs->items[kept++] = run;
        if (run->status == ALLOC_RUNNING)
            write_to_volumes(h, run);
    }
    runs->n = kept;
    if (n && n->owes_instance_reports && !n->outdated)
        sync_instances(h, NULL);
}

static struct task_run *find_run(const struct host *h, const struct uuid *alloc_id)
{
    OBJS_FOR (struct task_run, run, host_facts.runs[h->number])
        if (uuid_eq(&run->alloc_id, alloc_id))
            return run;
    return NULL;
}

/* The task fails if the host lacks one of its volumes, or got it after the allocation. */
static void start_task(struct host *h, const struct allocation *x, struct task_run *run)
{
    struct arena *a = h->w->arena;
    const struct omap *requests = &job_find_group(x->job, x->task_group)->volumes;
    for (size_t i = 0; i < requests->n; i++) {
        const char *name = volume_source(a, requests->items[i].value, x->name);
        struct volume_data *d = volumes_find_named(h, name);
        if (!d || d->copies[h->number].since > x->create_time) {
            world_trace_event(h->w, "host %u lacks volume %s for %s", h->number, name, x->name);
            run->status = ALLOC_FAILED;
            return;
        }
        objs_add(a, &run->mounts, d);
    }
    for (size_t i = 0; i < requests->n; i++) {
        struct volume_data *d = run->mounts.items[i];
        world_trace_event(h->w, "host %u starts %s (%.8s) on volume %.8s", h->number, x->name,
                          UUID_Z(&x->id), UUID_Z(&d->definition->id));
        if (((const struct volume_request *)requests->items[i].value)->sticky)
            data_bind(h, x, d);
        data_check_user(h, x, d);
    }
    write_to_volumes(h, run);
}

static struct task_run *add_run(struct host *h, const struct allocation *x, int status)
{
    struct arena *a = h->w->arena;
    struct task_run *run = arena_new_of(a, struct task_run);
    *run = (struct task_run){x->id, arena_strdup(a, x->name), status};
    objs_add(a, &host_facts.runs[h->number], run);
    if (status == ALLOC_RUNNING)
        start_task(h, x, run);
    return run;
}

/* The connection heals after a while, and the agent gives up as the real one does. */
static bool cannot_fetch_disk(const struct host *h, const struct allocation *x)
{
    struct world *w = h->w;
    cleanup_snap struct snap *snap = state_pin(w->v.state);
    const struct instance *i = state_instance_of(snap, x);
    const struct node *source = i && i->disk ? state_get_node(snap, &i->disk->node_id) : NULL;
    const nsec_t since = alloc_transfer_error(x) ? x->modify_time : 0;
    if (!((w->broken_receivers | host_facts.broken_disks) >> h->number & 1) || !source ||
        !alloc_awaits_data_from(x, &source->id) || w->v.now > x->create_time + 15 * NSEC_MIN)
        return false;
    cleanup_arena struct arena *a = arena_new(0);
    const struct disk_context c = {a, snap, state_get_node(snap, &h->id), w->v.now};
    const struct disk *ordered = c.node ? disk_order_for(&c, &x->id).source : NULL;
    if (ordered && uuid_eq(&ordered->node_id, &h->id))
        return false;
    if (since)
        moves_check_way_back(h, snap, x, source);
    return !move_has_timed_out(node_drain_deadline(source), since, w->v.now);
}

bool tasks_has_original_disk(const struct uuid *alloc_id)
{
    for (size_t i = 0; i < host_facts.original_disks.n; i++)
        if (uuid_eq(&host_facts.original_disks.items[i], alloc_id))
            return true;
    return false;
}

/* No task starts before the servers have accepted the claim of its ephemeral disk. */
static bool has_claimed_disk(struct host *h, const struct allocation *x)
{
    cleanup_arena struct arena *a = arena_new(0);
    cleanup_snap struct snap *snap = state_pin(h->w->v.state);
    const struct disk_context c = {a, snap, state_get_node(snap, &h->id), h->w->v.now};
    if (!alloc_wants_data(x) || !c.node)
        return c.node;
    const struct disk_order o = disk_order_for(&c, &x->id);
    const struct disk_claim claim = {.alloc_id = x->id,
                                     .source = o.source ? o.source->id : (struct uuid){{0}},
                                     .loss = o.action == DISK_GIVE_UP ? o.reason : NULL,
                                     .is_takeover = o.action == DISK_TAKE};
    if (o.action == DISK_START || (o.action == DISK_TAKE && tasks_has_original_disk(&claim.source)))
        uuids_add(h->w->arena, &host_facts.original_disks, &x->id);
    if (o.action != DISK_OWN && o.action != DISK_WAIT)
        sync_instances(h, &claim);
    return o.action == DISK_OWN;
}

/* The host lacks something that the task needs, such as a program or a path to its storage. */
static bool cannot_start(const struct host *h, const struct allocation *x)
{
    cleanup_snap struct snap *snap = state_pin(h->w->v.state);
    const struct allocation *old = state_get_alloc(snap, &x->previous_allocation);
    return host_facts.broken_starts >> h->number & 1 && old && alloc_has_left(old) &&
           alloc_has_started(old) && !uuid_eq(&old->node_id, &h->id);
}

static enum revival revival_of(const struct host *h, const struct allocation *x)
{
    cleanup_snap struct snap *snap = state_pin(h->w->v.state);
    return state_revival_of(snap, x);
}

/* After a restore, an allocation that has ended stays so. If the host has forgotten it, the servers
 * say whether it starts again. */
int tasks_update(struct host *h, const struct allocation *x, int status)
{
    if (alloc_client_terminal(x))
        return status;
    struct task_run *run = find_run(h, &x->id);
    const enum revival revival = run ? REVIVAL_STARTS : revival_of(h, x);
    if (revival != REVIVAL_STARTS)
        return revival == REVIVAL_ENDS ? ALLOC_COMPLETE : -1;
    if (!run && status == ALLOC_RUNNING && cannot_fetch_disk(h, x))
        return alloc_transfer_error(x) ? -1 : ALLOC_PENDING;
    if (!run && status == ALLOC_RUNNING && !has_claimed_disk(h, x))
        return -1;
    if (!run && status == ALLOC_RUNNING && cannot_start(h, x))
        return add_run(h, x, ALLOC_FAILED)->status;
    const bool restarts = x->client_status == ALLOC_RUNNING && x->desired_status == ALLOC_RUN;
    if (!run && (status >= 0 || restarts))
        run = add_run(h, x, status >= 0 ? status : ALLOC_RUNNING);
    if (run && run->status == ALLOC_RUNNING && status >= 0)
        run->status = status;
    return run && run->status != ALLOC_RUNNING ? run->status : status;
}
