// SPDX-License-Identifier: Apache-2.0
/* Tests how a task obtains a Consul token. */
#include <errno.h>

#include "consul/login.h"
#include "tests/unit/cmocka_all.h"

static void an_identity_is_shown(void **state)
{
    cleanup_buf struct buf b = {0};
    consul_login_write(&(struct consul_login){"nomad-workloads", "a.b.c", "web", "n1"}, &b);
    assert_string_equal(b.p, "{\"AuthMethod\":\"nomad-workloads\",\"BearerToken\":\"a.b.c\","
                             "\"Meta\":{\"requested_by\":\"nomad_task_web\",\"node_id\":\"n1\"}}");
}

static int read_answer(struct arena *a, int status, const char *body, const char **token,
                       nsec_t *until, struct err *err)
{
    return consul_login_read(a, status, str_of(body), token, until, err);
}

static void a_token_may_end(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    const char *token = NULL;
    nsec_t until = 1;
    struct err err = {0};
    assert_int_equal(read_answer(a, 200, "{\"SecretID\":\"s\"}", &token, &until, &err), 0);
    assert_string_equal(token, "s");
    assert_int_equal(until, 0);
    assert_int_equal(read_answer(a, 200,
                                 "{\"SecretID\":\"t\",\"ExpirationTime\":\"1970-01-01T00:00:09Z\"}",
                                 &token, &until, &err),
                     0);
    assert_int_equal(until, 9 * NSEC_SEC);
}

static void a_refused_login_is_not_retried(void **state)
{
    static const struct {
        int status, error;
        const char *body, *text;
    } all[] = {
        {0, -EAGAIN, "connection refused", "connection refused"},
        {500, -EAGAIN, "No cluster leader", "500 No cluster leader"},
        {429, -EAGAIN, "", "429 "},
        {403, -EACCES, "Permission denied", "403 Permission denied"},
        {200, -EACCES, "{}", "the answer has no token"},
        {200, -EACCES, "<html>", "the answer has no token"},
    };
    for (size_t i = 0; i < ARRAY_LEN(all); i++) {
        cleanup_arena struct arena *a = arena_new(0);
        const char *token;
        nsec_t until;
        struct err err = {0};
        assert_int_equal(read_answer(a, all[i].status, all[i].body, &token, &until, &err),
                         all[i].error);
        assert_string_equal(err.text, all[i].text);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_identity_is_shown),
        cmocka_unit_test(a_token_may_end),
        cmocka_unit_test(a_refused_login_is_not_retried),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
