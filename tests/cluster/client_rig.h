// SPDX-License-Identifier: Apache-2.0
/* A client agent against servers played by the test, in one process on one loop. */
#pragma once
#include <uv.h>

#include "client/client.h"
#include "rpc/messages.h"

#define CHECK(cond, ...)                                                                           \
    do {                                                                                           \
        if (!(cond)) {                                                                             \
            fprintf(stderr, "  %s:%d: %s: ", __FILE__, __LINE__, #cond);                           \
            fprintf(stderr, __VA_ARGS__);                                                          \
            fputc('\n', stderr);                                                                   \
            rig_failed = true;                                                                     \
        }                                                                                          \
    } while (0)

extern bool rig_failed;

#define RIG_ALLOCS 256

/* What the played servers hold. */
struct rig_alloc {
    struct arena *arena;
    struct allocation *alloc; /* with job */
    bool forgotten;
    struct arena *seen_arena; /* the last the client said */
    struct allocation *seen;
    unsigned n_reports;
};

struct client_rig {
    uv_loop_t loop;
    uv_timer_t deadline;
    struct rpc_table *rpc;
    struct client *client;
    struct client_config config;
    struct rig_alloc allocs[RIG_ALLOCS];
    size_t n_allocs;
    uint64_t index;
    struct rpc_call *waiting; /* a blocked Node.GetClientAllocs */
    struct rpc_call *report;  /* the first Node.UpdateAlloc since `hold_report`, not answered */
    bool hold_report;
    unsigned n_registered, n_heartbeats;
    struct uuid node_id;
    int32_t registered_status; /* what the node said of itself the last time */
    bool server_down, stopped;
    const char *only;
    unsigned cycles; /* starts and stops that must leave nothing */
    unsigned n_run, n_failed;
};

void rig_open(struct client_rig *r, int argc, char **argv);
int rig_close(struct client_rig *r);
void rig_run(struct client_rig *r, const char *name, void (*test)(struct client_rig *r));
void run_artifact_tests(struct client_rig *rig);
void run_clean_tests(struct client_rig *rig);
#define RUN(rig, test) rig_run(rig, #test, test)

void run_return_tests(struct client_rig *rig);

/* Agent life. rig_agent_stop leaves everything running, as a killed agent does. */
void rig_agent_start(struct client_rig *r);
void rig_agent_stop(struct client_rig *r);

/* A batch or service allocation with one raw_exec task "web" of `sh -c script`; not handed over
 * yet, so the test may change it. */
struct rig_alloc *rig_alloc_new(struct client_rig *r, int32_t type, const char *script);
struct task *rig_task(struct rig_alloc *a);
struct task *rig_add_task(struct rig_alloc *a, const char *name, const char *script);
/* The servers hold it (again): the client will see it. */
void rig_put(struct client_rig *r, struct rig_alloc *a);
void rig_stop_alloc(struct client_rig *r, struct rig_alloc *a);
void rig_forget(struct client_rig *r, struct rig_alloc *a);

/* Takes the report that was held, as if it had just come. */
void rig_take_report(struct client_rig *r);

/* Waits until the client reported that status; 60 s at most. */
void rig_wait_status(struct client_rig *r, struct rig_alloc *a, int32_t status);
void rig_wait_gone(struct client_rig *r, struct rig_alloc *a);
/* Runs the loop until the file exists (or is gone). */
void rig_wait_file(struct client_rig *r, const char *path, bool exists);
void rig_wait_text(struct client_rig *r, const char *path, const char *text);
/* Until the disk has what the client knows of it now. */
void rig_wait_recorded(struct client_rig *r, struct rig_alloc *a);
/* Runs the loop for that long: only to show that something does NOT happen. */
void rig_linger(struct client_rig *r, unsigned ms);
const struct task_state *rig_state(struct rig_alloc *a, const char *task);
/* "Received|Task Setup|Started|Terminated" */
const char *rig_events(struct rig_alloc *a, const char *task);
/* The last event of that type of task "web", as it is shown; "(none)". */
const char *rig_shown(struct rig_alloc *a, const char *type);
struct artifact *rig_artifact(struct rig_alloc *a, const char *source);
void rig_shell(const char *script); /* must succeed */
/* Its exit status: a question about the host. */
int rig_ask(const char *script);
/* Waits for the answer; call->code. */
int rig_invoke(struct client_rig *r, struct rpc_call *call);
/* Forgets the newest n allocations of the rig's own, which the client has forgotten already. */
void rig_drop(struct client_rig *r, size_t n);
const char *rig_path(struct client_rig *r, struct rig_alloc *a, const char *rest);
