// SPDX-License-Identifier: Apache-2.0
/* A server's endpoints, scheduling and state in virtual time, the hosts that call it, the people
 * who use it, and what must hold meanwhile. One world at a time: with one server, which leads when
 * told (alone.c), or with several and all that lies between them (tests/sim/region). */
#pragma once
#include "base/hash.h"
#include "server/server_internal.h"
#include "tests/sim/digest.h"
#include "tests/support/server/venv.h"

enum { HOSTS = 6, HOSTS_MAX = 100 };

/* node_name of what a rogue plan placed */
#define ROGUE "rogue"
#define LONGEST_TRANSFER (8 * NSEC_SEC)
#define HOST_CORES 10
#define HOST_CORE_MHZ 200

struct host {
    struct world *w;
    struct uuid id, secret;
    unsigned number;
    bool alive, registered, ticking;
    bool calling;            /* a registration or heartbeat is on its way */
    bool has_changed;        /* It registers again without a restart. */
    bool reporting;          /* so are allocations */
    unsigned failed_devices; /* It has a bit for each instance. */
    nsec_t next_beat;
    nsec_t stop_refused_at; /* The last time that an allocation here kept running because its
                               replacement was refused. */
    struct random_stream timing;
};

/* By default, hosts derive their tasks and volumes from the servers' state. A simulation that
 * restores snapshots needs hosts that remember them, and supplies these functions. */
struct host_memory {
    void (*add_volumes)(const struct host *h, struct arena *a, struct node *n);
    void (*handle_volume_call)(struct host *h, struct rpc_call *call);
    /* The host calls this before each report of its allocations. */
    void (*run_tasks)(struct host *h, const struct snap *snap);
    /* Takes the status that the allocation is about to get, and returns the one to report. Either
     * is -1 if nothing changes. */
    int (*update_task)(struct host *h, const struct allocation *x, int status);
    void (*check_entry)(struct world *w, const struct snap *snap, const struct command *c);
    /* It may change a report, and may be NULL. By default, a running task is healthy.
     */
    void (*judge_task)(const struct host *h, const struct allocation *x, struct allocation *report);
};

/* A version somebody still reads. */
struct kept {
    struct snap *snap;
    uint64_t hash;
};

struct world {
    struct venv v;
    struct host hosts[HOSTS_MAX];
    size_t n_hosts;
    const struct host_memory *memory; /* It may be NULL. */
    int64_t crowd;                    /* how much larger jobs get */
    int (*propose)(struct server_env *env, const void *p, size_t n, env_proposed_cb cb, void *ctx);
    struct uuid last_hit; /* evaluation of the last plan that people_propose() spoilt */
    bool quiet;           /* nothing fails any more, nobody changes anything */
    /* The costly checks of old versions, diagnoses and the collector run 2^n times less often. */
    unsigned sampling_shift;
    bool rogues;                              /* some plans are nonsense */
    bool loses_drained_nodes;                 /* A node goes down when its drain ends batch work. */
    char join_secret[JOIN_SECRET_DIGITS + 1]; /* The secret of the newest join token. */
    nsec_t misled_at;       /* by a rogue plan, or a restore: plans under way knew another state */
    struct uuids overtaken; /* It has the evaluation of each plan for an outdated job version. */
    struct uuids finishers; /* These allocations have finished, and may have been collected. */
    struct uuids drained;   /* A drain has marked these system allocations. */
    nsec_t gave_way_at;     /* A move has last given way to a return at this time. */
    uint64_t counts[CMD_TYPE_MAX];
    uint64_t refused, drops; /* commands, placements */
    size_t forks, leads;
    uint64_t led_from; /* the leader's no-op */
    struct arena *arena;
    struct map finished;       /* batch work that is done: "job's create index/version/name" */
    struct map redone;         /* the same of what a rogue plan has started, done or not */
    struct map dropped_at;     /* The index of the entry in which a drain ended that work. */
    struct map may_stop_until; /* The index of the entry that replaced an allocation's weak mark. */
    bool whole;                /* began with an empty state */
    struct map tally;          /* of tally.c, if it did */
    struct map volume_copies;  /* volume_hosts.c keeps it, if the world is whole. */
    uint32_t broken_receivers; /* No transfer to these hosts succeeds. It has a bit for each. */
    size_t transfers;          /* So many have succeeded. */
    struct quota_use quota_used;  /* before the entry at hand */
    struct uuids reserved_shares; /* These reservations held a share before the last entry. */
    struct kept kept[8];
    struct random_stream
        spoilers; /* It selects the plans that people_propose() makes impossible. */
    struct random_stream sampling; /* It selects the versions that are kept. */
    char failure[600];
};

/* world.c. The first failure counts. */
void world_fail(struct world *w, const char *fmt, ...) printf_like(2, 3);

/* Draws a number below `n` like venv_roll(), and records it in the digest of the schedule. An
 * action must make these draws before any draw that depends on the state of the cluster. */
uint64_t world_decide(struct world *w, const char *decision, uint64_t n);
/* Records an applied entry in the digest of the history. */
void world_digest_entry(nsec_t at, const void *p, size_t n);

/* An empty state, or `state` (taken over) applied up to `index`. Nobody leads. */
void world_init(struct world *w, uint64_t seed, nsec_t now, struct state *state, uint64_t index);
void world_free(struct world *w);
void world_lead(struct world *w);
void world_depose(struct world *w);
struct server *world_server(void);
void world_run(struct world *w, nsec_t t); /* for this long, or until something failed */

/* dump.c: prints the log entry that is about to be applied, if `world_tracing` is set. */
extern bool world_tracing;
void world_trace(const struct world *w, const struct command *c);
/* dump.c: prints a line about a host or a user, if `world_tracing` is set. */
void world_trace_event(const struct world *w, const char *fmt, ...) printf_like(2, 3);
/* dump.c: prints evaluations and allocations. */
void world_dump(const struct world *w);
/* golden.c: writes the log and the state to NAME.log and NAME.image. The log needs its hashes. */
void world_write_golden(const struct world *w, const char *name);
/* The methods of all servers; whoever sends a call says whose `impl` answers it. */
struct rpc_table *world_table(void);
/* What was posted to the loop is done. */
void world_turn(void);
/* Of all servers. */
struct region_keys *world_keys(void);
extern struct server_settings world_settings; /* A history may change them before world_init(). */
/* With duties that take seconds instead of minutes; the state is the world's. */
/* Returns the arena of the server's components. */
struct arena *world_server_init(struct server *s, struct venv *v);

/* A call of a method: the caller fills in the arguments; `done` frees the call, also by default. */
struct rpc_call *world_call(const char *method);
void world_send(struct world *w, struct rpc_call *call);

/* Returns the host that has this node ID, or NULL. */
struct host *world_find_host(const struct world *w, const struct uuid *node_id);
/* What a host says of itself. */
struct node *host_describe(struct arena *a, const struct host *h);
/* What it says of an allocation. */
struct allocation *host_report(struct arena *a, const struct uuid *id, int32_t job_type, int status,
                               nsec_t now);

/* hosts.c */
void hosts_start(struct world *w, uint32_t alive);
/* Returns an unsent call in which the host reports this status. */
struct rpc_call *host_status_call(const struct host *h, const char *status);
uint32_t hosts_alive(const struct world *w);
void host_boot(struct host *h);
void host_kill(struct host *h);
void host_restart_agent(struct host *h);

/* people.c: somebody does something. */
void people_act(struct world *w);
/* Somebody acts on a node or an allocation, and leaves the jobs alone. */
void people_disturb(struct world *w);
void people_end_drain(struct world *w, const struct host *h); /* The node becomes eligible. */
/* The history has CSI plugins, volumes and their users. */
extern bool world_has_csi;
void people_end_csi(struct world *w);
void host_add_csi_plugin(struct world *w, struct arena *a, struct node *n);
void hosts_report_csi_steps(struct world *w);
void people_use_csi(struct world *w);
/* Proposes a plan that ignores names and capacity. */
void people_plan_wrongly(struct world *w);
/* Nodes are purged, jobs have sources, scaling events and services: not in the region. */
void people_act_rarely(struct world *w);
/* quotas.c: likewise. */
void people_change_quota(struct world *w);
void people_lift_quotas(struct world *w);
/* With --resize, two thirds of the hosts can resize tasks, and users call Job.Resize. */
extern bool world_resizes;
void people_resize_job(struct world *w);
/* devices.c: with --devices, two thirds of the hosts have some, and half of the groups want some.
 */
extern bool world_has_devices;
struct objs host_devices(struct arena *a, const struct host *h);
struct host *host_toggle_device(struct world *w); /* A device of the result fails or recovers. */
void people_request_devices(struct world *w, struct arena *a, struct task *t);
bool node_has_free_devices(const struct node *n, struct objs holders,
                           const struct task_group *group);
void check_devices(struct world *w, const struct snap *snap, const struct node *n);
/* preemption.c: with --preempt, most scheduler configurations enable preemption. */
extern bool world_preempts;
enum { SEEDS_FOR_COVERAGE = 10 }; /* A shorter range need not reach a feature. */
bool report_preemptions(void);    /* It returns false if --preempt has caused none. */
struct preemption_config *people_choose_preemption(struct world *w, struct arena *a);
bool job_may_preempt(const struct snap *snap, const struct job *j, const struct allocation *x);
void check_preemptions(struct world *w, const struct snap *snap, const struct command *c);
/* queues.c and rebalancing.c: these do nothing without --queues and --rebalance. */
extern bool world_has_queues, world_rebalances;
void people_use_queue(struct world *w);
void check_queues(struct world *w, const struct snap *snap);
void people_rebalance(struct world *w);
/* Submits a service that is confined to a few hosts, or the version that is free to leave them. */
void people_submit_crowded_job(struct world *w, bool is_confined);
size_t count_rebalanced(const struct snap *snap);
void rest_rebalancing(struct world *w, const struct snap *snap);
/* enrollment.c: the CA and join tokens. */
void people_enroll_machines(struct world *w);
/* secrets.c: variables, their locks and keys. */
void people_keep_secrets(struct world *w);
void check_secrets(struct world *w, const struct snap *snap);
/* volume_hosts.c and volumes.c: not in the region either. */
void volumes_register(struct world *w);
void host_add_volumes(const struct world *w, struct arena *a, struct node *n);
/* Calls `respond` after a random time below `longest`, unless the server cancels the call first. */
void host_delay_call(struct host *h, struct rpc_call *call, nsec_t longest,
                     void (*respond)(struct host *h, struct rpc_call *call));
void check_volume_data(struct world *w, const struct snap *snap);
void people_create_volume(struct world *w, const char *name, const struct host *on);
void people_keep_volumes(struct world *w);
void people_end_volumes(struct world *w);
/* rollouts.c. The main task of a bad version fails as soon as it starts. */
bool group_is_bad(const struct task_group *g);
void people_keep_deployments(struct world *w);
void people_end_deployments(struct world *w);
void rest_deployment(struct world *w, const struct snap *snap, const struct job *j);
/* launches.c: likewise. The call registers a batch job that is periodic; p NULL: parameterized. */
struct rpc_call *launcher_call(const char *id, const struct periodic_config *p, int64_t count);
/* Returns the job of such a call, after making it one that a real client can run. */
struct job *job_with_command(struct rpc_call *call);
void people_launch(struct world *w);
void people_end_launches(struct world *w);
/* What they have stopped goes on. */
void people_decide_on_disk(struct world *w);
/* Gives up the required disks for which allocations are waiting. */
void people_release_awaited_disks(struct world *w);
void host_report_deleted_disk(struct world *w);
void people_rest(struct world *w);
void people_pause_scheduling(struct world *w, bool yes);
/* The env's `propose`: somebody's change gets into the log just before a plan it makes impossible.
 */
int people_propose(struct server_env *env, const void *p, size_t n, env_proposed_cb cb, void *ctx);

/* Returns whether the tasks of this batch allocation have really reached their end. Each simulator
 * knows that from its hosts. */
bool world_has_finished(const struct world *w, const struct allocation *x);

/* collection.c */
enum { COLLECTION_INTERVAL = 16 }; /* The collector is checked after every so many log entries. */
void check_collection(struct world *w, struct snap *snap);
struct state *world_copy_state(const struct snap *snap); /* It writes and reads a snapshot. */
/* claims.c */
void check_volumes(struct world *w, const struct snap *snap);
/* check.c */
void check_start(struct world *w);
void check_end(struct world *w);
void check_before(void *ctx, const struct command *c);
void check_after(void *ctx, const struct command *c, const struct fsm_result *r);
/* Its two halves: what this entry did, and all there is. */
void check_entry(struct world *w, const struct command *c, const struct fsm_result *r);
void check_state(struct world *w);
/* Returns whether the node meets the constraints of the group. */
bool check_fits(const struct job *j, const struct task_group *g, const struct node *n);
/* update_rules.c. check_safety() takes a plan before it is applied, the others after. */
bool check_serves(const struct snap *snap, const struct allocation *a);
void check_safety(struct world *w, const struct snap *snap, const struct command *c,
                  const struct evaluation *e);
void check_liveness(struct world *w, const struct snap *snap, const struct job *j);
void check_promotion(struct world *w, const struct snap *snap, const struct command *c);
void check_deployment(struct world *w, const struct snap *snap, const struct command *c);
/* move_rules.c. The first function takes an entry after it was applied. */
void check_moves(struct world *w, const struct snap *snap, const struct command *c);
void rest_moves(struct world *w, const struct snap *snap);
/* usage.c */
struct capacity group_needs(const struct task_group *g);
/* It also counts the memory that shrinking tasks still hold. */
struct capacity alloc_needs(const struct allocation *x);
int64_t task_mhz(const struct task *t);
/* Processors its tasks want for themselves. */
int64_t group_cores(const struct task_group *g);
/* Counts those that the allocation has; returns how many of them were counted before. */
int64_t cores_taken(const struct allocation *x, uint8_t taken[HOST_CORES]);
/* Nobody reads the old versions any more. */
void check_versions(struct world *w);
/* tally.c: job summaries */
void check_tally(struct world *w, const struct command *c);
/* quotas.c */
void check_quota_before(struct world *w, const struct snap *snap);
void check_quota(struct world *w, const struct snap *snap, const struct command *c);
/* rest.c: everything is as it should be once nothing happens any more. */
void check_rest(struct world *w);
/* diagnoses.c. More rules apply once the cluster is at rest. */
enum { DIAGNOSIS_INTERVAL = 8 }; /* They are checked after every so many log entries. */
void check_diagnoses(struct world *w, const struct snap *snap, bool is_at_rest);
