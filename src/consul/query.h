// SPDX-License-Identifier: Apache-2.0
/* Translates the Consul functions of templates, in consul-template's syntax, into requests of
 * Consul's HTTP API, and Consul's responses into the JSON that the template engine expects. Call
 * consul_query_parse() once, then consul_query_path() for each request and consul_query_result()
 * for each response. All functions are pure. Examples of queries:
 *
 *   key app/x@dc2    ls app?ns=team       tree app
 *   node db1@dc2     nodes @dc2~_agent    datacenters
 *   services @dc2    service "v1.web@dc2~node1|passing,warning" */
#pragma once
#include "base/err.h"
#include "model/schema.h"

struct consul_query {
    const struct consul_form *form;
    const char *path;  /* The base path; use consul_query_path() for the full one. */
    const char *ns;    /* The namespace that the query names, or NULL for the caller's. */
    unsigned statuses; /* For `service`, the wanted health states, as bits by enum consul_status. */
    bool near;         /* Consul sorts the result by distance, and that order is kept. */
    bool is_local_node; /* A `node` query for this machine's own Consul node. */
    bool polled;        /* The endpoint has no blocking queries and must be polled. */
    /* Also requests the failing instances, which consul_query_result() filters out. */
    bool wants_failing;
};

/* The names of the template functions that this module handles, NULL-terminated. */
extern const char *const consul_query_functions[];

/* Parses `words`, a function's name and its arguments. Returns 0, -ENOMEM, or -EINVAL with a
 * message. */
int consul_query_parse(struct arena *a, const struct strs *words, struct consul_query *ret,
                       struct err *err);
/* Appends the request's path, such as "/v1/kv/app/x?stale=&dc=dc2". A nonzero `index` makes it a
 * blocking query that waits up to `wait`. `self` is the local Consul node's name, if known. Returns
 * 0, -ENOMEM, or -ENOENT if the query needs `self` and it is unknown. */
int consul_query_path(const struct consul_query *q, const char *self, uint64_t index, nsec_t wait,
                      struct buf *ret);
/* Appends the query's result as JSON, to be read with val_from_json_exact(). `key` gives a string.
 * The other functions give Consul's lists and objects, with KV values decoded and services and
 * nodes sorted. A value that is not UTF-8 becomes {"Base64": "…"}, and a missing object becomes
 * null. Returns 0, -ENOMEM, or -EIO if the request failed or the response is malformed. */
int consul_query_result(const struct consul_query *q, int status, struct str body, struct buf *ret,
                        struct err *err);
