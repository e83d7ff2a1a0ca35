// SPDX-License-Identifier: Apache-2.0
/* Implements systemd/units.h with units in memory. A request that was sent takes effect even if the
 * agent dies before the response. */
#include <errno.h>
#include <stdio.h>

#include "relay/journal_writer.h"
#include "systemd/relay_unit.h"
#include "systemd/socket_unit.h"
#include "tests/sim/host/box.h"

struct box_unit {
    struct box *b;
    struct unit_name name;
    struct unit_name_parts parts;
    struct unit_state state;
    struct unit_exit end; /* UNIT_END_NONE for a running unit or a slice. */
    struct env_timer *life;
    bool stopping, is_stopped_from_outside;
    bool late; /* The agent died before systemd processed the start. */
};

struct units {
    struct box *b;
    const struct units_ops *ops;
    void *user;
    struct env_timer *hello;
    struct list watches;
};

struct unit_watch {
    struct list node;
    struct units *u;
    struct unit_name name;
    unit_exit_cb cb;
    void *user;
    uint8_t invocation_id[16];
    bool has_invocation, armed;
    struct env_timer *notify_timer;
    struct unit_exit end;
};

/* A request that is in flight, or is waiting for its unit to stop. */
struct bus_request {
    struct list node; /* box.requests */
    struct box *b;
    struct units *u; /* NULL if the caller has cancelled or died. */
    struct env_timer *timer;
    struct unit_name name;
    struct uuid node_id;
    nsec_t life; /* The run time of the unit to start. */
    int code;
    struct unit_name_parts task;        /* The task to start. */
    void (*act)(struct bus_request *q); /* Completes the request or leaves it waiting. */
    units_done_cb done;
    units_started_cb started;
    units_list_cb list;
    void *user;
    bool waits;
    bool late; /* The loss is reported only once the bus is back. */
};

static struct box_unit *find_unit(struct box *b, const char *name)
{
    for (size_t i = 0; i < b->units.n; i++)
        if (streq(b->units.items[i]->name.z, name))
            return b->units.items[i];
    return NULL;
}

static bool unit_is_running(const struct box_unit *unit)
{
    return unit->state.main_pid;
}

bool box_runs_alloc(struct box *b, const struct uuid *alloc)
{
    for (size_t i = 0; i < b->units.n; i++)
        if (unit_is_running(b->units.items[i]) && uuid_eq(&b->units.items[i]->parts.alloc, alloc))
            return true;
    return false;
}

void box_each_task(struct box *b,
                   void (*cb)(struct box *b, const struct unit_name_parts *task, void *ctx),
                   void *ctx)
{
    for (size_t i = 0; i < b->units.n; i++)
        if (unit_is_running(b->units.items[i]))
            cb(b, &b->units.items[i]->parts, ctx);
}

/* ---- requests ---- */

static void request_free(struct bus_request *q)
{
    if (q->timer)
        q->b->world->cancel(q->b->world, q->timer);
    list_del(&q->node);
    free(q);
}

static void complete_request(struct bus_request *q, int r)
{
    struct bus_request a = *q;
    struct err err = {0};
    request_free(q);
    if (r < 0)
        err_errno(&err, r, "%s", a.name.z);
    box_enter(a.b);
    if (a.u && a.done)
        a.done(a.user, r, r < 0 ? &err : NULL);
    if (a.u && a.started)
        a.started(a.user, r, NULL, r < 0 ? &err : NULL);
    if (a.u && a.list)
        a.list(a.user, r, NULL, 0, &err);
}

static void on_request_due(void *ctx)
{
    struct bus_request *q = ctx;
    q->timer = NULL;
    box_enter(q->b);
    q->act(q);
}

static void lose_bus(struct units *u);

static int send_request(struct units *u, struct bus_request q)
{
    if (units_is_up(u) && box_should_fail(u->b))
        lose_bus(u);
    if (!units_is_up(u))
        return -ENOTCONN;
    struct bus_request *new = malloc(sizeof(*new));
    if (u->b->ops->requested)
        u->b->ops->requested(u->b);
    q.b = u->b;
    q.u = u;
    *new = q;
    list_init(&new->node);
    list_add_tail(&u->b->requests, &new->node);
    new->timer = box_later(u->b, box_latency(u->b), on_request_due, new);
    return 0;
}

static struct unit_name make_unit_name(const char *name)
{
    struct unit_name n;
    snprintf(n.z, sizeof(n.z), "%s", name);
    return n;
}

/* ---- unit exits ---- */

static void on_exit_due(void *ctx)
{
    struct unit_watch *w = ctx;
    w->notify_timer = NULL;
    box_enter(w->u->b);
    w->cb(w->user, &w->end, &(struct unit_state){0});
}

static void notify_watch(struct unit_watch *w, const struct unit_exit *end)
{
    w->armed = false;
    w->end = *end;
    w->notify_timer = box_later(w->u->b, box_latency(w->u->b), on_exit_due, w);
}

/* Returns the unit manager of the machine's current agent, or NULL. */
static struct units *manager_of(const struct box *b);

static void notify_watches(struct box_unit *unit)
{
    struct units *u = manager_of(unit->b);
    if (!u)
        return;
    list_for_each (it, &u->watches) {
        struct unit_watch *w = list_item(it, struct unit_watch, node);
        if (w->armed && streq(w->name.z, unit->name.z))
            notify_watch(w, &unit->end);
    }
}

static void unit_free(struct box_unit *unit)
{
    struct box *b = unit->b;
    if (unit->life)
        b->world->cancel(b->world, unit->life);
    for (size_t i = 0; i < b->units.n; i++)
        if (b->units.items[i] == unit) {
            vec_swap_del(&b->units, i);
            break;
        }
    free(unit);
}

/* Retries the requests that are waiting for a unit to stop. */
static void retry_waiting(struct box *b)
{
    list_for_each (it, &b->requests) {
        struct bus_request *q = list_item(it, struct bus_request, node);
        if (q->waits && !q->timer)
            q->timer = box_later(b, 0, on_request_due, q);
    }
}

static void on_unit_exit(void *ctx)
{
    struct box_unit *unit = ctx;
    struct box *b = unit->b;
    unit->life = NULL;
    unit->state.main_pid = 0;
    unit->end.at = b->world->now(b->world);
    if (!unit->stopping)
        b->ops->ended(b, &unit->parts, unit->end.code);
    else if (unit->is_stopped_from_outside)
        unit->end = (struct unit_exit){.end = UNIT_END_EXIT, .stopped_from_outside = true};
    else
        unit->end = (struct unit_exit){.end = UNIT_END_SIGNAL, .sig = 2, .stopped = true};
    notify_watches(unit);
    if (unit->stopping) /* a stopped transient unit leaves nothing */
        unit_free(unit);
    retry_waiting(b);
}

static void stop_unit(struct box_unit *unit)
{
    struct box *b = unit->b;
    if (unit->stopping || !unit_is_running(unit))
        return;
    b->ops->stopping(b, &unit->parts);
    unit->stopping = true;
    if (unit->life)
        b->world->cancel(b->world, unit->life);
    unit->life = box_later(b, (nsec_t)box_random(b, 2000) * NSEC_MSEC, on_unit_exit, unit);
}

void box_stop_from_outside(struct box *b, uint64_t choice)
{
    for (size_t i = 0; i < b->units.n; i++) {
        struct box_unit *unit = b->units.items[(choice + i) % b->units.n];
        if (!unit_is_running(unit) || unit->stopping)
            continue;
        unit->is_stopped_from_outside = true;
        stop_unit(unit);
        return;
    }
}

/* ---- operations ---- */

static struct box_unit *add_unit(struct bus_request *q)
{
    struct box_unit *unit = calloc(1, sizeof(*unit));
    unit->b = q->b;
    unit->name = q->name;
    if (unit_name_parse(str_of(q->name.z), &unit->parts) < 0 || vec_push(&q->b->units, unit) < 0)
        abort();
    if (q->task.task_len)
        unit->parts = q->task;
    unit->state.loaded = true;
    unit->state.node_id = q->node_id;
    return unit;
}

static void act_start(struct bus_request *q)
{
    struct box *b = q->b;
    if (box_should_fail(b)) {
        complete_request(q, box_random(b, 2) ? -ECONNRESET : -EIO);
        return;
    }
    struct box_unit *unit = add_unit(q);
    struct uuid run;
    /* Real systemd handles requests in order, so the next agent would have found this unit. */
    unit->late = !q->u;
    for (size_t i = 0; i < b->units.n; i++)
        if (!unit->late && unit_is_running(b->units.items[i]) && !b->units.items[i]->stopping &&
            !b->units.items[i]->late &&
            uuid_eq(&b->units.items[i]->parts.alloc, &unit->parts.alloc) &&
            streq(b->units.items[i]->parts.task, unit->parts.task))
            b->ops->started_twice(b, &unit->parts);
    uuid_random(&run);
    memcpy(unit->state.invocation_id, run.b, sizeof(run.b));
    unit->state.main_pid = unit->state.exec_main_pid = 1 + (int)box_random(b, 30000);
    unit->end = (struct unit_exit){.end = UNIT_END_EXIT, .code = q->code};
    if (q->life)
        unit->life = box_later(b, q->life, on_unit_exit, unit);
    struct units *u = q->u;
    units_started_cb started = q->started;
    void *user = q->user;
    struct unit_state state = unit->state;
    request_free(q);
    if (!u || !started)
        return;
    list_for_each (it, &u->watches) {
        struct unit_watch *w = list_item(it, struct unit_watch, node);
        w->armed |= streq(w->name.z, unit->name.z);
    }
    started(user, 0, &state, NULL);
}

/* A unit's name does not say where the task ends and the job begins, but its log fields do. */
static int parse_task(const struct unit_spec *spec, struct unit_name_parts *ret)
{
    static const char key[] = "NOMAD_TASK=";
    const int r = unit_name_parse(str_of(spec->name), ret);
    for (const char *const *field = spec->log_fields; r == 0 && field && *field; field++)
        if (has_prefix(*field, key)) {
            ret->task_len = MIN(ret->task_len, strlen(*field + strlen(key)));
            ret->task[ret->task_len] = '\0';
        }
    return r;
}

int units_start(struct units *u, const struct unit_spec *spec, units_started_cb cb, void *user,
                struct err *err)
{
    struct bus_request q = {
        .act = act_start, .name = make_unit_name(spec->name), .started = cb, .user = user};
    if (uuid_parse(str_of(spec->node_id), &q.node_id) < 0 || parse_task(spec, &q.task) < 0)
        return -EINVAL;
    if (!units_is_up(u))
        return -ENOTCONN;
    q.life = u->b->ops->task_lifetime(u->b, &q.task, &q.code);
    return send_request(u, q);
}

/* No unit is ever listed as activating, because a start ends in the step that creates its unit. */
int units_resume_start(struct units *u, const char *name, units_started_cb cb, void *user)
{
    return -ENOENT;
}

static void act_slice(struct bus_request *q)
{
    if (!find_unit(q->b, q->name.z))
        add_unit(q);
    complete_request(q, 0);
}

int units_ensure_slice(struct units *u, const struct unit_spec *spec, units_done_cb cb, void *user,
                       struct err *err)
{
    return send_request(
        u, (struct bus_request){
               .act = act_slice, .name = make_unit_name(spec->name), .done = cb, .user = user});
}

/* Stops the slice's units, and returns whether none of them is still running. */
static bool empty_slice(struct box *b, const struct box_unit *slice)
{
    bool empty = true;
    for (size_t i = b->units.n; i-- > 0;) {
        struct box_unit *unit = b->units.items[i];
        if (unit == slice || !uuid_eq(&unit->parts.alloc, &slice->parts.alloc))
            continue;
        empty &= !unit_is_running(unit);
        if (unit_is_running(unit))
            stop_unit(unit);
        else
            unit_free(unit);
    }
    return empty;
}

static void act_stop(struct bus_request *q)
{
    struct box_unit *unit = find_unit(q->b, q->name.z);
    bool slice = unit && unit->parts.kind == UNIT_NAME_SLICE;
    q->waits = true;
    if (unit && !slice)
        stop_unit(unit);
    if (unit && (slice ? !empty_slice(q->b, unit) : unit_is_running(unit)))
        return;
    if (unit)
        unit_free(unit);
    complete_request(q, 0);
}

int units_stop(struct units *u, const char *name, units_done_cb cb, void *user)
{
    return send_request(
        u, (struct bus_request){
               .act = act_stop, .name = make_unit_name(name), .done = cb, .user = user});
}

int units_reap(struct units *u, const char *name, units_done_cb cb, void *user)
{
    return units_stop(u, name, cb, user);
}

static void act_nothing(struct bus_request *q)
{
    complete_request(q, 0);
}

int units_kill(struct units *u, const char *name, enum unit_kill_who who, int sig, units_done_cb cb,
               void *user)
{
    const struct box_unit *unit = find_unit(u->b, name);
    if (unit && unit_is_running(unit) && units_is_up(u) && u->b->ops->signalled)
        u->b->ops->signalled(u->b, &unit->parts);
    return send_request(
        u, (struct bus_request){
               .act = act_nothing, .name = make_unit_name(name), .done = cb, .user = user});
}

int units_set_limits(struct units *u, const char *name, const char *slice,
                     const struct unit_limits *limits, bool best_effort, units_done_cb cb,
                     void *user)
{
    return send_request(
        u, (struct bus_request){
               .act = act_nothing, .name = make_unit_name(name), .done = cb, .user = user});
}

int units_get(struct units *u, const char *name, units_started_cb cb, void *user)
{
    return -ENOTCONN;
}

static void act_list(struct bus_request *q)
{
    struct box *b = q->b;
    struct unit_item *items = calloc(b->units.n + 1, sizeof(*items));
    for (size_t i = 0; i < b->units.n; i++) {
        const struct box_unit *unit = b->units.items[i];
        items[i] = (struct unit_item){
            .name = unit->name.z, .description = "", .parts = unit->parts, .state = unit->state};
    }
    if (q->u && q->list)
        q->list(q->user, 0, items, b->units.n, NULL);
    free(items);
    request_free(q);
}

int units_list(struct units *u, units_list_cb cb, void *user)
{
    return send_request(u, (struct bus_request){.act = act_list, .list = cb, .user = user});
}

/* ---- watches ---- */

int unit_watch_create(struct units *u, const char *name, bool launched, unit_exit_cb cb, void *user,
                      struct unit_watch **ret)
{
    struct unit_watch *w = calloc(1, sizeof(*w));
    *w = (struct unit_watch){.u = u, .name = make_unit_name(name), .cb = cb, .user = user};
    list_init(&w->node);
    list_add_tail(&u->watches, &w->node);
    assert(!*ret); /* An existing watch would leak. */
    *ret = w;
    return 0;
}

bool units_is_watched(const struct units *u, const char *name)
{
    list_for_each (it, &u->watches)
        if (streq(list_item(it, struct unit_watch, node)->name.z, name))
            return true;
    return false;
}

static void on_attached(void *ctx)
{
    struct unit_watch *w = ctx;
    const struct box_unit *unit = find_unit(w->u->b, w->name.z);
    bool ours = unit && (!w->has_invocation ||
                         memcmp(w->invocation_id, unit->state.invocation_id, 16) == 0);
    w->notify_timer = NULL;
    w->armed = true;
    if (!ours)
        notify_watch(w, &(struct unit_exit){.end = UNIT_END_GONE});
    else if (!unit_is_running(unit))
        notify_watch(w, &unit->end);
}

int unit_watch_attach(struct units *u, const char *name, bool launched,
                      const uint8_t invocation_id[16], unit_exit_cb cb, void *user,
                      struct unit_watch **ret)
{
    (void)unit_watch_create(u, name, launched, cb, user, ret);
    struct unit_watch *w = *ret;
    w->has_invocation = invocation_id;
    if (invocation_id)
        memcpy(w->invocation_id, invocation_id, sizeof(w->invocation_id));
    w->notify_timer = box_later(u->b, box_latency(u->b), on_attached, w);
    return 0;
}

struct unit_watch *unit_watch_free(struct unit_watch *w)
{
    if (w && w->notify_timer)
        w->u->b->world->cancel(w->u->b->world, w->notify_timer);
    if (w)
        list_del(&w->node);
    free(w);
    return NULL;
}

/* ---- the manager ---- */

/* Each machine has at most one manager. */
static VEC(struct units *) managers;

static struct units *manager_of(const struct box *b)
{
    for (size_t i = 0; i < managers.n; i++)
        if (managers.items[i]->b == b)
            return managers.items[i];
    return NULL;
}

static void on_connected(void *ctx)
{
    struct units *u = ctx;
    u->hello = NULL;
    box_enter(u->b);
    u->ops->relist_cb(u->user);
}

/* As in the real manager, a lost start or slice request fails only after the reconnect, and any
 * other at once. */
static void act_lost(struct bus_request *q)
{
    if (q->u && q->late && !units_is_up(q->u))
        q->timer = box_later(q->b, box_latency(q->b), on_request_due, q);
    else
        complete_request(q, -ECONNRESET);
}

/* Disconnects the bus for a while. Each request in flight either arrives or is lost. */
static void lose_bus(struct units *u)
{
    struct box *b = u->b;
    u->hello = box_later(b, NSEC_MSEC + (nsec_t)box_random(b, 500) * NSEC_MSEC, on_connected, u);
    list_for_each (it, &b->requests) {
        struct bus_request *q = list_item(it, struct bus_request, node);
        /* Without a timer, it is being completed. */
        if (q->u != u || q->waits || box_random(b, 2) || !q->timer)
            continue;
        q->late = q->act == act_start || q->act == act_slice;
        q->act = act_lost;
        if (q->late)
            continue;
        b->world->cancel(b->world, q->timer);
        q->timer = box_later(b, 0, on_request_due, q);
    }
}

int units_create(uv_loop_t *loop, const struct units_ops *ops, void *user, struct units **ret)
{
    struct units *u = calloc(1, sizeof(*u));
    *u = (struct units){.b = box_current(), .ops = ops, .user = user};
    list_init(&u->watches);
    u->hello = box_later(u->b, box_latency(u->b), on_connected, u);
    *ret = u;
    return vec_push(&managers, u);
}

struct units *units_free(struct units *u)
{
    if (!u)
        return NULL;
    list_for_each (it, &u->b->requests)
        list_item(it, struct bus_request, node)->u = NULL;
    if (u->hello)
        u->b->world->cancel(u->b->world, u->hello);
    for (size_t i = 0; i < managers.n; i++)
        if (managers.items[i] == u) {
            vec_swap_del(&managers, i);
            break;
        }
    if (!managers.n)
        vec_free(&managers);
    free(u);
    return NULL;
}

bool units_is_up(const struct units *u)
{
    return !u->hello;
}

void units_cancel(struct units *u, void *user)
{
    list_for_each (it, &u->b->requests) {
        struct bus_request *q = list_item(it, struct bus_request, node);
        if (q->user == user)
            q->u = NULL;
    }
}

const char *units_cgroup_root(void)
{
    return "";
}

void box_forget_units(struct box *b)
{
    while (b->units.n)
        unit_free(b->units.items[b->units.n - 1]);
    list_for_each_safe (it, &b->requests)
        request_free(list_item(it, struct bus_request, node));
}

/* ---- systemd/socket_unit.h, systemd/relay_unit.h ---- */

int socket_unit_ensure(struct units *u, const struct socket_unit *s,
                       const struct socket_unit_paths *at, units_done_cb cb, void *user,
                       struct err *err)
{
    return send_request(u, (struct bus_request){.act = act_nothing, .done = cb, .user = user});
}

int relay_ensure(struct units *u, const struct relay_config *c, units_done_cb cb, void *user,
                 struct err *err)
{
    return send_request(u, (struct bus_request){.act = act_nothing, .done = cb, .user = user});
}

int relay_stream_register(const struct relay_stream_spec *s, struct err *err,
                          struct relay_stream *ret)
{
    *ret = (struct relay_stream){.write_fd = -1};
    return box_should_fail(box_current()) ? err_errno(err, -ENOTCONN, "%s", s->prefix) : 0;
}

bool relay_is_writing(const char *dir, const char *target_dir, const char *prefix)
{
    return false;
}

/* ---- relay/journal_writer.h ---- */

struct journal_source *journal_writer_open(const struct journal_options *o)
{
    return NULL;
}

void journal_writer_add(struct journal_source *s, struct str output)
{
}

void journal_writer_close(struct journal_source *s)
{
}

void journal_writer_stop(void)
{
}
