// SPDX-License-Identifier: Apache-2.0
#pragma once
#include <pthread.h>

#include "agent/agent.h"
#include "agent/token_cache.h"
#include "base/hash.h"
#include "client/client.h"
#include "http/server.h"
#include "net/dispatch.h"
#include "rpc/authorize.h"
#include "rpc/messages.h"
#include "server/server.h"
#include "systemd/notify.h"
#include "systemd/shutdown_lock.h"

/* access.c */
struct agent_access {
    struct rpc_authorizer gate;
    struct token_cache callers;
};

struct agent {
    uv_loop_t *loop;
    const struct agent_config *config; /* what it was started with */
    const struct agent_config *now;    /* the same after reloads */
    struct arena *arena, *now_arena;   /* now_arena NULL: never reloaded */
    struct rpc_table *rpc;
    struct net *net;
    struct agent_metrics *metrics;
    struct server_options server_options;
    struct tls_config *tls; /* for RPC, HTTP and the servers' log alike; NULL: none */
    struct rpc_wire *wire;  /* to other agents */
    struct net_dispatcher *dispatcher;
    struct net_listener *rpc_listener; /* a server's */
    struct server *server;
    struct client *client;
    struct http_server *http;
    struct notify_watchdog *watchdog;
    struct agent_access access;
    struct agent_audit *audit;           /* NULL: none */
    struct agent_entrance *entrance;     /* NULL: it does not matter who calls */
    struct agent_consul *consul;         /* NULL: there is none */
    struct renewal *renewal;             /* NULL without tls.auto_renew. */
    struct shutdown_lock *shutdown_lock; /* NULL: a reboot does not concern us */
    struct strs http_addresses;          /* where the API listens */
    const char *http_addr, *rpc_addr;    /* what others are told */
    const char *http_local_addr;         /* The HTTP address without the `advertise` block. */
    const char *open_address; /* of the API, open to everybody on other machines; or NULL */
    char status[1024];        /* for `systemctl status`, warnings included */
    struct net_tick tick;     /* keeps it true */
    nsec_t leader_seen;       /* monotonic, by its server */
    nsec_t reminded;          /* likewise, of certificates that end */
    struct uuid node_id;      /* of the client; zero: none */
    int lock_fd;
    nsec_t started;
    bool stopping, joined, gave_up; /* joined: no longer looks for its first server */
};

/* Connections to other agents; then, once the methods are there, from them. */
int agent_start_wire(struct agent *a, struct err *err);
int agent_listen_rpc(struct agent *a, struct err *err);
void agent_stop_wire(struct agent *a);
/* Reads certificates again. */
int agent_reload_tls(struct agent *a, const struct agent_config *c, struct err *err);
struct tls_options agent_tls_options(const struct agent_config *c);
/* Certificates that end within 30 days or have ended, as part of a sentence; or nothing. */
void agent_describe_certificates(struct agent *a, nsec_t now, struct buf *b);
void agent_warn_of_certificates(struct agent *a, nsec_t now); /* in the log */
void agent_certificate_metrics(struct agent *a, nsec_t now, metric_cb cb, void *ctx);

/* From now on the gate looks at every call. */
void agent_guard(struct agent *a);

/* Fills `status`, and keeps systemd informed. */
void agent_watch_status(struct agent *a);
void agent_look_at_status(struct agent *a);
/* vault.c: what clients need to reach each, and what servers sign for tasks: vault_config,
 * identity. -ENOMEM. */
int agent_vaults(struct arena *a, const struct agent_config *c, struct objs *ret);
int agent_vault_identities(struct arena *a, const struct agent_config *c, struct objs *ret);
/* consul.c: after the parts that it tells Consul of. -ENOMEM. */
struct agent_keys; /* consul_keys.c */
struct agent_keys *agent_keys_new(struct agent *a,
                                  struct consul *consul); /* NULL: memory, or bad */
void agent_keys_stop(struct agent_keys *k); /* accepts NULL; the agent's arena owns it */
void agent_keys_look(struct agent_keys *k, nsec_t now); /* every second; accepts NULL */
int agent_consul_start(struct agent *a);
void agent_consul_stop(struct agent *a);
/* It is not there any more for who asks Consul. */
void agent_consul_leave(struct agent *a, void (*left)(void *agent));
void agent_consul_look(struct agent *a, nsec_t now); /* every second */
struct consul_config agent_consul_config(const struct agent_config *c);
/* Of tasks with a consul block, as the servers give it; NULL: none, or memory is short. */
const struct identity *agent_consul_identity(struct arena *a, const struct agent_config *c);
/* peer_check.c: after the table, before anybody can call. Warns of doors that are open. -ENOMEM. */
int agent_watch_entrance(struct agent *a);
/* Where the kernel has tasks: what tells them from other callers on this machine. */
struct cgroup_tree agent_cgroups(void);
/* audit.c. The log is there before the API, and as long as that. */
int agent_start_audit(struct agent *a, struct err *err);
const struct http_auditor *agent_auditor(const struct agent *a); /* NULL: there is none */
/* audit_calls.c: changes that other agents bring are in it, too. -ENOMEM. */
int agent_audit_calls(struct agent *a);
void agent_reopen_audit(struct agent *a); /* its files may have been moved away */
void agent_stop_audit(struct agent *a);
/* A server's connection for the log: may it be one? */
void agent_take_raft(void *agent, struct net_stream *s, const void *p, size_t n);
/* joining.c: every second; ends the agent when it has looked long enough. */
void agent_look_for_servers(struct agent *a, nsec_t now);
/* Agent.*, registered in the table. */
void agent_register_methods(struct agent *a);
/* metrics.c: after the wire; stopped before it. */
int agent_start_metrics(struct agent *a);
void agent_stop_metrics(struct agent *a);
void agent_handle_metrics(void *impl, struct rpc_call *call);
void agent_monitor(void *impl, struct rpc_call *call, struct rpc_stream *to);
void agent_handle_host(void *impl, struct rpc_call *call);
/* Hands the settings that can change to who uses them. */
void agent_apply_live(struct agent *a);
