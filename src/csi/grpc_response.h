// SPDX-License-Identifier: Apache-2.0
/* Collects the headers and data of the response to a unary gRPC call, and derives the call's result
 * from them. A zeroed struct is an empty response. The functions do no I/O. */
#pragma once
#include "base/err.h"
#include "model/csi_call.h"

enum {
    GRPC_PREFIX_BYTES = 5, /* A compression flag and a 32-bit length precede each message. */
    GRPC_RESPONSE_MAX = 4 << 20,
};

struct grpc_response {
    uint64_t http_status;
    bool has_code;
    enum grpc_code code;
    struct buf error, body;
};

struct grpc_result {
    enum grpc_code code;
    /* After GRPC_OK, this is the message without its prefix. Otherwise it is the error's text. */
    struct str bytes;
    bool is_from_peer; /* The peer's error text can be long, and can contain any bytes. */
};

/* Takes headers and trailers alike. */
void grpc_response_add_header(struct grpc_response *r, struct str name, struct str value);
/* Returns 0, -ENOMEM, or -EMSGSIZE if the message exceeds GRPC_RESPONSE_MAX. */
int grpc_response_add_data(struct grpc_response *r, struct str data, struct err *err);
/* These end the response, at the end of its stream or with a local error. The result points into
 * the response. */
struct grpc_result grpc_response_finish(struct grpc_response *r);
struct grpc_result grpc_response_fail(struct grpc_response *r, enum grpc_code code,
                                      const char *format, ...) printf_like(3, 4);
void grpc_response_clear(struct grpc_response *r);
