// SPDX-License-Identifier: Apache-2.0
#include "diagnosis/records.h"

#include <errno.h>

#include "base/hash.h"
#include "diagnosis/job_view.h"
#include "state/cause_records.h"

/* The job whose record is updated, and a job that contributes to it: itself or one of its runs. */
struct source {
    const struct job *owner, *job;
};

/* The runs of one job follow each other, newest first. */
static int compare_sources(const void *left, const void *right)
{
    const struct source *a = left, *b = right;
    if (a->owner != b->owner)
        return strcmp(a->owner->ns, b->owner->ns) ?: strcmp(a->owner->id, b->owner->id);
    return (a->job->create_index < b->job->create_index) -
           (a->job->create_index > b->job->create_index);
}

/* Removes what refers to objects that are about to be deleted, and what is only true now. */
static struct cause *strip_cause(struct cause *c)
{
    *c = (struct cause){.kind = c->kind,
                        .status = c->status,
                        .health = c->health,
                        .summary = c->summary,
                        .advice = c->advice,
                        .job_id = c->job_id,
                        .group = c->group,
                        .task = c->task,
                        .node_name = c->node_name,
                        .job_version = c->job_version,
                        .time = c->time,
                        .is_past = c->is_past,
                        .is_failure = c->is_failure,
                        .run_time = c->run_time,
                        .is_repeated = c->is_repeated,
                        .node_evidence = c->node_evidence};
    return c;
}

static struct cause_record build_record(struct diagnoser *d, const struct source *sources, size_t n)
{
    enum { EVENTS_MAX = 32 };
    const struct job *j = sources->owner;
    struct job_view v = job_view_of(d, j);
    struct objs events = job_history(&v);
    for (size_t i = 0; i < n && events.n < EVENTS_MAX; i++) {
        const bool is_new_run =
            sources[i].job != j && (i == 0 || sources[i].job != sources[i - 1].job);
        const struct cause *c = is_new_run ? launch_failure(d, sources[i].job) : NULL;
        if (c)
            list_append(d, &events, c);
    }
    struct cause_record r = {j->ns, j->id, j->create_index, history_compact(d, events)};
    OBJS_FOR (struct cause, c, r.causes)
        r.time = MAX(r.time, strip_cause(c)->time);
    const struct diagnosis *last = j->status == JOB_DEAD ? diagnose_workload(&v) : NULL;
    if (last && last->causes.n) {
        r.verdict = strip_cause(last->causes.items[0]);
        r.time = MAX(r.time, r.verdict->time ?: d->in.now);
    }
    return r;
}

/* The record is built for a caller who may only read the job, because any such caller gets it. */
static int add_if_changed(struct arena *a, const struct diagnosis_input *in,
                          const struct source *sources, size_t n, struct objs *changed)
{
    cleanup_arena struct arena *scratch = arena_new(0);
    struct diagnoser *d = scratch ? diagnoser_new(scratch, in) : NULL;
    if (!d)
        return -ENOMEM;
    struct cause_record r = build_record(d, sources, n);
    const struct cause_record *old = state_get_cause_record(in->snap, r.ns, r.job_id);
    r.create_index = old ? old->create_index : 0;
    r.modify_index = old ? old->modify_index : 0;
    if (d->is_out_of_memory)
        return -ENOMEM;
    if (old ? model_equal(&cause_record_schema, old, &r, true) : !r.time)
        return 0;
    void *copy = model_copy(&cause_record_schema, a, &r);
    return copy ? objs_add(a, changed, copy) : -ENOMEM;
}

static int find_changed(struct arena *a, const struct diagnosis_input *in, struct objs jobs,
                        struct objs *changed)
{
    cleanup_free struct source *sources = calloc(jobs.n + 1, sizeof(*sources));
    int r = 0;
    if (!sources)
        return -ENOMEM;
    for (size_t i = 0; i < jobs.n; i++)
        sources[i] = (struct source){diagnosis_parent_of(in->snap, jobs.items[i]) ?: jobs.items[i],
                                     jobs.items[i]};
    qsort(sources, jobs.n, sizeof(*sources), compare_sources);
    for (size_t first = 0, end = 0; r == 0 && first < jobs.n; first = end) {
        while (end < jobs.n && sources[end].owner == sources[first].owner)
            end++;
        r = add_if_changed(a, in, sources + first, end - first, changed);
    }
    return r;
}

/* --- expiry --- */

static int compare_keys(const void *left, const void *right)
{
    const struct cause_record *a = *(void *const *)left, *b = *(void *const *)right;
    return strcmp(nonull(a->ns), nonull(b->ns)) ?: strcmp(nonull(a->job_id), nonull(b->job_id));
}

static int compare_ages(const void *left, const void *right)
{
    const struct cause_record *a = *(void *const *)left, *b = *(void *const *)right;
    return streq(a->ns, b->ns) && a->time != b->time ? (a->time < b->time) - (a->time > b->time)
                                                     : compare_keys(left, right);
}

static bool is_changed(struct objs changed, const struct cause_record *r)
{
    return changed.n && bsearch(&r, changed.items, changed.n, sizeof(*changed.items), compare_keys);
}

static int add_deletion(struct arena *a, const struct cause_record *r, struct objs *ret)
{
    void *key = model_copy(&cause_record_schema, a, &(struct cause_record){r->ns, r->job_id});
    return key ? objs_add(a, ret, key) : -ENOMEM;
}

int cause_records_update(struct arena *a, const struct snap *snap, nsec_t now, struct objs jobs,
                         struct objs *ret)
{
    const struct diagnosis_input in = {.snap = snap, .now = now};
    struct objs changed = {0}, all = {0};
    struct state_iter it;
    int r = find_changed(a, &in, jobs, &changed);
    for (size_t i = 0; r == 0 && i < changed.n; i++)
        r = objs_add(a, &all, changed.items[i]);
    state_iter_all(&it, snap, TABLE_CAUSE_RECORDS);
    for (const struct cause_record *stored; r == 0 && (stored = state_next(&it));)
        r = is_changed(changed, stored) ? 0 : objs_add(a, &all, (void *)stored);
    if (all.n > 1)
        qsort(all.items, all.n, sizeof(*all.items), compare_ages);
    for (size_t i = 0, rank = 0; r == 0 && i < all.n; i++) {
        struct cause_record *record = all.items[i];
        rank = i && streq(record->ns, ((struct cause_record *)all.items[i - 1])->ns) ? rank + 1 : 0;
        if (record->time <= now - CAUSE_RETENTION || rank >= CAUSE_RECORDS_PER_NAMESPACE)
            r = record->create_index ? add_deletion(a, record, ret) : 0;
        else if (is_changed(changed, record))
            r = objs_add(a, ret, record);
    }
    return r;
}
