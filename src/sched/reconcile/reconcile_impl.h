// SPDX-License-Identifier: Apache-2.0
/* Inside reconcile: the sets a group's allocations fall into, and the lists being built.
 *
 * Functions do not return errors. The reconciler records a lack of memory, and its budget records a
 * refusal; reconcile() then discards the result. A caller checks has_aborted() only where it needs
 * the missing data, or where continuing would be expensive. */
#pragma once

#include "base/bits.h"
#include "base/budget.h"
#include "base/hash.h"
#include "model/deployment.h"
#include "model/resize.h"
#include "sched/rules/availability.h"
#include "sched/reconcile/reconcile.h"
#include "sched/rules/resources.h"

/* These log formats introduced deployments, and placements of earlier versions. */
enum { DEPLOYMENT_FORMAT = 5, OLD_VERSION_FORMAT = 6 };

/* These are the indexes of allocation names ("job.group[3]") that are taken. */
struct name_index {
    uint64_t *words;
    size_t size, cursor; /* No index below the cursor is free. */
};

/* How far the newest version of a group has come. */
struct group_progress {
    bool is_unproven; /* It has deployments, and does not fully serve or is held back. */
    int64_t wanted, serving, max_parallel;
    int64_t running; /* It includes those that serve or are starting. */
};

/* What the deployment means for a group. rollout_begin() fills it in. */
struct rollout {
    bool on;          /* The group has deployments. */
    bool waits;       /* nothing but replacements until it is resumed or promoted */
    bool spares_last; /* The next step would stop all that serves for a version that has failed. */
    const struct deployment_state *known; /* of the deployment there is; or NULL */
    int64_t canaries;                     /* to be promoted first */
};

/* What versions.c knows about a group. */
struct group_versions {
    bool holds_back;     /* The deployment is paused, has failed or awaits its promotion. */
    bool has_failed;     /* The deployment has failed. */
    bool is_searched;    /* The remaining members are valid. */
    struct job *working; /* An earlier version that has worked, or NULL. */
    bool working_serves;
    bool newest_has_worked; /* A stable version differs from the newest one only in counts. */
};

/* One of the job's task groups, with its allocations by what their state means for the count. */
struct group_state {
    struct task_group *group;
    struct reconcile_group *out; /* It is valid until sort_removed_groups() adds groups. */
    struct rollout rollout;
    struct group_versions versions;
    /* These four count towards the group's count. */
    struct objs over;    /* These instances of a batch job have nothing left to do. */
    struct objs keep;    /* They are to run. */
    struct objs migrate; /* They are marked for migration. */
    struct objs failed;  /* They have failed and have no replacement. */
    /* The places of these four are free. */
    struct objs lost;         /* Their node is down or gone. */
    struct objs absent;       /* Their node may return, and they are to be replaced. */
    struct objs handing_over; /* See alloc_is_handing_over(). */
    struct objs in_transit;   /* They have stopped for a move, and have a reservation. */
    struct objs older;        /* These are all of earlier versions, in any state. */
    struct objs rechecks;     /* These are in `keep` too; see needs_recheck(). */
    struct objs outdated;     /* These are in `keep` too, and cannot be updated in place. */
    struct name_index names;
    struct group_progress progress; /* It is known once the group has been reconciled. */
    struct objs later;              /* Each is a followup_mark that has no evaluation yet. */
    struct objs canaries;           /* They belong to the active deployment, and do not count. */
    struct objs canaries_again;     /* These canaries have failed, and are to be replaced now. */
    bool ran;                       /* One of the newest version has not been told to stop. */
};

/* A group that the job no longer has, and that runs until its successor serves (removed.c). */
struct outgoing {
    struct job *version; /* It is the last one that had the group. */
    size_t group;        /* It is the index in the result's groups. */
    struct objs allocs;
    const struct group_state *successor;
    int64_t substitutes; /* So many allocations of other groups serve in its place. */
};

struct feasible;

/* What holds the newest version back, apart from the status of its deployment. */
enum rollout_hold {
    HOLD_NONE,
    HOLD_FROZEN, /* It is not this region's turn, so what runs stays or is replaced by its like. */
    HOLD_PAUSED, /* The deployment that begins now takes over the pause of the last one. */
};

/* What is left to do before the running deployment succeeds. */
enum rollout_rest { REST_UPDATES, REST_PLACEMENTS, REST_NOTHING };

struct reconciler {
    struct arena *a;
    const struct reconcile_input *in;
    struct reconcile_result *out;
    const struct node **node_cache; /* Ten bits of an ID select its item. */
    enum rollout_hold hold;
    enum rollout_rest rest; /* It is about the groups seen so far. */
    struct objs allocs;     /* The input's allocations that count; see read_instances(). */
    bool is_out_of_memory;
    uint64_t seed[2];
    /* destructive requests are collected apart, they come first in the result */
    struct place_request *destructive;
    size_t n_destructive;
    struct map taken; /* owned: by value, how many allocations have a distinct place */
    bool taken_known; /* those of the newest version are in it */
    struct map named; /* It is owned, and has the stopped allocations that records name, by ID. */
    nsec_t planned;   /* memo: then an evaluation looks at those that are away */
    const struct deployment *deployment; /* of the newest version, under way or failed; or NULL */
    const struct deployment *joint; /* of several regions: it has just begun here, or is done */
    bool has_steps; /* A group of the job is updated in steps, so the job has deployments. */
    uint64_t first_rescaled;  /* It caches first_rescaled_version() plus 1, or is 0. */
    int8_t is_like_milestone; /* It caches a comparison of the whole job; 0: none was made yet. */
    struct objs removed;      /* Their groups are gone, and they may_outlive_group(). */
    struct objs outgoing;     /* Each is a struct outgoing. */
    bool is_outgoing;         /* This reconciler has the input of one outgoing group. */
    bool steps_on;            /* of a system job: its update is looked at again after a pause */
    struct map changes;       /* See cached_change(). */
    struct budget budget;     /* of all checkers */
    struct feasible *checker; /* owned: of checker_group */
    const struct task_group *checker_group;
    struct map resizes;   /* It has the reserved resize_request for an allocation ID. */
    struct probe *growth; /* It counts their growth, and is NULL until there is one. */
    struct map checked;   /* The last result of group_fits() for each node ID. */
    struct map forbidden; /* It caches the results of check_version by version, as 1 or -1. */
};

static inline bool has_aborted(const struct reconciler *r)
{
    return r->is_out_of_memory || r->budget.state;
}
/* Returns the result of an allocating function, and records a lack of memory if that is NULL. */
static inline void *check_oom(struct reconciler *r, void *p)
{
    r->is_out_of_memory |= !p;
    return p;
}

static inline bool is_batch(const struct reconciler *r)
{
    return r->in->job && r->in->job->type == JOB_BATCH;
}
static inline bool is_everywhere(const struct reconciler *r)
{
    return r->in->job && job_runs_everywhere(r->in->job);
}
static inline bool is_frozen(const struct reconciler *r)
{
    return r->hold == HOLD_FROZEN;
}

/* Returns whether the allocation belongs to an earlier job that had the same name. */
static inline bool is_of_purged_job(const struct job *j, const struct allocation *x)
{
    return j && x->job_create_index < j->create_index;
}

/* Returns the allocation's node, or NULL if that is gone. */
static inline const struct node *node_of(const struct reconciler *r, const struct allocation *x)
{
    const struct node **n = &r->node_cache[x->node_id.b[0] << 2 | (x->node_id.b[1] & 3)];
    if (!*n || !uuid_eq(&(*n)->id, &x->node_id))
        *n = state_get_node(r->in->snap, &x->node_id);
    return *n;
}
bool node_lost(const struct reconciler *r, const struct allocation *x);
enum standing standing_of(const struct reconciler *r, const struct allocation *x);
/* A system job's allocation outside of a deployment counts as serving without a verdict. */
static inline bool is_proven(const struct reconciler *r, const struct allocation *x)
{
    return standing_of(r, x) == STANDING_SERVING && alloc_was_healthy(x);
}
/* Returns the newest stored version of the job below that number, or NULL. */
const struct job *version_before(const struct reconciler *r, uint64_t version);
static inline bool older(const struct job *j, const struct allocation *x)
{
    return x->job_version < j->version || is_of_purged_job(j, x);
}
static inline bool is_newest(const struct reconciler *r, const struct allocation *x)
{
    return x->job_version == r->in->job->version && x->job_create_index == r->in->job->create_index;
}

/* Returns whether there is an allocation, and no change of the job has made it needless. */
static inline bool was_wanted(const struct allocation *x)
{
    return x && alloc_stop_reason(x) != STOP_NOT_NEEDED;
}

/* Batch work of a node that was drained ends for good, unless the job changes. */
static inline bool is_dropped(const struct job *j, const struct allocation *x)
{
    return j && j->type == JOB_BATCH && !older(j, x) && x->desired_transition &&
           x->desired_transition->migrate_disable_placement == 1;
}

/* classify.c. `of` has the group of each of `r->allocs`; the first `n_living` groups are the job's.
 * For a job that runs everywhere, only the sets `older` are filled in. */
void classify_allocs(struct reconciler *r, struct group_state *states, const size_t *of,
                     size_t n_living);

/* instances.c. read_instances() comes first, and fills in `r->allocs`. */
void read_instances(struct reconciler *r);
/* These return a record or NULL. `node` is ignored unless the job runs everywhere. */
const struct instance *find_instance(struct reconciler *r, const char *name,
                                     const struct uuid *node, bool is_canary);
const struct instance *instance_of(struct reconciler *r, const struct allocation *x);
/* Returns the allocation that has stopped and left the instance vacant, or NULL. */
const struct allocation *last_alloc_of(const struct reconciler *r, const struct instance *i);
/* Returns whether a live allocation must stop if its instance is over. */
bool is_needless_run(const struct allocation *x);
/* Names the node of each request's disk, and lets those requests try that node first. */
void put_disk_owners_first(struct reconciler *r);

/* absent.c. What to do about a living allocation on a node that is lost. */
enum absent {
    ABSENT_LOST,     /* stop and replace it */
    ABSENT_OVER,     /* stop it: it has been replaced */
    ABSENT_STAYS,    /* it keeps its place */
    ABSENT_REPLACE,  /* place another of its name beside it */
    ABSENT_REPLACED, /* nothing: its replacement has its place */
};
enum absent see_absent(struct reconciler *r, const struct allocation *x);
/* Of two that live under one name, the one that stays. */
const struct allocation *pick_returned(const struct reconciler *r, const struct allocation *a,
                                       const struct allocation *b);

/* failed.c. When something takes the place of a failed allocation. */
enum replace { REPLACE_NOW, REPLACE_LATER, REPLACE_WAITS, REPLACE_NEVER };
enum replace replace_when(const struct reconciler *r, const struct allocation *x, nsec_t *ret_at);
void add_later(struct reconciler *r, struct group_state *s, const struct allocation *x, nsec_t at);
void replace_failed(struct reconciler *r, struct group_state *s);
/* After a failed deployment, gives the working version the places of allocations that are stuck. */
void replace_stuck(struct reconciler *r, struct group_state *s);

/* surplus.c. Removes the allocations that it stops from the sets. */
void stop_surplus(struct reconciler *r, struct group_state *s);
/* Returns whether the index selects data, and a lower count has removed it since. */
bool is_scaled_away(const struct task_group *g, const struct allocation *x);

/* removed.c. Stops each removed group or adds it to `r->outgoing`. The arguments are those of
 * classify_allocs(). */
void sort_removed_groups(struct reconciler *r, const struct group_state *states, const size_t *of,
                         size_t n_living);
bool may_outlive_group(const struct reconciler *r, const struct allocation *x);
/* Stops an allocation of a group or a job that is gone. */
void stop_needless(struct reconciler *r, const struct allocation *x, struct reconcile_group *out);

/* vacancies.c. Offers the places of `allocs` to the requests that the group has made so far. */
void offer_vacancies(struct reconciler *r, const struct task_group *g, struct objs *allocs,
                     struct vacancy_terms terms);

/* outgoing.c. The caller reconciles the input and hands the result back. The first function returns
 * false if memory is short. */
bool outgoing_input(struct reconciler *r, const struct outgoing *o, struct reconcile_input *ret);
void outgoing_take_result(struct reconciler *r, const struct outgoing *o,
                          const struct reconcile_result *from);

/* rechecks.c. Returns whether an in-place update from the version `old` waits for its turn. */
bool needs_recheck(const struct reconciler *r, const struct task_group *g, const struct job *old);
void recheck_some(struct reconciler *r, struct group_state *s, int64_t max_parallel);

/* resize.c. Returns whether an allocation that is to keep running can be resized instead of being
 * replaced, and if so reserves its growth. */
bool resize_reserve(struct reconciler *r, const struct task_group *g, const struct allocation *x);

/* rescaled.c. Returns whether the job has only been scaled since the deployment, whose update is
 * unfinished. */
bool is_scaled_since(struct reconciler *r, const struct deployment *d);
/* Scaling down removes unhealthy allocations first, and with them the reason why the update had
 * halted. Returns whether only such allocations have tried what the job says now. */
bool has_only_failed_trials(struct reconciler *r, const struct group_state *s);

/* migrate.c. Stops the allocations whose replacements serve, and removes them from their set. */
void migrate_finish_handovers(struct reconciler *r, struct group_state *s);
void migrate_marked(struct reconciler *r, struct group_state *s, struct availability *v);

/* versions.c. Returns the newest version that is stable or that stopped the job, or NULL. */
const struct job *versions_milestone(const struct reconciler *r);
/* Returns whether allocations of that version of the group may be placed. */
bool versions_is_usable(struct reconciler *r, const struct job *v, const struct task_group *g);
/* The remaining functions require rollout_begin(). This one changes a request for the newest
 * version if that is held back. */
void versions_choose(struct reconciler *r, struct group_state *s, struct place_request *p);
/* Gives a request for the newest version a fallback that is like `model`, if there is one. */
void versions_add_fallback(struct reconciler *r, struct group_state *s, struct place_request *p,
                           const struct place_request *model);
/* Returns whether an allocation without a predecessor may be placed. */
bool versions_may_fill(struct reconciler *r, struct group_state *s);
/* Returns whether the request replaces its failed or stuck predecessor despite the back-off. */
bool versions_skip_back_off(struct reconciler *r, struct group_state *s,
                            const struct place_request *p);

/* rollout.c, in this order. */
void rollout_init(struct reconciler *r);
/* Returns the group's update block, or NULL. A system job without one changes all nodes at once,
 * but has deployments too. */
const struct update_strategy *rollout_strategy(const struct reconciler *r,
                                               const struct task_group *g);
/* Returns whether a group with that strategy, which may be NULL, is updated in steps now. */
static inline bool rollout_has_steps(const struct reconciler *r, const struct update_strategy *u)
{
    return u && u->max_parallel > 0 && (!r->joint || deployment_runs(r->joint));
}
void rollout_see_canary(struct reconciler *r, struct group_state *s, const struct allocation *x);
/* `outdated` are the allocations that the newest version cannot update in place. */
void rollout_begin(struct reconciler *r, struct group_state *s, struct objs *outdated);
/* Returns the limit for the next step of the group's update, which is 0 if it must wait. */
int64_t rollout_max_parallel(const struct reconciler *r, const struct group_state *s);
/* `total` is the number of allocations that a new deployment would be about. */
void rollout_end(struct reconciler *r, struct group_state *s, size_t n_outdated, int64_t total);
void rollout_finish(struct reconciler *r); /* requests are one list */
static inline bool rollout_has(const struct reconciler *r, const struct allocation *x)
{
    return r->deployment && uuid_eq(&r->deployment->id, &x->deployment_id);
}
/* Earlier formats mark a scaled version as stable before it is deployed. */
static inline bool rollout_was_deployed(const struct reconciler *r, const struct group_state *s)
{
    return s->ran || (r->in->job->stable && r->in->format >= OLD_VERSION_FORMAT);
}
static inline bool rollout_has_failed(const struct reconciler *r)
{
    return r->deployment && r->deployment->status == DEPLOYMENT_FAILED;
}
/* Returns whether the deployment is paused, has failed or waits for another region. */
static inline bool rollout_is_held(const struct reconciler *r)
{
    return r->hold == HOLD_PAUSED || (r->deployment && !deployment_runs(r->deployment));
}

/* rollout_system.c. For a node that lacks the group, unless that has to wait. */
void system_place(struct reconciler *r, struct group_state *s, struct place_request p);
/* Returns whether this evaluation must not replace the allocation that ended last on a node. */
bool system_restart_would_loop(const struct reconciler *r, const struct group_state *s,
                               const struct allocation *last);
/* The next step, after system_place(). */
void system_step(struct reconciler *r, struct group_state *s, struct availability *v);

/* reconcile_group.c: all of one living group; and the steps that system jobs share. */
void reconcile_group(struct reconciler *r, struct group_state *s);
/* Counts the allocations in `keep` and `migrate`. */
struct availability count_available(struct reconciler *r, const struct group_state *s,
                                    int64_t count);
/* Replaces outdated allocations as far as the safety rule allows, but at most `most` of them. The
 * others are left for another evaluation. */
void place_destructive(struct reconciler *r, struct group_state *s, struct availability *v,
                       int64_t max_parallel, size_t most);

/* reconcile_system.c: all groups of a system job. */
void reconcile_everywhere(struct reconciler *r, struct group_state *states);
/* csi_pins.c: directs the finished list of requests to the nodes that need a CSI plugin. */
void pin_csi_plugins(struct reconciler *r);
/* Returns whether claims or a way back on the allocation's node need its CSI plugin. */
bool is_needed_plugin(const struct reconciler *r, const struct allocation *x);
/* update.c: what a new job version means for a running allocation: 0 nothing, CHG_INPLACE or
 * CHG_DESTROY. */
enum change update_class(struct reconciler *r, const struct task_group *g,
                         const struct allocation *x);
/* Returns CHG_INPLACE or CHG_DESTROY: what `fresh`, whose group is `g`, means for an allocation of
 * the version `old`, if its node suits both. */
enum change version_change(struct reconciler *r, const struct job *old, const struct job *fresh,
                           const struct task_group *g);
/* Returns where the result of comparing two objects is kept, or NULL. It is 0 at first. */
enum change *cached_change(struct reconciler *r, const void *first, const void *second);
/* Returns whether `writer` may write to a volume that `reader` uses. */
bool group_writes_for(const struct task_group *writer, const struct task_group *reader);
/* May the group, as it is now, run on that node? Room is no question. */
bool group_fits(struct reconciler *r, const struct task_group *g, const struct node *n);
/* What says so, as long as no other group is asked for. NULL: no memory. */
struct feasible *group_checker(struct reconciler *r, const struct task_group *g);
/* distinct.c. May one of an older version stay where it is? Then the place is taken. */
bool keep_distinct(struct reconciler *r, const struct task_group *g, const struct allocation *x);
/* reschedule.c. The tracker of prev's replacement. NULL when memory is short. */
struct reschedule_tracker *tracker_next(struct arena *a, const struct allocation *prev, nsec_t now);

/* These add to the containers of a reconciliation, and record a lack of memory. */
#define array_push(r, list, n, x)                                                                  \
    do {                                                                                           \
        void *grown =                                                                              \
            arena_extend((r)->a, (list), (n) * sizeof(*(list)), ((n) + 1) * sizeof(*(list)));      \
        if (check_oom((r), grown))                                                                 \
            ((list) = grown)[(n)++] = (x);                                                         \
    } while (0)
static inline void add_object(struct reconciler *r, struct objs *l, const void *object)
{
    r->is_out_of_memory |= objs_add(r->a, l, (void *)object) < 0;
}
static inline void add_copy(struct reconciler *r, struct objs *l, const void *object, size_t size)
{
    r->is_out_of_memory |= objs_add_copy(r->a, l, object, size) < 0;
}
static inline void add_entry(struct reconciler *r, struct map *m, struct str key, const void *value)
{
    r->is_out_of_memory |= map_put(m, key, (void *)value, NULL) < 0;
}

/* requests.c */
/* Returns the index of that group in the result, to which it is added if it is new, or the number
 * of groups if memory is short. The index `hint` is tried first. */
size_t group_index(struct reconciler *r, const char *name, size_t hint);
void allocs_sort_by_index(struct objs allocs);
/* Puts those first that contribute least. Equals are in the order of allocs_sort_by_index(),
 * rotated to begin at the position `first`. */
void allocs_sort_by_standing(struct reconciler *r, struct objs *l, size_t first);
/* Returns the number of indexes that covers both the count and the names in the list. */
size_t names_end(const struct objs *l, int64_t count);
struct name_index name_index_new(struct reconciler *r, size_t size);
/* Takes the index, and returns whether it was free. One that is out of range always is. */
bool name_index_take(struct name_index *names, int64_t index);
int64_t
name_index_next(struct name_index *names); /* It takes the lowest free one, or returns -1. */
void take_names(struct name_index *names, const struct objs *l);
void add_stop(struct reconciler *r, const struct allocation *x, enum stop_reason why);
/* Notes what update_class() said of a living allocation; destructive ones go to `outdated`. */
void take_update(struct reconciler *r, struct group_state *s, const struct allocation *x,
                 enum change c);
/* add_place() chooses the request's version and its fallback; the others take it as it is. */
void add_place(struct reconciler *r, struct group_state *s, struct place_request p);
void add_request(struct reconciler *r, struct reconcile_group *out, struct place_request p);
void add_destructive(struct reconciler *r, struct reconcile_group *out, struct place_request p);
/* Returns a request for the allocation's successor. That of a system job has the same node. */
struct place_request replacement_of(const struct reconciler *r, struct task_group *g,
                                    const struct allocation *x, enum stop_reason stop_reason);
/* In the place of one that has failed. */
struct place_request reschedule_of(struct reconciler *r, struct task_group *g,
                                   const struct allocation *x);
/* Returns the allocation's name, or a free one if its index is beyond the count. */
const char *name_of_replacement(struct reconciler *r, struct group_state *s,
                                const struct allocation *x);
/* Returns "job.group[3]", or NULL if the reconciler has aborted. */
const char *member_name(struct reconciler *r, const struct task_group *g, int64_t index);
/* Returns the new evaluation, or NULL if memory is short. */
struct evaluation *add_followup(struct reconciler *r, nsec_t at, const char *trigger,
                                const char *description);
