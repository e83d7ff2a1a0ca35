// SPDX-License-Identifier: Apache-2.0
#include "tests/unit/cmocka_all.h"

#include "systemd/shrink.h"

#define MIB (UINT64_C(1) << 20)

/* The cgroup uses 100 of its 100 MiB. 40 MiB are page cache, and 20 MiB are in a tmpfs. */
static struct cgstat_sample full_cgroup(void)
{
    struct cgstat_sample s = {
        .have = CGSTAT_MEMORY | CGSTAT_LIMIT, .mem_current = 100 * MIB, .mem_limit = 100 * MIB};
    cgstat_parse_memory(str_of("anon 41943040\nfile 62914560\nshmem 20971520\ninactive_file "
                               "31457280\nactive_file 10485760"),
                        &s);
    return s;
}

static void only_the_page_cache_counts_as_reclaimable(void **state)
{
    const struct cgstat_sample s = full_cgroup();
    struct err err;
    assert_int_equal(shrink_decide(&s, 62 * MIB, &err), SHRINK_RECLAIM);
    assert_int_equal(shrink_decide(&s, 61 * MIB, &err), SHRINK_REFUSED);
    assert_string_equal(err.text,
                        "it uses 60.0 MiB that cannot be reclaimed, and needs 1.9 MiB of headroom");
}

static void a_limit_that_does_not_fall_needs_no_headroom(void **state)
{
    struct cgstat_sample s = full_cgroup();
    assert_int_equal(shrink_decide(&s, 100 * MIB, NULL), SHRINK_FITS);
    s.have &= ~(unsigned)CGSTAT_LIMIT;
    assert_int_equal(shrink_decide(&s, 100 * MIB, NULL), SHRINK_RECLAIM);
    assert_int_equal(shrink_decide(&s, UINT64_MAX, NULL), SHRINK_FITS);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_the_page_cache_counts_as_reclaimable),
        cmocka_unit_test(a_limit_that_does_not_fall_needs_no_headroom),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
