// SPDX-License-Identifier: Apache-2.0
/* Tests quota limits on devices and variables. */
#include "tests/unit/cmocka_all.h"

#include "model/quota.h"

static void a_request_counts_where_it_might_get_what_is_limited(void **state)
{
    static const struct {
        const char *limited, *asked;
        bool want;
    } cases[] = {
        {"gpu", "gpu", true},
        {"gpu", "nvidia/gpu", true},
        {"gpu", "nvidia/gpu/1080ti", true},
        {"gpu", "fpga", false},
        {"gpu", "gpu/fpga", false},
        {"nvidia/gpu", "gpu", true}, /* it may get one of that vendor */
        {"nvidia/gpu", "nvidia/gpu/1080ti", true},
        {"nvidia/gpu", "amd/gpu", false},
        {"nvidia/gpu/1080ti", "gpu", true},
        {"nvidia/gpu/1080ti", "nvidia/gpu", true},
        {"nvidia/gpu/1080ti", "nvidia/gpu/1080ti", true},
        {"nvidia/gpu/1080ti", "nvidia/gpu/2080ti", false},
        {"nvidia/gpu/a/b", "nvidia/gpu/a/b", true}, /* a model's name may have slashes */
        {"nvidia/gpu/a/b", "nvidia/gpu/a", false},
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++)
        if (quota_counts_device(cases[i].limited, cases[i].asked) != cases[i].want)
            fail_msg("limit %s, request %s", cases[i].limited, cases[i].asked);
}

static void limits_of_devices_are_kept_and_named(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct requested_device gpu = {.name = "nvidia/gpu", .count = 2};
    struct requested_device any = {.name = "fpga", .count = 0};
    struct requested_device none = {.name = "tpu", .count = -1};
    void *devices[] = {&gpu, &any, &none};
    struct quota_resources limits = {.devices = {devices, ARRAY_LEN(devices)}};
    struct quota_use used = {{[QUOTA_DIMENSIONS] = 1}}, more = {{[QUOTA_DIMENSIONS] = 1}};
    struct strs why = {0};
    more.of[QUOTA_DIMENSIONS + 1] = 100; /* 0 is no limit */
    assert_true(quota_allows(&limits, &used, &more));
    more.of[QUOTA_DIMENSIONS] = 2;
    more.of[QUOTA_DIMENSIONS + 2] = 1;
    assert_false(quota_allows(&limits, &used, &more));
    assert_int_equal(quota_reasons(a, &limits, &used, &more, &why), 0);
    assert_int_equal(why.n, 2);
    assert_string_equal(why.items[0], "device nvidia/gpu exhausted (3 needed > 2 limit)");
    assert_string_equal(why.items[1], "device tpu exhausted (1 needed > 0 limit)");
}

static void disk_is_counted_as_groups_request_it(void **state)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct allocated_shared shared = {.disk_mb = 300};
    struct allocated_resources r = {.shared = &shared};
    const struct allocation x = {.resources = &r};
    const struct quota_resources limits = {.limit = {{[QUOTA_DISK] = 500}}};
    struct quota_use one = quota_use_of(NULL, &x), none = {{0}};
    struct strs why = {0};
    assert_true(quota_allows(&limits, &none, &one));
    assert_false(quota_allows(&limits, &one, &one));
    assert_int_equal(quota_reasons(a, &limits, &one, &one, &why), 0);
    assert_string_equal(why.items[0], "disk exhausted (600 needed > 500 limit)");
}

static void variables_are_limited_in_either_form(void **state)
{
    static const struct {
        int64_t older, newer, want; /* MB, MB, bytes */
    } cases[] = {
        {INT_UNSET, 0, INT64_MAX}, {0, 0, INT64_MAX}, {2, 0, 2 << 20},    {INT_UNSET, 3, 3 << 20},
        {2, 3, 3 << 20},           {-1, 0, 0},        {INT_UNSET, -1, 0}, {INT64_MAX, 0, INT64_MAX},
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        struct quota_storage storage = {.variables_mb = cases[i].newer};
        struct quota_resources r = {.storage = &storage};
        struct quota_limit l = {
            .region = "global", .region_limit = &r, .variables_limit = cases[i].older};
        void *limits[] = {&l};
        struct quota q = {.limits = {limits, 1}};
        assert_int_equal(quota_variables_max(&q, "global"), cases[i].want);
        assert_int_equal(quota_variables_max(&q, "other"), INT64_MAX);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_request_counts_where_it_might_get_what_is_limited),
        cmocka_unit_test(limits_of_devices_are_kept_and_named),
        cmocka_unit_test(disk_is_counted_as_groups_request_it),
        cmocka_unit_test(variables_are_limited_in_either_form),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
