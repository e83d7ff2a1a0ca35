// SPDX-License-Identifier: Apache-2.0
/* Schedules background work (env_work in env.h): fair queuing between namespaces, shutdown, and the
 * removal of directory trees. */
#include <stdio.h>

#include "base/log.h"
#include "client/env/alloc_dir.h"
#include "client/env/env.h"

void env_works_cancel(struct client_env *env)
{
    list_for_each (it, &env->works) {
        struct env_work *w = list_item(it, struct env_work, node);
        if (w->cancel)
            w->cancel(w);
    }
}

void env_works_detach(struct client_env *env)
{
    list_for_each_safe (it, &env->works) {
        struct env_work *w = list_item(it, struct env_work, node);
        w->env = NULL;
        list_del(&w->node);
        if (w->waits) {
            units_cancel(env->units, w);
            w->done(w, NULL);
        } else if (w->interrupt) {
            w->interrupt(w);
        }
    }
}

/* ---- sharing the pool between namespaces ---- */

enum { FAIR_WORKS_MAX = 64 };

/* POOL_THREADS in agent/command.c leaves room for the lanes whose work keeps a pool thread. */
static const struct {
    size_t total, per_namespace;
} lane_limits[] = {
    [LANE_TEMPLATES] = {3, 2}, [LANE_PLUGINS] = {FAIR_WORKS_MAX, 32},
    [LANE_NETWORKS] = {1, 1},  [LANE_ARTIFACTS] = {3, 2},
    [LANE_TREES] = {3, 2},     [LANE_VOLUMES] = {16, 8},
};

/* Returns the waiting work whose namespace has the fewest running. Among those, any other namespace
 * goes before `last`. Returns NULL if none may begin. */
static struct env_work *next_fair_work(struct client_env *env, const char *last,
                                       enum work_lane lane)
{
    const char *running[FAIR_WORKS_MAX];
    size_t n = 0, best_rank = 2 * lane_limits[lane].per_namespace;
    struct env_work *best = NULL;
    list_for_each (it, &env->works) {
        const struct env_work *w = list_item(it, struct env_work, node);
        if (w->start_next && !w->waits && w->lane == lane)
            running[n++] = w->ns;
        if (n == lane_limits[lane].total)
            return NULL;
    }
    list_for_each (it, &env->works) {
        struct env_work *w = list_item(it, struct env_work, node);
        if (!w->start_next || !w->waits || w->lane != lane)
            continue;
        size_t rank = streq(w->ns, last);
        for (size_t i = 0; i < n; i++)
            rank += streq(w->ns, running[i]) ? 2 : 0;
        if (rank < best_rank) {
            best = w;
            best_rank = rank;
        }
    }
    return best;
}

static bool waits_in_queue_of(const struct env_work *w, const struct env_work *other)
{
    return w->start_next && w->waits && w->lane == other->lane && streq(w->ns, other->ns);
}

/* Puts the namespace's waiting work of the same queue behind that of the other namespaces. */
static void requeue_namespace(struct client_env *env, const struct env_work *begun)
{
    list_for_each_safe (it, &env->works) {
        struct env_work *w = list_item(it, struct env_work, node);
        if (w == begun) /* `begun` was at the end of the list. */
            return;
        if (waits_in_queue_of(w, begun)) {
            list_del(&w->node);
            list_add_tail(&env->works, &w->node);
        }
    }
}

/* `last` is the work that has just ended or arrived. */
static void start_fair_works(struct client_env *env, const struct env_work *last)
{
    for (struct env_work *w; (w = next_fair_work(env, last->ns, last->lane));) {
        list_del(&w->node);
        w->waits = false;
        if (w->prepare)
            w->prepare(w);
        env_work_queue(env, w);
        requeue_namespace(env, w);
    }
}

void env_work_queue_fairly(struct client_env *env, struct env_work *w, const char *ns)
{
    w->env = env;
    w->start_next = start_fair_works;
    snprintf(w->ns, sizeof(w->ns), "%s", nonull(ns));
    w->waits = true;
    list_add_tail(&env->works, &w->node);
    start_fair_works(env, w);
}

void env_work_prioritize(struct env_work *w)
{
    list_for_each (it, &w->env->works) {
        const struct env_work *first = list_item(it, struct env_work, node);
        if (first == w || !w->waits)
            return;
        if (waits_in_queue_of(first, w)) {
            list_del(&w->node);
            list_add_tail(it, &w->node);
            return;
        }
    }
}

/* ---- removing trees ---- */

struct removal {
    struct env_work work;
    struct alloc_dir dir;
};

static void remove_tree(struct env_work *w)
{
    struct err err = {0};
    struct removal *r = container_of(w, struct removal, work);
    if (alloc_dir_destroy(&r->dir, &err) < 0)
        log_error("client", "%s", err.text);
}

static void on_tree_removed(struct env_work *w, struct client_env *env)
{
    if (env)
        env->ops->disk_freed(env);
    struct removal *r = container_of(w, struct removal, work);
    alloc_dir_free(&r->dir);
    free(r);
}

static struct removal *removal_new(char *path)
{
    struct removal *r = path ? calloc(1, sizeof(*r)) : NULL;
    if (r)
        *r = (struct removal){
            .work = {.run = remove_tree, .done = on_tree_removed, .lane = LANE_TREES},
            .dir.path = path};
    else
        free(path);
    return r;
}

void env_remove_later(struct client_env *env, char *path)
{
    struct removal *r = removal_new(path);
    if (!r)
        return;
    env_work_queue(env, &r->work);
}

void env_remove_fairly(struct client_env *env, char *path, const char *ns)
{
    struct removal *r = removal_new(path);
    if (r)
        env_work_queue_fairly(env, &r->work, ns);
}

static void on_unit_gone(void *user, int r unused_arg, const struct err *err unused_arg)
{
    struct env_work *w = user;
    list_del(&w->node);
    w->waits = false;
    env_work_queue(w->env, w);
}

void env_remove_after(struct client_env *env, const char *unit, char *path)
{
    struct removal *r = removal_new(path);
    if (!r)
        return;
    r->work.env = env;
    r->work.waits = true;
    list_add_tail(&env->works, &r->work.node);
    if (units_reap(env->units, unit, on_unit_gone, &r->work) < 0)
        on_unit_gone(&r->work, 0, NULL);
}
