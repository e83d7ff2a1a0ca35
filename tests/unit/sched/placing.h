// SPDX-License-Identifier: Apache-2.0
/* A fleet, a job and a placer for tests, which ask for places and look at what comes. */
#pragma once
#include "fixture.h"
#include "model/device.h"
#include "sched/place/placer.h"

#define NODES_MAX 512

struct world {
    struct arena *a;
    struct job *job;
    struct node *nodes[NODES_MAX];
    unsigned n_nodes;
    struct fx_state state; /* It has the volumes and the claims on them. */
    struct ledger *ledger;
    struct placer *placer;
    struct evaluation eval;
    struct place_request requests[3000];
    size_t n_requests;
    struct stop_request stops[16];
    size_t n_stops;
    struct place_result *r;
    struct err err;
    uint64_t serial;
    struct budget_cancel cancel;
    bool empty_first, may_preempt;
};

struct world *world_new(unsigned n_nodes, int64_t count);
void world_done(struct world **w);
struct network_resource *network(struct world *w);
void port(struct world *w, struct objs *to, const char *label, int64_t value, int64_t map_to);
/* Adds healthy instances of "nvidia/gpu/MODEL", whose IDs are MODEL-0, MODEL-1 and so on. */
struct device_group *add_gpus(struct world *w, unsigned node, const char *model, size_t n);
struct resources *first_task_resources(const struct world *w);
struct requested_device *request_device(struct world *w, const char *name, int64_t count);
void add_cores(struct world *w, unsigned node, size_t n);
void feed(struct world *w);
struct place_request *ask(struct world *w, const char *name);
void ask_count(struct world *w, int64_t n);
int place_from(struct world *w, size_t first, bool dry);
void place(struct world *w);
struct allocation *placed(const struct world *w, size_t i);
unsigned node_of(const struct allocation *x);
struct alloc_metric *failure(const struct world *w);
int64_t number(const struct imap *m, const char *key);
#define WORLD(name, n_nodes, count)                                                                \
    __attribute__((cleanup(world_done))) struct world *name = world_new(n_nodes, count)
