// SPDX-License-Identifier: Apache-2.0
/* The server's parts, and what its endpoint files share. */
#pragma once
#include <pthread.h>

#include "base/hash.h"
#include "base/list.h"
#include "base/log.h"
#include "base/pace.h"
#include "raft-io/raft_net.h"
#include "rpc/messages.h"
#include "rpc/route.h"
#include "server/access/access.h"
#include "server/cluster.h"
#include "server/controllers/collector.h"
#include "server/apply/command.h"
#include "server/controllers/deployments.h"
#include "server/controllers/drain.h"
#include "server/controllers/heartbeat.h"
#include "server/controllers/locks.h"
#include "server/apply/restore.h"
#include "server/controllers/scheduling.h"
#include "server/controllers/turns.h"
#include "server/endpoints.h"
#include "server/keys/rotation.h"
#include "server/regions/replicate.h"
#include "server/server.h"
#include "server/uv_env.h"
#include "state/image.h"

/* What only the loop can count. */
struct server_figures {
    struct scheduling_stats scheduling;
    struct raft_host_stats raft;
    struct replication_stats replication[OBJECT_KINDS_MAX];
    size_t nodes;
    bool leader;
};

struct server {
    struct server_options o;
    uv_loop_t *loop;
    struct rpc_table *rpc;
    struct uv_env *uv_env;
    struct server_env *env;
    struct raft_host *raft;
    struct raft_net *raft_net; /* to the other servers; NULL: there are none */
    struct cluster cluster;
    struct snapshot_schedule *snapshots; /* NULL: none are scheduled */
    struct regions *regions;             /* NULL: no gossip */
    struct state *state;
    struct restoring restoring;
    struct event_feed *events; /* NULL: there is no event stream */
    struct access_cache access;
    nsec_t copies_outdated_until; /* This is atomic and monotonic; see replication_is_outdated(). */
    struct replication *replication;   /* NULL: this server copies nothing */
    struct region_watch *region_watch; /* NULL: it does not lead */
    struct list rounds;                /* regions/region_round.c */
    struct logins *logins;             /* access/login.h; NULL: nobody has signed in here */
    uint64_t state_index;              /* of the last change; ahead of the log's after a restore */
    struct scheduling *scheduling;
    struct heartbeat *heartbeat;
    struct collector *collector;
    struct duty *drainer, *key_keeper, *follower, *volume_keeper, *turns, *deployments, *launcher;
    struct deployment_options deployment_options;
    size_t duties_made, duties_freed; /* of those, until now */
    void (*duties_freed_cb)(void *ctx);
    void *duties_freed_ctx;
    struct env_timer *reclaim_timer;
    uint64_t seen_index, trimmed_index; /* when the heap was trimmed last */
    nsec_t quiet_since;                 /* monotonic */
    struct env_timer *close_timer;      /* keeps the loop running until the threads have answered */
    struct list waiting;                /* blocking reads */
    struct list reports; /* report_endpoint.c: of client agents, for the next entry */
    struct env_timer *report_timer;
    struct pace report_pace;
    struct list searches;      /* node_path.c */
    struct list volume_works;  /* volumes/volume_work.c */
    struct map write_loads;    /* write.c keeps a struct write_load for each namespace. */
    struct map incoming_nodes; /* write.c keeps a struct incoming_node for each ID. */
    struct rpc_router router;
    struct map node_conns;  /* route.c: node id -> the connection it keeps to us */
    struct uuid local_node; /* the client agent in this process; zero: none */
    pthread_mutex_t figures_lock;
    struct server_figures figures; /* (figures_lock) */
    struct locks *locks;           /* of variables */
    struct region_keys *keys;
    struct key_care key_care;
    struct uuid outer_key;   /* keys/kek_sharing.c, as what follows; zero: it lacks the region's */
    struct uuid key_refused; /* a server, and that was logged */
    struct uuid key_taker;   /* the server that `key_call` is for */
    struct uuid key_given;   /* the outer key in it */
    struct rpc_ask *key_ask; /* under way to another server, with its call */
    struct rpc_call *key_call;
    size_t signing; /* calls for identities that other threads work on */
    bool leader, closing;
    bool shares_key_id;  /* atomic: a server of the region knows no signing_key_id() of Ed25519 */
    bool handing_over;   /* atomic: somebody else is about to lead */
    nsec_t leader_heard; /* atomic; monotonic, INT64_MAX on the leader, 0: nobody leads */
    raft_done_cb handed_over;
    void *handed_over_ctx;
    void (*closed_cb)(void *ctx);
    void *closed_ctx;
};

void server_publish_figures(struct server *s);

void server_take_leave(void *impl, struct rpc_call *call);
/* raft_host_transfer(); calls wait for the new leader meanwhile. */
int server_transfer(struct server *s, const struct uuid *to, raft_done_cb done_cb, void *ctx);
nsec_t server_heartbeat(const struct server *s); /* of the leader, to other servers */

/* The later of now and all before: stamped into commands. */
nsec_t server_stamp(struct server *s);

/* Makes the call's reply and a command for it. NULL: the call has failed. */
struct command *server_command(struct server *s, struct rpc_call *call, enum command_type type);
/* Sends a command through the log for a call. `applied` (may be NULL) runs after a successful apply
 * and before the call is finished; it fills the reply. Errors finish the call. `reply` is made
 * already. */
typedef void (*server_applied_cb)(struct server *s, struct rpc_call *call,
                                  const struct fsm_result *res);
void server_write(struct server *s, struct rpc_call *call, const struct command *c,
                  server_applied_cb applied);
/* The same for what was made from the stored job: if that has changed by the time the entry is
 * applied, the call is handled once more instead of refused. */
void server_write_derived(struct server *s, struct rpc_call *call, const struct command *c,
                          server_applied_cb applied);
/* Finishes a call whose entry was not applied (raft_host's codes), in the words clients know. */
void server_refuse(struct rpc_call *call, int r);
/* Makes the job canonical and lists what its own rules, clients and this server's limits have
 * against it, and what it should be told. -ENOMEM. */
int server_check_job(struct server *s, struct rpc_call *call, struct job *j,
                     struct strs *ret_errors, struct strs *ret_warnings);
/* follow.c: puts in what comes from variables, as far as the caller may read them. -ENOMEM. */
int server_settle_follows(struct server *s, struct rpc_call *call, struct job *j,
                          struct strs *errors);
/* Checks that the caller may read each variable which `j` follows, unless the running job follows
 * it already. Returns 0, -EPERM with the reason, or -ENOMEM. */
int server_check_follower(const struct snap *snap, struct rpc_call *call, const struct job *j,
                          struct err *err);
extern const struct duty_rules follow_rules; /* ctx: the server */
/* Who keeps its services, and a warning if that is nobody. -ENOMEM. */
int server_settle_services(struct server *s, struct arena *a, struct job *j, struct strs *warnings);
/* job_consul.c: tasks with a consul block have an identity for it. -ENOMEM. */
int server_settle_consul(const struct server *s, struct arena *a, struct job *j);
/* Tasks with a `vault` block get the identity that they show there, groups what their nodes must
 * have; an error where no such Vault is known. -ENOMEM. */
int server_settle_vault(struct server *s, struct arena *a, struct job *j, struct strs *errors);
/* Groups want nodes that have the programs their secrets come from. -ENOMEM. */
int server_settle_secrets(struct arena *a, struct job *j);
/* What this scheduler configuration asks for and there is not; or NULL. */
const char *server_lacks_for(const struct scheduler_config *c);
/* Checks a job and registers it with an evaluation; the reply is a job_register_reply. `j` is in
 * the call's arena. */
struct registration {
    uint64_t job_modify_index; /* the current job's, or UINT64_MAX: whatever it is */
    int64_t eval_priority;     /* 0: the job's */
    const char *trigger;
    bool derived;                      /* server_write_derived() */
    bool joint;                        /* a new version, deployed together with other regions */
    struct job_submission *submission; /* what the job was made from; NULL: not known */
    struct scaling_event *event;       /* its evaluation is filled in */
    const char *warning;               /* one more for the answer; or NULL */
};
void server_register_job(struct server *s, struct rpc_call *call, struct job *j,
                         const struct registration *how);
/* The scheduler configuration allows new work; else the call has failed. */
bool server_takes_jobs(struct server *s, struct rpc_call *call);
/* Same without a call: the server's own duties. Negative errno: the log refused it, try again. */
int server_write_own(struct server *s, const struct command *c);

/* After each look at the other servers: who of them needs the region's outer key gets it. */
void server_share_keys(struct server *s, const char *leader, const struct peer *seen, size_t n);
void server_end_sharing(struct server *s);
void server_take_key(void *impl, struct rpc_call *call); /* Server.TakeKey */
/* Puts an outer key on disk and into the ring, then finishes the call. */
void server_keep_outer(struct server *s, struct rpc_call *call, const uint8_t secret[KEY_SIZE]);

/* What only the leader does, for s->env, s->state and s->o. -ENOMEM. */
int server_new_duties(struct server *s);
void server_start_duties(struct server *s); /* all of the log is applied */
void server_stop_duties(struct server *s);
/* Stopped before. Calls back once nothing of them is in flight. */
void server_free_duties(struct server *s, void (*freed_cb)(void *ctx), void *ctx);

/* The log's state machine, for a struct server. Whoever hosts it says what a change of leader does.
 */
extern const struct raft_host_callbacks server_machine;

/* heartbeat's callback: says in the log that the node is down. */
void server_node_expired(void *ctx, const struct uuid *node_id, enum heartbeat_verdict v);

/* A pending evaluation in `a`. NULL: memory. */
struct evaluation *server_new_eval(struct server *s, struct arena *a, const char *ns,
                                   const char *job_id, int32_t type, int64_t priority,
                                   const char *trigger);

/* Node.UpdateAlloc; at the end, what was not sent yet fails with 503. */
void server_take_report(void *impl, struct rpc_call *call);
void server_end_reports(struct server *s);
int server_new_events(struct server *s);                     /* -ENOMEM */
void server_delete_evals(void *impl, struct rpc_call *call); /* Eval.Delete */
void server_job_statuses(void *impl, struct rpc_call *call); /* Job.Statuses */
/* variable_sent.c: variables travel sealed to the leader and back; see rpc_router. */
void server_seal_call(void *s, struct rpc_call *call);
void server_open_answer(void *s, struct rpc_call *call);
/* One that was sealed to be sent on is answered here after all. */
void server_open_call(struct server *s, struct rpc_call *call);
/* The client agent keeps a connection to this server, or is this process. */
bool server_has_node(struct server *s, const struct uuid *id);
/* Returns whether a node presents its own proxy token (server/access/proxy_token.h) over its
 * connection.
 */
bool server_is_proxy_check(struct server *s, struct rpc_call *call);
/* Forgets over which connections client agents are reached. */
void server_forget_nodes(struct server *s);

/* --- reads --- */
/* Fills call->reply from the snapshot and says which key's index answers it. 0, or an HTTP status
 * with call->err set. Must not touch anything but snapshot and call. */
typedef int (*server_read_cb)(struct server *s, struct rpc_call *call, const struct snap *snap,
                              struct state_key *ret_key);
/* For a server_read_cb, before it makes a long list: if the call is going to wait for news of the
 * key, the list would be for nobody, and `it` yields nothing. */
void read_skip_old(struct rpc_call *call, const struct snap *snap, const struct state_key *key,
                   struct state_iter *it);
/* The key of the one that has changed last. */
struct state_key read_newer_table(const struct snap *snap, enum state_table one,
                                  enum state_table other);
/* For a server_read_cb: of the stored objects in `l`, those of the page and the filter that the
 * call asks for, in order. Without an index in the order, `l` must be in the order of its table. */
enum page_order {
    PAGE_AS_READ, /* by id or name */
    PAGE_BY_NAMESPACE,
    PAGE_BY_CREATION, /* unless a prefix of the id is asked for */
    PAGE_BY_CHANGE,   /* The row that changed last is first. */
};
int read_page(struct rpc_call *call, const struct schema *s, enum page_order order, struct objs *l);
/* For a server_read_cb, once its list of stored objects is complete: each makes way for its row,
 * or for NULL if the caller has that already. A row shows nothing but the object and the one that
 * `with` has at the same place. */
struct row_maker {
    /* Returns NULL when memory is short. Without one, the object is its own row. */
    void *(*row)(struct rpc_call *call, const void *object, const void *with, const void *ctx);
    const void *ctx;
    const struct objs *with; /* or NULL */
};
int read_rows(struct rpc_call *call, const struct schema *s, struct objs *l, struct row_maker m);
/* Answers at once, or when the key's index passes min_query_index. Any thread. */
void server_read(struct server *s, struct rpc_call *call, server_read_cb read);
/* Of what the answer says, where less of it changes than under its key: a change that leaves the
 * digest as it was wakes nobody. */
typedef uint64_t (*server_digest_cb)(const struct rpc_call *call, const struct snap *snap);
void server_read_news(struct server *s, struct rpc_call *call, server_read_cb read,
                      server_digest_cb digest);
/* At the end: every waiting read fails with 503. */
void server_end_waiting(struct server *s);
/* access/node_auth.c. The call carries the node's secret or its identity, or comes from an agent
 * too old to send one and such are let in. */
bool server_is_node(struct server *s, struct rpc_call *call, const struct node *n);
/* For read callbacks: sets the error text, returns the code. */
int read_error(struct rpc_call *call, int code, const char *fmt, ...) printf_like(3, 4);

/* There is access control; else the call has failed. */
bool access_is_on(const struct server *s, struct rpc_call *call);

/* Which allocations a list shows, and what of them. Zero: all, without resources. */
struct alloc_listing {
    const char *ns;            /* only of this namespace */
    uint64_t job_create_index; /* only of this job, not of others that had its name */
    bool with_ending;          /* Those of the others are listed until they have ended. */
    enum page_order order;
    bool resources, no_task_states;
};
/* As lists show it; borrows from it. NULL: memory. */
struct alloc_stub *server_alloc_stub(struct arena *a, const struct allocation *x);
/* For read callbacks whose reply is a struct allocs_reply: adds the stubs of the allocations that
 * are left in `it`. Returns like the callback. */
int read_alloc_stubs(struct rpc_call *call, struct state_iter *it, struct alloc_listing l);

/* The `release` function of a call whose `pin` is a snapshot. */
static inline void server_release_snap(void *pin)
{
    state_unpin(pin);
}
