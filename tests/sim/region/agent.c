// SPDX-License-Identifier: Apache-2.0
/* Runs the real client agent on each of the region's simulated machines (tests/sim/host), and
 * checks its invariants. */
#include "client/node/client_internal.h"
#include "drivers/raw_exec.h"
#include "model/migration.h"
#include "rpc/messages_node.h"
#include "sched/reconcile/reconcile.h"
#include "tests/sim/region/region.h"

#define HEARTBEAT_GAP (10 * NSEC_SEC) /* The longest normal gap. */

static nsec_t now_of(const struct agent *m)
{
    return m->g->w.v.now;
}

static struct agent *agent_of(struct box *b)
{
    return container_of(b, struct agent, box);
}

/* ---- RPC calls ---- */

static void record_contact(struct agent *m, const struct rpc_call *call)
{
    if (streq(call->method->name, "Node.GetClientAllocs") && !call->code)
        m->listed = ((const struct client_allocs_reply *)call->reply)->m.index;
    if (!streq(call->method->name, "Node.UpdateStatus"))
        return;
    if (call->code)
        m->in_touch_since = 0;
    else if (!m->in_touch_since || now_of(m) - m->heard > HEARTBEAT_GAP)
        m->in_touch_since = now_of(m);
    if (!call->code)
        m->heard = now_of(m);
}

static void on_response(struct box *b, const struct rpc_call *call, bool is_wanted)
{
    struct agent *m = agent_of(b);
    if (call->code >= 500) /* Tries another server. */
        m->server = random_stream_below(&m->server_choices, m->g->n);
    if (is_wanted)
        record_contact(m, call);
}

/* Occasionally switches to another server, which may be behind or ahead, as after a broken
 * connection. */
static void send_call(struct box *b, struct rpc_call *call)
{
    struct agent *m = agent_of(b);
    if (!m->g->w.quiet && random_stream_below(&m->server_choices, 16) == 0)
        m->server = random_stream_below(&m->server_choices, m->g->n);
    post_call(m->g, agent_end(m), m->server, call);
}

/* ---- task behaviour ---- */

static uint64_t alloc_hash(const struct uuid *alloc)
{
    return hash_bytes(alloc->b, sizeof(alloc->b), 7);
}

static struct alloc_runner *runner_of(const struct agent *m, const struct uuid *alloc)
{
    return m->c ? client_find(m->c, alloc) : NULL;
}

static bool is_batch(const struct job *j)
{
    return j->type == JOB_BATCH || j->type == JOB_SYSBATCH;
}

static nsec_t main_task_lifetime(const struct agent *m, const struct alloc_runner *ar,
                                 int *ret_code)
{
    uint64_t f = alloc_hash(&ar->ctx.id);
    bool quiet = m->g->w.quiet;
    *ret_code = 1;
    if (group_is_bad(ar->ctx.group) || (!quiet && (f >> 16) % 10 == 0))
        return (nsec_t)(1 + f % 100) * NSEC_MSEC;
    if (is_batch(ar->ctx.alloc->job)) {
        *ret_code = !quiet && (f >> 20) % 4 == 0;
        return NSEC_SEC + (nsec_t)(f % 9000) * NSEC_MSEC;
    }
    return !quiet && (f >> 24) % 6 == 0 ? (nsec_t)(1 + f % 20000) * NSEC_MSEC : 0;
}

static void on_task_ended(struct box *b, const struct unit_name_parts *task, int code)
{
    if (code == 0)
        work_ledger_task_finishes(agent_of(b), task);
}

static void on_started_twice(struct box *b, const struct unit_name_parts *task)
{
    world_fail(&agent_of(b)->g->w, "host %u runs task %s of %.8s twice", agent_of(b)->h->number,
               task->task, UUID_Z(&task->alloc));
}

static bool was_wiped(const struct agent *m, const struct uuid *alloc,
                      const struct allocation *heir)
{
    for (size_t i = 0; i < m->wiped.n; i++)
        if (uuid_eq(&m->wiped.items[i].alloc, alloc))
            return heir->create_index <= m->wiped.items[i].owed_until;
    return false;
}

/* Returns the allocation whose data `ar` must inherit, or NULL if there is none or it may be
 * lost. */
static const struct allocation *find_data_source(const struct snap *snap,
                                                 const struct alloc_runner *ar)
{
    const struct allocation *a = state_get_alloc(snap, &ar->ctx.alloc->previous_allocation);
    while (a && alloc_never_ran(a))
        a = state_get_alloc(snap, &a->previous_allocation);
    const struct node *n = a ? state_get_node(snap, &a->node_id) : NULL;
    bool ended = a && (a->client_status == ALLOC_COMPLETE || a->client_status == ALLOC_FAILED);
    /* The node may have returned after its data had been given up. */
    const bool was_away =
        ended && n && n->status_updated_at * NSEC_SEC >= ar->ctx.alloc->create_time - NSEC_SEC;
    return ended && !was_away && n && n->status == NODE_READY &&
                   n->status_updated_at * NSEC_SEC < a->modify_time - NSEC_SEC
               ? a
               : NULL;
}

/* Checks that a starting allocation has its predecessor's data. */
static void check_data(struct agent *m, const struct alloc_runner *ar)
{
    struct voter *leader = region_leader(m->g);
    if (!alloc_wants_data(ar->ctx.alloc) || box_read_token(&m->box, &ar->ctx.id, false) ||
        !leader || m->g->restored_at || disk_ledger_has_decision(m->g, ar->ctx.alloc))
        return;
    cleanup_snap struct snap *snap = state_pin(leader->v.state);
    const struct allocation *a = find_data_source(snap, ar);
    const struct agent *had = a ? &m->g->agents[a->node_id.b[0] / 2] : NULL;
    /* A drain does not wait for an heir that has been scaled away but does not know it yet. */
    const struct allocation *heir = state_get_alloc(snap, &ar->ctx.id);
    const bool is_unwanted = heir && alloc_stop_reason(heir) == STOP_NOT_NEEDED;
    if (had && (box_read_token(&had->box, &a->id, false) ||
                (!is_unwanted && was_wiped(had, &a->id, ar->ctx.alloc))))
        world_fail(&m->g->w, "host %u starts %s (%.8s) without the data that host %u %s",
                   m->h->number, ar->ctx.alloc->name, UUID_Z(&ar->ctx.id), had->h->number,
                   was_wiped(had, &a->id, ar->ctx.alloc) ? "had when it was drained" : "has");
}

struct overlap {
    const struct alloc_runner *replacement;
    const struct allocation *previous;
};

static void must_have_ended(struct box *b, const struct unit_name_parts *task, void *ctx)
{
    const struct overlap *o = ctx;
    if (uuid_eq(&task->alloc, &o->previous->id))
        world_fail(&agent_of(b)->g->w, "%s (%.8s) starts while host %u still runs %.8s",
                   o->previous->name, UUID_Z(&o->replacement->ctx.id), agent_of(b)->h->number,
                   UUID_Z(&task->alloc));
}

/* A predecessor that was stopped before its successor was placed must have ended, unless its node
 * has been lost since, or it has failed and only its poststop tasks are left. */
static void check_predecessors(struct agent *m, const struct alloc_runner *ar)
{
    struct voter *leader = region_leader(m->g);
    if (!leader || m->g->restored_at || alloc_runner_has_begun(ar))
        return;
    cleanup_snap struct snap *snap = state_pin(leader->v.state);
    const struct allocation *next = ar->ctx.alloc, *a;
    for (; (a = state_get_alloc(snap, &next->previous_allocation)); next = a) {
        const struct node *n = state_get_node(snap, &a->node_id);
        if (a->desired_status != ALLOC_RUN && a->alloc_modify_index <= next->create_index &&
            a->client_status == ALLOC_RUNNING && !node_is_lost(n) && !alloc_only_cleans_up(a))
            box_each_task(&m->g->agents[a->node_id.b[0] / 2].box, must_have_ended,
                          &(struct overlap){ar, a});
        if (!alloc_never_ran(a))
            break;
    }
}

static void note_running(struct box *b, const struct unit_name_parts *task, void *running)
{
    struct alloc_runner *ar = runner_of(agent_of(b), &task->alloc);
    if (ar && map_put(running, uuid_key(&ar->ctx.id), ar, NULL) < 0)
        abort();
}

static bool fits_beside_running_tasks(struct agent *m, const struct alloc_runner *ar)
{
    cleanup_map struct map running = {0};
    struct capacity used = {0};
    struct map_slot *slot;
    note_running(&m->box, &(struct unit_name_parts){.alloc = ar->ctx.id}, &running);
    box_each_task(&m->box, note_running, &running);
    for (size_t i = 0; (slot = map_next(&running, &i));)
        capacity_add(&used,
                     alloc_usage(((struct alloc_runner *)slot->value)->ctx.alloc->resources));
    return capacity_fits(used, node_capacity(ar->ctx.env->node));
}

/* Other awaited allocations than victims may still run if the node has room for all. */
static void check_victims_have_ended(struct agent *m, const struct alloc_runner *ar)
{
    const struct uuids lists[] = {ar->ctx.alloc->preempted_allocations,
                                  alloc_awaited(ar->ctx.alloc)};
    const size_t n_lists = lists[1].n && !fits_beside_running_tasks(m, ar) ? 2 : 1;
    for (size_t i = 0; i < n_lists && !m->g->restored_at && !alloc_runner_has_begun(ar); i++)
        for (size_t k = 0; k < lists[i].n; k++) {
            const struct allocation victim = {.id = lists[i].items[k], .name = ar->ctx.alloc->name};
            box_each_task(&m->box, must_have_ended, &(struct overlap){ar, &victim});
        }
}

static nsec_t on_task_start(struct box *b, const struct unit_name_parts *task, int *ret_code)
{
    struct agent *m = agent_of(b);
    const struct alloc_runner *ar = runner_of(m, &task->alloc);
    /* An agent that could not record an end may have died while it removed the allocation. The next
     * one tries to start the task, which systemd refuses for lack of the network. */
    const bool may_be_half_removed =
        ar->origin != ORIGIN_SERVERS && box_record_has_missed_write(b, &task->alloc);
    if (!streq(network_mode_of(ar->ctx.group), "host") && !may_be_half_removed &&
        (!ar->ctx.network || !box_has_network(b, &task->alloc)))
        world_fail(&m->g->w, "host %u starts %s without its network", m->h->number,
                   ar->ctx.alloc->name);
    const struct task_runner *tr = alloc_context_task(&ar->ctx, task->task);
    const enum alloc_task_role role = alloc_task_role(tr->task);
    *ret_code = 0;
    work_ledger_task_starts(m, ar, tr);
    check_data(m, ar);
    disk_ledger_task_starts(m, ar, tr);
    check_victims_have_ended(m, ar);
    if (world_has_csi)
        csi_storage_task_starts(m, ar->ctx.alloc);
    if (alloc_task_is_sidecar(role))
        return 0;
    if (role != ROLE_MAIN)
        return (nsec_t)(1 + box_random(b, 500)) * NSEC_MSEC;
    check_predecessors(m, ar);
    return main_task_lifetime(m, ar, ret_code);
}

/* A client must not stop a live allocation just because a lagging server did not list it. */
static void check_unlisted(struct agent *m, const struct alloc_runner *ar)
{
    struct region *g = m->g;
    struct voter *leader = region_leader(g);
    const char *name = ar->ctx.alloc->name;
    if (g->blank && g->chaos && m->listed == 1)
        world_fail(&g->w, "host %u ends %s (%.8s), as its servers begin anew", m->h->number, name,
                   UUID_Z(&ar->ctx.id));
    if (!leader || g->restored_at)
        return;
    cleanup_snap struct snap *snap = state_pin(leader->v.state);
    const struct allocation *a = state_get_alloc(snap, &ar->ctx.id);
    if (a && !alloc_terminal(a) && state_index(snap) >= m->listed)
        world_fail(&g->w, "host %u ends %s (%.8s), which is to run", m->h->number, name,
                   UUID_Z(&ar->ctx.id));
}

static void on_task_stopping(struct box *b, const struct unit_name_parts *task)
{
    struct agent *m = agent_of(b);
    const struct alloc_runner *ar = runner_of(m, &task->alloc);
    const struct task_runner *tr = ar ? alloc_context_task(&ar->ctx, task->task) : NULL;
    if (!tr || alloc_task_role(tr->task) != ROLE_MAIN)
        return;
    if (alloc_runner_is_removed(ar) && ar->ctx.alloc->desired_status == ALLOC_RUN)
        check_unlisted(m, ar);
}

/* ---- agent lifecycle ---- */

static void kill_agent(struct agent *m)
{
    box_enter(&m->box);
    m->c = client_free(m->c);
    box_agent_died(&m->box);
    work_ledger_agent_dies(m, !m->h->alive);
    m->in_touch_since = 0;
}

static void start_agent(void *ctx)
{
    struct agent *m = ctx;
    static const struct raw_exec_options raw_exec = {.enabled = true};
    struct err err = {0};
    static const struct client_settings settings = {.orphan_timeout = ORPHAN_TIMEOUT};
    const struct client_config config = {
        .host = {.root = "", .systemd = true, .is_root = true, .own = {.settings = &raw_exec}},
        .data_dir = box_data_dir(),
        .node_name = "host",
        .settings = &settings,
        .bridge = {"nomad", "172.26.64.0/20", ""},
        .artifact = artifact_limits_default,
        .gc = {.interval = NSEC_MIN,
               .max_allocs = 50,
               .disk_usage_threshold = 101,
               .inode_usage_threshold = 101,
               .parallel_destroys = 2}};
    m->start = NULL;
    box_enter(&m->box);
    int r = client_create(NULL, world_table(), &config, &m->c, &err);
    if (r == 0) {
        steps_let_fail(&m->c->env);
        r = client_start(m->c, &err);
    }
    if (r < 0)
        world_fail(&m->g->w, "an agent does not start: %s", err.text);
}

static void schedule_start(struct agent *m, nsec_t delay)
{
    if (!m->start)
        m->start = box_later(&m->box, delay, start_agent, m);
}

static void on_death(void *ctx)
{
    struct agent *m = ctx;
    m->death = NULL;
    m->g->deaths++;
    kill_agent(m);
    schedule_start(m, (nsec_t)random_stream_below(&m->crashes, 3000) * NSEC_MSEC);
}

/* The agent may crash at any operation, before or after it takes effect. */
static void maybe_crash(struct box *b)
{
    struct agent *m = agent_of(b);
    if (m->g->chaos && !m->death && random_stream_below(&m->crashes, 400) == 0)
        m->death =
            box_later(b, random_stream_below(&m->crashes, 2) ? 0 : box_latency(b), on_death, m);
}

static struct agent *agent_of_host(struct host *h)
{
    return &container_of(h->w, struct region, w)->agents[h->number];
}

static void cancel_timer(struct agent *m, struct env_timer **t)
{
    if (*t)
        m->box.world->cancel(m->box.world, *t);
    *t = NULL;
}

/* Tasks keep running during the restart. */
void host_restart_agent(struct host *h)
{
    struct agent *m = agent_of_host(h);
    if (h->alive && !m->death && m->c)
        m->death = box_later(&m->box, 0, on_death, m);
}

void host_boot(struct host *h)
{
    if (!h->alive)
        schedule_start(agent_of_host(h), MAX(agent_of_host(h)->off_until - h->w->v.now, NSEC_MSEC));
    h->alive = true;
}

void host_kill(struct host *h)
{
    struct agent *m = agent_of_host(h);
    if (!h->alive)
        return;
    h->alive = false;
    cancel_timer(m, &m->death);
    cancel_timer(m, &m->start);
    kill_agent(m);
    box_cut_power(&m->box);
}

size_t agent_end(const struct agent *m)
{
    return SERVERS_MAX + m->h->number % RACKS;
}

void agent_init(struct region *g, size_t number)
{
    static const struct box_ops ops = {.task_lifetime = on_task_start,
                                       .stopping = on_task_stopping,
                                       .ended = on_task_ended,
                                       .started_twice = on_started_twice,
                                       .requested = maybe_crash,
                                       .send = send_call,
                                       .responded = on_response,
                                       .call_plugin = csi_storage_call};
    struct agent *m = &g->agents[number];
    struct host *h = &g->w.hosts[number];
    *h = (struct host){.w = &g->w, .number = (unsigned)number};
    h->id.b[0] = (uint8_t)(number * 2 + 1);
    h->secret.b[0] = (uint8_t)(number + 1);
    *m = (struct agent){.g = g, .h = h, .server = number % g->n};
    m->crashes = random_stream_named(g->seed.timing, "agent crashes", number);
    m->server_choices = random_stream_named(g->seed.timing, "agent's servers", number);
    box_init(&m->box, &g->w.v.env, &ops, g->seed.timing, number);
    m->box.host = h;
    m->box.failure_rate = g->mishaps;
}

void agent_free(struct agent *m)
{
    vec_free(&m->wiped);
    vec_free(&m->given_up);
    box_free(&m->box);
}

/* ---- invariants ---- */

#define GRACE_PERIOD (25 * NSEC_SEC) /* Allows for a lost poll, clock skew and a slow stop. */

void agent_note_reaped(struct agent *m, const struct allocation *a)
{
    const struct given_up lost = {a->id, a->modify_time};
    if (a->client_status == ALLOC_LOST && vec_push(&m->given_up, lost) < 0)
        abort();
}

/* The client gets as much time to stop a collected allocation as if the servers had kept it. */
static bool was_just_given_up(const struct agent *m, const struct uuid *alloc)
{
    for (size_t i = 0; i < m->given_up.n; i++)
        if (uuid_eq(&m->given_up.items[i].alloc, alloc))
            return now_of(m) - m->given_up.items[i].at <= GRACE_PERIOD;
    return false;
}

static const char *stray_reason(const struct agent *m, const struct snap *snap,
                                const struct alloc_runner *ar)
{
    const struct allocation *a = state_get_alloc(snap, &ar->ctx.id);
    if (m->g->chaos && ar->ctx.alloc->alloc_modify_index > state_index(snap))
        return NULL; /* This server may be lagging. */
    if (!a)
        return was_just_given_up(m, &ar->ctx.id) ? NULL : "nobody knows of it";
    /* A CSI plugin waits for the mounts that it has to undo. */
    const nsec_t grace = GRACE_PERIOD + (group_has_csi_plugin(ar->ctx.group) ? NSEC_MIN : 0);
    if (a->desired_status != ALLOC_RUN && now_of(m) - a->modify_time > grace)
        return "it was to stop";
    return alloc_client_terminal(a) && a->client_status != ALLOC_LOST ? "it had ended" : NULL;
}

static bool is_in_touch(const struct agent *m)
{
    return m->h->alive && m->c && m->in_touch_since &&
           now_of(m) - m->in_touch_since > GRACE_PERIOD && now_of(m) - m->heard < HEARTBEAT_GAP;
}

/* Returns the allocation of a main task, or NULL for any other task. */
static const struct alloc_runner *main_of(struct agent *m, const struct unit_name_parts *task)
{
    const struct alloc_runner *ar = runner_of(m, &task->alloc);
    const struct task_runner *tr = ar ? alloc_context_task(&ar->ctx, task->task) : NULL;
    if (!ar)
        world_fail(&m->g->w, "host %u runs %.8s, and its agent does not know it", m->h->number,
                   UUID_Z(&task->alloc));
    return tr && alloc_task_role(tr->task) == ROLE_MAIN ? ar : NULL;
}

static void must_not_run(struct box *b, const struct unit_name_parts *task, void *ctx)
{
    struct agent *m = agent_of(b);
    const struct alloc_runner *ar = main_of(m, task);
    if (ar && ar->ctx.alloc->job->type != JOB_SYSTEM)
        world_fail(&m->g->w, "host %u is drained, and %s runs there", m->h->number,
                   ar->ctx.alloc->name);
}

static bool has_left(struct agent *m, const struct uuid *alloc)
{
    cleanup_snap struct snap *snap = state_pin(m->g->w.v.state);
    const struct allocation *x = state_get_alloc(snap, alloc);
    const struct alloc_runner *ar = m->c ? runner_of(m, alloc) : NULL;
    return ar ? alloc_runner_is_done(ar)
              : !x || x->client_status == ALLOC_COMPLETE || x->client_status == ALLOC_FAILED;
}

/* A node can be down after less than HEARTBEAT_GAP, and its drain then ends without it. */
void agent_check_empty(struct agent *m, const struct node *n, uint64_t owed_until)
{
    if (is_in_touch(m) && !node_is_away(n))
        box_each_task(&m->box, must_not_run, NULL);
    for (size_t i = m->box.data.n; i-- > 0;) {
        const struct box_data d = m->box.data.items[i];
        const struct wiped wiped = {d.alloc, owed_until};
        if (d.staged || !has_left(m, &d.alloc))
            continue;
        if (vec_push(&m->wiped, wiped) < 0)
            abort();
        disk_ledger_token_is_wiped(m->g, d.token);
        box_write_token(&m->box, &d.alloc, false, 0);
        box_remove_dir(&m->box, &d.alloc);
    }
}

static void must_be_wanted(struct box *b, const struct unit_name_parts *task, void *ctx)
{
    struct agent *m = agent_of(b);
    const struct alloc_runner *ar = main_of(m, task);
    const char *why = ar ? stray_reason(m, ctx, ar) : NULL;
    if (why)
        world_fail(&m->g->w, "host %u runs %s (%.8s), and %s", m->h->number, ar->ctx.alloc->name,
                   UUID_Z(&ar->ctx.id), why);
}

/* Returns whether the allocation has work left that nothing will trigger. */
static bool is_stalled(const struct agent *m, const struct alloc_runner *ar)
{
    const struct alloc_runner *before = runner_of(m, &ar->ctx.alloc->previous_allocation);
    while (before &&
           alloc_runner_is_gone(before)) /* If it never started, its own predecessor is awaited. */
        before = runner_of(m, &before->ctx.alloc->previous_allocation);
    if (!ar->allocs->units_known || !units_is_up(ar->ctx.env->units) || ar->phase == PHASE_HELD ||
        !list_empty(&ar->dirty_node) || ar->hooks.phase != HOOKS_IDLE)
        return false;
    return alloc_runner_is_done(ar) ? ar->phase == PHASE_ENDED
                                    : alloc_runner_awaits_setup(ar) && !before;
}

static void check_progress(const struct agent *m)
{
    list_for_each (it, &m->c->allocs.all) {
        const struct alloc_runner *ar = list_item(it, struct alloc_runner, node);
        if (is_stalled(m, ar))
            world_fail(&m->g->w, "host %u does not go on with %s (%.8s)", m->h->number,
                       ar->ctx.alloc->name, UUID_Z(&ar->ctx.id));
    }
}

void agents_check(struct region *g)
{
    for (size_t i = 0; i < AGENTS; i++)
        if (g->agents[i].c)
            check_progress(&g->agents[i]);
    struct voter *leader = region_leader(g);
    if (!leader || g->blank || !g->led_since || g->w.v.now - g->led_since < GRACE_PERIOD ||
        g->w.v.now - g->restored_at < GRACE_PERIOD)
        return;
    cleanup_snap struct snap *snap = state_pin(leader->v.state);
    for (size_t i = 0; i < AGENTS; i++)
        if (is_in_touch(&g->agents[i]))
            box_each_task(&g->agents[i].box, must_be_wanted, snap);
}

/* The agent must know everything that is left on its disk, so that it will remove it. */
static void check_disk(const struct agent *m)
{
    const struct box *b = &m->box;
    for (size_t i = 0; i < b->dirs.n; i++)
        if (!runner_of(m, &b->dirs.items[i]))
            world_fail(&m->g->w, "at rest: host %u has the directory of %.8s, and nobody knows",
                       m->h->number, UUID_Z(&b->dirs.items[i]));
    for (size_t i = 0; i < b->records.n; i++)
        if (!runner_of(m, &b->records.items[i].alloc))
            world_fail(&m->g->w, "at rest: host %u has a record of %.8s, which is gone",
                       m->h->number, UUID_Z(&b->records.items[i].alloc));
}

/* Only live allocations may have a network. */
static void check_networks(const struct agent *m)
{
    const struct box *b = &m->box;
    for (size_t i = 0; i < b->networks.n; i++) {
        const struct alloc_runner *ar = runner_of(m, &b->networks.items[i]);
        if (!ar || alloc_runner_is_gone(ar))
            world_fail(&m->g->w, "at rest: host %u has the network of %.8s, which %s", m->h->number,
                       UUID_Z(&b->networks.items[i]), ar ? "has ended" : "nobody knows");
    }
}

/* Every allocation that the servers consider running must run. check_rest() has counted them. */
void agents_rest(struct region *g)
{
    cleanup_snap struct snap *snap = state_pin(g->w.v.state);
    struct state_iter it;
    const struct allocation *a;
    for (size_t i = 0; i < AGENTS; i++)
        if (g->agents[i].c) {
            box_each_task(&g->agents[i].box, must_be_wanted, snap);
            check_disk(&g->agents[i]);
            check_networks(&g->agents[i]);
        }
    state_iter_all(&it, snap, TABLE_ALLOCS);
    while ((a = state_next(&it))) {
        struct agent *m = &g->agents[a->node_id.b[0] / 2];
        if (a->client_status == ALLOC_RUNNING && m->h->alive && !box_runs_alloc(&m->box, &a->id))
            world_fail(&g->w, "at rest: %s does not run on host %u", a->name, m->h->number);
    }
}
