// SPDX-License-Identifier: Apache-2.0
/* Jobs, their versions, and their status, which is derived: running while an allocation is not
 * terminal, pending while an evaluation is not or the job waits, else dead; system, periodic and
 * parameterized jobs run until stopped. */
#include <errno.h>

#include "state/job_waits.h"
#include "state/state_impl.h"
#include "model/instance.h"
#include "model/work.h"

enum {
    VERSIONS_KEPT = 6,
    /* Entries since this version keep the status of a job's newest version up to date. */
    VERSIONS_SETTLE = 3,
    RUNS_COUNT = 5, /* ... and note how launched jobs have ended */
};

static struct job_stats stats_of(const struct state *st, const struct job *j)
{
    struct key k = key_of_id(j->ns, j->id);
    const struct job_stats *s = table_data(state_txn(st), TABLE_JOB_STATS, &k);
    return s ? *s : (struct job_stats){0};
}

static enum job_status derive_status(const struct state *st, const struct job *j,
                                     bool evals_deleted)
{
    if (j->type == JOB_SYSTEM || job_is_template(j))
        return j->stop ? JOB_DEAD : JOB_RUNNING;
    struct job_stats s = stats_of(st, j);
    if (s.live_allocs)
        return JOB_RUNNING;
    if (s.live_evals)
        return JOB_PENDING;
    const struct job_wait *w = state_job_wait(state_txn(st), j);
    if (job_wait_prevents_placement(w))
        return job_wait_is_pending(w) ? JOB_PENDING : JOB_DEAD;
    return evals_deleted || s.evals || s.allocs ? JOB_DEAD : JOB_PENDING;
}

void dirty_job(struct state *st, const char *ns, const char *id, bool evals_deleted)
{
    struct key k = key_of_id(ns, id);
    if (k.n > STORE_KEY_MAX)
        return;
    struct dirty_job *d = map_get(&st->dirty_index, key_str(&k));
    if (!d) {
        d = calloc(1, sizeof(*d) + k.n);
        if (!d)
            must(-ENOMEM, "noting a job");
        d->n = k.n;
        memcpy(d->key, k.b, k.n);
        must(vec_push(&st->dirty, d), "noting a job");
        must(map_put(&st->dirty_index, str_n(d->key, d->n), d, NULL), "noting a job");
    }
    d->evals_deleted |= evals_deleted;
}

static int put_version(struct state *st, struct record *job)
{
    return put_record(st, TABLE_JOB_VERSIONS, record_alias(job));
}

void settle_jobs(struct state *st)
{
    for (size_t i = 0; i < st->dirty.n; i++) {
        const struct dirty_job *d = st->dirty.items[i];
        const struct job *j = state_touched_job(st, i);
        if (!j)
            continue;
        enum job_status old = (enum job_status)j->status;
        enum job_status now = derive_status(st, j, d->evals_deleted);
        /* A job is dead before its allocations have ended, and only then is its outcome known. */
        if (now == old && now == JOB_DEAD && snap_entry_version(state_txn(st)) >= INSTANCE_FORMAT)
            summarise_run(st, j);
        if (now == old)
            continue;
        const struct key k = key_of_id(j->ns, j->id);
        struct record *r = own_record(st, TABLE_JOBS, &k);
        struct job *own = r->data;
        own->status = (int32_t)now;
        own->modify_index = txn_index(st);
        if (snap_entry_version(state_txn(st)) >= VERSIONS_SETTLE)
            must(put_version(st, r), "storing a job version");
        summarise_child(st, own, (int)old, (int)now);
        if (now == JOB_DEAD && snap_entry_version(state_txn(st)) >= RUNS_COUNT)
            summarise_run(st, own);
    }
    forget_dirty(st);
}

static int delete_version(struct state *st, const struct job *j)
{
    struct key k = key_of_version(j->ns, j->id, j->version);
    delete_plain(st, TABLE_JOB_SUBMISSIONS, &k);
    return delete_plain(st, TABLE_JOB_VERSIONS, &k);
}

/* The one that is to go: the oldest, unless it is the only stable one: then the one before it.
 * Those with a tag stay, and do not count. NULL: there are no more than `kept`. */
static const struct job *surplus(const struct state *st, const struct job *j, uint64_t kept)
{
    const struct job *oldest = NULL, *before = NULL, *stable = NULL;
    struct state_iter it;
    uint64_t n = 0;
    state_job_versions(&it, state_txn(st), j->ns, j->id);
    for (const struct job *v; (v = state_next(&it));) {
        if (v->tag)
            continue;
        n++;
        before = oldest;
        oldest = v;
        if (v->stable && !stable)
            stable = v;
    }
    return n <= kept ? NULL : oldest == stable && before ? before : oldest;
}

static void prune_versions(struct state *st, const struct job *j)
{
    uint64_t kept = st->versions_kept ? st->versions_kept : VERSIONS_KEPT;
    const struct job *old;
    while ((old = surplus(st, j, kept)))
        must(delete_version(st, old), "forgetting a job version");
    st->versions_kept = 0;
}

void state_keep_versions(struct state *st, uint64_t n)
{
    st->versions_kept = n;
}

/* The indexes and version of a job about to be stored over `old`, which may be NULL. */
static void number_job(const struct state *st, struct job *j, const struct job *old,
                       enum job_upsert how)
{
    uint64_t index = txn_index(st);
    j->create_index = old ? old->create_index : index;
    j->modify_index = index;
    if (!old || how == JOB_NEW_VERSION)
        j->job_modify_index = index;
    if (old && how == JOB_NEW_VERSION && j->version <= old->version)
        j->version = old->version + 1;
    if (how == JOB_NEW_VERSION)
        j->tag = NULL; /* it may be made from one that has it */
    job_number_work(j);
}

int state_upsert_job(struct state *st, const struct job *given, enum job_upsert how)
{
    struct key k = key_of_id(given->ns, given->id);
    if (k.n + sizeof(uint64_t) > STORE_KEY_MAX)
        return -ENAMETOOLONG;
    const struct job *old = table_data(state_txn(st), TABLE_JOBS, &k);
    int old_status = old ? old->status : -1;
    struct record *r = record_new(st->scratch, &job_schema, given);
    struct job *j = r->data;
    number_job(st, j, old, how);
    j->status = (int32_t)derive_status(st, j, false);
    must(put_version(st, r), "storing a job version");
    must(put_record(st, TABLE_JOBS, r), "storing a job");
    prune_versions(st, j);
    mark_required_disks(st, j);
    summarise_job(st, j);
    if (j->status != old_status)
        summarise_child(st, j, old_status, j->status);
    dirty_job(st, j->ns, j->id, false);
    return 0;
}

static void delete_versions(struct state *st, const char *ns, const char *id)
{
    for (;;) {
        struct state_iter it;
        state_job_versions(&it, state_txn(st), ns, id);
        const struct job *v = state_next(&it);
        if (!v)
            return;
        must(delete_version(st, v), "deleting a job version");
    }
}

int state_delete_job(struct state *st, const char *ns, const char *id)
{
    struct key k = key_of_id(ns, id);
    const struct job *j = table_data(state_txn(st), TABLE_JOBS, &k);
    if (!j)
        return -ENOENT;
    state_ref(j);
    /* For its parent a deleted child is a dead one. */
    if (j->status != JOB_DEAD)
        summarise_child(st, j, j->status, JOB_DEAD);
    delete_versions(st, j->ns, j->id);
    forget_claims(st, j->ns, j->id);
    forget_instances(st, j);
    delete_plain(st, TABLE_JOB_SUMMARIES, &k);
    delete_plain(st, TABLE_JOB_SCALING, &k);
    delete_plain(st, TABLE_PERIODIC_LAUNCHES, &k);
    int q = delete_plain(st, TABLE_JOBS, &k);
    state_unref(j);
    return q;
}

/* The job itself, if that is its version: older entries leave another status in the version. */
static const struct job *version_or_job(const struct state *st, const struct job *v)
{
    const struct job *current = state_get_job(state_txn(st), v->ns, v->id);
    return current && current->version == v->version ? current : v;
}

/* Stores a version anew, and the job too if that is its version. */
static int put_changed(struct state *st, const struct job *changed)
{
    const struct job *current = state_get_job(state_txn(st), changed->ns, changed->id);
    struct record *r = record_new(st->scratch, &job_schema, changed);
    ((struct job *)r->data)->modify_index = txn_index(st);
    must(put_version(st, r), "storing a job version");
    if (current && current->version == changed->version)
        return put_record(st, TABLE_JOBS, r);
    obj_unref(&r->obj);
    return 0;
}

int state_set_job_stable(struct state *st, const char *ns, const char *id, uint64_t version,
                         bool stable)
{
    const struct job *v = state_get_job_version(state_txn(st), ns, id, version);
    if (!v)
        return -ENOENT;
    if (v->stable == stable)
        return 0;
    struct job changed = *version_or_job(st, v);
    changed.stable = stable;
    return put_changed(st, &changed);
}

int state_tag_job_version(struct state *st, const struct job *v, const struct version_tag *tag)
{
    struct job changed = *version_or_job(st, v);
    changed.tag = (struct version_tag *)(uintptr_t)tag;
    return put_changed(st, &changed);
}

/* The summary is replaced and not changed in place, because an index depends on the wait. */
void state_set_job_wait(struct state *st, const struct job *j, const struct job_wait *w)
{
    const struct key k = key_of_id(j->ns, j->id);
    const struct job_summary *old = table_data(state_txn(st), TABLE_JOB_SUMMARIES, &k);
    if (!old || (!old->wait && !w))
        return;
    struct job_summary s = *old;
    s.wait = (struct job_wait *)w;
    must(upsert_plain(st, TABLE_JOB_SUMMARIES, &k, &s), "storing a job's wait");
    dirty_job(st, j->ns, j->id, false);
}
