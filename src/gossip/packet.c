// SPDX-License-Identifier: Apache-2.0
#include "gossip/packet.h"

#include <errno.h>
#include <zlib.h>

#include "gossip/lzw.h"

enum { NESTING_MAX = 4, MESSAGES_MAX = 512, ENCRYPTED_HEAD = 5 };

void gossip_write(struct buf *out, enum gossip_type type, const struct schema *s, const void *m)
{
    buf_addc(out, (char)type);
    model_msgpack(s, m, out);
}

static int expand(struct str body, size_t max, struct buf *out)
{
    cleanup_arena struct arena *a = arena_new(body.n + 256);
    struct reader r = reader_of(body.p, body.n);
    void *v;
    if (!a)
        return -ENOMEM;
    if (model_from_msgpack(&gossip_compressed_schema, a, &r, &v, NULL) < 0)
        return -EBADMSG;
    const struct gossip_compressed *c = v;
    return c->algorithm == 0 ? lzw_expand(c->bytes, max, out) : -EBADMSG;
}

struct opening {
    gossip_message_cb cb;
    void *ctx;
    size_t left; /* bytes that may still be expanded */
    unsigned messages;
};

static int open_message(struct opening *o, struct str m, int depth);

static int open_compound(struct opening *o, struct str body, int depth)
{
    struct reader sizes = reader_of(body.p, body.n), r;
    uint8_t n;
    uint16_t size;
    struct str part;
    if (reader_u8(&sizes, &n) < 0 || reader_left(&sizes) < 2u * n)
        return -EBADMSG;
    r = reader_of(sizes.p + 2 * n, reader_left(&sizes) - 2u * n);
    for (int i = 0; i < n; i++) {
        if (reader_be16(&sizes, &size) < 0 || reader_bytes(&r, size, &part) < 0)
            return -EBADMSG;
        int e = open_message(o, part, depth + 1);
        if (e < 0)
            return e;
    }
    return 0;
}

static int open_compressed(struct opening *o, struct str body, int depth)
{
    cleanup_buf struct buf room = {0};
    int r = expand(body, o->left, &room);
    if (r < 0)
        return r;
    o->left -= room.n;
    return open_message(o, buf_str(&room), depth + 1);
}

static int open_checked(struct opening *o, struct str body, int depth)
{
    struct reader r = reader_of(body.p, body.n);
    uint32_t sum;
    if (reader_be32(&r, &sum) < 0 || sum != (uint32_t)crc32(0, r.p, (uInt)reader_left(&r)))
        return -EBADMSG;
    return open_message(o, str_n((const char *)r.p, reader_left(&r)), depth + 1);
}

static int open_message(struct opening *o, struct str m, int depth)
{
    if (m.n == 0 || depth > NESTING_MAX || ++o->messages > MESSAGES_MAX)
        return -EBADMSG;
    struct str body = str_n(m.p + 1, m.n - 1);
    switch ((uint8_t)*m.p) {
    case GOSSIP_COMPOUND:
        return open_compound(o, body, depth);
    case GOSSIP_COMPRESSED:
        return open_compressed(o, body, depth);
    case GOSSIP_CRC:
        return open_checked(o, body, depth);
    default:
        o->cb(o->ctx, (enum gossip_type)(uint8_t)*m.p, body);
        return 0;
    }
}

int gossip_datagram_open(const struct keyring *k, struct str packet, gossip_message_cb cb,
                         void *ctx)
{
    struct opening o = {.cb = cb, .ctx = ctx, .left = GOSSIP_EXPANDED_MAX};
    cleanup_buf struct buf plain = {0};
    if (k->n == 0)
        return open_message(&o, packet, 0);
    int r = keyring_open(k, str_n(NULL, 0), packet, &plain);
    return r < 0 ? r : open_message(&o, buf_str(&plain), 0);
}

void gossip_compound(const struct str *messages, size_t n, struct buf *out)
{
    assert(n && n < 256);
    if (n > 1) {
        buf_addc(out, GOSSIP_COMPOUND);
        buf_addc(out, (char)n);
        for (size_t i = 0; i < n; i++)
            buf_add_be16(out, (uint16_t)messages[i].n);
    }
    for (size_t i = 0; i < n; i++)
        buf_add_str(out, messages[i]);
}

int gossip_datagram_seal(const struct keyring *k, const uint8_t nonce[KEYRING_NONCE],
                         struct str plain, struct buf *out)
{
    if (k->n)
        return keyring_seal(k, nonce, str_n(NULL, 0), plain, out);
    buf_add_str(out, plain);
    return out->failed ? -ENOMEM : 0;
}

static int read_head(struct gossip_scan *s, struct str map)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct reader r = reader_of(map.p, map.n);
    void *v;
    if (!a)
        return -ENOMEM;
    if (model_from_msgpack(&gossip_push_pull_schema, a, &r, &v, NULL) < 0)
        return -EBADMSG;
    const struct gossip_push_pull *h = v;
    s->values = h->nodes;
    s->user_bytes = h->user_bytes;
    return 0;
}

/* A message is a map; behind that of a push/pull come the states and bytes that it announces. */
static int message_size(struct gossip_scan *s, struct str m, size_t *ret)
{
    if (m.n == 0)
        return -EAGAIN;
    if (s->at == 0)
        *s = (struct gossip_scan){.at = 1, .values = 1};
    while (s->values) {
        size_t n;
        int r = msgpack_scan(&s->value, m.p + s->at, m.n - s->at, &n);
        if (r == 0 && s->at == 1 && *m.p == GOSSIP_PUSH_PULL)
            r = read_head(s, str_n(m.p + 1, n));
        else if (r == 0)
            s->values--;
        if (r < 0)
            return r;
        s->at += n;
        s->value = (struct msgpack_scan){0};
    }
    if (m.n - s->at < s->user_bytes)
        return -EAGAIN;
    *ret = s->at + s->user_bytes;
    return 0;
}

/* The type byte, the size of what follows it, and that. */
static int open_encrypted(const struct keyring *k, struct str bytes, struct buf *plain)
{
    struct reader r = reader_of(bytes.p, bytes.n);
    uint8_t type;
    uint32_t size;
    if (reader_u8(&r, &type) < 0 || reader_be32(&r, &size) < 0)
        return -EAGAIN;
    if (size > GOSSIP_STREAM_MAX)
        return -E2BIG;
    if (reader_left(&r) < size)
        return -EAGAIN;
    return keyring_open(k, str_n(bytes.p, ENCRYPTED_HEAD), str_n((const char *)r.p, size), plain);
}

int gossip_stream_open(const struct keyring *k, struct gossip_scan *scan, struct str bytes,
                       struct buf *room, struct str *ret_message)
{
    struct gossip_scan inner = {0};
    cleanup_buf struct buf plain = {0};
    struct str m = bytes;
    int r;
    size_t size;
    buf_reset(room);
    if (bytes.n == 0)
        return -EAGAIN;
    if ((*bytes.p == GOSSIP_ENCRYPTED) != (k->n > 0))
        return -EBADMSG;
    if (k->n) {
        if ((r = open_encrypted(k, bytes, &plain)) < 0)
            return r;
        m = buf_str(&plain);
    }
    if ((r = message_size(k->n ? &inner : scan, m, &size)) < 0)
        return r == -EAGAIN && k->n ? -EBADMSG : r;
    if (*m.p == GOSSIP_COMPRESSED) {
        if ((r = expand(str_n(m.p + 1, size - 1), GOSSIP_STREAM_MAX, room)) < 0)
            return r;
        inner = (struct gossip_scan){0};
        if (message_size(&inner, buf_str(room), &size) < 0)
            return -EBADMSG;
    } else {
        buf_add(room, m.p, size);
    }
    if (room->failed)
        return -ENOMEM;
    *ret_message = str_n(room->p, size);
    return 0;
}

int gossip_stream_seal(const struct keyring *k, const uint8_t nonce[KEYRING_NONCE],
                       struct str message, struct buf *out)
{
    if (k->n == 0) {
        buf_add_str(out, message);
        return out->failed ? -ENOMEM : 0;
    }
    char head[ENCRYPTED_HEAD] = {GOSSIP_ENCRYPTED};
    uint32_t size = (uint32_t)(message.n + KEYRING_OVERHEAD);
    for (int i = 0; i < 4; i++)
        head[1 + i] = (char)(size >> (24 - 8 * i));
    buf_add(out, head, sizeof(head));
    return keyring_seal(k, nonce, str_n(head, sizeof(head)), message, out);
}
