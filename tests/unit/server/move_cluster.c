// SPDX-License-Identifier: Apache-2.0
#include "tests/unit/server/move_cluster.h"

#include "model/migration.h"
#include "server/controllers/moves/moves.h"
#include "tests/unit/server/restoring.h"

enum { NODES_MAX = 9 };

struct move_faults faults;
static struct controller *controller;

void move_cluster_open(uint8_t format)
{
    faults = (struct move_faults){0};
    cluster = (struct leader){0};
    leader_open(&cluster);
    cluster.v.env.command_version = format;
    controller = controller_new(&cluster.v.env, cluster.f->st, &move_controller, cluster.s);
    controller_start(controller);
    add_mover_node(1);
}

int move_cluster_setup(void **state)
{
    move_cluster_open(COMMAND_VERSION);
    return 0;
}

int move_cluster_teardown(void **state)
{
    controller_stop(controller);
    controller_free(controller, free, NULL);
    pass_seconds(1);
    return cluster_teardown(state);
}

void move_cluster_reset(void **state)
{
    move_cluster_teardown(state);
    move_cluster_setup(state);
}

void controller_pause(bool pauses)
{
    (pauses ? controller_stop : controller_start)(controller);
}

void change_leader(void)
{
    controller_stop(controller);
    scheduling_stop(cluster.s);
    pass_seconds(1);
    scheduling_start(cluster.s);
    controller_start(controller);
}

/* --- nodes and volumes --- */

static unsigned number_of(const struct uuid *node)
{
    unsigned n = NODES_MAX;
    while (n && !uuid_eq(node, (struct uuid[]){fx_id('n', n)}))
        n--;
    return n;
}

struct node *mover_node(unsigned n)
{
    struct arena *a = cluster.f->a;
    struct node *x = fx_node(cluster.f, n);
    struct node_network *net = model_new(&node_network_schema, a);
    struct node_address *address = model_new(&node_address_schema, a);
    address->alias = "default";
    address->address = arena_printf(a, "192.0.2.%u", n);
    objs_add(a, &net->addresses, address);
    smap_set(a, &x->attributes, VOLUME_STAGES_ATTRIBUTE, "true");
    objs_add(a, &x->resources->node_networks, net);
    x->resources->disk->mb = 10000;
    smap_set(a, &x->attributes, "nomad.release", "test");
    smap_set(a, &x->attributes, "plugins.host_volume.mkdir.version", "1");
    return x;
}

void add_mover_node(unsigned n)
{
    add_node(mover_node(n));
}

/* A NULL ID removes the volume. */
void offer_volume(const struct uuid *node, const char *name, const struct uuid *id)
{
    struct arena *a = cluster.f->a;
    struct node *n = model_copy(&node_schema, a, state_get_node(fx_snap(cluster.f), node));
    const struct omap old = n->host_volumes;
    n->host_volumes = (struct omap){0};
    n->outdated = false;
    for (size_t i = 0; i < old.n; i++)
        if (!streq(old.items[i].key, name))
            omap_set(a, &n->host_volumes, old.items[i].key, old.items[i].value);
    struct host_volume *h = model_new(&host_volume_schema, a);
    h->name = name;
    h->id = id ? *id : h->id;
    if (id)
        omap_set(a, &n->host_volumes, name, h);
    add_node(n);
}

static void apply_volume(int op, const struct volume *v, const struct uuid *copy_on)
{
    struct command *c = fx_command(cluster.f, CMD_VOLUME);
    c->volume.op = op;
    c->volume.object = model_copy(&volume_schema, cluster.f->a, v);
    if (copy_on)
        c->volume.object->from_node = *copy_on;
    apply(c);
}

void store_volume(const struct volume *v)
{
    apply_volume(VOLUME_OP_SET, v, NULL);
}

struct volume *add_volume(const char *name, unsigned node)
{
    static const char *const modes[] = {VOLUME_SINGLE_WRITER, VOLUME_MULTI_WRITER};
    struct arena *a = cluster.f->a;
    struct volume *v = model_new(&volume_schema, a);
    v->id = fx_id('v', 1 + (unsigned)snap_count(fx_snap(cluster.f), TABLE_VOLUMES));
    v->ns = "default";
    v->name = name;
    v->plugin_id = "mkdir";
    v->node_id = fx_id('n', node);
    v->state = VOLUME_PENDING;
    for (size_t i = 0; i < ARRAY_LEN(modes); i++)
        objs_add(a, &v->capabilities,
                 arena_memdup(a, &(struct volume_capability){VOLUME_FILESYSTEM, modes[i]},
                              sizeof(struct volume_capability)));
    apply_volume(VOLUME_OP_NEW, v, NULL);
    offer_volume(&v->node_id, name, &v->id);
    return v;
}

void restore_snapshot(void)
{
    controller_stop(controller);
    scheduling_stop(cluster.s);
    pass_seconds(1);
    cluster.v.index = restore_own_snapshot(cluster.f, cluster.v.index, cluster.v.now);
    scheduling_start(cluster.s);
    controller_start(controller);
}

/* --- the nodes' work --- */

static struct objs copy_table(enum state_table table, const struct schema *schema)
{
    struct objs all = {0};
    struct state_iter it;
    state_iter_all(&it, fx_snap(cluster.f), table);
    for (const void *o; (o = state_next(&it));)
        objs_add(cluster.f->a, &all, model_copy(schema, cluster.f->a, o));
    return all;
}

static void settle_transfer(struct volume *v, bool has_arrived)
{
    v->node_id = has_arrived ? v->node_id : v->from_node;
    v->unfinished = v->failure = NULL;
    v->failing_since = 0;
    if (has_arrived)
        offer_volume(&v->node_id, v->name, &v->id);
    store_volume(v);
}

static bool is_up(const struct uuid *node)
{
    return node_is_up(state_get_node(fx_snap(cluster.f), node));
}

static void delete_old_copies(void)
{
    const struct objs all = copy_table(TABLE_VOLUMES, &volume_schema);
    OBJS_FOR (const struct volume, v, all) {
        const struct uuid *node = NULL;
        for (size_t i = 0; !node && i < v->copies.n && isempty(v->unfinished); i++)
            node = volume_is_kept_on(v, &v->copies.items[i]) ? NULL : &v->copies.items[i];
        if (!node || !is_up(node) || !is_up(&v->node_id) ||
            state_move_keeps_copy(fx_snap(cluster.f), v, node))
            continue;
        offer_volume(node, v->name, NULL);
        apply_volume(VOLUME_OP_LEFT, v, node);
    }
}

static void play_transfers(void)
{
    const struct objs all = copy_table(TABLE_VOLUMES, &volume_schema);
    OBJS_FOR (struct volume, v, all) {
        const struct move *m =
            streq(v->unfinished, VOLUME_MOVE) ? state_move_of_volume(fx_snap(cluster.f), v) : NULL;
        const bool is_fast = volume_is_unchanged_on(v, &v->node_id) ||
                             (m && m->volumes.n == 1 && streq(v->name, faults.fast_volume));
        if (m && (m->step == MOVE_RETURNING || is_fast ||
                  (!faults.transfers_hang && !faults.transfers_fail))) {
            settle_transfer(v, m->step != MOVE_RETURNING);
        } else if (m && faults.transfers_fail && !v->failing_since) {
            v->failure = "no route";
            v->failing_since = cluster.v.now;
            store_volume(v);
        }
    }
}

struct allocation *transfer_error_of(const struct allocation *x, int32_t status)
{
    struct allocation *r = report_of(x->job_id, status, "Received", 0);
    const struct task_state *task = r->task_states.items[0].value;
    struct task_event *e = task->events.items[0];
    cleanup_buf struct buf since = {0};
    time_format_rfc3339(&since, faults.disks_fail_since ?: cluster.v.now);
    e->display_message = arena_printf(
        cluster.f->a, ALLOC_TRANSFER_FAILED " of allocation 1 since %s: no route", since.p);
    return r;
}

static void play_clients(void)
{
    const struct objs all = copy_table(TABLE_ALLOCS, &allocation_schema);
    OBJS_FOR (const struct allocation, x, all) {
        const bool ends = alloc_terminal(x);
        if (ends ? alloc_client_terminal(x) || streq(x->job_id, faults.lingering)
                 : x->client_status != ALLOC_PENDING ||
                       ((streq(x->job_id, faults.pending_on_node_2) ||
                         streq(x->job_id, faults.also_pending)) &&
                        number_of(&x->node_id) == 2) ||
                       (streq(x->job_id, faults.pending_on_node_3) && number_of(&x->node_id) == 3))
            continue;
        struct allocation *r = report_of(x->job_id, ends ? ALLOC_COMPLETE : ALLOC_RUNNING,
                                         ends ? "Started,Killing,Killed" : "Started", 0);
        const bool fetches = alloc_wants_data(x) && number_of(&x->node_id) != 1;
        if (fetches && !ends &&
            (faults.disk_transfers_hang || (faults.disk_transfers_fail && alloc_transfer_error(x))))
            continue;
        if (fetches && faults.disk_transfers_fail)
            r = transfer_error_of(x, ends ? ALLOC_COMPLETE : ALLOC_PENDING);
        r->id = x->id;
        send_report(r);
    }
}

void run_for(int64_t seconds)
{
    for (const nsec_t end = cluster.v.now + seconds * NSEC_SEC; cluster.v.now < end;) {
        play_clients();
        play_transfers();
        if (!faults.deletions_hang)
            delete_old_copies();
        pass_seconds(5);
    }
}

/* --- users --- */

void start(const char *id, const char *in_job, const char *in_group, int memory)
{
    submit(id, in_job, in_group, memory);
    run_for(1);
}

void begin_drain(unsigned n, const struct drain_strategy *d)
{
    struct command *c = fx_command(cluster.f, CMD_NODE_DRAIN);
    c->node_drain.id = fx_id('n', n);
    c->node_drain.mark_eligible = true;
    c->node_drain.strategy = d ? model_copy(&drain_strategy_schema, cluster.f->a, d) : NULL;
    apply(c);
}

void set_drain(unsigned n, const struct drain_strategy *d)
{
    begin_drain(n, d);
    run_for(60);
}

void set_memory_quota(int64_t megabytes)
{
    struct arena *a = cluster.f->a;
    struct quota *q = model_new(&quota_schema, a);
    struct quota_limit *l = model_new(&quota_limit_schema, a);
    struct namespace *ns = model_new(&namespace_schema, a);
    l->region = "global";
    l->region_limit = model_new(&quota_resources_schema, a);
    l->region_limit->limit.of[QUOTA_MEMORY] = megabytes;
    ns->name = "default";
    ns->quota = q->name = "small";
    objs_add(a, &q->limits, l);
    struct command *c = fx_command(cluster.f, CMD_QUOTAS);
    objs_add(a, &c->objects.stored, q);
    apply(c);
    c = fx_command(cluster.f, CMD_NAMESPACES);
    objs_add(a, &c->objects.stored, ns);
    apply(c);
}

void pause_scheduler(bool pauses)
{
    struct command *c = fx_command(cluster.f, CMD_SCHEDULER_CONFIG);
    c->scheduler_config.config = &(struct scheduler_config){.pause_eval_broker = pauses};
    c->scheduler_config.replaced_index = UINT64_MAX;
    apply(c);
}

void stop_alloc(const struct uuid *id)
{
    struct command *c = fx_command(cluster.f, CMD_ALLOC_TRANSITION);
    uuids_add(cluster.f->a, &c->alloc_transition.ids, id);
    c->alloc_transition.transition = model_new(&desired_transition_schema, cluster.f->a);
    c->alloc_transition.transition->migrate = 1;
    apply_with_eval(c, "web");
}

/* --- results --- */

const char *nodes_of(const char *job)
{
    const char *text = "";
    struct state_iter it;
    for (unsigned n = 1; n <= NODES_MAX; n++) {
        state_allocs_by_job(&it, fx_snap(cluster.f), "default", job);
        for (const struct allocation *x; (x = state_next(&it));)
            if (!alloc_terminal(x) && number_of(&x->node_id) == n)
                text = arena_printf(cluster.f->a, "%s%u", text, n);
    }
    return text;
}

static struct volume *copy_volume(const char *name)
{
    const struct objs all = copy_table(TABLE_VOLUMES, &volume_schema);
    OBJS_FOR (struct volume, v, all)
        if (streq(v->name, name))
            return v;
    return NULL;
}

unsigned node_of_volume(const char *name)
{
    const struct volume *v = copy_volume(name);
    return v ? number_of(streq(v->unfinished, VOLUME_MOVE) ? &v->from_node : &v->node_id) : 0;
}

void locate_volume(const char *name, unsigned node)
{
    struct volume *v = copy_volume(name);
    v->node_id = fx_id('n', node);
    v->copies = (struct uuids){0};
    v->unchanged_on = (struct uuid){{0}};
    v->unconfirmed = false;
    apply_volume(VOLUME_OP_FOUND, v, NULL);
}

void confirm_volumes_on(unsigned node)
{
    const struct objs all = copy_table(TABLE_VOLUMES, &volume_schema);
    OBJS_FOR (struct volume, v, all) {
        v->unconfirmed = false;
        if (uuid_eq(&v->node_id, (struct uuid[]){fx_id('n', node)}))
            apply_volume(VOLUME_OP_FOUND, v, NULL);
    }
}

void set_volume_conflict(const char *name, bool is_unconfirmed)
{
    struct volume *v = copy_volume(name);
    v->conflict = "node-3 has a newer copy";
    v->unconfirmed = is_unconfirmed;
    apply_volume(VOLUME_OP_FOUND, v, NULL);
}

bool has_old_copy(const char *name, unsigned node)
{
    const struct objs all = copy_table(TABLE_VOLUMES, &volume_schema);
    OBJS_FOR (const struct volume, v, all)
        if (streq(v->name, name))
            return volume_has_copy_on(v, (struct uuid[]){fx_id('n', node)});
    return false;
}

const struct move *move_of(const char *job)
{
    const struct objs all = copy_table(TABLE_MOVES, &move_schema);
    const struct move *newest = NULL;
    OBJS_FOR (const struct move, m, all)
        OBJS_FOR (const struct move_instance, i, m->instances)
            if (streq(i->job_id, job) &&
                (!newest || (COMPARE(move_has_ended(newest), move_has_ended(m))
                                 ?: COMPARE(m->modify_index, newest->modify_index)) > 0))
                newest = m;
    assert_non_null(newest);
    return newest;
}

size_t count_reservations(void)
{
    return snap_count(fx_snap(cluster.f), TABLE_RESERVATIONS);
}

bool is_draining(unsigned n)
{
    const struct uuid id = fx_id('n', n);
    return state_get_node(fx_snap(cluster.f), &id)->drain;
}

/* --- common scenes --- */

void start_db(const char *in_group, int memory)
{
    add_volume("db", 1);
    start("db", "", arena_printf(cluster.f->a, DB "%s", in_group), memory);
}

void assert_kept(const char *job, const char *nodes, enum move_wait wait)
{
    assert_string_equal(nodes_of(job), nodes);
    assert_int_equal(move_of(job)->step, MOVE_PLANNED);
    assert_int_equal(move_of(job)->wait, wait);
}

void begin_transfer(const char *in_group)
{
    start_db(in_group, 600);
    add_mover_node(2);
    faults.transfers_hang = true;
    DRAIN(1, 0);
    assert_int_equal(move_of("db")->step, MOVE_COPYING);
    assert_string_equal(nodes_of("db"), "");
}

void end_transfer(void)
{
    faults = (struct move_faults){0};
    run_for(60);
}

void hold_replacement(const char *in_group)
{
    start("agent", SYSTEM ON_NODE(1), "", 10);
    start("web", "", in_group, 10);
    add_mover_node(2);
    faults.pending_on_node_2 = "web";
    DRAIN(1, 0);
    run_for(30);
    assert_string_equal(nodes_of("web"), "2");
    assert_string_equal(nodes_of("agent"), "1");
    assert_true(is_draining(1));
}

void report_unhealthy(const char *job, int32_t status, const char *events)
{
    struct allocation *r = report_of(job, status, events, 1);
    r->deployment_status->healthy = 0;
    send_report(r);
}

void fail_replacement(void)
{
    report_unhealthy("web", ALLOC_FAILED, LAST_CRASH);
    run_for(60);
}

void promote_canaries(void)
{
    struct command *c = fx_command(cluster.f, CMD_DEPLOYMENT);
    c->deployment.id = state_latest_deployment(fx_snap(cluster.f), "default", "web")->id;
    c->deployment.event = DEPLOYMENT_PROMOTE;
    apply_with_eval(c, "web");
}

void set_eligibility(unsigned number, int32_t eligibility)
{
    struct command *c = fx_command(cluster.f, CMD_NODE_ELIGIBILITY);
    c->node_eligibility.id = fx_id('n', number);
    c->node_eligibility.eligibility = eligibility;
    apply(c);
}

struct allocation *crash_of_healthy_task(void)
{
    struct allocation *crash = report_of("web", ALLOC_FAILED, LAST_CRASH, 1);
    crash->deployment_status->healthy = 1;
    return crash;
}
