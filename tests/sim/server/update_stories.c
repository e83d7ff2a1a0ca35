// SPDX-License-Identifier: Apache-2.0
/* Tests the scenarios of docs/updates.md. Each story is a job, a sequence of events from
 * update_events.c, and the expected final state. */
#include <stdio.h>

#include "base/log.h"
#include "tests/sim/server/updates.h"

enum { TRACE_MAX = 1200 };

struct story {
    struct setting set;
    const char *steps[14];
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
        .count = 7, .parallel = 1, .patient = true, .wide = true, .is_new = true                   \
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
        .count = 2, .parallel = 1, .patient = true, .reconcile = "keep_original"                   \
    }
/* On three nodes, one at a time. */
#define SYSTEM(...)                                                                                \
    {                                                                                              \
        .count = 3, .parallel = 1, .patient = true, .system = true, __VA_ARGS__                    \
    }

/* A job whose first version is healthy. */
#define JOB(n, ...)                                                                                \
    {                                                                                              \
        .count = (n), .parallel = 1, .patient = true, .is_new = true, __VA_ARGS__                  \
    }
#define JUDGED "the first one is judged"
#define CRASH "a new one fails", "half a minute passes"
#define BAD_UPDATE "a bad version is run", JUDGED
#define LATE "the new one is found unhealthy"
#define LATE_OLD "an old one is found unhealthy"
#define RECOVERS "an unhealthy one recovers"
#define STUCK "an unhealthy one waits for its task"
#define ZERO_AND_BACK "the count falls to zero", "the count rises"
#define BAD_RENAMING "a bad group is renamed", JUDGED, "failed by a person"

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
    {ROLLS, {"an old one fails"}, "running 0:0? 1:0?"},
    {ROLLS, {"an old one's node is drained"}, "running 0:0? 1:1+drained"},
    {ROLLS, {"a new one's node is drained"}, "running 0:0? 1:1+"},
    {ROLLS, {"an old one's node is lost"}, "running 0:0? 1:0?"},
    {ROLLS, {"paused", "another gets well"}, "paused 0:0+ 1:1+"},
    {ROLLS, {"paused", "another gets well", "resumed"}, "running 0:0+ 1:0?"},
    {ROLLS, {"paused", "an old one's node is drained"}, "paused 0:0? 1:1+drained"},
    {ROLLS, {"paused", "an old one's node is lost"}, "paused 0:0? 1:1?"},
    {ROLLS, {"the deadline passes", "an old one's node is lost"}, "failed 0:0? 1:1?"},
    {ROLLS, {"the count rises"}, "running 0:0? 1:2+ 2:0?"},
    {ROLLS, {"a good version is run"}, "running 0:0? 1:2+"},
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
    {CANARY, {"the count rises"}, "running 0*:0? 0:2+ 1:2+ 2:2?"},
    {CANARY, {"a canary gets well", "a good version is run"}, "running 0*:0? 0:2+ 1:2+"},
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
    {SYSTEM(), {"a new one fails"}, "failed 0:1+ 0:1+ 0:1?"},
    {SYSTEM(), {"a new one fails", "a node joins"}, "failed 0:1+ 0:1+ 0:1? 0:1?"},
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

    /* Safety. */
    {JOB(1, .reconcile = "keep_original"),
     {"a new one's node is lost", "a new one fails", "the node returns"},
     "successful 0:0+"},
    {JOB(1, .reconcile = "keep_replacement"),
     {"a new one's node is lost", "a new one fails", "the node returns"},
     "successful 0:0+"},
    {JOB(2, .reconcile = "best_score"),
     {"a good version is run", "an old one's node is lost", "the node returns"},
     "running 0:0? 1:1+"},
    {JOB(3, .no_attempts = true), {BAD_UPDATE, "the count falls"}, "failed 1:2+ 2:2+"},
    {JOB(3, .no_attempts = true),
     {BAD_UPDATE, "the count falls", "the count falls"},
     "failed 1:3+"},
    {JOB(3, .no_attempts = true),
     {BAD_UPDATE, "the count falls", "a good version is run", JUDGED},
     "running 0:0? 1:0+"},
    {JOB(3, .no_attempts = true), {BAD_UPDATE, "the priority changes"}, "running 0:0? 1:2+ 2:2+"},
    {JOB(4),
     {"a bad version is run", "the count rises", "the count falls", "the count falls"},
     "running 1:0? 2:4+ 3:4+"},
    {JOB(3), {"a good version is run", JUDGED, "the priority changes"}, "running 0:0? 1:0? 2:2+"},
    {JOB(3), {"the priority changes", "a bad version is run"}, "running 0:0? 1:1? 2:1?"},
    {JOB(2, .canary = 2, .nodes = 1),
     {"a good version is run", JUDGED, JUDGED, "a node joins", "an old one's node is drained"},
     "running 0*:0? 0:1? 1*:0? 1:1+drained"},
    {JOB(2, .hangs = true),
     {BAD_UPDATE, "an old one's node is drained"},
     "running 0:0- 1:1+drained"},
    {JOB(3, .system = true), {"a bad version is run on one node", JUDGED}, "failed 0:1+ 0:1+ 0:1?"},
    {JOB(3, .system = true, .canary = 1),
     {"a good version is run on one node", JUDGED},
     "running 0*:0+ 0:1+ 0:1+"},
    {JOB(3, .system = true), {"a good version is run on one node", JUDGED}, "successful 0:0+"},
    {JOB(2), {"a good group is renamed", JUDGED}, "running 0:0+ 0:1+ 1:0? 1:1+"},
    {JOB(2), {"a good group is renamed", JUDGED, JUDGED}, "successful 0:0+ 1:0+"},
    {JOB(1), {"a bad group is renamed", JUDGED, "failed by a person"}, "failed 0:0-waits 0:1+"},
    {JOB(1, .nodes = 1, .wide = true), {"a misspelt group is renamed"}, "running 0:1+"},
    {JOB(1, .nodes = 1, .wide = true), {"a good group is renamed", JUDGED}, "successful 0:0+"},
    {JOB(2, .nodes = 2, .wide = true),
     {"a good group is renamed", JUDGED, JUDGED},
     "successful 0:0+ 1:0+"},
    {JOB(2, .system = true), {"a good group is renamed", JUDGED, JUDGED}, "successful 0:0+ 0:0+"},
    {JOB(2, .system = true, .reverts = true),
     {"a misspelt group is renamed", "the deadline passes"},
     "running 0:0? 0:0?"},
    {JOB(3), {"a good version is run", "paused", JUDGED, "the count falls"}, "paused 0:0? 1:2+"},
    {JOB(2), {"a main task is restarting", "the count falls"}, "running 1:0?"},
    {JOB(2), {"a check turns critical", "the count falls"}, "running 1:0?"},
    {JOB(2), {"the last check turns critical", "a good version is run"}, "running 0:1+ 1:0?"},
    {JOB(2, .nodes = 2, .wide = true),
     {"the last check turns critical", "a new one's node is drained"},
     "successful 0:0+drained 1:0+"},
    {JOB(1, .canary = 1),
     {"a good version is run", JUDGED, "a check turns critical", "promoted"},
     "running 0*:0+ 0:1+"},
    {JOB(2),
     {"a good version is run", JUDGED, "a main task is restarting", JUDGED},
     "running 0:0+ 1:0+"},
    {JOB(2),
     {"a good version is run", JUDGED, "a check turns critical", JUDGED, "all recover"},
     "successful 0:0+ 1:0+"},
    {JOB(2),
     {"a good version is run", JUDGED, "a check turns critical", JUDGED, "the deadline passes"},
     "failed 0:0+ 1:0+"},
    {JOB(3),
     {"a good version is run", JUDGED, "a check turns critical", JUDGED, "all recover"},
     "running 0:0+ 1:0+ 2:0?"},
    {JOB(3, .system = true, .wide = true),
     {"a good group is renamed", JUDGED},
     "running 0:0+ 0:0? 0:1+"},
    {JOB(1, .start_first = true),
     {"a new one's node is drained", "a check turns critical"},
     "successful 0:0+drained 0:0?"},
    {JOB(2, .nodes = 1),
     {"a node joins", "a new one's node is drained for good", "the new one is found unhealthy",
      "a main task is restarting"},
     "successful 0:0- 1:0+drained"},
    {JOB(1, .canary = 1),
     {"a good version is run", JUDGED, "the deadline passes", "a check turns critical"},
     "running 0*:0+ 0:1+"},
    {JOB(1, .canary = 1),
     {"a good version is run", JUDGED, "a check turns critical", "the deadline passes"},
     "failed 0:1+"},
    {JOB(2, .nodes = 1),
     {"a node joins", "a check turns critical", "the last check turns critical",
      "a new one's node is drained"},
     "successful 0:0? 1:0+drained"},
    {JOB(2),
     {"a good version is run", "paused", "an old one's check turns critical", "the count falls"},
     "paused 1:2+"},
    {JOB(2),
     {"a good version is run", JUDGED, "paused", "a check turns critical", "the deadline passes",
      "resumed"},
     "running 0:0+ 1:0?"},
    {JOB(2), {"a check turns critical", "the priority changes", "the count falls"}, "running 1:0?"},
    {JOB(2, .nodes = 2, .wide = true),
     {"the last check turns critical", "a new one's node is drained", "a check turns critical"},
     "successful 0:0+drained 1:0+"},
    {JOB(3), {"a check is misspelt"}, "running 0:0? 1:1+ 2:1+"},
    {JOB(3), {"a check is misspelt", JUDGED, "the deadline passes"}, "failed 0:0- 1:1+ 2:1+"},
    {JOB(3),
     {"a check is misspelt", JUDGED, "the deadline passes", "the count falls"},
     "failed 1:2+ 2:2+"},
    {JOB(3), {"a check is misspelt", "the priority changes"}, "running 0:0? 1:2+ 2:2+"},
    {JOB(3), {"a check is misspelt", JUDGED, "a good check is set"}, "running 0:0? 1:2+ 2:2+"},
    {JOB(3), {"a good check is set", JUDGED}, "running 0:0+ 1:0? 2:1+"},
    {JOB(3), {"a good check is set", JUDGED, JUDGED, JUDGED}, "successful 0:0+ 1:0+ 2:0+"},
    {JOB(2), {"a new one fails", "a good check is set"}, "running 0:0? 1:1+"},
    {JOB(2, .reverts = true),
     {"a check is misspelt", JUDGED, "the deadline passes", JUDGED, JUDGED},
     "successful 0:0+ 1:0+"},
    {JOB(1, .reverts = true),
     {"a huge version is run", "the count rises", JUDGED, "the deadline passes"},
     "running 0:0? 1:0?"},
    {JOB(1, .hangs = true),
     {"the count rises", LATE, LATE, "the deadline passes", RECOVERS, RECOVERS, BAD_UPDATE,
      "the deadline passes", "the count falls"},
     "failed 1:2-"},
    {JOB(2, .hangs = true),
     {"the count rises", LATE, LATE, LATE, RECOVERS, RECOVERS, RECOVERS, "a bad version is run",
      "the count falls"},
     "running 1:0? 2:2-"},
    {JOB(1), {"a good version is run", LATE, RECOVERS, "the deadline passes"}, "failed 0:0-"},
    {JOB(2, .hangs = true), {BAD_UPDATE, "the count falls"}, "running 1:2+"},
    {JOB(2, .hangs = true), {BAD_UPDATE, "the count falls", "the deadline passes"}, "failed 1:2+"},
    {JOB(2, .reverts = true),
     {BAD_UPDATE, "the count falls", "the deadline passes"},
     "running 1:0?"},
    {JOB(2), {BAD_UPDATE, "the count falls", "half a minute passes"}, "running 1:2+"},
    {JOB(2), {BAD_UPDATE, "the count falls", "a good version is run"}, "running 0:0?"},
    {JOB(2), {"a good version is run", "the count falls"}, "running 0:0?"},

    /* Liveness. */
    {JOB(2), {BAD_UPDATE, "failed by a person", ZERO_AND_BACK}, "failed 0:3?"},
    {JOB(1, .canary = 1),
     {"a good version is run", JUDGED, "failed by a person", ZERO_AND_BACK},
     "failed 0:3?"},
    {JOB(2), {BAD_UPDATE, "paused", ZERO_AND_BACK}, "paused 0:3?"},
    {JOB(1, .hangs = true),
     {BAD_UPDATE, "failed by a person", "the count rises"},
     "failed 0:0- 1:2?"},
    {JOB(1),
     {"a good version is run", LATE, "the deadline passes", RECOVERS, "the count rises"},
     "running 0:0? 1:0?"},
    {JOB(1), {"the count rises", "failed by a person", ZERO_AND_BACK}, "running 0:0?"},
    {JOB(1, .hangs = true), {BAD_UPDATE, STUCK}, "running 0:0-"},
    {JOB(1, .hangs = true), {BAD_UPDATE, STUCK, "the deadline passes"}, "failed 0:1?"},
    {JOB(1, .hangs = true), {BAD_UPDATE, "the deadline passes", STUCK}, "failed 0:1?"},
    {JOB(1, .hangs = true),
     {BAD_UPDATE, "the deadline passes", "the count rises", STUCK},
     "failed 0:2? 1:2?"},
    {JOB(1, .hangs = true),
     {BAD_UPDATE, "the deadline passes", STUCK, LATE_OLD, STUCK},
     "failed 0:1-"},
    {JOB(1, .hangs = true, .keeps_data = true),
     {BAD_UPDATE, "the deadline passes", STUCK},
     "failed 0:0-"},
    {JOB(2, .hangs = true, .system = true),
     {BAD_UPDATE, "the deadline passes", STUCK},
     "failed 0:1+ 0:1?"},
    {JOB(1, .canary = 1, .nodes = 1, .wide = true),
     {"a good version is run", "an old one is stopped"},
     "running 0:1?"},
    {JOB(1, .canary = 1, .nodes = 1, .wide = true),
     {"a good version is run", "an old one's node is lost", "the node returns"},
     "running 0:1?"},
    {JOB(1, .canary = 1, .nodes = 1, .wide = true),
     {"a good version is run", "an old one fails", "half a minute passes"},
     "running 0:1?"},
    {JOB(1, .canary = 1, .nodes = 1, .wide = true),
     {"a new one fails", "a good version is run"},
     "running 0*:0? 0:1+waits"},
    {JOB(1, .canary = 1, .nodes = 2, .wide = true),
     {"a good version is run", "the count rises"},
     "running 0*:0? 0:2+"},
    {JOB(1), {"a bad version changes `sticky`", JUDGED, "failed by a person"}, "failed 0:1?"},
    {JOB(1, .keeps_data = true),
     {"a bad version changes `sticky`", JUDGED, "failed by a person"},
     "failed 0:1?"},
    {JOB(1), {BAD_UPDATE, "paused", "half a minute passes"}, "paused 0:1?"},
    {JOB(3, .no_attempts = true),
     {"a new one fails", "a new one fails", "a new one fails", "a good version is run"},
     "running 0:0? 1:0? 2:0?"},
    {JOB(2), {"a new one fails", "a good version is run"}, "running 0:0? 1:1+"},
    {JOB(2), {BAD_UPDATE, "failed by a person"}, "failed 0:1? 1:1+"},
    {JOB(1), {BAD_RENAMING, "an old one's node is drained"}, "failed 0:0-drainedwaits 0:1?"},
    {JOB(1), {BAD_RENAMING, "an old one's node is lost"}, "failed 0:0-waits 0:1?"},
    {JOB(1), {BAD_RENAMING, "an old one fails"}, "failed 0:0-waits 0:1+waits"},
    {JOB(1, .reconcile = "keep_original"),
     {BAD_RENAMING, "an old one's node is lost", "the node returns"},
     "failed 0:0-waits 0:1+"},
    {JOB(1, .nodes = 1, .wide = true), {BAD_RENAMING}, "failed 0:0-waits 0:1?"},
    {JOB(1, .nodes = 1, .wide = true),
     {"a bad group is renamed", JUDGED, "garbage is collected", "failed by a person"},
     "failed 0:0-waits 0:1?"},
    {JOB(1, .nodes = 1, .wide = true, .hangs = true), {BAD_RENAMING}, "failed 0:1?"},
    {JOB(1, .nodes = 1, .wide = true),
     {BAD_RENAMING, JUDGED, "a good version is run", JUDGED},
     "successful 0:0+"},
    {JOB(1, .reverts = true),
     {"the count rises", "a huge version is run", "the deadline passes"},
     "running 0:0? 1:0?"},
    {JOB(1), {"the job is stopped", BAD_RENAMING}, "failed 0:0-waits"},
    {JOB(1), {BAD_UPDATE, "failed by a person"}, "failed 0:1?"},
    {JOB(1, .keeps_data = true),
     {BAD_UPDATE, "failed by a person", "half a minute passes"},
     "failed 0:0?"},
    {JOB(1),
     {BAD_UPDATE, "failed by a person", "an old one fails", "half a minute passes"},
     "failed 0:0?"},
    {JOB(2),
     {BAD_UPDATE, "failed by a person", JUDGED, "the count rises"},
     "failed 0:2+ 1:2+ 2:2?"},
    {JOB(2),
     {"a good version is run", JUDGED, "failed by a person", "a new one fails",
      "half a minute passes"},
     "failed 0:0? 1:0?"},
    {JOB(1, .canary = 1, .nodes = 1),
     {BAD_UPDATE, "failed by a person", "an old one's node is drained", "the drain is forced",
      "the deadline passes", "the drain is ended"},
     "failed 0:1?"},
    {JOB(1), {"a huge version is run", "an old one fails", "half a minute passes"}, "running 0:1?"},
    {JOB(2), {"a huge version is run", "an old one is stopped"}, "running 0:1? 1:1+"},
    {JOB(2, .canary = 1), {"a huge version is run", "an old one is stopped"}, "running 0:1? 1:1+"},
    {JOB(1), {"a constraint is misspelt", "an old one's node is lost"}, "running 0:1?"},

    /* Termination. */
    {JOB(2),
     {"a good version is run", JUDGED, CRASH, JUDGED, CRASH, JUDGED, CRASH, JUDGED, CRASH},
     "failed 0:1? 1:0?"},
    {JOB(1, .canary = 1),
     {"a good version is run", JUDGED, "the deadline passes", "a canary is stopped"},
     "running 0*:0? 0:1+"},
    {JOB(1, .canary = 1),
     {"a good version is run", JUDGED, "the deadline passes", "a canary fails"},
     "running 0*:0-waits 0:1+"},
    {JOB(2, .wide = true, .nodes = 1),
     {"the deadline passes", "a node joins"},
     "running 0:0+ 1:0?"},
    {JOB(2), {"a huge version is run", "the deadline passes"}, "failed 0:1+ 1:1+"},
    {JOB(1, .reverts = true), {"a constraint is misspelt", "the deadline passes"}, "running 0:0?"},
    {JOB(1, .reverts = true),
     {"the job is stopped", "a huge version is run", "the deadline passes"},
     "running 0:0?"},
    {JOB(1, .reverts = true, .no_attempts = true),
     {"the count rises", "a new one fails"},
     "running 1:0?"},
    {JOB(2, .system = true), {"a huge version is run", "the deadline passes"}, "failed 0:1+ 0:1+"},
    {JOB(2, .start_first = true, .nodes = 1),
     {"a node joins", "a new one's node is drained", LATE, "the count falls", JUDGED,
      "the deadline passes"},
     "failed 1:0+drained 1:0?"},

    /* Honesty. */
    {JOB(2, .system = true),
     {"a constraint is misspelt", "the deadline passes", "a node joins"},
     "failed 0:1+ 0:1+ 0:1?"},
    {JOB(2, .system = true),
     {"the datacenter is misspelt", "the deadline passes", "a node joins"},
     "failed 0:1+ 0:1+ 0:1?"},
    {JOB(2, .system = true), {"a constraint is misspelt"}, "running 0:1+ 0:1+"},
    {JOB(2, .system = true, .reverts = true),
     {"a constraint is misspelt", "the deadline passes"},
     "running 0:0? 0:0?"},
    {JOB(2, .system = true),
     {"a constraint is misspelt", "an old one's node is drained", "the drain is ended"},
     "running 0:1+ 0:1?"},

    /* A paused revert does not bring the reverted version back. */
    {JOB(3, .system = true),
     {"a bad version is run", "an old one is stopped", "the job is reverted", "paused",
      "an old one fails"},
     "paused 0:0? 0:0? 0:0?"},

    /* Drains. */
    {JOB(1, .nodes = 2, .wide = true),
     {"a bad group is renamed", JUDGED, "the deadline passes idly", "an old one's node is drained"},
     "failed 0:0? 0:1+drained"},
    {JOB(1, .nodes = 1), {"a new one's node is drained"}, "successful 0:0+drained"},
    {JOB(1, .nodes = 1), {"a new one's node is drained", "a node joins"}, "successful 0:0?"},
    {JOB(1, .nodes = 1), {"a new one's node is drained", "the drain is forced"}, "successful"},
    {JOB(1, .nodes = 1), {"a new one's node is drained", "the drain is ended"}, "successful 0:0+"},
    {JOB(2, .nodes = 2, .wide = true),
     {"a new one's node is drained"},
     "successful 0:0+drained 1:0+"},
    {JOB(1, .start_first = true), {"a new one's node is drained"}, "successful 0:0+drained 0:0?"},
    {JOB(1, .start_first = true), {"a new one's node is drained", JUDGED}, "successful 0:0+"},
    {JOB(1, .start_first = true),
     {"a new one's node is drained", "start_first is turned off"},
     "running 0:0? 0:1+drained"},
    {JOB(1, .start_first = true),
     {"a new one's node is drained", "the drain is ended"},
     "successful 0:0+"},
    {JOB(1, .start_first = true),
     {"a new one's node is drained", "the drain is forced"},
     "successful 0:0?"},
    {JOB(1, .start_first = true),
     {"a new one's node is drained", LATE, RECOVERS},
     "successful 0:0-"},
    {JOB(2, .nodes = 1),
     {"a node joins", "a new one's node is drained for good", LATE, RECOVERS},
     "successful 0:0- 1:0?"},
    {JOB(2, .nodes = 1),
     {"a node joins", "a new one's node is drained", LATE},
     "successful 0:0?drained 1:0+drained"},
};

static const struct update_event *event_named(const char *what)
{
    const struct update_event *e = update_events;
    for (; !streq(e->what, what); e++)
        assert(e->what);
    return e;
}

static bool run_story(const struct story *s, char trace[TRACE_MAX])
{
    static struct world w;
    cleanup_arena struct arena *a = arena_new(0);
    size_t n = 0;
    update_begin(&w, &s->set);
    for (size_t i = 0; i < ARRAY_LEN(s->steps) && s->steps[i]; i++) {
        n += (size_t)snprintf(trace + n, TRACE_MAX - n, "%s, ", s->steps[i]);
        if (!update_happen(&w, &s->set, event_named(s->steps[i])))
            world_fail(&w, "\"%s\" cannot happen", s->steps[i]);
    }
    struct snap *snap = state_pin(w.v.state);
    const char *is = update_state(a, snap);
    bool ok = streq(is, s->want) && !w.failure[0];
    snprintf(trace + n, TRACE_MAX - n, "then %s, not %s %s", is, s->want, w.failure);
    state_unpin(snap);
    world_free(&w);
    return ok;
}

int main(void)
{
    size_t bad = 0;
    char trace[TRACE_MAX];
    log_set_level(LOGL_ERROR + 1);
    for (size_t i = 0; i < ARRAY_LEN(stories); i++) {
        if (run_story(&stories[i], trace))
            continue;
        printf("%zu: %s\n", i, trace);
        bad++;
    }
    const char *name = "what_happens_during_an_update_is_what_the_manual_says";
    printf("[ RUN      ] %s\n[  %s ] %s\n", name, bad ? "FAILED " : "     OK", name);
    return bad != 0;
}
