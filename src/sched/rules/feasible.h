// SPDX-License-Identifier: Apache-2.0
/* Which nodes a task group may run on, compiled once per (job version, group). What the computed
 * class decides (datacenter, pool, drivers, constraints without `unique`) is asked once per class;
 * the rest (unique constraints, host volumes, network modes) per node. */
#pragma once
#include "base/err.h"
#include "model/job.h"
#include "model/constraint.h"
#include "sched/rules/device_match.h"

/* Results of the checks; reasons count up from FEAS_REASONS. */
/* other pool, other datacenter: no candidate at all */
enum { FEAS_OK = 0, FEAS_OTHER_POOL = 1, FEAS_OTHER_DC = 2, FEAS_REASONS = 3 };

#define FEAS_NO_VOLUMES "missing compatible host volumes"

struct distinct_property {
    struct target target;
    const char *attribute;
    int64_t allowed;
    bool whole_job; /* counts all groups of the job */
};

struct feasible {
    struct arena *arena;
    struct budget *budget;
    const struct job *job; /* borrowed: strings and groups */
    const struct task_group *group;
    struct compiled *by_class, *by_node; /* constraints */
    size_t n_by_class, n_by_node;
    struct strs drivers; /* It has each driver of the tasks once. */
    struct device_asks devices;
    struct weighted_rule *affinities;
    size_t n_affinities;
    struct distinct_property *distinct;
    size_t n_distinct;
    bool distinct_hosts_job, distinct_hosts_group;
    struct objs networks;      /* network_resource: the group's, then its tasks' */
    struct objs bound_ports;   /* These ports name a host network other than the default one. */
    struct omap host_networks; /* The target of each `host_network` that is a reference. */
    bool escaped;              /* a constraint names something unique */
    bool needs_node;           /* feasible_node() can say no */
    bool ignores_volumes;      /* The caller sets this if it checks the host volumes itself. */
    const char **reasons;      /* texts of metrics.constraint_filtered; index = result */
    size_t n_reasons;
};

/* Borrows the job, which must outlive the result. Returns 0 or -ENOMEM. All work is charged to
 * `budget` (constraint_budget()), which is borrowed too. Once that is used up this returns -E2BIG,
 * and checks give wrong results. */
int feasible_new(const struct job *j, const struct task_group *g, struct budget *budget,
                 struct err *err, struct feasible **ret);
struct feasible *feasible_free(struct feasible *f);

/* Is the node in one of the job's datacenters and in its pool? */
bool job_targets(const struct job *j, const struct node *n);
/* Returns the steps that job_targets() costs. */
uint64_t job_targets_steps(const struct job *j);
/* Returns whether the node can run tasks of f->drivers.items[i]. */
bool feasible_has_driver(const struct feasible *f, size_t i, const struct node *n);
/* FEAS_OK, FEAS_OTHER_* or a reason. */
size_t feasible_class(const struct feasible *f, const struct node *n);
size_t feasible_node(const struct feasible *f, const struct node *n);
/* Both, and it has each property that is to be distinct: all that no other allocation changes. */
bool feasible_here(const struct feasible *f, const struct node *n);
/* Returns whether the group could run on the node if its volumes were there. */
bool feasible_given_volumes(const struct feasible *f, const struct node *n);
/* Two groups with the same signature get the same feasible_class() from every node. All
 * namespaces share those results, so it is a cryptographic digest. Returns 0 or -ENOMEM. */
int feasible_signature(const struct feasible *f, uint64_t ret[2]);
/* sum(weight of what matches) / sum(|weight|); 0 without affinities. */
double feasible_affinity(const struct feasible *f, const struct node *n);
/* Returns the host network that a port's `host_network` names on this node, or NULL if it refers to
 * a value that the node does not have. */
const char *feasible_host_network(const struct feasible *f, const struct node *n, const char *text,
                                  struct uuid_text *scratch);
/* Returns the address that a port with this `host_network` gets on the node, or NULL. */
const char *feasible_address(const struct feasible *f, const struct node *n, const char *network);
