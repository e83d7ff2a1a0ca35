// SPDX-License-Identifier: Apache-2.0
/* The cost of a queue of dispatched jobs when there is capacity for two at a time. It runs the
 * leader's scheduling and the state machine in virtual time, so the counts do not depend on the
 * machine.
 *
 *     bench-queue [RUNS...]       the default is 400 4000 */
#include <stdio.h>
#include <time.h>

#include "tests/unit/server/leader.h"

static void on_applied(void *ctx, int r, const struct fsm_result *result)
{
    if (r < 0 || result->code)
        abort();
}

static void apply_command(struct leader *l, struct command *c)
{
    cleanup_buf struct buf entry = {0};
    c->now = l->v.now;
    command_encode(c, COMMAND_VERSION, &entry);
    if (l->v.env.propose(&l->v.env, entry.p, entry.n, on_applied, NULL) < 0)
        abort();
    venv_run(&l->v, l->v.now + 10 * NSEC_MSEC);
}

static void register_node_and_parent(struct leader *l)
{
    struct command *node = fx_command(l->f, CMD_NODE_REGISTER),
                   *job = fx_command(l->f, CMD_JOB_REGISTER);
    struct job *j = job->job_register.job = fx_job(l->f, "work", 1);
    j->type = JOB_BATCH;
    j->parameterized = model_new(&parameterized_schema, l->f->a);
    node->node_register.node = fx_node(l->f, 1);
    apply_command(l, node);
    apply_command(l, job);
}

static void dispatch_job(struct leader *l, size_t n)
{
    struct command *c = fx_command(l->f, CMD_DISPATCH);
    struct evaluation *e = fx_eval(l->f, 1, arena_printf(l->f->a, "work/dispatch-%zu", n));
    env_uuid(&l->v.env, &e->id);
    e->type = JOB_BATCH;
    c->launch.ns = "default";
    c->launch.job_id = "work";
    c->launch.job_modify_index = state_get_job(fx_snap(l->f), "default", "work")->job_modify_index;
    c->launch.with.payload = str_of(e->job_id);
    objs_add(l->f->a, &c->evals, e);
    apply_command(l, c);
}

static void report_alloc_status(struct leader *l, struct uuid id, int32_t status)
{
    struct command *c = fx_command(l->f, CMD_ALLOC_CLIENT);
    struct allocation *u = model_new(&allocation_schema, l->f->a);
    u->id = id;
    u->client_status = status;
    objs_add(l->f->a, &c->alloc_client.allocs, u);
    apply_command(l, c);
}

struct placements {
    VEC(struct uuid) ids;
};

static void record_placements(void *ctx, const struct command *c, const struct fsm_result *r)
{
    struct placements *placed = ctx;
    if (c->type == CMD_PLAN && !r->code && !r->dropped)
        OBJS_FOR (const struct allocation, x, c->plan.placed)
            if (vec_push(&placed->ids, x->id) < 0)
                abort();
}

/* Returns whether every run has completed. Each start and each end is a report of its own. */
static bool measure_queue(size_t runs)
{
    struct leader l;
    struct placements placed = {0};
    const clock_t start = clock();
    size_t done = 0, bytes = 0;
    leader_open(&l);
    l.v.after = record_placements;
    l.v.ctx = &placed;
    register_node_and_parent(&l);
    for (size_t i = 0; i < runs; i++)
        dispatch_job(&l, i);
    for (; done < placed.ids.n; done++) {
        report_alloc_status(&l, placed.ids.items[done], ALLOC_RUNNING);
        report_alloc_status(&l, placed.ids.items[done], ALLOC_COMPLETE);
    }
    for (size_t i = 0; i < l.v.log.n; i++)
        bytes += l.v.log.items[i].n;
    printf("%6zu runs %8zu entries %6.1f for each run %7.1f MB %6.2f s of CPU\n", done, l.v.log.n,
           (double)l.v.log.n / (double)runs, (double)bytes / 1e6,
           (double)(clock() - start) / CLOCKS_PER_SEC);
    vec_free(&placed.ids);
    leader_close(&l);
    return done == runs;
}

int main(int argc, char **argv)
{
    bool ok = argc > 1 || (measure_queue(400) && measure_queue(4000));
    for (int i = 1; ok && i < argc; i++) {
        uint64_t runs;
        ok = parse_u64(str_of(argv[i]), &runs) == 0 && runs > 0 && measure_queue(runs);
    }
    return ok ? 0 : 1;
}
