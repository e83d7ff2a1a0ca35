// SPDX-License-Identifier: Apache-2.0
#include "tests/unit/server/diagnosed.h"

#include "model/deployment.h"
#include "base/name.h"
#include "jobspec/jobspec.h"
#include "sched/rules/resources.h"
#include "server/controllers/collector.h"
#include "state/cause_records.h"
#include "state/moves.h"
#include "state/write.h"

struct leader cluster;

int cluster_setup(void **state)
{
    cluster = (struct leader){0};
    leader_open(&cluster);
    add_node(fx_node(cluster.f, 1));
    return 0;
}

int cluster_teardown(void **state)
{
    leader_close(&cluster);
    return 0;
}

void pass_seconds(int64_t seconds)
{
    venv_run(&cluster.v, cluster.v.now + seconds * NSEC_SEC);
}

void apply(struct command *c)
{
    c->now = cluster.v.now;
    c->version = c->version ?: cluster.v.env.command_version;
    c->actor = "token \"ann\" (1234)";
    leader_apply(&cluster, c);
    pass_seconds(2);
}

void add_node(struct node *n)
{
    struct command *c = fx_command(cluster.f, CMD_NODE_REGISTER);
    c->node_register.node = n;
    apply(c);
}

void set_node_status(unsigned n, int32_t status)
{
    struct command *c = fx_command(cluster.f, CMD_NODE_STATUS);
    c->node_status.id = fx_id('n', n);
    c->node_status.status = status;
    apply(c);
}

void set_node_down(unsigned n)
{
    set_node_status(n, NODE_DOWN);
}

void drain_node(unsigned n)
{
    struct command *c = fx_command(cluster.f, CMD_NODE_DRAIN);
    c->node_drain.id = fx_id('n', n);
    c->node_drain.strategy = model_new(&drain_strategy_schema, cluster.f->a);
    apply(c);
}

void configure_preemption(struct preemption_config p)
{
    struct command *c = fx_command(cluster.f, CMD_SCHEDULER_CONFIG);
    c->scheduler_config.config = &(struct scheduler_config){.preemption = &p};
    c->scheduler_config.replaced_index = UINT64_MAX;
    apply(c);
}

void apply_with_eval(struct command *c, const char *id)
{
    struct evaluation *e = fx_eval(cluster.f, 0, id);
    env_uuid(&cluster.v.env, &e->id);
    objs_add(cluster.f->a, &c->evals, e);
    apply(c);
}

void submit(const char *id, const char *in_job, const char *in_group, int memory)
{
    submit_with_resources(id, in_job, in_group, arena_printf(cluster.f->a, "memory = %d", memory));
}

void submit_with_resources(const char *id, const char *in_job, const char *in_group,
                           const char *resources)
{
    struct arena *a = cluster.f->a;
    struct command *c = fx_command(cluster.f, CMD_JOB_REGISTER);
    struct err err;
    const char *text = arena_printf(a,
                                    "job \"%s\" {\n%s\ngroup \"g\" {\n%s\ntask \"t\" {\ndriver = "
                                    "\"raw_exec\"\nresources {\ncpu = 100\n%s\n}\n}\n}\n}",
                                    id, in_job, in_group, resources);
    if (jobspec_parse_hcl(a, "test", str_of(text), &(struct hcl_options){0}, &c->job_register.job,
                          &err) < 0)
        fail_msg("%s", err.text);
    assert_int_equal(job_canonicalize(a, c->job_register.job), 0);
    apply_with_eval(c, id);
}

void fail_deployment(bool reverts)
{
    struct command *c = fx_command(cluster.f, CMD_DEPLOYMENT);
    c->deployment.id = state_latest_deployment(fx_snap(cluster.f), "default", "web")->id;
    c->deployment.event = DEPLOYMENT_FAIL;
    c->deployment.why = DEPLOYMENT_TOO_LATE;
    c->deployment.revert = reverts;
    apply(c);
}

void stop_job(const char *id, bool purge)
{
    struct command *c = fx_command(cluster.f, CMD_JOB_DEREGISTER);
    c->job_deregister.ns = "default";
    c->job_deregister.job_id = id;
    c->job_deregister.purge = purge;
    apply_with_eval(c, id);
}

const struct allocation *newest_alloc(const char *id)
{
    const struct allocation *newest = NULL;
    struct state_iter it;
    state_allocs_by_job(&it, fx_snap(cluster.f), "default", id);
    for (const struct allocation *x; (x = state_next(&it));)
        if (!newest || x->create_index > newest->create_index)
            newest = x;
    return newest;
}

/* "Reloading" stands for the "Restarting" event of a restart that was asked for. */
static struct task_event *event_of(const char *type)
{
    struct task_event *e = model_new(&task_event_schema, cluster.f->a);
    e->type = e->display_message = streq(type, "Reloading") ? "Restarting" : type;
    e->exit_code = streq(type, "Terminated") ? 3 : 0;
    e->restart_reason = streq(type, "Restarting") ? "Restart within policy" : NULL;
    e->fails_task = streq(type, "Not Restarting");
    return e;
}

struct allocation *report_of(const char *id, enum alloc_client status, const char *events, int gap)
{
    struct arena *a = cluster.f->a;
    struct allocation *report = model_new(&allocation_schema, a);
    struct task_state *s = model_new(&task_state_schema, a);
    report->id = newest_alloc(id)->id;
    report->job_id = id;
    report->client_status = status;
    report->deployment_status = model_new(&alloc_deployment_status_schema, a);
    report->deployment_status->healthy = status == ALLOC_RUNNING ? 1 : TRI_UNSET;
    s->state = status == ALLOC_PENDING   ? TASK_PENDING
               : status == ALLOC_RUNNING ? TASK_RUNNING
                                         : TASK_DEAD;
    s->failed = status == ALLOC_FAILED;
    for (char *rest = arena_strdup(a, events); rest;)
        objs_add(a, &s->events, event_of(strsep(&rest, ",")));
    OBJS_FOR (struct task_event, e, s->events) {
        e->time = cluster.v.now - (nsec_t)(s->events.n - 1 - e_i) * gap * NSEC_SEC;
        s->restarts += streq(e->type, "Restarting");
        s->started_at = streq(e->type, "Started") ? e->time : s->started_at;
    }
    omap_set(a, &report->task_states, "t", s);
    return report;
}

void send_report(struct allocation *report)
{
    struct command *c = fx_command(cluster.f, CMD_ALLOC_CLIENT);
    objs_add(cluster.f->a, &c->alloc_client.allocs, report);
    apply_with_eval(c, report->job_id);
}

void reserve_node(unsigned n, const char *id, struct allocated_resources *r)
{
    const struct job *j = state_get_job(fx_snap(cluster.f), "default", id);
    const struct reservation reservation = {
        .id = fx_id('r', (unsigned)cluster.v.index),
        .job_create_index = j->create_index,
        .ns = "default",
        .job_id = id,
        .task_group = "g",
        .name = arena_printf(cluster.f->a, "%s.g[0]", id),
        .job_version = j->version,
        .node_id = fx_id('n', n),
        .resources = r ?: group_resources(cluster.f->a, j->task_groups.items[0]),
        .expires_at = cluster.v.now + RESERVATION_TIME};
    state_begin(cluster.f->st, ++cluster.v.index, CMD_EVAL_UPDATE);
    state_upsert_reservation(cluster.f->st, &reservation);
    state_commit(cluster.f->st);
}

static void store_result(void *result, int r)
{
    *(int *)result = r;
}

static void ignore_end(void *ctx)
{
}

void collect_garbage(void)
{
    struct collector *c =
        collector_new(&cluster.v.env, cluster.f->st, &(struct garbage_options){0}, NSEC_HOUR);
    int result = 1;
    collector_start(c);
    collector_run(c, store_result, &result);
    pass_seconds(5);
    assert_int_equal(result, 0);
    collector_stop(c);
    collector_free(c, ignore_end, NULL);
}

static bool allow_all(const void *ctx, enum capability c, const char *ns)
{
    return true;
}

struct diagnoser *diagnoser(void)
{
    return diagnoser_new(cluster.f->a, &(struct diagnosis_input){fx_snap(cluster.f), cluster.v.now,
                                                                 true, allow_all});
}

static const char *headline(const struct diagnosis *d)
{
    return arena_printf(cluster.f->a, "%s: %s", enum_text(&diagnosis_health_texts, d->health),
                        d->summary);
}

const char *why_job(const char *id)
{
    struct diagnoser *d = diagnoser();
    const struct job *j = state_get_job(cluster.f->snap, "default", id);
    const struct cause_record *r = state_get_cause_record(cluster.f->snap, "default", id);
    return j ? headline(diagnose_job(d, j)) : r ? headline(diagnose_collected_job(d, r)) : "none";
}

const char *evidence_of_job(const char *id)
{
    struct diagnoser *d = diagnoser();
    const struct diagnosis *all = diagnose_job(d, state_get_job(cluster.f->snap, "default", id));
    return strs_join(cluster.f->a, &((const struct cause *)all->causes.items[0])->evidence);
}

const char *why_node(unsigned n)
{
    struct diagnoser *d = diagnoser();
    const struct uuid id = fx_id('n', n);
    return headline(diagnose_node(d, state_get_node(cluster.f->snap, &id)));
}

void check_match(const char *text, const char *glob, int line)
{
    if (!glob_matches(glob, text))
        fail_msg("line %d: \"%s\" does not match \"%s\"", line, text, glob);
}

void deploy(const char *id, const char *in_job, const char *in_group)
{
    submit(id, in_job, in_group, 100);
    send_report(report_of(id, ALLOC_RUNNING, "Started", 0));
    assert_matches(why_job(id), "healthy: *");
}

void dispatch(const char *child)
{
    dispatch_with(child, (struct dispatch){0});
}

void dispatch_with(const char *child, struct dispatch with)
{
    struct command *c = fx_command(cluster.f, CMD_DISPATCH);
    c->launch.with = with;
    c->launch.ns = "default";
    c->launch.job_id = "web";
    c->launch.job_modify_index =
        state_get_job(fx_snap(cluster.f), "default", "web")->job_modify_index;
    apply_with_eval(c, child);
}
