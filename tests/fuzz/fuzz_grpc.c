// SPDX-License-Identifier: Apache-2.0
/* Fuzzes the parser of gRPC health check responses. */
#include "client/check/grpc_health.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    int serving = grpc_health_parse(str_n((const char *)data, size));
    if (serving > GRPC_SERVICE_UNKNOWN)
        abort();
    return 0;
}
