// SPDX-License-Identifier: Apache-2.0
#include "server/regions/region_watch.h"

#include "base/hash.h"
#include "rpc/messages_deployment.h"
#include "rpc/messages_job.h"
#include "server/controllers/deployments.h"
#include "server/regions/fanout.h"
#include "server/write.h"

#define POLL_INTERVAL NSEC_SEC
#define QUERY_TIMEOUT (10 * NSEC_SEC)

struct region_watch {
    struct server *s; /* NULL once stopped. The last response then frees the watch. */
    struct store_listener listener;
    struct env_timer *timer;
    struct map queries; /* A struct status_query for each deployment ID. */
    nsec_t quiet_until; /* Warnings about unreachable regions pause until this monotonic time. */
};

struct status_query {
    struct region_watch *w;
    struct uuid deployment;
};

static int32_t remote_status(struct region_watch *w, struct rpc_call *call,
                             const struct deployment *d)
{
    const struct deployments_reply *reply = call->reply;
    const struct deployment *peer = call->code ? NULL : multiregion_peer(&reply->deployments, d);
    nsec_t now = w->s->env->mono(w->s->env);
    if (call->code && now >= w->quiet_until) {
        log_warn("server", "the deployment of job %s cannot query region %s: %s", d->job_id,
                 rpc_common_of(call)->region, call->err.text);
        w->quiet_until = now + NSEC_MIN;
    }
    return peer ? peer->status : REGION_UNKNOWN;
}

/* Returns NULL if the deployment has ended or is not a multi-region one. */
static const struct job *multiregion_job(const struct snap *snap, const struct deployment *d)
{
    bool counts = d && d->multiregion && !deployment_terminal(d);
    const struct job *j = counts ? state_get_job(snap, d->ns, d->job_id) : NULL;
    return j && j->multiregion && deployment_is_of(d, j) ? j : NULL;
}

/* A failed write is retried by the next poll. */
static void advance_deployment(struct region_watch *w, const struct uuid *id, struct fanout *fo)
{
    struct server *s = w->s;
    struct arena *a = fo->calls[0]->arena;
    cleanup_snap struct snap *snap = state_pin(s->state);
    const struct deployment *d = state_get_deployment(snap, id);
    const struct job *j = multiregion_job(snap, d);
    int own = j ? multiregion_find(j->multiregion, s->o->region) : -1;
    int32_t *statuses = arena_array(a, int32_t, fo->n);
    if (own < 0 || !statuses)
        return;
    for (size_t i = 0; i < fo->n; i++)
        statuses[i] = i == (size_t)own ? d->status : remote_status(w, fo->calls[i], d);
    int e = multiregion_next(j->multiregion, statuses, (size_t)own);
    uint64_t seed[2] = {s->env->random(s->env), s->env->random(s->env)};
    struct command *c = e < 0 ? NULL
                              : deployment_command(a, seed,
                                                   &(struct deployment_options){
                                                       (uint64_t)s->settings->job_tracked_versions},
                                                   d, j, (enum deployment_event)e);
    if (!c)
        return;
    c->now = server_stamp(s);
    if (e == DEPLOYMENT_FAIL)
        deployment_set_failure(a, snap, d, c, DEPLOYMENT_FAILED_BY_PEER, job_auto_reverts(j, NULL));
    (void)server_write_internal(s, c);
}

static void free_if_stopped(struct region_watch *w)
{
    if (w->s || w->queries.n)
        return;
    map_free(&w->queries);
    free(w);
}

static void on_responses(void *ctx, struct fanout *fo)
{
    cleanup_free struct status_query *q = ctx;
    if (q->w->s)
        advance_deployment(q->w, &q->deployment, fo);
    map_del(&q->w->queries, uuid_key(&q->deployment));
    free_if_stopped(q->w);
}

static void query_regions(struct region_watch *w, const struct deployment *d, const struct job *j)
{
    struct fanout *fo =
        fanout_new(w->s, j->multiregion, "Job.Deployments", j->ns, w->s->o->replication_token);
    struct status_query *q = fo ? malloc(sizeof(*q)) : NULL;
    if (q)
        *q = (struct status_query){w, d->id};
    if (!q || map_put(&w->queries, uuid_key(&q->deployment), q, NULL) < 0) {
        fanout_free(fo);
        free(q);
        return;
    }
    for (size_t i = 0; i < fo->n; i++) {
        ((struct job_args *)fo->calls[i]->args)->job_id = arena_strdup(fo->calls[i]->arena, j->id);
        fo->calls[i]->own = true;
    }
    fanout_send(fo, QUERY_TIMEOUT, on_responses, q);
}

static void poll_deployments(void *ctx);

static void schedule_poll(struct region_watch *w, nsec_t delay)
{
    if (!w->timer)
        w->timer = w->s->env->timer(w->s->env, delay, poll_deployments, w);
}

static void poll_deployments(void *ctx)
{
    struct region_watch *w = ctx;
    cleanup_snap struct snap *snap = state_pin(w->s->state);
    struct state_iter it;
    const struct deployment *d;
    w->timer = NULL;
    state_deployments_active(&it, snap);
    while ((d = state_next(&it))) {
        const struct job *j = multiregion_job(snap, d);
        if (j)
            schedule_poll(w, POLL_INTERVAL);
        if (j && !map_get(&w->queries, uuid_key(&d->id)))
            query_regions(w, d, j);
    }
}

static void on_changes(struct store_listener *l, const struct store_changes *c)
{
    struct region_watch *w = container_of(l, struct region_watch, listener);
    for (size_t i = 0; i < c->n && !w->timer; i++) {
        const struct deployment *d =
            c->items[i].table == TABLE_DEPLOYMENTS ? state_data(c->items[i].now) : NULL;
        if (d && d->multiregion)
            schedule_poll(w, 0);
    }
}

struct region_watch *region_watch_start(struct server *s)
{
    struct region_watch *w = calloc(1, sizeof(*w));
    if (!w)
        return NULL;
    *w = (struct region_watch){.s = s, .listener.cb = on_changes};
    state_listen(s->state, &w->listener);
    schedule_poll(w, 0);
    return w;
}

struct region_watch *region_watch_stop(struct region_watch *w)
{
    if (!w)
        return NULL;
    store_unlisten(&w->listener);
    if (w->timer)
        w->s->env->cancel(w->s->env, w->timer);
    w->s = NULL;
    free_if_stopped(w);
    return NULL;
}
