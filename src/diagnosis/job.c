// SPDX-License-Identifier: Apache-2.0
/* Puts the diagnosis of a job together: its present state, followed by its earlier events. */
#include "diagnosis/disk.h"
#include "diagnosis/job_view.h"
#include "diagnosis/volume.h"

/* An event that a present cause already mentions is left out. */
static bool is_mentioned(struct diagnoser *d, const struct diagnosis *out,
                         const struct cause *event)
{
    const char *clause = phrase_clause(d, event->summary);
    OBJS_FOR (const struct cause, c, out->causes)
        if (!c->is_past && strcasestr(c->summary, clause))
            return true;
    return false;
}

static void add_history(struct diagnoser *d, struct diagnosis *out, struct objs events)
{
    /* For a job that works, the question is why it was restarted or moved. */
    if (events.n && out->health == DIAGNOSIS_HEALTHY && !out->runs)
        out->summary = phrase(d, "%s Earlier, %s.", out->summary,
                              phrase_clause(d, ((struct cause *)events.items[0])->summary));
    for (size_t i = 0; d->in.is_detailed && i < events.n; i++)
        if (!is_mentioned(d, out, events.items[i]))
            list_append(d, &out->causes, events.items[i]);
}

struct diagnosis *diagnose_view(struct job_view *v)
{
    struct diagnoser *d = v->d;
    const struct job *j = v->job;
    if (!job_is_template(j) || j->stop)
        diagnose_workload(v);
    else if ((v->out = diagnosis_new(d)))
        diagnose_launches(v);
    struct diagnosis *out = v->out;
    if (!out)
        return NULL;
    out->id = j->id;
    out->ns = j->ns;
    out->type = enum_text(&job_type_texts, j->type);
    out->submit_time = j->submit_time;
    volume_add_kept_copies(v);
    disk_add_kept_copies(d, j, out);
    if (d->in.is_detailed || out->health == DIAGNOSIS_HEALTHY)
        add_history(d, out, job_history(v));
    return diagnosis_deliver(d, out);
}

struct diagnosis *diagnose_job(struct diagnoser *d, const struct job *j)
{
    struct job_view v = job_view_of(d, j);
    return diagnose_view(&v);
}

struct diagnosis *diagnose_collected_job(struct diagnoser *d, const struct cause_record *r)
{
    struct diagnosis *out = diagnosis_new(d);
    struct cause *verdict = cause_copy(d, r->verdict);
    struct objs events = {0};
    if (!out)
        return NULL;
    out->id = r->job_id;
    out->ns = r->ns;
    cause_add_evidence(d, verdict, "the job has been garbage collected since");
    list_append(d, &out->causes, verdict);
    diagnosis_conclude(d, out);
    OBJS_FOR (const struct cause, c, r->causes)
        list_append(d, &events, cause_copy(d, c));
    add_history(d, out, history_compact(d, events));
    return diagnosis_deliver(d, out);
}
