// SPDX-License-Identifier: Apache-2.0
#include "server/regions/region_watch.h"

#include "base/hash.h"
#include "rpc/messages_deployment.h"
#include "rpc/messages_job.h"
#include "server/controllers/deployments.h"
#include "server/regions/region_round.h"
#include "server/write.h"

#define PAUSE NSEC_SEC
#define PATIENCE (10 * NSEC_SEC)

struct region_watch {
    struct server *s; /* NULL once stopped. The last response then frees the watch. */
    struct store_listener listener;
    struct env_timer *timer;
    struct map asked;   /* A struct status_query for each deployment ID. */
    nsec_t quiet_until; /* Warnings about unreachable regions pause until this monotonic time. */
};

struct question {
    struct region_watch *w;
    struct uuid deployment;
};

static int32_t status_in(struct region_watch *w, struct rpc_call *call, const struct deployment *d)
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
static const struct job *job_of(const struct snap *snap, const struct deployment *d)
{
    bool counts = d && d->multiregion && !deployment_terminal(d);
    const struct job *j = counts ? state_get_job(snap, d->ns, d->job_id) : NULL;
    return j && j->multiregion && deployment_is_of(d, j) ? j : NULL;
}

/* A failed write is retried by the next poll. */
static void move(struct region_watch *w, const struct uuid *id, struct region_round *r)
{
    struct server *s = w->s;
    struct arena *a = r->calls[0]->arena;
    cleanup_snap struct snap *snap = state_pin(s->state);
    const struct deployment *d = state_get_deployment(snap, id);
    const struct job *j = job_of(snap, d);
    int own = j ? multiregion_find(j->multiregion, s->o->region) : -1;
    int32_t *statuses = arena_array(a, int32_t, r->n);
    if (own < 0 || !statuses)
        return;
    for (size_t i = 0; i < r->n; i++)
        statuses[i] = i == (size_t)own ? d->status : status_in(w, r->calls[i], d);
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
    (void)server_write_own(s, c);
}

static void free_if_over(struct region_watch *w)
{
    if (w->s || w->asked.n)
        return;
    map_free(&w->asked);
    free(w);
}

static void on_answers(void *ctx, struct region_round *r)
{
    cleanup_free struct question *q = ctx;
    if (q->w->s)
        move(q->w, &q->deployment, r);
    map_del(&q->w->asked, uuid_key(&q->deployment));
    free_if_over(q->w);
}

static void ask(struct region_watch *w, const struct deployment *d, const struct job *j)
{
    struct region_round *r =
        round_new(w->s, j->multiregion, "Job.Deployments", j->ns, w->s->o->replication_token);
    struct question *q = r ? malloc(sizeof(*q)) : NULL;
    if (q)
        *q = (struct question){w, d->id};
    if (!q || map_put(&w->asked, uuid_key(&q->deployment), q, NULL) < 0) {
        round_free(r);
        free(q);
        return;
    }
    for (size_t i = 0; i < r->n; i++) {
        ((struct job_args *)r->calls[i]->args)->job_id = arena_strdup(r->calls[i]->arena, j->id);
        r->calls[i]->own = true;
    }
    round_ask(r, PATIENCE, on_answers, q);
}

static void look(void *ctx);

static void look_after(struct region_watch *w, nsec_t delay)
{
    if (!w->timer)
        w->timer = w->s->env->timer(w->s->env, delay, look, w);
}

static void look(void *ctx)
{
    struct region_watch *w = ctx;
    cleanup_snap struct snap *snap = state_pin(w->s->state);
    struct state_iter it;
    const struct deployment *d;
    w->timer = NULL;
    state_deployments_active(&it, snap);
    while ((d = state_next(&it))) {
        const struct job *j = job_of(snap, d);
        if (j)
            look_after(w, PAUSE);
        if (j && !map_get(&w->asked, uuid_key(&d->id)))
            ask(w, d, j);
    }
}

static void on_changes(struct store_listener *l, const struct store_changes *c)
{
    struct region_watch *w = container_of(l, struct region_watch, listener);
    for (size_t i = 0; i < c->n && !w->timer; i++) {
        const struct deployment *d =
            c->items[i].table == TABLE_DEPLOYMENTS ? state_data(c->items[i].now) : NULL;
        if (d && d->multiregion)
            look_after(w, 0);
    }
}

struct region_watch *region_watch_start(struct server *s)
{
    struct region_watch *w = calloc(1, sizeof(*w));
    if (!w)
        return NULL;
    *w = (struct region_watch){.s = s, .listener.cb = on_changes};
    state_listen(s->state, &w->listener);
    look_after(w, 0);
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
    free_if_over(w);
    return NULL;
}
