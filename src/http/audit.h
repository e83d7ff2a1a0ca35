// SPDX-License-Identifier: Apache-2.0
/* Declares the interface between the HTTP server and the audit log (agent/audit.h). The server
 * passes the same http_event to the auditor twice: when a request arrives, and when its response is
 * ready. The request's arena owns the event. */
#pragma once
#include "base/uuid.h"
#include "rpc/peer_check.h"

struct http_event {
    struct uuid id;        /* The request ID, which is the same in both stages. */
    bool complete;         /* Set in the second stage. */
    const char *operation; /* The HTTP method, such as "PUT". */
    const char *endpoint;  /* The path without the query, which may hold secrets. */
    const char *user_agent, *ns;
    const char *method;            /* The RPC method, such as "Job.Register", or NULL. */
    const char *object;            /* The name or ID of the object in the request, or NULL. */
    const char *token;             /* The secret, only for looking up its owner. */
    const struct rpc_origin *from; /* The connection, or NULL in the second stage. */
    struct arena *arena;           /* The request's arena. */
    void *auditor_data;            /* For the auditor's use between the two stages. */
    const char *who;               /* The caller according to the authorization check, or NULL. */
    int status;                    /* The status of the response. */
    const char *error;             /* The response's error message, or NULL. */
};

struct http_auditor {
    void *ctx;
    /* Logs the event. Runs on an HTTP thread, where it may block, or on the event loop. Returns
     * false if the event could not be written and the request must therefore be refused. */
    bool (*record)(void *ctx, const struct http_event *e);
};
