// SPDX-License-Identifier: Apache-2.0
/* What docs/updates.md says of an update that something else happens to, row by row. */
#include <stdio.h>

#include "base/log.h"
#include "tests/sim/server/updates.h"

struct story {
    struct setting set;
    const char *steps[6];
    const char *want; /* update_state() */
};

/* Two allocations, one at a time. */
#define ROLLS                                                                                      \
    {                                                                                              \
        .count = 2, .parallel = 1, .patient = true                                                 \
    }
/* The first version of seven, where six fit. */
#define FULL                                                                                       \
    {                                                                                              \
        .count = 7, .parallel = 1, .patient = true, .wide = true                                   \
    }
#define STRICT                                                                                     \
    {                                                                                              \
        .count = 2, .parallel = 1                                                                  \
    }
#define REVERTS                                                                                    \
    {                                                                                              \
        .count = 2, .parallel = 1, .reverts = true                                                 \
    }
#define CANARY                                                                                     \
    {                                                                                              \
        .count = 2, .parallel = 1, .canary = 1, .patient = true                                    \
    }
#define RETURNS                                                                                    \
    {                                                                                              \
        .count = 2, .parallel = 1, .patient = true, .returns = true                                \
    }
/* On three nodes, one at a time. */
#define SYSTEM(...)                                                                                \
    {                                                                                              \
        .count = 3, .parallel = 1, .patient = true, .system = true, __VA_ARGS__                    \
    }

static const struct story stories[] = {
    {ROLLS, {NULL}, "running 0:0? 1:1+"},
    {ROLLS, {"another gets well"}, "running 0:0+ 1:0?"},
    {ROLLS, {"another gets well", "another gets well"}, "successful 0:0+ 1:0+"},
    {ROLLS, {"a new one fails"}, "running 0:0-waits 1:1+"},
    {ROLLS, {"a new one fails", "half a minute passes"}, "running 0:0? 1:1+"},
    {FULL, {"the deadline passes"}, "running 0:0+ 1:0+ 2:0+ 3:0+ 4:0+ 5:0+"},
    {ROLLS, {"the deadline passes"}, "failed 0:0? 1:1+"},
    {STRICT, {"a new one fails"}, "failed 0:0- 1:1+"},
    {REVERTS, {"a new one fails"}, "running 0:0? 1:0?"},
    {REVERTS, {"failed by a person"}, "running 0:0? 1:0?"},
    {ROLLS, {"an old one fails"}, "running 0:0? 1:1-waits"},
    {ROLLS, {"an old one fails", "half a minute passes"}, "running 0:0? 1:0?"},
    {ROLLS, {"an old one's node is drained"}, "running 0:0? 1:1+drained"},
    {ROLLS, {"a new one's node is drained"}, "running 0:0?drained 1:1+"},
    {ROLLS, {"an old one's node is lost"}, "running 0:0? 1:0?"},
    {ROLLS, {"paused", "another gets well"}, "paused 0:0+ 1:1+"},
    {ROLLS, {"paused", "another gets well", "resumed"}, "running 0:0+ 1:0?"},
    {ROLLS, {"paused", "an old one's node is drained"}, "paused 0:0? 1:1+drained"},
    {ROLLS, {"paused", "an old one's node is lost"}, "paused 0:0? 1:1?"},
    {ROLLS, {"the deadline passes", "an old one's node is lost"}, "failed 0:0? 1:1?"},
    {ROLLS, {"the count rises"}, "running 0:0? 1:2+ 2:0?"},
    {ROLLS, {"a third version is run"}, "running 0:0? 1:2+"},
    {ROLLS, {"the job is reverted"}, "running 0:0? 1:0?"},
    {ROLLS, {"the job is stopped"}, "cancelled"},
    {RETURNS, {"a new one's node is lost"}, "running 0:0? 1:1+"},
    {RETURNS,
     {"a new one's node is lost", "the node returns", "another gets well", "another gets well"},
     "successful 0:0+ 1:0+"},
    {CANARY, {NULL}, "running 0*:0? 0:1+ 1:1+"},
    {CANARY, {"a canary gets well"}, "running 0*:0+ 0:1+ 1:1+"},
    {CANARY, {"promoted"}, "running 0*:0? 0:1+ 1:1+"},
    {CANARY, {"a canary gets well", "promoted"}, "running 0:0+ 1:0?"},
    {CANARY, {"a canary fails"}, "running 0*:0-waits 0:1+ 1:1+"},
    {CANARY, {"a canary fails", "half a minute passes"}, "running 0*:0? 0:1+ 1:1+"},
    {CANARY, {"a canary's node is drained"}, "running 0*:0? 0:1+ 1:1+"},
    {CANARY, {"a canary's node is lost"}, "running 0*:0? 0:1+ 1:1+"},
    {CANARY, {"an old one's node is drained"}, "running 0*:0? 0:1? 1:1+"},
    {CANARY, {"an old one's node is lost"}, "running 0*:0? 0:1? 1:1+"},
    {CANARY, {"an old one fails", "half a minute passes"}, "running 0*:0? 0:1? 1:1+"},
    {CANARY, {"the deadline passes"}, "failed 0:1+ 1:1+"},
    {CANARY, {"a canary gets well", "the deadline passes"}, "running 0*:0+ 0:1+ 1:1+"},
    {CANARY, {"failed by a person"}, "failed 0:1+ 1:1+"},
    {CANARY, {"the count rises"}, "running 0*:0? 0:2+ 1:2+"},
    {CANARY, {"a canary gets well", "a third version is run"}, "running 0*:0? 0:2+ 1:2+"},
    {CANARY, {"the job is reverted"}, "running 0:0? 1:0?"},
    {SYSTEM(), {NULL}, "running 0:0? 0:1+ 0:1+"},
    {SYSTEM(), {"half a minute passes"}, "running 0:0? 0:1+ 0:1+"},
    {SYSTEM(), {"another gets well"}, "running 0:0+ 0:0? 0:1+"},
    {SYSTEM(),
     {"another gets well", "another gets well", "another gets well"},
     "successful 0:0+ 0:0+ 0:0+"},
    {SYSTEM(.stagger = 20 * NSEC_SEC), {"another gets well"}, "running 0:0+ 0:1+ 0:1+"},
    {SYSTEM(.stagger = 20 * NSEC_SEC),
     {"another gets well", "half a minute passes"},
     "running 0:0+ 0:0? 0:1+"},
    {SYSTEM(), {"a new one fails"}, "failed 0:0? 0:1+ 0:1+"},
    {SYSTEM(), {"a new one fails", "a node joins"}, "failed 0:0? 0:0? 0:1+ 0:1+"},
    {SYSTEM(.reverts = true), {"a new one fails"}, "running 0:0? 0:0? 0:0?"},
    {SYSTEM(), {"the deadline passes"}, "failed 0:0? 0:1+ 0:1+"},
    {SYSTEM(), {"a node joins"}, "running 0:0? 0:0? 0:1+ 0:1+"},
    {SYSTEM(), {"paused", "a node joins", "another gets well"}, "paused 0:0+ 0:1+ 0:1+"},
    {SYSTEM(),
     {"an old one's node is lost", "another gets well", "another gets well"},
     "successful 0:0+ 0:0+"},
    {SYSTEM(), {"a new one's node is drained"}, "running 0:0? 0:1+"},
    {SYSTEM(.canary = 1), {"a canary gets well"}, "running 0*:0+ 0:1+ 0:1+"},
    {SYSTEM(.canary = 3), {NULL}, "running 0*:0? 0:1+ 0:1+"},
    {SYSTEM(.canary = 1), {"a canary gets well", "promoted"}, "running 0:0+ 0:0? 0:1+"},
    {SYSTEM(.canary = 1, .promotes = true), {"a canary gets well"}, "running 0:0+ 0:0? 0:1+"},
    {SYSTEM(.canary = 1), {"a canary's node is lost"}, "running 0*:0? 0:1+"},
    {SYSTEM(.canary = 1),
     {"an old one's node is lost", "the node returns"},
     "running 0*:0? 0:1+ 0:1?"},
    {SYSTEM(.canary = 1),
     {"a canary gets well", "a node joins", "promoted"},
     "running 0:0+ 0:0? 0:1+ 0:1+"},
    {SYSTEM(.canary = 1), {"failed by a person"}, "failed 0*:0? 0:1+ 0:1+"},
};

static const struct update_event *event_named(const char *what)
{
    const struct update_event *e = update_events;
    while (e->what && !streq(e->what, what))
        e++;
    if (e->what)
        return e;
    for (e = update_rare_events; !streq(e->what, what); e++)
        assert(e->what);
    return e;
}

static bool tell_one(const struct story *s, char told[300])
{
    static struct world w;
    struct event_budget left = {1, 1, 1, 1};
    cleanup_arena struct arena *a = arena_new(0);
    size_t n = 0;
    update_begin(&w, &s->set);
    for (size_t i = 0; i < ARRAY_LEN(s->steps) && s->steps[i]; i++) {
        struct snap *snap = state_pin(w.v.state);
        struct moment m = {&w, snap, state_latest_deployment(snap, "default", "web"), &left};
        n += (size_t)snprintf(told + n, 300 - n, "%s, ", s->steps[i]);
        if (!event_named(s->steps[i])->does(&m))
            world_fail(&w, "that cannot happen");
        state_unpin(snap);
        update_settle(&w);
    }
    struct snap *snap = state_pin(w.v.state);
    const char *is = update_state(a, snap);
    bool ok = streq(is, s->want) && !w.failure[0];
    snprintf(told + n, 300 - n, "then %s, not %s %s", is, s->want, w.failure);
    state_unpin(snap);
    world_free(&w);
    return ok;
}

int main(void)
{
    size_t bad = 0;
    char told[300];
    log_set_level(LOGL_ERROR + 1);
    for (size_t i = 0; i < ARRAY_LEN(stories); i++) {
        if (tell_one(&stories[i], told))
            continue;
        printf("%zu: %s\n", i, told);
        bad++;
    }
    const char *name = "what_happens_during_an_update_is_what_the_manual_says";
    printf("[ RUN      ] %s\n[  %s ] %s\n", name, bad ? "FAILED " : "     OK", name);
    return bad != 0;
}
