// SPDX-License-Identifier: Apache-2.0
/* Each task with a sticky or migrating disk writes a new token to that disk when it starts.
 * The ledger knows which tokens are an instance's latest data, and checks what a task finds. */
#include "client/node/client_internal.h"
#include "model/migration.h"
#include "sched/reconcile/reconcile.h"
#include "tests/sim/region/region.h"
#include "state/instances.h"

/* What one allocation has written. */
struct writing {
    struct uuid alloc, node;
    const char *ns, *job_id, *group, *name;
    uint64_t job, create_index, token;
    bool is_canary, is_required, is_of_node, is_purged;
    /* Several writings of an instance are latest while the servers may choose between them. */
    bool is_latest;
    uint64_t given_up_index; /* An operator released the instance's disk with these data then. */
    bool is_released;        /* An operator has given these data up. */
    bool has_decision;       /* An operator has released or restored a disk of the instance. */
    bool may_be_gone; /* The simulation has deleted the data, or the servers have given them up. */
};

static struct writing *find_writing(const struct region *g, const struct uuid *alloc)
{
    OBJS_FOR (struct writing, w, g->writings)
        if (uuid_eq(&w->alloc, alloc))
            return w;
    return NULL;
}

static bool is_canary(const struct allocation *x)
{
    return alloc_is_canary(x) && !job_runs_everywhere(x->job);
}

/* A replacement may get another index than its predecessor. */
static bool is_of_instance(const struct writing *w, const struct allocation *x)
{
    return w->job == x->job->create_index && w->is_canary == is_canary(x) &&
           streq(w->name, x->name) &&
           (!job_runs_everywhere(x->job) || uuid_eq(&w->node, &x->node_id));
}

static bool exists_anywhere(const struct region *g, uint64_t token)
{
    for (size_t i = 0; i < g->w.n_hosts; i++)
        for (size_t k = 0; k < g->agents[i].box.data.n; k++)
            if (g->agents[i].box.data.items[k].token == token)
                return true;
    return false;
}

static bool reports_loss(const struct task_runner *tr)
{
    cleanup_arena struct arena *a = arena_new(0);
    const struct task_state *s = task_status_copy(&tr->status, a);
    OBJS_FOR (const struct task_event, e, s->events)
        if (has_prefix(nonull(e->display_message), ALLOC_WITHOUT_DATA))
            return true;
    return false;
}

static bool is_listed(struct uuids ids, const struct uuid *id)
{
    for (size_t i = 0; i < ids.n; i++)
        if (uuid_eq(&ids.items[i], id))
            return true;
    return false;
}

static void check_token(struct agent *m, const struct allocation *x, const struct task_runner *tr)
{
    struct region *g = m->g;
    const uint64_t found = box_read_token(&m->box, &x->id, false);
    const struct task_group *group = job_find_group(x->job, x->task_group);
    const struct writing *missing = NULL;
    OBJS_FOR (const struct writing, w, g->writings) {
        if (!is_of_instance(w, x))
            continue;
        /* A release does not cancel a transfer that has begun. */
        const bool was_in_transit =
            !uuid_eq(&w->node, &x->node_id) && x->create_index < w->given_up_index;
        if (w->given_up_index && w->token == found && !was_in_transit)
            world_fail(&g->w, "host %u starts %s (%.8s) with the released data of %.8s",
                       m->h->number, x->name, UUID_Z(&x->id), UUID_Z(&w->alloc));
        const bool may_go_on = w->is_latest || is_listed(g->survivors, &w->alloc);
        if (w->create_index > x->create_index || (may_go_on && w->token == found))
            return;
        missing = w->is_latest ? w : missing;
    }
    if (!missing)
        return;
    const char *fault =
        found && !reports_loss(tr)                                        ? "it has older data"
        : !reports_loss(tr)                                               ? "no event says so"
        : missing->is_released                                            ? NULL
        : disk_is_required(group->ephemeral_disk) && missing->is_required ? "they are required"
        : !missing->may_be_gone && !exists_anywhere(g, missing->token) ? "its node has deleted them"
                                                                       : NULL;
    if (fault)
        world_fail(&g->w, "host %u starts %s (%.8s) without the data of %.8s, and %s", m->h->number,
                   x->name, UUID_Z(&x->id), UUID_Z(&missing->alloc), fault);
}

/* A node can go on to start an allocation whose disk an operator has just released or displaced. */
static bool is_overruled(const struct region *g, const struct uuid *alloc)
{
    return is_listed(g->overruled, alloc);
}

static struct writing *add_writing(struct region *g, const struct allocation *x)
{
    struct arena *a = g->w.arena;
    struct writing *w = arena_new_of(a, struct writing);
    *w = (struct writing){
        x->id,
        x->node_id,
        arena_strdup(a, x->ns),
        arena_strdup(a, x->job_id),
        arena_strdup(a, x->task_group),
        arena_strdup(a, x->name),
        x->job->create_index,
        x->create_index,
        .is_canary = is_canary(x),
        .is_of_node = job_runs_everywhere(x->job),
        .is_required = disk_is_required(job_find_group(x->job, x->task_group)->ephemeral_disk)};
    objs_add(a, &g->writings, w);
    return w;
}

void disk_ledger_task_starts(struct agent *m, const struct alloc_runner *ar,
                             const struct task_runner *tr)
{
    const struct allocation *x = ar->ctx.alloc;
    struct region *g = m->g;
    struct writing *own = find_writing(g, &x->id);
    if (!disk_is_taken_over(ar->ctx.group->ephemeral_disk) ||
        (own && own->token == box_read_token(&m->box, &x->id, false)))
        return;
    /* A real task fails if its directory has been deleted since the allocation's setup. */
    if (!g->restored_at && !is_overruled(g, &x->id) && alloc_dir_exists(&ar->ctx.dir))
        check_token(m, x, tr);
    own = own ?: add_writing(g, x);
    own->token = ++g->last_token;
    box_write_token(&m->box, &x->id, false, own->token);
    if (is_overruled(g, &x->id))
        return;
    own->is_latest = true;
    OBJS_FOR (struct writing, w, g->writings)
        if (w != own && is_of_instance(w, x)) {
            own->is_latest &= w->create_index < x->create_index;
            w->is_latest &= w->create_index > x->create_index;
        }
}

void disk_ledger_token_is_wiped(struct region *g, uint64_t token)
{
    OBJS_FOR (struct writing, w, g->writings)
        w->may_be_gone |= w->token == token;
}

bool disk_ledger_has_decision(const struct region *g, const struct allocation *x)
{
    OBJS_FOR (const struct writing, w, g->writings)
        if ((w->has_decision || is_overruled(g, &w->alloc)) && is_of_instance(w, x))
            return true;
    return is_overruled(g, &x->previous_allocation);
}

/* --- what the servers decide --- */

static void retire_instance(struct region *g, const struct allocation *x)
{
    OBJS_FOR (struct writing, w, g->writings)
        w->is_latest &= !is_of_instance(w, x) || w->create_index > x->create_index;
}

static void follow_placement(struct region *g, const struct snap *snap, const struct allocation *x)
{
    const struct allocation *before = state_get_alloc(snap, &x->previous_allocation);
    if (is_canary(x) && uuid_is_zero(&x->previous_allocation))
        retire_instance(g, x);
    if (!before || streq(before->name, x->name) || !streq(before->task_group, x->task_group))
        return;
    retire_instance(g, x);
    OBJS_FOR (struct writing, w, g->writings)
        if (is_of_instance(w, before))
            w->name = arena_strdup(g->w.arena, x->name);
}

/* One plan can prefer a returning allocation to its duplicate `x`, and replace it for an update. */
static bool has_won_and_is_updated(const struct allocation *rival, const struct allocation *x)
{
    return alloc_stop_reason(x) == STOP_RECONNECTED && alloc_stop_reason(rival) == STOP_UPDATING &&
           rival->alloc_modify_index == x->alloc_modify_index;
}

static void follow_stop(struct region *g, const struct snap *snap, const struct allocation *x)
{
    struct writing *own = find_writing(g, &x->id);
    bool has_rival = false;
    OBJS_FOR (struct writing, w, g->writings) {
        const struct allocation *rival =
            w != own && is_of_instance(w, x) ? state_get_alloc(snap, &w->alloc) : NULL;
        const bool has_won = rival && has_won_and_is_updated(rival, x);
        w->is_latest |= has_won;
        has_rival |= has_won || (rival && w->is_latest && !alloc_terminal(rival));
    }
    if (alloc_stop_reason(x) == STOP_NOT_NEEDED && !has_rival) {
        retire_instance(g, x);
        /* A node that has yet to hear of the stop can still start this or an earlier allocation.
         * This mark, which has no token, keeps their data from counting as the latest. */
        if (disk_is_taken_over(job_find_group(x->job, x->task_group)->ephemeral_disk))
            add_writing(g, x)->alloc = (struct uuid){{0}};
    } else if (own && has_rival && alloc_stop_reason(x) == STOP_RECONNECTED) {
        own->is_latest = false;
    }
}

static bool is_wanted(const struct snap *snap, const struct writing *w)
{
    const struct job *j = state_get_job(snap, w->ns, w->job_id);
    const struct task_group *group = j && !j->stop ? job_find_group(j, w->group) : NULL;
    return group && alloc_name_index(w->name) < group->count;
}

/* The data of an allocation that runs with the servers' consent are among the latest. */
static void follow_writing(const struct region *g, const struct snap *snap, struct writing *w)
{
    const struct allocation *x = state_get_alloc(snap, &w->alloc);
    const bool runs = x && !alloc_terminal(x) && x->client_status == ALLOC_RUNNING;
    if (x)
        w->is_canary = is_canary(x);
    if (runs && !alloc_is_handing_over(x) && !is_overruled(g, &x->id))
        w->is_latest = true;
    else if (!runs && !is_wanted(snap, w))
        w->is_latest = false;
}

static const struct instance *find_owner(const struct snap *snap, const struct uuid *disk)
{
    struct state_iter it;
    const struct instance *i;
    state_iter_all(&it, snap, TABLE_INSTANCES);
    while ((i = state_next(&it)) && !instance_find_disk(i, disk))
        ;
    return i;
}

/* After a release, an allocation that is still meant to run can go on with its own kept copy. */
static void note_survivors(struct region *g, const struct snap *snap, const struct instance *i)
{
    OBJS_FOR (const struct disk, d, i->kept) {
        const struct allocation *x = state_get_alloc(snap, &d->id);
        if (x && !alloc_terminal(x) && !uuid_eq(&d->id, &i->lost_id))
            uuids_add(g->w.arena, &g->survivors, &d->id);
    }
}

static uint64_t token_in_directory(const struct region *g, const struct uuid *alloc)
{
    uint64_t token = 0;
    for (size_t k = 0; k < g->w.n_hosts; k++)
        token = token ?: box_read_token(&g->agents[k].box, alloc, false);
    return token;
}

/* A node moves the data of a local disk only once it has heard that its claim was accepted. */
static uint64_t token_of_disk(const struct region *g, const struct uuid *disk)
{
    uint64_t token = token_in_directory(g, disk);
    OBJS_FOR (const struct disk_claim, claim, g->takeovers)
        if (!token && uuid_eq(&claim->alloc_id, disk))
            token = token_in_directory(g, &claim->source);
    return token;
}

static void follow_claim(struct region *g, const struct snap *snap, const struct disk_claim *claim)
{
    if (claim && !claim->is_query && claim->is_takeover && isempty(claim->loss) &&
        find_owner(snap, &claim->alloc_id))
        objs_add(g->w.arena, &g->takeovers, model_copy(&disk_claim_schema, g->w.arena, claim));
}

/* A restored copy has the only latest data, or none if it is empty. A released disk becomes a kept
 * copy, and a released copy leaves the record. */
static void follow_decision(struct region *g, const struct snap *snap, const struct command *c)
{
    const struct instance *i = find_owner(snap, &c->disk.id);
    const struct disk *left = i && i->kept.n ? i->kept.items[i->kept.n - 1] : NULL;
    const uint64_t token = token_of_disk(g, &c->disk.id);
    for (size_t k = 0; c->disk.restores && k < g->overruled.n; k++)
        if (uuid_eq(&g->overruled.items[k], &c->disk.id))
            g->overruled.items[k--] = g->overruled.items[--g->overruled.n];
    if (c->disk.restores)
        uuids_add(g->w.arena, &g->restored_disks, &c->disk.id);
    if (i && !i->disk)
        note_survivors(g, snap, i);
    if (left && left->lost_at == c->now)
        uuids_add(g->w.arena, &g->overruled, &left->id);
    OBJS_FOR (struct writing, w, g->writings) {
        w->is_released |= w->token == token && !c->disk.restores;
        if (token && w->token == token)
            w->given_up_index = c->disk.restores ? 0 : w->given_up_index ?: state_index(snap);
        if (!i || w->job != i->job_create_index || !streq(w->name, i->name) ||
            !(uuid_is_zero(&i->node_id) || uuid_eq(&i->node_id, &w->node)))
            continue;
        w->has_decision = true;
        w->is_released = !c->disk.restores;
        if (c->disk.restores)
            w->is_latest = w->token == token;
    }
}

/* A promotion adds a canary's copies to those of the instance that it replaces. */
static size_t count_copies_ahead(const struct snap *snap, const struct instance *i)
{
    struct instance like = *i;
    like.is_canary = false;
    const struct instance *replaced = i->is_canary ? state_get_instance(snap, &like) : NULL;
    return replaced ? replaced->kept.n + (replaced->disk != NULL) : 0;
}

/* Only the collector, an operator and a node's report may remove a kept copy, even after its
 * restore. An instance's fourth copy is not followed, because a fifth replaces it. */
static void check_kept_copies(struct region *g, const struct snap *snap, const struct command *c)
{
    const bool may_remove = c->type == CMD_REAP || c->type == CMD_DISK ||
                            c->type == CMD_INSTANCE_SYNC || g->restored_at ||
                            (c->type == CMD_JOB_DEREGISTER && c->job_deregister.purge);
    for (size_t k = 0; !may_remove && k < g->kept.n; k++)
        if (!find_owner(snap, &g->kept.items[k]))
            world_fail(&g->w, "the kept copy %.8s is removed before it has expired",
                       UUID_Z(&g->kept.items[k]));
    struct state_iter it;
    g->kept.n = 0;
    for (size_t k = 0; k < g->restored_disks.n; k++) {
        const struct instance *i = find_owner(snap, &g->restored_disks.items[k]);
        if (i && i->kept.n < 3 && vec_push(&g->kept, g->restored_disks.items[k]) < 0)
            abort();
    }
    state_iter_all(&it, snap, TABLE_INSTANCES);
    for (const struct instance *i; (i = state_next(&it));)
        for (size_t k = 0; k < i->kept.n && k + count_copies_ahead(snap, i) < 3; k++)
            if (vec_push(&g->kept, ((const struct disk *)i->kept.items[k])->id) < 0)
                abort();
}

void disk_ledger_check_entry(struct region *g, const struct command *c, const struct fsm_result *r)
{
    cleanup_snap struct snap *snap = state_pin(g->w.v.state);
    if (c->type == CMD_DISK && !r->code)
        follow_decision(g, snap, c);
    if (c->type == CMD_INSTANCE_SYNC && !r->code)
        follow_claim(g, snap, c->instance_sync.claim);
    for (size_t i = 0; c->type == CMD_PLAN && i < c->plan.placed.n; i++) {
        const struct allocation *planned = c->plan.placed.items[i];
        const struct allocation *x = state_get_alloc(snap, &planned->id);
        if (x)
            follow_placement(g, snap, x);
    }
    for (size_t i = 0; c->type == CMD_PLAN && i < c->plan.stops.n; i++) {
        const struct stop_record *s = c->plan.stops.items[i];
        const struct allocation *x = state_get_alloc(snap, &s->id);
        if (x && x->desired_status != ALLOC_RUN)
            follow_stop(g, snap, x);
    }
    OBJS_FOR (struct writing, w, g->writings) {
        follow_writing(g, snap, w);
        /* The instances of a system job end with their node. */
        w->is_purged |= c->type == CMD_NODE_PURGE && w->is_of_node && !w->is_required &&
                        !state_get_node(snap, &w->node);
        w->is_latest &= !w->is_purged || state_get_node(snap, &w->node);
    }
    check_kept_copies(g, snap, c);
}
