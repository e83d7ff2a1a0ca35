// SPDX-License-Identifier: Apache-2.0
#include "server/controllers/moves/pass.h"

#include "model/constraint.h"
#include "sched/sched.h"

bool pass_check(struct move_pass *p, int r)
{
    p->error = p->error ?: MIN(r, 0);
    return r >= 0;
}

void *pass_require(struct move_pass *p, const void *pointer)
{
    pass_check(p, pointer ? 0 : -ENOMEM);
    return (void *)(uintptr_t)pointer;
}

void pass_add_id(struct move_pass *p, struct map *set, const struct uuid *id, const void *value)
{
    if (!map_get(set, uuid_key(id)))
        pass_check(p, map_put(set, uuid_key(id), (void *)(uintptr_t)value, NULL));
}

const struct node *pass_node(const struct move_pass *p, const struct uuid *id)
{
    return p->preview && uuid_eq(id, &p->preview->id) ? p->preview : state_get_node(p->snap, id);
}

struct budget *pass_budget(struct move_pass *p, const char *ns)
{
    struct budget *b = pass_require(p, map_get_or_create(&p->budgets, ns, sizeof(*b)));
    if (b && !b->max.steps) {
        *b = constraint_budget(snap_count(p->snap, TABLE_NODES));
        b->cancel = p->cancel;
    }
    return b;
}

struct job *pass_job(const struct move_pass *p, const char *ns, const char *id, uint64_t created)
{
    const struct job *j = state_get_job(p->snap, ns, id);
    return j && !j->stop && j->create_index == created ? (struct job *)(uintptr_t)j : NULL;
}

/* On a region's only node, it is useless to wait for replacements. */
bool pass_is_forced(const struct move_pass *p, const struct node *source)
{
    const struct drain_strategy *d = source ? source->drain : NULL;
    return d && (drain_is_expired(d, p->now) ||
                 (d->allows_downtime == 1 && snap_count(p->snap, TABLE_NODES) == 1));
}

/* --- working copies --- */

static struct member read_member(struct move_pass *p, const struct move *m,
                                 const struct move_instance *i)
{
    struct member x = {i, state_get_alloc(p->snap, &i->alloc_id),
                       pass_job(p, m->ns, i->job_id, i->job_create_index),
                       .returns = m->cause == MOVE_RETURN};
    const struct allocation on_target = {.name = i->name,
                                         .node_id = m->target_id,
                                         .deployment_status =
                                             x.alloc ? x.alloc->deployment_status : NULL};
    /* A plan can take an instance away, and leave a way back, before its move has begun. */
    const bool holds = m->volumes.n || member_runs(&x) ? move_is_under_way(m) : !move_has_ended(m);
    const struct reservation *r =
        x.job && holds ? state_any_reservation_of(p->snap, x.job, &on_target) : NULL;
    if (r && uuid_eq(&r->owner_id, &m->id))
        *(r->is_way_back ? &x.back : &x.room) = r;
    x.has_way_back =
        x.room ? x.room->previous_resources != NULL : x.alloc && alloc_holds_resources(x.alloc);
    return x;
}

struct active_move *pass_prepare(struct move_pass *p, const struct move *m)
{
    struct active_move *am = pass_new(p, struct active_move);
    struct member *members = pass_require(p, arena_array(p->a, struct member, m->instances.n + 1));
    if (!am || !members)
        return NULL;
    *am = (struct active_move){*m, state_get_move(p->snap, &m->id), pass_node(p, &m->source_id),
                               members};
    am->m.create_index = am->stored ? am->stored->create_index : 0;
    am->is_wanted = move_is_repair(m) && move_is_under_way(m);
    OBJS_FOR (const struct move_instance, i, m->instances)
        members[i_i] = read_member(p, m, i);
    p->out->busy = true;
    p->out->visited += 1 + m->instances.n;
    return am;
}

struct active_move *pass_add(struct move_pass *p, struct active_move *am)
{
    struct active_move *planned = am ? map_get(&p->by_id, uuid_key(&am->m.id)) : NULL;
    if (planned)
        return memcpy(planned, am, sizeof(*am));
    if (!am || !pass_append(p, &p->moves, am))
        return NULL;
    pass_add_id(p, &p->by_id, &am->m.id, am);
    FOR_EACH_MEMBER (x, am)
        if (x->alloc)
            pass_add_id(p, &p->owners, &x->alloc->id, am);
    OBJS_FOR (const struct move_volume, v, am->m.volumes)
        pass_add_id(p, &p->owners, &v->id, am);
    return am;
}

struct active_move *pass_want(struct move_pass *p, const struct move *wanted)
{
    if (!pass_require(p, wanted) || map_get(&p->by_id, uuid_key(&wanted->id)))
        return NULL;
    const struct move *stored = state_get_move(p->snap, &wanted->id);
    const bool is_same =
        stored && stored->cause == wanted->cause && uuid_eq(&stored->source_id, &wanted->source_id);
    struct move m = *wanted;
    m.step_time = p->now;
    m.claims_volumes = stored && stored->claims_volumes; /* It outlasts a record. */
    if (is_same && stored->step == MOVE_PLANNED && wanted->step == MOVE_PLANNED) {
        m = *stored;
        m.instances = wanted->instances;
        m.volumes = wanted->volumes;
        m.order = wanted->order;
        m.has_been_stuck |= wanted->cause == MOVE_DRAIN && move_is_stuck(&m);
        m.target_id = wanted->cause == MOVE_DRAIN ? m.target_id : wanted->target_id;
    } else if (is_same) {
        move_copy_failures(&m, stored);
    }
    m.claims_volumes = state_move_claims_volumes(p->snap, &m);
    struct active_move *am = pass_add(p, pass_prepare(p, &m));
    if (am)
        am->is_wanted = true;
    return am;
}

/* --- commands --- */

struct command *pass_propose(struct move_pass *p, enum command_type type)
{
    struct command *c = pass_require(p, command_new(p->a, type));
    return c && pass_append(p, &p->out->commands, c) ? c : NULL;
}

static struct command *new_command(struct move_pass *p, int mark)
{
    struct command *c = pass_propose(p, CMD_ALLOC_TRANSITION);
    struct desired_transition *t = pass_require(p, model_new(&desired_transition_schema, p->a));
    if (!c || !t)
        return NULL;
    *(mark == MARK_RESCHEDULE ? &t->force_reschedule : &t->migrate) = 1;
    t->migrate_mode = mark < MARK_END ? mark : MIGRATE_NOW;
    if (mark == MARK_END)
        t->migrate_disable_placement = 1;
    c->alloc_transition.transition = t;
    return c;
}

struct command *pass_command(struct move_pass *p, int mark, size_t bytes)
{
    if (!p->batches[mark].command || p->batches[mark].bytes > SCHED_PIECE_BYTES / 4) {
        p->batches[mark].command = new_command(p, mark);
        p->batches[mark].bytes = 0;
    }
    p->batches[mark].bytes += bytes;
    return p->batches[mark].command;
}

void pass_evaluate(struct move_pass *p, int mark, const struct job *j, const char *trigger)
{
    struct command *c = p->batches[mark].command ?: pass_command(p, mark, 0);
    const uint64_t own[] = {(uintptr_t)c, j->create_index, hash_bytes(j->id, strlen(j->id), 0)};
    bool *is_done = pass_require(
        p, map_get_or_create_str(&p->evaluated, str_n((const char *)own, sizeof(own)), 1));
    if (!c || !is_done || *is_done)
        return;
    struct evaluation *e = pass_require(p, controller_new_eval(p->a, p->seed, j, trigger));
    *is_done = e && pass_append(p, &c->evals, e);
}

void pass_mark(struct move_pass *p, int mark, const struct allocation *x, const char *trigger)
{
    struct command *c = pass_command(p, mark, 256 + strlen(x->job_id));
    if (c && pass_check(p, uuids_add(p->a, &c->alloc_transition.ids, &x->id)))
        pass_evaluate(p, mark, x->job, trigger);
}

void pass_forget(struct move_pass *p, const struct uuid *move_id)
{
    struct command *c = pass_command(p, MIGRATE_NOW, sizeof(*move_id));
    if (c)
        pass_check(p, uuids_add(p->a, &c->alloc_transition.forgotten_moves, move_id));
}
