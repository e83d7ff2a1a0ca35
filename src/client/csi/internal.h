// SPDX-License-Identifier: Apache-2.0
/* Connects the parts of the CSI manager. A response only records its result and wakes the manager,
 * whose pass then compares the node with its claims and starts whatever is due. */
#pragma once
#include "client/csi/manager.h"
#include "rpc/messages_csi.h"

/* A list of claims allows calls for this long after it was requested. */
#define CSI_FRESH_FOR (5 * NSEC_SEC)
/* An instance that takes over from another one first waits for this long. */
#define CSI_HANDOVER_DELAY (CSI_FRESH_FOR + NSEC_SEC)

/* This is the latest list of the claims for one role of this node. */
struct csi_feed {
    struct csi_manager *manager;
    enum csi_role role;
    struct arena *arena;     /* It is NULL before the first response. */
    struct objs assignments; /* Each is a csi_assignment. They are ordered by the claims' IDs. */
    bool *is_reported;       /* It has one entry for each assignment. */
    uint64_t index;
    nsec_t sent_at, fresh_until, retry_at; /* All times of this module are monotonic. */
    unsigned failures;
    struct rpc_call *query, *report;
    bool must_refresh, is_blocking;
};

struct csi_manager {
    struct client_env *env;
    const struct csi_manager_ops *ops;
    struct arena *arena;
    const char *boot_id;
    struct client_timer *timer;
    nsec_t timer_at;         /* It is 0 if the timer is not set. */
    client_timer_cb pass_cb; /* It is NULL until the manager is started. */
    bool has_had_plugin, have_instances_changed;
    uint64_t recoveries; /* It counts how often an instance has become healthy. */
    struct list instances, calls, user_calls, mounts, attachments;
    struct map mounts_by_claim;
    struct csi_feed feeds[CSI_ROLES];
};

/* --- calls.c --- */

/* Has the pass run at this time or earlier. Each pass has to request the next one again. */
void csi_wake_at(struct csi_manager *m, nsec_t at);

/* This is the back-off of one step. */
struct csi_retry {
    char *failure; /* It is allocated, or NULL after a success. */
    unsigned failures;
    nsec_t at;
    uint64_t recoveries; /* These two describe the conditions of the last attempt. */
    int64_t volume_time;
};
/* `code` is an enum grpc_code. */
void csi_retry_fail(struct csi_retry *r, const struct csi_claim *c, int32_t code, const char *text);
void csi_retry_clear(struct csi_retry *r);
/* If this returns false, the manager wakes up in time. A recovered plugin or a change of the
 * volume, which may be NULL, ends the back-off. */
bool csi_retry_is_due(struct csi_manager *m, struct csi_retry *r, const struct csi_volume *v);

struct csi_local_instance {
    struct list node;
    struct csi_manager *manager;
    struct arena *arena;
    struct csi_instance_spec spec;
    struct csi_connection *connection;
    struct csi_instance info; /* It has the members of both roles, and no description. */
    char *problem;            /* It is allocated, and NULL while the instance is healthy. */
    bool was_healthy, is_probing, expands_only_offline;
    size_t step; /* This is the position in the series of calls that examine it. */
    nsec_t probe_at, deadline;
    nsec_t chosen_at[CSI_ROLES]; /* The node has used it in that role since then, or it is 0. */
    unsigned failures;
};

/* The message of an error names the method and the code, and has none of the request's secrets. */
typedef void (*csi_call_cb)(void *ctx, const struct csi_response *response);
/* Returns whether a call for this volume is in flight, so that another one has to wait. */
bool csi_volume_is_busy(const struct csi_manager *m, const char *plugin_id, const char *volume_id);
/* `cb` runs exactly once, possibly before this returns, and the manager is woken afterwards. */
void csi_call_start(struct csi_local_instance *x, const struct csi_request *request, csi_call_cb cb,
                    void *ctx);
/* Closes the instance's connection, and fails its calls. */
void csi_calls_end(struct csi_local_instance *x);

/* This is a request for a claim with its storage. It lacks the paths, and `v` may be NULL. */
struct csi_claim_request {
    struct csi_request request;
    struct volume_capability capability;
    void *capabilities[1];
    struct mount_options options;
};
void csi_claim_request_init(struct csi_claim_request *r, enum csi_method method,
                            const struct csi_claim *c, const struct csi_volume *v);

/* --- instances.c --- */

/* Returns the healthy instance that serves the plugin, or NULL. */
struct csi_local_instance *csi_instances_find(const struct csi_manager *m, const char *plugin_id,
                                              enum csi_role role);
/* Returns whether this allocation's instance serves the plugin's mounts, or is about to. */
bool csi_instances_depend_on(const struct csi_manager *m, const char *plugin_id,
                             const struct uuid *alloc_id);
/* Returns when the chosen instance may take over a role from the node's others of its plugin,
 * which may still be working on a call whose response nobody awaits. */
nsec_t csi_instance_takes_over_at(const struct csi_local_instance *x, enum csi_role role);
void csi_instances_advance(struct csi_manager *m);
int csi_instances_describe(const struct csi_manager *m, struct arena *a, enum csi_role role,
                           struct omap *ret);

/* --- feed.c --- */

const struct csi_assignment *csi_feed_find(const struct csi_feed *f, const struct uuid *claim_id);
/* Returns whether the leader has just confirmed the list, and otherwise requests that. A node that
 * is cut off must not attach, detach or mount, because its claims may have moved on. */
bool csi_feed_is_fresh(struct csi_feed *f);
/* Returns whether there is a result of the claim's step, which it fills in. */
typedef bool (*csi_report_cb)(struct csi_manager *m, const struct csi_claim *c,
                              struct csi_report *report);
/* Keeps a query open, and sends the results that the list does not show yet. */
void csi_feed_advance(struct csi_feed *f, csi_report_cb cb);
void csi_feed_clear(struct csi_feed *f);

/* --- attachments.c --- */

void csi_attachments_advance(struct csi_manager *m);
bool csi_attachments_report(struct csi_manager *m, const struct csi_claim *c,
                            struct csi_report *report);
void csi_attachments_free(struct csi_manager *m);

/* --- mounts.c --- */

int csi_mounts_load(void *manager, const struct uuid *id, struct str bytes, struct err *err);
void csi_mounts_advance(struct csi_manager *m);
bool csi_mounts_report(struct csi_manager *m, const struct csi_claim *c, struct csi_report *report);
int csi_mounts_describe(const struct csi_manager *m, struct arena *a, struct objs *ret);
void csi_mounts_free(struct csi_manager *m);
