// SPDX-License-Identifier: Apache-2.0
/* What must hold for all servers together. What must hold for the state, whoever applies an entry
 * first checks (tests/sim/server/check.c). */
#include "server/machine.h"
#include "state/image.h"
#include "tests/sim/region/region.h"

enum { LOOK_EVERY = 64, HASH_EVERY = 256 }; /* entries */

/* The entry that is being applied, if nobody applied it before. */
static struct {
    struct arena *arena;
    struct command *c;
} fresh;

static struct applied *applied_at(struct region *g, uint64_t index)
{
    while (g->applied.n <= index)
        if (vec_push(&g->applied, (struct applied){0}) < 0)
            abort();
    return &g->applied.items[index];
}

static void note_reaped(struct region *g, const struct uuids *ids)
{
    cleanup_snap struct snap *snap = state_pin(g->w.v.state);
    for (size_t i = 0; i < ids->n; i++) {
        const struct allocation *a = state_get_alloc(snap, &ids->items[i]);
        if (a)
            agent_note_reaped(&g->agents[a->node_id.b[0] / 2], a);
    }
}

void rules_before(struct voter *m, const struct raft_entry *e)
{
    struct region *g = m->g;
    struct applied *a = applied_at(g, e->index);
    uint64_t hash = hash_bytes(e->data, e->n, e->term) | 1;
    bool known = a->entry;
    if (known && a->entry != hash)
        world_fail(&g->w, "server %zu applies another entry %llu", m->number,
                   (unsigned long long)e->index);
    a->entry = hash;
    g->w.v.state = m->v.state;
    if (known)
        return;
    world_digest_entry(g->w.v.now, e->data, e->n);
    fresh.arena = arena_new(e->n * 2);
    if (command_decode(fresh.arena, e->data, e->n, &fresh.c) < 0)
        abort();
    if (fresh.c->now < g->stamped)
        world_fail(&g->w, "time goes back by %lld ms in the log",
                   (long long)((g->stamped - fresh.c->now) / NSEC_MSEC));
    g->stamped = fresh.c->now;
    if (fresh.c->type == CMD_REAP) {
        note_reaped(g, &fresh.c->reap.orphans);
        note_reaped(g, &fresh.c->reap.allocs);
    }
    /* What was on its way when an older state came back is the state machine's to refuse. */
    if (!g->restored_at || g->w.v.now - g->restored_at > NSEC_SEC)
        check_before(&g->w, fresh.c);
}

static uint64_t hash_now(const struct voter *m)
{
    cleanup_snap struct snap *snap = state_pin(m->v.state);
    return state_hash(snap) | 1;
}

/* After its deadline, a drain waits only for replacements that have been placed. */
static uint64_t data_owed_until(const struct node *n, const struct command *c)
{
    const struct node_event *completed = n->events.n ? n->events.items[n->events.n - 1] : NULL;
    bool late = completed && smap_get(&completed->details, "deadline_reached");
    return late ? c->node_drained.seen_index : UINT64_MAX;
}

/* What an entry says ended. */
static void check_ends(struct region *g, const struct command *c)
{
    if (c->type == CMD_RESTORE && c->restore.part->last) {
        map_free(&g->w.finished); /* work may be done again that was done since */
        g->restored_at = g->w.v.now;
        g->blank = false;
    }
    cleanup_snap struct snap *snap = state_pin(g->w.v.state);
    for (size_t i = 0; c->type == CMD_NODE_DRAINED && i < c->node_drained.ids.n; i++) {
        const struct node *n = state_get_node(snap, &c->node_drained.ids.items[i]);
        if (n && !n->drain && !g->restored_at) /* else the state may not know of all there is */
            agent_check_empty(&g->agents[n->id.b[0] / 2], n, data_owed_until(n, c));
    }
}

void rules_after(struct voter *m, const struct raft_entry *e, const struct fsm_result *r)
{
    struct region *g = m->g;
    struct applied *a = applied_at(g, e->index);
    g->w.v.index = machine_state_index(m->s.machine);
    if (fresh.arena) {
        check_entry(&g->w, fresh.c, r);
        check_ends(g, fresh.c);
        work_ledger_check_entry(g, fresh.c);
        disk_ledger_check_entry(g, fresh.c, r);
        if (e->index % LOOK_EVERY == 0)
            check_state(&g->w);
        fresh.arena = arena_free(fresh.arena);
    }
    if (e->index % HASH_EVERY)
        return;
    uint64_t hash = hash_now(m);
    if (a->state && a->state != hash)
        world_fail(&g->w, "server %zu has another state", m->number);
    a->state = hash;
}

/* Batch work still counts as running while its poststop task does, but it has no services then. */
static bool main_tasks_have_ended(const struct allocation *a, const struct task_group *group)
{
    OBJS_FOR (const struct task, t, group->tasks) {
        const struct task_state *s = omap_get(&a->task_states, t->name);
        if (!t->lifecycle && (!s || s->state != TASK_DEAD))
            return false;
    }
    return true;
}

/* What runs is found, once, and nothing else is: check_state() sees to that of what has ended. */
static void check_registered(struct region *g)
{
    cleanup_snap struct snap *snap = state_pin(g->w.v.state);
    struct state_iter it, found;
    const struct allocation *a;
    state_iter_all(&it, snap, TABLE_ALLOCS);
    while ((a = state_next(&it))) {
        const struct task_group *group = job_find_group(a->job, a->task_group);
        bool runs = a->client_status == ALLOC_RUNNING && a->desired_status == ALLOC_RUN;
        size_t n = 0;
        state_services_by_alloc(&found, snap, &a->id);
        while (state_next(&found))
            n++;
        if (group && n != (runs && !main_tasks_have_ended(a, group) ? group->services.n : 0))
            world_fail(&g->w, "at rest: allocation %s is %s and has %zu services", UUID_Z(&a->id),
                       enum_text(&alloc_client_texts, a->client_status), n);
    }
}

void rules_end(struct region *g)
{
    struct voter *leader = region_leader(g);
    if (!leader) {
        world_fail(&g->w, "at rest: nobody leads");
        return;
    }
    for (size_t i = 0; i < g->n; i++) {
        struct voter *m = &g->voters[i];
        if (machine_state_index(m->s.machine) < g->acked)
            world_fail(&g->w, "at rest: server %zu lacks the acknowledged change %llu", i,
                       (unsigned long long)g->acked);
        else if (m->r.applied == leader->r.applied && hash_now(m) != hash_now(leader))
            world_fail(&g->w, "at rest: servers %zu and %zu differ", i, leader->number);
    }
    g->w.v.state = leader->v.state;
    check_state(&g->w);
    check_rest(&g->w);
    check_registered(g);
    agents_rest(g);
}
