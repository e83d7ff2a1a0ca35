// SPDX-License-Identifier: Apache-2.0
/* The templates of a prestart or poststart task that has completed. Nobody is notified of their
 * changes, but the other tasks may read those in the shared directory. */
#include "client/template/parts.h"

#define REBOOT_WAIT NSEC_MIN

static bool has_expired_token(const struct task_runner *tr)
{
    OBJS_FOR (const struct token_record, t, tr->tokens.all)
        if (t->until && t->until <= now_wall() && !streq(t->name, TOKEN_VAULT_PREVIOUS))
            return true;
    return false;
}

/* The process may have edited a shared file, so that is written only if its inputs have changed. */
void templates_recover_completed(struct task_templates *tt)
{
    for (struct one_template *o = tt->items; o < tt->items + tt->n; o++) {
        if (!template_is_shared(one_template_job(o)))
            o->marks = (struct render_marks){0};
        else if (tt->tr->task->vault || tt->tr->task->identities.n)
            o->has_new_lease = true;
        else
            continue;
        o->told_until = o->has_new_lease; /* This past deadline makes the next agent continue. */
        o->first_news = o->last_news = now_mono();
    }
    tt->has_new_marks = true;
    templates_store_marks(tt);
    tt->state = TEMPLATES_REFRESHING;
    tt->act_at = now_mono() + REBOOT_WAIT;
}

nsec_t templates_follow_completed(struct task_templates *tt, nsec_t now)
{
    bool is_outdated = false, has_changed = false;
    for (struct one_template *o = tt->items; o < tt->items + tt->n; o++) {
        if (!o->has_new_lease)
            one_template_set_deadline(o, 0);
        is_outdated |= (o->has_new_lease || has_expired_token(tt->tr)) &&
                       template_is_shared(one_template_job(o));
        if (o->marks.output && o->marks.output != one_template_told(o).output) {
            one_template_tell(o);
            has_changed = true;
        }
    }
    if (has_changed)
        (void)task_save(tt->tr, NULL);
    if (tt->state == TEMPLATES_REFRESHING && is_outdated && now < tt->act_at)
        return tt->act_at;
    templates_set_state(tt, TEMPLATES_IDLE);
    return INT64_MAX;
}
