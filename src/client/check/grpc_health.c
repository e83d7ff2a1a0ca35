// SPDX-License-Identifier: Apache-2.0
#include "client/check/grpc_health.h"

#include <errno.h>

/* In protocol buffers, a field's key combines its number and its wire type. */
enum { WIRE_VARINT, WIRE_64, WIRE_BYTES, WIRE_32 = 5 };
#define KEY(number, wire) ((number) << 3 | (wire))

void grpc_health_request(struct buf *b, const char *service)
{
    cleanup_buf struct buf message = {0};
    if (!isempty(service)) {
        buf_add_varint(&message, KEY(1, WIRE_BYTES));
        buf_add_varint(&message, strlen(service));
        buf_addz(&message, service);
    }
    b->failed |= message.failed;
    buf_addc(b, 0); /* Not compressed. */
    buf_add_be32(b, (uint32_t)message.n);
    buf_add(b, message.p, message.n);
}

static int skip_field(struct reader *r, unsigned wire)
{
    uint64_t n = wire == WIRE_64 ? 8 : wire == WIRE_32 ? 4 : 0;
    struct str bytes;
    if (wire == WIRE_VARINT)
        return reader_varint(r, &n);
    if (wire == WIRE_BYTES ? reader_varint(r, &n) < 0 : n == 0)
        return -EBADMSG;
    return n > reader_left(r) ? -EBADMSG : reader_bytes(r, n, &bytes);
}

int grpc_health_parse(struct str body)
{
    struct reader r = reader_of(body.p, body.n);
    uint64_t status = GRPC_HEALTH_UNKNOWN, key;
    uint8_t compressed;
    uint32_t n;
    if (reader_u8(&r, &compressed) < 0 || reader_be32(&r, &n) < 0 || compressed ||
        n > reader_left(&r))
        return -EBADMSG;
    r.end = r.p + n;
    while (reader_left(&r) > 0) {
        if (reader_varint(&r, &key) < 0)
            return -EBADMSG;
        if (key == KEY(1, WIRE_VARINT) ? reader_varint(&r, &status) < 0
                                       : skip_field(&r, key & 7) < 0)
            return -EBADMSG;
    }
    return status <= GRPC_SERVICE_UNKNOWN ? (int)status : GRPC_HEALTH_UNKNOWN;
}
