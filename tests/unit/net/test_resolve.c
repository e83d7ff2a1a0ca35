// SPDX-License-Identifier: Apache-2.0
/* Name lookups while the name server hangs. getaddrinfo() is replaced, so no query is sent. */
#include <netdb.h>
#include <semaphore.h>
#include <stdatomic.h>
#include <stdio.h>

#include "net/net.h"
#include "tests/unit/cmocka_all.h"

enum { NAMES = 20 };

static sem_t entered, released;
static atomic_int queries;

__typeof__(getaddrinfo) __real_getaddrinfo, __wrap_getaddrinfo;

int __wrap_getaddrinfo(const char *host, const char *port, const struct addrinfo *hints,
                       struct addrinfo **ret)
{
    if (hints->ai_flags & AI_NUMERICHOST)
        return __real_getaddrinfo(host, port, hints, ret);
    if (has_prefix(host, "hang")) {
        queries++;
        sem_post(&entered);
        sem_wait(&released);
        return EAI_AGAIN;
    }
    return __real_getaddrinfo("127.0.0.2", port, hints, ret);
}

struct result {
    char address[64];
    int error;
    bool ended;
};

static void found_cb(void *ctx, const char *address, int r)
{
    struct result *result = ctx;
    if (address)
        snprintf(result->address, sizeof(result->address), "%s", address);
    result->error = r;
    result->ended = !address;
}

static void names_that_hang_delay_no_other_and_not_the_end(void **state)
{
    uv_loop_t loop;
    struct net_lookup *hanging[NAMES];
    struct result never = {0}, numeric = {0}, named = {0};
    sem_init(&entered, 0, 0);
    sem_init(&released, 0, 0);
    assert_int_equal(uv_loop_init(&loop), 0);
    struct net *n = net_new(&loop, 0);
    for (size_t i = 0; i < NAMES; i++) {
        char name[32];
        snprintf(name, sizeof(name), "hang%zu.test:1", i);
        net_resolve_cancel(net_resolve(n, name, found_cb, &never));
        hanging[i] = net_resolve(n, name, found_cb, &never);
        sem_wait(&entered);
    }
    net_resolve(n, "[::1]:2", found_cb, &numeric);
    net_resolve(n, "good.test:3", found_cb, &named);
    while (!numeric.ended || !named.ended)
        uv_run(&loop, UV_RUN_NOWAIT);
    assert_string_equal(numeric.address, "[::1]:2");
    assert_string_equal(named.address, "127.0.0.2:3");
    for (size_t i = 0; i < NAMES; i++)
        net_resolve_cancel(hanging[i]);
    net_resolve_cancel(net_resolve(n, "127.0.0.1:4", found_cb, &never));
    net_free(n);
    uv_run(&loop, UV_RUN_DEFAULT);
    assert_int_equal(uv_loop_close(&loop), 0);
    assert_false(never.ended);
    assert_int_equal(queries, NAMES); /* The second request for a name has joined the first. */
    for (size_t i = 0; i < NAMES; i++)
        sem_post(&released);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(names_that_hang_delay_no_other_and_not_the_end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
