// SPDX-License-Identifier: Apache-2.0
/* What the state looks like where the first failure is, for whoever has to explain it. */
#include <stdio.h>

#include "model/deployment.h"
#include "tests/sim/server/world.h"

static size_t host_number(const struct world *w, const struct uuid *node_id)
{
    size_t i = 0;
    while (i < w->n_hosts && !uuid_eq(&w->hosts[i].id, node_id))
        i++;
    return i;
}

static void dump_alloc(const struct world *w, const struct allocation *a)
{
    printf(
        "alloc %.8s %s job %llu v%llu host %zu %s %s eval %.8s prev %.8s next %.8s followup %.8s, "
        "deployment %.8s health %d, entries %llu..%llu\n",
        UUID_Z(&a->id), a->name, (unsigned long long)a->job_create_index,
        (unsigned long long)a->job_version, host_number(w, &a->node_id),
        enum_text(&alloc_desired_texts, a->desired_status),
        enum_text(&alloc_client_texts, a->client_status), UUID_Z(&a->eval_id),
        UUID_Z(&a->previous_allocation), UUID_Z(&a->next_allocation), UUID_Z(&a->followup_eval_id),
        UUID_Z(&a->deployment_id), deployment_health_of(a), (unsigned long long)a->create_index,
        (unsigned long long)a->modify_index);
}

static void dump_eval(const struct evaluation *e)
{
    printf("eval %.8s %s %s %s previous %.8s, entries %llu..%llu, snapshot %llu\n", UUID_Z(&e->id),
           e->job_id, e->triggered_by, enum_text(&eval_status_texts, e->status),
           UUID_Z(&e->previous_eval), (unsigned long long)e->create_index,
           (unsigned long long)e->modify_index, (unsigned long long)e->snapshot_index);
}

static void dump_job(const struct snap *snap, const struct job *j)
{
    const struct deployment *d = state_latest_deployment(snap, j->ns, j->id);
    printf("job %s %llu v%llu%s", j->id, (unsigned long long)j->create_index,
           (unsigned long long)j->version, j->stop ? ", stopped" : "");
    if (d)
        printf(", deployment of v%llu: %s (%s), entries %llu..%llu",
               (unsigned long long)d->job_version, enum_text(&deployment_status_texts, d->status),
               nonull(d->status_description), (unsigned long long)d->create_index,
               (unsigned long long)d->modify_index);
    for (size_t i = 0; d && i < d->task_groups.n; i++) {
        const struct deployment_state *s = d->task_groups.items[i].value;
        printf("; %s: %lld of %lld healthy", d->task_groups.items[i].key, (long long)s->healthy,
               (long long)s->desired_total);
    }
    printf("\n");
}

void world_dump(const struct world *w)
{
    struct snap *snap = state_pin(w->v.state);
    struct state_iter it;
    const void *o;
    state_iter_all(&it, snap, TABLE_JOBS);
    while ((o = state_next(&it)))
        dump_job(snap, o);
    state_iter_all(&it, snap, TABLE_EVALS);
    while ((o = state_next(&it)))
        dump_eval(o);
    state_iter_all(&it, snap, TABLE_ALLOCS);
    while ((o = state_next(&it)))
        dump_alloc(w, o);
    state_unpin(snap);
}
