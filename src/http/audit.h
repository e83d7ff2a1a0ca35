// SPDX-License-Identifier: Apache-2.0
/* What an audit log is told of a request: when it has come, and when it is answered. */
#pragma once
#include "base/uuid.h"
#include "rpc/entrance.h"

struct http_event {
    struct uuid id;        /* of the request: both events have it */
    bool complete;         /* it is answered */
    const char *operation; /* "PUT" */
    const char *endpoint;  /* the path; what follows "?" may hold what nobody is to see */
    const char *user_agent, *ns;
    const char *method;             /* "Job.Register"; NULL: the request reaches none */
    const char *object;             /* what it is about, as far as the request says; or NULL */
    const char *token;              /* only to look up whose it is */
    const struct rpc_visitor *from; /* NULL: it is answered */
    struct arena *arena;            /* of the request, ... */
    void *own;                      /* ... for what the auditor found out at its begin */
    const char *who;                /* as the gate knows the caller; or NULL */
    int status;                     /* of the answer */
    const char *error;              /* its text; or NULL */
};

struct http_auditor {
    void *ctx;
    /* On one of the library's threads, which may wait, or the loop's. False: the request must not
     * go on without the event, which could not be written. */
    bool (*note)(void *ctx, const struct http_event *e);
};
