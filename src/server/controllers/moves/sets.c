// SPDX-License-Identifier: Apache-2.0
/* Finds the moves of a node's dynamic host volumes. If instance A mounts the volumes x and y, and B
 * mounts y and z, then all five form one move. A volume without such an instance moves if a job
 * that may run again names it. */
#include "sched/rules/feasible.h"
#include "server/apply/fsm_volumes.h"
#include "server/controllers/moves/features.h"
#include "server/controllers/moves/limits.h"

struct use {
    struct volume_outlook outlook;
    struct use *parent; /* The uses of one move form a tree. */
    bool has_user;
    bool is_held;       /* Its move waits for a group's limit. */
    bool has_duplicate; /* Another node has a volume of this name. */
    struct move_instance *missed;
    const struct move *claimer; /* This stored move has failed, and still claims the volume. */
    struct move *move;          /* The root of a tree has it. */
    struct active_move *owner;  /* The root has it too, if a volume of the tree is under way. */
};

struct user {
    struct use *use;
    struct move_instance *instance;
};

struct survey {
    struct move_pass *p;
    const struct node *n;
    struct objs uses, users;
    size_t n_used; /* So many uses have a user. */
    struct map by_name;
    struct map by_stem; /* This maps "data" to a list of the uses of "data[0]", "data[1]", etc. */
};

/* --- volumes --- */

static void add_use(struct survey *s, const struct volume *v)
{
    struct move_pass *p = s->p;
    const struct active_move *owner = map_get(&p->owners, uuid_key(&v->id));
    struct use *u = pass_new(p, struct use);
    if (!u || !pass_check(p, objs_add(p->a, &s->uses, u)
                                 ?: map_put(&s->by_name, str_of(v->name), u, NULL)))
        return;
    u->outlook = (struct volume_outlook){
        v, owner ? &owner->m : NULL,
        streq(v->unfinished, VOLUME_MOVE) ? NULL : volume_why_fixed(&s->n->attributes, v)};
    const struct move *stored = owner || p->preview ? NULL : state_move_of_volume(p->snap, v);
    u->claimer = owner ? NULL : state_claimer_of_volume(p->snap, v);
    u->has_user = owner;
    u->is_held = stored && stored->wait == MOVE_WAIT_LIMIT;
    if (alloc_name_index(v->name) < 0)
        return;
    const struct str stem = str_n(v->name, (size_t)(strrchr(v->name, '[') - v->name));
    pass_check(p, objs_add_by_key(p->a, &s->by_stem, stem, u));
}

static struct use *find_use(const struct survey *s, const char *ns, const char *name)
{
    struct use *u = map_get(&s->by_name, str_of(name));
    return u && (!ns || streq(ns, u->outlook.volume->ns)) ? u : NULL;
}

static struct use *root_of(struct use *u)
{
    while (u->parent)
        u = u->parent = u->parent->parent ?: u->parent;
    return u;
}

static void find_duplicates(struct survey *s)
{
    struct state_iter it;
    struct use *u;
    state_iter_all(&it, s->p->snap, TABLE_VOLUMES);
    for (const struct volume *v; (v = state_next(&it)); s->p->out->visited++)
        if ((u = find_use(s, v->ns, v->name)) && u->outlook.volume != v)
            u->has_duplicate = true;
    state_iter_all(&it, s->p->snap, TABLE_NODES);
    for (const struct node *n; (n = state_next(&it));)
        for (size_t i = 0; i < n->host_volumes.n; i++)
            if ((u = find_use(s, NULL, n->host_volumes.items[i].key)))
                u->has_duplicate |=
                    uuid_is_zero(&((struct host_volume *)n->host_volumes.items[i].value)->id);
}

/* --- their users --- */

/* Joins the movable volumes of an instance with `set`, which may be NULL. Returns the union. */
static struct use *join_volumes(struct survey *s, struct use *set, const struct job *j,
                                const struct task_group *g, const char *name)
{
    cleanup_arena struct arena *scratch =
        g && g->volumes.n ? pass_require(s->p, arena_new(0)) : NULL;
    for (size_t i = 0; scratch && i < g->volumes.n; i++) {
        const struct volume_request *q = g->volumes.items[i].value;
        const char *source = pass_require(s->p, volume_source(scratch, q, name));
        struct use *u = source && !volume_is_csi(q) ? find_use(s, j->ns, source) : NULL;
        if (!u)
            continue;
        s->n_used += !u->has_user;
        u->has_user = true;
        u->outlook.is_needed |= !job_runs_everywhere(j);
        if (u->outlook.why && !u->outlook.move)
            continue;
        if (set && root_of(set) != root_of(u))
            root_of(u)->parent = root_of(set);
        set = u;
    }
    return set;
}

static void add_user(struct survey *s, struct use *set, struct move_instance *instance)
{
    const struct user user = {set, instance};
    if (pass_require(s->p, instance))
        pass_check(s->p, objs_add_copy(s->p->a, &s->users, &user, sizeof(user)));
}

/* Returns whether the allocation's instance is to go on elsewhere. */
static bool follows_volumes(const struct survey *s, const struct job *j, const struct allocation *x)
{
    if (!alloc_terminal(x))
        return !job_type_is_batch(j->type) || pass_is_forced(s->p, s->n);
    const struct instance *i = state_instance_of(s->p->snap, x);
    if (!i || !uuid_eq(&i->alloc_id, &x->id) || !uuid_is_zero(&x->next_allocation))
        return false;
    const bool is_interrupted = alloc_was_lost_in_drain(x, s->n) || alloc_was_cut_short(x);
    return alloc_should_migrate(x) || (j->type == JOB_SERVICE && is_interrupted)
               ? j->type != JOB_SERVICE || job_facts_of(s->p, j)->is_waiting
               : j->type == JOB_SERVICE && i->result == RESULT_FAILED;
}

static void scan_allocation(struct survey *s, const struct allocation *x)
{
    struct move_pass *p = s->p;
    const struct task_group *own = job_find_group(x->job, x->task_group);
    const struct job *j =
        group_has_host_volume(own) ? pass_job(p, x->ns, x->job_id, x->job_create_index) : NULL;
    if (!j || map_get(&p->owners, uuid_key(&x->id)) || state_alloc_goes_alone(p->snap, x) ||
        !follows_volumes(s, j, x))
        return;
    /* The move of a system job's volumes begins only after the allocation has stopped. */
    const bool counts_own = !alloc_terminal(x) || j->type == JOB_SYSTEM;
    struct use *set = join_volumes(s, NULL, j, counts_own ? own : NULL, x->name);
    set = join_volumes(s, set, j, alloc_latest_group(j, x), x->name);
    if (set)
        add_user(s, set, move_instance_of(p->a, x));
}

/* --- jobs without an allocation on the node --- */

static bool may_mean(struct survey *s, const struct job *j, const struct task_group *g,
                     const struct volume *v)
{
    struct budget *budget = pass_budget(s->p, j->ns);
    struct feasible *f = NULL;
    const bool can =
        budget && feasible_new(j, g, budget, NULL, &f) == 0 && feasible_given_volumes(f, s->n);
    feasible_free(f);
    return can || state_job_is_tied_to(s->p->snap, j, v);
}

/* If the name exists on several nodes, an untied group that cannot run here means another volume.
 * If all volumes of the group have users, it only keeps them together. A missed instance can start
 * here if the volume is held up, or two drains could wait for each other. */
static void scan_request(struct survey *s, const struct job *j, const struct task_group *g,
                         struct use *u)
{
    struct move_pass *p = s->p;
    struct state_iter it;
    const size_t n_used = s->n_used;
    const bool is_missed = u && u->is_held && state_limit_holds_move(p->snap, j);
    const bool is_owed = u && state_move_owes_volume(p->snap, u->claimer, j, &s->n->id);
    if (!u || (u->has_user && g->volumes.n < 2 && !is_missed && !is_owed) ||
        !streq(j->ns, u->outlook.volume->ns) ||
        (u->has_duplicate && !is_owed && (u->has_user || !may_mean(s, j, g, u->outlook.volume))))
        return;
    int64_t index = MAX(alloc_name_index(u->outlook.volume->name), (int64_t)0);
    state_claims_by_volume(&it, p->snap, &u->outlook.volume->id);
    for (const struct volume_claim *c; (c = state_next(&it));)
        index = streq(c->job_id, j->id) && streq(c->task_group, g->name)
                    ? alloc_name_index(c->alloc_name)
                    : index;
    const bool is_waiting =
        j->type == JOB_SERVICE && index < g->count && job_facts_of(p, j)->is_waiting;
    const bool is_shared = is_waiting && state_group_shares_volumes(p->snap, j, g, &s->n->id);
    const char *name;
    const struct volume *v = u->outlook.volume;
    bool takes_it;
    do { /* Unless the index selects the volume, any instance that waits will take it. */
        name = pass_require(p, alloc_name_of(p->a, j->id, g->name, index));
        takes_it = name && is_waiting && !job_alloc_named(p, j, name) &&
                   !state_volume_is_kept_from(p->snap, v, j, name, group_request_for(g, v->name));
    } while (name && is_shared && !takes_it && ++index < g->count);
    struct use *set = name ? join_volumes(s, NULL, j, g, name) : NULL;
    const struct move_instance i = {j->id, g->name, name, j->create_index,
                                    .is_idle = !set || !takes_it};
    if (set && (s->n_used > n_used || (is_owed && !i.is_idle)))
        add_user(s, set, arena_memdup(p->a, &i, sizeof(i)));
    else if (is_missed && !i.is_idle)
        u->missed = pass_copy(p, &i);
}

static void scan_job(struct survey *s, const struct job *j)
{
    OBJS_FOR (const struct task_group, g, j->task_groups)
        for (size_t i = 0; i < g->volumes.n; i++) {
            const struct volume_request *q = g->volumes.items[i].value;
            const struct objs *numbered = map_get(&s->by_stem, str_of(nonull(q->source)));
            if (volume_is_csi(q) || !state_job_may_run_again(s->p->snap, j))
                continue;
            if (!q->per_alloc)
                scan_request(s, j, g, find_use(s, NULL, nonull(q->source)));
            for (size_t k = 0; q->per_alloc && numbered && k < numbered->n; k++)
                scan_request(s, j, g, numbered->items[k]);
        }
}

static void find_users(struct survey *s)
{
    cleanup_map struct map namespaces = {0};
    struct state_iter it;
    state_allocs_by_node(&it, s->p->snap, &s->n->id);
    for (const struct allocation *x; (x = state_next(&it));)
        scan_allocation(s, x);
    if (s->p->preview)
        find_duplicates(s);
    OBJS_FOR (struct use, u, s->uses) {
        const char *ns = u->outlook.volume->ns;
        if ((u->has_user && s->uses.n < 2 && !u->is_held && !u->claimer) || u->outlook.move ||
            map_get(&namespaces, str_of(ns)))
            continue;
        if (!namespaces.n && !s->p->preview)
            find_duplicates(s);
        pass_check(s->p, map_put(&namespaces, str_of(ns), u, NULL));
        state_iter_id_prefix(&it, s->p->snap, TABLE_JOBS, ns, NULL);
        for (const struct job *j; (j = state_next(&it)); s->p->out->visited++)
            scan_job(s, j);
    }
}

/* --- their moves --- */

/* A volume that is in transit makes its whole set follow. */
static void add_to_move(struct survey *s, struct use *root, const struct volume *v)
{
    struct move_pass *p = s->p;
    struct move *m = root->move ?: pass_new(p, struct move);
    const struct move_volume entry = {v->id, v->name};
    if (!m)
        return;
    if (!root->move)
        *(root->move = m) = (struct move){v->id, v->ns, MOVE_DRAIN, .source_id = s->n->id,
                                          .source_name = s->n->name};
    pass_check(p, objs_add_copy(p->a, &m->volumes, &entry, sizeof(entry)));
    if (!streq(v->unfinished, VOLUME_MOVE))
        return;
    m->step = MOVE_COPYING;
    move_set_target(m, state_get_node(p->snap, &v->node_id));
    m->target_id = v->node_id; /* The node may have been purged. */
}

/* An earlier release has committed each volume by itself, so some may have arrived already. */
static void add_arrived_volumes(struct survey *s, struct use *root, const struct move_instance *i)
{
    const struct job *j = pass_job(s->p, root->move->ns, i->job_id, i->job_create_index);
    const struct task_group *g = j ? job_find_group(j, i->task_group) : NULL;
    struct state_iter it;
    state_volumes_by_node(&it, s->p->snap, &root->move->target_id);
    for (const struct volume *v; g && (v = state_next(&it));)
        if (streq(v->ns, j->ns) && volume_find_request(g, i->name, v->name) &&
            !omap_get(&s->n->host_volumes, v->name) && !move_has_volume(root->move, &v->id))
            add_to_move(s, root, v);
}

/* A tree that has a volume in a move waits for that move. If the tree has grown since, the move
 * turns back, and all are planned together. */
static void want_moves(struct survey *s)
{
    struct move_pass *p = s->p;
    OBJS_FOR (struct use, u, s->uses)
        if (u->outlook.move)
            root_of(u)->owner = container_of(u->outlook.move, struct active_move, m);
    OBJS_FOR (struct use, u, s->uses) {
        const struct volume *v = u->outlook.volume;
        struct active_move *owner = root_of(u)->owner;
        if (owner && !u->outlook.move) {
            owner->has_grown = owner->source == s->n && owner->m.cause == MOVE_DRAIN;
            pass_add_id(p, &p->owners, &v->id, owner);
        }
        if (!u->outlook.why && !u->has_user && !streq(v->unfinished, VOLUME_MOVE))
            u->outlook.why = "no job waits for it";
        if (!owner && !u->outlook.why)
            add_to_move(s, root_of(u), v);
    }
    for (size_t i = 0; !p->error && i < s->users.n; i++) {
        const struct user *user = s->users.items[i];
        struct use *root = root_of(user->use);
        if (root->owner)
            pass_add_id(p, &p->owners, &user->instance->alloc_id, root->owner);
        else
            pass_check(p, move_add_instance(p->a, root->move, user->instance));
        if (root->move && root->move->step == MOVE_COPYING &&
            !uuid_is_zero(&user->instance->alloc_id))
            add_arrived_volumes(s, root, user->instance);
    }
    OBJS_FOR (struct use, u, s->uses)
        if (u->move && (s->n->drain || u->move->step == MOVE_COPYING))
            pass_want(s->p, u->move);
}

struct objs volumes_want_moves(struct move_pass *p, const struct node *n, struct objs leaving)
{
    struct survey s = {p, n};
    struct state_iter it;
    state_volumes_by_node(&it, p->snap, &n->id);
    for (const struct volume *v; (v = state_next(&it));)
        if (!streq(v->unfinished, VOLUME_MOVE) || map_get(&p->owners, uuid_key(&v->id)))
            add_use(&s, v);
    OBJS_FOR (const struct volume, v, leaving)
        add_use(&s, v);
    if (s.uses.n && !p->error) {
        find_users(&s);
        want_moves(&s);
    }
    OBJS_FOR (struct use, u, s.uses) {
        struct active_move *am = map_get(&p->owners, uuid_key(&u->outlook.volume->id));
        if (am && u->missed &&
            !move_has_instance(&am->m, u->missed->job_create_index, u->missed->name))
            am->missed = u->missed;
        u->outlook.move = am ? &am->m : NULL;
        u->outlook.is_needed &= !u->has_duplicate || u->claimer;
    }
    map_free(&s.by_name);
    map_free(&s.by_stem);
    return s.uses; /* A use begins with its outlook. */
}
