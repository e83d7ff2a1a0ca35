// SPDX-License-Identifier: Apache-2.0
/* Tests which changes to a service list are delayed and which are rendered at once. */
#include "tests/unit/cmocka_all.h"

#include "client/template/damping.h"
#include "consul/query.h"

static nsec_t now = NSEC_HOUR;

/* After 20 seconds, the list has one member for each letter. Returns the wait in seconds. */
static int64_t wait_for(struct damping *d, const char *letters)
{
    int64_t items[8];
    member_ids ids = {.items = items};
    for (; *letters; letters++)
        items[ids.n++] = (unsigned char)*letters;
    now += 20 * NSEC_SEC;
    damping_update(d, &ids, now);
    const nsec_t until = damping_deadline(d);
    if (until > now && until < INT64_MAX)
        return (until - now) / NSEC_SEC;
    damping_rendered(d);
    return 0;
}

static void flap(struct damping *d, int times, bool is_disrupted)
{
    assert_int_equal(wait_for(d, "ab"), 0);
    while (times--) {
        if (is_disrupted)
            d->disrupted_at = now + 1;
        assert_int_equal(wait_for(d, "b"), 0);
        assert_int_equal(wait_for(d, "ab"), 0);
    }
}

static void a_reader_whose_restarts_disrupt_nothing_never_waits(void **state)
{
    flap(*state, 1, true);
    flap(*state, 50, false);
}

static void a_member_that_returns_after_each_restart_is_awaited_for_a_limited_time(void **state)
{
    flap(*state, 3, true);
    assert_int_equal(wait_for(*state, "b"), 50);
    assert_int_equal(wait_for(*state, "b"), 30);
    assert_int_equal(wait_for(*state, "b"), 10);
    assert_int_equal(wait_for(*state, "b"), 0);
    now += 5 * NSEC_MIN;
    assert_int_equal(wait_for(*state, "ab"), 0);
    assert_int_equal(wait_for(*state, "b"), 300);
}

static void a_reader_of_its_own_service_waits_after_one_return(void **state)
{
    ((struct damping *)*state)->lists_reader = true;
    flap(*state, 1, true);
    assert_int_equal(wait_for(*state, "b"), 50);
}

static void other_members_come_and_go_at_once(void **state)
{
    flap(*state, 3, true);
    assert_int_equal(wait_for(*state, "bc"), 0);
    assert_int_equal(wait_for(*state, "abc"), 0);
    assert_int_equal(wait_for(*state, "bc"), 50);
    assert_int_equal(wait_for(*state, "c"), 0);
}

static void members_are_told_apart_in_each_kind_of_list(void **state)
{
    static const char *const lists[] = {
        "[{\"ID\":\"a\",\"ServiceName\":\"s\"},{\"ID\":\"b\",\"ServiceName\":\"s\"}]",
        "[{\"Services\":[{\"ServiceName\":\"a\"},{\"ServiceName\":\"b\"}]}]",
        "[{\"Service\":{\"ID\":\"a\"}},{\"Service\":{\"ID\":\"b\"}}]",
        "[{\"Node\":{\"Node\":\"a\"}},{\"Node\":{\"Node\":\"b\"}}]",
        "[{\"Checks\":[{\"Status\":\"passing\"}]},{\"Checks\":[{\"Status\":\"critical\"}]}]",
        "{\"Node\":{},\"Other\":1,\"Services\":{\"a\":{},\"b\":{}}}",
        "{\"a\":[],\"b\":[]}",
    };
    member_ids ids = {0};
    for (size_t i = 0; i < ARRAY_LEN(lists); i++) {
        assert_int_equal(members_parse(str_of(lists[i]), &ids), 0);
        assert_true(ids.n == 2 && ids.items[0] < ids.items[1]);
    }
    vec_free(&ids);
}

static uint64_t hash_of(const char *function, const char *response, bool with_output)
{
    cleanup_arena struct arena *a = arena_new(0);
    cleanup_buf struct buf json = {0};
    const char *words[] = {function, "web"};
    const struct strs key = {words, streq(function, "service") ? 2 : 1};
    struct consul_query q;
    assert_int_equal(consul_query_parse(a, &key, &q, NULL), 0);
    assert_int_equal(consul_query_result(&q, 200, str_of(response), &json, NULL), 0);
    return members_hash(buf_str(&json), with_output, 0);
}

#define CHECKED(port, run)                                                                         \
    "[{\"Service\":{\"Port\":" #port "},\"Checks\":[{\"CheckID\":\"c\",\"Status\":\"passing\","    \
    "\"Output\":\"" #run "\",\"ModifyIndex\":" #run "}]}]"

static void the_order_of_tags_and_a_new_run_of_a_check_are_no_changes(void **state)
{
    assert_int_equal(hash_of("services", "{\"s\":[\"a\",\"b\"]}", false),
                     hash_of("services", "{\"s\":[\"b\",\"a\"]}", false));
    assert_int_equal(hash_of("service", CHECKED(80, 1), false),
                     hash_of("service", CHECKED(80, 2), false));
    assert_int_not_equal(hash_of("service", CHECKED(80, 1), true),
                         hash_of("service", CHECKED(80, 2), true));
    assert_int_not_equal(hash_of("service", CHECKED(80, 1), false),
                         hash_of("service", CHECKED(81, 1), false));
}

static int set_up(void **state)
{
    return !(*state = calloc(1, sizeof(struct damping)));
}

static int tear_down(void **state)
{
    damping_free(*state);
    return 0;
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_reader_whose_restarts_disrupt_nothing_never_waits),
        TEST(a_member_that_returns_after_each_restart_is_awaited_for_a_limited_time),
        TEST(a_reader_of_its_own_service_waits_after_one_return),
        TEST(other_members_come_and_go_at_once),
        cmocka_unit_test(the_order_of_tags_and_a_new_run_of_a_check_are_no_changes),
        cmocka_unit_test(members_are_told_apart_in_each_kind_of_list),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
