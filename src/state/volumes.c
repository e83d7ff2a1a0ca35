// SPDX-License-Identifier: Apache-2.0
/* Reads and writes dynamic host volumes and their claims. A claim is deleted with its job or its
 * volume. */
#include <errno.h>

#include "state/state_impl.h"

const struct volume *state_get_volume(const struct snap *v, const struct uuid *id)
{
    struct key k = key_of_uuid(id);
    return table_data(v, TABLE_VOLUMES, &k);
}

const struct volume *state_volume_on(const struct snap *v, const struct node *n, const char *name)
{
    const struct host_volume *h = omap_get(&n->host_volumes, name);
    const struct volume *found = h && !uuid_is_zero(&h->id) ? state_get_volume(v, &h->id) : NULL;
    return found && uuid_eq(&found->node_id, &n->id) ? found : NULL; /* Ignores a stale copy. */
}

static enum revival revival_on(const struct volume *volume, const struct uuid *node_id)
{
    if (volume_is_being_located(volume))
        return REVIVAL_WAITS;
    return volume->unconfirmed || !uuid_eq(&volume->node_id, node_id) ? REVIVAL_ENDS
                                                                      : REVIVAL_STARTS;
}

enum revival state_revival_of(const struct snap *v, const struct allocation *x)
{
    const bool is_revived = x->create_index < snap_restored(v) && !alloc_terminal(x) && x->job;
    const struct task_group *g = is_revived ? job_find_group(x->job, x->task_group) : NULL;
    const struct node *n = group_has_host_volume(g) ? state_get_node(v, &x->node_id) : NULL;
    enum revival result = REVIVAL_STARTS;
    struct state_iter it;
    if (!n)
        return result;
    state_volumes_by_node(&it, v, &n->id);
    for (const struct volume *volume; (volume = state_next(&it));)
        if (volume_find_request(g, x->name, volume->name))
            result = MAX(result, revival_on(volume, &n->id));
    for (size_t i = 0; i < n->host_volumes.n; i++) {
        const struct host_volume *offer = n->host_volumes.items[i].value;
        const struct volume *volume = state_get_volume(v, &offer->id);
        if (volume && volume_find_request(g, x->name, volume->name))
            result = MAX(result, revival_on(volume, &n->id));
    }
    return result;
}

const struct volume_claim *state_get_volume_claim(const struct snap *v, const struct uuid *id)
{
    struct key k = key_of_uuid(id);
    return table_data(v, TABLE_VOLUME_CLAIMS, &k);
}

const struct volume_claim *state_volume_claim_of(const struct snap *v, const struct allocation *a,
                                                 const char *name)
{
    struct state_iter it;
    const struct volume_claim *c;
    state_claims_by_job(&it, v, a->ns, a->job_id);
    while ((c = state_next(&it)) && !(streq(c->alloc_name, a->name) && streq(c->volume_name, name)))
        ;
    return c;
}

/* --- writes --- */

static int64_t stored_volume_bytes(struct state *st, const struct key *k)
{
    const struct volume *v = table_data(state_txn(st), TABLE_VOLUMES, k);
    return v ? volume_quota_bytes(v) : 0;
}

int state_upsert_volume(struct state *st, const struct volume *v)
{
    struct key k = key_of_uuid(&v->id);
    int64_t growth = volume_quota_bytes(v) - stored_volume_bytes(st, &k);
    int r = upsert_plain(st, TABLE_VOLUMES, &k, v);
    if (r == 0)
        count_volumes(st, v->ns, growth);
    return r;
}

int state_delete_volume(struct state *st, const struct uuid *id)
{
    struct key k = key_of_uuid(id);
    const struct volume *v = state_get_volume(state_txn(st), id);
    if (!v)
        return -ENOENT;
    count_volumes(st, v->ns, -stored_volume_bytes(st, &k));
    for (;;) { /* A deletion invalidates the iterator, so start again each time. */
        struct state_iter it;
        state_claims_by_volume(&it, state_txn(st), id);
        const struct volume_claim *c = state_next(&it);
        if (!c)
            return delete_plain(st, TABLE_VOLUMES, &k);
        must(state_delete_volume_claim(st, &c->id), "removing a claim");
    }
}

int state_upsert_volume_claim(struct state *st, const struct volume_claim *c)
{
    struct key k = key_of_uuid(&c->id);
    return upsert_plain(st, TABLE_VOLUME_CLAIMS, &k, c);
}

int state_delete_volume_claim(struct state *st, const struct uuid *id)
{
    struct key k = key_of_uuid(id);
    return delete_plain(st, TABLE_VOLUME_CLAIMS, &k);
}

void forget_claims(struct state *st, const char *ns, const char *job_id)
{
    while (snap_count(state_txn(st), TABLE_VOLUME_CLAIMS)) {
        struct state_iter it;
        state_claims_by_job(&it, state_txn(st), ns, job_id);
        const struct volume_claim *c = state_next(&it);
        if (!c)
            return;
        must(state_delete_volume_claim(st, &c->id), "removing a claim");
    }
}
