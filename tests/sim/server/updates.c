// SPDX-License-Identifier: Apache-2.0
/* Every way an update can go. From a job whose first version runs well, and a
 * second one that has just been registered, whatever may happen next is tried
 * in every state that is met, each time with a new leader that knows the state
 * alone. Two states are one if they differ in ids and times only.
 *
 * In each: no more run than the count and its canaries, and no fewer are
 * healthy than max_parallel allows beside what was made to fail or to move.
 * From each: an end of the deployment can be reached. */
#include <stdio.h>

#include "base/log.h"
#include "state/image.h"
#include "tests/sim/server/updates.h"

enum { STATES_MAX = 200000 };

#define FULL                                                                                       \
    {                                                                                              \
        1, 1, 1, 1                                                                                 \
    }

struct place {
    struct buf image; /* of the state */
    uint64_t index;
    nsec_t now;
    struct event_budget left;
    bool over;       /* the deployment has ended */
    const char *key; /* what is special about the state */
};

struct edge {
    uint32_t from, to;
};

struct search {
    struct setting set;
    struct map seen; /* key -> number + 1 */
    struct arena *keys;
    VEC(struct place) places;
    VEC(struct edge) edges;
    uint32_t at;      /* the place at hand */
    const char *what; /* what has just happened there */
    char failure[900];
};

/* --- what must hold --- */

static void wrong(struct search *s, const struct world *w, const char *fmt, ...) printf_like(3, 4);
static void wrong(struct search *s, const struct world *w, const char *fmt, ...)
{
    char text[400];
    va_list ap;
    va_start(ap, fmt);
    vsnprintf(text, sizeof(text), fmt, ap);
    va_end(ap);
    if (!s->failure[0])
        snprintf(s->failure, sizeof(s->failure),
                 "%s %lld, canary %lld, max_parallel %lld%s%s%s, %s: %s%s\n%s",
                 s->set.system ? "system, nodes" : "count", (long long)s->set.count,
                 (long long)s->set.canary, (long long)s->set.parallel,
                 s->set.patient ? ", patient" : "", s->set.reverts ? ", auto_revert" : "",
                 s->set.promotes ? ", auto_promote" : "", s->what, text, w ? w->failure : "",
                 s->places.n ? s->places.items[s->at].key : "");
}

static void check(struct search *s, const struct world *w, const struct snap *snap,
                  const struct deployment *d, const struct event_budget *left)
{
    static const struct event_budget full = FULL;
    struct state_iter it;
    const struct allocation *a;
    int64_t living = 0, healthy = 0, canaries = 0;
    state_allocs_by_job(&it, snap, "default", "web");
    while ((a = state_next(&it))) {
        if (alloc_terminal(a))
            continue;
        living++;
        canaries += alloc_is_canary(a);
        /* What was only updated in place goes on as it was. */
        int8_t health = a->deployment_status ? a->deployment_status->healthy : TRI_UNSET;
        healthy += health == 1 || (health == TRI_UNSET && a->create_index < d->create_index);
    }
    int64_t excused = full.failures - left->failures + full.drains - left->drains;
    if (living - (s->set.system ? 0 : canaries) > s->set.count || canaries > s->set.canary)
        wrong(s, w, "%lld run and %lld canaries", (long long)(living - canaries),
              (long long)canaries);
    if (healthy < s->set.count - s->set.parallel - excused)
        wrong(s, w, "only %lld are healthy", (long long)healthy);
    if (d->status == DEPLOYMENT_SUCCESSFUL && !excused && living != s->set.count)
        wrong(s, w, "it is over, and %lld run", (long long)living);
}

/* --- the search --- */

/* All that matters for what comes next. */
static const char *key_of(struct arena *arena, const struct snap *snap, const struct deployment *d,
                          const struct event_budget *left)
{
    const struct deployment_state *g = omap_get(&d->task_groups, "g");
    return arena_printf(arena, "%s (%d %lld %d.%d.%d.%d %d)", update_state(arena, snap),
                        g && g->promoted, g ? (long long)g->desired_canaries : 0, left->failures,
                        left->pauses, left->drains, left->changes,
                        state_get_job(snap, "default", "web")->stable);
}

static int to_buf(void *arg, const void *p, size_t n)
{
    buf_add(arg, p, n);
    return 0;
}

static void arrive(struct search *s, struct world *w, const struct event_budget *left)
{
    struct snap *snap = state_pin(w->v.state);
    const struct deployment *d = state_latest_deployment(snap, "default", "web");
    const char *key = key_of(s->keys, snap, d, left);
    uintptr_t n = (uintptr_t)map_get(&s->seen, str_of(key));
    check(s, w, snap, d, left);
    if (!n) {
        struct place p = {.index = w->v.index,
                          .now = w->v.now,
                          .left = *left,
                          .over = deployment_terminal(d),
                          .key = key};
        state_write(snap, to_buf, &p.image);
        if (vec_push(&s->places, p) < 0)
            abort();
        n = s->places.n;
        map_put(&s->seen, str_of(key), (void *)n, NULL);
    }
    if (s->places.n > 1 && vec_push(&s->edges, ((struct edge){s->at, (uint32_t)n - 1})) < 0)
        abort();
    state_unpin(snap);
}

static struct state *revived(const struct place *p)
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

/* All that may happen next at that place, each thing by itself. */
static void go_on(struct search *s)
{
    static struct world w;
    bool fresh = false;
    for (size_t i = 0; update_events[i].what && !s->failure[0]; i++) {
        const struct place *from = &s->places.items[s->at];
        struct event_budget left = from->left;
        if (!fresh) {
            update_lead(&w, from->now, revived(from), from->index);
            update_settle(&w);
        }
        struct snap *snap = state_pin(w.v.state);
        struct moment m = {&w, snap, state_latest_deployment(snap, "default", "web"), &left};
        s->what = update_events[i].what;
        fresh = !update_events[i].does(&m);
        state_unpin(snap);
        if (fresh && update_events[i + 1].what)
            continue;
        if (!fresh) {
            update_settle(&w);
            arrive(s, &w, &left);
        }
        if (w.failure[0])
            wrong(s, &w, " ");
        world_free(&w);
    }
}

/* From where can no end be reached? */
static void check_ends(struct search *s)
{
    bool *ends = calloc(s->places.n, 1), more = true;
    for (size_t i = 0; i < s->places.n; i++)
        ends[i] = s->places.items[i].over;
    while (more) {
        more = false;
        for (size_t i = s->edges.n; i-- > 0;)
            if (ends[s->edges.items[i].to] && !ends[s->edges.items[i].from])
                more = ends[s->edges.items[i].from] = true;
    }
    for (size_t i = 0; i < s->places.n && !s->failure[0]; i++) {
        s->at = (uint32_t)i;
        s->what = "whatever happens";
        if (!ends[i])
            wrong(s, NULL, "there is no end");
    }
    free(ends);
}

static void first_place(struct search *s)
{
    static struct world w;
    const struct event_budget full = FULL;
    update_begin(&w, &s->set);
    s->what = "at the beginning";
    arrive(s, &w, &full);
    if (w.failure[0])
        wrong(s, &w, " ");
    world_free(&w);
}

static size_t explore(const struct setting *set, char failure[900])
{
    struct search s = {.set = *set, .keys = arena_new(0)};
    first_place(&s);
    for (s.at = 0; s.at < s.places.n && s.places.n < STATES_MAX && !s.failure[0]; s.at++) {
        if (!s.places.items[s.at].over)
            go_on(&s);
        buf_free(&s.places.items[s.at].image);
    }
    if (!s.failure[0])
        check_ends(&s);
    size_t n = s.places.n;
    for (size_t i = 0; i < n; i++)
        buf_free(&s.places.items[i].image);
    vec_free(&s.places);
    vec_free(&s.edges);
    map_free(&s.seen);
    arena_free(s.keys);
    memcpy(failure, s.failure, sizeof(s.failure));
    return n;
}

/* The number of states; 0: something is wrong. */
static size_t try_setting(const struct setting *set)
{
    char failure[900];
    size_t n = explore(set, failure);
    if (failure[0])
        printf("%s\n", failure);
    return failure[0] ? 0 : n;
}

/* `all`: up to a count of 4, 2 canaries and max_parallel 3; that takes minutes. */
int main(int argc, char **argv)
{
    bool all = argc > 1 && streq(argv[1], "all");
    const int64_t count = all ? 4 : 1, canary = all ? 2 : 1, parallel = all ? 3 : 1;
    size_t states = 0, settings = 0, bad = 0;
    log_set_level(LOGL_ERROR + 1);
    setvbuf(stdout, NULL, _IOLBF, 0);
    for (int64_t i = 0; i < count * (canary + 1) * parallel * 4 && bad < 3; i++) {
        struct setting set = {.patient = i % 2,
                              .reverts = i / 2 % 2,
                              .canary = i / 4 % (canary + 1),
                              .parallel = 1 + i / 4 / (canary + 1) % parallel,
                              .count = 1 + i / 4 / (canary + 1) / parallel};
        set.promotes = set.canary && set.reverts;
        /* A system job's failures count at once, patient or not; one node outlasts a drain. */
        for (int kind = 0; kind < (set.patient ? 2 : 1) && set.parallel <= set.count; kind++) {
            set.system = kind;
            set.count += kind && set.count == 1;
            size_t n = try_setting(&set);
            settings++;
            states += n;
            bad += n == 0;
        }
    }
    printf("%zu states of %zu settings\n", states, settings);
    const char *name = "every_way_of_an_update_keeps_its_promises_and_has_an_end";
    printf("[ RUN      ] %s\n[  %s ] %s\n", name, bad ? "FAILED " : "     OK", name);
    return bad != 0;
}
