// SPDX-License-Identifier: Apache-2.0
/* Implements the events of updates.h. Each function causes its event and returns true, or returns
 * false if the event is impossible in the current state. */
#include "rpc/messages_alloc.h"
#include "rpc/messages_deployment.h"
#include "rpc/messages_job.h"
#include "rpc/messages_node.h"
#include "server/leader.h"
#include "state/moves.h"
#include "tests/sim/server/updates.h"

/* --- choosing an allocation --- */

enum {
    IS_CANARY = 1 << 0,
    NO_CANARY = 1 << 1,
    IS_NEW = 1 << 2,
    IS_OLD = 1 << 3,
    NO_VERDICT = 1 << 4,
    IS_HEALTHY = 1 << 5,
    IS_UNHEALTHY = 1 << 6, /* Unhealthy and not recovered. */
    LAST = 1 << 7,         /* The last one by name is wanted instead of the first. */
};

static bool alloc_matches(const struct moment *m, const struct allocation *a, unsigned wanted)
{
    const struct node *n = state_get_node(m->snap, &a->node_id);
    const int8_t health = deployment_health_of(a);
    const bool is_judged = !m->set->system || !uuid_is_zero(&a->deployment_id);
    const unsigned has =
        (alloc_is_canary(a) ? IS_CANARY : NO_CANARY) |
        (a->job_version == m->job->version ? IS_NEW : IS_OLD) |
        (health == TRI_UNSET && is_judged ? NO_VERDICT : 0) | (health == 1 ? IS_HEALTHY : 0) |
        (health == 0 && !a->deployment_status->recovered ? IS_UNHEALTHY : 0) | LAST;
    return !alloc_terminal(a) && n && !node_is_away(n) && (has & wanted) == wanted;
}

/* IDs are random, so the order is that of names, versions and nodes. */
static int compare_allocs(const struct allocation *a, const struct allocation *b)
{
    int d = strcmp(a->name, b->name);
    if (!d && a->job_version != b->job_version)
        d = a->job_version > b->job_version ? -1 : 1;
    return d ? d : strcmp(a->node_name, b->node_name);
}

static const struct allocation *choose_alloc(const struct moment *m, unsigned wanted)
{
    struct state_iter it;
    const struct allocation *first = NULL, *last = NULL;
    state_allocs_by_job(&it, m->snap, "default", "web");
    for (const struct allocation *a; (a = state_next(&it));) {
        if (!alloc_matches(m, a, wanted))
            continue;
        first = !first || compare_allocs(a, first) < 0 ? a : first;
        last = !last || compare_allocs(a, last) > 0 ? a : last;
    }
    return !(wanted & LAST) ? first : last != first ? last : NULL;
}

/* --- allocations --- */

static bool is_judged(const struct moment *m, unsigned which)
{
    const struct allocation *a = choose_alloc(m, which | NO_VERDICT);
    if (!a)
        return false;
    const struct task_group *g = a->job->task_groups.items[0];
    const bool is_bad = *smap_get(&g->meta, "v") == VERSION_BAD;
    const struct service *s = g->services.n ? g->services.items[0] : NULL;
    const bool passes = !s || !streq(((struct service_check *)s->checks.items[0])->path, "/typo");
    update_report(m->w, a, is_bad && !m->set->hangs ? ALLOC_FAILED : ALLOC_RUNNING,
                  !is_bad && passes);
    return true;
}

/* A client never retracts a health report. */
static bool fail_alloc(const struct moment *m, unsigned which)
{
    const struct allocation *a = choose_alloc(m, which);
    if (a)
        update_report(m->w, a, ALLOC_FAILED, deployment_health_of(a) == 1);
    return a;
}

static bool is_found_unhealthy(const struct moment *m, unsigned which)
{
    const struct allocation *a = choose_alloc(m, which | NO_VERDICT);
    if (a)
        update_report(m->w, a, ALLOC_RUNNING, 0);
    return a;
}

static bool relapses(const struct moment *m, unsigned which, enum relapse how)
{
    const struct allocation *a = choose_alloc(m, which & IS_UNHEALTHY ? which : which | IS_HEALTHY);
    if (a)
        update_report_relapse(m->w, a, how);
    return a;
}

static bool all_recover(const struct moment *m)
{
    struct state_iter it;
    state_allocs_by_job(&it, m->snap, "default", "web");
    for (const struct allocation *a; (a = state_next(&it));)
        if (alloc_matches(m, a, IS_HEALTHY))
            update_report(m->w, a, ALLOC_RUNNING, 1);
    return true;
}

static bool unhealthy_one_recovers(const struct moment *m)
{
    const struct allocation *a = choose_alloc(m, IS_UNHEALTHY);
    if (a)
        update_report_recovery(m->w, a);
    return a;
}

static bool is_stopped(const struct moment *m, unsigned which)
{
    const struct allocation *a = choose_alloc(m, which);
    if (!a)
        return false;
    struct rpc_call *call = world_call("Alloc.Stop");
    ((struct alloc_stop_args *)call->args)->alloc_id = a->id;
    world_send(m->w, call);
    return true;
}

/* --- nodes --- */

/* A deadline of 0 ends the drain. */
static void set_drain(const struct moment *m, const struct uuid *node_id, nsec_t deadline,
                      bool allows_downtime)
{
    struct rpc_call *call = world_call("Node.UpdateDrain");
    struct node_drain_args *args = call->args;
    args->node_id = *node_id;
    args->mark_eligible = !deadline;
    if (deadline) {
        args->strategy = model_new(&drain_strategy_schema, call->arena);
        args->strategy->deadline = deadline;
        args->strategy->allows_downtime = allows_downtime;
    }
    world_send(m->w, call);
}

static bool is_drained(const struct moment *m, unsigned which, bool allows_downtime)
{
    const struct allocation *a = choose_alloc(m, which);
    if (!a || state_get_node(m->snap, &a->node_id)->drain)
        return false;
    set_drain(m, &a->node_id, 1000 * NSEC_HOUR, allows_downtime);
    return true;
}

static bool ineligible_nodes_get(const struct moment *m, nsec_t deadline)
{
    struct state_iter it;
    bool any = false;
    state_iter_all(&it, m->snap, TABLE_NODES);
    for (const struct node *n; (n = state_next(&it));)
        if (deadline ? n->drain != NULL : n->eligibility != NODE_ELIGIBLE) {
            set_drain(m, &n->id, deadline, false);
            any = true;
        }
    return any;
}

static bool is_lost(const struct moment *m, unsigned which)
{
    const struct allocation *a = choose_alloc(m, which);
    if (a)
        server_node_expired(world_server(), &a->node_id, NODE_IS_LOST);
    return a;
}

/* Each node sends its heartbeat first, and reports its allocations afterwards. */
static bool nodes_return(const struct moment *m)
{
    struct state_iter it;
    bool any = false;
    for (size_t i = 0; i < HOSTS; i++) {
        const struct node *n = state_get_node(m->snap, &m->w->hosts[i].id);
        if (n && node_is_away(n)) {
            world_send(m->w, host_status_call(&m->w->hosts[i], "ready"));
            any = true;
        }
    }
    if (!any)
        return false;
    update_settle(m->w);
    state_allocs_by_job(&it, m->snap, "default", "web");
    for (const struct allocation *a; (a = state_next(&it));)
        if (a->client_status == ALLOC_UNKNOWN)
            update_report(m->w, a, ALLOC_RUNNING, deployment_health_of(a));
    return true;
}

static bool node_joins(const struct moment *m)
{
    size_t i = 0;
    while (i < HOSTS && state_get_node(m->snap, &m->w->hosts[i].id))
        i++;
    if (i < HOSTS)
        update_join(m->w, &m->w->hosts[i]);
    return i < HOSTS;
}

/* --- the deployment --- */

static bool change_deployment(const struct moment *m, bool is_possible, const char *method,
                              bool pause)
{
    if (!is_possible)
        return false;
    struct rpc_call *call = world_call(method);
    struct deployment_change_args *args = call->args;
    args->deployment_id = m->d->id;
    args->all = true;
    args->pause = pause;
    world_send(m->w, call);
    return true;
}

static bool is_active(const struct moment *m)
{
    return m->d && !deployment_terminal(m->d);
}

static bool awaits_promotion(const struct moment *m)
{
    return is_active(m) && deployment_waits_for_promotion(m->d->task_groups.items[0].value);
}

/* --- the job --- */

static bool is_run(const struct moment *m, enum version_kind kind)
{
    struct rpc_call *call = world_call("Job.Register");
    update_register(m->w, call, update_new_version(call->arena, m->job, kind));
    return true;
}

/* The new version allows only the first node. */
static bool is_narrowed(const struct moment *m, enum version_kind kind)
{
    struct rpc_call *call = world_call("Job.Register");
    struct job *next = update_new_version(call->arena, m->job, kind);
    struct constraint *c = model_new(&constraint_schema, call->arena);
    *c = (struct constraint){.ltarget = "${node.unique.name}", .operand = "=", .rtarget = "host-0"};
    objs_add(call->arena, &next->constraints, c);
    update_register(m->w, call, next);
    return true;
}

static bool datacenter_is_misspelt(const struct moment *m)
{
    struct rpc_call *call = world_call("Job.Register");
    struct job *next = model_copy(&job_schema, call->arena, m->job);
    next->datacenters.items[0] = "cd1";
    update_register(m->w, call, next);
    return true;
}

static bool is_renamed(const struct moment *m, enum version_kind kind)
{
    struct rpc_call *call = world_call("Job.Register");
    struct job *next = update_new_version(call->arena, m->job, kind);
    update_group(next)->name = arena_printf(call->arena, "%c", *update_group(m->job)->name + 1);
    update_register(m->w, call, next);
    return true;
}

static bool is_changed_in_place(const struct moment *m)
{
    struct rpc_call *call = world_call("Job.Register");
    struct job *next = model_copy(&job_schema, call->arena, m->job);
    next->priority++;
    update_register(m->w, call, next);
    return true;
}

static bool drops_start_first(const struct moment *m)
{
    const struct migrate_strategy *migrate = update_group(m->job)->migrate;
    if (!migrate || migrate->start_first != 1)
        return false;
    struct rpc_call *call = world_call("Job.Register");
    struct job *next = model_copy(&job_schema, call->arena, m->job);
    update_group(next)->migrate->start_first = 0;
    update_register(m->w, call, next);
    return true;
}

/* The new version differs only by its check, which can be changed in place. */
static bool check_is_changed(const struct moment *m, const char *path)
{
    struct rpc_call *call = world_call("Job.Register");
    struct job *next = model_copy(&job_schema, call->arena, m->job);
    struct task_group *g = update_group(next);
    struct service *s = model_new(&service_schema, call->arena);
    struct service_check *c = model_new(&service_check_schema, call->arena);
    c->type = "http";
    c->path = path;
    c->interval = c->timeout = NSEC_SEC;
    s->name = "web";
    s->provider = "nomad";
    s->port_label = "8080";
    s->address = "192.0.2.1";
    objs_add(call->arena, &s->checks, c);
    g->services = (struct objs){0};
    objs_add(call->arena, &g->services, s);
    update_register(m->w, call, next);
    return true;
}

/* The new version is bad, and keeps its disk only if the one before did not. */
static bool stickiness_changes(const struct moment *m)
{
    struct rpc_call *call = world_call("Job.Register");
    struct job *next = update_new_version(call->arena, m->job, VERSION_BAD);
    update_group(next)->ephemeral_disk->sticky = !m->set->keeps_data;
    update_register(m->w, call, next);
    return true;
}

static bool is_scaled_to(const struct moment *m, int64_t count)
{
    struct rpc_call *call = world_call("Job.Scale");
    struct job_scale_args *args = call->args;
    args->job_id = "web";
    args->count = count;
    smap_set(call->arena, &args->target, "Group",
             arena_strdup(call->arena, update_group(m->job)->name));
    world_send(m->w, call);
    return true;
}

static bool is_scaled(const struct moment *m, int64_t by)
{
    const int64_t count = update_group(m->job)->count + by;
    return !m->set->system && count >= 1 && is_scaled_to(m, count);
}

static bool is_reverted(const struct moment *m)
{
    if (m->job->version == 0)
        return false;
    struct rpc_call *call = world_call("Job.Revert");
    ((struct job_revert_args *)call->args)->job_id = "web";
    world_send(m->w, call);
    return true;
}

static bool job_is_stopped(const struct moment *m)
{
    struct rpc_call *call = world_call("Job.Deregister");
    ((struct job_deregister_args *)call->args)->job_id = "web";
    world_send(m->w, call);
    return true;
}

/* `nomad system gc` removes the allocations that have ended and are not needed. */
static bool garbage_is_collected(const struct moment *m)
{
    world_send(m->w, world_call("System.GarbageCollect"));
    return true;
}

/* A system job has no reschedule policy. An allocation that has served and then failed is replaced
 * by the job's next evaluation. */
static bool system_job_is_evaluated(const struct moment *m)
{
    struct state_iter it;
    const struct allocation *a;
    state_allocs_by_job(&it, m->snap, "default", "web");
    while ((a = state_next(&it)) && !(a->client_status == ALLOC_FAILED && !alloc_is_replaced(a) &&
                                      *update_content(a->job) != VERSION_BAD))
        ;
    if (!m->set->system || !a)
        return false;
    struct rpc_call *call = world_call("Job.Evaluate");
    ((struct job_evaluate_args *)call->args)->job_id = "web";
    world_send(m->w, call);
    return true;
}

/* --- time --- */

bool update_has_timer(const struct snap *snap, nsec_t now)
{
    struct state_iter it;
    const struct evaluation *e;
    state_evals_by_job(&it, snap, "default", "web");
    while ((e = state_next(&it)) && !(e->status == EVAL_PENDING && e->wait_until &&
                                      e->wait_until <= now + UPDATE_RESCHEDULE_DELAY + NSEC_SEC))
        ;
    return e;
}

static bool pass_time(const struct moment *m, bool is_possible, nsec_t t)
{
    if (is_possible)
        update_pass(m->w, t + NSEC_SEC);
    return is_possible;
}

/* After a return, the drain tries again when the operator repeats it and its pause is over. */
static bool repeats_blocked_drain(const struct moment *m)
{
    struct state_iter it;
    const struct move *x;
    state_iter_all(&it, m->snap, TABLE_MOVES);
    while ((x = state_next(&it)) && !(x->step == MOVE_PLANNED && x->wait == MOVE_WAIT_TRANSFER))
        ;
    if (x)
        set_drain(m, &x->source_id, 1000 * NSEC_HOUR, false);
    return pass_time(m, x, NSEC_MIN);
}

/* Nothing is about to happen, so only the deadline can end the wait. */
static bool is_idle(const struct moment *m)
{
    return deployment_runs(m->d) && !choose_alloc(m, NO_VERDICT) &&
           (!update_has_timer(m->snap, m->w->v.now) || *update_content(m->job) != VERSION_GOOD ||
            streq(m->d->status_description, DEPLOYMENT_NEEDS_CAPACITY));
}

#define EVENTS(X)                                                                                  \
    X(first_is_judged, "the first one is judged", CERTAIN, is_judged(m, 0))                        \
    X(last_is_judged, "the last one is judged", CERTAIN, is_judged(m, LAST))                       \
    X(promoted, "promoted", CERTAIN,                                                               \
      change_deployment(m, awaits_promotion(m), "Deployment.Promote", false))                      \
    X(resumed, "resumed", OPTIONAL,                                                                \
      change_deployment(m, m->d && m->d->status == DEPLOYMENT_PAUSED, "Deployment.Pause", false))  \
    X(timer, "half a minute passes", CERTAIN,                                                      \
      pass_time(m, update_has_timer(m->snap, m->w->v.now), UPDATE_RESCHEDULE_DELAY))               \
    X(repeated, "the blocked drain is repeated", CERTAIN, repeats_blocked_drain(m))                \
    X(idle, "the deadline passes idly", CERTAIN, pass_time(m, is_idle(m), UPDATE_DEADLINE))        \
    X(evaluated, "the system job is evaluated", CERTAIN, system_job_is_evaluated(m))               \
    X(returns, "the node returns", OPTIONAL, nodes_return(m))                                      \
    X(undrained, "the drain is ended", OPTIONAL, ineligible_nodes_get(m, 0))                       \
    X(good, "a good version is run", ACTION, is_run(m, VERSION_GOOD))                              \
    X(bad, "a bad version is run", ACTION, is_run(m, VERSION_BAD))                                 \
    X(huge, "a huge version is run", ACTION, is_run(m, VERSION_HUGE))                              \
    X(typo, "a constraint is misspelt", ACTION, is_run(m, VERSION_TYPO))                           \
    X(good_renamed, "a good group is renamed", ACTION, is_renamed(m, VERSION_GOOD))                \
    X(bad_renamed, "a bad group is renamed", ACTION, is_renamed(m, VERSION_BAD))                   \
    X(in_place, "the priority changes", ACTION, is_changed_in_place(m))                            \
    X(stop_first, "start_first is turned off", ACTION, drops_start_first(m))                       \
    X(up, "the count rises", ACTION, is_scaled(m, 1))                                              \
    X(down, "the count falls", ACTION, is_scaled(m, -1))                                           \
    X(reverted, "the job is reverted", ACTION, is_reverted(m))                                     \
    X(paused, "paused", ACTION,                                                                    \
      change_deployment(m, deployment_runs(m->d), "Deployment.Pause", true))                       \
    X(given_up, "failed by a person", ACTION,                                                      \
      change_deployment(m, is_active(m), "Deployment.Fail", false))                                \
    X(new_fails, "a new one fails", ACTION, fail_alloc(m, IS_NEW | NO_CANARY))                     \
    X(old_fails, "an old one fails", ACTION, fail_alloc(m, IS_OLD))                                \
    X(canary_fails, "a canary fails", ACTION, fail_alloc(m, IS_CANARY))                            \
    X(new_drained, "a new one's node is drained", ACTION,                                          \
      is_drained(m, IS_NEW | NO_CANARY, false))                                                    \
    X(old_drained, "an old one's node is drained", ACTION, is_drained(m, IS_OLD, false))           \
    X(canary_drained, "a canary's node is drained", ACTION, is_drained(m, IS_CANARY, false))       \
    X(forced, "the drain is forced", ACTION, ineligible_nodes_get(m, -1))                          \
    X(new_lost, "a new one's node is lost", ACTION, is_lost(m, IS_NEW | NO_CANARY))                \
    X(old_lost, "an old one's node is lost", ACTION, is_lost(m, IS_OLD))                           \
    X(canary_lost, "a canary's node is lost", ACTION, is_lost(m, IS_CANARY))                       \
    X(canary_well, "a canary gets well", STORY, is_judged(m, IS_CANARY))                           \
    X(other_well, "another gets well", STORY, is_judged(m, IS_NEW | NO_CANARY))                    \
    X(old_stopped, "an old one is stopped", STORY, is_stopped(m, IS_OLD))                          \
    X(canary_stopped, "a canary is stopped", STORY, is_stopped(m, IS_CANARY))                      \
    X(deadline, "the deadline passes", STORY, pass_time(m, true, UPDATE_DEADLINE))                 \
    X(good_narrowed, "a good version is run on one node", STORY, is_narrowed(m, VERSION_GOOD))     \
    X(bad_narrowed, "a bad version is run on one node", STORY, is_narrowed(m, VERSION_BAD))        \
    X(typo_renamed, "a misspelt group is renamed", STORY, is_renamed(m, VERSION_TYPO))             \
    X(bad_check, "a check is misspelt", STORY, check_is_changed(m, "/typo"))                       \
    X(good_check, "a good check is set", STORY, check_is_changed(m, "/health"))                    \
    X(bad_sticky, "a bad version changes `sticky`", STORY, stickiness_changes(m))                  \
    X(unhealthy, "the new one is found unhealthy", STORY, is_found_unhealthy(m, IS_NEW))           \
    X(old_unhealthy, "an old one is found unhealthy", STORY, is_found_unhealthy(m, IS_OLD))        \
    X(left, "a new one's node is drained for good", STORY, is_drained(m, IS_NEW, true))            \
    X(restarting, "a main task is restarting", STORY, relapses(m, IS_NEW, RELAPSE_RESTART))        \
    X(critical, "a check turns critical", STORY, relapses(m, IS_NEW, RELAPSE_CHECK))               \
    X(last_critical, "the last check turns critical", STORY,                                       \
      relapses(m, IS_NEW | LAST, RELAPSE_CHECK))                                                   \
    X(old_critical, "an old one's check turns critical", STORY,                                    \
      relapses(m, IS_OLD, RELAPSE_CHECK))                                                          \
    X(recovered, "all recover", STORY, all_recover(m))                                             \
    X(late, "an unhealthy one recovers", STORY, unhealthy_one_recovers(m))                         \
    X(stuck, "an unhealthy one waits for its task", STORY,                                         \
      relapses(m, IS_UNHEALTHY, RELAPSE_RESTART))                                                  \
    X(zero, "the count falls to zero", STORY, is_scaled_to(m, 0))                                  \
    X(bad_datacenter, "the datacenter is misspelt", STORY, datacenter_is_misspelt(m))              \
    X(collected, "garbage is collected", STORY, garbage_is_collected(m))                           \
    X(joins, "a node joins", STORY, node_joins(m))                                                 \
    X(stopped, "the job is stopped", STORY, job_is_stopped(m))

#define FUNCTION(name, what, class, call)                                                          \
    static bool event_##name(const struct moment *m)                                               \
    {                                                                                              \
        return call;                                                                               \
    }
#define ROW(name, what, class, call) {what, EVENT_##class, event_##name},
EVENTS(FUNCTION)
const struct update_event update_events[] = {EVENTS(ROW){NULL}};

bool update_happen(struct world *w, const struct setting *set, const struct update_event *e)
{
    struct snap *snap = state_pin(w->v.state);
    const struct moment m = {w, set, snap, state_get_job(snap, "default", "web"),
                             state_latest_deployment(snap, "default", "web")};
    const bool happens = m.job && e->apply(&m);
    state_unpin(snap);
    if (happens)
        update_settle(w);
    return happens;
}
