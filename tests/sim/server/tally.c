// SPDX-License-Identifier: Apache-2.0
/* Job summaries against a count of their own: what became of every allocation there ever was. */
#include "tests/sim/server/world.h"

/* An allocation as it was seen last; its texts are in the world's arena. */
struct last {
    struct uuid id;
    const char *ns, *job_id, *group;
    uint64_t job_create_index;
    int32_t client_status;
    bool gone;
};

static void see(struct world *w, const struct allocation *a)
{
    struct last *l = map_get(&w->tally, uuid_key(&a->id));
    if (!l) {
        l = arena_new_of(w->arena, struct last);
        l->id = a->id;
        l->ns = arena_strdup(w->arena, a->ns);
        l->job_id = arena_strdup(w->arena, a->job_id);
        l->group = arena_strdup(w->arena, a->task_group);
        map_put(&w->tally, uuid_key(&l->id), l, NULL);
    }
    l->job_create_index = a->job_create_index;
    l->client_status = a->client_status;
    l->gone = false;
}

static void see_all(struct world *w, const struct snap *snap)
{
    struct map_slot *slot;
    struct state_iter it;
    const struct allocation *a;
    for (size_t i = 0; (slot = map_next(&w->tally, &i));)
        ((struct last *)slot->value)->gone = true;
    state_iter_all(&it, snap, TABLE_ALLOCS);
    while ((a = state_next(&it)))
        see(w, a);
}

/* Somebody asked for a new count: what is gone is no part of it. */
static void forget_gone(struct world *w)
{
    struct map_slot *slot;
    for (size_t i = 0; (slot = map_next(&w->tally, &i));)
        if (((struct last *)slot->value)->gone)
            ((struct last *)slot->value)->job_create_index = 0;
}

static void check_group(struct world *w, const struct job *j, const struct task_group *g,
                        const struct group_summary *kept)
{
    int64_t n[ALLOC_CLIENT_MAX] = {0};
    const int64_t want[ALLOC_CLIENT_MAX] = {
        [ALLOC_PENDING] = kept->starting,  [ALLOC_RUNNING] = kept->running,
        [ALLOC_COMPLETE] = kept->complete, [ALLOC_FAILED] = kept->failed,
        [ALLOC_LOST] = kept->lost,         [ALLOC_UNKNOWN] = kept->unknown,
    };
    struct map_slot *slot;
    for (size_t i = 0; (slot = map_next(&w->tally, &i));) {
        const struct last *l = slot->value;
        if (l->job_create_index == j->create_index && streq(l->ns, j->ns) &&
            streq(l->job_id, j->id) && streq(l->group, g->name))
            n[l->client_status]++;
    }
    for (int32_t s = 0; s < ALLOC_CLIENT_MAX; s++)
        if (n[s] != want[s])
            world_fail(w, "summary of %s.%s has %lld %s allocations, there were %lld", j->id,
                       g->name, (long long)want[s], enum_text(&alloc_client_texts, s),
                       (long long)n[s]);
}

void check_tally(struct world *w, const struct command *c)
{
    cleanup_snap struct snap *snap = state_pin(w->v.state);
    struct state_iter it;
    const struct job *j;
    if (!w->whole)
        return;
    see_all(w, snap);
    if (c->type == CMD_JOB_SUMMARIES)
        forget_gone(w);
    state_iter_all(&it, snap, TABLE_JOBS);
    while ((j = state_next(&it))) {
        const struct job_summary *s = state_get_job_summary(snap, j->ns, j->id);
        OBJS_FOR (const struct task_group, g, j->task_groups)
            if (s && omap_get(&s->summary, g->name))
                check_group(w, j, g, omap_get(&s->summary, g->name));
    }
}
