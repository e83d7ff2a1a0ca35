// SPDX-License-Identifier: Apache-2.0
/* The services that all modules of the client share: the event loop, configuration, systemd, stored
 * records, timers and the thread pool. The client (client/node) owns the one client_env and passes
 * it down. Lower modules call back into the client only through `env_ops` and `client_calls`.
 * Everything here is used on the event loop unless its comment says otherwise. */
#pragma once
#include "base/hash.h"
#include "base/list.h"
#include "base/name.h"
#include "client/client.h"
#include "client/env/record_store.h"
#include "rpc/rpc.h"
#include "systemd/units.h"

struct client_env;
struct hook;
struct template_keys;
struct consul;
struct vaults;
struct volume_manager;

/* Notifications to the client. */
struct env_ops {
    /* Background work has finished, so the client rechecks whatever waits for it. */
    void (*work_done)(struct client_env *env);
    void (*disk_freed)(struct client_env *env); /* Files have been removed. */
    /* Requests the log relay. Its socket is missing, so no task can start. */
    void (*request_relay)(struct client_env *env);
    /* A listening socket is no longer busy (client/env/listeners.h). */
    void (*listeners_changed)(struct client_env *env);
};

typedef void (*client_call_cb)(struct client *c, struct rpc_call *call, void *user);

/* After this time, an abandoned request can no longer be in flight to the servers. */
#define CLIENT_RESYNC_MS 30000

/* RPC calls to the servers. client/node implements them (see client/node/client_calls.h). */
struct client_call_ops {
    /* Creates a call, whose arguments the caller fills in before sending it. */
    struct rpc_call *(*create)(struct client *c, const char *method);
    /* Sends a call and takes ownership of it. `cb` runs later, never before this returns, and the
     * call is freed after it. Every failure is reported to `cb`. */
    void (*send)(struct client *c, struct rpc_call *call, client_call_cb cb, void *user);
    void (*abandon)(struct rpc_call *call); /* Abandons a call that has been sent. */
};

/* The state of the request to mount the node's tmpfs for secrets (client/task/task_secrets.c). */
struct secrets_wait {
    struct list tasks; /* The tasks that wait for the response. */
    bool requesting;
    nsec_t retry_at; /* When a failed request may be retried, or 0 if none has failed. */
};

struct client_env {
    uv_loop_t *loop;
    struct client_config config;
    struct uuid node_id;
    struct node *node;     /* The node's most recent description. */
    uint64_t meta_version; /* Changes whenever the node's metadata changes. */
    struct units *units;
    struct record_store *store;
    struct artifact_cache *cache;
    const char *relay_dir; /* See relay/format.h. */
    struct list listeners; /* See client/env/listeners.h. */
    /* Background work (env_work), exec sessions, and volume transfers
     * (client/volume/volume_receive.h). */
    struct list works, sessions, transfers;
    struct map semaphores;    /* Concurrency limits (client/env/slot.h). */
    struct map users;         /* The user cache (client/env/user_cache.h). */
    struct list ending_slots; /* Slots passed to slot_release_after_unit(). */
    int64_t consul_watches;   /* The number of blocking queries that templates hold in Consul. */
    struct secrets_wait secrets;
    bool stopping;
    /* True if the servers may have lost their state, so that an empty response proves nothing. */
    bool servers_in_doubt;
    uint32_t api_sockets;  /* The number of Task API sockets created so far. */
    struct vaults *vaults; /* The Vault clusters (vault/vault.h), or NULL if there are none. */
    struct volume_manager *volumes;      /* See client/volume/volume_manager.h. */
    struct csi_manager *csi;             /* See client/csi/manager.h. */
    struct template_keys *template_keys; /* See client/template/keys.h. */
    struct consul *consul;               /* The local Consul agent, or NULL. */
    /* The DNS server for tasks on the bridge. If it is empty, they use the host's servers. */
    char name_server[INET_ADDRSTRLEN];
    /* The node's host_device objects. They are valid until control returns to the event loop. */
    struct objs devices;
    bool awaits_devices; /* A detector has yet to report, so `devices` may be incomplete. */
    bool awaits_drivers; /* The agent is new, so the kernel may still be loading device drivers. */
    const struct env_ops *ops;
    const struct client_call_ops *calls;
    struct client *client; /* The first argument of the functions in `calls`. */
    const struct hook *const *task_hooks, *const *alloc_hooks; /* See client/task/hooks.h. */
};

/* Returns the value in client.options for `name`, or else for `old_name`. An option that is not set
 * yields NULL or "". */
const char *env_option(const struct client_env *env, const char *name, const char *old_name);

/* A one-shot timer on the event loop. env_timer_new() returns NULL if memory is short. */
struct client_timer;
typedef void (*client_timer_cb)(void *user);
struct client_timer *env_timer_new(const struct client_env *env, void *user);
struct client_timer *env_timer_free(struct client_timer *t); /* Accepts NULL and returns NULL. */
/* Schedules one call of `cb` from the event loop after `ms`, replacing any earlier schedule. */
void env_timer_start(struct client_timer *t, client_timer_cb cb, uint64_t ms);
void env_timer_stop(struct client_timer *t);
bool env_timer_is_set(const struct client_timer *t);
/* Returns whether the current loop iteration has run for too long. If so, defer work that can wait
 * to a timer. */
bool env_loop_is_behind(const struct client_env *env);

/* A lane is a queue with its own concurrency limit. Work whose duration depends on a job goes
 * through one, so that jobs cannot occupy the whole thread pool. */
enum work_lane {
    LANE_TEMPLATES,
    LANE_PLUGINS,  /* CNI plugin runs, which nomad-helper performs concurrently. */
    LANE_NETWORKS, /* Other requests to nomad-helper, which serves one at a time. */
    LANE_ARTIFACTS,
    LANE_TREES,   /* Copying, measuring or removing files that tasks have written. */
    LANE_VOLUMES, /* Creating, resizing or deleting a volume. */
};

/* A piece of background work. Embed it in your own object, set `run` and `done`, and queue it.
 * `run` is called on a pool thread, then `done` on the event loop. If the client has been destroyed
 * meanwhile, `done` receives a NULL `env` and must only free its own object. */
struct env_work {
    uv_work_t work;
    struct list node; /* In client_env.works. */
    struct client_env *env;
    bool waits; /* The work has not been handed to a thread yet. */
    /* Set this if `run` may block on another process: it then gets its own thread. */
    bool own_thread;
    enum work_lane lane;
    /* Set by env_work_await(). */
    struct {
        int fd;
        uint64_t timeout_ms;
    } await;
    /* Ends the wait of env_work_await() early. The pool sets it for the duration of the wait. */
    void (*interrupt)(struct env_work *w);
    /* env_work_queue_fairly() sets this and `ns`; it is NULL for other work. */
    void (*start_next)(struct client_env *env, const struct env_work *ended);
    char ns[NAME_MAX_LENGTH + 1];
    void (*run)(struct env_work *w);
    void (*done)(struct env_work *w, struct client_env *env);
    /* Optional. Called on the event loop when the client is stopping, to cut `run` short. */
    void (*cancel)(struct env_work *w);
    /* Optional. Called on the event loop just before work in a lane is handed to a thread. */
    void (*prepare)(struct env_work *w);
};
/* Call this from `run` and return, to have `run` called again when `fd` is readable or the
 * monotonic `deadline` has passed. `fd` may be -1, and `run` may be called early. Meanwhile the
 * work keeps its place in its lane and holds no thread. If the client is destroyed, `done` is
 * called instead. */
static inline void env_work_await(struct env_work *w, int fd, nsec_t deadline)
{
    w->await.fd = fd;
    w->await.timeout_ms = (uint64_t)(MAX(deadline - now_mono(), 0) / NSEC_MSEC) + 1;
}
/* Calls `cancel` of all pending work. */
void env_works_cancel(struct client_env *env);
/* Hands work to the thread pool at once, bypassing the lanes. */
void env_work_queue(struct client_env *env, struct env_work *w);
/* Queues work in `w->lane`. The work waits while namespace `ns`, or the lane as a whole, is at its
 * concurrency limit. */
void env_work_queue_fairly(struct client_env *env, struct env_work *w, const char *ns);
/* Moves work that still waits in a lane to the front of its namespace's queue. */
void env_work_prioritize(struct env_work *w);
/* The pool calls this on the event loop after `run`. It starts waiting work, then calls `done`. */
static inline void env_work_finish(struct env_work *w)
{
    struct client_env *env = w->env;
    list_del(&w->node);
    if (env && w->start_next)
        w->start_next(env, w);
    w->done(w, env);
    if (env)
        env->ops->work_done(env);
}
/* Detaches all pending work when the client is destroyed. Each `done` receives a NULL `env`. */
void env_works_detach(struct client_env *env);
/* Removes a directory tree in the background, if it exists. Takes ownership of `path`, which may be
 * NULL. */
void env_remove_later(struct client_env *env, char *path);
/* Works like env_remove_later(), but through LANE_TREES, for a tree whose size depends on a job in
 * namespace `ns`. `ns` may be NULL. */
void env_remove_fairly(struct client_env *env, char *path, const char *ns);
/* Stops `unit` and, once it is gone, removes the tree like env_remove_later(). */
void env_remove_after(struct client_env *env, const char *unit, char *path);
