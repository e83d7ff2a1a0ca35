// SPDX-License-Identifier: Apache-2.0
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>

#include "base/write.h"
#include "tests/unit/cmocka_all.h"

static int fail_to_sync(int fd)
{
    errno = EIO;
    return -1;
}

static void a_failed_atomic_write_keeps_the_old_file(void **state unused_arg)
{
    char path[] = "/tmp/test-write-XXXXXX";
    struct stat st;
    assert_non_null(mkdtemp(path));
    cleanup_fd int dir = open(path, O_RDONLY | O_DIRECTORY);
    struct atomic_write how = {"new",           O_EXCL,          .set_owner = true,
                               .uid = getuid(), .gid = getgid(), .mode = 0666};
    assert_int_equal(write_file_atomic(dir, "file", str_of("old"), &how), 0);

    how = (struct atomic_write){"new", O_EXCL, RENAME_NOREPLACE};
    assert_int_equal(write_file_atomic(dir, "file", str_of("x"), &how), -EEXIST);
    how = (struct atomic_write){"new", O_EXCL, .sync = fail_to_sync};
    assert_int_equal(write_file_atomic(dir, "file", str_of("x"), &how), -EIO);
    assert_int_equal(symlinkat("file", dir, "link"), 0);
    how = (struct atomic_write){"link", O_TRUNC | O_NOFOLLOW};
    assert_int_equal(write_file_atomic(dir, "file", str_of("x"), &how), -ELOOP);

    assert_int_equal(fstatat(dir, "file", &st, 0), 0);
    assert_int_equal(st.st_size, 3);
    assert_int_equal(st.st_mode, S_IFREG | 0666);
    assert_int_equal(unlinkat(dir, "file", 0), 0);
    assert_int_equal(unlinkat(dir, "link", 0), 0);
    assert_int_equal(rmdir(path), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_failed_atomic_write_keeps_the_old_file),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
