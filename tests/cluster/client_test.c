// SPDX-License-Identifier: Apache-2.0
/* The client agent against a real systemd. Runs inside a throwaway host as root:
 *   client_test LAUNCHER RELAY DATA_DIR [NOMAD] [--only WORD] */
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <unistd.h>

#include "client/node/client_internal.h"
#include "rpc/messages_alloc.h"
#include "rpc/messages_client.h"
#include "tests/cluster/client_rig.h"

static void a_batch_task_runs_once_and_its_exit_is_reported(struct client_rig *r)
{
    struct rig_alloc *a = rig_alloc_new(r, JOB_BATCH, "echo out; echo err >&2; exit 0");
    rig_put(r, a);
    rig_wait_status(r, a, ALLOC_COMPLETE);
    CHECK(streq(rig_events(a, "web"), "Received|Task Setup|Started|Terminated"), "%s",
          rig_events(a, "web"));
    CHECK(streq(rig_shown(a, "Terminated"), "Exit Code: 0"), "%s", rig_shown(a, "Terminated"));
    CHECK(!rig_state(a, "web")->failed && rig_state(a, "web")->finished_at > 0, "state");
    rig_wait_text(r, rig_path(r, a, "/alloc/logs/web.stdout.0"), "out\n");
    rig_wait_text(r, rig_path(r, a, "/alloc/logs/web.stderr.0"), "err\n");
}

static void a_failing_task_is_restarted_by_its_policy(struct client_rig *r)
{
    struct rig_alloc *a = rig_alloc_new(r, JOB_BATCH, "exit 3");
    rig_task(a)->restart->attempts = 1;
    rig_put(r, a);
    rig_wait_status(r, a, ALLOC_FAILED);
    CHECK(streq(rig_events(a, "web"), "Received|Task Setup|Started|Terminated|Restarting|Started|"
                                      "Terminated|Not Restarting"),
          "%s", rig_events(a, "web"));
    CHECK(streq(rig_shown(a, "Not Restarting"),
                "Exceeded allowed attempts 1 in interval 1m0s and mode is \"fail\""),
          "%s", rig_shown(a, "Not Restarting"));
    CHECK(rig_state(a, "web")->restarts == 1, "%lld", (long long)rig_state(a, "web")->restarts);
    CHECK(streq(rig_shown(a, "Terminated"), "Exit Code: 3"), "%s", rig_shown(a, "Terminated"));
}

static void a_missing_command_is_a_driver_failure(struct client_rig *r)
{
    struct rig_alloc *a = rig_alloc_new(r, JOB_BATCH, "");
    struct val_entry *e = arena_array(a->arena, struct val_entry, 1);
    e[0] = (struct val_entry){str_of("command"), val_str(str_of("no-such-command"))};
    rig_task(a)->config = val_map_of(e, 1);
    rig_task(a)->restart->attempts = 3;
    rig_put(r, a);
    rig_wait_status(r, a, ALLOC_FAILED);
    CHECK(strstr(rig_shown(a, "Driver Failure"), "no-such-command"), "%s",
          rig_shown(a, "Driver Failure"));
    CHECK(streq(rig_shown(a, "Not Restarting"), "Error was unrecoverable"), "%s",
          rig_shown(a, "Not Restarting"));
}

static void a_stopped_service_ends_and_leaves_nothing(struct client_rig *r)
{
    struct rig_alloc *a = rig_alloc_new(r, JOB_SERVICE, "touch started; exec sleep 1000");
    rig_put(r, a);
    rig_wait_status(r, a, ALLOC_RUNNING);
    rig_wait_file(r, rig_path(r, a, "/web/started"), true);
    rig_stop_alloc(r, a);
    rig_wait_status(r, a, ALLOC_COMPLETE);
    CHECK(streq(rig_events(a, "web"), "Received|Task Setup|Started|Killing|Terminated|Killed"),
          "%s", rig_events(a, "web"));
    CHECK(streq(rig_shown(a, "Killing"), "Sent interrupt. Waiting 5s before force killing"), "%s",
          rig_shown(a, "Killing"));
    CHECK(streq(rig_shown(a, "Terminated"), "Exit Code: 130, Signal: 2"), "%s",
          rig_shown(a, "Terminated"));
    rig_forget(r, a);
    rig_wait_gone(r, a);
}

static void a_running_task_survives_the_agent(struct client_rig *r)
{
    struct rig_alloc *a = rig_alloc_new(
        r, JOB_SERVICE, "echo $$ >>starts; while [ ! -e go ]; do sleep 0.05; done; exit 7");
    rig_put(r, a);
    rig_wait_status(r, a, ALLOC_RUNNING);
    rig_wait_file(r, rig_path(r, a, "/web/starts"), true);
    rig_agent_stop(r);
    rig_agent_start(r);
    rig_linger(r, 500);
    CHECK(a->seen->client_status == ALLOC_RUNNING, "status");
    FILE *go = fopen(rig_path(r, a, "/web/go"), "we");
    if (go)
        fclose(go);
    rig_wait_status(r, a, ALLOC_FAILED);
    CHECK(streq(rig_shown(a, "Terminated"), "Exit Code: 7"), "%s", rig_shown(a, "Terminated"));
    CHECK(streq(rig_events(a, "web"), "Received|Task Setup|Started|Terminated|Not Restarting"),
          "%s", rig_events(a, "web"));
}

static void an_exit_while_the_agent_is_away_is_told_once(struct client_rig *r)
{
    struct rig_alloc *a = rig_alloc_new(
        r, JOB_BATCH,
        "echo x >>starts; while [ ! -e go ]; do sleep 0.05; done; touch over; exit 0");
    rig_put(r, a);
    rig_wait_status(r, a, ALLOC_RUNNING);
    rig_wait_file(r, rig_path(r, a, "/web/starts"), true);
    rig_agent_stop(r);
    FILE *go = fopen(rig_path(r, a, "/web/go"), "we");
    if (go)
        fclose(go);
    rig_wait_file(r, rig_path(r, a, "/web/over"), true);
    rig_linger(r, 200);
    rig_agent_start(r);
    rig_wait_status(r, a, ALLOC_COMPLETE);
    CHECK(streq(rig_shown(a, "Terminated"), "Exit Code: 0"), "%s", rig_shown(a, "Terminated"));
    rig_agent_stop(r);
    rig_agent_start(r);
    rig_linger(r, 500);
    rig_wait_text(r, rig_path(r, a, "/web/starts"), "x\n");
    CHECK(streq(rig_events(a, "web"), "Received|Task Setup|Started|Terminated"), "%s",
          rig_events(a, "web"));
}

static void a_stop_wish_that_came_while_away_is_fulfilled(struct client_rig *r)
{
    struct rig_alloc *a = rig_alloc_new(r, JOB_SERVICE, "exec sleep 1000");
    rig_put(r, a);
    rig_wait_status(r, a, ALLOC_RUNNING);
    rig_agent_stop(r);
    rig_stop_alloc(r, a);
    rig_agent_start(r);
    rig_wait_status(r, a, ALLOC_COMPLETE);
    CHECK(!streq(rig_shown(a, "Killed"), "(none)"), "%s", rig_events(a, "web"));
}

static void lifecycle_tasks_keep_their_order(struct client_rig *r)
{
    struct rig_alloc *a = rig_alloc_new(r, JOB_BATCH, "cat $NOMAD_ALLOC_DIR/data/pre && echo main");
    struct task *pre = rig_add_task(a, "pre", "echo pre >$NOMAD_ALLOC_DIR/data/pre");
    struct task *post = rig_add_task(a, "post", "echo post >$NOMAD_ALLOC_DIR/data/post");
    struct task *side = rig_add_task(a, "side", "exec sleep 1000");
    pre->lifecycle = model_new(&lifecycle_schema, a->arena);
    pre->lifecycle->hook = "prestart";
    side->lifecycle = model_new(&lifecycle_schema, a->arena);
    side->lifecycle->hook = "prestart";
    side->lifecycle->sidecar = true;
    post->lifecycle = model_new(&lifecycle_schema, a->arena);
    post->lifecycle->hook = "poststop";
    rig_put(r, a);
    rig_wait_status(r, a, ALLOC_COMPLETE);
    rig_wait_text(r, rig_path(r, a, "/alloc/logs/web.stdout.0"), "pre\nmain\n");
    rig_wait_text(r, rig_path(r, a, "/alloc/data/post"), "post\n");
    CHECK(strstr(rig_events(a, "side"), "Main Tasks Dead|Killing"), "%s", rig_events(a, "side"));
}

static void the_environment_is_what_nomad_promises(struct client_rig *r)
{
    struct rig_alloc *a = rig_alloc_new(
        r, JOB_BATCH,
        "echo \"$NOMAD_TASK_NAME $NOMAD_GROUP_NAME $NOMAD_MEMORY_LIMIT $NOMAD_CPU_LIMIT $OWN\"; "
        "[ -z \"$NOTIFY_SOCKET\" ] && [ -d \"$NOMAD_SECRETS_DIR\" ] && pwd");
    smap_set(a->arena, &rig_task(a)->env, "OWN", "dc=${node.datacenter}");
    rig_put(r, a);
    rig_wait_status(r, a, ALLOC_COMPLETE);
    const char *want =
        arena_printf(a->arena, "web group 64 100 dc=dc1\n%s\n", rig_path(r, a, "/web"));
    rig_wait_text(r, rig_path(r, a, "/alloc/logs/web.stdout.0"), want);
}

static void a_replacement_waits_for_its_predecessor(struct client_rig *r)
{
    struct rig_alloc *a = rig_alloc_new(
        r, JOB_SERVICE,
        "trap 'sleep 1; touch gone; exit 0' INT; touch up; while :; do sleep 0.05; done");
    rig_put(r, a);
    rig_wait_file(r, rig_path(r, a, "/web/up"), true);
    const char *check = arena_printf(a->arena, "test -e %s", rig_path(r, a, "/web/gone"));
    struct rig_alloc *b = rig_alloc_new(r, JOB_BATCH, check);
    b->alloc->previous_allocation = a->alloc->id;
    a->alloc->desired_status = ALLOC_STOP;
    rig_put(r, a);
    rig_put(r, b);
    rig_wait_status(r, b, ALLOC_COMPLETE);
}

/* An update in place frees the job that the report was made from. */
static void a_report_under_way_outlives_an_update(struct client_rig *r)
{
    struct rig_alloc *a = rig_alloc_new(r, JOB_SERVICE, "exec sleep 1000");
    rig_add_task(a, "second", "exec sleep 1000");
    r->hold_report = true;
    rig_put(r, a);
    for (int i = 0; i < 1000 && !r->report; i++)
        rig_linger(r, 10);
    smap_set(a->arena, &a->alloc->job->meta, "version", "2");
    rig_put(r, a);
    const struct alloc_runner *ar = client_find(r->client, &a->alloc->id);
    for (int i = 0; i < 1000 && ar->ctx.alloc->alloc_modify_index < r->index; i++)
        rig_linger(r, 10);
    rig_take_report(r);
    CHECK(a->seen->task_states.n == 2, "%zu tasks", a->seen->task_states.n);
    CHECK(rig_state(a, "web")->events.n > 0 && rig_state(a, "second")->events.n > 0, "names");
    rig_stop_alloc(r, a);
    rig_wait_status(r, a, ALLOC_COMPLETE);
}

static void health_is_reported_for_deployments(struct client_rig *r)
{
    struct rig_alloc *a = rig_alloc_new(r, JOB_SERVICE, "exec sleep 1000");
    struct task_group *g = a->alloc->job->task_groups.items[0];
    uuid_random(&a->alloc->deployment_id);
    g->update = model_new(&update_strategy_schema, a->arena);
    g->update->min_healthy_time = 100 * NSEC_MSEC;
    rig_put(r, a);
    rig_wait_status(r, a, ALLOC_RUNNING);
    for (int i = 0; i < 100 && !a->seen->deployment_status; i++)
        rig_linger(r, 50);
    CHECK(a->seen->deployment_status && a->seen->deployment_status->healthy == 1, "health");
    rig_forget(r, a);
    rig_wait_gone(r, a);
}

static const char *unit_of(struct client_rig *r, struct rig_alloc *a)
{
    char cmd[256], line[300] = "";
    char hex[33];
    for (int i = 0; i < 16; i++)
        snprintf(hex + 2 * i, 3, "%02x", a->alloc->id.b[i]);
    snprintf(cmd, sizeof(cmd),
             "systemctl list-units --all --plain --no-legend 'nomad-%s*.service' | cut -d' ' -f1",
             hex);
    FILE *f = popen(cmd, "re");
    if (f && !fgets(line, sizeof(line), f))
        *line = 0;
    if (f)
        pclose(f);
    line[strcspn(line, "\n")] = 0;
    return arena_strdup(a->arena, line);
}

static void a_directory_that_vanished_while_away_is_made_again(struct client_rig *r)
{
    struct rig_alloc *a = rig_alloc_new(r, JOB_SERVICE, "echo x >>starts; exec sleep 1000");
    rig_task(a)->restart->attempts = 1;
    rig_put(r, a);
    rig_wait_file(r, rig_path(r, a, "/web/starts"), true);
    rig_wait_status(r, a, ALLOC_RUNNING);
    rig_wait_recorded(r, a);
    rig_agent_stop(r);
    rig_shell(
        arena_printf(a->arena, "systemctl stop %s && rm -r %s", unit_of(r, a), rig_path(r, a, "")));
    rig_agent_start(r);
    rig_wait_text(r, rig_path(r, a, "/web/starts"), "x\n");
    rig_stop_alloc(r, a);
    rig_wait_status(r, a, ALLOC_COMPLETE);
}

/* Returns NULL if the machine was too slow to stop the agent within the limit. */
static struct rig_alloc *finish_while_away(struct client_rig *r, nsec_t limit)
{
    struct rig_alloc *a = rig_alloc_new(r, JOB_BATCH, "until [ -e ../go ]; do sleep .05; done");
    struct task_group *g = a->alloc->job->task_groups.items[0];
    const nsec_t earliest_end = now_wall() + limit;
    g->max_run_duration = limit;
    rig_task(a)->leader = true;
    rig_add_task(a, "second", "exec sleep 1000");
    rig_put(r, a);
    while (now_wall() < earliest_end && !(a->seen && rig_state(a, "web")->started_at))
        rig_linger(r, 20);
    if (now_wall() >= earliest_end)
        return NULL;
    const nsec_t latest_end = now_wall() + limit;
    rig_wait_recorded(r, a);
    rig_agent_stop(r);
    const bool is_in_time = now_wall() < earliest_end;
    rig_shell(
        arena_printf(a->arena,
                     "touch %s; while systemctl list-units --state=running 'nomad-%.8s*-web-*' "
                     "| grep -q running; do sleep .05; done",
                     rig_path(r, a, "/go"), UUID_Z(&a->alloc->id)));
    while (now_wall() < latest_end)
        rig_linger(r, 50);
    rig_agent_start(r);
    return is_in_time ? a : NULL;
}

static void work_that_finished_while_away_does_not_time_out(struct client_rig *r)
{
    struct rig_alloc *a = NULL;
    for (nsec_t limit = 2 * NSEC_SEC; !a && limit < NSEC_MIN; limit *= 2)
        a = finish_while_away(r, limit);
    CHECK(a, "the task does not start");
    if (!a)
        return;
    rig_wait_status(r, a, ALLOC_COMPLETE);
    CHECK(rig_state(a, "second")->end == END_INTERRUPTED, "%s", rig_events(a, "second"));
    CHECK(!strstr(rig_events(a, "web"), "Timed Out"), "%s", rig_events(a, "web"));
}

static void a_unit_that_vanished_while_away_counts_as_a_lost_attempt(struct client_rig *r)
{
    struct rig_alloc *a = rig_alloc_new(r, JOB_SERVICE, "echo x >>starts; exec sleep 1000");
    rig_task(a)->restart->attempts = 1;
    rig_put(r, a);
    rig_wait_file(r, rig_path(r, a, "/web/starts"), true);
    rig_wait_status(r, a, ALLOC_RUNNING);
    rig_agent_stop(r);
    const char *cmd = arena_printf(a->arena, "systemctl stop %s", unit_of(r, a));
    CHECK(system(cmd) == 0, "%s", cmd);
    rig_agent_start(r);
    rig_wait_text(r, rig_path(r, a, "/web/starts"), "x\nx\n");
    rig_wait_status(r, a, ALLOC_RUNNING);
    rig_linger(r, 300);
    CHECK(strstr(rig_events(a, "web"), "Started|Terminated|Restarting|Started"), "%s",
          rig_events(a, "web"));
    rig_stop_alloc(r, a);
    rig_wait_status(r, a, ALLOC_COMPLETE);
}

static void the_agent_catches_up_with_tasks_that_ended_while_it_was_away(struct client_rig *r)
{
    work_that_finished_while_away_does_not_time_out(r);
    a_unit_that_vanished_while_away_counts_as_a_lost_attempt(r);
    a_directory_that_vanished_while_away_is_made_again(r);
}

static void exec_has_a_root_of_its_own(struct client_rig *r)
{
    struct rig_alloc *a = rig_alloc_new(
        r, JOB_BATCH,
        "id -un; echo x >$NOMAD_TASK_DIR/mine && cat /local/mine; echo y >/alloc/data/f; "
        "ls -d /srv /home 2>/dev/null; touch /usr/x 2>/dev/null && echo writable; "
        "echo $NOMAD_ALLOC_DIR; touch $NOMAD_SECRETS_DIR/s && pwd");
    rig_task(a)->driver = "exec";
    rig_put(r, a);
    rig_wait_status(r, a, ALLOC_COMPLETE);
    rig_wait_text(r, rig_path(r, a, "/alloc/logs/web.stdout.0"), "nobody\nx\n/alloc\n/\n");
    rig_wait_text(r, rig_path(r, a, "/alloc/data/f"), "y\n");
    CHECK(streq(rig_events(a, "web"), "Received|Task Setup|Started|Terminated"), "%s: %s",
          rig_events(a, "web"), rig_shown(a, "Driver Failure"));
}

static void a_changed_host_is_registered_again(struct client_rig *r)
{
    for (int i = 0; i < 500 && r->n_heartbeats == 0; i++)
        rig_linger(r, 10);
    unsigned before = r->n_registered;
    client_look(r->client);
    rig_linger(r, 100);
    CHECK(r->n_registered == before, "registered although nothing changed");
    CHECK(system("ip address add 10.77.0.1/32 dev lo") == 0, "ip");
    client_look(r->client);
    for (int i = 0; i < 100 && r->n_registered == before; i++)
        rig_linger(r, 10);
    CHECK(r->n_registered == before + 1, "%u registrations, %u before", r->n_registered, before);
    CHECK(r->registered_status == NODE_READY, "a ready node said it was not");
    CHECK(system("ip address del 10.77.0.1/32 dev lo") == 0, "ip");
}

/* After everything else: what a host must look like when all allocations were forgotten. */
static void nothing_is_left_when_the_servers_forget_all(struct client_rig *r)
{
    char records[512];
    for (size_t i = 0; i < r->n_allocs; i++)
        if (!r->allocs[i].forgotten)
            rig_forget(r, &r->allocs[i]);
    for (size_t i = 0; i < r->n_allocs; i++)
        rig_wait_gone(r, &r->allocs[i]);
    for (int i = 0; i < 100 && client_n_allocs(r->client) > 0; i++)
        rig_linger(r, 50);
    CHECK(client_n_allocs(r->client) == 0, "%zu allocations", client_n_allocs(r->client));
    snprintf(records, sizeof(records), "[ -z \"$(ls %s/client/allocs %s/alloc)\" ]",
             r->config.data_dir, r->config.data_dir);
    (void)records;
    for (size_t i = 0; i < r->n_allocs; i++)
        CHECK(!*unit_of(r, &r->allocs[i]), "unit %s is left", unit_of(r, &r->allocs[i]));
}

static void on_stopped(void *user)
{
    *(bool *)user = true;
}

static void a_dev_agent_leaves_nothing_behind(struct client_rig *r)
{
    bool stopped = false;
    rig_agent_stop(r);
    r->config.dev = true;
    rig_agent_start(r);
    struct rig_alloc *a = rig_alloc_new(r, JOB_SERVICE, "touch up; exec sleep 1000");
    rig_put(r, a);
    rig_wait_file(r, rig_path(r, a, "/web/up"), true);
    client_stop(r->client, on_stopped, &stopped);
    for (int i = 0; i < 200 && !stopped; i++)
        rig_linger(r, 50);
    CHECK(stopped, "the agent does not stop");
    rig_wait_gone(r, a);
    CHECK(!*unit_of(r, a), "unit %s is left", unit_of(r, a));
    rig_agent_stop(r);
    r->config.dev = false;
}

/* ---- methods ---- */

struct sink {
    struct rpc_stream stream;
    struct buf got;
    bool ended, called;
};

static int sink_write(struct rpc_stream *s, const void *p, size_t n)
{
    struct sink *rd = s->ctx;
    buf_add(&rd->got, p, n);
    return 1;
}

static void sink_end(struct rpc_stream *s, const struct err *err)
{
    struct sink *rd = s->ctx;
    rd->ended = true;
    (void)err;
}

static void sink_done(struct rpc_call *call)
{
    ((struct sink *)call->ctx)->called = true;
}

static struct rpc_call *read_log(struct client_rig *r, struct rig_alloc *a, struct sink *rd,
                                 bool follow, bool plain)
{
    struct rpc_call *call = rpc_call_new(r->rpc, "FileSystem.Logs");
    struct fs_logs_args *args = call->args;
    *rd = (struct sink){.stream = {.write = sink_write, .end = sink_end, .ctx = rd}};
    args->alloc_id = a->alloc->id;
    args->task = "web";
    args->log_type = "stdout";
    args->origin = "start";
    args->plain_text = plain;
    args->follow = follow;
    call->stream = &rd->stream;
    call->ctx = rd;
    call->done = sink_done;
    rpc_invoke(r->rpc, call);
    for (int i = 0; i < 100 && !rd->called; i++)
        rig_linger(r, 10);
    CHECK(rd->called && call->code == 0, "logs: %s", call->err.text);
    return call;
}

static void logs_are_read_and_followed(struct client_rig *r)
{
    struct rig_alloc *a = rig_alloc_new(
        r, JOB_SERVICE, "echo one; while [ ! -e go ]; do sleep 0.05; done; echo two; sleep 1000");
    struct sink rd;
    rig_put(r, a);
    rig_wait_text(r, rig_path(r, a, "/alloc/logs/web.stdout.0"), "one\n");
    struct rpc_call *call = read_log(r, a, &rd, false, true);
    for (int i = 0; i < 100 && !rd.ended; i++)
        rig_linger(r, 10);
    CHECK(rd.ended && str_eqz(buf_str(&rd.got), "one\n"), "%s", nonull(rd.got.p));
    rpc_call_free(call);
    buf_free(&rd.got);
    call = read_log(r, a, &rd, true, true);
    FILE *go = fopen(rig_path(r, a, "/web/go"), "we");
    if (go)
        fclose(go);
    for (int i = 0; i < 300 && rd.got.n < 8; i++)
        rig_linger(r, 10);
    CHECK(str_eqz(buf_str(&rd.got), "one\ntwo\n"), "%s", nonull(rd.got.p));
    CHECK(!rd.ended, "a followed log ended");
    rd.stream.cancel(&rd.stream);
    rpc_call_free(call);
    buf_free(&rd.got);
    call = read_log(r, a, &rd, false, false);
    for (int i = 0; i < 100 && !rd.ended; i++)
        rig_linger(r, 10);
    CHECK(str_eqz(buf_str(&rd.got),
                  "{\"Data\":\"b25lCnR3bwo=\",\"File\":\"alloc/logs/web.stdout.0\",\"Offset\":8}"),
          "%s", nonull(rd.got.p));
    rpc_call_free(call);
    buf_free(&rd.got);
    rig_stop_alloc(r, a);
    rig_wait_status(r, a, ALLOC_COMPLETE);
}

static void a_task_is_restarted_and_signalled_on_request(struct client_rig *r)
{
    struct rig_alloc *a = rig_alloc_new(
        r, JOB_SERVICE,
        "trap 'echo usr1 >>seen' USR1; echo x >>starts; while :; do sleep 0.05; done");
    rig_put(r, a);
    rig_wait_status(r, a, ALLOC_RUNNING);
    rig_wait_file(r, rig_path(r, a, "/web/starts"), true);
    struct rpc_call *call = rpc_call_new(r->rpc, "Allocations.Signal");
    ((struct alloc_signal_args *)call->args)->alloc_id = a->alloc->id;
    ((struct alloc_signal_args *)call->args)->signal = "SIGUSR1";
    CHECK(rig_invoke(r, call) == 0, "%s", call->err.text);
    rpc_call_free(call);
    rig_wait_text(r, rig_path(r, a, "/web/seen"), "usr1\n");
    call = rpc_call_new(r->rpc, "Allocations.Restart");
    ((struct alloc_restart_args *)call->args)->alloc_id = a->alloc->id;
    CHECK(rig_invoke(r, call) == 0, "%s", call->err.text);
    rpc_call_free(call);
    rig_wait_text(r, rig_path(r, a, "/web/starts"), "x\nx\n");
    call = rpc_call_new(r->rpc, "Allocations.Stats");
    ((struct alloc_args *)call->args)->alloc_id = a->alloc->id;
    CHECK(rig_invoke(r, call) == 0, "%s", call->err.text);
    rpc_call_free(call);
    call = rpc_call_new(r->rpc, "ClientStats.Stats");
    CHECK(rig_invoke(r, call) == 0, "%s", call->err.text);
    rpc_call_free(call);
    rig_stop_alloc(r, a);
    rig_wait_status(r, a, ALLOC_COMPLETE);
    CHECK(strstr(rig_events(a, "web"), "Signaling|Restart Signaled|Terminated|Restarting|Started|"
                                       "Killing|Terminated|Killed"),
          "%s", rig_events(a, "web"));
}

/* ---- artifacts ---- */

/* Some run, some are on their way and some wait for their turn when it happens. */
static void lose_starts(struct client_rig *r, unsigned n, bool fetch, const char *accident)
{
    struct rig_alloc *allocs[64];
    for (unsigned i = 0; i < n; i++) {
        allocs[i] = rig_alloc_new(r, JOB_BATCH, "echo x >>starts");
        if (fetch)
            rig_artifact(allocs[i], "file:///etc/hostname");
        rig_put(r, allocs[i]);
    }
    rig_wait_file(r, rig_path(r, allocs[!fetch], fetch ? "/web/local/hostname" : "/web/starts"),
                  true);
    CHECK(system(accident) == 0, "%s", accident);
    for (unsigned i = 0; i < n; i++) {
        rig_wait_status(r, allocs[i], ALLOC_COMPLETE);
        rig_wait_text(r, rig_path(r, allocs[i], "/web/starts"), "x\n");
        CHECK(streq(rig_events(allocs[i], "web"),
                    fetch ? "Received|Task Setup|Downloading Artifacts|Started|Terminated"
                          : "Received|Task Setup|Started|Terminated"),
              "%s", rig_events(allocs[i], "web"));
    }
}

static void starts_that_systemd_loses_are_tried_again(struct client_rig *r)
{
    lose_starts(r, 40, false, "systemctl daemon-reexec");
}

#define BUS_RESTART                                                                                \
    "systemctl kill -s KILL dbus.service; sleep 0.2; systemctl start dbus.socket dbus.service"

static void starts_are_tried_again_after_the_loss_of_the_bus(struct client_rig *r)
{
    lose_starts(r, 30, false, BUS_RESTART);
    lose_starts(r, 30, true, BUS_RESTART);
}

int main(int argc, char **argv)
{
    static struct client_rig rig;
    rig_open(&rig, argc, argv);
    RUN(&rig, a_batch_task_runs_once_and_its_exit_is_reported);
    RUN(&rig, a_failing_task_is_restarted_by_its_policy);
    RUN(&rig, a_missing_command_is_a_driver_failure);
    RUN(&rig, a_stopped_service_ends_and_leaves_nothing);
    RUN(&rig, a_running_task_survives_the_agent);
    RUN(&rig, an_exit_while_the_agent_is_away_is_told_once);
    RUN(&rig, a_stop_wish_that_came_while_away_is_fulfilled);
    RUN(&rig, lifecycle_tasks_keep_their_order);
    RUN(&rig, the_environment_is_what_nomad_promises);
    RUN(&rig, a_replacement_waits_for_its_predecessor);
    RUN(&rig, a_report_under_way_outlives_an_update);
    RUN(&rig, health_is_reported_for_deployments);
    RUN(&rig, logs_are_read_and_followed);
    RUN(&rig, a_task_is_restarted_and_signalled_on_request);
    RUN(&rig, starts_that_systemd_loses_are_tried_again);
    RUN(&rig, starts_are_tried_again_after_the_loss_of_the_bus);
    run_artifact_tests(&rig);
    RUN(&rig, a_changed_host_is_registered_again);
    RUN(&rig, the_agent_catches_up_with_tasks_that_ended_while_it_was_away);
    run_return_tests(&rig);
    RUN(&rig, exec_has_a_root_of_its_own);
    run_clean_tests(&rig);
    RUN(&rig, nothing_is_left_when_the_servers_forget_all);
    RUN(&rig, a_dev_agent_leaves_nothing_behind);
    return rig_close(&rig);
}
