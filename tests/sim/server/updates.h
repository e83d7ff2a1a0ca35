// SPDX-License-Identifier: Apache-2.0
/* A region that runs one small job, whose second version has just been registered, and what may
 * happen to it then. Its clients do what they are told at once; how their allocations fare is said
 * by events. */
#pragma once
#include "model/deployment.h"
#include "tests/sim/server/world.h"

struct setting {
    int64_t count, canary, parallel;
    bool wide;    /* two do not fit on one of the six nodes */
    bool patient; /* what fails is replaced, until the deadline; else the first
                     failure counts */
    bool reverts, promotes;
    bool system;    /* on `count` nodes; `canary` is how many the percentage comes to */
    nsec_t stagger; /* 0: the job says none */
    bool returns;   /* what was away with its node has its place again, not its replacement */
};

/* How often somebody may still do what would never end. */
struct event_budget {
    uint8_t failures, pauses, drains, changes;
};

struct moment {
    struct world *w;
    const struct snap *snap;
    const struct deployment *d;
    struct event_budget *left;
};

struct update_event {
    const char *what;
    bool (*does)(struct moment *m); /* false: it cannot happen now */
};
/* Ended by a row without text. The rare ones are too many to be explored. */
extern const struct update_event update_events[], update_rare_events[];

/* All it takes until something else happens. */
void update_settle(struct world *w);
/* A new leader, with that state and index. */
void update_lead(struct world *w, nsec_t now, struct state *st, uint64_t index);
/* From nothing to the second version; of a wide setting, the first. */
void update_begin(struct world *w, const struct setting *set);
/* The deployment and the allocations that are to run: index of the name, `*` for a canary, how many
 * versions behind, and `+` well, `-` not, `?` not known yet. "running 0:0? 1:1+" */
const char *update_state(struct arena *a, const struct snap *snap);
