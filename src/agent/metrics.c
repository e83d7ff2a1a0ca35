// SPDX-License-Identifier: Apache-2.0
/* The agent's metrics: Agent.Metrics, and what is sent to others every second. */
#include <errno.h>
#include <malloc.h>
#include <stdio.h>

#include "agent/metric_sinks.h"
#include "agent/parts.h"
#include "agent/process_metrics.h"
#include "model/json.h"
#include "rpc/messages_monitor.h"

struct agent_metrics {
    struct metric_rules rules;
    char host[256];
    struct metric_sinks *sinks; /* NULL: nobody wants them sent */
    struct net_tick tick;
    nsec_t sent;
    struct agent *agent;
};

/* ---- gathering ---- */

static void gauge(metric_cb cb, void *ctx, const char *name, double value)
{
    cb(ctx, &(struct metric){.name = name, .value = value});
}

/* Of the process, its certificates and its server. Any thread. */
static void gather_here(struct agent *a, metric_cb cb, void *ctx)
{
    struct mallinfo2 m = mallinfo2();
    gauge(cb, ctx, "nomad.runtime.alloc_bytes", (double)(m.uordblks + m.hblkhd));
    gauge(cb, ctx, "nomad.runtime.sys_bytes", (double)(m.arena + m.hblkhd));
    gauge(cb, ctx, "nomad.uptime", (double)(now_mono() - a->started) / NSEC_SEC);
    agent_certificate_metrics(a, now_wall(), cb, ctx);
    if (a->server)
        server_metrics(a->server, !a->config->telemetry.disable_dispatched_job_summary_metrics, cb,
                       ctx);
}

/* On the loop's thread. */
static void gather_client(struct agent *a, metric_cb cb, void *ctx)
{
    const struct client_metrics_options o = {
        .host = a->config->telemetry.publish_node_metrics,
        .tasks = a->config->telemetry.publish_allocation_metrics,
        .label_all = a->metrics->rules.label_all,
        .cb = cb,
        .ctx = ctx,
    };
    if (a->client)
        client_metrics(a->client, &o);
}

/* ---- Agent.Metrics ---- */

struct asked {
    struct agent *agent;
    struct rpc_call *call;
    struct metric_set set;
};

static int answer(struct asked *x, struct stats_reply *reply)
{
    const struct agent_args *args = x->call->args;
    cleanup_buf struct buf b = {0};
    metrics_foreach(metric_set_add, &x->set, now_mono());
    metric_set_sort(&x->set);
    if (streq(args->format, "prometheus")) {
        metric_set_prometheus(&x->set, &b);
        reply->text = b.failed ? NULL : arena_strndup(x->call->arena, nonull(b.p), b.n);
        return reply->text && !x->set.failed ? 0 : -ENOMEM;
    }
    metric_set_json(&x->set, now_wall(), &b);
    return b.failed || x->set.failed
               ? -ENOMEM
               : val_from_json(x->call->arena, buf_str(&b), &reply->stats, NULL);
}

static void finish(struct asked *x)
{
    struct rpc_call *call = x->call;
    struct stats_reply *reply = rpc_reply(call);
    int r = reply ? answer(x, reply) : -ENOMEM;
    vec_free(&x->set.all);
    free(x);
    if (r < 0)
        rpc_fail(call, 503, "out of memory");
    else
        rpc_finish(call);
}

static void on_loop(void *arg)
{
    struct asked *x = arg;
    gather_client(x->agent, metric_set_add, &x->set);
    finish(x);
}

void agent_handle_metrics(void *impl, struct rpc_call *call)
{
    struct agent *a = impl;
    struct asked *x = calloc(1, sizeof(*x));
    if (!x) {
        rpc_fail(call, 503, "out of memory");
        return;
    }
    *x = (struct asked){a, call, {.rules = &a->metrics->rules, .arena = call->arena}};
    gather_here(a, metric_set_add, &x->set);
    if (streq(((const struct agent_args *)call->args)->format, "prometheus"))
        process_metrics(a->started, metric_set_add, &x->set);
    if (rpc_on_loop(a->rpc))
        on_loop(x);
    else if (rpc_post(a->rpc, on_loop, x) < 0)
        finish(x); /* without what only the loop may look at */
}

/* ---- sending ---- */

static void on_tick(struct net_tick *t, nsec_t now)
{
    struct agent_metrics *m = container_of(t, struct agent_metrics, tick);
    if (now - m->sent + NSEC_SEC / 4 < m->rules.t->collection_interval || m->agent->stopping)
        return;
    m->sent = now;
    gather_here(m->agent, metric_sinks_send, m->sinks);
    gather_client(m->agent, metric_sinks_send, m->sinks);
}

int agent_start_metrics(struct agent *a)
{
    struct agent_metrics *m = a->metrics = calloc(1, sizeof(*m));
    const struct telemetry *t = &a->config->telemetry;
    if (!m)
        return -ENOMEM;
    m->agent = a;
    if (t->use_node_name || gethostname(m->host, sizeof(m->host) - 1) < 0)
        snprintf(m->host, sizeof(m->host), "%s", a->config->name);
    m->rules = (struct metric_rules){
        .t = t, .host = m->host, .label_all = agent_config_names(a->config, "telemetry.")};
    int r = metric_sinks_new(&m->rules, &m->sinks);
    if (r < 0 || !m->sinks)
        return r;
    m->tick.tick = on_tick;
    net_tick_add(a->net, &m->tick);
    return 0;
}

void agent_stop_metrics(struct agent *a)
{
    if (!a->metrics || !a->metrics->sinks)
        return;
    net_tick_remove(&a->metrics->tick);
    a->metrics->sinks = metric_sinks_free(a->metrics->sinks);
}
