// SPDX-License-Identifier: Apache-2.0
/* Matches the `device` blocks of a task group with the devices of a node. The functions are pure.
 * Feasibility, the placer and the diagnosis all use them, and differ in which instances count as
 * free. As in Nomad, each block gets its instances from one group, and no two blocks share one. */
#pragma once
#include "model/constraint.h"
#include "model/device.h"

/* A constraint has the weight 0. */
struct weighted_rule {
    struct compiled c;
    int64_t weight;
};

enum numa_binding { NUMA_FREE, NUMA_PREFERRED, NUMA_REQUIRED };

struct device_ask {
    const struct requested_device *block;
    const struct task *task;
    size_t task_index;
    struct device_name name;
    struct weighted_rule *rules;
    size_t n_rules;
    enum numa_binding binding; /* It ties the instances to the NUMA node of the task's cores. */
    bool prefers_ids;          /* An affinity refers to ${device.ids}. */
};

struct device_asks {
    struct device_ask *items; /* They are in the order of the tasks. */
    size_t n;
    int64_t instances, weight; /* These sum up the counts, and the absolute weights. */
    bool requires_ids;         /* The class of a node does not decide whether it is feasible. */
    bool uses_numa;
    struct budget *budget;
};

/* Returns 0, -ENOMEM, or -E2BIG if the budget is used up. The caller clears `asks` in any case. */
int device_asks_compile(struct arena *a, struct budget *budget, const struct task_group *g,
                        struct device_asks *asks);
void device_asks_clear(struct device_asks *asks);

/* Returns the group's value of one side of a rule, or NULL if it has none. */
const char *device_target_value(const struct target *t, const struct device_group *g,
                                struct device_attribute_text *scratch);
/* Returns the first constraint that excludes the group, or NULL. The name is not checked. */
const struct compiled *device_ask_refusal(const struct device_ask *ask,
                                          const struct device_group *g);
bool device_ask_accepts_group(const struct device_ask *ask, const struct device_group *g);
/* Checks the constraints on ${device.ids}. */
bool device_ask_accepts_id(const struct device_ask *ask, const struct device_group *g,
                           const char *id);
/* Sums up the weights of the affinities that match the instance. */
int64_t device_ask_affinity(const struct device_ask *ask, const struct device_group *g,
                            const char *id);

/* The nodes with the fewest free cores come first. */
struct numa_supply {
    struct numa_cores {
        int64_t id, n_free;
    } nodes[64];
    size_t n;
};

/* An instance's position counts through all groups of the node. */
struct device_supply {
    struct objs groups;
    const bool *is_free;      /* It is indexed by position. NULL means that all are. */
    struct numa_supply *numa; /* NULL means that NUMA is ignored. The search changes it. */
};

struct device_choice {
    struct device_pick {
        const struct device_group *group;
        size_t first;      /* It is the position of the group's first instance. */
        int64_t numa_node; /* It is -1 if the block is not bound. */
    } picks[DEVICE_BLOCKS_MAX];
    uint8_t owners[DEVICE_INSTANCES_MAX]; /* Each is the index of a block plus 1, or 0. */
};

/* Finds instances for all blocks, of the groups that their affinities like best. It gives up after
 * a few thousand combinations of groups and NUMA nodes. `out` is also used as scratch space. */
bool devices_choose(const struct device_asks *asks, struct device_supply supply,
                    struct device_choice *out);
/* Returns whether the node would do if all its devices were free and healthy. */
bool devices_exist(const struct device_asks *asks, const struct node *n);
/* Returns how well a choice matches the affinities, from -1 to 1. */
double device_choice_score(const struct device_asks *asks, const struct device_choice *c);
