// SPDX-License-Identifier: Apache-2.0
/* Restricts the destinations to which a health check may connect, which we call its "reach". Checks
 * run in the host's network namespace, so they could otherwise reach more than a task with its own
 * network can. Call check_reach_of() on the event loop, and test each connection with
 * check_reach_allows(), which is pure. */
#pragma once
#include <sys/socket.h>

#include "client/task/task_runner.h"

enum check_scope {
    CHECK_SCOPE_OWN,    /* Only the allocation's own addresses and mapped ports are allowed. */
    CHECK_SCOPE_ROUTED, /* Any address that is neither loopback nor link-local is allowed too. */
    CHECK_SCOPE_ANY,    /* The task shares the host's network, or the operator lifted the limit. */
};

struct check_reach {
    enum check_scope scope;
    const char *addresses[2]; /* The allocation's IPv4 and IPv6 addresses. Either may be NULL. */
    struct objs ports;        /* A port_mapping for each host port that leads to the allocation. */
    bool on_all_addresses;    /* The ports are mapped on the IPv4 loopback addresses too. */
};

/* Returns the reach of a task's checks, or of the group's if `task` is NULL. The result is in `a`
 * and borrows nothing. Returns NULL if memory is short. */
const struct check_reach *check_reach_of(struct arena *a, const struct alloc_context *ac,
                                         const struct task *task);
/* Returns a deep copy in `a`, or NULL if memory is short. */
const struct check_reach *check_reach_copy(struct arena *a, const struct check_reach *r);
bool check_reach_allows(const struct check_reach *r, const struct sockaddr *to);
/* Like check_reach_allows(), for an address as a job gives it. A host name may resolve to anything,
 * so only CHECK_SCOPE_ANY allows one. */
bool check_reach_allows_text(const struct check_reach *r, const char *address, int64_t port);
