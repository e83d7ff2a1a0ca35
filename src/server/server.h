// SPDX-License-Identifier: Apache-2.0
/* A server: the replicated state, its scheduling and the methods other parts call. Everything here
 * runs on the core loop; reads run on the caller's thread from a snapshot. */
#pragma once
#include <uv.h>

#include "base/metric.h"
#include "model/cluster.h"
#include "rpc/wire.h"
#include "server/settings.h"

struct job;
struct server;

/* server { client_introduction { enforcement } }: who brings none is let in, is let in with a
 * warning, is refused. */
enum introduction { INTRODUCTION_NONE, INTRODUCTION_WARN, INTRODUCTION_STRICT };
extern const struct enum_def introduction_texts;

/* The server borrows this struct and everything that it points to. */
struct server_options {
    const struct server_settings *settings; /* NULL selects the defaults. */
    const char *region, *datacenter, *name; /* borrowed for the server's lifetime */
    const char *data_dir;  /* raft's files live below; NULL: memory only, and no other server */
    const char *rpc_addr;  /* "ip:port", told to clients and other servers */
    const char *http_addr; /* The advertised address of the HTTP API, for joining machines. */
    bool uses_tls, renews_certificate; /* These are the settings tls.rpc and tls.auto_renew. */
    struct net *net;
    struct rpc_wire *wire; /* to other agents; outlives the server's closing */
    /* A first start begins a cluster once so many servers have met; 1: at once; 0: never, somebody
     * else's is joined. */
    int64_t bootstrap_expect;
    struct strs join; /* where other servers may be: "host" or "host:port" */
    struct {
        const char *bind;      /* numeric */
        const char *advertise; /* "ip:port" */
        uint16_t port;         /* 0: gossip is kept out */
        const char *encrypt;   /* base64; the first key of a new keyring; NULL: none */
    } gossip;
    struct autopilot_config autopilot; /* of a new cluster; all zero: the defaults */
    struct scheduler_config scheduler; /* likewise */
    int64_t job_max_source_size;
    /* Adds what clients would refuse of a job and what they lack for it. Any thread, -ENOMEM. NULL:
     * jobs are judged by their own rules alone. */
    int (*check_job)(struct arena *a, const struct job *j, struct strs *errors,
                     struct strs *warnings);
    const char *version, *release; /* agent/version.h */
    bool acl;                      /* who calls needs a token */
    nsec_t token_min_ttl, token_max_ttl;
    const char *replication_token;    /* of that region, to copy them; or NULL */
    const char *authoritative_region; /* where policies and global tokens are made; NULL: here */
    int32_t introduction;             /* enum introduction, for nodes that are not known yet */
    const struct identity *consul_identity; /* of tasks with a consul block; NULL: none is given */
    struct objs vault_identities; /* identity: "vault_<cluster>" of each Vault that jobs may use */
};

/* Opens log and state and registers the methods in `rpc`. */
int server_new(uv_loop_t *loop, struct rpc_table *rpc, const struct server_options *o,
               struct server **ret, struct err *err);
/* From now on calls go to who can answer them: the leader, a client agent. */
void server_route(struct server *s, struct rpc_wire *wire);
/* A connection for the log was accepted; fits net_take_cb. */
void server_take_raft(void *server, struct net_stream *s, const void *p, size_t n);
/* The client agent in this process. Before calls come from other threads. */
void server_set_local_node(struct server *s, const struct uuid *id);
/* The same methods without a server: for agents that ask one. */
void server_declare_methods(struct rpc_table *rpc);
/* Before closing: lets another server lead, if this one does; `for_good`: and ends its membership.
 * Calls back when that has happened or cannot. */
void server_leave(struct server *s, bool for_good, void (*done_cb)(void *ctx), void *ctx);
/* Ends controllers and the log, then calls closed_cb from the loop; the server is freed. Nothing is
 * sent to other agents any more when this returns. */
void server_close(struct server *s, void (*closed_cb)(void *ctx), void *ctx);
bool server_is_leader(const struct server *s);
bool server_knows_leader(const struct server *s);
/* Each returns a warning for the unit's status, or NULL. The first is about servers of another
 * cluster, the second about the last scheduled snapshot. It is valid until the loop continues. */
const char *server_cluster_warning(const struct server *s);
const char *server_snapshot_warning(const struct server *s);
/* Another server of the region was reached. */
bool server_has_met_others(const struct server *s);
/* Of this region, for clients. -ENOMEM. */
int server_addresses(const struct server *s, struct arena *a, struct strs *ret);
/* For agent-info: section -> key -> text. In `a`. */
int server_info(struct server *s, struct arena *a, struct val *ret);

/* Figures of the server and its jobs; children: also of those that another job has started. Any
 * thread. */
void server_metrics(struct server *s, bool children, metric_cb cb, void *ctx);
