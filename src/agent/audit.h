// SPDX-License-Identifier: Apache-2.0
/* Defines the configuration and line format of the audit log. The agent writes one JSON line when
 * an HTTP request arrives and one when it completes. A server also logs changes that arrive by RPC
 * from agents without an audit log. The configuration and events are Nomad's, with additional
 * fields about the caller and the object. HTTP threads and the event loop both call these
 * functions. */
#pragma once
#include "http/audit.h"
#include "model/schema.h"

/* A `sink` block, which sends events to a file or the journal. */
struct audit_sink {
    const char *name, *type, *format, *path, *delivery_guarantee, *mode;
    int64_t rotate_bytes, rotate_max_files;
    nsec_t rotate_duration;
};
/* A `filter` block, which excludes matching events. An empty list or "*" matches everything. */
struct audit_filter {
    const char *name, *type;
    struct strs endpoints, stages, operations;
};
extern const struct schema audit_sink_schema, audit_filter_schema;

/* The identity of a caller, as far as the agent knows it. */
struct audit_caller {
    const char *accessor, *name; /* The token's accessor ID and name, or NULL. */
    const char *address;         /* "" for a Unix socket */
    bool local;                  /* The caller is on this machine, so uid and cgroup are set. */
    uid_t uid;
    const char *cgroup; /* "" if not known */
};

/* Returns the caller's address, user and cgroup, allocated in `a`, or NULL if out of memory. */
struct audit_caller *audit_caller_new(struct arena *a, const struct rpc_origin *from);

/* Returns whether any audit_filter in `filters` excludes the event. */
bool audit_skips(const struct omap *filters, const struct http_event *e);
/* Appends the event as a line of JSON, including the newline. */
void audit_line(struct buf *b, const struct http_event *e, const struct audit_caller *who,
                nsec_t now);
