// SPDX-License-Identifier: Apache-2.0
/* A test fixture for the HostVolume.* methods: a server (served.h) whose calls to nodes go to a
 * mock. A test configures the global `node`, makes calls, and then checks the result in x->code and
 * x->text and the calls that the mock has recorded. */
#pragma once
#include "server/volumes/volume_work.h"
#include "tests/unit/server/served.h"

/* Controls the mock's responses and records its calls. Calls fail with `code` and `text` unless
 * `code` is 0. With `silent`, a call gets no response and is stored in `held`. */
extern struct mock_node {
    int code;
    const char *text;
    const char *fails; /* The only method that fails, or NULL for all. */
    int successes;     /* The number of such calls that succeed first. */
    const char *path;
    char calls[2000]; /* The methods called so far, as in "Create Delete ". */
    struct uuid last;
    char snapshots[200];                               /* The snapshot names in those calls. */
    void (*act)(struct srv *x, struct rpc_call *call); /* Replaces the handler if set. */
    bool silent;
    int64_t inode;
    bool creates_marker;
    struct strs on_disk[2]; /* Unless it is empty, node 1 or 2 lists these snapshots. */
    struct rpc_call *held;
    char move_token[128]; /* The last token that a node received. */
} node;

/* Creates the server and resets the mock. This is a cmocka setup function. */
int open_srv(void **state);
/* Call this after changing the state directly, so that the server continues from that log index. */
void sync_index(struct srv *x);
/* Runs the server until its pending log entries are applied. */
void settle(struct srv *x);
/* Returns node number `n` with the attributes that allow it to create volumes. */
struct node *volume_node(struct fx *f, unsigned n);
/* Registers node number `n` as having the volume. */
void report_volume(struct srv *x, unsigned n, const struct uuid *id, const char *name);
/* Runs the call and stores its result in `x`. x->code is -1 while the call is pending. */
void invoke(struct srv *x, struct rpc_call *call);
void create_volume(struct srv *x, const char *name, const struct uuid *id, int64_t min);
/* Calls a method that takes a volume_args. */
void call_on_volume(struct srv *x, const char *method, const struct uuid *id, bool force);
/* Returns the first volume in the state, or NULL. */
const struct volume *stored_volume(struct srv *x);
/* Adds a request for the volume "data" to the job's first group. */
struct volume_request *request_data_volume(struct fx *f, struct job *j);
/* Runs the callbacks that the volume controller has posted to the event loop. */
void run_posted(struct srv *x);
/* Runs the leader's volume controller for a few iterations. */
void run_controller(struct srv *x);
