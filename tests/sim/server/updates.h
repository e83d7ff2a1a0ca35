// SPDX-License-Identifier: Apache-2.0
/* The fixture of the rolling update tests (updates.c and update_stories.c): a simulated region with
 * one small job. A test calls update_begin(), applies events such as a node failure with
 * update_happen(), and inspects the result with update_state(). The simulated clients start and
 * stop allocations at once, and events decide their health. */
#pragma once
#include "model/deployment.h"
#include "tests/sim/server/world.h"

#define UPDATE_DEADLINE (2 * NSEC_MIN)
#define UPDATE_RESCHEDULE_DELAY (30 * NSEC_SEC)

/* The parameters of the job and the region. */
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
    bool hangs;            /* A bad version keeps running, but is unhealthy. */
    bool start_first;      /* The option of the `migrate` block. */
    bool keeps_data;       /* The group has a sticky disk. */
    bool is_new;           /* update_begin() registers no second version. */
};

/* The behaviour of a job version. The value is the first letter of update_content(). */
enum version_kind {
    VERSION_GOOD = 'g',
    VERSION_BAD = 'b',
    VERSION_HUGE = 'h', /* Fits on no node. */
    VERSION_TYPO = 't', /* Adds a constraint that no node meets. */
};

/* The state in which an event is attempted. */
struct moment {
    struct world *w;
    const struct setting *set;
    const struct snap *snap;
    const struct job *job;
    const struct deployment *d; /* The latest one, or NULL. */
};

enum event_class {
    EVENT_CERTAIN,  /* Happens eventually whenever it is possible. */
    EVENT_OPTIONAL, /* Undoes an action, and may never happen. */
    EVENT_ACTION,   /* A user or a fault causes it. A history has a limited number of these. */
    EVENT_STORY,    /* Used only by update_stories.c. */
};

struct update_event {
    const char *what;
    enum event_class class;
    /* Causes the event, or returns false if it is impossible. */
    bool (*apply)(const struct moment *m);
};
/* The array ends with an entry whose `what` is NULL. */
extern const struct update_event update_events[];
/* Applies the event and calls update_settle(). Returns false if the event is impossible. */
bool update_happen(struct world *w, const struct setting *set, const struct update_event *e);

/* Returns whether an evaluation waits for a time within the reschedule delay. */
bool update_has_timer(const struct snap *snap, nsec_t now);

/* Registers the host as a ready node. */
void update_join(struct world *w, const struct host *h);
/* Lets time pass, while the nodes that are not away send their heartbeats. */
void update_pass(struct world *w, nsec_t t);
/* Reports an allocation's client status and health, which is TRI_UNSET if it is not known yet. */
void update_report(struct world *w, const struct allocation *a, int status, int8_t health);
/* Reports that an allocation whose health was decided has stopped serving, because a task restarts
 * or a check fails. Its status stays `running`. */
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
