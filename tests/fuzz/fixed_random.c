// SPDX-License-Identifier: Apache-2.0
/* Replaces the C library's getrandom() in the fuzzers. The product's hash seeds and identifiers
 * change which code an input covers, and coverage decides which input a fuzzer tries next. */
#include <stdatomic.h>
#include <stdint.h>
#include <sys/random.h>

ssize_t getrandom(void *buffer, size_t length, unsigned flags)
{
    static atomic_uint_fast64_t counter;
    uint8_t *bytes = buffer;
    for (size_t i = 0; i < length; i++) {
        uint64_t x = ++counter * UINT64_C(0x9e3779b97f4a7c15);
        bytes[i] = (uint8_t)(((x ^ (x >> 31)) * UINT64_C(0xbf58476d1ce4e5b9)) >> 56);
    }
    return (ssize_t)length;
}
