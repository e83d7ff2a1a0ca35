// SPDX-License-Identifier: Apache-2.0
/* The choices that setup.hcl records for one machine, and their conversion to and from that file. A
 * later run starts from the recorded plan, so omitted flags change nothing. The functions are pure,
 * and results are allocated in `a`. */
#pragma once
#include "agent/config.h"

/* A NULL string leaves the setting to the other configuration files. */
struct setup_plan {
    bool server, no_client, omit_critical_services;
    const char *name, *region, *datacenter, *node_pool;
    const char *advertise, *bind; /* IP addresses. Without `bind`, the agent listens on all. */
    const char *gossip_key;
    struct strs servers; /* The RPC addresses to join. */
    struct strs names;   /* tls.additional_names */
};

/* Returns `bind`, or the wildcard of the advertised address family. */
const char *setup_plan_bind_address(const struct setup_plan *p);
/* Returns the text of setup.hcl. */
const char *setup_plan_render(struct arena *a, const struct setup_plan *p);
/* Reverses setup_plan_render(), from a configuration that has read only that text. */
struct setup_plan setup_plan_of(struct arena *a, const struct agent_config *own);
/* Returns the configuration under which a first server is initialized. No other machine can reach
 * it, so nobody else can bootstrap its ACLs. */
const char *setup_plan_render_staging(struct arena *a, const struct setup_plan *p,
                                      bool pause_client);

/* Returns -EINVAL, and names the setting and its place, if the configuration belongs to a cluster
 * that was set up by hand. */
int setup_check_standalone(const struct agent_config *c, struct err *err);
/* Returns -EINVAL, and names the setting and its place, if another file overrides a setting of
 * `own` that is new or has changed since `old`. Overrides that the operator added later are
 * respected. */
int setup_check_overrides(const struct agent_config *old, const struct agent_config *own,
                          const struct agent_config *all, struct err *err);
