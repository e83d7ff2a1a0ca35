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
static bool awaits_credentials(const struct task_template *tpl)
{
    return tpl->all->tr->leased_templates & task_template_bit(tpl) &&
           template_is_shared(task_template_block(tpl)) && !tpl->is_broken &&
           (tpl->has_new_lease || has_expired_token(tpl->all->tr));
}

/* The process may have edited a shared file, so that is written only if its inputs have changed. */
void templates_recover_completed(struct task_templates *tt)
{
    for (struct task_template *tpl = tt->items; tpl < tt->items + tt->n; tpl++) {
        if (!template_is_shared(task_template_block(tpl)))
            tpl->marks = (struct render_marks){0};
        else if (tt->tr->task->vault || tt->tr->task->identities.n)
            tpl->has_new_lease = true;
        else
            continue;
        tpl->notify_deadline =
            tpl->has_new_lease; /* This past deadline makes the next agent continue. */
        tpl->first_change = tpl->last_change = now_mono();
    }
    tt->has_new_marks = true;
    templates_store_marks(tt);
    tt->state = TEMPLATES_REFRESHING;
}

void templates_follow_completed(struct task_templates *tt)
{
    bool is_outdated = false, has_changed = false;
    for (struct task_template *tpl = tt->items; tpl < tt->items + tt->n; tpl++) {
        if (!tpl->has_new_lease)
            task_template_set_deadline(tpl, 0);
        is_outdated |= awaits_credentials(tpl);
        if (tpl->marks.output && tpl->marks.output != task_template_seen(tpl).output) {
            task_template_mark_seen(tpl);
            has_changed = true;
        }
    }
    if (has_changed)
        (void)task_save(tt->tr, NULL);
    if (tt->state != TEMPLATES_REFRESHING || !is_outdated)
        templates_set_state(tt, TEMPLATES_IDLE);
}
