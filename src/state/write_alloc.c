// SPDX-License-Identifier: Apache-2.0
#include <errno.h>

#include "state/alloc_record.h"
#include "model/deployment.h"
#include "model/instance.h"
#include "model/migration.h"
#include "model/rebalance.h"
#include "state/moves.h"

static bool is_job_of(const struct job *j, const struct allocation *a)
{
    return j && j->version == a->job_version &&
           (!a->job_create_index || a->job_create_index == j->create_index);
}

const struct job *state_job_of_alloc(const struct snap *v, const struct allocation *a)
{
    const struct allocation *other = NULL;
    if (!uuid_is_zero(&a->previous_allocation) && !state_get_alloc(v, &a->id))
        other = state_get_alloc(v, &a->previous_allocation);
    if (other && is_job_of(other->job, a))
        return other->job;
    const struct job *j = state_get_job_version(v, a->ns, a->job_id, a->job_version);
    if (is_job_of(j, a) || snap_entry_version(v) < 6)
        return is_job_of(j, a) ? j : NULL;
    struct state_iter it;
    state_allocs_by_job(&it, v, a->ns, a->job_id);
    while ((other = state_next(&it)) && !is_job_of(other->job, a))
        ;
    return other ? other->job : NULL;
}

const struct job *state_job_of_reservation(const struct snap *v, const struct reservation *r)
{
    return state_job_of_alloc(v, &(struct allocation){.ns = r->ns,
                                                      .job_id = r->job_id,
                                                      .job_version = r->job_version,
                                                      .job_create_index = r->job_create_index});
}

/* Links the predecessor to its replacement. */
static void link_previous(struct state *st, const struct allocation *a)
{
    if (uuid_is_zero(&a->previous_allocation))
        return;
    struct key k = key_of_uuid(&a->previous_allocation);
    struct allocation *previous = own_data(st, TABLE_ALLOCS, &k);
    if (!previous)
        return;
    previous->next_allocation = a->id;
    previous->modify_index = txn_index(st);
    if (snap_entry_version(state_txn(st)) >= INSTANCE_FORMAT && alloc_adopts_disk_of(a, previous)) {
        previous->has_adopted_disk = true;
        previous->alloc_modify_index = txn_index(st); /* Its node must keep the directory. */
    }
}

/* Returns whether the allocation has kept its place, and all its replacements have been stopped.
 * That happens after a reconnect or an abandoned handover. It must then not end as a replaced one.
 */
static bool has_outlived_replacements(const struct snap *v, const struct allocation *a)
{
    if (uuid_is_zero(&a->next_allocation) || alloc_is_replaced(a) || alloc_is_handing_over(a) ||
        snap_entry_version(v) < REBALANCE_FORMAT)
        return false;
    const struct allocation *x = state_get_alloc(v, &a->next_allocation);
    struct state_iter it;
    if (x && !alloc_terminal(x))
        return false;
    /* Garbage collection may have broken the chain of replacements. */
    state_allocs_by_job(&it, v, a->ns, a->job_id);
    while ((x = state_next(&it)))
        if (x->create_index > a->create_index && x->desired_status == ALLOC_RUN &&
            streq(x->name, a->name) && !alloc_is_canary(x) &&
            (!alloc_terminal(x) || uuid_is_zero(&x->next_allocation)))
            return false;
    return true;
}

/* The indexes of an allocation about to be stored over `old`, which may be NULL. */
static void number_alloc(const struct state *st, struct allocation *a, const struct allocation *old,
                         bool by_client)
{
    uint64_t index = txn_index(st);
    a->create_index = old ? old->create_index : index;
    a->modify_index = index;
    a->alloc_modify_index = by_client && old ? old->alloc_modify_index : index;
    if (!old && a->deployment_status)
        a->deployment_status->modify_index = index;
}

static bool is_given_up(const struct allocation *a)
{
    return a->desired_status != ALLOC_RUN || a->client_status == ALLOC_LOST ||
           a->client_status == ALLOC_UNKNOWN;
}

/* A node reports its allocations again after a restart, so modify_time does not date their stop. */
static void record_stop_time(struct state *st, struct allocation *a, const struct allocation *old)
{
    enum { STOP_TIME_FORMAT = 12 };
    if (!old || !is_given_up(a) || snap_entry_version(state_txn(st)) < STOP_TIME_FORMAT)
        a->stop_time = 0;
    else
        a->stop_time = is_given_up(old) ? old->stop_time : a->modify_time;
}

static int put_alloc(struct state *st, const struct allocation *given, bool by_client)
{
    struct key k = key_of_uuid(&given->id);
    const struct allocation *old = table_data(state_txn(st), TABLE_ALLOCS, &k);
    const struct job *job =
        old && is_job_of(old->job, given) ? old->job : state_job_of_alloc(state_txn(st), given);
    if (!job || (by_client && !old))
        return -ENOENT;
    state_ref(old);
    struct record *r = alloc_record_new(st, given, old, job);
    struct allocation *a = r->data;
    a->job_create_index = job->create_index;
    number_alloc(st, a, old, by_client);
    record_stop_time(st, a, old);
    if (old && a->client_status != ALLOC_UNKNOWN && has_outlived_replacements(state_txn(st), old))
        a->next_allocation = (struct uuid){{0}};
    deploy_alloc(st, old, a);
    int q = put_record(st, TABLE_ALLOCS, r);
    if (q == 0) {
        summarise_alloc(st, old, a);
        count_alloc(st, old, a);
        if (!old)
            link_previous(st, a);
        note_instance(st, old, a);
        if (old && !alloc_terminal(old) && alloc_terminal(a))
            state_reserve_share_of(st, a);
        if (alloc_client_terminal(a))
            forget_services(st, &a->id);
        dirty_job(st, a->ns, a->job_id, false);
    }
    state_unref(old);
    return q;
}

int state_upsert_alloc(struct state *st, const struct allocation *a)
{
    return put_alloc(st, a, false);
}

int state_update_alloc_from_client(struct state *st, const struct allocation *a)
{
    return put_alloc(st, a, true);
}

int state_delete_alloc(struct state *st, const struct uuid *id)
{
    struct key k = key_of_uuid(id);
    const struct allocation *old = table_data(state_txn(st), TABLE_ALLOCS, &k);
    if (!old)
        return -ENOENT;
    state_ref(old);
    forget_services(st, id);
    int q = delete_plain(st, TABLE_ALLOCS, &k);
    summarise_alloc(st, old, NULL);
    count_alloc(st, old, NULL);
    dirty_job(st, old->ns, old->job_id, false);
    state_unref(old);
    return q;
}
