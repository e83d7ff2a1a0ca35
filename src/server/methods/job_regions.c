// SPDX-License-Identifier: Apache-2.0
/* A registration has three rounds: read each region's version, plan the job in each region, and
 * register it with a version that is new to all of them. */
#include "server/methods/job_regions.h"

#include "model/diff.h"
#include "rpc/messages_job.h"
#include "rpc/messages_plan.h"

#define REGION_TIMEOUT (30 * NSEC_SEC)
#define UNCHANGED "No region was changed"

struct registering { /* Lives in the call's arena. */
    struct rpc_call *call;
    const struct job_register_args *args;
    uint64_t version;
    uint64_t *indexes; /* The job's modify index in each region, or 0. */
    bool unfinished;   /* The last deployment did not succeed everywhere, so it is repeated. */
};

static struct fanout *new_round(struct server *s, struct rpc_call *call,
                                const struct multiregion *m, const char *method, const char *ns)
{
    struct fanout *fo = fanout_new(s, m, method, ns, rpc_common_of(call)->auth_token);
    if (!fo)
        rpc_fail(call, 503, "out of memory");
    return fo;
}

static struct fanout *next_round(struct server *s, struct registering *g, const char *method)
{
    const struct job *j = g->args->job;
    return new_round(s, g->call, j->multiregion, method, j->ns);
}

/* If any region has failed, fails the call and returns true. */
static bool fail_on_error(struct rpc_call *call, struct fanout *fo, const char *outcome)
{
    for (size_t i = 0; i < fo->n; i++)
        if (fo->calls[i]->code) {
            rpc_fail(call, fo->calls[i]->code, "%s. Region \"%s\": %s", outcome,
                     rpc_common_of(fo->calls[i])->region, fo->calls[i]->err.text);
            return true;
        }
    return false;
}

static size_t local_index(const struct fanout *fo)
{
    size_t i = fo->n - 1;
    while (i && !streq(rpc_common_of(fo->calls[i])->region, fo->s->o->region))
        i--;
    return i;
}

static void on_written(void *ctx, struct fanout *fo)
{
    struct rpc_call *call = ctx;
    if (fail_on_error(call, fo,
                      "The change failed in at least one region, but may have been made in others"))
        return;
    if ((call->reply =
             model_copy(call->method->reply, call->arena, fo->calls[local_index(fo)]->reply)))
        rpc_finish(call);
    else
        rpc_fail(call, 503, "out of memory");
}

static bool has_changes(const struct fanout *plans)
{
    for (size_t i = 0; i < plans->n; i++) {
        const struct job_plan_reply *p = plans->calls[i]->reply;
        if (!p->diff || p->diff->type != DIFF_NONE)
            return true;
    }
    return false;
}

static void on_plans(void *ctx, struct fanout *plans)
{
    struct registering *g = ctx;
    struct fanout *fo =
        fail_on_error(g->call, plans, UNCHANGED) ? NULL : next_round(plans->s, g, "Job.Register");
    if (!fo)
        return;
    g->args->job->version = g->version;
    for (size_t i = 0; i < fo->n; i++) {
        struct job_register_args *args = fo->calls[i]->args;
        const struct rpc_common c = args->c;
        *args = *g->args;
        args->c = c;
        args->job = model_copy(&job_schema, fo->calls[i]->arena, g->args->job);
        args->enforce_index = args->this_region = true;
        args->job_modify_index = g->indexes[i];
        args->joint = g->unfinished || has_changes(plans);
    }
    fanout_send(fo, REGION_TIMEOUT, on_written, g->call);
}

static void on_jobs(void *ctx, struct fanout *jobs)
{
    struct registering *g = ctx;
    if (fail_on_error(g->call, jobs, UNCHANGED))
        return;
    for (size_t i = 0; i < jobs->n; i++) {
        const struct job *old = ((const struct job_reply *)jobs->calls[i]->reply)->job;
        g->indexes[i] = old ? old->job_modify_index : 0;
        g->unfinished |= old && !old->stable;
        g->version = MAX(g->version, old ? old->version + 1 : 0);
    }
    struct err err;
    if (g->args->enforce_index &&
        fsm_check_job_index(g->args->job_modify_index, g->indexes[local_index(jobs)], &err) < 0) {
        rpc_fail(g->call, 500, "%s", err.text);
        return;
    }
    struct fanout *fo = next_round(jobs->s, g, "Job.Plan");
    if (!fo)
        return;
    for (size_t i = 0; i < fo->n; i++) {
        struct job_plan_args *args = fo->calls[i]->args;
        args->job = model_copy(&job_schema, fo->calls[i]->arena, g->args->job);
        args->diff = true;
    }
    fanout_send(fo, REGION_TIMEOUT, on_plans, g);
}

void register_in_regions(struct server *s, struct rpc_call *call)
{
    const struct job_register_args *args = call->args;
    struct registering *g = arena_new_of(call->arena, struct registering);
    uint64_t *indexes = arena_array(call->arena, uint64_t, args->job->multiregion->regions.n);
    if (!g || !indexes) {
        rpc_fail(call, 503, "out of memory");
        return;
    }
    const struct multiregion *m = args->job->multiregion;
    for (size_t i = 0; i < m->regions.n; i++) /* Each entry would cost a copy of the job. */
        if (multiregion_find(m, multiregion_name(m, i)) != (int)i) {
            rpc_fail(call, 400, "multiregion: region \"%s\" is listed twice",
                     nonull(multiregion_name(m, i)));
            return;
        }
    *g = (struct registering){.call = call, .args = args, .indexes = indexes};
    struct fanout *fo = next_round(s, g, "Job.GetJob");
    if (!fo)
        return;
    for (size_t i = 0; i < fo->n; i++)
        ((struct job_args *)fo->calls[i]->args)->job_id = args->job->id;
    fanout_send(fo, REGION_TIMEOUT, on_jobs, g);
}

void stop_in_regions(struct server *s, struct rpc_call *call, const struct multiregion *m)
{
    const struct job_deregister_args *given = call->args;
    struct fanout *fo = new_round(s, call, m, "Job.Deregister", given->c.ns);
    if (!fo)
        return;
    for (size_t i = 0; i < fo->n; i++) {
        struct job_deregister_args *args = fo->calls[i]->args;
        const struct rpc_common c = args->c;
        *args = *given;
        args->c = c;
        args->global = false;
    }
    fanout_send(fo, REGION_TIMEOUT, on_written, call);
}
