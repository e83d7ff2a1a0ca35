// SPDX-License-Identifier: Apache-2.0
/* One question to the kernel over netlink, and its one answer. */
#pragma once
#include <linux/netlink.h>
#include <stddef.h>

enum { NETLINK_ANSWER_MAX = 16 * 1024 };
struct netlink_question {
    struct nlmsghdr h;
    char body[128];
};

/* Takes the fixed part of a message. */
void netlink_begin(struct netlink_question *q, unsigned type, const void *p, size_t n);
void netlink_add(struct netlink_question *q, unsigned attribute, const void *p, size_t n);
/* The answer's message in `room` (NETLINK_ANSWER_MAX, aligned as nlmsghdr). -errno: the kernel's.
 */
int netlink_ask(int protocol, struct netlink_question *q, void *room);
/* An attribute of it, behind a fixed part of `fixed` bytes; or within another one. NULL: not there.
 */
const struct nlattr *netlink_find(const void *answer, size_t fixed, unsigned attribute);
const struct nlattr *netlink_within(const struct nlattr *outer, unsigned attribute);
static inline const void *netlink_value(const struct nlattr *a)
{
    return (const char *)a + NLA_HDRLEN;
}
