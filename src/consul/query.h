// SPDX-License-Identifier: Apache-2.0
/* What templates ask Consul for, in the forms that consul-template has for it, as requests of
 * Consul's HTTP API; and its answers as templates take them. Pure.
 *
 *   key app/x@dc2          ls app?ns=team          tree app
 *   service "v1.web@dc2~node1|passing,warning"      services @dc2
 *   node db1@dc2           nodes @dc2~_agent       datacenters */
#pragma once
#include "base/err.h"
#include "model/schema.h"

struct consul_query {
    const struct consul_form *form;
    const char *path;   /* consul_query_path() */
    const char *ns;     /* that it names itself; NULL: whoever asks has one */
    unsigned statuses;  /* of service: bits by enum consul_status */
    bool near;          /* the answer has an order */
    bool itself;        /* of node: that of this machine */
    bool polled;        /* it cannot be waited for, only asked again */
    bool wants_failing; /* The response is to have the instances that the answer leaves out. */
};

/* Functions whose keys these are, up to NULL. */
extern const char *const consul_query_functions[];

/* words: a function and its arguments. -EINVAL with text, -ENOMEM. */
int consul_query_read(struct arena *a, const struct strs *words, struct consul_query *ret,
                      struct err *err);
/* "/v1/kv/app/x?stale=&dc=dc2"; with an index: it answers once there is news, or after `wait`.
 * self: the name of this machine's agent, if it is known. -ENOENT: it has to be. -ENOMEM. */
int consul_query_path(const struct consul_query *q, const char *self, uint64_t index, nsec_t wait,
                      struct buf *ret);
/* Consul's answer as JSON: a key's text, else lists and objects as Consul has them, with the values
 * of keys decoded, services and nodes sorted. A value that is not UTF-8 is {"Base64": "…"}.
 * "null": there is none of that name. Read it with val_from_json_exact(). -EIO: it refuses, or
 * makes no sense. -ENOMEM. */
int consul_query_answer(const struct consul_query *q, int status, struct str body, struct buf *ret,
                        struct err *err);
