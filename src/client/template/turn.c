// SPDX-License-Identifier: Apache-2.0
#include "client/template/turn.h"

#include <errno.h>

#include "client/alloc/alloc_health.h"
#include "client/template/parts.h"

enum turn_step turn_next(const struct own_turn *t, const struct turn_facts *f)
{
    if (f->begins)
        return TURN_RESTS;
    if (f->wanted && (!t->asked || t->used)) /* A used slot may have expired by now. */
        return TURN_ASKS;
    if (f->wanted)
        return f->given == t->asked ? TURN_COMES : TURN_RESTS;
    return t->asked && (f->well || !t->used) ? TURN_ENDS : TURN_RESTS;
}

/* ---- health ---- */

static void on_time(void *user)
{
    struct alloc_runner *ar = user;
    allocs_soon(ar->allocs, ar);
}

static void look_at(struct alloc_runner *ar, nsec_t at)
{
    struct own_turn *t = &ar->turn;
    if (!t->timer)
        t->timer = env_timer_new(ar->home.env, ar);
    if (t->timer)
        env_timer_start(t->timer, on_time, (uint64_t)(MAX(at - now_wall(), 0) / NSEC_MSEC) + 1);
}

/* min_healthy_time also applies after a signal or a script, which restart nothing. */
static bool is_well(struct alloc_runner *ar)
{
    const struct health_times times = alloc_health_times(ar->home.group, true);
    const nsec_t now = now_wall(), soonest = ar->turn.used_at + times.min_healthy_time;
    nsec_t at = 0;
    cleanup_free struct alloc_fsm_task *t = calloc(ar->home.n_tasks + 1, sizeof(*t));
    for (size_t i = 0; t && i < ar->home.n_tasks; i++) {
        const struct task_runner *tr = &ar->home.tasks[i];
        if (task_fsm_has_unit(&tr->fsm) && tr->fsm.state != TFS_RUNNING)
            return false;
        t[i] =
            (struct alloc_fsm_task){.role = alloc_task_role(tr->task), .state = &tr->status.head};
    }
    enum alloc_health h = t ? alloc_health_decide(t, ar->home.n_tasks, times, ar->turn.used_at,
                                                  ar->allocs->ops->passing_since(ar), now, &at)
                            : HEALTH_BAD;
    if (h == HEALTH_GOOD && now < soonest)
        at = soonest;
    if (at)
        look_at(ar, at);
    return h == HEALTH_GOOD && now >= soonest;
}

/* ---- the slot ---- */

/* Adopts a slot that an earlier agent was granted, or had requested and that was granted since. */
static void find_earlier(struct alloc_runner *ar)
{
    const struct alloc_turn *of = ar->home.alloc->turn;
    if (of && !ar->turn.asked && !ar->turn.said)
        ar->turn = (struct own_turn){.asked = of->asked,
                                     .used = true,
                                     .used_at = now_wall(),
                                     .said = true,
                                     .timer = ar->turn.timer};
}

static void ask(struct alloc_runner *ar)
{
    ar->turn.asked = MAX((uint64_t)now_wall(), ar->turn.asked + 1);
    ar->turn.used = false;
    ar->turn.said = true;
}

static void begin(struct alloc_runner *ar)
{
    ar->turn.used = true;
    ar->turn.used_at = now_wall();
    for (size_t i = 0; i < ar->home.n_tasks; i++) {
        struct task_templates *tt = templates_of(&ar->home.tasks[i]);
        if (!tt || tt->state != TEMPLATES_WANT_TURN)
            continue;
        tt->state = TEMPLATES_HAVE_TURN;
        templates_look_soon(tt, 0);
    }
}

void turn_look(struct alloc_runner *ar)
{
    struct turn_facts f = {.given = ar->home.alloc->turn ? ar->home.alloc->turn->given : 0};
    find_earlier(ar);
    for (size_t i = 0; i < ar->home.n_tasks; i++) {
        const struct task_templates *tt = templates_of(&ar->home.tasks[i]);
        f.wanted |= tt && tt->state == TEMPLATES_WANT_TURN;
        f.begins |= tt && tt->state == TEMPLATES_HAVE_TURN;
    }
    if (!f.wanted && !ar->turn.asked)
        return;
    f.well = !f.wanted && is_well(ar);
    enum turn_step step = turn_next(&ar->turn, &f);
    if (step == TURN_COMES)
        begin(ar);
    if (step == TURN_ASKS)
        ask(ar);
    if (step == TURN_ENDS)
        ar->turn.asked = 0;
    if (step == TURN_ASKS || step == TURN_ENDS) {
        ar->version++;
        ar->allocs->ops->news(ar);
    }
}

int turn_report(struct arena *a, const struct alloc_runner *ar, struct alloc_turn **ret)
{
    struct alloc_turn *t = ar->turn.said ? model_new(&alloc_turn_schema, a) : NULL;
    if (t)
        t->asked = ar->turn.asked;
    *ret = t;
    return ar->turn.said && !t ? -ENOMEM : 0;
}

void turn_forget(struct alloc_runner *ar)
{
    ar->turn.timer = env_timer_free(ar->turn.timer);
}
