// SPDX-License-Identifier: Apache-2.0
/* Tests where the tmpfs for task secrets is mounted. tests/cluster covers the mounting itself. */
#include "tests/unit/cmocka_all.h"

#include <errno.h>
#include <stdio.h>
#include <sys/stat.h>

#include "helper/tmpfs.h"

/* A task may put a link where its secrets are to be. */
static void memory_goes_nowhere_by_a_link(void **state unused_arg)
{
    char base[] = "/tmp/test-helper-XXXXXX", link[64], inside[64];
    struct helper_directory d = {mkdtemp(base), "web/secrets", 1, 0, 0, 0700};
    void *all[] = {&d};
    const struct helper_request q = {.verb = HELPER_MOUNT_TMPFS, .directories = {all, 1}};
    struct err err = {{0}};
    snprintf(link, sizeof(link), "%s/web", base);
    snprintf(inside, sizeof(inside), "%s/secrets", base);
    assert_int_equal(mkdir(inside, 0700), 0);
    assert_int_equal(symlink(base, link), 0);
    assert_int_equal(tmpfs_handle_request(&q, &err), -ELOOP);
    d.path = "../tmp";
    assert_int_equal(tmpfs_handle_request(&q, &err), -EXDEV);
    unlink(link);
    rmdir(inside);
    rmdir(base);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(memory_goes_nowhere_by_a_link)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
