// SPDX-License-Identifier: Apache-2.0
/* A server with the methods of volumes, whose nodes are a mock. */
#pragma once
#include "server/volumes/volume_work.h"
#include "tests/unit/server/served.h"

/* What the node was asked, and how it answers. */
extern struct mock_node {
    int code;
    const char *text;
    const char *fails; /* only this method; NULL: all */
    int successes;     /* So many such calls succeed first. */
    const char *path;
    char asked[2000]; /* "Create Delete " */
    struct uuid last;
    char snapshots[200];                               /* that it was asked about */
    void (*act)(struct srv *x, struct rpc_call *call); /* If set, it answers instead. */
    bool silent;
    int64_t inode;
    bool creates_marker;
    struct rpc_call *held;
    char move_token[128]; /* The last one that a node was given. */
} node;

int open_srv(void **state);
/* From here on entries are the server's. */
void begin(struct srv *x);
void settle(struct srv *x);
struct node *maker(struct fx *f, unsigned n);
/* The node tells that it has the volume. */
void report(struct srv *x, unsigned n, const struct uuid *id, const char *name);
void invoke(struct srv *x, struct rpc_call *call);
void create(struct srv *x, const char *name, const struct uuid *id, int64_t min);
void about(struct srv *x, const char *method, const struct uuid *id, bool force);
const struct volume *stored(struct srv *x);
/* With a group that wants the volume "data". */
struct volume_request *ask_for_data(struct fx *f, struct job *j);
/* A turn of the loop, where the duty's findings are posted to. */
void turn(struct srv *x);
void lead(struct srv *x);
