// SPDX-License-Identifier: Apache-2.0
#include "sched/place/room.h"

#include <errno.h>

#include "sched/place/ledger_impl.h"

struct search {
    struct placer *placer;
    struct ledger *ledger;
    struct arena *a;
    struct room_query *query;
    struct budget *budget;
    struct err *err;
    struct room_answer *answer;
};

/* Returns 1 if the member fits on one of the usable nodes. With `fitting`, it only marks those. */
static int place_member(struct search *s, struct room_member *m, const uint8_t *usable,
                        uint8_t *fitting)
{
    static const struct evaluation no_eval;
    struct place_input in = s->query->terms;
    struct place_result *result;
    seed_derive(s->query->terms.seed, in.seed);
    in.eval = &no_eval;
    in.job = m->job;
    in.requests = &m->request;
    in.n_requests = 1;
    in.is_query = true;
    in.dry_run = fitting != NULL;
    in.usable = usable;
    in.fitting = fitting;
    in.arriving = s->query->volumes;
    if (s->budget->state)
        return budget_error(s->budget, s->err, -E2BIG);
    const int r = placer_place(s->placer, s->a, &in, s->err, &result);
    const bool has_budget = budget_step(s->budget, placer_last_steps(s->placer));
    if (r < 0 || !has_budget)
        return r < 0 ? r : budget_error(s->budget, s->err, -E2BIG);
    m->placed = result->allocs.n && !fitting ? result->allocs.items[0] : NULL;
    bool is_optional = false; /* Volumes that only system jobs use move for their sake. */
    for (size_t i = 0; m->request.node && i < s->query->n_members; i++)
        is_optional |= !job_runs_everywhere(s->query->members[i].job);
    if (result->allocs.n || (is_optional && !result->failed.n))
        return 1;
    s->answer->unplaced = m;
    s->answer->metrics = omap_get(&result->failed, m->request.group->name);
    return 0;
}

/* Leaves the nodes on which the member fits by itself and returns 1, unless there are none. */
static int narrow_nodes(struct search *s, struct room_member *m, uint8_t **usable)
{
    uint8_t *fitting = arena_array(s->a, uint8_t, s->ledger->cap + 1);
    const int r = fitting ? place_member(s, m, *usable, fitting) : -ENOMEM;
    if (r < 0 || !memchr(fitting, 1, s->ledger->cap))
        return MIN(r, 0);
    *usable = fitting;
    return 1;
}

/* The scheduler may place the members in any order, and one version of a job may have a distinct
 * constraint that another lacks. So each is placed once more, beside all the others. */
static int place_together(struct search *s, const struct node *n, const uint8_t *only)
{
    const size_t mark = placer_mark_queries(s->placer);
    int r = 1;
    for (size_t i = 0; r > 0 && i + 1 < 2 * s->query->n_members; i++) {
        struct room_member *m = &s->query->members[i % s->query->n_members];
        if (i >= s->query->n_members && m->placed)
            ledger_release(s->ledger, &m->placed->id);
        m->request.node = job_runs_everywhere(m->job) ? n : NULL;
        r = m->request.needs_no_room ? 1 : place_member(s, m, only, NULL);
    }
    if (r > 0)
        *s->answer = (struct room_answer){n};
    else
        placer_undo_queries(s->placer, mark, NULL);
    return r;
}

static int search_nodes(struct search *s)
{
    struct room_query *q = s->query;
    uint8_t *usable = arena_array(s->a, uint8_t, s->ledger->cap + 1);
    uint8_t *only = arena_array(s->a, uint8_t, s->ledger->cap + 1);
    if (!usable || !only)
        return -ENOMEM;
    OBJS_FOR (const struct node, n, q->nodes)
        usable[ledger_slot(s->ledger, &n->id)] = 1;
    int r = 1;
    for (size_t i = 0; r > 0 && i < q->n_members; i++)
        if (q->members[i].request.needs_no_room ||
            (q->nodes.n > 1 && !job_runs_everywhere(q->members[i].job)))
            r = narrow_nodes(s, &q->members[i], &usable);
    uint8_t *preferred = usable;
    for (size_t i = 0; r > 0 && q->nodes.n > 1 && i < q->guests.n; i++)
        r = narrow_nodes(s, q->guests.items[i], &preferred) ?: 1;
    if (r <= 0)
        return r;
    for (int is_preferred = 1; is_preferred >= 0; is_preferred--)
        OBJS_FOR (const struct node, n, q->nodes) {
            const uint32_t slot = ledger_slot(s->ledger, &n->id);
            only[slot] = 1;
            if (usable[slot] && (preferred[slot] || n == q->planned) == is_preferred &&
                (r = place_together(s, n, only)))
                return r;
            only[slot] = 0;
        }
    return 0;
}

int room_find(struct placer *p, struct arena *a, struct room_query *q, struct budget *budget,
              struct err *err, struct room_answer *ret)
{
    assert(q->nodes.n || q->n_members == 1);
    struct search s = {p, placer_ledger(p), a, q, budget, err, ret};
    const size_t mark = placer_mark_queries(p);
    *ret = (struct room_answer){0};
    const int r = q->nodes.n ? search_nodes(&s) : place_member(&s, q->members, NULL, NULL);
    if (r > 0 && !q->nodes.n && q->members->placed)
        ret->node = ledger_get_node(s.ledger, &q->members->placed->node_id);
    if (r < 0)
        placer_undo_queries(p, mark, NULL);
    return MIN(r, 0);
}
