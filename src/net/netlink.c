// SPDX-License-Identifier: Apache-2.0
#include "net/netlink.h"

#include <errno.h>
#include <string.h>
#include <sys/socket.h>

#include "base/macros.h"

void netlink_begin(struct netlink_question *q, unsigned type, const void *p, size_t n)
{
    *q = (struct netlink_question){
        .h = {.nlmsg_len = (uint32_t)(NLMSG_HDRLEN + NLMSG_ALIGN(n)),
              .nlmsg_type = (uint16_t)type,
              .nlmsg_flags = NLM_F_REQUEST},
    };
    memcpy(q->body, p, n);
}

void netlink_add(struct netlink_question *q, unsigned attribute, const void *p, size_t n)
{
    const struct nlattr a = {(uint16_t)(NLA_HDRLEN + n), (uint16_t)attribute};
    char *to = (char *)q + q->h.nlmsg_len;
    assert(to + NLA_HDRLEN + n <= (char *)q + sizeof(*q));
    memcpy(to, &a, sizeof(a));
    memcpy(to + NLA_HDRLEN, p, n);
    q->h.nlmsg_len += (uint32_t)(NLA_HDRLEN + NLA_ALIGN(n));
}

int netlink_ask(int protocol, struct netlink_question *q, void *room)
{
    const struct nlmsghdr *h = room;
    cleanup_fd int fd = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, protocol);
    if (fd < 0 || send(fd, q, q->h.nlmsg_len, 0) < 0)
        return -errno;
    /* The kernel has queued the response by the time send() returns. */
    ssize_t n = recv(fd, room, NETLINK_ANSWER_MAX, MSG_DONTWAIT);
    if (n < 0)
        return -errno;
    if (!NLMSG_OK(h, (size_t)n))
        return -EPROTO;
    if (h->nlmsg_type != NLMSG_ERROR)
        return 0;
    int r = ((const struct nlmsgerr *)NLMSG_DATA(h))->error;
    return r ? r : -ENODATA;
}

static const struct nlattr *find(const char *p, const char *end, unsigned attribute)
{
    while (end - p >= NLA_HDRLEN) {
        const struct nlattr *a = (const void *)p;
        if (a->nla_len < NLA_HDRLEN || a->nla_len > end - p)
            return NULL;
        if ((a->nla_type & NLA_TYPE_MASK) == attribute)
            return a;
        p += NLA_ALIGN(a->nla_len);
    }
    return NULL;
}

const struct nlattr *netlink_find(const void *answer, size_t fixed, unsigned attribute)
{
    const struct nlmsghdr *h = answer;
    return find((const char *)NLMSG_DATA(h) + NLMSG_ALIGN(fixed), (const char *)h + h->nlmsg_len,
                attribute);
}

const struct nlattr *netlink_within(const struct nlattr *outer, unsigned attribute)
{
    return outer ? find(netlink_value(outer), (const char *)outer + outer->nla_len, attribute)
                 : NULL;
}
