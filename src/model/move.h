// SPDX-License-Identifier: Apache-2.0
/* A move takes instances of services, and the host volumes that they use, from one node to another.
 * Drains, rebalancing, `alloc stop` and CSI plugins create moves, and one controller advances them
 * (server/controllers/moves). The room on the target is held by reservations, which the placer's
 * ledger counts like allocations. The functions are pure. */
#pragma once
#include "model/alloc.h"
#include "model/node.h"

enum { MOVE_FORMAT = 14 }; /* This log format introduced moves and reservations. */

/* A reservation that its owner does not renew ends after this time. */
#define RESERVATION_TIME (10 * NSEC_MIN)
/* A move that has turned back does not stop the work again for this long. */
#define REST_TIME NSEC_MIN

/* Room on a node for the next allocation of one instance. The plan that places that allocation
 * deletes the reservation, or turns it into a way back. */
struct reservation {
    struct uuid id;
    struct uuid owner_id; /* It is the ID of the move. */
    /* These identify the instance, as in struct instance. */
    uint64_t job_create_index;
    const char *ns, *job_id, *task_group, *name;
    bool is_per_node, is_canary;

    uint64_t job_version;
    struct uuid node_id;
    struct allocated_resources *resources;
    bool is_binding; /* The allocation is placed on this node or on none. */
    /* The instance's volumes follow after its old allocation has ended. That may therefore stop
     * before the new one is placed, and the new one may be placed on an ineligible node. A way back
     * to the source has the same terms. */
    bool has_volumes;

    struct uuid previous_id, previous_node_id; /* These are zero without an old allocation. */
    /* The old allocation has not stopped yet, and will when the new one is placed. Only one of the
     * two counts for a quota and for the distinct constraints. */
    bool replaces_running;
    /* If these are set, the old allocation's room stays reserved after it has stopped, so that the
     * instance can return. */
    struct allocated_resources *previous_resources;
    /* The new allocation has been placed and is `previous_id` now, and this holds the old one's
     * place for as long as the move keeps its home. While the new one runs, both count for the
     * distinct constraints, and only that one for a quota. */
    bool is_way_back;

    nsec_t expires_at;
    uint64_t create_index, modify_index;
};

/* The numbers of these three enums are stored. */
enum move_cause {
    MOVE_DRAIN,
    MOVE_REBALANCE,
    MOVE_ALLOC_STOP,
    MOVE_CSI_PLUGIN, /* It takes a node plugin to a node whose CSI claims need it. */
    MOVE_RETURN,     /* It takes an instance back whose replacement cannot run. */
};

enum move_step {
    MOVE_PLANNED,   /* It holds no room, and `wait` says why. */
    MOVE_RESERVED,  /* It holds room on the target, and the scheduler may stop its allocations. */
    MOVE_STOPPING,  /* The old allocations are shutting down. */
    MOVE_COPYING,   /* The target copies the volumes, or an ephemeral disk. */
    MOVE_STARTING,  /* The new allocations are being placed, or have no verdict yet. */
    MOVE_RETURNING, /* It has given up its target, and transfers are being rolled back. */
    MOVE_DONE,
    MOVE_ABANDONED, /* It was cancelled or has failed, and `reason` says why. */
    MOVE_CLEANING,  /* It has succeeded, and the source deletes its old copies of the volumes. */
};

/* These are the reasons for a return. */
enum stranding {
    STRANDED_WITHOUT_DISK,
    STRANDED_TARGET_DOWN,
    STRANDED_UNHEALTHY,
    STRANDED_PREEMPTED,
    STRANDED_UNPLACED, /* The replacement has ended, and no other can start beside its volumes. */
};

enum move_wait {
    MOVE_WAIT_NONE,
    MOVE_WAIT_TURN,     /* Another move comes first. */
    MOVE_WAIT_LIMIT,    /* The group's max_parallel allows no further stop. */
    MOVE_WAIT_CLAIMS,   /* CSI claims still need the plugin that it would stop. */
    MOVE_WAIT_USERS,    /* Work that does not move with a volume still uses it. */
    MOVE_WAIT_VOLUME,   /* A volume is not ready. */
    MOVE_WAIT_ROOM,     /* The placer has found no node. This and the rest need an operator. */
    MOVE_WAIT_TOGETHER, /* More instances have to stop together than max_parallel allows. */
    MOVE_WAIT_BLOCKED,  /* The drain ignores a system job that uses a volume. */
    MOVE_WAIT_TRANSFER, /* The copy or the replacement has failed on the nodes that it has tried. */
};

struct move_instance {
    const char *job_id, *task_group, *name;
    uint64_t job_create_index;
    struct uuid alloc_id; /* It is zero if the instance has no allocation on the source. */
    /* Its job names a volume, but wants no allocation now. The target has to suit the group, but
     * needs no room for it. */
    bool is_idle;
};

struct move_volume {
    struct uuid id;
    const char *name;
};

struct move {
    struct uuid id; /* It is the ID of its allocation, or the lowest ID of a drain's volumes. */
    const char *ns;
    int32_t cause; /* enum move_cause */
    struct objs instances, volumes;
    /* While the move is planned, the target is the placer's last answer, or zero. It equals the
     * source while the instances start there again. */
    struct uuid source_id, target_id;
    const char *source_name, *target_name;
    nsec_t deadline; /* The allocations stop then even without a target. It may be 0. */
    int64_t order;   /* It is the position in the plan of a rebalancing. */
    /* Such a move of a drain stays behind the others, because its answer can depend on its place.
     */
    bool has_been_stuck;

    /* Its allocation leaves volumes behind that cannot move, for others of the same names. It
     * exists only while the placer finds such a node. */
    bool leaves_volumes;
    bool preempts; /* It fits only instead of other allocations, so it has no reservation. */
    /* Its services may still have to start on a *home*: its source, or the target of a return. This
     * is stored before the first of them stops, so it holds whatever happens between two passes.
     * It outlasts a move whose services have gone back, until they are healthy (state/homes.h). */
    bool keeps_home;
    int64_t resumptions; /* It has been resumed so often, because they did not stay there. */
    bool claims_volumes; /* It is the last result of state_move_claims_volumes(). */

    int32_t step, wait; /* enum move_step and enum move_wait */
    nsec_t step_time;
    nsec_t turned_back_at; /* It has last given up a target at this time, or 0. */
    const char *reason; /* It explains `wait`, or why the move has turned back. It may be NULL. */
    /* With MOVE_WAIT_ROOM, these say why no node fits this instance. Both may be NULL. */
    const char *unplaced;
    struct alloc_metric *metrics;

    /* It has failed on these nodes, on the last of them at that time. Without such nodes,
     * `failure` says why the move has last turned back. */
    struct uuids failed_nodes;
    const char *failure;
    nsec_t failed_at;

    uint64_t create_index, modify_index;
};

extern const struct enum_def move_cause_texts, move_step_texts, move_wait_texts;
extern const struct schema reservation_schema, move_instance_schema, move_volume_schema,
    move_schema;

static inline bool move_has_ended(const struct move *m)
{
    return m->step == MOVE_DONE || m->step == MOVE_ABANDONED;
}
/* Returns whether the move may hold room, and may have stopped allocations. */
static inline bool move_is_under_way(const struct move *m)
{
    return m->step > MOVE_PLANNED && !move_has_ended(m);
}
/* Returns whether the move cannot begin unless somebody changes the cluster, or forces it. */
static inline bool move_is_stuck(const struct move *m)
{
    return m->step == MOVE_PLANNED && m->wait >= MOVE_WAIT_ROOM;
}
/* Returns whether its volumes cannot go, so that its services may take others of the same names. */
static inline bool move_may_lose_users(const struct move *m)
{
    return move_is_stuck(m) && !m->claims_volumes && m->wait != MOVE_WAIT_TOGETHER;
}
/* A repair ends an outage, so it has a fixed target that may be draining, obeys no group's limit,
 * and cannot be canceled. */
static inline bool move_is_repair(const struct move *m)
{
    return m->cause == MOVE_CSI_PLUGIN || m->cause == MOVE_RETURN;
}
/* Returns whether the move has given up, and starts its instances on the source again. */
static inline bool move_has_returned(const struct move *m)
{
    return uuid_eq(&m->target_id, &m->source_id) && (m->volumes.n || m->failure);
}
static inline bool move_goes_back(const struct move *m)
{
    return move_has_returned(m) || m->cause == MOVE_RETURN;
}
/* Returns whether the allocation has found a volume of the same name elsewhere, or has come back
 * from one. The move of its present volumes then does not decide about it. */
static inline bool move_goes_alone(const struct move *m)
{
    return m->leaves_volumes && (!uuid_is_zero(&m->target_id) || m->failed_nodes.n);
}
static inline void move_set_target(struct move *m, const struct node *n)
{
    m->target_id = n ? n->id : (struct uuid){{0}};
    m->target_name = n ? n->name : NULL;
}
static inline void move_set_wait(struct move *m, enum move_wait wait, const char *reason)
{
    m->wait = wait;
    m->reason = reason;
    m->unplaced = wait == MOVE_WAIT_ROOM ? m->unplaced : NULL;
    m->metrics = wait == MOVE_WAIT_ROOM ? m->metrics : NULL;
}
static inline void move_copy_failures(struct move *to, const struct move *from)
{
    to->failed_nodes = from->failed_nodes;
    to->failure = from->failure;
    to->failed_at = from->failed_at;
    to->turned_back_at = from->turned_back_at;
    to->claims_volumes = from->claims_volumes;
}
/* A move remembers the nodes on which it has failed, and avoids them. Returns 0 or -ENOMEM. */
int move_note_failure(struct arena *a, struct move *m, const struct uuid *node_id,
                      const char *failure, nsec_t now);
/* Returns an ended move as it starts again, because its services did not get home or stay there. */
struct move move_resumed(const struct move *ended, nsec_t now);
/* Returns whether that change of a move may let a waiting instance use its volumes, or others of
 * the same names. Either move may be NULL. */
bool move_may_free_volumes(const struct move *old, const struct move *now);
/* Does the same for a change of a node. */
bool drain_may_free_volumes(const struct node *old, const struct node *now);
/* Returns the trigger of the evaluations that the move creates. */
const char *move_trigger(const struct move *m);
/* Returns how long a move waits for the verdict on a replacement. */
nsec_t move_verdict_time(const struct allocation *x);
/* Returns whether the move has to be stored again. The stored one may be NULL. */
bool move_has_changed(const struct move *m, const struct move *stored);
bool move_has_volume(const struct move *m, const struct uuid *id);
/* Returns whether the move has a volume of that name, but with another ID. */
bool move_has_namesake(const struct move *m, const struct uuid *id, const char *name);
bool move_has_alloc(const struct move *m, const struct uuid *id);
/* Returns the name of an instance of the group that would mount the host volume `name`. It is NULL
 * if there is none, or if memory is short. */
const char *group_instance_for_volume(struct arena *a, const struct job *j,
                                      const struct task_group *g, const char *name);
/* Returns whether the allocation asks for the name of one of the move's volumes. */
bool alloc_names_volume_of(const struct allocation *x, const struct move *m);
/* Returns whether the allocation has mounted one of the move's volumes on its source. */
bool alloc_used_volume_of(const struct allocation *x, const struct move *m);
/* Skips an instance that waits for room and is a member already. Returns 0 or -ENOMEM. */
int move_add_instance(struct arena *a, struct move *m, struct move_instance *i);
/* Idle instances do not count. A NULL name stands for any instance of the job. */
bool move_has_instance(const struct move *m, uint64_t job_create_index, const char *name);
/* Returns the first instance that belongs to the job, or NULL. */
const struct move_instance *move_find_instance(const struct move *m, const struct job *j);

/* Returns the move of one allocation without volumes, or NULL if memory is short. It borrows from
 * the allocation. */
struct move *move_of_alloc(struct arena *a, const struct allocation *x, enum move_cause cause);
/* Returns an instance that borrows from the allocation, or NULL if memory is short. */
struct move_instance *move_instance_of(struct arena *a, const struct allocation *x);
