// SPDX-License-Identifier: Apache-2.0
/* The model test of updates and drains. It starts from a small healthy job and tries every event of
 * update_events.c in every state that it meets, each time with a new leader. A history has at most
 * `--actions` actions of users and faults, and any number of other events. Two states are the same
 * if they differ only in IDs, times and the choice of nodes. A seed selects a row of `settings`.
 *
 * update_rules.c checks each log entry for safety, deadlines and honesty. This file checks that
 * from every state, without any further action, the job can return to its count, its deployment
 * can end, and its drains can finish.
 *
 *   server_updates [--seed FIRST] [--seeds N] [--actions N] */
#include <stdio.h>

#include "base/log.h"
#include "model/migration.h"
#include "state/image.h"
#include "tests/sim/seed_range.h"
#include "tests/sim/server/updates.h"

#define SERVICE(n, ...)                                                                            \
    {                                                                                              \
        .count = (n), .is_new = true, __VA_ARGS__                                                  \
    }
#define PATIENT(n, ...) SERVICE(n, .patient = true, __VA_ARGS__)

static const struct setting settings[] = {
    PATIENT(1, .parallel = 1),
    PATIENT(2, .parallel = 1),
    PATIENT(3, .parallel = 1),
    PATIENT(3, .parallel = 2),
    PATIENT(2, .parallel = 1, .reverts = true),
    PATIENT(2, .parallel = 1, .hangs = true),
    PATIENT(1, .parallel = 1, .canary = 1),
    PATIENT(2, .parallel = 1, .canary = 1),
    PATIENT(2, .parallel = 1, .canary = 2, .promotes = true, .reverts = true),
    PATIENT(2, .parallel = 1, .reconcile = "best_score"),
    PATIENT(1, .parallel = 1, .reconcile = "keep_original"),
    PATIENT(2, .parallel = 1, .canary = 1, .reconcile = "keep_replacement"),
    PATIENT(1, .parallel = 1, .start_first = true),
    PATIENT(2, .parallel = 1, .start_first = true, .reconcile = "best_score"),
    PATIENT(1, .parallel = 1, .nodes = 1),
    PATIENT(2, .parallel = 1, .nodes = 2, .wide = true),
    SERVICE(2, .parallel = 1),
    PATIENT(2, .parallel = 1, .no_attempts = true, .reverts = true),
    PATIENT(3, .parallel = 1, .no_attempts = true),
    PATIENT(2, .parallel = 1, .system = true),
    PATIENT(3, .parallel = 1, .system = true, .reverts = true),
    PATIENT(3, .parallel = 2, .system = true, .canary = 1),
    PATIENT(2, .parallel = 1, .system = true, .hangs = true),
};

/* The goals that must stay within reach. */
enum goal { GOAL_COUNT, GOAL_END, GOAL_REPAIR, GOAL_DRAIN, GOALS };
static const char *const missed[GOALS] = {
    "liveness: the job never returns to its count",
    "termination: the deployment neither ends nor says that it waits for capacity",
    "liveness: the good version is never deployed",
    "liveness: the drain never ends",
};

struct place {
    struct buf image; /* The serialized state, until it has been explored. */
    uint64_t index;
    nsec_t now;
    uint64_t actions_left;
    bool is_repaired; /* The last action ran a good version, and there is capacity for it. */
    bool reached[GOALS];
    const char *key;
    uint32_t parent;
    const struct update_event *event; /* The event that led here from the parent. */
};

struct edge {
    uint32_t from, to;
    const struct update_event *event;
};

struct search {
    const struct setting *set;
    uint64_t seed;
    struct map seen; /* Maps a key to its position in `places` plus one. */
    struct arena *keys;
    VEC(struct place) places;
    VEC(struct edge) certain; /* These transitions happen without anybody's help. */
    bool has_failed;
};

static void print_history(const struct search *s, uint32_t at)
{
    const struct place *p = &s->places.items[at];
    if (at)
        print_history(s, p->parent);
    printf("  %-32s %s\n", at ? p->event->what : "at the beginning", p->key);
}

static void report_failure(struct search *s, uint32_t at, const char *why)
{
    if (s->has_failed)
        return;
    s->has_failed = true;
    printf("seed %llu: %s\n", (unsigned long long)s->seed, why);
    print_history(s, at);
}

/* --- state keys and goals --- */

static const char *alloc_key(struct arena *arena, const struct snap *snap, const struct job *j,
                             const struct deployment *d, const struct allocation *a)
{
    const struct node *n = state_get_node(snap, &a->node_id);
    const int8_t health = deployment_health_of(a);
    const bool is_trusted = j->type == JOB_SYSTEM && uuid_is_zero(&a->deployment_id);
    return arena_printf(arena, " %s[%lld]%s%s:%s:%s:%c%s%s%s%s%s%.*s", a->task_group,
                        (long long)alloc_name_index(a->name), alloc_is_canary(a) ? "*" : "",
                        a->job_version == j->version ? "new" : "old", update_content(a->job),
                        enum_text(&alloc_client_texts, a->client_status),
                        "?-+"[health == TRI_UNSET ? 0 : health + 1],
                        health == TRI_UNSET && a->healthy_before_update ? "+" : "",
                        d && uuid_eq(&a->deployment_id, &d->id) ? ",member"
                        : is_trusted                            ? ",trusted"
                                                                : "",
                        uuid_is_zero(&a->followup_eval_id) ? "" : ",waits",
                        uuid_is_zero(&a->next_allocation) ? "" : ",replaced",
                        n && n->drain ? ",drains" : "",
                        alloc_should_migrate(a) ? 1 + (int)alloc_migrate_mode(a) : 0, "!!!!");
}

static const char *describe_state(struct arena *arena, const struct snap *snap,
                                  const struct place *p)
{
    const struct job *j = state_get_job(snap, "default", "web"), *stable;
    const struct deployment *d = state_latest_deployment(snap, "default", "web");
    const struct deployment_state *g = d ? omap_get(&d->task_groups, update_group(j)->name) : NULL;
    struct strs allocs = {0};
    struct state_iter it;
    int away = 0, ineligible = 0;
    state_allocs_by_job(&it, snap, "default", "web");
    for (const struct allocation *a; (a = state_next(&it));)
        if (a->desired_status == ALLOC_RUN && !(alloc_terminal(a) && alloc_is_replaced(a)))
            strs_add(arena, &allocs, alloc_key(arena, snap, j, d, a));
    state_iter_all(&it, snap, TABLE_NODES);
    for (const struct node *n; (n = state_next(&it));) {
        away += node_is_away(n);
        ineligible += n->eligibility != NODE_ELIGIBLE;
    }
    state_job_versions(&it, snap, "default", "web");
    while ((stable = state_next(&it)) && !stable->stable)
        ;
    const bool is_active = d && !deployment_terminal(d);
    return arena_printf(
        arena,
        "%s %s x%lld (stable %s x%lld) %s%s%s%s; %d away, %d ineligible, %llu actions left%s%s",
        update_group(j)->name, update_content(j), (long long)update_group(j)->count,
        stable ? update_content(stable) : "none",
        stable ? (long long)update_group(stable)->count : 0,
        d && deployment_is_of(d, j) ? enum_text(&deployment_status_texts, d->status) : "none",
        is_active && g && deployment_waits_for_promotion(g) ? ",unpromoted" : "",
        is_active && g && g->require_progress_by && g->require_progress_by <= p->now ? ",late" : "",
        update_join_sorted(arena, &allocs), away, ineligible, (unsigned long long)p->actions_left,
        p->is_repaired ? ", repaired" : "", update_has_timer(snap, p->now) ? ", timer" : "");
}

struct census {
    int64_t wanted, serving, running, newest, draining;
    bool has_spare_node;
};

/* Scaling a renamed group that has never worked does not scale the group that it is to replace. */
static int64_t count_in_force(const struct snap *snap, const struct job *j)
{
    struct state_iter it;
    int64_t count = update_group(j)->count;
    const char *name = update_group(j)->name;
    state_job_versions(&it, snap, "default", "web");
    for (const struct job *v; (v = state_next(&it));) {
        if (!streq(update_group(v)->name, name))
            count = MIN(count, update_group(v)->count);
        name = update_group(v)->name;
        if (v->stable)
            break;
    }
    return count;
}

static struct census take_census(const struct setting *set, const struct snap *snap,
                                 const struct job *j)
{
    struct census c = {.wanted = count_in_force(snap, j)};
    struct state_iter it;
    int64_t ready = 0;
    state_iter_all(&it, snap, TABLE_NODES);
    for (const struct node *n; (n = state_next(&it));)
        ready += node_is_ready(n);
    state_allocs_by_job(&it, snap, "default", "web");
    for (const struct allocation *a; (a = state_next(&it));) {
        const struct node *n = state_get_node(snap, &a->node_id);
        if (alloc_terminal(a) || a->client_status == ALLOC_UNKNOWN)
            continue;
        c.running += set->system || !alloc_is_canary(a);
        c.serving += check_serves(snap, a);
        c.newest += check_serves(snap, a) && a->job_version == j->version;
        c.draining += n && n->drain;
    }
    const int64_t capacity = set->wide || set->system ? ready : ready * 10;
    c.has_spare_node = set->system ? ready > 0 : capacity > c.wanted + set->canary;
    c.wanted = set->system ? ready : MIN(c.wanted, capacity);
    return c;
}

static void record_goals(const struct setting *set, const struct snap *snap, struct place *p)
{
    const struct job *j = state_get_job(snap, "default", "web");
    const struct deployment *d = state_latest_deployment(snap, "default", "web");
    const struct census c = take_census(set, snap, j);
    const bool is_active = d && !deployment_terminal(d);
    /* The reschedule policy may forbid healing, and an allocation that runs is left alone. */
    const bool heals = set->patient && !set->no_attempts, is_whole = c.serving >= c.wanted;
    p->reached[GOAL_COUNT] = !heals || is_whole || (set->hangs && c.running >= c.wanted);
    const bool is_paused = is_active && !deployment_runs(d);
    p->reached[GOAL_END] = !is_active || is_paused ||
                           (streq(d->status_description, DEPLOYMENT_NEEDS_CAPACITY) &&
                            (!set->patient || c.running == c.newest));
    p->reached[GOAL_REPAIR] = !p->is_repaired || is_paused ||
                              (!is_active && c.newest >= c.wanted && c.newest == c.running);
    p->reached[GOAL_DRAIN] =
        !c.draining || (!set->system && (!heals || set->hangs || !c.has_spare_node));
}

/* --- the search --- */

static int to_buf(void *arg, const void *p, size_t n)
{
    buf_add(arg, p, n);
    return 0;
}

static uint32_t add_place(struct search *s, const struct snap *snap, struct place *p)
{
    record_goals(s->set, snap, p);
    state_write(snap, to_buf, &p->image);
    p->key = arena_strdup(s->keys, p->key);
    if (vec_push(&s->places, *p) < 0)
        abort();
    map_put(&s->seen, str_of(p->key), (void *)(uintptr_t)s->places.n, NULL);
    return (uint32_t)s->places.n;
}

/* A deployment may fail by its deadline only while time passes. */
static void check_lateness(struct world *w, const struct snap *snap, nsec_t began)
{
    struct state_iter it;
    state_iter_all(&it, snap, TABLE_DEPLOYMENTS);
    for (const struct deployment *d; (d = state_next(&it));)
        if (d->modify_time >= began && w->v.now - began < UPDATE_RESCHEDULE_DELAY &&
            has_prefix(nonull(d->status_description), DEPLOYMENT_TOO_LATE) &&
            ((struct deployment_state *)d->task_groups.items[0].value)->require_progress_by < began)
            world_fail(w, "termination: the time spent waiting is charged to the deployment");
}

/* The other checks rely on healthy_before_update. */
static void check_verdicts(struct world *w, const struct snap *snap)
{
    struct state_iter it;
    state_iter_all(&it, snap, TABLE_ALLOCS);
    for (const struct allocation *a; (a = state_next(&it));)
        if (a->healthy_before_update && *update_content(a->job) == VERSION_BAD)
            world_fail(w, "safety: %s counts as healthy since an in-place update", a->name);
}

static void visit_state(struct search *s, struct world *w, struct place p)
{
    cleanup_snap struct snap *snap = state_pin(w->v.state);
    cleanup_arena struct arena *a = arena_new(0);
    check_lateness(w, snap, p.now);
    check_verdicts(w, snap);
    p.index = w->v.index;
    p.now = w->v.now;
    p.is_repaired &=
        take_census(s->set, snap, state_get_job(snap, "default", "web")).has_spare_node;
    p.key = describe_state(a, snap, &p);
    uint32_t n = (uint32_t)(uintptr_t)map_get(&s->seen, str_of(p.key));
    if (!n || w->failure[0])
        n = add_place(s, snap, &p);
    if (w->failure[0])
        report_failure(s, n - 1, w->failure);
    if (p.event && p.event->class == EVENT_CERTAIN &&
        vec_push(&s->certain, ((struct edge){p.parent, n - 1, p.event})) < 0)
        abort();
}

static struct state *restore_state(const struct place *p)
{
    struct state_reader *r = state_reader_new();
    struct state *st = state_new();
    struct err err;
    if (state_reader_feed(r, p->image.p, p->image.n, &err) < 0 || state_reader_finish(r, &err) < 0)
        abort();
    state_install(st, r);
    state_reader_free(r);
    while (state_reclaim(st))
        ;
    return st;
}

static void explore_place(struct search *s, uint32_t at)
{
    static struct world w;
    const struct place from = s->places.items[at];
    bool is_led = false;
    for (const struct update_event *e = update_events; e->what && !s->has_failed; e++) {
        const bool is_action = e->class == EVENT_ACTION;
        if (e->class == EVENT_STORY || (is_action && !from.actions_left))
            continue;
        if (!is_led) {
            update_lead(&w, from.now, restore_state(&from), from.index);
            update_settle(&w);
        }
        const nsec_t began = w.v.now;
        is_led = !update_happen(&w, s->set, e);
        if (is_led)
            continue;
        visit_state(s, &w,
                    (struct place){.now = began,
                                   .actions_left = from.actions_left - is_action,
                                   .is_repaired = is_action ? has_prefix(e->what, "a good ")
                                                            : from.is_repaired,
                                   .parent = at,
                                   .event = e});
        world_free(&w);
    }
    if (is_led)
        world_free(&w);
    buf_free(&s->places.items[at].image);
}

/* Shows where the history gets stuck. */
static void print_continuation(const struct search *s, uint32_t at)
{
    for (size_t i = 0; i < s->certain.n; i++) {
        const struct edge e = s->certain.items[i];
        if (e.from == at && e.to > at)
            printf("  %-32s %s\n", e.event->what, s->places.items[at = e.to].key);
    }
}

static void check_goal(struct search *s, enum goal goal)
{
    for (bool more = true; more;) {
        more = false;
        for (size_t i = s->certain.n; i-- > 0;) {
            const struct edge e = s->certain.items[i];
            if (s->places.items[e.to].reached[goal] && !s->places.items[e.from].reached[goal])
                more = s->places.items[e.from].reached[goal] = true;
        }
    }
    uint32_t at = 0;
    while (at < s->places.n && s->places.items[at].reached[goal])
        at++;
    if (at == s->places.n || s->has_failed)
        return;
    report_failure(s, at, missed[goal]);
    print_continuation(s, at);
}

struct totals {
    uint64_t actions, states;
};

static bool explore_setting(struct seed seed, void *ctx)
{
    static struct world w;
    struct totals *t = ctx;
    struct search s = {.set = &settings[(seed.scenario - 1) % ARRAY_LEN(settings)],
                       .seed = seed.scenario,
                       .keys = arena_new(0)};
    update_begin(&w, s.set);
    visit_state(&s, &w, (struct place){.now = w.v.now, .actions_left = t->actions});
    world_free(&w);
    for (uint32_t at = 0; at < s.places.n && !s.has_failed; at++)
        explore_place(&s, at);
    for (enum goal goal = 0; goal < GOALS; goal++)
        check_goal(&s, goal);
    t->states += s.places.n;
    for (size_t i = 0; i < s.places.n; i++)
        buf_free(&s.places.items[i].image);
    vec_free(&s.places);
    vec_free(&s.certain);
    map_free(&s.seen);
    arena_free(s.keys);
    return !s.has_failed;
}

int main(int argc, char **argv)
{
    const char *actions = "2";
    const struct seed_flag flags[] = {{"--actions", .value = &actions}, {0}};
    struct seed_range range = seed_range_parse(argc, argv, flags);
    struct totals t = {.actions = seed_range_number(actions)};
    log_set_level(LOGL_ERROR + 1);
    seed_range_run(&range, explore_setting, &t);
    seed_range_summary(&range, venv_count_steps(), "%llu states", (unsigned long long)t.states);
    return !seed_range_report("every_history_of_a_small_job_keeps_the_rules_of_updates",
                              !range.failed);
}
