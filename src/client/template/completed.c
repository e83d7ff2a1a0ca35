// SPDX-License-Identifier: Apache-2.0
/* The templates of a prestart or poststart task that has completed. Nobody is notified of their
 * changes, but the other tasks may read those in the shared directory. */
#include "client/template/internal.h"

static bool has_expired_token(const struct task_runner *tr)
{
    OBJS_FOR (const struct token_record, t, tr->tokens.all)
        if (token_has_expired(t) && !streq(t->name, TOKEN_VAULT_PREVIOUS))
            return true;
    return false;
}

/* No wait would help a template that has an error. */
static bool awaits_credentials(const struct task_template *o)
{
    return o->all->tr->leased_templates & task_template_bit(o) &&
           template_is_shared(task_template_block(o)) && !o->is_broken &&
           (o->has_new_lease || has_expired_token(o->all->tr));
}

/* The process may have edited a shared file, so that is written only if its inputs have changed. */
void templates_recover_completed(struct task_templates *tt)
{
    for (struct task_template *o = tt->items; o < tt->items + tt->n; o++) {
        if (!template_is_shared(task_template_block(o)))
            o->marks = (struct render_marks){0};
        else if (tt->tr->task->vault || tt->tr->task->identities.n)
            o->has_new_lease = true;
        else
            continue;
        o->notify_deadline =
            o->has_new_lease; /* This past deadline makes the next agent continue. */
        o->first_change = o->last_change = now_mono();
    }
    tt->has_new_marks = true;
    templates_store_marks(tt);
    tt->state = TEMPLATES_REFRESHING;
}

void templates_follow_completed(struct task_templates *tt)
{
    bool is_outdated = false, has_changed = false;
    for (struct task_template *o = tt->items; o < tt->items + tt->n; o++) {
        if (!o->has_new_lease)
            task_template_set_deadline(o, 0);
        is_outdated |= awaits_credentials(o);
        if (o->marks.output && o->marks.output != task_template_seen(o).output) {
            task_template_mark_seen(o);
            has_changed = true;
        }
    }
    if (has_changed)
        (void)task_save(tt->tr, NULL);
    if (tt->state != TEMPLATES_REFRESHING || !is_outdated)
        templates_set_state(tt, TEMPLATES_IDLE);
}
