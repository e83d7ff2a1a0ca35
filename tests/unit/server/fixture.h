// SPDX-License-Identifier: Apache-2.0
/* Small objects for tests of the server, all in one arena, and a state to apply commands to. */
#pragma once
#include "rpc/authorize.h"
#include "server/apply/fsm.h"
#include "tests/support/server/venv.h"

#define NOW (INT64_C(1700000000) * NSEC_SEC)

struct fx {
    struct arena *a;
    struct state *st;
    struct snap *snap; /* of the last fx_snap() */
    uint64_t index;
    struct fsm_result *r; /* of the last fx_apply() */
};
struct server;
/* Gives the server its components, and options and settings that the test can change. */
void fx_server(struct arena *a, struct server *s);
#define OPTIONS(server) ((struct server_options *)(server).o)
#define SETTINGS(server) ((struct server_settings *)(server).settings)
/* Puts the server's gate before the methods of s->rpc, as the agent does. */
void fx_guard(struct server *s, struct rpc_authorizer *gate);

int fx_setup(void **state);
int fx_teardown(void **state);

struct uuid fx_id(unsigned kind, unsigned n);
/* A service job with a group "g" of one task: 500 MHz, 256 MB, 100 MB of disk. */
struct job *fx_job(struct fx *f, const char *id, int64_t count);
/* Ready, with raw_exec; 1000 MHz, 1024 MB, 1000 MB of disk. */
struct node *fx_node(struct fx *f, unsigned n);
/* Gives the node the device "acme/gpu/x" with the ID "gpu-0", and returns the node. */
struct node *fx_with_gpu(struct fx *f, struct node *n, bool is_healthy);
struct evaluation *fx_eval(struct fx *f, unsigned n, const char *job);
/* job.g[index] as the placer would hand it in. */
struct allocation *fx_alloc(struct fx *f, unsigned n, const char *job, unsigned node, int index);
/* Gives a report the state of a task that has started. */
void fx_set_started(struct fx *f, struct allocation *report);

struct command *fx_command(struct fx *f, enum command_type type);
/* Goes through the binary form, as entries do. */
const struct fsm_result *fx_apply(struct fx *f, const struct command *c);
const struct snap *fx_snap(struct fx *f);
/* Registers, with evaluation `n`. */
void fx_add_job(struct fx *f, struct job *j, unsigned n);
void fx_add_node(struct fx *f, struct node *n);
/* The plan of a job's evaluation, which it completes. */
struct command *fx_plan(struct fx *f, unsigned eval, const char *job);
/* Returns the command with which a drain gives batch work up at its deadline. */
struct command *fx_drain_deadline(struct fx *f, struct uuid alloc);
