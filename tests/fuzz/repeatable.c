// SPDX-License-Identifier: Apache-2.0
/* Makes a fuzzer try the same inputs in every run with the same seed. Coverage decides which input
 * comes next, so coverage must depend on nothing but the input. */
#include <stdatomic.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>

/* Replaces the C library's function, from which the product takes hash seeds and identifiers. */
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

/* The linker provides the bounds of the coverage counters, and redirects libFuzzer's call. */
extern uint8_t __start___sancov_cntrs[], __stop___sancov_cntrs[];
int __real_LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);
int __wrap_LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static uint32_t digest;

/* Two runs that have tried the same inputs print the same digest. */
__attribute__((destructor)) static void print_digest(void)
{
    fprintf(stderr, "digest %08x\n", digest);
}

__attribute__((no_sanitize("coverage"))) static void add_to_digest(const uint8_t *data, size_t size)
{
    for (size_t i = 0; i < size; i++)
        digest = (digest ^ data[i]) * 16777619U;
}

/* With FUZZ_UNGUIDED in the environment every input appears to cover the same code. That is for
 * fuzzers whose coverage depends on threads, timers or OpenSSL's random numbers. */
int __wrap_LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    add_to_digest(data, size);
    int r = __real_LLVMFuzzerTestOneInput(data, size);
    if (getenv("FUZZ_UNGUIDED")) {
        uint8_t *counters = __start___sancov_cntrs;
        memset(counters, 0, (uintptr_t)__stop___sancov_cntrs - (uintptr_t)counters);
        counters[0] = 1; /* libFuzzer refuses a corpus that covers nothing. */
    }
    return r;
}
