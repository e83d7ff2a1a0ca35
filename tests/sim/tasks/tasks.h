// SPDX-License-Identifier: Apache-2.0
/* Declares the parts of the task simulator, which runs tasks with templates, checks, identities and
 * tokens for days of virtual time on one thread. One real server and two real client agents use a
 * simulated Vault and Consul (the "peers"), which expire credentials, refuse, stall and lose state.
 * sim.c injects the faults, and rules.c checks invariants on what a process, a peer or a user can
 * observe. */
#pragma once
#include "model/json.h"
#include "net/remote.h"
#include "tests/sim/host/box.h"
#include "tests/sim/server/world.h"

#define START (INT64_C(1700000000) * NSEC_SEC)

enum { MACHINES = 2, JOBS = 6, COUNT = 2 };

/* ---- ledger.c: all credentials that have been issued ---- */

enum credential_type { IDENTITY, VAULT_TOKEN, DB_LEASE, CERTIFICATE, CONSUL_TOKEN, TYPES };

struct issued {
    enum credential_type type;
    struct uuid owner;      /* The allocation. */
    struct issued *parent;  /* The token with which this credential expires, or NULL. */
    struct issued *earlier; /* The allocation's previous credential of this type, or NULL. */
    nsec_t since, until, max_until, revoked_at;
    bool is_replaced;
    char id[24]; /* "cred-17." */
};

/* Issues a credential, which the ledger owns. A `life` of 0 is unlimited. */
struct issued *ledger_issue(enum credential_type type, const struct uuid *owner,
                            struct issued *parent, nsec_t life, nsec_t max_life);
/* Returns the next credential that the text names, and advances the text. */
struct issued *ledger_next(const char **text);
/* Returns the credential that the text names if it is valid and of that type, or NULL. */
struct issued *ledger_valid(const char *text, enum credential_type type);
/* Returns the credential or ancestor that ends first, and sets the time of that end. */
const struct issued *ledger_end(const struct issued *c, nsec_t *ret);
/* Revokes each valid credential of the type with a probability of 1 in `one_in`. */
void ledger_revoke(enum credential_type type, uint64_t one_in);
void ledger_clear(void);

/* ---- remote.c: replaces net/remote.c ---- */

enum peer_mode {
    PEER_UP,
    PEER_ABSENT,   /* Nothing listens. */
    PEER_STALLED,  /* Requests take effect, but no response arrives. */
    PEER_FAILING,  /* Vault is sealed, or Consul has no leader. */
    PEER_REFUSING, /* Refuses to issue or register anything new. */
    PEER_MODES
};

struct request {
    struct arena *a;
    struct machine *from;
    const char *method, *path, *token;
    struct val body;
    uint64_t index; /* The handler sets the header X-Consul-Index. */
    struct buf response;
};

/* A handler returns the HTTP status, or this value to be called again by peer_wake(). */
enum { REQUEST_BLOCKS = -1 };

struct mock_peer {
    enum peer_mode mode;
    int (*handle)(struct request *q, bool may_block);
    struct list blocked;
};

void peer_wake(struct mock_peer *p);
int respond(struct request *q, int status, const char *format, ...) printf_like(3, 4);

/* ---- vault.c and consul.c ---- */

int vault_handle(struct request *q, bool may_block);
int consul_handle(struct request *q, bool may_block);
void consul_forget_services(struct machine *m);
/* Returns the registration of the allocation's service on the machine, or a null value. */
struct val consul_registration(const struct machine *m, const struct uuid *alloc);

/* ---- machine.c and process.c ---- */

/* The latest process of an allocation. The record remains after the process has ended. */
struct process {
    struct uuid alloc;
    const char *job; /* A static string from job_name(). */
    bool is_running, is_broken, has_shutdown_delay;
    nsec_t started_at, notified_at, earlier_notified_at;
    nsec_t withdrawn_at; /* When its service was deregistered for a shutdown_delay. */
    /* The number of changes that it has read before their signals arrived. */
    unsigned early_changes;
    struct buf files, env; /* The files as last read, and the environment at the start. */
};

struct machine {
    struct box box;
    struct client *c;        /* NULL while no agent runs. */
    struct env_timer *crash; /* Kills the agent or starts the next one. */
    VEC(struct process *) processes;
    struct map services; /* The services registered with its Consul agent. */
};

void machine_init(struct machine *m, unsigned number, uint64_t seed);
void machine_start_agent(struct machine *m);
void machine_kill_agent(struct machine *m);
void machine_cut_power(struct machine *m);
void machine_free(struct machine *m);

/* Returns the process of the allocation whose ID occurs in the text, or NULL. */
struct process *process_named(const struct machine *m, const char *text);
bool process_passes_checks(const struct process *p);
/* Returns whether a file has changed since the process has read it. */
bool process_files_changed(const struct machine *m, const struct process *p);
/* These three are callbacks of struct box_ops. */
nsec_t process_start(struct box *b, const struct unit_name_parts *task, int *ret_code);
void process_stop(struct box *b, const struct unit_name_parts *task);
void process_signal(struct box *b, const struct unit_name_parts *task);

/* ---- jobs.c ---- */

/* Returns a static copy of a job ID. */
const char *job_name(const char *id);
void jobs_register(void);
/* Registers a new version of the job "web". The checks of a broken one never pass. */
void jobs_deploy(bool is_broken);
/* Registers the job "db" for the second machine. It renders the template to local/word. */
void jobs_register_for_story(const char *text, const char *in_task);

/* ---- stories.c ---- */

/* A story begins with idle machines, and reports a failure with world_fail(). */
struct story {
    const char *name; /* It is NULL at the end of the list. */
    void (*run)(void);
};
extern const struct story stories[];

/* ---- rules.c: each function fails the run if its invariant is violated ---- */

void rule_credentials_are_valid(const struct process *p);
void rule_replacement_is_due(const struct issued *c);
void rule_notice_has_reason(const struct process *p, struct str files, const char *notice);
void rule_service_may_go(const struct machine *m, const char *id);
void rules_check(void);

/* ---- sim.c ---- */

/* The global state of one run. */
struct scene {
    struct world w;
    struct machine machines[MACHINES];
    struct mock_peer vault, consul;
    bool is_server_away;
    struct random_stream delays;
    nsec_t life[TYPES], max_life[TYPES];
    bool tokens_are_renewable;
    bool agents_crash; /* Agents crash at random during their operations. */
    nsec_t template_wait;
    nsec_t warm_up;          /* A new process fails its checks for this long. */
    bool readers_use_consul; /* The jobs that read services use Consul as their provider. */
    uint64_t health_index;
    bool is_key_deleted; /* The key "extra", which the password's template reads, is deleted. */
    uint64_t extra_index;
    uint64_t word; /* The value of the key "word" in Consul, and its index. */
    /* The end of the last outage, which is far in the future while it lasts. */
    nsec_t outage_until;
    /* The end of the last change that may affect tasks. A short agent restart counts for
     * neither. */
    nsec_t changes_until;
    VEC(nsec_t) deaths;      /* The times at which agents died. */
    nsec_t vault_away_since; /* 0 unless Vault alone is down. */
    uint64_t issued, starts, signals, faults;
};
extern struct scene scene;

static inline nsec_t scene_now(void)
{
    return scene.w.v.now;
}

struct env_timer *scene_later(nsec_t delay, void (*cb)(void *ctx), void *ctx);
/* Returns a random network latency. */
nsec_t scene_delay(void);
