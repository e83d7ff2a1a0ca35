// SPDX-License-Identifier: Apache-2.0
/* A minimal synchronous netlink client for requests that have exactly one response. Build the
 * request with netlink_begin() and netlink_add(), send it with netlink_call(), and read the
 * response's attributes with netlink_find(). Thread-safe. */
#pragma once
#include <linux/netlink.h>
#include <stddef.h>

enum { NETLINK_RESPONSE_MAX = 16 * 1024 };
struct netlink_request {
    struct nlmsghdr h;
    char body[128];
};

/* Initializes a request of the given type. `p` and `n` are its fixed-size header, which is
 * copied. */
void netlink_begin(struct netlink_request *q, unsigned type, const void *p, size_t n);
/* Appends an attribute, which must fit into the request. */
void netlink_add(struct netlink_request *q, unsigned attribute, const void *p, size_t n);
/* Sends the request and stores the response in `buffer`, which must have NETLINK_RESPONSE_MAX bytes
 * and be aligned for struct nlmsghdr. Returns 0 or the kernel's error as a negative errno. */
int netlink_call(int protocol, struct netlink_request *q, void *buffer);
/* Returns an attribute of a response whose fixed-size header has `fixed` bytes, or NULL. */
const struct nlattr *netlink_find(const void *response, size_t fixed, unsigned attribute);
/* Returns an attribute nested in `outer`, or NULL. `outer` may be NULL. */
const struct nlattr *netlink_find_nested(const struct nlattr *outer, unsigned attribute);
static inline const void *netlink_value(const struct nlattr *a)
{
    return (const char *)a + NLA_HDRLEN;
}
