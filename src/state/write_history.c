// SPDX-License-Identifier: Apache-2.0
/* Writes job submissions and scaling events (model/job_history.h). */
#include <errno.h>

#include "state/state_impl.h"

int state_upsert_job_submission(struct state *st, const struct job_submission *s)
{
    struct key k = key_of_version(s->ns, s->job_id, s->version);
    return upsert_plain(st, TABLE_JOB_SUBMISSIONS, &k, s);
}

int state_add_scaling_event(struct state *st, const char *ns, const char *id,
                            const struct scaling_event *e)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct key k = key_of_id(ns, id);
    const struct job_scaling *old = state_get_job_scaling(state_txn(st), ns, id);
    struct job_scaling now = {.ns = ns, .job_id = id};
    struct scaling_event first = *e;
    size_t n = 1, bytes = model_encoded_size(&scaling_event_schema, e);
    first.create_index = txn_index(st);
    must(a ? objs_add(a, &now.events, &first) : -ENOMEM, "noting a scaling event");
    OBJS_FOR (struct scaling_event, x, old ? old->events : (struct objs){0}) {
        n += streq(x->task_group, e->task_group);
        if (streq(x->task_group, e->task_group) && n > SCALING_EVENTS_KEPT)
            continue;
        if ((bytes += model_encoded_size(&scaling_event_schema, x)) > SCALING_BYTES_KEPT)
            break;
        must(objs_add(a, &now.events, x), "noting a scaling event");
    }
    return upsert_plain(st, TABLE_JOB_SCALING, &k, &now);
}
