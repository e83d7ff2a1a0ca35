// SPDX-License-Identifier: Apache-2.0
#include "server/apply/volume_followers.h"

#include <errno.h>

#include "base/hash.h"
#include "model/moving.h"
#include "model/volume.h"
#include "sched/feasible.h"
#include "server/apply/fsm_volumes.h"

struct follower {
    const struct allocation *alloc;
    const struct task_group *group;
    struct feasible *rules;
    bool is_user; /* Its replacement may get another version, whose constraints then apply. */
};

/* --- who follows --- */

struct search {
    struct arena *a;
    const struct snap *snap;
    const struct node *from;
    struct budget *budget;
    struct strs volumes;
    struct map seen_volumes, seen_names;
    struct volume_followers *ret;
};

static bool follows(const struct snap *snap, const struct allocation *x)
{
    const struct job *j = state_get_job(snap, x->ns, x->job_id);
    if (!j || j->stop || j->create_index != x->job_create_index ||
        !uuid_is_zero(&x->next_allocation) || (j->type != JOB_SERVICE && j->type != JOB_SYSTEM))
        return false;
    return !alloc_terminal(x) || (alloc_is_told_to_migrate(x) &&
                                  (j->type == JOB_SYSTEM || state_job_awaits_placement(snap, j)));
}

static int add_volume(struct search *s, const char *name)
{
    if (!name)
        return -ENOMEM;
    if (map_get(&s->seen_volumes, str_of(name)))
        return 0;
    if (map_put(&s->seen_volumes, str_of(name), s, NULL) < 0)
        return -ENOMEM;
    const struct volume *v = state_volume_on(s->snap, s->from, name);
    const bool is_fixed =
        v ? isempty(v->plugin_id) : omap_get(&s->from->host_volumes, name) != NULL;
    return strs_add(s->a, is_fixed && s->volumes.n ? &s->ret->fixed : &s->volumes, name);
}

/* A system job takes room on the new node, but does not keep the services from going there. */
static int add_follower(struct search *s, const struct allocation *x, bool is_user)
{
    const struct task_group *g = job_find_group(x->job, x->task_group);
    if (!g || !x->resources || map_get(&s->seen_names, str_of(x->name)))
        return 0;
    if (map_put(&s->seen_names, str_of(x->name), s, NULL) < 0)
        return -ENOMEM;
    const struct capacity own = alloc_usage(x->resources);
    s->ret->needed.cpu += own.cpu;
    s->ret->needed.memory_mb += own.memory_mb;
    if (job_runs_everywhere(x->job))
        return 0;
    struct follower *f = arena_new_of(s->a, struct follower);
    if (!f || objs_add(s->a, &s->ret->all, f) < 0)
        return -ENOMEM;
    *f = (struct follower){.alloc = x, .group = g, .is_user = is_user};
    int r = feasible_new(x->job, g, s->budget, NULL, &f->rules);
    for (size_t i = 0; r == 0 && i < g->volumes.n; i++)
        r = add_volume(s, volume_source(s->a, g->volumes.items[i].value, x->name));
    return r;
}

int volume_followers_find(struct arena *a, const struct snap *snap, const struct volume *v,
                          const struct allocation *user, struct budget *budget,
                          struct volume_followers *ret)
{
    struct search s = {.a = a, .snap = snap, .budget = budget, .ret = ret};
    *ret = (struct volume_followers){0};
    if (!user || !user->job || !(s.from = state_get_node(snap, &user->node_id)))
        return 0;
    int r = add_volume(&s, v->name);
    if (r == 0)
        r = add_follower(&s, user, true);
    for (size_t i = 0; r == 0 && i < s.volumes.n; i++) {
        struct state_iter it;
        state_allocs_by_node(&it, snap, &s.from->id);
        for (const struct allocation *x; r == 0 && (x = state_next(&it));)
            if (streq(x->ns, v->ns) && volume_use_of(x, s.volumes.items[i]) && follows(snap, x))
                r = add_follower(&s, x, false);
    }
    map_free(&s.seen_volumes);
    map_free(&s.seen_names);
    return r;
}

void volume_followers_clear(struct volume_followers *f)
{
    OBJS_FOR (struct follower, each, f->all)
        each->rules = feasible_free(each->rules);
}

/* --- where they fit --- */

static bool has_port_of(const struct allocation *x, const struct task_group *g)
{
    if (!x->resources || !x->resources->shared)
        return false;
    OBJS_FOR (const struct network_resource, network, g->networks)
        OBJS_FOR (const struct port, p, network->reserved_ports)
            OBJS_FOR (const struct port_mapping, used, x->resources->shared->ports)
                if (!p->ignore_collision && used->value == p->value)
                    return true;
    return false;
}

static bool must_be_apart(const struct follower *f, const struct allocation *x)
{
    return streq(x->ns, f->alloc->ns) && streq(x->job_id, f->alloc->job_id) &&
           (f->rules->distinct_hosts_job ||
            (f->rules->distinct_hosts_group && streq(x->task_group, f->alloc->task_group)));
}

static bool suits(const struct snap *snap, const struct follower *f, const struct node *n)
{
    struct state_iter it;
    if (!f->is_user && !feasible_given_volumes(f->rules, n))
        return false;
    state_allocs_by_node(&it, snap, &n->id);
    for (const struct allocation *x; (x = state_next(&it));)
        if (!alloc_client_terminal(x) && (has_port_of(x, f->group) || must_be_apart(f, x)))
            return false;
    return true;
}

bool volume_followers_fit(const struct snap *snap, const struct volume_followers *f,
                          const struct node *n)
{
    if (!f->all.n)
        return true;
    const struct capacity all = node_capacity(n);
    const struct node_usage used = state_node_usage(snap, &n->id);
    bool fit = used.cpu + f->needed.cpu <= all.cpu &&
               used.memory_mb + f->needed.memory_mb <= all.memory_mb;
    for (size_t i = 0; fit && i < f->fixed.n; i++)
        fit = omap_get(&n->host_volumes, f->fixed.items[i]);
    for (size_t i = 0; fit && i < f->all.n; i++)
        fit = suits(snap, f->all.items[i], n);
    return fit;
}
