// SPDX-License-Identifier: Apache-2.0
/* What the client's other rooms have of their host: loop, systemd, records, threads, settings. Who
 * is above is known by callbacks alone. */
#pragma once
#include "base/hash.h"
#include "base/list.h"
#include "base/name.h"
#include "client/client.h"
#include "client/env/record_store.h"
#include "rpc/rpc.h"
#include "systemd/units.h"

struct client_env;
struct step;
struct template_keys;
struct consul;
struct vaults;
struct volume_keeper;

struct env_ops {
    void (*ended)(struct client_env *env);     /* some work: whoever waited for it looks again */
    void (*freed)(struct client_env *env);     /* files were removed */
    void (*ask_relay)(struct client_env *env); /* its socket is not there, so no task starts */
};

typedef void (*client_call_cb)(struct client *c, struct rpc_call *call, void *user);

/* After this time, no request that was given up is still on its way to the servers. */
#define CLIENT_RESYNC_MS 30000

/* The way to the servers: client/node/client_internal.h. */
struct client_calls {
    struct rpc_call *(*begin)(struct client *c, const char *method);
    /* The callback runs later, not from inside, and the call is freed after it. False: memory, and
     * no callback. */
    bool (*send)(struct client *c, struct rpc_call *call, client_call_cb cb, void *user);
    void (*drop)(struct rpc_call *call); /* sent, and nobody wants the answer any more */
};

/* For the memory that all tasks have their secrets in: client/task/task_secrets.c. */
struct secrets_wait {
    struct list tasks; /* These wait for the answer (client/task/task_secrets.c). */
    bool asking;
    nsec_t ask_again; /* 0: nothing is known against it */
};

struct client_env {
    uv_loop_t *loop;
    struct client_config config;
    struct uuid node_id;
    struct node *node;     /* as it was seen last */
    uint64_t meta_version; /* It changes with the node's metadata. */
    struct units *units;
    struct record_store *store;
    struct artifact_cache *cache;
    struct list works, sessions, fills; /* fills: client/volume/volume_fill.h */
    struct map semaphores;              /* client/env/slot.h */
    struct map users;                   /* client/env/user_cache.h */
    struct list ending_slots;           /* slot_release_after_unit() */
    int64_t consul_watches;             /* The blocking queries that templates hold in Consul. */
    struct secrets_wait secrets;
    bool stopping;
    /* The servers may have lost their state, so an empty answer from them proves nothing. */
    bool servers_in_doubt;
    uint32_t api_sockets;                /* The number of sockets that were made for tasks. */
    struct vaults *vaults;               /* vault/vault.h; NULL: this node knows no Vault */
    struct volume_keeper *volumes;       /* client/volume/volume_keeper.h */
    struct template_keys *template_keys; /* client/template/keys.h */
    struct consul *consul;               /* NULL: this machine has none */
    char name_server[INET_ADDRSTRLEN];   /* of tasks on the bridge; empty: the machine's */
    const struct env_ops *ops;
    const struct client_calls *calls;
    struct client *client;                                     /* for them */
    const struct step *const *task_steps, *const *alloc_steps; /* client/task/steps.h */
};

/* Of client.options, by either name; NULL or "": not set. */
const char *env_option(const struct client_env *env, const char *name, const char *old_name);

/* timer.c. NULL when memory is short. */
struct client_timer;
typedef void (*client_timer_cb)(void *user);
struct client_timer *env_timer_new(const struct client_env *env, void *user);
struct client_timer *env_timer_free(struct client_timer *t); /* accepts NULL, returns NULL */
/* Once, from the loop; in place of what it was set to before. */
void env_timer_start(struct client_timer *t, client_timer_cb cb, uint64_t ms);
void env_timer_stop(struct client_timer *t);
bool env_timer_is_set(const struct client_timer *t);
/* Returns whether the event loop has been busy for so long since it last polled that work which can
 * wait should start a timer instead. */
bool env_loop_is_behind(const struct client_env *env);

/* Work whose duration a job chooses waits in one of these queues, each of which has its own limit
 * of concurrency. */
enum work_lane {
    LANE_TEMPLATES,
    LANE_PLUGINS,  /* It waits for CNI plugins, which the helper runs concurrently. */
    LANE_NETWORKS, /* The helper answers these one at a time. */
    LANE_ARTIFACTS,
    LANE_TREES,   /* It copies, measures or removes what tasks have written. */
    LANE_VOLUMES, /* It creates, resizes or deletes a volume. */
};

/* `run` on the thread pool, then `done` on the loop; env is NULL there when the client is gone:
 * only free what is yours. Embedded in the caller's object, which has both functions set. */
struct env_work {
    uv_work_t work;
    struct list node; /* env.works */
    struct client_env *env;
    bool waits;      /* not queued yet */
    bool own_thread; /* `run` may wait for another process, so it stays out of the pool. */
    enum work_lane lane;
    /* If `run` calls env_work_await(), it is called again when the descriptor is readable or the
     * time is over. Meanwhile the work keeps its place in its lane and holds no thread. If the
     * client ends, `done` follows instead. The descriptor may be -1, and `run` may be called early.
     */
    struct {
        int fd;
        uint64_t timeout_ms;
    } await;
    void (*interrupt)(struct env_work *w); /* The pool sets it during that wait, which it ends. */
    /* env_work_queue_fairly() sets this and `ns`; it is NULL for other work. */
    void (*start_next)(struct client_env *env, const struct env_work *ended);
    char ns[NAME_MAX_LENGTH + 1];
    void (*run)(struct env_work *w);
    void (*done)(struct env_work *w, struct client_env *env);
    void (*hurry)(struct env_work *w); /* on the loop: the client is to stop; NULL is fine */
    void (*turn)(struct env_work *w);  /* on the loop: fair work is to be queued; NULL is fine */
};
/* Lets `run` wait until a monotonic time, or until the descriptor is readable. */
static inline void env_work_await(struct env_work *w, int fd, nsec_t deadline)
{
    w->await.fd = fd;
    w->await.timeout_ms = (uint64_t)(MAX(deadline - now_mono(), 0) / NSEC_MSEC) + 1;
}
void env_works_hurry(struct client_env *env);
void env_work_queue(struct client_env *env, struct env_work *w);
/* For work whose duration a job chooses. It waits while its namespace, or all namespaces together,
 * have their share of its lane. */
void env_work_queue_fairly(struct client_env *env, struct env_work *w, const char *ns);
/* Fair work that still waits becomes the next of its namespace. */
void env_work_advance(struct env_work *w);
/* The pool calls this on the loop after `run`. It starts waiting work and then calls `done`. */
static inline void env_work_finish(struct env_work *w)
{
    struct client_env *env = w->env;
    list_del(&w->node);
    if (env && w->start_next)
        w->start_next(env, w);
    w->done(w, env);
    if (env)
        env->ops->ended(env);
}
void env_works_drop(struct client_env *env);
/* Removes a tree, also one that is not there. Takes over the path; NULL is fine. */
void env_remove_later(struct client_env *env, char *path);
/* The same for a tree whose size a job of that namespace has chosen. `ns` may be NULL. */
void env_remove_fairly(struct client_env *env, char *path, const char *ns);
/* As env_remove_later(), once that unit is gone, which is told to end. */
void env_remove_after(struct client_env *env, const char *unit, char *path);
