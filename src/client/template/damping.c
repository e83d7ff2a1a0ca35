// SPDX-License-Identifier: Apache-2.0
/* A task that reads its own service, or that of a task which reads it, can change the list by its
 * restart and so cause the next one. That shows as files that keep returning to earlier contents.
 * The list must then stay unchanged for longer and longer, until that time outlasts a restart. */
#include "base/retry.h"
#include "client/template/parts.h"

#define FORGET_AFTER (10 * NSEC_MIN)

bool one_template_follows_services(const struct one_template *o)
{
    list_for_each (it, &o->needs) {
        const char *key = template_key_name(&list_item(it, struct need, node)->user);
        if (has_prefix(key, "nomadService") || has_prefix(key, "service"))
            return true;
    }
    return false;
}

/* Instances of both providers have the ID of their allocation in the answer. */
static bool lists_own_instance(const struct one_template *o)
{
    list_for_each (it, &o->needs) {
        const struct str json = template_key_answer(&list_item(it, struct need, node)->user);
        if (json.p && memmem(json.p, json.n, UUID_Z(&o->all->tr->home->id), UUID_TEXT_LEN))
            return true;
    }
    return false;
}

/* Other instances come and go as well, and a load balancer must follow them without delay. So a
 * task that has not seen itself is suspected late, and only if its restart withdraws a service. */
static bool is_in_loop(const struct task_templates *tt)
{
    const struct task *t = tt->tr->task;
    return tt->damping.has_seen_itself
               ? tt->damping.returns > 1
               : tt->damping.returns > 12 && t->shutdown_delay && t->services.n;
}

void templates_note_restart(struct task_templates *tt)
{
    static const struct retry_policy policy = {5 * NSEC_SEC, 4 * NSEC_MIN};
    struct damping *d = &tt->damping;
    uint64_t before = 0, after = 0;
    bool is_repeated = false;
    if (now_mono() - d->restarted_at > FORGET_AFTER)
        *d = (struct damping){0};
    d->restarted_at = now_mono();
    for (size_t i = 0; i < tt->n; i++)
        if (one_template_follows_services(&tt->items[i])) {
            before += one_template_told(&tt->items[i]).output;
            after += tt->items[i].marks.output;
            d->has_seen_itself |= lists_own_instance(&tt->items[i]);
        }
    for (size_t i = 0; i < ARRAY_LEN(d->contents); i++)
        is_repeated |= d->contents[i] == after;
    d->contents[d->n_contents++ % ARRAY_LEN(d->contents)] = before;
    d->contents[d->n_contents++ % ARRAY_LEN(d->contents)] = after;
    d->returns += is_repeated;
    if (is_repeated && is_in_loop(tt))
        d->quiet_time = retry_delay(&policy, &d->increases);
}

nsec_t one_template_quiet_time(const struct one_template *o)
{
    const struct damping *d = &o->all->damping;
    return d->quiet_time && now_mono() - d->restarted_at <= FORGET_AFTER && o->marks.output &&
                   !o->has_new_lease && one_template_follows_services(o)
               ? d->quiet_time
               : 0;
}
