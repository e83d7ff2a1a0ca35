// SPDX-License-Identifier: Apache-2.0
/* The histories of `server_moves --returns`. A few services are healthy on host 0 and are moved to
 * hosts on which their tasks do not work, while passing faults and users interfere. The rules are
 * the user's: each service ends up serving with its data, unless it has been healthy on another
 * host. They read no record of a move, so they hold whatever the controller calls a way back. */
#include "model/deployment.h"
#include "model/migration.h"
#include "rpc/messages_node.h"
#include "rpc/messages_operator.h"
#include "sched/rules/resources.h"
#include "tests/sim/server/moves.h"
#include "tests/sim/server/moves_hosts.h"

#define NO_RESCHEDULE "reschedule {\nattempts = 0\nunlimited = false\n}\n"
#define PREFERS_HOST_1 "affinity {\nattribute = \"${node.unique.name}\"\nvalue = \"host-1\"\n}\n"
#define LONGEST_OUTAGE (4 * NSEC_MIN) /* This is the sum for all hosts. */
#define LONGEST_BREAK (2 * NSEC_MIN)  /* This is the sum for all transfers. */

enum { HOME = 0, GOOD_HOST = 2, NAMESAKE_HOST = 3, ACTIONS_MAX = 6 };

static const struct scene {
    const char *groups[2]; /* Each is that of one service. */
    const char *volumes[2];
} scenes[] = {
    {{""}},
    {{MIGRATING_DISK}},
    {{"network {\nport \"p\" { static = 80 }\n}\n"}},
    {{"count = 2\n"}},
    {{"ephemeral_disk { sticky = true }\n"}},
    {{"migrate { start_first = true }\n"}},
    {{MOUNT("db", "") "count = 2\nmigrate { max_parallel = 2 }\n"}, {"db"}},
    {{MOUNT("db", "") "disconnect { lost_after = \"2m\" }\n"}, {"db"}},
    {{"disconnect { lost_after = \"2m\" }\n"}},
    {{MOUNT_AS(VOLUME_SINGLE_WRITER, "db", "sticky = true")}, {"db"}},
    {{MOUNT_AS(VOLUME_SINGLE_WRITER, "db", "")}, {"db"}},
    {{MOUNT("db", "") MIGRATING_DISK}, {"db"}},
    {{MOUNT("db", "") MOUNT("logs", "")}, {"db", "logs"}},
    {{MOUNT("db", ""), MOUNT("db", "")}, {"db"}},
    {{MOUNT("db", ""), ""}, {"db"}},
    {{MOUNT("db", "per_alloc = true") "count = 2\n"}, {"db[0]", "db[1]"}},
    {{"ephemeral_disk {\nmigrate = true\nrequired = true\n}\n"}},
};
static const char *const services[] = {"first", "second"};

static struct history {
    const struct scene *scene;
    uint32_t good_hosts;
    bool rebalances; /* A rebalancing moves the services first, instead of a drain. */
    bool reschedules;
    bool tasks_exit;    /* A task that does not work exits, instead of failing its checks. */
    bool second_works;  /* The second service works on every host. */
    bool has_namesakes; /* A host on which the tasks work has other volumes of the same names. */
    bool is_name_taken; /* The only other host has such volumes, and the tasks fail there. */
    bool second_pauses; /* The second service is scaled to zero just before the drain. */
    bool has_gap;       /* The first service has been scaled down, and has kept its instance 1. */
    nsec_t trial_time;  /* A task has no verdict for this long. */
    bool has_moved[2];  /* The service has been healthy on another host. */
    bool is_draining, is_unreserved, has_rival, has_outage, is_scaled;
    struct uuid crashing;
    nsec_t boots_at[HOSTS], repaired_at, drained_at;
    nsec_t outage_left, break_left;
} history;

static bool hands_over(const struct scene *s)
{
    return strstr(s->groups[0], "start_first");
}

/* --- tasks --- */

static bool works_on(const struct host *h, const struct allocation *x)
{
    return history.good_hosts >> h->number & 1 || has_prefix(x->job_id, "rival") ||
           (history.second_works && streq(x->job_id, services[1]));
}

static bool is_on_trial(const struct allocation *x)
{
    return x->client_status == ALLOC_RUNNING && x->desired_status == ALLOC_RUN &&
           deployment_health_of(x) == TRI_UNSET;
}

int returns_update_task(struct host *h, const struct allocation *x, int status)
{
    if (is_on_trial(x))
        status = h->w->v.now < x->modify_time + history.trial_time ? -1
                 : history.tasks_exit && !works_on(h, x)           ? ALLOC_FAILED
                                                                   : ALLOC_RUNNING;
    if (uuid_eq(&x->id, &history.crashing) && !alloc_terminal(x))
        status = ALLOC_FAILED;
    return tasks_update(h, x, status);
}

void returns_judge_task(const struct host *h, const struct allocation *x, struct allocation *report)
{
    struct task_state *task = omap_get(&report->task_states, "main");
    if (x->client_status == ALLOC_LOST && !alloc_has_started(x))
        task->started_at = 0; /* Otherwise the servers would guess that it has the disk. */
    if (alloc_was_healthy(x))
        report->deployment_status->healthy = deployment_health_of(x);
    if (report->client_status != ALLOC_RUNNING)
        return;
    report->deployment_status->healthy = is_on_trial(x) ? works_on(h, x) : deployment_health_of(x);
    const bool is_tied =
        streq(x->job_id, services[0]) || (history.second_pauses && streq(x->job_id, services[1]));
    if (h->number == NAMESAKE_HOST && is_tied && !history.has_moved[0])
        world_fail(h->w, "returns: %s runs on another volume than its move's", x->name);
    for (size_t i = 0; i < ARRAY_LEN(services); i++)
        history.has_moved[i] |= h->number != HOME && streq(x->job_id, services[i]) &&
                                is_on_trial(x) && works_on(h, x) && !alloc_is_canary(x);
}

/* --- time --- */

static void end_faults(struct world *w)
{
    for (size_t i = 0; i < HOSTS; i++)
        if (history.boots_at[i] && w->v.now >= history.boots_at[i]) {
            world_trace_event(w, "host %zu boots", i);
            history.boots_at[i] = 0;
            host_boot(&w->hosts[i]);
        }
    if (w->v.now >= history.repaired_at)
        w->broken_receivers = 0;
}

static void pass_time(struct world *w, nsec_t time)
{
    for (const nsec_t end = w->v.now + time; w->v.now < end && !w->failure[0]; end_faults(w))
        world_run(w, MIN(end - w->v.now, NSEC_SEC));
}

static nsec_t take_time(struct world *w, nsec_t *left)
{
    const nsec_t time = (nsec_t)venv_roll(&w->v, (uint64_t)(*left / NSEC_MSEC) + 1) * NSEC_MSEC;
    *left -= time;
    return time;
}

/* --- actions --- */

static void submit_service(struct world *w, size_t i, const char *more)
{
    const char *group = history.scene->groups[i];
    if (history.is_scaled) /* The old count could drop the instance that has a home. */
        return;
    moves_submit_job(w, services[i], "",
                     arena_printf(w->arena, "%s%s%s%s", group,
                                  history.rebalances ? PREFERS_HOST_1 : "",
                                  strstr(group, "migrate {") ? "" : more,
                                  history.reschedules ? "" : NO_RESCHEDULE),
                     600);
}

/* Returns NULL if the service has been preempted for so long that the collector has erased it. */
static const struct allocation *find_newest(const struct snap *snap, const char *id)
{
    const struct allocation *newest = NULL;
    struct state_iter it;
    state_allocs_by_job(&it, snap, "default", id);
    for (const struct allocation *x; (x = state_next(&it));)
        if (!alloc_is_canary(x) && (!newest || x->create_index > newest->create_index))
            newest = x;
    return newest;
}

static struct host *find_other_host(struct world *w)
{
    cleanup_snap struct snap *snap = state_pin(w->v.state);
    const struct allocation *x = find_newest(snap, services[0]);
    struct host *h = x ? world_find_host(w, &x->node_id) : &w->hosts[HOME];
    return h->number == HOME ? &w->hosts[1] : h;
}

static bool has_service_at_home(struct world *w)
{
    cleanup_snap struct snap *snap = state_pin(w->v.state);
    struct state_iter it;
    state_allocs_by_node(&it, snap, &w->hosts[HOME].id);
    for (const struct allocation *x; (x = state_next(&it));)
        if (!alloc_terminal(x) && !has_prefix(x->job_id, "rival"))
            return true;
    return false;
}

static void cut_off(struct world *w, struct host *h)
{
    if (!h->alive)
        return;
    moves_kill_host(h);
    history.has_outage = true;
    history.boots_at[h->number] = w->v.now + take_time(w, &history.outage_left);
}

/* Without a drain, a service that is lost at home is placed like any other. */
static void cut_off_home(struct world *w)
{
    history.is_unreserved = true;
    if (history.is_draining || !has_service_at_home(w))
        cut_off(w, &w->hosts[HOME]);
}

static void cut_off_target(struct world *w)
{
    history.is_unreserved = true;
    cut_off(w, find_other_host(w));
}

static void break_transfers(struct world *w)
{
    w->broken_receivers = (1u << HOSTS) - 1;
    history.repaired_at = MAX(history.repaired_at, w->v.now) + take_time(w, &history.break_left);
}

/* A drain does not wait for a node that was down before. */
static void drain_home(struct world *w)
{
    cleanup_snap struct snap *snap = state_pin(w->v.state);
    const bool is_up = w->hosts[HOME].alive && node_is_up(state_get_node(snap, &w->hosts[HOME].id));
    if (!is_up && !history.is_draining)
        return;
    moves_set_drain(w, &w->hosts[HOME], &(struct drain_strategy){0});
    world_run(w, 50 * NSEC_MSEC); /* An allocation that is stopped before that has no way back. */
    history.is_draining = true;
    history.drained_at = w->v.now;
}

/* Without a drain, a task that has crashed is rescheduled like any other. An instance that a user
 * has stopped or that was lost has no reservation, so a rival could take its room. A service on an
 * eligible node may take any volume of its name. */
static void cancel_drain(struct world *w)
{
    if (!history.has_namesakes && !history.is_name_taken && hosts_alive(w) & 1u << HOME &&
        uuid_is_zero(&history.crashing) && !(history.is_unreserved && history.has_rival)) {
        moves_set_drain(w, &w->hosts[HOME], NULL);
        history.is_draining = false;
    }
}

/* A handover has no reservation at home, so it can leave the new node before its verdict. */
static void drain_target(struct world *w)
{
    if (!hands_over(history.scene))
        moves_set_drain(w, find_other_host(w), &(struct drain_strategy){0});
}

/* Without a drain, the scheduler may choose any node for the next allocation. */
static void stop_alloc(struct world *w)
{
    cleanup_snap struct snap *snap = state_pin(w->v.state);
    const struct allocation *x = find_newest(snap, services[0]);
    history.is_unreserved = true;
    if (x && history.is_draining)
        moves_stop_alloc(w, &x->id);
}

/* The task crashes once, and the reschedule policy replaces it. One that has failed before the
 * drain has seen it does not return, nor does one that an update has made unhealthy. */
static void crash_task(struct world *w)
{
    cleanup_snap struct snap *snap = state_pin(w->v.state);
    const struct allocation *x = find_newest(snap, services[0]);
    if (x && history.reschedules && history.is_draining &&
        w->v.now > history.drained_at + NSEC_SEC && alloc_was_healthy(x) &&
        x->job_version == history.has_gap)
        history.crashing = x->id;
}

/* The new version has the same tasks. */
static void update_job(struct world *w)
{
    submit_service(w, 0,
                   arena_printf(w->arena, "migrate { min_healthy_time = \"%ds\" }\n",
                                (int)(1 + venv_roll(&w->v, 9))));
}

/* The new version fits nowhere, so the old one has to keep serving. */
static void block_update(struct world *w)
{
    submit_service(
        w, 0,
        "constraint {\nattribute = \"${meta.missing}\"\noperator = \"is_set\"\n}\n"
        "task \"second\" {\ndriver = \"raw_exec\"\nconfig { command = \"/bin/true\" }\n}\n");
}

static void add_canary(struct world *w, struct arena *a, struct task_group *g)
{
    if (!group_is_indexed(g))
        g->update->canary = 1;
    if (g->update->canary)
        smap_set(a, &((struct task *)g->tasks.items[0])->env, "V",
                 venv_roll(&w->v, 2) ? "bad" : "2");
}

/* Nobody promotes the canary, and it may fail. A service that was stopped or lost gets no canary.
 */
static void try_version(struct world *w)
{
    if (!history.has_outage && !history.is_unreserved)
        moves_edit_job(w, services[0], add_canary);
}

static void add_instance(struct world *w unused_arg, struct arena *a unused_arg,
                         struct task_group *g)
{
    g->count += !g->volumes.n;
}

static void scale_up(struct world *w)
{
    history.is_scaled = true;
    moves_edit_job(w, services[0], add_instance);
}

/* It could take a volume that allows only one writer. */
static void share_volume(struct world *w)
{
    if (!strstr(history.scene->groups[0], VOLUME_SINGLE_WRITER))
        moves_submit_job(w, "rival-shipper", "type = \"system\"", MOUNT("db", ""), 10);
}

/* It fits only instead of the services, and a draining node takes no new work. */
static void preempt(struct world *w)
{
    struct rpc_call *call = world_call("Operator.SchedulerSetConfiguration");
    struct scheduler_config *c = model_new(&scheduler_config_schema, call->arena);
    c->preemption = model_new(&preemption_config_schema, call->arena);
    c->preemption->service = 1;
    ((struct scheduler_config_args *)call->args)->config = c;
    world_send(w, call);
    history.is_unreserved = history.has_rival = true;
    if (history.is_draining)
        moves_submit_job(w, "rival-urgent", "priority = 90", "count = 2\n", 1800);
}

static void close_target(struct world *w)
{
    struct rpc_call *call = world_call("Node.UpdateEligibility");
    struct node_eligibility_args *args = call->args;
    args->node_id = find_other_host(w)->id;
    args->eligibility = "ineligible";
    world_send(w, call);
}

static void submit_rival(struct world *w)
{
    history.has_rival = true;
    if (history.is_draining || !history.is_unreserved)
        moves_submit_rival(w);
}

/* A new leader refuses requests for a moment, and the actions do not retry. */
static void change_leader(struct world *w)
{
    moves_change_leader(w);
    world_run(w, NSEC_SEC);
}

static void restart_agents(struct world *w)
{
    host_restart_agent(&w->hosts[HOME]);
    host_restart_agent(find_other_host(w));
}

static void resume_second(struct world *w)
{
    if (history.second_pauses && !history.has_moved[0])
        submit_service(w, 1, "");
}

/* The volumes, which could not move until now, have a target. */
static void add_host(struct world *w)
{
    if (history.is_name_taken && !w->hosts[GOOD_HOST].alive && !history.boots_at[GOOD_HOST])
        host_boot(&w->hosts[GOOD_HOST]);
}

static void (*const actions[])(struct world *w) = {
    cut_off_home, cut_off_home, cut_off_target, cut_off_target, break_transfers, drain_home,
    cancel_drain, drain_target, stop_alloc,     restart_agents, change_leader,   submit_rival,
    crash_task,   update_job,   block_update,   close_target,   try_version,     scale_up,
    share_volume, preempt,      resume_second,  add_host};

/* --- a history --- */

/* Scaling down stops a failed allocation first. */
static void make_gap(struct world *w)
{
    cleanup_snap struct snap *snap = state_pin(w->v.state);
    struct state_iter it;
    state_allocs_by_job(&it, snap, "default", services[0]);
    for (const struct allocation *x; (x = state_next(&it));)
        if (!alloc_name_index(x->name))
            history.crashing = x->id;
    world_run(w, 3 * NSEC_SEC);
    history.crashing = (struct uuid){{0}};
    submit_service(w, 0, "");
    world_run(w, 10 * NSEC_SEC + history.trial_time);
}

static bool allows_gap(const struct scene *s)
{
    static const char *const groups[] = {"", MOUNT("db", ""),
                                         "disconnect { lost_after = \"2m\" }\n"};
    for (size_t i = 0; i < ARRAY_LEN(groups); i++)
        if (streq(s->groups[0], groups[i]))
            return true;
    return false;
}

/* The services fit host 0 only, until the other hosts boot. */
static void start_services(struct world *w)
{
    const struct scene *s = history.scene;
    hosts_start(w, 1u << HOME);
    world_lead(w);
    world_run(w, 3 * NSEC_SEC);
    for (size_t i = 0; i < ARRAY_LEN(s->volumes) && s->volumes[i]; i++)
        people_create_volume(w, s->volumes[i], &w->hosts[HOME]);
    world_run(w, 2 * NSEC_SEC);
    for (size_t i = 0; i < ARRAY_LEN(s->groups) && s->groups[i]; i++)
        submit_service(w, i, history.has_gap && !i ? "count = 2\n" : "");
    world_run(w, 10 * NSEC_SEC + history.trial_time);
    if (history.has_gap)
        make_gap(w);
}

static void add_namesakes(struct world *w, struct host *h)
{
    const struct scene *s = history.scene;
    for (size_t i = 0; i < ARRAY_LEN(s->volumes) && s->volumes[i]; i++)
        people_create_volume(w, s->volumes[i], h);
    world_run(w, 2 * NSEC_SEC);
}

/* The volumes of the same names are either beside the move's targets or on its only one. */
static void add_other_hosts(struct world *w)
{
    const struct scene *s = history.scene;
    const size_t kind = streq(s->volumes[0], "db") ? world_decide(w, "namesakes", 4) : 2;
    history.has_namesakes = kind == 0;
    history.is_name_taken = kind == 1;
    history.good_hosts |= history.has_namesakes << NAMESAKE_HOST;
    const size_t last = history.is_name_taken ? 1 : 1 + world_decide(w, "other hosts", 2);
    for (size_t i = last; i > HOME; i--)
        host_boot(&w->hosts[i]);
    if (history.has_namesakes)
        host_boot(&w->hosts[NAMESAKE_HOST]);
    world_run(w, 5 * NSEC_SEC);
    if (kind < 2)
        add_namesakes(w, &w->hosts[history.has_namesakes ? NAMESAKE_HOST : 1]);
    history.second_pauses =
        history.has_namesakes && !isempty(s->groups[1]) && world_decide(w, "pause second", 2);
    if (history.second_pauses) {
        submit_service(w, 1, "count = 0\n");
        world_run(w, 3 * NSEC_SEC);
    }
}

/* A service that shares a volume goes wherever the first one does. One that had no allocation when
 * the drain began has no home. */
static void check_services(struct world *w)
{
    const struct scene *s = history.scene;
    struct imap serving = {0};
    moves_count_serving(w, &serving);
    for (size_t i = 0; i < ARRAY_LEN(services) - history.second_pauses && s->groups[i]; i++) {
        int64_t n = 0;
        (void)imap_get(&serving, services[i], &n);
        if (!history.has_moved[*s->groups[i] && !history.is_name_taken ? 0 : i] &&
            n < (strstr(s->groups[i], "count = 2") ? 2 : 1))
            world_fail(w, "returns: %s is down, although it has not been healthy elsewhere",
                       services[i]);
    }
}

/* A service may move on without its disk only if it was lost with the disk's host. Instances that
 * were added later have no home. */
static void check_disk(struct world *w)
{
    cleanup_snap struct snap *snap = state_pin(w->v.state);
    const struct allocation *x = find_newest(snap, services[0]);
    if (x && alloc_wants_data(x) && !alloc_name_index(x->name) &&
        !(history.has_moved[0] && (history.has_outage || history.is_unreserved)) &&
        !tasks_has_original_disk(&x->id))
        world_fail(w, "returns: %s runs without its ephemeral disk", x->name);
}

/* No record of an instance names an allocation that was lost during a handover, so the collector
 * may erase what leads from it to its successors. */
void returns_configure(uint64_t scenario)
{
    world_settings.eval_gc_threshold =
        hands_over(&scenes[scenario % ARRAY_LEN(scenes)]) ? NSEC_HOUR : 10 * NSEC_SEC;
    world_settings.node_gc_threshold = NSEC_HOUR;
}

void returns_run_history(struct world *w, uint64_t scenario)
{
    w->v.choices = random_stream_named(scenario, "returns", 0);
    w->quiet = true;
    history = (struct history){&scenes[scenario % ARRAY_LEN(scenes)], 1u << HOME,
                               .outage_left = LONGEST_OUTAGE, .break_left = LONGEST_BREAK};
    history.reschedules = world_decide(w, "reschedule", 2);
    history.rebalances = !world_decide(w, "rebalancing", 3) && !history.scene->volumes[0];
    history.tasks_exit = world_decide(w, "exit", 2);
    history.second_works = world_decide(w, "second service", 2);
    history.trial_time = (nsec_t)world_decide(w, "trial", 30) * NSEC_SEC;
    history.good_hosts |= !world_decide(w, "good host", 4) << GOOD_HOST;
    world_trace_event(w, "reschedules %d, exits %d, second works %d, good hosts %x",
                      history.reschedules, history.tasks_exit, history.second_works,
                      history.good_hosts);
    history.has_gap = allows_gap(history.scene) && world_decide(w, "gap", 2);
    start_services(w);
    check_services(w);
    add_other_hosts(w);

    (history.rebalances ? people_rebalance : drain_home)(w);
    if (history.has_namesakes) /* A service may take them until its move has begun. */
        world_run(w, NSEC_SEC);
    for (size_t left = world_decide(w, "actions", ACTIONS_MAX + 1); left; left--) {
        const size_t action = world_decide(w, "action", ARRAY_LEN(actions));
        if (world_decide(w, "kind of wait", 2))
            pass_time(w, (nsec_t)world_decide(w, "pause", 60000) * NSEC_MSEC);
        moves_await_steps(w);
        end_faults(w);
        actions[action](w);
    }
    pass_time(w, LONGEST_OUTAGE);
    if (hands_over(history.scene)) /* It tries again for as long as it may reschedule. */
        pass_time(w, 20 * NSEC_MIN);
    else
        moves_settle(w);
    data_check_at_rest(w);
    check_services(w);
    check_disk(w);
}
