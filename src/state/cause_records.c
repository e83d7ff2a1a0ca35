// SPDX-License-Identifier: Apache-2.0
#include "state/cause_records.h"

#include "state/state_impl.h"

const struct cause_record *state_get_cause_record(const struct snap *v, const char *ns,
                                                  const char *job_id)
{
    if (!snap_count(v, TABLE_CAUSE_RECORDS))
        return NULL;
    const struct key k = key_of_id(ns, job_id);
    const struct cause_record *r = table_data(v, TABLE_CAUSE_RECORDS, &k);
    if (!r)
        return NULL;
    const struct job *j = table_data(v, TABLE_JOBS, &k);
    if (j)
        return j->create_index == r->job_create_index ? r : NULL;
    /* The default namespace cannot be deleted, but it is stored only once it is changed. */
    const struct namespace *n = state_get_namespace(v, ns);
    return n && (n->create_index <= r->job_create_index || streq(ns, "default")) ? r : NULL;
}

void state_upsert_cause_record(struct state *st, const struct cause_record *r)
{
    const struct key k = key_of_id(r->ns, r->job_id);
    upsert_plain(st, TABLE_CAUSE_RECORDS, &k, r);
}

void state_delete_cause_record(struct state *st, const char *ns, const char *job_id)
{
    const struct key k = key_of_id(ns, job_id);
    delete_plain(st, TABLE_CAUSE_RECORDS, &k);
}
