// SPDX-License-Identifier: Apache-2.0
/* A region that runs one small job, and the events that may happen to it. Its clients start and
 * stop allocations at once; events decide how those fare. */
#pragma once
#include "model/deployment.h"
#include "tests/sim/server/world.h"

#define UPDATE_DEADLINE (2 * NSEC_MIN)
#define UPDATE_RESCHEDULE_DELAY (30 * NSEC_SEC)

struct setting {
    int64_t count, canary, parallel;
    int64_t nodes; /* 0 means all six, or `count` for a system job. */
    bool wide;     /* Two allocations do not fit on one node. */
    bool patient; /* Failures are rescheduled until the deadline; otherwise the first one counts. */
    bool no_attempts; /* Nothing is rescheduled, even if `patient` is set. */
    bool reverts, promotes;
    bool system;           /* `canary` is the number of nodes that the percentage comes to. */
    nsec_t stagger;        /* 0 means that the job has none. */
    const char *reconcile; /* If it is set, allocations outlast the absence of their node. */
    bool hangs;            /* A bad version goes on running, but is unhealthy. */
    bool start_first;      /* The option of the `migrate` block. */
    bool keeps_data;       /* The group has a sticky disk. */
    bool is_new;           /* update_begin() registers no second version. */
};

/* The first letter of the name of a version's content. */
enum version_kind {
    VERSION_GOOD = 'g',
    VERSION_BAD = 'b',
    VERSION_HUGE = 'h', /* It fits on no node. */
    VERSION_TYPO = 't', /* It differs from the version before by a constraint that no node meets. */
};

struct moment {
    struct world *w;
    const struct setting *set;
    const struct snap *snap;
    const struct job *job;
    const struct deployment *d; /* The latest one, or NULL. */
};

enum event_class {
    EVENT_CERTAIN,  /* It happens sooner or later whenever it can. */
    EVENT_OPTIONAL, /* It undoes an action, and may never happen. */
    EVENT_ACTION,   /* A user or a fault causes it. A history has a limited number of these. */
    EVENT_STORY,    /* Only stories use it. */
};

struct update_event {
    const char *what;
    enum event_class class;
    bool (*does)(const struct moment *m); /* It returns false if it cannot happen now. */
};
/* The last row has no text. */
extern const struct update_event update_events[];
/* Lets the event happen and the region settle. Returns false if it cannot happen. */
bool update_happen(struct world *w, const struct setting *set, const struct update_event *e);

/* Returns whether an evaluation waits for a time within the reschedule delay. */
bool update_has_timer(const struct snap *snap, nsec_t now);

/* update_region.c */
void update_join(struct world *w, const struct host *h);
/* Lets time pass, while the nodes that are not away send their heartbeats. */
void update_pass(struct world *w, nsec_t t);
/* `health` is TRI_UNSET if there is no verdict. */
void update_report(struct world *w, const struct allocation *a, int status, int8_t health);
/* Reports that an allocation with a verdict does not serve, although its status stays `running`. */
enum relapse { RELAPSE_NONE, RELAPSE_RESTART, RELAPSE_CHECK };
void update_report_relapse(struct world *w, const struct allocation *a, enum relapse how);
/* Reports that an allocation which was found unhealthy has recovered. */
void update_report_recovery(struct world *w, const struct allocation *a);
/* Runs until only another event can change something. */
void update_settle(struct world *w);
/* Starts a new leader with that state and index. */
void update_lead(struct world *w, nsec_t now, struct state *st, uint64_t index);
/* Runs a first version until it is healthy, and then registers a good second one. */
void update_begin(struct world *w, const struct setting *set);
/* Returns a copy of the job with new content of that kind. */
struct job *update_new_version(struct arena *a, const struct job *j, enum version_kind kind);
void update_register(struct world *w, struct rpc_call *call, struct job *j);
/* Returns the only group of the job. Its name is "g", and each renaming takes the next letter. */
static inline struct task_group *update_group(const struct job *j)
{
    return j->task_groups.items[0];
}
/* Returns the name of the version's content, such as "b2". Scaling and reverting keep it. */
const char *update_content(const struct job *j);
/* Describes the deployment and the allocations that are to run: the index of the name, `*` for a
 * canary, the number of versions behind, and `+` for healthy, `-` for unhealthy or `?` for neither.
 * An example is "running 0:0? 1:1+". */
const char *update_state(struct arena *a, const struct snap *snap);
/* Sorts the texts and joins them. */
const char *update_join_sorted(struct arena *a, struct strs *texts);
