// SPDX-License-Identifier: Apache-2.0
/* The audit log: a JSON object a line for each request to the HTTP API, when it comes and when it
 * is answered; and, on a server, for changes that come by RPC from agents without such a log.
 * Blocks and events are Nomad's, with more about who and what. */
#pragma once
#include "http/audit.h"
#include "model/schema.h"

struct audit_sink {
    const char *name, *type, *format, *path, *delivery_guarantee, *mode;
    int64_t rotate_bytes, rotate_max_files;
    nsec_t rotate_duration;
};
/* What is left out. An empty list, or "*" in it, stands for all. */
struct audit_filter {
    const char *name, *type;
    struct strs endpoints, stages, operations;
};
extern const struct schema audit_sink_schema, audit_filter_schema;

/* Who has made a request, as far as the agent can tell. */
struct audit_caller {
    const char *accessor, *name; /* of the token; or NULL */
    const char *address;         /* "" for a Unix socket */
    bool local;                  /* on this machine: the rest is known */
    uid_t uid;
    const char *cgroup; /* "" if not known */
};

/* What the kernel says of them; NULL: memory. */
struct audit_caller *audit_visitor(struct arena *a, const struct rpc_visitor *from);

/* Does a filter say that the event is left out? */
bool audit_skips(const struct omap *filters, const struct http_event *e);
/* One line with its end. */
void audit_line(struct buf *b, const struct http_event *e, const struct audit_caller *who,
                nsec_t now);
