// SPDX-License-Identifier: Apache-2.0
#include "dns/control.h"

#include <errno.h>

#include "model/table.h"

#define S struct dns_endpoint
static const struct field endpoint_fields[] = {
    F(1, address, "Address", NULL, FT_STR, CHG_NONE),
    F(2, port, "Port", NULL, FT_INT, CHG_NONE),
    F(3, forwards, "Forwards", NULL, FT_BOOL, CHG_NONE),
    F(4, error, "Error", NULL, FT_STR, CHG_NONE),
};
static SCHEMA(endpoint_schema, "DNSEndpoint", endpoint_fields);
#undef S

#define S struct dns_instance
static const struct field instance_fields[] = {
    F(1, address, "Address", NULL, FT_STR, CHG_NONE),
    F(2, port, "Port", NULL, FT_INT, CHG_NONE),
    F(3, tags, "Tags", NULL, FT_STRS, CHG_NONE),
};
static SCHEMA(instance_schema, "DNSInstance", instance_fields);
#undef S

static const char *const verbs[] = {
    [DNS_CONFIGURE] = "configure",     [DNS_LISTENING] = "listening", [DNS_SUBSCRIBE] = "subscribe",
    [DNS_UNSUBSCRIBE] = "unsubscribe", [DNS_UPDATE] = "update",       [DNS_DISCARD] = "discard",
    [DNS_COMPLETE] = "complete"};
static const struct enum_def verb_texts = {verbs, ARRAY_LEN(verbs)};

#define S struct dns_control
static const struct field control_fields[] = {
    F(1, verb, "Verb", NULL, FT_ENUM, CHG_NONE, .texts = &verb_texts),
    F(2, domain, "Domain", NULL, FT_STR, CHG_NONE),
    F(3, endpoints, "Endpoints", NULL, FT_OBJS, CHG_NONE, .sub = &endpoint_schema),
    F(4, ns, "Namespace", NULL, FT_STR, CHG_NONE),
    F(5, service, "Service", NULL, FT_STR, CHG_NONE),
    F(6, instances, "Instances", NULL, FT_OBJS, CHG_NONE, .sub = &instance_schema),
};
static SCHEMA(control_schema, "DNSControl", control_fields);
#undef S

void dns_control_encode(const struct dns_control *m, struct buf *out)
{
    cleanup_buf struct buf body = {0};
    model_encode(&control_schema, m, &body);
    out->failed |= body.failed;
    buf_add_be32(out, (uint32_t)body.n);
    buf_add_str(out, buf_str(&body));
}

int dns_control_decode(struct arena *a, struct str *in, size_t max, struct dns_control **ret)
{
    struct reader frame = reader_of(in->p, in->n);
    uint32_t length;
    struct str body;
    void *m = NULL;
    if (reader_be32(&frame, &length) < 0)
        return 0;
    if (length > max)
        return -EBADMSG;
    if (reader_bytes(&frame, length, &body) < 0)
        return 0;
    struct reader fields = reader_of(body.p, body.n);
    if (model_decode(&control_schema, a, &fields, &m) < 0)
        return -EBADMSG;
    *in = str_n(body.p + body.n, reader_left(&frame));
    *ret = m;
    return 1;
}

static void on_ended(struct net_stream *s, const struct err *why unused_arg)
{
    struct dns_channel *c = s->ctx;
    dns_channel_close(c);
    c->closed(c);
}

static void on_data(struct net_stream *s, const void *p, size_t n)
{
    struct dns_channel *c = s->ctx;
    cleanup_arena struct arena *a = arena_new(0);
    struct dns_control *m;
    int r = -ENOMEM;
    buf_add(&c->in, p, n);
    net_took(s, n);
    struct str rest = buf_str(&c->in);
    while (a && !c->in.failed && (r = dns_control_decode(a, &rest, c->message_max, &m)) > 0)
        c->received(c, m);
    if (r < 0)
        on_ended(s, NULL);
    else if (rest.n == 0)
        buf_free(&c->in);
    else if (rest.n < c->in.n)
        buf_consume(&c->in, c->in.n - rest.n);
}

static void on_drained(struct net_stream *s)
{
    struct dns_channel *c = s->ctx;
    if (c->drained)
        c->drained(c);
}

int dns_channel_open(struct dns_channel *c, struct net *net, int fd)
{
    static const struct net_user user = {on_data, on_drained, on_ended};
    c->stream = net_adopt(net, fd);
    if (!c->stream)
        return -ENOMEM;
    net_hand_over(c->stream, &user, c);
    return 0;
}

void dns_channel_send(struct dns_channel *c, const struct dns_control *m)
{
    cleanup_buf struct buf frame = {0};
    if (!c->stream)
        return;
    dns_control_encode(m, &frame);
    if (!frame.failed)
        net_write(c->stream, frame.p, frame.n);
}

void dns_channel_close(struct dns_channel *c)
{
    c->stream = net_close(c->stream);
    buf_free(&c->in);
}
