// SPDX-License-Identifier: Apache-2.0
#include "csi/grpc_response.h"

#include <errno.h>

#include "base/hex.h"

/* gRPC does not allow a client to reject a malformed escape, so that is kept as it is. */
static void decode_percent(struct buf *out, struct str text)
{
    for (size_t i = 0; i < text.n; i++) {
        uint32_t byte;
        if (text.p[i] == '%' && hex_parse(text, i + 1, 2, &byte)) {
            buf_addc(out, (char)byte);
            i += 2;
        } else {
            buf_addc(out, text.p[i]);
        }
    }
}

void grpc_response_add_header(struct grpc_response *r, struct str name, struct str value)
{
    uint64_t code;
    if (str_eqz(name, ":status")) {
        (void)parse_u64(value, &r->http_status);
    } else if (str_eqz(name, "grpc-status")) {
        r->has_code = true;
        r->code =
            parse_u64(value, &code) == 0 && code < GRPC_CODES ? (enum grpc_code)code : GRPC_UNKNOWN;
    } else if (str_eqz(name, "grpc-message")) {
        buf_reset(&r->error);
        decode_percent(&r->error, value);
    }
}

int grpc_response_add_data(struct grpc_response *r, struct str data, struct err *err)
{
    if (r->body.n + data.n > GRPC_PREFIX_BYTES + GRPC_RESPONSE_MAX)
        return err_set(err, -EMSGSIZE, "the plugin's response is larger than %d MiB",
                       GRPC_RESPONSE_MAX >> 20);
    buf_add_str(&r->body, data);
    return r->body.failed ? err_errno(err, -ENOMEM, "cannot store the plugin's response") : 0;
}

struct grpc_result grpc_response_fail(struct grpc_response *r, enum grpc_code code,
                                      const char *format, ...)
{
    va_list ap;
    va_start(ap, format);
    buf_reset(&r->error);
    buf_vprintf(&r->error, format, ap);
    va_end(ap);
    return (struct grpc_result){code, buf_str(&r->error)};
}

struct grpc_result grpc_response_finish(struct grpc_response *r)
{
    if (r->code != GRPC_OK && r->error.n == 0)
        return grpc_response_fail(r, r->code, "the plugin gave no reason");
    if (r->code != GRPC_OK)
        return (struct grpc_result){r->code, buf_str(&r->error), .is_from_peer = true};
    if (r->http_status != 200)
        return grpc_response_fail(r, GRPC_INTERNAL, "the plugin responded with HTTP status %u",
                                  (unsigned)r->http_status);
    if (!r->has_code)
        return grpc_response_fail(r, GRPC_INTERNAL, "the plugin's response has no gRPC status");

    struct reader body = reader_of(r->body.p, r->body.n);
    uint8_t is_compressed;
    uint32_t length;
    if (reader_u8(&body, &is_compressed) < 0 || reader_be32(&body, &length) < 0 ||
        length != reader_left(&body))
        return grpc_response_fail(r, GRPC_INTERNAL,
                                  "the plugin's response is not one complete message");
    if (is_compressed)
        return grpc_response_fail(r, GRPC_INTERNAL,
                                  "the plugin's response is compressed, which is not supported");
    return (struct grpc_result){GRPC_OK, str_n((const char *)body.p, length), .is_from_peer = true};
}

void grpc_response_clear(struct grpc_response *r)
{
    buf_free(&r->error);
    buf_free(&r->body);
    *r = (struct grpc_response){0};
}
