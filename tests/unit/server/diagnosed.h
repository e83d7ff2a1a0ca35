// SPDX-License-Identifier: Apache-2.0
/* A fixture for tests of diagnoses. It runs the real scheduler on one node of 1000 MHz and 1024
 * MiB, and the test plays the clients. All functions work on one global cluster. */
#pragma once
#include "diagnosis/diagnosis.h"
#include "tests/unit/cmocka_all.h"
#include "tests/unit/server/leader.h"

#define BATCH "type = \"batch\""
#define SYSTEM "type = \"system\"\n"
#define NO_RESCHEDULE "reschedule {\nattempts = 0\nunlimited = false\n}"
#define PORT "network {\nport \"p\" { static = 80 }\n}\n"
#define CRASH "Started,Terminated,Restarting,"
#define LAST_CRASH "Started,Terminated,Not Restarting"

extern struct leader cluster;

int cluster_setup(void **state);
int cluster_teardown(void **state);
#define CLUSTER_TEST(name) cmocka_unit_test_setup_teardown(name, cluster_setup, cluster_teardown)

void pass_seconds(int64_t seconds);
/* Applies the command in the name of token "ann", and lets the scheduler respond. */
void apply(struct command *c);
void apply_with_eval(struct command *c, const char *id);
void add_node(struct node *n);
void set_node_status(unsigned n, int32_t status);
void set_node_down(unsigned n);
void drain_node(unsigned n);
void configure_preemption(struct preemption_config p);
/* Submits a job with group "g" and task "t" of 100 MHz. The texts are HCL. */
void submit(const char *id, const char *in_job, const char *in_group, int memory);
void submit_with_resources(const char *id, const char *in_job, const char *in_group,
                           const char *resources);
/* Submits such a job, and reports its allocation as healthy. */
void deploy(const char *id, const char *in_job, const char *in_group);
/* Dispatches job "web". */
void dispatch(const char *child);
void dispatch_with(const char *child, struct dispatch with);
/* Fails the deployment of job "web" for missing its progress deadline. */
void fail_deployment(bool reverts);
void stop_job(const char *id, bool purge);
const struct allocation *newest_alloc(const char *id);
/* Builds a report on the job's newest allocation. `events` lists types such as
 * "Started,Terminated", which are `gap` seconds apart and end now. The task exits with code 3. */
struct allocation *report_of(const char *id, enum alloc_client status, const char *events, int gap);
void send_report(struct allocation *report);
/* Reserves room for the first instance of the job. If `r` is NULL, it is what the group needs. */
void reserve_node(unsigned n, const char *id, struct allocated_resources *r);
/* Runs `nomad system gc`. */
void collect_garbage(void);

struct diagnoser *diagnoser(void);
/* These return "HEALTH: SUMMARY". */
const char *why_job(const char *id);
const char *why_node(unsigned n);
/* Returns the evidence of the job's first cause. */
const char *evidence_of_job(const char *id);
#define assert_matches(text, pattern) check_match((text), (pattern), __LINE__)
void check_match(const char *text, const char *glob, int line);
