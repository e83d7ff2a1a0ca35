// SPDX-License-Identifier: Apache-2.0
#include "server/controllers/drain_volumes.h"

#include <errno.h>

#include "model/constraint.h"
#include "model/migration.h"
#include "sched/rules/feasible.h"
#include "sched/place/volumes.h"
#include "server/apply/fsm_volumes.h"
#include "server/controllers/drain_targets.h"

#define LEFT_MAX 20 /* At most this many remaining volumes are listed by name. */

/* --- finding the users of a node's volumes --- */

struct use {
    const struct volume *volume;
    /* The allocation whose replacement needs the volume, or NULL if nothing waits for it. For a job
     * without such an allocation, this is a placeholder that only names the group. */
    const struct allocation *waiting;
    bool is_active;
    bool has_duplicate; /* Another node has a volume of this name in the namespace. */
};

/* The users of all volumes of a node, collected with one scan of each table. */
struct survey {
    struct arena *a;
    const struct snap *snap;
    const struct node *n;
    bool is_preview; /* The allocations that the drain would stop count as stopped. */
    struct objs uses;
    struct map by_name;
    struct map by_stem; /* This maps "data" to a list of the uses of "data[0]", "data[1]", etc. */
    struct map budgets;
};

static void survey_clear(struct survey *s)
{
    map_free(&s->by_name);
    map_free(&s->by_stem);
    map_free_with_values(&s->budgets);
}

static int add_volume(struct survey *s, const struct volume *v)
{
    struct use *u = arena_memdup(s->a, &(struct use){.volume = v}, sizeof(*u));
    if (!u || objs_add(s->a, &s->uses, u) < 0 || map_put(&s->by_name, str_of(v->name), u, NULL) < 0)
        return -ENOMEM;
    if (alloc_name_index(v->name) < 0)
        return 0;
    const struct str stem = str_n(v->name, (size_t)(strrchr(v->name, '[') - v->name));
    struct objs *list = map_get(&s->by_stem, stem) ?: arena_new_of(s->a, struct objs);
    return list && map_put(&s->by_stem, stem, list, NULL) == 0 ? objs_add(s->a, list, u) : -ENOMEM;
}

/* Returns whether the allocation will be replaced because it was drained or has failed. */
static bool is_to_be_replaced(const struct snap *snap, const struct allocation *x, bool is_marked)
{
    const struct job *j = state_get_job(snap, x->ns, x->job_id);
    return j && !j->stop && !alloc_is_replaced(x) &&
           (is_marked || (x->client_status == ALLOC_FAILED && x->desired_status == ALLOC_RUN)) &&
           !alloc_is_superseded(snap, x);
}

static int scan_allocation(struct survey *s, const struct allocation *x)
{
    const struct task_group *g = x->job ? job_find_group(x->job, x->task_group) : NULL;
    if (!g || !g->volumes.n)
        return 0;
    const bool leaves = s->is_preview && !alloc_client_terminal(x) &&
                        !(x->job->type == JOB_SYSTEM && s->n->drain->ignore_system_jobs);
    const bool is_marked = alloc_should_migrate(x) || (leaves && !alloc_terminal(x));
    const bool waits = is_to_be_replaced(s->snap, x, is_marked);
    const bool is_active = !leaves && volumes_are_used_by(x);
    cleanup_arena struct arena *scratch = arena_new(0);
    for (size_t i = 0; (waits || is_active) && i < g->volumes.n; i++) {
        const struct volume_request *q = g->volumes.items[i].value;
        const char *name = scratch ? volume_source(scratch, q, x->name) : NULL;
        if (!name)
            return -ENOMEM;
        struct use *u = map_get(&s->by_name, str_of(name));
        if (!u || !streq(q->type, "host") || !streq(x->ns, u->volume->ns))
            continue;
        u->is_active |= is_active;
        if (waits && !u->waiting)
            u->waiting = x;
    }
    return 0;
}

static void scan_duplicate_names(struct survey *s)
{
    struct state_iter it;
    state_iter_all(&it, s->snap, TABLE_VOLUMES);
    for (const struct volume *v; (v = state_next(&it));) {
        struct use *u = map_get(&s->by_name, str_of(v->name));
        if (u && streq(v->ns, u->volume->ns) && !uuid_eq(&v->id, &u->volume->id))
            u->has_duplicate = true;
    }
    state_iter_all(&it, s->snap, TABLE_NODES);
    for (const struct node *n; (n = state_next(&it));)
        for (size_t i = 0; i < n->host_volumes.n; i++) {
            const struct host_volume *h = n->host_volumes.items[i].value;
            struct use *u = map_get(&s->by_name, str_of(n->host_volumes.items[i].key));
            if (u && uuid_is_zero(&h->id))
                u->has_duplicate = true;
        }
}

/* Periodic and parameterized jobs launch again, and a service can be scaled up from zero. */
static bool may_run_again(const struct job *j)
{
    return !j->stop && (j->type == JOB_SERVICE || j->status != JOB_DEAD);
}

static bool can_run_here(struct survey *s, const struct job *j, const struct task_group *g)
{
    struct budget *budget = constraint_budget_of_namespace(&s->budgets, j->ns);
    struct feasible *f = NULL;
    struct err err;
    const bool can = budget && feasible_new(j, g, budget, &err, &f) == 0 &&
                     feasible_given_volumes(f, s->n) && !budget->state;
    feasible_free(f);
    return can;
}

/* If the name exists on several nodes, a group that cannot run on this one means another volume. */
static int scan_request(struct survey *s, const struct job *j, const struct task_group *g,
                        struct use *u)
{
    if (!u || u->waiting || !streq(j->ns, u->volume->ns) ||
        (u->has_duplicate && !can_run_here(s, j, g)))
        return 0;
    const struct allocation stand_in = {.ns = j->ns, .job_id = j->id, .task_group = g->name};
    u->waiting = arena_memdup(s->a, &stand_in, sizeof(stand_in));
    return u->waiting ? 0 : -ENOMEM;
}

static int scan_group(struct survey *s, const struct job *j, const struct task_group *g)
{
    int r = 0;
    for (size_t i = 0; r == 0 && i < g->volumes.n; i++) {
        const struct volume_request *q = g->volumes.items[i].value;
        const struct str source = str_of(nonull(q->source));
        if (!streq(q->type, "host"))
            continue;
        const struct objs *numbered = q->per_alloc ? map_get(&s->by_stem, source) : NULL;
        if (!q->per_alloc)
            r = scan_request(s, j, g, map_get(&s->by_name, source));
        for (size_t k = 0; r == 0 && numbered && k < numbered->n; k++)
            r = scan_request(s, j, g, numbered->items[k]);
    }
    return r;
}

static int scan_jobs(struct survey *s, const char *ns)
{
    struct state_iter it;
    int r = 0;
    state_iter_id_prefix(&it, s->snap, TABLE_JOBS, ns, NULL);
    for (const struct job *j; r == 0 && (j = state_next(&it));)
        for (size_t i = 0; r == 0 && may_run_again(j) && i < j->task_groups.n; i++)
            r = scan_group(s, j, j->task_groups.items[i]);
    return r;
}

/* The allocations of the node come first, because their replacements need a volume at once. */
static int find_users(struct survey *s)
{
    cleanup_map struct map namespaces = {0};
    struct state_iter it;
    int r = 0;
    if (!s->uses.n)
        return 0;
    scan_duplicate_names(s);
    state_allocs_by_node(&it, s->snap, &s->n->id);
    for (const struct allocation *x; r == 0 && (x = state_next(&it));)
        r = scan_allocation(s, x);
    OBJS_FOR (struct use, u, s->uses) {
        const struct str ns = str_of(u->volume->ns);
        if (r < 0 || u->waiting || u->is_active || map_get(&namespaces, ns))
            continue;
        r = map_put(&namespaces, ns, u, NULL) < 0 ? -ENOMEM : scan_jobs(s, u->volume->ns);
    }
    return r;
}

static int survey_node(struct survey *s)
{
    struct state_iter it;
    state_volumes_by_node(&it, s->snap, &s->n->id);
    for (const struct volume *v; (v = state_next(&it));)
        if (add_volume(s, v) < 0)
            return -ENOMEM;
    return find_users(s);
}

/* Finds the move set of a volume that is moving, and the allocation that waits for it. */
static bool find_moving_set(struct drain_targets *t, const struct volume *v,
                            const struct allocation **ret_user, struct move_set **ret)
{
    struct survey s = {.a = t->a, .snap = t->snap, .n = t->from};
    const bool is_surveyed = add_volume(&s, v) == 0 && find_users(&s) == 0;
    *ret_user = is_surveyed ? ((struct use *)s.uses.items[0])->waiting : NULL;
    survey_clear(&s);
    return is_surveyed && drain_targets_find_set(t, v, *ret_user, NULL, ret) == 0;
}

bool drain_abandons_move(struct arena *a, const struct snap *snap, const struct volume *v,
                         nsec_t now)
{
    const struct node *from = state_get_node(snap, &v->from_node);
    struct volume other = *v;
    if (!from || !v->failing_since || now < v->failing_since + MOVE_RETRY_TIME)
        return false;
    if (move_has_timed_out(node_drain_deadline(from), v->failing_since, now))
        return true;
    struct drain_targets t = {a, snap, from};
    const struct allocation *user;
    struct move_set *set;
    const bool has_other_node = find_moving_set(&t, v, &user, &set) &&
                                drain_targets_choose(&t, set, &other, user, &v->node_id, NULL) == 0;
    drain_targets_clear(&t);
    return has_other_node;
}

bool drain_must_finish_move(struct arena *a, const struct snap *snap, const struct volume *v)
{
    struct drain_targets t = {a, snap, state_get_node(snap, &v->from_node), .has_read_moves = true};
    const struct allocation *user;
    struct move_set *set;
    const bool must = t.from && !v->failing_since && find_moving_set(&t, v, &user, &set) &&
                      set->arrived && uuid_eq(&set->arrived->node_id, &v->node_id);
    drain_targets_clear(&t);
    return must;
}

/* --- one volume --- */

struct volume_pass {
    struct arena *a;
    const struct snap *snap;
    const struct node *n;
    nsec_t now;
    struct objs *commands;
    struct drained_volumes *ret;
    struct drain_targets targets;
    const struct survey *survey;
    size_t n_unlisted; /* These volumes stay, but exceed LEFT_MAX. */
};

static int add_move_command(struct volume_pass *l, const struct volume *v, struct volume *now)
{
    struct command *c = command_new(l->a, CMD_VOLUME);
    if (!c)
        return -ENOMEM;
    now->from_node = v->node_id;
    now->unfinished = VOLUME_MOVE;
    now->state = VOLUME_PENDING;
    now->failure = NULL;
    now->failing_since = 0;
    now->failed_node = (struct uuid){0};
    c->volume.op = VOLUME_OP_SET;
    c->volume.object = now;
    l->ret->moving = true;
    return objs_add(l->a, l->commands, c);
}

/* Returns whether the node is still working on the volume or recovering it. */
static bool is_busy(const struct volume *v)
{
    return !isempty(v->unfinished) || !streq(v->state, VOLUME_READY);
}

/* With a volume of the same name on another node, the users can leave one after the other. */
static bool is_delayed(const struct volume_pass *l, const struct use *u, const struct move_set *p)
{
    return p && p->delay && !u->has_duplicate && drain_keeps_services(l->n->drain) &&
           drain_has_time(l->n, l->now);
}

/* The volumes of a set start moving together, so that a canceled drain does not separate them. */
static bool waits_for_companion(const struct volume_pass *l, const struct move_set *p)
{
    for (size_t i = 0; !p->target && !p->blocker && i < p->volumes.n; i++) {
        const struct volume *v = p->volumes.items[i];
        const struct use *u = map_get(&l->survey->by_name, str_of(v->name));
        if (u && (u->is_active || is_busy(u->volume)))
            return true;
    }
    return false;
}

/* Starts moving the volume, or sets *ret_why to the reason why it stays. */
static int try_move_volume(struct volume_pass *l, const struct use *u, const char **ret_why,
                           struct move_set **ret_set)
{
    const struct volume *v = u->volume;
    static const struct uuid none;
    bool failed = !uuid_is_zero(&v->failed_node) && v->failing_since >= l->n->drain->started_at;
    struct volume *now = model_copy(&volume_schema, l->a, v);
    struct err err = {0};
    if (!now)
        return -ENOMEM;
    if (failed && !drain_has_time(l->n, l->now)) {
        const struct node *to = state_get_node(l->snap, &v->failed_node);
        *ret_why =
            arena_printf(l->a, "its data could not go to node %s: %s",
                         to ? nonull(to->name) : UUID_Z(&v->failed_node), nonull(v->failure));
        return *ret_why ? smap_set(l->a, &l->ret->left_behind, DRAIN_FAILED, "true") : -ENOMEM;
    }
    int r = drain_targets_find_set(&l->targets, v, u->waiting, &err, ret_set);
    if (r == 0 && l->survey->is_preview && is_delayed(l, u, *ret_set)) {
        *ret_why = (*ret_set)->delay;
        return 0;
    }
    if (r == 0 && waits_for_companion(l, *ret_set)) {
        *ret_why = "a volume that goes with it is in use or not ready";
        return 0;
    }
    if (r == 0) {
        r = drain_targets_choose(&l->targets, *ret_set, now, u->waiting,
                                 failed ? &v->failed_node : &none, &err);
        if (r == -EINVAL && failed)
            r = drain_targets_choose(&l->targets, *ret_set, now, u->waiting, &none, &err);
    }
    if (r == -EINVAL && !(*ret_why = arena_strdup(l->a, err.text)))
        return -ENOMEM;
    return r == 0 ? add_move_command(l, v, now) : r == -EINVAL ? 0 : r;
}

/* Returns why the volume cannot move, or NULL. */
static const char *move_blocker(const struct volume_pass *l, const struct volume *v, bool wanted,
                                bool is_used)
{
    if (isempty(v->plugin_id))
        return "it was registered there";
    if (!wanted && !is_used)
        return "no job waits for it";
    if (is_busy(v))
        return "it is not ready";
    if (!smap_get(&l->n->attributes, "nomad.release"))
        return "the node's agent is Nomad's, which cannot transfer volume data";
    if (volume_has_fixed_snapshots(v))
        return "its plugin cannot take snapshots along";
    return is_used ? "an allocation uses it" : NULL;
}

static int drain_volume(struct volume_pass *l, const struct use *u)
{
    const struct volume *v = u->volume;
    bool wanted = !isempty(v->plugin_id) && u->waiting;
    if (wanted && is_busy(v) && l->n->status == NODE_READY && drain_has_time(l->n, l->now)) {
        l->ret->moving = true;
        return 0;
    }
    const char *why = move_blocker(l, v, wanted, u->is_active), *key;
    const bool may_go = !why;
    struct move_set *set;
    int r = may_go ? try_move_volume(l, u, &why, &set) : 0;
    /* The volume's user was stopped for capacity that something else has taken since. */
    if (r == 0 && may_go && why && alloc_migrate_mode(u->waiting) == MIGRATE_WITHIN_LIMIT &&
        drain_keeps_services(l->n->drain) && drain_has_time(l->n, l->now)) {
        l->ret->moving = true;
        return 0;
    }
    if (r < 0 || !why)
        return r;
    if (l->ret->left_behind.n >= LEFT_MAX) {
        l->n_unlisted++;
        return 0;
    }
    key = arena_printf(l->a, DRAIN_LEFT "%s (%.8s)", v->name, UUID_Z(&v->id));
    return key ? smap_set(l->a, &l->ret->left_behind, key, why) : -ENOMEM;
}

int drain_volumes(struct arena *a, const struct snap *snap, const struct node *n, nsec_t now,
                  struct objs *commands, struct drained_volumes *ret)
{
    struct volume_pass l = {a, snap, n, now, commands, ret, {a, snap, n, .reserves = true}};
    struct state_iter it;
    const struct volume *v;
    struct survey s = {.a = a, .snap = snap, .n = n};
    int r = survey_node(&s);
    l.survey = &s;
    *ret = (struct drained_volumes){0};
    for (size_t i = 0; r == 0 && i < s.uses.n; i++)
        r = drain_volume(&l, s.uses.items[i]);
    if (r == 0 && l.n_unlisted) {
        const char *text = arena_printf(a, "%zu more volumes; see `nomad volume status -node %.8s`",
                                        l.n_unlisted, UUID_Z(&n->id));
        r = text ? smap_set(a, &ret->left_behind, DRAIN_LEFT "list truncated", text) : -ENOMEM;
    }
    survey_clear(&s);
    drain_targets_clear(&l.targets);
    state_iter_all(&it, snap, TABLE_VOLUMES);
    while (r == 0 && (v = state_next(&it)))
        ret->moving |= streq(v->unfinished, VOLUME_MOVE) && uuid_eq(&v->from_node, &n->id);
    return r;
}

/* --- the dry run --- */

static int preview_volume(struct volume_pass *l, const struct use *u, struct objs *ret)
{
    const struct volume *v = u->volume;
    const struct job *j =
        u->waiting ? state_get_job(l->snap, u->waiting->ns, u->waiting->job_id) : NULL;
    struct volume_preview *o = arena_new_of(l->a, struct volume_preview);
    if (!o)
        return -ENOMEM;
    o->volume = v;
    o->why = move_blocker(l, v, u->waiting || u->is_active, u->is_active);
    int r = o->why ? 0 : try_move_volume(l, u, &o->why, &o->set);
    if (r < 0)
        return r;
    if (!o->why)
        o->moved = ((struct command *)l->commands->items[l->commands->n - 1])->volume.object;
    o->is_delayed = is_delayed(l, u, o->set);
    o->strands_job = o->why && j && !job_runs_everywhere(j) && !u->has_duplicate;
    return objs_add(l->a, ret, o);
}

int drain_volumes_preview(struct arena *a, const struct snap *snap, const struct node *n,
                          nsec_t now, bool reserves, struct objs *ret)
{
    struct volume_pass l = {
        a, snap, n, now, &(struct objs){0}, &(struct drained_volumes){0}, {a, snap, n, reserves}};
    struct survey s = {.a = a, .snap = snap, .n = n, .is_preview = true};
    int r = survey_node(&s);
    l.survey = &s;
    for (size_t i = 0; r == 0 && i < s.uses.n; i++)
        r = preview_volume(&l, s.uses.items[i], ret);
    survey_clear(&s);
    drain_targets_clear(&l.targets);
    return r;
}
