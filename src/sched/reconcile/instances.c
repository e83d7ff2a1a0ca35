// SPDX-License-Identifier: Apache-2.0
/* Gives the reconciler the records of the job's instances, and hides every ended allocation that
 * they do not name. No plan can then depend on an allocation that the collector may remove. */
#include "sched/reconcile/reconcile_impl.h"
#include "model/migration.h"

void read_instances(struct reconciler *r)
{
    cleanup_map struct map named = {0};
    OBJS_FOR (const struct instance, i, r->in->instances) {
        add_entry(r, &named, uuid_key(&i->alloc_id), i);
        add_entry(r, &named, uuid_key(&i->healthy_id), i);
    }
    OBJS_FOR (const struct allocation, x, r->in->allocs) {
        allocs_fetch_ahead(&r->in->allocs, x_i);
        const bool is_named = alloc_terminal(x) && map_get(&named, uuid_key(&x->id));
        if (is_named)
            add_entry(r, &r->named, uuid_key(&x->id), x);
        if (is_named || !alloc_client_terminal(x))
            add_object(r, &r->allocs, x);
    }
}

const struct instance *find_instance(struct reconciler *r, const char *name,
                                     const struct uuid *node, bool is_canary)
{
    const struct job *j = r->in->job;
    const struct instance like = {.job_create_index = j->create_index,
                                  .job_id = j->id,
                                  .name = name,
                                  .is_canary = is_canary,
                                  .node_id = node && is_everywhere(r) ? *node : (struct uuid){{0}}};
    return state_get_instance(r->in->snap, &like);
}

const struct instance *instance_of(struct reconciler *r, const struct allocation *x)
{
    return find_instance(r, x->name, &x->node_id, !is_everywhere(r) && alloc_is_canary(x));
}

const struct allocation *last_alloc_of(const struct reconciler *r, const struct instance *i)
{
    return i ? map_get(&r->named, uuid_key(&i->alloc_id)) : NULL;
}

/* A second run that has begun goes on to its end, because an interruption could leave its output
 * half written over that of the first. */
bool is_needless_run(const struct allocation *x)
{
    return !alloc_has_started(x) || !uuid_is_zero(&x->next_allocation) || alloc_should_migrate(x);
}

static const struct disk *disk_to_stay_with(struct reconciler *r, const struct place_request *p)
{
    const struct ephemeral_disk *wish = p->group->ephemeral_disk;
    if (is_everywhere(r) || p->node || !disk_is_taken_over(wish))
        return NULL;
    const struct instance *i = find_instance(r, p->name, NULL, p->canary);
    return i ? i->disk : NULL;
}

void put_disk_owners_first(struct reconciler *r)
{
    struct reconcile_result *out = r->out;
    struct place_request *all = NULL;
    size_t n = 0;
    for (size_t k = 0; k < out->n_place; k++) {
        struct place_request *p = &out->place[k];
        const struct disk *d = disk_to_stay_with(r, p);
        if (!d)
            continue;
        p->disk_node = &d->node_id;
        if (out->n_place == 1)
            return;
        all = all ?: check_oom(r, arena_array(r->a, struct place_request, 2 * out->n_place));
        p->is_placed = check_oom(r, arena_new_of(r->a, bool));
        if (!all)
            return;
        all[n] = *p;
        all[n++].is_disk_trial = true;
    }
    if (all) {
        memcpy(all + n, out->place, out->n_place * sizeof(*all));
        out->place = all;
        out->n_place += n;
    }
}
