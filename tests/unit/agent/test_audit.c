// SPDX-License-Identifier: Apache-2.0
/* Tests the format and the filters of the audit log. */
#include "tests/unit/cmocka_all.h"

#include "agent/audit.h"
#include "model/json.h"

static struct http_event request(void)
{
    return (struct http_event){
        .operation = "PUT",
        .endpoint = "/v1/jobs",
        .user_agent = "curl/8",
        .ns = "default",
        .method = "Job.Register",
        .object = "web",
        .token = "5b7fbd0c-5c5f-4a37-9b1a-000000000000",
    };
}

static struct str line_of(struct arena *a, const struct http_event *e,
                          const struct audit_caller *who)
{
    cleanup_buf struct buf b = {0};
    audit_line(&b, e, who, 1600000000 * NSEC_SEC);
    assert_int_equal(b.p[b.n - 1], '\n');
    assert_ptr_equal(strchr(b.p, '\n'), b.p + b.n - 1);
    assert_null(strstr(b.p, e->token));
    return str_n(arena_strndup(a, b.p, b.n), b.n);
}

static void test_a_line_says_who_what_from_where_and_how_it_ended(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct http_event e = request();
    const struct audit_caller who = {.accessor = "acc",
                                     .name = "ci",
                                     .address = "10.0.0.1:5",
                                     .local = true,
                                     .uid = 1000,
                                     .cgroup = "/user.slice"};
    static const char *const all[] = {
        "\"created_at\":\"2020-09-13T12:26:40Z\"",
        "\"stage\":\"OperationReceived\"",
        "\"auth\":{\"accessor_id\":\"acc\",\"name\":\"ci\",\"uid\":1000,\"cgroup\":\"/"
        "user.slice\"}",
        "\"operation\":\"PUT\",\"endpoint\":\"/v1/"
        "jobs\",\"method\":\"Job.Register\",\"object\":\"web\"",
        "\"namespace\":{\"id\":\"default\"}",
        "\"request_meta\":{\"remote_address\":\"10.0.0.1:5\",\"user_agent\":\"curl/8\"}",
    };
    struct str line = line_of(a, &e, &who);
    for (size_t i = 0; i < ARRAY_LEN(all); i++)
        if (!strstr(line.p, all[i]))
            fail_msg("%s is not in %s", all[i], line.p);
    assert_null(strstr(line.p, "response"));
    e.complete = true;
    e.status = 403;
    e.error = "Permission denied";
    line = line_of(a, &e, &who);
    assert_non_null(strstr(line.p, "\"stage\":\"OperationComplete\""));
    assert_non_null(strstr(line.p, "\"response\":{\"status_code\":403,\"allowed\":false,"
                                   "\"error\":\"Permission denied\"}"));
}

static void test_a_filter_leaves_out_what_all_of_its_lists_name(void **state)
{
    const char *endpoints[] = {"/v1/metrics", "/v1/job/*"}, *gets[] = {"GET"},
               *received[] = {"OperationReceived"};
    struct audit_filter f = {.endpoints = {endpoints, 2}, .operations = {gets, 1}};
    struct okv item = {"f", &f};
    const struct omap one = {&item, 1}, none = {0};
    struct http_event e = request();
    assert_false(audit_skips(&none, &e));
    e.endpoint = "/v1/job/web/allocations";
    assert_false(audit_skips(&one, &e));
    e.operation = "GET";
    assert_true(audit_skips(&one, &e));
    f.stages = (struct strs){received, 1};
    assert_true(audit_skips(&one, &e));
    e.complete = true;
    assert_false(audit_skips(&one, &e));
    f = (struct audit_filter){0};
    assert_true(audit_skips(&one, &e));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_line_says_who_what_from_where_and_how_it_ended),
        cmocka_unit_test(test_a_filter_leaves_out_what_all_of_its_lists_name),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
