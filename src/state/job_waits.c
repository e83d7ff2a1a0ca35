// SPDX-License-Identifier: Apache-2.0
#include "state/job_waits.h"

#include "model/launch.h"
#include "state/state_impl.h"

const struct job_wait *state_job_wait(const struct snap *v, const struct job *j)
{
    const struct job_summary *s =
        job_type_is_batch(j->type) ? state_get_job_summary(v, j->ns, j->id) : NULL;
    return s ? s->wait : NULL;
}

void state_queue(struct state_iter *it, const struct snap *v, const char *ns, const char *parent_id,
                 enum wait_state state)
{
    struct key k = key_of_id(ns, parent_id);
    k.n = key_be64(k.b, k.n, state);
    iter_key(it, v, TABLE_JOB_SUMMARIES, SUMMARIES_BY_QUEUE, &k);
}

int64_t state_dispatch_limit(const struct snap *v, const struct job *child)
{
    if (!child->dispatched || !child->parameterized || job_is_template(child))
        return 0;
    const struct job *parent = state_get_job(v, child->ns, child->parent_id);
    return (parent && job_awaits_dispatch(parent) ? parent : child)->parameterized->max_parallel;
}

const struct job *state_find_dispatched(const struct snap *v, const char *ns, const char *parent_id,
                                        const char *token)
{
    struct state_iter it;
    const struct job *j;
    if (isempty(token))
        return NULL;
    const struct key k = key_of_token(ns, parent_id, token);
    iter_key(&it, v, TABLE_JOBS, JOBS_BY_TOKEN, &k);
    while ((j = state_next(&it)) &&
           !(streq(j->idempotency_token, token) && has_prefix(j->id, parent_id) &&
             j->id[strlen(parent_id)] == '/'))
        ;
    return j;
}

static struct key key_of_dependency(uint64_t awaited, uint64_t waiting)
{
    struct key k = {0};
    k.n = key_be64(k.b, key_be64(k.b, 0, awaited), waiting);
    return k;
}

static const struct job_dependency *find_first(const struct snap *v, enum state_index index,
                                               uint64_t job)
{
    struct state_iter it;
    if (!snap_count(v, TABLE_JOB_DEPENDENCIES))
        return NULL;
    struct key k = {0};
    k.n = key_be64(k.b, 0, job);
    iter_key(&it, v, TABLE_JOB_DEPENDENCIES, index, &k);
    return state_next(&it);
}

const struct job_dependency *state_first_dependent(const struct snap *v, uint64_t awaited)
{
    return find_first(v, STATE_BY_ID, awaited);
}

const struct job_dependency *state_first_dependency(const struct snap *v, uint64_t waiting)
{
    return find_first(v, DEPENDENCIES_BY_WAITING, waiting);
}

bool state_job_awaits(const struct snap *v, const struct job *waiting, const struct job *awaited)
{
    const struct key k = key_of_dependency(awaited->create_index, waiting->create_index);
    return table_data(v, TABLE_JOB_DEPENDENCIES, &k);
}

void state_add_dependency(struct state *st, const struct job *waiting, const struct job *awaited)
{
    const struct job_dependency d = {awaited->create_index, waiting->create_index, waiting->ns,
                                     waiting->id};
    const struct key k = key_of_dependency(d.awaited, d.waiting);
    must(upsert_plain(st, TABLE_JOB_DEPENDENCIES, &k, &d), "storing a dependency");
}

void state_delete_dependency(struct state *st, const struct job_dependency *d)
{
    const struct key k = key_of_dependency(d->awaited, d->waiting);
    must(delete_plain(st, TABLE_JOB_DEPENDENCIES, &k), "deleting a dependency");
}

size_t state_count_touched_jobs(const struct state *st)
{
    return st->dirty.n;
}

const struct job *state_touched_job(const struct state *st, size_t i)
{
    const struct dirty_job *d = st->dirty.items[i];
    return state_data(snap_get(state_txn(st), TABLE_JOBS, str_n(d->key, d->n)));
}
