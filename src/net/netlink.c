// SPDX-License-Identifier: Apache-2.0
#include "net/netlink.h"

#include <errno.h>
#include <string.h>
#include <sys/socket.h>

#include "base/macros.h"

void netlink_begin(struct netlink_request *q, unsigned type, const void *p, size_t n)
{
    *q = (struct netlink_request){
        .h = {.nlmsg_len = (uint32_t)(NLMSG_HDRLEN + NLMSG_ALIGN(n)),
              .nlmsg_type = (uint16_t)type,
              .nlmsg_flags = NLM_F_REQUEST},
    };
    memcpy(q->body, p, n);
}

void netlink_add(struct netlink_request *q, unsigned attribute, const void *p, size_t n)
{
    const struct nlattr a = {(uint16_t)(NLA_HDRLEN + n), (uint16_t)attribute};
    char *to = (char *)q + q->h.nlmsg_len;
    assert(to + NLA_HDRLEN + n <= (char *)q + sizeof(*q));
    memcpy(to, &a, sizeof(a));
    memcpy(to + NLA_HDRLEN, p, n);
    q->h.nlmsg_len += (uint32_t)(NLA_HDRLEN + NLA_ALIGN(n));
}

int netlink_call(int protocol, struct netlink_request *q, void *buffer)
{
    const struct nlmsghdr *h = buffer;
    cleanup_fd int fd = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, protocol);
    if (fd < 0 || send(fd, q, q->h.nlmsg_len, 0) < 0)
        return -errno;
    /* The kernel has queued the response by the time send() returns. */
    ssize_t n = recv(fd, buffer, NETLINK_RESPONSE_MAX, MSG_DONTWAIT);
    if (n < 0)
        return -errno;
    if (!NLMSG_OK(h, (size_t)n))
        return -EPROTO;
    if (h->nlmsg_type != NLMSG_ERROR)
        return 0;
    int r = ((const struct nlmsgerr *)NLMSG_DATA(h))->error;
    return r ? r : -ENODATA;
}

static const struct nlattr *find_attribute(const char *p, const char *end, unsigned attribute)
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

const struct nlattr *netlink_find(const void *response, size_t fixed, unsigned attribute)
{
    const struct nlmsghdr *h = response;
    return find_attribute((const char *)NLMSG_DATA(h) + NLMSG_ALIGN(fixed),
                          (const char *)h + h->nlmsg_len, attribute);
}

const struct nlattr *netlink_find_nested(const struct nlattr *outer, unsigned attribute)
{
    return outer ? find_attribute(netlink_value(outer), (const char *)outer + outer->nla_len,
                                  attribute)
                 : NULL;
}
