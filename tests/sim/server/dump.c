// SPDX-License-Identifier: Apache-2.0
/* What the state looks like where the first failure is, for whoever has to explain it. */
#include <stdio.h>

#include "model/csi.h"
#include "model/deployment.h"
#include "model/move.h"
#include "tests/sim/server/world.h"
#include "model/ending.h"

static size_t host_number(const struct world *w, const struct uuid *node_id)
{
    const struct host *h = world_find_host(w, node_id);
    return h ? h->number : w->n_hosts;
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

static void dump_instance(const struct instance *i)
{
    printf("instance %s job %llu: %.8s is %s (%s) in v%llu", i->name,
           (unsigned long long)i->job_create_index, UUID_Z(&i->alloc_id),
           enum_text(&instance_result_texts, i->result),
           enum_text(&stop_reason_texts, i->stop_reason), (unsigned long long)i->job_version);
    if (i->disk)
        printf("; disk %.8s%s", UUID_Z(&i->disk->id), i->disk->is_required ? " is required" : "");
    OBJS_FOR (const struct disk, d, i->kept)
        printf("; kept %.8s (%s)", UUID_Z(&d->id), d->loss);
    printf("\n");
}

static void dump_eval(const struct evaluation *e)
{
    printf("eval %.8s %s %s %s previous %.8s, entries %llu..%llu, snapshot %llu\n", UUID_Z(&e->id),
           e->job_id, e->triggered_by, enum_text(&eval_status_texts, e->status),
           UUID_Z(&e->previous_eval), (unsigned long long)e->create_index,
           (unsigned long long)e->modify_index, (unsigned long long)e->snapshot_index);
    for (size_t i = 0; i < e->failed_tg_allocs.n; i++) {
        const struct alloc_metric *m = e->failed_tg_allocs.items[i].value;
        printf("  %s has failed: %s; %s; %zu quota limits\n", e->failed_tg_allocs.items[i].key,
               m->constraint_filtered.n ? m->constraint_filtered.items->key : "no filter",
               m->dimension_exhausted.n ? m->dimension_exhausted.items->key : "nothing exhausted",
               m->quota_exhausted.n);
    }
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

static void print_move(const struct world *w, const struct move *m)
{
    const struct move_instance *i = m->instances.n ? m->instances.items[0] : NULL;
    printf("move %.8s of %s with %zu volumes from host %zu to %zu is %s (%s) %s", UUID_Z(&m->id),
           i ? i->name : "nothing", m->volumes.n, host_number(w, &m->source_id),
           host_number(w, &m->target_id), enum_text(&move_step_texts, m->step),
           enum_text(&move_wait_texts, m->wait), nonull(m->reason));
}

static void print_volume(const struct world *w, const struct volume *v)
{
    printf("volume %.8s %s on host %zu is %s %s %s", UUID_Z(&v->id), nonull(v->name),
           host_number(w, &v->node_id), nonull(v->state), nonull(v->unfinished),
           nonull(v->failure));
    printf("%s%s", v->unconfirmed ? " (unconfirmed)" : "",
           isempty(v->conflict) ? "" : " (conflict)");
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
    state_iter_all(&it, snap, TABLE_INSTANCES);
    while ((o = state_next(&it)))
        dump_instance(o);
    state_iter_all(&it, snap, TABLE_VOLUMES);
    for (; (o = state_next(&it)); printf("\n"))
        print_volume(w, o);
    state_iter_all(&it, snap, TABLE_MOVES);
    for (; (o = state_next(&it)); printf("\n"))
        print_move(w, o);
    state_unpin(snap);
}

bool world_tracing;

static void trace_plan(const struct world *w, const struct command *c)
{
    printf(" of %s v%llu for eval %.8s", c->plan.job_id, (unsigned long long)c->plan.job_version,
           UUID_Z(&c->plan.eval_id));
    OBJS_FOR (const struct stop_record, s, c->plan.stops)
        printf("; stop %.8s (%s)", UUID_Z(&s->id),
               enum_text(&stop_reason_texts, stop_record_reason(s)));
    OBJS_FOR (const struct allocation, a, c->plan.placed) {
        printf("; place %.8s %s on host %zu after %.8s%s%s", UUID_Z(&a->id), a->name,
               host_number(w, &a->node_id), UUID_Z(&a->previous_allocation),
               alloc_is_canary(a) ? " as a canary" : "",
               streq(a->node_name, ROGUE) ? " (rogue)" : "");
        for (size_t i = 0; i < a->preempted_allocations.n; i++)
            printf(", preempting %.8s", UUID_Z(&a->preempted_allocations.items[i]));
        for (size_t i = 0; i < alloc_awaited(a).n; i++)
            printf(", awaiting %.8s", UUID_Z(&alloc_awaited(a).items[i]));
    }
    for (size_t i = 0; i < c->plan.inplace.n; i++)
        printf("; update %.8s in place", UUID_Z(&c->plan.inplace.items[i]));
    for (size_t i = 0; i < c->plan.resizes.n; i++)
        printf("; resize %.8s", UUID_Z(&c->plan.resizes.items[i]));
    for (size_t i = 0; i < c->plan.unknown.n; i++)
        printf("; mark %.8s unknown", UUID_Z(&c->plan.unknown.items[i]));
    printf("%s%s", c->plan.begun ? "; begin a deployment" : "",
           c->plan.deployed ? "; complete the deployment" : "");
}

static void trace_job(const struct job *j)
{
    printf(" %s/%s", j->ns, j->id);
    OBJS_FOR (const struct task_group, g, j->task_groups) {
        printf("; %s: count %lld, %lld canaries", g->name, (long long)g->count,
               g->update ? (long long)MAX(g->update->canary, (int64_t)0) : 0);
        for (size_t i = 0; i < g->volumes.n; i++)
            printf(", volume %s", g->volumes.items[i].key);
    }
}

static void trace_sync(const struct instance_sync *sync)
{
    OBJS_FOR (const struct instance_report, report, sync->reports)
        printf("; %.8s has status %lld%s%s", UUID_Z(&report->alloc_id),
               (long long)report->disk_status, report->finished_job_index ? ", finished" : "",
               isempty(report->deletion) ? "" : ", deleted");
    if (sync->claim)
        printf("; %.8s claims %.8s %s", UUID_Z(&sync->claim->alloc_id),
               UUID_Z(&sync->claim->source), nonull(sync->claim->loss));
}

static void trace_transition(const struct world *w, const struct command *c)
{
    for (size_t i = 0; i < c->alloc_transition.ids.n; i++)
        printf(" %.8s in mode %d", UUID_Z(&c->alloc_transition.ids.items[i]),
               c->alloc_transition.transition ? (int)c->alloc_transition.transition->migrate_mode
                                              : -1);
    OBJS_FOR (const struct move, m, c->alloc_transition.moves) {
        printf("; ");
        print_move(w, m);
    }
    OBJS_FOR (const struct reservation, r, c->alloc_transition.reserved)
        printf("; reserve %s on host %zu", r->name, host_number(w, &r->node_id));
    OBJS_FOR (const struct reservation, r, c->alloc_transition.released)
        printf("; release %s", r->name);
}

static void trace_claim(const struct world *w, const struct csi_claim *c, const char *step)
{
    printf("; claim %.8s of %.8s on %s at host %zu is %s", UUID_Z(&c->id), UUID_Z(&c->alloc_id),
           c->volume_id, host_number(w, &c->node_id), step);
}

static void trace_claims(const struct world *w, const struct command *c)
{
    OBJS_FOR (const struct csi_claim, claim, c->csi_claims.stored)
        trace_claim(w, claim, enum_text(&csi_step_texts, claim->step));
    OBJS_FOR (const struct csi_claim, claim, c->csi_claims.deleted)
        trace_claim(w, claim, "deleted");
    OBJS_FOR (const struct csi_report, report, c->csi_claims.reports)
        printf("; claim %.8s reports %s", UUID_Z(&report->claim_id),
               isempty(report->failure) ? "success" : report->failure);
}

static void trace_record(const struct world *w, const struct command *c)
{
    switch (c->type) {
    case CMD_PLAN:
        trace_plan(w, c);
        break;
    case CMD_JOB_REGISTER:
        trace_job(c->job_register.job);
        break;
    case CMD_ALLOC_CLIENT:
        OBJS_FOR (const struct allocation, a, c->alloc_client.allocs)
            printf("; %.8s is %s", UUID_Z(&a->id),
                   enum_text(&alloc_client_texts, a->client_status));
        break;
    case CMD_ALLOC_TRANSITION:
        trace_transition(w, c);
        break;
    case CMD_VOLUME:
        printf(" operation %d ", c->volume.op);
        if (c->volume.object)
            print_volume(w, c->volume.object);
        OBJS_FOR (const struct volume, v, c->volume.companions) {
            printf("; ");
            print_volume(w, v);
        }
        break;
    case CMD_CSI_CLAIMS:
        trace_claims(w, c);
        break;
    case CMD_NODE_REGISTER:
        printf(" host %zu", host_number(w, &c->node_register.node->id));
        OBJS_FOR (const struct csi_claim, claim, c->node_register.node->csi_mounts)
            trace_claim(w, claim, "listed");
        break;
    case CMD_NODE_PURGE:
        printf(" host %zu", host_number(w, &c->node_purge.id));
        break;
    case CMD_REAP:
        for (size_t i = 0; i < c->reap.nodes.n; i++)
            printf("; host %zu", host_number(w, &c->reap.nodes.items[i]));
        break;
    case CMD_NODE_STATUS:
        printf(" host %zu is %s%s", host_number(w, &c->node_status.id),
               enum_text(&node_status_texts, c->node_status.status),
               c->node_status.held ? ", held" : "");
        break;
    case CMD_NODE_DRAIN:
        printf(" host %zu", host_number(w, &c->node_drain.id));
        if (c->node_drain.strategy)
            printf(", deadline %lld s", (long long)(c->node_drain.strategy->deadline / NSEC_SEC));
        break;
    case CMD_SERVICES:
        OBJS_FOR (const struct service_registration, r, c->services.stored)
            printf("; register %s", r->id);
        OBJS_FOR (const struct job_ref, ref, c->services.deleted)
            printf("; delete %s", ref->id);
        break;
    case CMD_INSTANCE_SYNC:
        printf(" host %zu", host_number(w, &c->instance_sync.node_id));
        trace_sync(&c->instance_sync);
        break;
    case CMD_DISK:
        printf(" %.8s is %s", UUID_Z(&c->disk.id), c->disk.restores ? "restored" : "released");
        break;
    case CMD_DEPLOYMENT:
        printf(" %.8s, event %d", UUID_Z(&c->deployment.id), c->deployment.event);
        break;
    default:
        break;
    }
}

static void print_time(const struct world *w)
{
    printf("%9.3f ", (double)(w->v.now % (10000 * NSEC_SEC)) / NSEC_SEC);
}

void world_trace_event(const struct world *w, const char *fmt, ...)
{
    va_list ap;
    if (!world_tracing)
        return;
    print_time(w);
    va_start(ap, fmt);
    vprintf(fmt, ap);
    va_end(ap);
    printf("\n");
}

void world_trace(const struct world *w, const struct command *c)
{
    if (!world_tracing)
        return;
    print_time(w);
    printf("entry %llu: %s", (unsigned long long)w->v.index + 1, command_kind(c->type)->text);
    trace_record(w, c);
    OBJS_FOR (const struct evaluation, e, c->evals)
        printf("; eval %.8s of %s (%s) is %s", UUID_Z(&e->id), e->job_id, e->triggered_by,
               enum_text(&eval_status_texts, e->status));
    printf("%s\n", w->quiet ? " [quiet]" : "");
}
