// SPDX-License-Identifier: Apache-2.0
/* Tests which directories may get a disk quota. tests/vm covers the quotas themselves. */
#include "tests/unit/cmocka_all.h"

#include <errno.h>
#include <stdio.h>
#include <sys/stat.h>

#include "helper/volume.h"

static void a_limit_goes_nowhere_by_a_link(void **state unused_arg)
{
    char base[] = "/tmp/test-helper-XXXXXX", link[64], inside[64];
    struct helper_volume v = {mkdtemp(base), "link", 0x40000001, 1 << 20, false};
    struct err err = {{0}};
    int64_t used = -1;
    snprintf(link, sizeof(link), "%s/link", base);
    snprintf(inside, sizeof(inside), "%s/1", base);
    assert_int_equal(mkdir(inside, 0700), 0);
    assert_int_equal(symlink(inside, link), 0);
    assert_int_equal(volume_limit(&v, &used, &err), -ENOTDIR); /* but a link */
    v.path = "../tmp";
    assert_int_equal(volume_limit(&v, &used, &err), -EXDEV);
    v.path = "2";
    assert_int_equal(volume_limit(&v, &used, &err), -ENOENT);
    /* The directory exists, but has no project ID, or its file system does not support them. */
    v.path = "1";
    int r = volume_limit(&v, &used, &err);
    assert_true(r == -EOPNOTSUPP || r == -EINVAL);
    unlink(link);
    rmdir(inside);
    rmdir(base);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(a_limit_goes_nowhere_by_a_link)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
