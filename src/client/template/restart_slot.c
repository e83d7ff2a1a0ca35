// SPDX-License-Identifier: Apache-2.0
#include "client/template/restart_slot.h"

#include <errno.h>

#include "client/alloc/alloc_health.h"
#include "client/template/internal.h"

enum restart_slot_action restart_slot_decide(const struct restart_slot_state *t,
                                             const struct restart_slot_inputs *in)
{
    if (in->is_notifying)
        return RESTART_SLOT_NO_ACTION;
    if (in->wanted && (!t->request || t->used)) /* A used slot may have expired by now. */
        return RESTART_SLOT_REQUEST;
    if (in->wanted)
        return in->granted == t->request ? RESTART_SLOT_USE : RESTART_SLOT_NO_ACTION;
    return t->request && (in->healthy || !t->used) ? RESTART_SLOT_RELEASE : RESTART_SLOT_NO_ACTION;
}

/* ---- health ---- */

static void on_timer(void *user)
{
    struct alloc_runner *ar = user;
    allocs_schedule(ar->allocs, ar);
}

static void wake_at(struct alloc_runner *ar, nsec_t at)
{
    struct restart_slot_state *t = &ar->restart_slot;
    if (!t->timer)
        t->timer = env_timer_new(ar->ctx.env, ar);
    if (t->timer)
        env_timer_start(t->timer, on_timer, (uint64_t)(MAX(at - now_wall(), 0) / NSEC_MSEC) + 1);
}

/* min_healthy_time also applies after a signal or a script, which restart nothing. */
static bool is_healthy(struct alloc_runner *ar)
{
    const struct health_times times = alloc_health_times(ar->ctx.group, true);
    const nsec_t now = now_wall(), soonest = ar->restart_slot.used_at + times.min_healthy_time;
    nsec_t at = 0;
    cleanup_free struct alloc_fsm_task *t = calloc(ar->ctx.n_tasks + 1, sizeof(*t));
    for (size_t i = 0; t && i < ar->ctx.n_tasks; i++) {
        const struct task_runner *tr = &ar->ctx.tasks[i];
        if (task_fsm_has_unit(&tr->fsm) && tr->fsm.state != TFS_RUNNING)
            return false;
        t[i] =
            (struct alloc_fsm_task){.role = alloc_task_role(tr->task), .state = &tr->status.head};
    }
    enum alloc_health h =
        t ? alloc_health_decide(t, ar->ctx.n_tasks, times, ar->restart_slot.used_at,
                                ar->allocs->ops->passing_since(ar), now, &at)
          : HEALTH_BAD;
    if (h == HEALTH_GOOD && now < soonest)
        at = soonest;
    if (at)
        wake_at(ar, at);
    return h == HEALTH_GOOD && now >= soonest;
}

/* ---- the slot ---- */

/* Adopts a slot that an earlier agent was granted, or had requested and that was granted since. */
static void adopt_earlier_slot(struct alloc_runner *ar)
{
    const struct alloc_turn *of = ar->ctx.alloc->turn;
    if (of && !ar->restart_slot.request && !ar->restart_slot.reported)
        ar->restart_slot = (struct restart_slot_state){.request = of->asked,
                                                       .used = true,
                                                       .used_at = now_wall(),
                                                       .reported = true,
                                                       .timer = ar->restart_slot.timer};
}

static void request_slot(struct alloc_runner *ar)
{
    ar->restart_slot.request = MAX((uint64_t)now_wall(), ar->restart_slot.request + 1);
    ar->restart_slot.used = false;
    ar->restart_slot.reported = true;
}

static void use_slot(struct alloc_runner *ar)
{
    ar->restart_slot.used = true;
    ar->restart_slot.used_at = now_wall();
    for (size_t i = 0; i < ar->ctx.n_tasks; i++) {
        struct task_templates *tt = templates_of(&ar->ctx.tasks[i]);
        if (!tt || tt->state != TEMPLATES_WANT_SLOT)
            continue;
        tt->state = TEMPLATES_HAVE_SLOT;
        templates_schedule(tt, 0);
    }
}

void restart_slot_update(struct alloc_runner *ar)
{
    struct restart_slot_inputs in = {.granted =
                                         ar->ctx.alloc->turn ? ar->ctx.alloc->turn->given : 0};
    adopt_earlier_slot(ar);
    for (size_t i = 0; i < ar->ctx.n_tasks; i++) {
        const struct task_templates *tt = templates_of(&ar->ctx.tasks[i]);
        in.wanted |= tt && tt->state == TEMPLATES_WANT_SLOT;
        in.is_notifying |= tt && tt->state == TEMPLATES_HAVE_SLOT;
    }
    if (!in.wanted && !ar->restart_slot.request)
        return;
    in.healthy = !in.wanted && is_healthy(ar);
    enum restart_slot_action action = restart_slot_decide(&ar->restart_slot, &in);
    if (action == RESTART_SLOT_USE)
        use_slot(ar);
    if (action == RESTART_SLOT_REQUEST)
        request_slot(ar);
    if (action == RESTART_SLOT_RELEASE)
        ar->restart_slot.request = 0;
    if (action == RESTART_SLOT_REQUEST || action == RESTART_SLOT_RELEASE) {
        ar->version++;
        ar->allocs->ops->changed(ar);
    }
}

int restart_slot_report(struct arena *a, const struct alloc_runner *ar, struct alloc_turn **ret)
{
    struct alloc_turn *t = ar->restart_slot.reported ? model_new(&alloc_turn_schema, a) : NULL;
    if (t)
        t->asked = ar->restart_slot.request;
    *ret = t;
    return ar->restart_slot.reported && !t ? -ENOMEM : 0;
}

void restart_slot_clear(struct alloc_runner *ar)
{
    ar->restart_slot.timer = env_timer_free(ar->restart_slot.timer);
}
