// SPDX-License-Identifier: Apache-2.0
/* Finds the services that a drain has left without a running instance. It reads only routes that
 * Nomad's servers have, too. */
#include "cli/drain.h"
#include "model/deployment.h"
#include "model/job_services.h"
#include "model/migration.h"
#include "model/move.h"
#include "rpc/messages_stub.h"
#include "rpc/messages_volume.h"
#include "sched/rules/availability.h"

/* A task that crashes at its start is reported as running for a moment. */
#define MIN_RUN_TIME (3 * NSEC_SEC)
/* The scheduler needs a moment to notice a volume that has arrived. */
#define VOLUME_ARRIVAL_TIME (5 * NSEC_SEC)
#define DEFAULT_HEALTHY_DEADLINE (5 * NSEC_MIN)
/* A client reports a missed healthy_deadline within this time. */
#define REPORT_TIME (30 * NSEC_SEC)

/* --- affected services --- */

static bool is_affected(const struct allocation *a, nsec_t since)
{
    const bool is_recent = since && a->modify_time >= since;
    if (!a->job || a->job->type != JOB_SERVICE)
        return false;
    if (alloc_should_leave(a) && alloc_terminal(a))
        return is_recent || uuid_is_zero(&a->next_allocation);
    return !alloc_terminal(a) || (is_recent && a->client_status == ALLOC_LOST);
}

/* A rebalancing or an earlier drain may have stopped the allocation, whose instance is still on its
 * way or on its way back. */
static bool was_moving(const struct allocation *a, struct objs moves, nsec_t since)
{
    OBJS_FOR (const struct move, m, moves)
        if (move_has_alloc(m, &a->id) &&
            (!move_has_ended(m) || m->keeps_home || (since && m->step_time >= since)))
            return a->job && a->job->type == JOB_SERVICE;
    return false;
}

static bool is_recorded(const struct drained_services *s, const struct allocation *a)
{
    for (const struct drained_service *x = s->all.items; x && x < s->all.items + s->all.n; x++)
        if (streq(x->job_id, nonull(a->job_id)) && streq(x->group, nonull(a->task_group)) &&
            streq(x->ns, nonull(a->ns)) && x->job_create_index == a->job->create_index)
            return true;
    return false;
}

void drained_services_record(struct drained_services *s, const struct objs *allocs,
                             struct objs moves, nsec_t since)
{
    OBJS_FOR (const struct allocation, a, *allocs) {
        if (is_recorded(s, a) || !(is_affected(a, since) || was_moving(a, moves, since)))
            continue;
        const struct task_group *g = job_find_group(a->job, a->task_group);
        struct drained_service service = {
            arena_strdup(s->arena, nonull(a->ns)), arena_strdup(s->arena, nonull(a->job_id)),
            arena_strdup(s->arena, nonull(a->task_group)),
            g ? model_copy(&task_group_schema, s->arena, g) : NULL, a->job->create_index};
        OBJS_FOR (const struct task_group, each, a->job->task_groups)
            strs_add(s->arena, &service.old_groups, arena_strdup(s->arena, nonull(each->name)));
        if (vec_push(&s->all, service) < 0)
            abort();
    }
}

/* --- the instances of one service --- */

struct instances {
    int64_t running, canaries;
    const struct alloc_stub *starting; /* The newest instance that may still start. */
    const struct alloc_stub *failed;   /* The newest instance that has failed. */
};

/* An allocation is also "running" while only its prestart tasks are. */
static bool has_run_steadily(const struct alloc_stub *a, const struct task_group *g)
{
    for (size_t i = 0; i < a->task_states.n; i++) {
        const struct task_state *t = a->task_states.items[i].value;
        const struct task *task = group_find_task(g, a->task_states.items[i].key);
        if (!task || task->lifecycle || task_is_paused(t))
            continue;
        if (t->state != TASK_RUNNING || t->restarts || now_wall() - t->started_at < MIN_RUN_TIME)
            return false;
    }
    return true;
}

static bool runs_main_tasks(const struct alloc_stub *a, const struct task_group *g)
{
    return a->client_status == ALLOC_RUNNING && !group_awaits_main_task(g, &a->task_states);
}

static void keep_newest(const struct alloc_stub **newest, const struct alloc_stub *a)
{
    if (!*newest || (*newest)->create_index < a->create_index)
        *newest = a;
}

/* Nomad's clients report no recovery, so an allocation that ran before the drain counts even if it
 * was late long ago. A replacement has to pass its checks. */
static void count_instance(struct instances *found, const struct alloc_stub *a,
                           const struct task_group *g, nsec_t since)
{
    const bool is_good = health_is_good(a->deployment_status);
    const bool is_bad = health_is_bad(a->deployment_status);
    const bool runs = runs_main_tasks(a, g);
    const bool lives = a->client_status == ALLOC_RUNNING || a->client_status == ALLOC_PENDING;
    const bool is_new = since && a->create_time >= since;
    const bool needs_verdict =
        is_new && group_has_checks(g) && g->migrate && streq(g->migrate->health_check, "checks");
    if (alloc_stub_is_canary(a))
        found->canaries += runs;
    else if (runs && !a->checks_failing &&
             (is_good || (is_bad ? !is_new : !needs_verdict && has_run_steadily(a, g))))
        found->running++;
    else if (lives && !is_bad && !a->checks_failing)
        keep_newest(&found->starting, a);
    else if (uuid_is_zero(&a->next))
        keep_newest(&found->failed, a);
}

static const char *job_path(struct cli *c, const struct drained_service *s, const char *tail)
{
    return arena_printf(c->arena, "/v1/job/%s%s?namespace=%s", url_escape(c, s->job_id), tail,
                        url_escape(c, s->ns));
}

static int read_instances(struct cli *c, const struct drained_service *s,
                          const struct task_group *g, nsec_t since, struct instances *ret)
{
    struct objs allocs;
    int r = api_get_list(c, &alloc_stub_schema, job_path(c, s, "/allocations"), &allocs);
    *ret = (struct instances){0};
    for (size_t i = 0; r == 0 && i < allocs.n; i++) {
        const struct alloc_stub *a = allocs.items[i];
        if (a->desired_status == ALLOC_RUN && streq(nonull(a->task_group), s->group))
            count_instance(ret, a, g, since);
    }
    return r;
}

/* --- scheduler state --- */

struct scheduling {
    bool is_due; /* An evaluation is queued, and is neither delayed nor blocked. */
    const struct evaluation *blocked;
};

static int read_scheduling(struct cli *c, const struct drained_service *s, struct scheduling *ret)
{
    struct objs evals;
    int r = api_get_list(c, &evaluation_schema, job_path(c, s, "/evaluations"), &evals);
    *ret = (struct scheduling){0};
    for (size_t i = 0; r == 0 && i < evals.n; i++) {
        const struct evaluation *e = evals.items[i];
        ret->is_due |= e->status == EVAL_PENDING && e->wait_until <= now_wall();
        if (e->status == EVAL_BLOCKED)
            ret->blocked = e;
    }
    return r;
}

static bool volume_is_arriving(struct cli *c, const struct node *drained, const char *ns,
                               const struct task_group *g, nsec_t since)
{
    struct objs volumes;
    const char *path =
        arena_printf(c->arena, "/v1/volumes?type=host&namespace=%s", url_escape(c, ns));
    if (!group_has_host_volume(g) || api_get_list(c, &volume_stub_schema, path, &volumes))
        return false;
    OBJS_FOR (const struct volume, v, volumes)
        if (!uuid_eq(&v->node_id, &drained->id) && group_request_for(g, nonull(v->name)) &&
            (streq(v->state, VOLUME_PENDING) ||
             (streq(v->unfinished, VOLUME_MOVE) && !v->failing_since) ||
             (v->modify_time >= since && now_wall() - v->modify_time < VOLUME_ARRIVAL_TIME)))
            return true;
    return false;
}

/* --- service state --- */

static bool was_found_unhealthy(const struct alloc_stub *a)
{
    return a->checks_failing || health_is_bad(a->deployment_status);
}

static const char *describe_alloc(struct cli *c, const struct alloc_stub *a,
                                  const struct task_group *g)
{
    const bool waits = a->client_status == ALLOC_RUNNING && !runs_main_tasks(a, g);
    const struct task_event *last = NULL;
    for (size_t i = 0; i < a->task_states.n; i++) {
        const struct task_state *t = a->task_states.items[i].value;
        const struct task_event *e = t->events.n ? t->events.items[t->events.n - 1] : NULL;
        const bool is_relevant = !waits || t->state == TASK_PENDING;
        if (e && is_relevant && (!last || e->time > last->time))
            last = e;
    }
    const char *state =
        waits ? "waiting for a main task" : enum_text(&alloc_client_texts, a->client_status);
    if (runs_main_tasks(a, g) && was_found_unhealthy(a)) {
        state = group_has_checks(g) ? "running but unhealthy (see `nomad alloc checks`)"
                                    : "running but unhealthy";
        last = NULL; /* Its last event is only its start. */
    }
    return arena_printf(c->arena, "alloc \"%s\" on node %s is %s%s%s", UUID_Z(&a->id),
                        one_line(c->arena, nonull(a->node_name)), state, last ? ": " : "",
                        last ? one_line(c->arena, nonull(last->display_message)) : "");
}

static bool is_down(const struct alloc_stub *a, const struct task_group *g)
{
    const bool is_restarting = health_is_good(a->deployment_status) &&
                               a->client_status != ALLOC_COMPLETE && !runs_main_tasks(a, g);
    const bool is_unhealthy = was_found_unhealthy(a) || is_restarting;
    return !alloc_stub_is_canary(a) && a->desired_status == ALLOC_RUN && uuid_is_zero(&a->next) &&
           (is_unhealthy || a->client_status == ALLOC_FAILED || a->client_status == ALLOC_UNKNOWN);
}

static void add_if_blocked(struct cli *c, const struct allocation *here,
                           const struct drained_service *s, struct strs *out)
{
    const struct migrate_strategy *m = s->last_seen ? s->last_seen->migrate : NULL;
    const struct alloc_stub *newest = NULL;
    struct objs allocs;
    int64_t down = 0;
    if (!m || api_get_list(c, &alloc_stub_schema, job_path(c, s, "/allocations"), &allocs))
        return;
    OBJS_FOR (const struct alloc_stub, a, allocs) {
        if (!streq(nonull(a->task_group), s->group) || !is_down(a, s->last_seen))
            continue;
        down++;
        keep_newest(&newest, a);
    }
    if (newest && (down >= m->max_parallel || !uuid_is_zero(&here->next_allocation)))
        strs_add(c->arena, out,
                 arena_printf(c->arena,
                              "Service cannot move yet: %s has %lld unhealthy instance%s; %s",
                              drain_group_text(c, s->ns, s->job_id, s->group), (long long)down,
                              down == 1 ? "" : "s", describe_alloc(c, newest, s->last_seen)));
}

void drained_services_add_blocked(struct cli *c, const struct objs *allocs, struct strs *out)
{
    struct drained_services seen = {.arena = c->arena};
    OBJS_FOR (struct allocation, a, *allocs) {
        const size_t n = seen.all.n;
        if (!alloc_terminal(a) && health_is_good(a->deployment_status))
            drained_services_record(&seen, &(struct objs){(void *[]){a}, 1}, (struct objs){0}, 0);
        if (seen.all.n > n)
            add_if_blocked(c, a, &seen.all.items[n], out);
    }
    vec_free(&seen.all);
}

static const char *why_down(struct cli *c, const struct instances *found,
                            const struct scheduling *scheduling, const struct task_group *g)
{
    if (found->starting)
        return describe_alloc(c, found->starting, g);
    if (scheduling->blocked) {
        const struct omap failures = drain_placement_failures(c, scheduling->blocked);
        const struct alloc_metric *m = omap_get(&failures, g->name);
        if (m || !found->failed)
            return arena_printf(c->arena, "no other node can take it%s%s", m ? "\n" : "",
                                m ? alloc_metrics_text(c, m, false, "    ") : "");
    }
    if (found->failed)
        return describe_alloc(c, found->failed, g);
    return found->canaries ? "only a canary runs, which has not been promoted"
                           : "no replacement has been placed";
}

static nsec_t max_start_time(const struct task_group *g)
{
    const nsec_t limit = MAX(g->migrate ? g->migrate->healthy_deadline : 0,
                             g->update ? g->update->healthy_deadline : 0);
    return (limit > 0 ? limit : DEFAULT_HEALTHY_DEADLINE) + REPORT_TIME;
}

/* Returns the first group that the job has got since the service was seen, or NULL. */
static const char *find_new_group(const struct job *j, const struct drained_service *s)
{
    OBJS_FOR (const struct task_group, g, j->task_groups)
        if (g->count > 0 && !strs_has(&s->old_groups, g->name))
            return g->name;
    return NULL;
}

/* *ret is NULL if the job wants no instance of the group any more. It is `s->last_seen` if an
 * unfinished update has removed the group, which may then still be needed. If an update has removed
 * it, *successor names the group that takes its place, and is NULL otherwise. */
static int read_group(struct cli *c, const struct drained_service *s, const struct task_group **ret,
                      const char **successor)
{
    struct job *j = NULL;
    const int r = api_get(c, &job_schema, job_path(c, s, ""), (void **)&j);
    const bool is_wanted = r == 0 && j && j->create_index == s->job_create_index && !j->stop;
    const struct task_group *g = is_wanted ? job_find_group(j, s->group) : NULL;
    *successor = is_wanted && !g ? find_new_group(j, s) : NULL;
    if (is_wanted && !j->stable && !g)
        g = s->last_seen;
    *ret = g && g->count > 0 ? g : NULL;
    return r == 404 ? 0 : r;
}

static int check_successor(struct cli *c, const struct node *n, struct drained_service s,
                           const char *group, nsec_t waited, struct service_report *ret)
{
    s.group = group;
    s.last_seen = NULL;
    return group ? drained_service_check(c, n, &s, waited, ret) : 0;
}

/* Returns whether the scheduler still keeps a removed group, or has yet to decide. */
static bool is_outgoing(struct cli *c, const char *group, const struct instances *found,
                        struct scheduling *scheduling)
{
    if (scheduling->blocked) {
        const struct omap failures = drain_placement_failures(c, scheduling->blocked);
        scheduling->blocked = omap_get(&failures, group) ? scheduling->blocked : NULL;
    }
    return scheduling->blocked || scheduling->is_due || found->starting || found->failed;
}

/* A blocked evaluation whose failures are not known may be about any group. */
static bool has_unplaced(struct cli *c, const struct scheduling *scheduling,
                         const struct task_group *g)
{
    if (!scheduling->blocked)
        return false;
    const struct omap failures = drain_placement_failures(c, scheduling->blocked);
    return !failures.n || omap_get(&failures, g->name);
}

/* The reads go from cause to effect, so that no step of a placement falls between two of them. */
int drained_service_check(struct cli *c, const struct node *n, const struct drained_service *s,
                          nsec_t waited, struct service_report *ret)
{
    const struct task_group *g;
    struct scheduling scheduling;
    struct instances found;
    *ret = (struct service_report){SERVICE_UP};
    const char *successor;
    int r = read_group(c, s, &g, &successor);
    if (r || !g)
        return r ?: check_successor(c, n, *s, successor, waited, ret);
    const nsec_t since = n->last_drain ? n->last_drain->started_at : 0;
    const bool gets_volume = volume_is_arriving(c, n, s->ns, g, since);
    if ((r = read_scheduling(c, s, &scheduling)) || (r = read_instances(c, s, g, since, &found)))
        return r;
    if (g == s->last_seen && !is_outgoing(c, s->group, &found, &scheduling))
        return found.running ? 0 : check_successor(c, n, *s, successor, waited, ret);
    const char *name = drain_group_text(c, s->ns, s->job_id, s->group);
    const bool is_coming = found.starting || scheduling.is_due || gets_volume;
    if (found.running && (found.running >= g->count || !has_unplaced(c, &scheduling, g)))
        return 0;
    const bool may_get_place = (scheduling.is_due || gets_volume) && waited < max_start_time(g);
    if (found.running && !may_get_place)
        *ret = (struct service_report){
            SERVICE_SHORT,
            arena_printf(c->arena, "Service is short of instances: %s runs %lld of %lld", name,
                         (long long)found.running, (long long)g->count)};
    else if (is_coming && waited < max_start_time(g))
        *ret = (struct service_report){SERVICE_STARTING,
                                       arena_printf(c->arena, "Waiting for %s to run", name)};
    else if (!found.starting || !runs_main_tasks(found.starting, g))
        *ret = (struct service_report){SERVICE_DOWN,
                                       arena_printf(c->arena, "Service is down: %s: %s", name,
                                                    why_down(c, &found, &scheduling, g))};
    return 0;
}
